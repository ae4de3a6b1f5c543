{{- if .Values.metrics.podMonitor -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.metrics.labels }}
spec:
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {{ include "barnabas.labels" (list . "broker") }}}
  podMetricsEndpoints:
    - port: metrics
      {{- if .Values.tls.enabled }}
      scheme: https
      authorization:
        credentials: {name: {{ include "barnabas.secret" . }}, key: metrics-token}
      tlsConfig:
        serverName: {{ include "barnabas.domain" . }}
        ca:
          secret: {name: {{ include "barnabas.tlsSecret" . }}, key: ca.crt}
      {{- end }}
{{- end }}
