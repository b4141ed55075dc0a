#include "tools/server/config/kafka_keys.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <span>
#include <vector>

#include "engine/base/parse_double.h"
#include "engine/core/control/configs/own_defaults.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view none{};

// Sorted by name.
#define KEY(name, type, value, kind, valid, use) \
  {name, Type::type, *core::default_in_hayward(name, value), valid, Use::use},
constexpr Key keys[] = {
#include "engine/core/control/configs/broker_config_keys.inc"
};

constexpr Key own_keys[] = {
    {"hayward.broker.crash.detection", Type::string, "refused", "[off, refused, silent, observe]", Use::honoured},
    {"hayward.history.bytes", Type::long_integer, "1073741824", "[0,...]", Use::honoured},
    {"hayward.history.ms", Type::long_integer, "172800000", "[0,...]", Use::honoured},
    {"hayward.http.events", Type::string, "auto", "[auto, all]", Use::honoured},
    {"hayward.http.listener", Type::string, "", "", Use::honoured},
    {"hayward.http.topics", Type::string, "auto", "[auto, all, off]", Use::honoured},
    {"hayward.io.backend", Type::string, "auto", "[auto, io_uring, epoll]", Use::honoured},
    {"hayward.jmx.enable", Type::boolean, "false", "", Use::honoured},
    {"hayward.jvm.options.ignore", Type::list, "", "", Use::honoured},
    {"hayward.leader.election.spread", Type::boolean, "false", "", Use::honoured},
    {"hayward.log.format", Type::string, "text", "[text, json]", Use::honoured},
    {"hayward.quorum.fast.failover", Type::boolean, "true", "", Use::honoured},
    {"hayward.set.aside.bytes", Type::long_integer, "2147483648", "[0,...]", Use::honoured},
    {"hayward.set.aside.ms", Type::long_integer, "604800000", "[-1,...]", Use::honoured},
    {"hayward.shards", Type::integer, "0", "[0,...,64]", Use::honoured},
    {"hayward.shards.pin", Type::boolean, "false", "", Use::honoured},
    {"hayward.ssl.crl.location", Type::string, "", "", Use::security},
    {"hayward.topics.max.partitions", Type::integer, "0", "[0,...]", Use::honoured},
    {"hayward.topics.min.replication.factor", Type::short_integer, "0", "[0,...]", Use::honoured},
    {"hayward.topics.name.pattern", Type::string, "", "", Use::honoured},
    {"hayward.topics.protected", Type::string, "", "", Use::honoured},
};

// Each unknown key is compared with hundreds of others, so this gives up as soon as the distance must reach `limit`.
std::size_t edit_distance(std::string_view a, std::string_view b, std::size_t limit) {
  if (a.size() >= b.size() + limit || b.size() >= a.size() + limit) return limit;
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0]++;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, change});
    }
    if (std::ranges::min(row) >= limit) return limit;
  }
  return row.back();
}

std::optional<double> parse_number(Type type, std::string_view value) {
  const auto within = [&](auto limits) -> std::optional<double> {
    const auto parsed = parse_integer(value, limits.min(), limits.max());
    return parsed ? std::optional(static_cast<double>(*parsed)) : std::nullopt;
  };
  switch (type) {
    case Type::short_integer: return within(std::numeric_limits<std::int16_t>{});
    case Type::integer: return within(std::numeric_limits<std::int32_t>{});
    case Type::long_integer: return within(std::numeric_limits<std::int64_t>{});
    default: break;
  }
  return parse_double(value);
}

// Java's name of a number type, as Kafka's error texts use it.
const char* type_name(Type type) {
  switch (type) {
    case Type::short_integer: return "SHORT";
    case Type::integer: return "INT";
    case Type::long_integer: return "LONG";
    default: return "DOUBLE";
  }
}

// Checks a number. `valid` is "[min,...]" or "[min,...,max]". Returns an error text, or "" for a valid number.
std::string check_range(std::string_view valid, double value) {
  const auto parse = [](std::string_view text) { return hayward::parse_number<double>(text).value_or(0); };
  const std::string_view inner = valid.substr(1, valid.size() - 2);
  const auto dots = inner.find(",...");
  const std::string_view least = inner.substr(0, dots), rest = inner.substr(dots + 4);
  if (value < parse(least)) return "Value must be at least " + std::string(least);
  if (!rest.empty() && value > parse(rest.substr(1)))
    return "Value must be no more than " + std::string(rest.substr(1));
  return "";
}

// Checks a word. `valid` is "[a, b]" or "(case insensitive) [a, b]". Returns an error text, or "" for a valid word.
std::string check_choice(std::string_view valid, std::string_view value) {
  const bool any_case = valid.starts_with("(case insensitive)");
  valid.remove_prefix(valid.find('[') + 1);
  valid.remove_suffix(1);
  const bool known = std::ranges::any_of(split_list(valid), [&](const std::string& option) {
    return option == value || (any_case && lower(option) == lower(value));
  });
  if (known) return "";
  return (any_case ? "String must be one of (case insensitive): " : "String must be one of: ") + std::string(valid);
}

// Checks each item of a list. Returns an error text, or "" for a valid list. An empty list is valid, but "a,,b" is not.
std::string check_list(const Key& key, std::string_view list) {
  for (bool more = !trim(list).empty(); more;) {
    const auto comma = list.find(',');
    const std::string_view item = trim(list.substr(0, comma));
    if (item.empty()) return "values must not be empty.";
    if (auto reason = key.valid.empty() ? std::string() : check_choice(key.valid, item); !reason.empty()) return reason;
    more = comma != std::string_view::npos;
    list.remove_prefix(more ? comma + 1 : 0);
  }
  return "";
}

std::string check_number(const Key& key, std::string_view value) {
  const auto number = parse_number(key.type, value);
  if (!number) return std::string("Not a number of type ") + type_name(key.type);
  return key.valid.empty() ? "" : check_range(key.valid, *number);
}

}  // namespace

const Key* find_key(std::string_view name) {
  for (const Key& key : own_keys) {
    if (key.name == name) return &key;
  }
  const auto at = std::ranges::lower_bound(keys, name, {}, &Key::name);
  return at != std::end(keys) && at->name == name ? &*at : nullptr;
}

std::string_view nearest_key(std::string_view name) {
  std::string_view nearest;
  std::size_t least = name.size() / 3 + 1;
  for (const Key& key : name.starts_with("hayward.") ? std::span<const Key>(own_keys) : keys) {
    const std::size_t distance = edit_distance(name, key.name, least);
    if (distance < least) {
      least = distance;
      nearest = key.name;
    }
  }
  return nearest;
}

std::optional<std::string> check_value(const Key& key, std::string_view value, std::string_view shown) {
  std::string reason;
  switch (key.type) {
    case Type::boolean:
      if (lower(value) != "true" && lower(value) != "false") reason = "Expected value to be either true or false";
      break;
    case Type::short_integer:
    case Type::integer:
    case Type::long_integer:
    case Type::floating: reason = check_number(key, value); break;
    case Type::list:
      reason = check_list(key, value);
      if (reason.starts_with("values")) return "Configuration '" + std::string(key.name) + "' " + reason;
      break;
    default:
      if (!key.valid.empty()) reason = check_choice(key.valid, value);
      break;
  }
  if (reason.empty()) return std::nullopt;
  return "Invalid value " + std::string(shown) + " for configuration " + std::string(key.name) + ": " + reason;
}

}  // namespace hayward::config
