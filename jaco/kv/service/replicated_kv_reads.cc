// The read requests of ReplicatedKv. Each one builds a PendingRead and submits
// it to the read queue.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/history_reader.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/mvcc/txn.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/kv/service/store_levels.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

// Returns a callback that completes a response's header and then calls `done`.
template <typename Response>
KvService::Done<Response> WithHeader(const LocalStore& store,
                                     KvService::Done<Response> done) {
  return [&store,
          done = std::move(done)](absl::StatusOr<Response> response) mutable {
    if (response.ok()) store.FillHeader(response->mutable_header());
    done(std::move(response));
  };
}

// Returns nullopt if the response has to wait for memory.
absl::StatusOr<std::optional<etcdserverpb::TxnResponse>> ReadTxn(
    const etcdserverpb::TxnRequest& request, ReadContext store) {
  kv::AnswerSize size{
      .kept_bytes_max =
          store.memory.Allowance(store.own_memory) / kv::kResponseCopies,
      .sorted_bytes_max = store.memory.request_bytes() / kv::kResponseCopies};
  absl::StatusOr<kv::ApplyResult> result = store.machine.Read(request, &size);
  if (!result.ok()) return result.status();
  if (!result->status.ok()) return result->status;
  const int64_t bytes = size.bytes * kv::kResponseCopies;
  if (bytes > store.memory.request_bytes()) {
    return etcd::MakeError(etcd::Error::kAnswerTooLarge);
  }
  if (!store.memory.Claim(store.own_memory, bytes)) return std::nullopt;
  JACO_CHECK(size.is_kept());
  return std::get<etcdserverpb::TxnResponse>(std::move(result->response));
}

}  // namespace

// After a restart, the store lacks the changes that exist only in the log,
// possibly all of them, and only a leader can say which of those are committed.
// Until the server has caught up, even serializable reads are confirmed with
// the leader.
void ReplicatedKv::SubmitKeyRead(std::unique_ptr<PendingRead> read,
                                 bool serializable) {
  if (recovery_fence_.IsClosed()) {
    return recovery_fence_.Hold([this, read = std::move(read), serializable](
                                    const absl::Status& status) mutable {
      if (!status.ok()) return read->Finish(status);
      SubmitKeyRead(std::move(read), serializable);
    });
  }
  store_.cursor().UpdateReplayTarget();
  const std::optional<raft::LogIndex> target = store_.cursor().ReplayTarget();
  if (target.has_value()) read->applied = *target;
  store_.reads().Submit(std::move(read), serializable && target.has_value());
}

void ReplicatedKv::ReadRange(etcdserverpb::RangeRequest request,
                             RangeOptions options,
                             Done<etcdserverpb::RangeResponse> done) {
  using Response = etcdserverpb::RangeResponse;
  const bool serializable = request.serializable();
  const bool is_one = request.range_end().empty() && request.revision() <= 0;
  std::string only_key = is_one ? request.key() : "";
  auto reader = std::make_unique<kv::RangeReader>(std::move(request));
  reader->SetMemoryBytesMax(memory().request_bytes);
  reader->SetChunkBytes(options.chunk_bytes);
  reader->SerializeKeysTo(std::move(options.serialized_keys));
  auto read = MakePendingRead<Response>(
      [reader = std::move(reader)](ReadContext store, int64_t rows_max)
          -> absl::StatusOr<std::optional<Response>> {
        const auto all = reader->Step(store.backend.rows(), rows_max);
        if (!all.ok()) return all.status();
        if (!store.memory.Claim(store.own_memory, reader->MemoryBytes())) {
          JACO_RARE("kv: a read waits for memory");
          reader->Restart();
          return std::nullopt;
        }
        if (!*all) return std::nullopt;
        return reader->Take();
      },
      WithHeader<Response>(store_, std::move(done)));
  read->only_key = std::move(only_key);
  read->is_cancelled = std::move(options.is_cancelled);
  SubmitKeyRead(std::move(read), serializable);
}

void ReplicatedKv::Read(etcdserverpb::TxnRequest request,
                        Done<etcdserverpb::TxnResponse> done) {
  using Response = etcdserverpb::TxnResponse;
  const bool serializable = kv::IsSerializable(request);
  SubmitKeyRead(MakePendingRead<Response>(
                    [request = std::move(request)](ReadContext store, int64_t)
                        -> absl::StatusOr<std::optional<Response>> {
                      return ReadTxn(request, store);
                    },
                    WithHeader<Response>(store_, std::move(done))),
                serializable);
}

void ReplicatedKv::Hash(kv::Revision revision,
                        Done<etcdserverpb::HashKVResponse> done) {
  using Response = etcdserverpb::HashKVResponse;
  auto reader = std::make_unique<kv::ContentReader>(revision);
  const bool has_history =
      node_->state().feature_level() >= kHashedHistoryLevel;
  store_.reads().Submit(
      MakePendingRead<Response>(
          [reader = std::move(reader), revision, has_history,
           history = kv::HistoryReader(),
           has_keys = false](ReadContext store, int64_t rows_max) mutable
          -> absl::StatusOr<std::optional<Response>> {
            kv::Store& rows = store.backend.rows();
            absl::StatusOr<bool> all = true;
            if (!has_keys) all = reader->Step(rows, rows_max);
            has_keys = all.value_or(false);
            if (has_keys && has_history)
              all = history.Step(rows, reader->revision(), rows_max);
            if (!all.ok()) return all.status();
            if (!*all) return std::nullopt;
            Response response;
            response.set_hash(static_cast<uint32_t>(
                reader->digest().value().low + history.hash().low));
            response.set_hash_revision(reader->revision());
            // Older clients know only the header, so it must match the hash.
            if (revision <= 0) {
              response.mutable_header()->set_revision(reader->revision());
            }
            response.set_compact_revision(rows.compacted());
            return response;
          },
          WithHeader<Response>(store_, std::move(done))),
      /*serializable=*/true);
}

void ReplicatedKv::Leases(Done<etcdserverpb::LeaseLeasesResponse> done) {
  using Response = etcdserverpb::LeaseLeasesResponse;
  store_.reads().Submit(
      MakePendingRead<Response>(
          [](ReadContext store,
             int64_t) -> absl::StatusOr<std::optional<Response>> {
            Response response;
            for (const auto& [id, lease] : store.machine.leases().leases()) {
              response.add_leases()->set_id(id);
            }
            return response;
          },
          WithHeader<Response>(store_, std::move(done))),
      /*serializable=*/false);
}

void ReplicatedKv::LeasesHaveKeyIn(std::optional<std::vector<int64_t>> leases,
                                   std::vector<kv::KeyRange> ranges,
                                   Done<bool> done) {
  store_.reads().Submit(
      MakePendingRead<bool>(
          [leases = std::move(leases), ranges = std::move(ranges)](
              ReadContext store,
              int64_t) -> absl::StatusOr<std::optional<bool>> {
            return std::optional<bool>(
                store.machine.leases().HasKeyIn(leases, ranges));
          },
          std::move(done)),
      /*serializable=*/false);
}

void ReplicatedKv::ReadImportStatus(Done<kv::ImportStatus> done) {
  using Response = kv::ImportStatus;
  SubmitKeyRead(MakePendingRead<Response>(
                    [](ReadContext store,
                       int64_t) -> absl::StatusOr<std::optional<Response>> {
                      const kv::Store& rows = store.backend.rows();
                      Response response;
                      response.mutable_header()->set_revision(rows.revision());
                      response.set_compact_revision(rows.compacted());
                      *response.mutable_state() =
                          store.machine.importer().state();
                      return response;
                    },
                    WithHeader<Response>(store_, std::move(done))),
                /*serializable=*/false);
}

void ReplicatedKv::Probe(absl::AnyInvocable<void(absl::Status)> done) {
  auto probe = MakePendingRead<bool>(
      [](ReadContext store, int64_t) -> absl::StatusOr<std::optional<bool>> {
        const auto row = store.backend.rows().Get("health");
        if (!row.ok()) return row.status();
        return std::optional<bool>(true);
      },
      [done = std::move(done)](const absl::StatusOr<bool>& read) mutable {
        done(read.status());
      });
  // A liveness probe must not end a server during a long deletion.
  probe->ignores_contents = true;
  store_.reads().Submit(std::move(probe), /*serializable=*/true);
}

void ReplicatedKv::Digest(Done<StateDigest> done) {
  auto read = MakePendingRead<StateDigest>(
      [](ReadContext store,
         int64_t) -> absl::StatusOr<std::optional<StateDigest>> {
        return StateDigest{store.machine.applied(), store.machine.digest()};
      },
      std::move(done));
  read->applied = store_.cursor().last_command();
  store_.reads().Submit(std::move(read), /*serializable=*/true);
}

void ReplicatedKv::DigestAt(raft::LogIndex index,
                            Done<std::optional<Hash128>> done) {
  using Answer = std::optional<Hash128>;
  auto read = MakePendingRead<Answer>(
      [index](ReadContext store,
              int64_t) -> absl::StatusOr<std::optional<Answer>> {
        return std::optional<Answer>(std::in_place, store.digests.At(index));
      },
      std::move(done));
  store_.cursor().Scan();
  read->applied = std::min(index, store_.cursor().last_command());
  store_.reads().Submit(std::move(read), /*serializable=*/true);
}

void ReplicatedKv::ListTableFiles(Done<std::vector<storage::TableFile>> done) {
  using Tables = std::vector<storage::TableFile>;
  store_.reads().Submit(
      MakePendingRead<Tables>(
          [](ReadContext store,
             int64_t) -> absl::StatusOr<std::optional<Tables>> {
            return store.backend.TableFiles();
          },
          std::move(done)),
      /*serializable=*/true);
}

}  // namespace jaco::server
