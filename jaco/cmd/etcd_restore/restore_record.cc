#include "jaco/cmd/etcd_restore/restore_record.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

constexpr char kRecordName[] = "etcd_restore";

}  // namespace

absl::Status StoreEtcdRestore(env::FileSystem& fs, const std::string& data_dir,
                              const server::EtcdRestoreOptions& options) {
  return storage::ReplaceFile(
      fs, data_dir, kRecordName,
      absl::StrCat(absl::Base64Escape(options.hash),
                   options.keep_revision ? " keep " : " jump ", options.path));
}

absl::StatusOr<server::EtcdRestoreOptions> LoadEtcdRestore(
    env::FileSystem& fs, const std::string& data_dir) {
  const std::string path = absl::StrCat(data_dir, "/", kRecordName);
  const auto text = storage::ReadWholeFile(fs, path);
  if (!text.ok()) return text.status();
  server::EtcdRestoreOptions options;
  if (!text->has_value()) return options;
  const std::vector<std::string> fields =
      absl::StrSplit(**text, absl::MaxSplits(' ', 2));
  if (fields.size() != 3 || !absl::Base64Unescape(fields[0], &options.hash)) {
    return MakeError(ErrorCode::kDataLoss, path + " is corrupt");
  }
  options.keep_revision = fields[1] == "keep";
  options.path = fields[2];
  return options;
}

}  // namespace jaco::cmd
