// Handles the tags of job versions.

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/change.h"

namespace jaco::jobs {
namespace {

constexpr int kVersionTagsMax = 64;  // Per job.
constexpr size_t kTagDescriptionBytesMax = 1 << 10;

absl::Status CheckTagTexts(const JobTag& request) {
  const std::string& name = request.name();
  if (name.empty() || name.size() > kNameBytesMax || HasControl(name) ||
      absl::StrContains(name, '/')) {
    return Refused("the name of a tag must have 1 to ", kNameBytesMax,
                   " bytes, and no slashes or control characters");
  }
  if (request.description().size() <= kTagDescriptionBytesMax)
    return absl::OkStatus();
  return Refused("the description of a tag is longer than ",
                 kTagDescriptionBytesMax, " bytes");
}

absl::Status RemoveVersionTag(const std::string& name, JobRecord& job) {
  const auto tag = absl::c_find_if(
      job.tags(), [&](const VersionTag& one) { return one.name() == name; });
  if (tag == job.tags().end()) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("tag \"", name, "\" not found on job \"",
                                  JobIdOf(job.id()), "\""));
  }
  job.mutable_tags()->erase(tag);
  return absl::OkStatus();
}

absl::Status AddVersionTag(const JobTables& tables, const JobTag& request,
                           int64_t unix_ms, JobRecord& job) {
  const JobVersion* version = request.has_number()
                                  ? tables.FindVersion(job, request.number())
                                  : tables.FindCurrent(job.id());
  if (version == nullptr) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("job \"", JobIdOf(job.id()), "\" version ",
                                  request.number(), " not found"));
  }
  for (int i = job.tags_size() - 1; i >= 0; --i) {
    if (job.tags(i).version_index() == version->index()) {
      job.mutable_tags()->DeleteSubrange(i, 1);
    } else if (job.tags(i).name() == request.name()) {
      return Refused("tag \"", request.name(),
                     "\" already exists on a different version of job \"",
                     JobIdOf(job.id()), "\"");
    }
  }
  if (job.tags_size() >= kVersionTagsMax) {
    return MakeError(ErrorCode::kTooLarge,
                     absl::StrCat("a job can have at most ", kVersionTagsMax,
                                  " tags; unset one first"));
  }
  VersionTag& tag = *job.add_tags();
  tag.set_version_index(version->index());
  tag.set_name(request.name());
  tag.set_description(request.description());
  tag.set_unix_ms(unix_ms);
  return absl::OkStatus();
}

}  // namespace

absl::Status Change::SetTag(const JobTag& request) {
  const JobRecord* known = tables_.FindJob(request.job_id());
  if (known == nullptr) return MakeError(ErrorCode::kNotFound, "job not found");
  absl::Status status = CheckTagTexts(request);
  if (!status.ok()) return status;
  JobRecord job = *known;
  status = request.remove() ? RemoveVersionTag(request.name(), job)
                            : AddVersionTag(tables_, request, now(), job);
  if (!status.ok()) return status;
  job.set_modify_index(index());
  tables_.Put(std::move(job));
  return absl::OkStatus();
}

}  // namespace jaco::jobs
