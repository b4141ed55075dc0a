# Three Hayward controllers and a backup of their log, for Kubernetes 1.28 or newer, without TLS or logins.
# Set both images and CLUSTER_ID, then:
#   kubectl apply -f statefulset.yaml
# Brokers in the same namespace need the same cluster id and voters, and node ids from 3 on.
apiVersion: v1
kind: Service
metadata:
  name: hayward
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # the voters must find each other to become ready
  selector: {app: hayward}
  ports:
    - {name: controller, port: 9093}
    - {name: http, port: 9404}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hayward
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: hayward}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hayward
spec:
  replicas: 3  # the voters below are fixed, so do not scale this
  serviceName: hayward
  podManagementPolicy: Parallel  # one voter alone never becomes ready
  # A restarted pod has a new address, but a broker's JVM keeps the old one for 30 s. So a rolling restart waits longer than that
  # before it stops the next controller. If your DNS caches answers for pods, add that time.
  # Kubernetes 1.33 and older ignore this setting for Parallel. There, add initialDelaySeconds: 45 to the readinessProbe.
  minReadySeconds: 45
  selector:
    matchLabels: {app: hayward}
  template:
    metadata:
      labels: {app: hayward}
    spec:
      enableServiceLinks: false  # a service named kafka would add KAFKA_* variables, which are read as settings
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000  # remove this line on OpenShift, which chooses the ids
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        # The quorum survives the loss of a zone if each voter has its own. This is a preference, because a strict rule would start
        # no pod on nodes without a zone. If all your nodes have one, write DoNotSchedule, because a volume stays in its first zone.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: hayward}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: hayward}
      containers:
        - name: hayward
          image: registry.example/hayward:0.5.0
          env:
            - {name: CLUSTER_ID, value: mBgXk1xQQ0y7bLhVZ3c9Aw}  # `hayward random-uuid` makes one
            - name: KAFKA_NODE_ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - {name: KAFKA_PROCESS_ROLES, value: controller}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_LISTENERS, value: "CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "CONTROLLER://hayward-$(KAFKA_NODE_ID).hayward:9093"}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@hayward-0.hayward:9093,1@hayward-1.hayward:9093,2@hayward-2.hayward:9093
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/metadata}
          ports:
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9404}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 512Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: temporary, mountPath: /var/tmp}  # for `hayward explain`, and for Kerberos
      volumes:
        - {name: temporary, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: hayward-backup
spec:
  clusterIP: None
  selector: {app: hayward-backup}
  ports:
    - {name: http, port: 9404}
---
# The backup has its own pod and volume, so that it remains when those of the controllers are lost.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hayward-backup
spec:
  replicas: 1
  serviceName: hayward-backup
  selector:
    matchLabels: {app: hayward-backup}
  template:
    metadata:
      labels: {app: hayward-backup}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000  # remove this line on OpenShift, which chooses the ids
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: hayward}
      containers:
        - name: backup
          image: registry.example/hayward:0.5.0
          command: [hayward, backup, /var/lib/kafka/data/backup, --follow, --http-listener, "0.0.0.0:9404"]
          env:
            - name: HAYWARD_CONTROLLER
              value: hayward-0.hayward:9093,hayward-1.hayward:9093,hayward-2.hayward:9093
          ports:
            - {name: http, containerPort: 9404}
          resources:
            requests: {cpu: 50m, memory: 512Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
