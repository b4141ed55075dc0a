# Alert rules for Prometheus. Those without hayward_ also work for Java's controllers if their metrics have the
# names of Strimzi's JMX rules.
groups:
  - name: controllers
    rules:
      - alert: NoActiveController
        # A controller that does not answer counts as 0, so this also works when all of them are down.
        expr: |
          sum by (job) (kafka_controller_kafkacontroller_activecontrollercount or 0 * (
            up and on (job, instance) last_over_time(kafka_controller_kafkacontroller_activecontrollercount[1d]))) != 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} active controllers, expected 1. While there is none, no leader can change."
      - alert: OfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader: nobody can read or write them."
      - alert: PartitionsBelowMinIsr
        # The figures of a controller without a leader are stale.
        expr: max by (job) (hayward_below_min_isr_partitions unless on (job, instance) hayward_metadata_stale == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions are below their minimum ISR: producers with acks=all fail. `hayward status` names the topics."
      - alert: PartitionsAtMinIsr
        # A rolling restart can keep partitions at their minimum for hours, but its fences come and go.
        expr: >-
          max by (job) (hayward_at_min_isr_partitions unless on (job, instance) hayward_metadata_stale == 1) > 0
          unless max by (job) (changes(kafka_controller_kafkacontroller_fencedbrokercount[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are at their minimum ISR: with one replica less, their writes would fail."
      - alert: ControllerDown
        expr: up == 0 and on (job, instance) last_over_time(kafka_controller_kafkacontroller_activecontrollercount[1d])
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The controller {{ $labels.instance }} does not answer."
      - alert: BrokersFenced
        expr: max by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are registered, but do not send heartbeats."
      - alert: BrokerFencedByMistake
        expr: sum by (job) (increase(hayward_mistaken_fences_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A living broker was taken for crashed, which can lose acks=1 records. Search the log for `fenced by mistake`."
      - alert: BrokersNotWatched
        expr: max by (job) (hayward_unwatched_brokers) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The active controller cannot connect to {{ $value }} brokers, so their crash would cost a whole session. `hayward status` names them. Open their ports to it, or raise its limit for open files."
      - alert: BrokerStalled
        expr: max by (job) (hayward_stalled_brokers) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} brokers send heartbeats, but apply no metadata. Their disks may hang. Search the log for `has not applied new metadata`."
      - alert: UncleanElection
        expr: sum by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Partitions got a leader that may have lost records."
      - alert: ControllerBehind
        expr: kafka_controller_kafkacontroller_lastappliedrecordlagms > 10000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The controller {{ $labels.instance }} has not applied any new metadata for {{ $value }} ms."
      - alert: MetadataLost
        expr: hayward_brokers_ahead > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} brokers have metadata that the controllers lack. Run `hayward quorum status`, and see docs/operating/recovery.md."
      - alert: TwoMetadataHistories
        expr: hayward_history_conflict > 0
        labels: {severity: critical}
        annotations:
          summary: "The log of {{ $labels.instance }} contradicts that of a leader. See docs/operating/recovery.md."
      - alert: ControllerDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(hayward_log_sync_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.instance }}, one of 100 writes to the metadata log takes more than {{ $value }} s."
      - alert: ControllerDiskHangs
        expr: hayward_open_write_age_seconds > 5
        labels: {severity: critical}
        annotations:
          summary: "On {{ $labels.instance }}, a write has taken {{ $value }} s so far. This controller stores nothing."
      - alert: MetadataDiskAlmostFull
        expr: 100 * hayward_disk_free_bytes / hayward_disk_size_bytes < 15
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.instance }}, only {{ $value | humanize }}% of the disk is free. Hayward stops when it is full."
      - alert: ControllerStuck
        expr: hayward_report_age_seconds > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The controller {{ $labels.instance }} has handled nothing for {{ $value }} s."
      - alert: ForgottenThrottles
        # `hayward replicas` throttles each replica a little longer than it moves, so a long run counts topics all the time.
        expr: |
          max by (job) (hayward_forgotten_throttles) > 0 unless on (job)
          (max by (job) (hayward_moving_mark) == 1 and max by (job) (max_over_time(hayward_reassigning_partitions[15m])) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} topics throttle partitions that are not moving. Run `hayward replicas status`."
      - alert: FaultyTopicRule
        expr: max by (job) (hayward_faulty_topic_rules) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} settings hayward.* are invalid, have no effect, or are probably a mistake. Run `hayward status`."
  - name: backup
    rules:
      - alert: BackupBehind
        expr: hayward_backup_lag_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The backup {{ $labels.instance }} was last current {{ $value | humanizeDuration }} ago. Its log says why."
      - alert: BackupDown
        # The second part is for a target that is no longer discovered. A new pod with another address is no such case.
        expr: |
          (up == 0 and on (job, instance) last_over_time(hayward_backup_lag_seconds[1d])) or on (job)
          (count by (job) (last_over_time(hayward_backup_lag_seconds[1d])) unless count by (job) (hayward_backup_lag_seconds))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A backup of the job {{ $labels.job }} does not answer. Keep its directory, and read its log: it stops if the quorum has lost metadata."
  - name: certificates
    # Some certificates and lists live only for hours, so these alerts wait for the last tenth of the lifetime.
    rules:
      - alert: CertificateExpires
        # Neither Java nor Hayward checks the dates of a trusted certificate.
        expr: |
          hayward_certificate_expiry_timestamp_seconds{role!="trusted"} - time() < clamp_max(
            (hayward_certificate_expiry_timestamp_seconds - hayward_certificate_start_timestamp_seconds) / 10, 14 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.instance }}, the certificate {{ $labels.subject }} has {{ $value | humanizeDuration }} left. Without a new one, connections to the listener {{ $labels.listener }} fail."
      - alert: RevocationListExpires
        expr: |
          hayward_revocation_list_expiry_timestamp_seconds{role="trusted"} - time() < clamp_max(
            (hayward_revocation_list_expiry_timestamp_seconds - hayward_revocation_list_start_timestamp_seconds) / 10, 14 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.instance }}, the revocation list of {{ $labels.issuer }} has {{ $value | humanizeDuration }} left. Without a current one, all certificates of this authority are refused. If none is in use, remove the authority from the truststore."
