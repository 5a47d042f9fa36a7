apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "millrace.metadata" (list . "-scripts") | nindent 2 }}
data:
  {{- (.Files.Glob "files/{zone,certificates,node,pre-stop}.sh").AsConfig | nindent 2 }}
  client.properties: |
    bootstrap.servers=localhost:9094,{{ include "millrace.voters" (list . 9094) }}
    security.protocol=SSL
    ssl.ca.location=/identity/ca.crt
    ssl.certificate.location=/identity/node.pem
    ssl.key.location=/identity/node.pem
