{{- /* A StatefulSet with parallel pod management stops its first pod even if another is down. */}}
{{- if .Values.checkBeforeUpgrade -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{ include "barnabas.labels" (list . "check") }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          args: [cluster, status]
          {{- include "barnabas.jobContainer" . | nindent 10 }}
      volumes:
        {{- include "barnabas.configVolume" (dict "root" . "user" "admin") | nindent 8 }}
{{- end }}
