# The parameters and bodies of the API, for generate.py.
#
# A type is text, int, bool, time, any, the name of a schema, [TYPE] for a list,
# or members; "*" stands for all names. A "?" behind a type allows null or absence.
# Answers may have more members than stand here.

parameters:
  address: [text, host:port of the other server]
  after: [int, only what has a higher number]
  all: [bool, also those of earlier jobs of this id]
  cas: [int, 'only if it was changed last at this index; 0: only if there is none']
  choose: [text, 'COUNT|KEY: so many, the same ones for the same key']
  dc: [text, only those in this datacenter]
  diffs: [bool, with the differences between versions]
  filter: [text, 'only `Tags contains "TAG"`']
  follow: [bool, go on until the task has ended]
  force: [bool, also when the cluster cannot spare it]
  format: [text, '"prometheus" for that text format']
  id: [text, the Raft id]
  idempotency_token: [text, a second call with it gives the child of the first]
  index: [int, wait for a change after this index]
  job: [text, only those of this job]
  limit: [int, so many at most]
  lock-acquire: [bool, take the lock]
  lock-release: [bool, give the lock up]
  lock-renew: [bool, keep the lock]
  log_level: [text, 'debug, info, warn or error']
  meta: [bool, with the meta of jobs]
  next_token: [text, go on from here]
  node: [text, the name of a server]
  offset: [int, bytes from the origin]
  origin: [text, start or end]
  passing: [bool, only the healthy ones]
  per_page: [int, so many in one answer]
  plain: [bool, 'the bytes, without frames']
  prefix: [text, only those that begin so]
  purge: [bool, forget it at once]
  related: [bool, with the evaluations before and after it]
  resources: [bool, with the resources]
  reverse: [bool, the last first]
  since: [text, a duration or a time]
  stale: [bool, 'as this server knows it, also without a leader']
  status: [text, only those with this status]
  tag: [text, only those with this tag; may be repeated]
  task: [text, the name of the task]
  topic: [text, 'TOPIC or TOPIC:KEY; may be repeated']
  type: [text, the kind that is wanted]
  version: [int, the version of the job]
  wait: [text, 'for so long at most, as 30s']

# Parameters that come together.
sets:
  read: index wait stale
  list: index wait stale prefix per_page next_token reverse

schemas:
  Error: {code: text, message: text, details: 'any?'}
  Index: {index: int}
  Status:
    {initialized: bool, lifecycle: text, node_name: text, leader: text, raft_index: int,
     nodes: [{hostname: text, address: text, status: text, suffrage: text}]}
  Problem: {severity: text, code: text, what: text, next: text}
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
  TokenWish:
    {identity: text, roles: 'Names?', policies: 'Names?', expires_at: 'time?',
     allow_privileged: 'bool?', read_only: 'bool?', agent: 'bool?', replaces: 'int?'}
  IssuedToken: {identity: text, token: text, issued_at: time, index: int}
  Tokens:
    index: int
    next_token: text?
    tokens:
      [{identity: text, issued_at: time, revoked_at: 'time?', expires_at: 'time?',
        allow_privileged: bool, read_only: bool, roles: 'Names?', policies: 'Names?',
        create_index: int, modify_index: int}]
  AclTokenWish:
    {AccessorID: 'text?', Name: 'text?', Type: text, Policies: 'Names?', Global: 'bool?',
     ExpirationTTL: 'text?', ExpirationTime: 'time?'}
  AclToken:
    {AccessorID: text, SecretID: text, Name: text, Type: text, Policies: 'Names?', Global: bool,
     CreateTime: time, ExpirationTime: 'time?', CreateIndex: int, ModifyIndex: int}
  Policy: {Name: text, Description: 'text?', Rules: 'text?', CreateIndex: 'int?', ModifyIndex: 'int?'}
  Items: {'*': text}
  Lock: {ID: 'text?', TTL: 'text?', LockDelay: 'text?'}
  VariableWish: {Items: 'Items?', Lock: 'Lock?'}
  Variable:
    {Namespace: text, Path: text, Items: 'Items?', Lock: 'Lock?', CreateIndex: int,
     CreateTime: int, ModifyIndex: int, ModifyTime: int}
  VariableKey: {KeyID: text, Algorithm: text, State: text, CreateTime: int}
  KeyRange: {key: text, range_end: 'text?'}
  KeyAnswer: {header: {revision: 'text?'}}
  Job:
    {ID: text, Name: 'text?', Type: 'text?', Status: 'text?', Version: 'int?', Stable: 'bool?',
     ParentID: 'text?', NextLaunch: 'time?', LastSkippedLaunch: 'time?',
     TaskGroups: [{Name: text, Count: 'int?', Tasks: [{Name: text, Driver: text, Config: {'*': any}}]}]}
  JobWish: {Job: Job, EnforceIndex: 'bool?', JobModifyIndex: 'int?', PreserveCounts: 'bool?'}
  JobOutcome: {EvalID: text, Index: int, Unchanged: bool, DispatchedJobID: 'text?'}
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
     PreemptedByAllocation: text, CreateIndex: int, ModifyIndex: int}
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
  SchedulerConfig: {SchedulerAlgorithm: text, PreemptionConfig: {'*': bool}}
  Host: {ID: text, Name: text, Datacenter: text, Status: text, SchedulingEligibility: text, Drain: bool}
  Named: {Name: text, Description: text}
  RaftConfiguration:
    {Index: int, Servers: [{ID: text, Node: text, Address: text, Leader: bool, Voter: bool}]}
  Autopilot:
    {CleanupDeadServers: 'bool?', LastContactThreshold: 'text?', MaxTrailingLogs: 'int?',
     ServerStabilizationTime: 'text?', MinQuorum: 'int?'}
