// See tar_stream.h.
#include "tools/commands/recovery/tar_stream.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <set>
#include <vector>

#include "log/formats/history_file.h"
#include "log/io/names.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/base/backup_properties.h"
#include "tools/lib/base/disk.h"
#include "tools/lib/base/file_bytes.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {
namespace {

// A tar stream is a row of blocks. Each entry has a header block and its content, and two blocks of zeros end the row.
constexpr std::size_t tar_block = 512;
constexpr std::size_t tar_step_bytes = 1 << 20;

// A field of the header. Numbers are octal text.
struct TarField {
  std::size_t at, length;

  std::string_view text(std::string_view header) const {
    const std::string_view whole = header.substr(at, length);
    return whole.substr(0, whole.find('\0'));
  }

  std::optional<std::size_t> number(std::string_view header) const {
    std::string_view digits = text(header);
    while (digits.starts_with(' ')) digits.remove_prefix(1);
    while (digits.ends_with(' ')) digits.remove_suffix(1);
    std::size_t value = 0;
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value, 8);
    return error == std::errc{} && end == digits.end() ? std::optional(value) : std::nullopt;
  }

  void set(std::string& header, std::string_view value) const {
    if (value.size() > length) refuse("expected at most {} characters for a tar archive, found {}", length, value);
    header.replace(at, value.size(), value);
  }

  void set(std::string& header, std::size_t value) const { set(header, fmt::format("{:0{}o}", value, length - 1)); }
};

constexpr TarField tar_name{0, 100}, tar_mode{100, 8}, tar_user{108, 8}, tar_group{116, 8}, tar_size{124, 12},
    tar_time{136, 12}, tar_checksum{148, 8}, tar_type{156, 1}, tar_magic{257, 6}, tar_version{263, 2},
    tar_prefix{345, 155};
constexpr std::string_view tar_file = "0", tar_folder = "5", gnu_long_name = "L", pax_of_entry = "x", pax_of_all = "g";

// The checksum counts its own field as spaces.
std::size_t checksum_of_header(std::string header) {
  header.replace(tar_checksum.at, tar_checksum.length, tar_checksum.length, ' ');
  std::size_t sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  return sum;
}

std::size_t padding_after(std::size_t size) { return (tar_block - size % tar_block) % tar_block; }
bool has_only_zeros(std::string_view bytes) { return bytes.find_first_not_of('\0') == std::string_view::npos; }

class TarWriter {
 public:
  TarWriter(fs::path directory, std::FILE* out) : directory_(std::move(directory)), out_(out) {}

  void add_folder(const fs::path& name) { write_header(name, tar_folder, 0); }

  // A file that grows is written up to the size that it had at first.
  void add_file(const fs::path& name) {
    const std::string path = directory_ / name;
    auto file = FileBytes::open(path);
    if (!file) throw Stop(exit_failed, "{}: cannot open: {}", path, std::strerror(file.error()));
    const auto size = static_cast<std::size_t>(file->size());
    write_header(name, tar_file, size);
    for (std::size_t done = 0; done < size;) {
      const Bytes part = file->at(static_cast<std::int64_t>(done), std::min(size - done, tar_step_bytes));
      if (part.empty())
        throw Stop(exit_failed, "{}: cannot read: {}", path,
                   file->error() != 0 ? std::strerror(file->error()) : "it has shrunk");
      write(part);
      done += part.size();
    }
    write(as_bytes(std::string(padding_after(size), '\0')));
  }

  void finish() {
    write(as_bytes(std::string(2 * tar_block, '\0')));
    if (std::fflush(out_) != 0) fail_to_write();
  }

 private:
  [[noreturn]] static void fail_to_write() {
    throw Stop(exit_failed, "cannot write the archive: {}", std::strerror(errno));
  }

  void write(Bytes bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), out_) != bytes.size()) fail_to_write();
  }

  void write_header(const fs::path& name, std::string_view type, std::size_t size) {
    struct stat status{};
    const bool has_time = ::stat((directory_ / name).c_str(), &status) == 0 && status.st_mtime > 0;
    std::string header(tar_block, '\0');
    tar_name.set(header, name.string());
    tar_mode.set(header, type == tar_folder ? S_IRWXU : S_IRUSR | S_IWUSR);  // the log contains credentials
    tar_user.set(header, "0");
    tar_group.set(header, "0");
    tar_size.set(header, size);
    tar_time.set(header, has_time ? static_cast<std::size_t>(status.st_mtime) : 0);
    tar_type.set(header, type);
    tar_magic.set(header, "ustar");
    tar_version.set(header, "00");
    tar_checksum.set(header, checksum_of_header(header));
    write(as_bytes(header));
  }

  fs::path directory_;
  std::FILE* out_;
};

class TarReader {
 public:
  TarReader(std::FILE* in, fs::path target) : in_(in), target_(std::move(target)) {}

  void unpack() {
    while (true) {
      const std::string header = read(tar_block);
      if (has_only_zeros(header)) break;
      take_entry(header);
    }
    // Whatever follows may be a further copy, so it must not be dropped without a word.
    for (std::string rest = read(tar_block); !rest.empty(); rest = read_at_most(tar_step_bytes))
      if (!has_only_zeros(rest))
        refuse("standard input: expected nothing after the end of the archive, found more. Send one whole archive");
    if (files_.empty()) refuse("standard input: expected an archive with a copy, found no file in it");
  }

 private:
  std::string read_at_most(std::size_t count) {
    std::string bytes(count, '\0');
    bytes.resize(std::fread(bytes.data(), 1, count, in_));
    if (std::ferror(in_) != 0) throw Stop(exit_failed, "cannot read the archive: {}", std::strerror(errno));
    position_ += bytes.size();
    return bytes;
  }

  std::string read(std::size_t count) {
    std::string bytes = read_at_most(count);
    if (bytes.size() == count) return bytes;
    if (position_ == 0) refuse("standard input: expected a tar archive, found nothing. `kubectl exec` needs -i");
    refuse("standard input: expected a whole tar archive, found that it is cut at byte {}. Send it again", position_);
  }

  [[noreturn]] void refuse_header() const {
    if (position_ == tar_block) refuse("standard input: expected a tar archive without compression, found other bytes");
    refuse("standard input is damaged: expected an intact tar header before byte {}, found none. Send it again",
           position_);
  }

  void take_entry(const std::string& header) {
    const auto size = tar_size.number(header);
    if (!size || tar_checksum.number(header) != checksum_of_header(header)) refuse_header();
    const std::string_view type = tar_type.text(header);
    if (type == gnu_long_name || type == pax_of_entry || type == pax_of_all) return take_extension(type, *size);
    const std::string name = name_of(header);
    if (type == tar_folder) fs::create_directories(target_ / checked(name));
    else if (type == tar_file || type.empty()) take_file(checked(name), *size);
    else
      refuse("standard input: expected only folders and regular files, found {}, a link or a sparse or special file",
             name);
  }

  // An extension can have the name of the next entry, if that is too long for a header.
  void take_extension(std::string_view type, std::size_t size) {
    if (size > tar_step_bytes) refuse_header();
    const std::string content = read(size + padding_after(size)).substr(0, size);
    if (type == gnu_long_name) long_name_ = content.substr(0, content.find('\0'));
    // Each record of pax is "LENGTH KEY=VALUE\n".
    for (std::string_view rest = content; type == pax_of_entry && !rest.empty();) {
      std::size_t length = 0;
      const auto digits =
          static_cast<std::size_t>(std::from_chars(rest.begin(), rest.end(), length).ptr - rest.begin());
      if (length <= digits || length > rest.size()) refuse_header();
      constexpr std::string_view key = " path=";
      if (const auto record = rest.substr(digits, length - digits - 1); record.starts_with(key))
        long_name_ = record.substr(key.size());
      rest.remove_prefix(length);
    }
  }

  std::string name_of(const std::string& header) {
    if (!long_name_.empty()) return std::exchange(long_name_, {});
    const bool has_prefix = tar_magic.text(header) == "ustar" && !tar_prefix.text(header).empty();  // GNU's is "ustar "
    if (has_prefix) return fmt::format("{}/{}", tar_prefix.text(header), tar_name.text(header));
    return std::string(tar_name.text(header));
  }

  // The target was empty and gets no links, so a name that passes cannot lead out of it.
  static fs::path checked(const std::string& name) {
    const fs::path path = name;
    if (name.contains('\0') || path.is_absolute() || std::ranges::count(path, "..") > 0)
      refuse("standard input: expected a relative name without \"..\", found {}", name);
    return path.lexically_normal();
  }

  void take_file(const fs::path& name, std::size_t size) {
    if (!files_.insert(name).second)
      refuse("standard input: expected each file once, found {} again. Give each copy a folder", name.string());
    fs::create_directories((target_ / name).parent_path());
    File file(target_ / name, O_WRONLY | O_CREAT | O_EXCL);
    for (std::size_t done = 0; done < size; done += tar_step_bytes)
      file.write(as_bytes(read(std::min(size - done, tar_step_bytes))));
    read(padding_after(size));
  }

  std::FILE* in_;
  fs::path target_;
  std::size_t position_ = 0;
  std::string long_name_;
  std::set<fs::path> files_;
};

// Hidden files do not count, because the tar of macOS adds one beside a folder.
std::optional<fs::path> only_folder_in(const fs::path& folder) {
  std::vector<fs::path> entries;
  for (const auto& entry : fs::directory_iterator(folder))
    if (!entry.path().filename().string().starts_with('.')) entries.push_back(entry.path());
  if (entries.size() != 1 || !fs::is_directory(entries.front())) return std::nullopt;
  return entries.front();
}

void add_log(TarWriter& tar, const fs::path& directory, const fs::path& folder) {
  tar.add_folder(folder);
  // A log that ends before its flush mark counts as damaged. So the mark is read before the log, which may grow.
  if (fs::exists(directory / folder / log::flush_mark_name)) tar.add_file(folder / log::flush_mark_name);
  std::set<fs::path> names;
  for (const auto& entry : fs::directory_iterator(directory / folder)) {
    const fs::path name = entry.path().filename();
    const bool is_needed = name != log::flush_mark_name && name.extension() != log::index_suffix &&
                           name.extension() != log::time_index_suffix && name.extension() != log::temporary_suffix &&
                           name.extension() != log::part_suffix && name.extension() != log::deleted_suffix &&
                           name.extension() != log::history_suffix;
    if (is_needed && entry.is_regular_file()) names.insert(folder / name);
  }
  for (const fs::path& name : names) tar.add_file(name);
}

}  // namespace

void pack_copy(const fs::path& directory, std::FILE* out) {
  const fs::path folder = log::partition_directory_name;
  const fs::path identity =
      fs::exists(directory / log::meta_properties_name) ? log::meta_properties_name : backup_properties_name;
  if (!fs::exists(directory / identity) || !fs::is_directory(directory / folder))
    refuse("{}: expected a backup, or a log directory with {} and {}, found neither", directory.string(),
           log::meta_properties_name, folder.string());
  TarWriter tar(directory, out);
  tar.add_file(identity);
  add_log(tar, directory, folder);
  if (const fs::path of_broker = log::combined_directory_name / folder; fs::is_directory(directory / of_broker)) {
    tar.add_folder(log::combined_directory_name);
    add_log(tar, directory, of_broker);
  }
  tar.finish();
}

fs::path unpack_copies(std::FILE* in, const fs::path& target) {
  HAYWARD_ASSERT(fs::is_empty(target), "a link in the target could lead out of it");
  TarReader(in, target).unpack();
  fs::path folder = target;
  while (auto inner = only_folder_in(folder)) folder = std::move(*inner);
  return folder;
}

}  // namespace hayward::tools::recovery
