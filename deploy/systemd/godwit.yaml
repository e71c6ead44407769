# Configuration of a node: the names are those of the flags of `godwit serve`, which
# --help explains, and unknown ones are refused. This one is a node for this
# machine alone: API on 127.0.0.1:7480, state in /var/lib/godwit.
#
# After a change: systemctl restart godwit, which hands running transfers over or goes
# on with them. What is unsafe, and why it would not start, says
#   GODWIT_DATA_DIR=/var/lib/godwit godwit doctor --config /etc/godwit/godwit.yaml
# which sees the files in /run/credentials only while the node runs.

# The package creates this token, which grants full access. Root and the group godwit-admin can read it:
#   export GODWIT_SERVER=http://127.0.0.1:7480 GODWIT_API_TOKEN_FILE=/etc/godwit/token
api-token-file: /etc/godwit/token

slots: 32
memory-budget: 256M

# Where file:// sources and destinations may lie. The unit must be told as well
# (systemctl edit godwit):
#   [Service]
#   ReadWritePaths=/srv/files
#file-root: [/srv/files]

# Networks that transfers may reach although they are not public.
#egress-allow: [10.0.0.0/8]

# As one of several nodes: put what `godwit certs node` has made into
# /etc/godwit/keys, credentials of S3 into /etc/godwit/environment, remove
# api-token-file above, and say
#name: n1
#advertise: 10.0.0.1
#state-store: s3://state/godwit?endpoint=https://s3.example
#api-addr: 0.0.0.0:7480
#remote-addr: 0.0.0.0:7481
#gossip-addr: 0.0.0.0:7482
#tls-ca: /run/credentials/godwit.service/keys_ca.pem
#tls-cert: /run/credentials/godwit.service/keys_node.pem
#tls-key: /run/credentials/godwit.service/keys_node.key
#gossip-key-file: /run/credentials/godwit.service/keys_gossip.key
#secrets-key-file: /run/credentials/godwit.service/keys_secrets.key
#api-token-file: /run/credentials/godwit.service/keys_token
