{{- $address := .Values.address }}
{{- if eq .Values.role "node" }}
{{- $address = required "address: required; set it to the host in the node's record" $address }}
{{- end }}
{{- $isIP := regexMatch "^[0-9.]+$|:" $address }}
{{- $annotations := deepCopy .Values.service.annotations }}
{{- if and $address (not $isIP) }}
{{- $_ := set $annotations "external-dns.alpha.kubernetes.io/hostname" $address }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "risknet.labels" . | nindent 4 }}
  annotations: {{ toJson $annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if $isIP }}
  {{ eq .Values.service.type "ClusterIP" | ternary "clusterIP" "loadBalancerIP" }}: {{ quote $address }}
  {{- end }}
  # A node becomes ready only after the leader has reached it.
  publishNotReadyAddresses: {{ eq .Values.role "node" }}
  selector: {{- include "risknet.labels" . | nindent 4 }}
  ports:
    {{- range $name, $port := include "risknet.ports" . | fromYaml }}
    - {name: tcp-{{ $name }}, protocol: TCP, port: {{ get $.Values.ports $name }}, targetPort: {{ $port }}}
    {{- end }}
