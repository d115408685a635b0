{{- $isNode := eq .Values.role "node" }}
{{- $claims := ternary (list "data" "anchor") (list "data") $isNode }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "risknet.labels" . | nindent 4 }}
spec:
  # A second replica would be a copied machine.
  replicas: 1
  # So an update also replaces a pod that is not ready.
  podManagementPolicy: Parallel
  serviceName: {{ .Release.Name }}
  selector:
    matchLabels: {{- include "risknet.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "risknet.labels" . | nindent 8 }}
        app.kubernetes.io/component: {{ .Values.role }}
      annotations:
        checksum/desk: {{ toJson .Values.desk | sha256sum | quote }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      {{- range list "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{ . }}: {{ get $.Values . | toJson }}
      {{- end }}
      affinity: {{ include "risknet.affinity" . }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: {{ .Values.role }}
          image: {{ required "image: required; set it to the image in your registry" .Values.image | quote }}
          command: [/usr/bin/risknet, {{ .Values.role }}, run, --config, /etc/risknet/{{ ternary "node" "from-chart" $isNode }}.yaml]
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- if $isNode }}
            # By the pod's own address, the other nodes tell a copy from the original.
            - {name: RISKNET_NODE_LISTEN_RAFT, value: "[$(POD_IP)]:7001"}
            - {name: RISKNET_NODE_LISTEN_API, value: ":7002"}
            - {name: RISKNET_NODE_LISTEN_HTTP, value: ":7003"}
            - {name: RISKNET_NODE_LISTEN_PROBE, value: ":7005"}
            - {name: RISKNET_NODE_DATA, value: /var/lib/risknet/data/node}
            - {name: RISKNET_NODE_ANCHOR, value: /var/lib/risknet/anchor/node}
            - {name: RISKNET_NODE_FOUNDING, value: ""}
            {{- if .Values.backupClaim }}
            - {name: RISKNET_NODE_BACKUP_DIR, value: /var/lib/risknet/backup}
            {{- end }}
            {{- end }}
            {{- range $name, $value := .Values.env }}
            - {name: {{ quote $name }}, value: {{ quote $value }}}
            {{- end }}
          ports:
            {{- range $name, $port := include "risknet.ports" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
          # /livez answers while a node opens its data, waits for the others, or rebuilds.
          livenessProbe:
            httpGet: {path: /livez, port: 7005}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 15
          readinessProbe:
            httpGet: {path: /readyz, port: 7005}
            periodSeconds: 5
            timeoutSeconds: 3
          resources: {{ include "risknet.resources" . }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: keys, mountPath: /etc/risknet, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- range $claims }}
            - {name: {{ . }}, mountPath: /var/lib/risknet/{{ . }}}
            {{- end }}
            {{- if .Values.backupClaim }}
            - {name: backup, mountPath: /var/lib/risknet/backup}
            {{- end }}
      volumes:
        - name: keys
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: {name: {{ required "secret: required; set it to the name of the Secret that contains the keys" .Values.secret | quote }}}
              {{- if not $isNode }}
              - configMap: {name: {{ .Release.Name }}}
              {{- end }}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.backupClaim }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
  volumeClaimTemplates:
    {{- range $claims }}
    - metadata: {name: {{ . }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ get $.Values.storage . | quote }}}
    {{- end }}
