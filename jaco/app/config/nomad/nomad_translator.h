// The implementation of nomad_config.h.

#ifndef JACO_APP_CONFIG_NOMAD_NOMAD_TRANSLATOR_H_
#define JACO_APP_CONFIG_NOMAD_NOMAD_TRANSLATOR_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/nomad/nomad_config.h"
#include "jaco/app/config/nomad/nomad_entries.h"

namespace jaco::cmd {

// Collects refusals instead of stopping at the first. A null entry stands for a
// missing key, and every function but Warn accepts it.
class NomadTranslator {
 public:
  // `options` and `config` must outlive the object. `paths` names the files in
  // messages about missing keys.
  NomadTranslator(std::vector<NomadEntry> entries, std::string paths,
                  const NomadOptions& options, Config* config);

  absl::Status Run();

 private:
  using Entry = const NomadEntry*;

  // Treatments, values and results, in nomad_config.cc.

  // Returns why the block of `entry` is not in use, or an empty string.
  absl::string_view WhyUnused(const NomadEntry& entry) const;
  void Treat(const NomadEntry& entry);
  void TreatUnknown(const NomadEntry& entry);
  // Returns the entries that count for a pattern of the table.
  std::vector<Entry> All(absl::string_view pattern) const;
  // Returns the entry that counts for a key, unless its value is "".
  Entry Find(absl::string_view key) const;
  std::string Text(Entry entry);
  bool IsOn(Entry entry);
  int64_t Number(Entry entry, int64_t min, int64_t max, int64_t otherwise);
  // Sets a jacod setting, or adds an item to it, unless jacod.yaml has it.
  void Set(absl::string_view key, const std::string& value, Entry from);
  void Refuse(Entry entry, absl::string_view why);
  void Warn(Entry entry, absl::string_view what);
  std::string Explanation() const;
  absl::Status Result() const;

  // Servers, in nomad_server.cc.

  void SetCommon();
  void SetDirectories();
  void WarnOfNomadState(Entry entry, const std::string& file);
  void SetServer();
  void SetSecret();
  void SetListeners();
  void SetHttpListeners(const std::string& host, uint16_t port, Entry from);
  void SetAdvertised();
  // Evaluates a template. Without a host, its result is `example`.
  std::string Render(Entry entry, const std::string& text,
                     absl::string_view example = "192.0.2.1");
  void AddJoinAddresses(absl::string_view setting,
                        const std::vector<absl::string_view>& keys,
                        uint16_t port);

  // Clients, in nomad_client.cc.

  void SetClient();
  void SetServersOfClient();
  void SetNetworks();
  void SetHostVolumes();
  void SetDrivers();
  // Returns true unless an allowlist or denylist excludes the driver.
  bool AllowsDriver(absl::string_view driver, Entry* list);
  void SetArtifactSize();

  const std::vector<NomadEntry> entries_;
  const std::string paths_;
  const NomadOptions& options_;
  Config& config_;
  const std::set<std::string> given_before_;
  std::vector<HostInterface> interfaces_;
  bool is_server_ = false;
  bool is_client_ = false;
  bool has_https_ = false;
  bool has_vault_ = false;

  std::map<Entry, std::string> treatments_;
  std::set<absl::string_view> warned_notes_;
  std::vector<std::string> settings_;  // As "key: value".
  std::vector<std::string> refusals_;
  absl::Status secret_status_;
};

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_NOMAD_TRANSLATOR_H_
