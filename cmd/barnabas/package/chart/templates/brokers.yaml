{{- $labels := include "barnabas.labels" (list . "broker") }}
{{- /* The checksum omits replicas, so that changing only that value restarts no broker. */}}
{{- $configs := list (include "barnabas.brokerProperties" (list . 0)) .Values.external.addresses .Values.racks.byBroker -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # see the readiness probe
  selector: {{ $labels }}
  ports:
    - {name: client, port: 9092}
    - {name: controller, port: 9093}
    - {name: broker, port: 9094}
    - {name: metrics, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # the first start needs all voters
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations:
        checksum/config: {{ toJson $configs | sha256sum | quote }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      {{- range $name, $value := pick .Values "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $name }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: 300
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ $labels }}}
        {{- if .Values.racks.enabled }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {{ $labels }}}
        {{- end }}
      containers:
        - name: broker
          args: [start, --config, /etc/barnabas/$(POD).properties]
          {{- include "barnabas.container" . | nindent 10 }}
            - {name: data, mountPath: /data}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # For the readiness probe and kubectl exec.
            - {name: BARNABAS_BOOTSTRAP_SERVER, value: "$(POD).{{ include "barnabas.domain" . }}:9092"}
            - {name: BARNABAS_COMMAND_CONFIG, value: /etc/barnabas/admin.properties}
            {{- if and .Values.racks.enabled (not .Values.racks.byBroker) }}
            - name: BARNABAS_BROKER_RACK
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- end }}
            {{- if .Values.tieredStorage.secret }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef: {name: {{ quote $.Values.tieredStorage.secret }}, key: {{ . }}}
            {{- end }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: client, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: broker, containerPort: 9094}
            - {name: external, containerPort: 9095}
            - {name: metrics, containerPort: 9644}
          livenessProbe: # also passes during recovery, and while the broker waits for the others
            httpGet: {path: /livez, port: metrics, scheme: {{ ternary "HTTPS" "HTTP" .Values.tls.enabled }}}
            timeoutSeconds: 6
            failureThreshold: 6
          # Rolling updates and the disruption budget wait only for readiness, so a pod is ready
          # only while the whole cluster is healthy. The brokers' Services ignore readiness.
          readinessProbe:
            exec: {command: [/barnabas, cluster, status]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 1
            successThreshold: 2 # gives clients time to find a restarted broker
          resources: {{ toJson .Values.resources }}
      volumes:
        {{- include "barnabas.configVolume" (dict "root" . "user" "admin" "isServer" true) | nindent 8 }}
              {{- if and .Values.metrics.enabled .Values.tls.enabled }}
              - secret:
                  name: {{ include "barnabas.secret" . }}
                  items: [{key: metrics-token, path: metrics-token}]
              {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
