apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "distkv.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # No node is ready before a majority runs, so they must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 10  # A restarted node catches up before the next one stops.
  # `kubectl scale` drains nothing, so it must not delete anything either.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{- include "distkv.nodes" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "distkv.nodes" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "distkv.nodes" $ | nindent 14 }}
        {{- end }}
      {{- include "distkv.pod" . | nindent 6 }}
        - {name: release, configMap: {name: {{ .Release.Name }}}}
        # Each pod mounts the folder that has its own name, so only pod 0 sees the key.
        - name: authority
          secret:
            secretName: {{ .Values.secrets.authority }}
            optional: true
            defaultMode: 0440
            items: [{key: ca.key, path: {{ .Release.Name }}-0/ca.key}]
      containers:
        - name: distkv
          {{- include "distkv.container" . | nindent 10 }}
            - {name: data, mountPath: /var/lib/distkv}
            - {name: release, mountPath: /release, readOnly: true}
            - {name: authority, mountPath: /secrets/authority, subPathExpr: $(POD_NAME), readOnly: true}
          {{- include "distkv.command" (list . "node") | nindent 10 }}
          env:
            {{- include "distkv.environment" . | nindent 12 }}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DISTKV_AT, value: "https://localhost:8009"}  # For `kubectl exec`.
            # The top of a volume belongs to root, and may hold lost+found.
            - {name: DISTKV_NODE_DATA, value: /var/lib/distkv/data}
            - {name: DISTKV_NODE_REGION, value: {{ include "distkv.region" . | quote }}}
            - name: DISTKV_NODE_RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - {name: DISTKV_CLUSTER_PASSWORD_FILE, value: /secrets/cluster/password}
            - {name: DISTKV_LISTEN_PEER, value: "0.0.0.0:7400"}
            - {name: DISTKV_LISTEN_RESP, value: "0.0.0.0:6379"}
            - {name: DISTKV_LISTEN_HTTP, value: "0.0.0.0:8009"}
            - {name: DISTKV_ADVERTISE_PEER, value: "$(POD_NAME).$(DOMAIN):7400"}
            - {name: DISTKV_ADVERTISE_HTTP, value: "$(POD_NAME).$(DOMAIN):8009"}
            # A node's certificate has the hosts that it advertises. So this one serves for HTTP too.
            - {name: DISTKV_ADVERTISE_RESP, value: "{{ include "distkv.host" . }}:6379"}
            {{- range $section, $settings := .Values.settings }}
            {{- range $name, $value := $settings }}
            - name: {{ printf "DISTKV_%s_%s" $section $name | upper }}
              {{- if kindIs "slice" $value }}
              value: {{ join "," $value | quote }}
              {{- else }}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
              {{- end }}
            {{- end }}
            {{- end }}
          ports:
            - {name: resp, containerPort: 6379}
            - {name: http, containerPort: 8009}
            - {name: peer, containerPort: 7400}
          resources: {{ toJson .Values.resources }}
          readinessProbe:
            httpGet: {scheme: HTTPS, port: http, path: /health}
            periodSeconds: 2
            timeoutSeconds: 3
          # /health also fails for a full disk or a lost majority, which no restart mends. So these two
          # only ask whether the node answers at all. A long log, or the wait for a cluster, may take an hour.
          startupProbe:
            httpGet: {scheme: HTTPS, port: http, path: /v1/problems/not-ready}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 1800
          livenessProbe:
            httpGet: {scheme: HTTPS, port: http, path: /v1/problems/not-ready}
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop: {sleep: {seconds: 3}}  # The Service stops sending new clients meanwhile.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "distkv.labels" . | nindent 4 }}
data:
  replicas: {{ quote .Values.replicas }}
  signers: {{ quote .Values.signers }}
  join: {{ join "\n" .Values.join | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "distkv.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1  # Any two nodes may be the majority of a partition.
  selector:
    matchLabels: {{- include "distkv.nodes" . | nindent 6 }}
