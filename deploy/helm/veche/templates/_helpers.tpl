{{/* At most 52 characters: Kubernetes appends a hash to a StatefulSet's name and uses that as a label. */}}
{{- define "veche.name" -}}
{{- $default := ternary .Release.Name (printf "%s-veche" .Release.Name) (contains "veche" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "veche.selector" -}}
app.kubernetes.io/name: veche
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: member
{{- end -}}

{{- define "veche.labels" -}}
app.kubernetes.io/name: veche
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "veche.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{- define "veche.scheme" -}}
{{ ternary "https" "http" .Values.tls.enabled }}
{{- end -}}

{{/* A member's host name is its pod's name, a dot, and this. */}}
{{- define "veche.peerDomain" -}}
{{ include "veche.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* Takes (list ROOT ORDINAL). */}}
{{- define "veche.peerUrl" -}}
{{ include "veche.scheme" (first .) }}://{{ include "veche.name" (first .) }}-{{ last . }}.{{ include "veche.peerDomain" (first .) }}:2380
{{- end -}}

{{/* "true" or nothing. --reuse-values leaves out the values that the installed chart did not have. */}}
{{- define "veche.autopilot" -}}
{{- if dig "enabled" true (.Values.autopilot | default dict) }}true{{ end -}}
{{- end -}}

{{/* The content of --veche-autopilot-file. */}}
{{- define "veche.autopilotFile" -}}
{{- $seeds := list -}}
{{- range until (int .Values.replicas) -}}
{{- $seeds = append $seeds (include "veche.peerUrl" (list $ .)) -}}
{{- end -}}
veche-autopilot-size: {{ .Values.replicas }}
veche-autopilot-seeds: {{ join "," $seeds }}
{{- end -}}

{{- define "veche.installedGeneration" -}}
{{ lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" (include "veche.name" .)) | dig "data" "generation" "0" }}
{{- end -}}

{{/* An upgrade that leaves the value out keeps the installed one. */}}
{{- define "veche.generation" -}}
{{ kindIs "invalid" .Values.generation | ternary (include "veche.installedGeneration" .) .Values.generation | int }}
{{- end -}}

{{- define "veche.podChecksum" -}}
{{ include "veche.pod" . | fromYaml | toJson | sha256sum }}
{{- end -}}

{{- define "veche.clientUrl" -}}
{{ include "veche.scheme" . }}://{{ include "veche.name" . }}.{{ .Release.Namespace }}.svc:2379
{{- end -}}

{{- define "veche.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "veche.name" .)) }}
{{- end -}}

{{/* Includes the namespace, so that the members of another release with the same issuer are no peers. */}}
{{- define "veche.commonName" -}}
{{ printf "%s.%s" (include "veche.name" .) .Release.Namespace | trunc 64 }}
{{- end -}}

{{/* The names in the members' certificate, separated by spaces. The wildcards cover members that are added later. */}}
{{- define "veche.dnsNames" -}}
{{- $name := include "veche.name" . -}}
{{- $service := printf "%s.%s.svc" $name .Release.Namespace -}}
{{- $members := printf "*.%s" (include "veche.peerDomain" .) -}}
localhost {{ $name }} {{ $name }}.{{ .Release.Namespace }} {{ $service }} {{ $service }}.{{ .Values.clusterDomain }} {{ $members }} {{ $members }}.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The alerts tell clusters apart by their Prometheus job. */}}
{{- define "veche.job" -}}
veche/{{ .Release.Namespace }}/{{ include "veche.name" . }}
{{- end -}}

{{/* For veche's commands inside a pod. */}}
{{- define "veche.clientEnv" -}}
{{- if .Values.tls.enabled }}
- { name: ETCDCTL_CACERT, value: /etc/veche/tls/ca.crt }
{{- if .Values.tls.clientCertAuth }}
- { name: ETCDCTL_CERT, value: /etc/veche/tls/tls.crt }
- { name: ETCDCTL_KEY, value: /etc/veche/tls/tls.key }
{{- end }}
{{- end }}
{{- end -}}
