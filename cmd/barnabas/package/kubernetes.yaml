# Three brokers, each also a controller. Clients in the namespace use barnabas:9092. There is no
# authentication, so a network policy keeps other namespaces out. Push the small image to your
# registry, and put its name below.
#
#   kubectl apply -f cmd/barnabas/package/kubernetes.yaml
apiVersion: v1
kind: Service
metadata:
  name: barnabas
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no broker is ready before the voters have reached each other
  selector: {app: barnabas}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: metrics, port: 9644}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: barnabas
spec:
  podSelector:
    matchLabels: {app: barnabas}
  ingress:
    - from: [{podSelector: {}}] # this namespace
      ports: [{port: 9092}]
    - from: [{podSelector: {matchLabels: {app: barnabas}}}]
      ports: [{port: 9093}]
    - ports: [{port: 9644}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: barnabas
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: barnabas}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: barnabas
spec:
  serviceName: barnabas
  replicas: 3
  podManagementPolicy: Parallel # the first start needs all voters
  # No minReadySeconds: Kubernetes 1.37 replaces all pods that are within that period at once.
  selector:
    matchLabels: {app: barnabas}
  template:
    metadata:
      labels: {app: barnabas}
    spec:
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: barnabas}
      containers:
        - name: broker
          image: barnabas
          imagePullPolicy: IfNotPresent
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: DOMAIN
              value: barnabas.$(NAMESPACE).svc
            - name: BARNABAS_NODE_ID # the label needs Kubernetes 1.28
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - name: BARNABAS_CONTROLLER_QUORUM_VOTERS
              value: 0@barnabas-0.$(DOMAIN):9093,1@barnabas-1.$(DOMAIN):9093,2@barnabas-2.$(DOMAIN):9093
            - name: BARNABAS_CONTROLLER_LISTENER_NAMES
              value: CONTROLLER
            - name: BARNABAS_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: BARNABAS_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD).$(DOMAIN):9092
            - name: BARNABAS_METRICS_LISTEN
              value: ":9644"
            - name: BARNABAS_LOG_DIRS # below the volume's root, which may hold lost+found
              value: /data/barnabas
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: metrics, containerPort: 9644}
          livenessProbe: # also passes during recovery, and while the broker waits for the others
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 6
            failureThreshold: 6
          readinessProbe: # a rolling update or a node drain waits for this broker's replicas
            httpGet: {path: /readyz/caught-up, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 6
            successThreshold: 2 # gives clients time to find a restarted broker
          resources:
            requests: {cpu: 500m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
