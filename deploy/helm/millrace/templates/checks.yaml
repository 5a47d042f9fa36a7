{{- /* The checks that values.schema.json cannot express, or explain. */}}
{{- if not .Values.clusterId }}
  {{- fail "clusterId is missing: make one with millrace storage random-uuid, and keep it with your values" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
  {{- fail "the release's name becomes part of host names: use up to 40 letters, digits and hyphens, and begin with a letter" }}
{{- end }}
{{- $memory := .Values.memory }}
{{- if lt (mulf (regexFind "[0-9.]+" $memory) (ternary 1024 1 (hasSuffix "Gi" $memory))) 256.0 }}
  {{- fail (printf "memory is %s: a node and the commands in its container need 256Mi, and 1Gi or more in production" $memory) }}
{{- end }}
{{- with .Values.s3 }}
  {{- if and (or .url .region .endpoint) (not (and .url .region)) }}
    {{- fail "a bucket needs both s3.url and s3.region" }}
  {{- end }}
{{- end }}
{{- with .Values.external }}
  {{- if and .loadBalancers (not .domain) }}
    {{- fail "external.loadBalancers needs external.domain, for the names that the nodes advertise" }}
  {{- end }}
  {{- if and .loadBalancerSourceRanges (not .loadBalancers) }}
    {{- fail "external.loadBalancerSourceRanges would restrict nothing without external.loadBalancers" }}
  {{- end }}
  {{- if and .loadBalancers (eq $.Values.clients.protocol "PLAINTEXT") (not .loadBalancerSourceRanges) }}
    {{- fail "load balancers would open a PLAINTEXT cluster to everyone; use SASL_SSL, or set external.loadBalancerSourceRanges" }}
  {{- end }}
{{- end }}
{{- $publicPaths := get .Values.settings "millrace.http.public.paths" }}
{{- if and (hasKey .Values.settings "millrace.http.public.paths") (kindIs "string" $publicPaths) }}
  {{- range list "/healthz" "/readyz" (ternary "/metrics" "" .Values.monitoring.enabled) }}
    {{- if not (contains . $publicPaths) }}
      {{- fail (printf "settings: millrace.http.public.paths has to include %s, because the probes and the ServiceMonitor do not authenticate" .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
  {{- $wanted := $.Values.storage.size }}
  {{- /* Kubernetes writes 1024Gi as 1Ti. */}}
  {{- if ne (mul (regexFind "[0-9]+" $size) (ternary 1024 1 (hasSuffix "Ti" $size))) (mul (regexFind "[0-9]+" $wanted) (ternary 1024 1 (hasSuffix "Ti" $wanted))) }}
    {{- fail (printf "storage.size is %s in the running StatefulSet, which cannot change it; see 'Enlarge the volumes' in docs/operations/kubernetes.md" $size) }}
  {{- end }}
{{- end }}
