// The directory of `jacod --record`: a file for each start.

#ifndef JACO_RECORD_RECORDER_H_
#define JACO_RECORD_RECORDER_H_

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/base/logger.h"
#include "jaco/record/sealed_records.h"
#include "jaco/server/security/keyring.h"

namespace jaco::record {

// The name of the key in a data directory.
inline constexpr char kKeyFile[] = "record.key";

struct RecordingKey {
  server::Keyring ring;
  std::string path;
};

// The recordings in a directory, the oldest first.
std::vector<std::filesystem::path> RecordingsIn(const std::string& directory);

// A recording that reaches its limit, or cannot be written, ends with a line in
// the log, and the server goes on.
class Recorder final : public Sink {
 public:
  struct Options {
    std::string directory;
    // The limit of all recordings. One has half of it at most, so that the
    // start after a crash does not push the crash out.
    uint64_t bytes_max = 0;
    std::string data_dir;  // which nobody writes to while it is copied
  };

  // Begins a file with a copy of the data directory. `logger` is borrowed.
  // permission_denied when no file can be made.
  static absl::StatusOr<std::unique_ptr<Recorder>> Open(const Options& options,
                                                        const RecordingKey& key,
                                                        Logger* logger);

  void Add(Record::Tag tag, absl::string_view bytes) override;
  void Flush() override;

 private:
  Recorder(const Options& options, const RecordingKey& key, Logger* logger);

  void Copy(const std::filesystem::path& path);
  void CopyFile(const std::filesystem::path& path);
  void Write();
  void End(const std::string& why);

  const Options options_;
  Logger* const logger_;
  Sealer sealer_;
  std::filesystem::path path_;
  std::ofstream file_;  // closed when the recording has ended
  uint64_t written_ = 0;
};

}  // namespace jaco::record

#endif  // JACO_RECORD_RECORDER_H_
