# docs/KUBERNETES.md is the manual. NAME stands for the name of the release. Values that are marked
# "fixed" cannot be changed after the installation.

image:
  # Required: your build of cmd/barnabas/package/Dockerfile, as REPOSITORY:TAG or REPOSITORY@DIGEST.
  name: ""
  pullPolicy: IfNotPresent
  pullSecrets: [] # [{name: my-registry}]

# The number of brokers. Their IDs start at 0.
replicas: 3
# How many of the first brokers are also controllers. Fixed.
voters: 3

# Each broker's volume. The class is fixed, and the manual has the steps for a new size.
storage:
  size: 20Gi
  className: "" # the default class

# The memory limit sets the broker's memory budget.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

racks:
  # Spreads the brokers evenly over the zones, and sets broker.rack to the zone.
  enabled: false
  # Before Kubernetes 1.35 a pod cannot read its zone, so list each broker's rack, in the order of IDs.
  byBroker: []

# The Secret with the passwords and tokens that are named below. Default: NAME.
secret: ""

tls:
  enabled: true # fixed
  # The Secret with tls.crt, tls.key and ca.crt. Default: NAME-tls.
  secret: ""
  # An entry of that Secret with both the private key and the chain, such as cert-manager's
  # tls-combined.pem, to use instead of tls.crt and tls.key.
  combinedKey: ""

auth:
  # SCRAM on all listeners, with admin-password from the Secret. Fixed.
  enabled: true
  # Denies whatever no ACL allows, except to admin.
  acls: true
  # Each entry of allow has the arguments of "barnabas acl allow USER". A user or an entry that you
  # remove here is removed from the cluster.
  users: []
  # - name: billing
  #   secret: billing
  #   key: password # the default
  #   allow: [consume orders --group invoices]

# A listener for clients outside Kubernetes, with one Service per broker. It needs TLS and SCRAM.
external:
  enabled: false
  type: LoadBalancer # or NodePort
  # Each broker's HOST:PORT, in the order of IDs. PORT becomes the Service's port or node port.
  # The certificate must cover each HOST.
  addresses: []
  # For each Service. {host} stands for its HOST.
  annotations: {}
  # The CIDR ranges that a load balancer admits. Default: all.
  sourceRanges: []

tieredStorage:
  url: "" # s3://BUCKET/PREFIX enables it
  region: us-east-1
  endpoint: "" # Amazon S3
  # The Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  secret: ""
  # Uses the pod's IAM role instead; see serviceAccountName.
  useRole: false

# The schema registry, at NAME-registry:8081. It needs registry-password in the Secret.
registry:
  enabled: false
  replicas: 2
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 1Gi}

# The web console, at NAME-console:9580. It needs console-password and console-token in the Secret.
# The token gives access to all records.
console:
  enabled: false
  writes: false
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 1Gi}

metrics:
  # Admits scrapes on port 9644. With TLS, they need metrics-token from the Secret.
  enabled: false
  # Adds a PodMonitor for the Prometheus Operator, with these labels.
  podMonitor: false
  labels: {}

# Lets only the brokers reach the controller and inter-broker listeners.
networkPolicy: true

# Makes helm upgrade fail, before it changes anything, if it would harm the cluster.
checkBeforeUpgrade: true

# With OnDelete, an upgrade restarts no broker, and a pod changes only when it is deleted.
updateStrategy: RollingUpdate

# Further broker configs, such as num.partitions: 6.
config: {}

# For the brokers' pods. A change restarts them one at a time.
podAnnotations: {}
serviceAccountName: ""
priorityClassName: ""
affinity: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# For the pods of the registry, the console and the Jobs.
otherPodAnnotations: {}

# For all pods.
nodeSelector: {}
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
