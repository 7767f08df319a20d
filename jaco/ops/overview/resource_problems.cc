#include "jaco/ops/overview/resource_problems.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/volumes/drain_plan.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::server {
namespace {

constexpr uint32_t kNearlyFullPercent = 90;
constexpr uint32_t kFullPercent = 99;
// Shorter than the 30 days before expiry at which ACME clients renew.
constexpr absl::Duration kExpiryNotice = absl::Hours(14 * 24);
// Restored servers mark a node as down only once they run, and they may have
// been restored offline.
constexpr absl::Duration kRestoredStartDelay = absl::Hours(24);
constexpr absl::Duration kRestoreNotice = absl::Hours(7 * 24);
constexpr absl::Duration kFirstOrderDelay = absl::Seconds(45);
constexpr absl::Duration kBackupGrace = absl::Minutes(5);

Problem::Severity BrokenIf(bool is_broken) {
  return is_broken ? Problem::Severity::kBroken : Problem::Severity::kWarning;
}

std::string ExpiryText(absl::Time expiry, absl::Time now) {
  return absl::StrCat(
      expiry <= now ? " expired on " : " expires on ",
      absl::FormatTime("%Y-%m-%d", expiry, absl::UTCTimeZone()));
}

}  // namespace

std::optional<Problem> NodeProblem(const jobs::Host& host,
                                   int64_t restore_unix_ms) {
  if (jobs::IsReady(host)) return std::nullopt;
  const std::string& name = host.facts().name();
  Problem problem{
      Problem::Severity::kWarning,
      "host_down",
      absl::StrCat("node ", name, " is down: its agent missed heartbeats"),
      absl::StrCat(
          "`jaco node status ", jobs::WordForShell(name),
          "`; if the host is gone or was reinstalled, `jaco node purge ",
          host.id().substr(0, 8), "`"),
      jobs::NodeLink(host.id()),
      name};
  if (restore_unix_ms != 0 &&
      host.status_unix_ms() <
          restore_unix_ms + absl::ToInt64Milliseconds(kRestoredStartDelay)) {
    problem.what +=
        "; the servers were restored, so it may have newer data than the "
        "volumes that are in use";
    problem.next =
        "start the node before you rely on any volume, or purge it if it is "
        "gone";
  }
  return problem;
}

// This is only a note, because a node is also drained for a reboot.
std::optional<Problem> DrainedNodeProblem(const jobs::JobTables& tables,
                                          const jobs::Host& host) {
  if (!jobs::http::RemainingDataEvent(tables, host)) return std::nullopt;
  const std::string& name = host.facts().name();
  return Problem{
      Problem::Severity::kNote,
      "drained_with_data",
      absl::StrCat("node ", name,
                   " is drained, but still holds volumes or backups, so it "
                   "must not be wiped"),
      absl::StrCat("`jaco node drain ", jobs::WordForShell(name),
                   " --move-volumes --dry-run` shows what can move"),
      jobs::NodeLink(host.id()),
      name};
}

// This is only a note, because the servers cannot tell whether such nodes
// exist.
std::optional<Problem> RestoreProblem(int64_t restore_unix_ms, absl::Time now) {
  if (restore_unix_ms == 0 ||
      now >= absl::FromUnixMillis(restore_unix_ms) + kRestoreNotice)
    return std::nullopt;
  return Problem{Problem::Severity::kNote, "restored",
                 "the servers were restored, so they do not know nodes that "
                 "joined after the backup; while such a node is down, its "
                 "services can run on older or empty volumes",
                 "compare `jaco node status` with your machines, and start "
                 "those that are missing",
                 "/ui/"};
}

std::optional<Problem> VolumeProblem(const jobs::JobTables& tables,
                                     const jobs::FullDisk& disk) {
  const jobs::Host* const host = tables.FindHost(disk.host_id);
  const jobs::Volume* const volume = tables.FindVolume(disk.volume_id);
  if (disk.percent < kNearlyFullPercent || host == nullptr ||
      (volume == nullptr && !disk.volume_id.empty()))
    return std::nullopt;
  const std::string name_space = volume == nullptr ? "" : volume->name_space();
  const std::string subject = absl::StrCat(
      disk.volume_name.empty() ? "the disk for allocations" : "volume ",
      name_space, name_space.empty() ? "" : "/", disk.volume_name, " on ",
      host->facts().name());
  return Problem{BrokenIf(disk.percent >= kFullPercent),
                 "volume_full",
                 absl::StrCat(subject, " is ", disk.percent, " % full, with ",
                              FormatByteSize(disk.free_bytes), " left"),
                 "delete files or add space; check `df -i` if bytes are left",
                 jobs::NodeLink(disk.host_id),
                 subject,
                 name_space};
}

std::optional<Problem> IngressProblem(const std::string& domain,
                                      const jobs::HttpsDomain& use,
                                      const ingress::Certificate* certificate,
                                      const ingress::Order* order,
                                      absl::Time now) {
  const bool order_failed = order != nullptr && order->failures() > 0;
  Problem problem{.code = "ingress_certificate",
                  .what = domain + " has no certificate",
                  .next = "`jaco ingress status`",
                  .link = "/ui/ingress",
                  .subject = domain,
                  .name_space = std::string(jobs::NamespaceOf(use.job_id)),
                  .job = std::string(jobs::JobIdOf(use.job_id))};
  if (certificate != nullptr) {
    const absl::Time expiry =
        absl::FromUnixMillis(certificate->not_after_unix_ms());
    const absl::Duration lifetime =
        expiry - absl::FromUnixMillis(certificate->not_before_unix_ms());
    // A short-lived ACME certificate is no problem until its renewal is late.
    if (expiry - now > (certificate->from_operator()
                            ? kExpiryNotice
                            : std::min(kExpiryNotice, lifetime / 6)))
      return std::nullopt;
    problem.severity = BrokenIf(expiry <= now);
    problem.what =
        absl::StrCat("the certificate of ", domain, ExpiryText(expiry, now));
  } else if (use.uses_acme && !order_failed) {
    if (order != nullptr ||
        now < absl::FromUnixMillis(use.since_unix_ms) + kFirstOrderDelay)
      return std::nullopt;
    absl::StrAppend(
        &problem.what,
        ", and no node has begun to order one; an ingress node "
        "needs lego and ",
        domain.starts_with('*') ? "acme_dns_provider" : "acme_enabled");
  }
  if (order_failed)
    absl::StrAppend(&problem.what, "; its ACME order failed: ", order->error());
  return problem;
}

std::optional<Problem> BackupProblem(const std::string& name,
                                     const BackupStatus& backup,
                                     absl::Time now) {
  if (backup.interval == Duration()) return std::nullopt;
  const bool has_backup = backup.last_success != absl::InfinitePast();
  const absl::Duration age =
      now - (has_backup ? backup.last_success : backup.since);
  const bool is_overdue =
      age > 2 * absl::Nanoseconds(backup.interval.nanoseconds()) + kBackupGrace;
  if (!is_overdue && backup.error.empty()) return std::nullopt;
  std::string what =
      has_backup ? absl::StrCat(
                       "the last backup of ", name, " is ",
                       absl::FormatDuration(absl::Trunc(age, absl::Seconds(1))),
                       " old")
                 : name + " has not written a backup";
  if (!backup.error.empty())
    absl::StrAppend(&what, "; the last attempt failed: ", backup.error);
  return Problem{BrokenIf(is_overdue),
                 "backup",
                 what,
                 "check backup_dir and run `jaco monitor` on " + name,
                 "/ui/",
                 name};
}

std::optional<Problem> BrowserCertificateProblem(const std::string& name,
                                                 absl::Time expiry,
                                                 const std::string& error,
                                                 absl::Time now) {
  if (error.empty() && expiry - now > kExpiryNotice) return std::nullopt;
  return Problem{BrokenIf(expiry <= now),
                 "browser_certificate",
                 absl::StrCat("the web UI's certificate on ", name,
                              error.empty() ? ExpiryText(expiry, now)
                                            : " cannot be loaded: " + error),
                 "replace ui_cert_file and ui_key_file on " + name,
                 "/ui/",
                 name};
}

}  // namespace jaco::server
