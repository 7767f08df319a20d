#include "jaco/ops/cli/live_import.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/cli/call_status.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/ops/cli/import_client.h"
#include "jaco/ops/cli/import_upload.h"
#include "jaco/ops/cli/live_source.h"

namespace jaco::cmd {
namespace {

// Retries transient errors without a limit. An interrupt simply ends the
// process, which is safe at any point.
absl::Status RunFollower(CliSession& session, kv::Follower& follower) {
  constexpr absl::Duration kPollEvery = absl::Seconds(1);
  constexpr absl::Duration kHeartbeatEvery = absl::Seconds(5);
  constexpr absl::Duration kIdlePause = absl::Milliseconds(50);
  constexpr absl::Duration kRetryPause = absl::Milliseconds(250);
  absl::Time next_poll = absl::InfinitePast();
  absl::Time next_heartbeat = absl::Now() + kHeartbeatEvery;
  absl::Time next_warning = absl::InfinitePast();
  std::string shown;
  int failures = 0;
  while (true) {
    const bool poll = absl::Now() >= next_poll;
    const absl::Status status = follower.Step(poll);
    if (follower.done()) return status;
    failures = status.ok() ? 0 : failures + 1;
    if (!status.ok()) {
      if (!absl::IsUnavailable(status)) return status;
      // One failure is normal, for example when another command takes over.
      if (failures > 1 && absl::Now() >= next_warning) {
        session.Tell(absl::StrCat("Retrying: ", status.message(), "\n"));
        next_warning = absl::Now() + kPollEvery;
      }
      absl::SleepFor(kRetryPause);
      continue;
    }
    if (poll && follower.ReadSourceRevision().ok()) {
      next_poll = absl::Now() + kPollEvery;
      const std::string line = absl::StrCat(
          "Following: source revision ", follower.source_revision(),
          ", target revision ", follower.revision(), ", lag ",
          follower.source_revision() - follower.revision(), "\n");
      if (std::exchange(shown, line) != line) session.Say(line);
    }
    if (absl::Now() >= next_heartbeat) {
      follower.SendHeartbeat().IgnoreError();
      next_heartbeat = absl::Now() + kHeartbeatEvery;
    }
    if (follower.idle()) absl::SleepFor(kIdlePause);
  }
}

}  // namespace

int FollowCluster(CliSession& session, const EtcdAddress& address,
                  const kv::Follower::Options& options) {
  using Phase = kv::Follower::Phase;
  LiveSource source(address, &session.world());
  ImportClient target(&session);
  absl::Status status = target.ReadStatus().status();
  if (status.ok()) status = source.Open();
  if (!status.ok()) return Fail(session, status);
  kv::Follower follower(
      &source, &target, options,
      [&](const std::string& line) { session.Say(line + "\n"); });
  status = RunFollower(session, follower);
  if (follower.phase() == Phase::kReplaced) {
    session.Say("Another command has taken over\n");
    return options.switch_over ? 1 : 0;
  }
  if (status.ok()) return 0;
  const int code = Fail(session, status);
  if (follower.phase() == Phase::kFreezing) {
    session.Tell(
        "The source may be read-only. Repeat this command, or delete this "
        "cluster and run `etcdctl alarm disarm` on the source.\n");
  }
  return code;
}

int StopFollowing(CliSession& session) {
  ImportClient target(&session);
  const absl::StatusOr<kv::ImportStatus> status = target.ReadStatus();
  if (!status.ok()) return Fail(session, status.status());
  if (status->state().follower() == 0) {
    return session.Say("This cluster does not follow another one\n");
  }
  // Take over first. If that is refused, so are the later steps.
  kv::ImportStep claim;
  claim.set_id(NewImportId());
  claim.set_follower(status->state().follower());
  claim.set_follow(status->state().source());
  const auto claimed = target.Apply(claim);
  if (!claimed.ok()) return Fail(session, claimed.status());
  const kv::Revision last = claimed->header().revision();
  ImportUpload upload(&session, claim.id());
  if (absl::Status s = upload.Stage({}); !s.ok()) return Fail(session, s);
  kv::ImportCommit commit;
  commit.set_pieces(1);
  commit.set_following(kv::ImportCommit::STOP);
  commit.set_revision(
      kv::RevisionAfterLoss(last, absl::ToUnixMicros(absl::Now())));
  const absl::StatusOr<kv::Revision> revision = upload.Commit(commit);
  if (!revision.ok()) return Fail(session, revision.status());
  return session.Say(
      absl::StrCat("This cluster has the source's writes up to revision ", last,
                   ", and now accepts writes at revision ", *revision, "\n"));
}

int FreezeCluster(CliSession& session, const EtcdAddress& address) {
  LiveSource source(address, &session.world());
  absl::Status status = source.Open();
  if (status.ok()) status = source.Freeze();
  if (!status.ok()) return Fail(session, status);
  const auto header = source.ReadHeader();
  if (!header.ok()) return Fail(session, header.status());
  return session.Say(absl::StrCat("The source is read-only at revision ",
                                  header->revision(), "\n"));
}

}  // namespace jaco::cmd
