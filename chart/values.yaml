# docs/deploy/kubernetes.md has the steps.

# node or desk.
role: node
# Required: the image in your registry, and an existing Secret with the files of the node's or desk's folder.
image: ""
secret: ""
# Required for a node: the host name or IP address in its record, without a port.
address: ""
# The Service's ports. A node's must be those of its record.
ports: {raft: 7001, api: 7002, http: 7003, people: 8443, programs: 8444}
service:
  # ClusterIP is enough if the whole network is in one cluster.
  type: LoadBalancer
  annotations: {}

# helm upgrade cannot change these. Some clouds have no disk below 20Gi.
storage: {class: "", data: 100Gi, anchor: 1Gi}
# An existing claim for a node's backups.
backupClaim: ""
# Variables, such as RISKNET_NODE_LOG_FORMAT: json.
env: {}
# The content of desk.yaml. Its paths are keys of the Secret.
desk: {}

# Unless you give one, the memory limit equals the request.
resources:
  requests: {cpu: "2", memory: 4Gi}
imagePullSecrets: []
nodeSelector: {}
tolerations: []
# Unless it has a podAntiAffinity, nodes prefer different hosts.
affinity: {}
