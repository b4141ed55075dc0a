// See aside_expiry.h.
#include "log/store/aside_expiry.h"

#include <algorithm>
#include <cerrno>
#include <sstream>
#include <utility>
#include <vector>

#include "engine/base/counted.h"
#include "log/formats/aside_name.h"
#include "log/io/files.h"
#include "schemas/runtime/assert.h"

namespace hayward::log {
namespace {

// Ages grow in steps of a hundredth of the limit, within these bounds. A restart loses one step at most.
constexpr std::int64_t shortest_age_step_ms = 100, longest_age_step_ms = 600'000;
// An operator may start a node just to get at its files. So they stay for this time, or for half of a short limit.
constexpr std::int64_t grace_after_start_ms = 3'600'000;

}  // namespace

BackgroundTask AsideExpiry::run(std::vector<std::string> files_in_folder) {
  const std::int64_t limit = context_.options.set_aside_ms;
  if (limit < 0) co_return;
  co_await load_ages(std::move(files_in_folder));
  const std::int64_t step = std::clamp(limit / 100, shortest_age_step_ms, longest_age_step_ms);
  while (true) {
    const Offset end = segments_.flushed_end();
    const bool due = co_await context_.sleep_ms(step);
    if (!due || context_.stopped()) co_return;
    if (segments_.flushed_end() <= end) continue;
    adopt_new_files();  // first, because a new file can have the name of one that was deleted
    if (ages_ms_.empty()) continue;
    std::vector<std::string> expired;
    for (auto& [name, age] : ages_ms_) {
      age += step;
      if (age >= limit) expired.push_back(name);
    }
    for (const std::string& name : expired) co_await erase(name);
    const bool stored = co_await store_ages();
    if (!stored)
      note(context_.path(aside_ages_name) + ": cannot write, so a restart delays the erasure. Check the disk");
  }
}

Task<bool> AsideExpiry::load_ages(std::vector<std::string> unlisted) {
  std::erase_if(unlisted, [](const std::string& name) { return !is_set_aside(name); });
  if (unlisted.empty()) co_return true;
  const auto file = co_await read_file(context_.port, context_.path(aside_ages_name));
  const std::int64_t limit = context_.options.set_aside_ms;
  const std::int64_t oldest = limit - std::min(limit / 2, grace_after_start_ms);
  std::istringstream lines(file && *file ? std::string(as_text(**file)) : "");
  std::string name;
  for (std::int64_t age = 0; lines >> name >> age;) {
    if (std::erase(unlisted, name) > 0) ages_ms_[name] = std::clamp<std::int64_t>(age, 0, oldest);
  }
  context_.newly_set_aside.insert(unlisted.begin(), unlisted.end());
  co_return true;
}

void AsideExpiry::adopt_new_files() {
  const auto names = std::exchange(context_.newly_set_aside, {});
  if (names.empty()) return;
  for (const std::string& name : names) ages_ms_[name] = 0;
  note(context_.path(*names.begin()) + (names.size() > 1 ? " and " + counted(names.size() - 1, "more file") : "") +
       " will be erased when this node has worked in a quorum for hayward.set.aside.ms=" +
       std::to_string(context_.options.set_aside_ms) + ". To keep what was set aside, copy the directory");
}

Task<bool> AsideExpiry::erase(std::string name) {
  HAYWARD_ASSERT(is_set_aside(name), "only what has left the log can expire");
  const std::string path = context_.path(name), doomed = path + std::string(deleted_suffix);
  const std::int32_t result = co_await rename_file(context_.port, path, doomed);
  ages_ms_.erase(name);
  if (result == -ENOENT) co_return false;  // an operator or the limit of the size has removed it
  if (result < 0) {
    note(io_error(path, "erase this expired file", result).error().to_line());
    co_return false;
  }
  trash_.discard_temporary(doomed);
  note(path + " was erased, because it was set aside for longer than hayward.set.aside.ms=" +
       std::to_string(context_.options.set_aside_ms));
  co_return true;
}

// Nothing is synced, and a failure does not stop the log, because no record depends on this file.
Task<bool> AsideExpiry::store_ages() {
  const std::string path = context_.path(aside_ages_name), temporary = path + std::string(temporary_suffix);
  if (ages_ms_.empty()) {
    const auto removed = co_await remove_file(context_.port, path);
    co_return removed.has_value();
  }
  std::string text;
  for (const auto& [name, age] : ages_ms_) text += name + " " + std::to_string(age) + "\n";
  const std::int32_t fd = co_await open_file(context_.port, temporary, O_WRONLY | O_CREAT | O_TRUNC);
  if (fd < 0) co_return false;
  const std::int32_t written = co_await write_fully(context_.port, fd, as_bytes(text), 0, false);
  co_await close_file(context_.port, fd);
  if (written < 0) co_return false;
  const std::int32_t renamed = co_await rename_file(context_.port, temporary, path);
  co_return renamed == 0;
}

void AsideExpiry::note(const std::string& line) const {
  if (context_.events.note) context_.events.note(line);
}

}  // namespace hayward::log
