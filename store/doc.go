// Package store keeps the replicated state. It applies the entries of the log to badger in order,
// and answers queries. The rules for commands are in risk.Step. The store provides the data for
// them, and stores their changes.
//
// Data, log position, digest and the ledger's tree change together, in one badger transaction for
// each group of entries. The root after an entry depends only on the entries, and not on how they
// are grouped, nor on restarts or images. A query for a version uses exactly this version, or
// returns an error. No result depends on a clock. The package uses no network, and does not
// interpret rules.
//
// Data on disk can be damaged. Then the store returns [ErrDamaged], and never an incomplete answer.
// It verifies the checksums of the tables when it opens a state, the position with a record of the
// last sync, and each transaction with the one before it. [Store.VerifyAll] verifies everything.
//
// Package consensus calls [Store.Apply], [Store.Sync], [Store.OpenImage] and [Staging.Install] on
// its own goroutines, and never Apply and Install at the same time. All other methods can be called
// from any goroutine, and [Store.AddChunk] also at the same time as Apply.
//
// # Transactions
//
// A transaction holds several whole commands, the applied index, the Raft configuration, the digest and the
// right edge of the tree. It is not synced to disk. After a crash, the state may lag behind the log, but
// never holds half a command, and Raft delivers the missing commands again.
//
// The state digest ([Lanes]) is a frozen format: SHA-256 over an LtHash of all replicated records, without
// indexes, bodies and leaves.
//
// # Images
//
// An image is a snapshot of the state, sent to another node. The receiver builds and verifies the state in a
// staging directory, and switches to it by renaming one file. It then fetches the older part of the ledger in
// chunks, newest first. Chunks have no bodies, because an old body could bring back erased data.
//
// # Damage
//
//   - Badger's iterators treat a damaged block as the end of the data. Code that must see every key therefore
//     compares the number of keys that it read with the number expected.
//   - Badger silently drops a damaged tail, so the state records how far it was synced.
//   - Damage can make badger return an older version of a record, so the index has a checksum over each
//     token's listings.
//   - Table checksums are verified at each start in two steps, so that a large state answers checks early
//     (sound.go). By default, the node verifies the whole state every hour.
//   - Badger reports a failed read of its manifest header as damage, so an error in only that read resets the
//     [Journal].
//   - tableaudit.go detects a lost table from badger's debug messages. These can change, so its tests must
//     pass before badger is upgraded.
//
// # Fast paths
//
//   - readahead.go reads a repeated import in order. TestReadingAheadDoesNotChangeTheResult compares it with
//     a search for each record.
//   - export.go exports in disk order. TestExportVisitsTheLinkedListings compares it with following the
//     links.
package store
