{{/* The properties files. They refer to secrets by path, and contain none. */}}

{{- define "barnabas.protocol" }}{{ if .Values.auth.enabled }}SASL_{{ end }}{{ ternary "SSL" "PLAINTEXT" .Values.tls.enabled }}{{ end }}

{{- define "barnabas.commonProperties" -}}
config.providers=dir
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- if .Values.tls.enabled }}
ssl.truststore.location=/etc/barnabas/ca.crt
{{- end }}
{{- end }}

{{- define "barnabas.serverProperties" -}}
{{ include "barnabas.commonProperties" . }}
{{- if and .Values.tls.enabled .Values.tls.combinedKey }}
ssl.keystore.location=/etc/barnabas/keystore.pem
{{- else if .Values.tls.enabled }}
ssl.keystore.location=/etc/barnabas
{{- end }}
{{- end }}

{{/* Takes (list $ USER). */}}
{{- define "barnabas.clientProperties" -}}
{{ include "barnabas.commonProperties" (first .) }}
security.protocol={{ include "barnabas.protocol" (first .) }}
{{- if (first .).Values.auth.enabled }}
sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
  username="{{ last . }}" password="${dir:/etc/barnabas:password}";
{{- end }}
{{- end }}

{{/* The broker configs that other values determine. Takes (list $ ID). */}}
{{- define "barnabas.managedProperties" }}
{{- $root := first . }}
{{- $id := last . }}
{{- $domain := include "barnabas.domain" $root }}
{{- $host := printf "%s-%d.%s" $root.Release.Name $id $domain }}
{{- $protocol := include "barnabas.protocol" $root }}
{{- with $root.Values }}
{{- $isVoter := lt $id (int .voters) }}
{{- $voters := list }}
{{- range until (int .voters) }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . $root.Release.Name . $domain) }}
{{- end -}}
node.id={{ $id }}
process.roles=broker{{ if $isVoter }},controller{{ end }}
controller.quorum.voters={{ join "," $voters }}
controller.listener.names=CONTROLLER
inter.broker.listener.name=BROKER
listeners=CLIENT://:9092,BROKER://:9094
  {{- if $isVoter }},CONTROLLER://:9093{{ end }}
  {{- if .external.enabled }},EXTERNAL://:9095{{ end }}
advertised.listeners=CLIENT://{{ $host }}:9092,BROKER://{{ $host }}:9094
  {{- if $isVoter }},CONTROLLER://{{ $host }}:9093{{ end }}
  {{- if .external.enabled }},EXTERNAL://{{ index .external.addresses $id }}{{ end }}
listener.security.protocol.map=CLIENT:{{ $protocol }},BROKER:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:SASL_SSL
# The volume's root may hold lost+found.
log.dirs=/data/barnabas
metrics.listen=:9644
{{ include "barnabas.serverProperties" $root }}
{{- if and .metrics.enabled .tls.enabled }}
metrics.token.file=/etc/barnabas/metrics-token
{{- end }}
{{- if .auth.enabled }}
admin.password.file=/etc/barnabas/password
{{- if .auth.acls }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
{{- else }}
security.downgrade=authorization
{{- end }}
{{- end }}
{{- if and .racks.enabled .racks.byBroker }}
broker.rack={{ index .racks.byBroker $id }}
{{- end }}
{{- if .tieredStorage.url }}
remote.log.storage.system.enable=true
remote.log.storage.url={{ .tieredStorage.url }}
remote.log.storage.s3.region={{ .tieredStorage.region }}
remote.log.storage.s3.endpoint={{ .tieredStorage.endpoint }}
remote.log.storage.s3.credentials={{ ternary "role" "keys" .tieredStorage.useRole }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes (list $ ID). */}}
{{- define "barnabas.brokerProperties" }}
{{- $values := (first .).Values }}
{{- include "barnabas.validate" (first .) }}
{{- $managed := include "barnabas.managedProperties" . }}
{{- $defaults := dict }}
{{- if $values.racks.enabled }}
{{- $_ := set $defaults "replica.selector.class" "org.apache.kafka.common.replica.RackAwareReplicaSelector" }}
{{- end }}
{{- $managed }}
{{- range $name, $value := mergeOverwrite $defaults $values.config }}
{{- if contains (print "\n" $name "=") (print "\n" $managed) }}
{{- fail (printf "config must not set %s, which the chart derives from other values" $name) }}
{{- end }}
{{- if kindIs "string" $value }}
{{ $name }}={{ $value | replace `\` `\\` | replace "\n" `\n` | replace "\r" `\r` }}
{{- else }}{{/* Without toJson, a large number would get an exponent. */}}
{{ $name }}={{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}
