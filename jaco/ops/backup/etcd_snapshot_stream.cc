#include "jaco/ops/backup/etcd_snapshot_stream.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/base/error.h"
#include "jaco/base/logger.h"
#include "jaco/env/environment.h"
#include "jaco/env/file_system.h"
#include "jaco/env/host.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/etcd_snapshot/snapshot_writer.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/etcd_users.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

// The blocking part of the conversion.
class EtcdConversion {
 public:
  EtcdConversion(const NodeHandle& node, std::string description)
      : host_(node.env().host),
        data_dir_(node.options().data_dir),
        path_(absl::StrCat(data_dir_, "/keys.sort-",
                           NewUuid(*node.env().entropy))),
        auth_(kv::EtcdAuthOf(node.state().Get<fsm::RoleState>())),
        description_(std::move(description)) {}

  bool needs_input() const { return !done_ && !writer_.has_value(); }
  bool done() const { return done_; }
  std::string TakeOutput() { return std::exchange(output_, {}); }

  // While input is needed, `input` continues the archive or is empty at its
  // end.
  absl::Status Step(env::FileSystem& fs, absl::string_view input) {
    if (done_) return absl::OkStatus();
    if (writer_.has_value()) return Write();
    if (!history_.has_value()) decoder_.emplace(&history_.emplace(&fs, path_));
    const uint64_t file_bytes = history_->file_bytes();
    absl::Status status =
        input.empty() ? decoder_->Finish() : decoder_->Add(input);
    if (status.ok() && history_->file_bytes() > file_bytes) {
      status = CheckFreeSpace();
    }
    if (!status.ok()) {
      history_.reset();
    } else if (input.empty()) {
      writer_.emplace(&*history_, auth_, description_);
    }
    return status;
  }

 private:
  // Leaves twice the space below which a server refuses writes.
  absl::Status CheckFreeSpace() const {
    constexpr uint64_t kReservedBytes = uint64_t{512} << 20;
    if (host_ == nullptr) return absl::OkStatus();
    const env::HostFacts facts = host_->Facts(data_dir_);
    if (facts.storage_free_bytes >=
        std::min(kReservedBytes, facts.storage_bytes / 4)) {
      return absl::OkStatus();
    }
    return absl::ResourceExhaustedError(absl::StrCat(
        data_dir_, " has ", facts.storage_free_bytes >> 20, " MiB left"));
  }

  absl::Status Write() {
    absl::StatusOr<std::string> bytes = writer_->Step();
    if (!bytes.ok()) return bytes.status();
    output_ = *std::move(bytes);
    done_ = writer_->done();
    // Closing a large temporary file is too slow for the event loop.
    if (done_) history_.reset();
    return absl::OkStatus();
  }

  env::Host* const host_;
  const std::string data_dir_;
  const std::string path_;
  const kv::EtcdAuth auth_;
  const std::string description_;
  std::optional<kv::SortedHistory> history_;
  std::optional<kv::ArchiveDecoder> decoder_;
  std::optional<kv::EtcdSnapshotWriter> writer_;
  std::string output_;
  bool done_ = false;
};

class EtcdDatabaseStream final
    : public ByteSource,
      public std::enable_shared_from_this<EtcdDatabaseStream> {
 public:
  EtcdDatabaseStream(const NodeHandle& node, std::string description,
                     std::shared_ptr<ByteSource> archive)
      : env_(node.env()),
        archive_(std::move(archive)),
        conversion_(
            std::make_shared<EtcdConversion>(node, std::move(description))) {}

  void Next(Reply<std::string> reply) override {
    if (!conversion_->needs_input()) return Step("", std::move(reply));
    archive_->Next([weak = weak_from_this(), reply = std::move(reply)](
                       absl::StatusOr<std::string> input) mutable {
      if (!input.ok()) return reply(input.status());
      const auto self = weak.lock();
      if (self == nullptr) return reply(absl::CancelledError());
      self->Step(*std::move(input), std::move(reply));
    });
  }

 private:
  void Step(std::string input, Reply<std::string> reply) {
    env_.disk->Submit(
        env::Lane::kSnapshot,
        [conversion = conversion_, input = std::move(input)](
            env::FileSystem& fs) { return conversion->Step(fs, input); },
        [weak = weak_from_this(),
         reply = std::move(reply)](const absl::Status& status) mutable {
          const auto self = weak.lock();
          if (self == nullptr) return reply(absl::CancelledError());
          if (absl::IsResourceExhausted(status) &&
              self->conversion_->needs_input()) {
            return reply(self->ExplainLackOfSpace(status));
          }
          if (!status.ok()) return reply(status);
          std::string output = self->conversion_->TakeOutput();
          if (output.empty() && !self->conversion_->done()) {
            return self->Next(std::move(reply));
          }
          reply(std::move(output));
        });
  }

  absl::Status ExplainLackOfSpace(const absl::Status& why) const {
    const std::string text = absl::StrCat(
        "not enough disk space to write a snapshot in etcd's format (",
        why.message(),
        "); free some, ask another server, or use `jaco backup`, which needs "
        "none");
    env_.logger->Write(LogLevel::kWarning, "backup", text);
    return MakeError(ErrorCode::kDiskFull, text);
  }

  const env::Environment env_;
  const std::shared_ptr<ByteSource> archive_;
  const std::shared_ptr<EtcdConversion> conversion_;
};

}  // namespace

std::shared_ptr<ByteSource> ConvertToEtcdDatabase(
    const NodeHandle& node, std::string description,
    std::shared_ptr<ByteSource> archive) {
  return std::make_shared<EtcdDatabaseStream>(node, std::move(description),
                                              std::move(archive));
}

}  // namespace jaco::server
