# One release is one node. `dgt deploy helm` writes the values of the first section.

# The node's name, and that of its Kubernetes objects: up to 40 of a-z, 0-9 and '-'. Empty for the release's name.
node: ""
# The company that runs the node, with the same rule for its name. Required.
member: ""
# The text of network.toml. Required.
network: ""
# The HOST:PORT at which the other validators reach this node. Required.
advertise: ""
# Whether the node listens on IPv6, too. A cluster whose pods have IPv6 first needs this.
ipv6: false
# For a node that joins a running network: the URLs of nodes to copy the chain from, separated by commas.
join: ""
# The name of a Secret with `credentials`, a line `URL TOKEN` for each of those nodes, and optionally `ca.crt`, the
# certificates with which to verify them.
joinSecret: ""
# The name of a Secret that you create. Empty for the node's name. It has these entries:
#   NODE.keys       the node's key bundle; only the init container sees it
#   api.crt         the REST interface's certificate, if `api.certificates` is set
#   api.key         its private key
#   admin.crt       the admin port's certificate, valid for the host name NODE
#   admin.key       its private key
#   operators.toml  the admin port's operators, one of them with the role `backup`
#   backup.token    that operator's token; only the CronJob sees it
secret: ""
# What a member's nodes share. Set these in exactly one of its releases.
disruptionBudget:
  # Evictions must leave this many of the member's nodes ready. 0 for no budget.
  minAvailable: 0
# Whether to create the Service MEMBER-ready, which leads to those of the member's nodes that are ready.
memberService: false

image:
  repository: dgt
  # Empty for the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Any setting of a node that the chart does not set itself, such as `log.format: json`.
settings: {}

# The Service NODE-peers, for the other validators. Its port is that of `advertise`.
peerService:
  # LoadBalancer, NodePort or ClusterIP.
  type: LoadBalancer
  annotations: {}
  # The other members' addresses, as CIDR. Empty for all.
  loadBalancerSourceRanges: []

# The REST interface, at port 8108 of the Service NODE-api.
api:
  type: ClusterIP
  annotations: {}
  # Whether clients need a token. Required, and `dgt deploy helm` writes `true`. With `false`, every pod of the cluster
  # can read the ledger.
  login: null
  # The certificates that `dgt deploy helm` has generated for the member's nodes, as PEM text. The node serves the one in
  # its Secret. The node and the gateway trust them all.
  certificates: ""
  # The name of a Secret with tls.crt and tls.key, to serve your own certificate instead. Without either, the node serves
  # http, and can have no login.
  tlsSecret: ""
  # Tokens from identity providers. Requires login.
  jwt:
    # By name, each with the settings that docs/operate/identity-providers.md describes.
    issuers: {}
    # One provider whose tokens list dgt.read or dgt.write.
    issuer: ""
    audience: ""
    keys: ""
    roles: ""

# Whether the pods of the node and the Job get the token of their service account, and the cluster's
# certificate authority. The node needs both to load the keys of its own cluster, as an issuer in `api.jwt.issuers`.
automountServiceAccountToken: false

# Further certificates that the node, its commands and the gateway trust, as PEM text. The image has none.
trustedCertificates: ""

# The claims NODE-data, NODE-keys and NODE-backups. They stay when the release is uninstalled. Choose a class that
# encrypts. With `existingClaim`, the chart uses that claim and creates none.
storage:
  data: {size: 100Gi, storageClass: "", existingClaim: ""}
  # Never snapshot or clone this claim. It is how the node notices that its data is old.
  keys: {size: 1Gi, storageClass: "", existingClaim: ""}
  backups: {size: 100Gi, storageClass: "", existingClaim: ""}

# The CronJob NODE-backup copies a set of the running node into the backups claim.
backup:
  # Empty for no CronJob.
  schedule: "0 3 * * *"
  # How many sets stay.
  keep: 7
  # Whether a set links the previous one's files without reading them, and adds only the newer blocks. Each set still
  # restores on its own, whichever others are deleted.
  incremental: false
  # With `incremental`, the time after which a set is a full one again, such as 7d or 36h.
  fullEvery: 30d
  # A backup that takes longer is ended, because one that hangs would forbid all later ones. The default is 20 hours.
  deadlineSeconds: 72000
  # Replaces `affinity` for the pods that mount only the backups claim.
  affinity: {}

# For the Prometheus Operator, whose resource definitions must be installed.
monitoring:
  # Whether to create a PodMonitor for this node.
  podMonitor: false
  # Whether to create a PrometheusRule with dgt's alerts. They cover all nodes, so set it in only one release.
  rules: false
  # With `rules`: the nodes that were uninstalled on purpose, as NODE or NAMESPACE/NODE. DgtNodeDown ends for them.
  retired: []
  # The labels by which your Prometheus selects both.
  labels: {}

# The Deployment and the Service NODE-gateway, at port 8090, through which applications write JSON.
gateway:
  enabled: false
  # A gateway stores nothing, so any pod can serve any retry.
  replicas: 2
  # The name of a Secret with the files that `dgt gateway init` wrote. Empty for NODE-gateway.
  secret: ""
  # The name of a Secret with tls.crt and tls.key. Required.
  tlsSecret: ""
  # The nodes, instead of those in the Secret. Empty for the Service NODE-api, or MEMBER-ready with `memberService`.
  urls: []
  # For the Service.
  type: ClusterIP
  annotations: {}
  # Who may connect, in the form of a NetworkPolicy's `from`. The default is every pod of this namespace, and [] nobody.
  allowFrom:
    - podSelector: {}
  # For the Prometheus Operator. The PodMonitor has `monitoring.labels`.
  podMonitor:
    # The name of a Secret with a caller's `token`, and the `ca.crt` of the certificate. Empty for no PodMonitor.
    secret: ""
    # A host name in the certificate. Empty for NODE-gateway.
    serverName: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  # Added to `podLabels`.
  podLabels: {}
  # Empty for the values of the same name below. Give the gateway a service account of its own if that account can sign.
  serviceAccountName: ""
  priorityClassName: ""
  affinity: {}
  # Empty for different machines, if possible. A constraint without `labelSelector` counts this gateway's pods.
  topologySpreadConstraints: []
  # For the gateway's pods, for example to reach a key's agent.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []

# Stops the node, and keeps everything else.
stopped: false
job:
  # Arguments of `dgt`, to run once on the stopped node's claims. The backups claim is at /backups.
  args: []

# For the node and the Job. The limit includes the cached pages of the ledger's files.
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}
# These three apply to all pods, so that all claims are created in the same zone. Only `affinity.podAntiAffinity` is
# limited to the node and the Job, so that a backup or a gateway can share a machine with a node.
nodeSelector: {}
affinity: {}
tolerations: []
# For the node and the Job. A constraint without `labelSelector` counts the member's nodes.
topologySpreadConstraints: []
# These three apply to all pods. The chart creates neither the service account nor the priority class.
serviceAccountName: ""
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# Null lets the platform choose, as OpenShift does.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
# For the node's pod, in the form that Kubernetes has for them.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
extraContainers: []
