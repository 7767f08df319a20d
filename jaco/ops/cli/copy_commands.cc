#include "jaco/ops/cli/copy_commands.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/cli/secret_input.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/ops/cli/archive_file.h"
#include "jaco/ops/cli/archive_kv_client.h"
#include "jaco/ops/cli/atomic_import.h"
#include "jaco/ops/cli/command_clash.h"
#include "jaco/ops/cli/command_copy.h"
#include "jaco/ops/cli/etcd_client.h"
#include "jaco/ops/cli/history_kv_client.h"
#include "jaco/ops/cli/import_client.h"
#include "jaco/ops/cli/import_source.h"
#include "jaco/ops/cli/live_import.h"

namespace jaco::cmd {
namespace {

// After an interrupt, the exit code is this value plus the signal number, as in
// shells.
constexpr int kInterrupted = 128;

struct CopyOptions : ImportOptions {
  EtcdAddress etcd;
  std::string password_file;
  std::string resume;
  bool incremental = false;
  bool follow = false;
  bool switch_over = false;
  PassphraseOptions seal;
};

// Returns a progress line such as "[#####.....] 50 % 1000 of 2000 keys", which
// overwrites the previous one.
std::string Bar(const KeyCopy::Progress& progress) {
  constexpr int64_t kWidth = 30;
  const int64_t all = std::max<int64_t>(progress.all, 1);
  const int64_t done = std::min(progress.copied, all);
  return absl::StrCat("\r[", std::string(kWidth * done / all, '#'),
                      std::string(kWidth - kWidth * done / all, '.'), "] ",
                      100 * done / all, " %  ", progress.copied, " of ",
                      progress.all, " keys");
}

// Returns the address with the user's password.
absl::StatusOr<EtcdAddress> AddressOf(const CopyOptions& options,
                                      const CliWorld& world) {
  EtcdAddress address = options.etcd;
  if (address.user.empty()) return address;
  auto password = FindSecret(kPassword, options.password_file,
                             absl::StrCat("Password of ", address.user), world);
  if (!password.ok()) return password.status();
  address.password = *std::move(password);
  return address;
}

absl::Status CheckCopyOptions(const CopyOptions& options) {
  const bool is_incremental = options.incremental || !options.resume.empty();
  if (options.replace_users && (options.skip_users || is_incremental)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--replace-users cannot be used with --skip-users, "
                     "--incremental or --resume");
  }
  if ((options.follow || options.switch_over) &&
      (is_incremental || options.force || options.bump_revision ||
       !options.prefix.empty())) {
    return MakeError(
        ErrorCode::kValidationFailed,
        "--follow and --switch make an exact copy, so they cannot be used with "
        "--prefix, --force, --bump-revision, --incremental or --resume");
  }
  return absl::OkStatus();
}

class CopyCommand {
 public:
  // `session` and `options` must outlive this object. `name` is "import" or
  // "export".
  CopyCommand(CliSession* session, const CopyOptions& options, std::string name)
      : session_(session),
        options_(options),
        name_(std::move(name)),
        ours_(session) {}

  int Run() {
    if (absl::Status s = CheckCopyOptions(options_); !s.ok()) {
      return Fail(*session_, s);
    }
    if (options_.follow || options_.switch_over) return Follow();
    if (is_import()) ProbeTarget();
    if (is_import() && !absl::StrContains(options_.etcd.url, "://")) {
      if (!is_atomic()) return CopyFile();
      return Import(
          ReadFileSource(options_.etcd.url, options_.seal, session_->world()),
          nullptr);
    }
    auto etcd = OpenEtcd();
    if (!etcd.ok()) return Fail(*session_, etcd.status());
    if (is_atomic()) {
      return Import(ReadEtcdSource(**etcd, options_.prefix, session_->world()),
                    etcd->get());
    }
    return is_import() ? Copy(etcd->get(), &ours_, etcd->get())
                       : Copy(&ours_, etcd->get(), &ours_);
  }

 private:
  absl::StatusOr<std::unique_ptr<EtcdClient>> OpenEtcd() {
    const auto address = AddressOf(options_, session_->world());
    if (!address.ok()) return address.status();
    return EtcdClient::Create(*address);
  }

  int Follow() {
    const auto address = AddressOf(options_, session_->world());
    if (!address.ok()) return Fail(*session_, address.status());
    return FollowCluster(*session_, *address,
                         {.id = NewImportId(),
                          .switch_over = options_.switch_over,
                          .skip_users = options_.skip_users,
                          .replace_users = options_.replace_users});
  }

  // Selects the incremental copy if the servers are too old for an import or
  // the token may not start one. An empty step is otherwise rejected as
  // invalid.
  void ProbeTarget() {
    const absl::Status status =
        ours_.Ask<etcdserverpb::TxnResponse>("/kv/import", kv::ImportStep())
            .status();
    if (status.ok() || !IsImportUnavailable(status)) return;
    can_raise_revision_ = false;
    session_->Tell(absl::StrCat(
        "Warning: revisions cannot be kept (", status.message(),
        "), so the keys are copied as with --incremental. Restart the source's "
        "clients, or their watches will miss changes.\n"));
  }

  int Import(absl::StatusOr<ImportSource> source, KvClient* etcd) {
    if (!source.ok()) return Fail(*session_, source.status());
    return ImportAtomically(*session_, *source, etcd, options_);
  }

  // Moves this cluster beyond the source's revision, so that the source's
  // clients notice the switch. That compacts the cluster's history, so a
  // cluster that has one waits until the copy `has_ended`.
  absl::Status PassRevisionOf(KvClient* from, bool has_ended) {
    if (!is_import() || !can_raise_revision_) return absl::OkStatus();
    if (!has_ended) {
      const auto ours = ReadRevision(ours_, options_.prefix);
      if (!ours.ok()) return ours.status();
      first_revision_ = *ours;
      if (first_revision_ != kv::kFirstRevision) return absl::OkStatus();
    }
    const auto revision = ReadRevision(*from, options_.prefix);
    if (!revision.ok()) return revision.status();
    if (first_revision_ > *revision && !options_.bump_revision) {
      return absl::OkStatus();
    }
    return RaiseRevision(
        *session_,
        options_.bump_revision
            ? kv::RevisionAfterLoss(*revision, absl::ToUnixMicros(absl::Now()))
            : *revision + 1);
  }

  // An archive can only be read sequentially, so it is opened twice: once to
  // compare keys and once to copy them.
  int CopyFile() {
    const auto snapshot = OpenEtcdSnapshot(options_.etcd.url);
    if (!snapshot.ok()) return Fail(*session_, snapshot.status());
    if (*snapshot != nullptr) {
      HistoryKvClient rows;
      const absl::Status loaded = rows.Load(**snapshot, session_->world());
      return loaded.ok() ? Copy(&rows, &ours_, &rows) : Fail(*session_, loaded);
    }
    const auto open = [this] {
      return ArchiveKvClient::Open(options_.etcd.url, options_.seal,
                                   session_->world());
    };
    const auto file = open();
    if (!file.ok()) return Fail(*session_, file.status());
    const auto same = open();
    if (!same.ok()) return Fail(*session_, same.status());
    return Copy(file->get(), &ours_, same->get());
  }

  // Copies the keys of `from` to `to`. `same` is a second reader of the source,
  // used to check whether any of its keys already exist in `to`.
  int Copy(KvClient* from, KvClient* to, KvClient* same) {
    CopyPosition begin;
    if (!options_.resume.empty()) {
      const auto place = ParsePlace(options_.resume);
      if (!place.ok()) return session_->Fail(place.status());
      begin = *place;
    } else if (absl::Status room = CheckSpace(same, to); !room.ok()) {
      return Fail(*session_, room);
    }
    if (absl::Status s = PassRevisionOf(from, /*has_ended=*/false); !s.ok()) {
      return Fail(*session_, s);
    }
    RememberInterruption();
    KeyCopy copy(from, to, [this](const KeyCopy::Progress& progress) {
      if (session_->world().err_is_terminal) session_->Tell(Bar(progress));
      return Interruption() == 0 ? absl::OkStatus()
                                 : absl::CancelledError("interrupted");
    });
    absl::Status copied = copy.Run(options_.prefix, std::move(begin));
    if (copied.ok()) copied = PassRevisionOf(from, /*has_ended=*/true);
    if (session_->world().err_is_terminal && copy.progress().copied > 0) {
      session_->Tell("\n");
    }
    if (!copied.ok()) return Stop(copied, copy);
    return Report(copy);
  }

  int Report(const KeyCopy& copy) {
    std::string said = absl::StrCat(
        is_import() ? "Imported " : "Exported ", copy.progress().copied,
        copy.progress().copied == 1 ? " key" : " keys", " as of revision ",
        copy.reached());
    if (copy.leases() > 0) {
      absl::StrAppend(&said, " and ", copy.leases(),
                      copy.leases() == 1 ? " lease" : " leases",
                      "; clients must now renew them in the target cluster");
    }
    if (copy.source_compacted()) {
      absl::StrAppend(&said, "\nThe source has compacted revision ",
                      copy.place().revision,
                      ", at which the copy began. Keys that were deleted in "
                      "the source since then may have been copied");
    }
    return session_->Say(said + "\n");
  }

  bool is_import() const { return name_ == "import"; }
  bool is_atomic() const {
    return is_import() && can_raise_revision_ && !options_.incremental &&
           options_.resume.empty();
  }

  // Refuses to overwrite keys without --force, so that a wrong address cannot
  // destroy data.
  absl::Status CheckSpace(KvClient* from, KvClient* to) const {
    if (options_.force) return absl::OkStatus();
    const auto clash = FindOverlap(from, to, options_.prefix);
    if (!clash.ok()) return clash.status();
    return RefuseOverlap(*clash);
  }

  // Reports why the copy stopped. The resume position gets its own line,
  // because punctuation after it could be mistaken for part of the position.
  int Stop(const absl::Status& why, const KeyCopy& copy) {
    const bool interrupted = absl::IsCancelled(why);
    const int code =
        interrupted ? kInterrupted + Interruption() : Fail(*session_, why);
    const bool may_go_on = interrupted || CodeOf(why) != ErrorCode::kConflict;
    if (may_go_on && copy.place().revision != 0) {
      session_->Tell(absl::StrCat(
          copy.progress().copied,
          " keys were copied. To continue, repeat the command with\n"
          "  --resume ",
          ShowPlace(copy.place()), "\n"));
    }
    return code;
  }

  CliSession* const session_;
  const CopyOptions& options_;
  const std::string name_;
  SessionKvClient ours_;
  bool can_raise_revision_ = true;
  kv::Revision first_revision_ = 0;  // Of this cluster, before the copy.
};

void AddEtcdCredentials(Command& command, CopyOptions* options) {
  command
      .Option(
          "--etcd-ca-cert", &options->etcd.ca_cert,
          "CA certificate file for verifying etcd (default: the system's CAs)")
      .Option("--etcd-cert", &options->etcd.cert,
              "Client certificate file to present to etcd")
      .Option("--etcd-key", &options->etcd.key,
              "Private key file for --etcd-cert")
      .Option("--etcd-user", &options->etcd.user,
              "User name for logging in to etcd")
      .Option("--password-file", &options->password_file,
              "File with the etcd user's password (or $JACO_PASSWORD); - is "
              "standard input");
}

void AddFreeze(CommandLine& line) {
  const auto options = std::make_shared<CopyOptions>();
  Command command = line.Add(
      "kv freeze",
      "Make an etcd or jaco cluster read-only for a migration, until its alarm "
      "is disarmed",
      "kv freeze http://10.0.0.9:2379", [options](CliSession& session) {
        const auto address = AddressOf(*options, session.world());
        return address.ok() ? FreezeCluster(session, *address)
                            : Fail(session, address.status());
      });
  command.Required("etcd", &options->etcd.url,
                   "Client URLs of the cluster, separated by commas");
  AddEtcdCredentials(command, options.get());
}

void AddCopy(CommandLine& line, const std::string& name,
             const std::string& help) {
  const auto options = std::make_shared<CopyOptions>();
  Command command =
      line.Add(absl::StrCat("kv ", name), help,
               absl::StrCat("kv ", name, " http://10.0.0.9:2379"),
               [options, name](CliSession& session) {
                 return CopyCommand(&session, *options, name).Run();
               });
  const bool is_import = name == "import";
  if (is_import) {
    AddPassphraseFlags(command, &options->seal)
        .Flag("--bump-revision", &options->bump_revision,
              "Continue far above the source's revision; use this if clients "
              "have seen newer data")
        .Flag("--follow", &options->follow,
              "Keep copying a running source, whose URLs may be separated by "
              "commas; this cluster is read-only until --switch")
        .Flag("--switch", &options->switch_over,
              "Follow the source, verify the copy, stop the source's writes "
              "with an alarm, and make this cluster writable")
        .Flag("--skip-users", &options->skip_users,
              "Do not import users and roles")
        .Flag("--replace-users", &options->replace_users,
              "Import users and roles even if this cluster is in use, and "
              "delete its own")
        .Flag(
            "--incremental", &options->incremental,
            "Write the keys one by one, without their revisions and versions");
  }
  command
      .Required("etcd", &options->etcd.url,
                is_import ? "Client URL of etcd, such as http://HOST:2379; or "
                            "a file: a jaco backup, or a jaco or etcd snapshot"
                          : "Client URL of etcd, such as http://HOST:2379")
      .Option("--prefix", &options->prefix, "Copy only keys with this prefix")
      .Flag("--force", &options->force, "Overwrite keys that already exist")
      .Option("--resume", &options->resume,
              "Resume an interrupted copy at the position that it printed");
  AddEtcdCredentials(command, options.get());
}

}  // namespace

void AddCopyCommands(CommandLine& line) {
  AddCopy(line, "import",
          "Import keys from a running etcd or a file into this cluster");
  AddCopy(line, "export", "Export the keys of this cluster to a running etcd");
  AddFreeze(line);
  line.Add("kv unfollow",
           "Make this cluster writable after the source of `kv import "
           "--follow` was lost",
           "kv unfollow", StopFollowing);
}

}  // namespace jaco::cmd
