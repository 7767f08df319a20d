#include "jaco/app/config/memory_budget.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

struct Host final : ConfigHost {
  std::string Name() const override { return ""; }
  absl::StatusOr<std::optional<std::string>> ReadFile(const std::string& path,
                                                      size_t) const override {
    if (!files.contains(path)) return std::nullopt;
    return files.at(path);
  }
  absl::StatusOr<std::string> CheckPrivate(absl::string_view,
                                           const std::string&) const override {
    return "";
  }
  absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const override {
    return path;
  }
  uint64_t DiskBytes(const std::string&) const override { return 0; }
  std::optional<int64_t> MemoryBytes() const override { return memory; }

  std::optional<int64_t> memory;
  std::map<std::string, std::string> files;
};

TEST(MemoryBudgetTest, TakesTheLowestLimitOfTheMachineAndTheCgroups) {
  Host host;
  EXPECT_EQ(AvailableMemory(host), std::nullopt);
  host.memory = 8192;
  host.files["/proc/self/cgroup"] = "0::/system.slice/a:b.service\n";
  host.files["/sys/fs/cgroup/system.slice/a:b.service/memory.max"] = "max\n";
  EXPECT_EQ(AvailableMemory(host), 8192);
  host.files["/sys/fs/cgroup/system.slice/memory.max"] = "5000\n";
  EXPECT_EQ(AvailableMemory(host), 5000);
  host.files["/sys/fs/cgroup/system.slice/a:b.service/memory.high"] = "4000\n";
  EXPECT_EQ(AvailableMemory(host), 4000);
}

TEST(MemoryBudgetTest, FindsTheLimitOfAContainerWithCgroupsV1) {
  Host host;
  host.files["/proc/self/cgroup"] = "5:pids:/x\n4:memory:/docker/abc\n0::/\n";
  host.files["/sys/fs/cgroup/memory/memory.limit_in_bytes"] = "3000\n";
  EXPECT_EQ(AvailableMemory(host), 3000);
  host.files["/sys/fs/cgroup/memory/memory.stat"] =
      "cache 1\nhierarchical_memory_limit 2000\n";
  EXPECT_EQ(AvailableMemory(host), 2000);
}

TEST(MemoryBudgetTest, SaysIfTheBudgetExceedsTheMemory) {
  EXPECT_EQ(DescribeMemoryBudget(0, 1 << 30),
            "memory budget 1024 MiB, from the cgroup or the machine");
  EXPECT_EQ(DescribeMemoryBudget(1 << 30, 512 << 20),
            "memory budget 1024 MiB, from memory_budget_bytes, but only 512 "
            "MiB are available, so the server may be killed");
}

TEST(MemoryBudgetTest, ALargeBudgetKeepsTheDefaultBuffers) {
  const kv::RocksDbStoreOptions defaults;
  kv::RocksDbStoreOptions keys;
  FitKeysToMemory(int64_t{4} << 30, &keys);
  EXPECT_EQ(keys.db.cache_bytes, defaults.db.cache_bytes);
  EXPECT_EQ(keys.waiting_bytes_max, defaults.waiting_bytes_max);
  FitKeysToMemory(int64_t{1} << 30, &keys);
  EXPECT_EQ(keys.db.cache_bytes, size_t{128} << 20);
  EXPECT_EQ(keys.memory.request_bytes, 256 << 20);
}

}  // namespace
}  // namespace jaco::cmd
