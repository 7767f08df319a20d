# The parameters and bodies of the API. This file is an input of generate.py.
#
# A type is text, int, bool, time, any, the name of a schema, [TYPE] for a list,
# or a map of fields, in which "*" matches any name. A type followed by "?" may be
# null or absent. Responses may have more fields than are listed here.

parameters:
  action: [text, The name of the action.]
  address: [text, 'The address of the other server, as host:port.']
  after: [int, Return only entries with a higher number.]
  all: [bool, Include results from earlier jobs with the same ID.]
  allocated: [bool, 'Include the number, CPU and memory of the unfinished allocations of each node.']
  allocID: [text, The ID of the allocation.]
  arg: [text, One word of a command that has options. It can be repeated.]
  authoritative: [bool, Read from the authoritative region.]
  cas: [int, 'Check-and-set: write only if the last change was at this index. With 0, write only if the object does not exist.']
  choose: [text, 'COUNT|KEY: return COUNT instances, always the same ones for the same KEY.']
  copy: [text, 'Copy files instead of running a command: out, file, directory or archive.']
  cursor: [text, Continue after the page that had this `Cursor`.]
  dc: [text, Return only results in this datacenter.]
  detach: [bool, End the session once the command has started.]
  diff_tag: [text, Compare every version with the version that has this tag.]
  diff_version: [int, Compare every version with this version.]
  diffs: [bool, Include the differences between versions.]
  env: [text, A variable as NAME=VALUE. It can be repeated.]
  filter: [text, A filter expression.]
  command: [text, 'The program and its arguments, as a JSON array.']
  follow: [bool, Keep streaming until the task exits.]
  follow_link: [bool, Copy what a symlink points to.]
  force: [bool, 'Remove the server even if the cluster cannot safely lose it, or the volume even if its data cannot be deleted.']
  format: [text, Set to "prometheus" for the Prometheus text format.]
  id: [text, The Raft ID of the server.]
  idempotency_token: [text, A repeated call with the same token returns the child job of the first call.]
  import: [text, The ID of an import.]
  index: [int, 'Blocking query: wait for a change after this index.']
  job: [text, Return only results for this job.]
  keep_owners: [bool, Keep the user and group IDs of copied files.]
  limit: [int, The maximum number of results.]
  lock-acquire: [bool, Acquire the lock.]
  lock-release: [bool, Release the lock.]
  lock-renew: [bool, Renew the lock.]
  log_level: [text, 'The minimum log level: debug, info, warn or error.']
  meta: [bool, Include the metadata of jobs.]
  name: [text, The name of the volume.]
  namespace: [text, 'The namespace, by default `default`. In a list, `*` selects all that the token may read.']
  next_token: [text, Continue from this pagination token.]
  node: [text, The name of a server.]
  no_shutdown_delay: [bool, Stop the tasks without waiting for their `shutdown_delay`.]
  node_id: [text, Return only results on this node.]
  node_pool: [text, Return only results in this node pool.]
  number: [int, 'The position of the chunk, counted from 0.']
  offset: [int, The offset in bytes from the origin.]
  only: [text, 'The one stream to return: stdout or stderr.']
  origin: [text, 'Where the offset is counted from: start or end.']
  path: [text, "A path in the allocation's directory, or for a copy in the container."]
  range: [text, 'The length of the history: hour or day.']
  passing: [bool, Return only healthy instances.]
  per_page: [int, The maximum number of results per page.]
  plain: [bool, Return raw bytes instead of JSON frames.]
  port: [text, The number or label of a port to forward. It can be repeated.]
  prefix: [text, Return only results that begin with this prefix.]
  global: [bool, Stop a multiregion job in all its regions.]
  purge: [bool, 'Remove the job from the state, or erase the data of the volume, immediately.']
  move_volumes: [bool, Plan a drain that moves the node's volumes.]
  related: [bool, Include the preceding and following evaluations.]
  replicas: [bool, Include the health of every replica. This is implied by `job`.]
  resources: [bool, Include resource information.]
  reverse: [bool, Return the results in reverse order.]
  since: [text, 'Return only events since this time, or within this duration. For logs, the time is in Unix nanoseconds.']
  size: [int, The size of the whole upload in bytes.]
  source: [text, The name of the file or directory in the archive.]
  stale: [bool, 'Read this server''s local state, even if there is no leader.']
  status: [text, Return only results with this status.]
  tag: [text, Return only instances with this tag. May be repeated.]
  tail: [int, Start this many lines before the end.]
  task: [text, The name of the task.]
  topic: [text, 'The topic, as TOPIC or TOPIC:KEY. May be repeated.']
  tty: [bool, Give the command a terminal.]
  type: [text, 'The type of audit event, health check or log to return.']
  user: [text, 'The USER or USER:GROUP of the container that runs the command.']
  version: [int, The version of the job.]
  wait: [text, 'The maximum wait of a blocking query, such as 30s.']
  workdir: [text, The working directory of the command.]
  ws_handshake: [bool, Read the token from the first WebSocket message.]

# Groups of parameters that are used together.
sets:
  read: index wait stale
  list: index wait stale prefix per_page next_token reverse

schemas:
  Error: {code: text, message: text, details: 'any?'}
  Index: {index: int}
  Status:
    {initialized: bool, lifecycle: text, node_name: text, leader: text, raft_index: int,
     nodes: [{hostname: text, address: text, status: text, suffrage: text}]}
  ReplicaHealth: {allocation: text, name: text, node: text, health: text, task: text, why: text, link: text}
  Problem:
    {severity: text, code: text, what: text, next: text, link: text, namespace: text, job: text,
     replicas: [ReplicaHealth]}
  HealthCount: {name: text, healthy: int, desired: int}
  JobHealth:
    {id: text, namespace: text, link: text, health: text, healthy: int, desired: int,
     groups: [HealthCount], services: [HealthCount], problems: [Problem], replicas: [ReplicaHealth]}
  Vitals:
    {disk_bytes: int, disk_free_bytes: int, keys_bytes: int, clock_ahead_ms: int,
     round_trip_ms: int, certificate_end: 'time?'}
  Overview:
    time: time
    node_name: text
    lifecycle: text
    cluster_name: text
    leader: text
    failure_tolerance: int?
    problems: [Problem]
    members:
      [{name: text, address: text, status: text, version: text, leader: bool, voter: bool,
        health: text, lag: 'int?', vitals: 'Vitals?'}]
    elections: [{term: int, leader: text, time: time, leaderless_ms: int}]
    keys_revision: int
    keys_bytes: int
    keys_quota_bytes: int
    variables: int
    jobs: int
    hosts: int
  Authorities: {fingerprint: text, trusted: int}
  Audit:
    {events: [{index: int, type: text, ts: time, identity: text, payload: {'*': text}}],
     index: int, next: int, more: bool, oldest: int, gap: bool}
  Names: [text]
  TokenRequest:
    {identity: text, roles: 'Names?', policies: 'Names?', node_pool: 'text?', expires_at: 'time?',
     allow_privileged: 'bool?', read_only: 'bool?', agent: 'bool?', global: 'bool?', replaces: 'int?'}
  IssuedToken: {identity: text, token: text, issued_at: time, index: int}
  Tokens:
    index: int
    next_token: text?
    tokens:
      [{identity: text, issued_at: time, revoked_at: 'time?', expires_at: 'time?',
        allow_privileged: bool, read_only: bool, roles: 'Names?', policies: 'Names?', node_pool: 'text?',
        global: 'bool?', suspended: 'bool?', create_index: int, modify_index: int}]
  RegionDifference: {action: text, kind: text, name: text, note: text}
  RegionFollower: {region: text, state: text, reason: text}
  RegionSync:
    {region: text, authoritative_region: text, state: text, reason: text, since: 'time?',
     last_contact: 'time?', copied_index: int, plan: text, held: [RegionDifference], held_count: int,
     skipped: [RegionDifference], skipped_count: int, suspended_tokens: int,
     followers: [RegionFollower]}
  AclTokenRequest:
    {AccessorID: 'text?', Name: 'text?', Type: text, Policies: 'Names?', Global: 'bool?',
     ExpirationTTL: 'text?', ExpirationTime: 'time?'}
  AclRole: {ID: 'text?', Name: text, Description: 'text?', Policies: [{Name: text}]}
  AclToken:
    {AccessorID: text, SecretID: text, Name: text, Type: text, Policies: 'Names?', Global: bool,
     CreateTime: time, ExpirationTime: 'time?', CreateIndex: int, ModifyIndex: int}
  Policy: {Name: text, Description: 'text?', Rules: 'text?', CreateIndex: 'int?', ModifyIndex: 'int?'}
  Items: {'*': text}
  Lock: {ID: 'text?', TTL: 'text?', LockDelay: 'text?'}
  VariableRequest: {Items: 'Items?', Lock: 'Lock?'}
  Variable:
    {Namespace: text, Path: text, Items: 'Items?', Lock: 'Lock?', CreateIndex: int,
     CreateTime: int, ModifyIndex: int, ModifyTime: int}
  VariableKey: {KeyID: text, Algorithm: text, State: text, CreateTime: int}
  KeyRange: {key: text, range_end: 'text?'}
  KeyResponse: {header: {revision: 'text?'}}
  Job:
    {ID: text, Name: 'text?', Type: 'text?', Status: 'text?', Version: 'int?', Stable: 'bool?',
     ParentID: 'text?', NextLaunch: 'time?', LastSkippedLaunch: 'time?', WaitingGroups: 'any?',
     TaskGroups: [{Name: text, Count: 'int?', Tasks: [{Name: text, Driver: text, Config: {'*': any}}]}]}
  JobRequest: {Job: Job, EnforceIndex: 'bool?', JobModifyIndex: 'int?', PreserveCounts: 'bool?'}
  JobOutcome: {EvalID: text, Index: int, Unchanged: bool, DispatchedJobID: 'text?', RegionEvalIDs: 'any?'}
  JobSummary:
    JobID: text
    Summary: {'*': {Queued: int, Starting: int, Running: int, Complete: int, Failed: int, Lost: int}}
    Children: {Pending: int, Running: int, Dead: int}
  JobStub:
    {ID: text, ParentID: text, Type: text, Status: text, Stop: bool, Periodic: bool,
     ParameterizedJob: bool, JobSummary: JobSummary, SubmitTime: int}
  Evaluation:
    {ID: text, JobID: text, Status: text, TriggeredBy: text, DeploymentID: 'text?',
     FailedTGAllocs: 'any?'}
  Allocation:
    {ID: text, Name: text, JobID: text, NodeID: text, TaskGroup: text, DesiredStatus: text,
     ClientStatus: text, TaskStates: 'any?', DeploymentID: text, DeploymentStatus: 'any?',
     PreemptedByAllocation: text, MeshAddress: 'text?', CreateIndex: int, ModifyIndex: int}
  Deployment:
    {ID: text, JobID: text, JobVersion: int, Status: text, StatusDescription: text,
     TaskGroups: {'*': {DesiredTotal: int, DesiredCanaries: int, PlacedAllocs: int, HealthyAllocs: int,
                        UnhealthyAllocs: int, Promoted: bool, PlacedCanaries: 'Names?',
                        RequireProgressBy: 'time?'}}}
  DeploymentOutcome: {EvalID: text, RevertedJobVersion: 'int?', Index: int}
  Check: {ID: text, Check: text, Service: text, Task: text, Status: text, Output: text, Timestamp: int}
  Instance:
    {ID: text, ServiceName: text, JobID: text, AllocID: text, NodeID: text, Datacenter: text,
     Address: text, Port: int, Tags: [text], Healthy: bool, Checks: [Check]}
  SchedulerConfig:
    {SchedulerAlgorithm: text, PreemptionConfig: {'*': bool}, MeshPool: 'text?', ClientAddresses: 'bool?',
     LabelRoutes: 'bool?', TaskAPI: 'bool?', StrictAccess: 'bool?'}
  Host:
    {ID: text, Name: text, Datacenter: text, Status: text, SchedulingEligibility: text, Drain: bool,
     Mesh: 'HostMesh?'}
  HostMesh: {Subnet: text, Address: text, Endpoint: text, PublicKey: text, Ingress: bool, Unavailable: text}
  Ingress:
    Certificates: [{Domain: text, State: text, Source: text, NotAfter: text, Error: text, NextAttempt: text}]
    Problems: [{NodeID: text, NodeName: text, Problem: text}]
    LabelRoutes: bool
    OwnProxy: bool
  Named: {Name: text, Description: text, Meta: 'Items?'}
  NamedRequest: {Name: text, Description: 'text?', Meta: 'Items?'}
  Grants:
    {Restricted: 'bool?', Domains: 'Names?', Ports: 'Names?', NodePools: 'Names?', UploadBytes: 'int?',
     HostNetwork: 'bool?'}
  Namespace: {Name: text, Description: 'text?', Meta: 'Items?', Grants: 'Grants?'}
  CopyStatus: {Kind: text, Repository: text, SuccessTime: int, FailureTime: int, Error: text, Damaged: bool,
               ReadTime: 'int?'}
  VolumeCopy:
    {ID: text, Name: text, Namespace: text, NodeID: text, HostPath: text, Copy: text, OriginID: text,
     Missing: bool, DataTime: int, UseTime: int, ExpireTime: int, Standby: 'any?', Statuses: [CopyStatus],
     History: [{Time: int, Message: text}]}
  VolumeOperationRequest:
    {Kind: text, Volume: 'text?', Node: 'text?', Repository: 'text?', Listing: 'text?', Backup: 'text?',
     Name: 'text?', Interval: 'int?', All: 'bool?', Alone: 'bool?', 'Off': 'bool?', AcceptLoss: 'bool?',
     After: 'int?', Paged: 'bool?'}
  VolumeBackups: [{ID: text, Time: int, Name: text, Namespace: text, NodeName: text, Bytes: int,
                   RestoredFrom: text, RestoredFromTime: int}]
  VolumeOperation:
    {ID: text, Kind: text, Phase: text, Namespace: text, NodeID: text, NodeName: text, PeerName: text,
     Items: [{Name: text, SourceID: text, TargetID: text, Backup: text}], Repository: text,
     Scheduled: bool, BytesDone: int, BytesTotal: int, Pause: int, Error: text, Warning: text,
     CreateIndex: int, CreateTime: int, ModifyTime: int, StopTime: int, Backups: 'VolumeBackups?',
     More: 'bool?'}
  VolumeOperations: {Operations: [VolumeOperation], Notes: [text], Errors: [text]}
  RepositoryRequest:
    {Location: text, Passphrase: 'text?', AccessKeyID: 'text?', SecretAccessKey: 'text?', Region: 'text?',
     CACertificate: 'text?', Interval: 'int?', Volumes: 'Names?', Cluster: 'bool?', KeepLast: 'int?',
     KeepDaily: 'int?', KeepWeekly: 'int?', KeepMonthly: 'int?', OpenOnAnyNode: 'bool?'}
  Repository:
    {Name: text, Location: text, Interval: int, Volumes: [text], Cluster: bool, KeepLast: int,
     KeepDaily: int, KeepWeekly: int, KeepMonthly: int, Statuses: [CopyStatus], Unrestored: [text]}
  VolumeRequest:
    {Name: text, ID: 'text?', Namespace: 'text?', NodeID: 'text?', NodePool: 'text?',
     Constraints: 'any?', RequestedCapabilities: 'any?', Parameters: 'Items?'}
  FileInfo: {Name: text, IsDir: bool, Size: int, FileMode: text, ModTime: time, ContentType: text, Link: text}
  UsageHistory: {Interval: int, Times: [int], CPU: [int], Memory: [int], Disk: [int], Tasks: any}
  Volume:
    {ID: text, Name: text, Namespace: text, NodeID: text, NodeName: text, HostPath: text,
     State: text, Named: bool, Deleting: bool}
  RaftConfiguration:
    {Index: int, Servers: [{ID: text, Node: text, Address: text, Leader: bool, Voter: bool}]}
  Autopilot:
    {CleanupDeadServers: 'bool?', LastContactThreshold: 'text?', MaxTrailingLogs: 'int?',
     ServerStabilizationTime: 'text?', MinQuorum: 'int?'}
