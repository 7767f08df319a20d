#include "jaco/sim/cluster/lifecycle/etcd_file.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/endian.h"
#include "jaco/base/prng.h"
#include "jaco/kv/etcd_snapshot/bolt_writer.h"
#include "jaco/kv/etcd_snapshot/records.pb.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"

namespace jaco::sim {
namespace {

std::string EtcdFileNumber(int64_t number) {
  std::string bytes;
  AppendLittleEndian(static_cast<uint64_t>(number), &bytes);
  return {bytes.rbegin(), bytes.rend()};
}

std::string EtcdFileRevision(int64_t revision, int64_t position = 0) {
  return absl::StrCat(EtcdFileNumber(revision), "_", EtcdFileNumber(position));
}

// etcd deletes obsolete records in revision order, and has reached `swept`.
void WriteEtcdKeys(KeyModel& store, int64_t swept, kv::bolt::Writer& writer) {
  std::map<std::pair<int64_t, std::string>, mvccpb::Event> records;
  for (const auto& [key, kv] : store.KeysAt(store.oldest())) {
    *records[{kv.mod_revision(), key}].mutable_kv() = kv;
  }
  for (const auto* events : {&store.compacted_events(), &store.events()}) {
    for (const mvccpb::Event& event : *events) {
      if (event.kv().mod_revision() <= swept) continue;
      records[{event.kv().mod_revision(), event.kv().key()}] = event;
    }
  }
  store.SetLastDeletion(0);
  std::map<int64_t, int64_t> positions;
  for (auto& [place, event] : records) {
    std::string key = EtcdFileRevision(place.first, positions[place.first]++);
    if (event.type() == mvccpb::Event::DELETE) {
      key += 't';
      event.mutable_kv()->clear_mod_revision();
      store.SetLastDeletion(place.first);
    }
    writer.Add(std::move(key), event.kv().SerializeAsString());
  }
  writer.EndBucket("key");
}

void WriteEtcdLeases(const KeyModel& store, kv::bolt::Writer& writer) {
  // Field 3 says that 5 seconds remain. A restore must grant the full TTL.
  constexpr char kCheckpoint[] = "\x18\x05";
  std::map<std::string, std::string> records;
  for (const auto& [id, ttl] : store.leases()) {
    kv::EtcdLease lease;
    lease.set_id(id);
    lease.set_ttl(ttl);
    records[EtcdFileNumber(id)] = lease.SerializeAsString() + kCheckpoint;
  }
  for (const auto& [key, value] : records) writer.Add(key, value);
  writer.EndBucket("lease");
}

void WriteEtcdAuth(const kv::EtcdAuth& auth, kv::bolt::Writer& writer) {
  if (auth.enabled) writer.Add("authEnabled", "\1");
  writer.Add("authRevision", EtcdFileNumber(9));
  writer.EndBucket("auth");
  for (const auto& [name, user] : auth.users) {
    writer.Add(name, user.SerializeAsString());
  }
  writer.EndBucket("authUsers");
  for (const auto& [name, role] : auth.roles) {
    writer.Add(name, role.SerializeAsString());
  }
  writer.EndBucket("authRoles");
}

}  // namespace

std::string WriteLikeEtcd(KeyModel& store, const kv::EtcdAuth& auth,
                          Prng& prng) {
  int64_t finished = store.oldest();
  if (prng.Chance(2, 3)) {
    store.Compact(std::max(
        finished, store.revision() - static_cast<int64_t>(prng.Below(2))));
  }
  const int64_t scheduled = store.oldest();
  if (prng.Chance(1, 3)) finished = scheduled;
  // Only newer releases keep the tombstones of the compacted revision.
  const int64_t swept = finished - 1 +
                        static_cast<int64_t>(prng.Below(
                            static_cast<uint64_t>(scheduled - finished) + 2));

  kv::bolt::Writer writer;
  WriteEtcdKeys(store, swept, writer);
  writer.Add("consistent_index", EtcdFileNumber(1234));
  if (finished > 1)
    writer.Add("finishedCompactRev", EtcdFileRevision(finished));
  if (scheduled > 1) {
    writer.Add("scheduledCompactRev", EtcdFileRevision(scheduled));
  }
  writer.Add("term", EtcdFileNumber(3));
  writer.EndBucket("meta");
  WriteEtcdLeases(store, writer);
  WriteEtcdAuth(auth, writer);
  writer.Add("1",
             R"({"id":1,"peerURLs":["http://10.9.9.9:2380"],"name":"old"})");
  writer.EndBucket("members");
  std::string file = writer.Finish();
  file += writer.TakePages();
  // bbolt grows its file ahead of need.
  file.append(prng.Below(2) * kv::bolt::Writer::kPageBytes, '\0');
  return file + server::Sha256Of(file);
}

}  // namespace jaco::sim
