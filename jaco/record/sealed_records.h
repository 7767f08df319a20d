// The file of a recording; docs/formats.md has its layout.

#ifndef JACO_RECORD_SEALED_RECORDS_H_
#define JACO_RECORD_SEALED_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <istream>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/record/records.h"
#include "jaco/server/security/keyring.h"

namespace jaco::record {

// The part of a file that anybody can read.
struct Preface {
  std::string version;   // of the program that wrote it
  std::string key_path;  // where its key was then
};
// data_loss for what is no recording.
absl::StatusOr<Preface> ReadPreface(std::istream& in);

// Turns records into the bytes of a file.
class Sealer {
 public:
  Sealer(const Preface& preface, const server::Keyring& key);
  ~Sealer();

  void Add(Record::Tag tag, absl::string_view bytes);
  // The size of what was added since the last Take.
  size_t waiting() const { return plain_.size(); }
  // The next bytes of the file.
  std::string Take();

 private:
  struct State;
  std::unique_ptr<State> state_;
  std::string start_;  // of the file, until it is taken
  std::string plain_;
};

// Reads the records behind a preface. A file may end anywhere: its writer may
// have been killed.
class Opener final : public Source {
 public:
  // `in` is borrowed.
  Opener(std::istream* in, const server::Keyring& key);
  ~Opener() override;

  const Record* Peek() override;
  void Pop() override { records_.pop_front(); }

  // data_loss when the records ended because the key is another, or the file is
  // damaged.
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

#endif  // JACO_RECORD_SEALED_RECORDS_H_
