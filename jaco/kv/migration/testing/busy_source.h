#ifndef JACO_KV_MIGRATION_TESTING_BUSY_SOURCE_H_
#define JACO_KV_MIGRATION_TESTING_BUSY_SOURCE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/kv/migration/history_tail.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv::testing {

inline std::string RandomRequest(Prng& prng, Revision revision) {
  const std::string key = absl::StrCat("key: 'k", prng.Between(0, 5), "' ");
  const auto lease = prng.Between(0, 2);
  switch (prng.Between(0, 8)) {
    case 0:
      return absl::StrCat("lease_grant { TTL: 9 ID: ", lease, " }");
    case 1:
      return absl::StrCat("lease_revoke { ID: ", lease, " }");
    case 2:
      return absl::StrCat("delete_range { ", key, "range_end: 'k4' }");
    case 3:
      return absl::StrCat("compact { revision: ", prng.Between(1, revision),
                          " }");
    case 4:
      return absl::StrCat("txn { success { request_put { key: 'z' } } ",
                          "success { request_delete_range { ", key, "} } }");
    default:
      return absl::StrCat("put { ", key, "value: '", revision,
                          "' lease: ", lease, " }");
  }
}

inline etcdserverpb::LeaseLeasesResponse LeasesOf(TestKvStore& store) {
  etcdserverpb::LeaseLeasesResponse response;
  for (const auto& [id, lease] : store.machine().leases().leases()) {
    response.add_leases()->set_id(id);
  }
  return response;
}

// A source whose clients write and compact during every call until it is
// frozen. Some calls fail.
class BusySource final : public FollowSource {
 public:
  explicit BusySource(uint64_t seed) : prng_(seed) {}

  TestKvStore& store() { return store_; }
  bool frozen() const { return frozen_; }
  void set_id(uint64_t id) { id_ = id; }
  void AddUser(const std::string& name) { auth_.users[name].set_name(name); }
  void Work(uint64_t requests) {
    for (; !frozen_ && requests > 0; --requests) {
      store_.Do(RandomRequest(prng_, store_.rows().revision()));
    }
  }

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override {
    if (absl::Status s = OnCall(); !s.ok()) return s;
    auto response = store_.Range(request);
    if (response.ok()) response->mutable_header()->set_cluster_id(id_);
    return response;
  }
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override {
    if (absl::Status s = OnCall(); !s.ok()) return s;
    return LeasesOf(store_);
  }
  absl::StatusOr<Snapshot> Download() override {
    if (absl::Status s = OnCall(); !s.ok()) return s;
    HistorySummary summary{store_.rows().revision(), store_.rows().compacted()};
    for (const auto& [id, lease] : store_.machine().leases().leases()) {
      summary.leases[id] = lease.ttl_seconds;
    }
    std::vector<mvccpb::Event> events;
    for (Revision at = 2; at <= summary.revision; ++at) {
      for (const mvccpb::Event& event : EventsOf(at)) {
        if (Survives(event)) events.push_back(event);
      }
    }
    return Snapshot{std::make_unique<HistoryTail>(summary, std::move(events)),
                    auth_};
  }
  absl::Status Watch(Revision from) override {
    next_ = from;
    return OnCall();
  }
  absl::StatusOr<etcdserverpb::WatchResponse> NextEvents() override {
    // Events arrive faster than clients write.
    if (prng_.Between(0, 3) == 0) {
      if (absl::Status s = OnCall(); !s.ok()) return s;
    }
    etcdserverpb::WatchResponse response;
    if (next_ < store_.rows().compacted()) {
      response.set_compact_revision(store_.rows().compacted());
      return response;
    }
    for (const auto& event : EventsOf(next_++)) *response.add_events() = event;
    return response;
  }
  absl::StatusOr<std::vector<int64_t>> GrantedTtls(
      const std::vector<int64_t>& leases) override {
    std::vector<int64_t> ttls;
    for (const int64_t id : leases) {
      if (absl::Status s = OnCall(); !s.ok()) return s;
      const Lease* const lease = store_.machine().leases().Find(id);
      ttls.push_back(lease == nullptr ? 0 : lease->ttl_seconds);
    }
    return ttls;
  }
  absl::StatusOr<std::string> UsersVersion() override {
    return std::string(auth_.users.size(), 'u');
  }
  absl::Status Freeze() override {
    if (absl::Status s = OnCall(); !s.ok()) return s;
    frozen_ = true;
    return OnCall();
  }
  absl::StatusOr<bool> IsFrozen() override { return frozen_; }
  void Disarm() { frozen_ = false; }

 private:
  absl::Status OnCall() {
    Work(prng_.Between(0, 2));
    return prng_.Between(0, 40) == 0 ? absl::UnavailableError("injected")
                                     : absl::OkStatus();
  }
  std::vector<mvccpb::Event> EventsOf(Revision revision) const {
    std::vector<mvccpb::Event> events;
    if (revision == kFirstRevision) return events;
    for (const Change& change : store_.events().at(revision - 2)->changes) {
      mvccpb::Event& event = events.emplace_back();
      Fill(change.key, change.now.value_or(Row{.mod_revision = revision}),
           event.mutable_kv());
      if (!change.now.has_value()) event.set_type(mvccpb::Event::DELETE);
    }
    return events;
  }
  // Returns true unless compaction has removed `event`.
  bool Survives(const mvccpb::Event& event) {
    etcdserverpb::RangeRequest request;
    request.set_key(event.kv().key());
    request.set_revision(store_.rows().compacted());
    if (event.kv().mod_revision() >= request.revision()) return true;
    const auto range = store_.Range(request).value();
    return range.count() == 1 &&
           range.kvs(0).mod_revision() == event.kv().mod_revision();
  }

  Prng prng_;
  TestKvStore store_;
  EtcdAuth auth_;
  uint64_t id_ = 7;
  Revision next_ = 0;
  bool frozen_ = false;
};

}  // namespace jaco::kv::testing

#endif  // JACO_KV_MIGRATION_TESTING_BUSY_SOURCE_H_
