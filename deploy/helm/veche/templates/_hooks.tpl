{{/* A pod that runs one of veche's commands against the Service. Takes (dict "root" ROOT "name" NAME "hook" EVENTS "args" LIST ["userSecret" NAME]). */}}
{{- define "veche.hookPod" -}}
{{- $values := .root.Values -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "veche.name" .root }}-{{ .name }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels:
    {{- include "veche.labels" .root | nindent 4 }}
    app.kubernetes.io/component: {{ .name }}
  annotations:
    helm.sh/hook: {{ .hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  # Helm 4 does not wait for the deletion of an earlier attempt's pod. It would apply this one over it, and then wait for a pod that is gone.
  terminationGracePeriodSeconds: 0
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    {{- toYaml $values.podSecurityContext | nindent 4 }}
  {{- range $field, $value := pick $values "imagePullSecrets" "nodeSelector" "tolerations" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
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
      securityContext:
        {{- toYaml $values.securityContext | nindent 8 }}
  {{- if $values.tls.enabled }}
      volumeMounts:
        - { name: tls, mountPath: /etc/veche/tls, readOnly: true }
  volumes:
    - name: tls
      secret: { secretName: {{ include "veche.tlsSecret" .root | quote }} }
  {{- end }}
{{- end -}}
