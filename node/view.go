package node

import (
	"context"
	"errors"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/store"
)

// SourceOf returns a store in the form in which package check reads it.
func SourceOf(r *store.Reader) check.Source { return serving.Source(r) }

// applyStoreChanges brings the view and other parts of the node up to date after a transaction of the store. It runs
// on the goroutine that applies entries, after the commit and before the receipts. So when a caller gets
// a receipt, the view has its command.
func (n *Node) applyStoreChanges(cut store.TransactionChanges) {
	if cut.ScopesChanged || cut.EpochsChanged {
		// Before the view: see Service.answer in package serving.
		n.refreshKeys()
	}
	if cut.PermitsChanged { // before the view, as above
		if err := n.keys.Permits.Load(n.store); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	batch := serving.BatchOf(cut)
	if cut.RulesChanged {
		err := serving.FillRules(&batch, n.store, n.creds.Identity.Institution)
		if err := errors.Join(err, n.rules.brake.AdjustBaseline(&batch)); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	if cut.PolicyChanged {
		policy, err := n.store.Policy()
		if err != nil {
			n.log.Error("alarm", "error", err)
		}
		batch.Policy = policy
	}
	if cut.ProtectionsChanged {
		list, err := serving.Protections(n.store)
		if err != nil {
			n.log.Error("alarm", "error", err)
		}
		batch.Protected = list
	}
	if cut.Time < n.checker.Load().Time {
		n.replication.clockSetBack.Store(true) // by a quorum of hub keys
	}
	if cut.InstitutionsChanged { // before the view, so that no answer of that size knows less
		if err := n.institution.load(n.store); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	n.checker.ApplyBatch(batch)
	n.rules.brake.Follow(&batch)
	n.features.lookback.HandleTransaction(&cut)
	n.features.inbox.HandleTransaction(&cut)
	n.features.links.HandleTransaction(&cut)
	if cut.RulesChanged {
		n.rules.off.logChanges()
	}
	if cut.RevocationsChanged {
		if err := n.access.loadRevoked(); err != nil {
			n.log.Error("alarm", "error", err)
		}
	}
	if cut.NodesChanged {
		if err := errors.Join(n.access.loadRecords(), n.recovery.known.save()); err != nil {
			n.log.Error("alarm", "error", err)
		}
		n.replication.signalNodesChanged()
	}
}

// lacks reports whether a token had no linked listing at a version. The filter has every linked token, so
// a token that is not in it has none.
func (n *Node) lacks(version uint64, k store.Key) bool {
	return n.checker.IsUnlisted(version, check.Key{Kind: k.Kind, Token: k.Token})
}

// sum returns the filter's sum over a token's links at a version.
func (n *Node) sum(version uint64, k store.Key) (uint16, bool) {
	return n.checker.ListingChecksum(version, check.Key{Kind: k.Kind, Token: k.Token})
}

// BatchOf converts the changes of a transaction for package check, without rules and policy.
func BatchOf(cut store.TransactionChanges) check.Batch { return serving.BatchOf(cut) }

// refreshKeys loads the token keys. It stops the node if the key of an open epoch is missing, because
// checks would miss the listings of this epoch. A node that is still catching up may continue without the
// key, because the epoch may have been closed since. trackFreshness decides about it later.
func (n *Node) refreshKeys() {
	if err := n.keys.Refresh(n.store); err != nil && n.checker.Age() <= n.cfg.Stale.MaxAge {
		n.stop(err)
	}
}

// reloadState reads the whole state, at the start and after a snapshot has replaced it.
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
	if n.keys.Current() == nil { // it has never had any
		return n.keys.Err()
	}
	view, err := serving.StateForInstitution(n.store, n.creds.Identity.Institution)
	if err != nil {
		return err
	}
	if err := errors.Join(n.rules.brake.AdjustBaseline(&view), n.keys.Permits.Load(n.store), n.access.load(), n.institution.load(n.store), n.recovery.known.save()); err != nil {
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
