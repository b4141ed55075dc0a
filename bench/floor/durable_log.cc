// See durable_log.h.
#include "bench/floor/durable_log.h"

#include <algorithm>

#include "bench/floor/fail.h"

namespace hayward::bench {
namespace {

// Not zeros, which a virtual disk could store more cheaply.
Buffer& filler_bytes() {
  static Buffer bytes(std::size_t{1} << 20U, Buffer::value_type{'x'});
  return bytes;
}

}  // namespace

Bytes filler(std::uint64_t count) { return Bytes(filler_bytes()).first(std::min(count, filler_bytes().size())); }

DurableLog::DurableLog(ring::Port& port, ring::Fd file) : port_(port), file_(file) {
  write_.owner = this;
  write_.handler = [](ring::Operation& o, const ring::Completion& completion) {
    if (completion.result <= 0) fail("cannot write the log", -completion.result);
    static_cast<DurableLog*>(o.owner)->durable_end_ += static_cast<std::uint64_t>(completion.result);
  };
}

void DurableLog::write() {
  if (write_.in_flight || durable_end() == end_) return;
  part_ = {filler_bytes().data(), filler(end_ - durable_end_).size()};
  port_.write(write_, file_, {&part_, 1}, durable_end_, true);
}

}  // namespace hayward::bench
