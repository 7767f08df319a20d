#include "jaco/jobs/http/client/inspect_json.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/http/values_json.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

// A task can set any time, but RFC 3339 ends with the year 9999.
constexpr int64_t kFileTimeSecondsMax = 253'402'300'799;

json::object FileInfoValue(const inspect::FileInfo& file) {
  return {
      {"Name", FileNameText(file.name())},
      {"IsDir", file.mode().starts_with('d')},
      {"Size", file.size_bytes()},
      {"FileMode", file.mode()},
      {"ModTime", net::TimeText(absl::FromUnixSeconds(std::clamp<int64_t>(
                      file.modify_unix_seconds(), 0, kFileTimeSecondsMax)))},
      {"ContentType", file.content_type()},
      {"Link", FileNameText(file.link())}};
}

double PercentValue(uint64_t part, uint64_t whole = 1000) {
  if (whole == 0) return 0;
  return 100 * static_cast<double>(part) / static_cast<double>(whole);
}

// Returns Nomad's ResourceUsage for the sum of the tasks in [first, last).
json::object ResourceUsageValue(const inspect::AllocationUsage& usage,
                                int first, int last) {
  using Task = inspect::TaskUsage;
  const auto sum = [&](auto field) {
    uint64_t total = 0;
    for (int i = first; i < last; ++i) total += (usage.tasks(i).*field)();
    return total;
  };
  json::array cpu, memory;
  if (first < last) {
    cpu = {"System Mode", "User Mode", "Percent"};
    memory = {"RSS", "Usage"};
  }
  if (sum(&Task::has_cgroup) > 0) {
    cpu.insert(cpu.end(), {"Throttled Periods", "Throttled Time"});
    memory.insert(memory.end(), {"Cache", "Swap"});
  }
  const uint64_t user = sum(&Task::user_millicores);
  const uint64_t system = sum(&Task::system_millicores);
  return {{"CpuStats",
           json::object{{"UserMode", PercentValue(user)},
                        {"SystemMode", PercentValue(system)},
                        {"Percent", PercentValue(user + system)},
                        {"TotalTicks", sum(&Task::cpu_mhz)},
                        {"ThrottledPeriods", sum(&Task::throttled_periods)},
                        {"ThrottledTime", sum(&Task::throttled_ns)},
                        {"Measured", std::move(cpu)}}},
          {"MemoryStats", json::object{{"Usage", sum(&Task::memory_bytes)},
                                       {"RSS", sum(&Task::rss_bytes)},
                                       {"Cache", sum(&Task::cache_bytes)},
                                       {"Swap", sum(&Task::swap_bytes)},
                                       {"Measured", std::move(memory)}}}};
}

json::object FileSystemValue(const inspect::FileSystemUsage& disk) {
  return {
      {"Device", FileNameText(disk.device())},
      {"Mountpoint", FileNameText(disk.mount_point())},
      {"Size", disk.size_bytes()},
      {"Used", disk.used_bytes()},
      {"Available", disk.available_bytes()},
      {"UsedPercent", PercentValue(disk.used_bytes(),
                                   disk.used_bytes() + disk.available_bytes())},
      {"InodesUsedPercent", PercentValue(disk.used_inodes(), disk.inodes())}};
}

json::object CoreUsageValue(const inspect::CoreUsage& core) {
  const uint32_t busy =
      std::min(core.user_millicores() + core.system_millicores(), 1000U);
  return {{"CPU", absl::StrCat("cpu", core.number())},
          {"User", PercentValue(core.user_millicores())},
          {"System", PercentValue(core.system_millicores())},
          {"Idle", PercentValue(1000 - busy)},
          {"Total", PercentValue(busy)}};
}

json::value BytesOrNull(bool measured, uint64_t bytes) {
  return measured ? json::value(bytes) : json::value();
}

json::object SeriesValue(const inspect::Series& series) {
  const auto column = [](const auto& numbers) {
    return json::array(numbers.begin(), numbers.end());
  };
  json::object object{{"Times", column(series.unix_seconds())},
                      {"CPU", column(series.cpu_mhz())},
                      {"Memory", column(series.memory_bytes())}};
  if (series.task().empty()) object["Disk"] = column(series.disk_bytes());
  return object;
}

}  // namespace

std::string FileNameText(absl::string_view name) {
  return IsUtf8(name) ? std::string(name) : absl::CHexEscape(name);
}

std::string EncodeInspected(const inspect::FileInfo& file) {
  return json::serialize(FileInfoValue(file));
}

std::string EncodeInspected(const inspect::Listing& listing) {
  json::array files;
  for (const auto& file : listing.files()) files.push_back(FileInfoValue(file));
  if (listing.truncated() && !files.empty())
    files.back().as_object()["Truncated"] = true;
  return json::serialize(files);
}

std::string EncodeInspected(const inspect::AllocationUsage& usage) {
  const int64_t time = UnixNanos(usage.unix_ms());
  json::object tasks;
  for (int i = 0; i < usage.tasks_size(); ++i) {
    tasks[usage.tasks(i).name()] =
        json::object{{"ResourceUsage", ResourceUsageValue(usage, i, i + 1)},
                     {"Timestamp", time}};
  }
  return json::serialize(json::object{
      {"ResourceUsage", ResourceUsageValue(usage, 0, usage.tasks_size())},
      {"Tasks", std::move(tasks)},
      {"Timestamp", time},
      {"DiskBytes", BytesOrNull(usage.has_disk_bytes(), usage.disk_bytes())}});
}

std::string EncodeInspected(const inspect::NodeUsage& usage) {
  json::array cores, volumes, disks;
  for (const auto& core : usage.cores()) cores.push_back(CoreUsageValue(core));
  for (const inspect::VolumeUsage& volume : usage.volumes()) {
    volumes.push_back(json::object{
        {"ID", volume.id()},
        {"Name", volume.name()},
        {"UsedBytes",
         BytesOrNull(volume.has_used_bytes(), volume.used_bytes())},
        {"FileSystem", FileSystemValue(volume.file_system())}});
  }
  disks.push_back(FileSystemValue(usage.disk()));
  return json::serialize(json::object{
      {"Memory", json::object{{"Total", usage.memory_total_bytes()},
                              {"Used", usage.memory_used_bytes()},
                              {"Available", usage.memory_available_bytes()},
                              {"Free", usage.memory_free_bytes()}}},
      {"CPU", std::move(cores)},
      {"CPUTicksConsumed", usage.cpu_mhz()},
      {"AllocDirStats", FileSystemValue(usage.disk())},
      {"DiskStats", std::move(disks)},
      {"Volumes", std::move(volumes)},
      {"Uptime", usage.uptime_seconds()},
      {"Timestamp", UnixNanos(usage.unix_ms())}});
}

std::string EncodeInspected(const inspect::History& history) {
  json::object object = SeriesValue(history.total());
  object["Interval"] = history.interval_seconds();
  json::object& tasks = object["Tasks"].emplace_object();
  for (const auto& series : history.tasks())
    tasks[series.task()] = SeriesValue(series);
  return json::serialize(object);
}

}  // namespace jaco::jobs::http
