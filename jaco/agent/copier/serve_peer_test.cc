#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <utility>

#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {
namespace {

TEST(PermitsTest, AllowsOnlyWhatTheGrantNames) {
  jobs::VolumeGrant grant;
  grant.set_operation_id("move");
  grant.mutable_peer()->set_key("key");
  grant.add_directories("00000000-0000-4000-8000-000000000000");
  PeerRequest request;
  request.set_operation_id("move");
  request.add_directories(grant.directories(0));
  for (const auto kind :
       {PeerRequest::KIND_UNKNOWN, PeerRequest::KIND_SFTP,
        PeerRequest::KIND_LIST_PAUSED, PeerRequest::KIND_RSYNC}) {
    request.set_kind(kind);
    EXPECT_EQ(Permits(grant, "key", request), kind == PeerRequest::KIND_RSYNC);
  }
  EXPECT_FALSE(Permits(grant, "other", request));
  request.set_operation_id("other");
  EXPECT_FALSE(Permits(grant, "key", request));
  request.set_operation_id("move");
  request.add_directories("00000000-0000-4000-8000-000000000001");
  EXPECT_FALSE(Permits(grant, "key", request));
}

// Returns true if a message arrives from a peer that has the expected key.
bool Greet(env::Descriptor socket, bool is_server, char expected_key) {
  WorkOrder order;
  order.set_private_key(std::string(kPrivateKeyBytes, is_server ? 's' : 'c'));
  const Worker worker(order, -1);
  auto tunnel =
      Tunnel::Open(worker, std::move(socket), is_server,
                   {PublicKeyOf(std::string(kPrivateKeyBytes, expected_key))});
  if (!tunnel.ok()) return false;
  PeerRequest message;
  const bool has_arrived = SendFrame(worker, tunnel->fd(), message).ok() &&
                           ReceiveFrame(worker, tunnel->fd(), message).ok();
  tunnel->Close();
  return has_arrived;
}

TEST(TunnelTest, BothSidesCheckTheKey) {
  signal(SIGPIPE, SIG_IGN);
  for (const std::string keys : {"cs", "xs", "cx"}) {
    auto ends = NewSocketPair();
    Child server = Child::Fork([&] {
      ends[1] = env::Descriptor();
      return Greet(std::move(ends[0]), true, keys[0]) ? 0 : 1;
    });
    ends[0] = env::Descriptor();
    EXPECT_EQ(Greet(std::move(ends[1]), false, keys[1]), keys == "cs");
    EXPECT_EQ(server.Finish(Seconds(20)), keys == "cs" ? 0 : 1);
  }
}

}  // namespace
}  // namespace jaco::agent::copier
