#include "jaco/app/etcd_storage.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/backup/backup_service.h"

namespace jaco::app {
namespace {

// Serves a snapshot of the keys in chunks of the requested size. It reads
// ahead, because that is the only way to know whether a chunk is the last.
class ArchivedKeys final : public server::KeyExport {
 public:
  ArchivedKeys(std::shared_ptr<server::ByteSource> source, int64_t guess)
      : state_(std::make_shared<State>()) {
    state_->source = std::move(source);
    state_->guess = guess;
  }
  // A pending read keeps the state alive, but must not keep the source working.
  ~ArchivedKeys() override { state_->source = nullptr; }

  uint64_t bytes_left() const override {
    const uint64_t waiting = state_->bytes.size() - state_->given;
    if (state_->ended) return waiting;
    return std::max<int64_t>(state_->guess, static_cast<int64_t>(waiting) + 1);
  }
  void Read(size_t size, server::Reply<std::string> reply) override {
    ReadOn(state_, size, std::move(reply));
  }

 private:
  struct State {
    std::shared_ptr<server::ByteSource> source;
    int64_t guess = 0;  // estimate of the remaining bytes
    // Bytes read from the source. The first `given` were already returned.
    std::string bytes;
    size_t given = 0;
    bool ended = false;
  };

  static void ReadOn(const std::shared_ptr<State>& state, size_t size,
                     server::Reply<std::string> reply) {
    if (state->ended || state->bytes.size() - state->given > size) {
      std::string piece = state->bytes.substr(state->given, size);
      state->given += piece.size();
      state->guess -= static_cast<int64_t>(piece.size());
      return reply(std::move(piece));
    }
    state->bytes.erase(0, std::exchange(state->given, 0));
    state->source->Next([state, size, reply = std::move(reply)](
                            absl::StatusOr<std::string> bytes) mutable {
      if (!bytes.ok()) return reply(bytes.status());
      if (state->source == nullptr) return reply(absl::CancelledError());
      state->ended = bytes->empty();
      absl::StrAppend(&state->bytes, *bytes);
      ReadOn(state, size, std::move(reply));
    });
  }

  const std::shared_ptr<State> state_;
};

}  // namespace

int64_t EtcdStorage::size_bytes() const {
  return static_cast<int64_t>(server_->keys().space().bytes());
}

int64_t EtcdStorage::used_bytes() const {
  return static_cast<int64_t>(server_->keys().space().used_bytes());
}

int64_t EtcdStorage::quota_bytes() const {
  return static_cast<int64_t>(server_->keys().space().quota_bytes());
}

void EtcdStorage::Export(
    server::Reply<std::unique_ptr<server::KeyExport>> reply) {
  server_->Get<server::BackupService>().CopyKeys(
      [size = size_bytes(), reply = std::move(reply)](
          absl::StatusOr<std::shared_ptr<server::ByteSource>> source) mutable {
        if (!source.ok()) return reply(source.status());
        reply(std::make_unique<ArchivedKeys>(*std::move(source), size));
      });
}

}  // namespace jaco::app
