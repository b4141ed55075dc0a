// A library for LD_PRELOAD that delays every sync of a process; see slow_disk.py. The size of the file SLOW_DISK_FILE is
// the delay in milliseconds. It is read again during the delay, so that a test can end a hanging write.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static void delay(void) {
  const int step_ms = 50;
  const char* path = getenv("SLOW_DISK_FILE");
  struct stat file;
  for (long ms = 0; path != NULL && stat(path, &file) == 0 && ms < file.st_size; ms += step_ms) usleep(step_ms * 1000);
}

int fsync(int fd) {
  __typeof__(fsync)* real = dlsym(RTLD_NEXT, "fsync");
  delay();
  return real(fd);
}

ssize_t pwritev2(int fd, const struct iovec* parts, int count, off_t offset, int flags) {
  __typeof__(pwritev2)* real = dlsym(RTLD_NEXT, "pwritev2");
  if (flags & RWF_DSYNC) delay();
  return real(fd, parts, count, offset, flags);
}
