# Clients in the same namespace use http://mooring-replicas:2379. The labels differ from those of the
# members, whose services and disruption budget must not select these pods.
apiVersion: v1
kind: Service
metadata:
  name: mooring-replicas
  labels: {app.kubernetes.io/name: mooring-replicas}
spec:
  selector: {app.kubernetes.io/name: mooring-replicas}
  ports:
    - {name: client, port: 2379}
---
# Node drains evict one replica at a time, because each new pod must copy the data first.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mooring-replicas
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: mooring-replicas}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mooring-replicas
  labels: {app.kubernetes.io/name: mooring-replicas}
spec:
  # There is no replica count, so that "kubectl apply" does not undo "kubectl scale".
  # An update needs one spare slot, so stay below the limit of 16 read replicas.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app.kubernetes.io/name: mooring-replicas}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mooring-replicas}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: mooring-replicas}
      containers:
        - name: mooring
          image: mooring
          envFrom:
            - secretRef: {name: mooring-token}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: MOORING_NAME, value: $(POD_NAME)}
            - {name: MOORING_READ_REPLICA, value: "true"}
            - {name: MOORING_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: MOORING_ADVERTISE_CLIENT_URLS, value: "http://mooring-replicas:2379"}
            - name: MOORING_INITIAL_CLUSTER
              value: >-
                mooring-0=http://mooring-0.mooring-members:2380,mooring-1=http://mooring-1.mooring-members:2380,mooring-2=http://mooring-2.mooring-members:2380
            - {name: MOORING_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
            # Keep these settings and the memory equal to those of the members.
            - {name: MOORING_PRESET, value: registry}
            - {name: MOORING_QUOTA_BACKEND_BYTES, value: "2147483648"}
            - {name: JDK_JAVA_OPTIONS, value: "-XX:MaxRAMPercentage=50"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: metrics, containerPort: 2381}
          # Keeps accepting connections until every node has removed the pod from the Service.
          lifecycle:
            preStop:
              sleep: {seconds: 10}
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
          # In a remote region, use /readyz?exclude=linearizable_read to keep serving while partitioned.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            # The data volume needs as much space as a member's.
            requests: {cpu: "1", memory: 2Gi, ephemeral-storage: 10Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/mooring}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # A replica's data is a cache. A new pod copies it from the leader.
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
