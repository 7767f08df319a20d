#include "jaco/sim/cluster/jobs/volumes/volume_ledger.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::sim {
namespace {

// Seven days, less the differences between clocks.
constexpr Duration kOldCopyKept = Seconds(7 * 24 * 3600 - 60);

std::vector<uint32_t> CommonWrites(const std::vector<uint32_t>& a,
                                   const std::vector<uint32_t>& b) {
  std::vector<uint32_t> common;
  absl::c_set_intersection(a, b, std::back_inserter(common));
  return common;
}

}  // namespace

void VolumeLedger::Fail(absl::string_view invariant,
                        const VolumeDirectory& directory,
                        absl::string_view what) {
  findings_.Report(
      invariant,
      absl::StrCat("copy ", directory.id, " of volume ", directory.name,
                   " on node ", directory.node->host_id(), " ", what));
}

size_t VolumeLedger::Lacks(const VolumeData& data, const std::string& name) {
  const std::vector<uint32_t>& required = accounts_[name].required;
  if (required == data.writes) return 0;
  return required.size() - CommonWrites(required, data.writes).size();
}

// ---- What the servers can know.

bool VolumeLedger::IsOnReadyNode(const VolumeDirectory& directory) const {
  const jobs::Host* host = tables_.FindHost(directory.node->host_id());
  return host != nullptr && jobs::IsReady(*host);
}

bool VolumeLedger::HasLiveRow(const VolumeDirectory& directory) const {
  return absl::c_any_of(tables_.volumes(), [&](const auto& one) {
    const jobs::Volume& row = one.second;
    return jobs::DirectoryOf(row) == directory.id && !row.deleting() &&
           row.state() != jobs::VOLUME_STATE_DELETED;
  });
}

bool VolumeLedger::IsForgotten(const VolumeDirectory& directory) const {
  if (!may_forget_) return false;
  const uint64_t last = jobs::LastEventOf(directory.label);
  for (const auto& [id, row] : tables_.volumes()) {
    if (jobs::DirectoryOf(row) != directory.id || !row.has_labelled_event())
      continue;
    if (last == 0 || absl::c_any_of(row.history(), [&](const auto& event) {
          return event.id() == last;
        }))
      return false;
  }
  return true;
}

const VolumeDirectory* VolumeLedger::KnownData(const std::string& name) const {
  for (const auto& [id, one] : directories_) {
    if (one.name != name || one.erasable_at != Instant::Never()) continue;
    if (!may_forget_ || IsOnReadyNode(one) || HasLiveRow(one)) return &one;
  }
  return nullptr;
}

template <typename Condition>
bool VolumeLedger::AnyHolder(const std::string& name, Condition condition) {
  return absl::c_any_of(directories_, [&](const auto& entry) {
    const VolumeDirectory& one = entry.second;
    return one.name == name && condition(one) && Lacks(one.data, name) == 0;
  });
}

void VolumeLedger::NoteKnowledge(const std::string& name) {
  if (KnownData(name) == nullptr) accounts_[name].unknown_at = now_;
  if (AnyHolder(name, [this](const auto& one) { return IsForgotten(one); }))
    accounts_[name].forgotten_at = now_;
}

// ---- What the operator has asked for.

VolumeDirectory* VolumeLedger::FindByRow(const std::string& row_id) {
  const jobs::Volume* row = tables_.FindVolume(row_id);
  const auto found =
      directories_.find(row == nullptr ? row_id : jobs::DirectoryOf(*row));
  return found == directories_.end() ? nullptr : &found->second;
}

void VolumeLedger::BeforeEntry(const jobs::Command& command) {
  for (const auto& [name, account] : accounts_) NoteKnowledge(name);
  deletable_.clear();
  const jobs::Volume* named = tables_.FindVolume(command.volume_delete().id());
  if (named == nullptr) return;
  for (const auto& [id, row] : tables_.volumes()) {
    if (&row == named ||
        (jobs::IsCurrent(*named) && row.name() == named->name() &&
         row.state() != jobs::VOLUME_STATE_FOUND))
      deletable_.push_back(row);
  }
}

void VolumeLedger::AfterEntry(const jobs::Command& command, uint64_t index) {
  may_forget_ |= command.has_host_purge();
  OnDeletion(command.volume_delete(), index);
  for (const auto& [id, row] : tables_.volumes()) {
    if (row.create_index() == index && jobs::IsCurrent(row))
      new_volumes_[id] = row.name();
  }
  for (const auto& [id, operation] : tables_.operations()) {
    if (operation.modify_index() != index) continue;
    if (operation.create_index() == index &&
        command.volume().start().accepts_loss())
      consents_.insert(id);
    if (operation.phase() != jobs::VolumeOperation::PHASE_DONE ||
        operation.kind() == jobs::COPY_KIND_REFRESH)
      continue;
    for (const auto& item : operation.items()) OnSwitch(operation, item);
  }
}

void VolumeLedger::AfterRollback() {
  may_forget_ = true;
  rolled_back_at_ = now_;
}

void VolumeLedger::OnDeletion(const jobs::VolumeDelete& request,
                              uint64_t index) {
  for (const jobs::Volume& before : deletable_) {
    const jobs::Volume* row = tables_.FindVolume(before.id());
    const auto found = directories_.find(jobs::DirectoryOf(before));
    if (found == directories_.end() ||
        (row != nullptr && row->modify_index() != index))
      continue;
    VolumeDirectory& one = found->second;
    one.is_deleted = one.has_stale_label = true;
    one.deleted_at = now_;
    one.erasable_at =
        std::min(one.erasable_at,
                 request.purge() ? calendar_ : calendar_ + kOldCopyKept);
    if (!IsOnReadyNode(one) || one.node->MayNotKnow(rolled_back_at_, now_))
      one.displaced_at = now_;
  }
}

void VolumeLedger::OnSwitch(const jobs::VolumeOperation& operation,
                            const jobs::VolumeOperation::Item& item) {
  VolumeDirectory* target = FindByRow(item.target_id());
  if (target == nullptr) return;
  const bool moves = operation.kind() == jobs::COPY_KIND_MOVE;
  const auto is_given_up = [&](const VolumeDirectory& one) {
    return moves ? IsForgotten(one) && !IsOnReadyNode(one)
                 : IsForgotten(one) || one.is_deleted;
  };
  if (consents_.contains(operation.id()) || AnyHolder(item.name(), is_given_up))
    AcceptLoss(item.name(), *target);
  VolumeDirectory* source = FindByRow(item.source_id());
  if (!moves || source == nullptr) return;
  source->has_stale_label |= !IsOnReadyNode(*source);
  if (source->data.writes == target->data.writes)
    source->erasable_at =
        std::min(source->erasable_at, calendar_ + kOldCopyKept);
}

void VolumeLedger::AcceptLoss(const std::string& name,
                              VolumeDirectory& successor) {
  Account& account = accounts_[name];
  account.required = CommonWrites(account.required, successor.data.writes);
  successor.displaced_at = Instant();
  successor.hidden_data.clear();
  for (auto& [id, one] : directories_) {
    if (&one == &successor || one.label.name() != name ||
        (IsOnReadyNode(one) && !IsForgotten(one)))
      continue;
    one.displaced_at = now_;
    one.has_stale_label = true;
  }
}

// ---- What agents do.

void VolumeLedger::Create(const std::string& id, NodeContact& node) {
  VolumeDirectory& directory = directories_[id] = {.id = id, .node = &node};
  directory.label.set_directory(id);
  directory.data.is_whole = new_volumes_.contains(id);
  if (!directory.data.is_whole) return;
  const std::string& name = new_volumes_[id];
  const VolumeDirectory* known = KnownData(name);
  if (known == nullptr || node.MayNotKnow(accounts_[name].unknown_at, now_))
    return AcceptLoss(name, directory);
  directory.hidden_data = known->id;
}

void VolumeLedger::Label(const jobs::Volume& label) {
  VolumeDirectory& directory = directories_.at(label.directory());
  const bool was_current = jobs::IsCurrent(directory.label);
  directory.label = label;
  if (jobs::IsCurrent(label)) return;
  // A move takes over the data of a revived copy, as a task would.
  const jobs::VolumeOperation* busy =
      tables_.copies().OperationOn(label.name_space(), label.name());
  const bool is_moved = busy != nullptr &&
                        busy->kind() == jobs::COPY_KIND_MOVE &&
                        absl::c_any_of(busy->items(), [&](const auto& item) {
                          return FindByRow(item.source_id()) == &directory;
                        });
  if (was_current && is_moved && label.state() == jobs::VOLUME_STATE_RETIRED &&
      directory.has_stale_label && directory.is_deleted &&
      rolled_back_at_ >= directory.deleted_at)
    AcceptLoss(label.name(), directory);
  directory.has_stale_label = false;
}

void VolumeLedger::Fill(const std::string& id, VolumeData data) {
  VolumeDirectory& directory = directories_.at(id);
  if (!directory.name.empty())
    Fail("volume_erased", directory, "is overwritten");
  directory.data = std::move(data);
}

void VolumeLedger::Erase(const std::string& id) {
  const VolumeDirectory& directory = directories_.at(id);
  if (!directory.name.empty() && calendar_ < directory.erasable_at)
    Fail("volume_erased", directory, "is erased, but must still be kept");
}

// ---- What tasks do.

void VolumeLedger::Open(const std::string& id, const std::string& name) {
  VolumeDirectory& directory = directories_.at(id);
  directory.name = name;
  if (++directory.writers > 1)
    Fail("volume_twice", directory, "has two writers");
  if (!directory.data.is_whole)
    Fail("volume_partial", directory, "is served, but is incomplete");
  if (!directory.hidden_data.empty())
    Fail("volume_empty", directory,
         "starts empty beside the data in " + directory.hidden_data);
  Write(id);
}

void VolumeLedger::Close(const std::string& id) {
  Write(id);
  --directories_.at(id).writers;
}

void VolumeLedger::Write(const std::string& id) {
  VolumeDirectory& directory = directories_.at(id);
  // The verdict must not depend on which of two nodes writes first in a tick.
  for (auto& [other_id, other] : directories_) {
    if (&other != &directory && other.name == directory.name &&
        other.writers > 0 && other.displaced_at != Instant() &&
        !IsDisplaced(other))
      NoteRevival(other);
  }
  const bool counts = !IsDisplaced(directory);
  if (counts) CheckServed(directory);
  directory.data.writes.push_back(++last_write_);
  if (!counts) return;
  accounts_[directory.name].required = directory.data.writes;
  directory.is_deleted = false;
  directory.erasable_at = Instant::Never();
}

bool VolumeLedger::IsDisplaced(const VolumeDirectory& directory) const {
  return directory.displaced_at != Instant() &&
         directory.node->MayNotKnow(directory.displaced_at, now_);
}

void VolumeLedger::NoteRevival(VolumeDirectory& directory) {
  if (!directory.has_stale_label || rolled_back_at_ == Instant()) return;
  // Only a later rollback can have undone a deletion.
  if (directory.is_deleted && rolled_back_at_ < directory.deleted_at) return;
  const std::string& name = directory.name;
  NoteKnowledge(name);
  if (directory.is_deleted || Lacks(directory.data, name) == 0 ||
      directory.node->MayNotKnow(accounts_[name].forgotten_at, now_))
    AcceptLoss(name, directory);
}

void VolumeLedger::CheckServed(VolumeDirectory& directory) {
  const std::string& name = directory.name;
  NoteRevival(directory);
  for (const auto& [id, other] : directories_) {
    if (other.writers > 0 && other.name == name && &other != &directory &&
        !IsDisplaced(other))
      Fail("volume_twice", directory, "is served at the same time as " + id);
  }
  if (const size_t lost = Lacks(directory.data, name); lost > 0)
    Fail("volume_write", directory,
         absl::StrCat("is served without ", lost, " acknowledged writes"));
}

}  // namespace jaco::sim
