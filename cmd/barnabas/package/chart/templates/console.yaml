{{- if .Values.console.enabled }}
{{- $labels := include "barnabas.labels" (list . "console") -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-console
spec:
  selector: {{ $labels }}
  ports:
    - {name: console, port: 9580}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-console
spec:
  replicas: 1
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ include "barnabas.annotations" .Values.otherPodAnnotations }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      containers:
        - name: console
          args:
            - console
            - --listen=:9580
            {{- if .Values.console.writes }}
            - --writes
            {{- end }}
            {{- if .Values.registry.enabled }}
            - --schema-registry=http{{ if .Values.tls.enabled }}s{{ end }}://{{ .Release.Name }}-registry.{{ .Release.Namespace }}.svc:8081
            {{- end }}
          env:
            {{- include "barnabas.clientEnv" (list . "console") | nindent 12 }}
            - name: BARNABAS_CONSOLE_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ include "barnabas.secret" . }}, key: console-token}
          {{- include "barnabas.container" . | nindent 10 }}
          ports:
            - {name: console, containerPort: 9580}
          readinessProbe:
            tcpSocket: {port: console}
          resources: {{ toJson .Values.console.resources }}
      volumes:
        {{- include "barnabas.configVolume" (dict "root" . "user" "console") | nindent 8 }}
{{- end }}
