package node

import (
	"fmt"
	"path/filepath"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/store"
)

// openStore opens the store. A release that is too old for the network's protocol ignores every
// command and leaves the store empty. After an upgrade, openStore detects this and replaces the
// store, so that the raft log is applied again from the beginning.
func (n *Node) openStore() (err error) {
	dir, options := filepath.Join(n.cfg.Data, "state"), store.Options{
		Network: n.network, Logger: n.log,
		OnCut: n.applyStoreChanges,                  // called after each transaction
		Lacks: n.isUnlisted, Sum: n.listingChecksum, // in-memory lookups that save disk reads
		OnRestore: n.reloadState, Room: n.disk.requireSpace}
	if n.store, err = store.Open(dir, options); err != nil || !n.store.IgnoredAllCommands() {
		return err
	}
	raftLog, err := consensus.InspectFirstAndLast(filepath.Join(n.cfg.Data, "raft"))
	if err != nil {
		return err
	}
	if raftLog.First != 1 {
		n.recovery.setWaitReason(fmt.Errorf("this node was first started with a program older than the network's protocol. That program ignored all log entries, and the oldest entries have since been deleted. Stop this node, delete only the directories state and raft in %s, and start it again. The other nodes then restore its data", n.cfg.Data))
		return nil
	}
	n.log.Warn("an older version of this program could not apply any commands, so this node is replaying its log from the start", "entries", raftLog.Last)
	emptyStore := n.store
	n.store = nil
	if err := emptyStore.CloseAndDiscardEmpty(); err != nil {
		return err
	}
	n.store, err = store.Open(dir, options)
	return err
}
