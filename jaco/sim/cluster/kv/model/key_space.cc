#include "jaco/sim/cluster/kv/model/key_space.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {
namespace {

using mvccpb::KeyValue;

bool IsOutside(int64_t revision, int64_t min, int64_t max) {
  return revision < min || (max != 0 && revision > max);
}

bool SortsBefore(pb::RangeRequest::SortTarget target, const KeyValue& a,
                 const KeyValue& b) {
  switch (target) {
    case pb::RangeRequest::VERSION:
      return a.version() < b.version();
    case pb::RangeRequest::CREATE:
      return a.create_revision() < b.create_revision();
    case pb::RangeRequest::MOD:
      return a.mod_revision() < b.mod_revision();
    case pb::RangeRequest::VALUE:
      return a.value() < b.value();
    default:
      return false;
  }
}

// Returns nullptr if the key with these versions does not exist at `revision`.
const KeyValue* VersionAt(const std::vector<KeyValue>& versions,
                          int64_t revision) {
  auto later = versions.end();
  if (versions.back().mod_revision() > revision) {
    later = std::ranges::upper_bound(versions, revision, {},
                                     &KeyValue::mod_revision);
  }
  if (later == versions.begin()) return nullptr;
  const KeyValue& row = *std::prev(later);
  return row.version() == 0 ? nullptr : &row;
}

}  // namespace

KeySpace::Rows KeySpace::Scan(const Span& span, int64_t revision) const {
  Rows rows;
  for (auto it = versions_.lower_bound(span.key);
       it != versions_.end() && span.Contains(it->first); ++it) {
    if (const KeyValue* row = VersionAt(it->second, revision)) {
      rows.push_back(row);
    }
  }
  return rows;
}

const KeyValue* KeySpace::Find(const std::string& key, int64_t revision) const {
  const auto found = versions_.find(key);
  return found == versions_.end() ? nullptr
                                  : VersionAt(found->second, revision);
}

std::vector<std::string> KeySpace::AttachedTo(int64_t lease,
                                              int64_t revision) const {
  std::vector<std::string> keys;
  if (lease == 0) return keys;
  for (const auto& [key, versions] : versions_) {
    const KeyValue* row = VersionAt(versions, revision);
    if (row != nullptr && row->lease() == lease) keys.push_back(key);
  }
  return keys;
}

pb::RangeResponse KeySpace::Range(const pb::RangeRequest& request,
                                  int64_t revision) const {
  Rows rows = Scan(SpanOf(request), revision);
  pb::RangeResponse response;
  response.set_count(std::ssize(rows));  // The count ignores the filters.
  if (request.count_only()) return response;
  std::erase_if(rows, [&](const KeyValue* row) {
    return IsOutside(row->mod_revision(), request.min_mod_revision(),
                     request.max_mod_revision()) ||
           IsOutside(row->create_revision(), request.min_create_revision(),
                     request.max_create_revision());
  });
  std::ranges::stable_sort(rows, [&](const KeyValue* a, const KeyValue* b) {
    return SortsBefore(request.sort_target(), *a, *b);
  });
  if (request.sort_order() == pb::RangeRequest::DESCEND)
    std::ranges::reverse(rows);
  if (request.limit() > 0 && std::ssize(rows) > request.limit()) {
    rows.resize(static_cast<size_t>(request.limit()));
    response.set_more(true);
  }
  for (const KeyValue* row : rows) {
    KeyValue& copy = *response.add_kvs() = *row;
    if (request.keys_only()) copy.clear_value();
  }
  return response;
}

pb::PutResponse KeySpace::Put(const pb::PutRequest& request, int64_t revision) {
  pb::PutResponse response;
  mvccpb::Event event;
  KeyValue& row = *event.mutable_kv();
  if (const KeyValue* old = Find(request.key(), revision)) {
    row = *event.mutable_prev_kv() = *old;
    if (request.prev_kv()) *response.mutable_prev_kv() = *old;
  } else {
    row.set_key(request.key());
    row.set_create_revision(revision);
  }
  row.set_mod_revision(revision);
  row.set_version(row.version() + 1);
  if (!request.ignore_value()) row.set_value(request.value());
  if (!request.ignore_lease()) row.set_lease(request.lease());
  Append(std::move(event));
  return response;
}

pb::DeleteRangeResponse KeySpace::Delete(const pb::DeleteRangeRequest& request,
                                         int64_t revision) {
  pb::DeleteRangeResponse response;
  // Each append invalidates only the pointer to its own key.
  for (const KeyValue* old : Scan(SpanOf(request), revision)) {
    response.set_deleted(response.deleted() + 1);
    if (request.prev_kv()) *response.add_prev_kvs() = *old;
    mvccpb::Event event;
    event.set_type(mvccpb::Event::DELETE);
    event.mutable_kv()->set_key(old->key());
    event.mutable_kv()->set_mod_revision(revision);
    *event.mutable_prev_kv() = *old;
    Append(std::move(event));
  }
  return response;
}

void KeySpace::Append(mvccpb::Event event) {
  if (event.kv().mod_revision() > revision()) events_.emplace_back();
  JACO_CHECK(event.kv().mod_revision() == revision());
  versions_[event.kv().key()].push_back(event.kv());
  events_.back().push_back(std::move(event));
}

}  // namespace jaco::sim::key_api
