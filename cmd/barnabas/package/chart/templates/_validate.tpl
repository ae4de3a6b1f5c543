{{/* Rejects the combinations of values that values.schema.json does not. */}}
{{- define "barnabas.validate" }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,47}$" .Release.Name) }}
  {{- fail "the release name must start with a letter, and have at most 48 letters, digits and dashes" }}
{{- end }}
{{- with .Values }}
{{- $replicas := int .replicas }}
{{- if lt $replicas (int .voters) }}
  {{- fail (printf "replicas: got %d, want at least the %d voters" $replicas (int .voters)) }}
{{- end }}
{{- if .external.enabled }}
  {{- if not (and .tls.enabled .auth.enabled) }}
    {{- fail "external.enabled requires tls.enabled and auth.enabled" }}
  {{- else if lt (len .external.addresses) $replicas }}
    {{- fail (printf "external.addresses: got %d, want one for each of %d brokers" (len .external.addresses) $replicas) }}
  {{- else if and .external.sourceRanges (ne .external.type "LoadBalancer") }}
    {{- fail "external.sourceRanges requires external.type=LoadBalancer" }}
  {{- end }}
{{- end }}
{{- if .racks.byBroker }}
  {{- if not .racks.enabled }}
    {{- fail "racks.byBroker requires racks.enabled" }}
  {{- else if lt (len .racks.byBroker) $replicas }}
    {{- fail (printf "racks.byBroker: got %d, want one for each of %d brokers" (len .racks.byBroker) $replicas) }}
  {{- end }}
{{- else if and .racks.enabled (semverCompare "<1.35.0-0" $.Capabilities.KubeVersion.Version) }}
  {{- fail "before Kubernetes 1.35, racks.enabled requires racks.byBroker" }}
{{- end }}
{{- if and (hasPrefix "s3:" .tieredStorage.url) (ne (empty .tieredStorage.secret) .tieredStorage.useRole) }}
  {{- fail "set either tieredStorage.secret or tieredStorage.useRole" }}
{{- end }}
{{- if and .metrics.podMonitor (not .metrics.enabled) }}
  {{- fail "metrics.podMonitor requires metrics.enabled" }}
{{- end }}
{{- $taken := list "admin" "registry" "console" }}
{{- range .auth.users }}
  {{- if not $.Values.auth.enabled }}
    {{- fail "auth.users requires auth.enabled" }}
  {{- else if and .allow (not $.Values.auth.acls) }}
    {{- fail (printf "auth.users: allow for %q requires auth.acls" .name) }}
  {{- else if has .name $taken }}
    {{- fail (printf "auth.users: the name %q is reserved or repeated" .name) }}
  {{- end }}
  {{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- end }}
