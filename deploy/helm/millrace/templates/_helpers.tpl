{{- define "millrace.selector" -}}
app.kubernetes.io/name: millrace
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{/* The metadata of an object. Takes the context and the suffix of the object's name. */}}
{{- define "millrace.metadata" -}}
{{- $top := first . -}}
name: {{ print $top.Release.Name (last .) | quote }}
namespace: {{ quote $top.Release.Namespace }}
labels:
  {{- include "millrace.selector" $top | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $top.Release.Service }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "millrace.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The addresses of the voters. Takes the context and a port. */}}
{{- define "millrace.voters" -}}
{{- $top := first . }}
{{- range list 1 2 3 }}{{ if gt . 1 }},{{ end }}{{ $top.Release.Name }}-{{ . }}.{{ include "millrace.domain" $top }}:{{ last $ }}{{ end }}
{{- end }}

{{- define "millrace.caVolume" -}}
name: ca
secret: {secretName: {{ .Values.tls.caSecret | default (print .Release.Name "-ca") | quote }}}
{{- end }}

{{/* What all pods share. */}}
{{- define "millrace.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{/* What all containers share. */}}
{{- define "millrace.container" -}}
image: {{ required "image is missing: build and push one as docs/operations/kubernetes.md shows" .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "millrace.scriptResources" -}}
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 256Mi}
{{- end }}

{{- define "millrace.identityEnv" -}}
- {name: CLUSTER_ID, value: {{ quote .Values.clusterId }}}
- name: NODE_ID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- end }}
