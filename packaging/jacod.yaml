# jacod's configuration file, /etc/jaco/jacod.yaml. Every key is optional.
# A commented-out value is the default, unless it is marked "example".
# Unknown keys are an error. See docs/manual/settings.md for details.

# Name of this server in the cluster: up to 128 letters, digits, `-`, `.`, `_`.
# The name is fixed once the server is a member. A different name causes a
# warning in the log and takes effect only after the server is removed and joins
# again.
#node_name: node-1   # example

# Directory where the server keeps its data. jacod creates it with mode 0700.
#data_dir: /var/lib/jaco

# Unix socket of the local API. `jaco` also reads the environment variable.
#unix_socket: /var/run/jaco/jaco.sock

# Group that may use the socket, in addition to the daemon's user. If set, the
# group must exist and jacod must be a member of it; under systemd, use
# `SupplementaryGroups=` in the unit.
#socket_group: jaco   # example

# Network address of the API. It uses HTTPS and requires a token; see Security.
#listen_addr: 0.0.0.0:7000

# List of additional API addresses. Each is `https://HOST:PORT`, or
# `http://HOST:PORT` on loopback.
#api_listeners: [http://127.0.0.1:7002]   # example

# Address on which to listen for other servers. With `0.0.0.0`, the server
# advertises one of the host's addresses.
#cluster_addr: 0.0.0.0:7001

# Host name or address to advertise to other servers and API clients. Set it
# behind NAT, in containers, and on hosts with several addresses.
#advertise: node-1.example.net   # example

# Address to advertise for the API only, as `HOST[:PORT]`.
#advertise_api: 203.0.113.5:17000   # example

# Address to advertise to other servers only, as `HOST[:PORT]`.
#advertise_peers: 203.0.113.5:17001   # example

# List of up to 8 additional names and addresses for the server's certificate.
# The certificate already includes the host's own and the advertised ones.
#tls_names: [jaco.example.net]   # example

# File with the key, 64 hex characters, that encrypts the keyring on disk.
#seal_key_file: /run/credentials/jacod.service/jaco-seal-key   # example

# Whether SIGTERM removes the server from its cluster permanently. See removing
# servers.
#leave_on_terminate: false

# Whether remote clients may make this server create or join a cluster while it
# is not in one.
#remote_bootstrap: false

# Number of servers that bootstrap a cluster together, 1 to 63.
#bootstrap_expect: 3   # example

# List of up to 64 API addresses of servers to bootstrap with or join, each as
# `HOST[:PORT]`.
#retry_join: [10.0.0.5, 10.0.0.6, 10.0.0.7]   # example

# File that holds the `bootstrap_key`.
#bootstrap_key_file: /etc/jaco/bootstrap_key   # example

# Directory in which to record all inputs of the server, encrypted, for
# `jaco-sim replay`. See Recordings.
#record_dir: /var/lib/jaco/recordings   # example

# Maximum total size of recordings, in bytes. A single recording uses at most
# half of it.
#record_bytes: 1073741824

# Memory in bytes for which the key-value store sizes its caches, buffers and
# responses.
#memory_budget_bytes: 1073741824   # example

# Storage quota in bytes for keys and their history on the leader's disk. Writes
# are rejected above it; `0` means no limit. Uploads may use a quarter. Use the
# same value on all servers.
#keys_quota_bytes: 34359738368

# Minimum number of seconds for which old revisions of keys stay readable. `0`
# keeps them until a client compacts them. Use the same value on all servers.
#keys_history_seconds: 86400

# Number of recent revisions to keep readable, instead of using
# `keys_history_seconds`. `0` means that `keys_history_seconds` applies.
#keys_history_revisions: 0

# Time between two background scrubs of the data directory. `0` turns them off.
#scrub_interval: 24h

# Read rate of the scrub of each store, in bytes per second.
#scrub_bytes_per_second: 16777216

# Time between two comparisons of this server's data with that of the other
# members. `0` turns them off.
#digest_check_interval: 60s

# Minimum log level: `debug`, `info`, `warn` or `error`. The log goes to
# standard error.
#log_level: info

# Election timeout in milliseconds, 100 to 60000. A server starts an election
# after one to two timeouts without a leader. It must be at least three
# heartbeat intervals.
#election_timeout_ms: 1000

# Milliseconds between the leader's heartbeats, 10 to 60000.
#heartbeat_interval_ms: 100

# Leadership priority of this server, 0 to 100. A voter with the highest
# priority becomes the leader.
#priority: 100

# Whether the leader uses its lease to serve reads. Read Lease reads before you
# enable it.
#lease_reads: false

# Maximum clock drift of any server, in parts per million, 0 to 500000. It is
# used for leases.
#clock_drift_ppm_max: 100000

# Whether a write needs a majority of all members, including non-voters.
#member_quorum: false

# The name of this cluster among federated regions. Set it alike on all servers.
# Without it, the cluster serves requests for any region itself.
#region: east   # example

# The region from which policies, roles, global tokens, namespaces and node
# pools are copied. Needs `region`.
#authoritative_region: east   # example

# The rack or other failure domain of this host. Voters, replicas and standby
# copies are spread over zones.
#redundancy_zone: rack-1   # example

# Whether this server only replicates the log, and never votes.
#non_voting_server: false

# List of addresses on which to serve etcd clients. Each is `https://HOST:PORT`,
# `http://HOST:PORT` on loopback, or a Unix socket: `unix:///PATH`, or
# `unixs:///PATH` with TLS.
#etcd_listen: [unix:///run/jaco/etcd.sock]   # example

# List of additional addresses like those in `etcd_listen`, but without gRPC.
#etcd_http_listen: [unix:///run/jaco/etcd-http.sock]   # example

# List of addresses that serve only `/metrics`, `/health`, `/livez`, `/readyz`
# and `/version`. `http://` is allowed on any address.
#etcd_metrics_listen: [http://127.0.0.1:2381]   # example

# List of this server's client URLs to advertise to etcd clients.
#etcd_advertise_urls: [https://10.0.0.5:2379]   # example

# List of this server's peer URLs to report to etcd clients.
#etcd_advertise_peer_urls: [https://10.0.0.5:7000]   # example

# PEM file with the certificate to present to etcd clients.
#etcd_cert_file: /etc/jaco/etcd.crt   # example

# File with the private key for `etcd_cert_file`.
#etcd_key_file: /etc/jaco/etcd.key   # example

# File with the CA certificates for verifying etcd clients.
#etcd_trusted_ca_file: /etc/jaco/etcd-clients.crt   # example

# Whether etcd clients must present a certificate. The certificate's common name
# is used as the user name.
#etcd_client_cert_auth: false

# Whether `etcd_listen` may use `http://` on addresses other than loopback.
# Anyone on the network path can then read and modify the traffic.
#etcd_allow_cleartext: false

# Certificate revocation list for etcd clients, in PEM or DER format. A change
# applies to new connections within a second.
#etcd_client_crl_file: /etc/jaco/etcd-clients.crl   # example

# List of host names and addresses. An etcd client's certificate must be valid
# for one of them.
#etcd_client_hostnames: [api.example.net]   # example

# Oldest TLS version for etcd clients: `TLS1.2` or `TLS1.3`.
#etcd_tls_min_version: TLS1.2

# Newest TLS version for etcd clients.
#etcd_tls_max_version: TLS1.3

# List of the TLS 1.2 cipher suites for etcd clients, by their IANA names. It
# does not restrict TLS 1.3.
#etcd_cipher_suites: [TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]   # example

# Lifetime of an etcd token, which each use extends with strict access.
#etcd_auth_token_ttl: 720h

# Whether to serve etcd's JSON gateway at `/v3`.
#etcd_gateway: true

# List of the web origins that may call the JSON gateway.
#etcd_cors_origins: [https://app.example.net]   # example

# List of the names that the JSON gateway accepts in the `Host` header of
# requests without TLS. This prevents DNS rebinding.
#etcd_allowed_hosts: [localhost, 127.0.0.1]   # example

# Maximum size in bytes of an etcd client's write, up to 10485760.
#etcd_max_request_bytes: 1572864

# Maximum number of operations in an etcd client's transaction.
#etcd_max_txn_ops: 128

# Maximum number of open calls on one HTTP/2 connection of an etcd client.
#etcd_max_concurrent_streams: 16384

# Whether the connections of etcd clients have a thread of their own. That takes
# more CPU time, but relieves the main thread.
#etcd_client_thread: true   # example

# Time between progress notifications to idle watches that request them, at
# least `100ms`.
#etcd_watch_progress_interval: 10m

# Whether the server follows etcd's membership rules. `cluster_addr` may then
# equal `listen_addr`.
#etcd_membership: false

# List of additional peer URLs under which the other servers may expect this
# one.
#etcd_initial_peer_urls: [https://a.example.com:2380]   # example

# Token that identifies a new cluster. Servers with different tokens do not
# bootstrap a cluster together.
#etcd_initial_cluster_token: production-1   # example

# Whether an expected member may join without authentication. It has no effect
# with a `bootstrap_key` or an `etcd_peer_trusted_ca_file`.
#etcd_peer_allow_unauthenticated: false

# PEM file with the peer certificate that authenticates this server during a
# join.
#etcd_peer_cert_file: /etc/jaco/peer.crt   # example

# File with the private key for `etcd_peer_cert_file`.
#etcd_peer_key_file: /etc/jaco/peer.key   # example

# PEM file that replaces `etcd_peer_cert_file` for outgoing connections.
#etcd_peer_client_cert_file: /etc/jaco/peer-client.crt   # example

# File with the private key for `etcd_peer_client_cert_file`.
#etcd_peer_client_key_file: /etc/jaco/peer-client.key   # example

# File with the CA certificates for verifying peer certificates. Without it, the
# host's CAs are used.
#etcd_peer_trusted_ca_file: /etc/jaco/peer-ca.crt   # example

# Whether a joining server must present a peer certificate.
# `etcd_peer_trusted_ca_file` implies it.
#etcd_peer_client_cert_auth: false

# File with the revocation lists for peer certificates.
#etcd_peer_crl_file: /etc/jaco/peers.crl   # example

# List of common names, one of which a peer certificate must have.
#etcd_peer_common_names: [etcd-peer]   # example

# List of hosts, for one of which a peer certificate must be valid.
#etcd_peer_hostnames: [peers.example.com]   # example

# Whether a peer certificate is accepted from an address that it does not name.
#etcd_peer_skip_address_check: false

# Whether to run an agent, which runs the tasks of jobs on this node.
#agent: true

# Directory where the agent keeps the files and logs of its tasks.
#agent_dir: /srv/jaco-agent   # example

# Datacenter of this node, as named in jobs.
#datacenter: dc1

# Class of this node, available as `${node.class}` in constraints.
#node_class: storage   # example

# Metadata of this node, as a list of `KEY=VALUE`. Each value is available as
# `${meta.KEY}` in constraints.
#node_meta: [rack=r1, disk=ssd]   # example

# Whether to enable the `raw_exec` driver, which runs commands directly on the
# host. If disabled, the node runs only isolated tasks.
#agent_raw_exec: true

# Whether to enable the `exec`, `docker` and `podman` drivers, which run tasks
# in a sandbox, if the host supports it.
#agent_exec: true

# Whether an isolated task is limited to its `cpu` even when CPUs are idle.
#agent_cpu_hard_limit: false

# Directory with the archives and layouts that jobs may use as their image.
#agent_image_dir: /srv/images   # example

# Disk space in `agent_dir` for caching pulled images, in MiB.
#agent_image_cache_mb: 10240

# List of registries that may use plain HTTP or an unverified certificate, each
# as `HOST[:PORT]` spelled as in image names.
#agent_insecure_registries: [registry.lan:5000]   # example

# File with credentials for registries, from `skopeo login --authfile`. Every
# job may use them.
#agent_registry_auth_file: /etc/jaco/registries.json   # example

# Default user for `raw_exec` tasks if the agent runs as root.
#agent_task_user: nobody

# CPU capacity that this node offers to tasks, in MHz.
#agent_cpu_mhz: 8000   # example

# Memory that this node offers to tasks, in MiB.
#agent_memory_mb: 4096   # example

# Disk space in `agent_dir` that this node offers to tasks, in MiB.
#agent_disk_mb: 20000   # example

# Part of the node's CPU capacity that is kept from tasks, in MHz.
#agent_reserved_cpu_mhz: 500   # example

# Part of the node's memory that is kept from tasks, in MiB.
#agent_reserved_memory_mb: 512   # example

# Part of the node's disk space that is kept from tasks, in MiB.
#agent_reserved_disk_mb: 1024   # example

# List of up to 64 server API addresses for a node without a server, each as
# `HOST[:PORT]`.
#agent_servers: [10.0.0.5, 10.0.0.6]   # example

# File that holds the `agent_token`.
#agent_token_file: /etc/jaco/agent_token   # example

# File with the cluster's CA certificate, with which a node without a server
# verifies the servers.
#agent_ca_file: /etc/jaco/ca.crt   # example

# Time within which the leader expects a heartbeat from each agent, `100ms` to
# `1h`. Use the same value on all servers.
#heartbeat_ttl: 10s

# Additional time after `heartbeat_ttl` before a node that has missed heartbeats
# is marked down and its tasks are rescheduled.
#heartbeat_grace: 10s

# List of addresses on which to serve DNS for service discovery, each as
# `ADDRESS[:PORT]`. The default port is 8600.
#dns_listen: [127.0.0.1:8600]   # example

# DNS domain of service names, as in `web.service.jaco`.
#dns_domain: jaco

# Node pool of this node. The node runs only jobs that name this pool or `all`.
#node_pool: default

# Whether containers may mount any path of this node. Such jobs also need a
# privileged token.
#agent_allow_host_paths: false

# Whether containers may be privileged, or use devices, extra capabilities or
# the node's namespaces. Such jobs also need a privileged token.
#agent_allow_privileged: false

# Whether `exec` tasks get the more permissive seccomp profile of earlier
# releases.
#agent_legacy_seccomp: false

# Whether a task's `secrets/` directory is on disk, as in earlier releases,
# instead of in memory.
#agent_secrets_on_disk: false

# List of up to 64 static host volumes, each as `NAME=PATH`, or `NAME=PATH:ro`
# if it is read-only.
#agent_host_volumes: [data=/srv/data, certs=/etc/ssl/certs:ro]   # example

# Directory that holds dynamic and named volumes. Only root should have access
# to it. If you change it, move the existing volumes.
#agent_volume_dir: /srv/jaco-volumes   # example

# TCP port on which other nodes copy volumes from this node, or use its backup
# repository.
#agent_transfer_port: 7002

# Maximum time for which a backup or a standby copy of a volume pauses its
# tasks, `1s` to `24h`. A copy that needs longer fails.
#agent_pause_limit: 1m

# Disk usage above which the agent deletes the files of finished allocations, 1
# to 100.
#agent_gc_disk_percent: 80

# Inode usage above which the agent deletes the files of finished allocations, 1
# to 100.
#agent_gc_inode_percent: 70

# Maximum size of one artifact, in MiB. Both the download and the unpacked files
# count.
#agent_artifact_mb: 102400

# Maximum time to download and unpack one artifact, `1s` to `24h`.
#agent_artifact_timeout: 30m

# Network interface whose address the node uses for the ports of tasks and for
# the mesh. It takes precedence over `advertise`.
#agent_network_interface: eth1   # example

# List of up to 64 networks that a port can select with `host_network`, each as
# `NAME=INTERFACE` or `NAME=CIDR`.
#agent_host_networks: [public=eth0, private=10.0.0.0/24]   # example

# IPv4 subnet of the bridge network, from /16 to /29.
#agent_bridge_subnet: 172.26.64.0/20   # example

# Directories with the CNI plugins, separated by colons.
#agent_cni_path: /usr/lib/cni:/opt/cni/bin:/usr/libexec/cni

# List of the IP addresses of DNS servers that resolve names other than services
# for tasks.
#agent_dns_servers: [10.0.0.2]   # example

# List of the namespaces whose services the agent offers without a token through
# Consul's catalog API at 127.0.0.1:8500.
#agent_consul_catalog: [default]   # example

# URL of the Vault server for tasks with a `vault` block. Such tasks run only on
# nodes that set it.
#vault_address: https://vault.lan:8200   # example

# File with the CA certificates that verify Vault.
#vault_ca_file: /etc/jaco/vault-ca.crt   # example

# Mount path of the JWT auth method with which tasks log in to Vault.
#vault_auth_path: jwt-nomad

# Whether this node joins the mesh, which Compose stacks and the ingress need.
#agent_mesh: true

# UDP port on which this node receives WireGuard traffic from other nodes.
#agent_mesh_port: 51820

# `IP:PORT` to which other nodes send WireGuard traffic, such as a port that a
# NAT gateway forwards.
#agent_mesh_endpoint: 10.0.0.5:51820   # example

# Upper limit for the MTU of the WireGuard tunnel, 576 to 1420. Lower it if
# large transfers between nodes stall.
#agent_mesh_mtu: 1420

# Whether this node serves the cluster's routes and published ports.
#ingress_enabled: true

# IPv4 address on which to serve routes, and published ports that name no
# address.
#ingress_address: 10.0.0.5   # example

# Port for routes without TLS, redirects to HTTPS, and ACME challenges.
#ingress_http_port: 80

# Port for routes with TLS.
#ingress_https_port: 443

# List of the IP addresses or subnets of load balancers and CDNs whose
# `X-Forwarded-*` headers the ingress accepts.
#ingress_trusted_proxies: [10.0.0.0/24]   # example

# Syslog socket to which the ingress writes a line for each request of a route.
#ingress_access_log: /dev/log   # example

# Whether this node may order certificates for routes by ACME, which accepts the
# CA's terms of service.
#acme_enabled: true

# URL of the ACME directory. Use the same value on all nodes.
#acme_ca: https://ca.lan/acme/directory   # example

# File with the CA certificates that verify `acme_ca`.
#acme_ca_file: /etc/jaco/acme-ca.crt   # example

# ACME contact address for routes that name none. Use the same value on all
# nodes.
#acme_email: ops@example.com   # example

# lego's name of the DNS provider with which this node orders certificates for
# wildcard domains.
#acme_dns_provider: rfc2136   # example

# File with the `NAME=VALUE` lines that `acme_dns_provider` needs.
#acme_dns_env_file: /etc/jaco/acme-dns.env   # example

# Whether every token that may submit jobs may use `raw_exec`. Set this and the
# other `allow_` settings alike on all servers.
#allow_jobs_raw_exec: false

# Whether tokens with roles or policies may submit jobs while an etcd port needs
# no authentication. `--dev` sets it.
#allow_jobs_open_etcd: false

# Whether an unprivileged token may replace or purge a job that needs
# privileges.
#allow_privileged_overwrite: false

# Whether unprivileged operator tokens may issue join tokens and set passwords.
#allow_operator_join: false

# Whether the role `read-only` includes the items of variables.
#allow_read_only_secrets: false

# Directory to which this server writes scheduled backups.
#backup_dir: /var/backups/jaco   # example

# File with the passphrase that encrypts scheduled backups. `backup_dir`
# requires it.
#backup_passphrase_file: /etc/jaco/backup-passphrase   # example

# Time between scheduled backups, 1s to 8760h.
#backup_interval: 6h

# Number of scheduled backups that this server keeps, 1 to 10000.
#backup_retain: 28

# File with your own certificate chain for browsers. It is reloaded when it
# changes.
#ui_cert_file: /etc/jaco/ui.crt   # example

# File with the private key of `ui_cert_file`.
#ui_key_file: /etc/jaco/ui.key   # example

# URL to which the servers post problems and their resolutions. Use the same
# value on all servers.
#alert_webhook_url: https://chat.example.com/hooks/TOKEN   # example
