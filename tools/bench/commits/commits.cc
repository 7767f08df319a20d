// Prints how many commits a second three servers make without an API.
// tools/bench/side-by-side runs it.

#include <filesystem>
#include <iostream>
#include <system_error>

#include "jaco/cmd/command_parser.h"
#include "tools/bench/commits/trial.h"
#include "tools/bench/etcd/program.h"

int main(int argc, char** argv) {
  namespace bench = jaco::bench;
  bench::Trial trial;
  bool bare = false;
  jaco::cmd::CommandParser parser("Counts durable commits", "commits");
  parser.Add("--directory", &trial.directory, "Is made, and removed in the end")
      .Required();
  parser.Add("--clients", &trial.clients, "Commands that wait at a time")
      .Between(uint64_t{1}, uint64_t{10'000});
  parser.Add("--time-ms", &trial.time_ms, "For so long").Positive();
  parser.AddFlag("--bare", &bare, "Measure the physical limit");
  if (const auto code = bench::ReadOptions(parser, argc, argv)) return *code;
  std::error_code error;
  if (!std::filesystem::create_directory(trial.directory, error)) {
    std::cerr << trial.directory << ": "
              << (error ? error.message() : "is there already") << "\n";
    return 1;
  }
  std::cout << (bare ? bench::CommitByBareLog(trial)
                     : bench::CommitByReplicas(trial))
            << "\n";
  std::filesystem::remove_all(trial.directory, error);
  return 0;
}
