#include "jaco/jobs/service/copies/volume_orders.h"

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/copies/volume_mounts.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/variables/variable_cipher.h"

namespace jaco::jobs {
namespace {

absl::StatusOr<server::Keyring> BackupKeysOf(server::NodeHandle* node) {
  const auto keys = server::VariableCipher(node).OpenIdentityKeys();
  if (!keys.ok()) return keys.status();
  return server::Keyring::FromText(keys->StateKey("backup repositories"));
}

TransferPeer TransferPeerOf(const JobTables& tables,
                            const std::string& host_id) {
  TransferPeer peer;
  const Host* host = tables.FindHost(host_id);
  if (host == nullptr) return peer;
  const Pairs& attributes = host->facts().attributes();
  peer.set_name(host->facts().name());
  if (const auto* address = FindValue(attributes, kTransferAddress))
    peer.set_address(*address);
  if (const auto* key = FindValue(attributes, kTransferKey)) peer.set_key(*key);
  return peer;
}

VolumeGrant GrantFor(const JobTables& tables,
                     const VolumeOperation& operation) {
  VolumeGrant grant;
  grant.set_operation_id(operation.id());
  grant.set_kind(operation.kind());
  *grant.mutable_peer() = TransferPeerOf(tables, operation.host_id());
  grant.set_repository(operation.repository());
  if (!CopiesFromPeer(operation.kind())) return grant;
  for (const VolumeOperation::Item& item : operation.items())
    grant.add_directories(DirectoryOf(*tables.FindVolume(item.source_id())));
  *grant.mutable_mounts() = OuterMountsOf(tables, operation);
  return grant;
}

VolumeStep::Item StepItemOf(const JobTables& tables,
                            const VolumeOperation& operation,
                            const VolumeOperation::Item& item) {
  VolumeStep::Item result;
  result.set_snapshot(item.snapshot());
  const Volume* local = tables.FindVolume(
      item.target_id().empty() ? item.source_id() : item.target_id());
  if (local == nullptr) {
    result.mutable_volume()->set_name(item.name());
    return result;
  }
  *result.mutable_volume() = LabelOf(*local);
  if (CopiesFromPeer(operation.kind()))
    result.set_peer_directory(
        DirectoryOf(*tables.FindVolume(item.source_id())));
  if (operation.kind() != COPY_KIND_REFRESH) return result;
  for (const Volume* base : CopiesOf(tables, *local, VOLUME_STATE_STANDBY)) {
    if (base->host_id() == local->host_id() && !base->missing())
      result.set_base_directory(DirectoryOf(*base));
  }
  return result;
}

std::string PassphraseIn(const std::string& secrets) {
  BackupSecrets parsed;
  return parsed.ParseFromString(secrets) ? parsed.passphrase() : "";
}

}  // namespace

absl::Status CheckOwnPassphrase(server::NodeHandle* node,
                                const BackupRepository& repository) {
  if (repository.secrets().empty()) return absl::OkStatus();
  const auto keys = BackupKeysOf(node);
  if (!keys.ok()) return keys.status();
  // A location has many spellings, so only a passphrase keeps a team out.
  const std::string passphrase = PassphraseIn(repository.secrets());
  for (const auto& [name, other] : JobTablesOf(*node).repositories()) {
    if (name == repository.name() ||
        (other.team_pools().empty() && repository.team_pools().empty()) ||
        PassphraseIn(keys->Open(name, other.secrets()).value_or("")) !=
            passphrase)
      continue;
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("repository ", name,
                                  " has this passphrase, and a team's "
                                  "repository needs one of its own"));
  }
  return absl::OkStatus();
}

absl::Status SealSecrets(server::NodeHandle* node,
                         BackupRepository& repository) {
  if (repository.secrets().empty()) return absl::OkStatus();
  const auto keys = BackupKeysOf(node);
  if (!keys.ok()) return keys.status();
  repository.set_secrets(keys->Seal(*node->env().entropy, repository.name(),
                                    repository.secrets()));
  return absl::OkStatus();
}

bool VolumeOrderSource::OnPoll(const std::string& host_id, const Poll& poll) {
  const JobTables& tables = JobTablesOf(*node_);
  if (labels_.size() > 2 * tables.hosts().size() + 16) {
    std::erase_if(labels_, [&](const auto& one) {
      return tables.FindHost(one.first) == nullptr;
    });
  }
  // An older agent counts as having no labels. A restored row of the node
  // cannot tell whether its agent is still old.
  if (poll.has_volumes() && !poll.volumes().has_scanned()) return false;
  const auto& keys = poll.volumes().labels();
  std::set<uint64_t>& known = labels_[host_id];
  const std::set<uint64_t> before =
      std::exchange(known, {keys.begin(), keys.end()});
  return before != known;
}

std::set<std::string> VolumeOrderSource::TakeBusyHosts() {
  std::set<std::string> hosts = std::exchange(busy_hosts_, {});
  for (const auto& [id, operation] : JobTablesOf(*node_).copies().active)
    busy_hosts_.insert({operation->host_id(), operation->peer_id()});
  hosts.insert(busy_hosts_.begin(), busy_hosts_.end());
  return hosts;
}

// An agent without orders creates any volume. The poll shows whether it takes
// orders, because a restored row of the node may date from before its upgrade.
uint64_t VolumeOrderSource::MarkOf(const Host& host, const Poll& poll) const {
  if (!node_->state().Has(fsm::Feature::kDataSafety) || !poll.has_volumes())
    return 0;
  const JobTables& tables = JobTablesOf(*node_);
  uint64_t mark = 0;
  for (const auto& [directory, row] : tables.copies().On(host.id()))
    mark += Murmur3(directory, {row->modify_index(), LastEventOf(*row)}).low;
  for (const auto& [id, operation] : tables.copies().active) {
    const bool works = operation->host_id() == host.id();
    if (!works && operation->peer_id() != host.id()) continue;
    const Host* other =
        tables.FindHost(works ? operation->peer_id() : operation->host_id());
    mark += Murmur3(id, {static_cast<uint64_t>(operation->phase()),
                         other == nullptr ? 0 : other->modify_index()})
                .low;
    if (works && AwaitsLabels(tables, labels_, *operation)) mark += 2;
  }
  return mark | 1;
}

bool VolumeOrderSource::HasUpdates(const Host& host, const Poll& poll) const {
  return poll.has_volumes() && poll.volumes().mark() != MarkOf(host, poll);
}

void VolumeOrderSource::AddStep(const VolumeOperation& operation,
                                VolumeOrders& orders) const {
  const JobTables& tables = JobTablesOf(*node_);
  VolumeStep& step = *orders.add_steps();
  step.set_operation_id(operation.id());
  step.set_kind(operation.kind());
  step.set_name_space(operation.name_space());
  step.set_scheduled(operation.scheduled());
  step.set_lists_connected(operation.lists_connected());
  if (operation.has_page_start()) step.set_page_start(operation.page_start());
  step.set_is_final(operation.phase() == VolumeOperation::PHASE_FINISHING);
  for (const auto& item : operation.items())
    *step.add_items() = StepItemOf(tables, operation, item);
  if (operation.kind() == COPY_KIND_BACKUP)
    *step.mutable_mounts() = OuterMountsOf(tables, operation);
  if (!operation.peer_id().empty())
    *step.mutable_peer() = TransferPeerOf(tables, operation.peer_id());
  const BackupRepository* row = tables.FindRepository(operation.repository());
  if (row == nullptr) return;
  BackupRepository& repository = *step.mutable_repository() = *row;
  repository.clear_unrestored();
  repository.clear_undo();
  if (operation.kind() != COPY_KIND_PRUNE) repository.clear_backup_ids();
  // Without secrets, the step fails on the node.
  const auto keys = BackupKeysOf(node_);
  repository.set_secrets(
      keys.ok() ? keys->Open(row->name(), row->secrets()).value_or("") : "");
}

// The state machine fails an operation that has lost a copy before it switches.
void VolumeOrderSource::Fill(const Host& host, const Poll& poll, Work* work) {
  const uint64_t mark = MarkOf(host, poll);
  if (mark == poll.volumes().mark() && !poll.volumes().wants_orders()) return;
  VolumeOrders& orders = *work->mutable_volumes();
  orders.set_mark(mark);
  if (mark == 0) return;
  const JobTables& tables = JobTablesOf(*node_);
  for (const auto& [directory, row] : tables.copies().On(host.id())) {
    VolumeOrders::Copy& copy = *orders.add_copies();
    *copy.mutable_row() = *row;
    copy.mutable_row()->clear_statuses();
    if (IsCurrent(*row) && labels_.contains(host.id()))
      labels_[host.id()].insert(LabelKey(*row));
    if (IsCurrent(*row) && !row->has_labelled_event())
      copy.set_refusal(WhyNotToCreate(tables, labels_, *row));
  }
  for (const auto& [id, operation] : tables.copies().active) {
    if (operation->phase() == VolumeOperation::PHASE_SWITCHING) continue;
    if (operation->peer_id() == host.id())
      *orders.add_grants() = GrantFor(tables, *operation);
    if (operation->host_id() == host.id() &&
        operation->phase() != VolumeOperation::PHASE_STOPPING &&
        !AwaitsLabels(tables, labels_, *operation))
      AddStep(*operation, orders);
  }
}

}  // namespace jaco::jobs
