// Root may read and write every file, so a check with root's rights says nothing about a controller that runs as
// another user. Therefore root gives up its rights, and checks as that user.
#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/parse_number.h"
#include "log/io/names.h"
#include "tools/commands/check/check.h"

namespace hayward::tools::check {
namespace {

// In a container, a user often has no account. It then gets only `group`.
User with_groups(uid_t id, gid_t group) {
  const passwd* const account = ::getpwuid(id);
  if (account == nullptr) return {.id = id, .group = group};
  User user{.id = id, .group = account->pw_gid};
  int count = 0;
  ::getgrouplist(account->pw_name, user.group, nullptr, &count);
  user.groups.resize(count);
  if (::getgrouplist(account->pw_name, user.group, user.groups.data(), &count) < 0) user.groups.clear();
  return user;
}

std::optional<uid_t> id_of_user(const std::string& name) {
  const passwd* const account = ::getpwnam(name.c_str());
  return account != nullptr ? account->pw_uid : parse_number<uid_t>(name);
}

bool become(const User& user) {
  return ::setgroups(user.groups.size(), user.groups.data()) == 0 && ::setgid(user.group) == 0 &&
         ::setuid(user.id) == 0;
}

}  // namespace

bool become_user_of_controller(const std::string& wanted, const RunningController& running,
                               const std::filesystem::path& directory, Findings& findings) {
  struct stat owner{};
  if (::stat((directory / log::partition_directory_name).c_str(), &owner) != 0 &&
      ::stat(directory.c_str(), &owner) != 0)
    owner.st_uid = ::geteuid();
  std::optional<uid_t> id = running.process ? running.process->user.id : owner.st_uid;
  if (!wanted.empty()) id = id_of_user(wanted);
  if (!id) {
    findings.problem(exit_usage, "user", fmt::format("--user: expected a user of this machine, found \"{}\"", wanted));
    return false;
  }
  if (*id == 0 && ::geteuid() == 0 && wanted.empty() && !running.process)
    findings.note("user", "checked with the rights of root. If Hayward will run as another user, name it with --user");
  if (*id == ::geteuid()) return false;
  const bool is_running = running.process && running.process->user.id == *id;
  if (::geteuid() == 0 && become(is_running ? running.process->user : with_groups(*id, owner.st_gid))) {
    const char* const reason = is_running ? "runs the controller" : "owns the log";
    if (!wanted.empty()) findings.ok("user", fmt::format("checked with the rights of user {}", *id));
    else
      findings.ok("user", fmt::format("checked with the rights of user {}, who {}. If Hayward will run as another "
                                      "user, name it with --user",
                                      *id, reason));
    return true;
  }
  if (wanted.empty()) {
    findings.note("directory", fmt::format("it belongs to user {}, and this is user {}. Run Hayward as the owner, or "
                                           "Java may not be able to use the new files",
                                           *id, ::geteuid()));
  } else {
    findings.problem(exit_usage, "user",
                     fmt::format("--user: user {} cannot become user {}; run this as that user", ::geteuid(), *id));
  }
  return false;
}

}  // namespace hayward::tools::check
