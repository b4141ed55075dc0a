// See bounded_pattern.h.
#include "engine/base/patterns/bounded_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "engine/base/counted.h"
#include "engine/base/patterns/java_syntax.h"
#include "schemas/runtime/assert.h"

namespace hayward {
namespace {

// PCRE2 stores the position of an item in 16 bits.
constexpr std::size_t max_translated_bytes = 65'535;
constexpr std::uint32_t max_match_kilobytes = 1024;

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

struct StepMeter {
  std::string_view pattern;
  std::size_t per_item = 0;
  std::size_t left = 0;
};

// PCRE2 calls this before each item of the pattern. It charges the most that the item can cost: a long class takes
// longer for each character, and a repetition or a back reference can read the whole rest of the text.
int charge_item(pcre2_callout_block* next, void* data) {
  StepMeter& meter = *static_cast<StepMeter*>(data);
  const std::string_view item =
      meter.pattern.substr(std::min(next->pattern_position, meter.pattern.size()), next->next_item_length);
  const bool repeats = !item.empty() && std::string_view("*+?}").contains(item.back());
  const std::size_t characters = repeats ? next->subject_length - next->current_position : 0;
  const std::size_t cost = meter.per_item + (1 + item.size() / 32) * (1 + characters / 4);
  if (cost > meter.left) {
    meter.left = 0;
    return PCRE2_ERROR_CALLOUT;
  }
  meter.left -= cost;
  return 0;
}

}  // namespace

struct BoundedPattern::Compiled {
  std::string translated;
  std::uint32_t groups = 0;
  Owned<pcre2_code> code{nullptr, pcre2_code_free};
  // All matches use the same memory.
  Owned<pcre2_match_data> data{pcre2_match_data_create(1, nullptr), pcre2_match_data_free};
  Owned<pcre2_match_context> limits{pcre2_match_context_create(nullptr), pcre2_match_context_free};
};

std::expected<BoundedPattern, std::string> BoundedPattern::compile(std::string_view pattern) {
  if (pattern.size() > max_bytes) return std::unexpected("The pattern is longer than " + counted(max_bytes, "byte"));
  auto translated = translate_java_pattern(pattern);
  if (!translated) return std::unexpected(translated.error());
  if (translated->size() > max_translated_bytes) return std::unexpected("The pattern is too complex");
  const auto compiled = std::make_shared<Compiled>();
  HAYWARD_ASSERT(compiled->data != nullptr && compiled->limits != nullptr, "PCRE2 gets its memory");
  compiled->translated = std::move(*translated);
  int error = 0;
  PCRE2_SIZE offset = 0;
  compiled->code.reset(
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(compiled->translated.data()), compiled->translated.size(),
                    PCRE2_UTF | PCRE2_NEVER_UCP | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE | PCRE2_AUTO_CALLOUT,
                    &error, &offset, nullptr));
  if (compiled->code == nullptr) {
    std::array<PCRE2_UCHAR, 256> message{};
    pcre2_get_error_message(error, message.data(), message.size());
    return std::unexpected(std::string(reinterpret_cast<const char*>(message.data())));
  }
  pcre2_pattern_info(compiled->code.get(), PCRE2_INFO_CAPTURECOUNT, &compiled->groups);
  pcre2_set_heap_limit(compiled->limits.get(), max_match_kilobytes);
  return BoundedPattern(compiled);
}

std::optional<bool> BoundedPattern::matches(std::string_view text, std::size_t& steps) const {
  if (steps == 0) return std::nullopt;
  // Wherever PCRE2 may have to go back, it copies the positions of all groups.
  StepMeter meter{.pattern = compiled_->translated, .per_item = compiled_->groups / 16, .left = steps};
  pcre2_set_callout(compiled_->limits.get(), charge_item, &meter);
  const int result =
      pcre2_match(compiled_->code.get(), reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data()), text.size(), 0,
                  PCRE2_ANCHORED | PCRE2_ENDANCHORED, compiled_->data.get(), compiled_->limits.get());
  const bool is_decided = result >= 0 || result == PCRE2_ERROR_NOMATCH;
  steps = is_decided ? meter.left : 0;
  return is_decided ? std::optional(result >= 0) : std::nullopt;
}

}  // namespace hayward
