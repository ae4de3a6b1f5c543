{{/*
The installed brokers, as JSON. helm template cannot see them, and gets empty values.

  replicas     of the StatefulSet
  isDown       no broker is ready
  checksum     of the last pod template that was rolled out completely
  configMaps   the names that the pods mount
  legacyPods   the pods of release 0.6, which are ready only while the whole cluster is healthy
*/}}
{{- define "barnabas.live" }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $replicas := dig "spec" "replicas" 0 $set }}
{{- $configMaps := list }}
{{- $legacyPods := list }}
{{- range until (int (max $replicas .Values.replicas)) }}
  {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name .) }}
    {{- $pod := .metadata.name }}
    {{- range .spec.volumes }}
      {{- if and (eq .name "config") .projected }}
        {{- $name := (first .projected.sources).configMap.name }}
        {{- $configMaps = append $configMaps $name }}
        {{- if eq $name $.Release.Name }}
          {{- $legacyPods = append $legacyPods $pod }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $checksum := "" }}
{{- with dig "status" "currentRevision" "" $set }}
  {{- $revision := lookup "apps/v1" "ControllerRevision" $.Release.Namespace . }}
  {{- $checksum = dig "data" "spec" "template" "metadata" "annotations" "checksum/pod" "" $revision }}
{{- end }}
{{- $isDown := and (not (empty $set)) (not $legacyPods) (not (dig "status" "readyReplicas" 0 $set)) }}
{{- dict "replicas" $replicas "isDown" $isDown "checksum" $checksum "configMaps" (uniq $configMaps) "legacyPods" $legacyPods | toJson }}
{{- end }}
