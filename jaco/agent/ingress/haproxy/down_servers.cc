#include "jaco/agent/ingress/haproxy/down_servers.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jaco::agent {
namespace {

constexpr Duration kDownListInterval = Seconds(2);
// A new tunnel may need a second handshake, which follows after 5 s.
constexpr Duration kUnreachableReportDelay = Seconds(5);

}  // namespace

void DownServers::List() {
  down_.clear();
  const std::string text = master_.Ask("@1 show servers state").value_or("");
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    // be_id, be_name, srv_id, srv_name, srv_addr, op_state, admin_state, ...
    const std::vector<absl::string_view> columns =
        absl::StrSplit(line, absl::MaxSplits(' ', 7));
    if (columns.size() > 6 && columns[5] == "0" && columns[6] == "0")
      down_.emplace(absl::StrCat(columns[1], "/", columns[3]), columns[4]);
  }
}

void DownServers::Examine(Instant now, std::vector<std::string>& problems) {
  if (now >= list_at_) {
    list_at_ = now + kDownListInterval;
    List();
  }
  auto known = std::exchange(unreachable_since_, {});
  std::string example;
  for (const auto& [name, address] : down_) {
    if (prober_.IsReachable(address, now)) continue;
    const auto [since, is_new] = known.try_emplace(name, now);
    unreachable_since_.insert(*since);
    if (is_new && name.starts_with("route:"))
      master_.Ask("@1 shutdown sessions server " + name).IgnoreError();
    if (now - since->second >= kUnreachableReportDelay) example = address;
  }
  prober_.ForgetUnused(now);
  if (example.empty()) return;
  problems.push_back(absl::StrCat(
      "cannot reach the replica at ", example,
      "; if its node is up, check that firewalls allow the mesh's UDP port "
      "(51820 by default) between the nodes"));
}

}  // namespace jaco::agent
