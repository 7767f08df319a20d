#include "jaco/storage/rocksdb_status.h"

#include <rocksdb/io_status.h>
#include <rocksdb/status.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/storage/damage.h"

namespace jaco::storage {
namespace {

// Delimits an embedded code. This character occurs in no path or message.
constexpr char kMark = '\x1f';

// Removes the first embedded code from `message` and returns it. The code can
// be anywhere, because RocksDB may wrap a message in a longer one.
std::optional<absl::StatusCode> TakeCode(std::string* message) {
  const size_t begin = message->find(kMark);
  if (begin == std::string::npos) return std::nullopt;
  const size_t end = message->find(kMark, begin + 1);
  if (end == std::string::npos) return std::nullopt;
  int code = 0;
  const auto digits =
      absl::string_view(*message).substr(begin + 1, end - begin - 1);
  if (!absl::SimpleAtoi(digits, &code)) return std::nullopt;
  message->erase(begin, end + 1 - begin);
  return static_cast<absl::StatusCode>(code);
}

}  // namespace

// Every error except "not found" becomes a plain IOError, which RocksDB treats
// as permanent. For NoSpace or a retryable error, RocksDB would start a
// recovery thread.
rocksdb::IOStatus ToRocksDb(const absl::Status& status) {
  if (status.ok()) return rocksdb::IOStatus::OK();
  if (absl::IsNotFound(status)) {
    return rocksdb::IOStatus::PathNotFound(std::string(status.message()));
  }
  const std::string code =
      absl::StrCat(absl::string_view(&kMark, 1), status.raw_code(),
                   absl::string_view(&kMark, 1));
  return rocksdb::IOStatus::IOError(absl::StrCat(code, status.message()));
}

absl::Status FromRocksDb(const rocksdb::Status& status,
                         absl::string_view store) {
  if (status.ok()) return absl::OkStatus();
  std::string text = status.ToString();
  const std::optional<absl::StatusCode> code = TakeCode(&text);
  const std::string message = absl::StrCat(store, ": ", text);
  // Check the embedded code first: RocksDB also reports corruption when it
  // fails to get the size of a file.
  if (code.has_value()) return absl::Status(*code, message);
  if (status.IsCorruption() || status.IsPathNotFound()) {
    return DamageError(message);
  }
  return absl::InternalError(message);
}

}  // namespace jaco::storage
