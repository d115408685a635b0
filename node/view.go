package node

import (
	"context"
	"errors"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/store"
)

// applyStoreChanges updates the view (the state that checks read) and other components after a store
// transaction. It runs on the goroutine that applies entries, after the commit and before receipts are
// sent. So by the time a caller gets a receipt, the view reflects the caller's command.
func (n *Node) applyStoreChanges(changes store.TransactionChanges) {
	if changes.ScopesChanged || changes.EpochsChanged || changes.Protocol != 0 {
		// Update the keys before the view; see Service.answer in package serving.
		n.refreshKeys()
	}
	if changes.PermitsChanged { // permits are also updated before the view
		if err := n.keys.Permits.Load(n.store); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	batch := serving.BatchOf(changes)
	if changes.RulesChanged {
		err := serving.FillRules(&batch, n.store, n.creds.Identity.Institution)
		if err := errors.Join(err, n.rules.brake.AdjustBaseline(&batch)); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	if changes.PolicyChanged {
		policy, err := n.store.Policy()
		if err != nil {
			n.log.Error("alarm", "error", err)
		}
		batch.Policy = policy
	}
	if changes.ProtectionsChanged {
		list, err := serving.Protections(n.store)
		if err != nil {
			n.log.Error("alarm", "error", err)
		}
		batch.Protected = list
	}
	if changes.Time < n.checker.Load().Time {
		n.replication.clockSetBack.Store(true) // the hub has set the ledger's time back, with a quorum of its keys
	}
	if changes.InstitutionsChanged { // load first, so that answers from the new view use the new status
		if err := errors.Join(n.institution.load(n.store), n.access.loadGuests()); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	if changes.NodesChanged { // first, so that no answer lacks the mark of a silent sibling
		if err := n.features.ownControls.FindSiblings(); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	n.checker.ApplyBatch(batch)
	n.rules.brake.Follow(&batch)
	n.features.lookback.HandleTransaction(&changes)
	n.features.inbox.HandleTransaction(&changes)
	n.features.links.HandleTransaction(&changes)
	if changes.RulesChanged {
		n.rules.off.logChanges()
	}
	if changes.RevocationsChanged {
		if err := n.access.loadRevoked(); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	if changes.NodesChanged {
		if err := errors.Join(n.access.loadRecords(), n.recovery.peerDirectory.save()); err != nil {
			n.log.Error("alarm", "error", err)
		}
		n.replication.signalNodesChanged()
	}
}

// isUnlisted reports whether a token definitely has no indexed listings at the given store version.
// It consults the in-memory filter, which contains every indexed token.
func (n *Node) isUnlisted(version uint64, k store.Key) bool {
	return n.checker.IsUnlisted(version, check.Key{Kind: k.Kind, Token: k.Token})
}

// listingChecksum returns the filter's checksum of a token's index entries at the given store version.
func (n *Node) listingChecksum(version uint64, k store.Key) (uint16, bool) {
	return n.checker.ListingChecksum(version, check.Key{Kind: k.Kind, Token: k.Token})
}

// refreshKeys loads the token keys. It stops the node if a key that the network still uses is
// missing, because payment checks could not find the listings hashed with that key. A node that is
// still catching up may continue, because the key may have been retired since. trackFreshness
// rechecks the keys later.
func (n *Node) refreshKeys() {
	if err := n.keys.Refresh(n.store); err != nil && n.checker.Age() <= n.cfg.Stale.MaxAge {
		n.stop(err)
	}
	if err := n.features.newKey.Follow(); err != nil {
		n.log.Error("alarm", "error", err)
	}
}

// reloadState reads the whole state. It runs at startup and after a snapshot is installed.
func (n *Node) reloadState() error {
	if err := n.resetView(); err != nil {
		return err
	}
	n.features.lookback.Resume(n.checker.Load().Head.Size)
	return nil
}

// resetView builds the view from the whole state.
func (n *Node) resetView() error {
	n.refreshKeys()
	if n.keys.Current() == nil { // no keys have ever been loaded
		return n.keys.Err()
	}
	view, err := serving.StateForInstitution(n.store, n.creds.Identity.Institution)
	if err != nil {
		return err
	}
	if err := errors.Join(n.rules.brake.AdjustBaseline(&view), n.keys.Permits.Load(n.store), n.access.load(), n.institution.load(n.store), n.recovery.peerDirectory.save()); err != nil {
		return err
	}
	if err := n.features.ownControls.FindSiblings(); err != nil {
		return err
	}
	if n.checker.Load().Head.Size == 0 {
		// The old view is empty, so there is no reason to wait for the filter.
		n.checker.Begin(serving.Source(n.store.Reader()), view)
	} else if err := n.checker.Reset(context.Background(), serving.Source(n.store.Reader()), view); err != nil {
		return err
	}
	n.rules.brake.Follow(&view)
	return nil
}
