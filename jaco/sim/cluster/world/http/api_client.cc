#include "jaco/sim/cluster/world/http/api_client.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/http/api_call.h"
#include "jaco/sim/cluster/world/http/http_caller.h"
#include "jaco/sim/cluster/world/http/http_port.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {

class ApiClient::Impl {
 public:
  Impl(World& world, std::string track)
      : world_(world),
        track_(std::move(track)),
        prng_(MakeStream(world.seed(), Stream::kBytes, Murmur3(track_).low)) {}

  void Call(NodeNumber server, ApiRequest request, Done done,
            OnBytes on_bytes) {
    JACO_CHECK(!busy());
    pending_ =
        std::make_shared<Pending>(Pending{.server = server,
                                          .done = std::move(done),
                                          .on_bytes = std::move(on_bytes)});
    if (world_.trace().watched()) {
      world_.trace().ShowOn(track_, EventKind::kInvoke, server,
                            absl::StrCat(request.method, " ", request.target));
    }
    const Duration delay = prng_.Between(Microseconds(50), Microseconds(500));
    HttpPort* const port = world_.node(server).http();
    if (port == nullptr) {
      return FailAfter(delay, absl::UnavailableError("connection refused"));
    }
    FailAfter(request.timeout, absl::DeadlineExceededError("timed out"));
    ApiCall call = MakeCall(std::move(request));
    // The size of an archive depends on the version of zlib, and would change
    // how a stream is split.
    const bool gets_archive = call.request.method == "GET" &&
                              call.request.target == "/v1/cluster/backup";
    if (world_.options().client_streams && !gets_archive) {
      if (!http_.has_value()) http_.emplace(world_, track_, Prng(prng_.Next()));
      http_->Begin(server, std::move(call));
      pending_->disconnect = [this] { http_->Abort(); };
    } else {
      pending_->disconnect = port->direct().Begin(std::move(call), delay);
    }
  }

  void Cancel() {
    if (!busy()) return;
    world_.trace().ShowOn(track_, EventKind::kReturn, pending_->server,
                          "abandoned");
    Drop();
  }

  // Abandons the request without a line in the trace.
  void Drop() {
    if (!busy()) return;
    world_.queue().Cancel(pending_->timer);
    if (pending_->disconnect != nullptr) pending_->disconnect();
    pending_ = nullptr;
  }

  bool busy() const { return pending_ != nullptr; }

 private:
  struct Pending {
    NodeNumber server = kWorld;
    Done done;
    OnBytes on_bytes;
    std::string streamed = {};  // Unless on_bytes takes the pieces.
    EventId timer = 0;
    env::Task disconnect = nullptr;
  };

  ApiCall MakeCall(ApiRequest request) {
    const std::weak_ptr<Pending> weak = pending_;
    return {.request = std::move(request),
            .on_bytes =
                [weak](absl::string_view bytes) {
                  const auto pending = weak.lock();
                  if (pending == nullptr) return;
                  if (pending->on_bytes != nullptr) {
                    return pending->on_bytes(bytes);
                  }
                  absl::StrAppend(&pending->streamed, bytes);
                },
            .done =
                [this, weak](absl::StatusOr<ApiResponse> response) {
                  if (weak.expired()) return;
                  pending_->disconnect = nullptr;
                  Finish(std::move(response));
                }};
  }

  void FailAfter(Duration delay, absl::Status error) {
    pending_->timer = world_.queue().Schedule(
        world_.now() + delay, kWorldOwner,
        {EventKind::kClient, kWorld, pending_->server},
        [this, error = std::move(error)] { Finish(error); });
  }

  void Finish(absl::StatusOr<ApiResponse> response) {
    if (response.ok()) response->body += pending_->streamed;
    if (world_.trace().watched()) {
      world_.trace().ShowOn(
          track_, EventKind::kReturn, pending_->server,
          response.ok()
              ? absl::StrCat(response->status)
              : absl::StrCat("unknown: ", response.status().message()));
    }
    Done done = std::move(pending_->done);
    Drop();
    done(std::move(response));
  }

  World& world_;
  const std::string track_;
  Prng prng_;
  std::optional<HttpCaller> http_;
  std::shared_ptr<Pending> pending_;
};

ApiClient::ApiClient(World& world, std::string track)
    : impl_(std::make_shared<Impl>(world, std::move(track))) {}

ApiClient::~ApiClient() { impl_->Drop(); }

void ApiClient::Call(NodeNumber server, ApiRequest request, Done done,
                     OnBytes on_bytes) {
  impl_->Call(server, std::move(request), std::move(done), std::move(on_bytes));
}

void ApiClient::Cancel() { impl_->Cancel(); }

bool ApiClient::busy() const { return impl_->busy(); }

}  // namespace jaco::sim
