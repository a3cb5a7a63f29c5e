{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "%s-%d=%s" (include "veche.name" $) . (include "veche.peerUrl" (list $ .))) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "veche.name" . }}-members
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "veche.labels" . | nindent 4 }}
data:
  # Also with autopilot: the rollback hook reads these two, and pods from before autopilot may restart.
  initial-cluster: {{ join "," $members | quote }}
  pod-template: {{ include "veche.podChecksum" . | quote }}
  generation: {{ include "veche.generation" . | quote }}
  autopilot.yaml: |
    {{- include "veche.autopilotFile" . | nindent 4 }}
