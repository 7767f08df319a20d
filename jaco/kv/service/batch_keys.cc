#include "jaco/kv/service/batch_keys.h"

#include "jaco/fsm/keys_command.h"

namespace jaco::server {
namespace {

// Reads add keys to prefetch only up to this total count. Without a limit, a
// backlog of reads would load all of their rows into memory.
constexpr size_t kReadsAheadMax = 1024;

template <typename Request>
void AddRange(const Request& request, BatchKeys& found) {
  if (request.range_end().empty()) {
    found.keys.push_back(request.key());
  } else {
    found.is_all = false;
  }
}

void AddOperation(const etcdserverpb::RequestOp& operation, BatchKeys& found) {
  if (operation.has_request_put()) {
    found.keys.emplace_back(operation.request_put().key());
  } else if (operation.has_request_delete_range()) {
    AddRange(operation.request_delete_range(), found);
  } else if (operation.has_request_range() &&
             operation.request_range().revision() <= 0) {
    AddRange(operation.request_range(), found);
  } else {
    found.is_all = false;
  }
}

void AddCommand(const kv::Command& command, BatchKeys& found) {
  if (command.has_put()) {
    found.keys.emplace_back(command.put().key());
  } else if (command.has_delete_range()) {
    AddRange(command.delete_range(), found);
  } else if (command.has_txn()) {
    const etcdserverpb::TxnRequest& txn = command.txn();
    for (const auto& compare : txn.compare()) AddRange(compare, found);
    for (const auto& operation : txn.success()) AddOperation(operation, found);
    for (const auto& operation : txn.failure()) AddOperation(operation, found);
  } else {
    found.is_all = false;
  }
}

}  // namespace

bool ParseKeysEntry(const raft::Entry& entry, kv::Command* command) {
  const absl::string_view bytes = *fsm::KeysPayload(entry.data);
  return command->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

BatchKeys KeysOf(ApplyBatch& batch) {
  BatchKeys found;
  found.keys.reserve(batch.entries.size() + batch.reads.size());
  for (KeyEntry& entry : batch.entries) {
    if (entry.command.has_value() ||
        ParseKeysEntry(*entry.entry, &entry.command.emplace())) {
      AddCommand(*entry.command, found);
    } else {
      entry.command.reset();
      found.is_all = false;
    }
  }
  for (const auto& read : batch.reads) {
    if (read->only_key.empty() || found.keys.size() >= kReadsAheadMax) {
      found.is_all = false;
    } else {
      found.keys.emplace_back(read->only_key);
    }
  }
  return found;
}

}  // namespace jaco::server
