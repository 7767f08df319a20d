#include "jaco/ops/backup/backup_format.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kMetaName = "meta.json";
constexpr absl::string_view kStateName = "state.bin";
constexpr absl::string_view kKeyringName = "keyring.bin";
constexpr absl::string_view kStateDigestName = "state.sha256";
constexpr absl::string_view kLargeMagic = "JACOBULK";

absl::Status Damaged(absl::string_view what) {
  return MakeError(ErrorCode::kDataLoss, absl::StrCat("the archive ", what));
}

}  // namespace

bool IsLargeArchive(absl::string_view begin) {
  return absl::StartsWith(begin, kLargeMagic);
}

absl::StatusOr<std::string> EncodeBackup(BackupContent content,
                                         size_t packed_bytes_max) {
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
  if (content.meta.size <= packed_bytes_max) {
    auto packed = EncodeArchive(members);
    if (packed.ok()) return packed;
  }
  // The state is not compressed, so a small file cannot exhaust a reader's
  // memory.
  JACO_CHECK(!content.keys_only);
  const std::string state = std::move(members[1].bytes);
  members[1] = {std::string(kStateDigestName), Sha256Of(state)};
  const auto packed = EncodeArchive(members);
  if (!packed.ok()) return packed;
  std::string archive(kLargeMagic);
  AppendSized(*packed, &archive);
  archive += state;
  return archive;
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
  std::optional<absl::string_view> large_state;
  if (IsLargeArchive(archive)) {
    ByteReader reader(archive.substr(kLargeMagic.size()));
    archive = reader.ReadSized();
    large_state = reader.ReadBytes(reader.remaining());
    if (!reader.ok()) return Damaged("is truncated");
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
    } else if (member.name == kStateDigestName && large_state.has_value()) {
      if (member.bytes != Sha256Of(*large_state)) {
        return Damaged(
            "is corrupt or truncated: the state does not match its checksum");
      }
      content.state = std::string(*large_state);
      has_state = true;
    } else if (member.name == kStateName && !large_state.has_value()) {
      content.state = std::move(member.bytes);
      has_state = true;
    } else if (member.name == kKeyringName) {
      content.keyring = std::move(member.bytes);
    } else {
      return Damaged(absl::StrCat("has an unknown member, ", member.name));
    }
  }
  content.keys_only =
      has_meta && members->size() == 1 && !large_state.has_value();
  if (!has_meta || (!has_state && !content.keys_only))
    return Damaged("lacks meta.json or state.bin");
  if (content.meta.size != content.state.size()) {
    return Damaged("records the wrong size for state.bin");
  }
  return content;
}

}  // namespace jaco::server
