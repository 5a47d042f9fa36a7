# The manual is docs/operations/kubernetes.md.

# Required: the image that you have built and pushed, with its tag or digest.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Required, and fixed for the life of the volumes: from millrace storage random-uuid, or any unique text.
clusterId: ""

# Nodes 1 to 3 vote. A multiple of three loads the zones evenly.
replicas: 3

# The CPU request. Each whole core gets an event loop. There is no limit, because throttling would delay heartbeats.
cpu: 2
# The memory request and limit, in Mi or Gi. It includes the page cache.
memory: 4Gi

# The manual has the steps for a larger size. The class is fixed after the installation.
storage:
  size: 100Gi
  # Empty: the default class. It needs volumeBindingMode: WaitForFirstConsumer.
  className: ""

# Settings of the nodes' file (docs/reference/configuration.md). A change restarts the pods one by one.
settings:
  default.replication.factor: 3
  min.insync.replicas: 2
  replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector

clients:
  # PLAINTEXT also turns ACLs off: everyone who reaches a pod may do anything.
  protocol: SASL_SSL
  # A Secret whose key "password" is the first password of the user admin. Empty: the chart makes one.
  adminSecret: ""

tls:
  # A Secret with the tls.crt and tls.key of a CA for this cluster alone, and optionally further CAs in trusted.crt.
  # That of a Certificate of cert-manager with isCA works too.
  # Empty: the chart makes one.
  caSecret: ""
  # The lifetime of the nodes' certificates. They are renewed after a third of it.
  days: 90

# A second listener, on port 9095, for clients outside Kubernetes.
external:
  # Pod N advertises RELEASE-N.DOMAIN. Empty: no such listener.
  domain: ""
  # true: each pod gets a Service of type LoadBalancer. false: the clients reach the pods' own addresses.
  loadBalancers: false
  loadBalancerAnnotations:
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
  loadBalancerSourceRanges: []

# The bucket for tiered storage and backups. The nodes use the role of their service account.
s3:
  url: ""
  region: ""
  endpoint: ""
serviceAccountAnnotations: {}

# A ServiceMonitor and a PrometheusRule, for the Prometheus operator.
monitoring:
  enabled: false
  labels: {}

rollout:
  # Whether a Job checks the running cluster before helm upgrade and helm rollback.
  check: true
  # A pod is ready no sooner than this, so that DNS caches have forgotten its old address.
  readyDelaySeconds: 30
  # How long a pod delays its stop while that would interrupt writes.
  stopDelaySeconds: 600

# Lets an init container read its Node's zone, with a ClusterRole. Not needed where pods get the zone as a label.
zoneLookup: true

# true: the pods start without their nodes, for commands such as millrace storage recover-quorum.
maintenance: false

clusterDomain: cluster.local
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 9092
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# For the node's container, such as the files of mirrors.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
