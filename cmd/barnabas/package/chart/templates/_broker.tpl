{{/* A broker's pod, and the parts of it with which the hook checks a proposed config. */}}

{{/* The hash omits replicas, so that changing only that value restarts no broker. */}}
{{- define "barnabas.brokerConfigMap" }}
{{- $configs := list (include "barnabas.brokerProperties" (list . 0)) .Values.external.addresses .Values.racks.byBroker }}
{{- .Release.Name }}-brokers-{{ toJson $configs | sha256sum | trunc 10 }}
{{- end }}

{{- define "barnabas.brokerFiles" -}}
admin.properties: |
  {{- include "barnabas.clientProperties" (list . "admin") | nindent 2 }}
{{- range until (int .Values.replicas) }}
{{ $.Release.Name }}-{{ . }}.properties: |
  {{- include "barnabas.brokerProperties" (list $ .) | nindent 2 }}
{{- end }}
{{- end }}

{{- define "barnabas.brokerContainer" -}}
{{ include "barnabas.container" . }}
  - {name: data, mountPath: /data}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
env:
  - name: POD
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  # For kubectl exec.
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
{{- end }}

{{/* Takes (list $ CONFIGMAP). */}}
{{- define "barnabas.brokerVolumes" }}
{{- $configMap := last . }}
{{- with first . -}}
{{ include "barnabas.configVolume" (dict "root" . "user" "admin" "isServer" true "configMap" $configMap) }}
      {{- if and .Values.metrics.enabled .Values.tls.enabled }}
      - secret:
          name: {{ include "barnabas.secret" . }}
          items: [{key: metrics-token, path: metrics-token}]
      {{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "barnabas.brokerPod" }}
{{- $labels := include "barnabas.labels" (list . "broker") -}}
{{ include "barnabas.pod" . }}
{{- range $name, $value := pick .Values "serviceAccountName" "priorityClassName" "affinity" }}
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
    {{- include "barnabas.brokerContainer" . | nindent 4 }}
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
    # Readiness must describe only this broker: from Kubernetes 1.37, a rolling update replaces
    # all unready pods at once. That includes pods within minReadySeconds, so it is not set.
    readinessProbe:
      httpGet: {path: /readyz/caught-up, port: metrics, scheme: {{ ternary "HTTPS" "HTTP" .Values.tls.enabled }}}
      periodSeconds: 5
      timeoutSeconds: 6
      successThreshold: 2 # gives clients time to find a restarted broker
    resources: {{ toJson .Values.resources }}
volumes:
  {{- include "barnabas.brokerVolumes" (list . (include "barnabas.brokerConfigMap" .)) | nindent 2 }}
{{- end }}

{{/* Identifies a pod template, so that the hook can recognize an earlier one. */}}
{{- define "barnabas.brokerChecksum" }}
{{- list (include "barnabas.brokerPod" . | fromYaml) (include "barnabas.annotations" .Values.podAnnotations) | toJson | sha256sum }}
{{- end }}
