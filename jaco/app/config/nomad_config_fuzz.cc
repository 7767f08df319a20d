// Input: Nomad's agent files, separated by zero bytes.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/config_conflicts.h"
#include "jaco/app/config/nomad/address_template.h"
#include "jaco/app/config/nomad/nomad_config.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace cmd = jaco::cmd;
  const std::string text(data, data + size);
  std::vector<cmd::ConfigFile> files;
  for (const absl::string_view bytes : absl::StrSplit(text, '\0'))
    files.push_back({absl::StrCat(files.size()), std::string(bytes)});
  cmd::LooksLikeNomadFile(text);
  cmd::Config config;
  std::string explanation;
  if (cmd::ApplyNomadFiles(files, {.explanation = &explanation}, &config).ok())
    cmd::CheckSettingConflicts(&config).IgnoreError();
  cmd::RenderAddressTemplate(text, {{"lo", "127.0.0.1", 8},
                                    {"eth0", "10.0.0.5", 24, true},
                                    {"eth0", "fd00::5", 64, true}})
      .IgnoreError();
  return 0;
}
