# The settings of one region. docs/operate/kubernetes.md shows them at work.

# The image that the project's Dockerfile builds, in a registry of yours. It is required.
image: ""
imagePullSecrets: []

# The name of the region; by default that of the release. Permanent.
region: ""

# The number of nodes. Change it only with `helm upgrade`, which drains the nodes that go.
replicas: 3

# The first so many pods hold the key of the cluster's authority. A node can join, or renew its
# certificate, only while one such node runs, in any region.
signers: 2

# The HTTP addresses of other regions, such as us-east.distkv.svc.cluster.local:8009. A release that
# has any never founds a cluster.
join: []

# The names of Secrets that you have made. All regions need the same contents.
secrets:
  # Its key `password` is the password of the user `default`, and `ca.pem` is the certificate of the
  # cluster's authority.
  cluster: distkv
  # Its key `ca.key` is the authority's key. Only the pod that founds the cluster reads it, so delete
  # it afterwards.
  authority: distkv-authority

# A node takes three quarters of its limit on memory, and one event loop thread for each two cores
# (docs/operate/memory.md and cores.md). Without a limit it goes by the whole machine.
resources:
  limits: {cpu: 2, memory: 4Gi}

# The volume of each node. Kubernetes lets you change neither afterwards.
storage:
  size: 50Gi
  className: ""  # By default, the default class.

service:
  type: ClusterIP
  annotations: {}
  # The name by which clients call the Service, and which the nodes' certificates therefore have.
  # By default RELEASE.NAMESPACE.svc.CLUSTERDOMAIN.
  host: ""

# The DNS domain of this Kubernetes. Nodes of other regions must resolve the names of its pods.
clusterDomain: cluster.local

# Further settings of docs/examples/node.toml, by section: {log: {level: debug}}.
settings: {}

# Backups of the whole cluster, so one region is enough (docs/operate/backup.md).
backup:
  schedule: ""  # As for cron, such as "0 * * * *". Without one there are no backups.
  # Either s3://BUCKET/PREFIX, or the name of a PersistentVolumeClaim that you have made.
  bucket: ""
  claim: ""
  environmentSecret: ""  # Has AWS_ACCESS_KEY_ID and the other variables for a bucket.
  keySecret: ""  # Its key `backup.key` encrypts the backups.
  options: [--keep, 7d]

# For the Prometheus Operator (docs/operate/monitoring.md).
monitoring:
  # A Secret with the keys `username` and `password`. With it, the chart makes that user, who can read
  # only metrics and status, and a PodMonitor.
  secret: ""
  rules: false  # A PrometheusRule with the alerts. Each Prometheus needs it once.
  job: distkv  # The same in all regions of a cluster. The alerts need a name that begins so.
  labels: {}  # Those by which your Prometheus selects monitors and rules.

# Where the nodes run. They spread over zones and machines by themselves.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
