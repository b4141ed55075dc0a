// Fuzzes the reader of the tar streams that `hayward recover --from -` takes. Each input is read as it is, and again
// with correct checksums, because random changes would not get past a header otherwise.
// links: hayward_recovery
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>

#include "schemas/runtime/assert.h"
#include "tests/fuzz/folder.h"
#include "tools/commands/recovery/tar_stream.h"
#include "tools/lib/base/stop.h"

namespace {

namespace fs = std::filesystem;
namespace recovery = hayward::tools::recovery;

constexpr std::size_t block = 512, checksum_at = 148, checksum_length = 8, magic_at = 257;

// Also adds the end of a tar stream.
std::string with_correct_checksums(std::string stream) {
  stream.resize((stream.size() / block + 3) * block);
  for (std::size_t at = 0; at < stream.size(); at += block) {
    if (stream[at + magic_at] != 'u') continue;  // only a header has "ustar" there
    stream.replace(at + checksum_at, checksum_length, checksum_length, ' ');
    unsigned sum = 0;
    for (const char byte : std::string_view(stream).substr(at, block)) sum += static_cast<unsigned char>(byte);
    stream.replace(at + checksum_at, checksum_length, fmt::format("{:07o} ", sum));
  }
  return stream;
}

bool is_within(const fs::path& path, const fs::path& folder) {
  return std::mismatch(path.begin(), path.end(), folder.begin(), folder.end()).second == folder.end();
}

// Returns whether the tar stream was accepted. The rules for the files also hold if it was refused.
bool unpack(std::string stream) {
  const hayward::test::Folder folder;
  const fs::path target = "./around/target";
  fs::create_directories(target);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> in(::fmemopen(stream.data(), stream.size(), "r"), std::fclose);
  HAYWARD_ASSERT(in != nullptr, "the input can be opened");
  bool is_accepted = true;
  try {
    const fs::path copies = recovery::unpack_copies(in.get(), target);
    HAYWARD_ASSERT(is_within(copies, target) && fs::is_directory(copies), "the copies are in the target");
  } catch (const hayward::tools::Stop&) {  // the command reports these two as errors
    is_accepted = false;
  } catch (const fs::filesystem_error&) {
    is_accepted = false;
  }
  std::uintmax_t bytes = 0;
  for (const auto& entry : fs::recursive_directory_iterator(".")) {
    HAYWARD_ASSERT(is_within(entry.path(), target) || is_within(target, entry.path()), "nothing leaves the target");
    HAYWARD_ASSERT(!entry.is_symlink() && (entry.is_directory() || entry.is_regular_file()), "only files and folders");
    if (entry.is_regular_file()) bytes += block + entry.file_size();
  }
  HAYWARD_ASSERT(bytes <= stream.size(), "the files are no larger than the stream");
  HAYWARD_ASSERT(bytes > 0 || !is_accepted, "an accepted stream has put a file into the target");
  return is_accepted;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  unpack(input);
  const std::string stream = with_correct_checksums(input);
  if (!unpack(stream)) return 0;
  const std::size_t last_block = stream.find_last_not_of('\0') / block;
  HAYWARD_ASSERT(!unpack(stream.substr(0, (last_block + 2) * block)), "a stream without its whole end is refused");
  HAYWARD_ASSERT(!unpack(stream + stream), "a second stream is not dropped without a word");
  return 0;
}
