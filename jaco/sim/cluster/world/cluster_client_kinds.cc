#include "jaco/sim/cluster/world/cluster_client_kinds.h"

#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::sim {
namespace {

constexpr int kWatchers = 3;
constexpr int kSessions = 2;
constexpr int kLockers = 2;
// The mean time that a watcher stays connected to one server.
constexpr Duration kWatch = Seconds(4);

}  // namespace

ClusterClientKinds::ClusterClientKinds(const SwarmOptions& options)
    : etcd(options) {
  const Duration pause = options.client_pause;
  const int with_keys =
      options.keys && options.bulk_keys == 0 && !key_api::IsEnabled(options)
          ? 1
          : 0;
  const int with_bulk = options.keys && options.bulk_keys > 0 ? 1 : 0;
  bulk_writes = {
      "bulk writes",
      with_bulk,
      Milliseconds(400),
      {{"bulk-write", 40}, {"bulk-compact", 3}, {"bulk-defragment", 1}}};
  bulk_reads = {"bulk reads",
                with_bulk,
                Milliseconds(400),
                {{"bulk-list", 6}, {"bulk-watch", 2}, {"bulk-corrupt", 1}}};
  // Backups are rare because one costs as much as hundreds of other operations.
  tokens = {"tokens",
            options.clients,
            pause,
            {{"issue", 450}, {"revoke", 300}, {"list", 246}, {"backup", 4}}};
  bearer = {"bearer", 1, pause, {{"show"}}};
  if (HasVolumes(options)) tokens.clients = bearer.clients = 0;
  keys = {"keys",
          options.clients * with_keys,
          pause,
          {{"put", 1890},
           {"get", 1890},
           {"delete", 504},
           {"swap", 1071},
           {"transaction", 945},
           {"compact", 100}}};
  sessions = {"sessions", kSessions * with_keys, pause, {{"lease"}}};
  lockers = {"lockers", kLockers * with_keys, pause, {{"lock"}}};
  watchers = {"watchers", kWatchers * with_keys, kWatch, {{"watch"}}};
  const int with_jobs = options.hosts > 0 ? 1 : 0;
  const uint64_t with_files = options.job_files ? 1 : 0;
  const uint64_t with_volumes = options.containers ? 1 - with_files : 0;
  const uint64_t with_mesh = options.mesh ? with_volumes : 0;
  jobs = {"jobs",
          with_jobs,
          Milliseconds(options.job_files || options.containers ? 250 : 350),
          {{"job-run", 40},
           {"job-stop", 6},
           {"job-evaluate", 2},
           {"job-revert", 3},
           {"job-scale", 3},
           {"job-dispatch", 3 + 5 * with_files},
           {"job-steer", 12},
           {"job-configure", 2},
           {"job-key", 5},
           {"job-collect", 3},
           {"job-watch", 8},
           {"task-move", 5},
           {"task-logs", 8},
           {"task-restart", 3 + 3 * with_files},
           {"host-drain", 5},
           {"host-undrain", 10},
           {"host-eligibility", 4},
           {"host-purge", 1},
           {"host-evaluate", with_files},
           {"job-stable", 2 * with_files},
           {"job-tag", 4 * with_files},
           {"job-stop-now", with_files},
           {"task-move-now", with_files},
           {"host-meta", 2 * with_files},
           {"job-draft", 2 * with_files},
           {"job-invalid", 8 * with_files},
           {"job-calendar", 6 * with_files},
           {"job-app-key", 20 * with_files},
           {"task-signal", 3 * with_files},
           {"job-volume", 16 * with_volumes},
           {"job-secret", 14 * with_volumes},
           {"job-upload", 8 * with_mesh},
           {"job-compose", 14 * with_mesh}}};
  mishaps = {"mishaps",
             with_jobs,
             Milliseconds(1500),
             {{"agent-crash", 8},
              {"host-crash", 4},
              {"host-wipe", 1},
              {"host-cut", 6},
              {"host-disk-full", 1},
              {"task-kill", 5},
              {"host-isolation", 3 * with_mesh},
              {"host-tunnel", 3 * with_mesh},
              {"host-change", 10 * (1 - with_files)},
              {"vault-fault", 4 * with_volumes}}};
  variables = {"variables",
               options.variables ? 1 : 0,
               Milliseconds(50),
               {{"var-put", 10},
                {"var-swap", 10},
                {"var-get", 12},
                {"var-remove", 3},
                {"var-watch", 4},
                {"var-lock", 8},
                {"var-rotate", 1},
                {"var-events", 2}}};
  const int with_api = options.http_api ? 1 : 0;
  const uint64_t job_reads = options.hosts > 0 ? 1 : 0;
  api = {"api",
         3 * with_api,
         Milliseconds(40),
         {{"api-policy", 6},
          {"api-issue", 7},
          {"api-token", 6},
          {"api-user", 3},
          {"api-role", 6},
          {"api-session", 12},
          {"api-acl", 12},
          {"api-audit", 4},
          {"api-var-write", 22},
          {"api-var", 24},
          {"api-keyring", 2},
          {"api-jobs", 60 * job_reads},
          {"api-services", 16 * job_reads},
          {"api-cluster", 8},
          {"api-metrics", 1},
          {"api-key", 1},
          {"api-invalid", 8},
          {"api-probe", 70}}};
  api_watchers = {"api-watchers",
                  5 * with_api,
                  Milliseconds(200),
                  {{"api-acl-wait", 3},
                   {"api-var-wait", 6},
                   {"api-jobs-wait", 20 * job_reads},
                   {"api-services-wait", 6 * job_reads},
                   {"api-events", 7},
                   {"api-task-log", 3 * job_reads},
                   {"api-server-log", 1}}};
}

}  // namespace jaco::sim
