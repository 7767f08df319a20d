#include "jaco/cluster/membership/own_zone.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kRackIdFile = "rack_id";

}  // namespace

absl::Status ValidateZone(absl::string_view zone) {
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
  };
  if (!zone.empty() && zone.size() <= fsm::kNameBytesMax &&
      std::ranges::all_of(zone, is_allowed)) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("a zone must have 1 to ", fsm::kNameBytesMax,
                                " letters, digits, dashes, dots and "
                                "underscores"));
}

absl::StatusOr<std::string> LoadRackId(env::FileSystem& files,
                                       const std::string& data_dir) {
  const std::string path = absl::StrCat(data_dir, "/", kRackIdFile);
  const auto text = storage::ReadWholeFile(files, path);
  if (!text.ok()) return text.status();
  if (!text->has_value()) return std::string();
  std::string zone(absl::StripAsciiWhitespace(text->value_or("")));
  const absl::Status valid = ValidateZone(zone);
  if (valid.ok()) return zone;
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat(path, " is corrupt: ", valid.message(),
                                "; delete the file and set redundancy_zone"));
}

OwnZone::OwnZone(NodeHandle* node)
    : node_(node),
      name_(absl::AsciiStrToLower(node->options().zone.empty()
                                      ? node->options().bootstrap.rack_id
                                      : node->options().zone)) {}

absl::Status OwnZone::CheckRackId(absl::string_view rack_id) const {
  const std::string& setting = node_->options().zone;
  if (setting.empty() || absl::EqualsIgnoreCase(setting, rack_id)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kConfigMismatch,
      "node.identity.rack_id: this server's redundancy_zone is " + setting);
}

void OwnZone::SetRackId(absl::string_view rack_id,
                        absl::AnyInvocable<void(absl::Status)> done) {
  const std::string zone = absl::AsciiStrToLower(rack_id);
  node_->env().disk->Submit(
      env::Lane::kLog,
      [zone, path = node_->options().data_dir](env::FileSystem& files) {
        return storage::ReplaceFile(files, path, kRackIdFile, zone + "\n");
      },
      [this, zone, done = std::move(done)](const absl::Status& stored) mutable {
        if (stored.ok()) name_ = zone;
        done(stored);
      });
}

}  // namespace jaco::server
