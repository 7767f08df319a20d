#include "jaco/kv/service/batch_keys.h"

#include <algorithm>
#include <cstddef>

#include "jaco/fsm/keys_command.h"

namespace jaco::server {
namespace {

// Reads add keys to prefetch only up to this total count. Without a limit, a
// backlog of reads would load all of their rows into memory.
constexpr size_t kReadsAheadMax = 1024;

template <typename Request>
bool VisitRange(const Request& request, VisitKey visit) {
  if (!request.range_end().empty()) return false;
  visit(request.key(), 0);
  return true;
}

bool VisitPut(const etcdserverpb::PutRequest& request, VisitKey visit) {
  visit(request.key(), request.value().size());
  return true;
}

bool VisitOperation(const etcdserverpb::RequestOp& operation, VisitKey visit) {
  if (operation.has_request_put()) {
    return VisitPut(operation.request_put(), visit);
  }
  if (operation.has_request_delete_range()) {
    return VisitRange(operation.request_delete_range(), visit);
  }
  return operation.has_request_range() &&
         operation.request_range().revision() <= 0 &&
         VisitRange(operation.request_range(), visit);
}

}  // namespace

bool VisitKeys(const kv::Command& command, VisitKey visit) {
  if (command.has_put()) return VisitPut(command.put(), visit);
  if (command.has_delete_range()) {
    return VisitRange(command.delete_range(), visit);
  }
  bool is_all = command.has_txn() || command.has_group();
  const etcdserverpb::TxnRequest& txn = command.txn();
  for (const auto& compare : txn.compare())
    is_all &= VisitRange(compare, visit);
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const auto& operation : *branch) {
      is_all &= VisitOperation(operation, visit);
    }
  }
  for (const kv::Command& member : command.group().commands()) {
    is_all &= VisitKeys(member, visit);
  }
  return is_all;
}

bool ParseKeysEntry(const raft::Entry& entry, kv::Command* command) {
  const absl::string_view bytes = *fsm::KeysPayload(entry.data);
  return command->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

// The field follows the proposal ID. Wire type 2 is that of a message.
bool IsLeaseTimes(absl::string_view payload) {
  constexpr size_t kProposalIdBytes = 9;
  constexpr char kIdTag = kv::Command::kProposalIdFieldNumber << 3 | 1;
  constexpr char kTag = kv::Command::kLeaseTimesFieldNumber << 3 | 2;
  return payload.size() > kProposalIdBytes && payload[0] == kIdTag &&
         payload[kProposalIdBytes] == kTag;
}

void BatchKeys::Add(KeyEntry& entry) {
  if (!entry.command.has_value() &&
      !ParseKeysEntry(*entry.entry, &entry.command.emplace())) {
    entry.command.reset();
    is_all = false;
    return;
  }
  writes += std::max(1, entry.command->group().commands_size());
  is_all &= VisitKeys(
      *entry.command, [this](absl::string_view key, size_t value_bytes) {
        keys.push_back(key);
        row_bytes_max = std::max(row_bytes_max, key.size() + value_bytes);
      });
}

void BatchKeys::AddReads(const ApplyBatch& batch) {
  keys.reserve(keys.size() + batch.reads.size());
  for (const auto& read : batch.reads) {
    if (read->only_key.empty() || keys.size() >= kReadsAheadMax) {
      is_all = false;
    } else {
      keys.emplace_back(read->only_key);
    }
  }
}

}  // namespace jaco::server
