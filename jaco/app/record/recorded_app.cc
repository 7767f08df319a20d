#include "jaco/app/record/recorded_app.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/record/taped_disk.h"
#include "jaco/app/record/taped_loop.h"
#include "jaco/app/record/taped_network.h"
#include "jaco/app/server_routes.h"
#include "jaco/server/apply_batch_limit.h"
#include "jaco/server/permissions.h"

namespace jaco::record {

// The server's whole environment. Work on other threads may outlive the
// `RecordedApp` and keeps this object alive.
struct RecordedApp::World {
  template <typename... OfTape>
  static std::shared_ptr<World> Make(const env::Environment& real,
                                     env::FileSystem* files,
                                     const server::ServerOptions& options,
                                     OfTape... of_tape) {
    const auto world = std::make_shared<World>(real, of_tape...);
    world->disk.emplace(&world->tape, real.disk, files, world);
    world->peers.emplace(&world->tape, options.join_peer,
                         options.bootstrap.peer, world);
    return world;
  }

  template <typename... OfTape>
  explicit World(const env::Environment& outside, OfTape... of_tape)
      : real(outside), tape(of_tape...) {}

  const env::Environment real;
  InputLog tape;
  TapedClock clock{&tape, real.clock};
  TapedLoop loop{&tape, real.loop};
  TapedNetwork network{&tape, real.network};
  TapedEntropy entropy{&tape, real.entropy};
  TapedPki pki{&tape, real.pki};
  TapedHost host{&tape, real.host};
  std::optional<TapedDisk> disk;
  std::optional<TapedPeers> peers;
};

RecordedApp::RecordedApp(std::unique_ptr<Sink> sink,
                         const front::Settings& settings,
                         const env::Environment& real, env::FileSystem* files,
                         front::ProgramContext surroundings)
    : sink_(std::move(sink)),
      surroundings_(std::move(surroundings)),
      world_(
          World::Make(real, files, settings.server, sink_.get(), real.clock)) {
  Listen();
  tape().Enter(Input::kCreate, settings,
               settings.server.bootstrap.peer != nullptr);
}

RecordedApp::RecordedApp(Source* source, Observer* observer,
                         env::FileSystem* files, Logger* logger)
    : world_(World::Make({.logger = logger}, files, {}, source, observer)) {
  Listen();
}

// Destroying the server may schedule work that will never run, so recording
// stops first.
RecordedApp::~RecordedApp() {
  tape().StopRecording();
  streams_.reset();
  calls_.reset();
  front_.reset();
  tape().ForgetAll();
}

InputLog& RecordedApp::tape() { return world_->tape; }

template <typename Answer>
absl::AnyInvocable<void(Answer)> RecordedApp::Outward(
    absl::AnyInvocable<void(Answer)>& callback) {
  return [this,
          callback = std::exchange(callback, nullptr)](Answer answer) mutable {
    tape().CallOut([&] { callback(std::forward<Answer>(answer)); });
  };
}

void RecordedApp::Listen() {
  streams_.emplace(&tape());
  tape().On(Input::kCreate,
            [this](Unpacker& arguments) { OnCreate(arguments); });
  tape().On(Input::kStart, [this](Unpacker&) { OnStart(); });
  tape().On(Input::kRequest,
            [this](Unpacker& arguments) { OnRequest(arguments); });
  tape().On(Input::kOrder, [this](Unpacker& arguments) { OnOrder(arguments); });
  tape().On(Input::kToken, [this](Unpacker& arguments) {
    const auto token = arguments.Take<absl::string_view>();
    front_->Authenticate(token, arguments.Take<bool>(), Outward(judged_));
  });
  tape().On(Input::kHealth, [this](Unpacker& arguments) {
    const auto path = arguments.Take<absl::string_view>();
    front_->AskHealth(path, arguments.Take<server::HealthQuestion>(),
                      Outward(page_));
  });
}

// Creates the server. Sets the pointer options here, because they are not
// recorded, and disables RocksDB's threads in a replay.
void RecordedApp::OnCreate(Unpacker& arguments) {
  auto settings = arguments.Take<front::Settings>();
  server::ServerOptions& options = settings.server;
  World& world = *world_;
  server::LimitApplyBatch(&options.raft);
  options.join_peer = &*world.peers;
  if (arguments.Take<bool>()) options.bootstrap.peer = &*world.peers;
  if (tape().replays())
    options.keys.db.threads = storage::RocksDbThreads::kCaller;
  front_ = std::make_unique<front::ServerApp>(
      settings,
      env::Environment{.clock = &world.clock,
                       .loop = &world.loop,
                       .network = &world.network,
                       .disk = &*world.disk,
                       .entropy = &world.entropy,
                       .logger = world.real.logger,
                       .pki = &world.pki,
                       .host = &world.host},
      surroundings_);
  calls_.emplace(&tape(), &*front_, world.real.clock);
}

void RecordedApp::Start(Hooks hooks) {
  hooks_ = std::move(hooks);
  tape().Enter(Input::kStart);
}

void RecordedApp::OnStart() {
  front_->Start({Outward(hooks_.started), Outward(hooks_.failed),
                 Outward(hooks_.credentials)});
}

void RecordedApp::Handle(const net::HttpRequest& request,
                         const server::Caller& caller, net::HttpReply reply) {
  const net::Route* route =
      net::ServerRoutes().Match(request.method, request.target).route;
  if (route != nullptr && route->traits.skips_recording)
    return front_->Handle(request, caller, std::move(reply));
  reply_ = std::move(reply);
  tape().Enter(Input::kRequest, request, caller);
}

void RecordedApp::OnRequest(Unpacker& arguments) {
  const auto request = arguments.Take<net::HttpRequest>();
  const auto caller = arguments.Take<server::Caller>();
  if (Observer* observer = tape().observer()) {
    observer->OnNote(absl::CHexEscape(absl::StrCat(request.method, " ",
                                                   net::PathOf(request.target),
                                                   " by ", caller.identity)));
  }
  front_->Handle(
      request, caller,
      [this, reply = Outward(reply_)](net::HttpResponse response) mutable {
        tape().Check(static_cast<uint64_t>(response.status));
        if (Observer* observer = tape().observer())
          observer->OnNote(absl::StrCat("answers ", response.status));
        if (response.stream != nullptr)
          response.stream = streams_->Wrap(std::move(response.stream));
        reply(std::move(response));
      });
}

void RecordedApp::Authenticate(absl::string_view token, bool stale,
                               server::Reply<server::Caller> reply) {
  judged_ = std::move(reply);
  tape().Enter(Input::kToken, token, stale);
}

std::shared_ptr<server::Call> RecordedApp::Begin(const etcd::Method& method,
                                                 server::CallMetadata metadata,
                                                 server::Responder* responder) {
  return calls_->Begin(method, std::move(metadata), responder);
}

void RecordedApp::AskHealth(absl::string_view path,
                            const server::HealthQuestion& question,
                            server::PageDone done) {
  page_ = std::move(done);
  tape().Enter(Input::kHealth, path, question);
}

void RecordedApp::SetEtcdUrls(server::EtcdUrls urls) {
  tape().Enter(Input::kOrder, Order::kEtcdUrls, urls);
}

void RecordedApp::ReloadCredentials(Done done) {
  done_ = std::move(done);
  tape().Enter(Input::kOrder, Order::kReload);
}

bool RecordedApp::HandOver() {
  tape().Enter(Input::kOrder, Order::kHandOver);
  return handed_over_;
}

void RecordedApp::Leave(Done done) {
  done_ = std::move(done);
  tape().Enter(Input::kOrder, Order::kLeave);
}

void RecordedApp::EndWaits() { tape().Enter(Input::kOrder, Order::kEndWaits); }

void RecordedApp::OnOrder(Unpacker& arguments) {
  switch (arguments.Take<Order>()) {
    case Order::kEtcdUrls:
      return front_->SetEtcdUrls(arguments.Take<server::EtcdUrls>());
    case Order::kReload:
      return front_->ReloadCredentials(Outward(done_));
    case Order::kHandOver:
      handed_over_ = front_->HandOver();
      return;
    case Order::kLeave:
      return front_->Leave(Outward(done_));
    case Order::kEndWaits:
      return front_->EndWaits();
  }
}

}  // namespace jaco::record
