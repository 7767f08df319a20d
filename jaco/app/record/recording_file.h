// The contents of a recording: a copy of the data directory, then the inputs.

#ifndef JACO_APP_RECORD_RECORDING_FILE_H_
#define JACO_APP_RECORD_RECORDING_FILE_H_

#include <cstdint>
#include <istream>
#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/app/record/records.h"
#include "jaco/app/record/sealed_records.h"
#include "jaco/env/file_system.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::record {

struct RecordingKey {
  server::Keyring ring;
  std::string path;
};

// Writes one recording. It ends early if it reaches its size limit or cannot be
// written, and then discards all further records.
class RecordingWriter : public Sink {
 public:
  // `out` must be valid whenever a method is called.
  RecordingWriter(std::ostream* out, uint64_t bytes_max,
                  const RecordingKey& key);

  // These add the data directory, and must precede all other records.
  void AddDirectory(const std::string& path);
  void AddFile(const std::string& path, uint64_t size, std::istream& in);

  void Add(Record::Tag tag, absl::string_view bytes) final;
  void Flush() final;

  bool ended() const { return ended_; }

 private:
  // Called when the recording has ended early.
  virtual void OnEnd(const std::string& /*why*/) {}

  void Write();
  void End(const std::string& why);

  std::ostream* const out_;
  const uint64_t bytes_max_;
  RecordWriter sealer_;
  uint64_t written_ = 0;
  bool ended_ = false;
};

// Recreates the data directory in `files`, and leaves `records` at the first
// input. Returns not_found or data_loss if there is no input.
absl::Status RestoreFiles(RecordReader& records, env::FileSystem& files);

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDING_FILE_H_
