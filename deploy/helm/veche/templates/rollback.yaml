{{- $args := list "helm-rollback" "--live=/etc/veche/members" (printf "--replicas=%d" (int .Values.replicas)) "--timeout=1h" }}
{{- if eq .Values.updateStrategy "RollingUpdate" }}
{{- $args = append $args (printf "--pod-template=%s" (include "veche.podChecksum" .)) }}
{{- end }}
# Runs when a later revision is rolled back to this one, and compares the two then.
{{ include "veche.hookPod" (dict "root" . "name" "rollback" "hook" "pre-rollback" "args" $args) }}
