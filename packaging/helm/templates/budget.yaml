apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "terrarium.name" . }}
  labels: {{- include "terrarium.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "terrarium.labels" . | nindent 6 }}
