# docs/containers.md explains how to install, upgrade and scale the cluster, and how to replace a member.

# Members. Three survive one failure, five survive two.
replicas: 3

# The members form the cluster, replace one that has lost its volume, and follow replicas. See docs/autopilot.md.
autopilot:
  # Without it, members are added and removed by hand, as with the plain manifest.
  enabled: true

# Raise it by one to restore a backup or to recover from a lost majority: see "Recover in Kubernetes" in docs/runbooks.md. Then leave it set.
# Default: the installed one, at first 0.
generation: null

# The pods of Helm's hooks and of `helm test` have the members' resources, podLabels and podAnnotations. These override them.
hooks:
  resources: {}
  # A sidecar that never exits blocks a hook. Turn it off here, as with {sidecar.istio.io/inject: "false"}.
  podLabels: {}
  podAnnotations: {}

test:
  # For `helm test` once there are users: a Secret whose entry "user" holds NAME:PASSWORD of a user with the role root.
  userSecret: ""

image:
  # There is no public image: push the one that eng/package-image makes to your registry.
  repository: veche
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the StatefulSet, and the prefix of all other names. Default: the release's name, followed by "-veche" unless it contains that.
fullnameOverride: ""
clusterDomain: cluster.local

tls:
  # For clients and between members. It cannot be changed on a running cluster.
  enabled: true
  # Refuse clients without a certificate from the CA.
  clientCertAuth: false
  # The certificate comes from existingSecret, or from cert-manager. Without either, Helm generates a CA and certificates for ten years, and
  # keeps them over upgrades. Tools that use `helm template`, such as Argo CD, would generate new ones each time: use one of the two with them.
  # A Secret with ca.crt, tls.crt and tls.key, for server and client authentication.
  existingSecret: ""
  # The common name of that certificate. If set, no other certificate of the CA is accepted from a peer.
  existingSecretCommonName: ""
  certManager:
    # An issuer that fills in ca.crt, such as {name: my-ca, kind: ClusterIssuer}.
    issuerRef: {}
    duration: 2160h

# One PersistentVolumeClaim for each member. Kubernetes does not allow changing these values later. Claims outlive the release.
persistence:
  size: 10Gi
  # Default: the cluster's default class. Choose one with fast fsync.
  storageClass: ""

resources:
  requests: { cpu: 250m, memory: 256Mi }

# Flags of `veche serve` without their dashes, such as {auto-compaction-retention: 24h, quota-backend-bytes: 8589934592}. See docs/configuration.md.
settings: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Continuous backup for point-in-time restore. Give either s3.url or existingClaim.
archive:
  s3:
    # s3://BUCKET/FOLDER
    url: ""
    region: ""
    # For a store other than AWS.
    endpoint: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, use serviceAccount.annotations instead.
    existingSecret: ""
  # A ReadWriteMany claim that all members mount.
  existingClaim: ""
  interval: 5s
  # 0s keeps everything.
  retention: 0s
  # A Secret whose entry "key" holds 32 bytes in Base64. Default: not encrypted.
  encryptionKeySecret: ""

# Port 2381 of each pod always serves /metrics, without TLS.
monitoring:
  # For the Prometheus Operator.
  podMonitor:
    enabled: false
    interval: 15s
  # Veche's alerts. They need the job label that podMonitor sets.
  prometheusRule:
    enabled: false
  # A ConfigMap for Grafana's dashboard sidecar.
  grafanaDashboard:
    enabled: false
  # Labels by which your Prometheus selects the PodMonitor and the PrometheusRule.
  labels: {}

# Lets a drain evict one member at a time. A cluster of one or two members gets none: it cannot spare any.
podDisruptionBudget:
  enabled: true

networkPolicy:
  # Only members may then reach the peer port.
  enabled: false
  # NetworkPolicy peers that may reach the client port and the metrics port. Empty: all.
  clientsFrom: []
  metricsFrom: []

service:
  annotations: {}
serviceAccount:
  annotations: {}

# With OnDelete, a changed pod is replaced only when you delete or evict it.
updateStrategy: RollingUpdate
# A rolling update does not wait for a member that is already down. The chart refuses one that would cost the majority, unless this is true.
allowUpgradeWithoutSpareMember: false

# required: each member needs a node of its own. preferred: for trying it on fewer nodes.
podAntiAffinity: required
nodeAffinity: {}
nodeSelector: {}
tolerations: []
# Default: spread over zones where possible.
topologySpreadConstraints: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
