# Every path of the API, by page, for generate.py. Who may call a path comes from
# testdata/routes/routes.txt, and so does a POST that stands for a PUT.
#
# An operation is [summary, details]. Details: `query` names parameters, `in` and
# `out` are types as in schemas.yaml (or a media type), and `status` is that of
# the example. The example sends `body` to `at`, or else to the path, with the
# further arguments `curl`; with `new`, to a server that has no cluster yet. The
# examples of a page run in their order.

cluster:
  title: The cluster
  operations:
    GET /v1/health: [Whether the server runs., {out: {status: text, lifecycle: text}}]
    GET /v1/version: [The version of the server., {out: {version: text}}]
    GET /v1/cluster/status: [Leader and members as this server knows them., {out: Status}]
    GET /v1/cluster/overview: ['Members with their health and disks, elections, and all that is wrong.', {out: Overview}]
    GET /v1/audit: [Who changed what., {query: since type limit after stale, at: '/v1/audit?since=24h', out: Audit}]
    GET /metrics: [Metrics for Prometheus., {out: text/plain}]
    GET /v1/metrics: [Metrics as Nomad's JSON., {query: format, out: {Gauges: [any], Counters: [any], Samples: [any]}}]
    POST /v1/cluster/init: [Founds a cluster., {new: true, in: {name: 'text?'}, body: '{"name": "demo"}', out: {cluster_id: text, operator_token: text}}]
    GET /v1/cluster/backup: [A backup., {curl: -o backup.tar.gz, out: application/octet-stream}]
    POST /v1/cluster/restore: [Founds a cluster from a backup., {new: true, query: offset, in: application/octet-stream, curl: --data-binary @backup.tar.gz, out: {cluster_id: text}}]
    GET /v1/operator/snapshot: [A snapshot of the replicated state., {query: stale, curl: -o state.snap, out: application/octet-stream}]
    PUT /v1/operator/snapshot: [Puts a snapshot in the place of the state., {in: application/octet-stream, curl: --data-binary @state.snap}]
    POST /v1/node/issue-join-token: [A token for one new server., {in: {node_name: 'text?'}, out: {join_token: text, expires_at: time, ca_cert: text, peer: text}}]
    POST /v1/node/join: [Joins the cluster of a peer., {new: true, in: {peer: text, join_token: text}, body: '{"peer": "$PEER", "join_token": "$JOIN_TOKEN"}', out: {cluster_id: text}}]
    DELETE /v1/node/{name}: [Removes a server., {query: force, at: /v1/node/node-2, out: Index}]
    POST /v1/node/remove: [Removes a server., {in: {hostname: text, force: 'bool?'}, body: '{"hostname": "node-2"}', out: Index}]
    GET /v1/operator/raft/configuration: [The members of Raft., {query: stale, out: RaftConfiguration}]
    PUT /v1/operator/raft/transfer-leadership: [Has another voter lead., {query: id address, at: '/v1/operator/raft/transfer-leadership?id=$VOTER_ID', out: {Noop: bool}}]
    DELETE /v1/operator/raft/peer: [Removes a server by its id or address., {query: id address, at: '/v1/operator/raft/peer?id=$PEER_ID'}]
    GET /v1/operator/autopilot/configuration: [How the leader judges servers., {query: stale, out: Autopilot}]
    PUT /v1/operator/autopilot/configuration: [Sets that., {query: cas, in: Autopilot, body: '{"LastContactThreshold": "5s"}'}]
    GET /v1/operator/autopilot/health: [The health of all servers; 429 while one is not healthy., {out: {Healthy: bool, FailureTolerance: int, Servers: [any]}}]
    GET /v1/status/leader: [The leader's address., {out: text}]
    GET /v1/status/peers: [The members' addresses., {out: [text]}]
    GET /v1/regions: [The one region., {out: [text]}]
    GET /v1/agent/health: [Whether the server knows a leader; 500 while it does not., {query: type, out: {server: {ok: bool, message: text}}}]
    GET /v1/agent/members: [The servers., {out: {Members: [{Name: text, Status: text}]}}]
    GET /v1/agent/self: [This server., {out: {config: any, member: any, stats: any}}]
    GET /v1/agent/monitor: ['The log of this server: a page, or with `plain` a stream.', {query: log_level limit after plain, at: '/v1/agent/monitor?limit=5', out: {lines: [{number: int, level: text, line: text}]}}]
    PUT /v1/agent/join: [Makes servers with one `bootstrap_key` known to each other; this one has none., {query: address, at: '/v1/agent/join?address=$PEER', status: 500}]
    PUT /v1/agent/force-leave: [Removes a server if it does not answer., {query: node, at: '/v1/agent/force-leave?node=node-9'}]
    GET /v1/bootstrap: [Redis Enterprise's state of a server., {out: {bootstrap_status: {state: text}}}]
    POST /v1/bootstrap/{action}: ['Redis Enterprise''s create_cluster, join_cluster and recover_cluster, or validate/ before one of them.', {new: true, at: /v1/bootstrap/create_cluster, curl: "-H 'Content-Type: application/json'", in: any, body: '{"action": "create_cluster", "cluster": {"name": "demo"}, "credentials": {"username": "admin", "password": "a long password"}}'}]
    GET /v1/boostrap: ['The same, as Redis Enterprise''s manual spells it.', {out: {bootstrap_status: {state: text}}}]
    POST /v1/boostrap/{action}: ['The same, as Redis Enterprise''s manual spells it.', {new: true, at: /v1/boostrap/validate/create_cluster, curl: "-H 'Content-Type: application/json'", in: any, body: '{"action": "create_cluster", "cluster": {"name": "demo"}, "credentials": {"username": "admin", "password": "a long password"}}'}]
    GET /v1/cluster: [Redis Enterprise's view of the cluster., {out: {name: text}}]
    GET /v1/cluster/check: [Redis Enterprise's check of the cluster., {out: {cluster_test_result: bool}}]
    GET /ui/: [The page of the cluster., {out: text/html}]
    GET /ui/page.css: [Its style., {out: text/css}]
    GET /ui/page.js: [Its script., {out: text/javascript}]
    GET /ui: [Leads to the page., {status: 307}]
    GET /: [Leads to the page., {status: 307}]
    POST /v1/cluster/rotate-ca: [Has a new certificate authority sign., {out: Authorities}]
    POST /v1/cluster/retire-ca: [Ends the trust in the earlier ones., {in: {force: 'bool?'}, out: Authorities}]

access:
  title: Tokens, users and policies
  operations:
    POST /v1/token: [Issues a token., {in: TokenWish, body: '{"identity": "ci", "roles": ["jobs"]}', out: IssuedToken}]
    GET /v1/tokens: [All tokens., {query: per_page next_token, out: Tokens}]
    POST /v1/token/{identity}/rotate: [Gives a token another secret., {at: /v1/token/ci/rotate, in: {grace: 'text?', expires_at: 'time?'}, body: '{"grace": "1h"}', out: IssuedToken}]
    DELETE /v1/token/{identity}: [Revokes a token., {at: /v1/token/ci, out: Index}]
    PUT /v1/user/{name}: [Sets a user's password., {at: /v1/user/admin, in: {password: text}, body: '{"password": "a long password"}', out: Index}]
    GET /v1/users: [All users., {out: {users: [{name: text}], index: int}}]
    DELETE /v1/user/{name}: [Removes a user., {at: /v1/user/admin, out: Index}]
    PUT /v1/acl/bootstrap: ['Makes Nomad''s first token: once, and only over the socket.', {socket: true, in: {BootstrapSecret: 'text?'}, out: AclToken}]
    PUT /v1/acl/policy/{name}: [Sets a policy., {at: /v1/acl/policy/reader, in: Policy, body: '{"Name": "reader", "Rules": "namespace \"default\" { policy = \"read\" }"}'}]
    GET /v1/acl/policy/{name}: [A policy., {query: read, at: /v1/acl/policy/reader, out: Policy}]
    GET /v1/acl/policies: [The policies that the caller may see., {query: list, out: [Policy]}]
    GET /v1/acl/policy/self: [The policies of the caller's token., {query: read, out: [Policy]}]
    PUT /v1/acl/token: [Issues a token., {in: AclTokenWish, body: '{"Name": "reader", "Type": "client", "Policies": ["reader"], "ExpirationTTL": "8h"}', out: AclToken}]
    GET /v1/acl/tokens: [The tokens that are not revoked., {query: list, out: [AclToken]}]
    GET /v1/acl/token/self: ['The caller''s token, without its secret.', {query: read, out: AclToken}]
    GET /v1/acl/token/{accessor}: ['A token, without its secret.', {query: read, at: /v1/acl/token/$ACCESSOR, out: AclToken}]
    PUT /v1/acl/token/{accessor}: ['Changes the name, type and policies of a token.', {at: /v1/acl/token/$ACCESSOR, in: AclTokenWish, body: '{"AccessorID": "$ACCESSOR", "Name": "reader", "Type": "client", "Policies": ["reader", "logs"]}', out: AclToken}]
    DELETE /v1/acl/token/{accessor}: [Revokes a token., {at: /v1/acl/token/$ACCESSOR}]
    DELETE /v1/acl/policy/{name}: [Deletes a policy., {at: /v1/acl/policy/reader}]
    GET /v1/acl/roles: ['Nomad''s roles, of which there are none.', {query: read, out: [any]}]

data:
  title: Keys, variables and events
  operations:
    POST /v1/etcd/kv/put: [Writes a key; keys and values are in base64., {in: {key: text, value: 'text?', lease: 'text?'}, body: '{"key": "YQ==", "value": "MQ=="}', out: KeyAnswer}]
    POST /v1/etcd/kv/range: [Reads keys., {in: KeyRange, body: '{"key": "YQ=="}', out: KeyAnswer}]
    POST /v1/etcd/kv/txn: [A transaction., {in: {compare: 'any?', success: 'any?', failure: 'any?'}, body: '{"success": [{"request_put": {"key": "YQ==", "value": "Mg=="}}]}', out: KeyAnswer}]
    POST /v1/etcd/watch: [A line for each change of keys., {in: {create_request: KeyRange}, body: '{"create_request": {"key": "YQ==", "start_revision": 1}}', curl: -N --max-time 2, out: application/x-ndjson}]
    POST /v1/etcd/kv/deleterange: [Deletes keys., {in: KeyRange, body: '{"key": "YQ=="}', out: KeyAnswer}]
    POST /v1/etcd/kv/compaction: [Forgets the history before a revision., {in: {revision: text}, body: '{"revision": "2"}', out: KeyAnswer}]
    POST /v1/etcd/lease/grant: [Makes a lease., {in: {ID: 'text?', TTL: text}, body: '{"ID": "7", "TTL": "600"}', out: KeyAnswer}]
    POST /v1/etcd/lease/keepalive: [Renews a lease., {in: {ID: text}, body: '{"ID": "7"}', out: KeyAnswer}]
    POST /v1/etcd/lease/timetolive: [The time that a lease has left., {in: {ID: text, keys: 'bool?'}, body: '{"ID": "7"}', out: KeyAnswer}]
    POST /v1/etcd/lease/leases: [All leases., {in: any, body: '{}', out: KeyAnswer}]
    POST /v1/etcd/lease/revoke: [Ends a lease., {in: {ID: text}, body: '{"ID": "7"}', out: KeyAnswer}]
    POST /v1/etcd/maintenance/alarm: [Lists or clears alarms., {in: any, body: '{"action": "GET"}', out: any}]
    POST /v1/etcd/maintenance/defragment: [Frees space on this server., {in: any, body: '{}', out: any}]
    POST /v1/etcd/auth/role/add: [Makes a role of the key store., {in: {name: text}, body: '{"name": "shop"}', out: KeyAnswer}]
    POST /v1/etcd/auth/role/grant: [Lets a role use keys., {in: {name: text, perm: KeyRange}, body: '{"name": "shop", "perm": {"permType": "READWRITE", "key": "YQ=="}}', out: KeyAnswer}]
    POST /v1/etcd/auth/role/get: [The keys of a role., {in: {role: text}, body: '{"role": "shop"}', out: KeyAnswer}]
    POST /v1/etcd/auth/role/list: [All roles., {in: any, body: '{}', out: {roles: [text]}}]
    POST /v1/etcd/auth/role/revoke: [Takes keys from a role., {in: {role: text, key: text, range_end: 'text?'}, body: '{"role": "shop", "key": "YQ=="}', out: KeyAnswer}]
    POST /v1/etcd/auth/role/delete: [Deletes a role., {in: {role: text}, body: '{"role": "shop"}', out: KeyAnswer}]
    PUT /v1/var/{path}: ['Sets a variable, or takes, renews or releases its lock; 409 when `cas` or a lock stands against it.', {query: cas lock-acquire lock-renew lock-release, at: '/v1/var/shop/db?cas=0', in: VariableWish, body: '{"Items": {"user": "shop"}}', out: Variable}]
    GET /v1/var/{path}: [A variable., {query: read, at: /v1/var/shop/db, out: Variable}]
    GET /v1/vars: ['Variables, without their items.', {query: list, at: '/v1/vars?prefix=shop/', out: [Variable]}]
    PUT /v1/operator/keyring/rotate: [Seals all variables with a new key., {out: {Key: VariableKey}}]
    GET /v1/operator/keyring/keys: [The keys that seal variables., {query: stale, out: [VariableKey]}]
    DELETE /v1/operator/keyring/key/{id}: [Says why a key is not gone; keys go by themselves., {status: 404, at: /v1/operator/keyring/key/00000000-0000-4000-8000-000000000000}]
    DELETE /v1/var/{path}: [Deletes a variable., {query: cas, at: /v1/var/shop/db, status: 204}]
    GET /v1/event/stream: ['A line for each change, from `index` on.', {query: index topic stale, at: '/v1/event/stream?topic=Variable&index=1', curl: -N --max-time 2, out: application/x-ndjson}]

jobs:
  title: Jobs, allocations, deployments, services and hosts
  files:
    web.json: >-
      {"Job": {"ID": "web", "Datacenters": ["dc1"], "TaskGroups": [{"Name": "web", "Count": 2, "Update": {"HealthCheck": "manual"}, "Networks": [{"DynamicPorts": [{"Label": "http"}]}], "Services": [{"Name": "web", "Provider": "nomad", "PortLabel": "http", "Checks": [{"Type": "tcp", "Interval": 10000000000, "Timeout": 2000000000}]}], "Tasks": [{"Name": "web", "Driver": "raw_exec", "Config": {"command": "/bin/sleep", "args": ["120"]}, "Resources": {"CPU": 20, "MemoryMB": 20}}]}]}}
    report.json: >-
      {"Job": {"ID": "report", "Type": "batch", "ParameterizedJob": {"MetaRequired": ["shop"]}, "Periodic": {"Specs": ["@yearly"]}, "TaskGroups": [{"Name": "report", "Tasks": [{"Name": "report", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}}
  operations:
    PUT /v1/jobs/parse: [Turns a job file into JSON., {in: {JobHCL: text}, body: '{"JobHCL": "job \"a\" {\n task \"a\" {\n driver = \"raw_exec\"\n config { command = \"/bin/true\" }\n}\n}"}', out: Job}]
    PUT /v1/validate/job: [The problems of a job., {in: JobWish, curl: -d @web.json, out: {Error: text}}]
    PUT /v1/job/{id}/plan: [Tells what registering a job would do., {at: /v1/job/web/plan, in: JobWish, curl: -d @web.json, out: {JobModifyIndex: int}}]
    PUT /v1/jobs: [Registers a job., {in: JobWish, curl: -d @web.json, out: JobOutcome}]
    PUT /v1/job/{id}: [Registers the job of this id., {at: /v1/job/report, in: JobWish, curl: -d @report.json, out: JobOutcome}]
    GET /v1/jobs: [All jobs., {query: list meta, out: [JobStub]}]
    GET /v1/job/{id}: [A job., {query: read, at: /v1/job/web, out: Job}]
    GET /v1/job/{id}/summary: [The numbers of its allocations., {query: read, at: /v1/job/web/summary, out: JobSummary}]
    GET /v1/job/{id}/versions: [Its versions., {query: read diffs, at: /v1/job/web/versions, out: {Versions: [Job]}}]
    GET /v1/job/{id}/submission: [The file that it came from; this one came without., {query: read version, at: '/v1/job/web/submission?version=0', status: 404}]
    GET /v1/job/{id}/allocations: [Its allocations., {query: list all, at: /v1/job/web/allocations, out: [Allocation]}]
    GET /v1/job/{id}/evaluations: [Its evaluations., {query: list, at: /v1/job/web/evaluations, out: [Evaluation]}]
    PUT /v1/job/{id}/evaluate: [Has the scheduler look at it., {at: /v1/job/web/evaluate, out: JobOutcome}]
    GET /v1/evaluations: [All evaluations., {query: list job status, out: [Evaluation]}]
    GET /v1/evaluation/{id}: [An evaluation., {query: read related, at: /v1/evaluation/$EVALUATION, out: Evaluation}]
    GET /v1/evaluation/{id}/allocations: [The allocations that it placed., {query: list, at: /v1/evaluation/$EVALUATION/allocations, out: [Allocation]}]
    GET /v1/allocation/{id}: [An allocation., {query: read, at: /v1/allocation/$ALLOCATION, out: Allocation}]
    GET /v1/allocations: [All allocations., {query: list resources, out: [Allocation]}]
    GET /v1/client/fs/logs/{id}: [The log of a task., {query: task type origin offset plain follow, at: '/v1/client/fs/logs/$ALLOCATION?task=web&type=stdout&plain=true', out: text/plain}]
    GET /v1/client/allocation/{id}/stats: ['Its usage, which is not measured.', {at: /v1/client/allocation/$ALLOCATION/stats, out: any}]
    PUT /v1/client/allocation/{id}/signal: [Sends a signal to its tasks., {at: /v1/client/allocation/$ALLOCATION/signal, in: {Signal: text, Task: 'text?'}, body: '{"Signal": "SIGCONT"}'}]
    PUT /v1/client/allocation/{id}/restart: [Restarts its tasks., {at: /v1/client/allocation/$ALLOCATION/restart, in: {TaskName: 'text?'}}]
    GET /v1/allocation/{id}/checks: [Its checks by id., {query: read, at: /v1/allocation/$ALLOCATION/checks, out: {'*': Check}}]
    GET /v1/client/allocation/{id}/checks: [The same., {query: read, at: /v1/client/allocation/$ALLOCATION/checks, out: {'*': Check}}]
    GET /v1/allocation/{id}/services: [Its instances of services., {query: read, at: /v1/allocation/$ALLOCATION/services, out: [Instance]}]
    GET /v1/job/{id}/services: [The instances of a job's services., {query: list, at: /v1/job/web/services, out: [Instance]}]
    GET /v1/services: [The services that have instances., {query: read prefix, out: [{Namespace: text, Services: [{ServiceName: text, Tags: [text]}]}]}]
    GET /v1/service/{name}: [The instances of a service., {query: read per_page next_token passing tag filter dc choose, at: /v1/service/web, out: [Instance]}]
    GET /v1/catalog/services: ['The tags of each service, as Consul gives them.', {query: read dc, out: {'*': [text]}}]
    GET /v1/health/service/{name}: ['The instances of a service, as Consul gives them.', {query: read passing tag dc, at: /v1/health/service/web, out: [{Node: {Node: text, Address: text}, Service: {ID: text, Service: text, Address: text, Port: int, Tags: [text]}, Checks: [{Name: text, Status: text}]}]}]
    GET /v1/health/state/{state}: ['The checks of all instances, as Consul gives them: any, passing, warning or critical.', {query: read dc, at: /v1/health/state/any, out: [{Node: text, CheckID: text, Name: text, Status: text, ServiceID: text, ServiceName: text}]}]
    GET /v1/deployments: [All deployments., {query: list, out: [Deployment]}]
    GET /v1/job/{id}/deployments: ['The deployments of a job, the newest first.', {query: list all, at: /v1/job/web/deployments, out: [Deployment]}]
    GET /v1/job/{id}/deployment: [The newest of them., {query: read, at: /v1/job/web/deployment, out: 'Deployment?'}]
    GET /v1/deployment/{id}: [A deployment., {query: read, at: /v1/deployment/$DEPLOYMENT, out: Deployment}]
    GET /v1/deployment/allocations/{id}: [Its allocations., {query: list, at: /v1/deployment/allocations/$DEPLOYMENT, out: [Allocation]}]
    PUT /v1/deployment/allocation-health/{id}: [Says which of them are healthy., {at: /v1/deployment/allocation-health/$DEPLOYMENT, in: {HealthyAllocationIDs: 'Names?', UnhealthyAllocationIDs: 'Names?'}, body: '{"HealthyAllocationIDs": ["$ALLOCATION"]}', out: DeploymentOutcome}]
    PUT /v1/deployment/pause/{id}: ['Pauses it, or lets it go on.', {at: /v1/deployment/pause/$DEPLOYMENT, in: {Pause: bool}, body: '{"Pause": true}', out: DeploymentOutcome}]
    PUT /v1/deployment/fail/{id}: [Ends it as failed., {at: /v1/deployment/fail/$DEPLOYMENT, out: DeploymentOutcome}]
    PUT /v1/deployment/promote/{id}: [Promotes its canaries; this one has ended., {at: /v1/deployment/promote/$DEPLOYMENT, in: {All: 'bool?', Groups: 'Names?'}, body: '{"All": true}', status: 500, out: DeploymentOutcome}]
    PUT /v1/allocation/{id}/stop: [Has an allocation replaced., {at: /v1/allocation/$ALLOCATION/stop, out: JobOutcome}]
    PUT /v1/job/{id}/stable: [Says whether a version is one to go back to., {at: /v1/job/web/stable, in: {JobVersion: int, Stable: bool}, body: '{"JobVersion": 0, "Stable": true}', out: {Index: int}}]
    PUT /v1/job/{id}/scale: [Sets the count of a group., {at: /v1/job/web/scale, in: {Target: {Group: text}, Count: 'int?', Message: 'text?', JobModifyIndex: 'int?'}, body: '{"Target": {"Group": "web"}, "Count": 3}', out: JobOutcome}]
    GET /v1/job/{id}/scale: [The counts of its groups and their changes., {query: read, at: /v1/job/web/scale, out: {JobID: text, TaskGroups: {'*': {Desired: int, Placed: int, Running: int, Healthy: int, Unhealthy: int, Events: 'any?'}}}}]
    PUT /v1/job/{id}/revert: [Registers an earlier version anew., {at: /v1/job/web/revert, in: {JobVersion: int, EnforcePriorVersion: 'int?'}, body: '{"JobVersion": 0}', out: JobOutcome}]
    PUT /v1/job/{id}/dispatch: [Makes a child of a parameterized job., {query: idempotency_token, at: /v1/job/report/dispatch, in: {Payload: 'text?', Meta: 'Items?', IdPrefixTemplate: 'text?'}, body: '{"Meta": {"shop": "north"}}', out: JobOutcome}]
    PUT /v1/job/{id}/periodic/force: [Launches a periodic job now., {at: /v1/job/$PERIODIC_JOB/periodic/force, out: JobOutcome}]
    GET /v1/operator/scheduler/configuration: [How the scheduler places and preempts., {query: read, out: {SchedulerConfig: SchedulerConfig}}]
    PUT /v1/operator/scheduler/configuration: [Sets all of that., {query: cas, in: SchedulerConfig, body: '{"SchedulerAlgorithm": "binpack", "PreemptionConfig": {"SystemSchedulerEnabled": true}}', out: {Updated: bool, Index: int}}]
    GET /v1/nodes: ['The hosts; for a request without any of Nomad''s parameters or its header, the servers.', {query: list resources, at: '/v1/nodes?prefix=', out: [Host]}]
    GET /v1/node/{id}: [A host., {query: read, at: /v1/node/$HOST, out: Host}]
    GET /v1/node/{id}/allocations: [Its allocations., {query: list, at: /v1/node/$HOST/allocations, out: [Allocation]}]
    PUT /v1/node/{id}/evaluate: [Has the scheduler look at its jobs., {at: /v1/node/$HOST/evaluate, out: any}]
    PUT /v1/search: [Ids by their beginning., {in: {Prefix: text, Context: text}, body: '{"Prefix": "w", "Context": "jobs"}', out: {Matches: {'*': any}}}]
    GET /v1/namespaces: [The one namespace., {query: read prefix, out: [Named]}]
    GET /v1/namespace/{name}: [A namespace., {at: /v1/namespace/default, out: Named}]
    GET /v1/node/pools: [The two pools., {query: read prefix, out: [Named]}]
    GET /v1/node/pool/{name}: [A pool., {at: /v1/node/pool/default, out: Named}]
    GET /v1/node/pool/default/nodes: [All hosts., {query: list, out: [Host]}]
    GET /v1/node/pool/all/nodes: [All hosts., {query: list, out: [Host]}]
    GET /v1/node/pool/default/jobs: [All jobs., {query: list, out: [JobStub]}]
    GET /v1/scaling/policies: [There are no policies for scaling., {out: [any]}]
    DELETE /v1/job/{id}: [Stops a job., {query: purge, at: /v1/job/web, out: JobOutcome}]
    PUT /v1/node/{id}/eligibility: [Says whether a host gets new tasks., {at: /v1/node/$HOST/eligibility, in: {Eligibility: text}, body: '{"Eligibility": "ineligible"}', out: any}]
    PUT /v1/node/{id}/drain: [Moves the tasks of a host away., {at: /v1/node/$HOST/drain, in: {DrainSpec: 'any?', MarkEligible: 'bool?'}, body: '{"DrainSpec": {"Deadline": 60000000000}}', out: any}]
    PUT /v1/node/{id}/purge: [Forgets a host., {at: /v1/node/$HOST/purge, out: any}]
    PUT /v1/system/gc: [Forgets all that has ended., {}]
    PUT /v1/system/reconcile/summaries: [Does nothing; summaries are always right., {}]

other:
  title: Paths among servers, and those that are not supported
  operations:
    POST /v1/node/admit: [A new server asks to be taken in., {status: 403}]
    POST /v1/server/hello: [Servers with one `bootstrap_key` find each other., {status: 403}]
    POST /v1/server/challenge: [A new server begins to prove a password., {status: 400}]
    POST /v1/server/prove: [A new server proves a password., {status: 401}]
    POST /v1/agent/call: ['An agent asks for work, or reports.', {status: 400}]
    DELETE /v1/service/{name}: [Not supported yet; an instance goes with its allocation., {status: 501, at: /v1/service/web/1}]
  unsupported:
    - PUT /v1/job/{id}/tag
    - GET /v1/job/{id}/action
    - PUT /v1/deployment/unblock/{id}
    - GET /v1/client/allocation/{id}/exec
    - GET /v1/client/fs/cat/{id}
    - GET /v1/client/fs/ls/{id}
    - GET /v1/client/fs/readat/{id}
    - GET /v1/client/fs/stat/{id}
    - GET /v1/client/fs/stream/{id}
    - GET /v1/client/stats
    - GET /v1/client/gc
    - GET /v1/client/metadata
    - PUT /v1/client/metadata
    - GET /v1/agent/servers
    - PUT /v1/agent/servers
    - DELETE /v1/evaluations
    - PUT /v1/search/fuzzy
    - PUT /v1/namespace
    - PUT /v1/node/pools
    - PUT /v1/acl/role
