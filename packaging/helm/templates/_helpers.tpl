{{/* The name leaves room for the suffixes that Kubernetes adds. */}}
{{- define "terrarium.name" -}}
{{- if gt (len .Release.Name) 50 }}{{ fail "the release's name can have at most 50 characters" }}{{ end }}
{{- .Release.Name }}
{{- end }}

{{- define "terrarium.labels" -}}
app.kubernetes.io/name: terrarium
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* A selector cannot be changed, so the API server refuses a rolling update of these, also after `helm template`. */}}
{{- define "terrarium.selector" -}}
{{ include "terrarium.labels" . }}
terrarium/replicas: {{ .Values.replicas | quote }}
terrarium/tls: {{ not (empty .Values.tls.secretName) | quote }}
{{- end }}

{{- define "terrarium.clientPort" -}}
{{ if .Values.tls.secretName }}2281{{ else }}2181{{ end }}
{{- end }}

{{/* The server lines. With TLS, the plaintext port is only for the probes. */}}
{{- define "terrarium.servers" -}}
{{- $name := include "terrarium.name" . }}
{{- $domain := printf "%s-headless.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
{{- $client := ternary "2181" "127.0.0.1:2181" (empty .Values.tls.secretName) }}
{{- range $index := until (int .Values.replicas) }}
server.{{ add1 $index }}={{ $name }}-{{ $index }}.{{ $domain }}:2888:3888;{{ $client }}
{{- end }}
{{- end }}

{{- define "terrarium.config" -}}
{{- /* A new pod's own name may still resolve to its old address. */}}
quorumListenOnAllIPs=true
{{- if .Values.tls.secretName }}
secureClientPort=2281
ssl.keyStore.location=/tls/tls-combined.pem
ssl.trustStore.location=/tls/ca.crt
client.certReload=true
sslQuorum=true
ssl.quorum.keyStore.location=/tls/tls-combined.pem
ssl.quorum.trustStore.location=/tls/ca.crt
sslQuorumReloadCertFiles=true
{{- end }}
{{- range $key, $value := .Values.config }}
{{- if regexMatch "^(zookeeper\\.)?(server\\.|group\\.|weight\\.|dynamicConfigFile|reconfigEnabled|dataDir|dataLogDir)" $key }}
{{- fail (printf "config: the chart decides the members and the directories, so remove %s" $key) }}
{{- end }}
{{- /* Helm reads each number of a file as a float, and would print a large one with an exponent. */}}
{{ $key }}={{ if kindIs "float64" $value }}{{ toJson $value }}{{ else }}{{ $value }}{{ end }}
{{- end }}
{{- end }}

{{/* Fails with the manual steps for a change that a rolling update cannot make. */}}
{{- define "terrarium.refuseUnsafeChanges" -}}
{{- $wanted := int .Values.replicas }}
{{- $previous := int .Values.previousReplicas }}
{{- if and $previous (not (has (sub $wanted $previous | int) (list -2 2))) }}
{{- fail "replicas must differ from previousReplicas by 2. Four new servers would be a quorum without the data" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "terrarium.name" .) }}
{{- $running := get .spec.selector.matchLabels "terrarium/replicas" }}
{{- if ne $running (toString $wanted) }}
{{- fail (printf `a rolling update from %s to %d servers could lose writes. Change the number by 2, with these steps:
  1. Take a backup, and stop all clients.
  2. Wait until all pods are ready, and "terrarium word srvr" shows the same Zxid in each.
  3. Run "helm uninstall", which keeps the volumes, and wait until the pods are gone. If you shrink, delete the claims of the last two pods.
  4. Install the chart again with the new replicas, and with previousReplicas=%s.` $running $wanted $running) }}
{{- end }}
{{- if ne (get .spec.selector.matchLabels "terrarium/tls") (toString (not (empty $.Values.tls.secretName))) }}
{{- fail "servers with and without TLS cannot form a quorum. Run \"helm uninstall\", which keeps the volumes, and install the chart again" }}
{{- end }}
{{- end }}
{{- end }}
