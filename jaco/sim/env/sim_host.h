#ifndef JACO_SIM_ENV_SIM_HOST_H_
#define JACO_SIM_ENV_SIM_HOST_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/env/host.h"

namespace jaco::sim {

// A machine like all others but for its address.
class SimHost final : public env::Host {
 public:
  explicit SimHost(std::string address) : address_(std::move(address)) {}

  env::HostFacts Facts(absl::string_view /*path*/) override {
    return {.cores = 4,
            .memory_bytes = uint64_t{8} << 30,
            .os_version = "simulated",
            .uptime_seconds = 3600,
            .addresses = Addresses(),
            .storage_bytes = uint64_t{100} << 30,
            .storage_free_bytes = uint64_t{60} << 30};
  }
  std::vector<env::HostAddress> Addresses() override {
    std::vector<env::HostAddress> all = others;
    if (!address_.empty()) all.push_back({address_, "eth0", false, true});
    return all;
  }
  // Of interfaces before eth0.
  std::vector<env::HostAddress> others;

  // Empty: none.
  void SetAddress(std::string address) { address_ = std::move(address); }

 private:
  std::string address_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_ENV_SIM_HOST_H_
