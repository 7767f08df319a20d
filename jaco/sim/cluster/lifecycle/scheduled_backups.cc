#include "jaco/sim/cluster/lifecycle/scheduled_backups.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/server/crypto/sealed_file.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::sim {
namespace {

constexpr char kBackupPassphrase[] = "correct horse";
constexpr char kBackupOwner[] = "sim";

}  // namespace

// Members are destroyed in reverse order, so pending work goes first.
struct SimBackupSchedule::Process {
  Process(SimBackupSchedule& owner, SimComputer::Hardware& hardware)
      : entropy(owner.prng_.Next()),
        logger(owner.world_.trace(), owner.node_.number()),
        loop(owner.world_.queue(), hardware.clock, owner.node_.number(),
             Duration(), Prng(0)),
        disk(owner.world_.queue(), loop, owner.files_,
             owner.world_.options().disk, Prng(owner.prng_.Next())),
        scheduler(
            owner.options_,
            {.clock = &hardware.clock,
             .loop = &loop,
             .disk = &disk,
             .entropy = &entropy,
             .logger = &logger},
            {.owner = [&owner] { return owner.IsMember() ? kBackupOwner : ""; },
             .request =
                 [&owner](net::HttpReply reply) {
                   owner.Request(std::move(reply));
                 },
             .report = [&owner](const auto& status) { owner.OnStatus(status); },
             .check_space = [](uint64_t) { return absl::OkStatus(); },
             .cost = {.passes = 1, .memory_kib = 8}}) {}

  SimEntropy entropy;
  TraceLogger logger;
  SimEventLoop loop;
  SimDisk disk;
  server::BackupScheduler scheduler;
};

SimBackupSchedule::SimBackupSchedule(World& world, NodeNumber server, Prng prng)
    : world_(world),
      node_(world.node(server)),
      prng_(prng),
      options_{.directory = "/backups",
               .passphrase_file = "/etc/key",
               .interval = Seconds(static_cast<int64_t>(prng_.Between(2, 5))),
               .retain = static_cast<int64_t>(prng_.Between(1, 3))},
      files_(Prng(prng_.Next())) {
  JACO_CHECK(storage::MakeDirectory(files_, "/etc").ok());
  JACO_CHECK(
      storage::ReplaceFile(files_, "/etc", "key", kBackupPassphrase).ok());
  files_.SetObserver(
      [this](absl::string_view operation, absl::string_view path, uint64_t) {
        if (operation == "Remove") OnRemove(std::string(path));
      });
}

bool SimBackupSchedule::IsMember() const {
  return node_.up() &&
         node_.server()->lifecycle() == server::Lifecycle::kMember &&
         node_.server()->state().cluster().has_value();
}

void SimBackupSchedule::AfterEvent() {
  if (!is_stopped_ && node_.up() && process_.expired()) Start();
}

void SimBackupSchedule::Start() {
  files_.Crash(prng_);
  committed_ = {};
  CheckKeptFiles();
  auto process = std::make_shared<std::unique_ptr<Process>>();
  process_ = process;
  node_.Attach(process);
  *process = std::make_unique<Process>(*this, node_.hardware());
}

void SimBackupSchedule::Stop() {
  is_stopped_ = true;
  if (const auto process = process_.lock()) process->reset();
}

void SimBackupSchedule::FailDisk(Prng prng) {
  const auto fault = prng.Chance(1, 2) ? SimFileSystem::Fault::kIoError
                                       : SimFileSystem::Fault::kNoSpace;
  files_.FailAt(files_.operations() + prng.Between(1, 40), fault);
}

void SimBackupSchedule::Heal() {
  files_.FailAt(0, SimFileSystem::Fault::kIoError);
  is_current_ = false;
}

void SimBackupSchedule::Request(net::HttpReply reply) {
  committed_ = world_.checkers().committed().last();
  node_.app()->Handle({.method = "GET", .target = "/v1/cluster/backup"},
                      server::Caller::Local(),
                      [weak = process_, reply = std::move(reply)](
                          net::HttpResponse response) mutable {
                        const auto process = weak.lock();
                        if (process != nullptr && *process != nullptr)
                          reply(std::move(response));
                      });
}

// Reports a violation and returns an empty string if the file is not a backup.
std::string SimBackupSchedule::ReadArchive(const std::string& path) {
  absl::StatusOr<std::string> archive = absl::NotFoundError("it is missing");
  if (files_.HasFile(path))
    archive = server::OpenSealedFile(files_.Contents(path), kBackupPassphrase);
  const absl::Status status =
      archive.ok() ? server::DecodeBackup(*archive).status() : archive.status();
  if (status.ok()) return *archive;
  world_.findings().Report(
      "backup_kept",
      absl::StrCat(path, " was reported as written, but ", status.message()));
  return "";
}

void SimBackupSchedule::OnStatus(const server::BackupStatus& status) {
  const std::string path =
      server::BackupDirectory{options_.directory, kBackupOwner}.PathAt(
          status.last_success);
  // Only the first report after a request has that request's result.
  if (committed_ == raft::LogIndex() || !status.error.empty()) {
    committed_ = {};
    return;
  }
  archive_ = ReadArchive(path);
  if (archive_.empty()) return;
  JACO_RARE("backup: a scheduled backup is written");
  const uint64_t index = server::DecodeBackup(archive_)->meta.index;
  if (index < committed_.value()) {
    world_.findings().Report(
        "backup_is_whole",
        absl::StrCat(path, " ends at index ", index, ", but ",
                     committed_.value(), " was committed before it began"));
  }
  committed_ = {};
  kept_.insert(path);
  is_current_ = true;
}

// The names of backups sort by time.
void SimBackupSchedule::OnRemove(const std::string& path) {
  if (kept_.erase(path) == 0) return;
  std::vector<std::string> names;
  files_.Quietly([&] { names = files_.List(options_.directory).value(); });
  const std::vector<std::string> unsynced =
      files_.UnsyncedNames(options_.directory);
  const int64_t newer =
      std::ranges::count_if(names, [&](const std::string& name) {
        return absl::StrCat(options_.directory, "/", name) > path &&
               std::ranges::count(unsynced, name) == 0;
      });
  if (newer >= options_.retain) return;
  world_.findings().Report(
      "backup_kept",
      absl::StrCat(path, " is deleted with only ", newer, " of ",
                   options_.retain, " newer backups on the disk"));
}

void SimBackupSchedule::CheckKeptFiles() {
  for (const std::string& path : kept_) ReadArchive(path);
}

std::string SimBackupSchedule::WhyNotCurrent() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return "there is no leader";
  const raft::Raft& raft = *world_.node(leader).server()->raft();
  if (!raft.configuration().Contains(world_.IdOf(node_.number()))) return "";
  if (!node_.up()) return "the server is down";
  if (!is_current_) return "no backup has succeeded since the faults";
  std::vector<std::string> names;
  files_.Quietly([&] { names = files_.List(options_.directory).value(); });
  // The schedule ignores backups from when the clock was ahead.
  const std::string latest = server::BackupDirectory{"", kBackupOwner}
                                 .PathAt(node_.hardware().clock.WallNow())
                                 .substr(1);
  std::erase_if(names, [&](const std::string& name) { return name > latest; });
  if (std::ssize(names) <= options_.retain) return "";
  return "the directory has " + absl::StrJoin(names, ", ");
}

}  // namespace jaco::sim
