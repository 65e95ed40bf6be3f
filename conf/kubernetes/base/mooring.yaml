# A cluster of three members. Clients in the same namespace use http://mooring:2379.
# Pods that are being started need each other's addresses, so this service has those, too.
apiVersion: v1
kind: Service
metadata:
  name: mooring-members
  labels: {app.kubernetes.io/name: mooring}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: mooring}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: mooring
  labels: {app.kubernetes.io/name: mooring}
spec:
  selector: {app.kubernetes.io/name: mooring}
  ports:
    - {name: client, port: 2379}
---
# Node drains and conf/kubernetes/rollout evict a member only while all others are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mooring
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: mooring}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mooring
  labels: {app.kubernetes.io/name: mooring}
spec:
  serviceName: mooring-members
  # More replicas join by themselves. Set their number in kustomization.yaml.
  replicas: 3
  # Scaling down by mistake, or to 0 for a pause, must not delete data.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  # No member serves before a majority runs, so they start together.
  podManagementPolicy: Parallel
  # With that policy, RollingUpdate stops a member even while another is down, which loses the quorum.
  # Run conf/kubernetes/rollout after each change. The null clears the API server's default.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app.kubernetes.io/name: mooring}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mooring}
    spec:
      # Otherwise the services add variables such as MOORING_PORT, which look like settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: mooring}
      containers:
        - name: mooring
          image: mooring
          # MOORING_INITIAL_CLUSTER_TOKEN, which admits new members. Pods wait for this Secret;
          # see docs/operate/kubernetes.md.
          envFrom:
            - secretRef: {name: mooring-token}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: MOORING_NAME, value: $(POD_NAME)}
            - {name: MOORING_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: MOORING_ADVERTISE_CLIENT_URLS, value: "http://$(POD_NAME).mooring-members:2379"}
            - {name: MOORING_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - name: MOORING_INITIAL_ADVERTISE_PEER_URLS
              value: http://$(POD_NAME).mooring-members:2380
            # Pods never found a cluster by themselves: kubectl exec mooring-0 -- mooring init
            - {name: MOORING_INITIAL_CLUSTER_STATE, value: join}
            # The founders. This list stays as it is when the cluster grows.
            - name: MOORING_INITIAL_CLUSTER
              value: >-
                mooring-0=http://mooring-0.mooring-members:2380,mooring-1=http://mooring-1.mooring-members:2380,mooring-2=http://mooring-2.mooring-members:2380
            - {name: MOORING_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
            # Drops old history, and guards the leases of services.
            - {name: MOORING_PRESET, value: registry}
            # 2 GiB. The rest of the volume is for the log, the engine's overhead, and a snapshot.
            - {name: MOORING_QUOTA_BACKEND_BYTES, value: "2147483648"}
            # Half of the memory for the heap; the storage engine uses the rest for caches.
            # That is 1 GiB, for 10,000 instances; see docs/reference/sizing.md.
            - {name: JDK_JAVA_OPTIONS, value: "-XX:MaxRAMPercentage=50"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # A start reads the data, which takes long only with the memory engine: it has 10 minutes.
          # A member that waits for its cluster passes /livez, and /readyz says for whom it waits.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/mooring}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # Native libraries are unpacked here.
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
