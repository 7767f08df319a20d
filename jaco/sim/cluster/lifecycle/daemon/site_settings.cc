#include "jaco/sim/cluster/lifecycle/daemon/site_settings.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/server_options.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/lifecycle/daemon/sim_config_host.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

app::Settings LoadSiteSettings(const ServerSetup& setup,
                               const std::string& name,
                               const std::string& host) {
  SimConfigHost machine;
  machine.name = name;
  std::string& text = machine.files["/etc/jaco/jacod.yaml"];
  const auto set = [&text](absl::string_view key, const absl::AlphaNum& value) {
    absl::StrAppend(&text, key, ": ", value, "\n");
  };
  set("data_dir", SiteServer::kDataDirectory);
  set("election_timeout_ms", 500);
  set("heartbeat_interval_ms", 125);
  set("keys_history_seconds", setup.retention.time.milliseconds() / 1000);
  set("keys_history_revisions", setup.retention.revisions);
  set("retry_join", "[" + absl::StrJoin(setup.retry_join, ", ") + "]");
  if (setup.expect > 0) set("bootstrap_expect", setup.expect);
  if (!setup.region.empty()) set("region", setup.region);
  if (!setup.authority.empty()) set("authoritative_region", setup.authority);
  if (!setup.detects_address) set("listen_addr", host);
  if (setup.formation == Formation::kEtcd) {
    set("etcd_membership", "true");
    set("etcd_peer_allow_unauthenticated", "true");
    set("member_quorum", "true");
    if (!setup.cluster_token.empty())
      set("etcd_initial_cluster_token", setup.cluster_token);
  } else {
    set("bootstrap_key", absl::StrCat("bootstrap-key-of-", setup.group));
  }

  const auto config = cmd::LoadConfig(
      {}, [](const char*) { return std::optional<std::string>(); }, machine);
  JACO_CHECK_MSG(config.ok(), config.status().ToString());
  SimFileSystem no_files(Prng(1));
  server::ServerOptions options =
      cmd::ServerOptionsOf(*config, /*peer_port=*/7001, no_files, machine)
          .value();
  options.bootstrap = cmd::BootstrapOptionsOf(*config);
  return cmd::AppSettingsOf(*config, std::move(options));
}

}  // namespace jaco::sim
