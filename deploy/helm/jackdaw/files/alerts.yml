# Prometheus alert rules for Jackdaw. docs/operate/monitoring.md describes them, and the chart's PrometheusRule includes them.
#
# The labels job, namespace and cluster identify a cluster, and instance and broker identify one of its brokers.
# last_over_time(…[3m]) keeps an alert pending or firing while its broker misses a scrape, or until BrokerDown takes over.
groups:
  - name: jackdaw
    rules:
      # Every broker exports jackdaw_memory_limit_bytes. The second term finds a cluster that has left service discovery, or whose
      # supervisors have no running broker. The next three rules read this alert, so that they do not resolve in a total outage.
      - alert: ClusterDown
        expr: |-
          max by (job, namespace, cluster) (up{job=~"jackdaw.*"}) == 0
          or (
            0 * count by (job, namespace, cluster) (
              jackdaw_broker_up
              or (last_over_time(jackdaw_memory_limit_bytes[24h]) unless on (instance) jackdaw_memory_limit_bytes)
            )
            unless count by (job, namespace, cluster) (jackdaw_memory_limit_bytes)
          )
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'No broker of {{ $labels.job }} responds'
          runbook_url: docs/operate/monitoring.md#no-broker-responds
      - alert: PartitionsWithoutLeader
        expr: |-
          max by (job, namespace, cluster) (
            kafka_controller_kafkacontroller_offlinepartitionscount
            or (
              last_over_time(kafka_controller_kafkacontroller_offlinepartitionscount[24h])
              and on (job, namespace, cluster) ALERTS{alertname="PartitionsWithoutLeader"}
              and on (job, namespace, cluster) ALERTS{alertname="ClusterDown"}
            )
          ) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions are offline'
          runbook_url: docs/operate/operations.md#when-something-fails
      - alert: PartitionsRefuseWrites
        expr: |-
          sum by (job, namespace, cluster) (
            kafka_server_replicamanager_underminisrpartitioncount
            or (
              last_over_time(kafka_server_replicamanager_underminisrpartitioncount[24h])
              and on (job, namespace, cluster) ALERTS{alertname="PartitionsRefuseWrites"}
              and on (job, namespace, cluster) ALERTS{alertname="ClusterDown"}
            )
          ) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions have too few in-sync replicas for acks=all'
          runbook_url: docs/operate/operations.md#when-something-fails
      - alert: NoSingleController
        expr: |-
          sum by (job, namespace, cluster) (kafka_controller_kafkacontroller_activecontrollercount) != 1
          or 0 * max by (job, namespace, cluster) (ALERTS{alertname="ClusterDown"})
          or 0 * max by (job, namespace, cluster) (jackdaw_health_finding{kind="no_controller"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} active controllers instead of 1'
          runbook_url: docs/operate/operations.md#when-something-fails
      # increase() misses what a broker has counted before its first scrape, so the second term covers a new process.
      - alert: RecordsLost
        expr: |-
          increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
          or (
            last_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
            and time() - last_over_time(process_start_time_seconds[10m]) < 600
          )
        labels: { severity: critical }
        annotations:
          summary: 'An unclean leader election may have lost records'
          runbook_url: docs/operate/monitoring.md#records-were-lost
      - alert: RequestsFail
        expr: |-
          max by (job, namespace, cluster, kind, broker_id) (
            jackdaw_health_finding{kind="failing_requests",impact="unavailable"}
          )
        labels: { severity: critical }
        annotations:
          summary: '{{ with $labels.broker_id }}Broker {{ . }}{{ else }}The cluster{{ end }} is failing requests'
          runbook_url: docs/operate/health.md#failing-requests
      - alert: DiskFull
        expr: max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="full_disk"})
        labels: { severity: critical }
        annotations:
          summary: 'Broker {{ $labels.broker_id }} rejects writes because a disk is full'
          runbook_url: docs/operate/operations.md#a-full-disk
      - alert: SomeRequestsFail
        expr: |-
          max by (job, namespace, cluster, kind, broker_id) (
            jackdaw_health_finding{kind="failing_requests",impact!="unavailable"}
          )
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.broker_id }}Broker {{ . }}{{ else }}The cluster{{ end }} is failing some requests'
          runbook_url: docs/operate/health.md#failing-requests
      - alert: RequestsSlow
        expr: max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="slow_requests"})
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.broker_id }}Broker {{ . }}{{ else }}The cluster{{ end }} is responding slowly'
          runbook_url: docs/operate/health.md#slow-requests
      - alert: BrokerDown
        expr: up{job=~"jackdaw.*"} == 0 or jackdaw_broker_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.broker }}Broker {{ . }} of {{ end }}{{ $labels.instance }} is down'
          runbook_url: docs/operate/operations.md#when-something-fails
      # The cluster still misses a broker that has left service discovery, or that responds only to Prometheus.
      - alert: BrokerFenced
        expr: max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="broker_down"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Broker {{ $labels.broker_id }} is not in contact with the controller'
          runbook_url: docs/operate/operations.md#when-something-fails
      - alert: VoterDown
        expr: max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="voter_down"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Controller {{ $labels.broker_id }} is down'
          runbook_url: docs/operate/operations.md#when-something-fails
      - alert: ClockWrong
        expr: max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="wrong_clock"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of node {{ $labels.broker_id }} differs from the others'
          runbook_url: docs/operate/health.md#findings
      - alert: PartitionsUnderReplicated
        expr: sum by (job, namespace, cluster) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions are under-replicated'
          runbook_url: docs/operate/operations.md#when-something-fails
      - alert: DamagedData
        expr: |-
          increase(jackdaw_log_corruptbatches_total[1h]) > 0
          or (
            last_over_time(jackdaw_log_corruptbatches_total[1h]) > 0
            and time() - last_over_time(process_start_time_seconds[1h]) < 3600
          )
          or increase(jackdaw_log_damagedfiles_total[1h]) > 0
          or (
            last_over_time(jackdaw_log_damagedfiles_total[1h]) > 0
            and time() - last_over_time(process_start_time_seconds[1h]) < 3600
          )
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found corrupt data: check its disk'
          runbook_url: docs/operate/operations.md#when-something-fails
      # The window is shorter than `for`, so that a burst of errors does not fire the alert.
      - alert: ProduceRequestsFail
        expr: |-
          sum by (job, namespace, cluster, instance, broker) (
            rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic=""}[3m])
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps rejecting writes'
          runbook_url: docs/operate/troubleshooting.md#producers-get-errors
      # A restarted broker may be sidelined while it catches up. If that takes long, PartitionsUnderReplicated fires.
      - alert: BrokerSidelined
        expr: |-
          last_over_time(jackdaw_sidelined_since_timestamp_seconds{reason!="catching-up"}[3m]) > 0
          unless on (job, namespace, cluster, broker_id) jackdaw_sidelined_since_timestamp_seconds == 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Broker {{ $labels.broker_id }} has been sidelined since {{ $value | humanizeTimestamp }}: {{ $labels.detail }}
          runbook_url: docs/operate/sick-brokers.md#find-the-cause
      # The finding covers a broker that Prometheus does not reach.
      - alert: DiskFailed
        expr: |-
          last_over_time(kafka_log_logmanager_logdirectoryoffline[3m]) > 0
          or (
            max by (job, namespace, cluster, kind, broker_id) (jackdaw_health_finding{kind="failed_disk"})
            unless on (job, namespace, cluster) last_over_time(kafka_log_logmanager_logdirectoryoffline[3m]) > 0
          )
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ or $labels.instance (print "Broker " $labels.broker_id) }}: {{ or $labels.logDirectory "a disk" }} has failed
          runbook_url: docs/operate/operations.md#disks
      - alert: DiskHung
        expr: last_over_time(jackdaw_log_dir_pending_fsync_seconds[3m]) > 10
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }}: an fsync in {{ $labels.logDirectory }} has hung for {{ $value | humanizeDuration }}'
          runbook_url: docs/operate/sick-brokers.md#find-the-cause
      - alert: DiskNearlyFull
        expr: last_over_time(jackdaw_log_dir_free_bytes[3m]) / last_over_time(jackdaw_log_dir_total_bytes[3m]) < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }}: {{ $labels.logDirectory }} has {{ $value | humanizePercentage }} free space'
          runbook_url: docs/operate/operations.md#a-full-disk
      - alert: DiskSlow
        expr: |-
          histogram_quantile(
            0.99, sum by (job, namespace, cluster, instance, broker, le) (rate(jackdaw_fsync_duration_seconds_bucket[5m]))
          ) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }}: fsync takes {{ $value | humanizeDuration }}'
          runbook_url: docs/operate/troubleshooting.md#latency-is-high
      - alert: BrokerOverloaded
        expr: last_over_time(kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent[3m]) < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is CPU-bound'
          runbook_url: docs/operate/troubleshooting.md#latency-is-high
      - alert: BrokerPauses
        expr: |-
          sum by (job, namespace, cluster, instance, broker, work) (
            rate(jackdaw_eventloop_stall_seconds_total{spent!="waiting"}[5m])
          ) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }}: {{ $labels.work }} delays all clients'
          runbook_url: docs/operate/monitoring.md#pauses
      - alert: CertificateExpires
        expr: last_over_time(jackdaw_certificate_expiry_timestamp_seconds[3m]) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }}: the certificate of listener {{ $labels.listener }} expires soon'
          runbook_url: docs/operate/security.md#renew-a-certificate
      # Large brokers omit kafka_consumergroup_lag, and share groups have none, so the second term reads the group's total.
      # While a group changes its coordinator, both brokers have series for it.
      - alert: ConsumersFallBehind
        expr: |-
          sum by (job, namespace, cluster, consumergroup, topic) (
            max by (job, namespace, cluster, consumergroup, topic, partition) (
              kafka_consumergroup_lag or last_over_time(kafka_consumergroup_lag[3m])
            )
          ) > 100000
          or on (job, namespace, cluster, consumergroup) max by (job, namespace, cluster, consumergroup) (
            label_replace(last_over_time(jackdaw_group_lag_records[3m]), "consumergroup", "$1", "group", "(.*)")
          ) > 100000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.consumergroup }} is {{ $value }} records behind{{ with $labels.topic }} in {{ . }}{{ end }}'
          runbook_url: docs/operate/troubleshooting.md#consumer-lag-keeps-growing
      # A new coordinator counts from 0, so the window keeps the value of the old one until the new one fires.
      - alert: ConsumersStuck
        expr: last_over_time(jackdaw_group_stalled_seconds[8m]) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.group }} has made no progress in a partition for {{ $value | humanizeDuration }}'
          runbook_url: docs/build/groups.md#a-stuck-consumer
      - alert: ConsumersSkippedRecords
        expr: max by (job, namespace, cluster, group) (last_over_time(jackdaw_group_skipped_records[3m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.group }} has skipped {{ $value }} records, which it can still replay'
          runbook_url: docs/build/groups.md#skipped-records
      # Such a scrape has no series for groups, so the rules on consumers cannot fire.
      - alert: MetricsNamesHidden
        expr: last_over_time(jackdaw_metrics_names_hidden[3m]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} hides topics and groups from Prometheus, which lacks the password for metrics'
          runbook_url: docs/operate/monitoring.md#names-are-hidden
      - alert: LimitNearlyReached
        expr: last_over_time(jackdaw_limit_used[3m]) / last_over_time(jackdaw_limit_max[3m]) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of {{ $labels.key }}'
          runbook_url: docs/reference/limits.md#limits
      - alert: TierStoreFailing
        expr: last_over_time(jackdaw_tier_store_failing[3m]) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot use the object store of its tiered topics, so its disks are growing'
          runbook_url: docs/operate/tiered-storage.md#when-the-store-is-down-or-slow
      - alert: BackupFailing
        expr: max by (job, namespace, cluster) (last_over_time(jackdaw_backup_failing[3m])) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The backup is failing: run jackdaw backup status'
          runbook_url: docs/operate/backup.md#when-there-are-no-new-points
