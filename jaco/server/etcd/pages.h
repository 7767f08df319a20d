// The plain pages that etcd serves beside its API, without a word of HTTP.

#ifndef JACO_SERVER_ETCD_PAGES_H_
#define JACO_SERVER_ETCD_PAGES_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/server/etcd/method_table.h"

namespace jaco::server {

struct EtcdPage {
  int http_status = 200;
  std::string content_type = "application/json";
  std::string body;
};

// GET /version.
EtcdPage VersionPage(const EtcdCluster& cluster);

struct HealthQuestion {
  std::vector<std::string> exclude;  // alarms, or checks, that do not matter
  bool serializable = false;         // of /health: asks this server alone
  bool verbose = false;              // of the others: a line for each check
};

// A read that takes longer has failed.
inline constexpr Duration kHealthPatience = Seconds(1);

using PageDone = absl::AnyInvocable<void(EtcdPage)>;
// GET /health.
void HealthPage(const EtcdParts& parts, const HealthQuestion& question,
                PageDone done);
// GET /livez: whether the server answers at all.
void LivePage(const EtcdParts& parts, const HealthQuestion& question,
              PageDone done);
// GET /readyz: whether it can serve clients.
void ReadyPage(const EtcdParts& parts, const HealthQuestion& question,
               PageDone done);

// Any of the three, by its path.
void AskHealth(const EtcdParts& parts, absl::string_view path,
               const HealthQuestion& question, PageDone done);

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_PAGES_H_
