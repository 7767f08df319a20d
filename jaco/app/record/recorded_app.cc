#include "jaco/app/record/recorded_app.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/record/recorded_disk.h"
#include "jaco/app/record/recorded_loop.h"
#include "jaco/app/record/recorded_network.h"
#include "jaco/app/server_routes.h"
#include "jaco/server/apply_batch_limit.h"
#include "jaco/server/permissions.h"

namespace jaco::record {

// The server's whole environment. Work on other threads may outlive the
// `RecordedApp` and keeps this object alive.
struct RecordedApp::World {
  template <typename... InputLogArgs>
  static std::shared_ptr<World> Make(const env::Environment& real,
                                     env::FileSystem* files,
                                     const server::ServerOptions& options,
                                     InputLogArgs... input_log_args) {
    const auto world = std::make_shared<World>(real, input_log_args...);
    world->disk.emplace(&world->input_log, real.disk, files, world);
    world->peers.emplace(&world->input_log, options.join_peer,
                         options.bootstrap.peer, options.region.peer, world);
    return world;
  }

  template <typename... InputLogArgs>
  explicit World(const env::Environment& outside,
                 InputLogArgs... input_log_args)
      : real(outside), input_log(input_log_args...) {}

  const env::Environment real;
  InputLog input_log;
  RecordedClock clock{&input_log, real.clock};
  RecordedLoop loop{&input_log, real.loop};
  RecordedNetwork network{&input_log, real.network};
  RecordedEntropy entropy{&input_log, real.entropy};
  RecordedPki pki{&input_log, real.pki};
  RecordedHost host{&input_log, real.host};
  std::optional<RecordedDisk> disk;
  std::optional<RecordedPeers> peers;
};

RecordedApp::RecordedApp(std::unique_ptr<Sink> sink,
                         const app::Settings& settings,
                         const env::Environment& real, env::FileSystem* files,
                         app::ProgramContext surroundings)
    : sink_(std::move(sink)),
      surroundings_(std::move(surroundings)),
      world_(
          World::Make(real, files, settings.server, sink_.get(), real.clock)) {
  Listen();
  input_log().Enter(Input::kCreate, settings,
                    settings.server.bootstrap.peer != nullptr,
                    settings.server.region.peer != nullptr);
}

RecordedApp::RecordedApp(Source* source, Observer* observer,
                         env::FileSystem* files, Logger* logger,
                         app::ProgramContext surroundings)
    : surroundings_(std::move(surroundings)),
      world_(World::Make({.logger = logger}, files, {}, source, observer)) {
  Listen();
}

// Destroying the server may schedule work that will never run, so recording
// stops first.
RecordedApp::~RecordedApp() {
  input_log().StopRecording();
  streams_.reset();
  calls_.reset();
  app_.reset();
  input_log().ForgetAll();
}

InputLog& RecordedApp::input_log() { return world_->input_log; }

template <typename Answer>
absl::AnyInvocable<void(Answer)> RecordedApp::Outward(
    absl::AnyInvocable<void(Answer)>& callback) {
  return [this,
          callback = std::exchange(callback, nullptr)](Answer answer) mutable {
    input_log().CallOut([&] { callback(std::forward<Answer>(answer)); });
  };
}

void RecordedApp::Listen() {
  streams_.emplace(&input_log());
  input_log().On(Input::kCreate,
                 [this](Unpacker& arguments) { OnCreate(arguments); });
  input_log().On(Input::kStart, [this](Unpacker&) { OnStart(); });
  input_log().On(Input::kRequest,
                 [this](Unpacker& arguments) { OnRequest(arguments); });
  input_log().On(Input::kOrder,
                 [this](Unpacker& arguments) { OnOrder(arguments); });
  input_log().On(Input::kToken, [this](Unpacker& arguments) {
    const auto token = arguments.Take<absl::string_view>();
    app_->Authenticate(token, arguments.Take<bool>(), Outward(judged_));
  });
  input_log().On(Input::kHealth, [this](Unpacker& arguments) {
    const auto path = arguments.Take<absl::string_view>();
    app_->AskHealth(path, arguments.Take<server::HealthRequest>(),
                    Outward(page_));
  });
}

// Creates the server. Sets the pointer options here, because they are not
// recorded, and disables RocksDB's threads in a replay.
void RecordedApp::OnCreate(Unpacker& arguments) {
  auto settings = arguments.Take<app::Settings>();
  server::ServerOptions& options = settings.server;
  World& world = *world_;
  server::LimitApplyBatch(&options.raft);
  options.join_peer = &*world.peers;
  if (arguments.Take<bool>()) options.bootstrap.peer = &*world.peers;
  if (arguments.Take<bool>()) options.region.peer = &*world.peers;
  if (input_log().replays())
    options.keys.db.threads = storage::RocksDbThreads::kCaller;
  app_ = std::make_unique<app::ServerApp>(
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
  calls_.emplace(&input_log(), &*app_, world.real.clock);
}

void RecordedApp::Start(Hooks hooks) {
  hooks_ = std::move(hooks);
  input_log().Enter(Input::kStart);
}

void RecordedApp::OnStart() {
  app_->Start({Outward(hooks_.started), Outward(hooks_.failed),
               Outward(hooks_.credentials)});
}

void RecordedApp::Handle(const net::HttpRequest& request,
                         const server::Caller& caller, net::HttpReply reply) {
  const net::Route* route =
      net::ServerRoutes().Match(request.method, request.target).route;
  if (route != nullptr && route->traits.skips_recording)
    return app_->Handle(request, caller, std::move(reply));
  reply_ = std::move(reply);
  input_log().Enter(Input::kRequest, request, caller);
}

void RecordedApp::OnRequest(Unpacker& arguments) {
  const auto request = arguments.Take<net::HttpRequest>();
  const auto caller = arguments.Take<server::Caller>();
  if (Observer* observer = input_log().observer()) {
    observer->OnNote(absl::CHexEscape(absl::StrCat(request.method, " ",
                                                   net::PathOf(request.target),
                                                   " by ", caller.identity)));
  }
  app_->Handle(
      request, caller,
      [this, reply = Outward(reply_)](net::HttpResponse response) mutable {
        input_log().Check(static_cast<uint64_t>(response.status));
        if (Observer* observer = input_log().observer())
          observer->OnNote(absl::StrCat("answers ", response.status));
        if (response.stream != nullptr)
          response.stream = streams_->Wrap(std::move(response.stream));
        reply(std::move(response));
      });
}

void RecordedApp::Authenticate(absl::string_view token, bool stale,
                               server::Reply<server::Caller> reply) {
  judged_ = std::move(reply);
  input_log().Enter(Input::kToken, token, stale);
}

std::shared_ptr<server::Call> RecordedApp::Begin(const etcd::Method& method,
                                                 server::CallMetadata metadata,
                                                 server::Responder* responder) {
  return calls_->Begin(method, std::move(metadata), responder);
}

void RecordedApp::AskHealth(absl::string_view path,
                            const server::HealthRequest& query,
                            server::PageDone done) {
  page_ = std::move(done);
  input_log().Enter(Input::kHealth, path, query);
}

void RecordedApp::SetEtcdUrls(server::EtcdUrls urls) {
  input_log().Enter(Input::kOrder, Order::kEtcdUrls, urls);
}

void RecordedApp::ReloadCredentials(Done done) {
  done_ = std::move(done);
  input_log().Enter(Input::kOrder, Order::kReload);
}

bool RecordedApp::HandOver() {
  input_log().Enter(Input::kOrder, Order::kHandOver);
  return handed_over_;
}

void RecordedApp::Leave(Done done) {
  done_ = std::move(done);
  input_log().Enter(Input::kOrder, Order::kLeave);
}

void RecordedApp::EndWaits() {
  input_log().Enter(Input::kOrder, Order::kEndWaits);
}

void RecordedApp::AddUnsentBytes(int64_t bytes) {
  input_log().Enter(Input::kOrder, Order::kUnsentBytes, bytes);
}

void RecordedApp::Report(const server::BackupStatus& status) {
  input_log().Enter(Input::kOrder, Order::kBackupStatus, status);
}

void RecordedApp::Report(const server::BrowserTlsStatus& status) {
  input_log().Enter(Input::kOrder, Order::kBrowserTlsStatus, status);
}

void RecordedApp::OnOrder(Unpacker& arguments) {
  switch (arguments.Take<Order>()) {
    case Order::kEtcdUrls:
      return app_->SetEtcdUrls(arguments.Take<server::EtcdUrls>());
    case Order::kReload:
      return app_->ReloadCredentials(Outward(done_));
    case Order::kHandOver:
      handed_over_ = app_->HandOver();
      return;
    case Order::kLeave:
      return app_->Leave(Outward(done_));
    case Order::kEndWaits:
      return app_->EndWaits();
    case Order::kUnsentBytes:
      return app_->AddUnsentBytes(arguments.Take<int64_t>());
    case Order::kBackupStatus:
      return app_->Report(arguments.Take<server::BackupStatus>());
    case Order::kBrowserTlsStatus:
      return app_->Report(arguments.Take<server::BrowserTlsStatus>());
  }
}

}  // namespace jaco::record
