// The least time in which this machine can send the same bytes to many brokers over loopback.
//
// One process accepts the connections, and another one opens them. Then the first writes the bytes to one connection
// after the other, and the second reads them in the same order, with blocking calls of up to 1 MiB. The send buffers
// have Kafka's default size. There are no requests, and nothing is read from a file or decoded.
#pragma once

#include <cstdint>

namespace hayward::bench {

// The milliseconds from before the first connection until the last byte was read.
double transfer_ms(std::uint64_t connections, std::uint64_t bytes_each);

}  // namespace hayward::bench
