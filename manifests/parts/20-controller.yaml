apiVersion: apps/v1
kind: Deployment
metadata:
  name: controller
  namespace: metallb-system
  labels: { app: metallb, component: controller }
spec:
  # One is the leader (Lease bellwether-controller). The other one takes over within seconds.
  replicas: 2
  revisionHistoryLimit: 3
  # The new controllers are on standby while an old one is the leader, so one is always ready.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } }
  selector:
    matchLabels: { app: metallb, component: controller }
  template:
    metadata:
      labels: { app: metallb, component: controller }
    spec:
      serviceAccountName: controller
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 10
      nodeSelector: { kubernetes.io/os: linux }
      tolerations:
        # Starts on another node soon after its node fails. The default is 300 s.
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
        # In a cluster with two workers, a drain would otherwise leave both controllers on one node.
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      # Prefers different nodes.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app: metallb, component: controller } }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        fsGroup: 65534
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: controller
          image: $(IMAGE)
          imagePullPolicy: IfNotPresent
          # The heap grows by 20 % between two garbage collections, by default several times. V8 optimizes functions later,
          # and never with its slower compiler, which needs 10 MiB and rarely wins back its own time.
          # Functions that run rarely stay interpreted, and V8 returns free pages sooner.
          # The startup snapshot of Node.js contains modules that are never used.
          command:
            - node
            - --max-semi-space-size=1
            - --heap-growing-percent=20
            - --optimize-for-size
            - --no-sparkplug
            - --no-opt
            - --invocation-count-for-maglev=4000
            - --no-node-snapshot
            - --expose-gc
            - /app/controller.js
          args: [--log-level=info]
          env:
            - { name: METALLB_ML_SECRET_NAME, value: memberlist }
            - { name: METALLB_DEPLOYMENT, value: controller }
            - name: METALLB_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: METALLB_POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: healthport, containerPort: 17472 }
            - { name: webhook-server, containerPort: 9443 }
            - { name: metricshttps, containerPort: 9120 }
          livenessProbe:
            httpGet: { path: /healthz, port: healthport }
            # Long timeouts: on an overloaded node, a restart would increase the load.
            periodSeconds: 30
            timeoutSeconds: 30
            failureThreshold: 5
          readinessProbe:
            httpGet: { path: /readyz, port: healthport }
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            requests: { cpu: 100m, memory: 112Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
