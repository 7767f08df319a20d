#include "jaco/jobs/network/posix_task_networks.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/bind_front.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/jobs/dns/transport/dns_listener.h"
#include "jaco/jobs/network/bridge/bridge.h"
#include "jaco/jobs/network/bridge/network_table.h"
#include "jaco/jobs/network/bridge/network_tool.h"
#include "jaco/jobs/network/bridge/nft_rules.h"
#include "jaco/jobs/network/bridge/published_ports.h"
#include "jaco/jobs/network/resolver/dns_forwarder.h"
#include "jaco/jobs/network/resolver/resolv_conf.h"
#include "jaco/jobs/network/resolver/service_cache.h"
#include "jaco/jobs/network/resolver/task_resolver.h"

namespace jaco::env {
namespace {

// How often the rules are checked and resolv.conf is read while a bridge
// exists.
constexpr Duration kRepairInterval = Seconds(10);
constexpr size_t kResolvConfBytesMax = 64 << 10;
// Each has its own thread, so that a start does not wait for conntrack.
constexpr Lane kTableLane = Lane::kApply;
constexpr Lane kFlowsLane = Lane::kCompute;

bool MayManageNetworks() {
  constexpr uint32_t kNeeded = 1U << CAP_NET_ADMIN | 1U << CAP_SYS_ADMIN;
  __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {};
  return geteuid() == 0 && syscall(SYS_capget, &header, sets) == 0 &&
         (sets[0].effective & kNeeded) == kNeeded;
}

DnsSettings NodeDnsOf(const NetworkOptions& options) {
  // The file is often a symlink.
  const Descriptor file(
      open(options.resolv_conf.c_str(), O_RDONLY | O_CLOEXEC));
  DnsSettings dns = ParseResolvConf(
      file.ok() ? ReadRest(file.get(), kResolvConfBytesMax) : "");
  if (!options.dns_servers.empty()) dns.servers = options.dns_servers;
  return dns;
}

ResolverClients ClientsOf(const NetworkTable& table) {
  ResolverClients clients = {table.Gateway()};
  for (const auto& [id, record] : table.records()) {
    if (record.address == 0) continue;
    clients.namespaces[Ipv4Text(record.address)] = record.spec.job_namespace;
    if (!record.spec.name.empty()) {
      const std::string network =
          record.spec.job_namespace + "/" + record.spec.name;
      clients.networks[Ipv4Text(record.address)] = network;
      for (const std::string& alias : record.spec.aliases) {
        clients.aliases[{network, alias}].insert(record.address);
      }
    }
    for (const PortMapping& port : record.spec.ports) {
      if (IsOnLoopback(port))
        clients.loopback_ports.emplace(port.address, port.port);
    }
  }
  return clients;
}

class PosixTaskNetworks final : public TaskNetworks {
 public:
  PosixTaskNetworks(NetworkOptions options, PosixEventLoop* loop,
                    Logger* logger)
      : options_(std::move(options)), loop_(*loop), logger_(*logger) {}
  ~PosixTaskNetworks() override { loop_.Cancel(repair_timer_); }

  void Acquire(
      const NetworkId& id, NetworkSpec spec,
      absl::AnyInvocable<void(absl::StatusOr<TaskNetwork>)> done) override {
    const auto network = std::make_shared<absl::StatusOr<TaskNetwork>>();
    Submit(
        [this, id, spec = std::move(spec), network] {
          *network = AcquireIfSupported(id, spec);
          absl::Status status = network->status();
          // The node's network is usable without the resolver.
          if (!status.ok() && spec.mode == NetworkSpec::Mode::kHost) {
            *network = TaskNetwork();
          }
          return status;
        },
        [this, network, done = std::move(done)]() mutable {
          if (network->ok()) AddDns(**network);
          done(std::move(*network));
        });
  }

  void Release(const NetworkId& id, absl::AnyInvocable<void()> done) override {
    Submit([this, id] { return table_.Release(id); }, std::move(done));
  }

  void Sweep(std::set<std::string> kept) override {
    Submit([this, kept = std::move(kept)] { return table_.Sweep(kept); },
           [] {});
  }

  void SetServiceSource(ServiceSource source) override {
    cache_.SetSource(std::move(source));
  }

 private:
  // What the loop thread learns after each change of the table.
  struct Snapshot {
    ResolverClients clients;
    DnsSettings node_dns;
    std::vector<PortMapping> changed_ports;
  };

  absl::StatusOr<TaskNetwork> AcquireIfSupported(const NetworkId& id,
                                                 const NetworkSpec& spec) {
    if (spec.mode != NetworkSpec::Mode::kNone) {
      const absl::Status support = CheckBridgeSupport(options_);
      if (!support.ok()) return support;
    }
    return table_.Acquire(id, spec);
  }

  void AddDns(TaskNetwork& network) const {
    network.dns = node_dns_;
    if (!network.gateway.empty()) network.dns.servers = {network.gateway};
  }

  // Runs `change` on the table's thread, logs its error, and then calls `done`.
  void Submit(absl::AnyInvocable<absl::Status()> change, Task done) {
    const auto snapshot = std::make_shared<Snapshot>();
    threads_.Submit(
        kTableLane,
        [this, snapshot, change = std::move(change)](FileSystem&) mutable {
          absl::Status status = change();
          *snapshot = {ClientsOf(table_), NodeDnsOf(options_),
                       table_.TakeChangedPorts()};
          return status;
        },
        [this, alive = std::weak_ptr(alive_), snapshot,
         done = std::move(done)](const absl::Status& status) mutable {
          if (alive.expired()) return;
          Warn(status);
          Apply(std::move(*snapshot));
          done();
        });
  }

  void Apply(Snapshot snapshot) {
    const std::string gateway = snapshot.clients.gateway;
    node_dns_ = std::move(snapshot.node_dns);
    std::erase(node_dns_.servers, gateway);  // Queries would loop.
    forwarder_.SetServers(node_dns_.servers);
    resolver_.set_clients(std::move(snapshot.clients));
    if (gateway != listening_at_) ListenAt(gateway);
    if (!gateway.empty()) ScheduleRepair();
    for (const PortMapping& port : snapshot.changed_ports) {
      threads_.Submit(
          kFlowsLane,
          [port](FileSystem&) {
            ResetUdpFlows(port);
            return absl::OkStatus();
          },
          [](const absl::Status&) {});
    }
  }

  void ListenAt(const std::string& gateway) {
    listener_.reset();
    listening_at_.clear();
    if (gateway.empty()) return;
    listener_.emplace(loop_.io_context(),
                      absl::bind_front(&TaskResolver::Answer, &resolver_));
    const auto port = listener_->Listen(JoinHostPort(gateway, kResolverPort));
    if (port.ok()) listening_at_ = gateway;
    Warn(port.status());
  }

  void ScheduleRepair() {
    if (repair_timer_ != 0) return;
    repair_timer_ = loop_.After(kRepairInterval, [this] {
      repair_timer_ = 0;
      Submit([this] { return table_.Repair(); }, [] {});
    });
  }

  void Warn(const absl::Status& status) {
    if (!status.ok())
      logger_.Write(LogLevel::kWarning, "network", status.message());
  }

  const NetworkOptions options_;
  PosixEventLoop& loop_;
  Logger& logger_;
  PosixClock clock_;
  DnsSettings node_dns_;
  ServiceCache cache_{&clock_};
  DnsForwarder forwarder_{&loop_};
  TaskResolver resolver_{
      options_.dns_domain, &cache_,
      absl::bind_front(&DnsForwarder::Forward, &forwarder_),
      Prng(static_cast<uint64_t>(absl::ToUnixNanos(clock_.WallNow())))};
  std::optional<net::DnsListener> listener_;
  std::string listening_at_;
  TimerId repair_timer_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  NetworkTable table_{options_};  // Only used on kTableLane.
  PosixFileSystem files_;
  PosixDisk threads_{&loop_, &files_};  // Last, so that they stop first.
};

}  // namespace

absl::Status CheckBridgeSupport(const NetworkOptions& options) {
  const auto needs = [](absl::string_view what) {
    return absl::FailedPreconditionError(
        absl::StrCat("bridge networks need ", what));
  };
  if (!MayManageNetworks()) {
    return needs(
        "an agent that runs as root, with CAP_NET_ADMIN and CAP_SYS_ADMIN");
  }
  if (FindNetworkTool("nft").empty()) return needs("the package nftables");
  if (FindNetworkTool("ip").empty()) return needs("the package iproute2");
  for (const char* plugin : {"bridge", "static"}) {
    if (!FindNetworkTool(plugin, options.cni_path).empty()) continue;
    return needs(absl::StrCat("the CNI plugin `", plugin, "` in ",
                              options.cni_path,
                              "; install containernetworking-plugins"));
  }
  return ChooseSubnet(options.subnet, {}).status();
}

std::string BridgeAddress(const NetworkOptions& options) {
  const auto subnet = Bridge(options).ExpectedSubnet();
  return subnet.ok() ? Ipv4Text(subnet->gateway()) : "";
}

std::unique_ptr<TaskNetworks> OpenPosixTaskNetworks(NetworkOptions options,
                                                    PosixEventLoop* loop,
                                                    Logger* logger) {
  return std::make_unique<PosixTaskNetworks>(std::move(options), loop, logger);
}

void RemoveTaskNetworks(const NetworkOptions& options) {
  NetworkTable(options).Sweep({}).IgnoreError();
}

}  // namespace jaco::env
