// Input: etcd's configuration file, or one argument or variable per line.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "jaco/cmd/config/etcd_config_file.h"
#include "jaco/cmd/config/etcd_flags.h"
#include "jaco/cmd/config/etcd_translation.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace cmd = jaco::cmd;
  const std::string text(data, data + size);
  const std::vector<std::string> lines =
      absl::StrSplit(text, '\n', absl::SkipEmpty());
  for (const auto& given :
       {cmd::ParseEtcdConfigFile(text), cmd::ParseEtcdFlags(lines, {}),
        cmd::ParseEtcdFlags({}, lines)}) {
    if (!given.ok()) continue;
    const auto flags = cmd::CompleteFlags(*given);
    if (flags.ok()) cmd::SettingsOf(*flags, {"/d", "/s", 1}).IgnoreError();
  }
  return 0;
}
