// See subject.h.
#include "tests/hostile/subject.h"

#include <algorithm>
#include <array>

#include "engine/core/image/image.h"
#include "engine/core/image/invariants.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "log/io/batch_check.h"
#include "net/inbound/input.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/create_delegation_token_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "tests/hostile/meter.h"
#include "tests/hostile/reading.h"

namespace hayward::hostile {
namespace {

using core::Image;

constexpr std::uint32_t client = 7;
constexpr std::int16_t api_versions_key = 18;
constexpr std::int32_t most_request_bytes = 100 << 20;  // socket.request.max.bytes
constexpr int client_patience_ms = 30'000;

Value number(std::int64_t n) {
  Value value;
  value.number = n;
  return value;
}
Value id(const Uuid& uuid) {
  Value value;
  value.uuid = uuid;
  return value;
}

// Loads the records of a batch into `image`, in the same way as recovery. Returns the error, or nullopt.
std::optional<std::string> load(Bytes batch, core::ReplaySource source, Offset snapshot_offset,
                                const Catalogue& catalogue, Image& image) {
  const log::BatchCheck check = log::check_file_batch(batch, batch.size());
  if (check.outcome != log::BatchCheck::Outcome::valid)
    return "a written batch cannot be read: expected " + check.expected + ", found " + check.found;
  RecordIterator records(check.header, batch);
  while (const auto record = records.next()) {
    if (check.header.is_control() || !record->value) continue;
    Reader frame(*record->value);
    frame.read_uvarint();
    const auto key = static_cast<int>(frame.read_uvarint());
    const auto version = static_cast<int>(frame.read_uvarint());
    const Finding found = read_message(*catalogue.record(key), version, frame);
    if (!found.readable) return "a record of type " + std::to_string(key) + " cannot be decoded";
    if (!found.bad_text_field.empty()) return "a record contains invalid UTF-8: " + found.bad_text_field;
    const Offset offset = source == core::ReplaySource::log ? record->offset : snapshot_offset;
    if (const auto replayed = image.replay(*record->value, offset, source); !replayed)
      return "a record cannot be replayed: " + replayed.error().to_string();
  }
  return records.error() ? std::optional("a batch is malformed: " + std::string(name(*records.error()))) : std::nullopt;
}

}  // namespace

Subject::Subject(const Catalogue& catalogue)
    : catalogue_(catalogue), machine_({.format = core::Format::dynamic_voters, .bootstrap_features = true}) {
  machine_.config.authorizer = {true, {"User:ANONYMOUS", "User:alice"}, false};
  machine_.config.delegation_token_secret_key = "secret";
  machine_.config.default_replication_factor = 2;
  machine_.boot_and_start();
  set_up();
  machine_.before_step = begin_measuring;
  machine_.after_step = end_measuring;
}

void Subject::set_up() {
  for (const Catalogue::Entry& entry : catalogue_.cluster()) {
    const bool forwarded = entry.name == "CreateDelegationToken";  // needs a user, so it is sent in an Envelope
    ask(*build(catalogue_, placeholders_, {&entry, entry.table->versions.last, forwarded, {}}));
    if (const std::string what = outcome(); what != "error 0") {
      std::fprintf(stderr, "cannot set up the cluster: %s: %s\n", entry.name.c_str(), what.c_str());
      std::abort();
    }
    set_placeholders();
    if (forwarded) set_hmac();
  }
}

void Subject::set_hmac() {
  const auto envelope = machine_.answer<messages::EnvelopeResponse>(client);
  Reader reader(*envelope->response_data);
  reader.read_i32();
  skip_tagged_fields(reader);
  messages::CreateDelegationTokenResponse token;
  Arena arena;
  HAYWARD_ASSERT(decode(reader, messages::CreateDelegationTokenResponse::max_version, arena, token),
                 "the response must contain a token");
  placeholders_["hmac"].text = as_text(token.hmac);
}

void Subject::set_placeholders() {
  const Image& image = machine_.node().image();
  for (int i = 1; i <= 3; ++i) {
    const auto* broker = image.cluster().broker(NodeId{i});
    if (broker != nullptr) placeholders_["broker_epoch_" + std::to_string(i)] = number(broker->epoch.value);
  }
  if (const auto* topic = image.topics().find("orders")) placeholders_["topic"] = id(topic->id.value);
  placeholders_["metadata_topic"] = id({0, 1});
  placeholders_["epoch"] = number(machine_.node().view().epoch.value);
  placeholders_["directory"] = id(machine_.config.directory_id.value);
}

void Subject::ask(const Message& message) {
  before_ = machine_.node().view();
  hash_before_ = machine_.node().image().hash();
  machine_.node().take_events(mono_never, SIZE_MAX);
  machine_.node().take_reached_limits();
  batches_before_ = machine_.disk.batches.size();
  key_ = message.key;
  version_ = message.version;
  forwarded_ = message.forwarded;
  send(forwarded_ ? messages::EnvelopeRequest::api_key : key_, forwarded_ ? std::int16_t{0} : version_, message.body);
  machine_.finish_all_writes();
  for (int waited = 0; waited < client_patience_ms && machine_.failure().empty(); waited += 500) {
    machine_.advance_time_ms(500);
    machine_.finish_all_writes();
    if (waited >= 1000 && (machine_.answered(client) || machine_.closed(client))) break;
  }
}

// The request passes through the input buffer of a connection, so that the memory of this buffer is measured, too.
void Subject::send(std::int16_t key, std::int16_t version, Bytes body) {
  constexpr std::size_t piece = 65536;
  constexpr std::size_t header_bytes = 11;  // of version 2, with an empty client id
  std::array<std::byte, net::frame_prefix_bytes + header_bytes> head{};
  Writer writer(head);
  writer.write_i32(static_cast<std::int32_t>(header_bytes + body.size()));
  writer.write_i16(key);
  net::Input input(most_request_bytes, core::max_request_bytes, net::max_config_request_bytes);
  const auto receive = [&](Bytes bytes) {
    begin_measuring();
    input.append(bytes);
    input.take_arrived_frame(machine_.now().mono);
    end_measuring();
  };
  receive(head);
  for (std::size_t at = 0; at < body.size(); at += piece) receive(body.subspan(at, std::min(piece, body.size() - at)));
  const auto request = input.front();
  HAYWARD_ASSERT(request.has_value(), "the whole request must have arrived");
  machine_.send_encoded_request(client, key, version, request->payload.subspan(header_bytes), request->cut);
}

std::string Subject::outcome() const {
  const auto* answer = machine_.find_answer(client);
  if (answer->closed) return "closed";
  if (!answer->answered) return "no answer";
  if (!forwarded_) return read_answer(key_, version_, answer->bytes);
  Reader reader(answer->bytes);
  reader.read_i32();
  skip_tagged_fields(reader);
  Arena arena;
  messages::EnvelopeResponse envelope;
  if (!decode(reader, 0, arena, envelope) || reader.remaining() != 0)
    return "an Envelope response that cannot be decoded";
  if (envelope.error_code != ErrorCode::none) return "error " + std::to_string(static_cast<int>(envelope.error_code));
  return envelope.response_data ? read_answer(key_, version_, *envelope.response_data)
                                : "an Envelope response without content";
}

std::string Subject::read_answer(std::int16_t key, std::int16_t version, Bytes bytes) const {
  const messages::ApiInfo& api = *messages::find_api(key);
  Reader reader(bytes);
  reader.read_i32();
  if (version >= api.first_flexible_version && key != api_versions_key) skip_tagged_fields(reader);
  const Finding found = read_message(catalogue_.message(std::string(api.name) + "Response"), version, reader);
  return found.readable ? "error " + std::to_string(found.first_error) : "a response that cannot be decoded";
}

std::optional<std::string> Subject::fault() {
  if (!machine_.failure().empty()) return "the node has stopped: " + machine_.failure();
  const core::NodeView after = machine_.node().view();
  if (!after.active || after.epoch != before_.epoch) return "the node is not the leader any more";
  if (const std::string what = outcome(); what != "closed" && !what.starts_with("error")) return what;
  const auto refuses = [](const core::ReachedLimit& reached) { return reached.limit != core::Limit::mutation_rate; };
  if (std::ranges::any_of(machine_.node().take_reached_limits(), refuses) && outcome() == "error 0")
    return "the request has reached a limit, but its response has no error";
  if (auto broken = check(machine_.node().image())) return "invariant " + *broken;
  if (auto missing = fault_of_events()) return missing;
  return fault_of_log();
}

// A request that changes the metadata has an event that names its caller, except for the routine requests of brokers.
std::optional<std::string> Subject::fault_of_events() {
  constexpr std::string_view routine[] = {"BrokerHeartbeat", "AlterPartition", "AllocateProducerIds",
                                          "AssignReplicasToDirs"};
  const std::string api(messages::find_api(key_)->name);
  bool has_event = false;
  for (const core::LogLine& line : machine_.node().take_events(mono_never, SIZE_MAX)) {
    if (line.text.size() > 4096) return "an event is too long: " + line.text;
    const bool names_caller =
        line.text.contains("; " + api + " by \"") && line.text.contains("10.0.0.1, forwarded") == forwarded_;
    has_event = has_event || names_caller || line.text.contains(" more ");  // an earlier request can use up the lines
  }
  if (has_event || std::ranges::count(routine, api) > 0 || machine_.node().image().hash() == hash_before_)
    return std::nullopt;
  return "the metadata has changed, but no event names the caller";
}

std::optional<std::string> Subject::fault_of_log() {
  if (machine_.disk.batches.size() == batches_before_) return std::nullopt;
  Image image;
  for (const Buffer& batch : machine_.disk.snapshots.front().batches) {
    if (auto fault = load(batch, core::ReplaySource::snapshot, no_offset, catalogue_, image)) return fault;
  }
  const double begun = thread_cpu_ms();
  for (std::size_t i = 0; i < machine_.disk.batches.size(); ++i) {
    const Buffer& batch = machine_.disk.batches[i]->bytes;
    if (i >= batches_before_) written_bytes_ += batch.size();
    if (auto fault = load(batch, core::ReplaySource::log, no_offset, catalogue_, image)) return fault;
  }
  reload_ms_ = thread_cpu_ms() - begun;
  if (image.hash() != machine_.node().image().hash()) return "replaying the log gives a different image";
  if (image.in_transaction()) return "a metadata transaction is still open";
  Image again;
  for (const Buffer& batch : core::write_snapshot(image, core::SnapshotMeta{.epoch = before_.epoch, .voters = {}})) {
    if (auto fault = load(batch, core::ReplaySource::snapshot, image.last_offset(), catalogue_, again))
      return "in a snapshot, " + *fault;
  }
  if (again.hash() != image.hash()) return "loading a snapshot gives a different image";
  return std::nullopt;
}

}  // namespace hayward::hostile
