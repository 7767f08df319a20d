// Chooses the addresses that a server advertises. An explicitly configured
// address is always used. Otherwise one of the host's addresses is chosen and
// tracked, because a DHCP lease may change and the network may come up after
// the server starts.

#ifndef JACO_SERVER_NODE_ADVERTISE_ADDRESS_H_
#define JACO_SERVER_NODE_ADVERTISE_ADDRESS_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/env/host.h"

namespace jaco::server {

// Returns "10.0.0.5" for "10.0.0.5:7001" and "::1" for "[::1]:7001".
std::string HostOf(absl::string_view address);

// Returns true if `host` is a wildcard address: "0.0.0.0" or "::".
bool IsAnyHost(absl::string_view host);
// Returns true if `host` is a loopback address or "localhost".
bool IsLoopbackHost(absl::string_view host);

// Returns true if other hosts can use the addresses of `interface`. Returns
// false for container bridges and similar local interfaces.
bool IsExternalInterface(absl::string_view interface);

// Returns the address that other hosts are most likely to reach, or an empty
// string. Considers only interfaces for which IsExternalInterface is true, and
// IPv6 addresses only if `ipv6` is set. Prefers private to public and IPv4 to
// IPv6. Ties are broken by the longest common prefix with one of the numeric
// addresses in `near`, then by interface name and address.
std::string BestExternalAddress(const std::vector<env::HostAddress>& addresses,
                                bool ipv6,
                                const std::vector<std::string>& near);

class AdvertiseAddress {
 public:
  // The arguments are peer_address, bootstrap.api_address, certificate_hosts
  // and bootstrap.retry_join of NodeOptions. `host` may be null if the host's
  // addresses are unknown.
  AdvertiseAddress(std::string peer_address, std::string api_address,
                   std::vector<std::string> certificate_hosts, env::Host* host,
                   const std::vector<std::string>& others = {});

  // Returns the address to advertise to peers. Thread-safe. `known` is the
  // address that the cluster has on record. Unless an address is configured,
  // the result is the first of these that applies:
  // - `known`, if the host still has that address.
  // - The host's address nearest to `known` or, without `known`, to the other
  //   servers.
  // - `known` again if the host has no usable address, so that a loopback
  //   address never replaces a better one.
  std::string ForPeers(absl::string_view known) const;

  // Like ForPeers, but prefers a non-loopback `known` without checking that the
  // host still has it. Used before the host's addresses have been read.
  std::string Before(absl::string_view known) const;

  // Returns the API address of a server that advertises `peer_address`. It has
  // the same host unless another one is configured.
  std::string ForClients(absl::string_view peer_address) const;

  // Returns the hosts for the certificate, without duplicates and at most
  // env::kCertificateHostsMax: the configured hosts, `told`, and the host's own
  // addresses if the server listens on a wildcard address.
  std::vector<std::string> ForCertificate(
      const std::vector<std::string>& told) const;

 private:
  std::vector<env::HostAddress> Addresses() const;
  // `known` is a host without a port, or empty.
  std::string Outward(const std::vector<env::HostAddress>& present, bool ipv6,
                      absl::string_view known) const;

  std::string peer_address_, api_address_;
  std::vector<std::string> certificate_hosts_;
  env::Host* host_;
  std::vector<std::string> others_;  // hosts of the other servers
};

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_ADVERTISE_ADDRESS_H_
