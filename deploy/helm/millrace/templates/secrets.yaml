{{- /*
Both Secrets outlive the release, like its volumes. They are immutable, because tools that only render the templates
cannot look them up, and would replace them.
*/}}
{{- if not .Values.tls.caSecret }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "millrace.metadata" (list . "-ca") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
immutable: true
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-ca") }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $ca := genCAWithKey (print "millrace CA " .Release.Name) 3650 (genPrivateKey "ecdsa") }}
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
  {{- end }}
{{- end }}
{{- if not .Values.clients.adminSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "millrace.metadata" (list . "-admin") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-admin") }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  password: {{ randAlphaNum 32 | b64enc }}
  {{- end }}
{{- end }}
