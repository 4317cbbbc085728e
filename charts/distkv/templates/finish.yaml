apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-finish
  labels: {{- include "distkv.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata:
      labels: {{- include "distkv.labels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "distkv.pod" . | nindent 6 }}
        {{- with .Values.monitoring.secret }}
        - {name: monitoring, secret: {secretName: {{ . }}, defaultMode: 0440}}
        {{- end }}
      containers:
        - name: finish
          {{- include "distkv.container" . | nindent 10 }}
            {{- if .Values.monitoring.secret }}
            - {name: monitoring, mountPath: /secrets/monitoring, readOnly: true}
            {{- end }}
          {{- include "distkv.command" (list . "finish") | nindent 10 }}
          env:
            {{- include "distkv.environment" . | nindent 12 }}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - {name: SIGNERS, value: {{ quote .Values.signers }}}
          resources: {requests: {cpu: 10m}, limits: {memory: 256Mi}}
