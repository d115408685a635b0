{{- if eq .Values.role "desk" }}
{{- $settings := mergeOverwrite (deepCopy .Values.desk) (dict "data" "/var/lib/risknet/data/desk" "probes" ":7005") }}
{{- range $name, $port := include "risknet.ports" . | fromYaml }}
{{- $_ := set (get $settings $name) "listen" (printf ":%v" $port) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "risknet.labels" . | nindent 4 }}
data:
  from-chart.yaml: {{ toJson $settings | quote }}
{{- end }}
