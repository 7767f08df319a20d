#ifndef JACO_TOOLS_BENCH_ETCD_CONNECT_H_
#define JACO_TOOLS_BENCH_ETCD_CONNECT_H_

#include <cstdint>

namespace jaco::bench {

// A socket to a port of this host that never waits; -1 when nobody serves it.
int Connect(uint16_t port);

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_CONNECT_H_
