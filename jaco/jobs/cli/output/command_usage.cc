#include "jaco/jobs/cli/output/command_usage.h"

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/cli/command_words.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

// Does not retry, because the status of a failing node is the most urgent.
std::string FetchUsageRows(
    JobClient& client, const std::string& target,
    absl::FunctionRef<cmd::Rows(const cmd::Json&)> rows_of) {
  const auto outcome = client.Call({"GET", target});
  if (outcome.http_status == 403 || HasCode(outcome, ErrorCode::kNotFound) ||
      outcome.http_status == 501) {
    return "";
  }
  if (outcome.error)
    return cmd::Line("Not available: ", outcome.error->message);
  const cmd::Json stats = cmd::Json::Parse(outcome.body).value_or(cmd::Json());
  return stats["Timestamp"].Nanoseconds() == 0 ? ""
                                               : cmd::Columns(rows_of(stats));
}

std::string HostStatsTarget(const cmd::Json& id) {
  return "/v1/client/stats?node_id=" + net::PercentEncode(id.Text());
}

std::string PercentSuffix(int64_t used, int64_t total) {
  return total <= 0 ? "" : absl::StrCat(" (", used * 100 / total, "%)");
}

std::string MhzOutOf(const cmd::Json& used, const cmd::Json& total) {
  return absl::StrCat(used.Number(), " of ", total.Number(), " MHz",
                      PercentSuffix(used.Number(), total.Number()));
}

std::string BytesOutOf(const cmd::Json& used, int64_t total) {
  if (used.IsNull()) return "not measured yet";
  if (total <= 0) return BinarySize(used.Number());
  return absl::StrCat(BinarySize(used.Number()), " of ", BinarySize(total),
                      PercentSuffix(used.Number(), total));
}

std::string FileSystemFill(const cmd::Json& disk) {
  if (disk["Size"].Number() == 0) return "unknown";
  return BytesOutOf(disk["Used"],
                    disk["Used"].Number() + disk["Available"].Number());
}

std::string VolumeFill(const cmd::Json& volume) {
  const std::string disk =
      "file system " + FileSystemFill(volume["FileSystem"]);
  if (volume["UsedBytes"].IsNull()) return disk;
  return absl::StrCat(BinarySize(volume["UsedBytes"].Number()), ", ", disk);
}

}  // namespace

std::string BinarySize(int64_t bytes) {
  if (bytes < 1024) return absl::StrCat(bytes, " B");
  auto size = static_cast<double>(bytes) / 1024;
  const char* unit = "KMGTPE";
  while (size >= 1024) {
    size /= 1024;
    ++unit;
  }
  return absl::StrFormat("%.*f %ciB", size < 10 ? 1 : 0, size, *unit);
}

std::string FetchAllocationUsage(JobClient& client,
                                 const cmd::Json& allocation) {
  if (allocation["ClientStatus"].Text() != "running") return "";
  const cmd::Json reserved = allocation["AllocatedResources"];
  const auto rows_of = [&reserved](const cmd::Json& stats) {
    cmd::Rows rows;
    for (const auto& [name, task] : stats["Tasks"].Members()) {
      const cmd::Json used = task["ResourceUsage"];
      const cmd::Json own = reserved["Tasks"][name];
      rows.push_back(
          {absl::StrCat("CPU of ", name, ":"),
           MhzOutOf(used["CpuStats"]["TotalTicks"], own["Cpu"]["CpuShares"])});
      rows.push_back({absl::StrCat("Memory of ", name, ":"),
                      BytesOutOf(used["MemoryStats"]["Usage"],
                                 own["Memory"]["MemoryMB"].Number() << 20)});
    }
    rows.push_back(
        {"Disk:", BytesOutOf(stats["DiskBytes"],
                             reserved["Shared"]["DiskMB"].Number() << 20)});
    return rows;
  };
  return FetchUsageRows(
      client, PathOf("client/allocation", allocation["ID"].Text(), "/stats"),
      rows_of);
}

std::string FetchHostUsage(JobClient& client, const cmd::Json& host) {
  if (host["Status"].Text() != "ready") return "";
  const auto rows_of = [&host](const cmd::Json& stats) {
    cmd::Rows rows = {
        {"CPU:", MhzOutOf(stats["CPUTicksConsumed"],
                          host["NodeResources"]["Cpu"]["CpuShares"])},
        {"Memory:", BytesOutOf(stats["Memory"]["Used"],
                               stats["Memory"]["Total"].Number())},
        {"Disk:", FileSystemFill(stats["AllocDirStats"])}};
    for (const cmd::Json& volume : stats["Volumes"].Items()) {
      rows.push_back({absl::StrCat("Volume ", volume["Name"].Text(),
                                   cmd::ShortId(volume["ID"]), ":"),
                      VolumeFill(volume)});
    }
    return rows;
  };
  return FetchUsageRows(client, HostStatsTarget(host["ID"]), rows_of);
}

std::string FetchVolumeUsage(JobClient& client, const cmd::Json& volume) {
  const auto rows_of = [&volume](const cmd::Json& stats) {
    cmd::Rows rows;
    for (const cmd::Json& one : stats["Volumes"].Items()) {
      if (one["ID"].Text() != volume["ID"].Text()) continue;
      rows.push_back(
          {"Files:", BytesOutOf(one["UsedBytes"],
                                volume["RequestedCapacityMaxBytes"].Number())});
      rows.push_back({"File system:", FileSystemFill(one["FileSystem"])});
    }
    return rows;
  };
  return FetchUsageRows(client, HostStatsTarget(volume["NodeID"]), rows_of);
}

}  // namespace jaco::jobs::cli
