{{- if .Values.external.enabled }}
{{- include "barnabas.validate" . }}
{{- $external := .Values.external }}
{{- range until (int .Values.replicas) }}
{{- $address := index $external.addresses . | splitList ":" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ . }}-external
  annotations: {{ toJson $external.annotations | replace "{host}" (first $address) }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true # a broker can lead partitions while others catch up
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ . }}
  ports:
    - name: external
      port: {{ last $address }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ last $address }}
      {{- end }}
{{- end }}
{{- end }}
