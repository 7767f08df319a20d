#include "jaco/cluster/cli/ssh/host_report.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_text.h"

namespace jaco::cmd {
namespace {

// Escapes the parts, because they come from the host.
template <typename... Parts>
absl::Status HostFault(ErrorCode code, const Parts&... parts) {
  return MakeError(code, ShowBytes(absl::StrCat(parts...)));
}

std::string WhyServerIsNotReady(const Json& status) {
  if (status.IsNull()) return "its jacod does not respond";
  if (!status["joining"].Text().empty()) return status["joining"].Text();
  if (status["lifecycle"].Text() != "member") {
    return "its server is " + status["lifecycle"].Text();
  }
  if (status["leader"].Text().empty()) return "its server knows no leader";
  const bool is_ready =
      std::ranges::any_of(status["nodes"].Items(), [&](const Json& node) {
        return node["hostname"].Text() == status["node_name"].Text() &&
               absl::EqualsIgnoreCase(node["status"].Text(), "ready");
      });
  return is_ready ? "" : "its server is catching up";
}

std::string WhyAgentIsNotReady(const HostReport& health,
                               const std::string& server_name) {
  const std::string id = health.Text("node_id");
  // With `agent: false`, the unit of a server exits at once.
  if (health.Text("agent") == "inactive" && id.empty()) return "";
  if (health.Text("agent") != "active") {
    return "the unit jaco-agent is " + health.Text("agent");
  }
  const std::vector<Json> nodes = health.Document("nodes").Items();
  const bool is_ready = std::ranges::any_of(nodes, [&](const Json& node) {
    return (id.empty() ? node["Name"].Text() == server_name
                       : node["ID"].Text() == id) &&
           node["Status"].Text() == "ready" &&
           (!health.Has("version") ||
            node["Version"].Text() == health.Text("version"));
  });
  return is_ready ? "" : "its agent has not registered as a ready node";
}

}  // namespace

HostReport::HostReport(absl::string_view output) {
  for (const absl::string_view line : absl::StrSplit(output, '\n')) {
    const std::pair<std::string, absl::string_view> entry =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    values_[entry.first] =
        std::string(absl::StripAsciiWhitespace(entry.second));
  }
}

std::string HostReport::Text(const std::string& name) const {
  const auto it = values_.find(name);
  return it == values_.end() ? "" : it->second;
}

Json HostReport::Document(const std::string& name) const {
  return Json::Parse(Text(name)).value_or(Json());
}

std::string MemberClusterId(const HostReport& facts) {
  const Json status = facts.Document("status");
  const std::string lifecycle = status["lifecycle"].Text();
  return lifecycle == "member" || lifecycle == "joining"
             ? status["cluster_id"].Text()
             : "";
}

std::string AgentOnlyNodeId(const HostReport& facts) {
  return MemberClusterId(facts).empty() ? facts.Text("node_id") : "";
}

std::string NodeNameOf(const HostReport& facts) {
  const std::string name = facts.Document("status")["node_name"].Text();
  return name.empty() ? facts.Text("name") : name;
}

absl::Status CheckHostSystem(const HostReport& facts) {
  const std::string system = facts.Text("system");
  if (system != "debian 12" && system != "debian 13") {
    return HostFault(ErrorCode::kValidationFailed, "the system is ", system,
                     ", but only Debian 12 and 13 can be set up over SSH");
  }
  if (!facts.Has("systemd")) {
    return HostFault(ErrorCode::kValidationFailed,
                     "the host does not run systemd");
  }
  if (facts.Has("unpackaged")) {
    return HostFault(ErrorCode::kConflict, facts.Text("unpackaged"),
                     " would be used instead of the package; remove the "
                     "installation that was made by hand");
  }
  return absl::OkStatus();
}

absl::Status CheckHostIsFree(const HostReport& facts,
                             const std::string& cluster_id) {
  const Json status = facts.Document("status");
  const std::string id = status["cluster_id"].Text();
  const std::string lifecycle = status["lifecycle"].Text();
  if (!id.empty() && id == cluster_id) return absl::OkStatus();
  if (!id.empty()) {
    return HostFault(ErrorCode::kConflict,
                     "the host belongs to another cluster, \"",
                     status["cluster_name"].Text(), "\" (", id,
                     "); to manage that cluster from here, run `jaco context "
                     "add NAME USER@HOST`");
  }
  if (status.IsNull() && facts.Has("data")) {
    return HostFault(ErrorCode::kConflict, facts.Text("data"),
                     " holds the data of a cluster, but no jacod responds; "
                     "start jacod there, or delete the data with `apt purge "
                     "jaco`");
  }
  // A removed server may join again, and then keeps its old data.
  const bool can_join = lifecycle == "removed" && !cluster_id.empty();
  if (!status.IsNull() && lifecycle != "uninitialized" && !can_join) {
    return HostFault(ErrorCode::kConflict, "its server is ", lifecycle,
                     "; run `jaco cluster status` there");
  }
  if (facts.Has("join_setting")) {
    return HostFault(ErrorCode::kConflict, "the setting ",
                     facts.Text("join_setting"),
                     " in /etc/jaco/jacod.yaml already assigns the host to a "
                     "cluster; remove the setting first");
  }
  return absl::OkStatus();
}

std::string WhyHostIsNotReady(const HostReport& health) {
  const Json status = health.Document("status");
  const std::string why = WhyServerIsNotReady(status);
  if (why.empty())
    return WhyAgentIsNotReady(health, status["node_name"].Text());
  return health.Has("node_id")
             ? "the host that observes it is unhealthy: " + why
             : why;
}

std::string WhyClusterIsUnhealthy(const HostReport& health) {
  if (std::string why = WhyHostIsNotReady(health); !why.empty()) return why;
  const Json autopilot = health.Document("autopilot");
  if (autopilot["Healthy"].IsTrue()) return "";
  for (const Json& server : autopilot["Servers"].Items()) {
    if (server["Healthy"].IsTrue()) continue;
    return absl::StrCat("the server ", server["Name"].Text(), " is unhealthy");
  }
  return "`jaco operator autopilot health` does not report a healthy cluster";
}

std::map<std::string, std::string> BrokenParts(const HostReport& health) {
  std::map<std::string, std::string> parts;
  for (const Json& problem : health.Document("overview")["problems"].Items()) {
    if (problem["severity"].Text() != "broken") continue;
    // A job that was broken before may fail in another way later.
    const std::string job = problem["job"].Text();
    parts[job.empty() ? problem["code"].Text()
                      : absl::StrCat(problem["namespace"].Text(), "/", job)] =
        problem["what"].Text();
  }
  return parts;
}

Json AgentOnlyNode(const HostReport& health) {
  if (!health.Has("node_id")) return {};
  for (const Json& node : health.Document("nodes").Items()) {
    if (node["ID"].Text() == health.Text("node_id")) return node;
  }
  return {};
}

}  // namespace jaco::cmd
