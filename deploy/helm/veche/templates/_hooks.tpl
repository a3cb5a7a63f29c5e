{{/* A pod that runs one of veche's commands against the Service. Takes (dict "root" ROOT "name" NAME "hook" EVENTS "args" LIST ["userSecret" NAME]). */}}
{{- define "veche.hookPod" -}}
{{- $values := .root.Values -}}
{{- $own := $values.hooks | default dict -}}
{{- $labels := set (include "veche.labels" .root | fromYaml) "app.kubernetes.io/component" .name -}}
{{- $annotations := dict "helm.sh/hook" .hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "veche.name" .root }}-{{ .name }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels:
    {{- merge $labels ($own.podLabels | default dict) $values.podLabels | toYaml | nindent 4 }}
  annotations:
    {{- merge $annotations ($own.podAnnotations | default dict) $values.podAnnotations | toYaml | nindent 4 }}
spec:
  restartPolicy: Never
  # Helm 4 does not wait for the deletion of an earlier attempt's pod. It would apply this one over it, and then wait for a pod that is gone.
  terminationGracePeriodSeconds: 0
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    {{- toYaml $values.podSecurityContext | nindent 4 }}
  {{- range $field, $value := pick $values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  {{- with $values.nodeAffinity }}
  affinity:
    nodeAffinity: {{ toJson . }}
  {{- end }}
  containers:
    - name: veche
      image: {{ include "veche.image" .root | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      args: {{ toJson .args }}
      env:
        - { name: VECHE_ENDPOINTS, value: {{ include "veche.clientUrl" .root | quote }} }
        {{- include "veche.clientEnv" .root | indent 8 }}
        {{- with .userSecret }}
        - name: ETCDCTL_USER
          valueFrom:
            secretKeyRef: { name: {{ quote . }}, key: user }
        {{- end }}
      resources:
        {{- $own.resources | default $values.resources | toYaml | nindent 8 }}
      securityContext:
        {{- toYaml $values.securityContext | nindent 8 }}
      volumeMounts:
        - { name: members, mountPath: /etc/veche/members, readOnly: true }
        {{- if $values.tls.enabled }}
        - { name: tls, mountPath: /etc/veche/tls, readOnly: true }
        {{- end }}
  volumes:
    - name: members
      configMap: { name: {{ include "veche.name" .root }}-members, optional: true }
    {{- if $values.tls.enabled }}
    - name: tls
      secret: { secretName: {{ include "veche.tlsSecret" .root | quote }} }
    {{- end }}
{{- end -}}
