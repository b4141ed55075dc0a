// A port that reads the real files, and only pretends to change them. With it, `hayward check` runs the recovery of a
// real start while another controller uses the directory.
//
// A change fails as it would for this user: because of the permissions, the kind of the file, a read-only or a full
// file system. Otherwise it is kept in memory, where later operations find it. Every lock is granted.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/host/ring/system_port.h"

namespace hayward::tools::check {

class DryRunPort final : public ring::SystemPort {
 public:
  using Operation = ring::Operation;
  using Fd = ring::Fd;

  // Writes may take the space that is free on the file system of `directory`.
  explicit DryRunPort(const std::string& directory);
  ~DryRunPort() override;
  DryRunPort(const DryRunPort&) = delete;
  DryRunPort& operator=(const DryRunPort&) = delete;

  std::int64_t free_bytes() const { return free_bytes_; }

  void open(Operation& operation, const char* path, int flags, unsigned mode) override;
  void close(Operation& operation, Fd fd) override;
  void read(Operation& operation, Fd fd, MutableBytes into, std::uint64_t offset) override;
  void write(Operation& operation, Fd fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) override;
  void truncate(Operation& operation, Fd fd, std::uint64_t length) override;
  void rename(Operation& operation, const char* from, const char* to) override;
  void unlink(Operation& operation, const char* path) override;
  void make_directory(Operation& operation, const char* path, unsigned mode) override;
  std::vector<std::string> list_directory(const char* path, int& error) override;
  std::int64_t file_size(const char* path) override;
  unsigned run_once(bool wait) override;

  void fsync(Operation& operation, Fd) override { complete(operation, 0); }
  void nop(Operation& operation) override { complete(operation, 0); }
  int try_lock(Fd) override { return 0; }
  void drop_cache(Fd, std::uint64_t, std::uint64_t) override {}
  void wake() override {}

  void accept_multishot(Operation&, Fd) override { only_files(); }
  void connect(Operation&, Fd, const sockaddr*, socklen_t) override { only_files(); }
  void recv_multishot(Operation&, Fd) override { only_files(); }
  void recv(Operation&, Fd, MutableBytes) override { only_files(); }
  void release_buffer(std::uint16_t) override { only_files(); }
  void send(Operation&, Fd, std::span<const iovec>) override { only_files(); }
  void shutdown(Operation&, Fd, int) override { only_files(); }
  void timeout(Operation&, std::int64_t) override { only_files(); }
  void cancel(Operation&, Operation&) override { only_files(); }

 private:
  // The content is the first `kept` bytes of the real file `source`, with `writes` on top of them, in order.
  struct File {
    std::string source{};  // empty: the file is new
    bool is_directory = false;
    std::int64_t kept = 0;
    std::int64_t size = 0;
    std::int64_t allocated = 0;  // the bytes that it takes on the disk
    std::vector<std::pair<std::int64_t, Buffer>> writes{};
  };
  using FilePtr = std::shared_ptr<File>;
  struct Handle {
    FilePtr file;
    int source_fd = -1;
  };

  static void only_files();
  void complete(Operation& operation, int result);
  // These return 0, or a descriptor, or -errno.
  int find(const std::string& path, FilePtr& file, bool follow_link = true) const;
  int open_now(const std::string& path, int flags);
  int create(const std::string& path, bool is_directory);
  int may_change_names_beside(const std::string& path) const;
  int may_remove(const std::string& path) const;
  int rename_now(const std::string& from, const std::string& to);
  int unlink_now(const std::string& path);
  void shorten(File& file, std::int64_t size);

  std::map<std::string, FilePtr> changed_;  // by path; null: removed
  std::map<Fd, Handle> handles_;
  Fd next_fd_ = 0;
  std::deque<std::pair<Operation*, int>> completed_;
  std::int64_t block_bytes_ = 4096;
  std::int64_t free_bytes_ = INT64_MAX / 2;  // this much if the file system does not tell
  std::int64_t free_inodes_ = INT64_MAX / 2;
};

}  // namespace hayward::tools::check
