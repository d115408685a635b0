// Package velocity persists a node's payment counters ([check.VelocityCounters]). A crash loses at most
// the last minute of counts, which package fills takes from the stored decisions.
//
// Counters are kept per subject, such as a payer or payee. A payment check never waits for the
// disk: it only marks its subjects as changed. The changed subjects are written out at least every
// 30 seconds. A record holds one payment of a subject, the buckets of a busy subject, or a habit.
// The files also list the ids of recent payments, to avoid counting a payment again if it is checked
// twice.
//
// A memory-mapped file would be simpler, but has three drawbacks. A busy node would rewrite nearly
// all pages every 30 seconds, a crash could leave a subject half written, and a full disk would
// kill the process.
//
// Each process starts a new append-only file. Along with the changes, each save also writes some of
// the unchanged subjects. Once the newest file contains all subjects, the older files are removed.
// The files therefore take a few times the size of one full copy, and an idle node writes nothing.
// A new file is started at least once a month, so that subjects which expired from memory
// ([check.IdleMillis]) also disappear from disk. While the node's clock may be wrong, the older files
// are kept. A file that could not be read is kept for at least 30 days after its last write.
//
// A subject is identified by 8 bytes of its token, a keyed hash of its identifier. The identifier
// cannot be recovered without the network's key. Tokens are stable across restarts, but change when
// the key is rotated. The first check that carries both the old and the new token copies the
// counters to the new token.
//
// At startup, the node answers checks while the files are still loading, newest records first.
// Until loading completes, the node is not ready, an answer that depends on a limit is stale, and any
// other answer that depends on a counter warns that the counts may be too low.
// Data is skipped, with a single log message, if it is damaged, comes from another node or a
// newer release, or is dated in the future. All counts are timestamped, so restoring an old backup
// cannot add payments to a rule's current window.
//
// # Files
//
// A file NUMBER.velocity consists of blocks aligned to 4,096 bytes, so that reading can resume
// after a damaged block. All numbers are little-endian, and all checksums are CRC-32C. A block has
// these fields, with sizes in bytes:
//
//	8  "rnveloc" and the format version, 1
//	8  hash of the node and its network
//	4  file number
//	4  offset of the block, in units of 4,096 bytes
//	8  write time, in Unix milliseconds
//	4  length of the data
//	4  1 if the data holds payments, 0 if it holds subjects or usual amounts
//	4  checksum of the data
//	4  checksum of the preceding 44 bytes
//	   the data, in a format defined by package check
package velocity
