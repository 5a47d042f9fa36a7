{{/* The settings that the rest of the chart relies on, as YAML. */}}
{{- define "millrace.fixedSettings" -}}
{{- $protocol := .Values.clients.protocol -}}
log.dirs: /var/lib/millrace/data
listeners: CLIENTS://:9092,CONTROLLER://:9093,NODES://:9094{{ if .Values.external.domain }},EXTERNAL://:9095{{ end }}
listener.security.protocol.map: CLIENTS:{{ $protocol }},CONTROLLER:SSL,NODES:SSL,EXTERNAL:{{ $protocol }}
controller.listener.names: CONTROLLER
controller.quorum.bootstrap.servers: {{ include "millrace.voters" (list . 9093) }}
millrace.http.listener: ":9644"
millrace.peer.tls.certificate.file: /identity/node.pem
millrace.peer.tls.key.file: /identity/node.pem
millrace.peer.tls.ca.file: /identity/ca.crt
ssl.keystore.location: /identity/node.pem
listener.name.nodes.ssl.client.auth: required
listener.name.nodes.ssl.truststore.location: /identity/ca.crt
listener.name.nodes.ssl.principal.mapping.rules: RULE:^CN=millrace node [0-9]+$/millrace-node/
{{- if eq $protocol "SASL_SSL" }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
millrace.http.tls.enable: true
{{- end }}
{{- if .Values.s3.url }}
remote.log.storage.system.enable: true
{{- range $key, $value := .Values.s3 }}
{{- if $value }}
millrace.s3.{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The properties file that all nodes share. files/node.sh adds the rest. */}}
{{- define "millrace.properties" -}}
{{- $fixed := include "millrace.fixedSettings" . | fromYaml }}
{{- $ofPod := list "node.id" "broker.id" "broker.rack" "log.dir" "advertised.listeners" "controller.quorum.auto.join.enable" "controller.quorum.voters" }}
{{- $cpu := toString .Values.cpu }}
{{- $cores := divf (trimSuffix "m" $cpu) (ternary 1000 1 (hasSuffix "m" $cpu)) }}
{{- $all := dict "millrace.loops" (max 1 (floor $cores)) }}
{{- if eq .Values.clients.protocol "SASL_SSL" }}
  {{- $_ := set $all "sasl.enabled.mechanisms" "SCRAM-SHA-256,SCRAM-SHA-512" }}
  {{- $_ := set $all "super.users" "User:admin" }}
  {{- $_ := set $all "millrace.http.public.paths" (ternary "/healthz,/readyz,/metrics" "/healthz,/readyz" .Values.monitoring.enabled) }}
{{- end }}
{{- range $key, $value := .Values.settings }}
  {{- if or (hasKey $fixed $key) (has $key $ofPod) }}
    {{- fail (printf "settings: the chart sets %s itself; remove it, and see values.yaml for what you can choose" $key) }}
  {{- end }}
  {{- /* Helm reads numbers as floating point. */}}
  {{- if and (kindIs "float64" $value) (gt (float64 $value) 9007199254740991.0) }}
    {{- fail (printf "settings: Helm would round the number of %s; put it in quotes" $key) }}
  {{- end }}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $all $key $value }}{{ end }}
{{- end }}
{{- if hasKey $all "super.users" }}
  {{- $_ := set $all "super.users" (list (get $all "super.users") "User:millrace-node" | compact | join ";") }}
{{- end }}
{{- range $key, $value := merge $all $fixed }}
{{ $key }}={{ kindIs "string" $value | ternary (toString $value) (toJson $value) | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" }}
{{- end }}
{{- end }}
