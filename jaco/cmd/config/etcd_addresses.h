// The URLs in etcd's flags, and the port that Raft uses.

#ifndef JACO_CMD_CONFIG_ETCD_ADDRESSES_H_
#define JACO_CMD_CONFIG_ETCD_ADDRESSES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/cmd/config/etcd_flags.h"

namespace jaco::cmd {

struct EtcdUrl {
  std::string ToString() const;
  bool is_unix() const { return !path.empty(); }

  std::string scheme;
  std::string host;  // With localhost replaced by 127.0.0.1.
  uint16_t port = 0;
  std::string path;  // Of a Unix socket, which has no host or port.
};

// Only `http` and `metrics` may be empty. The URLs of peers and members are
// never Unix sockets: that of a single member becomes port 0 on loopback.
struct EtcdAddresses {
  std::vector<EtcdUrl> clients;
  std::vector<EtcdUrl> http;
  std::vector<EtcdUrl> metrics;
  std::vector<EtcdUrl> advertised_clients;
  std::vector<EtcdUrl> peers;
  std::vector<EtcdUrl> advertised_peers;
  // The names and peer URLs in --initial-cluster. A name may be repeated.
  std::vector<std::pair<std::string, EtcdUrl>> members;
};

// Returns validation_failed with the name of an invalid flag.
absl::StatusOr<EtcdAddresses> ParseEtcdAddresses(const EtcdFlags& flags);

// Returns true if all members are on loopback, and so is this server's peer
// port.
bool IsLoopbackCluster(const EtcdAddresses& addresses);
// Returns the host of the peer port and the Raft port. In a loopback cluster, a
// wildcard is replaced by loopback to keep other hosts out.
std::string PeerListenHost(const EtcdAddresses& addresses);

// Returns the Raft port: the peer port, unless the data directory has a `saved`
// port that the flags do not use.
uint16_t ChooseRaftPort(const EtcdAddresses& addresses,
                        std::optional<uint16_t> saved);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_ADDRESSES_H_
