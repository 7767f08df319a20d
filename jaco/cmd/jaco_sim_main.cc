// jaco-sim finds and reproduces cluster failures. See jaco/sim/README.md.

#include <cstdio>
#include <memory>
#include <utility>
#include <vector>

#include "jaco/cmd/sim/exec/exec_main.h"
#include "jaco/cmd/sim/history_command.h"
#include "jaco/cmd/sim/main.h"
#include "jaco/cmd/sim/replay_command.h"
#include "jaco/server/crypto/crypto_library.h"
#include "jaco/sim/simulation.h"

int main(int argc, char** argv) {
  const absl::Status crypto = jaco::server::PrepareCryptoLibrary();
  if (!crypto.ok()) {
    std::fprintf(stderr, "Error: %s\n", crypto.ToString().c_str());
    return jaco::sim::UsageExitCode(argc, argv);
  }
  std::vector<std::unique_ptr<jaco::sim::Command>> more;
  more.push_back(jaco::sim::MakeHistoryCommand());
  more.push_back(jaco::sim::MakeReplayCommand());
  return jaco::sim::MainWithExec(argc, argv, jaco::sim::ClusterSubject(),
                                 std::move(more));
}
