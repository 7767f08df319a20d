#include "jaco/compose/mesh/subnets.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/crc32c.h"
#include "jaco/compose/loader/values.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::compose {
namespace {

// Only the start of a subnet is used, since 10.0.0.0/8 contains the mesh's
// pool.
constexpr uint32_t kAssignedAddressesMax = 1'024;

struct AddressRange {
  // `text` must pass IsAddressWithPrefix.
  explicit AddressRange(absl::string_view text) {
    for (const absl::string_view part :
         absl::StrSplit(text, absl::ByAnyChar("./"))) {
      first = first << 8 | bits;
      if (!absl::SimpleAtoi(part, &bits)) break;
    }
    first &= ~(size() - 1);
  }

  uint32_t size() const {
    return static_cast<uint32_t>(uint64_t{1} << (32 - bits));
  }
  std::string At(uint32_t offset) const {
    const uint32_t address = first + offset;
    return absl::StrCat(address >> 24, ".", address >> 16 & 0xff, ".",
                        address >> 8 & 0xff, ".", address & 0xff);
  }

  uint32_t first = 0;
  uint32_t bits = 0;
};

// Plans the addresses of one network.
class SubnetPlanner {
 public:
  // `stack` must outlive the object.
  explicit SubnetPlanner(const Stack& stack)
      : stack_(stack), document_(stack.document()) {}

  NetworkAddresses Run(const Value& network,
                       const std::set<std::string>& services) && {
    ReadIpam(Find(network, "ipam"));
    for (const std::string& name : services) {
      const Value* attachments = Find(*stack_.services().at(name), "networks");
      const Value* given =
          attachments == nullptr ? nullptr : Find(*attachments, network.name);
      if (given != nullptr && !TextAt(*given, "ipv4_address").empty())
        Fix(network, name, *Find(*given, "ipv4_address"));
    }
    for (const std::string& name : services) {
      if (!range_.empty() && !result_.of_service.contains(name))
        Assign(network, name);
    }
    return std::move(result_);
  }

 private:
  void ReadIpam(const Value* ipam) {
    Keys keys(document_, ipam, "ipam");
    if (!document_.Text(keys["driver"]).empty())
      document_.Choice(keys["driver"], {"default"});
    for (const Value& config : document_.Items(keys["config"])) {
      const std::string subnet = TextAt(config, "subnet");
      if (subnet.empty()) continue;
      if (absl::StrContains(subnet, ':') || !range_.empty()) {
        document_.Warn(config.line,
                       "\"subnet\" has no effect: a network uses only its "
                       "first IPv4 subnet");
      } else if (jobs::IsAddressWithPrefix(subnet)) {
        ReadSubnet(config, subnet);
      } else {
        document_.Misfit(*Find(config, "subnet"), "a subnet from /8 to /30",
                         subnet);
      }
    }
  }

  void ReadSubnet(const Value& config, const std::string& subnet) {
    const AddressRange all(subnet);
    std::string gateway = TextAt(config, "gateway");
    if (gateway.empty()) gateway = all.At(1);
    result_.gateway = absl::StrCat(gateway, "/", all.bits);
    taken_ = {all.At(0), gateway, all.At(all.size() - 1)};
    for (const Value& one : ItemsAt(config, "aux_addresses"))
      taken_.insert(one.text);
    range_ = TextAt(config, "ip_range");
    if (!jobs::IsAddressWithPrefix(range_)) range_ = subnet;
  }

  void Fix(const Value& network, const std::string& service,
           const Value& given) {
    if (!jobs::IsListenAddress(given.text))
      return document_.Misfit(given, "an IPv4 address", given.text);
    if (!taken_.insert(given.text).second)
      document_.Refuse(given.line, "the address ", Quoted(given.text),
                       " is already in use in network ", Quoted(network.name));
    if (TextAt(network, "external") == "true")
      document_.Warn(given.line, "only the containers in network ",
                     Quoted(network.name), " can reach ", given.text,
                     "; publish ports for other machines");
    result_.of_service[service] = given.text;
  }

  // With a hash, adding a service rarely changes the addresses of the others.
  void Assign(const Value& network, const std::string& service) {
    const AddressRange range(range_);
    const uint32_t size = std::min(range.size(), kAssignedAddressesMax);
    const uint32_t start =
        Crc32c(absl::StrCat(stack_.name(), "/", service)) % size;
    for (uint32_t i = 0; i < size; ++i) {
      const std::string address = range.At((start + i) % size);
      if (!document_.reading().Spend(address.size())) return;
      if (!taken_.insert(address).second) continue;
      result_.of_service[service] = address;
      return;
    }
    document_.Refuse(network.line, range_, " has no free address for service ",
                     Quoted(service), "; use a larger subnet");
  }

  const Stack& stack_;
  const Document& document_;
  std::string range_;  // For services without an ipv4_address. May be empty.
  std::set<std::string> taken_;
  NetworkAddresses result_;
};

}  // namespace

AddressPlan PlanAddresses(const Stack& stack) {
  std::map<std::string, std::set<std::string>> members;
  for (const auto& [name, service] : stack.services()) {
    const std::set<std::string> keys = stack.NetworksOf(*service);
    // The charge bounds the searches for attachments.
    stack.document().reading().Spend(keys.size() *
                                     ItemsAt(*service, "networks").size());
    for (const std::string& key : keys) members[key].insert(name);
  }
  AddressPlan plan;
  for (const auto& [key, services] : members) {
    if (stack.document().reading().aborted()) break;
    if (const Value* network = stack.Lookup("networks", key))
      plan[key] = SubnetPlanner(stack).Run(*network, services);
  }
  return plan;
}

}  // namespace jaco::compose
