# Every API endpoint, grouped by manual page. This file is an input of
# generate.py. The required permissions come from testdata/routes/routes.txt,
# which also shows where POST is accepted in place of PUT.
#
# An operation is [summary, details]. In the details, `query` names the
# parameters, and `in` and `out` are types as in schemas.yaml, or media types.
# The other details describe the example. It sends `body` to `at` (by default the
# path) with the extra arguments `curl`, and expects `status`. With `new`, it uses
# a server that is not in a cluster yet. The examples of a page run in order.

cluster:
  title: Cluster
  operations:
    GET /v1/health: [Reports whether the server is running., {out: {status: text, lifecycle: text}}]
    GET /v1/version: [Returns the server's version., {out: {version: text}}]
    GET /v1/cluster/status: ['Returns the leader and the members, as this server knows them.', {out: Status}]
    GET /v1/cluster/overview: ['Returns the health and disk usage of the members, recent elections, and all current problems.', {out: Overview}]
    GET /v1/cluster/browser-ca: ['Returns the root certificate for browsers, and whether this server presents ui_cert_file instead.', {out: {certificate: text, custom_certificate: bool}}]
    GET /v1/audit: [Returns the audit log., {query: since type limit after stale, at: '/v1/audit?since=24h', out: Audit}]
    GET /metrics: [Returns metrics in the Prometheus format., {out: text/plain}]
    GET /v1/metrics: [Returns metrics in Nomad's JSON format., {query: format, out: {Gauges: [any], Counters: [any], Samples: [any]}}]
    POST /v1/cluster/init: [Bootstraps a new cluster., {new: true, in: {name: 'text?'}, body: '{"name": "demo"}', out: {cluster_id: text, operator_token: text}}]
    GET /v1/cluster/backup: [Downloads a backup., {curl: -o backup.tar.gz, out: application/octet-stream}]
    POST /v1/cluster/restore: [Creates a cluster from a backup., {new: true, query: offset, in: application/octet-stream, curl: --data-binary @backup.tar.gz, out: {cluster_id: text}}]
    GET /v1/operator/snapshot: [Downloads a snapshot of the replicated state., {query: stale, curl: -o state.snap, out: application/octet-stream}]
    PUT /v1/operator/snapshot: [Replaces the replicated state with a snapshot., {in: application/octet-stream, curl: --data-binary @state.snap}]
    POST /v1/node/issue-join-token: [Issues a join token for one new server. A token must be privileged., {in: {node_name: 'text?'}, out: {join_token: text, expires_at: time, ca_cert: text, peer: text}}]
    POST /v1/node/join: [Joins this server to the cluster of a peer., {new: true, in: {peer: text, join_token: text}, body: '{"peer": "$PEER", "join_token": "$JOIN_TOKEN"}', out: {cluster_id: text}}]
    DELETE /v1/node/{name}: [Removes a server., {query: force, at: /v1/node/node-2, out: Index}]
    POST /v1/node/remove: [Removes a server., {in: {hostname: text, force: 'bool?'}, body: '{"hostname": "node-2"}', out: Index}]
    GET /v1/operator/raft/configuration: [Lists the Raft peers., {query: stale, out: RaftConfiguration}]
    PUT /v1/operator/raft/transfer-leadership: [Transfers leadership to another voter., {query: id address, at: '/v1/operator/raft/transfer-leadership?id=$VOTER_ID', out: {Noop: bool}}]
    DELETE /v1/operator/raft/peer: [Removes a server by its ID or address., {query: id address, at: '/v1/operator/raft/peer?id=$PEER_ID'}]
    GET /v1/operator/autopilot/configuration: ['Returns the autopilot configuration, which the leader uses to assess server health.', {query: stale, out: Autopilot}]
    PUT /v1/operator/autopilot/configuration: [Updates the autopilot configuration., {query: cas, in: Autopilot, body: '{"LastContactThreshold": "5s"}'}]
    GET /v1/operator/autopilot/health: [Returns the health of all servers. The status is 429 if any server is unhealthy., {out: {Healthy: bool, FailureTolerance: int, Servers: [any]}}]
    GET /v1/status/leader: [Returns the leader's address., {out: text}]
    GET /v1/status/peers: [Lists the members' addresses., {out: [text]}]
    GET /v1/regions: [Lists the regions. There is only one., {out: [text]}]
    GET /v1/agent/health: [Reports whether the server knows a leader. The status is 500 if it does not., {query: type, out: {server: {ok: bool, message: text}}}]
    GET /v1/agent/members: [Lists the servers., {out: {Members: [{Name: text, Status: text}]}}]
    GET /v1/agent/self: [Returns the configuration and statistics of this server., {out: {config: any, member: any, stats: any}}]
    GET /v1/agent/monitor: ['Returns one page of this server''s log, or streams the log with `plain`.', {query: log_level limit after plain, at: '/v1/agent/monitor?limit=5', out: {lines: [{number: int, level: text, line: text}]}}]
    PUT /v1/agent/join: [Introduces this server to others that share its `bootstrap_key`. The example fails because its server has no key., {query: address, at: '/v1/agent/join?address=$PEER', status: 500}]
    PUT /v1/agent/force-leave: [Removes a server if it does not respond., {query: node, at: '/v1/agent/force-leave?node=node-9'}]
    GET /v1/bootstrap: [Returns the server's bootstrap status in Redis Enterprise's format., {out: {bootstrap_status: {state: text}}}]
    POST /v1/bootstrap/{action}: ['Runs the Redis Enterprise action create_cluster, join_cluster or recover_cluster. With the prefix validate/, only validates the request.', {new: true, at: /v1/bootstrap/create_cluster, curl: "-H 'Content-Type: application/json'", in: any, body: '{"action": "create_cluster", "cluster": {"name": "demo"}, "credentials": {"username": "admin", "password": "a long password"}}'}]
    GET /v1/boostrap: ['Same as `GET /v1/bootstrap`, with the spelling used in Redis Enterprise''s manual.', {out: {bootstrap_status: {state: text}}}]
    POST /v1/boostrap/{action}: ['Same as `POST /v1/bootstrap/{action}`, with the spelling used in Redis Enterprise''s manual.', {new: true, at: /v1/boostrap/validate/create_cluster, curl: "-H 'Content-Type: application/json'", in: any, body: '{"action": "create_cluster", "cluster": {"name": "demo"}, "credentials": {"username": "admin", "password": "a long password"}}'}]
    GET /v1/cluster: [Describes the cluster in Redis Enterprise's format., {out: {name: text}}]
    GET /v1/cluster/check: [Returns a cluster health check in Redis Enterprise's format., {out: {cluster_test_result: bool}}]
    GET /ui/: [Serves the web UI., {out: text/html}]
    GET /ui/{path}: [Serves a page or file of the web UI., {at: /ui/jobs, out: text/html}]
    GET /ui/page.css: [Serves the web UI's style sheet., {out: text/css}]
    GET /ui/page.js: [Serves the web UI's script., {out: text/javascript}]
    GET /ui: [Redirects to the web UI., {status: 307}]
    GET /: [Redirects to the web UI., {status: 307}]
    POST /v1/cluster/rotate-ca: [Rotates the CA. A new certificate authority signs all new certificates., {out: Authorities}]
    POST /v1/cluster/retire-ca: [Stops trusting previous CAs., {in: {force: 'bool?'}, out: Authorities}]

access:
  title: Tokens, users and policies
  operations:
    POST /v1/token: [Issues a token., {in: TokenRequest, body: '{"identity": "ci", "roles": ["jobs"]}', out: IssuedToken}]
    GET /v1/tokens: [Lists all tokens., {query: per_page next_token, out: Tokens}]
    POST /v1/token/{identity}/rotate: [Rotates the secret of a token., {at: /v1/token/ci/rotate, in: {grace: 'text?', expires_at: 'time?'}, body: '{"grace": "1h"}', out: IssuedToken}]
    DELETE /v1/token/{identity}: [Revokes a token., {at: /v1/token/ci, out: Index}]
    PUT /v1/user/{name}: [Sets a user's password. A token must be privileged., {at: /v1/user/admin, in: {password: text}, body: '{"password": "a long password"}', out: Index}]
    GET /v1/users: [Lists all users., {out: {users: [{name: text}], index: int}}]
    DELETE /v1/user/{name}: [Removes a user., {at: /v1/user/admin, out: Index}]
    PUT /v1/acl/bootstrap: ['Creates the initial Nomad ACL token. Works only once, and only over the Unix socket.', {socket: true, in: {BootstrapSecret: 'text?'}, out: AclToken}]
    PUT /v1/acl/policy/{name}: [Creates or updates a policy., {at: /v1/acl/policy/reader, in: Policy, body: '{"Name": "reader", "Rules": "namespace \"default\" { policy = \"read\" }"}'}]
    GET /v1/acl/policy/{name}: [Returns a policy., {query: read, at: /v1/acl/policy/reader, out: Policy}]
    GET /v1/acl/policies: [Lists the policies that the caller may read., {query: list, out: [Policy]}]
    GET /v1/acl/policy/self: [Lists the policies of the caller's token., {query: read, out: [Policy]}]
    PUT /v1/acl/token: [Issues a token., {in: AclTokenRequest, body: '{"Name": "reader", "Type": "client", "Policies": ["reader"], "ExpirationTTL": "8h"}', out: AclToken}]
    GET /v1/acl/tokens: [Lists the tokens that are not revoked., {query: list, out: [AclToken]}]
    GET /v1/acl/token/self: [Returns the caller's token without its secret., {query: read, out: AclToken}]
    GET /v1/acl/token/{accessor}: [Returns a token without its secret., {query: read, at: /v1/acl/token/$ACCESSOR, out: AclToken}]
    PUT /v1/acl/token/{accessor}: ['Changes the name, type and policies of a token.', {at: /v1/acl/token/$ACCESSOR, in: AclTokenRequest, body: '{"AccessorID": "$ACCESSOR", "Name": "reader", "Type": "client", "Policies": ["reader", "logs"]}', out: AclToken}]
    DELETE /v1/acl/token/{accessor}: [Revokes a token., {at: /v1/acl/token/$ACCESSOR}]
    PUT /v1/acl/role: [Creates an ACL role., {in: AclRole, body: '{"Name": "team", "Policies": [{"Name": "reader"}]}', out: AclRole}]
    GET /v1/acl/roles: [Lists the ACL roles that the caller may read., {query: list, out: [AclRole]}]
    GET /v1/acl/role/name/{name}: [Returns an ACL role by its name., {query: read, at: /v1/acl/role/name/team, out: AclRole}]
    GET /v1/acl/role/{id}: [Returns an ACL role., {query: read, at: /v1/acl/role/$ROLE, out: AclRole}]
    PUT /v1/acl/role/{id}: [Replaces an ACL role., {at: /v1/acl/role/$ROLE, in: AclRole, body: '{"ID": "$ROLE", "Name": "readers", "Policies": [{"Name": "reader"}]}', out: AclRole}]
    DELETE /v1/acl/role/{id}: [Deletes an ACL role., {at: /v1/acl/role/$ROLE}]
    DELETE /v1/acl/policy/{name}: [Deletes a policy., {at: /v1/acl/policy/reader}]
    GET /v1/acl/permissions: [Returns the caller's main capabilities for a namespace or job., {query: namespace job, out: {Identity: text, Operator: bool, Privileged: bool, ReadOnly: bool, Capabilities: [text]}}]
    PUT /v1/acl/token/onetime: [Creates a one-time token that is valid for ten minutes., {out: {Index: int, OneTimeToken: {OneTimeSecretID: text, ExpiresAt: time}}}]
    PUT /v1/acl/token/onetime/exchange: [Exchanges a one-time token for a session of twelve hours., {in: {OneTimeSecretID: text}, body: '{"OneTimeSecretID": "$ONE_TIME"}', out: {Index: int, Token: AclToken}}]
    DELETE /v1/acl/session: [Ends the caller's session. It has no effect on other tokens., {out: any}]

data:
  title: Keys, variables and events
  operations:
    POST /v1/etcd/kv/put: [Writes a key. Keys and values are base64-encoded., {in: {key: text, value: 'text?', lease: 'text?'}, body: '{"key": "YQ==", "value": "MQ=="}', out: KeyResponse}]
    POST /v1/etcd/kv/range: [Reads keys., {in: KeyRange, body: '{"key": "YQ=="}', out: KeyResponse}]
    POST /v1/etcd/kv/txn: [Runs a transaction., {in: {compare: 'any?', success: 'any?', failure: 'any?'}, body: '{"success": [{"request_put": {"key": "YQ==", "value": "Mg=="}}]}', out: KeyResponse}]
    POST /v1/etcd/watch: ['Watches keys and streams their changes, one JSON object per line.', {in: {create_request: KeyRange}, body: '{"create_request": {"key": "YQ==", "start_revision": 1}}', curl: -N --max-time 2, out: application/x-ndjson}]
    POST /v1/etcd/kv/deleterange: [Deletes keys., {in: KeyRange, body: '{"key": "YQ=="}', out: KeyResponse}]
    POST /v1/etcd/kv/import: ['Stages a piece of an import, commits the import or aborts it. `jaco kv import` uses this.', {in: {id: text, piece: 'any?', commit: 'any?', abort: 'bool?', follow: 'text?', follower: 'text?'}, body: '{"id": "1", "abort": true}', out: KeyResponse}]
    POST /v1/etcd/kv/import/status: ['Returns the state of imports, including whether the cluster follows another one.', {out: {header: any, state: any}}]
    POST /v1/etcd/kv/import/users: ['Replaces all users and roles of the key-value store. `jaco kv import` uses this.', {in: {replace_all: any}, body: '{"replace_all": {"only_if_unchanged": true}}', out: {succeeded: bool}}]
    POST /v1/etcd/kv/compaction: [Compacts the history before a revision., {in: {revision: text}, body: '{"revision": "2"}', out: KeyResponse}]
    POST /v1/etcd/lease/grant: [Creates a lease., {in: {ID: 'text?', TTL: text}, body: '{"ID": "7", "TTL": "600"}', out: KeyResponse}]
    POST /v1/etcd/lease/keepalive: [Renews a lease., {in: {ID: text}, body: '{"ID": "7"}', out: KeyResponse}]
    POST /v1/etcd/lease/timetolive: [Returns the remaining TTL of a lease., {in: {ID: text, keys: 'bool?'}, body: '{"ID": "7"}', out: KeyResponse}]
    POST /v1/etcd/lease/leases: [Lists all leases., {in: any, body: '{}', out: KeyResponse}]
    POST /v1/etcd/lease/revoke: [Revokes a lease., {in: {ID: text}, body: '{"ID": "7"}', out: KeyResponse}]
    POST /v1/etcd/maintenance/alarm: [Lists or clears alarms., {in: any, body: '{"action": "GET"}', out: any}]
    POST /v1/etcd/maintenance/defragment: [Defragments this server's key-value store to free disk space., {in: any, body: '{}', out: any}]
    POST /v1/etcd/auth/role/add: [Creates a role for the key-value store., {in: {name: text}, body: '{"name": "shop"}', out: KeyResponse}]
    POST /v1/etcd/auth/role/grant: [Grants a role permission on a key range., {in: {name: text, perm: KeyRange}, body: '{"name": "shop", "perm": {"permType": "READWRITE", "key": "YQ=="}}', out: KeyResponse}]
    POST /v1/etcd/auth/role/get: [Returns the permissions of a role., {in: {role: text}, body: '{"role": "shop"}', out: KeyResponse}]
    POST /v1/etcd/auth/role/list: [Lists all roles., {in: any, body: '{}', out: {roles: [text]}}]
    POST /v1/etcd/auth/role/revoke: [Revokes a role's permission on a key range., {in: {role: text, key: text, range_end: 'text?'}, body: '{"role": "shop", "key": "YQ=="}', out: KeyResponse}]
    POST /v1/etcd/auth/role/delete: [Deletes a role., {in: {role: text}, body: '{"role": "shop"}', out: KeyResponse}]
    PUT /v1/var/{path}: ['Writes a variable, or acquires, renews or releases its lock. The status is 409 if `cas` fails or a lock conflicts.', {query: namespace cas lock-acquire lock-renew lock-release, at: '/v1/var/shop/db?cas=0', in: VariableRequest, body: '{"Items": {"user": "shop"}}', out: Variable}]
    GET /v1/var/{path}: [Returns a variable., {query: namespace read, at: /v1/var/shop/db, out: Variable}]
    GET /v1/vars: [Lists variables without their items., {query: namespace list, at: '/v1/vars?prefix=shop/', out: [Variable]}]
    PUT /v1/operator/keyring/rotate: [Re-encrypts all variables with a new key., {out: {Key: VariableKey}}]
    PUT /v1/operator/keyring/issuer: [Sets the issuer of workload identities., {in: {Issuer: text}, body: '{"Issuer": "https://jaco.example.com"}', out: {Issuer: text}}]
    GET /v1/operator/keyring/issuer: [Returns the issuer of workload identities., {out: {Issuer: text}}]
    GET /.well-known/jwks.json: [Returns the public keys that verify workload identities., {out: {keys: [any]}}]
    GET /.well-known/openid-configuration: [Returns the OIDC discovery document. The status is 404 without an issuer., {out: {issuer: text, jwks_uri: text}}]
    GET /v1/operator/keyring/keys: [Lists the keys that encrypt variables., {query: stale, out: [VariableKey]}]
    DELETE /v1/operator/keyring/key/{id}: [Explains why the key cannot be deleted. Unused keys are removed automatically., {status: 404, at: /v1/operator/keyring/key/00000000-0000-4000-8000-000000000000}]
    DELETE /v1/var/{path}: [Deletes a variable., {query: namespace cas, at: /v1/var/shop/db, status: 204}]
    GET /v1/event/stream: ['Streams events from `index` on, one JSON object per line.', {query: namespace index topic stale, at: '/v1/event/stream?topic=Variable&index=1', curl: -N --max-time 2, out: application/x-ndjson}]

jobs:
  title: Jobs, allocations, deployments, services and nodes
  files:
    web.json: >-
      {"Job": {"ID": "web", "Datacenters": ["dc1"], "TaskGroups": [{"Name": "web", "Count": 2, "Update": {"HealthCheck": "manual"}, "Networks": [{"DynamicPorts": [{"Label": "http"}]}], "Services": [{"Name": "web", "Provider": "nomad", "PortLabel": "http", "Checks": [{"Type": "tcp", "Interval": 10000000000, "Timeout": 2000000000}]}], "Tasks": [{"Name": "web", "Driver": "raw_exec", "Config": {"command": "/bin/sleep", "args": ["120"]}, "Resources": {"CPU": 20, "MemoryMB": 20}}]}]}}
    report.json: >-
      {"Job": {"ID": "report", "Type": "batch", "ParameterizedJob": {"MetaRequired": ["shop"]}, "Periodic": {"Specs": ["@yearly"]}, "TaskGroups": [{"Name": "report", "Tasks": [{"Name": "report", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}}
  operations:
    PUT /v1/jobs/parse: [Converts a job file to JSON., {query: namespace, in: {JobHCL: text}, body: '{"JobHCL": "job \"a\" {\n task \"a\" {\n driver = \"raw_exec\"\n config { command = \"/bin/true\" }\n}\n}"}', out: Job}]
    PUT /v1/compose/parse: ['Converts a Compose file without builds, secrets or mounted project files to a job.', {in: {Name: text, Compose: text, Overlay: text, Env: text, HostNetwork: bool}, body: '{"Name": "shop", "Compose": "services: {web: {image: nginx}}", "Overlay": "", "Env": "", "HostNetwork": false}', out: {Job: Job}}]
    PUT /v1/validate/job: [Validates a job., {query: namespace, in: JobRequest, curl: -d @web.json, out: {Error: text}}]
    PUT /v1/job/{id}/plan: ['Shows what registering a job would change, as a dry run.', {query: namespace, at: /v1/job/web/plan, in: JobRequest, curl: -d @web.json, out: {JobModifyIndex: int}}]
    PUT /v1/jobs: [Registers a job., {query: namespace, in: JobRequest, curl: -d @web.json, out: JobOutcome}]
    PUT /v1/job/{id}: [Registers the job with this ID., {query: namespace, at: /v1/job/report, in: JobRequest, curl: -d @report.json, out: JobOutcome}]
    GET /v1/jobs/health: ['Returns the health and the problems of the jobs that the token may list or read.', {query: namespace job node_id replicas read, out: {jobs: [JobHealth]}}]
    GET /v1/jobs: [Lists all jobs., {query: namespace list meta, out: [JobStub]}]
    GET /v1/job/{id}: [Returns a job., {query: namespace read, at: /v1/job/web, out: Job}]
    GET /v1/job/{id}/summary: [Returns the allocation counts of a job., {query: namespace read, at: /v1/job/web/summary, out: JobSummary}]
    GET /v1/job/{id}/versions: [Lists the versions of a job., {query: namespace read diffs, at: /v1/job/web/versions, out: {Versions: [Job]}}]
    GET /v1/job/{id}/submission: [Returns the job file that was submitted. The example's job was registered without one., {query: namespace read version, at: '/v1/job/web/submission?version=0', status: 404}]
    GET /v1/job/{id}/allocations: [Lists the allocations of a job., {query: namespace list all, at: /v1/job/web/allocations, out: [Allocation]}]
    GET /v1/job/{id}/evaluations: [Lists the evaluations of a job., {query: namespace list, at: /v1/job/web/evaluations, out: [Evaluation]}]
    PUT /v1/job/{id}/evaluate: [Creates a new evaluation for a job., {query: namespace, at: /v1/job/web/evaluate, out: JobOutcome}]
    GET /v1/evaluations: [Lists all evaluations., {query: namespace list job status, out: [Evaluation]}]
    GET /v1/evaluation/{id}: [Returns an evaluation., {query: namespace read related, at: /v1/evaluation/$EVALUATION, out: Evaluation}]
    GET /v1/evaluation/{id}/allocations: [Lists the allocations that an evaluation placed., {query: namespace list, at: /v1/evaluation/$EVALUATION/allocations, out: [Allocation]}]
    GET /v1/allocation/{id}: [Returns an allocation., {query: namespace read, at: /v1/allocation/$ALLOCATION, out: Allocation}]
    GET /v1/allocations: [Lists all allocations., {query: namespace list resources, out: [Allocation]}]
    GET /v1/client/allocation/{id}/exec: ['Runs a command in a task, over a WebSocket.', {query: namespace task command tty ws_handshake, at: '/v1/client/allocation/$ALLOCATION/exec?task=web&command=%5B%22id%22%5D', status: 426}]
    GET /v1/job/{id}/actions: [Lists the actions of a job., {query: namespace, at: /v1/job/web/actions, out: [{Name: text, Command: text, Args: [text], TaskName: text, TaskGroupName: text}]}]
    GET /v1/job/{id}/action: ['Runs an action in a task, over a WebSocket.', {query: namespace allocID task action tty ws_handshake, at: '/v1/job/web/action?allocID=$ALLOCATION&task=web&action=missing', status: 404}]
    GET /v1/client/fs/logs/{id}: [Returns the log of a task., {query: namespace task type origin offset plain follow, at: '/v1/client/fs/logs/$ALLOCATION?task=web&type=stdout&plain=true', out: text/plain}]
    GET /v1/client/allocation/{id}/stats: [Returns placeholder statistics for an allocation. Resource usage is not measured., {query: namespace, at: /v1/client/allocation/$ALLOCATION/stats, out: any}]
    PUT /v1/client/allocation/{id}/signal: [Sends a signal to the tasks of an allocation., {query: namespace, at: /v1/client/allocation/$ALLOCATION/signal, in: {Signal: text, Task: 'text?'}, body: '{"Signal": "SIGCONT"}'}]
    PUT /v1/client/allocation/{id}/restart: [Restarts the tasks of an allocation., {query: namespace, at: /v1/client/allocation/$ALLOCATION/restart, in: {TaskName: 'text?'}}]
    GET /v1/allocation/{id}/checks: ['Returns the health checks of an allocation, by ID.', {query: namespace read, at: /v1/allocation/$ALLOCATION/checks, out: {'*': Check}}]
    GET /v1/client/allocation/{id}/checks: ['Same as `GET /v1/allocation/{id}/checks`.', {query: namespace read, at: /v1/client/allocation/$ALLOCATION/checks, out: {'*': Check}}]
    GET /v1/allocation/{id}/services: [Lists the service instances of an allocation., {query: namespace read, at: /v1/allocation/$ALLOCATION/services, out: [Instance]}]
    GET /v1/job/{id}/services: [Lists the service instances of a job., {query: namespace list, at: /v1/job/web/services, out: [Instance]}]
    GET /v1/services: [Lists the services that have instances., {query: namespace read prefix, out: [{Namespace: text, Services: [{ServiceName: text, Tags: [text]}]}]}]
    GET /v1/service/{name}: [Lists the instances of a service., {query: namespace read per_page next_token passing tag filter dc choose, at: /v1/service/web, out: [Instance]}]
    GET /v1/catalog/services: [Returns the tags of each service in Consul's format., {query: read dc, out: {'*': [text]}}]
    GET /v1/health/service/{name}: [Lists the instances of a service in Consul's format., {query: read passing tag dc, at: /v1/health/service/web, out: [{Node: {Node: text, Address: text}, Service: {ID: text, Service: text, Address: text, Port: int, Tags: [text]}, Checks: [{Name: text, Status: text}]}]}]
    GET /v1/health/state/{state}: ['Lists the health checks of all instances in Consul''s format. The state is any, passing, warning or critical.', {query: read dc, at: /v1/health/state/any, out: [{Node: text, CheckID: text, Name: text, Status: text, ServiceID: text, ServiceName: text}]}]
    GET /v1/deployments: [Lists all deployments., {query: namespace list, out: [Deployment]}]
    GET /v1/job/{id}/deployments: ['Lists the deployments of a job, newest first.', {query: namespace list all, at: /v1/job/web/deployments, out: [Deployment]}]
    GET /v1/job/{id}/deployment: [Returns the latest deployment of a job., {query: namespace read, at: /v1/job/web/deployment, out: 'Deployment?'}]
    GET /v1/deployment/{id}: [Returns a deployment., {query: namespace read, at: /v1/deployment/$DEPLOYMENT, out: Deployment}]
    GET /v1/deployment/allocations/{id}: [Lists the allocations of a deployment., {query: namespace list, at: /v1/deployment/allocations/$DEPLOYMENT, out: [Allocation]}]
    PUT /v1/deployment/allocation-health/{id}: [Marks allocations of a deployment as healthy or unhealthy., {query: namespace, at: /v1/deployment/allocation-health/$DEPLOYMENT, in: {HealthyAllocationIDs: 'Names?', UnhealthyAllocationIDs: 'Names?'}, body: '{"HealthyAllocationIDs": ["$ALLOCATION"]}', out: DeploymentOutcome}]
    PUT /v1/deployment/pause/{id}: [Pauses or resumes a deployment., {query: namespace, at: /v1/deployment/pause/$DEPLOYMENT, in: {Pause: bool}, body: '{"Pause": true}', out: DeploymentOutcome}]
    PUT /v1/deployment/fail/{id}: [Marks a deployment as failed., {query: namespace, at: /v1/deployment/fail/$DEPLOYMENT, out: DeploymentOutcome}]
    PUT /v1/deployment/promote/{id}: [Promotes the canaries of a deployment. The example fails because its deployment has already finished., {query: namespace, at: /v1/deployment/promote/$DEPLOYMENT, in: {All: 'bool?', Groups: 'Names?'}, body: '{"All": true}', status: 500, out: DeploymentOutcome}]
    PUT /v1/allocation/{id}/stop: [Stops an allocation and schedules a replacement., {query: namespace, at: /v1/allocation/$ALLOCATION/stop, out: JobOutcome}]
    PUT /v1/job/{id}/stable: [Marks a job version as stable or unstable. A rollback returns to a stable version., {query: namespace, at: /v1/job/web/stable, in: {JobVersion: int, Stable: bool}, body: '{"JobVersion": 0, "Stable": true}', out: {Index: int}}]
    PUT /v1/job/{id}/scale: [Sets the count of a task group., {query: namespace, at: /v1/job/web/scale, in: {Target: {Group: text}, Count: 'int?', Message: 'text?', JobModifyIndex: 'int?'}, body: '{"Target": {"Group": "web"}, "Count": 3}', out: JobOutcome}]
    GET /v1/job/{id}/scale: [Returns the counts and scaling events of a job's task groups., {query: namespace read, at: /v1/job/web/scale, out: {JobID: text, TaskGroups: {'*': {Desired: int, Placed: int, Running: int, Healthy: int, Unhealthy: int, Events: 'any?'}}}}]
    PUT /v1/job/{id}/revert: [Reverts a job by registering an earlier version again., {query: namespace, at: /v1/job/web/revert, in: {JobVersion: int, EnforcePriorVersion: 'int?'}, body: '{"JobVersion": 0}', out: JobOutcome}]
    PUT /v1/job/{id}/dispatch: [Dispatches a child of a parameterized job., {query: namespace idempotency_token, at: /v1/job/report/dispatch, in: {Payload: 'text?', Meta: 'Items?', IdPrefixTemplate: 'text?'}, body: '{"Meta": {"shop": "north"}}', out: JobOutcome}]
    PUT /v1/job/{id}/periodic/force: [Launches a periodic job now., {query: namespace, at: /v1/job/$PERIODIC_JOB/periodic/force, out: JobOutcome}]
    GET /v1/operator/scheduler/configuration: [Returns the scheduler's placement and preemption configuration., {query: read, out: {SchedulerConfig: SchedulerConfig}}]
    PUT /v1/operator/scheduler/configuration: [Replaces the scheduler configuration., {query: cas, in: SchedulerConfig, body: '{"SchedulerAlgorithm": "binpack", "PreemptionConfig": {"SystemSchedulerEnabled": true}}', out: {Updated: bool, Index: int}}]
    GET /v1/nodes: ['Lists the nodes. If the request has no Nomad parameter and no Nomad header, lists the servers instead.', {query: list resources, at: '/v1/nodes?prefix=', out: [Host]}]
    GET /v1/node/{id}: [Returns a node., {query: read, at: /v1/node/$HOST, out: Host}]
    GET /v1/node/{id}/allocations: [Lists the allocations on a node., {query: list, at: /v1/node/$HOST/allocations, out: [Allocation]}]
    PUT /v1/node/{id}/evaluate: [Creates evaluations for the jobs on a node., {at: /v1/node/$HOST/evaluate, out: any}]
    PUT /v1/search: [Searches for IDs by prefix., {query: namespace, in: {Prefix: text, Context: text}, body: '{"Prefix": "w", "Context": "jobs"}', out: {Matches: {'*': any}}}]
    PUT /v1/namespace: [Creates or updates a namespace., {in: NamedRequest, body: '{"Name": "shop"}', out: any}]
    PUT /v1/namespace/{name}: [Creates or updates a namespace., {at: /v1/namespace/shop, in: NamedRequest, body: '{"Name": "shop", "Description": "The web shop"}', out: any}]
    GET /v1/namespaces: [Lists the namespaces in which the token has a permission., {query: list, out: [Named]}]
    GET /v1/namespace/{name}: [Returns a namespace., {at: /v1/namespace/shop, out: Named}]
    DELETE /v1/namespace/{name}: [Deletes a namespace that is not in use., {at: /v1/namespace/shop, out: any}]
    PUT /v1/node/pools: [Creates or updates a node pool., {in: NamedRequest, body: '{"Name": "edge"}', out: any}]
    PUT /v1/node/pool/{name}: [Creates or updates a node pool., {at: /v1/node/pool/edge, in: NamedRequest, body: '{"Name": "edge", "Meta": {"owner": "ops"}}', out: any}]
    GET /v1/node/pools: [Lists the node pools., {query: list, out: [Named]}]
    GET /v1/node/pool/{name}: [Returns a node pool., {at: /v1/node/pool/edge, out: Named}]
    GET /v1/node/pool/{name}/nodes: [Lists the nodes of a pool., {query: list, at: /v1/node/pool/default/nodes, out: [Host]}]
    GET /v1/node/pool/{name}/jobs: [Lists the jobs that name a pool., {query: namespace list, at: /v1/node/pool/default/jobs, out: [JobStub]}]
    DELETE /v1/node/pool/{name}: [Deletes a node pool that is not in use., {at: /v1/node/pool/edge, out: any}]
    PUT /v1/volume/host/create: ['Creates a dynamic host volume, or updates the one with this `ID`.', {query: namespace, in: {Volume: VolumeRequest}, body: '{"Volume": {"Name": "data"}}', out: {Volume: Volume}}]
    GET /v1/volumes: [Lists dynamic host volumes and named volumes., {query: namespace list node_id node_pool, out: [Volume]}]
    GET /v1/volume/host/{id}: [Returns a volume and the allocations that use it., {query: namespace read, at: /v1/volume/host/$VOLUME, out: Volume}]
    DELETE /v1/volume/host/{id}: [Deletes a volume and its data., {query: namespace force, at: /v1/volume/host/$VOLUME, out: any}]
    GET /v1/volumes/claims: [Lists the claims on sticky volumes., {query: namespace list, out: [{ID: text, JobID: text, TaskGroupName: text, VolumeName: text, NodeID: text}]}]
    DELETE /v1/volumes/claim/{id}: [Deletes a claim on a sticky volume., {query: namespace, status: 404, at: /v1/volumes/claim/00000000-0000-4000-8000-000000000000}]
    PUT /v1/upload/{digest}: [Starts or resumes an upload., {query: namespace size, at: '/v1/upload/sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824?size=5', out: {Complete: bool, ChunkSize: int, Missing: [int]}}]
    PUT /v1/upload/{digest}/chunk: [Stores one chunk of an upload., {query: namespace number, at: '/v1/upload/sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824/chunk?number=0', in: application/octet-stream, curl: --data-binary hello, out: any}]
    GET /v1/ingress: [Returns the certificates of HTTPS domains and the problems of ingress nodes., {query: stale, out: Ingress}]
    PUT /v1/ingress/certificate/{domain}: [Stores a certificate chain and its key in PEM format., {status: 400, at: /v1/ingress/certificate/example.com, in: {Chain: text, Key: text}, body: '{"Chain": "...", "Key": "..."}'}]
    PUT /v1/ingress/certificate/{domain}/renew: [Orders a certificate by ACME now., {status: 400, at: /v1/ingress/certificate/example.com/renew}]
    DELETE /v1/ingress/certificate/{domain}: [Deletes a certificate., {status: 404, at: /v1/ingress/certificate/example.com}]
    GET /v1/node/{id}/drain/plan: [Says which data a drain would leave behind., {at: /v1/node/$HOST/drain/plan, out: {DataWarnings: [text]}}]
    GET /v1/scaling/policies: [Lists scaling policies. The list is always empty., {out: [any]}]
    DELETE /v1/job/{id}: [Stops a job., {query: namespace purge, at: /v1/job/web, out: JobOutcome}]
    PUT /v1/node/{id}/eligibility: [Sets whether a node is eligible for new allocations., {at: /v1/node/$HOST/eligibility, in: {Eligibility: text}, body: '{"Eligibility": "ineligible"}', out: any}]
    PUT /v1/node/{id}/drain: ['Drains a node, which moves its allocations to other nodes.', {at: /v1/node/$HOST/drain, in: {DrainSpec: 'any?', MarkEligible: 'bool?'}, body: '{"DrainSpec": {"Deadline": 60000000000}}', out: any}]
    PUT /v1/node/{id}/purge: [Purges a node from the cluster state., {at: /v1/node/$HOST/purge, out: any}]
    PUT /v1/system/gc: [Garbage-collects everything that has finished., {}]
    PUT /v1/system/reconcile/summaries: ['Does nothing, because job summaries are always up to date.', {}]

other:
  title: Internal and unsupported endpoints
  operations:
    POST /v1/node/admit: [Admits a new server to the cluster., {status: 403}]
    POST /v1/server/hello: [Lets servers that share a `bootstrap_key` discover each other., {status: 403}]
    POST /v1/server/challenge: [Starts password authentication for a new server., {status: 400}]
    POST /v1/server/prove: [Completes password authentication for a new server., {status: 401}]
    POST /v1/agent/call: [Lets an agent fetch work or report its status., {status: 400}]
    DELETE /v1/service/{name}: [Not supported yet. An instance is removed together with its allocation., {status: 501, at: /v1/service/web/1}]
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
    - PUT /v1/volume/host/register
    - PUT /v1/volume/csi/{id}
