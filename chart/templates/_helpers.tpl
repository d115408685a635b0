{{- define "risknet.labels" -}}
app.kubernetes.io/name: risknet
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The container's ports that the Service passes on. */}}
{{- define "risknet.ports" -}}
{{- if eq .Values.role "node" }}
raft: 7001
api: 7002
http: 7003
{{- else }}
{{- if not (or .Values.desk.people .Values.desk.programs) }}
{{- fail "desk: has neither people nor programs; give it the content of desk.yaml" }}
{{- end }}
{{ if .Values.desk.people }}people: 8443{{ end }}
{{ if .Values.desk.programs }}programs: 8444{{ end }}
{{- end }}
{{- end }}
