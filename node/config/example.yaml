# The configuration of a node. Commented-out keys show their default or an example.
# File paths are relative to the directory of this file.

# The name of the node, such as n1. It appears in logs and in cluster status.
name: n1

# The id of the node, 32 hex digits, as registered in the ledger.
id: 00112233445566778899aabbccddeeff

# The id of the network, 64 hex digits. It is the hash of the command that founded the
# network. The node refuses a data directory that belongs to another network.
network: 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff

# Directory of the node's state, the ledger and the Raft log. No other program is allowed
# to write to it.
#data: data

# Directory in which the node records the size of its data. The node uses this record to
# detect an old or copied data directory. The anchor directory must therefore be outside
# data, and must never be backed up together with it.
#anchor: anchor

# File containing the keys that hash identifiers into tokens. It must have mode 0600. Each
# line is "EPOCH HEX": the number of a key, then the key. The hub provides the keys.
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
# NAME=ID, with its reporting id, so that the node applies the guest's stage and purposes.
# If an entry is only a name, the node warns at its start. The node always serves its own
# institution and the hub.
#serves: [member-2=ca40a5cb8b7bd40dee438eeed498a5c9, member-3]

# The reporting id, 32 hex digits, of the institution that runs this node. The node uses
# it to find out whether the institution is live, that is, fully admitted. Until the
# institution is live, answers contain "unenforced": true. The command line shows this as
# "enforced": false. If the id is missing, the node raises an alarm. The node does not
# send the id to anybody.
#reporter: ffeeddccbbaa99887766554433221100

# The names in the certificates that may change exceptions and own rules, as given to
# risknet ca issue --name. Set it on each of your nodes. Without it, every member, hub or
# operator certificate of your institution may change exceptions.
#editors: []

# The names in the certificates of your institution that may read all its decisions and
# outcomes from this node, such as that of [risknet-export](../integrate/warehouse.md).
# Without it, the feed is off.
#feed_readers: []

# Turns gRPC reflection on. Leave it off in production.
#development: false

# Unix socket through which a test network disconnects this node. Leave it empty in
# production.
#fault_control: fault.sock

# The addresses at which the node listens, as host:port. All except listen.probe use
# mutual TLS.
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

# PEM files. The node reads them again when they change.
tls:
  # Certificates of the network's CA.
  ca: ca.pem
  # This node's certificate.
  certificate: tls.pem
  # The private key of the certificate.
  key: tls.key
  # Certificates and revocation lists of the institution's own CAs, if it issues
  # certificates to its programs itself. A program with a certificate from one of these
  # CAs may use this node on behalf of the institution. The program's role is operator if
  # the organizational unit (OU) is operator, and member otherwise. Other nodes do not
  # accept these certificates. Leave this empty if the hub issues all certificates.
  #programs: 

# How a node answers after it has lost contact with the leader.
stale:
  # How often the node asks the leader which entries are committed. In an idle network,
  # this is roughly the maximum age of the node's data.
  #ask_every: 250ms
  # Age at which the node's data becomes stale. The node then reports that it is not
  # ready, and its advice is stale.advice or stricter. The value must be at least four
  # times stale.ask_every.
  #max_age: 30s
  # The mildest advice that a stale node returns: observe, step_up, limit,
  # delay_settlement, hold_funds or deny.
  #advice: step_up

# The disk that holds the data directory.
disk:
  # Bytes that must stay free. With less free space, the node accepts no new commands, but
  # still answers checks. A full disk would end the process in the middle of a write. With
  # less than twice as much, newly recorded checks replace the oldest.
  #reserve: 1073741824
  # How often the node reads its whole state, to find a damaged listing before a check
  # needs it.
  #verify_every: 1h

# Backups that the node makes by itself.
backup:
  # Folder for the backups of this node, best on another disk. The node saves its own data
  # every hour and the shared state once a day, and keeps them for seven days. If empty,
  # it makes no backups.
  #dir: 

# A record of the institution's past checks. If a listing changes later, the institution
# gets an alert about the affected payments. Setting either value to 0 turns the journal
# off.
journal:
  # How long a check and an alert are kept.
  #keep: 720h
  # Approximate disk space for the journal, in bytes. It is added to decisions.bytes. If
  # the sum is exceeded, the oldest checks are deleted early.
  #bytes: 2147483648

# Lists that the institution imports. All nodes of the institution need the same settings.
imports:
  # Applies when a script runs risknet list import, and unusually many subjects of the
  # list were paid recently. With true, the import fails and sends nothing. With false, it
  # continues, and the inbox gets an entry.
  #stop: false

# Timing and log of Raft. The defaults suit nodes within one country. 0 means the default.
raft:
  # How long a follower waits for a message from the leader before it starts an election.
  # If the leader fails, commands are delayed by about twice this value.
  #heartbeat: 600ms
  # How long a candidate without a majority waits before it tries again. The time that the
  # voters need to store their votes does not count. At least raft.heartbeat, which it
  # follows if that is longer than the default.
  #election: 600ms
  # How long a leader may go without hearing from a majority before it steps down. At most
  # raft.heartbeat. With 0, it is equal to raft.heartbeat.
  #lease: 0s
  # How often an idle leader resends its commit index to the followers, in case a message
  # was lost. The actual interval can be up to twice as long. Shorter values cost CPU time
  # on every node.
  #commit_timeout: 50ms
  # Number of log entries kept for lagging nodes. A node that falls further behind gets a
  # snapshot of the whole state.
  #trailing_logs: 8192
  # Bytes of log that a leader keeps while no node is behind. Other nodes keep up to four
  # times as much. The log is removed in files of 64 MiB.
  #trailing_bytes: 134217728
  # Number of new entries after which the log is truncated.
  #snapshot_threshold: 8192
  # How often the node checks whether the log must be truncated.
  #snapshot_interval: 2m

# Limits for callers.
limits:
  # Maximum number of simultaneous calls on one connection.
  #streams: 256
  # Maximum number of open connections on each listener.
  #connections: 4096
  # Maximum number of open connections with one certificate, on all listeners together.
  #connections_each: 512
  # Maximum size of a request in bytes.
  #message: 4194304
  # How long the node waits for the result of a submitted command.
  #submit_wait: 10s
  # How long a check with min_size may wait for the node's ledger to reach that size.
  #size_wait: 2s
  # How long a check may be queued under load. A check that would wait longer is refused
  # at once (RESOURCE_EXHAUSTED), so that the other checks are answered in time.
  #check_wait: 10ms

# The node's log, which goes to standard error.
log:
  # The lowest level that is logged: debug, info, warn or error.
  #level: info
  # Format of the lines: text or json.
  #format: text

# Velocity counters (指标). The node remembers the payments that it has checked, so that
# a rule can count, for example, a payer's payments in the last hour.
dynamics:
  # Memory for counts, in bytes. It is taken as payments arrive. A payment needs up to 44
  # bytes for each counted subject, and a busy subject 8 KiB in all. 0 means a sixteenth
  # of the node's memory, unless dynamics.subjects is changed.
  #bytes: 0
  # With 0, nothing is counted, and rules see all payment counts as zero. If
  # dynamics.bytes is 0, any other change gives the counts 1,600 bytes of memory for each
  # subject.
  #subjects: 32768
  # Number of payments that the node remembers, so that a payment counts only once if it
  # is checked again within a day. A payment needs one entry for each counted subject, and
  # an entry takes 17 bytes. For an eighth as many payments, the node also remembers
  # payer, amounts and approval. With 0, the table starts at 32 times dynamics.subjects,
  # and grows as needed to one entry for each 45 bytes of dynamics.bytes.
  #payments: 0
  # Number of habits that the node remembers for half a year, in addition to
  # dynamics.subjects. A habit holds the usual amounts of one identifier in one currency,
  # and needs 44 bytes. With 0, the node picks the number itself. It takes an eighth of
  # its memory, subtracts what the counts and dynamics.payments may need, and uses the
  # rest. If you set dynamics.bytes, habits get at least a quarter of that eighth.
  #habits: 0
  # Saves subjects and payments in data, so that a restart loses at most one minute of
  # history. The files take up to a few times the memory in use. With false, all counts
  # start at 0 after each start.
  #persist: true

# Settings for listen.redis, the listener for programs that query a Redis set.
redis:
  # Turns TLS off, so that every program on this machine can find out whether an
  # identifier is listed. The address must then be a loopback address.
  #plain: false

# Custom values that your institution uses in payments, in addition to the documented
# values and ISO codes. You need not list values that appear in the active rules.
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

# The answers that the node stores for its own institution and for those listed in the
# serves setting. Stored answers have tokens instead of identifiers. If decisions.keep or
# decisions.bytes is 0, the node stores none. A check is recorded once for these settings
# and for journal. The record stays as long as one of the two wants it, in the sum of
# their bytes. So with 0 here, earlier answers are deleted after journal.keep.
decisions:
  # How long an answer is kept, 1h to 87600h. A chargeback can arrive four months after
  # the payment.
  #keep: 4320h
  # How long allow answers are kept. Most answers are allow. 0 means as long as
  # decisions.keep.
  #keep_allowed: 0s
  # Approximate disk space for the answers, in bytes, at least 64 MiB. If it is exceeded,
  # the oldest answers are deleted early. allow answers never displace other answers. See
  # [Earlier answers](../desk/decisions.md#how-long-answers-are-kept) for how many bytes
  # you need.
  #bytes: 4294967296
  # Rate limit for storing answers whose advice is allow, in answers per second. 1000000
  # means no limit, and 0 stores none. Look-ups report the number of skipped answers.
  # These checks still get look-back alerts.
  #allowed: 1000000

# The response code (ISO 8583, data element 39) that an answer carries for each advice. A
# code is two digits or capital letters. A payment host that reads only this code can
# neither verify a payer nor hold money back. So by default, all advice except allow and
# observe stops the payment. If your host also reads the advice, you can set every code
# except deny to 00.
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
