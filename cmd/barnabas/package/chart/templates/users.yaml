{{- $users := .Values.auth.users }}
{{- $secret := .Values.secret | default .Release.Name }}
{{- if .Values.registry.enabled }}
  {{- $allow := list "all _schemas* --transactional-id schema-registry-_schemas" "describe --cluster" "describeconfigs --cluster" }}
  {{- $users = append $users (dict "name" "registry" "secret" $secret "key" "registry-password" "allow" $allow) }}
{{- end }}
{{- if .Values.console.enabled }}
  {{- $allow := list "read *" "describe --group * --transactional-id * --cluster" "describeconfigs * --cluster" }}
  {{- if .Values.console.writes }}
    {{- $allow = concat $allow (list "create *" "write *" "alterconfigs *" "read --group *" "alter --cluster") }}
  {{- end }}
  {{- $users = append $users (dict "name" "console" "secret" $secret "key" "console-password" "allow" $allow) }}
{{- end }}
{{- if .Values.auth.enabled -}}
# The Job also runs without users, to remove the last one.
# This is no hook, because with --wait a hook would wait for the registry, which needs its user.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job is immutable, so each revision gets another name.
  name: {{ .Release.Name }}-users-{{ list .Release.Revision .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
spec:
  backoffLimit: 15 # it fails until the brokers run
  template:
    metadata:
      labels: {{ include "barnabas.labels" (list . "users") }}
      annotations: {{ include "barnabas.annotations" .Values.otherPodAnnotations }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: apply
          args:
            - user
            - apply
            - --yes
            {{- if not .Values.auth.acls }}
            - --no-acls
            {{- end }}
            {{- range $i, $user := $users }}
            - --user={{ .name }}=/etc/barnabas/user-{{ $i }}
            {{- range ternary .allow list $.Values.auth.acls }}
            - {{ print "--allow=" $user.name " " . | replace "$" "$$" | toJson }}
            {{- end }}
            {{- end }}
          {{- include "barnabas.jobContainer" . | nindent 10 }}
      volumes:
        {{- include "barnabas.configVolume" (dict "root" . "user" "admin") | nindent 8 }}
              {{- range $i, $user := $users }}
              - secret:
                  name: {{ quote .secret }}
                  items: [{key: {{ .key | default "password" | quote }}, path: user-{{ $i }}}]
              {{- end }}
{{- end }}
