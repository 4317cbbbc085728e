# For clients. It has only the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "distkv.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "distkv.nodes" . | nindent 4 }}
  ports:
    - {name: resp, port: 6379, targetPort: resp}
    - {name: http, port: 8009, targetPort: http}
---
# It gives each pod a name. Nodes must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "distkv.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "distkv.nodes" . | nindent 4 }}
  ports:
    - {name: peer, port: 7400, targetPort: peer}
    - {name: http, port: 8009, targetPort: http}
