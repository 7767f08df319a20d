#include "jaco/cli/next_step.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

struct Row {
  ErrorCode code;
  absl::string_view about;  // a part of the messages that it is for
  absl::string_view step;   // printed behind `Next: `; empty: nothing is
  // For docs/manual/reference/errors.md, in Markdown: the meaning of the code,
  // and what there is to say of the next step besides `step`. Without a meaning
  // the row is not on the page.
  absl::string_view meaning = "";
  absl::string_view more = "";
};

constexpr absl::string_view kAnotherJoinToken =
    "run `jaco node issue-join-token` on a member to get a new token";
constexpr absl::string_view kAnotherRegionToken =
    "run `jaco region token` in the other region to get a new token";
constexpr absl::string_view kAnotherCopy =
    "create or download it again, or use another copy";
constexpr absl::string_view kAnotherToken =
    "run `jaco token issue --name NAME` on the host of a member to get a new "
    "token";

// Of the rows with a step, the first that fits counts.
constexpr Row kRows[] = {
    {ErrorCode::kClusterUninitialized, "",
     "`jaco cluster init` starts a cluster, `jaco node join` joins one",
     "The server is not yet part of a cluster",
     "While the server is joining, `jaco cluster status` shows the progress"},
    {ErrorCode::kClusterAlreadyInitialized, "",
     "`jaco cluster status` shows the cluster that this server is in",
     "The server is already in a cluster. Nothing was changed"},
    {ErrorCode::kNoLeader, "", "",
     "An election is in progress, the server is starting, or it is not the "
     "leader. A starting member closes TLS connections until it has read its "
     "disk. A write rejected with this code was not applied by this server",
     "`jaco` prints `no leader, retrying` and retries for 10 s. If the message "
     "names the leader, send the request there"},
    {ErrorCode::kQuorumLost, "",
     "start the other voters, or fix the network between them and this server. "
     "If they are permanently lost, follow \"Recover from a lost quorum\" in "
     "the manual (`man jaco-runbook`, docs/manual/operate/recover.md)",
     "This server has seen no leader for five election timeouts (5 s). Nothing "
     "was written",
     "`jaco` retries first, as for `no_leader`. See "
     "[Recover](../operate/recover.md#recover-from-a-lost-quorum)"},
    {ErrorCode::kJoinTokenInvalid, "region token", kAnotherRegionToken},
    {ErrorCode::kJoinTokenExpired, "region token", kAnotherRegionToken},
    {ErrorCode::kJoinTokenConsumed, "region token", kAnotherRegionToken},
    {ErrorCode::kJoinTokenInvalid, "another node",
     "run `jaco node issue-join-token --node-name NAME` on a member to get a "
     "token for this server",
     "The join token is for another `--node-name`"},
    {ErrorCode::kJoinTokenInvalid, "", kAnotherJoinToken,
     "The value is not a join token, or the cluster does not know it or has "
     "purged it"},
    {ErrorCode::kJoinTokenExpired, "", kAnotherJoinToken,
     "The join token was issued more than 24 hours ago according to the "
     "leader's clock, or that clock is wrong",
     "Check the clocks"},
    {ErrorCode::kJoinTokenConsumed, "", kAnotherJoinToken,
     "A server has already joined with this token",
     "If a server that was `READY` has lost its disk, remove it with `jaco "
     "node remove` first"},
    {ErrorCode::kNodeAlreadyMember, "",
     "give this server another node_name, or remove the existing node with "
     "`jaco node remove`",
     "The cluster already has a server with that name or ID"},
    {ErrorCode::kPeerUnreachable, "No path to region",
     "`jaco region list` shows the regions and their addresses",
     "`No path to region ...`: that [region](../operate/regions.md) has not "
     "joined, or none of its servers responds. Nothing was sent"},
    {ErrorCode::kPeerUnreachable, "",
     "check that the address is a member's API address (its listen_addr) and "
     "that no firewall blocks it",
     "No jacod responds at that address",
     "`--peer` must be the `listen_addr` (port 7000) of a running member"},
    // The authority's, too.
    {ErrorCode::kPeerUntrusted, "not yet valid",
     "compare the clocks of both hosts with the certificate's dates. If both "
     "are right, a clock was ahead when the cluster was created: run `jaco "
     "cluster rotate-ca` on a member",
     "`... not yet valid`: according to the local clock, the certificate of "
     "the server or of its CA is not valid yet. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "authority's certificate has expired",
     "run `jaco cluster rotate-ca` on a member to create a new CA, then "
     "distribute its node/ca.crt",
     "`... its authority's certificate has expired`: the cluster needs [a new "
     "CA](../operate/recover.md#expired-certificates). Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "has expired",
     "compare the clocks of both hosts with the certificate's dates. If both "
     "are right, run `jaco cluster status` on that server's host to see why "
     "the certificate was not renewed",
     "`... has expired`: according to the local clock, the server's "
     "certificate has expired. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "mismatch",
     "connect using one of the names in the certificate",
     "`... mismatch`: the server's certificate does not include the name that "
     "the client used. The message lists the valid names. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "port for servers",
     "use the port of listen_addr (7000 by default)",
     "`... is the port for servers`: the address is the `cluster_addr` of a "
     "jacod, not its API"},
    {ErrorCode::kPeerUntrusted, "bootstrap_key",
     "give both servers the same bootstrap_key",
     "`... does not have our bootstrap_key`: nothing was sent"},
    {ErrorCode::kPeerUntrusted, "cluster uninitialized",
     "that server is not in a cluster yet: connect to a member",
     "`... it belongs to cluster uninitialized`: the jacod at that address is "
     "not "
     "in a cluster"},
    {ErrorCode::kPeerUntrusted, "",
     "check that the address belongs to the same cluster as the join token or "
     "--ca-cert. If it does, the cluster's CA has changed: copy node/ca.crt "
     "from a member again",
     "Any other message: the server's certificate was not signed by the CA in "
     "`--ca-cert` or, during a join, by the cluster that issued the token. "
     "Nothing was sent. In the log: a process that is not a member of this "
     "cluster connected to `cluster_addr`, or is listening at a member's "
     "address"},
    {ErrorCode::kTimeout, "", "",
     "The outcome is unknown: the write may still take effect",
     "Check with a read, such as `jaco token list`, before you retry"},
    {ErrorCode::kDiskFull, "database space exceeded",
     "`jaco doctor` says how to make room in the key store"},
    {ErrorCode::kDiskFull, "", "free up space on that disk",
     "The disk that holds `data_dir` is full. For a write, \"nothing is "
     "written\" means that it failed, and \"may take effect later\" means the "
     "same as `timeout`. For `init`, no cluster was created. At startup or "
     "after a failed sync, the server stops",
     "Writes resume within a second; restart a server that has stopped. Reads "
     "and `status` keep working while the disk is full. \"database space "
     "exceeded\" means that the [key-value store has reached its "
     "quota](limits.md#key-value-store)"},
    {ErrorCode::kDataLoss, "the archive", kAnotherCopy,
     "A backup or snapshot is corrupt, or was corrupted in transit"},
    {ErrorCode::kDataLoss, "etcd snapshot", kAnotherCopy},
    {ErrorCode::kDataLoss, "the file is truncated: it has", kAnotherCopy},
    {ErrorCode::kDataLoss, "the file is truncated: it ends", kAnotherCopy},
    {ErrorCode::kDataLoss, "corrupt cluster",
     "the CORRUPT alarm is active, which `jaco kv freeze` also raises; run "
     "`jaco doctor`"},
    {ErrorCode::kDataLoss, "the sealed file", "use another copy of the file",
     "An encrypted backup is corrupt"},
    {ErrorCode::kDataLoss, "",
     "keep the files and check the disk (`dmesg`, SMART), then follow "
     "\"Corrupt files\" in the manual (`man jaco-runbook`, "
     "docs/manual/operate/recover.md)",
     "A file under `data_dir` is corrupt, truncated or missing and cannot be "
     "repaired from other servers, or a disk read, write or sync failed. The "
     "server stops or refuses to start, and changes nothing. The message gives "
     "the file and offset",
     "See [the runbook](../operate/recover.md#corrupt-files)"},
    {ErrorCode::kConflict, "", "",
     "Another process is using the data directory, the socket or the address",
     "Stop that process, or configure a different directory, socket or "
     "address"},
    {ErrorCode::kConflict, "", "",
     "During a join: the new server or a member advertises another member's "
     "address, or advertises loopback although it is on another host",
     "Set [`advertise`](../operate/cluster.md#addresses) on the server named "
     "in the "
     "message, restart its jacod, and join again with the same token"},
    {ErrorCode::kConflict, "with the same identity",
     "stop the server whose data directory is a clone",
     "Two servers are running with the same identity, because one has a clone "
     "of the other's data directory. This appears in the log, in `cluster "
     "status` and `autopilot health`, and on the rejected server",
     "See [how to identify the "
     "clone](../operate/cluster.md#cloned-servers)"},
    {ErrorCode::kConflict, "", "",
     "For `rotate-ca`: the clock of the server that received the request "
     "differs from the leader's by more than two minutes. For `retire-ca`: "
     "some servers have not renewed their certificates. Nothing was changed",
     "Correct the clocks; see [the CA](../operate/security.md#rotate-the-ca)"},
    {ErrorCode::kConflict, "", "",
     "For `backup`: the server reopened its key-value store or left its "
     "cluster before the backup finished",
     "Run the backup again"},
    {ErrorCode::kConflict, "", "",
     "For `backup`: the file already holds a backup that is encrypted with "
     "another key",
     "Choose another name, or replace it with `--force`"},
    {ErrorCode::kConflict, "", "",
     "For `user set-password`: the name belongs to an [etcd API "
     "user](api/etcd.md#authentication), who would become an operator",
     "Change that user's password with `etcdctl user passwd NAME`"},
    {ErrorCode::kConflict, "", "",
     "For `kv import` and `kv export`: some of the keys already exist at the "
     "destination",
     "Use `--force` to overwrite them"},
    {ErrorCode::kConfigMismatch, "", "",
     "Servers that are forming a cluster have different values of "
     "`bootstrap_expect`",
     "Set the same value on all servers"},
    {ErrorCode::kConfigMismatch, "", "",
     "This build is too old for the features that its cluster, or the cluster "
     "that it is joining, already uses",
     "Install the version that the other servers run: see "
     "[Upgrade](../operate/upgrade.md)"},
    {ErrorCode::kPermissionDenied, "Permission denied",
     "run this as root or as the user that jacod runs as",
     "The user cannot write to `data_dir` (or its file system is read-only), "
     "read the configuration, or use the socket",
     "Alternatively, join the group `jaco`, or `chown` the directory to the "
     "user that jacod runs as"},
    {ErrorCode::kPermissionDenied, "", "",
     "A key file (`bootstrap_key`, `seal_key_file`) is readable by all users",
     "Run the `chmod` command in the message. To let jacod read a file owned "
     "by root, use `chown root:jaco` and mode 0640. jacod warns about group "
     "access that it does not need"},
    {ErrorCode::kPermissionDenied, "", "",
     "`init` is allowed only over the Unix socket. An ordinary token cannot "
     "take backups, rotate the CA, or issue or revoke privileged tokens. A "
     "`--read-only` token cannot change anything",
     "Use the socket, or a privileged token"},
    {ErrorCode::kValidationFailed, "", "",
     "A name, setting, argument or field is invalid. The message names it, and "
     "for a setting also gives the file and line",
     "Correct it"},
    {ErrorCode::kValidationFailed, "", "",
     "`cannot listen on ...`: no interface of this host has that address",
     "Correct `listen_addr`, `cluster_addr` or `api_listeners`"},
    {ErrorCode::kParseFailed, "", "",
     "The input is not valid YAML, JSON or HTTP", "Correct it"},
    {ErrorCode::kNotFound, "holds no Raft log",
     "specify jacod's data directory with --data-dir; for jaco-etcd, that is "
     "its subdirectory `jaco`"},
    {ErrorCode::kNotFound, "", "",
     "The path or the configuration file does not exist", "Correct it"},
    {ErrorCode::kNodeNotFound, "",
     "`jaco node list` shows the servers, `jaco operator raft list-peers` "
     "their ids",
     "There is no server or node with that name"},
    {ErrorCode::kNotAMember, "",
     "run `jaco node join` with a new join token to add this server again",
     "The server was removed from its cluster",
     "See [Remove a server](../operate/cluster.md#remove-a-server)"},
    {ErrorCode::kTokenExists, "",
     "choose another --name, or `jaco token revoke` the old one first",
     "The identity already has a token. `jaco token issue` can reuse the "
     "identity of a revoked or expired token; over HTTP, set `replaces` to the "
     "`modify_index` of that token"},
    {ErrorCode::kTokenNotFound, "", "`jaco token list` shows the identities",
     "There is no token with that identity, or it was revoked long enough ago "
     "to be [purged](limits.md#tokens-and-policies)"},
    {ErrorCode::kTokenInvalid, "", kAnotherToken,
     "The bearer token is missing, unknown or expired. A server without a "
     "leader cannot check tokens and returns `no_leader` or `quorum_lost` "
     "instead, except for [stale reads](../operate/access.md)"},
    {ErrorCode::kTokenRevoked, "", kAnotherToken,
     "The bearer token was revoked. A revocation applies on all servers as "
     "soon as it is acknowledged"},
    {ErrorCode::kTooLarge, "", "",
     "The request body exceeds 1 MiB, the header exceeds 16 KiB, or another "
     "limit that the message names was exceeded",
     "Send a smaller request"},
    {ErrorCode::kRateLimited, "", "",
     "A limit was reached: all connections are busy (503); 16,384 writes are "
     "pending, or 4,096 forwarded by one server; this server is already "
     "transferring an archive, or the client's address sent too many invalid "
     "tokens (with `Retry-After`); the address requested too many join tokens "
     "with the bootstrap key; or 1,000 join tokens are outstanding",
     "Retry later, and find the client that causes the load"},
    {ErrorCode::kInternal, "", "",
     "Any other failure: a bug, or the system error named in the message",
     "Report it, with the log"},
};

}  // namespace

absl::string_view NextStep(absl::string_view code, absl::string_view message) {
  if (absl::StrContains(message, "`")) return "";
  for (const Row& row : kRows) {
    if (!row.step.empty() && ErrorCodeName(row.code) == code &&
        absl::StrContains(message, row.about)) {
      return row.step;
    }
  }
  return "";
}

std::string ErrorTable() {
  std::string text = "| code | meaning | next step |\n|---|---|---|\n";
  for (const Row& row : kRows) {
    if (row.meaning.empty()) continue;
    absl::StrAppend(&text, "| `", ErrorCodeName(row.code), "` | ", row.meaning,
                    " | ", row.step,
                    row.step.empty() || row.more.empty() ? "" : ". ", row.more,
                    " |\n");
  }
  return text;
}

}  // namespace jaco::cmd
