// Starts operations on volumes.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/teams.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// The copies that one item of an operation concerns. A target without an ID is
// yet to be created.
struct StartedItem {
  VolumeOperation::Item item;
  std::optional<Volume> target;
};

absl::Status NeedsConsent(const Volume& volume, absl::string_view text) {
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("volume \"", volume.name(), "\" ", text,
                                "; give --accept-loss to go on"));
}

// After a restore, the newest data may be in a copy that an operation retired.
bool MayBeNewerThan(const Volume& other, const Volume& copy) {
  const bool is_retired = other.state() == VOLUME_STATE_RETIRED &&
                          !other.deleting() &&
                          DirectoryOf(other) != DirectoryOf(copy);
  if (!is_retired && other.state() != VOLUME_STATE_FOUND) return false;
  const int64_t changed_ms =
      std::max(ChangeTimeOf(copy), copy.create_unix_ms());
  return other.data_unix_ms() == 0 || other.data_unix_ms() > changed_ms;
}

// Checks a request and works out its operation, without changing the state.
class StartCheck {
 public:
  StartCheck(const JobTables& tables, const VolumeStart& request)
      : tables_(tables), request_(request), kind_(request.kind()) {}

  absl::Status Run() {
    operation.set_kind(kind_);
    operation.set_scheduled(request_.scheduled());
    operation.set_is_partial(request_.is_partial());
    operation.set_accepts_loss(request_.accepts_loss());
    operation.set_lists_connected(request_.lists_connected());
    if (request_.has_page_start())
      operation.set_page_start(request_.page_start());
    if (kind_ <= COPY_KIND_LIST)
      operation.set_name_space(request_.name_space());
    if (kind_ != COPY_KIND_ADOPT && kind_ != COPY_KIND_BACKUP)
      operation.set_host_id(request_.host_id());
    absl::Status status = CheckShape();
    for (const VolumeStart::Item& item : request_.items()) {
      if (status.ok()) status = Add(item);
    }
    if (status.ok() && kind_ == COPY_KIND_PRUNE && !request_.scheduled())
      status = DisplaceScheduledCheck();
    if (status.ok()) status = CheckHost(operation.host_id());
    if (status.ok() && !operation.peer_id().empty())
      status = CheckHost(operation.peer_id());
    if (!status.ok() || !UsesRepository(kind_)) return status;
    const BackupRepository& row =
        *tables_.FindRepository(operation.repository());
    std::string why = WhyHostMayNotOpen(tables_, operation.host_id(), row);
    // A team can restore its backups even after it has lost a pool.
    const bool restores_other =
        kind_ == COPY_KIND_RESTORE &&
        !absl::c_linear_search(row.team_namespaces(), operation.name_space());
    if (why.empty() && (kind_ == COPY_KIND_BACKUP || restores_other))
      why = WhyNamespaceMayNotUse(tables_, operation.name_space(), row);
    return why.empty() ? status : MakeError(ErrorCode::kConflict, why);
  }

  VolumeOperation operation;
  std::vector<StartedItem> items;
  std::set<std::string> displaced;  // The IDs of operations that must end.

 private:
  absl::Status CheckHost(const std::string& id) const {
    const std::string why = WhyHostCannotCopy(tables_, id);
    return why.empty() ? absl::OkStatus()
                       : MakeError(ErrorCode::kConflict, why);
  }

  // That check may read only a part. No check may read during its pruning.
  absl::Status DisplaceScheduledCheck() {
    for (const auto& [id, one] : tables_.copies().active) {
      if (one->kind() != COPY_KIND_PRUNE || !one->scheduled() ||
          one->repository() != operation.repository())
        continue;
      if (one->phase() != VolumeOperation::PHASE_COPYING)
        return MakeError(
            ErrorCode::kConflict,
            absl::StrCat("the repository is being pruned by operation ", id,
                         "; check it when that has ended"));
      displaced.insert(id);
    }
    return absl::OkStatus();
  }

  // Requests leave room for the schedule, and for those of other namespaces.
  bool HasFreeSlot() const {
    size_t requested = 0, own = 0;
    for (const auto& [id, one] : tables_.copies().active) {
      if (one->scheduled()) continue;
      ++requested;
      if (one->name_space() == operation.name_space()) ++own;
    }
    return tables_.copies().active.size() < kActiveOperationsMax &&
           (request_.scheduled() || (requested < kActiveOperationsMax * 3 / 4 &&
                                     own < kActiveOperationsMax / 2));
  }

  absl::Status CheckShape() {
    if (!CopyKind_IsValid(kind_)) return Refused("unknown kind of operation");
    if (request_.items_size() > kOperationItemsMax ||
        (kind_ != COPY_KIND_LIST &&
         request_.items().empty() != (kind_ > COPY_KIND_LIST))) {
      return Refused("an operation on volumes must name from 1 to ",
                     kOperationItemsMax, " of them");
    }
    if (kind_ <= COPY_KIND_LIST && !tables_.HasNamespace(request_.name_space()))
      return Refused("nonexistent namespace \"", request_.name_space(), "\"");
    if (!HasFreeSlot() || tables_.volumes().size() >= kVolumeRowsMax) {
      return MakeError(
          ErrorCode::kTooLarge,
          "the cluster has too many volumes or unfinished operations on them");
    }
    if (!UsesRepository(kind_)) return absl::OkStatus();
    const BackupRepository* repository =
        tables_.FindRepository(request_.repository());
    if (repository == nullptr)
      return MakeError(ErrorCode::kNotFound, "repository not found");
    // It is not known yet which nodes may have the passphrase.
    if (kind_ != COPY_KIND_OPEN && repository->has_undo() &&
        repository->undo().empty())
      return MakeError(
          ErrorCode::kConflict,
          "the repository has not been opened yet; wait, or add it again");
    operation.set_repository(repository->name());
    operation.set_peer_id(repository->host_id());
    return absl::OkStatus();
  }

  absl::Status Add(const VolumeStart::Item& given) {
    const bool fills = kind_ == COPY_KIND_RESTORE || kind_ == COPY_KIND_IMPORT;
    const Volume* row = tables_.FindVolume(given.id());
    const bool needs_row =
        !given.id().empty() || (!fills && kind_ != COPY_KIND_LIST);
    if (needs_row &&
        (row == nullptr || row->deleting() ||
         (!row->name().empty() && row->name_space() != request_.name_space())))
      return NoSuchVolume();
    Volume volume = row != nullptr ? *row : LabelOf(given.volume());
    if (volume.name().empty()) volume.set_name(given.volume().name());
    volume.set_name_space(request_.name_space());
    if (absl::Status status = CheckVolumeSettings(volume); !status.ok())
      return status;
    if (given.snapshot().size() > kNameBytesMax ||
        !absl::c_all_of(given.snapshot(), absl::ascii_isxdigit))
      return Refused("the ID of a backup consists of hexadecimal digits");
    VolumeOperation::Item& item = items.emplace_back().item;
    item.set_name(volume.name());
    item.set_snapshot(given.snapshot());
    if (kind_ == COPY_KIND_LIST) return absl::OkStatus();
    if (absl::Status status = Lock(volume); !status.ok()) return status;
    if (kind_ == COPY_KIND_ADOPT) return AddAdoption(volume);
    if (row != nullptr && !IsCurrent(*row))
      return VolumeConflict(volume, "is not the current copy");
    return fills ? AddFill(volume) : AddRead(volume);
  }

  // A request comes before scheduled copies. A client that imports may be gone.
  absl::Status Lock(const Volume& volume) {
    if (!names_.insert(volume.name()).second)
      return VolumeConflict(volume, "is named twice");
    const VolumeOperation* busy =
        tables_.copies().OperationOn(volume.name_space(), volume.name());
    if (busy == nullptr) return absl::OkStatus();
    const bool yields = busy->scheduled() ? busy->kind() != COPY_KIND_MOVE
                                          : busy->kind() == COPY_KIND_IMPORT &&
                                                kind_ == COPY_KIND_IMPORT;
    if (!yields || request_.scheduled() ||
        busy->phase() != VolumeOperation::PHASE_COPYING) {
      return VolumeConflict(
          volume,
          absl::StrCat("is in the ", KindName(busy->kind()), " operation ",
                       busy->id(), "; wait for it, or cancel it"));
    }
    displaced.insert(busy->id());
    return absl::OkStatus();
  }

  // Notes that all copies that the operation reads are on the node `host_id`.
  static absl::Status Locate(const Volume& copy, std::string& host_id) {
    if (host_id.empty()) host_id = copy.host_id();
    if (host_id != copy.host_id())
      return VolumeConflict(
          copy, "is on another node than the other volumes of the operation");
    return copy.missing()
               ? VolumeConflict(copy, "is missing from its node's disk")
               : absl::OkStatus();
  }

  Volume NewCopyOf(const Volume& volume) const {
    Volume copy = LabelOf(volume);
    copy.clear_directory();
    copy.clear_data_unix_ms();
    copy.set_host_id(request_.host_id());
    if (volume.id().empty() || kind_ == COPY_KIND_REFRESH) copy.clear_history();
    if (volume.id().empty()) copy.clear_origin_id();
    return copy;
  }

  absl::Status AddRead(const Volume& volume) {
    items.back().item.set_source_id(volume.id());
    absl::Status status = CheckHost(volume.host_id());
    if (!volume.has_labelled_event())
      status.Update(
          VolumeConflict(volume, "has not been created on its node yet"));
    if (!status.ok()) return status;
    if (kind_ == COPY_KIND_BACKUP)
      return Locate(volume, *operation.mutable_host_id());
    status = Locate(volume, *operation.mutable_peer_id());
    status.Update(SetTarget(NewCopyOf(volume), nullptr));
    return status;
  }

  // Restored servers may take a found copy for current again. The common origin
  // then shows them that `target` has replaced it.
  void TakeOriginOfFound(Volume& target) const {
    if (target.per_node() ||
        !tables_.VolumesNamed(target.name_space(), target.name()).empty())
      return;
    for (const auto& [id, copy] : tables_.copies().NamedLike(target)) {
      // Other kinds of volume may have the same name on each node.
      const bool is_same = copy->implicit() || target.implicit() ||
                           copy->host_id() == target.host_id();
      if (is_same && copy->state() == VOLUME_STATE_FOUND && !copy->per_node())
        return target.set_origin_id(OriginOf(*copy));
    }
  }

  absl::Status AddFill(const Volume& volume) {
    Volume target = NewCopyOf(volume);
    const Volume* source = ReplacedBy(tables_, target);
    TakeOriginOfFound(target);
    absl::Status status = SetTarget(target, source);
    if (status.ok()) status = CheckReplacing(source);
    if (!status.ok() || request_.accepts_loss()) return status;
    for (const auto& [id, copy] : tables_.copies().NamedLike(volume)) {
      if (IsCurrent(*copy) || copy->deleting() ||
          copy->state() == VOLUME_STATE_INCOMING ||
          copy->state() == VOLUME_STATE_DELETED)
        continue;
      return NeedsConsent(
          volume, absl::StrCat("has data on node ",
                               HostNameOf(tables_, copy->host_id()),
                               ", which `jaco volume adopt` would use"));
    }
    return status;
  }

  absl::Status AddAdoption(const Volume& copy) {
    if (IsCurrent(copy)) return VolumeConflict(copy, "is already in use");
    if (copy.state() == VOLUME_STATE_INCOMING)
      return VolumeConflict(copy, "is incomplete on that node");
    const Volume* source = ReplacedBy(tables_, copy);
    absl::Status status = Locate(copy, *operation.mutable_host_id());
    status.Update(SetTarget(copy, source));
    if (!status.ok() || request_.accepts_loss()) return status;
    if (copy.data_unix_ms() != 0)
      return NeedsConsent(copy, "may have had writes that this copy lacks");
    for (const auto& [id, other] : tables_.copies().NamedLike(copy)) {
      if (id != copy.id() && MayBeNewerThan(*other, copy) &&
          (OriginOf(*other) == OriginOf(copy) ||
           (copy.implicit() && !copy.per_node()))) {
        return NeedsConsent(copy, "was also found on node " +
                                      HostNameOf(tables_, other->host_id()));
      }
    }
    // A reinstalled node has the very directory that the old node had.
    const bool is_same =
        source != nullptr && DirectoryOf(*source) == DirectoryOf(copy) &&
        LabelFits(*source, copy) &&
        (source->missing() || !IsHostReady(tables_, source->host_id()));
    return is_same ? status : CheckReplacing(source);
  }

  absl::Status CheckReplacing(const Volume* source) const {
    if (source == nullptr || request_.accepts_loss()) return absl::OkStatus();
    // The agent has said that it has never had this volume.
    if (source->missing() && !source->has_labelled_event())
      return absl::OkStatus();
    return NeedsConsent(
        *source, absl::StrCat("has data on node ",
                              HostNameOf(tables_, source->host_id()),
                              ", which would be kept but no longer used"));
  }

  absl::Status SetTarget(Volume target, const Volume* replaced) {
    const VolumesByHost& rows =
        tables_.VolumesNamed(target.name_space(), target.name());
    const auto here = rows.find(target.host_id());
    if (here != rows.end() && here->second != replaced)
      return VolumeConflict(target, "is already on node " +
                                        HostNameOf(tables_, target.host_id()));
    items.back().target = std::move(target);
    if (replaced == nullptr) return absl::OkStatus();
    items.back().item.set_source_id(replaced->id());
    items.back().target->set_origin_id(OriginOf(*replaced));
    return IsHostReady(tables_, replaced->host_id())
               ? CheckHost(replaced->host_id())
               : absl::OkStatus();
  }

  const JobTables& tables_;
  const VolumeStart& request_;
  const CopyKind kind_;
  std::set<std::string> names_;
};

}  // namespace

absl::Status CopyChange::Start(const VolumeStart& request) {
  StartCheck check(tables_, request);
  if (absl::Status status = check.Run(); !status.ok()) return status;
  const std::string kind =
      request.kind() == COPY_KIND_PRUNE ? "check" : KindName(request.kind());
  for (const std::string& id : check.displaced)
    Fail(*tables_.FindOperation(id), "interrupted by a requested " + kind);
  VolumeOperation& operation = check.operation;
  for (auto& [item, target] : check.items) {
    if (target.has_value()) {
      for (const auto& [id, copy] :
           Copies(tables_.copies().NamedLike(*target))) {
        if (copy->state() == VOLUME_STATE_INCOMING && !copy->deleting())
          Erase(*copy);
      }
      item.set_target_id(target->id().empty()
                             ? SetState(*target, VOLUME_STATE_INCOMING,
                                        "Began to receive the " + kind)
                             : change_.Save(*target));
    }
    if (!request.scheduled() && request.kind() != COPY_KIND_LIST)
      Audit("volume_" + kind, item.name());
    *operation.add_items() = item;
  }
  if (operation.peer_id() == operation.host_id()) operation.clear_peer_id();
  operation.set_id(change_.NewId());
  operation.set_create_index(change_.index());
  operation.set_create_unix_ms(change_.now());
  change_.outcome_.set_operation_id(operation.id());
  request.kind() == COPY_KIND_ADOPT ? OnCopied(operation) : Save(operation);
  return absl::OkStatus();
}

}  // namespace jaco::jobs
