# Alert rules for DistKV. They expect one job for each cluster, with a name that begins with
# `distkv`, and a label `region` on each target. `critical` should wake an operator; `warning` can
# wait for the morning. alerts_test.yml tests each rule.
groups:
  - name: distkv
    rules:
      - alert: DistKVNodeDown
        expr: up{job=~"distkv.*"} == 0
        for: 5m  # Longer than a restart.
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} does not answer."
          runbook: docs/operate/monitoring.md#distkvnodedown

      - alert: DistKVRegionDown
        expr: max by (job, region) (up{job=~"distkv.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.region }} answers."
          runbook: docs/operate/monitoring.md#distkvregiondown

      # The result has no label `state`, so a change between these states does not restart `for`.
      - alert: DistKVKeyspaceUnavailable
        expr: |
          max by (job, keyspace) (
            distkv_keyspace_protection{state=~"home silent|failing over|no majority"}) == 1
        for: 1m  # Longer than an automatic failover.
        labels: {severity: critical}
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} has partitions without a leader."
          runbook: docs/operate/monitoring.md#distkvkeyspaceunavailable

      - alert: DistKVKeyspaceUnprotected
        expr: |
          max by (job, keyspace) (distkv_keyspace_protection{state=~"degraded|catching up"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} may not survive the loss of a region."
          runbook: docs/operate/monitoring.md#distkvkeyspaceunprotected

      # The RPO of a keyspace in one region is always +Inf.
      - alert: DistKVRpoHigh
        expr: |
          max by (job, keyspace) (distkv_rpo_seconds) > 30
          unless on (job, keyspace) distkv_keyspace_protection{state="one region"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.keyspace }} may lose more than 30 s of writes."
          runbook: docs/operate/monitoring.md#distkvrpohigh

      # The next three watch an SLO of 99.9 % in 30 days. A burn rate of 14.4 spends 2 % of that
      # budget in an hour. The short window ends the alert soon after the fault.
      - alert: DistKVWritesUnknown
        expr: |
          sum by (job) (rate(distkv_outcomes_unknown_total[1h]))
            / sum by (job) (rate(distkv_request_seconds_count{kind="write"}[1h])) > 14.4 * 0.001
          and
          sum by (job) (rate(distkv_outcomes_unknown_total[5m]))
            / sum by (job) (rate(distkv_request_seconds_count{kind="write"}[5m])) > 14.4 * 0.001
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's writes ended as UNKNOWN."
          runbook: docs/operate/monitoring.md#distkvwritesunknown

      - alert: DistKVHttpRequestsFail
        expr: |
          sum by (job) (rate(distkv_http_answers_total{status=~"5.."}[1h]))
            / sum by (job) (rate(distkv_http_answers_total[1h])) > 14.4 * 0.001
          and
          sum by (job) (rate(distkv_http_answers_total{status=~"5.."}[5m]))
            / sum by (job) (rate(distkv_http_answers_total[5m])) > 14.4 * 0.001
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's HTTP requests failed."
          runbook: docs/operate/monitoring.md#distkvhttprequestsfail

      # These codes say that the cluster could not serve a command that was right.
      - alert: DistKVRespRequestsFail
        expr: |
          sum by (job) (rate(distkv_resp_errors_total{code=~"TRYAGAIN|UNKNOWN|OOM|OUTDATED"}[1h]))
            / sum by (job) (rate(distkv_requests_total{protocol="resp"}[1h])) > 14.4 * 0.001
          and
          sum by (job) (rate(distkv_resp_errors_total{code=~"TRYAGAIN|UNKNOWN|OOM|OUTDATED"}[5m]))
            / sum by (job) (rate(distkv_requests_total{protocol="resp"}[5m])) > 14.4 * 0.001
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's Redis commands failed."
          runbook: docs/operate/monitoring.md#distkvresprequestsfail

      # One mistyped password on an idle cluster must not count, so it also takes one error a second.
      - alert: DistKVClientsRefused
        expr: |
          sum by (job) (rate(distkv_resp_errors_total{code=~"NOAUTH|WRONGPASS|NOPERM"}[5m]))
            / sum by (job) (rate(distkv_requests_total{protocol="resp"}[5m])) > 0.05
          and sum by (job) (rate(distkv_resp_errors_total{code=~"NOAUTH|WRONGPASS|NOPERM"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the Redis commands lack a login or a right."
          runbook: docs/operate/monitoring.md#distkvclientsrefused

      # Each node counts all clocks that are off, so `instance` would not name the culprit.
      - alert: DistKVClockOff
        expr: max by (job) (distkv_clocks_off) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $value }} node(s) is off."
          runbook: docs/operate/monitoring.md#distkvclockoff

      # A trend needs its whole hour of samples. The first minutes of a node would mislead.
      - alert: DistKVDiskFillsUp
        expr: |
          predict_linear(distkv_disk_free_bytes[1h], 24 * 3600) < 0
          and distkv_disk_free_bytes offset 1h
        for: 1h  # Compaction takes space and returns it.
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day."
          runbook: docs/operate/monitoring.md#distkvdiskfillsup

      - alert: DistKVDiskFull
        expr: distkv_disk_short == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less room than its reserve."
          runbook: docs/operate/monitoring.md#distkvdiskfull

      - alert: DistKVDiskHangs
        expr: distkv_disk_hangs == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} finishes no write."
          runbook: docs/operate/monitoring.md#distkvdiskhangs

      - alert: DistKVReplicaDamaged
        expr: distkv_damaged_partitions > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found a damaged replica that it cannot replace."
          runbook: docs/operate/monitoring.md#distkvreplicadamaged

      - alert: DistKVWritesLost
        expr: max by (job) (distkv_open_orphans) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes that a failover has lost wait for a decision."
          runbook: docs/operate/monitoring.md#distkvwriteslost

      - alert: DistKVAuditDropped
        expr: increase(distkv_audit_not_forwarded_total[15m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops entries on their way to the journal or syslog."
          runbook: docs/operate/monitoring.md#distkvauditdropped

      # A keyspace that has never had a backup is not overdue. A cache needs none.
      - alert: DistKVBackupOld
        expr: min by (job, keyspace) (distkv_backup_overdue) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup of {{ $labels.keyspace }} is overdue."
          runbook: docs/operate/monitoring.md#distkvbackupold

      - alert: DistKVCertificateExpires
        expr: distkv_certificate_expiry_timestamp_seconds - time() < 30 * 24 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 30 days."
          runbook: docs/operate/monitoring.md#distkvcertificateexpires

      - alert: DistKVSecretsExposed
        expr: max by (job) (distkv_secrets_warnings) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster's secrets need to be replaced."
          runbook: docs/operate/monitoring.md#distkvsecretsexposed
