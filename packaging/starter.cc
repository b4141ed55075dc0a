// bin/hayward of the movable archive. It is linked statically, so it needs neither a C library nor a shell.
//
// A program names its loader by an absolute path, and the loader must belong to the C library. So this starter finds
// its own folder, and replaces itself with the archive's loader, which then loads the program and the archive's
// libraries. The loader's file is named lib/hayward, because `ps`, `top` and the kernel's log show this name.
#include <sys/auxv.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

int main(int argc, char** argv) {
  char own_path[PATH_MAX];
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the pointer as a number.
  const auto* started_as = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (argc < 1 || (::realpath("/proc/self/exe", own_path) == nullptr && ::realpath(started_as, own_path) == nullptr)) {
    std::perror("hayward: cannot find the folder of this program");
    return 1;
  }
  std::string folder = own_path;
  for (int level = 0; level < 2 && !folder.empty(); ++level) folder.resize(folder.rfind('/'));
  const std::string loader = folder + "/lib/hayward", program = folder + "/libexec/hayward";
  // Unlike LD_LIBRARY_PATH, the option does not reach other programs. With $ORIGIN, the folder may contain a colon.
  std::vector<const char*> arguments{argv[0], "--library-path", "$ORIGIN/../lib", "--argv0", argv[0], program.c_str()};
  arguments.insert(arguments.end(), argv + 1, argv + argc + 1);
  ::setenv("HAYWARD_ARCHIVE", folder.c_str(), 1);
  // The host's libraries need the host's C library, and those that they depend on.
  if (const char* libraries = std::getenv("LD_PRELOAD")) ::setenv("HAYWARD_JAVA_PRELOAD", libraries, 1);
  ::unsetenv("LD_PRELOAD");
  ::execv(loader.c_str(), const_cast<char* const*>(arguments.data()));
  std::fprintf(stderr,
               "hayward: cannot run %s: %s. Keep the folder of the archive whole, and link to its bin/hayward\n",
               loader.c_str(), std::strerror(errno));
  return 1;
}
