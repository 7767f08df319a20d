#include "jaco/compose/cli/binds/later_edits.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/cli/transfer/stream.h"
#include "jaco/jobs/exec/volume_actions.h"

namespace jaco::compose::cli {
namespace {

std::string SeedUserOf(const DeployedMount& one) {
  return jobs::files::SeedUser(one.task["Name"].Text(), one.SeedDigest());
}

bool KeepsItsSeed(const SeededMount& one) {
  return SeedUserOf(one.mount.before) ==
         jobs::files::SeedUser(one.mount.task->name(), one.seed);
}

std::set<std::string> OutdatedUsersOf(const VolumeEdits& edits,
                                      const jobs::files::VolumeFiles& files,
                                      const std::vector<SeededMount>& seeds) {
  std::set<std::string> unchanged, outdated;
  for (const SeededMount& one : seeds) {
    if (KeepsItsSeed(one)) unchanged.insert(SeedUserOf(one.mount.before));
  }
  const bool has_edits = files.applied != edits.entries;
  for (const DeployedMount& one : edits.context.deployed) {
    if (one.source() != edits.source) continue;
    const std::string user = SeedUserOf(one);
    const bool stays =
        edits.context.left_alone.contains(one.task["Name"].Text());
    if (unchanged.contains(user)
            ? files.later.outdated.contains(user) || (stays && has_edits)
            : stays)
      outdated.insert(user);
  }
  return outdated;
}

}  // namespace

uint32_t LatestRoundOf(const std::vector<InspectedCopy>& copies) {
  uint32_t round = 0;
  for (const InspectedCopy& copy : copies)
    round = std::max(round, copy.files.later.round);
  return round;
}

bool VolumeEdits::NeedsNewRound(const LocalTree& tree,
                                const std::vector<SeededMount>& seeds) const {
  return std::ranges::any_of(seeds, [&](const SeededMount& seeded) {
    const BindMount& one = seeded.mount;
    const std::string scope = jobs::files::ScopeOf(one.mount->subpath());
    const auto has_other_edits = [&](const InspectedCopy& copy) {
      return copy.files.later.outdated.contains(SeedUserOf(one.before)) &&
             PartOf(copy.files.applied, scope) != PartOf(entries, scope);
    };
    return KeepsItsSeed(seeded) && tree.scopes.at(scope) &&
           !context.left_alone.contains(one.task->name()) &&
           std::ranges::any_of(copies, has_other_edits);
  });
}

bool VolumeEdits::Record(uint32_t round,
                         const std::vector<SeededMount>& seeds) const {
  for (const InspectedCopy& copy : copies) {
    const jobs::files::VolumeFiles& files = copy.files;
    jobs::files::LaterEdits later{round, OutdatedUsersOf(*this, files, seeds)};
    if (!later.outdated.empty()) later.entries = entries;
    if (files.layout != jobs::files::VolumeFiles::kTracked ||
        files.later == later)
      continue;
    const absl::Status status =
        AskVolume(context.client, copy.id, jobs::kRecordAction, Encode(later))
            .status();
    if (status.ok()) continue;
    // Without edits, a command must also work on a full disk.
    if (files.applied != entries) return context.Report(status);
    context.Warn(
        bind,
        absl::StrCat("cannot record which services have its latest edits: ",
                     status.message()));
  }
  return true;
}

}  // namespace jaco::compose::cli
