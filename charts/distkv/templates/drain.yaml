{{- /* A pod that is stopped cannot tell whether it will return. Helm can, so it drains, before it changes anything. */}}
{{- define "distkv.drain" -}}
name: {{ .Release.Name }}-drain
labels: {{- include "distkv.labels" . | nindent 2 }}
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "distkv.drain" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "distkv.drain" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
    # Only those of the pods that go. A release has at most 100.
    resourceNames: [{{ range untilStep (int .Values.replicas) 101 1 }}data-{{ $.Release.Name }}-{{ . }}, {{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "distkv.drain" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-drain}
subjects: [{kind: ServiceAccount, name: {{ .Release.Name }}-drain, namespace: {{ .Release.Namespace }}}]
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "distkv.drain" . | nindent 2 }}
    helm.sh/hook-weight: "1"
spec:
  podFailurePolicy:
    rules: [{action: FailJob, onExitCodes: {operator: In, values: [2]}}]
  template:
    metadata:
      labels: {{- include "distkv.labels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ .Release.Name }}-drain
      {{- include "distkv.pod" . | nindent 6 }}
      containers:
        - name: drain
          {{- include "distkv.container" . | nindent 10 }}
          {{- include "distkv.command" (list . "drain") | nindent 10 }}
          env:
            {{- include "distkv.environment" . | nindent 12 }}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
          resources: {requests: {cpu: 10m}, limits: {memory: 256Mi}}
