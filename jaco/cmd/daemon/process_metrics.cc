#include "jaco/cmd/daemon/process_metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace jaco::cmd {
namespace {

// Returns the resident set size, or 0 if /proc/self/statm is missing. That file
// counts in pages.
double ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  uint64_t size = 0, resident = 0;
  statm >> size >> resident;
  return static_cast<double>(resident) *
         static_cast<double>(sysconf(_SC_PAGESIZE));
}

double CpuSeconds() {
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) +
           static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

double OpenFiles() {
  std::error_code error;
  double count = 0;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end;
       !error && file != end; file.increment(error)) {
    ++count;
  }
  return count;
}

}  // namespace

void CollectProcessMetrics(Metrics* metrics) {
  metrics->push_back({.name = "process_resident_memory_bytes",
                      .help = "Resident memory size in bytes.",
                      .value = ResidentBytes()});
  metrics->push_back(
      {.name = "process_cpu_seconds_total",
       .help = "Total user and system CPU time spent in seconds.",
       .kind = Metric::Kind::kCounter,
       .value = CpuSeconds()});
  metrics->push_back({.name = "process_open_fds",
                      .help = "Number of open file descriptors.",
                      .value = OpenFiles()});
  rlimit files = {};
  getrlimit(RLIMIT_NOFILE, &files);
  AddGauge("process_max_fds", "Maximum number of open file descriptors.",
           files.rlim_cur, metrics);
}

}  // namespace jaco::cmd
