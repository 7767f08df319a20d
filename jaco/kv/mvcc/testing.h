// An in-memory key store for tests, with requests and responses in text format.

#ifndef JACO_KV_MVCC_TESTING_H_
#define JACO_KV_MVCC_TESTING_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv::testing {

class TestKvStore {
 public:
  // `rows_max` is the row limit for each step of a command or a read.
  explicit TestKvStore(int64_t rows_max = 1000);

  MemoryStore& rows() { return rows_; }
  Machine& machine() { return *machine_; }
  // Returns the events so far, one element per revision.
  const std::vector<SharedEvents>& events() const { return events_; }

  // Applies `command` as the next log entry, in term 1.
  ApplyResult Apply(Command command);
  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      etcdserverpb::RangeRequest request, int64_t chunk_bytes = 0);

  // Executes `request`, which is the text format of a `Command`, a `range
  // {...}` or a `read {...}` (a read-only transaction). Returns the response
  // formatted by `Line`, or `error CODE TEXT`.
  std::string Do(const std::string& request);

  // Reopens the state machine on the existing store, as after a restart.
  void Reopen();

 private:
  std::string DoRead(const std::string& request);

  const int64_t rows_max_;
  MemoryStore rows_;
  std::unique_ptr<Machine> machine_;
  std::vector<SharedEvents> events_;
};

// Formats an error as `TestKvStore::Do` does.
std::string ErrorLine(const absl::Status& status);

// Returns `message` in text format on one line, with single quotes in place of
// double quotes.
std::string Line(const google::protobuf::Message& message);

// Formats the changes of one revision, for example `2: k=v, -gone`.
std::string Line(const Events& events);

}  // namespace jaco::kv::testing

#endif  // JACO_KV_MVCC_TESTING_H_
