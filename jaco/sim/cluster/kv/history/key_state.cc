#include "jaco/sim/cluster/kv/history/key_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::RequestOp;

template <typename T>
bool Compares(const T& have, Compare::CompareResult how, const T& want) {
  switch (how) {
    case Compare::EQUAL:
      return have == want;
    case Compare::NOT_EQUAL:
      return have != want;
    case Compare::GREATER:
      return have > want;
    default:
      return have < want;
  }
}

}  // namespace

bool SameChanges(const KeyChanges& a, const KeyChanges& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const auto& one, const auto& other) {
                      return one.first == other.first &&
                             one.second.SerializeAsString() ==
                                 other.second.SerializeAsString();
                    });
}

std::string TextOf(const KeyChanges& changes) {
  std::string text;
  for (const auto& [key, event] : changes) {
    absl::StrAppend(&text, " {", event.ShortDebugString(), "}");
  }
  return text;
}

etcdserverpb::TxnResponse KeyState::Run(const etcdserverpb::TxnRequest& request,
                                        int64_t revision, KeyChanges* changes) {
  Path path;
  Decide(request, &path);
  return Run(request, revision, &path, changes);
}

void KeyState::Decide(const etcdserverpb::TxnRequest& request,
                      Path* path) const {
  const bool holds =
      std::all_of(request.compare().begin(), request.compare().end(),
                  [this](const Compare& compare) { return Holds(compare); });
  path->push_back(holds);
  for (const RequestOp& op : holds ? request.success() : request.failure()) {
    if (op.has_request_txn()) Decide(op.request_txn(), path);
  }
}

etcdserverpb::TxnResponse KeyState::Run(const etcdserverpb::TxnRequest& request,
                                        int64_t revision, Path* path,
                                        KeyChanges* changes) {
  etcdserverpb::TxnResponse response;
  response.set_succeeded(path->front());
  path->pop_front();
  const auto& branch =
      response.succeeded() ? request.success() : request.failure();
  for (const RequestOp& op : branch) {
    etcdserverpb::ResponseOp& answer = *response.add_responses();
    if (op.has_request_range()) {
      *answer.mutable_response_range() = Range(op.request_range());
    } else if (op.has_request_put()) {
      *answer.mutable_response_put() = Put(op.request_put(), revision, changes);
    } else if (op.has_request_delete_range()) {
      *answer.mutable_response_delete_range() =
          Delete(op.request_delete_range(), revision, changes);
    } else {
      *answer.mutable_response_txn() =
          Run(op.request_txn(), revision, path, changes);
    }
  }
  return response;
}

void KeyState::Apply(const KeyChanges& changes) {
  for (const auto& [key, event] : changes) {
    if (event.type() == mvccpb::Event::DELETE) {
      keys_.erase(key);
    } else {
      keys_[key] = event.kv();
    }
  }
}

bool KeyState::Holds(const Compare& compare) const {
  const auto found = keys_.find(compare.key());
  // Every value comparison fails for a key that does not exist.
  if (compare.target() == Compare::VALUE) {
    return found != keys_.end() &&
           Compares(found->second.value(), compare.result(), compare.value());
  }
  const mvccpb::KeyValue none;
  const mvccpb::KeyValue& kv = found == keys_.end() ? none : found->second;
  switch (compare.target()) {
    case Compare::VERSION:
      return Compares(kv.version(), compare.result(), compare.version());
    case Compare::CREATE:
      return Compares(kv.create_revision(), compare.result(),
                      compare.create_revision());
    case Compare::MOD:
      return Compares(kv.mod_revision(), compare.result(),
                      compare.mod_revision());
    default:
      return Compares(kv.lease(), compare.result(), compare.lease());
  }
}

KeyState::Keys::const_iterator KeyState::EndOf(
    const std::string& key, const std::string& range_end) const {
  if (range_end.empty()) return keys_.upper_bound(key);
  if (range_end == std::string(1, '\0')) return keys_.end();
  JACO_CHECK(range_end > key);
  return keys_.lower_bound(range_end);
}

etcdserverpb::RangeResponse KeyState::Range(
    const etcdserverpb::RangeRequest& request) const {
  etcdserverpb::RangeResponse response;
  const auto end = EndOf(request.key(), request.range_end());
  int64_t count = 0;
  for (auto it = keys_.lower_bound(request.key()); it != end; ++it, ++count) {
    const bool fits = request.limit() == 0 || count < request.limit();
    if (fits && !request.count_only()) *response.add_kvs() = it->second;
  }
  response.set_count(count);
  response.set_more(request.limit() != 0 && count > request.limit() &&
                    !request.count_only());
  return response;
}

etcdserverpb::PutResponse KeyState::Put(const etcdserverpb::PutRequest& request,
                                        int64_t revision, KeyChanges* changes) {
  etcdserverpb::PutResponse response;
  mvccpb::Event& event = (*changes)[request.key()];
  const auto [place, is_new] = keys_.try_emplace(request.key());
  mvccpb::KeyValue& kv = place->second;
  if (!is_new) {
    *event.mutable_prev_kv() = kv;
    if (request.prev_kv()) *response.mutable_prev_kv() = kv;
  }
  kv.set_key(request.key());
  if (is_new) kv.set_create_revision(revision);
  kv.set_mod_revision(revision);
  kv.set_version(kv.version() + 1);
  kv.set_value(request.value());
  kv.set_lease(request.lease());
  *event.mutable_kv() = kv;
  return response;
}

etcdserverpb::DeleteRangeResponse KeyState::Delete(
    const etcdserverpb::DeleteRangeRequest& request, int64_t revision,
    KeyChanges* changes) {
  etcdserverpb::DeleteRangeResponse response;
  const auto end = EndOf(request.key(), request.range_end());
  auto it = keys_.lower_bound(request.key());
  while (it != end) {
    if (request.prev_kv()) *response.add_prev_kvs() = it->second;
    response.set_deleted(response.deleted() + 1);
    mvccpb::Event& event = (*changes)[it->first];
    event.set_type(mvccpb::Event::DELETE);
    event.mutable_kv()->set_key(it->first);
    event.mutable_kv()->set_mod_revision(revision);
    *event.mutable_prev_kv() = std::move(it->second);
    it = keys_.erase(it);
  }
  return response;
}

}  // namespace jaco::sim
