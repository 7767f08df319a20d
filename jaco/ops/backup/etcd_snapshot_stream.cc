#include "jaco/ops/backup/etcd_snapshot_stream.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/env/environment.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/etcd_snapshot/snapshot_writer.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

kv::EtcdAuth EtcdAuthOf(const fsm::RoleState& state) {
  // etcd cannot verify Argon2id hashes. No password matches this value.
  constexpr char kLockedPassword[] = "*";
  kv::EtcdAuth auth{.enabled = state.enabled(),
                    .revision = state.revision() + 1};
  for (const auto& [name, row] : state.users()) {
    kv::EtcdUser& user = auth.users[name];
    user.set_name(name);
    user.set_password(kLockedPassword);
    *user.mutable_roles() = row.roles();
    user.mutable_options()->set_no_password(false);
  }
  for (const auto& [name, row] : state.roles()) {
    kv::EtcdRole& role = auth.roles[name];
    role.set_name(name);
    for (const fsm::KeyPermission& granted : row.permissions()) {
      authpb::Permission& permission = *role.add_permissions();
      permission.set_permtype(
          static_cast<authpb::Permission::Type>(granted.access()));
      permission.set_key(granted.key());
      permission.set_range_end(granted.range_end());
    }
  }
  return auth;
}

// The blocking part of the conversion.
class EtcdConversion {
 public:
  EtcdConversion(std::string temporary_path, kv::EtcdAuth auth)
      : path_(std::move(temporary_path)), auth_(std::move(auth)) {}

  bool needs_input() const { return !done_ && !writer_.has_value(); }
  bool done() const { return done_; }
  std::string TakeOutput() { return std::exchange(output_, {}); }

  // While input is needed, `input` continues the archive or is empty at its
  // end.
  absl::Status Step(env::FileSystem& fs, absl::string_view input) {
    if (done_) return absl::OkStatus();
    if (writer_.has_value()) return Write();
    if (!history_.has_value()) decoder_.emplace(&history_.emplace(&fs, path_));
    if (!input.empty()) return decoder_->Add(input);
    const absl::Status status = decoder_->Finish();
    if (status.ok()) writer_.emplace(&*history_, auth_);
    return status;
  }

 private:
  absl::Status Write() {
    absl::StatusOr<std::string> bytes = writer_->Step();
    if (!bytes.ok()) return bytes.status();
    output_ = *std::move(bytes);
    done_ = writer_->done();
    // Closing a large temporary file is too slow for the event loop.
    if (done_) history_.reset();
    return absl::OkStatus();
  }

  const std::string path_;
  const kv::EtcdAuth auth_;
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
  EtcdDatabaseStream(const NodeHandle& node,
                     std::shared_ptr<ByteSource> archive)
      : env_(node.env()),
        archive_(std::move(archive)),
        conversion_(std::make_shared<EtcdConversion>(
            absl::StrCat(node.options().data_dir, "/keys.sort-",
                         NewUuid(*env_.entropy)),
            EtcdAuthOf(node.state().Get<fsm::RoleState>()))) {}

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
          if (!status.ok()) return reply(status);
          const auto self = weak.lock();
          if (self == nullptr) return reply(absl::CancelledError());
          std::string output = self->conversion_->TakeOutput();
          if (output.empty() && !self->conversion_->done()) {
            return self->Next(std::move(reply));
          }
          reply(std::move(output));
        });
  }

  const env::Environment env_;
  const std::shared_ptr<ByteSource> archive_;
  const std::shared_ptr<EtcdConversion> conversion_;
};

}  // namespace

std::shared_ptr<ByteSource> ConvertToEtcdDatabase(
    const NodeHandle& node, std::shared_ptr<ByteSource> archive) {
  return std::make_shared<EtcdDatabaseStream>(node, std::move(archive));
}

}  // namespace jaco::server
