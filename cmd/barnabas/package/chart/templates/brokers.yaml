{{- $labels := include "barnabas.labels" (list . "broker") }}
{{- $annotations := merge (dict "checksum/pod" (include "barnabas.brokerChecksum" .)) (.Values.podAnnotations | default dict) -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no broker is ready before the voters have reached each other
  selector: {{ $labels }}
  ports:
    - {name: client, port: 9092}
    - {name: controller, port: 9093}
    - {name: broker, port: 9094}
    - {name: metrics, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # the first start needs all voters
  {{- if eq .Values.updateStrategy "OnDelete" }}
  # With "rollingUpdate: null", server-side apply would keep the field for its default maxUnavailable.
  updateStrategy: {type: OnDelete}
  {{- else }}
  # Without rollingUpdate, a pod that is deleted during a stalled update returns with its old template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- end }}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ include "barnabas.annotations" $annotations }}
    spec:
      {{- include "barnabas.brokerPod" . | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
