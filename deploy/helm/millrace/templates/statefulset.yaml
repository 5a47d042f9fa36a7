{{- $name := .Release.Name }}
{{- $service := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $host := printf "%s-$(NODE_ID).%s" $name (include "millrace.domain" .) }}
{{- $externalHost := and .Values.external.domain (printf "%s-$(NODE_ID).%s" $name .Values.external.domain) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "millrace.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # A pod's index is its node.id.
  ordinals: {start: 1}
  # No node is ready before a majority of the voters runs.
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{- include "millrace.selector" . | nindent 6 }}
  # Nothing in the template depends on the number of replicas, so scaling restarts no pod.
  template:
    metadata:
      labels: {{- merge (include "millrace.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        kubectl.kubernetes.io/default-container: node
        millrace/scripts: {{ include (print .Template.BasePath "/scripts.yaml") . | sha256sum | quote }}
        # From a ConfigMap, a wrong setting would also reach the pods that the rollout has not replaced.
        millrace/settings: | {{- include "millrace.properties" . | trim | nindent 10 }}
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      serviceAccountName: {{ quote $name }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.rollout.stopDelaySeconds 120 }}
      topologySpreadConstraints:
        # No two voters share a zone.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "millrace.selector" . | nindent 14 }}
            matchExpressions: [{key: apps.kubernetes.io/pod-index, operator: In, values: ["1", "2", "3"]}]
        # Kubernetes allows only one strict constraint for a key.
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "millrace.selector" $ | nindent 14 }}
        {{- end }}
      initContainers:
        - name: zone
          {{- include "millrace.container" . | nindent 10 }}
          {{- include "millrace.scriptResources" . | nindent 10 }}
          command: [bash, /scripts/zone.sh]
          env:
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: KUBERNETES_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: identity, mountPath: /identity}
            {{- if .Values.zoneLookup }}
            - {name: api, mountPath: /api, readOnly: true}
            {{- end }}
        - name: certificates
          restartPolicy: Always
          {{- include "millrace.container" . | nindent 10 }}
          {{- include "millrace.scriptResources" . | nindent 10 }}
          command: [bash, /scripts/certificates.sh]
          env:
            {{- include "millrace.identityEnv" . | nindent 12 }}
            - {name: DAYS, value: {{ quote .Values.tls.days }}}
            - {name: LINK, value: /data/ca-link.crt}
            - name: HOSTS
              value: {{ $host }} {{ $name }} {{ trimSuffix ".svc" $service }} {{ $service }} {{ $service }}.{{ .Values.clusterDomain }} localhost {{ $externalHost }}
          startupProbe: {exec: {command: [test, -e, /identity/node.pem]}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 120}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: ca, mountPath: /ca, readOnly: true}
            - {name: ca-tmp, mountPath: /tmp}
            - {name: data, mountPath: /data}
            - {name: identity, mountPath: /identity}
      containers:
        - name: node
          {{- include "millrace.container" . | nindent 10 }}
          command: [bash, /scripts/node.sh]
          env:
            {{- include "millrace.identityEnv" . | nindent 12 }}
            - name: ADVERTISED_LISTENERS
              value: CLIENTS://{{ $host }}:9092,CONTROLLER://{{ $host }}:9093,NODES://{{ $host }}:9094{{ with $externalHost }},EXTERNAL://{{ . }}:9095{{ end }}
            - name: FIRST_VOTERS
              value: {{ range $i, $address := include "millrace.voters" (list . 9093) | splitList "," }}{{ if $i }},{{ end }}{{ add1 $i }}@{{ $address }}{{ end }}
            - {name: MAINTENANCE, value: {{ quote .Values.maintenance }}}
            - {name: MILLRACE_COMMAND_CONFIG, value: /scripts/client.properties}
            # A pod without a role must not act with that of its machine.
            - {name: AWS_EC2_METADATA_DISABLED, value: "true"}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: http, containerPort: 9644}
          resources:
            requests: {cpu: {{ quote .Values.cpu }}, memory: {{ .Values.memory }}}
            limits: {memory: {{ .Values.memory }}}
          {{- if not .Values.maintenance }}
          # After a crash, the node replays its journal before it listens.
          startupProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
          lifecycle:
            preStop:
              exec: {command: [bash, /scripts/pre-stop.sh, {{ quote .Values.rollout.stopDelaySeconds }}, {{ include "millrace.domain" . }}.]}
          {{- end }}
          readinessProbe:
            httpGet: {path: "/readyz?rollout", port: http}
            # A disruption budget would ignore minReadySeconds.
            initialDelaySeconds: {{ .Values.rollout.readyDelaySeconds }}
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/millrace}
            - {name: tmp, mountPath: /tmp}
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: settings, mountPath: /settings, readOnly: true}
            - {name: identity, mountPath: /identity, readOnly: true}
            - {name: admin, mountPath: /admin, readOnly: true}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: identity, emptyDir: {medium: Memory}}
        - {name: ca-tmp, emptyDir: {medium: Memory}}
        - {name: scripts, configMap: {name: {{ $name }}-scripts}}
        - {{ include "millrace.caVolume" . | indent 10 | trim }}
        - name: admin
          secret:
            secretName: {{ .Values.clients.adminSecret | default (print $name "-admin") | quote }}
            items: [{key: password, path: password}]
        - name: settings
          downwardAPI:
            items: [{path: properties, fieldRef: {fieldPath: "metadata.annotations['millrace/settings']"}}]
        {{- if .Values.zoneLookup }}
        - name: api
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage.size }}}}
