{{- $name := include "barnabas.brokerConfigMap" . -}}
# Each broker config has its own name, so that it never reaches the pods of another revision.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
data:
  {{- include "barnabas.brokerFiles" . | nindent 2 }}
{{- range without (include "barnabas.live" . | fromJson).configMaps $name }}
{{- with lookup "v1" "ConfigMap" $.Release.Namespace . }}
---
# A broker still mounts this config, which Helm would otherwise delete.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .metadata.name }}
data: {{ toJson .data }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-clients
data:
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
