{{/* The names and pod fields that the workloads share. */}}

{{- define "barnabas.domain" }}{{ .Release.Name }}.{{ .Release.Namespace }}.svc{{ end }}
{{- define "barnabas.secret" }}{{ .Values.secret | default .Release.Name | quote }}{{ end }}
{{- define "barnabas.tlsSecret" }}{{ .Values.tls.secret | default (print .Release.Name "-tls") | quote }}{{ end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "barnabas.labels" -}}
{app.kubernetes.io/name: barnabas, app.kubernetes.io/instance: {{ (first .).Release.Name }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/* Takes a map, and makes its values strings. Without toJson, a large number would get an exponent. */}}
{{- define "barnabas.annotations" }}
{{- $strings := dict }}
{{- range $name, $value := . }}
{{- $_ := set $strings $name (ternary $value (toJson $value) (kindIs "string" $value)) }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{- define "barnabas.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Ends with the list of mounts, which the caller may continue. */}}
{{- define "barnabas.container" -}}
image: {{ required "set image.name to your build of the small image" .Values.image.name | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/barnabas, readOnly: true}
{{- end }}

{{/* The variables with which commands connect as a user. Takes (list $ USER). */}}
{{- define "barnabas.clientEnv" -}}
- {name: BARNABAS_BOOTSTRAP_SERVER, value: "{{ include "barnabas.domain" (first .) }}:9092"}
- {name: BARNABAS_COMMAND_CONFIG, value: /etc/barnabas/{{ last . }}.properties}
{{- end }}

{{- define "barnabas.jobContainer" -}}
{{ include "barnabas.container" . }}
env:
  {{- include "barnabas.clientEnv" (list . "admin") | nindent 2 }}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
{{- end }}

{{/*
The volume at /etc/barnabas, with only the secrets that a pod needs. Takes a dict with root, user,
isServer for the private key, and optionally configMap. Ends with the list of sources, which the
caller may continue.
*/}}
{{- define "barnabas.configVolume" -}}
{{- $tls := .root.Values.tls -}}
- name: config
  projected:
    defaultMode: 288 # 0440
    sources:
      - configMap: {name: {{ .configMap | default (print .root.Release.Name "-clients") }}}
      {{- if .root.Values.auth.enabled }}
      - secret:
          name: {{ include "barnabas.secret" .root }}
          items: [{key: {{ .user }}-password, path: password}]
      {{- end }}
      {{- if $tls.enabled }}
      - secret:
          name: {{ include "barnabas.tlsSecret" .root }}
          items:
            - {key: ca.crt, path: ca.crt}
            {{- if and .isServer $tls.combinedKey }}
            - {key: {{ quote $tls.combinedKey }}, path: keystore.pem}
            {{- else if .isServer }}
            - {key: tls.crt, path: tls.crt}
            - {key: tls.key, path: tls.key}
            {{- end }}
      {{- end }}
{{- end }}
