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
{{- fail "desk: must contain people or programs; set it to the contents of desk.yaml" }}
{{- end }}
{{ if .Values.desk.people }}people: 8443{{ end }}
{{ if .Values.desk.programs }}programs: 8444{{ end }}
{{- end }}
{{- end }}

{{/* The counters take a share of the memory limit, and without one, of the host's memory. */}}
{{- define "risknet.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- with ($resources.requests).memory }}
{{- $_ := set $resources "limits" (merge ($resources.limits | default dict) (dict "memory" .)) }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{/* Nodes prefer different hosts, unless the values have an anti-affinity of their own. */}}
{{- define "risknet.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if and (eq .Values.role "node") (not (hasKey $affinity "podAntiAffinity")) }}
{{- $nodes := dict "app.kubernetes.io/name" "risknet" "app.kubernetes.io/component" "node" }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $nodes) }}
{{- $preferred := list (dict "weight" 100 "podAffinityTerm" $term) }}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $preferred) }}
{{- end }}
{{- toJson $affinity }}
{{- end }}
