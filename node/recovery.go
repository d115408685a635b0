package node

import (
	"errors"
	"sync/atomic"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// recovery decides whether a node may use its data, and what to do if it may not. Its methods are
// spread over these files:
//
//   - datacheck.go verifies that the data directory belongs to this node and is up to date.
//   - evidence.go asks peers for evidence that this node lost data, and if so rebuilds the node.
//   - damagedstate.go replaces a damaged state with one derived from the log.
//   - anchor.go saves the node's last position outside the data directory.
//   - founding.go decides whether a node without data creates a new network.
//   - supervise.go restarts or stops the node after a failure.
//   - recordedaddress.go verifies that peers can reach this node.
//   - ahead.go verifies that the network has all of this node's commands.
type recovery struct {
	*base
	disk  *disk
	store *store.Store // nil until the store is open

	self          incarnation // identifies this node and its data since the last rebuild
	anchor        *anchor     // empty if its file is missing or damaged
	peerDirectory *knownPeers
	founding      founding

	// onEarlierServer is called if a peer addresses this node as an earlier incarnation. It may be nil.
	onEarlierServer func(server string)

	damage              chan struct{} // signaled when a payment check suspects corruption
	isHandlingDamage    atomic.Bool   // watchDamage is verifying a suspicion, or has found damage
	initialSyncState    initialSync
	misdirectedConns    misdirectedConns      // connections that were meant for another server id
	wrongAddress        atomic.Pointer[error] // alarm: peers have a wrong address for this node
	aheadOfNetworkAlarm atomic.Pointer[error] // alarm: the network lacks commands; see ahead.go
	otherLeader         atomic.Pointer[error] // alarm: peers follow a different leader; see otherleader.go
	cloneAlarm          atomic.Pointer[error] // alarm: two processes run as this node; see clones.go
}

// newRecovery must be called before the store is opened, because openIncarnation may move the store's
// directory.
func newRecovery(b *base, disk *disk, founding []*risk.Signed) *recovery {
	r := &recovery{base: b, disk: disk, damage: make(chan struct{}, 1),
		self:          incarnation{Network: b.network, Node: b.id, Number: 1},
		peerDirectory: newKnownPeers(&b.cfg, b.id, founding)}
	r.anchor = emptyAnchor(b.cfg.Anchor, r.self)
	r.founding.commands = founding
	return r
}

// useState completes the initialization once the store is open.
func (r *recovery) useState(s *store.Store) error {
	r.store, r.peerDirectory.store = s, s
	network, err := s.Network()
	return errors.Join(err, r.initialSyncState.load(r.cfg.Anchor, network == nil), r.loadAheadAlarm())
}
