{{/* Values that contradict each other. */}}
{{- define "veche.checkValues" -}}
{{- $tls := .Values.tls -}}
{{- $archive := .Values.archive -}}
{{- if and $tls.existingSecret $tls.certManager.issuerRef -}}
  {{- fail "set either tls.existingSecret or tls.certManager.issuerRef, not both" -}}
{{- end -}}
{{- if and (not $tls.enabled) (or $tls.clientCertAuth $tls.existingSecret $tls.certManager.issuerRef) -}}
  {{- fail "tls.clientCertAuth, tls.existingSecret and tls.certManager need tls.enabled=true" -}}
{{- end -}}
{{- if and $archive.s3.url $archive.existingClaim -}}
  {{- fail "set either archive.s3.url or archive.existingClaim, not both" -}}
{{- end -}}
{{- if and (not $archive.s3.url) (or $archive.s3.existingSecret $archive.s3.endpoint $archive.s3.region) -}}
  {{- fail "archive.s3.url is missing: nothing would be archived" -}}
{{- end -}}
{{- if and $archive.encryptionKeySecret (not (or $archive.s3.url $archive.existingClaim)) -}}
  {{- fail "archive.encryptionKeySecret needs archive.s3.url or archive.existingClaim: nothing would be archived" -}}
{{- end -}}
{{- if and .Values.monitoring.prometheusRule.enabled (not .Values.monitoring.podMonitor.enabled) -}}
  {{- fail "monitoring.prometheusRule needs monitoring.podMonitor.enabled=true: the alerts would never fire" -}}
{{- end -}}
{{- if and (gt (include "veche.generation" . | int) (include "veche.installedGeneration" . | int)) (not (include "veche.autopilot" .)) -}}
  {{- fail "generation needs autopilot.enabled=true, for the time of the recovery" -}}
{{- end -}}
{{- range $flag, $_ := .Values.settings -}}
  {{- if contains "force-new-cluster" $flag -}}
    {{- fail (printf "settings.%s is unsafe to give to every member. See 'Recover in Kubernetes' in docs/runbooks.md" $flag) -}}
  {{- else if regexMatch "^(name|data-dir|memory|veche-autopilot-(size|seeds|file|generation)|initial-cluster.*|(listen|advertise|initial-advertise)-.*-urls|veche-archive(-interval|-retention|-key-file)?|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth))$" $flag -}}
    {{- fail (printf "settings.%s: the chart sets this flag, or it is unsafe to give to every member" $flag) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if the pod with this ordinal is ready. Takes (list ROOT ORDINAL). */}}
{{- define "veche.isReady" -}}
{{- $root := first . -}}
{{- $pod := lookup "v1" "Pod" $root.Release.Namespace (printf "%s-%d" (include "veche.name" $root) (last .)) -}}
{{- if not (dig "metadata" "deletionTimestamp" "" $pod) -}}
  {{- range dig "status" "conditions" list $pod -}}
    {{- if and (eq .type "Ready") (eq .status "True") -}}true{{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Changes that would break the running cluster. Takes (list ROOT CHECKSUM_OF_THE_NEW_POD_TEMPLATE). `helm template` sees no cluster and checks nothing. */}}
{{- define "veche.checkChange" -}}
{{- $root := first . -}}
{{- $name := include "veche.name" $root -}}
{{- with lookup "apps/v1" "StatefulSet" $root.Release.Namespace $name -}}
  {{- $live := .metadata.annotations | default dict -}}
  {{- $old := int .spec.replicas -}}
  {{- $new := int $root.Values.replicas -}}
  {{- $lastIsReady := include "veche.isReady" (list $root (sub $old 1)) -}}
  {{- $mayBeOutdated := or (ne (get $live "checksum/pod-template") (last $)) (eq .spec.updateStrategy.type "OnDelete") -}}
  {{- $restarts := and (eq $root.Values.updateStrategy "RollingUpdate") $mayBeOutdated -}}
  {{- if and (hasKey $live "veche/peer-scheme") (ne (get $live "veche/peer-scheme") (include "veche.scheme" $root)) -}}
    {{- fail "tls.enabled cannot change on a running cluster: the members have stored each other's URLs. Restore a snapshot into a new release" -}}
  {{- end -}}
  {{- /* A StatefulSet that was scaled to zero by hand is only being started again. */ -}}
  {{- if and (gt $old 0) (ne $old $new) -}}
    {{- if $restarts -}}
      {{- fail "change replicas in an upgrade of its own: this one would also restart the members" -}}
    {{- else if include "veche.autopilot" $root -}}
      {{- range until (ternary $new 0 (lt $new $old)) -}}
        {{- if not (include "veche.isReady" (list $root .)) -}}
          {{- fail (printf "%s-%d would stay a member, and is not ready. Repair it before you lower replicas" $name .) -}}
        {{- end -}}
      {{- end -}}
    {{- else if or (gt $new (add $old 1)) (lt $new (sub $old 1)) -}}
      {{- fail (printf "without autopilot, replicas can change by one at a time, not from %d to %d. See 'Scale' in docs/containers.md" $old $new) -}}
    {{- else if and (gt $new $old) (not (lookup "v1" "ConfigMap" $root.Release.Namespace (printf "%s-formed" $name))) -}}
      {{- fail (printf "the new member would not join. First run: kubectl -n %s create configmap %s-formed --from-literal=initial-cluster-state=existing" $root.Release.Namespace $name) -}}
    {{- else if and (lt $new $old) $lastIsReady -}}
      {{- fail (printf "%s-%d is still a member. First run 'veche member remove %s-%d', and wait until its pod is not ready" $name $new $name $new) -}}
    {{- end -}}
  {{- end -}}
  {{- /* With parallel pod management, a rolling update deletes the last pod whatever state the others are in, and asks no disruption budget. */ -}}
  {{- if and $restarts $lastIsReady (not $root.Values.allowUpgradeWithoutSpareMember) -}}
    {{- $down := list -}}
    {{- range until $old -}}
      {{- if not (include "veche.isReady" (list $root .)) -}}
        {{- $down = append $down (printf "%s-%d" $name .) -}}
      {{- end -}}
    {{- end -}}
    {{- if and $down (le (sub (sub $old (len $down)) 1) (div $old 2)) -}}
      {{- fail (printf "this upgrade would restart %s-%d while %s is not ready, which costs the majority. Repair that first, or set updateStrategy=OnDelete and delete that pod yourself. To accept the outage, set allowUpgradeWithoutSpareMember=true" $name (sub $old 1) (join " and " $down)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
