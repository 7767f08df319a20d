# jacod's settings, as /etc/jaco/jacod.yaml. Every key may be left out. A
# value behind a # is the default, unless it says "example". Unknown keys
# are an error. docs/manual/settings.md says more.

# Name of this server in the cluster: up to 128 letters, digits, `-`, `.`, `_`.
# It is fixed once the server is a member: another name is warned of in the log,
# and means nothing until the server was removed and joins anew.
#node_name: node-1   # example

# Directory where the server keeps its data. jacod creates it with mode 0700.
#data_dir: /var/lib/jaco

# Socket of the API on this host. `jaco` reads the variable too.
#unix_socket: /var/run/jaco/jaco.sock

# Group that may use the socket, besides the daemon's user. A group that is
# named must exist, and jacod be in it: under systemd, by `SupplementaryGroups=`
# of the unit.
#socket_group: jaco   # example

# Address of the API on the network. It is HTTPS, with a token; see Security.
#listen_addr: 0.0.0.0:7000

# More addresses of the API, as a list. Each is `https://HOST:PORT`, or
# `http://HOST:PORT` on loopback.
#api_listeners: [http://127.0.0.1:7002]   # example

# Address where the other servers connect. With `0.0.0.0`, they are told an
# address of the host.
#cluster_addr: 0.0.0.0:7001

# Host name or address under which others reach this server: the other servers,
# and clients of the API. It is needed behind NAT, in containers, and where the
# host has several addresses.
#advertise: node-1.example.net   # example

# The same for the API alone, as `HOST[:PORT]`.
#advertise_api: 203.0.113.5:17000   # example

# The same for the other servers alone, as `HOST[:PORT]`.
#advertise_peers: 203.0.113.5:17001   # example

# More names and addresses for the server's certificate, as a list. It has those
# of the host and what is advertised already. 8 at most.
#tls_names: [jaco.example.net]   # example

# File with 64 hex characters that seal the keyring on disk.
#seal_key_file: /run/credentials/jacod.service/jaco-seal-key   # example

# Whether SIGTERM takes the server out of its cluster for good. See Fewer
# servers.
#leave_on_terminate: false

# Whether programs on other hosts may make this server found or join a cluster
# while it has none.
#remote_bootstrap: false

# Number of servers that found a cluster together, 1 to 63.
#bootstrap_expect: 3   # example

# Addresses of these servers' APIs, as a list of `HOST[:PORT]`. 64 at most.
#retry_join: [10.0.0.5, 10.0.0.6, 10.0.0.7]   # example

# File that holds the `bootstrap_key`.
#bootstrap_key_file: /etc/jaco/bootstrap_key   # example

# Addresses where clients of etcd are served, as a list. Each is
# `https://HOST:PORT`, or `http://HOST:PORT` on loopback.
#etcd_listen: [http://127.0.0.1:2379]   # example

# URLs that these clients are told for this server, as a list.
#etcd_advertise_urls: [https://10.0.0.5:2379]   # example

# URLs at which other servers find this one, as these clients are told.
#etcd_advertise_peer_urls: [https://10.0.0.5:7000]   # example

# File with the certificate that these clients are shown, in PEM.
#etcd_cert_file: /etc/jaco/etcd.crt   # example

# File with the key of that certificate.
#etcd_key_file: /etc/jaco/etcd.key   # example

# File with the authorities of these clients' certificates.
#etcd_trusted_ca_file: /etc/jaco/etcd-clients.crt   # example

# Whether each of these clients has to show a certificate. Its common name is
# then the name of the user.
#etcd_client_cert_auth: false

# Whether `etcd_listen` may have `http://` beyond loopback: everybody on the way
# reads and changes what is sent.
#etcd_allow_cleartext: false

# Directory that gets all inputs of the server, sealed, for `jaco-sim replay`.
# Recordings says more.
#record_dir: /var/lib/jaco/recordings   # example

# Bytes that all recordings may take. One takes half of that at most.
#record_bytes: 1073741824

# Bytes that the keys and their history may take on the leader's disk, before
# writes are refused. `0`: there is no limit. It should be the same on all
# servers.
#keys_quota_bytes: 34359738368

# Seconds for which former values of keys can still be read, at least. `0`:
# until somebody compacts. It should be the same on all servers.
#keys_history_seconds: 86400

# Number of latest writes whose former values can still be read, instead of
# `keys_history_seconds`. `0`: the seconds hold.
#keys_history_revisions: 0

# Least level of what is logged: `debug`, `info`, `warn` or `error`. The log
# goes to standard error.
#log_level: info

# Milliseconds without a leader before a server stands for election, 100 to
# 60000. It waits for one to two of these. At least three heartbeats.
#election_timeout_ms: 1000

# Milliseconds between the leader's heartbeats, 10 to 60000.
#heartbeat_interval_ms: 100

# Preference for this server as the leader, 0 to 100. Of the voters, one with
# the highest leads (Who leads).
#priority: 100

# Whether the leader answers reads by its lease. See Lease reads before.
#lease_reads: false

# Largest error of the rate of any server's clock, in millionths, 0 to 500000.
# It is for leases.
#clock_drift_ppm_max: 100000

# Whether this host has an agent, which runs the tasks of jobs.
#agent: true

# Directory of the agent, with the files and logs of its tasks.
#agent_dir: /srv/jaco-agent   # example

# Datacenter of this host, as jobs name it.
#datacenter: dc1

# Class of this host, `${node.class}` in constraints.
#node_class: storage   # example

# More facts about this host, as a list of `KEY=VALUE`. Each is `${meta.KEY}` in
# constraints.
#node_meta: [rack=r1, disk=ssd]   # example

# Whether the agent offers the driver `raw_exec`, which runs commands of the
# host. Without it the host runs isolated tasks only.
#agent_raw_exec: true

# Whether the agent offers the driver `exec`, which isolates tasks, where the
# host allows it.
#agent_exec: true

# Whether an isolated task is held to its `cpu` also while processors are idle.
#agent_cpu_hard_limit: false

# Directory of the archives and layouts that jobs may name as their image.
#agent_image_dir: /srv/images   # example

# Room in `agent_dir` for images that were fetched, in MiB.
#agent_image_cache_mb: 10240

# Registries that may speak plain HTTP or show any certificate, as a list of
# `HOST[:PORT]` as images name them.
#agent_insecure_registries: [registry.lan:5000]   # example

# File with credentials for registries, from `skopeo login --authfile`. Every
# job may use them.
#agent_registry_auth_file: /etc/jaco/registries.json   # example

# User of the `raw_exec` tasks that name none, if the agent runs as root.
#agent_task_user: nobody

# Processor time that tasks may be given on this host, in MHz.
#agent_cpu_mhz: 8000   # example

# Memory that tasks may be given on this host, in MiB.
#agent_memory_mb: 4096   # example

# Room in `agent_dir` that tasks may be given, in MiB.
#agent_disk_mb: 20000   # example

# Addresses of servers' APIs for a host without a server, as a list of
# `HOST[:PORT]`. 64 at most.
#agent_servers: [10.0.0.5, 10.0.0.6]   # example

# File that holds the `agent_token`.
#agent_token_file: /etc/jaco/agent_token   # example

# File with the cluster's authority, by which such a host knows the servers.
#agent_ca_file: /etc/jaco/ca.crt   # example

# Time in which the leader expects to hear of each agent, `100ms` to `1h`. It
# should be the same on all servers.
#heartbeat_ttl: 10s

# Time beyond `heartbeat_ttl` until a silent host is down, and its tasks are
# placed elsewhere.
#heartbeat_grace: 10s

# Addresses at which the server answers DNS about services, as a list of
# `ADDRESS[:PORT]`. The port is 8600 unless it is named.
#dns_listen: [127.0.0.1:8600]   # example

# Domain of those names, as in `web.service.jaco`.
#dns_domain: jaco
