// Variables in server.properties: ${provider:path:key}, resolved as Kafka's ConfigTransformer does it.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/unit/temporary_folder.h"
#include "tools/server/config/providers/resolve_variables.h"

namespace hayward::config {
namespace {

constexpr const char* kafka_providers = "org.apache.kafka.common.config.provider.";

class Providers : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder_ + "inner");
    write("secrets.properties", "password=p\\u00e4ss\nlong=a\\\n  b\nname=J\xC3\xBCrgen\nnested=${env:HOME}\n");
    write("token", "line\n");
    for (const auto& [name, java_class] : std::map<std::string, std::string>{
             {"env", "EnvVarConfigProvider"}, {"file", "FileConfigProvider"}, {"dir", "DirectoryConfigProvider"}})
      properties_["config.providers." + name + ".class"] = kafka_providers + java_class;
    properties_["config.providers"] = "env,file,dir";
  }

  void write(const std::string& name, const std::string& text) { std::ofstream(folder_ + name) << text; }

  // Returns the resolved value, or "error: " and the error message.
  std::string resolve(const std::string& value) {
    properties_["key"] = value;
    const auto resolved = resolve_variables(properties_, make_config_provider);
    if (!resolved) return "error: " + resolved.error();
    notes_ = resolved->notes;
    return resolved->values.at("key");
  }

  const TemporaryFolder temporary_;
  const std::string folder_ = temporary_.path_of("providers/");
  Properties properties_;
  std::vector<std::string> notes_;
};

TEST_F(Providers, EnvironmentVariablesAreRead) {
  setenv("HAYWARD_TEST_NAME", "value", 1);
  EXPECT_EQ(resolve("a ${env:HAYWARD_TEST_NAME}${env:HAYWARD_TEST_NAME} b"), "a valuevalue b");
  EXPECT_EQ(resolve("${env:HAYWARD_TEST_MISSING}"), "${env:HAYWARD_TEST_MISSING}");
  EXPECT_EQ(notes_.size(), 1u);
  EXPECT_EQ(resolve("${env:path:HAYWARD_TEST_NAME}"),
            "error: config provider env: Path is not supported for EnvVarConfigProvider, invalid value 'path'");
  properties_["config.providers.env.param.allowlist.pattern"] = "HAYWARD_TEST";
  EXPECT_EQ(resolve("${env:HAYWARD_TEST_NAME}"), "${env:HAYWARD_TEST_NAME}") << "the whole name must match";
  properties_["config.providers.env.param.allowlist.pattern"] = "HAYWARD_.*";
  EXPECT_EQ(resolve("${env:HAYWARD_TEST_NAME}"), "value");
}

TEST_F(Providers, PropertiesFilesAreReadAsUtf8) {
  const std::string file = folder_ + "secrets.properties";
  EXPECT_EQ(resolve("${file:" + file + ":password}"), "p\xC3\xA4ss");
  EXPECT_EQ(resolve("${file:" + file + ":long}"), "ab");
  EXPECT_EQ(resolve("${file:" + file + ":name}"), "J\xC3\xBCrgen");
  EXPECT_EQ(resolve("${file:" + file + ":missing}"), "${file:" + file + ":missing}");
  EXPECT_EQ(resolve("${file:" + file + ":nested}"), "${env:HOME}") << "a provided value is not searched again";
  EXPECT_EQ(resolve("${file:/no/such/file:key}"),
            "error: config provider file: Could not read properties from file /no/such/file");
  write("latin1", "a=\xFC\n");
  EXPECT_NE(resolve("${file:" + folder_ + "latin1:a}").find("Could not read properties"), std::string::npos);
}

TEST_F(Providers, WholeFilesAreReadWithTheirLastLineFeed) {
  EXPECT_EQ(resolve("${dir:" + folder_ + ":token}"), "line\n");
  for (const char* unresolved : {"missing", "inner", "../providers/token", ".."})
    EXPECT_EQ(resolve("${dir:" + folder_ + ":" + unresolved + "}"), "${dir:" + folder_ + ":" + unresolved + "}");
  EXPECT_EQ(resolve("${dir:/no/such/folder:a}"), "${dir:/no/such/folder:a}") << "only a warning, as in Kafka";
}

TEST_F(Providers, OnlyAllowedPathsAreRead) {
  for (const char* provider : {"file", "dir"})
    properties_["config.providers." + std::string(provider) + ".param.allowed.paths"] = folder_ + "inner";
  const std::string file = "${file:" + folder_ + "secrets.properties:long}";
  EXPECT_EQ(resolve(file), file);
  const std::string through_inner = "${file:" + folder_ + "inner/../secrets.properties:long}";
  EXPECT_EQ(resolve(through_inner), through_inner);
  const std::string folder = "${dir:" + folder_ + ":token}";
  EXPECT_EQ(resolve(folder), folder);
  write("inner/token", "allowed");
  EXPECT_EQ(resolve("${dir:" + folder_ + "inner/:token}"), "allowed");
  properties_["config.providers.dir.param.allowed.paths"] = "relative";
  EXPECT_EQ(resolve(""), "error: config provider dir: Path relative is not absolute");
  properties_["config.providers.dir.param.allowed.paths"] = "/no/such/folder";
  EXPECT_EQ(resolve(""), "error: config provider dir: Path /no/such/folder does not exist");
}

TEST_F(Providers, TextWithoutAKnownProviderIsNotChanged) {
  for (const char* value : {"${nosuch:a}", "${nocolon}", "${env:OPEN", "$env:HOME}", "${}", "${:a}", "100 $"})
    EXPECT_EQ(resolve(value), value);
  setenv("HAYWARD_TEST_NAME", "value", 1);
  EXPECT_EQ(resolve("${nocolon}${env:HAYWARD_TEST_NAME}"), "${nocolon}value");
  EXPECT_EQ(resolve("${a${env:HAYWARD_TEST_NAME}"), "${a${env:HAYWARD_TEST_NAME}") << "the provider is named a${env";
  properties_["config.providers"] = "file, env";
  EXPECT_EQ(resolve("${env:HAYWARD_TEST_NAME}"), "${env:HAYWARD_TEST_NAME}") << "Kafka keeps the space in the name";
}

TEST_F(Providers, NotesDoNotShowWhatMayBeAPassword) {
  resolve("s3cret${x:y}s3cret");
  ASSERT_EQ(notes_.size(), 1u);
  EXPECT_EQ(notes_[0].find("x:y"), std::string::npos) << notes_[0];
  EXPECT_EQ(notes_[0].find("s3cret"), std::string::npos) << notes_[0];
}

TEST_F(Providers, AnUnknownClassStopsTheStartIfAValueUsesIt) {
  properties_["config.providers.env.class"] = "com.acme.Vault";
  EXPECT_EQ(resolve("x"), "x");
  EXPECT_TRUE(notes_.at(0).starts_with("config.providers.env.class"));
  EXPECT_EQ(resolve("${env:x}"),
            "error: Invalid value com.acme.Vault for configuration config.providers.env.class: Could not load config "
            "provider class or one of its dependencies");
}

// tests/interop/kafka/files/test_platforms.py tests this provider with a fake Kubernetes API.
TEST_F(Providers, KubernetesSecretsCanOnlyBeReadInAPod) {
  unsetenv("KUBERNETES_SERVICE_HOST");
  properties_["config.providers.env.class"] = "io.strimzi.kafka.KubernetesSecretConfigProvider";
  EXPECT_EQ(resolve("x"), "x") << "a file that lists the provider without using it starts";
  EXPECT_EQ(resolve("${env:myproject/my-secret:my.key}"),
            "error: config provider env: Failed to retrieve Secret my-secret in namespace myproject: "
            "KUBERNETES_SERVICE_HOST is not set: this process does not run in a pod");
  for (const char* path : {"a/b/c", "A", "/b", "a/"})
    EXPECT_EQ(resolve("${env:" + std::string(path) + ":k}"),
              "error: config provider env: Invalid path " + std::string(path));
}

}  // namespace
}  // namespace hayward::config
