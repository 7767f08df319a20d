#include "jaco/cmd/next_step.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

struct Row {
  ErrorCode code;
  absl::string_view about;  // a part of the messages that it is for
  absl::string_view step;   // printed behind `Next: `; empty: nothing is
  // For docs/manual/errors.md, in Markdown: the meaning of the code, and what
  // there is to say of the next step besides `step`. Without a meaning the row
  // is not on the page.
  absl::string_view meaning = "";
  absl::string_view more = "";
};

constexpr absl::string_view kAnotherJoinToken =
    "`jaco node issue-join-token` on a member prints another one";
constexpr absl::string_view kAnotherToken =
    "`jaco token issue --name NAME` on the host of a member prints another one";

// Of the rows with a step, the first that fits counts.
constexpr Row kRows[] = {
    {ErrorCode::kClusterUninitialized, "",
     "`jaco cluster init` starts a cluster, `jaco node join` joins one",
     "The server belongs to no cluster, or not yet",
     "While it joins, `jaco cluster status` says how far it is"},
    {ErrorCode::kClusterAlreadyInitialized, "",
     "`jaco cluster status` shows the cluster that this server is in",
     "The server is in a cluster already. Nothing was changed"},
    {ErrorCode::kNoLeader, "", "",
     "An election is under way, the server is starting (over TLS a member that "
     "starts closes connections until it has read its disk), or it is not the "
     "leader. A write that was refused so did not happen here",
     "`jaco` says `no leader, retrying` and does so for 10 s. When the message "
     "names the leader, go there"},
    {ErrorCode::kQuorumLost, "",
     "start the other voters, or mend the network between them and this "
     "server. If they are gone for good, follow \"Recover from a lost quorum\" "
     "in the manual (`man jaco-runbook`, docs/manual/runbook.md)",
     "This server has seen no leader for five election timeouts (5 s). Nothing "
     "was written",
     "`jaco` retries first, as above. See "
     "[Recover](runbook.md#recover-from-a-lost-quorum)"},
    {ErrorCode::kJoinTokenInvalid, "another node",
     "`jaco node issue-join-token --node-name NAME` on a member prints one for "
     "this server",
     "The join token is for another `--node-name`"},
    {ErrorCode::kJoinTokenInvalid, "", kAnotherJoinToken,
     "It is no join token, or the cluster does not know it (any more)"},
    {ErrorCode::kJoinTokenExpired, "", kAnotherJoinToken,
     "The join token was issued more than 24 hours ago, by the clock of the "
     "leader; or that clock is wrong",
     "Look at the clocks"},
    {ErrorCode::kJoinTokenConsumed, "", kAnotherJoinToken,
     "A server has joined with this token",
     "For a server that was `READY` and lost its disk, `jaco node remove` it "
     "first"},
    {ErrorCode::kNodeAlreadyMember, "",
     "give this server another node_name, or take the other one out with "
     "`jaco node remove`",
     "The cluster has a node of that name, or of that id"},
    {ErrorCode::kPeerUnreachable, "",
     "make sure that the address is of a member's API (its listen_addr), and "
     "that no firewall is in between",
     "Nothing answers at that address, or no jacod",
     "`--peer` is the `listen_addr` (port 7000) of a member that runs"},
    // The authority's, too.
    {ErrorCode::kPeerUntrusted, "not yet valid",
     "compare the clocks of the two hosts with the dates. If both are right, "
     "one was fast when the cluster was founded: `jaco cluster rotate-ca` on a "
     "member mends that",
     "`... not yet valid`: by the clock here the server's certificate, or that "
     "of its authority, is good in the future only. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "authority's certificate has expired",
     "`jaco cluster rotate-ca` on a member makes a new authority; hand out its "
     "node/ca.crt",
     "`... its authority's certificate has expired`: the cluster needs [a new "
     "authority](runbook.md#certificates-that-have-ended). Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "has expired",
     "compare the clocks of the two hosts with the dates. If both are right, "
     "`jaco cluster status` on the host of that server says why it has no new "
     "certificate",
     "`... has expired`: by the clock here the server's certificate is not "
     "good any more. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "mismatch",
     "dial one of the names that the certificate is for",
     "`... mismatch`: the server's certificate is for other names than the one "
     "that was dialled; the message has them. Nothing was sent"},
    {ErrorCode::kPeerUntrusted, "port for servers",
     "use the port of listen_addr, which is 7000 unless it is set",
     "`... is the port for servers`: a jacod is there, with its "
     "`cluster_addr`"},
    {ErrorCode::kPeerUntrusted, "bootstrap_key",
     "give both servers the same bootstrap_key",
     "`... does not have our bootstrap_key`: nothing was sent"},
    {ErrorCode::kPeerUntrusted, "cluster uninitialized",
     "that server belongs to no cluster yet: ask a member",
     "`... it is of cluster uninitialized`: a jacod without a cluster is "
     "there"},
    {ErrorCode::kPeerUntrusted, "",
     "make sure that the address is of the cluster that the join token or "
     "--ca-cert is of. If it is, the cluster has another authority than "
     "before: copy node/ca.crt of a member again",
     "Otherwise: the server's certificate is not of the authority in "
     "`--ca-cert`; at a join: not of the cluster that the token is of. Nothing "
     "was sent. In the log: something that is no member of this cluster "
     "connected "
     "to `cluster_addr`, or listens where a member should"},
    {ErrorCode::kTimeout, "", "",
     "The outcome is not known: the write may take effect yet",
     "Read (`jaco token list`) before you repeat it"},
    {ErrorCode::kDiskFull, "", "make room on that disk",
     "There is no room under `data_dir`. At a write: \"nothing is written\" "
     "did not happen, \"may take effect later\" is as `timeout`. At `init`: "
     "nothing was founded. At the start, and where a sync failed: the server "
     "does not run",
     "Writes go on within a second; a server that did not start is started "
     "again. Reads and `status` work meanwhile. \"database space exceeded\": "
     "the [key store is full](kv.md#limits)"},
    {ErrorCode::kDataLoss, "the archive", "take it again, or another copy",
     "A backup or snapshot is damaged, or was on its way"},
    {ErrorCode::kDataLoss, "the sealed file", "take another copy of it",
     "A sealed backup is damaged"},
    {ErrorCode::kDataLoss, "",
     "keep the files, and look at the disk (`dmesg`, SMART); the manual goes "
     "on under \"Damaged files\" (`man jaco-runbook`, docs/manual/runbook.md)",
     "A file under `data_dir` is damaged, cut short or missing, and cannot be "
     "repaired from other servers; or the disk failed a read, write or sync. "
     "The server stops, or does not start, and changes nothing. The message "
     "names file and offset",
     "See [damaged files](runbook.md#damaged-files)"},
    {ErrorCode::kConflict, "", "",
     "Another process has the data directory, the socket or the address",
     "Stop it, or give this server its own"},
    {ErrorCode::kConflict, "", "",
     "At a join: the server says that it is at the address of another member, "
     "or at loopback though it is on another host; or a member does",
     "Set [`advertise`](cluster.md#addresses) on the one that is named, "
     "restart "
     "its jacod, join again with the same token"},
    {ErrorCode::kConflict, "with the same identity",
     "stop the one whose data directory is a copy",
     "In the log, `cluster status` and `autopilot health`, and of a server "
     "that "
     "is refused: two servers run with one identity, one with a copy of the "
     "other's data directory",
     "[Which one that is](observe.md#two-servers-with-one-identity)"},
    {ErrorCode::kConflict, "", "",
     "At `rotate-ca`: the clock of the server that was asked is more than two "
     "minutes off the leader's. At `retire-ca`: not every server has renewed. "
     "Nothing was changed",
     "Set the clocks right; [the "
     "authority](security.md#the-certificate-authority)"},
    {ErrorCode::kConflict, "", "",
     "At `backup`: the server opened its keys anew, or left its cluster, "
     "before all was copied",
     "Begin again"},
    {ErrorCode::kConflict, "", "",
     "At `backup`: the file holds a backup that opens with another key",
     "Choose another name, or replace it with `--force`"},
    {ErrorCode::kConflict, "", "",
     "At `user set-password`: the name is that of a [user of etcd's "
     "API](api/etcd.md#accounts), who would become an operator",
     "`etcdctl user passwd NAME` changes that password"},
    {ErrorCode::kConflict, "", "",
     "At `kv import` and `kv export`: some of the keys are there already",
     "`--force` replaces them"},
    {ErrorCode::kConfigMismatch, "", "",
     "Servers that look for each other have different `bootstrap_expect`",
     "Make them the same"},
    {ErrorCode::kConfigMismatch, "", "",
     "This build is older than what its cluster, or the one that it is to "
     "join, uses already",
     "Install the version that the others have: "
     "[Upgrade](install.md#upgrade)"},
    {ErrorCode::kPermissionDenied, "Permission denied",
     "run this as root or as the user that jacod runs as",
     "The user may not write `data_dir` (or its file system is read-only), not "
     "read the configuration, not use the socket",
     "Or be in group `jaco`; `chown` the directory to the user that jacod runs "
     "as"},
    {ErrorCode::kPermissionDenied, "", "",
     "Everybody may read a file with a key (`bootstrap_key`, `seal_key_file`)",
     "Run the `chmod` that the message names. jacod reads files of root by its "
     "group: `chown root:jaco`, mode 0640. It warns of a group that it does "
     "not need"},
    {ErrorCode::kPermissionDenied, "", "",
     "`init` is for the socket only. An ordinary token takes no backups, does "
     "not rotate the authority, and neither issues nor revokes privileged "
     "tokens. A token with `--read-only` changes nothing",
     "Use the socket, or a privileged token"},
    {ErrorCode::kValidationFailed, "", "",
     "A name, a setting, an argument or a field is not as it must be. The "
     "message names it, for settings with file and line",
     "Correct it"},
    {ErrorCode::kValidationFailed, "", "",
     "`cannot listen on ...`: no interface of this host has that address",
     "Correct `listen_addr`, `cluster_addr` or `api_listeners`"},
    {ErrorCode::kParseFailed, "", "", "It is not YAML, not JSON, not HTTP",
     "Correct it"},
    {ErrorCode::kNotFound, "holds no Raft log",
     "name the data directory of jacod with --data-dir"},
    {ErrorCode::kNotFound, "", "",
     "There is no such path, or no such configuration file", "Correct it"},
    {ErrorCode::kNodeNotFound, "",
     "`jaco node list` shows the nodes, `jaco operator raft list-peers` their "
     "ids",
     "There is no node of that name"},
    {ErrorCode::kNotAMember, "",
     "`jaco node join`, with a new join token, makes this server a node again",
     "The server was removed from its cluster",
     "See [Fewer servers](cluster.md#fewer-servers)"},
    {ErrorCode::kTokenExists, "",
     "choose another --name, or `jaco token revoke` the old one first",
     "The identity has a token. `jaco token issue` takes the identity of a "
     "token that was revoked or has expired; over HTTP, `replaces` names the "
     "`modify_index` of that token"},
    {ErrorCode::kTokenNotFound, "", "`jaco token list` shows the identities",
     "There is no token of that identity, or it was revoked so long ago that "
     "it is [forgotten](access.md#what-is-forgotten)"},
    {ErrorCode::kTokenInvalid, "", kAnotherToken,
     "The bearer token is missing, unknown or has expired. A server without a "
     "leader cannot "
     "tell, and answers `no_leader` or `quorum_lost`, but for [stale "
     "reads](access.md)"},
    {ErrorCode::kTokenRevoked, "", kAnotherToken,
     "The bearer token was revoked. That is true everywhere as soon as the "
     "revocation was acknowledged"},
    {ErrorCode::kTooLarge, "", "",
     "A body beyond 1 MiB, a header beyond 16 KiB, an archive beyond 256 MiB",
     "Send less"},
    {ErrorCode::kRateLimited, "", "",
     "All connections are busy (503); 16,384 writes are undecided, 4,096 of "
     "them forwarded by one server; another archive is under way on this "
     "server, or too many bad tokens came from the address (with "
     "`Retry-After`); it asked for too many join tokens with the bootstrap "
     "key; 1,000 join tokens are out",
     "Retry later; find the client that does so"},
    {ErrorCode::kInternal, "", "",
     "None of the above: a defect, or an error of the system that is named",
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
