// A recording is a sequence of records.

#ifndef JACO_APP_RECORD_RECORDS_H_
#define JACO_APP_RECORD_RECORDS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::record {

struct Record {
  enum class Tag : uint8_t {
    kFile,    // part of the data directory at startup
    kInput,   // the environment calls the server
    kAnswer,  // the environment returns a result to the server
    kEnd,     // the recording stopped early; `bytes` has the reason
  };

  Tag tag = Tag::kEnd;
  std::string bytes;
};

// The contents of a kFile record. A directory precedes its contents.
struct FilePiece {
  std::string path;  // relative to the root
  bool is_directory = false;
  // The size of the whole file. Ranges that no record covers are zeros.
  uint64_t size = 0;
  uint64_t offset = 0;
  std::string bytes = {};
};

// Receives records. Neither method fails; a sink that cannot continue discards
// all further records.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual void Add(Record::Tag tag, absl::string_view bytes) = 0;
  // Makes the added records survive a crash of the process, but not of the
  // machine.
  virtual void Flush() = 0;
};

class Source {
 public:
  virtual ~Source() = default;
  // Returns the next record, which is valid until `Pop`, or null at the end.
  virtual const Record* Peek() = 0;
  virtual void Pop() = 0;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDS_H_
