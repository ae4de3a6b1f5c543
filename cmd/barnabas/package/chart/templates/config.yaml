apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  {{- range until (int .Values.replicas) }}
  {{ $.Release.Name }}-{{ . }}.properties: |
    {{- include "barnabas.brokerProperties" (list $ .) | nindent 4 }}
  {{- end }}
  admin.properties: |
    {{- include "barnabas.clientProperties" (list . "admin") | nindent 4 }}
  registry.properties: |
    {{- include "barnabas.clientProperties" (list . "registry") | nindent 4 }}
  https.properties: |
    {{- include "barnabas.serverProperties" . | nindent 4 }}
  console.properties: |
    {{- include "barnabas.clientProperties" (list . "console") | nindent 4 }}
    {{- if and .Values.registry.enabled .Values.auth.enabled }}
    basic.auth.credentials.source=SASL_INHERIT
    {{- end }}
