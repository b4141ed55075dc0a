# Alert rules for Prometheus. Each alert has the label hayward_cluster, so several clusters can share a job.
# docs/reference/controller.md#how-the-alert-rules-work says how that label is found, and what the rules cannot know. Rules that
# read only Kafka's metrics also work for Java's controllers if those have the names of Strimzi's JMX rules.
# The annotation `runbook` names the section of the manual that says what to do.
groups:
  - name: controllers
    # A group is evaluated from top to bottom, so keep the recording rules here, and in this order.
    rules:
      # The present time, for each controller or backup that answers, or that has once answered and is still a target.
      # A pod can come back at another address, so hayward_node is its name if it has one.
      - record: hayward:target:seen
        expr: |
          time() + 0 * (
            label_replace(label_replace(
              (
                kafka_server_controllerserver_clusterid_info or ignoring (ClusterId)
                (kafka_controller_kafkacontroller_activecontrollercount or hayward_backup_lag_seconds)
              ) * ignoring (ClusterId, hayward_role) group_left (hayward_role) (
                label_replace(kafka_controller_kafkacontroller_activecontrollercount, "hayward_role", "controller", "", "")
                or label_replace(hayward_backup_lag_seconds, "hayward_role", "backup", "", "")
              ),
            "hayward_node", "$1", "instance", "(.+)"), "hayward_node", "$1", "pod", "(.+)")
            or on (job, cluster, namespace, env, kafka_cluster, hayward_node) (
              (hayward:target:known and ignoring (ClusterId, hayward_role, hayward_node) up == 0)
              or (hayward:target:known{pod!=""} and on (job, cluster, namespace, env, kafka_cluster, pod) up == 0)
            )
          )
      # The nodes of the last day. Only the newest labels of a node count, so an upgrade or a move leaves nothing behind.
      - record: hayward:target:known
        expr: |
          topk without (ClusterId, hayward_role) (1,
            last_over_time(hayward:target:seen[1d]) == on (cluster, namespace, env, hayward_role, hayward_node) group_left ()
            max by (cluster, namespace, env, hayward_role, hayward_node) (last_over_time(hayward:target:seen[1d])))
      - record: hayward:job:cluster_ids
        expr: group by (job, cluster, namespace, env, ClusterId) (hayward:target:known{ClusterId!=""})
      # What stands for the cluster id of a node that tells none: the only id in its job, "unknown" if there are several,
      # and the name of the job if there is none.
      - record: hayward:job:default_cluster
        expr: |
          (hayward:job:cluster_ids and ignoring (ClusterId) count without (ClusterId) (hayward:job:cluster_ids) == 1)
          or ignoring (ClusterId) label_replace(group without (ClusterId) (hayward:job:cluster_ids), "ClusterId", "unknown", "", "")
          or ignoring (ClusterId) label_replace(group by (job, cluster, namespace, env) (hayward:target:known), "ClusterId", "$1", "job", "(.*)")
      # Adds hayward_cluster: CLUSTER/NAMESPACE/ENV/NAME, without the empty parts. NAME is the first that a target has of
      # kafka_cluster, strimzi_io_cluster and the cluster id.
      - record: hayward:target:named
        expr: |
          group without (ClusterId) (label_replace(label_join(label_replace(label_replace(
            1 * hayward:target:known{ClusterId!=""}
            or hayward:target:known{ClusterId=""} * on (job, cluster, namespace, env) group_left (ClusterId) hayward:job:default_cluster,
          "ClusterId", "$1", "strimzi_io_cluster", "(.+)"), "ClusterId", "$1", "kafka_cluster", "(.+)"),
          "hayward_cluster", "/", "cluster", "namespace", "env", "ClusterId"),
          "hayward_cluster", "$1$2$3", "hayward_cluster", "/*([^/]+/)?/*([^/]+/)?/*(.*)"))
      # These two are 1, and have only the labels of the target and hayward_cluster. A product with them adds that label.
      - record: hayward:controller:info
        expr: group without (hayward_role, hayward_node) (hayward:target:named{hayward_role="controller"})
      - record: hayward:backup:info
        expr: group without (hayward_role, hayward_node) (hayward:target:named{hayward_role="backup"})
      # When each controller was last seen that is no longer a target, or whose JVM answers without it.
      - record: hayward:controller:gone
        expr: |
          hayward:controller:info{hayward_cluster!~"(.*/)?unknown"} * ignoring (hayward_cluster, ClusterId, hayward_role, hayward_node) group_left ()
          hayward:target:known unless ignoring (hayward_cluster) (kafka_controller_kafkacontroller_activecontrollercount or up == 0)
      # The controllers whose figures are not stale. An active controller writes a record twice a second, so a standby
      # with a new record also proves that there is one, even if Prometheus cannot reach it.
      - record: hayward:controller:current
        expr: |
          hayward:controller:info and ignoring (hayward_cluster) (
            (kafka_controller_kafkacontroller_activecontrollercount == 1 or kafka_controller_kafkacontroller_lastappliedrecordlagms <= 10000)
            unless hayward_metadata_stale == 1 unless hayward_report_age_seconds > 10)
      # The figures of each cluster. The loss of its controllers heals nothing, so the last figures then stay.
      - record: hayward:cluster:figure
        expr: |
          max by (job, hayward_cluster, figure) (
            (
              label_replace({__name__=~"kafka_controller_kafkacontroller_(offlinepartitionscount|fencedbrokercount)"},
                            "figure", "$1", "__name__", ".*_(.+)")
              or label_replace({__name__=~"hayward_((below_min_isr|at_min_isr|reassigning)_partitions|(unwatched|stalled)_brokers)"},
                               "figure", "$1", "__name__", "hayward_(.+)")
              or label_replace({__name__=~"hayward_(forgotten_throttles|moving_mark|faulty_topic_rules)"},
                               "figure", "$1", "__name__", "hayward_(.+)")
              or label_replace(kafka_server_raftmetrics_number_of_voters or kafka_server_raft_metrics_number_of_voters, "figure", "voters", "", "")
            ) * ignoring (figure, hayward_cluster) group_left (hayward_cluster) hayward:controller:current)
          or (hayward:cluster:figure and on (job, hayward_cluster) hayward:controller:info unless on (hayward_cluster) hayward:controller:current)

      - alert: NoActiveController
        expr: |
          group by (job, hayward_cluster) (hayward:controller:info{hayward_cluster!~"(.*/)?unknown"})
          unless on (hayward_cluster) hayward:controller:current
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: No controller is active, or Prometheus reaches none that works. While there is none, no leader can change."
          runbook: docs/operating/alerts.md#noactivecontroller
      - alert: SeveralActiveControllers
        # A node with a JVM can serve its metrics at two ports, so this counts hosts.
        expr: |
          group by (job, hayward_cluster) (hayward:controller:current{hayward_cluster!~"(.*/)?unknown"}) * on (hayward_cluster) group_left ()
          count by (hayward_cluster) (group by (hayward_cluster, host) (label_replace(
            hayward:controller:current and ignoring (hayward_cluster) kafka_controller_kafkacontroller_activecontrollercount == 1,
          "host", "$1", "instance", "(.+?)(:[0-9]+)?"))) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} controllers are active. Either the quorum has split, or these are different clusters, whose targets need the label kafka_cluster."
          runbook: docs/operating/alerts.md#severalactivecontrollers
      - alert: ClusterUnknown
        expr: |
          count by (job, hayward_cluster) (
            hayward:target:named{hayward_cluster=~"(.*/)?unknown"} and ignoring (hayward_cluster, hayward_role, hayward_node) up)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} targets tell no cluster id, and the job {{ $labels.job }} has several clusters, so alerts can be wrong or missing. Give all its targets the label kafka_cluster."
          runbook: docs/operating/alerts.md#clusterunknown
      - alert: OfflinePartitions
        expr: max without (figure) (hayward:cluster:figure{figure="offlinepartitionscount"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} partitions have no leader: nobody can read or write them."
          runbook: docs/operating/alerts.md#offlinepartitions
      - alert: PartitionsBelowMinIsr
        expr: max without (figure) (hayward:cluster:figure{figure="below_min_isr_partitions"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} partitions are below their minimum ISR: producers with acks=all fail, and consumers get no new records. In internal topics, this stops groups and transactions. `hayward status` names the topics."
          runbook: docs/operating/alerts.md#partitionsbelowminisr
      - alert: PartitionsAtMinIsr
        # A rolling restart can keep partitions at their minimum for hours, but its fences come and go.
        expr: |
          max without (figure) (hayward:cluster:figure{figure="at_min_isr_partitions"}) > 0
          unless ignoring (figure) changes(hayward:cluster:figure{figure="fencedbrokercount"}[15m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} partitions are at their minimum ISR: with one replica less, they would stop producers with acks=all and all consumers."
          runbook: docs/operating/alerts.md#partitionsatminisr
      - alert: ControllerDown
        # A controller that is gone may have been replaced, or removed on purpose. So the second part needs fewer nodes than
        # voters, and then names the last to go, and those that it has named before.
        expr: |
          (hayward:controller:info and ignoring (hayward_cluster) up == 0) or (
            (
              hayward:controller:gone == on (hayward_cluster) group_left () max by (hayward_cluster) (hayward:controller:gone)
              or (hayward:controller:gone and on (hayward_cluster, instance) ALERTS{alertname="ControllerDown", alertstate="firing"})
            )
            unless on (hayward_cluster) count by (hayward_cluster) (group by (hayward_cluster, hayward_node) (
              hayward:target:named{hayward_role="controller"} and ignoring (hayward_cluster, hayward_role, hayward_node)
              (kafka_controller_kafkacontroller_activecontrollercount or up == 0)
            )) >= max by (hayward_cluster) (hayward:cluster:figure{figure="voters"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The controller {{ $labels.instance }} does not answer."
          runbook: docs/operating/alerts.md#controllerdown
      - alert: BrokersFenced
        expr: max without (figure) (hayward:cluster:figure{figure="fencedbrokercount"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} brokers are fenced: they are stopped, unreachable, or still starting."
          runbook: docs/operating/alerts.md#brokersfenced
      - alert: BrokerFencedByMistake
        # increase() misses an event in a gap of the scrapes, or before a process's first scrape. An event stays true if its node is gone.
        expr: |
          group by (job, hayward_cluster) (last_over_time(hayward:controller:info[1h]) and ignoring (hayward_cluster) (
            increase(hayward_mistaken_fences_total[1h]) > 0
            or max_over_time(hayward_mistaken_fences_total[1h]) > last_over_time(hayward_mistaken_fences_total[1d] offset 1h)
            or max_over_time((process_start_time_seconds and hayward_mistaken_fences_total > 0)[1h:]) > time() - 3600
          )) and on (hayward_cluster) hayward:controller:info
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: A living broker was taken for crashed, which can lose acks=1 records. Search the log for `fenced by mistake`."
          runbook: docs/operating/alerts.md#brokerfencedbymistake
      - alert: BrokersNotWatched
        expr: max without (figure) (hayward:cluster:figure{figure="unwatched_brokers"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The active controller has no direct connection to {{ $value }} brokers, so their crash would cost a whole session. `hayward status` names them, and the reason."
          runbook: docs/operating/alerts.md#brokersnotwatched
      - alert: BrokerStalled
        expr: max without (figure) (hayward:cluster:figure{figure="stalled_brokers"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} brokers send heartbeats, but apply no metadata. Their disks may hang. Search the log for `has not applied new metadata`."
          runbook: docs/operating/alerts.md#brokerstalled
      - alert: UncleanElection
        expr: |
          group by (job, hayward_cluster) (last_over_time(hayward:controller:info[10m]) and ignoring (hayward_cluster) (
            increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
            or max_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[10m])
            > last_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[1d] offset 10m)
            or max_over_time((process_start_time_seconds and kafka_controller_controllerstats_uncleanleaderelections_total > 0)[10m:]) > time() - 600
          )) and on (hayward_cluster) hayward:controller:info
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: Partitions got a leader that may have lost records."
          runbook: docs/operating/alerts.md#uncleanelection
      - alert: ControllerBehind
        expr: |
          (kafka_controller_kafkacontroller_lastappliedrecordlagms > 10000)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The controller {{ $labels.instance }} has not applied any new metadata for {{ $value }} ms."
          runbook: docs/operating/alerts.md#controllerbehind
      - alert: MetadataLost
        # Empty voters report this without a leader. So only a stuck node is ignored, and only if another one knows better.
        expr: |
          (hayward_brokers_ahead > 0)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
          unless (hayward:controller:info and ignoring (hayward_cluster) hayward_report_age_seconds > 10
                  and on (hayward_cluster) hayward:controller:current)
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} brokers have metadata that the controllers lack. Run `hayward quorum status`, and see docs/operating/recovery.md."
          runbook: docs/operating/alerts.md#metadatalost
      - alert: TwoMetadataHistories
        expr: |
          (hayward_history_conflict > 0)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The log of {{ $labels.instance }} contradicts that of a leader. See docs/operating/recovery.md."
          runbook: docs/operating/alerts.md#twometadatahistories
      - alert: ControllerDiskSlow
        expr: |
          (histogram_quantile(0.99, rate(hayward_log_sync_seconds_bucket[5m])) > 0.5)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: On {{ $labels.instance }}, one of 100 writes to the metadata log takes more than {{ $value }} s."
          runbook: docs/operating/alerts.md#controllerdiskslow
      - alert: ControllerDiskHangs
        expr: |
          (hayward_open_write_age_seconds > 5)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: On {{ $labels.instance }}, a write has taken {{ $value }} s so far. This controller stores nothing."
          runbook: docs/operating/alerts.md#controllerdiskhangs
      - alert: MetadataDiskAlmostFull
        expr: |
          (100 * hayward_disk_free_bytes / hayward_disk_size_bytes < 15)
          * ignoring (hayward_cluster) group_left (hayward_cluster) (hayward:controller:info or hayward:backup:info)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: On {{ $labels.instance }}, only {{ $value | humanize }}% of the disk is free. Hayward stops when it is full."
          runbook: docs/operating/alerts.md#metadatadiskalmostfull
      - alert: ControllerStuck
        expr: |
          (hayward_report_age_seconds > 10)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:controller:info
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The controller {{ $labels.instance }} has handled nothing for {{ $value }} s."
          runbook: docs/operating/alerts.md#controllerstuck
      - alert: ForgottenThrottles
        # `hayward replicas` throttles each replica a little longer than it moves, so a long run counts topics all the time.
        expr: |
          max without (figure) (hayward:cluster:figure{figure="forgotten_throttles"}) > 0 unless ignoring (figure) (
            hayward:cluster:figure{figure="moving_mark"} == 1
            and ignoring (figure) max_over_time(hayward:cluster:figure{figure="reassigning_partitions"}[15m]) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} topics throttle partitions that are not moving. Run `hayward replicas status`."
          runbook: docs/operating/alerts.md#forgottenthrottles
      - alert: FaultyTopicRule
        expr: max without (figure) (hayward:cluster:figure{figure="faulty_topic_rules"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: {{ $value }} settings hayward.* are invalid, have no effect, or are probably a mistake. Run `hayward status`."
          runbook: docs/operating/alerts.md#faultytopicrule
  - name: backup
    rules:
      - alert: BackupBehind
        expr: |
          (hayward_backup_lag_seconds > 60)
          * ignoring (hayward_cluster) group_left (hayward_cluster) hayward:backup:info
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The backup {{ $labels.instance }} was last current {{ $value | humanizeDuration }} ago. Its log says why."
          runbook: docs/operating/alerts.md#backupbehind
      - alert: BackupDown
        # The second part is for a target that is no longer discovered. A new pod with another address is no such case.
        expr: |
          (hayward:backup:info and ignoring (hayward_cluster) up == 0) or (
            hayward:backup:info{hayward_cluster!~"(.*/)?unknown"}
            unless on (job, hayward_cluster) (hayward:backup:info and ignoring (hayward_cluster) (hayward_backup_lag_seconds or up == 0)))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: The backup {{ $labels.instance }} does not answer. Keep its directory, and read its log: it stops if the quorum has lost metadata."
          runbook: docs/operating/alerts.md#backupdown
  - name: certificates
    # Some certificates and lists live only for hours, so these alerts wait for the last tenth of the lifetime.
    # If a target has a label such as role, Prometheus renames the metric's label to exported_role.
    rules:
      - alert: CertificateExpires
        # Neither Java nor Hayward checks the dates of a trusted certificate.
        expr: |
          (hayward_certificate_expiry_timestamp_seconds{role!="trusted", exported_role!="trusted"} - time() < clamp_max(
            (hayward_certificate_expiry_timestamp_seconds - hayward_certificate_start_timestamp_seconds) / 10, 14 * 86400))
          * ignoring (hayward_cluster, listener, role, subject, exported_listener, exported_role, exported_subject)
          group_left (hayward_cluster) hayward:controller:info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: On {{ $labels.instance }}, the certificate {{ or $labels.exported_subject $labels.subject }} has {{ $value | humanizeDuration }} left. Without a new one, connections to the listener {{ or $labels.exported_listener $labels.listener }} fail."
          runbook: docs/operating/alerts.md#certificateexpires
      - alert: RevocationListExpires
        expr: |
          ((hayward_revocation_list_expiry_timestamp_seconds{role="trusted"}
            or hayward_revocation_list_expiry_timestamp_seconds{exported_role="trusted"}) - time() < clamp_max(
            (hayward_revocation_list_expiry_timestamp_seconds - hayward_revocation_list_start_timestamp_seconds) / 10, 14 * 86400))
          * ignoring (hayward_cluster, listener, role, issuer, exported_listener, exported_role, exported_issuer)
          group_left (hayward_cluster) hayward:controller:info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hayward_cluster }}: On {{ $labels.instance }}, the revocation list of {{ or $labels.exported_issuer $labels.issuer }} has {{ $value | humanizeDuration }} left. Without a current one, all certificates of this authority are refused. If none is in use, remove the authority from the truststore."
          runbook: docs/operating/alerts.md#revocationlistexpires
