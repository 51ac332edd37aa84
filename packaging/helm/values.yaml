# docs/operate/containers.md explains these values.

# Required: the image that you have built from packaging/Dockerfile, with its tag.
image: ""
imagePullSecrets: []

# 3, 5 or 7. A change needs manual steps, which the refusal of the upgrade prints. Only those set previousReplicas.
replicas: 3
previousReplicas: 0

# The tree may take a quarter of the memory limit. Writes beyond that are refused.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# One volume for each server. Uninstalling keeps the volumes.
storage:
  size: 10Gi
  className: "" # the cluster's default

# `required` needs a node for each server. With `preferred`, the loss of one node can stop the ensemble.
antiAffinity: required
topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
clusterDomain: cluster.local

# A Secret with tls-combined.pem (the key and its certificates) and ca.crt. Servers and clients then need TLS, and clients
# use port 2281.
tls:
  secretName: ""

# Further lines of zoo.cfg. Values cannot contain spaces.
config:
  initLimit: 10
  syncLimit: 5
  # These two keep the logs well within the volume.
  autopurge.purgeInterval: 1
  snapSizeLimitInKb: 524288
