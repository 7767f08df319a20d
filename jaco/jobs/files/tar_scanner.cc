#include "jaco/jobs/files/tar_scanner.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"

namespace jaco::jobs::files {
namespace {

constexpr size_t kTarModeAt = 100;
constexpr size_t kTarSizeAt = 124;
constexpr size_t kTarChecksumAt = 148;
constexpr size_t kTarTypeAt = 156;
constexpr size_t kTarLinkAt = 157;
constexpr size_t kTarMagicAt = 257;
constexpr size_t kTarVersionAt = 263;
constexpr size_t kTarPrefixAt = 345;
// The flags that say that a GNU sparse map continues in the next block.
constexpr size_t kTarHeaderContinuesAt = 482;
constexpr size_t kTarMapContinuesAt = 504;

absl::string_view UpToNull(absl::string_view field) {
  return field.substr(0, field.find('\0'));
}

// Reads octal digits, or GNU's binary form.
uint64_t TarNumber(absl::string_view field) {
  uint64_t number = 0;
  if (absl::ConsumePrefix(&field, "\x80")) {
    for (const char c : field) number = number << 8 | static_cast<uint8_t>(c);
    return number;
  }
  for (const char c : absl::StripAsciiWhitespace(UpToNull(field)))
    number = number * 8 + (static_cast<uint8_t>(c) & 7U);
  return number;
}

uint64_t TarChecksumOf(absl::string_view header) {
  uint64_t sum = 0;
  for (size_t i = 0; i < header.size(); ++i) {
    sum += static_cast<uint8_t>(
        i >= kTarChecksumAt && i < kTarTypeAt ? ' ' : header[i]);
  }
  return sum;
}

std::string NameInTarHeader(absl::string_view header) {
  // GNU's format has other fields in the place of the prefix.
  const absl::string_view prefix =
      UpToNull(header.substr(kTarMagicAt, 6)) == "ustar"
          ? UpToNull(header.substr(kTarPrefixAt, 155))
          : "";
  return absl::StrCat(prefix, prefix.empty() ? "" : "/",
                      UpToNull(header.substr(0, 100)));
}

// A record's length includes its own digits.
std::string PaxRecord(absl::string_view key, absl::string_view value) {
  const std::string rest = absl::StrCat(" ", key, "=", value, "\n");
  size_t length = rest.size();
  while (length < absl::StrCat(length).size() + rest.size()) ++length;
  return absl::StrCat(length, rest);
}

std::string PaxBlocks(const std::string& records) {
  constexpr size_t kBlock = TarScanner::kBlockBytes;
  std::string blocks(kBlock, '\0');
  const auto put = [&blocks](size_t at, const std::string& text) {
    blocks.replace(at, text.size(), text);
  };
  put(0, "PaxHeader");
  put(kTarSizeAt, absl::StrFormat("%011o", records.size()));
  put(kTarTypeAt, "x");
  put(kTarMagicAt, "ustar");
  put(kTarVersionAt, "00");
  put(kTarChecksumAt, absl::StrFormat("%07o", TarChecksumOf(blocks)));
  blocks += records;
  blocks.resize((blocks.size() + kBlock - 1) / kBlock * kBlock);
  return blocks;
}

}  // namespace

// Tar uses only the last pax header of a member, and the last record of a key.
std::string TarScanner::BlocksToRename(const std::string& name,
                                       const std::string& link) const {
  std::string records = records_ + PaxRecord("path", name);
  if (absl::StrContains(records_, " GNU.sparse.name="))
    records += PaxRecord("GNU.sparse.name", name);
  if (link != link_) records += PaxRecord("linkpath", link);
  return PaxBlocks(records);
}

std::string TarScanner::WithoutSetId(absl::string_view header) {
  std::string result(header);
  const auto put = [&result](size_t at, uint64_t number) {
    result.replace(at, 8, absl::StrFormat("%07o", number) + '\0');
  };
  put(kTarModeAt,
      TarNumber(header.substr(kTarModeAt, 8)) & (S_ISVTX | ACCESSPERMS));
  put(kTarChecksumAt, TarChecksumOf(result));
  return result;
}

absl::Status TarScanner::Scan(absl::string_view blocks, Visitor visit) {
  for (; blocks.size() >= kBlockBytes; blocks.remove_prefix(kBlockBytes)) {
    const absl::string_view block = blocks.substr(0, kBlockBytes);
    if (has_sparse_map_) {
      has_sparse_map_ = block[kTarMapContinuesAt] != 0;
    } else if (bytes_left_ > 0) {
      const size_t size = std::min<uint64_t>(bytes_left_, kBlockBytes);
      if (extension_type_ != 0) extension_.append(block.data(), size);
      bytes_left_ -= size;
    } else if (block.find_first_not_of('\0') != absl::string_view::npos) {
      if (absl::Status read = ReadHeader(block, visit); !read.ok()) return read;
    } else {
      has_ended_ = true;
    }
  }
  return absl::OkStatus();
}

absl::Status TarScanner::ReadHeader(absl::string_view header, Visitor visit) {
  if (TarChecksumOf(header) != TarNumber(header.substr(kTarChecksumAt, 8))) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the input is corrupt, or is not an uncompressed tar "
                     "archive");
  }
  if (extension_type_ == 'L') name_ = std::string(UpToNull(extension_));
  if (extension_type_ == 'K') next_link_ = std::string(UpToNull(extension_));
  if (extension_type_ == 'x' || extension_type_ == 'X') ReadPaxRecords();
  extension_.clear();
  const char type = header[kTarTypeAt];
  bytes_left_ = TarNumber(header.substr(kTarSizeAt, 12));
  extension_type_ = absl::StrContains("KLXgx", type) ? type : '\0';
  if (extension_type_ != 0) {
    if (bytes_left_ <= kExtensionBytesMax) return absl::OkStatus();
    return MakeError(ErrorCode::kValidationFailed,
                     "the archive has a header of more than 1 MiB");
  }
  bytes_left_ = std::exchange(size_, std::nullopt).value_or(bytes_left_);
  if (type == '1' || type == '5') bytes_left_ = 0;
  has_sparse_map_ = type == 'S' && header[kTarHeaderContinuesAt] != 0;
  const std::string name =
      std::exchange(name_, std::nullopt).value_or(NameInTarHeader(header));
  records_ = std::exchange(next_records_, "");
  type_ = type;
  link_ = std::exchange(next_link_, std::nullopt)
              .value_or(std::string(UpToNull(header.substr(kTarLinkAt, 100))));
  return visit(name, type == '5' || type == 'D' || name.ends_with('/'));
}

// Each record is "LENGTH KEY=VALUE\n".
void TarScanner::ReadPaxRecords() {
  next_records_ = extension_;
  absl::string_view rest = extension_;
  bool is_sparse = false;
  size_t length = 0;
  while (absl::SimpleAtoi(rest.substr(0, rest.find(' ')), &length) &&
         length > 0 && length <= rest.size()) {
    absl::string_view record = rest.substr(0, length - 1);
    rest.remove_prefix(length);
    record.remove_prefix(record.find(' ') + 1);
    uint64_t size = 0;
    if (absl::ConsumePrefix(&record, "GNU.sparse.name=")) {
      name_ = std::string(record);
      is_sparse = true;
    } else if (absl::ConsumePrefix(&record, "path=")) {
      if (!is_sparse) name_ = std::string(record);
    } else if (absl::ConsumePrefix(&record, "linkpath=")) {
      next_link_ = std::string(record);
    } else if (absl::ConsumePrefix(&record, "size=") &&
               absl::SimpleAtoi(record, &size)) {
      size_ = size;
    }
  }
}

}  // namespace jaco::jobs::files
