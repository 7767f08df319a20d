// Creates the children of parameterized and periodic jobs. One log entry
// creates both a child and its evaluation.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/change.h"

namespace jaco::jobs {
namespace {

constexpr size_t kDispatchMetaBytesMax = 64 << 10;

absl::Status CheckPayload(PayloadRule rule, const std::string& payload) {
  if (rule == PAYLOAD_RULE_REQUIRED && payload.empty()) {
    return Refused("Payload is not provided but required by parameterized job");
  }
  if (rule == PAYLOAD_RULE_FORBIDDEN && !payload.empty()) {
    return Refused("Payload provided but forbidden by parameterized job");
  }
  if (payload.size() <= kPayloadBytesMax) return absl::OkStatus();
  return Refused("Payload exceeds maximum size; ", payload.size(), " > ",
                 kPayloadBytesMax);
}

absl::Status CheckMeta(const Parameterized& rules, const Pairs& given) {
  const auto has = [](const auto& keys, const std::string& key) {
    return std::binary_search(keys.begin(), keys.end(), key);
  };
  Pairs meta;
  std::vector<absl::string_view> wrong;
  size_t bytes = 0;
  for (const Pair& pair : given) {
    bytes += pair.ByteSizeLong() + 1;
    if (bytes > kDispatchMetaBytesMax ||
        absl::StrContains(pair.value(), '\0')) {
      return Refused(
          "Dispatch meta contains a null character or is larger than ",
          kDispatchMetaBytesMax, " bytes");
    }
    SetValue(pair.key(), "", &meta);
    if (!has(rules.meta_required(), pair.key()) &&
        !has(rules.meta_optional(), pair.key())) {
      wrong.emplace_back(pair.key());
    }
  }
  if (!wrong.empty()) {
    return Refused("Dispatch request included unpermitted metadata keys: [",
                   absl::StrJoin(wrong, " "), "]");
  }
  for (const std::string& key : rules.meta_required()) {
    if (FindValue(meta, key) == nullptr) wrong.emplace_back(key);
  }
  if (wrong.empty()) return absl::OkStatus();
  return Refused("Dispatch did not provide required meta keys: [",
                 absl::StrJoin(wrong, " "), "]");
}

absl::Status CheckDispatch(const JobVersion* parent,
                           const JobDispatch& request) {
  if (parent == nullptr) {
    return MakeError(ErrorCode::kNotFound, "parameterized job not found");
  }
  if (!parent->job().has_parameterized()) {
    return Refused("Specified job \"", JobIdOf(request.job_id()),
                   "\" is not a parameterized job");
  }
  if (parent->stop())
    return Refused("Specified job \"", JobIdOf(request.job_id()),
                   "\" is stopped");
  if (std::max(request.id_prefix().size(), request.idempotency_token().size()) >
          kNameBytesMax ||
      HasControl(request.id_prefix()) ||
      absl::StrContains(request.id_prefix(), ' ')) {
    return Refused(
        "The ID prefix contains a space or control character, or the prefix or "
        "idempotency token is longer than ",
        kNameBytesMax, " bytes");
  }
  const Parameterized& rules = parent->job().parameterized();
  absl::Status status = CheckPayload(rules.payload(), request.payload());
  status.Update(CheckMeta(rules, request.meta()));
  return status;
}

std::string LaunchId(const std::string& parent_id, int64_t unix_ms) {
  return absl::StrCat(parent_id, "/periodic-", unix_ms / 1000);
}

Job LaunchOf(Job parent) {
  parent.clear_periodic();
  parent.clear_idempotency_token();
  return parent;
}

}  // namespace

absl::Status Change::AddChild(Job child, const std::string& id,
                              absl::string_view trigger) {
  uint64_t count = tables_.allocations().size();
  for (const Group& group : child.groups()) count += group.count();
  if (tables_.jobs().size() >= kJobsMax || count > kAllocationsMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("there would be more than ", kJobsMax, " jobs or ",
                     kAllocationsMax, " allocations"));
  }
  JobRecord parent = *tables_.FindJob(child.id());
  parent.set_modify_index(index());
  child.set_parent_id(parent.id());
  child.clear_multiregion();
  child.set_id(id);
  child.set_name(std::string(JobIdOf(id)));
  JobVersion version;
  *version.mutable_job() = std::move(child);
  AddVersion(std::move(version));
  tables_.Put(std::move(parent));
  outcome_.set_child_id(id);
  AskAbout(id, trigger);
  return absl::OkStatus();
}

absl::Status Change::Dispatch(const JobDispatch& request) {
  const JobVersion* parent = tables_.FindCurrent(request.job_id());
  if (absl::Status status = CheckDispatch(parent, request); !status.ok())
    return status;
  const auto& by_token = tables_.index().by_token;
  const auto known =
      by_token.find({request.job_id(), request.idempotency_token()});
  if (known != by_token.end()) {
    JACO_RARE("jobs: a dispatch repeats its token");
    outcome_.set_child_id(known->second);
    outcome_.set_version_index(tables_.FindJob(known->second)->create_index());
    outcome_.set_unchanged(true);
    return absl::OkStatus();
  }
  Job child = parent->job();
  child.clear_parameterized();
  child.set_dispatched(true);
  child.set_payload(request.payload());
  child.set_idempotency_token(request.idempotency_token());
  for (const Pair& pair : request.meta()) {
    SetValue(pair.key(), pair.value(), child.mutable_meta());
  }
  std::string id;
  do {
    id = absl::StrCat(request.job_id(), "/dispatch-", request.id_prefix(),
                      request.id_prefix().empty() ? "" : "-", now() / 1000, "-",
                      NewId().substr(0, 8));
  } while (tables_.FindJob(id) != nullptr);
  absl::Status status = AddChild(std::move(child), id, "job-register");
  if (status.ok())
    context_.Audit(fsm::AUDIT_TYPE_JOB_REGISTER, "dispatched", JobLabel(id));
  return status;
}

// The numeric suffix keeps the child's ID distinct from that of a scheduled
// launch in the same second.
absl::Status Change::Force(const JobForce& request) {
  const JobVersion* parent = tables_.FindCurrent(request.job_id());
  if (parent == nullptr)
    return MakeError(ErrorCode::kNotFound, "job not found");
  if (!parent->job().has_periodic())
    return Refused("can't force launch non-periodic job");
  if (parent->stop() || !IsLaunched(parent->job())) {
    return Refused("can't force run non-tracked job \"",
                   JobIdOf(request.job_id()), "\" (",
                   NamespaceOf(request.job_id()), ")");
  }
  std::string id;
  for (int number = 1; id.empty() || tables_.FindJob(id) != nullptr; ++number) {
    id = absl::StrCat(LaunchId(request.job_id(), now()), "-", number);
  }
  absl::Status status = AddChild(LaunchOf(parent->job()), id, "periodic-job");
  if (status.ok())
    context_.Audit(fsm::AUDIT_TYPE_JOB_REGISTER, "forced", JobLabel(id));
  return status;
}

void Change::Start(const Launch& launch) {
  const JobRecord* known = tables_.FindJob(launch.job_id());
  if (known == nullptr || !known->launches()) return;
  if (launch.unix_ms() <= known->launched_unix_ms() &&
      !HasImplausibleLaunchTime(*known, launch.unix_ms())) {
    return;
  }
  const JobVersion& parent = *tables_.FindCurrent(launch.job_id());
  if (parent.index() != launch.version_index()) return;
  const auto& children = tables_.ChildrenOf(launch.job_id());
  const bool overlaps =
      parent.job().periodic().prohibit_overlap() &&
      std::any_of(children.rbegin(), children.rend(),
                  [this](const std::string& id) {
                    return tables_.StatusOf(id) != JobStatus::kDead;
                  });
  const std::string id = LaunchId(launch.job_id(), launch.unix_ms());
  const bool launched =
      !launch.skip() && !overlaps && tables_.FindJob(id) == nullptr &&
      AddChild(LaunchOf(parent.job()), id, "periodic-job").ok();
  JobRecord job = *known;
  job.set_modify_index(index());
  job.set_launched_unix_ms(launch.unix_ms());
  job.set_skipped_unix_ms(launched || launch.skip() ? 0 : launch.unix_ms());
  tables_.Put(std::move(job));
}

}  // namespace jaco::jobs
