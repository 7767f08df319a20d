// The encrypted file format of a recording. docs/internals/formats.md describes
// the layout.

#ifndef JACO_APP_RECORD_SEALED_RECORDS_H_
#define JACO_APP_RECORD_SEALED_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <istream>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/app/record/records.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::record {

// The unencrypted header of a file.
struct RecordingHeader {
  std::string version;   // version of the program that wrote the file
  std::string key_path;  // path of the key when the file was written
};
// Reads the header. Returns data_loss if the file is not a recording.
absl::StatusOr<RecordingHeader> ReadPreface(std::istream& in);

// Encrypts records into the bytes of a file.
class RecordWriter {
 public:
  RecordWriter(const RecordingHeader& preface, const server::Keyring& key);
  ~RecordWriter();

  void Add(Record::Tag tag, absl::string_view bytes);
  // Returns the number of bytes added since the last `Take`.
  size_t waiting() const { return plain_.size(); }
  // Returns the next bytes of the file.
  std::string Take();

 private:
  struct State;
  std::unique_ptr<State> state_;
  std::string start_;  // file header, until it is taken
  std::string plain_;
};

// Decrypts the records after the header. A file may be truncated anywhere,
// because its writer may have been killed.
class RecordReader final : public Source {
 public:
  // `in` must outlive this object.
  RecordReader(std::istream* in, const server::Keyring& key);
  ~RecordReader() override;

  const Record* Peek() override;
  void Pop() override { records_.pop_front(); }

  // Returns data_loss if reading stopped because the key is wrong or the file
  // is corrupt.
  const absl::Status& status() const { return status_; }

 private:
  struct State;
  bool ReadChunk();
  bool Fail(absl::string_view why);

  std::istream* const in_;
  std::unique_ptr<State> state_;
  uint64_t chunks_ = 0;
  std::deque<Record> records_;
  absl::Status status_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_SEALED_RECORDS_H_
