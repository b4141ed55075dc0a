// See event_log.h.
#include "engine/core/node/events/event_log.h"

#include <algorithm>

#include "engine/base/content_hash.h"
#include "engine/core/authorizer/access_rules.h"
#include "engine/core/node/events/public_events.h"
#include "schemas/messages/api_keys.h"

namespace hayward::core::events {
namespace {

struct KindRow {
  Kind kind;
  LogLevel level;
  const char* summary_of_one;
  const char* summary;
};
constexpr std::array<KindRow, static_cast<std::size_t>(Kind::count_)> kind_rows = {{
    {Kind::registered, LogLevel::info, "broker registered", "brokers registered"},
    {Kind::refused, LogLevel::warn, "registration was refused", "registrations were refused"},
    {Kind::unfenced, LogLevel::info, "broker was unfenced", "brokers were unfenced"},
    {Kind::fenced, LogLevel::warn, "broker was fenced", "brokers were fenced"},
    {Kind::shutdown, LogLevel::info, "shutdown of a broker began or ended", "shutdowns of brokers began or ended"},
    {Kind::failed_directory, LogLevel::warn, "broker lost log directories", "brokers lost log directories"},
    {Kind::cordon, LogLevel::info, "cordon was changed", "cordons were changed"},
    {Kind::mark, LogLevel::info, "mark was set or removed", "marks were set or removed"},
    {Kind::lost_mark, LogLevel::warn, "mark was lost", "marks were lost"},
    {Kind::inherited_mark, LogLevel::warn, "mark was found at a registration", "marks were found at registrations"},
    {Kind::unregistered, LogLevel::info, "broker was unregistered", "brokers were unregistered"},
    {Kind::topic_created, LogLevel::info, "topic was created", "topics were created"},
    {Kind::topic_deleted, LogLevel::info, "topic was deleted", "topics were deleted"},
    {Kind::topic_grown, LogLevel::info, "topic got new partitions", "topics got new partitions"},
    {Kind::rule_refusal, LogLevel::warn, "refusal by a rule for topics", "refusals by rules for topics"},
    {Kind::rule_change, LogLevel::warn, "rule for topics was replaced", "rules for topics were replaced"},
    {Kind::offline, LogLevel::warn, "partition went offline", "partitions went offline"},
    {Kind::online, LogLevel::info, "partition came online", "partitions came online"},
    {Kind::below_min_isr, LogLevel::warn, "partition fell below its minimum ISR",
     "partitions fell below their minimum ISR"},
    {Kind::at_min_isr, LogLevel::info, "partition fell to exactly its minimum ISR",
     "partitions fell to exactly their minimum ISR"},
    {Kind::min_isr_reached, LogLevel::info, "partition has its minimum ISR again",
     "partitions have their minimum ISR again"},
    {Kind::unclean, LogLevel::warn, "partition had an unclean election", "partitions had an unclean election"},
    {Kind::elected, LogLevel::info, "leader was elected on request", "leaders were elected on request"},
    {Kind::reassignment, LogLevel::info, "reassignment began or ended", "reassignments began or ended"},
    {Kind::config, LogLevel::info, "config was changed", "configs were changed"},
    {Kind::quota, LogLevel::info, "quota was changed", "quotas were changed"},
    {Kind::acl, LogLevel::info, "ACL was created or deleted", "ACLs were created or deleted"},
    {Kind::credential, LogLevel::info, "SCRAM credential was changed", "SCRAM credentials were changed"},
    {Kind::token, LogLevel::info, "delegation token was changed", "delegation tokens were changed"},
    {Kind::feature, LogLevel::info, "feature was changed", "features were changed"},
    {Kind::quorum, LogLevel::info, "change of a controller was made", "changes of controllers were made"},
    {Kind::logger, LogLevel::info, "logger was changed", "loggers were changed"},
}};
static_assert(std::ranges::is_sorted(kind_rows, {}, &KindRow::kind));

const KindRow& row_of(Kind kind) { return kind_rows[static_cast<std::size_t>(kind)]; }

Line line_of(Kind kind, std::string text, std::optional<std::int64_t> wall_ms) {
  const auto named = [&](std::string_view subject, std::string_view kind_name) {
    return Line{{row_of(kind).level, std::move(text)}, subject, kind_name, wall_ms};
  };
  switch (kind) {
    case Kind::registered: return named("brokers", "registered");
    case Kind::refused: return named("brokers", "refused");
    case Kind::unfenced: return named("brokers", "unfenced");
    case Kind::fenced: return named("brokers", "fenced");
    case Kind::shutdown: return named("brokers", "shutdown");
    case Kind::failed_directory: return named("brokers", "failed_directory");
    case Kind::cordon: return named("brokers", "cordon");
    case Kind::mark: return named("brokers", "mark");
    case Kind::lost_mark: return named("brokers", "lost_mark");
    case Kind::inherited_mark: return named("brokers", "inherited_mark");
    case Kind::unregistered: return named("brokers", "unregistered");
    case Kind::topic_created: return named("topics", "topic_created");
    case Kind::topic_deleted: return named("topics", "topic_deleted");
    case Kind::topic_grown: return named("topics", "topic_grown");
    case Kind::rule_refusal: return named("topics", "rule_refusal");
    case Kind::rule_change: return named("settings", "rule_change");
    case Kind::offline: return named("partitions", "offline");
    case Kind::online: return named("partitions", "online");
    case Kind::below_min_isr: return named("partitions", "below_min_isr");
    case Kind::at_min_isr: return named("partitions", "at_min_isr");
    case Kind::min_isr_reached: return named("partitions", "min_isr_reached");
    case Kind::unclean: return named("partitions", "unclean");
    case Kind::elected: return named("partitions", "elected");
    case Kind::reassignment: return named("partitions", "reassignment");
    case Kind::config: return named("settings", "config");
    case Kind::quota: return named("settings", "quota");
    case Kind::feature: return named("settings", "feature");
    case Kind::logger: return named("settings", "logger");
    case Kind::acl: return named("security", "acl");
    case Kind::credential: return named("security", "credential");
    case Kind::token: return named("security", "token");
    case Kind::quorum: return named("controllers", "quorum");
    case Kind::count_: break;
  }
  std::unreachable();
}

// Begins each line whose kind is not public. No line begins with other people's text.
constexpr std::string_view audit_label = "audit: ";

std::string label_of(Kind kind) {
  using enum Kind;
  constexpr std::array public_kinds = {registered,       refused,    unfenced,       fenced,        shutdown,
                                       failed_directory, cordon,     unregistered,   topic_created, topic_deleted,
                                       topic_grown,      offline,    online,         unclean,       elected,
                                       reassignment,     quorum,     mark,           lost_mark,     inherited_mark,
                                       below_min_isr,    at_min_isr, min_isr_reached};
  return std::ranges::count(public_kinds, kind) > 0 ? std::string() : std::string(audit_label);
}

std::string caller_text(const Caller& by) {
  if (by.api_key < 0) return {};
  return "; " + std::string(messages::find_api(by.api_key)->name) + " by " + quote(by.principal) + ", client " +
         quote(by.client_id) + ", from " + to_host_text(by.address) + (by.forwarded ? ", forwarded by a broker" : "");
}

}  // namespace

std::optional<std::string> public_text(std::string_view line) {
  if (line.starts_with(audit_label)) return std::nullopt;
  // The first match counts, so a text that imitates caller_text() can only make its own line shorter.
  const std::size_t by = line.find(" by \"", line.find("; "));
  if (by == std::string_view::npos) return std::string(line);
  std::string text(line.substr(0, line.rfind("; ", by)));
  const std::size_t offset = line.find("; offset ", line.rfind('"'));
  if (offset != std::string_view::npos) text += line.substr(offset);
  return text;
}

std::string quote(std::string_view text) {
  std::size_t size = std::min(text.size(), max_quoted_bytes);
  while (size > 0 && size < text.size() && (text[size] & 0xC0) == 0x80) --size;  // do not cut a character
  std::string result(1, '"');
  for (const char c : text.substr(0, size)) {
    if (c == '"' || c == '\\') result += '\\';
    result += c;
  }
  return result + (size < text.size() ? "\"..." : "\"");
}

void Caller::set(const RequestContext& request) {
  constexpr std::size_t most = max_quoted_bytes + 1;  // quote() must see that the text is too long
  api_key = request.api_key;
  forwarded = request.forwarded;
  address = request.client_address;
  principal.clear();
  principal.append(request.principal.type, 0, most).append(":").append(request.principal.name, 0, most);
  client_id = request.client_id.value_or("").substr(0, most);
}

void EventLog::begin(Epoch epoch) {
  epoch_ = epoch;
  staged_.clear();
  staged_counts_.clear();
  open_topic_ = SIZE_MAX;
  last_seen = no_offset;
  growing = {};
}

bool EventLog::take_line(Period& period, const Caller& by) {
  if (now_ >= period.end) {
    period.end = now_ + ms_to_ns(period_ms);
    period.lines = 0;
  }
  if (period.lines >= lines_per_period) {
    const std::size_t known = period.lines - lines_per_period;
    if (by.api_key < 0 || known == callers_per_period) return false;
    ContentHash hash;
    hash.add(std::string_view(by.principal)).add(std::string_view(by.client_id));
    hash.add(std::as_bytes(std::span(by.address.bytes).first(by.address.length)));
    if (std::ranges::count(std::span(period.callers).first(known), hash.value()) > 0) return false;
    period.callers[known] = hash.value();
  }
  ++period.lines;
  return staged_.size() + uncommitted_.size() + ready_.size() < max_kept_events;
}

bool EventLog::admit(Kind kind, Offset offset, const Caller& by) {
  if (row_of(kind).level < level_ && kind != Kind::logger) return false;
  const bool has_line = take_line(periods_[static_cast<std::size_t>(kind)], by) && kind != Kind::at_min_isr;
  if (kind == Kind::topic_created || kind == Kind::topic_grown) open_topic_ = has_line ? staged_.size() : SIZE_MAX;
  if (has_line) return true;
  const Count one{kind, epoch_, offset, offset, 1};
  if (offset == no_offset) {
    add_to_summary(one);
  } else if (const auto at = std::ranges::find(staged_counts_, kind, &Count::kind); at != staged_counts_.end()) {
    at->offset = offset;
    ++at->events;
  } else {
    staged_counts_.push_back(one);
  }
  return false;
}

void EventLog::keep(Entry entry) {
  if (entry.offset == no_offset) ready_.push_back(std::move(entry));
  else staged_.push_back(std::move(entry));
}

void EventLog::appended(std::int64_t wall_ms) {
  for (Entry& entry : staged_) uncommitted_.emplace_back(std::move(entry)).wall_ms = wall_ms;
  for (const Count& count : staged_counts_) uncommitted_counts_.emplace_back(count).wall_ms = wall_ms;
  staged_.clear();
  staged_counts_.clear();
}

void EventLog::add_to_summary(const Count& count) {
  Period& period = periods_[static_cast<std::size_t>(count.kind)];
  Count& sum = period.left_out;
  if (sum.first == no_offset) sum.first = count.first;
  if (!sum.wall_ms) sum.wall_ms = count.wall_ms;
  sum.offset = std::max(sum.offset, count.offset);
  sum.events += count.events;
  period.summary_at = std::min(period.summary_at, period.end);
  next_summary_ = std::min(next_summary_, period.summary_at);
}

void EventLog::settle(Offset committed, const raft::LogView& log) {
  if (std::exchange(settled_, committed) == committed) return;
  const auto is_decided = [&](const auto& event) { return event.offset < committed; };
  // Only one leader writes in an epoch, so an offset and an epoch identify a record.
  const auto has_happened = [&](const auto& event) {
    return is_decided(event) && (log.last_epoch() == event.epoch || log.epochs().at(event.offset) == event.epoch);
  };
  for (Entry& entry : uncommitted_) {
    if (has_happened(entry)) ready_.push_back(std::move(entry));
  }
  for (const Count& count : uncommitted_counts_) {
    if (has_happened(count)) add_to_summary(count);
  }
  std::erase_if(uncommitted_, is_decided);
  std::erase_if(uncommitted_counts_, is_decided);
}

bool EventLog::is_new_refusal(NodeId broker, ErrorCode error) {
  Refusal& last = refusals_[static_cast<std::uint32_t>(broker.value) % refusals_.size()];
  if (last.broker == broker && last.error == error && now_ < last.quiet_until) return false;
  last = {broker, error, now_ + ms_to_ns(60'000)};
  return true;
}

std::vector<Line> EventLog::take(MonoTime now, std::size_t most) {
  std::vector<Line> lines;
  for (; !ready_.empty() && lines.size() < most; ready_.pop_front()) {
    const Entry& entry = ready_.front();
    std::string text = label_of(entry.kind) + entry.text(entry.partitions) + caller_text(entry.by);
    if (entry.offset != no_offset) text += "; offset " + std::to_string(entry.offset.value);
    // This comes last, so that the other fields keep the places at which scripts look for them.
    if (!entry.old_value.empty()) text += "; before: " + entry.old_value;
    lines.push_back(line_of(entry.kind, std::move(text), entry.wall_ms));
  }
  if (!ready_.empty()) return lines;
  next_summary_ = mono_never;
  for (const KindRow& row : kind_rows) {
    Period& period = periods_[static_cast<std::size_t>(row.kind)];
    if (period.left_out.events > 0 && period.summary_at <= now) {
      const Count sum = std::exchange(period.left_out, {});
      std::string text = label_of(row.kind) + std::to_string(sum.events) +
                         (row.kind == Kind::at_min_isr ? " " : " more ") +
                         (sum.events == 1 ? row.summary_of_one : row.summary);
      if (sum.first != no_offset)
        text += "; offsets " + std::to_string(sum.first.value) + " to " + std::to_string(sum.offset.value);
      lines.push_back(line_of(row.kind, std::move(text), sum.wall_ms));
      period.summary_at = mono_never;
    }
    next_summary_ = std::min(next_summary_, period.summary_at);
  }
  return lines;
}

std::vector<Line> EventLog::take_committed(std::int64_t wall_ms) {
  appended(wall_ms);
  begin(epoch_);
  for (Entry& entry : std::exchange(uncommitted_, {})) ready_.push_back(std::move(entry));
  for (const Count& count : std::exchange(uncommitted_counts_, {})) add_to_summary(count);
  return due() <= now_ ? take(now_, SIZE_MAX) : std::vector<Line>();
}

}  // namespace hayward::core::events
