// Runs another program and waits for it.

#ifndef JACO_ENV_POSIX_PROGRAM_RUN_PROGRAM_H_
#define JACO_ENV_POSIX_PROGRAM_RUN_PROGRAM_H_

#include <array>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"

namespace jaco::env {

// By default, a program starts as described for `Spawn`.
struct Program {
  // As a stream, this reads `input` or writes to the result.
  static constexpr int kInMemory = -2;

  std::string path;
  std::vector<std::string> arguments;
  std::vector<std::string> variables = {};
  std::string input = {};
  std::array<int, 3> streams = {kInMemory, kInMemory, kInMemory};
  size_t output_bytes_max = 1 << 20;  // For each stream of the result.
  // The program is killed at this time of PosixClock.
  Instant deadline = Instant::Never();
  // Called every 100 ms and at the end. An error kills the program.
  std::function<absl::Status()> watch = {};
  // If true, the program starts as from a shell: it is looked up in PATH, and
  // inherits the terminal, the working directory and the environment.
  bool in_foreground = false;
  // Restricts a program that handles untrusted data. It runs between fork and
  // exec, so it must not allocate, and it sets errno if it returns false. The
  // program cannot write more than `output_bytes_max` to memory, and its
  // process group is killed when it exits.
  std::function<bool()> confine = {};
};

struct ProgramResult {
  bool succeeded = false;  // The program exited with code 0.
  std::string output;
  std::string errors;
};

// Blocks until the program has exited. Fails if it cannot be started, or with
// the error of `watch`. Uses no thread or signal handler and reaps no other
// child, so supervisors and their forks may call it.
absl::StatusOr<ProgramResult> RunProgram(const Program& program);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_PROGRAM_RUN_PROGRAM_H_
