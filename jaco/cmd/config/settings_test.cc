#include "jaco/app/config/settings.h"

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "jaco/app/config/raft_settings.h"
#include "jaco/cli/testing/manual_page_test.h"
#include "jaco/cmd/config/etcd_flags_text.h"
#include "jaco/cmd/config/settings_text.h"

namespace jaco::cmd {
namespace {

TEST(SettingsTest, TheExampleIsThatOfTheTable) {
  CompareFile("packaging/jacod.yaml", ExampleFile());
}

TEST(SettingsTest, TheManualHasTheTable) {
  CompareTable("docs/manual/reference/settings.md", ManualTable());
}

TEST(SettingsTest, TheManualHasEtcdsFlags) {
  CompareTable("docs/manual/reference/etcd-flags.md", EtcdFlagsManualTable());
  CompareTable("docs/manual/reference/etcd-flags.md", EtcdGatesManualTable());
}

TEST(SettingsTest, TheManualHasNomadsKeys) {
  CompareTable("docs/manual/reference/nomad-agent-keys.md",
               NomadKeysManualTable());
}

TEST(SettingsTest, EveryKeyVariableAndFlagIsThereOnce) {
  std::set<absl::string_view> names;
  for (const Setting& setting : Settings()) {
    for (const absl::string_view name :
         {setting.key, setting.variable, setting.flag}) {
      if (name.empty()) continue;
      EXPECT_TRUE(names.insert(name).second) << name;
    }
    EXPECT_EQ(FindSetting(setting.key), &setting);
    EXPECT_FALSE(absl::EndsWith(setting.help, ".")) << setting.key;
  }
  EXPECT_EQ(FindSetting("colour"), nullptr);
}

// Checks that the documented defaults match the defaults in `Config`.
TEST(SettingsTest, TheDefaultsAreThoseOfTheProgram) {
  Config told;
  for (const Setting& setting : Settings()) {
    const absl::string_view text = setting.fallback;
    if (text.front() != '`' || text.back() != '`') continue;
    const std::string value(text.substr(1, text.size() - 2));
    EXPECT_TRUE(setting.parse(value, &told).ok()) << setting.key;
  }
  const Config real;
  EXPECT_EQ(told.data_dir, real.data_dir);
  EXPECT_EQ(told.unix_socket, real.unix_socket);
  EXPECT_EQ(told.listen_addr, real.listen_addr);
  EXPECT_EQ(told.cluster_addr, real.cluster_addr);
  EXPECT_EQ(told.log_level, real.log_level);
  EXPECT_EQ(told.leave_on_terminate, real.leave_on_terminate);
  EXPECT_EQ(told.remote_bootstrap, real.remote_bootstrap);
  EXPECT_TRUE(told.agent == real.agent);
  EXPECT_EQ(told.etcd.streams_max, real.etcd.streams_max);
  EXPECT_EQ(told.etcd.options.request_bytes_max,
            real.etcd.options.request_bytes_max);
  EXPECT_EQ(told.etcd.options.txn_operations_max,
            real.etcd.options.txn_operations_max);
  EXPECT_EQ(told.etcd.options.auth_token_ttl, real.etcd.options.auth_token_ttl);
  EXPECT_EQ(told.etcd.options.watch_progress_interval,
            real.etcd.options.watch_progress_interval);
  EXPECT_EQ(told.heartbeat_ttl, real.heartbeat_ttl);
  EXPECT_EQ(told.heartbeat_grace, real.heartbeat_grace);
  EXPECT_EQ(told.keys_history, real.keys_history);
  EXPECT_EQ(told.keys_history_revisions, real.keys_history_revisions);
  EXPECT_EQ(told.integrity.scrub_interval, real.integrity.scrub_interval);
  EXPECT_EQ(told.integrity.scrub_bytes_per_second,
            real.integrity.scrub_bytes_per_second);
  EXPECT_EQ(told.integrity.digest_interval, real.integrity.digest_interval);
  EXPECT_EQ(DescribeRaft(told.raft), DescribeRaft(real.raft));
  EXPECT_EQ(told.raft.clock_drift_ppm_max, real.raft.clock_drift_ppm_max);
}

TEST(SettingsTest, FlagsSayWhatTheyAreFor) {
  EXPECT_EQ(FlagHelp(*FindSetting("data_dir")),
            "Directory where the server keeps its data ($JACO_DATA_DIR)");
  EXPECT_EQ(FlagHelp(*FindSetting("log_level")),
            "Minimum log level: debug, info, warn or error "
            "($JACO_LOG)");
}

}  // namespace
}  // namespace jaco::cmd
