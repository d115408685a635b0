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
package store
