{{/* The pod template. It depends neither on the number of members nor on the chart's version, so that changing those restarts nothing. */}}
{{- define "veche.pod" -}}
{{- $name := include "veche.name" . -}}
{{- $scheme := include "veche.scheme" . -}}
{{- $archive := .Values.archive -}}
{{- $autopilot := include "veche.autopilot" . -}}
metadata:
  labels:
    {{- merge (include "veche.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ $name }}
  automountServiceAccountToken: false
  # The variables of a Service named veche would look like settings.
  enableServiceLinks: false
  # A member that is told to stop transfers leadership first.
  terminationGracePeriodSeconds: 30
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  affinity:
    {{- with .Values.nodeAffinity }}
    nodeAffinity:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    podAntiAffinity:
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "veche.selector" . | fromYaml)) }}
      {{- if eq .Values.podAntiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        {{- list $term | toYaml | nindent 8 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 8 }}
      {{- end }}
  topologySpreadConstraints:
    {{- with .Values.topologySpreadConstraints }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "veche.selector" . | nindent 10 }}
    {{- end }}
  containers:
    - name: veche
      image: {{ include "veche.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        - serve
        - --name=$(POD_NAME)
        - --data-dir=/var/lib/veche/member
        - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
        - --advertise-client-urls={{ $scheme }}://$(POD_NAME).{{ include "veche.peerDomain" . }}:2379
        - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
        - --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).{{ include "veche.peerDomain" . }}:2380
        - --initial-cluster-token={{ $name }}
        - --listen-metrics-urls=http://0.0.0.0:2381
        {{- if $autopilot }}
        - --veche-autopilot-file=/etc/veche/autopilot/autopilot.yaml
        {{- if not .Values.tls.enabled }}
        - --veche-autopilot-insecure
        {{- end }}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - --cert-file=/etc/veche/tls/tls.crt
        - --key-file=/etc/veche/tls/tls.key
        {{- if .Values.tls.clientCertAuth }}
        - --trusted-ca-file=/etc/veche/tls/ca.crt
        - --client-cert-auth
        {{- end }}
        - --peer-cert-file=/etc/veche/tls/tls.crt
        - --peer-key-file=/etc/veche/tls/tls.key
        - --peer-trusted-ca-file=/etc/veche/tls/ca.crt
        - --peer-client-cert-auth
        {{- with ternary .Values.tls.existingSecretCommonName (include "veche.commonName" .) (not (empty .Values.tls.existingSecret)) }}
        - {{ printf "--peer-cert-allowed-cn=%s" . | quote }}
        {{- end }}
        {{- end }}
        {{- if or $archive.s3.url $archive.existingClaim }}
        - {{ printf "--veche-archive=%s" ($archive.s3.url | default "/var/lib/veche-archive") | quote }}
        - --veche-archive-interval={{ $archive.interval }}
        - --veche-archive-retention={{ $archive.retention }}
        {{- end }}
        {{- if $archive.encryptionKeySecret }}
        - --veche-archive-key-file=/etc/veche/archive/key
        {{- end }}
        {{- range $flag, $value := .Values.settings }}
        - {{ printf "--%s=%s" $flag (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
        {{- end }}
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef: { fieldPath: metadata.name }
        {{- if $autopilot }}
        - name: VECHE_VECHE_AUTOPILOT_GENERATION
          valueFrom:
            configMapKeyRef: { name: {{ $name }}-members, key: generation }
        {{- else }}
        - name: VECHE_INITIAL_CLUSTER
          valueFrom:
            configMapKeyRef: { name: {{ $name }}-members, key: initial-cluster }
        {{- end }}
        # This ConfigMap is created once the cluster has formed. From then on, a member without data joins and never founds a cluster.
        - name: VECHE_INITIAL_CLUSTER_STATE
          valueFrom:
            configMapKeyRef: { name: {{ $name }}-formed, key: initial-cluster-state, optional: true }
        - { name: VECHE_ENDPOINTS, value: "{{ $scheme }}://localhost:2379" }
        {{- include "veche.clientEnv" . | indent 8 }}
        {{- with $archive.s3.region }}
        - { name: AWS_REGION, value: {{ quote . }} }
        {{- end }}
        {{- with $archive.s3.endpoint }}
        - { name: AWS_ENDPOINT_URL, value: {{ quote . }} }
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $archive.s3.existingSecret }}
      envFrom:
        - secretRef: { name: {{ quote . }} }
      {{- end }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # A start may replay a long log. Liveness needs no majority; readiness needs a leader and a state that is up to date.
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 300
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 12
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 3
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/veche }
        - { name: tmp, mountPath: /tmp }
        {{- if $autopilot }}
        - { name: autopilot, mountPath: /etc/veche/autopilot, readOnly: true }
        {{- end }}
        {{- if .Values.tls.enabled }}
        - { name: tls, mountPath: /etc/veche/tls, readOnly: true }
        {{- end }}
        {{- if $archive.existingClaim }}
        - { name: archive, mountPath: /var/lib/veche-archive }
        {{- end }}
        {{- if $archive.encryptionKeySecret }}
        - { name: archive-key, mountPath: /etc/veche/archive, readOnly: true }
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- if $autopilot }}
    - name: autopilot
      projected:
        # The later source wins.
        sources:
          - configMap: { name: {{ $name }}-members }
          - configMap: { name: {{ $name }}-resize, optional: true }
    {{- end }}
    {{- if .Values.tls.enabled }}
    - name: tls
      secret: { secretName: {{ include "veche.tlsSecret" . | quote }} }
    {{- end }}
    {{- with $archive.existingClaim }}
    - name: archive
      persistentVolumeClaim: { claimName: {{ quote . }} }
    {{- end }}
    {{- with $archive.encryptionKeySecret }}
    - name: archive-key
      secret: { secretName: {{ quote . }} }
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
