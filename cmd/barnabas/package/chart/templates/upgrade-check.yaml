{{- if .Values.checkBeforeUpgrade }}
{{- $live := include "barnabas.live" . | fromJson }}
{{- $kubernetes := .Capabilities.KubeVersion.Version }}
{{- $isRolling := eq .Values.updateStrategy "RollingUpdate" }}
{{- $replacesUnreadyPods := semverCompare ">=1.37.0-0" $kubernetes }}

{{- /* The state of the cluster must not prevent a reversal, or the repair of a cluster that is down. */}}
{{- $isReversal := eq $live.checksum (include "barnabas.brokerChecksum" .) }}
{{- $keepsBrokers := and $live.replicas (ge (int .Values.replicas) (int $live.replicas)) }}
{{- $restart := ternary "down-first" "highest-first" $replacesUnreadyPods }}
{{- if or $isReversal (not $isRolling) }}
  {{- $restart = "none" }}
{{- end }}
{{- /* The Service's name could lead to a broker that accepts connections but does not respond. */}}
{{- $servers := list }}
{{- range until (int .Values.voters) }}
  {{- $servers = append $servers (printf "%s-%d.%s:9092" $.Release.Name . (include "barnabas.domain" $)) }}
{{- end }}
{{- $name := print .Release.Name "-check" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "barnabas.brokerFiles" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{ include "barnabas.labels" (list . "check") }}
      annotations: {{ include "barnabas.annotations" .Values.otherPodAnnotations }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: config
          args: [config, show, --overrides, --config, /etc/barnabas/{{ .Release.Name }}-0.properties]
          {{- include "barnabas.brokerContainer" . | nindent 10 }}
          resources: {{ (include "barnabas.jobContainer" . | fromYaml).resources | toJson }}
        - name: check
          {{- if and $keepsBrokers (or $isReversal $live.isDown) }}
          args: [version] # only checks that the image runs
          {{- else }}
          args: [cluster, check-rollout, --brokers={{ .Values.replicas }}, --voters={{ .Values.voters }}, --restart={{ $restart }},
            "--bootstrap-server={{ join "," $servers }}"]
          {{- end }}
          {{- include "barnabas.jobContainer" . | nindent 10 }}
      volumes:
        {{- include "barnabas.brokerVolumes" (list . $name) | nindent 8 }}
        - {name: data, emptyDir: {}}
{{- end }}
