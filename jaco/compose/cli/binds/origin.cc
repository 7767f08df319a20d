#include "jaco/compose/cli/binds/origin.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/files/tree.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/net/api/query.h"

namespace jaco::compose::cli {
namespace {

using jobs::kOriginLabel;

constexpr size_t kOriginServicesMax = 8;
constexpr size_t kOriginPathBytesMax = 512;

std::string OriginWord(absl::string_view key, absl::string_view value) {
  return absl::StrCat(" ", key, "=", jobs::files::HashText(value).substr(0, 8));
}

std::set<std::string> OriginValues(absl::string_view origin,
                                   const std::string& key) {
  std::set<std::string> values;
  for (absl::string_view word : absl::StrSplit(origin, ' ')) {
    if (absl::ConsumePrefix(&word, key + "=")) values.emplace(word);
  }
  return values;
}

// Ignores the image's registry and tag.
std::string ServiceWord(const std::string& name, absl::string_view image) {
  image.remove_prefix(image.rfind('/') + 1);
  return OriginWord(
      "service",
      absl::StrCat(name, " ", image.substr(0, image.find_first_of(":@"))));
}

// A shallow clone has only the remote in common with the others, and a local
// one only the first commit.
std::string GitWords(const std::string& directory) {
  using jobs::cli::AskGit;
  const std::string prefix = AskGit(directory, {"rev-parse", "--show-prefix"});
  if (prefix.empty() || !AskGit(directory, {"check-ignore", "."}).empty())
    return "";
  const std::string url = AskGit(directory, {"config", "remote.origin.url"});
  absl::string_view remote = absl::StripSuffix(
      absl::StripSuffix(absl::StripAsciiWhitespace(url), "/"), ".git");
  // The owner and the name are the same for every protocol.
  remote.remove_prefix(remote.substr(0, remote.rfind('/')).find_last_of(":/") +
                       1);
  const std::string first = AskGit(
      directory, {"rev-list", "--first-parent", "--max-parents=0", "HEAD"});
  return absl::StrCat(
      remote.empty() ? "" : OriginWord("git", absl::StrCat(prefix, remote)),
      first.empty() ? "" : OriginWord("git", prefix + first));
}

std::string DirectoryOfOrigin(absl::string_view origin) {
  const auto paths = OriginValues(origin, "path");
  return paths.empty() ? "" : net::PercentDecode(*paths.begin()).value_or("");
}

}  // namespace

ProjectOrigin::ProjectOrigin(const ComposedJob& composed,
                             const cmd::Json& deployed)
    : name_(composed.job.id()),
      is_named_(composed.is_named),
      is_recordable_(!composed.job.groups().empty() &&
                     composed.job.groups(0).durable()) {
  for (const cmd::Json& task : ServiceTasksOf(deployed)) {
    deployed_services_ +=
        ServiceWord(task["Name"].Text(), task["Config"]["image"].Text());
    for (const cmd::Json& labels : task["Config"]["labels"].Items()) {
      if (recorded_.empty()) recorded_ = labels[kOriginLabel].Text();
    }
  }
  if (is_named_ && !recorded_.empty()) return;
  char host[HOST_NAME_MAX + 1] = {};
  gethostname(host, HOST_NAME_MAX);
  own_ = absl::StrCat(
      "path=",
      absl::StrReplaceAll(
          net::PercentEncode(composed.directory.substr(0, kOriginPathBytesMax)),
          {{"%2F", "/"}}),
      OriginWord("host", host), GitWords(composed.directory));
  size_t count = 0;
  for (const jobs::Group& group : composed.job.groups()) {
    for (const jobs::Task& task : group.tasks()) {
      const std::string word = ServiceWord(task.name(), task.image());
      own_services_ += word;
      if (++count <= kOriginServicesMax) own_ += word;
    }
  }
}

void ProjectOrigin::RecordIn(jobs::Job& job) const {
  jobs::SetValue(kOriginLabel, text(),
                 job.mutable_groups(0)
                     ->mutable_tasks(0)
                     ->mutable_container()
                     ->mutable_labels());
}

void CopyOrigin(const jobs::Job& source, jobs::Job& job) {
  const std::string origin = jobs::LabelOf(source.groups(0), kOriginLabel);
  if (origin.empty()) return;
  for (jobs::Group& group : *job.mutable_groups())
    jobs::SetLabel(kOriginLabel, "", group);
  jobs::SetLabel(kOriginLabel, origin, *job.mutable_groups(0));
}

absl::Status ProjectOrigin::CheckStack(bool changes) const {
  return Check(recorded_, deployed_services_,
               changes || OriginValues(own_services_, "service") !=
                              OriginValues(deployed_services_, "service"));
}

absl::Status ProjectOrigin::CheckVolume(const std::string& origin,
                                        bool changes) const {
  return origin == recorded_ ? CheckStack(changes)
                             : Check(origin, origin, changes);
}

std::string ProjectOrigin::WarningForStack() const {
  if (deployed_services_.empty()) return "";
  // Such a stack will never have an origin, so it would warn at every update.
  if (recorded_.empty() && !is_recordable_ &&
      std::ranges::includes(OriginValues(own_services_, "service"),
                            OriginValues(deployed_services_, "service")))
    return "";
  return Warning(recorded_, absl::StrCat("the stack \"", name_, "\""));
}

// The warning for a deployed stack covers the volumes that it has created.
std::string ProjectOrigin::WarningForVolume(const std::string& origin) const {
  return origin.empty() || origin == recorded_ ? ""
                                               : Warning(origin, "a volume");
}

std::string ProjectOrigin::Warning(const std::string& origin,
                                   const std::string& subject) const {
  const std::string directory = DirectoryOfOrigin(origin);
  if (is_named_ || directory == DirectoryOfOrigin(own_) ||
      (!OriginValues(own_, "git").empty() &&
       !OriginValues(origin, "git").empty()))
    return "";
  return absl::StrCat(
      "this project has no name, so it takes over ", subject, " from ",
      directory.empty() ? "an unknown directory" : directory,
      "; add `name: ", name_,
      "` to its compose file if that is the same project, and another name if "
      "it is not");
}

absl::Status ProjectOrigin::Check(const std::string& origin,
                                  const std::string& services,
                                  bool changes) const {
  const std::string directory = DirectoryOfOrigin(origin);
  if (is_named_ || directory.empty()) return absl::OkStatus();
  const auto ours = OriginValues(own_, "git"),
             theirs = OriginValues(origin, "git");
  bool fits = directory == DirectoryOfOrigin(own_);
  if (!ours.empty() && !theirs.empty()) {
    fits = std::ranges::find_first_of(ours, theirs) != ours.end();
  } else if (!fits) {
    const bool has_both =
        OriginValues(own_, "host") == OriginValues(origin, "host") &&
        access(directory.c_str(), F_OK) == 0;
    fits = !(has_both && changes) &&
           std::ranges::includes(OriginValues(own_services_, "service"),
                                 OriginValues(services, "service"));
  }
  if (fits) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("the stack \"", name_, "\" and its data come from ",
                   directory,
                   ", which looks like another project; give this one a name "
                   "of its own with `name:` in its compose "
                   "file, or confirm that it is the same project with `-p ",
                   name_, "`"));
}

}  // namespace jaco::compose::cli
