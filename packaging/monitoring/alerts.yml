# Alert rules for Prometheus. Metrics whose names other programs also use are
# selected with job="jaco". Change that label if your scrape job has another name.
# The links open the web UI at the scraped address. If browsers use another
# address, change the two links that have YAML anchors.
groups:
  - name: jaco
    rules:
      - alert: JacoServerDown
        expr: up{job="jaco"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}.'
          next: 'Run jaco doctor on that server.'
      - alert: JacoNoLeader
        expr: jaco_raft_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no leader.'
          next: 'Run jaco doctor, and start the voters that are down.'
          link: &overview 'https://{{ $labels.instance }}/ui/'
      - alert: JacoMemberDown
        expr: jaco_member_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} is not responding to the leader.'
          next: 'Run jaco doctor on that server.'
          link: *overview
      - alert: JacoMemberBehind
        expr: jaco_member_healthy == 0 and jaco_member_up == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} is lagging behind the leader.'
          next: 'Run jaco doctor on that server.'
          link: *overview
      - alert: JacoNoReserve
        expr: nomad_nomad_autopilot_failure_tolerance == 0 and jaco_raft_voters > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster will lose its quorum if one more voter fails.'
          next: 'Bring the failed voters back before you restart any server.'
          link: *overview
      - alert: JacoLeaderFlapping
        expr: increase(jaco_raft_leader_changes_total[15m]) > 4
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has seen more than 4 leader changes in 15 minutes.'
          next: 'Run jaco doctor on all voters, and consider raising election_timeout_ms.'
          link: *overview
      - alert: JacoRepairing
        expr: jaco_raft_repairing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is repairing a corrupt Raft log.'
          next: 'Check for disk errors with journalctl -k on that server.'
          link: *overview
      - alert: JacoCorruption
        expr: jaco_integrity_failing == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has not repaired the corruption that its {{ $labels.check }} check found in {{ $labels.store }}.'
          next: 'Run jaco doctor, and see "Corrupt files" in the runbook.'
          link: *overview
      - alert: JacoCorruptionFound
        expr: increase(jaco_integrity_findings_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has found corruption in {{ $labels.store }}.'
          next: 'Check for disk and memory errors with journalctl -k on that server.'
          link: *overview
      - alert: JacoSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="jaco"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 fsync latency of the Raft log on {{ $labels.instance }} is above 250 ms.'
          next: 'Move data_dir to a faster disk.'
          link: *overview
      - alert: JacoDiskNearlyFull
        expr: jaco_disk_free_bytes / jaco_disk_bytes < 0.1 and jaco_disk_free_bytes < 20 * 2^30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is nearly full.'
          next: 'Free some disk space, but never delete files in data_dir.'
          link: *overview
      - alert: JacoKeysNearQuota
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job="jaco"} / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The key-value store on {{ $labels.instance }} uses more than 80% of its quota.'
          next: 'Run jaco kv compact, or raise keys_quota_bytes.'
          link: *overview
      - alert: JacoKeysAlarm
        expr: jaco_keys_alarm == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The key-value store has raised the alarm {{ $labels.alarm }}.'
          next: 'Run jaco alarm list.'
          link: *overview
      - alert: JacoVariablesNearLimit
        expr: jaco_variables / jaco_variables_max > 0.8 or jaco_variable_bytes / jaco_variable_bytes_max > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Variables use more than 80% of their count or size limit.'
          next: 'Find unused variables with jaco var list, and delete them with jaco var purge.'
          link: *overview
      - alert: JacoCertificateExpiring
        expr: jaco_certificate_expiry_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.instance }} was not renewed and expires within 30 days.'
          next: 'Run jaco monitor on that server to see its log.'
          link: *overview
      - alert: JacoAuthorityExpiring
        expr: jaco_authority_expiry_seconds - time() < 180 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster CA expires within 180 days.'
          next: 'Run jaco cluster rotate-ca.'
          link: *overview
      - alert: JacoApiErrors
        expr: sum without (listener, code) (rate(jaco_http_requests_total{code="5xx"}[5m])) / sum without (listener, code) (rate(jaco_http_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'More than 5% of the API requests to {{ $labels.instance }} fail with a server error.'
          next: 'Run jaco doctor, and read the log with jaco monitor.'
          link: *overview
      - alert: JacoFilesNearLimit
        expr: process_open_fds{job="jaco"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses more than 80% of its open file limit.'
          next: 'Raise LimitNOFILE in the systemd unit.'
          link: *overview
      # The servers decide what is a problem, as they do for jaco doctor.
      - alert: JacoServiceDown
        expr: max without (code, level) (jaco_job_problem{level="broken", code!="run_failed"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'A service or group of job {{ $labels.namespace }}/{{ $labels.exported_job }} has no healthy replica, or cannot be reached.'
          next: 'Open the link or run jaco job status to see which replicas fail and why.'
          link: &problem 'https://{{ $labels.instance }}{{ $labels.path }}'
      - alert: JacoTasksFailing
        expr: max without (code, level) (jaco_job_problem{code=~"job_failing|crash_loop"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Tasks of job {{ $labels.namespace }}/{{ $labels.exported_job }} crash or fail their checks.'
          next: 'Open the link or run jaco job status to see which replicas fail and why.'
          link: *problem
      - alert: JacoRunFailed
        expr: max without (code, level) (jaco_job_problem{code=~"run_failed|run_stuck|schedule_missing|time_zone_unknown"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The latest run of job {{ $labels.namespace }}/{{ $labels.exported_job }} has failed, or the next ones cannot start.'
          next: 'Open the link or run jaco job status to see which replicas fail and why.'
          link: *problem
      - alert: JacoJobQueued
        expr: max without (code, level) (jaco_job_problem{code="job_blocked"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Allocations of job {{ $labels.namespace }}/{{ $labels.exported_job }} cannot be placed on any node.'
          next: 'Run jaco job status to see the reason.'
          link: *problem
      - alert: JacoDeploymentStuck
        expr: max without (code, level) (jaco_job_problem{code="deployment_stuck"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The deployment of job {{ $labels.namespace }}/{{ $labels.exported_job }} makes no progress.'
          next: 'Open the link, then promote, resume or roll back the deployment.'
          link: *problem
      - alert: JacoDeploymentFailed
        expr: max without (code, level) (jaco_job_problem{code="deployment_failed"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The deployment of job {{ $labels.namespace }}/{{ $labels.exported_job }} has failed.'
          next: 'Open the link, then fix the job or roll it back.'
          link: *problem
      - alert: JacoAgentDown
        expr: max without (level) (jaco_problem{code="host_down"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.subject }} is down because its agent missed heartbeats.'
          next: 'Run jaco node status.'
          link: *problem
      - alert: JacoNetworkFault
        expr: >-
          max without (level) (jaco_problem{code=~"mesh_tunnel|node_network|client_addresses"}
          or jaco_job_problem{code=~"site_down|job_network"})
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: 'A tunnel, route or port does not work ({{ $labels.code }} {{ $labels.subject }}{{ $labels.exported_job }}).'
          next: 'Run jaco doctor, which names the cause.'
          link: *problem
      - alert: JacoVolumeFull
        expr: max without (level) (jaco_problem{code="volume_full"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'At least 90% of {{ $labels.subject }} is used.'
          next: 'Delete files or add space.'
          link: *problem
      - alert: JacoIngressCertificate
        expr: max without (level) (jaco_problem{code="ingress_certificate"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.subject }} is missing or expires soon.'
          next: 'Run jaco ingress status.'
          link: *problem
      - alert: JacoBrowserCertificate
        expr: max without (level) (jaco_problem{code="browser_certificate"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The web UI certificate of {{ $labels.subject }} cannot be loaded or expires soon.'
          next: 'Replace ui_cert_file and ui_key_file on that server.'
          link: *problem
      - alert: JacoBackupFailing
        expr: max without (level) (jaco_problem{code="backup"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The scheduled backup of {{ $labels.subject }} has failed or is overdue.'
          next: 'Run jaco doctor to see the error and the age of the last backup.'
          link: *problem
      - alert: JacoVolumeData
        expr: max without (level) (jaco_problem{code=~"volume_missing|volume_found"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The data of {{ $labels.subject }} is missing, or was found but is not in use.'
          next: 'Run jaco doctor, and see "Volume alerts" in the runbook.'
          link: *problem
      - alert: JacoVolumeCopyFailing
        expr: max without (level) (jaco_problem{code=~"volume_backup|volume_standby|backup_repository"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A backup, standby copy or check of {{ $labels.subject }} has failed or is overdue.'
          next: 'Run jaco doctor, and see "Volume alerts" in the runbook.'
          link: *problem
