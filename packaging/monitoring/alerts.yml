# Alert rules for Prometheus. Names that other programs have, too, are chosen by
# job="jaco": change that where your scrape job has another name.
groups:
  - name: jaco
    rules:
      - alert: JacoServerDown
        expr: up{job="jaco"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus does not reach {{ $labels.instance }}.'
          next: 'jaco doctor, on that host'
      - alert: JacoNoLeader
        expr: jaco_raft_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} knows no leader.'
          next: 'jaco doctor; start the voters that are down'
      - alert: JacoMemberDown
        expr: jaco_member_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} does not answer the leader.'
          next: 'jaco doctor, on that host'
      - alert: JacoMemberBehind
        expr: jaco_member_healthy == 0 and jaco_member_up == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} does not keep up with the leader.'
          next: 'jaco doctor, on that host'
      - alert: JacoNoReserve
        expr: nomad_nomad_autopilot_failure_tolerance == 0 and jaco_raft_voters > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster stops if one more voter fails.'
          next: 'bring the other voters back before any restart'
      - alert: JacoLeaderFlapping
        expr: increase(jaco_raft_leader_changes_total[15m]) > 4
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has seen many elections.'
          next: 'jaco doctor on all voters; raise election_timeout_ms'
      - alert: JacoRepairing
        expr: jaco_raft_repairing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} repairs a damaged log.'
          next: 'journalctl -k, on that host'
      - alert: JacoSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="jaco"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Syncs of the log are slow on {{ $labels.instance }}.'
          next: 'move data_dir to a faster disk'
      - alert: JacoDiskNearlyFull
        expr: jaco_disk_free_bytes / jaco_disk_bytes < 0.1 and jaco_disk_free_bytes < 20 * 2^30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is nearly full.'
          next: 'free some room; never delete files of jacod'
      - alert: JacoKeysNearQuota
        expr: etcd_mvcc_db_total_size_in_bytes{job="jaco"} / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The keys of {{ $labels.instance }} near their quota.'
          next: 'jaco kv compact, or raise keys_quota_bytes'
      - alert: JacoKeysAlarm
        expr: jaco_keys_alarm == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The key store has the alarm {{ $labels.alarm }}.'
          next: 'jaco alarm list'
      - alert: JacoVariablesNearLimit
        expr: jaco_variables / jaco_variables_max > 0.8 or jaco_variable_bytes / jaco_variable_bytes_max > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Variables near their limit.'
          next: 'jaco var list; jaco var purge'
      - alert: JacoCertificateExpiring
        expr: jaco_certificate_expiry_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not renewed its certificate.'
          next: 'jaco monitor, on that host'
      - alert: JacoAuthorityExpiring
        expr: jaco_authority_expiry_seconds - time() < 180 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate authority ends within half a year.'
          next: 'jaco cluster rotate-ca'
      - alert: JacoApiErrors
        expr: sum without (listener, code) (rate(jaco_http_requests_total{code="5xx"}[5m])) / sum without (listener, code) (rate(jaco_http_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Many requests fail at {{ $labels.instance }}.'
          next: 'jaco doctor; jaco monitor'
      - alert: JacoFilesNearLimit
        expr: process_open_fds{job="jaco"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} runs out of open files.'
          next: 'raise LimitNOFILE in the unit'
      - alert: JacoJobQueued
        expr: nomad_nomad_job_summary_queued{job="jaco"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Tasks of {{ $labels.exported_job }} lack a host.'
          next: 'jaco job status'
      - alert: JacoTasksFailing
        expr: delta(nomad_nomad_job_summary_failed{job="jaco"}[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Tasks of {{ $labels.exported_job }} fail.'
          next: 'jaco job status; jaco job logs'
      - alert: JacoAgentDown
        expr: jaco_hosts_down > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Agents have fallen silent.'
          next: 'jaco node status'
