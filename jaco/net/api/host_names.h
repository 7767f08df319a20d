// Classifies and normalizes host names and addresses without looking them up.

#ifndef JACO_NET_API_HOST_NAMES_H_
#define JACO_NET_API_HOST_NAMES_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace jaco::cmd {

// Pairs of an interface's name and one of its addresses.
using InterfaceAddresses = std::vector<std::pair<std::string, std::string>>;

// Returns true if `host` is a numeric address. An IPv6 address may have a zone.
bool IsAddress(const std::string& host);
// Returns true for a wildcard address, such as 0.0.0.0.
bool IsAnyAddress(const std::string& host);
// Returns true for a numeric loopback address.
bool IsLoopbackAddress(const std::string& host);
// Returns a numeric address as a certificate spells it, and a name unchanged.
std::string CanonicalHost(const std::string& host);

// Returns at most `max` distinct hosts for a certificate: loopback and `hosts`.
// A wildcard address stands for the addresses of all external interfaces.
std::vector<std::string> CertificateHosts(const std::vector<std::string>& hosts,
                                          const InterfaceAddresses& interfaces,
                                          size_t max);

}  // namespace jaco::cmd

#endif  // JACO_NET_API_HOST_NAMES_H_
