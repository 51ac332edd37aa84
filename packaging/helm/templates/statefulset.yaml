{{- include "terrarium.refuseUnsafeChanges" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "terrarium.name" . }}
  labels: {{- include "terrarium.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "terrarium.name" . }}-headless
  # A pod is ready only in a quorum, so all must start together. An update still replaces one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {{- include "terrarium.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "terrarium.selector" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # a service named zoo would set ZOO_PORT
      terminationGracePeriodSeconds: 30 # on SIGTERM, a leader hands over
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" .Values.topologyKey "labelSelector" (dict "matchLabels" (include "terrarium.labels" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
          {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: server
          image: {{ required "set image to the one that you have built from packaging/Dockerfile" .Values.image | quote }}
          command:
            - bash
            - -c
            - | {{- .Files.Get "start.sh" | trim | nindent 14 }}
          env:
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - {name: REPLICAS, value: {{ .Values.replicas | quote }}}
            - {name: PREVIOUS_REPLICAS, value: {{ .Values.previousReplicas | quote }}}
            # With one volume, a server loses all of its data or none.
            - {name: ZOO_DATA_LOG_DIR, value: /data}
            - {name: ZOO_SERVERS, value: {{ include "terrarium.servers" . | trim | quote }}}
            - {name: ZOO_CFG_EXTRA, value: {{ include "terrarium.config" . | trim | quote }}}
          ports:
            - {name: client, containerPort: {{ include "terrarium.clientPort" . }}}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
          # A server shows its mode when it has synchronised with the leader.
          readinessProbe:
            exec:
              command: [sh, -c, "terrarium word srvr 127.0.0.1:2181 | grep -qE '^Mode: (leader|follower)'"]
            periodSeconds: 2
            timeoutSeconds: 5
          # Any response will do, because a restart does not help a server that waits for a quorum.
          livenessProbe:
            exec:
              command: [sh, -c, "terrarium word srvr 127.0.0.1:2181 | grep -q ."]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe: # a large tree takes long to load
            exec:
              command: [sh, -c, "terrarium word srvr 127.0.0.1:2181 | grep -q ."]
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 450
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: conf, mountPath: /conf}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: conf, emptyDir: {}}
        {{- with .Values.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
