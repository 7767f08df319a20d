#include "jaco/kv/cli/command_lease.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::LeaseGrantRequest;
using etcdserverpb::LeaseGrantResponse;
using etcdserverpb::LeaseKeepAliveRequest;
using etcdserverpb::LeaseKeepAliveResponse;
using etcdserverpb::LeaseLeasesRequest;
using etcdserverpb::LeaseLeasesResponse;
using etcdserverpb::LeaseRevokeRequest;
using etcdserverpb::LeaseRevokeResponse;
using etcdserverpb::LeaseTimeToLiveRequest;
using etcdserverpb::LeaseTimeToLiveResponse;

struct LeaseOptions {
  std::string id;
  uint64_t ttl = 0;
  bool keys = false;
  bool once = false;
};

template <typename Response>
int Show(CliSession& session, const absl::StatusOr<Response>& response,
         const std::function<std::string(const Response&)>& format) {
  if (!response.ok()) return Fail(session, response.status());
  return session.output() == "table" ? session.Say(format(*response))
                                     : PrintMessage(session, *response);
}

int Grant(CliSession& session, const LeaseOptions& options) {
  const auto id = ParseLease(options.id);
  if (!id.ok()) return session.Fail(id.status());
  if (options.ttl == 0) {
    return session.Fail(MakeError(ErrorCode::kValidationFailed,
                                  "the TTL in seconds is required"));
  }
  LeaseGrantRequest request;
  request.set_id(*id);
  request.set_ttl(static_cast<int64_t>(options.ttl));
  SessionKvClient keys(&session);
  return Show<LeaseGrantResponse>(
      session, keys.Ask<LeaseGrantResponse>("/lease/grant", request),
      [](const LeaseGrantResponse& response) {
        return absl::StrCat(ShowLease(response.id()), "\n");
      });
}

int Revoke(CliSession& session, const LeaseOptions& options) {
  const auto id = ParseLease(options.id);
  if (!id.ok()) return session.Fail(id.status());
  LeaseRevokeRequest request;
  request.set_id(*id);
  SessionKvClient keys(&session);
  return Show<LeaseRevokeResponse>(
      session, keys.Ask<LeaseRevokeResponse>("/lease/revoke", request),
      [&](const LeaseRevokeResponse&) {
        return absl::StrCat("Revoked lease ", ShowLease(*id), "\n");
      });
}

// Returns a summary such as "services/web/up and 2 more".
std::string ShowKeys(const LeaseTimeToLiveResponse& lease) {
  if (lease.keys_size() == 0) return "-";
  std::string text = ShowBytes(lease.keys(0));
  if (lease.keys_size() > 1) {
    absl::StrAppend(&text, " and ", lease.keys_size() - 1, " more");
  }
  return text;
}

// Returns a table with one line per lease. Makes one request per lease.
absl::StatusOr<std::string> LeaseTable(KvClient& keys,
                                       const LeaseLeasesResponse& leases) {
  std::string table =
      absl::StrFormat("%-16s  %-14s  KEYS\n", "LEASE", "ENDS IN");
  for (const auto& lease : leases.leases()) {
    LeaseTimeToLiveRequest request;
    request.set_id(lease.id());
    request.set_keys(true);
    const auto life =
        keys.Ask<LeaseTimeToLiveResponse>("/lease/timetolive", request);
    if (!life.ok()) return life.status();
    if (life->ttl() < 0) continue;  // it has expired meanwhile
    absl::StrAppendFormat(
        &table, "%-16s  %-14s  %s\n", ShowLease(lease.id()),
        absl::StrCat(life->ttl(), " of ", life->grantedttl(), " s"),
        ShowKeys(*life));
  }
  return table;
}

int List(CliSession& session) {
  session.KeepConnection();
  SessionKvClient keys(&session);
  const auto leases =
      keys.Ask<LeaseLeasesResponse>("/lease/leases", LeaseLeasesRequest());
  if (!leases.ok()) return Fail(session, leases.status());
  if (session.output() != "table") return PrintMessage(session, *leases);
  const auto table = LeaseTable(keys, *leases);
  return table.ok() ? session.Say(*table) : Fail(session, table.status());
}

absl::Status NoLease(int64_t id) {
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("there is no lease ", ShowLease(id)));
}

std::string FormatTimeToLive(const LeaseTimeToLiveResponse& response) {
  std::string text =
      absl::StrCat("Lease ", ShowLease(response.id()), " ends in ",
                   response.ttl(), " of ", response.grantedttl(), " s\n");
  for (const std::string& key : response.keys()) {
    absl::StrAppend(&text, "  ", ShowBytes(key), "\n");
  }
  return text;
}

int TimeToLive(CliSession& session, const LeaseOptions& options) {
  const auto id = ParseLease(options.id);
  if (!id.ok()) return session.Fail(id.status());
  LeaseTimeToLiveRequest request;
  request.set_id(*id);
  request.set_keys(options.keys);
  SessionKvClient keys(&session);
  const auto response =
      keys.Ask<LeaseTimeToLiveResponse>("/lease/timetolive", request);
  if (response.ok() && response->ttl() < 0) return session.Fail(NoLease(*id));
  return Show<LeaseTimeToLiveResponse>(session, response, FormatTimeToLive);
}

// Renews a lease three times per TTL until interrupted. Each new leader
// restarts the TTL, so a lease can survive an outage. The renewal therefore
// gives up only when a server reports that the lease is gone.
class Renewal {
 public:
  // `session` must outlive this object.
  Renewal(CliSession* session, int64_t id)
      : session_(session), keys_(session), id_(id) {}

  int Run(bool once) {
    if (!once) EndWellWhenInterrupted();
    while (true) {
      absl::Duration pause = session_->world().retry_every;
      const auto response = Ask();
      if (response.ok()) {
        if (response->ttl() <= 0) return session_->Fail(NoLease(id_));
        if (!Tell(response->ttl())) return 1;
        if (once) return 0;
        pause = absl::Seconds(response->ttl()) / 3;
      } else if (once || !MayPass(response.status(), was_renewed_)) {
        return Fail(*session_, response.status());
      } else if (!std::exchange(told_, true)) {
        session_->Tell(
            absl::StrCat(response.status().message(), ", retrying\n"));
      }
      absl::SleepFor(pause);
    }
  }

 private:
  absl::StatusOr<LeaseKeepAliveResponse> Ask() {
    LeaseKeepAliveRequest request;
    request.set_id(id_);
    return keys_.Ask<LeaseKeepAliveResponse>("/lease/keepalive", request);
  }

  // Reports a renewal and sets the timeout of later calls to a sixth of the
  // TTL.
  bool Tell(int64_t ttl) {
    was_renewed_ = true;
    told_ = false;
    keys_.SetCallTimeout(absl::Seconds(ttl) / 6);
    return session_->Say(absl::StrCat("Lease ", ShowLease(id_),
                                      " was renewed for ", ttl, " s\n")) == 0;
  }

  CliSession* const session_;
  SessionKvClient keys_;
  const int64_t id_;
  bool was_renewed_ = false;
  bool told_ = false;  // the retry message was printed
};

int KeepAlive(CliSession& session, const LeaseOptions& options) {
  const auto id = ParseLease(options.id);
  if (!id.ok()) return session.Fail(id.status());
  return Renewal(&session, *id).Run(options.once);
}

}  // namespace

absl::StatusOr<int64_t> ParseLease(absl::string_view name) {
  uint64_t id = 0;
  if (name.empty() || absl::SimpleHexAtoi(name, &id)) {
    return static_cast<int64_t>(id);
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("\"", ShowBytes(name),
                   "\" is not a lease ID: lease IDs are hexadecimal"));
}

void AddLeaseCommands(CommandLine& line) {
  const auto options = std::make_shared<LeaseOptions>();
  const auto run = [options](int (*command)(CliSession&, const LeaseOptions&)) {
    return [options, command](CliSession& session) {
      return command(session, *options);
    };
  };
  constexpr char kLease[] = "Lease ID, in hexadecimal";
  line.Group("kv lease", "Manage leases, which make keys expire");
  line.Add("kv lease grant",
           "Create a lease and print its ID; its keys are deleted when it "
           "expires",
           "kv lease grant 60", run(Grant))
      .Required("ttl", &options->ttl,
                "Time to live in seconds, unless the lease is renewed")
      .Option("--id", &options->id,
              "Use this hexadecimal lease ID instead of generating one")
      .Output();
  line.Add("kv lease revoke", "Revoke a lease and delete its keys",
           "kv lease revoke 694d81417acd4754", run(Revoke))
      .Required("lease", &options->id, kLease)
      .Output();
  line.Add("kv lease list",
           "List leases with their remaining TTL and their keys",
           "kv lease list", List)
      .Output();
  line.Add("kv lease timetolive", "Show the remaining TTL of a lease",
           "kv lease timetolive 694d81417acd4754 --keys", run(TimeToLive))
      .Required("lease", &options->id, kLease)
      .Flag("--keys", &options->keys,
            "Also list the keys attached to the lease")
      .Output();
  line.Add("kv lease keep-alive", "Renew a lease until interrupted",
           "kv lease keep-alive 694d81417acd4754", run(KeepAlive))
      .Required("lease", &options->id, kLease)
      .Flag("--once", &options->once, "Renew the lease once and exit");
}

}  // namespace jaco::cmd
