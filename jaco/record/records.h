// A recording is a row of records.

#ifndef JACO_RECORD_RECORDS_H_
#define JACO_RECORD_RECORDS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::record {

struct Record {
  enum class Tag : uint8_t {
    kFile,    // a piece of the data directory as the server found it
    kInput,   // the outside calls the server
    kAnswer,  // the outside answers the server
    kEnd,     // the recording ends early; the bytes say why
  };

  Tag tag = Tag::kEnd;
  std::string bytes;
};

// The content of a kFile. A directory comes before what is in it.
struct FilePiece {
  std::string path;  // from the root
  bool is_directory = false;
  uint64_t size = 0;  // of the whole file, which is zeros where no piece is
  uint64_t offset = 0;
  std::string bytes = {};
};

// Neither method fails: a sink that cannot go on takes nothing any more.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual void Add(Record::Tag tag, absl::string_view bytes) = 0;
  // All that was added outlives the process, though not the machine.
  virtual void Flush() = 0;
};

class Source {
 public:
  virtual ~Source() = default;
  // The next record, which lives until Pop; null at the end.
  virtual const Record* Peek() = 0;
  virtual void Pop() = 0;
};

}  // namespace jaco::record

#endif  // JACO_RECORD_RECORDS_H_
