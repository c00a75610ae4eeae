# A cluster of three backends that find each other in PostgreSQL, with encrypted connections. docs/kubernetes.md explains it.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: backend
spec:
  maxUnavailable: 1 # When machines are drained, each pod can hand over its work to one that stays.
  unhealthyPodEvictionPolicy: AlwaysAllow # No pod is ready while the database is away, which must not block a drain.
  selector:
    matchLabels: {app: backend}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: backend
spec:
  replicas: 3
  selector:
    matchLabels: {app: backend}
  strategy:
    rollingUpdate: {maxSurge: 100%, maxUnavailable: 0} # All new members start first, so few calls have to wait for one.
  template:
    metadata:
      labels: {app: backend}
    spec:
      terminationGracePeriodSeconds: 120 # Longer than all phases of a shutdown together. It usually takes a second.
      shareProcessNamespace: true # Otherwise the program ignores a SIGTERM that arrives while it starts.
      enableServiceLinks: false # Services named motet-... would add variables MOTET_..., which are not settings.
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # The loss of one machine must not take all pods.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: backend}
      volumes:
        - name: run
          emptyDir: {medium: Memory}
      containers:
        - name: backend
          image: registry.example.org/backend:1
          env:
            - name: MOTET_REMOTE__HOST
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: MOTET_REMOTE__PORT, value: "2552"}
            - {name: MOTET_REMOTE__TRUSTED_SELECTION_PATHS, value: /user/backend} # Clients may send jobs.
            - name: MOTET_CLUSTER__URL
              valueFrom: {secretKeyRef: {name: backend-database, key: url}}
            - {name: MOTET_HTTP__ENABLED, value: "on"}
            - {name: MOTET_HTTP__HOST, value: 0.0.0.0}
            - {name: MOTET_CONTROL__SOCKET, value: /run/motet/socket}
          ports:
            - {name: motet, containerPort: 2552}
            - {name: http, containerPort: 7626}
          livenessProbe:
            httpGet: {path: /alive, port: http}
          readinessProbe:
            httpGet: {path: /ready, port: http}
          resources: # Without a limit for the processor: a throttled node answers heartbeats late.
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/motet}
