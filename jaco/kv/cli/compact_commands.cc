#include "jaco/kv/cli/compact_commands.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::CompactionRequest;
using etcdserverpb::CompactionResponse;
using etcdserverpb::DefragmentRequest;
using etcdserverpb::DefragmentResponse;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

// Returns the current revision. Only the response header matters, so it reads a
// key that is unlikely to exist.
absl::StatusOr<int64_t> PresentRevision(SessionKvClient& keys) {
  RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  const auto response = keys.Ask<RangeResponse>("/kv/range", request);
  if (!response.ok()) return response.status();
  return response->header().revision();
}

// Returns true if `status` is etcd's error for a compacted revision. Compares
// only the end of the text, because jaco's messages omit etcd's prefix.
bool IsCompacted(const absl::Status& status) {
  return !status.ok() && !status.message().empty() &&
         absl::EndsWith(etcd::ErrorText(etcd::Error::kCompacted),
                        status.message());
}

// Compacts the history and defragments this server. The other servers free
// their space later on their own.
int Compact(CliSession& session, uint64_t asked) {
  SessionKvClient keys(&session);
  auto revision = static_cast<int64_t>(asked);
  if (revision == 0) {
    const absl::StatusOr<int64_t> present = PresentRevision(keys);
    if (!present.ok()) return Fail(session, present.status());
    revision = *present;
  }
  CompactionRequest request;
  request.set_revision(revision);
  auto response = keys.Ask<CompactionResponse>("/kv/compaction", request);
  // If the current revision is already compacted, nothing was written since the
  // last compaction. Defragment anyway, because that compaction may have failed
  // to free the space.
  if (asked == 0 && IsCompacted(response.status())) {
    response = CompactionResponse();
  }
  if (!response.ok()) return Fail(session, response.status());
  keys.SetCallTimeout(absl::Hours(1));  // A large store takes minutes.
  const auto tidied = keys.Ask<DefragmentResponse>("/maintenance/defragment",
                                                   DefragmentRequest());
  if (!tidied.ok()) {
    session.Tell(
        "The history is compacted and no longer counts toward the quota, but "
        "its space may not be free yet. A running backup delays that.\n");
    return Fail(session, tidied.status());
  }
  if (session.output() != "table") return PrintMessage(session, *response);
  return session.Say(
      absl::StrCat("Compacted the history before revision ", revision, "\n"));
}

}  // namespace

void AddCompactCommands(CommandLine& line) {
  const auto revision = std::make_shared<uint64_t>(0);
  line.Add("kv compact",
           "Compact the history: discard old revisions to free their space",
           "kv compact",
           [revision](CliSession& session) {
             return Compact(session, *revision);
           })
      .Option("--revision", revision.get(),
              "Oldest revision to keep (default: the current revision)")
      .Output();
}

}  // namespace jaco::cmd
