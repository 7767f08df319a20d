#include "jaco/regions/multiregion/submission.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"

namespace jaco::regions {
namespace {

using CopyCalls = std::map<std::string, CopyCall>;
using CopyResults = std::map<std::string, absl::StatusOr<CopyResult>>;
using SubmissionResult = jobs::MultiregionJobs::Result;

// Makes the calls in parallel.
void CallRegions(const SubmissionContext& context, const CopyCalls& calls,
                 bool is_optional,
                 absl::AnyInvocable<void(const CopyResults&)> done) {
  struct Round {
    size_t expected;
    CopyResults results;
    absl::AnyInvocable<void(const CopyResults&)> done;
  };
  if (calls.empty()) return done({});
  const auto round =
      std::make_shared<Round>(Round{calls.size(), {}, std::move(done)});
  for (const auto& [region, call] : calls) {
    context.change(region, call, is_optional,
                   [round, name = region](absl::StatusOr<CopyResult> result) {
                     round->results.emplace(name, std::move(result));
                     if (round->results.size() == round->expected)
                       round->done(round->results);
                   });
  }
}

std::string SaidOfRegion(const std::string& region, absl::string_view message) {
  return absl::StrCat("region ", region, ": ",
                      absl::StripAsciiWhitespace(message));
}

// Returns an error that names each region that has failed, or OK.
absl::Status FailuresIn(const CopyResults& results, absl::string_view summary) {
  std::vector<std::string> reasons;
  ErrorCode code = ErrorCode::kInternal;
  for (const auto& [region, result] : results) {
    if (result.ok()) continue;
    if (reasons.empty()) code = CodeOf(result.status());
    reasons.push_back(SaidOfRegion(region, result.status().message()));
  }
  if (reasons.empty()) return absl::OkStatus();
  return MakeError(code,
                   absl::StrCat(summary, ": ", absl::StrJoin(reasons, "; ")));
}

bool IsLiveCopy(const CopyResult& copy) {
  return copy.has_rollout() && !copy.is_stopped();
}

std::string WarningOfFormerMember(const std::string& region) {
  return absl::StrCat("region ", region,
                      " has left the federation and may still run the job");
}

// Checks all regions, and then changes one after the other. Each change fails
// if the job has changed there since the check. Registrations go in the order
// of the regions' names, so that of two overlapping submissions the later one
// usually fails before it has changed anything.
class Registration : public std::enable_shared_from_this<Registration> {
 public:
  Registration(SubmissionContext context, jobs::JobRegister request,
               uint64_t rollout_id, SubmissionReply reply)
      : context_(std::move(context)),
        request_(std::move(request)),
        rollout_id_(rollout_id),
        reply_(std::move(reply)) {}

  void CheckListed() {
    CopyCalls calls;
    for (const auto& region : request_.job().multiregion().regions()) {
      CopyCall& call = calls[region.name()];
      call.set_is_dry_run(true);
      *call.mutable_job_register() = request_;
      // The submitter's index is that of this region.
      if (region.name() != context_.own_region)
        call.mutable_job_register()->clear_enforce_index();
    }
    CallRegions(context_, calls, /*is_optional=*/false,
                [self = shared_from_this()](const CopyResults& results) {
                  if (self->Accept(results, self->listed_))
                    self->CheckDropped();
                });
  }

 private:
  using Copies = std::map<std::string, CopyResult>;

  bool Accept(const CopyResults& results, Copies& copies) {
    absl::Status status =
        FailuresIn(results, "the job was changed in no region");
    if (!status.ok()) {
      reply_(std::move(status));
      return false;
    }
    for (const auto& [region, result] : results) copies[region] = *result;
    return true;
  }

  CopyCall StopCall(bool is_dry_run) const {
    CopyCall call;
    call.set_is_dry_run(is_dry_run);
    call.mutable_job_stop()->set_job_id(request_.job().id());
    return call;
  }

  bool IsChecked(const std::string& region) const {
    return listed_.contains(region) || dropped_.contains(region);
  }

  // Checks the regions that had the job before. The list of a region that was
  // itself dropped is out of date, so their lists are followed too.
  void CheckDropped() {
    std::set<std::string> named;
    for (const Copies* copies : {&listed_, &dropped_}) {
      for (const auto& [region, copy] : *copies) {
        if (copies == &dropped_ && !IsLiveCopy(copy)) continue;
        const auto& names = copy.rollout().regions();
        named.insert(names.begin(), names.end());
      }
    }
    std::erase_if(named, [this](const auto& name) { return IsChecked(name); });
    CopyCalls calls;
    for (const std::string& region : named) {
      if (context_.members.contains(region))
        calls[region] = StopCall(/*is_dry_run=*/true);
    }
    if (calls.empty()) {
      for (const std::string& region : named)
        result_.warnings.push_back(WarningOfFormerMember(region));
      return CheckStrangers();
    }
    CallRegions(context_, calls, /*is_optional=*/false,
                [self = shared_from_this()](const CopyResults& results) {
                  if (self->Accept(results, self->dropped_))
                    self->CheckDropped();
                });
  }

  // If no listed region runs the job, any other member might.
  void CheckStrangers() {
    CopyCalls calls;
    if (std::ranges::none_of(listed_, [](const auto& entry) {
          return IsLiveCopy(entry.second);
        })) {
      for (const std::string& region : context_.members) {
        if (!IsChecked(region)) calls[region] = StopCall(/*is_dry_run=*/true);
      }
    }
    CallRegions(context_, calls, /*is_optional=*/true,
                [self = shared_from_this()](const CopyResults& results) {
                  self->WarnOfStrangers(results);
                  self->PlanChanges();
                  self->MakeNextChange();
                });
  }

  // Two teams may use one job ID for separate sets of regions.
  void WarnOfStrangers(const CopyResults& results) {
    for (const auto& [region, result] : results) {
      if (!result.ok() || !IsLiveCopy(*result)) continue;
      result_.warnings.push_back(
          absl::StrCat("region ", region,
                       " keeps running another multiregion job with this ID; "
                       "`jaco --region ",
                       region, " job stop` stops it"));
    }
  }

  jobs::RegionRollout ChooseRollout() const {
    const jobs::RegionRollout& last = listed_.begin()->second.rollout();
    if (std::ranges::all_of(listed_, [&last](const auto& entry) {
          return entry.second.is_up_to_date() &&
                 entry.second.rollout().id() == last.id();
        }))
      return last;
    jobs::RegionRollout rollout;
    rollout.set_id(rollout_id_);
    for (const auto& region : request_.job().multiregion().regions())
      rollout.add_regions(region.name());
    for (const auto& [region, copy] : listed_) {
      rollout.set_serial(
          std::max(rollout.serial(), copy.rollout().serial() + 1));
      rollout.set_version_number(
          std::max(rollout.version_number(), copy.next_version_number()));
    }
    return rollout;
  }

  // Stops come first, while the listed regions still name the dropped ones. A
  // repeated submission then finds those that remain.
  void PlanChanges() {
    for (const auto& [region, copy] : dropped_) {
      if (!IsLiveCopy(copy)) continue;
      CopyCall call = StopCall(/*is_dry_run=*/false);
      call.mutable_job_stop()->set_version_index(copy.version_index());
      changes_.emplace_back(region, std::move(call));
      result_.warnings.push_back(
          absl::StrCat("region ", region,
                       " is no longer listed, so the job was stopped there"));
    }
    const jobs::RegionRollout rollout = ChooseRollout();
    for (const auto& [region, copy] : listed_) {
      CopyCall call;
      jobs::JobRegister& request = *call.mutable_job_register() = request_;
      request.set_enforce_index(true);
      request.set_version_index(copy.version_index());
      *request.mutable_rollout() = rollout;
      changes_.emplace_back(region, std::move(call));
      AddWarningsOf(region, copy);
    }
  }

  void AddWarningsOf(const std::string& region, const CopyResult& copy) {
    const auto& own = listed_[context_.own_region].warnings();
    for (const std::string& warning : copy.warnings()) {
      if (region == context_.own_region) {
        result_.warnings.push_back(warning);
      } else if (std::ranges::count(own, warning) == 0) {
        result_.warnings.push_back(SaidOfRegion(region, warning));
      }
    }
  }

  void MakeNextChange() {
    if (changes_.empty()) return reply_(std::move(result_));
    auto [region, call] = std::move(changes_.front());
    changes_.pop_front();
    const bool stops = call.has_job_stop();
    context_.change(region, std::move(call), /*is_optional=*/false,
                    [self = shared_from_this(), name = region,
                     stops](const absl::StatusOr<CopyResult>& result) {
                      self->OnChanged(name, stops, result);
                    });
  }

  void OnChanged(const std::string& region, bool stops,
                 const absl::StatusOr<CopyResult>& result) {
    if (!result.ok()) {
      return reply_(FailuresIn(
          {{region, result}},
          absl::StrCat(
              "the submission is incomplete, so submit the job again (",
              done_.empty() ? "no other region was changed"
                            : absl::StrJoin(done_, ", "),
              ")")));
    }
    done_.push_back(
        absl::StrCat(stops ? "stopped in " : "registered in ", region));
    if (region == context_.own_region) result_.outcome = result->outcome();
    if (!stops && !result->outcome().evaluation_ids().empty())
      result_.evaluation_ids[region] = result->outcome().evaluation_ids(0);
    MakeNextChange();
  }

  const SubmissionContext context_;
  const jobs::JobRegister request_;
  const uint64_t rollout_id_;
  SubmissionReply reply_;
  Copies listed_, dropped_;
  std::deque<std::pair<std::string, CopyCall>> changes_;
  std::vector<std::string> done_;
  SubmissionResult result_;
};

// This region comes last. It keeps the job's record unless all others have
// succeeded, because a repeated request needs the list of regions.
void StopHereLast(const SubmissionContext& context, CopyCall call,
                  const CopyResults& others, SubmissionResult result,
                  SubmissionReply reply) {
  absl::Status failures = FailuresIn(
      others, "the job is stopped, except where the request has failed");
  if (!failures.ok()) call.mutable_job_stop()->clear_purge();
  context.change(context.own_region, std::move(call), /*is_optional=*/false,
                 [failures = std::move(failures), result = std::move(result),
                  reply = std::move(reply)](
                     const absl::StatusOr<CopyResult>& own) mutable {
                   if (!own.ok()) return reply(own.status());
                   if (!failures.ok()) return reply(failures);
                   result.outcome = own->outcome();
                   reply(std::move(result));
                 });
}

}  // namespace

void RegisterEverywhere(SubmissionContext context, jobs::JobRegister request,
                        uint64_t rollout_id, SubmissionReply reply) {
  std::make_shared<Registration>(std::move(context), std::move(request),
                                 rollout_id, std::move(reply))
      ->CheckListed();
}

void StopEverywhere(const SubmissionContext& context, jobs::JobStop request,
                    SubmissionReply reply) {
  CopyCall call;
  *call.mutable_job_stop() = std::move(request);
  CopyCall dry_run = call;
  dry_run.set_is_dry_run(true);
  auto stop_all = [context, call, reply = std::move(reply)](
                      const absl::StatusOr<CopyResult>& own) mutable {
    if (!own.ok()) return reply(own.status());
    CopyCalls calls;
    SubmissionResult result;
    for (const std::string& region : own->rollout().regions()) {
      if (context.members.contains(region)) {
        calls[region] = call;
      } else if (region != context.own_region) {
        result.warnings.push_back(WarningOfFormerMember(region));
      }
    }
    CallRegions(context, calls, /*is_optional=*/false,
                [context, call, result = std::move(result),
                 reply = std::move(reply)](const CopyResults& others) mutable {
                  StopHereLast(context, call, others, std::move(result),
                               std::move(reply));
                });
  };
  context.change(context.own_region, std::move(dry_run), /*is_optional=*/false,
                 std::move(stop_all));
}

}  // namespace jaco::regions
