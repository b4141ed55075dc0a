// Checks that the image and the snapshots keep every field of every record. For each record type and version in
// schemas/records, the test sets all fields, replays the record, writes a snapshot, and looks for all fields there. A
// new field or record type makes the test fail until the image stores it.
#include <gtest/gtest.h>
#include <simdjson.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "schemas/batch/batch_reader.h"
#include "tests/hostile/message.h"
#include "tests/source_folder.h"
#include "tools/lib/record_json/record_json.h"

namespace hayward::core {
namespace {

using generator::Field;
using generator::Kind;
using generator::Table;
using hostile::Value;
using Fields = std::map<std::string, std::string>;  // the fields of a record, with their values as JSON

// What a record does to the metadata.
enum class Effect {
  stored,   // the snapshot has a record with the same fields
  changes,  // it changes fields of a stored record
  removes,  // it removes a stored record
  nothing,
};
struct Rule {
  Effect effect;
  std::string stored_as{};           // for `changes` and `removes`: the type of the stored record
  std::vector<std::string> after{};  // the types of the records that must be replayed before this one
  Fields implied{};                  // values that the stored record must also have after the replay; "" means no value
};

const std::map<std::string, Rule> rules = {
    {"AbortTransactionRecord", {Effect::nothing, "", {"BeginTransactionRecord"}}},
    {"AccessControlEntryRecord", {Effect::stored}},
    {"BeginTransactionRecord", {Effect::nothing}},
    {"BrokerRegistrationChangeRecord", {Effect::changes, "RegisterBrokerRecord", {}, {{"fenced", "false"}}}},
    {"ClearElrRecord", {Effect::changes, "PartitionRecord", {"TopicRecord"}, {{"eligibleLeaderReplicas", ""}}}},
    {"ClientQuotaRecord", {Effect::stored}},
    {"ConfigRecord", {Effect::stored}},
    {"DelegationTokenRecord", {Effect::stored}},
    {"EndTransactionRecord", {Effect::nothing, "", {"BeginTransactionRecord"}}},
    {"FeatureLevelRecord", {Effect::stored}},
    {"FenceBrokerRecord", {Effect::changes, "RegisterBrokerRecord", {}, {{"fenced", "true"}}}},
    {"NoOpRecord", {Effect::nothing}},
    {"PartitionChangeRecord", {Effect::changes, "PartitionRecord", {"TopicRecord"}}},
    {"PartitionRecord", {Effect::stored, "", {"TopicRecord"}}},
    {"ProducerIdsRecord", {Effect::stored}},
    {"RegisterBrokerRecord", {Effect::stored}},
    {"RegisterControllerRecord", {Effect::stored}},
    {"RemoveAccessControlEntryRecord", {Effect::removes, "AccessControlEntryRecord"}},
    {"RemoveDelegationTokenRecord", {Effect::removes, "DelegationTokenRecord"}},
    {"RemoveTopicRecord", {Effect::removes, "TopicRecord"}},
    {"RemoveUserScramCredentialRecord", {Effect::removes, "UserScramCredentialRecord"}},
    {"TopicRecord", {Effect::stored}},
    {"UnfenceBrokerRecord", {Effect::changes, "RegisterBrokerRecord", {}, {{"fenced", "false"}}}},
    {"UnregisterBrokerRecord", {Effect::removes, "RegisterBrokerRecord"}},
    {"UnregisterControllerRecord", {Effect::removes, "RegisterControllerRecord"}},
    {"UserScramCredentialRecord", {Effect::stored}},
    {"ZkMigrationStateRecord", {Effect::nothing}},
};

// These fields identify an object. They have the same value in all records, so that the records refer to one object.
const std::map<std::string, std::int64_t> keys = {{"BrokerId", 1},     {"BrokerEpoch", 5}, {"Id", 1},
                                                  {"Epoch", 5},        {"TopicId", 9},     {"PartitionId", 0},
                                                  {"ControllerId", 3}, {"Mechanism", 1}};
const std::map<std::string, std::string> key_texts = {
    {"Name", "group.version"}, {"TopicName", "group.version"}, {"TokenId", "token"}};
// Fields that do not accept every value, each with a value that it accepts.
const std::map<std::string, std::int64_t> allowed = {{"FeatureLevel", 1},
                                                     {"LeaderRecoveryState", 1},
                                                     {"Remove", 0},
                                                     {"ConfigRecord.ResourceType", 4},
                                                     {"BrokerRegistrationChangeRecord.Fenced", -1},
                                                     {"BrokerRegistrationChangeRecord.InControlledShutdown", 1}};
// Fields that neither Kafka's snapshots nor ours keep.
const std::vector<std::string> not_kept = {"ProducerIdsRecord.brokerId", "ProducerIdsRecord.brokerEpoch",
                                           "ClearElrRecord.topicName"};
// These fields have another name in the stored record (right) than in the record that changes it (left).
const std::map<std::string, std::string> renamed = {{"id", "brokerId"}, {"epoch", "brokerEpoch"}};

class Filler {
 public:
  explicit Filler(const Table& table) : table_(table) {}

  // Returns a record in which all fields except the keys have their defaults.
  Value keys_only() { return fill(table_.root(), false); }
  Value every_field() { return fill(table_.root(), true); }

 private:
  Value fill(const generator::Struct& type, bool all) {
    Value value = hostile::default_value(table_, type);
    for (std::size_t i = 0; i < type.fields.size(); ++i) {
      const Field& field = type.fields[i];
      if (!all && !is_key(field)) continue;
      Value& to = value.fields[i];
      const Value fallback = to;
      to = Value{};
      if (field.is_array) to.items = {item(field, fallback), item(field, fallback)};
      else to = item(field, fallback);
    }
    return value;
  }

  static bool is_key(const Field& field) { return keys.contains(field.name) || key_texts.contains(field.name); }

  Value item(const Field& field, const Value& fallback) {
    if (field.kind == Kind::structure) return fill(table_.find(field.struct_name), true);
    Value value;
    value.number = ++serial_;
    if (field.kind == Kind::boolean) value.number = fallback.number == 0 ? 1 : 0;
    value.text = "text " + std::to_string(serial_);
    const bool in_root =
        std::ranges::find(table_.root().fields, field.name, &Field::name) != table_.root().fields.end();
    for (const std::string& name : {field.name, table_.name + "." + field.name}) {
      if (const auto at = allowed.find(name); at != allowed.end()) value.number = at->second;
      if (const auto at = keys.find(name); at != keys.end() && in_root) value.number = at->second;
      if (const auto at = key_texts.find(name); at != key_texts.end() && in_root) value.text = at->second;
    }
    value.uuid = {7, static_cast<std::uint64_t>(value.number)};
    return value;
  }

  const Table& table_;
  std::int64_t serial_ = 20;
};

Buffer frame(const Table& table, const Value& value, int version) {
  const Buffer body = encode(table, value, version);
  Buffer framed(3 + body.size());
  Writer writer{MutableBytes(framed)};
  writer.write_uvarint(1);
  writer.write_uvarint(static_cast<std::uint32_t>(*table.key));
  writer.write_uvarint(static_cast<std::uint32_t>(version));
  writer.write_raw(body);
  return framed;
}

struct Shown {
  std::string type;
  Fields fields;
};

class EveryField : public ::testing::Test {
 protected:
  EveryField() {
    const std::string source = source_folder() + "/schemas/";
    const generator::FieldTypes field_types = generator::load_field_types(source + "field_types.json");
    for (const auto& file : std::filesystem::directory_iterator(source + "records")) {
      if (file.path().extension() != ".json") continue;
      Table table = generator::load_table(file.path(), field_types);
      if (table.type == "metadata") tables.emplace(table.name, std::move(table));
    }
  }

  Shown show(Bytes record) {
    Arena arena;
    const auto parsed = records::parse_frame(record);
    EXPECT_TRUE(parsed);
    Json json;
    EXPECT_TRUE(tools::write_json(json, *parsed, arena));
    Shown shown;
    for (const auto& [name, table] : tables) {
      if (*table.key == static_cast<int>(parsed->type)) shown.type = name;
    }
    simdjson::dom::parser parser;
    const std::string text = json.take();
    simdjson::dom::element root;
    EXPECT_EQ(parser.parse(text).get(root), simdjson::SUCCESS) << text;
    for (const auto [name, value] : root.get_object()) shown.fields[std::string(name)] = simdjson::to_string(value);
    return shown;
  }

  // Creates an empty image, and sets the newest feature levels.
  void begin() {
    image = std::make_unique<Image>();
    next = Offset{0};
    level("metadata.version", latest_metadata_version(false).level);
    level("eligible.leader.replicas.version", 1);
  }
  void level(std::string_view name, std::int16_t value) {
    Buffer record;
    records::append_frame(record, records::FeatureLevelRecord{name, value}, 0);
    replay(record, "feature level");
  }
  void replay(const Buffer& record, const std::string& what) {
    const auto applied = image->replay(record, next);
    ASSERT_TRUE(applied) << what << ": " << applied.error().to_string();
    ++next.value;
  }
  void replay_newest(const std::string& type, bool every_field) {
    const Table& table = tables.at(type);
    Filler filler(table);
    replay(frame(table, every_field ? filler.every_field() : filler.keys_only(), table.versions.last), type);
  }

  // Writes a snapshot, loads it, and checks that the loaded image writes the same snapshot.
  std::vector<Shown> snapshot() {
    if (image->in_transaction()) return {};
    const SnapshotMeta meta{Epoch{1}, 1, 1, 0, {}};
    const std::vector<Buffer> batches = write_snapshot(*image, meta);
    Image loaded;
    std::vector<Shown> shown;
    for (const Buffer& batch : batches) {
      const auto header = check_batch(batch);
      if (!header || header->is_control()) continue;
      RecordIterator records(*header, batch);
      while (const auto record = records.next()) {
        EXPECT_TRUE(loaded.replay(*record->value, Offset{1}, ReplaySource::snapshot));
        shown.push_back(show(*record->value));
      }
    }
    EXPECT_EQ(write_snapshot(loaded, meta), batches);
    return shown;
  }

  std::map<std::string, Table> tables;
  std::unique_ptr<Image> image;
  Offset next{0};
};

bool same(const std::string& a, const std::string& b) {
  const auto as_number = [](const std::string& text) { return text == "true" ? "1" : text == "false" ? "0" : text; };
  return as_number(a) == as_number(b);
}

// Returns the fields of `wanted` that are not in `stored`, or have another value there.
std::vector<std::string> lost(const Fields& wanted, const Fields& stored) {
  std::vector<std::string> names;
  for (const auto& [name, value] : wanted) {
    const auto at = stored.find(name);
    if (!same(value, at == stored.end() ? "" : at->second)) names.push_back(name + " = " + value);
  }
  return names;
}

TEST_F(EveryField, EveryRecordFieldIsInTheNextSnapshot) {
  for (const auto& [name, table] : tables) {
    ASSERT_TRUE(rules.contains(name)) << "a new record type: add it to `rules`";
    const Rule& rule = rules.at(name);
    const std::string stored_as = rule.stored_as.empty() ? name : rule.stored_as;
    for (int version = table.versions.first; version <= table.versions.last; ++version) {
      SCOPED_TRACE(name + " v" + std::to_string(version));
      begin();
      for (const std::string& before : rule.after) replay_newest(before, false);
      if (!rule.stored_as.empty()) replay_newest(rule.stored_as, name == "ClearElrRecord");
      const Buffer record = frame(table, Filler(table).every_field(), version);
      Fields wanted;
      for (const auto& [field, value] : show(record).fields) {
        if (std::ranges::find(not_kept, name + "." + field) != not_kept.end()) continue;
        const auto other = renamed.find(field);
        const bool rename = rule.effect == Effect::changes && other != renamed.end();
        wanted[rename ? other->second : field] = value;
      }
      for (const auto& [field, value] : rule.implied) wanted[field] = value;
      ASSERT_NO_FATAL_FAILURE(replay(record, name));

      std::vector<std::string> missing = {"the whole record"};
      std::size_t of_type = 0;
      for (const Shown& stored : snapshot()) {
        if (stored.type != stored_as) continue;
        ++of_type;
        const auto now = lost(wanted, stored.fields);
        if (missing.front() == "the whole record" || now.size() < missing.size()) missing = now;
        if (missing.empty()) break;
      }
      if (rule.effect == Effect::removes) {
        EXPECT_EQ(of_type, 0u);
      }
      if (rule.effect == Effect::stored || rule.effect == Effect::changes) {
        EXPECT_EQ(missing, std::vector<std::string>{});
      }
    }
  }
}

}  // namespace
}  // namespace hayward::core
