#include "jaco/cmd/config/etcd_config_file.h"

#include <yaml-cpp/yaml.h>

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

constexpr char kClientSection[] = "client-transport-security";
constexpr char kPeerSection[] = "peer-transport-security";

using Values = std::map<std::string, std::string>;

// Adds the scalar values of `node` to `values`. A key without a value, which is
// common in these files, counts as not set.
void AddValues(const YAML::Node& node, const std::string& prefix,
               Values* values) {
  for (const auto& entry : node) {
    if (!entry.second.IsScalar() || entry.second.Scalar().empty()) continue;
    values->emplace(prefix + entry.first.Scalar(), entry.second.Scalar());
  }
}

absl::Status Refuse(absl::string_view why) {
  return MakeError(ErrorCode::kParseFailed,
                   absl::StrCat("--config-file: ", why));
}

}  // namespace

absl::StatusOr<EtcdFlags> ParseEtcdConfigFile(absl::string_view yaml) {
  Values values;
  try {
    const YAML::Node root = YAML::Load(std::string(yaml));
    if (!root.IsMap()) return Refuse("the file must contain key: value lines");
    AddValues(root, "", &values);
    AddValues(root[kClientSection], "", &values);
    AddValues(root[kPeerSection], "peer-", &values);
  } catch (const YAML::Exception& error) {
    return Refuse(error.what());
  }
  return CompleteFlags(std::move(values));
}

}  // namespace jaco::cmd
