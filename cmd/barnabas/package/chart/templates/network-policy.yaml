{{- if .Values.networkPolicy }}
{{- $labels := include "barnabas.labels" (list . "broker") -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector: {matchLabels: {{ $labels }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {{ $labels }}}
    - ports:
        - port: 9092
        {{- if .Values.external.enabled }}
        - port: 9095
        {{- end }}
        {{- if .Values.metrics.enabled }}
        - port: 9644
        {{- end }}
{{- end }}
