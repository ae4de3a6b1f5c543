{{- if .Values.registry.enabled }}
{{- $labels := include "barnabas.labels" (list . "registry") -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-registry
spec:
  selector: {{ $labels }}
  ports:
    - {name: registry, port: 8081}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-registry
spec:
  replicas: {{ .Values.registry.replicas }}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ include "barnabas.annotations" .Values.otherPodAnnotations }}
    spec:
      {{- include "barnabas.pod" . | nindent 6 }}
      containers:
        - name: registry
          args:
            - schema-registry
            - --listen=:8081
            {{- if .Values.tls.enabled }}
            - --tls-config=/etc/barnabas/https.properties
            {{- end }}
          env:
            {{- include "barnabas.clientEnv" (list . "registry") | nindent 12 }}
          {{- include "barnabas.container" . | nindent 10 }}
          ports:
            - {name: registry, containerPort: 8081}
          readinessProbe:
            tcpSocket: {port: registry}
          resources: {{ toJson .Values.registry.resources }}
      volumes:
        {{- include "barnabas.configVolume" (dict "root" . "user" "registry" "isServer" true) | nindent 8 }}
{{- end }}
