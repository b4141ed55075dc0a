// A library for LD_PRELOAD that gives a process a wrong system time; see wrong_clock.py. The file WRONG_CLOCK_FILE has the
// error in seconds, as a number of 64 bits. It is mapped, so a test can change the time while the process runs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* error_s;
static __typeof__(clock_gettime)* real;

__attribute__((constructor)) static void map_error(void) {
  const int fd = open(getenv("WRONG_CLOCK_FILE"), O_RDONLY);
  error_s = mmap(NULL, sizeof *error_s, PROT_READ, MAP_SHARED, fd, 0);
  close(fd);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (real == NULL) real = dlsym(RTLD_NEXT, "clock_gettime");
  const int result = real(clock, now);
  if (result == 0 && clock == CLOCK_REALTIME && error_s != NULL) now->tv_sec += *error_s;
  return result;
}
