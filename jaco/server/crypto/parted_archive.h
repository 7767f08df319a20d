// A streaming archive of any size, written and read one part at a time. The
// first part holds the cluster state; the others are chunks of the key
// store's rows. docs/internals/formats.md describes the format.

#ifndef JACO_SERVER_CRYPTO_PARTED_ARCHIVE_H_
#define JACO_SERVER_CRYPTO_PARTED_ARCHIVE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::server {

// Maximum size of every part except the first, which has no limit.
inline constexpr size_t kArchivePartBytesMax = size_t{64} << 20;

// The number of leading bytes that IsPartedArchive needs.
inline constexpr size_t kPartedMagicBytes = 8;
bool IsPartedArchive(absl::string_view begin);

class PartedArchiveWriter {
 public:
  // Returns the encoding of `part`, which must not be empty.
  std::string Add(absl::string_view part);
  // Returns the trailer of the archive.
  std::string Finish();

 private:
  std::string Vouched(std::string bytes);

  bool begun_ = false;
  Sha256 digest_;
};

class PartedArchiveReader {
 public:
  // Receives each complete part. Returning an error stops the reader.
  using Take = absl::FunctionRef<absl::Status(absl::string_view part)>;

  // Consumes the next bytes, which may be split at any point. Returns data_loss
  // for corrupt input and validation_failed for an unsupported version. Parts
  // are passed to `take` before the final checksum has been verified.
  absl::Status Add(absl::string_view bytes, Take take);
  // Signals the end of the input. Returns data_loss unless the input was a
  // complete archive.
  absl::Status Finish() const;
  // Returns the number of parts passed to `take` so far.
  uint64_t parts() const { return parts_; }

 private:
  enum class At : uint8_t { kMagic, kSize, kPart, kDigest, kTail };

  size_t Wanted() const;
  absl::Status OnWhole(Take take);
  absl::Status OnMagic();
  absl::Status OnSize();
  absl::Status CheckTail() const;

  At at_ = At::kMagic;
  bool has_long_size_ = false;  // Whether the next size field has 64 bits.
  uint64_t part_bytes_ = 0;
  std::string pending_;
  uint64_t parts_ = 0;
  uint64_t bytes_ = 0;  // bytes up to and including the digest
  Sha256 digest_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_CRYPTO_PARTED_ARCHIVE_H_
