# Three members, which find and replace each other with autopilot. README.md says what they need.
apiVersion: v1
kind: Service
metadata: { name: shop-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports: [{ name: peers, port: 7000 }]
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  selector: { app: shop }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: shop }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: shop } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: shop-backups }
spec:
  accessModes: [ReadWriteMany]
  resources: { requests: { storage: 100Gi } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: shop }
spec:
  serviceName: shop-peers
  replicas: 3
  # No member is ready without a majority, so they must start together.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: shop } } }
      containers:
        - name: shop
          image: registry.example/shop:1
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: { requests: { cpu: 500m, memory: 512Mi }, limits: { memory: 512Mi } }
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: OperatorKey, valueFrom: { secretKeyRef: { name: shop-operator, key: key } } }
            - { name: Replica__Archive, value: /backups }
            - { name: Replica__DataDirectory, value: /data/member }
            # Set it to true once the cluster has formed. Members that lose their volumes then found no second, empty one.
            - { name: Replica__Join, value: "false" }
            - { name: Replica__Autopilot__Size, value: "3" }
            - { name: Replica__Autopilot__Address, value: "$(POD).shop-peers:7000" }
            - { name: Replica__Autopilot__Seeds__0, value: "shop-0.shop-peers:7000" }
            - { name: Replica__Autopilot__Seeds__1, value: "shop-1.shop-peers:7000" }
            - { name: Replica__Autopilot__Seeds__2, value: "shop-2.shop-peers:7000" }
            - { name: Replica__Tls__CertificateFile, value: /tls/tls.crt }
            - { name: Replica__Tls__KeyFile, value: /tls/tls.key }
            - { name: Replica__Tls__CaFile, value: /tls/ca.crt }
          # The application starts once its process is a member.
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 5, failureThreshold: 360 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: backups, persistentVolumeClaim: { claimName: shop-backups } }
        - { name: tls, secret: { secretName: shop-tls } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
