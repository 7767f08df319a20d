// jaco-sim finds and reproduces cluster failures. See jaco/sim/README.md.

#include <sys/sysinfo.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <vector>

#include "jaco/cmd/sim/exec/exec_flags.h"
#include "jaco/cmd/sim/history_command.h"
#include "jaco/cmd/sim/main.h"
#include "jaco/cmd/sim/replay_command.h"
#include "jaco/server/crypto/crypto_library.h"
#include "jaco/sim/cluster/run/simulation.h"

#ifdef __x86_64__
#include "jaco/cmd/sim/system/system_flags.h"
#endif

// Replaces glibc's function, which reads a file in /sys on every call. RocksDB
// calls it for every memtable, through std::thread::hardware_concurrency, and a
// run creates hundreds of memtables. sysconf keeps using glibc's own version.
extern "C" int get_nprocs() noexcept {
  static const int kCount = static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN));
  return kCount;
}

// Makes jemalloc, in the builds that have it, use huge pages. They save page
// faults and TLB misses.
extern "C" {
const char* malloc_conf = "thp:always,metadata_thp:always";
}

int main(int argc, char** argv) {
  const absl::Status crypto = jaco::server::PrepareCryptoLibrary();
  if (!crypto.ok()) {
    std::fprintf(stderr, "Error: %s\n", crypto.ToString().c_str());
    return jaco::sim::UsageExitCode(argc, argv);
  }
  namespace sim = jaco::sim;
  const sim::ClusterSubject clusters;
  const auto more = [](const sim::Subject& subject) {
    std::vector<std::unique_ptr<sim::Command>> commands;
    if (!subject.IsCluster()) return commands;
    commands.push_back(sim::MakeHistoryCommand());
    commands.push_back(sim::MakeReplayCommand());
    return commands;
  };
  std::vector<sim::SubjectFlags> flags = {sim::ExecFlags()};
#ifdef __x86_64__
  flags.push_back(sim::SystemFlags());
#endif
  return sim::MainWithSubjectFlags(argc, argv, flags, &clusters, more);
}
