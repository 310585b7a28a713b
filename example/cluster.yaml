# The first of three nodes; the others differ in nodeName, cert, key and peers. The jobs
# are in other files, which are the same everywhere. The same in HCL: cluster.hcl
dataDir: /var/lib/yacron2
shutdownTimeout: 600
logFormat: json

web:
  listen: ["https://0.0.0.0:8443", "unix:///run/yacron2/api.sock"]
  tls:
    cert: /etc/yacron2/web.pem
    key: /etc/yacron2/web-key.pem
  tokens:
    - {name: dashboard, scope: read, fromFile: /etc/yacron2/read-token}
    - {name: deploy, scope: operate, fromFile: /etc/yacron2/operate-token}
  metrics: {public: true}

cluster:
  nodeName: yacron-a
  listen: 0.0.0.0:9443
  electLeader: true
  distribution: spread       # each job has its own owner
  verifyPeerNames: true
  tls:
    ca: /etc/yacron2/tls/ca.pem
    cert: /etc/yacron2/tls/yacron-a.pem
    key: /etc/yacron2/tls/yacron-a-key.pem
  peers:
    - host: yacron-b.example.org:9443
    - host: yacron-c.example.org:9443
