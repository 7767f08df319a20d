#include "jaco/agent/network/mesh/mesh_trial.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/mesh/mesh_routes.h"
#include "jaco/agent/network/mesh/mesh_rules.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr Subnet kTrialSubnet = {0xc0000200, 24};  // 192.0.2.0/24
constexpr uint32_t kTrialReceiver = kTrialSubnet.first + 2;
constexpr uint32_t kTrialInsider = kTrialSubnet.first + 3;
constexpr uint32_t kTrialOutsider = kTrialSubnet.first + 4;
constexpr uint16_t kTrialPort = 9;
constexpr int kTrialTimeoutMs = 10'000;
constexpr int kTrialRetryMs = 20;

class MeshTrial {
 public:
  // Uses the calling thread's namespace as the node.
  absl::Status Run() {
    namespaces_[layout_.subnet.gateway()] = OpenOwnNamespace();
    absl::Status status = GuardPool(layout_.pool);
    if (status.ok()) status = AddMember(kTrialReceiver, "one");
    if (status.ok()) status = AddMember(kTrialInsider, "one");
    if (status.ok()) status = AddMember(kTrialOutsider, "other");
    if (!status.ok()) return status;
    const auto receiver = Bind(kTrialReceiver, kTrialReceiver);
    if (!receiver.ok()) return receiver.status();
    // The permitted packet is last, so there is no need to wait for the others.
    status = Send(kTrialOutsider, kTrialOutsider, "without any rules");
    status.Update(
        RunNetworkTool({{"nft", "-f", "-"}, MeshRulesOf(layout_, {}, members_)})
            .status());
    status.Update(Send(kTrialOutsider, kTrialOutsider, "from another network"));
    status.Update(Send(kTrialOutsider, kTrialInsider, "with a forged address"));
    status.Update(Send(kTrialInsider, kTrialInsider, "permitted"));
    return status.ok() ? Expect(*receiver, "permitted") : status;
  }

 private:
  absl::Status AddMember(uint32_t address, const std::string& network) {
    auto file = CreateTemporaryNamespace();
    if (!file.ok()) return file.status();
    namespaces_[address] = *std::move(file);
    NetworkRecord& record = members_[{Ipv4Text(address)}];
    record.spec.mesh.networks = {network};
    record.address = address;
    record.link = MemberLinkOf(layout_.name, address);
    const absl::Status status =
        ConnectMember(layout_, SharedPathOf(namespaces_[address]), address);
    return status.ok() ? AwaitLink(address) : status;
  }

  // A new link can lose its first packets, which would seem to be blocked.
  absl::Status AwaitLink(uint32_t member) const {
    const uint32_t gateway = layout_.subnet.gateway();
    const auto node = Bind(gateway, gateway);
    if (!node.ok()) return node.status();
    for (int waited = 0; waited < kTrialTimeoutMs; waited += kTrialRetryMs) {
      const absl::Status status = Send(member, member, "ready", gateway);
      if (!status.ok() || IsReadable(*node, kTrialRetryMs)) return status;
    }
    return absl::UnknownError("a new link carries no packets");
  }

  // Returns a socket in the namespace of `member`, with any address.
  absl::StatusOr<env::Descriptor> Bind(uint32_t member,
                                       uint32_t address) const {
    env::Descriptor file;
    const absl::Status status =
        RunInNamespace(SharedPathOf(namespaces_.at(member)), [&] {
          file = env::Descriptor(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
          return absl::OkStatus();
        });
    if (!status.ok()) return status;
    const int on = 1;
    setsockopt(file.get(), SOL_IP, IP_TRANSPARENT, &on, sizeof(on));
    setsockopt(file.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    const sockaddr_in at = {AF_INET, htons(kTrialPort), {htonl(address)}};
    if (bind(file.get(), reinterpret_cast<const sockaddr*>(&at), sizeof(at)) !=
        0) {
      return env::ErrnoStatus("bind", "a socket", errno);
    }
    return file;
  }

  absl::Status Send(uint32_t member, uint32_t source, absl::string_view text,
                    uint32_t destination = kTrialReceiver) const {
    const auto file = Bind(member, source);
    if (!file.ok()) return file.status();
    const sockaddr_in to = {AF_INET, htons(kTrialPort), {htonl(destination)}};
    if (sendto(file->get(), text.data(), text.size(), 0,
               reinterpret_cast<const sockaddr*>(&to), sizeof(to)) < 0) {
      return env::ErrnoStatus("send", "a packet", errno);
    }
    return absl::OkStatus();
  }

  static bool IsReadable(const env::Descriptor& file, int timeout_ms) {
    pollfd readable = {.fd = file.get(), .events = POLLIN};
    return TEMP_FAILURE_RETRY(poll(&readable, 1, timeout_ms)) == 1;
  }

  static absl::Status Expect(const env::Descriptor& receiver,
                             absl::string_view expected) {
    if (!IsReadable(receiver, kTrialTimeoutMs)) {
      return absl::UnknownError("a permitted packet did not arrive");
    }
    char bytes[64];
    for (ssize_t size = 0; (size = recv(receiver.get(), bytes, sizeof(bytes),
                                        MSG_DONTWAIT)) > 0;) {
      const absl::string_view text(bytes, static_cast<size_t>(size));
      if (text != expected)
        return absl::UnknownError(absl::StrCat("a packet arrived ", text));
    }
    return absl::OkStatus();
  }

  const MeshLayout layout_ = {MeshNameOf(""), kTrialSubnet, kTrialSubnet};
  std::map<uint32_t, env::Descriptor> namespaces_;
  NetworkRecords members_;
};

}  // namespace

absl::Status TryMeshIsolation() {
  const auto node = CreateTemporaryNamespace();
  const absl::Status status =
      node.ok() ? RunInNamespace(SharedPathOf(*node),
                                 [] { return MeshTrial().Run(); })
                : node.status();
  if (status.ok()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat("the self-test of the mesh failed: ", status.message()));
}

}  // namespace jaco::agent
