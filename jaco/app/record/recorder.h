// Writes the recordings of `jacod --record`: one file for each start of the
// server.

#ifndef JACO_APP_RECORD_RECORDER_H_
#define JACO_APP_RECORD_RECORDER_H_

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/app/record/recording_file.h"
#include "jaco/base/logger.h"

namespace jaco::record {

// The name of the key file in a data directory.
inline constexpr char kKeyFile[] = "record.key";

// Returns the recordings in `directory`, oldest first.
std::vector<std::filesystem::path> RecordingsIn(const std::string& directory);

// Writes one recording. If it reaches its size limit or cannot be written, the
// recording stops with a log message and the server keeps running.
class Recorder final : public RecordingWriter {
 public:
  struct Options {
    std::string directory;
    // The total size limit of all recordings. One recording uses at most half,
    // so that the restart after a crash does not evict the recording of the
    // crash.
    uint64_t bytes_max = 0;
    std::string data_dir;  // must not be modified while it is copied
  };

  // Starts a recording with a copy of the data directory. `logger` must outlive
  // the recorder. Returns permission_denied if the file cannot be created.
  static absl::StatusOr<std::unique_ptr<Recorder>> Open(const Options& options,
                                                        const RecordingKey& key,
                                                        Logger* logger);

 private:
  Recorder(std::unique_ptr<std::ofstream> file, const Options& options,
           const RecordingKey& key, Logger* logger);

  void Copy(const std::filesystem::path& path);
  void OnEnd(const std::string& why) override;

  Logger* const logger_;
  const std::unique_ptr<std::ofstream> file_;
  std::filesystem::path path_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDER_H_
