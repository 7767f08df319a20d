#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/wire/http/http_scenarios.h"
#include "jaco/sim/cluster/wire/http/http_test_bed.h"

namespace jaco::sim {
namespace {

// A model of which connection the server closes to admit a new one.
class HttpEvictionModel {
 public:
  enum class State { kUnauthenticated, kIdle, kBusy };
  struct Entry {
    HttpTestBed::Client* client;
    State state;
  };

  // The entries are in the order of their last activity.
  std::vector<Entry>& entries() { return entries_; }

  // Returns the entry that must go, or the end if there is none.
  std::vector<Entry>::iterator Victim(const net::HttpServerOptions& options,
                                      const std::string& address) {
    std::map<std::string, size_t> counts;
    size_t total = 0;
    size_t most = 0;
    for (const Entry& entry : entries_) {
      if (entry.state != State::kUnauthenticated) continue;
      ++total;
      most = std::max(most, ++counts[entry.client->address]);
    }
    const bool full = entries_.size() == options.connections_max;
    return std::ranges::find_if(entries_, [&](const Entry& entry) {
      if (total == 0) return full && entry.state == State::kIdle;
      if (entry.state != State::kUnauthenticated) return false;
      if (counts[address] == options.strangers_of_one_max) {
        return entry.client->address == address;
      }
      return (full || total == options.strangers_max) &&
             counts[entry.client->address] == most;
    });
  }

 private:
  std::vector<Entry> entries_;
};

}  // namespace

void CheckHttpAuthentication(HttpTestBed& bed) {
  HttpTestBed::Client& client = bed.Connect("10.3.0.1");
  bed.Describe("a valid token");
  if (bed.prng().Chance(1, 2))
    bed.ExpectServed(bed.Send(client, {.token = "user"}));
  HttpPlan plan{.token = "user",
                .body_bytes = 50,
                .style = RequestStyle::Draw(bed.prng())};
  if (bed.prng().Chance(1, 3)) {
    bed.Describe("a token that is revoked while the body is sent");
    const auto request = bed.Prepare(client, plan);
    client.io->Send(request.bytes.header);
    bed.Wait(Seconds(1));
    bed.FailAuthentication(MakeError(ErrorCode::kTokenRevoked, "revoked"));
    client.io->Send(request.bytes.body);
    bed.ExpectRefused(request, 401);
    return;
  }
  const bool forbidden = bed.prng().Chance(1, 3);
  if (forbidden) {
    plan.target = "/v1/cluster/restore";
  } else {
    plan.token = bed.prng().Chance(1, 2) ? "" : "bad";
  }
  bed.Describe(absl::StrCat("the header of a request for ", plan.target,
                            " with the token \"", plan.token, "\""));
  const auto request = bed.Prepare(client, plan);
  client.io->Send(request.bytes.header);
  const ResponseReader reader =
      bed.ExpectRefused(request, forbidden ? 403 : 401);
  bed.Expect(reader.closes() && !reader.continued(),
             "the server is willing to read the body");
}

// Only Nomad's routes wait for a leader, and for 5 s at most.
void CheckHttpElection(HttpTestBed& bed) {
  HttpTestBed::Client& client = bed.Connect("10.3.0.1");
  bed.Describe("authentication without a leader");
  bed.FailAuthentication(MakeError(ErrorCode::kNoLeader, "no leader"));
  bed.ExpectRefused(bed.Send(client, {.token = "user"}), 503);
  const auto request = bed.Send(
      client, {.method = "GET", .target = "/v1/allocations", .token = "user"});
  const bool elected = bed.prng().Chance(2, 3);
  bed.Wait(elected ? bed.prng().Between(Duration(), Milliseconds(4900))
                   : Milliseconds(5100));
  bed.FailAuthentication(absl::OkStatus());
  bed.Wait(Milliseconds(50));
  if (elected) return bed.ExpectServed(request);
  bed.ExpectRefused(request, 500);
}

// Each address has one bucket for tokens and one for passwords. A bucket allows
// ten failures and recovers by one per second.
void CheckHttpThrottling(HttpTestBed& bed) {
  constexpr int64_t kBurst = 10;
  struct Attempt {
    HttpPlan plan;
    bool password;
    bool counts;
    bool served;
  };
  const Attempt attempts[] = {
      {{.token = "bad"}, false, true, false},
      {{.token = "join", .status = 403}, false, true, true},
      {{.token = "Basic bad"}, true, true, false},
      {{.target = "/open", .status = 401}, true, true, true},
      {{.token = ""}, false, false, false},
      {{.token = "user", .status = 403}, false, false, true},
      {{.token = "Basic user"}, true, false, true},
      {{.token = "admin"}, false, false, true}};
  HttpTestBed::Client* const clients[] = {&bed.Connect("10.3.0.1"),
                                          &bed.Connect("10.3.0.2")};
  std::map<std::pair<size_t, bool>, int64_t> failures;
  Prng& prng = bed.prng();
  const Attempt& usual = attempts[prng.Below(5)];
  for (int i = 0; i < 24; ++i) {
    if (prng.Chance(1, 12)) {
      bed.Wait(Seconds(1));
      for (auto& [bucket, count] : failures) {
        count = std::max<int64_t>(0, count - 1);
      }
    }
    const bool varies = i >= kBurst && prng.Chance(1, 2);
    const Attempt& attempt =
        varies ? attempts[prng.Below(std::size(attempts))] : usual;
    const size_t client = varies && prng.Chance(1, 4) ? 1 : 0;
    int64_t& count = failures[{client, attempt.password}];
    bed.Describe(absl::StrCat(attempt.plan.target, " with the token \"",
                              attempt.plan.token, "\" after ", count,
                              " failures"));
    const auto request = bed.Send(*clients[client], attempt.plan);
    const bool recognized = attempt.plan.token == "admin" && !attempt.password;
    if (count == kBurst && !recognized) {
      bed.Expect(bed.ExpectRefused(request, 429).field("retry-after") == "1",
                 "Retry-After is not 1");
      continue;
    }
    if (attempt.counts) ++count;
    if (attempt.served) {
      bed.ExpectServed(request);
    } else {
      bed.ExpectRefused(request, 401);
    }
  }
}

void CheckHttpArchives(HttpTestBed& bed) {
  HttpPlan plan{
      .method = "GET", .target = "/v1/cluster/backup", .delay = Seconds(100)};
  if (bed.prng().Chance(1, 2)) plan.pieces = 1;
  bed.Describe("a backup during another one");
  const auto first = bed.Send(bed.ConnectAnywhere(), plan);
  bed.Wait(Seconds(plan.pieces.has_value() ? 150 : 50));
  for (int i = 0; i < 2; ++i) {
    bed.Expect(!bed.ExpectRefused(bed.Send(bed.ConnectAnywhere(), plan), 429)
                    .field("retry-after")
                    .empty(),
               "Retry-After is missing");
  }
  bed.Describe("a backup after another one");
  if (bed.prng().Chance(1, 2)) {
    bed.ExpectServed(first);
  } else {
    first.client->io->stream().Reset();
    bed.Wait(Seconds(51));
  }
  bed.ExpectServed(bed.Send(bed.ConnectAnywhere(), plan));
}

void CheckHttpEviction(HttpTestBed& bed) {
  using State = HttpEvictionModel::State;
  bed.Describe("more clients than connections");
  Prng& prng = bed.prng();
  HttpEvictionModel model;
  auto& entries = model.entries();
  const uint64_t active_in_four = prng.Between(1, 4);
  for (int i = 0; i < 14; ++i) {
    const std::string address = absl::StrCat("10.3.0.", prng.Below(3));
    const auto victim = model.Victim(bed.options(), address);
    HttpTestBed::Client& client = bed.Connect(address);
    if (victim != entries.end()) {
      bed.ExpectClosed(*victim->client);
      entries.erase(victim);
    } else if (entries.size() == bed.options().connections_max) {
      bed.ExpectRefused(bed.Send(client, {}), 503);
      continue;
    }
    entries.push_back({&client, State::kUnauthenticated});
    const auto chosen = prng.Chance(1, 4) ? entries.begin() : entries.end() - 1;
    if (chosen->state != State::kBusy && prng.Chance(active_in_four, 4)) {
      std::rotate(chosen, chosen + 1, entries.end());
      auto& [active, state] = entries.back();
      // The model assumes that the limits hold between two new connections.
      const bool may_be_anonymous =
          state == State::kUnauthenticated ||
          std::ranges::count(entries, State::kUnauthenticated,
                             &HttpEvictionModel::Entry::state) < 2;
      state = prng.Chance(1, 2) ? State::kBusy : State::kIdle;
      if (may_be_anonymous && prng.Chance(1, 6)) {
        state = State::kUnauthenticated;
      }
      if (state == State::kBusy) {
        bed.Send(*active, {.delay = Seconds(20)});
      } else {
        bed.ExpectServed(bed.Send(
            *active, {.target = state == State::kIdle ? "/plain" : "/open"}));
      }
    }
    bed.Wait(HttpTestBed::kMoment);
    bed.Expect(bed.service().counts().connections == entries.size(),
               "the number of open connections is wrong");
  }
}

}  // namespace jaco::sim
