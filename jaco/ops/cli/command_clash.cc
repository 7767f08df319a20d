#include "jaco/ops/cli/command_clash.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_text.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

// Iterates over the keys of one cluster.
class KeyNames {
 public:
  KeyNames(KvClient* client, RangeRequest request)
      : reader_(client, std::move(request)) {}

  // Advances to the next key, or to the first key on the first call. Returns
  // false at the end.
  absl::StatusOr<bool> Next() {
    ++place_;
    while (place_ >= page_.kvs_size()) {
      if (reader_.done()) return false;
      auto page = reader_.Next();
      if (!page.ok()) return page.status();
      page_ = *std::move(page);
      place_ = 0;
    }
    return true;
  }
  const std::string& key() const { return page_.kvs(place_).key(); }

 private:
  RangeReader reader_;
  RangeResponse page_;
  int place_ = -1;
};

absl::StatusOr<bool> HasAny(KvClient* client, RangeRequest request) {
  request.set_count_only(true);
  const auto answer = client->Ask<RangeResponse>("/kv/range", request);
  if (!answer.ok()) return answer.status();
  return answer->count() > 0;
}

}  // namespace

absl::StatusOr<KeyOverlap> FindOverlap(KvClient* from, KvClient* to,
                                       const std::string& prefix) {
  RangeRequest request;
  absl::Status range =
      SetRange(KeyRange{.key = prefix, .prefix = true}, &request);
  if (!range.ok()) return range;
  for (KvClient* const client : {from, to}) {
    const auto any = HasAny(client, request);
    if (!any.ok()) return any.status();
    if (!*any) return KeyOverlap();
  }
  request.set_keys_only(true);
  KeyNames ours(from, request), theirs(to, request);
  KeyOverlap clash;
  auto has_ours = ours.Next(), has_theirs = theirs.Next();
  while (has_ours.ok() && has_theirs.ok() && *has_ours && *has_theirs) {
    const int order = ours.key().compare(theirs.key());
    if (order == 0 && clash.keys++ == 0) clash.first = ours.key();
    if (order <= 0) has_ours = ours.Next();
    if (order >= 0) has_theirs = theirs.Next();
  }
  if (!has_ours.ok()) return has_ours.status();
  if (!has_theirs.ok()) return has_theirs.status();
  return clash;
}

absl::Status RefuseOverlap(const KeyOverlap& overlap) {
  if (overlap.keys == 0) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(overlap.keys,
                   overlap.keys == 1 ? " of the keys is" : " of the keys are",
                   " there already, the first is ", ShowBytes(overlap.first),
                   "; --force replaces them"));
}

}  // namespace jaco::cmd
