// Fills a key-value store and measures writing, reading, copying and opening:
//
//   bazel run --config=opt //tools/bench:store_bench -- DIRECTORY
//   [NAME=NUMBER...]
//
// DIRECTORY is created and kept, and its parent must exist. NAME is a key of
// kSettings. One thread applies writes and another runs flushes. Each output
// line shows the calls per second, the latency of a call (one batch), and the
// CPU time per put of the applying thread and of the whole process.

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/kv/store/store.h"
#include "jaco/storage/rocksdb_env.h"

namespace jaco::kv {
namespace {

std::map<std::string, double>& Settings() {
  static auto* const kSettings = new std::map<std::string, double>{
      {"keys", 1'000'000},  // loaded only if the store is empty
      {"value", 256},       // value size in bytes
      {"seconds", 2},       // duration of each measurement
      {"flush_mib", 64},    // RocksDbStoreOptions::flush_bytes
      {"waiting_mib", 192}, {"cache_mib", 512},
      {"threads", 0},  // 1 lets RocksDB use its own threads
      {"copy", 1},     // 0 skips the export
  };
  return *kSettings;
}

double Now() {
  return std::chrono::duration<double>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

double CpuSeconds(clockid_t clock) {
  timespec time;
  clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) +
         1e-9 * static_cast<double>(time.tv_nsec);
}

uint64_t ResidentMib() {
  uint64_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages >> pages;
  return pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE)) >> 20;
}

RocksDbStoreOptions Options() {
  RocksDbStoreOptions options;
  options.flush_bytes = static_cast<size_t>(Settings()["flush_mib"]) << 20;
  options.waiting_bytes_max = static_cast<size_t>(Settings()["waiting_mib"])
                              << 20;
  options.db.cache_bytes = static_cast<size_t>(Settings()["cache_mib"]) << 20;
  if (Settings()["threads"] != 0) {
    options.db.threads = storage::RocksDbThreads::kSystem;
  }
  return options;
}

template <typename T>
T OrDie(absl::StatusOr<T> value) {
  JACO_CHECK_MSG(value.ok(), value.status().ToString());
  return *std::move(value);
}

void OrDie(const absl::Status& status) {
  JACO_CHECK_MSG(status.ok(), status.ToString());
}

// Returns key number `i`. Keys are unordered and 16 to 40 bytes long.
std::string Key(uint64_t i) {
  uint64_t hash = (i + 1) * 0x9e3779b97f4a7c15;
  hash = (hash ^ (hash >> 31)) * 0xbf58476d1ce4e5b9;
  hash ^= hash >> 29;
  return absl::StrFormat("%016x%s", hash, std::string(hash % 25, 'k'));
}

class Bench {
 public:
  explicit Bench(const std::string& directory) : directory_(directory) {
    while (values_.size() < 1 << 20) absl::StrAppend(&values_, generator_());
    Open();
  }

  void Load() {
    const auto keys = static_cast<uint64_t>(Settings()["keys"]);
    uint64_t next = 0;
    if (rows_->revision() > kFirstRevision) return;
    Measure("load, batch of 16", 16, 1e9, [&] {
      std::vector<std::string> batch;
      batch.reserve(16);
      for (int i = 0; i < 16; ++i) batch.push_back(Key(next++));
      Put(batch, false);
      return next < keys;
    });
  }

  void Run() {
    for (const bool compares : {false, true}) {
      for (const int size : {1, 16, 256}) {
        const std::string name = compares ? "put if the value is" : "put";
        Measure(absl::StrCat(name, ", batch of ", size), size,
                Settings()["seconds"], [&] {
                  std::vector<std::string> keys;
                  keys.reserve(size);
                  for (int i = 0; i < size; ++i) keys.push_back(RandomKey());
                  Put(keys, compares);
                  return true;
                });
      }
    }
    Measure("get", 1, Settings()["seconds"],
            [&] { return OrDie(rows_->Get(RandomKey())).has_value(); });
    const Revision old = rows_->revision() - rows_->revision() / 4;
    for (const Revision at : {rows_->revision(), old}) {
      Measure(at == old ? "range of 100, old" : "range of 100", 1,
              Settings()["seconds"], [&] {
                int left = 100;
                OrDie(rows_->Scan(
                    {.begin = RandomKey()}, at,
                    [&](absl::string_view, const Row&) { return --left > 0; }));
                return true;
              });
    }
    Revision from = old;
    Measure("replay of 100", 100, Settings()["seconds"], [&] {
      int left = 100;
      OrDie(rows_->Replay(from, [&](Revision revision, const Change&) {
        from = revision + 1;
        return --left > 0;
      }));
      return left <= 0;
    });
  }

  // Copies the store into a second store while puts continue.
  void Copy() {
    FinishFlush();
    const std::shared_ptr<StoreExport> source = rows_->BeginExport();
    uint64_t bytes = 0;
    const double start = Now();
    double end = 0;
    auto copied = std::async(std::launch::async, [&] {
      auto import =
          OrDie(StoreImport::Open(fs_, directory_ + ".copy", Options().db));
      while (!import->done()) {
        const std::string chunk = OrDie(source->Read(import->position()));
        bytes += chunk.size();
        OrDie(import->Add(chunk));
      }
      end = Now();
    });
    Measure("put during a copy, batch of 16", 16, 1e9, [&] {
      std::vector<std::string> keys;
      keys.reserve(16);
      for (int i = 0; i < 16; ++i) keys.push_back(RandomKey());
      Put(keys, false);
      return copied.wait_for(std::chrono::seconds(0)) !=
             std::future_status::ready;
    });
    std::printf("copied %lu MiB in %.1f s\n", bytes >> 20, end - start);
  }

  void Compact() {
    OrDie(rows_->Compact(rows_->applied() + 1, rows_->revision()));
    FinishFlush();
    const double start = Now();
    StartFlush();
    FinishFlush();
    std::printf("compaction and flush: %.2f s\n", Now() - start);
  }

  void Reopen() {
    FinishFlush();
    StartFlush();
    FinishFlush();
    rows_ = nullptr;
    Open();
  }

 private:
  void Open() {
    const double start = Now();
    rows_ = OrDie(RocksDbStore::Open(fs_, directory_, Options()));
    std::printf("opened in %.3f s, revision %ld, resident %lu MiB\n",
                Now() - start, rows_->revision(), ResidentMib());
  }

  // Returns a random key. Half of the results come from 1/16 of the keys.
  std::string RandomKey() {
    const double part =
        std::pow(1e-9 * static_cast<double>(generator_() % 1'000'000'000), 4);
    return Key(static_cast<uint64_t>(Settings()["keys"] * part));
  }

  void Put(const std::vector<std::string>& keys, bool compares) {
    PollFlush();
    OrDie(rows_->Expect(
        std::vector<absl::string_view>(keys.begin(), keys.end())));
    const auto size = static_cast<uint64_t>(Settings()["value"]);
    for (const std::string& key : keys) {
      Batch batch{.applied = rows_->applied() + 1,
                  .revision = rows_->revision() + 1};
      Change change{.key = key, .before = OrDie(rows_->Get(key))};
      if (compares) {
        const auto current = OrDie(rows_->Get(key));
        JACO_CHECK(current.has_value() == change.before.has_value() &&
                   (!current || current->value == change.before->value));
      }
      const bool has = change.before.has_value();
      change.now = Row{.create_revision = has ? change.before->create_revision
                                              : batch.revision,
                       .mod_revision = batch.revision,
                       .version = has ? change.before->version + 1 : 1,
                       .value = values_.substr(
                           generator_() % (values_.size() - size), size)};
      batch.changes.push_back(std::move(change));
      OrDie(rows_->Write(std::move(batch)));
    }
  }

  // Finishes and starts flushes between batches, as the server does.
  void PollFlush() {
    const bool full = !rows_->HasRoom();
    if (rows_->flushing() && (full || flush_.wait_for(std::chrono::seconds(
                                          0)) == std::future_status::ready)) {
      waits_ += full;
      FinishFlush();
    }
    if (rows_->WantsFlush()) StartFlush();
  }
  void StartFlush() {
    flush_ =
        std::async(std::launch::async, [job = rows_->BeginFlush()]() mutable {
          const double start = Now();
          const absl::Status status = job();
          job = nullptr;
          return std::pair(status, Now() - start);
        });
  }
  void FinishFlush() {
    if (!rows_->flushing()) return;
    const auto [status, seconds] = flush_.get();
    OrDie(rows_->EndFlush(status));
    ++flushes_;
    longest_flush_ = std::max(longest_flush_, seconds);
  }

  // Calls `step`, which performs `count` operations, until it returns false.
  void Measure(const std::string& name, int count, double seconds,
               const std::function<bool()>& step) {
    waits_ = flushes_ = 0;
    longest_flush_ = 0;
    std::vector<float> us;
    const double start = Now();
    const double lane = CpuSeconds(CLOCK_THREAD_CPUTIME_ID);
    const double process = CpuSeconds(CLOCK_PROCESS_CPUTIME_ID);
    double now = start;
    for (bool more = true; more && now < start + seconds;) {
      const double before = now;
      more = step();
      now = Now();
      us.push_back(static_cast<float>((now - before) * 1e6));
    }
    const double things = static_cast<double>(us.size()) * count;
    std::sort(us.begin(), us.end());
    const auto at = [&](double part) {
      return us[static_cast<size_t>(part * static_cast<double>(us.size() - 1))];
    };
    std::printf(
        "%-34s %8.0f/s, us a call: p50 %.0f p99 %.0f p99.9 %.0f max %.0f; cpu "
        "us: lane %.1f all %.1f; %d flushes, longest %.1f s, %d waits; "
        "resident %lu MiB\n",
        name.c_str(), things / (now - start), at(.5), at(.99), at(.999), at(1),
        (CpuSeconds(CLOCK_THREAD_CPUTIME_ID) - lane) * 1e6 / things,
        (CpuSeconds(CLOCK_PROCESS_CPUTIME_ID) - process) * 1e6 / things,
        flushes_, longest_flush_, waits_, ResidentMib());
  }

  const std::string directory_;
  env::PosixFileSystem fs_;
  // NOLINTNEXTLINE(bugprone-random-generator-seed): runs must be repeatable.
  std::mt19937_64 generator_{1};
  std::string values_;
  std::unique_ptr<RocksDbStore> rows_;
  std::future<std::pair<absl::Status, double>> flush_;
  int flushes_ = 0;
  int waits_ = 0;
  double longest_flush_ = 0;
};

int Main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: store_bench DIRECTORY [NAME=NUMBER...]\n");
    return 2;
  }
  for (int i = 2; i < argc; ++i) {
    const std::pair<std::string, std::string> setting =
        absl::StrSplit(argv[i], absl::MaxSplits('=', 1));
    if (!Settings().contains(setting.first)) {
      std::fprintf(stderr, "store_bench: unknown: %s\n", argv[i]);
      return 2;
    }
    Settings()[setting.first] = std::strtod(setting.second.c_str(), nullptr);
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  Bench bench(argv[1]);
  bench.Load();
  bench.Run();
  if (Settings()["copy"] != 0) bench.Copy();
  bench.Compact();
  bench.Reopen();
  return 0;
}

}  // namespace
}  // namespace jaco::kv

int main(int argc, char** argv) { return jaco::kv::Main(argc, argv); }
