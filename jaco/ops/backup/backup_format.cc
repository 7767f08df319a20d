#include "jaco/ops/backup/backup_format.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kMetaName = "meta.json";
constexpr absl::string_view kStateName = "state.bin";
constexpr absl::string_view kKeyringName = "keyring.bin";

absl::Status Damaged(absl::string_view what) {
  return MakeError(ErrorCode::kDataLoss, absl::StrCat("the archive ", what));
}

}  // namespace

absl::StatusOr<std::string> EncodeBackup(BackupContent content) {
  content.meta.size = content.state.size();
  std::vector<ArchiveMember> members;
  members.push_back(
      {std::string(kMetaName), net::EncodeArchiveMeta(content.meta)});
  if (!content.keys_only) {
    members.push_back({std::string(kStateName), std::move(content.state)});
  }
  if (content.keyring) {
    members.push_back({std::string(kKeyringName), *std::move(content.keyring)});
  }
  return EncodeArchive(members);
}

absl::StatusOr<BackupContent> DecodeBackup(absl::string_view archive) {
  std::string head;
  if (IsPartedArchive(archive)) {
    PartedArchiveReader reader;
    absl::Status status = reader.Add(archive, [&](absl::string_view part) {
      if (reader.parts() == 1) head = std::string(part);
      return absl::OkStatus();
    });
    if (status.ok()) status = reader.Finish();
    if (!status.ok()) return status;
    archive = head;
  }
  auto members = DecodeArchive(archive);
  if (!members.ok()) return members.status();
  BackupContent content;
  bool has_meta = false;
  bool has_state = false;
  for (ArchiveMember& member : *members) {
    if (member.name == kMetaName) {
      auto meta = net::DecodeArchiveMeta(member.bytes);
      if (!meta.ok()) return meta.status();
      content.meta = *std::move(meta);
      has_meta = true;
    } else if (member.name == kStateName) {
      content.state = std::move(member.bytes);
      has_state = true;
    } else if (member.name == kKeyringName) {
      content.keyring = std::move(member.bytes);
    } else {
      return Damaged(absl::StrCat("has an unknown member, ", member.name));
    }
  }
  content.keys_only = has_meta && members->size() == 1;
  if (!has_meta || (!has_state && !content.keys_only))
    return Damaged("lacks meta.json or state.bin");
  if (content.meta.size != content.state.size()) {
    return Damaged("records the wrong size for state.bin");
  }
  return content;
}

}  // namespace jaco::server
