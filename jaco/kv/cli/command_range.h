// Key ranges on the command line, and paginated reads of a range.

#ifndef JACO_KV_CLI_COMMAND_RANGE_H_
#define JACO_KV_CLI_COMMAND_RANGE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cli/command_line.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {

// The keys that a command applies to.
struct KeyRange {
  std::string key;
  // The exclusive end of the range. If empty, --prefix and --from-key determine
  // the range.
  std::string end;
  bool prefix = false;
  bool from_key = false;

  bool IsOneKey() const { return end.empty() && !prefix && !from_key; }
};

// Adds the arguments KEY and END and the flags --prefix and --from-key.
void AddRangeOptions(Command& command, KeyRange* range);

// A range in the form of etcd's API. A range_end of one zero byte means no
// upper bound; an empty one selects only `key`. EndsOf returns
// validation_failed for an invalid range.
struct RangeEnds {
  std::string key;
  std::string range_end;
};
absl::StatusOr<RangeEnds> EndsOf(const KeyRange& range);

template <typename Request>
absl::Status SetRange(const KeyRange& range, Request* request) {
  const absl::StatusOr<RangeEnds> ends = EndsOf(range);
  if (!ends.ok()) return ends.status();
  request->set_key(ends->key);
  request->set_range_end(ends->range_end);
  return absl::OkStatus();
}

// Reads a range page by page in key order, with all pages at the same revision.
class RangeReader {
 public:
  // `client` must outlive the reader. The limit in `request` applies to all
  // pages together.
  RangeReader(KvClient* client, etcdserverpb::RangeRequest request);

  // Returns the next page. Its `count` field is the number of keys in the whole
  // range, not in this page. After an error, calling it again retries the same
  // page. A page may be empty.
  absl::StatusOr<etcdserverpb::RangeResponse> Next();
  bool done() const { return done_; }
  // Returns the revision being read. Before the first page it is 0, unless the
  // request specifies one.
  int64_t revision() const { return request_.revision(); }

 private:
  // The target size of a page.
  static constexpr int64_t kPageBytes = 2 << 20;
  static constexpr int64_t kPageKeysMax = 5'000;

  // The limit for a page that begins among the chunks of uploads.
  static constexpr int64_t kPageChunksMax = 16;

  etcdserverpb::RangeRequest NextRequest() const;
  void OnPage(const etcdserverpb::RangeResponse& page);

  KvClient* const client_;
  etcdserverpb::RangeRequest request_;
  int64_t left_;            // remaining limit; 0 means unlimited
  int64_t count_ = -1;      // the count from the first page
  int64_t page_keys_ = 50;  // number of keys to request next
  bool done_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_RANGE_H_
