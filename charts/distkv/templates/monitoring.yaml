{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (include "distkv.labels" . | fromYaml) $monitoring.labels }}
{{- if $monitoring.secret }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "distkv.nodes" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ .Values.secrets.cluster }}, key: ca.pem}}
        serverName: {{ include "distkv.host" . }}  # Prometheus calls the pod's address.
      basicAuth:
        username: {name: {{ $monitoring.secret }}, key: username}
        password: {name: {{ $monitoring.secret }}, key: password}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $monitoring.job }}}
        - {action: replace, targetLabel: region, replacement: {{ include "distkv.region" . | quote }}}
        # A pod's address changes with each restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
{{- /* The file is a link to monitoring/alerts.yml. */}}
spec: {{- .Files.Get "alerts.yml" | nindent 2 }}
{{- end }}
