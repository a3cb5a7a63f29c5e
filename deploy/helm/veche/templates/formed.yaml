{{- $name := include "veche.name" . }}
{{- $wait := list "autopilot" "wait" (printf "--size=%d" (int .Values.replicas)) "--timeout=1h" }}
{{- /* Only `veche recover` founds a later generation, so there is nothing to wait for or to record. */}}
{{- if and (include "veche.autopilot" .) (eq (include "veche.generation" .) "0") }}
{{- if not (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-formed" $name)) }}
{{ include "veche.hookPod" (dict "root" . "name" "form" "hook" "post-install,post-upgrade" "args" $wait) }}
---
# Created once that pod has seen the cluster. Like the volumes, it outlives the release.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-formed
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "veche.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  initial-cluster-state: existing
{{- end }}
{{- end }}
