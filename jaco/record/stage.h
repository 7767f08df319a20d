// One server behind a tape: recorded in jacod, or replayed.

#ifndef JACO_RECORD_STAGE_H_
#define JACO_RECORD_STAGE_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "jaco/env/environment.h"
#include "jaco/front/server_front.h"
#include "jaco/record/tape.h"
#include "jaco/record/taped_calls.h"

namespace jaco::record {

// Each method of Front enters an input, whose handler calls the server; a
// replay runs the same handlers. Loop thread.
class Stage final : public front::Front {
 public:
  // Records into `sink`. `files` are those of the environment's disk.
  Stage(std::unique_ptr<Sink> sink, const front::Settings& settings,
        const env::Environment& real, env::FileSystem* files,
        front::Surroundings surroundings);
  // Replays `source`, from its first input on. All are borrowed.
  Stage(Source* source, Observer* observer, env::FileSystem* files,
        Logger* logger);
  ~Stage() override;

  Tape& tape();
  // The result is null before the first input of a replay.
  front::ServerFront* front() { return front_.get(); }

  void Start(Hooks hooks) override;
  void Handle(const net::HttpRequest& request, const server::Caller& caller,
              net::HttpReply reply) override;
  void Authenticate(absl::string_view token, bool stale,
                    server::Reply<server::Caller> reply) override;
  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;
  void AskHealth(absl::string_view path, const server::HealthQuestion& question,
                 server::PageDone done) override;
  void SetEtcdUrls(server::EtcdUrls urls) override;
  void ReloadCredentials(Done done) override;
  bool HandOver() override;
  void Leave(Done done) override;
  void EndWaits() override;
  front::ServerFront& inside() override { return *front_; }

 private:
  enum class Order : uint8_t {
    kEtcdUrls,
    kReload,
    kHandOver,
    kLeave,
    kEndWaits
  };
  struct World;

  void Listen();
  void OnCreate(Unpacker& arguments);
  void OnStart();
  void OnRequest(Unpacker& arguments);
  void OnOrder(Unpacker& arguments);
  // Takes a callback of the outside, and gives one for the server.
  template <typename Answer>
  absl::AnyInvocable<void(Answer)> Outward(
      absl::AnyInvocable<void(Answer)>& callback);

  const std::unique_ptr<Sink> sink_;
  const front::Surroundings surroundings_;
  const std::shared_ptr<World> world_;
  std::unique_ptr<front::ServerFront> front_;
  std::optional<TapedCalls> calls_;
  std::optional<TapedStreams> streams_;

  // These wait for the handler of the input that is being entered.
  Hooks hooks_;
  Done done_;
  net::HttpReply reply_;
  server::Reply<server::Caller> judged_;
  server::PageDone page_;
  bool handed_over_ = false;
};

}  // namespace jaco::record

#endif  // JACO_RECORD_STAGE_H_
