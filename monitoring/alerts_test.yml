# `promtool test rules monitoring/alerts_test.yml`. A series has one sample a minute: `1x9` is ten
# ones, and `0+60x9` counts up by 60. A check without `exp_alerts` expects silence. Most cases also
# have a series that comes close to the rule, and must not fire.
rule_files: [alerts.yml]

tests:
  - name: a node dies, and later the rest of its region
    interval: 1m
    input_series:
      - {series: 'up{job="distkv", region="eu", instance="a"}', values: 0x20}
      - {series: 'up{job="distkv", region="eu", instance="b"}', values: 1x9 0x10}
      - {series: 'up{job="distkv", region="us", instance="c"}', values: 1x20}
      - {series: 'up{job="distkv-test", region="eu", instance="d"}', values: 1x20}
      - {series: 'up{job="mail", region="eu", instance="e"}', values: 0x20}
    alert_rule_test:
      - {alertname: DistKVNodeDown, eval_time: 4m}
      - {alertname: DistKVRegionDown, eval_time: 9m}
      - alertname: DistKVNodeDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: distkv, region: eu, instance: a}
            exp_annotations:
              summary: Node a does not answer.
              runbook: docs/operate/monitoring.md#distkvnodedown
      - alertname: DistKVRegionDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: distkv, region: eu}
            exp_annotations:
              summary: No node of eu answers.
              runbook: docs/operate/monitoring.md#distkvregiondown

  - name: the failover of shop is stuck, that of cart ends
    interval: 1m
    input_series:
      - {series: 'distkv_keyspace_protection{keyspace="shop", state="home silent"}', values: 1 0}
      - {series: 'distkv_keyspace_protection{keyspace="shop", state="no majority"}', values: 0 1}
      - {series: 'distkv_keyspace_protection{keyspace="cart", state="failing over"}', values: 1 0}
      - {series: 'distkv_keyspace_protection{keyspace="cart", state="protected"}', values: 0 1}
    alert_rule_test:
      - {alertname: DistKVKeyspaceUnavailable, eval_time: 0m}
      - alertname: DistKVKeyspaceUnavailable
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, keyspace: shop}
            exp_annotations:
              summary: Keyspace shop has partitions without a leader.
              runbook: docs/operate/monitoring.md#distkvkeyspaceunavailable

  - name: shop loses its standby, notes wants none, cache has one region
    interval: 1m
    input_series:
      - {series: 'distkv_keyspace_protection{keyspace="shop", state="degraded"}', values: 1x9}
      - {series: 'distkv_keyspace_protection{keyspace="shop", state="one region"}', values: 0x9}
      - {series: 'distkv_keyspace_protection{keyspace="notes", state="async"}', values: 1x9}
      - {series: 'distkv_keyspace_protection{keyspace="cache", state="one region"}', values: 1x9}
      - {series: 'distkv_rpo_seconds{keyspace="shop", instance="a"}', values: 0+60x9}
      - {series: 'distkv_rpo_seconds{keyspace="shop", instance="b"}', values: 0x9}
      - {series: 'distkv_rpo_seconds{keyspace="notes", instance="a"}', values: 20x9}
      - {series: 'distkv_rpo_seconds{keyspace="notes", instance="b"}', values: 20x9}
      - {series: 'distkv_rpo_seconds{keyspace="cache", instance="a"}', values: Inf+0x9}
    alert_rule_test:
      - {alertname: DistKVKeyspaceUnprotected, eval_time: 4m}
      - {alertname: DistKVRpoHigh, eval_time: 5m}
      - alertname: DistKVKeyspaceUnprotected
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, keyspace: shop}
            exp_annotations:
              summary: Keyspace shop may not survive the loss of a region.
              runbook: docs/operate/monitoring.md#distkvkeyspaceunprotected
      - alertname: DistKVRpoHigh
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, keyspace: shop}
            exp_annotations:
              summary: A failover of shop may lose more than 30 s of writes.
              runbook: docs/operate/monitoring.md#distkvrpohigh

  # At 65m the long window is still below its limit. At 96m only the long one is above.
  - name: a tenth of all writes fail from minute 60 to 90
    interval: 1m
    input_series:
      - {series: 'distkv_request_seconds_count{kind="write"}', values: 0+1000x100}
      - {series: 'distkv_request_seconds_count{kind="read"}', values: 0+99000x100}
      - {series: distkv_outcomes_unknown_total, values: 0x59 0+100x30 3000x9}
      - {series: 'distkv_http_answers_total{status="200"}', values: 0+500x59 30000+400x40}
      - {series: 'distkv_http_answers_total{status="404"}', values: 0+500x100}
      - {series: 'distkv_http_answers_total{status="503"}', values: 0x59 0+100x30 3000x9}
    alert_rule_test:
      - {alertname: DistKVWritesUnknown, eval_time: 65m}
      - {alertname: DistKVWritesUnknown, eval_time: 96m}
      - {alertname: DistKVHttpRequestsFail, eval_time: 65m}
      - {alertname: DistKVHttpRequestsFail, eval_time: 96m}
      - alertname: DistKVWritesUnknown
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 5% of the last hour's writes ended as UNKNOWN.
              runbook: docs/operate/monitoring.md#distkvwritesunknown
      - alertname: DistKVHttpRequestsFail
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 5% of the last hour's HTTP requests failed.
              runbook: docs/operate/monitoring.md#distkvhttprequestsfail

  - name: a tenth of all commands get TRYAGAIN from minute 60 to 90; WRONGTYPE never counts
    interval: 1m
    input_series:
      - {series: 'distkv_requests_total{protocol="resp"}', values: 0+1000x100}
      - {series: 'distkv_requests_total{protocol="http"}', values: 0+99000x100}
      - {series: 'distkv_resp_errors_total{code="TRYAGAIN"}', values: 0x59 0+100x30 3000x9}
      - {series: 'distkv_resp_errors_total{code="WRONGTYPE"}', values: 0+500x100}
    alert_rule_test:
      - {alertname: DistKVRespRequestsFail, eval_time: 65m}
      - {alertname: DistKVRespRequestsFail, eval_time: 96m}
      - {alertname: DistKVClientsRefused, eval_time: 90m}
      - alertname: DistKVRespRequestsFail
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 5% of the last hour's Redis commands failed.
              runbook: docs/operate/monitoring.md#distkvresprequestsfail

  - name: clients of a lose a right; b is nearly idle; c has few refusals
    interval: 1m
    input_series:
      - {series: 'distkv_requests_total{job="a", protocol="resp"}', values: 0+1000x20}
      - {series: 'distkv_resp_errors_total{job="a", code="NOPERM"}', values: 0+100x20}
      - {series: 'distkv_requests_total{job="b", protocol="resp"}', values: 0+2x20}
      - {series: 'distkv_resp_errors_total{job="b", code="WRONGPASS"}', values: 0+1x20}
      - {series: 'distkv_requests_total{job="c", protocol="resp"}', values: 0+9000x20}
      - {series: 'distkv_resp_errors_total{job="c", code="NOAUTH"}', values: 0+100x20}
    alert_rule_test:
      - {alertname: DistKVClientsRefused, eval_time: 9m}
      - alertname: DistKVClientsRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: a}
            exp_annotations:
              summary: 10% of the Redis commands lack a login or a right.
              runbook: docs/operate/monitoring.md#distkvclientsrefused

  - name: the list of lost writes changes its leader; a drops audit entries once
    interval: 1m
    input_series:
      - {series: 'distkv_open_orphans{instance="a"}', values: 1 1 0x28}
      - {series: 'distkv_open_orphans{instance="b"}', values: 0 0 1x28}
      - {series: 'distkv_audit_not_forwarded_total{instance="a"}', values: 0 0 7x28}
      - {series: 'distkv_audit_not_forwarded_total{instance="b"}', values: 7x30}
    alert_rule_test:
      - {alertname: DistKVWritesLost, eval_time: 4m}
      - {alertname: DistKVAuditDropped, eval_time: 20m}
      - alertname: DistKVWritesLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Writes that a failover has lost wait for a decision.
              runbook: docs/operate/monitoring.md#distkvwriteslost
      - alertname: DistKVAuditDropped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a drops entries on their way to the journal or syslog.
              runbook: docs/operate/monitoring.md#distkvauditdropped

  - name: two nodes see the same clock off
    interval: 1m
    input_series:
      - {series: 'distkv_clocks_off{instance="a"}', values: 0x5 1x9}
      - {series: 'distkv_clocks_off{instance="b"}', values: 0x5 1x9}
    alert_rule_test:
      - {alertname: DistKVClockOff, eval_time: 10m}
      - alertname: DistKVClockOff
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: The clock of 1 node(s) is off.
              runbook: docs/operate/monitoring.md#distkvclockoff

  - name: disk a has room for 17 hours, disk b for 33
    interval: 1m
    input_series:
      - {series: 'distkv_disk_free_bytes{instance="a"}', values: 1000-1x120}
      - {series: 'distkv_disk_free_bytes{instance="b"}', values: 2000-1x120}
    alert_rule_test:
      - {alertname: DistKVDiskFillsUp, eval_time: 119m}
      - alertname: DistKVDiskFillsUp
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The disk of a will be full within a day.
              runbook: docs/operate/monitoring.md#distkvdiskfillsup

  - name: disk a is full, disk b hangs, and both recover
    interval: 1m
    input_series:
      - {series: 'distkv_disk_short{instance="a"}', values: 1 1 0}
      - {series: 'distkv_disk_short{instance="b"}', values: 0 0 0}
      - {series: 'distkv_disk_hangs{instance="a"}', values: 0 1 0}
      - {series: 'distkv_disk_hangs{instance="b"}', values: 1 1 0}
    alert_rule_test:
      - {alertname: DistKVDiskFull, eval_time: 2m}
      - {alertname: DistKVDiskHangs, eval_time: 2m}
      - alertname: DistKVDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The disk of a has less room than its reserve.
              runbook: docs/operate/monitoring.md#distkvdiskfull
      - alertname: DistKVDiskHangs
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: The disk of b finishes no write.
              runbook: docs/operate/monitoring.md#distkvdiskhangs

  - name: the damage that a has found stays, and that of b is mended
    interval: 1m
    input_series:
      - {series: 'distkv_damaged_partitions{instance="a"}', values: 1x6}
      - {series: 'distkv_damaged_partitions{instance="b"}', values: 1 1 0x4}
    alert_rule_test:
      - {alertname: DistKVReplicaDamaged, eval_time: 4m}
      - alertname: DistKVReplicaDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: a has found a damaged replica that it cannot replace.
              runbook: docs/operate/monitoring.md#distkvreplicadamaged

  - name: the backups of shop stop; node b has missed one of cart
    interval: 1m
    input_series:
      - {series: 'distkv_backup_overdue{keyspace="shop", instance="a"}', values: 0x120 1x9}
      - {series: 'distkv_backup_overdue{keyspace="cart", instance="a"}', values: 0x130}
      - {series: 'distkv_backup_overdue{keyspace="cart", instance="b"}', values: 0x120 1x9}
    alert_rule_test:
      - {alertname: DistKVBackupOld, eval_time: 125m}
      - alertname: DistKVBackupOld
        eval_time: 126m
        exp_alerts:
          - exp_labels: {severity: warning, keyspace: shop}
            exp_annotations:
              summary: The backup of shop is overdue.
              runbook: docs/operate/monitoring.md#distkvbackupold

  - name: a certificate has 30 days and 10 minutes left
    interval: 1m
    input_series:
      - {series: 'distkv_certificate_expiry_timestamp_seconds{instance="a"}', values: 2592600x20}
    alert_rule_test:
      - {alertname: DistKVCertificateExpires, eval_time: 15m}
      - alertname: DistKVCertificateExpires
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: A certificate of a expires within 30 days.
              runbook: docs/operate/monitoring.md#distkvcertificateexpires

  - name: a node was removed, and nobody replaces the secrets
    interval: 1m
    input_series:
      - {series: 'distkv_secrets_warnings{job="kv", instance="a"}', values: 0x4 1x70}
    alert_rule_test:
      - {alertname: DistKVSecretsExposed, eval_time: 60m}
      - alertname: DistKVSecretsExposed
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: kv}
            exp_annotations:
              summary: The cluster's secrets need to be replaced.
              runbook: docs/operate/monitoring.md#distkvsecretsexposed
