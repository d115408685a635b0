// Package ledger computes the hashes and proofs of the ledger, which is a Merkle tree with the
// hashes of RFC 6962, section 2.1. The leaves are bytes without a meaning here.
//
// It defines five formats: the right [Edge] of a tree, to which leaves can be added without reading
// the tree; proofs of inclusion and consistency; tiles and entry bundles (c2sp.org/tlog-tiles);
// checkpoints (c2sp.org/tlog-checkpoint) as signed notes (c2sp.org/signed-note); and the [Anchor],
// which records the last head that a node has signed.
//
// Each value has exactly one encoding, and decoders refuse all others. Equal leaves give equal
// bytes on every machine. The package opens no files, reads no clock, and uses neither random
// numbers nor goroutines. It reads stored hashes through a [HashReader] of the caller.
//
// Only one goroutine may use an Edge at a time. All other values and functions can be used from any
// goroutine.
package ledger
