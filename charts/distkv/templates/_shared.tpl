{{/* The DNS domain of the pods. */}}
{{- define "distkv.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The name by which clients call the Service. */}}
{{- define "distkv.host" -}}
{{ .Values.service.host | default (printf "%s.%s.svc.%s" .Release.Name .Release.Namespace .Values.clusterDomain) }}
{{- end }}

{{- define "distkv.region" -}}
{{ .Values.region | default .Release.Name }}
{{- end }}

{{- define "distkv.labels" -}}
app.kubernetes.io/name: distkv
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The labels of the pods that are nodes. Those of jobs must get no requests. */}}
{{- define "distkv.nodes" -}}
{{ include "distkv.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* What all pods have. It ends in the list of volumes, so that more can follow. */}}
{{- define "distkv.pod" -}}
enableServiceLinks: false  # A node would take DISTKV_PORT for a setting.
securityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch  # Or each start would open the data files to the group.
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
priorityClassName: {{ quote .Values.priorityClassName }}
volumes:
  - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
  - name: cluster
    secret:
      secretName: {{ .Values.secrets.cluster }}
      defaultMode: 0440
      items: [{key: password, path: password}, {key: ca.pem, path: ca.pem}]
{{- end }}

{{/* What all containers have. It ends in the list of mounts, so that more can follow. */}}
{{- define "distkv.container" -}}
image: {{ required "set `image` to the image of DistKV, such as registry.example.com/distkv:1.1.0" .Values.image }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: cluster, mountPath: /secrets/cluster, readOnly: true}
{{- end }}

{{- define "distkv.environment" -}}
- {name: RELEASE, value: {{ quote .Release.Name }}}
- {name: DOMAIN, value: {{ include "distkv.domain" . }}}
- {name: DISTKV_CA, value: /secrets/cluster/ca.pem}
- {name: DISTKV_PASSWORD_FILE, value: /secrets/cluster/password}
{{- end }}

{{/* The command that runs a script, given (list $ NAME). A hook runs before a ConfigMap would be updated. */}}
{{- define "distkv.command" -}}
{{- $files := (first .).Files -}}
command:
  - bash
  - -c
  - |
    {{- $files.Get "scripts/common.sh" | nindent 4 }}
    {{- $files.Get (printf "scripts/%s.sh" (last .)) | nindent 4 }}
{{- end }}
