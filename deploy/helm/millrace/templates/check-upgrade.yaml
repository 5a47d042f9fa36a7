{{- if .Values.rollout.check }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "millrace.metadata" (list . "-check-upgrade") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "millrace.container" . | nindent 10 }}
          {{- include "millrace.scriptResources" . | nindent 10 }}
          # The ConfigMap with the other scripts is still that of the previous release.
          command:
            - bash
            - -c
            - | {{- .Files.Get "files/check-upgrade.sh" | nindent 14 }}
          env:
            - {name: NAME, value: {{ quote .Release.Name }}}
            - {name: DOMAIN, value: {{ include "millrace.domain" . }}}
            - {name: BOOTSTRAP_SERVERS, value: {{ include "millrace.voters" (list . 9094) | quote }}}
            - {name: CLUSTER_ID, value: {{ quote .Values.clusterId }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
          volumeMounts:
            - {name: ca, mountPath: /ca, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {{ include "millrace.caVolume" . | indent 10 | trim }}
        - {name: tmp, emptyDir: {medium: Memory}}
{{- end }}
