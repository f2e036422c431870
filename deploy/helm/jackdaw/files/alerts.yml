groups:
  - name: jackdaw
    rules:
      - alert: PartitionsWithoutLeader
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 30s
        annotations:
          summary: '{{ $value }} partitions are offline'
      - alert: PartitionsRefuseWrites
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 30s
        annotations:
          summary: '{{ $value }} partitions have too few in-sync replicas for acks=all'
      - alert: NoSingleController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 30s
        annotations:
          summary: '{{ $value }} active controllers instead of 1'
      - alert: RecordsLost
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        annotations:
          summary: 'An unclean leader election may have lost records'
      - alert: BrokerDown
        expr: up{job="jackdaw"} == 0
        for: 1m
        annotations:
          summary: '{{ $labels.instance }} is down'
      - alert: PartitionsUnderReplicated
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        annotations:
          summary: '{{ $value }} partitions are under-replicated'
      - alert: DamagedData
        expr: increase(jackdaw_log_corruptbatches_total[1h]) > 0 or increase(jackdaw_log_damagedfiles_total[1h]) > 0
        annotations:
          summary: '{{ $labels.instance }} found corrupt data: check its disk'
      - alert: ProduceRequestsFail
        expr: sum by (instance) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic=""}[5m])) > 0
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} is rejecting writes: check for a full disk'
      - alert: BrokerSidelined
        expr: jackdaw_sidelined_since_timestamp_seconds > 0
        annotations:
          summary: 'Broker {{ $labels.broker_id }} has been sidelined since {{ $value | humanizeTimestamp }}: {{ $labels.detail }}'
      - alert: DiskHung
        expr: jackdaw_log_dir_pending_fsync_seconds > 10
        annotations:
          summary: '{{ $labels.instance }}: an fsync in {{ $labels.logDirectory }} has hung for {{ $value | humanizeDuration }}'
      - alert: DiskNearlyFull
        expr: jackdaw_log_dir_free_bytes / jackdaw_log_dir_total_bytes < 0.1
        for: 5m
        annotations:
          summary: '{{ $labels.instance }}: {{ $labels.logDirectory }} has {{ $value | humanizePercentage }} free space'
      - alert: DiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(jackdaw_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        annotations:
          summary: '{{ $labels.instance }}: fsync takes {{ $value }} s'
      - alert: BrokerOverloaded
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.1
        for: 10m
        annotations:
          summary: '{{ $labels.instance }} is CPU-bound'
      - alert: BrokerPauses
        expr: sum by (instance, work) (rate(jackdaw_eventloop_stall_seconds_total{spent!="waiting"}[10m])) > 0.05
        for: 10m
        annotations:
          summary: '{{ $labels.instance }}: {{ $labels.work }} delays all clients'
      - alert: CertificateExpires
        expr: jackdaw_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: '{{ $labels.instance }}: the certificate of listener {{ $labels.listener }} expires soon'
      - alert: ConsumersFallBehind
        expr: sum by (consumergroup, topic) (kafka_consumergroup_lag) > 100000
        for: 10m
        annotations:
          summary: '{{ $labels.consumergroup }} is {{ $value }} records behind in {{ $labels.topic }}'
      - alert: ConsumersStuck
        expr: jackdaw_group_stalled_seconds > 300
        for: 1m
        annotations:
          summary: '{{ $labels.group }} has made no progress for {{ $value | humanizeDuration }}'
      - alert: LimitNearlyReached
        expr: jackdaw_limit_used / jackdaw_limit_max >= 0.8
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of {{ $labels.key }}'
      - alert: BackupFailing
        expr: max(jackdaw_backup_failing) == 1
        for: 10m
        annotations:
          summary: 'The backup is failing: run jackdaw backup status'
