// JAAS lines. The expected results come from Kafka's own parser.
#include "tools/server/config/security/jaas.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "tests/unit/temporary_folder.h"
#include "tools/server/config/security/jaas_of_process.h"

namespace hayward::config {
namespace {

constexpr const char* plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

// The options as "name=value name=value", or the error.
std::string options(const std::string& text) {
  const auto login = parse_jaas_line(std::string(plain) + " required " + text);
  if (!login) return login.error();
  std::string shown;
  for (const auto& [name, value] : login->options) shown += (shown.empty() ? "" : " ") + name + "=" + value.reveal();
  return shown;
}

TEST(JaasLine, AJaasLineHasAModuleAndOptions) {
  const auto login = parse_jaas_line(std::string(plain) + " Required username=\"a\"\n  password=\"b\" user_a=\"b\";");
  ASSERT_TRUE(login.has_value()) << login.error();
  EXPECT_EQ(login->module, plain);
  EXPECT_EQ(login->option("username")->reveal(), "a");
  EXPECT_EQ(login->option("user_a")->reveal(), "b");
  EXPECT_EQ(login->option("nosuch"), nullptr);
}

TEST(JaasLine, EscapedCharactersAreReadAsInJava) {
  EXPECT_EQ(options(R"(p="b\"c";)"), R"(p=b"c)");
  EXPECT_EQ(options(R"(p="b\\c";)"), R"(p=b\c)");
  EXPECT_EQ(options(R"(p='b"c';)"), R"(p=b"c)");
  EXPECT_EQ(options(R"(p="\n\t\101\7\q";)"), "p=\n\tA\7q");
  EXPECT_EQ(options(R"(p="\377\400";)"), "p=\xC3\xBF 0") << "at most \\377";
  EXPECT_EQ(options("p=\"a;b=c,d{}#//x\";"), "p=a;b=c,d{}#//x");
}

TEST(JaasLine, NumericValuesNeedQuotes) {
  EXPECT_EQ(options("p=abc q=a.b-c_d$e r=a1b2;"), "p=abc q=a.b-c_d$e r=a1b2");
  for (const char* number : {"12345", "1a2b", "-5"})
    EXPECT_EQ(options("password=" + std::string(number) + ";"),
              "Value not specified for key 'password' in JAAS config");
}

TEST(JaasLine, NamesOfUsersMayHaveAnyCharacter) {
  EXPECT_EQ(options("user_a-b=\"x\" user_c.d=\"y\" user_\xC3\xBC=\"z\" \"user_x@y\"=\"p\";"),
            "user_a-b=x user_c.d=y user_x@y=p user_\xC3\xBC=z");
  EXPECT_EQ(options("a=\"1\" a=\"2\" b=\"\";"), "a=2 b=");
}

TEST(JaasLine, CommentsAreIgnored) {
  EXPECT_EQ(options("a=x // b=y;\n /* c=z; */ d=w;"), "a=x d=w");
  EXPECT_NE(options("a=x # b=y;").find("Value not specified"), std::string::npos);
}

TEST(JaasLine, InvalidJaasLinesGetKafkasErrorTexts) {
  const std::string module = plain;
  const auto error = [](const std::string& line) {
    const auto login = parse_jaas_line(line);
    return login ? "" : login.error();
  };
  EXPECT_EQ(error(""), "Login module not specified in JAAS config");
  EXPECT_EQ(error(module), "Login module control flag not specified in JAAS config");
  EXPECT_EQ(error(module + ";"), "Login module control flag is not available in the JAAS config");
  EXPECT_EQ(error(module + " required"), "JAAS config entry not terminated by semi-colon");
  EXPECT_EQ(error(module + " required; " + module + " required;"),
            "JAAS config property contains 2 login modules, should be 1 module");
  EXPECT_EQ(error(module + " required;;"), "Login module control flag not specified in JAAS config");
  EXPECT_EQ(error("com.sun.security.auth.module.JndiLoginModule required;"),
            "com.sun.security.auth.module.JndiLoginModule is not allowed");
}

TEST(JaasFile, AJaasFileHasSectionsOfLoginModules) {
  const auto file =
      parse_jaas_file("// Kafka\nKafkaServer {\n  A required a=b;\n  B optional;\n};\nother.KafkaServer { };");
  ASSERT_TRUE(file.has_value()) << file.error();
  const JaasSections* sections = &file->sections;
  ASSERT_EQ(sections->at("KafkaServer").size(), 2u);
  EXPECT_EQ(sections->at("KafkaServer")[0].option("a")->reveal(), "b");
  EXPECT_TRUE(sections->at("other.KafkaServer").empty());
  EXPECT_EQ(parse_jaas_file("A { };\r\nB {\r\n C required password=1;\r\n};").error(),
            "line 3: Value not specified for key 'password' in JAAS config");
  for (const char* wrong : {"KafkaServer", "KafkaServer { A required a=b; }", "KafkaServer { A required a=b;", "{ };"})
    EXPECT_FALSE(parse_jaas_file(wrong).has_value()) << wrong;
}

TEST(JaasFile, ThePathOfTheJaasFileIsReadFromKafkaOpts) {
  unsetenv("KAFKA_OPTS");
  EXPECT_EQ(read_jaas_file_logins("X").error(),
            "Could not find a 'KafkaServer' or 'x.KafkaServer' entry in the JAAS configuration. System property "
            "'java.security.auth.login.config' is not set");
  const TemporaryFolder folder;
  const std::string path = folder.path_of("jaas.conf");
  std::ofstream(path) << "KafkaServer { Other required; " << plain << " required username=common; };\n"
                      << "x.KafkaServer { " << plain << " required username=own; };";
  setenv("KAFKA_OPTS", ("-Xmx1g -Djava.security.auth.login.config=" + path + " -Da=b").c_str(), 1);
  EXPECT_EQ(read_jaas_file_logins("X")->at(0).option("username")->reveal(), "own");
  ASSERT_EQ(read_jaas_file_logins("Y")->size(), 2u);
  EXPECT_EQ(read_jaas_file_logins("Y")->at(1).option("username")->reveal(), "common");
  unsetenv("KAFKA_OPTS");
}

TEST(JaasLine, ErrorsDoNotShowPasswords) {
  for (const char* line : {R"(password="s3cret"s3cret" user_a="b";)", "password=\"a\ns3cret\";", "s3cret;", "s3cret"})
    EXPECT_EQ(options(line).find("s3cret"), std::string::npos) << options(line);
  const auto flag = parse_jaas_line("module s3cret password=\"a\";");
  EXPECT_EQ(flag.error().find("s3cret"), std::string::npos) << flag.error();
}

TEST(Secret, APrintedSecretIsHidden) {
  std::ostringstream out;
  out << Secret("s3cret");
  EXPECT_EQ(out.str(), "[hidden]");
  EXPECT_EQ(testing::PrintToString(Secret("s3cret")), "[hidden]");
}

}  // namespace
}  // namespace hayward::config
