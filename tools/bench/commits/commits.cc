// Prints the commits per second of three servers without an API.
// tools/bench/side-by-side runs this program.

#include <filesystem>
#include <iostream>
#include <system_error>

#include "jaco/cli/command_parser.h"
#include "tools/bench/commits/trial.h"
#include "tools/bench/etcd/program.h"

int main(int argc, char** argv) {
  namespace bench = jaco::bench;
  bench::Trial trial;
  bool bare = false;
  jaco::cmd::CommandParser parser("Measure durable commits per second",
                                  "commits");
  parser
      .Add("--directory", &trial.directory,
           "Create this directory for the logs, and delete it afterwards")
      .Required();
  parser.Add("--clients", &trial.clients, "Keep this many commands in flight")
      .Between(uint64_t{1}, uint64_t{10'000});
  parser.Add("--time-ms", &trial.time_ms, "Measure for this long").Positive();
  parser.AddFlag("--bare", &bare, "Measure the hardware limit with a bare log");
  if (const auto code = bench::ReadOptions(parser, argc, argv)) return *code;
  std::error_code error;
  if (!std::filesystem::create_directory(trial.directory, error)) {
    std::cerr << trial.directory << ": "
              << (error ? error.message()
                        : "already exists; choose a new directory")
              << "\n";
    return 1;
  }
  std::cout << (bare ? bench::CommitByBareLog(trial)
                     : bench::CommitByReplicas(trial))
            << "\n";
  std::filesystem::remove_all(trial.directory, error);
  return 0;
}
