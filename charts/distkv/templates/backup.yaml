{{- $backup := .Values.backup }}
{{- if $backup.schedule }}
{{- if eq (empty $backup.bucket) (empty $backup.claim) }}
{{- fail "backup.schedule needs a place: set either backup.bucket or backup.claim" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "distkv.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "distkv.labels" . | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "distkv.pod" . | nindent 10 }}
            {{- with $backup.claim }}
            - {name: place, persistentVolumeClaim: {claimName: {{ . }}}}
            {{- end }}
            {{- with $backup.keySecret }}
            - {name: key, secret: {secretName: {{ . }}, defaultMode: 0440}}
            {{- end }}
          containers:
            - name: backup
              {{- include "distkv.container" . | nindent 14 }}
                {{- if $backup.claim }}
                - {name: place, mountPath: /backups}
                {{- end }}
                {{- if $backup.keySecret }}
                - {name: key, mountPath: /secrets/backup, readOnly: true}
                {{- end }}
              command: [distkv, backup, run]
              args:
                - {{ $backup.bucket | default "/backups/distkv" | quote }}
                - --at=https://{{ include "distkv.host" . }}:8009
                {{- if $backup.keySecret }}
                - --key-file=/secrets/backup/backup.key
                {{- end }}
                {{- range $backup.options }}
                - {{ quote . }}
                {{- end }}
              env: {{- include "distkv.environment" . | nindent 16 }}
              {{- with $backup.environmentSecret }}
              envFrom: [{secretRef: {name: {{ . }}}}]
              {{- end }}
              resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
{{- end }}
