// Clocks and option parsing for the benchmark programs.

#ifndef JACO_TOOLS_BENCH_ETCD_PROGRAM_H_
#define JACO_TOOLS_BENCH_ETCD_PROGRAM_H_

#include <chrono>
#include <cstdint>
#include <ctime>
#include <iostream>
#include <optional>

#include "jaco/cli/command_parser.h"

namespace jaco::bench {

inline constexpr uint64_t kSecond = 1'000'000'000;

// Returns the current time in nanoseconds.
inline uint64_t Now() {
  return static_cast<uint64_t>(
      std::chrono::steady_clock::now().time_since_epoch().count());
}

inline double Micros(uint64_t time) { return static_cast<double>(time) / 1e3; }

inline double CpuSeconds() {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

// Parses the command line. Returns an exit code if the program should exit
// because help or an error was printed.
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
