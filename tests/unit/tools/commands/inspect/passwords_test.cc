// `inspect` does not show the passwords that Kafka stores in the metadata log.
#include "engine/base/base64.h"
#include "schemas/records/config_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tests/unit/tools/commands/inspect/inspect_fixture.h"

namespace hayward::tools {
namespace {

TEST_F(InspectTest, HidesPasswordsOfDynamicSettings) {
  BatchBuilder batch(Offset{0}, Epoch{1}, 1'750'000'000'000);
  records::ConfigRecord record;
  record.resource_type = 4;  // a broker
  record.resource_name = "1";
  for (const char* name : {"listener.name.controller.ssl.keystore.password", "ssl.keystore.key",
                           "listener.name.controller.plain.sasl.jaas.config"}) {
    record.name = name;
    record.value = "s3cret";
    batch.add(record, 0);
  }
  record.name = "listener.name.controller.ssl.keystore.location";
  record.value = "/visible";
  batch.add(record, 0);
  inspect(put(segment_name, batch.finish()));
  EXPECT_EQ(faults, 0u) << text;
  EXPECT_EQ(text.find("s3cret"), std::string::npos) << text;
  EXPECT_NE(text.find("ssl.keystore.password"), std::string::npos) << text;
  EXPECT_NE(text.find("/visible"), std::string::npos) << text;
}

TEST_F(InspectTest, HidesTheValuesOfKeysThatKafkaDoesNotDefine) {
  BatchBuilder batch(Offset{0}, Epoch{1}, 1'750'000'000'000);
  records::ConfigRecord record;
  record.value = "s3cret";
  for (const std::int8_t type : std::initializer_list<std::int8_t>{2, 4, 16, 32, 99}) {
    record.resource_type = type;
    for (const char* name : {"audit.key", "listener.name.x.oauthbearer.vault.token",
                             "config.providers.vault.param.token", "sasl.oauthbearer.jwks.endpoint.url"}) {
      record.name = name;
      batch.add(record, 0);
    }
  }
  record.value = std::nullopt;
  batch.add(record, 0);
  inspect(put(segment_name, batch.finish()));
  EXPECT_FALSE(text.contains("s3cret")) << text;
  EXPECT_TRUE(text.contains(R"("value":null)")) << "a deletion must not look like a new value: " << text;
}

TEST_F(InspectTest, HidesTheKeysOfCredentialsAndConfigsThatItCannotDecode) {
  BatchBuilder batch(Offset{0}, Epoch{1}, 1'750'000'000'000);
  records::UserScramCredentialRecord credential;
  credential.name = R"("storedKey":")";
  credential.stored_key = credential.server_key = as_bytes("s3cret");
  batch.add(credential, 0);
  records::ConfigRecord config;
  config.value = "s3cret";
  Buffer later;
  records::append_frame(later, config, 0);
  later[2] = std::byte{9};  // the version
  batch.add(std::nullopt, later);
  inspect(put(segment_name, batch.finish()));
  EXPECT_TRUE(text.contains(R"("storedKey":"[hidden]","serverKey":"[hidden]")")) << text;
  EXPECT_EQ(faults, 1u) << text;
  EXPECT_FALSE(text.contains(to_base64(later))) << text;
}

}  // namespace
}  // namespace hayward::tools
