// See copy_range.h.
#include "log/io/copy_range.h"

#include <algorithm>
#include <cerrno>

#include "log/io/files.h"

namespace hayward::log {
namespace {

Task<std::int32_t> copy_open_files(ring::Port& port, ring::Fd from, std::int64_t position, std::int64_t size,
                                   ring::Fd to, Unreadable unreadable) {
  constexpr std::int64_t step_bytes = 1 << 20, page_bytes = 4096;
  std::int64_t single_pages_until = 0;
  Buffer part, again;
  for (std::int64_t done = 0; done < size;) {
    const bool single_page = done < single_pages_until;
    const std::int64_t at = position + done;
    const std::int64_t wanted = std::min(single_page ? page_bytes - at % page_bytes : step_bytes, size - done);
    part.resize(static_cast<std::size_t>(wanted));
    const std::int64_t count = co_await read_fully(port, from, part, static_cast<std::uint64_t>(at));
    if (count == -EIO && unreadable == Unreadable::becomes_zeros) {
      if (!single_page) {
        single_pages_until = done + wanted;
        continue;
      }
      std::ranges::fill(part, std::byte{0});
    } else if (count < wanted) {
      co_return count < 0 ? static_cast<std::int32_t>(count) : -EIO;
    } else {
      // The copy takes the place of the original, so a wrong read must not become permanent.
      again.resize(part.size());
      const std::int64_t repeated = co_await read_fully(port, from, again, static_cast<std::uint64_t>(at));
      if (repeated != wanted || again != part) co_return -EIO;
    }
    const std::int32_t written = co_await write_fully(port, to, part, static_cast<std::uint64_t>(done), false);
    if (written < 0) co_return written;
    done += wanted;
  }
  co_return co_await sync_file(port, to);
}

}  // namespace

Task<std::int32_t> copy_range(ring::Port& port, std::string source, std::int64_t position, std::int64_t size,
                              std::string target, Unreadable unreadable) {
  constexpr unsigned owner_only = 0600;  // the log contains credentials
  const std::int32_t from = co_await open_file(port, source, O_RDONLY);
  if (from < 0) co_return from;
  const std::int32_t to = co_await open_file(port, target, O_WRONLY | O_CREAT | O_TRUNC, owner_only);
  std::int32_t result = to;
  if (to >= 0) {
    result = co_await copy_open_files(port, from, position, size, to, unreadable);
    co_await close_file(port, to);
    if (result < 0) co_await unlink_file(port, target);
  }
  co_await close_file(port, from);
  co_return result;
}

}  // namespace hayward::log
