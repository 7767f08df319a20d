#include "jaco/server/crypto/parted_archive.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kPartedMagic = "JACOARCH";
constexpr uint32_t kPartedVersion = 1;
// Used only if the first part is too large for version 1.
constexpr uint32_t kLongPartVersion = 2;
constexpr size_t kPartedHeadBytes = kPartedMagicBytes + sizeof(uint32_t);
constexpr size_t kDigestBytes = 32;
// `etcdctl snapshot save` appends zeros up to a whole block, and another
// digest.
constexpr size_t kTarBlockBytes = 512;
constexpr size_t kTailBytesMax = kTarBlockBytes - 1 + kDigestBytes;

absl::Status CorruptParts(absl::string_view what) {
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("the archive is corrupt: ", what));
}

}  // namespace

bool IsPartedArchive(absl::string_view begin) {
  return absl::StartsWith(begin, kPartedMagic);
}

std::string PartedArchiveWriter::Vouched(std::string bytes) {
  digest_.Add(bytes);
  return bytes;
}

std::string PartedArchiveWriter::Add(absl::string_view part) {
  JACO_CHECK(!part.empty() && (!begun_ || part.size() <= kArchivePartBytesMax));
  const bool is_long = part.size() > kArchiveBytesMax;
  std::string bytes;
  if (!std::exchange(begun_, true)) {
    absl::StrAppend(&bytes, kPartedMagic);
    AppendLittleEndian(is_long ? kLongPartVersion : kPartedVersion, &bytes);
  }
  if (is_long) {
    AppendLittleEndian(uint64_t{part.size()}, &bytes);
    absl::StrAppend(&bytes, part);
  } else {
    AppendSized(part, &bytes);
  }
  return Vouched(std::move(bytes));
}

std::string PartedArchiveWriter::Finish() {
  JACO_CHECK(begun_);
  std::string end = Vouched(std::string(sizeof(uint32_t), '\0'));
  return end + digest_.Finish();
}

size_t PartedArchiveReader::Wanted() const {
  switch (at_) {
    case At::kMagic:
      return kPartedHeadBytes;
    case At::kSize:
      return has_long_size_ ? sizeof(uint64_t) : sizeof(uint32_t);
    case At::kPart:
      return part_bytes_;
    case At::kDigest:
      return kDigestBytes;
    case At::kTail:
      break;
  }
  return kTailBytesMax + 1;
}

absl::Status PartedArchiveReader::Add(absl::string_view bytes, Take take) {
  while (!bytes.empty()) {
    const absl::string_view next = bytes.substr(0, Wanted() - pending_.size());
    absl::StrAppend(&pending_, next);
    bytes.remove_prefix(next.size());
    if (pending_.size() < Wanted()) break;
    absl::Status status = OnWhole(take);
    if (!status.ok()) return status;
    pending_.clear();
  }
  return absl::OkStatus();
}

absl::Status PartedArchiveReader::OnWhole(Take take) {
  bytes_ += pending_.size();
  if (at_ == At::kTail) return CorruptParts("it has trailing bytes");
  if (at_ == At::kDigest) {
    at_ = At::kTail;
    return digest_.Finish() == pending_
               ? absl::OkStatus()
               : CorruptParts("its checksum does not match");
  }
  digest_.Add(pending_);
  if (at_ == At::kMagic) return OnMagic();
  if (at_ == At::kSize) return OnSize();
  at_ = At::kSize;
  ++parts_;
  return take(pending_);
}

absl::Status PartedArchiveReader::OnMagic() {
  if (!IsPartedArchive(pending_))
    return CorruptParts("it has an invalid header");
  const auto version =
      LoadLittleEndian<uint32_t>(pending_.data() + kPartedMagicBytes);
  at_ = At::kSize;
  has_long_size_ = version == kLongPartVersion;
  if (version == kPartedVersion || has_long_size_) return absl::OkStatus();
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("the archive has format version ", version,
                   "; this build knows versions up to ", kLongPartVersion));
}

absl::Status PartedArchiveReader::OnSize() {
  if (std::exchange(has_long_size_, false)) {
    part_bytes_ = LoadLittleEndian<uint64_t>(pending_.data());
    at_ = At::kPart;
    return part_bytes_ > kArchiveBytesMax
               ? absl::OkStatus()
               : CorruptParts("a part has an invalid size");
  }
  part_bytes_ = LoadLittleEndian<uint32_t>(pending_.data());
  if (part_bytes_ == 0 && parts_ == 0) return CorruptParts("it is empty");
  const size_t bytes_max =
      parts_ == 0 ? kArchiveBytesMax : kArchivePartBytesMax;
  if (part_bytes_ > bytes_max)
    return CorruptParts("a part has an invalid size");
  at_ = part_bytes_ == 0 ? At::kDigest : At::kPart;
  return absl::OkStatus();
}

absl::Status PartedArchiveReader::CheckTail() const {
  if (pending_.empty()) return absl::OkStatus();
  const size_t zeros =
      (kTarBlockBytes - bytes_ % kTarBlockBytes) % kTarBlockBytes;
  const bool fits =
      pending_.size() == zeros + kDigestBytes &&
      std::all_of(pending_.begin(),
                  pending_.begin() + static_cast<std::ptrdiff_t>(zeros),
                  [](char c) { return c == '\0'; });
  return fits ? absl::OkStatus() : CorruptParts("it has trailing bytes");
}

absl::Status PartedArchiveReader::Finish() const {
  return at_ == At::kTail ? CheckTail() : CorruptParts("it is truncated");
}

}  // namespace jaco::server
