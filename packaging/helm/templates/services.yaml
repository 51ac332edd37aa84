# Clients connect here, and reach only the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "terrarium.name" . }}
  labels: {{- include "terrarium.labels" . | nindent 4 }}
spec:
  selector: {{- include "terrarium.labels" . | nindent 4 }}
  ports:
    - {name: client, port: {{ include "terrarium.clientPort" . }}, targetPort: client}
---
# No server is ready before it has found the others, so their names must exist earlier.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "terrarium.name" . }}-headless
  labels: {{- include "terrarium.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "terrarium.labels" . | nindent 4 }}
  ports:
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
