#include "jaco/jobs/service/uploads/chunk_store.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error_cause.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::jobs {
namespace {

std::string ChunkPrefixOf(uint64_t blob) {
  return absl::StrCat(kChunkKeyPrefix, absl::Hex(blob, absl::kZeroPad16), "/");
}

std::string ChunkKey(ChunkId chunk) {
  return absl::StrCat(ChunkPrefixOf(chunk.blob),
                      absl::Hex(chunk.number, absl::kZeroPad4));
}

std::optional<ChunkId> ParseChunkKey(absl::string_view key) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(absl::StripPrefix(key, kChunkKeyPrefix), '/');
  ChunkId chunk;
  const bool is_valid = absl::SimpleHexAtoi(parts.first, &chunk.blob) &&
                        absl::SimpleHexAtoi(parts.second, &chunk.number) &&
                        ChunkKey(chunk) == key;
  return is_valid ? std::optional(chunk) : std::nullopt;
}

// A chunk cannot be decrypted as a part of another blob.
std::string ChunkPurpose(const Blob& blob, uint64_t number) {
  return absl::StrCat("upload ", blob.name_space(), " ", blob.digest(), " ",
                      number);
}

// A simulation without certificates has no keyring, so it uses a fixed key.
absl::StatusOr<server::Keyring> ChunkKeyring(const server::NodeHandle& node) {
  if (node.env().pki == nullptr)
    return server::Keyring::FromText(std::string(64, '0'));
  if (const server::Keyring* keyring = node.keyring()) return *keyring;
  return MakeError(ErrorCode::kDataLoss,
                   "this server has lost the cluster's keyring (node/secrets): "
                   "try another server");
}

absl::Status FromKeyStoreError(const absl::Status& status) {
  if (status.ok()) return status;
  if (absl::Status cause = etcd::CauseOf(status); !cause.ok()) return cause;
  const bool may_pass =
      absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  return MakeError(may_pass ? ErrorCode::kTimeout : CodeOf(status),
                   absl::StrCat("the key-value store, which holds uploads, "
                                "has failed a request: ",
                                status.message()));
}

void WriteChunkCommand(server::KvService& keys, kv::Command command,
                       ChunkStore::Done done) {
  keys.Write(std::move(command),
             [done = std::move(done)](
                 const absl::StatusOr<kv::Response>& response) mutable {
               done(FromKeyStoreError(response.status()));
             });
}

// Returns the operation of a transaction that requires the last change of `key`
// to be at `revision`, or the key to be absent if that is 0.
etcdserverpb::RequestOp& IfChunkIsAt(const std::string& key, int64_t revision,
                                     kv::Command& command) {
  etcdserverpb::Compare& compare = *command.mutable_txn()->add_compare();
  compare.set_key(key);
  compare.set_target(etcdserverpb::Compare::MOD);
  compare.set_mod_revision(revision);
  return *command.mutable_txn()->add_success();
}

absl::Status MissingChunk() {
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("a chunk under ", kChunkKeyPrefix,
                                " in the key-value store was deleted or "
                                "overwritten"));
}

absl::StatusOr<std::string> DecryptChunk(const server::NodeHandle& node,
                                         server::KvService& keys,
                                         const std::string& purpose,
                                         const mvccpb::KeyValue& row) {
  const auto keyring = ChunkKeyring(node);
  if (!keyring.ok()) return keyring.status();
  auto bytes = keyring->Open(purpose, row.value());
  if (bytes.ok()) return bytes;
  kv::Command command;
  IfChunkIsAt(row.key(), row.mod_revision(), command)
      .mutable_request_delete_range()
      ->set_key(row.key());
  WriteChunkCommand(keys, std::move(command), [](const absl::Status&) {});
  return MissingChunk();
}

}  // namespace

void ChunkStore::Add(const Blob& blob, uint64_t number, absl::string_view bytes,
                     Done done) const {
  const auto keyring = ChunkKeyring(*node_);
  if (!keyring.ok()) return done(keyring.status());
  const std::string key = ChunkKey({blob.id(), number});
  kv::Command command;
  auto& put = *IfChunkIsAt(key, 0, command).mutable_request_put();
  put.set_key(key);
  put.set_value(
      keyring->Seal(*node_->env().entropy, ChunkPurpose(blob, number), bytes));
  WriteChunkCommand(*keys_, std::move(command), std::move(done));
}

void ChunkStore::Get(const Blob& blob, uint64_t number,
                     server::Reply<std::string> reply) const {
  etcdserverpb::RangeRequest request;
  request.set_key(ChunkKey({blob.id(), number}));
  keys_->Range(
      std::move(request),
      [node = node_, keys = keys_, purpose = ChunkPurpose(blob, number),
       reply = std::move(reply)](
          const absl::StatusOr<etcdserverpb::RangeResponse>& found) mutable {
        if (!found.ok()) return reply(FromKeyStoreError(found.status()));
        if (found->kvs().empty()) return reply(MissingChunk());
        reply(DecryptChunk(*node, *keys, purpose, found->kvs(0)));
      });
}

void ChunkStore::List(std::optional<uint64_t> blob,
                      server::Reply<std::vector<ChunkId>> reply) const {
  etcdserverpb::RangeRequest request;
  request.set_key(blob ? ChunkPrefixOf(*blob) : std::string(kChunkKeyPrefix));
  request.set_range_end(request.key() + "g");  // After all hexadecimal digits.
  request.set_keys_only(true);
  keys_->Range(
      std::move(request),
      [reply = std::move(reply)](
          const absl::StatusOr<etcdserverpb::RangeResponse>& found) mutable {
        if (!found.ok()) return reply(FromKeyStoreError(found.status()));
        std::vector<ChunkId> chunks;
        for (const mvccpb::KeyValue& row : found->kvs()) {
          if (const auto id = ParseChunkKey(row.key())) chunks.push_back(*id);
        }
        reply(std::move(chunks));
      });
}

void ChunkStore::Delete(ChunkId chunk, Done done) const {
  kv::Command command;
  command.mutable_delete_range()->set_key(ChunkKey(chunk));
  WriteChunkCommand(*keys_, std::move(command), std::move(done));
}

}  // namespace jaco::jobs
