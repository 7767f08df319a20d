#include "jaco/sim/process/process_clients.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// The latency from a client to a server.
constexpr Duration kCallDelay = Microseconds(100);
// The mean pause between attempts.
constexpr Duration kRetryPause = Milliseconds(40);
// The number of waiting clients that a liveness violation names.
constexpr size_t kUnfinishedShownMax = 3;

}  // namespace

ProcessClients::ProcessClients(ProcessWorld& world,
                               const std::vector<ClientKind>& trades,
                               const std::vector<Operation>& operations,
                               bool roaming, bool link_faults)
    : world_(world),
      owner_(world.queue().NewOwner()),
      client_kinds_(trades),
      roaming_(roaming),
      link_faults_(link_faults) {
  JACO_CHECK_MSG(!trades.empty() && !trades[0].shares.empty(),
                 "Plan::trades defines no client operations");
  world.SetDownObserver([this](NodeNumber server) { OnDown(server); });
  for (size_t client_kind = 0; client_kind < client_kinds_.size();
       ++client_kind) {
    agendas_.emplace_back(operations, client_kinds_[client_kind]);
    // The first client must always exist, because DoOneMore uses it.
    const uint32_t count =
        std::max(agendas_[client_kind].clients(), client_kind == 0 ? 1u : 0u);
    for (uint32_t i = 0; i < count; ++i) {
      clients_.push_back({.client_kind = client_kind, .number = i});
    }
  }
  for (size_t i = 0; i < clients_.size(); ++i) Rest(i);
}

ProcessClients::~ProcessClients() {
  world_.queue().CancelAll(owner_);
  world_.SetDownObserver(nullptr);
}

bool ProcessClients::Idle() const {
  return std::none_of(clients_.begin(), clients_.end(),
                      [](const Client& client) { return client.busy; });
}

void ProcessClients::Rest(size_t index) {
  const Client& client = clients_[index];
  const Operation* next =
      agendas_[client.client_kind].Next(client.number, world_.now());
  if (next == nullptr) return;
  world_.queue().Schedule(
      next->at, owner_,
      {EventKind::kClient, kWorld, kWorld, static_cast<uint32_t>(index)},
      [this, index, next] {
        if (!finishing_) Begin(index, next->what, next->draw);
      });
}

void ProcessClients::DoOneMore() {
  Begin(0, std::string(client_kinds_[0].shares[0].what), Mix64(world_.seed()));
}

void ProcessClients::Begin(size_t index, const std::string& what,
                           uint64_t draw) {
  Client& client = clients_[index];
  client.busy = true;
  client.prng = Prng(draw);
  if (roaming_ && client.prng.Chance(1, 3)) {
    client.server =
        static_cast<NodeNumber>(client.prng.Between(1, world_.servers()));
  }
  client.call = {.operation = ++operations_,
                 .what = what,
                 .client = client.number,
                 .draw = draw,
                 .attempt = 0};
  Attempt(index);
}

void ProcessClients::Attempt(size_t index) {
  Client& client = clients_[index];
  ++client.call.attempt;
  client.attempt = ++calls_;
  client.delivered = false;
  const auto label = static_cast<uint32_t>(index);
  // The call is scheduled as an event of the server, so that a paused server
  // does not receive it.
  world_.queue().Schedule(
      world_.now() + kCallDelay, owner_,
      {EventKind::kClient, client.server, kWorld, label},
      [this, index, attempt = client.attempt] { Arrive(index, attempt); });
  client.timeout = world_.queue().Schedule(
      world_.now() + world_.options().client_timeout, owner_,
      {EventKind::kClient, kWorld, kWorld, label},
      [this, index] { Abandon(index); });
}

bool ProcessClients::IsLost(Client& client, bool is_response) {
  if (!link_faults_ || finishing_ || client.number % 2 == 0) return false;
  const auto home =
      static_cast<NodeNumber>(1 + client.number / 2 % world_.options().servers);
  if (home == client.server) return false;
  const bool is_open = is_response
                           ? world_.fabric().IsOpen(client.server, home)
                           : world_.fabric().IsOpen(home, client.server);
  if (is_open && !client.prng.Chance(world_.options().link.loss, 1'000'000))
    return false;
  world_.trace().Show(
      {EventKind::kLog, client.server},
      absl::StrCat(is_response ? "a response to" : "a request of", " client ",
                   client.number + 1, " is lost"));
  return true;
}

void ProcessClients::Arrive(size_t index, uint64_t attempt) {
  Client& client = clients_[index];
  if (client.attempt != attempt || IsLost(client, /*is_response=*/false))
    return;
  Process* const server = world_.process(client.server);
  if (server == nullptr) return Retry(index);
  client.delivered = true;
  world_.trace().Note(
      {EventKind::kCall, client.server, kWorld, static_cast<uint32_t>(attempt)},
      client.call.what);
  // Copy the call, because the client may move on before `Handle` returns.
  const Call call = client.call;
  const NodeNumber asked = client.server;
  world_.trial().Handle(
      call, *server, [this, index, attempt, asked](bool over) {
        // The server has crashed in a blocking file operation.
        if (world_.process(asked) != nullptr &&
            world_.computer(asked).cut_off().has_value()) {
          return false;
        }
        world_.trace().Note(
            {EventKind::kReply, asked, kWorld, static_cast<uint32_t>(attempt)},
            over ? "over" : "again");
        return OnAnswer(index, attempt, over);
      });
  if (client.attempt == attempt && IsLost(client, /*is_response=*/true)) {
    // The client waits until its timeout, but no response can reach it.
    client.delivered = false;
    world_.trial().OnAbandoned(call);
  }
}

bool ProcessClients::OnAnswer(size_t index, uint64_t attempt, bool over) {
  Client& client = clients_[index];
  if (client.attempt != attempt) return false;
  if (!over) {
    Retry(index);
    return true;
  }
  client.attempt = 0;
  client.busy = false;
  ++completed_;
  world_.queue().Cancel(client.timeout);
  Rest(index);
  return true;
}

void ProcessClients::Abandon(size_t index) {
  const Client& client = clients_[index];
  Retry(index);
  if (client.delivered) world_.trial().OnAbandoned(client.call);
}

void ProcessClients::Retry(size_t index) {
  Client& client = clients_[index];
  client.attempt = 0;
  world_.queue().Cancel(client.timeout);
  client.server =
      static_cast<NodeNumber>(client.prng.Between(1, world_.servers()));
  world_.queue().Schedule(
      world_.now() + client.prng.Tail(kRetryPause), owner_,
      {EventKind::kClient, kWorld, kWorld, static_cast<uint32_t>(index)},
      [this, index] { Attempt(index); });
}

void ProcessClients::OnDown(NodeNumber server) {
  for (size_t i = 0; i < clients_.size(); ++i) {
    if (clients_[i].attempt != 0 && clients_[i].server == server) Abandon(i);
  }
}

std::string ProcessClients::Unfinished() const {
  std::string text;
  size_t count = 0;
  for (const Client& client : clients_) {
    if (!client.busy || ++count > kUnfinishedShownMax) continue;
    absl::StrAppend(&text, "; \"", client.call.what, "\" of client ",
                    client.number + 1, " is in attempt ", client.call.attempt);
  }
  if (count > kUnfinishedShownMax) {
    absl::StrAppend(&text, "; and ", count - kUnfinishedShownMax, " more");
  }
  return text;
}

}  // namespace jaco::sim
