#include "jaco/sim/workload/operations.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// The maximum number of operations of one client in a run.
constexpr int kOperationsMax = 100'000;

const ClientKind::Share& DrawShare(Prng& prng, const ClientKind& client_kind) {
  uint64_t all = 0;
  for (const ClientKind::Share& share : client_kind.shares) all += share.weight;
  uint64_t die = prng.Below(all);
  for (const ClientKind::Share& share : client_kind.shares) {
    if (die < share.weight) return share;
    die -= share.weight;
  }
  JACO_CHECK(false);
}

// Generates the operations of one client in the order of time.
struct OperationSource {
  // Moves `at` to the next operation. Returns false if none is within `time`.
  bool Advance(Duration time) {
    // Round to whole microseconds, the resolution of scenario files.
    at = at + Microseconds(prng.Tail(kind->pause).microseconds());
    return ++count <= kOperationsMax && at - Instant() < time;
  }

  Operation Draw() {
    const ClientKind::Share& share = DrawShare(prng, *kind);
    return {at, std::string(share.what), client, prng.Next()};
  }

  Prng prng;
  const ClientKind* kind = nullptr;
  uint32_t client = 0;
  Instant at = {};
  int count = 0;
};

// Returns the operations of all sources, sorted by time and then by source.
std::vector<Operation> MergeOperations(std::vector<OperationSource>& sources,
                                       Duration time) {
  using Head = std::pair<Instant, size_t>;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  const auto advance = [&](size_t i) {
    if (sources[i].Advance(time)) heads.emplace(sources[i].at, i);
  };
  for (size_t i = 0; i < sources.size(); ++i) advance(i);
  std::vector<Operation> operations;
  while (!heads.empty()) {
    const size_t i = heads.top().second;
    heads.pop();
    operations.push_back(sources[i].Draw());
    advance(i);
  }
  return operations;
}

}  // namespace

bool ClientKind::Includes(absl::string_view what) const {
  return std::any_of(shares.begin(), shares.end(),
                     [what](const Share& share) { return share.what == what; });
}

std::vector<Operation> DrawOperations(uint64_t seed, Duration time,
                                      const std::vector<ClientKind>& trades) {
  std::vector<OperationSource> sources;
  for (size_t i = 0; i < trades.size(); ++i) {
    for (int client = 0; client < trades[i].clients; ++client) {
      const auto number = static_cast<uint32_t>(client);
      sources.push_back(
          {MakeStream(seed, Stream::kClientOp, i, number), &trades[i], number});
    }
  }
  return MergeOperations(sources, time);
}

absl::Status CheckOperations(const std::vector<Operation>& operations,
                             const std::vector<ClientKind>& trades) {
  for (const Operation& operation : operations) {
    const bool known =
        std::any_of(trades.begin(), trades.end(),
                    [&operation](const ClientKind& client_kind) {
                      return client_kind.Includes(operation.what);
                    });
    if (known) continue;
    std::string names;
    for (const ClientKind& client_kind : trades) {
      for (const ClientKind::Share& share : client_kind.shares) {
        absl::StrAppend(&names, " ", share.what);
      }
    }
    return absl::InvalidArgumentError(
        absl::StrCat("operation at ", (operation.at - Instant()).microseconds(),
                     " us: unknown operation \"", operation.what,
                     "\"; valid operations:", names));
  }
  return absl::OkStatus();
}

OperationQueue::OperationQueue(const std::vector<Operation>& operations,
                               const ClientKind& client_kind) {
  for (const Operation& operation : operations) {
    if (!client_kind.Includes(operation.what)) continue;
    if (queues_.size() <= operation.client) {
      queues_.resize(size_t{operation.client} + 1);
    }
    queues_[operation.client].operations.push_back(operation);
  }
}

const Operation* OperationQueue::Next(uint32_t client, Instant now) {
  if (client >= queues_.size()) return nullptr;
  Queue& queue = queues_[client];
  while (queue.next < queue.operations.size()) {
    const Operation& operation = queue.operations[queue.next++];
    if (operation.at >= now) return &operation;
  }
  return nullptr;
}

}  // namespace jaco::sim
