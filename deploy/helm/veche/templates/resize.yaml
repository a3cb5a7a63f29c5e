{{- $name := include "veche.name" . }}
{{- $size := int .Values.replicas }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $shrinks := and (include "veche.autopilot" .) (gt $installed $size) }}
{{- $exists := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-resize" $name) }}
# Overrides the file in {{ $name }}-members, so that the cluster shrinks before the StatefulSet does. Once it exists, every change rewrites it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-resize
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "veche.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ if or $shrinks $exists }}pre-install,pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-weight: "-1"
data:
  autopilot.yaml: |
    {{- include "veche.autopilotFile" . | nindent 4 }}
{{- if $shrinks }}
{{- $wait := list "autopilot" "wait" (printf "--size=%d" $size) "--timeout=1h" }}
---
{{ include "veche.hookPod" (dict "root" . "name" "shrink" "hook" "pre-upgrade" "args" $wait) }}
{{- end }}
