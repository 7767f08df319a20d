#include "jaco/jobs/cli/inspect_commands.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

struct AllocFsOptions {
  std::string id;
  std::string path = "/";
  bool of_job = false;
  bool stat = false;
  bool follow = false;
  std::optional<uint64_t> tail;
};

struct JobInspectOptions {
  std::string id;
  std::optional<uint64_t> version;
  bool source = false;
};

// For a job, prefers a running allocation and then the newest one.
std::optional<cmd::Json> AllocationToBrowse(JobClient& client,
                                            const AllocFsOptions& options) {
  if (!options.of_job) return client.FindAllocation(options.id);
  const auto job = client.FindJob(options.id);
  if (!job) return std::nullopt;
  const auto all =
      client.Get(PathOf("job", (*job)["ID"].Text(), "/allocations"));
  if (!all) return std::nullopt;
  const auto rank = [](const cmd::Json& one) {
    return std::pair(one["ClientStatus"].Text() == "running",
                     one["CreateIndex"].Number());
  };
  std::optional<cmd::Json> best;
  for (const cmd::Json& one : all->Items()) {
    if (!best || rank(one) > rank(*best)) best = one;
  }
  if (!best) client.Fail(ErrorCode::kNotFound, "the job has no allocations");
  return best;
}

int PrintFileInfos(JobClient& client, const cmd::Json& answer) {
  if (!client.wants_table())
    return client.session().PrintBody(answer.Serialize());
  const std::vector<cmd::Json> files =
      answer.IsList() ? answer.Items() : std::vector<cmd::Json>{answer};
  cmd::Rows rows = {{"MODE", "SIZE", "MODIFIED", "NAME"}};
  for (const cmd::Json& file : files) {
    std::string name = file["Name"].Text();
    if (file["IsDir"].IsTrue() && name != "/") name.push_back('/');
    if (const std::string link = file["Link"].Text(); !link.empty())
      absl::StrAppend(&name, " -> ", link);
    rows.push_back({file["FileMode"].Text(), BinarySize(file["Size"].Number()),
                    cmd::Moment(file["ModTime"]), name});
  }
  const int code = client.session().Say(cmd::Columns(rows));
  if (!files.empty() && files.back()["Truncated"].IsTrue())
    client.session().Tell("The directory has more entries than are shown.\n");
  return code;
}

int BrowseAllocation(JobClient& client, const AllocFsOptions& options) {
  const auto allocation = AllocationToBrowse(client, options);
  if (!allocation) return 1;
  const auto target = [&](absl::string_view verb) {
    return PathOf(absl::StrCat("client/fs/", verb), (*allocation)["ID"].Text(),
                  "?path=" + net::PercentEncode(options.path));
  };
  const auto info = client.Get(target("stat"));
  if (!info) return 1;
  if (options.stat) return PrintFileInfos(client, *info);
  if ((*info)["IsDir"].IsTrue()) {
    const auto files = client.Get(target("ls"));
    return files ? PrintFileInfos(client, *files) : 1;
  }
  TaskLog file(target("stream") + "&follow=false", options.tail);
  if (!client.Read(file.Print(client))) return 1;
  if (!options.follow) return 0;
  file.set_target(target("stream"));
  if (!client.Read(file.Print(client))) return 1;
  return client.Fail(ErrorCode::kNotFound,
                     "the file was deleted, or may no longer be read");
}

std::optional<cmd::Json> VersionToInspect(JobClient& client,
                                          const JobInspectOptions& options) {
  auto job = client.FindJob(options.id);
  if (!job || !options.version) return job;
  const auto all = client.Get(PathOf("job", (*job)["ID"].Text(), "/versions"));
  if (!all) return std::nullopt;
  for (const cmd::Json& one : (*all)["Versions"].Items()) {
    if (static_cast<uint64_t>(one["Version"].Number()) == *options.version)
      return one;
  }
  client.Fail(ErrorCode::kNotFound,
              absl::StrCat("the job has no version ", *options.version,
                           "; `jaco job history` lists the versions"));
  return std::nullopt;
}

int PrintJobDefinition(JobClient& client, const JobInspectOptions& options) {
  const auto job = VersionToInspect(client, options);
  if (!job) return 1;
  if (!options.source) {
    const std::string json = JsonObject({{"Job", *job}});
    return client.wants_table() ? client.session().Say(cmd::FormatJson(json))
                                : client.session().PrintBody(json);
  }
  const auto submission = client.Get(
      PathOf("job", (*job)["ID"].Text(),
             absl::StrCat("/submission?version=", (*job)["Version"].Number())));
  if (!submission) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(submission->Serialize());
  return client.session().Say((*submission)["Source"].Text());
}

}  // namespace

void AddInspectCommands(cmd::CommandLine& line) {
  const auto fs = std::make_shared<AllocFsOptions>();
  AddNamespaced(
      line, "alloc fs", "List a directory or print a file of an allocation",
      "alloc fs 90fc1dfe web/local/app.conf", WithOptions(fs, BrowseAllocation))
      .Required("id", &fs->id, "Allocation ID or ID prefix")
      .Option("path", &fs->path, "Path in the allocation's directory")
      .Flag("--job", &fs->of_job,
            "Take the ID as a job, and pick an allocation")
      .Flag("--stat", &fs->stat, "Show only the mode, size and time")
      .Flag("-f,--follow", &fs->follow, "Keep printing what is appended")
      .Option("-n,--tail", &fs->tail, "Print only this many last lines")
      .Output();
  const auto job = std::make_shared<JobInspectOptions>();
  AddNamespaced(line, "job inspect",
                "Print the definition of a job as JSON, or its source file",
                "job inspect web --source",
                WithOptions(job, PrintJobDefinition))
      .Required("job", &job->id, "Job ID or ID prefix")
      .Option("--version", &job->version, "Job version (default: the latest)")
      .Flag("--source", &job->source, "Print the file that was submitted")
      .Output();
}

}  // namespace jaco::jobs::cli
