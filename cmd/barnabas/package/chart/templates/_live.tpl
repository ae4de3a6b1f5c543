{{/*
The installed brokers, as JSON. helm template cannot see them, and gets empty values.

  replicas     of the StatefulSet
  isDown       no broker is ready
  checksum     of the last pod template that was rolled out completely
  configMaps   the names that the pods mount
*/}}
{{- define "barnabas.live" }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $replicas := dig "spec" "replicas" 0 $set }}
{{- $configMaps := list }}
{{- range until (int (max $replicas .Values.replicas)) }}
  {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name .) }}
    {{- range .spec.volumes }}
      {{- if and (eq .name "config") .projected }}
        {{- $configMaps = append $configMaps (first .projected.sources).configMap.name }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $checksum := "" }}
{{- with dig "status" "currentRevision" "" $set }}
  {{- $revision := lookup "apps/v1" "ControllerRevision" $.Release.Namespace . }}
  {{- $checksum = dig "data" "spec" "template" "metadata" "annotations" "checksum/pod" "" $revision }}
{{- end }}
{{- $isDown := and (not (empty $set)) (not (dig "status" "readyReplicas" 0 $set)) }}
{{- dict "replicas" $replicas "isDown" $isDown "checksum" $checksum "configMaps" (uniq $configMaps) | toJson }}
{{- end }}
