#ifndef JACO_AGENT_TRANSPORT_AGENT_LINK_H_
#define JACO_AGENT_TRANSPORT_AGENT_LINK_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "jaco/agent/runner/servers.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/interrupt.h"

namespace jaco::agent {

// The agent's connection to the servers: to its local server over the unix
// socket, and to the others over HTTPS. Each call runs on its own thread, and
// connections are reused. Must be used on the event loop thread.
class AgentLink final : public Servers {
 public:
  // Checks whether the socket at `path` can be trusted, since a unix socket
  // presents no certificate. Runs before each call, on that call's thread.
  using SocketCheck = absl::Status (*)(const std::string& path);

  // `loop` must outlive the link.
  AgentLink(std::string own_socket, SocketCheck check, env::EventLoop* loop);
  // Interrupts the calls in progress.
  ~AgentLink() override;

  // See agent::Servers. Also fails with rate_limited beyond kCallsMax
  // concurrent calls.
  void Call(const Destination& to, const jobs::AgentCall& call,
            Duration timeout, Done done) override;

 private:
  struct Line;
  struct Pending {
    std::unique_ptr<Line> line;
    Done done;
    std::thread thread;
  };

  absl::StatusOr<std::unique_ptr<Line>> TakeLine(const Destination& to);
  absl::StatusOr<jobs::Work> Ask(Line& line, const std::string& body,
                                 Duration timeout) const;
  void Refuse(absl::Status reason, Done done);
  void OnAnswer(uint64_t number, absl::StatusOr<jobs::Work> work);

  const std::string own_socket_;
  const SocketCheck check_;
  env::EventLoop* const loop_;
  net::Interrupt interrupt_;
  std::deque<std::unique_ptr<Line>> idle_;  // most recently used first
  uint64_t calls_ = 0;
  std::map<uint64_t, Pending> pending_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_TRANSPORT_AGENT_LINK_H_
