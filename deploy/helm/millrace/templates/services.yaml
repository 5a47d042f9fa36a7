{{- $external := .Values.external }}
# Gives each pod its name. Nodes and clients need it before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (list . "-nodes") | nindent 2 }}
    app.kubernetes.io/component: nodes
  {{- if and $external.domain (not $external.loadBalancers) }}
  annotations: {external-dns.alpha.kubernetes.io/hostname: {{ quote $external.domain }}}
  {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: nodes, port: 9094}
    - {name: http, port: 9644}
---
# For bootstrap.servers and the console.
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (list . "") | nindent 2 }}
spec:
  selector: {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: http, port: 9644}
{{- range until (ternary (int .Values.replicas) 0 $external.loadBalancers) }}
{{- $pod := print $.Release.Name "-" (add1 .) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "millrace.metadata" (list $ (print "-" (add1 .) "-external")) | nindent 2 }}
  annotations:
    {{- merge (dict "external-dns.alpha.kubernetes.io/hostname" (print $pod "." $external.domain)) $external.loadBalancerAnnotations | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  loadBalancerSourceRanges: {{ toJson $external.loadBalancerSourceRanges }}
  selector: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
  ports: [{name: external, port: 9095}]
{{- end }}
