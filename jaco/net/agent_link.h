#ifndef JACO_NET_AGENT_LINK_H_
#define JACO_NET_AGENT_LINK_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "jaco/agent/servers.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/interrupt.h"

namespace jaco::net {

// Calls the own server at its unix socket and others over HTTPS, each call on a
// thread of its own. Connections are kept for later calls. Loop thread.
class AgentLink final : public agent::Servers {
 public:
  // A socket shows no certificate: this function says whether the one at `path`
  // is to be trusted. It runs before each call, on the thread of that call.
  using SocketCheck = absl::Status (*)(const std::string& path);

  // `loop` is borrowed and outlives the link.
  AgentLink(std::string own_socket, SocketCheck check, env::EventLoop* loop);
  // Interrupts the calls that are under way.
  ~AgentLink() override;

  // See Servers. Also rate_limited, beyond kCallsMax.
  void Call(const agent::Destination& to, const jobs::AgentCall& call,
            Duration timeout, Done done) override;

 private:
  struct Line;
  struct Pending {
    std::unique_ptr<Line> line;
    Done done;
    std::thread thread;
  };

  absl::StatusOr<std::unique_ptr<Line>> TakeLine(const agent::Destination& to);
  absl::StatusOr<jobs::Work> Ask(Line& line, const std::string& body,
                                 Duration timeout) const;
  void Refuse(absl::Status reason, Done done);
  void OnAnswer(uint64_t number, absl::StatusOr<jobs::Work> work);

  const std::string own_socket_;
  const SocketCheck check_;
  env::EventLoop* const loop_;
  Interrupt interrupt_;
  std::deque<std::unique_ptr<Line>> idle_;  // the last that was used is first
  uint64_t calls_ = 0;
  std::map<uint64_t, Pending> pending_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::net

#endif  // JACO_NET_AGENT_LINK_H_
