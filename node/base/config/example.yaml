# The configuration of a node. Commented-out keys show their default or an example.
# File paths are relative to the directory of this file.

# The node's name, such as n1. It appears in logs and in cluster status.
name: n1

# The node's id, 32 hex digits, as registered in the ledger.
id: 00112233445566778899aabbccddeeff

# The network's id, 64 hex digits. It is the hash of the command that created the network.
# The node rejects a data directory that belongs to another network.
network: 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff

# Directory for the node's state, the ledger and the Raft log. No other program may write
# to it.
#data: data

# Directory in which the node records the size of its data. The node uses this record to
# detect an old or copied data directory. The anchor directory must therefore be outside
# data, and must never be backed up together with it.
#anchor: anchor

# File containing the keys that hash identifiers into tokens. It must have mode 0600. Each
# line is "EPOCH HEX": the key's number, then the key. The hub provides the keys.
token_keys: token.keys

# File containing the Ed25519 key (PEM, PKCS#8) that signs the node's checkpoints. A
# checkpoint is the size and hash of the ledger.
log_key: log.key

# File of signed commands that create a new network. Only the first node needs it. The
# node waits until all nodes listed in the commands have confirmed that they have no data.
# Then it applies the commands, writes FILE.done next to the file, and ignores the file
# from then on.
#founding: founding.bin

# Other institutions (guests) whose programs may use this node as their own. Write each as
# NAME=ID, where ID is its reporter id, so that the node applies the guest's stage and
# purposes. Without a valid id, the node refuses that guest and raises an alarm. The node
# always serves its own institution and the hub.
#serves: [member-2=ca40a5cb8b7bd40dee438eeed498a5c9]

# The reporter id (32 hex digits) of the institution that runs this node. The node uses it
# to determine whether the institution is live, that is, fully onboarded. Until the
# institution is live, responses contain "unenforced": true. The command line shows this
# as "enforced": false. If the id is missing, the node raises an alarm. The node never
# sends the id to anyone.
#reporter: ffeeddccbbaa99887766554433221100

# Names of the certificates that may change exceptions, own lists, own rules and the
# brake, and decide on holds, escrows and tasks, as passed to risknet ca issue --name. Set
# it on each of your nodes. It replaces the [default editors](../desk/exceptions.md):
# profile, desk, your institution's name and the hub's signers.
#editors: []

# Names of your institution's certificates that may respond to holds, and record an
# escrow's orders and payments, as a [settlement system](../integrate/settlement.md).
# Editors may do so too. Set it on each of your nodes.
#settlement_systems: [settlement]

# Names of your institution's certificates that may read all its decisions and outcomes
# from this node, such as the certificate for [risknet-export](../integrate/warehouse.md).
# Like editors, they may also make backups and search decisions. If it is empty, the feed
# is disabled.
#feed_readers: []

# Enables gRPC reflection. Leave it off in production.
#development: false

# Unix socket that a test network uses to disconnect this node. Leave it empty in
# production.
#fault_control: fault.sock

# The addresses that the node listens on, as host:port. All except listen.probe use mutual
# TLS.
listen:
  # Address for Raft replication. Only other nodes connect to it.
  raft: n1.example:7001
  # Address of the gRPC API, for programs and the command line.
  api: n1.example:7002
  # Address for HTTP: the API as JSON, health probes, metrics and the ledger.
  http: n1.example:7003
  # Address for Redis clients (RESP). If it is empty, the port is not opened.
  #redis: 127.0.0.1:7004
  # Address that serves only /livez and /readyz, over HTTP without a certificate. If it is
  # empty, the port is not opened.
  #probe: 127.0.0.1:7005

# PEM files. The node reloads them when they change.
tls:
  # Certificates of the network's CA.
  ca: ca.pem
  # This node's certificate.
  certificate: tls.pem
  # The certificate's private key.
  key: tls.key
  # Certificates and revocation lists of the institution's own CAs, if it issues
  # certificates to its programs itself. A program with a certificate from one of these
  # CAs may use this node on behalf of the institution. The program's role is operator if
  # the organizational unit (OU) is operator, and member otherwise. Other nodes do not
  # accept these certificates. Leave this empty if the hub issues all certificates.
  #programs: 

# How a node responds to checks after it loses contact with the leader.
stale:
  # How often the node asks the leader which entries are committed. In an idle network,
  # this is roughly the maximum age of the node's data.
  #ask_every: 250ms
  # Age at which the node's data becomes stale. The node then raises an alarm, and its
  # advice is stale.advice or stricter. If you leave this key out, a node that is merely
  # cut off from the leader raises the alarm, but decides normally for 24 hours. Setting
  # it, even to 30s, limits that period too. The value must be at least four times
  # stale.ask_every.
  #max_age: 30s
  # The mildest advice that a stale node returns: observe, step_up, limit,
  # delay_settlement, hold_funds or deny.
  #advice: step_up

# The disk that holds the data directory.
disk:
  # Minimum free disk space, in bytes. Below this value, the node stops accepting
  # commands, because a full disk would terminate the process in the middle of a write. It
  # still serves checks. Below twice this value, newly recorded checks replace the oldest.
  #reserve: 1073741824
  # How often the node scans its entire state, to detect a damaged listing before a check
  # needs it.
  #verify_every: 1h

# Automatic backups.
backup:
  # Directory for this node's backups, preferably on a separate disk. The node backs up
  # its own data hourly and the shared state daily, and keeps the backups for seven days.
  # A network's only voter also backs up its changed state hourly. If it is empty,
  # automatic backups are disabled.
  #dir: 

# A record of the institution's past checks. If a listing changes later, the institution
# gets an alert about the affected payments. Setting either value to 0 turns the journal
# off.
journal:
  # How long checks and alerts are kept.
  #keep: 720h
  # Approximate disk space for the journal, in bytes. It is added to decisions.bytes. If
  # the combined limit is exceeded, the oldest checks are deleted early.
  #bytes: 2147483648

# Lists that the institution imports. Use the same settings on all of the institution's
# nodes.
imports:
  # Has no effect. An import of a list with unusually many recently paid subjects always
  # stops until it is confirmed.
  #stop: false

# Raft timeouts and log retention. The defaults are suitable for nodes within one country.
# 0 means the default.
raft:
  # How long a follower waits for a message from the leader before it starts an election.
  # If the leader fails, commands are delayed by about twice this value.
  #heartbeat: 600ms
  # How long a candidate without a quorum waits before it retries, excluding the time that
  # voters need to store their votes. Must be at least raft.heartbeat. If raft.heartbeat
  # is longer than this setting's default, it becomes the default.
  #election: 600ms
  # How long a leader can be out of contact with a quorum before it steps down. Must not
  # exceed raft.heartbeat. 0 means the same as raft.heartbeat.
  #lease: 0s
  # How often an idle leader resends its commit index to the followers, in case a message
  # was lost. The actual interval can be up to twice as long. Shorter values cost CPU time
  # on every node.
  #commit_timeout: 50ms
  # Number of log entries kept for lagging nodes. A node that falls further behind gets a
  # snapshot of the whole state.
  #trailing_logs: 8192
  # Amount of log, in bytes, that a leader keeps while no node is lagging. Other nodes
  # keep up to four times as much. The log is deleted one 64 MiB file at a time.
  #trailing_bytes: 134217728
  # Number of new entries after which the log is truncated.
  #snapshot_threshold: 8192
  # How often the node checks whether the log must be truncated.
  #snapshot_interval: 2m

# Limits for callers.
limits:
  # Maximum number of concurrent calls per connection.
  #streams: 256
  # Maximum number of open connections per listener.
  #connections: 4096
  # Maximum number of open connections per certificate, across all listeners.
  #connections_each: 512
  # Maximum size of a request in bytes.
  #message: 4194304
  # How long the node waits for the result of a submitted command.
  #submit_wait: 10s
  # How long a check with min_size may wait for the node's ledger to reach that size.
  #size_wait: 2s
  # How long a check may be queued under load. A check that would wait longer is rejected
  # immediately (RESOURCE_EXHAUSTED), so that the other checks are served in time.
  #check_wait: 10ms

# The node's log, which goes to standard error.
log:
  # The lowest level that is logged: debug, info, warn or error.
  #level: info
  # The log format: text or json.
  #format: text

# Velocity counters (指标). The node tracks the payments that it has checked, so that a
# rule can count, for example, a payer's payments in the last hour.
dynamics:
  # Limits the memory for velocity counters, which take up to twice this many bytes as
  # payments arrive, besides habits and the deduplication table. With 0, all of these may
  # grow to half of the memory beyond 1 GiB, unless you change dynamics.subjects.
  #bytes: 0
  # 0 disables counting, so rules see all payment counts as zero. Any other non-default
  # value sizes the counters' memory at 1,600 bytes per subject, provided that
  # dynamics.bytes is 0.
  #subjects: 32768
  # Number of payments in the deduplication table, which ensures that a payment counts
  # only once if it is checked again within a day. A payment uses 100 bytes. 0 means one
  # for every 60 bytes of dynamics.bytes, or by default a thirty-second of the node's
  # memory.
  #payments: 0
  # Number of habits (spending profiles) that never give way to other counters, in
  # addition to dynamics.subjects. A habit holds the usual amounts of one identifier in
  # one currency, and uses 56 bytes. 0 means a thirty-second of the node's memory. Habits
  # also use what the other counters leave free.
  #habits: 0
  # Saves the counters in data, with a log of the last two days' payments. If false, they
  # are copied from your other nodes, or filled from the stored decisions, after every
  # restart.
  #persist: true

# Settings for listen.redis, the listener for programs that query a Redis set.
redis:
  # Disables TLS, so that any program on this machine can check whether an identifier is
  # listed. The address must then be a loopback address.
  #plain: false

# Custom values that your institution uses in payments, in addition to the documented
# values and ISO codes. You do not need to list values that appear in the active rules.
words:
  # Custom payment channels. Case is ignored.
  #channel: []
  # Custom values of payment.scene, the business scenario of a payment, such as domestic
  # or inbound. Case is ignored.
  #scene: []
  # Currency codes that are not in ISO 4217, such as for loyalty points. Each is three
  # capital letters.
  #currency: []
  # Country codes that are not in ISO 3166. Each is two capital letters.
  #country: []

# The decisions that the node stores for its own institution and for those listed in the
# serves setting. Stored decisions contain tokens instead of identifiers. If
# decisions.keep or decisions.bytes is 0, the node stores none. Decisions and the journal
# share one record per check. It is kept for the longer of their retention periods, within
# their combined disk space. If you set 0 here, existing decisions are therefore deleted
# after journal.keep.
decisions:
  # How long a decision is kept, from 1h to 87600h. A chargeback can arrive four months
  # after the payment.
  #keep: 4320h
  # How long allow decisions are kept. Most decisions are allow. 0 means the same as
  # decisions.keep.
  #keep_allowed: 0s
  # Approximate disk space for decisions, in bytes; at least 64 MiB. If you leave this key
  # out, the node uses more as long as a quarter of the disk stays free. Setting it, even
  # to the default, makes it a limit. If the space is used up, the oldest decisions are
  # deleted early. allow decisions never displace other decisions. To size it, see
  # [decision retention](../desk/decisions.md#how-long-answers-are-kept).
  #bytes: 4294967296
  # Maximum number of allow decisions stored per second. 1000000 means no limit, and 0
  # stores none. Searches report the number of skipped decisions. Skipped checks still get
  # look-back alerts.
  #allowed: 1000000

# The response code (ISO 8583, data element 39) that a response contains for each advice.
# A code is two characters, each a digit or an uppercase letter. A payment host that reads
# only this code can neither verify a payer nor withhold funds. By default, all advice
# except allow and observe therefore stops the payment. If your host also reads the
# advice, you can set every code except deny to 00.
response_codes:
  # Approved.
  #allow: 00
  # Approved.
  #observe: 00
  # Refer to the card issuer. For cards, a code that asks for strong authentication may be
  # better, such as 1A (Visa) or 65 (Mastercard).
  #step_up: 01
  # Exceeds the amount limit.
  #limit: 61
  # Refer to the card issuer, special conditions.
  #delay_settlement: 02
  # Suspected fraud.
  #hold_funds: 59
  # Suspected fraud.
  #deny: 59
