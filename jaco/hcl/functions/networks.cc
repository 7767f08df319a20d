#include <arpa/inet.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/numeric/int128.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/ip_address.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"

namespace jaco::hcl {
namespace {

absl::uint128 LowBits(int count) {
  return count == 0 ? 0 : absl::Uint128Max() >> (128 - count);
}

struct Network {
  absl::uint128 Last() const { return first | LowBits(host_bits); }

  absl::uint128 first = 0;
  int bits = 0;  // 32 or 128.
  int host_bits = 0;
};

std::optional<Network> NetworkOf(const Call& call) {
  const absl::string_view text = call.Text(0);
  const size_t slash = text.find('/');
  const std::string bytes = IpBytes(text.substr(0, slash));
  Network network{.bits = 8 * static_cast<int>(bytes.size())};
  int length = 0;
  if (bytes.empty() || slash == text.npos ||
      !absl::SimpleAtoi(text.substr(slash + 1), &length) || length < 0 ||
      length > network.bits) {
    call.Fail(Quoted(text), " is not a prefix such as \"10.0.0.0/8\"");
    return std::nullopt;
  }
  for (const char byte : bytes) {
    network.first = network.first << 8 | static_cast<uint8_t>(byte);
  }
  network.host_bits = network.bits - length;
  network.first &= ~LowBits(network.host_bits);
  return network;
}

std::string AddressText(absl::uint128 address, int bits) {
  uint8_t bytes[16] = {};
  for (int i = bits / 8 - 1; i >= 0; --i, address >>= 8) {
    bytes[i] = static_cast<uint8_t>(address);
  }
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(bits == 32 ? AF_INET : AF_INET6, bytes, text, sizeof(text));
  return text;
}

Value PrefixValue(const Network& network) {
  return TextValue(absl::StrCat(AddressText(network.first, network.bits), "/",
                                network.bits - network.host_bits));
}

// Returns the first subnet of `network` whose prefix is longer by `extra` bits.
std::optional<Network> Narrowed(const Call& call,
                                std::optional<Network> network, int64_t extra) {
  if (!network.has_value() || extra < 0 || extra > network->host_bits) {
    call.Fail("cannot extend ", Quoted(call.Text(0)), " by ", extra, " bits");
    return std::nullopt;
  }
  network->host_bits -= static_cast<int>(extra);
  return network;
}

Value Cidrhost(Call& call) {
  const std::optional<Network> network = NetworkOf(call);
  if (!network.has_value()) return {};
  const int64_t host = call.Integer(1);
  const absl::uint128 offset = host < 0 ? -host - 1 : host;
  if (offset > LowBits(network->host_bits)) {
    return call.Fail(Quoted(call.Text(0)), " has no host ", host);
  }
  return TextValue(
      AddressText(host < 0 ? network->Last() - offset : network->first + offset,
                  network->bits));
}

Value Cidrnetmask(Call& call) {
  const std::optional<Network> network = NetworkOf(call);
  if (!network.has_value()) return {};
  return TextValue(AddressText(~LowBits(network->host_bits), network->bits));
}

Value Cidrsubnet(Call& call) {
  const int64_t extra = call.Integer(1);
  const int64_t index = call.Integer(2);
  std::optional<Network> subnet = Narrowed(call, NetworkOf(call), extra);
  if (!subnet.has_value()) return {};
  if (index < 0 || index > LowBits(static_cast<int>(extra))) {
    return call.Fail("the number ", index, " does not fit in ", extra, " bits");
  }
  subnet->first += (LowBits(subnet->host_bits) + 1) * index;
  return PrefixValue(*subnet);
}

Value Cidrsubnets(Call& call) {
  const std::optional<Network> network = NetworkOf(call);
  Value list = EmptyList(Value::kUniform);
  absl::uint128 used = 0;  // The last address of the previous subnet.
  for (size_t i = 1; i < call.arguments.size(); ++i) {
    std::optional<Network> subnet = Narrowed(call, network, call.Integer(i));
    if (!subnet.has_value()) return {};
    if (i > 1) {
      used |= LowBits(subnet->host_bits);
      if (used == network->Last()) {
        return call.Fail(Quoted(call.Text(0)), " has no space for subnet ", i);
      }
      subnet->first = used + 1;
    }
    used = subnet->Last();
    list.items.push_back(PrefixValue(*subnet));
  }
  return list;
}

}  // namespace

absl::Span<const Function> NetworkFunctions() {
  static constexpr Function kFunctions[] = {
      {"cidrhost", "si", Cidrhost},
      {"cidrnetmask", "s", Cidrnetmask},
      {"cidrsubnet", "sii", Cidrsubnet},
      {"cidrsubnets", "si*", Cidrsubnets},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
