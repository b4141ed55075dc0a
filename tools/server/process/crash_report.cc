// See crash_report.h.
#include "tools/server/process/crash_report.h"

#include <dlfcn.h>
#include <link.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#include "tools/server/process/build_name.h"
#include "tools/server/process/exit_code.h"

namespace hayward::tools {
namespace {

struct FatalSignal {
  int number;
  std::string_view name;
};
constexpr std::array<FatalSignal, 7> fatal_signals{{{SIGSEGV, "SIGSEGV"},
                                                    {SIGABRT, "SIGABRT"},
                                                    {SIGBUS, "SIGBUS"},
                                                    {SIGILL, "SIGILL"},
                                                    {SIGFPE, "SIGFPE"},
                                                    {SIGTRAP, "SIGTRAP"},
                                                    {SIGSYS, "SIGSYS"}}};
constexpr int most_frames = 64;
// The other threads go on during the report, and the quorum does not replace this controller yet.
constexpr int reader_limit_ms = 50;     // the reader of standard error may have stopped
constexpr unsigned report_limit_s = 1;  // a disk may hang, or another thread may hold the loader's lock

std::atomic<int> first_signal = 0;
bool reader_has_stopped = false;
std::span<const unsigned char> build_id;  // the linker's hash of the program, which the file of its symbols has too

// One line, written by one system call, so that the lines of other threads do not break it.
class Line {
 public:
  Line& text(std::string_view part) {
    size_ += part.copy(bytes_.data() + size_, bytes_.size() - 1 - size_);
    return *this;
  }
  Line& number(std::uintptr_t value, int base) {
    std::array<char, 24> digits{};
    return text({digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value, base).ptr});
  }
  void write() {
    pollfd output{STDERR_FILENO, POLLOUT, 0};
    reader_has_stopped = reader_has_stopped || ::poll(&output, 1, reader_limit_ms) == 0;
    if (reader_has_stopped) return;
    bytes_[size_] = '\n';
    while (::write(STDERR_FILENO, bytes_.data(), size_ + 1) < 0 && errno == EINTR) continue;
  }

 private:
  std::array<char, 256> bytes_{};
  std::size_t size_ = 0;
};

// dl_iterate_phdr() calls this first for the program itself.
int find_build_id(dl_phdr_info* program, std::size_t /*size*/, void* /*data*/) {
  for (const ElfW(Phdr) & segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
    if (segment.p_type != PT_NOTE) continue;
    const auto aligned = [&](std::size_t size) { return (size + segment.p_align - 1) & ~(segment.p_align - 1); };
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives the address as a number.
    const auto* notes = reinterpret_cast<const unsigned char*>(program->dlpi_addr + segment.p_vaddr);
    for (std::size_t at = 0; segment.p_align != 0 && at + sizeof(ElfW(Nhdr)) <= segment.p_memsz;) {
      ElfW(Nhdr) note{};
      std::memcpy(&note, notes + at, sizeof note);
      const std::size_t content = aligned(at + sizeof note + note.n_namesz);
      if (note.n_type == NT_GNU_BUILD_ID) build_id = {notes + content, note.n_descsz};
      at = aligned(content + note.n_descsz);
    }
  }
  return 1;
}

bool is_fault(const siginfo_t& signal) { return signal.si_code > 0; }  // otherwise, a process has sent the signal

void write_cause(const siginfo_t& signal) {
  Line line;
  line.text("Hayward ").text(build_name()).text(" crashed: ");
  line.text(std::ranges::find(fatal_signals, signal.si_signo, &FatalSignal::number)->name);
  if (is_fault(signal)) line.text(" at address 0x").number(reinterpret_cast<std::uintptr_t>(signal.si_addr), 16);
  else if (signal.si_pid != 0 && signal.si_pid != ::getpid()) line.text(" from process ").number(signal.si_pid, 10);
  std::array<char, 17> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  line.text(", in thread ").text(thread.data()).text(", build ID ");
  for (const unsigned char byte : build_id) line.number(byte / 16, 16).number(byte % 16, 16);
  line.text(build_id.empty() ? "none" : "").write();
}

// The address is given as it is in its file, because the loader puts each file at a random place.
void write_frame(int index, std::uintptr_t address) {
  Line line;
  line.text("  #").number(index, 10).text(" ");
  Dl_info symbol{};
  link_map* file = nullptr;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder gives the address as a number.
  if (::dladdr1(reinterpret_cast<void*>(address), &symbol, reinterpret_cast<void**>(&file), RTLD_DL_LINKMAP) == 0)
    return line.text("0x").number(address, 16).write();
  const std::string_view path = file->l_name;  // empty for the program itself
  line.text(path.empty() ? "hayward" : path.substr(path.rfind('/') + 1));
  line.text("+0x").number(address - file->l_addr, 16);
  if (symbol.dli_sname != nullptr) line.text(" ").text(symbol.dli_sname);
  line.write();
}

// Each frame is written at once, because the unwinder itself can crash on a damaged stack.
_Unwind_Reason_Code visit_frame(_Unwind_Context* context, void* data) {
  int& written = *static_cast<int*>(data);
  int was_interrupted = 0;
  const std::uintptr_t address = _Unwind_GetIPInfo(context, &was_interrupted);
  if (written == 0 && was_interrupted == 0) return _URC_NO_REASON;  // a frame of this handler
  if (address == 0) return _URC_END_OF_STACK;
  // A return address lies behind its call, and so perhaps in the next line or function.
  write_frame(written++, was_interrupted != 0 ? address : address - 1);
  return written < most_frames ? _URC_NO_REASON : _URC_END_OF_STACK;
}

void unblock(int number) {
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, number);
  ::pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
}

void raise_first_signal() {
  ::signal(first_signal, SIG_DFL);
  ::raise(first_signal);
}

// The first process of a container cannot end itself by a signal. It exits with the code that the signal would give.
[[noreturn]] void end_by_first_signal(int /*cause*/) {
  raise_first_signal();
  unblock(first_signal);
  ::_exit(128 + first_signal);
}

// mimalloc's `new` aborts if it gets no memory, and ignores std::set_new_handler(). So only errno shows the cause.
void end_if_out_of_memory(const siginfo_t& signal) {
  if (errno != ENOMEM || signal.si_signo != SIGABRT || signal.si_pid != ::getpid()) return;
  constexpr std::string_view line = "hayward: out of memory. Check the limit of this process, and its input files\n";
  (void)!::write(STDERR_FILENO, line.data(), line.size());
  ::_exit(exit_failed);
}

void on_fatal_signal(int number, siginfo_t* signal, void* /*context*/) {
  if (int none = 0; !first_signal.compare_exchange_strong(none, number)) {
    // Several shards can meet the same bug at once. The first one reports it, and ends the process.
    while (true) ::pause();
  }
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGALRM, end_by_first_signal);
  unblock(SIGALRM);
  ::alarm(report_limit_s);

  end_if_out_of_memory(*signal);
  write_cause(*signal);
  int written = 0;
  _Unwind_Backtrace(visit_frame, &written);

  // The signal is blocked until this handler returns, so a core dump shows the fault. In the first process of a
  // container, the kernel drops the signal, but the instruction then fails again.
  if (is_fault(*signal)) return raise_first_signal();
  end_by_first_signal(number);
}

}  // namespace

void report_crashes() {
  ::dl_iterate_phdr(find_build_id, nullptr);
  struct sigaction action{};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const FatalSignal& signal : fatal_signals) {
    struct sigaction before{};
    if (::sigaction(signal.number, nullptr, &before) == 0 && before.sa_handler == SIG_DFL)
      ::sigaction(signal.number, &action, nullptr);
  }
}

}  // namespace hayward::tools
