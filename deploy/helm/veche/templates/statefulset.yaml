{{- $checksum := include "veche.podChecksum" . }}
{{- include "veche.checkValues" . }}
{{- include "veche.checkChange" (list . $checksum) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "veche.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "veche.labels" . | nindent 4 }}
  annotations:
    checksum/pod-template: {{ $checksum | quote }}
    veche/peer-scheme: {{ include "veche.scheme" . }}
spec:
  serviceName: {{ include "veche.name" . }}-peers
  replicas: {{ .Values.replicas }}
  # No member is ready before a majority runs, so they have to start together.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.updateStrategy }}
  selector:
    matchLabels:
      {{- include "veche.selector" . | nindent 6 }}
  template:
    {{- include "veche.pod" . | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
