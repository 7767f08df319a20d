#include "jaco/jobs/network/bridge/bridge.h"

#include <fcntl.h>
#include <net/if.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/isolation/store_files.h"
#include "jaco/jobs/network/bridge/network_tool.h"
#include "jaco/jobs/network/bridge/nft_rules.h"

namespace jaco::env {
namespace {

constexpr size_t kRoutesBytesMax = 16 << 20;
constexpr int kEthernetMtu = 1500;

constexpr char kCniConfiguration[] = R"({
  "cniVersion": "0.4.0", "name": "jaco", "type": "bridge",
  "bridge": "$0", "mtu": $1, "hairpinMode": true,
  "ipam": {"type": "static", "addresses": [{"address": "$2", "gateway": "$3"}],
           "routes": [{"dst": "0.0.0.0/0"}]}})";

std::vector<NodeRoute> ReadNodeRoutes() {
  return ParseRoutes(
      ReadAt(AT_FDCWD, "/proc/thread-self/net/route", kRoutesBytesMax)
          .value_or(""));
}

// Returns the largest packet size that every default route carries.
int UplinkMtu() {
  const Descriptor control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  int mtu = kEthernetMtu;
  for (const NodeRoute& route : ReadNodeRoutes()) {
    ifreq request = {};
    route.interface.copy(request.ifr_name, IFNAMSIZ - 1);
    if (route.destination.bits == 0 &&
        ioctl(control.get(), SIOCGIFMTU, &request) == 0) {
      mtu = std::min(mtu, request.ifr_mtu);
    }
  }
  return mtu;
}

// The plugin lists the bridge, the node's end and the namespace's end.
absl::StatusOr<std::string> LinkInCniResult(const std::string& text) {
  boost::json::error_code error;
  const boost::json::value result = boost::json::parse(text, error);
  const auto* const name = result.find_pointer("/interfaces/1/name", error);
  if (name == nullptr || !name->is_string()) {
    return absl::UnknownError("the CNI plugin `bridge` reported no interface");
  }
  return std::string(name->get_string().c_str());
}

// `change` is an iptables command with its chain and position.
void ChangeForwardRule(std::vector<std::string> change, const char* side,
                       const std::string& bridge) {
  change.insert(change.begin(), {"iptables", "-w"});
  change.insert(change.end(), {side, bridge, "-j", "ACCEPT"});
  RunNetworkTool({change}).IgnoreError();
}

// Returns the position at which the listed chain refuses all remaining packets,
// or 0 if it accepts them. The listing's first line is the policy.
size_t PositionOfFinalDrop(const std::string& chain) {
  const std::vector<absl::string_view> lines =
      absl::StrSplit(chain, '\n', absl::SkipEmpty());
  for (size_t i = 1; i < lines.size(); ++i) {
    if (lines[i] == "-A FORWARD -j DROP" ||
        absl::StartsWith(lines[i], "-A FORWARD -j REJECT ")) {
      return i;
    }
  }
  return absl::StrContains(chain, "-P FORWARD DROP") ? lines.size() : 0;
}

std::string IptablesForwardChain() {
  return RunNetworkTool({{"iptables", "-w", "-S", "FORWARD"}}).value_or("");
}

}  // namespace

Bridge::Bridge(const NetworkOptions& options)
    : options_(options),
      name_(absl::StrFormat("jaco%08x", Murmur3(options.root).low >> 32)) {}

void Bridge::Adopt() {
  for (const NodeRoute& route : ReadNodeRoutes()) {
    if (route.interface == name_) subnet_ = route.destination;
  }
}

absl::StatusOr<Subnet> Bridge::ExpectedSubnet() const {
  const std::vector<NodeRoute> routes = ReadNodeRoutes();
  for (const NodeRoute& route : routes) {
    if (route.interface == name_) return route.destination;
  }
  return ChooseSubnet(options_.subnet, routes);
}

absl::Status Bridge::Create() {
  // The lock keeps two agents from choosing the same subnet.
  const auto lock = LockDirectory(options_.run_directory, LOCK_EX);
  if (!lock.ok()) return lock.status();
  const auto subnet = ChooseSubnet(options_.subnet, ReadNodeRoutes());
  if (!subnet.ok()) return subnet.status();
  const std::string script = absl::Substitute(
      "link add $0 address $1 type bridge\n"
      "address add $2 dev $0\n"
      "link set $0 up\n",
      name_, MacOf(subnet->gateway()), subnet->Cidr(subnet->gateway()));
  const auto created = RunNetworkTool({{"ip", "-batch", "-"}, script});
  if (!created.ok()) return created.status();
  subnet_ = *subnet;
  SetNetworkParameter("ipv6/conf/" + name_ + "/disable_ipv6", "1")
      .IgnoreError();
  PassIptables();
  return absl::OkStatus();
}

// The bridge goes last, because it tells the next agent that rules may exist.
void Bridge::Remove() {
  subnet_.reset();
  if (!HasLink(name_)) return;
  for (const char* family : {"ip", "bridge"}) {
    RunNetworkTool({{"nft", "delete", "table", family, name_}}).IgnoreError();
  }
  if (absl::StrContains(IptablesForwardChain(), name_)) {
    for (const char* side : {"-i", "-o"}) {
      ChangeForwardRule({"-D", "FORWARD"}, side, name_);
    }
  }
  DeleteLink(name_);
}

absl::Status Bridge::WriteRules(const NetworkRecords& records) const {
  absl::Status status =
      RunNetworkTool({{"nft", "-f", "-"}, NftRulesOf(name_, *subnet_, records)})
          .status();
  if (!status.ok()) return status;
  bool uses_loopback = false;
  for (const auto& [id, record] : records) {
    uses_loopback |= std::ranges::any_of(record.spec.ports, IsOnLoopback);
  }
  return SetNetworkParameter("ipv4/conf/" + name_ + "/route_localnet",
                             uses_loopback ? "1" : "0");
}

bool Bridge::HasRules() const {
  const auto has_jump = [this](const char* family) {
    return absl::StrContains(
        RunNetworkTool({{"nft", "list", "chain", family, name_, "prerouting"}})
            .value_or(""),
        "jump");
  };
  return has_jump("ip") && has_jump("bridge");
}

void Bridge::PassIptables() const {
  const std::string chain = IptablesForwardChain();
  const size_t position = PositionOfFinalDrop(chain);
  if (position == 0) return;
  for (const char* side : {"-i", "-o"}) {
    if (absl::StrContains(chain, absl::StrCat(side, " ", name_))) continue;
    ChangeForwardRule({"-I", "FORWARD", absl::StrCat(position)}, side, name_);
  }
}

absl::StatusOr<std::string> Bridge::Connect(const std::string& namespace_path,
                                            uint32_t address) const {
  const absl::Status forwards = SetNetworkParameter("ipv4/ip_forward", "1");
  if (!forwards.ok()) return forwards;
  const auto result = RunNetworkTool(
      {.arguments = {"bridge"},
       .input = absl::Substitute(kCniConfiguration, name_, UplinkMtu(),
                                 subnet_->Cidr(address),
                                 Ipv4Text(subnet_->gateway())),
       .variables = {"CNI_COMMAND=ADD", "CNI_IFNAME=eth0",
                     "CNI_CONTAINERID=" + Ipv4Text(address),
                     "CNI_NETNS=" + namespace_path,
                     "CNI_PATH=" + options_.cni_path,
                     "CNI_ARGS=IgnoreUnknown=1;MAC=" + MacOf(address)},
       .path = options_.cni_path});
  if (!result.ok()) return result.status();
  return LinkInCniResult(*result);
}

bool HasLink(const std::string& name) {
  return !name.empty() && if_nametoindex(name.c_str()) != 0;
}

void DeleteLink(const std::string& name) {
  if (!HasLink(name)) return;
  RunNetworkTool({{"ip", "link", "delete", "dev", name}}).IgnoreError();
}

}  // namespace jaco::env
