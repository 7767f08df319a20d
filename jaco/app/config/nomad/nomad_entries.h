// Reads Nomad's agent files into a flat list of keys, and merges the files by
// Nomad's rules.

#ifndef JACO_APP_CONFIG_NOMAD_NOMAD_ENTRIES_H_
#define JACO_APP_CONFIG_NOMAD_NOMAD_ENTRIES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/app/config/nomad/nomad_key_table.h"

namespace jaco::cmd {

struct ConfigFile {
  std::string path;
  std::string bytes;
};

struct NomadEntry {
  enum Shape { kValue, kList, kEmptyBlock };

  // Returns a text such as "server.hcl:3: server.enabled".
  std::string Source() const;

  std::string path;
  int line = 0;
  std::string key;  // With its blocks, as in "client.meta.rack".
  Shape shape = kValue;
  std::vector<std::string> values;
  FoundNomadKey found;
  bool overridden = false;  // Whether another entry takes precedence.
};

// Returns true if `bytes`, which are not valid settings of jacod, seem to be
// meant as a Nomad agent file.
bool LooksLikeNomadFile(absl::string_view bytes);

// Returns the entries of HCL and JSON files, in order. Fails with parse_failed
// or too_large.
absl::StatusOr<std::vector<NomadEntry>> ReadNomadEntries(
    absl::Span<const ConfigFile> files);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_NOMAD_ENTRIES_H_
