// Programs that measure share their clocks, and how they read options.

#ifndef JACO_TOOLS_BENCH_ETCD_PROGRAM_H_
#define JACO_TOOLS_BENCH_ETCD_PROGRAM_H_

#include <chrono>
#include <cstdint>
#include <ctime>
#include <iostream>
#include <optional>

#include "jaco/cmd/command_parser.h"

namespace jaco::bench {

inline constexpr uint64_t kSecond = 1'000'000'000;

// Times are nanoseconds.
inline uint64_t Now() {
  return static_cast<uint64_t>(
      std::chrono::steady_clock::now().time_since_epoch().count());
}

inline double Micros(uint64_t time) { return static_cast<double>(time) / 1e3; }

inline double CpuSeconds() {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

// Gives the exit code if the program is to end: it has printed help, or what is
// wrong.
inline std::optional<int> ReadOptions(cmd::CommandParser& parser, int argc,
                                      char** argv) {
  const auto answer = parser.Parse(argc, argv);
  if (!answer.ok()) {
    std::cerr << answer.status().message() << "\n";
    return 2;
  }
  std::cout << *answer;
  return answer->empty() ? std::nullopt : std::optional(0);
}

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_PROGRAM_H_
