package lookback

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// The institution's private lists and exceptions raise alerts too. A note has the strictest of these blocks as the
// listing [store.OwnBlock]. Its expiry is zero if the check itself found the block. Such a payment gets no alert
// when the block ends, because a blocked attacker can cause millions of checks.

// followOwnBlocks adds the tokens whose blocks have changed to the backlog. Its first call adds all blocked tokens,
// because the node may have stopped before it searched for them.
func (k *Keeper) followOwnBlocks() {
	view := k.checker.Load()
	var changes []store.TokenChange
	for key := range view.ChangedOwnBlocks(k.blocksView, k.Now().UnixMilli()) {
		if changes = append(changes, store.TokenChange{Key: store.Key(key)}); len(changes) > maxBacklog {
			break
		}
	}
	k.blocksView = view
	if len(changes) > 0 {
		k.copies.blocksChangedAt.Store(k.Now().UnixMilli())
		k.backlog.add(0, len(changes) > maxBacklog, changes)
	}
}

// cutOwnBlock separates the own block, or zero, from the listings.
func cutOwnBlock(told []store.NotifiedListing) (listings []store.NotifiedListing, block store.NotifiedListing) {
	i := slices.IndexFunc(told, func(l store.NotifiedListing) bool { return l.Listing == store.OwnBlock })
	if i < 0 {
		return told, block
	}
	return slices.Concat(told[:i], told[i+1:]), told[i]
}

// findOwnBlock returns the block that the note must have after the current verdict, or zero.
func (e *noteExaminer) findOwnBlock(note *store.PaymentNote) (block store.NotifiedListing) {
	for i := range e.verdict.Reasons {
		r := &e.verdict.Reasons[i]
		if r.Rule == risk.ReasonOverride && r.Advice > max(block.Advice, risk.Observe) && e.hasOwnBlock(r.Subject) {
			block = store.NotifiedListing{Listing: store.OwnBlock, Subject: uint8(r.Subject), Advice: r.Advice, Expires: r.Expires}
		}
	}
	switch told := e.toldBlock; {
	case told.Expires == 0 && block.Advice <= max(told.Advice, note.Advice): // the check has said as much
		return told
	case block.Advice == 0 && !e.canTellEndOf(told):
		return told
	}
	return block
}

// hasOwnBlock is false for the advice of an import with --here, whose listing raises the alert.
func (e *noteExaminer) hasOwnBlock(subject int) bool {
	view, now := e.keeper.checker.Load(), e.keeper.Now().UnixMilli()
	return slices.ContainsFunc(e.query.Subjects[subject].Asked, func(lookup risk.TokenLookup) bool {
		return view.HasOwnBlock(check.Key{Kind: lookup.Kind, Token: lookup.Token}, now)
	})
}

func (e *noteExaminer) ownBlockSince(subject int) (since int64) {
	view, now := e.keeper.checker.Load(), e.keeper.Now().UnixMilli()
	for _, lookup := range e.query.Subjects[subject].Asked {
		since = max(since, view.OwnBlockSince(check.Key{Kind: lookup.Kind, Token: lookup.Token}, now))
	}
	return since
}

// canTellEndOf is false if the node may have lost a block, or if the block may have moved to a newer token key.
func (e *noteExaminer) canTellEndOf(block store.NotifiedListing) bool {
	_, newest, err := e.keeper.openEpochs()
	isNewest := func(lookup risk.TokenLookup) bool { return lookup.Epoch == newest }
	return err == nil && !e.verdict.Stale && slices.ContainsFunc(e.query.Subjects[block.Subject].Asked, isNewest)
}

// compareOwnBlocks returns an alert if the block is new or stricter, or was removed before its expiry.
func (e *noteExaminer) compareOwnBlocks(note *store.PaymentNote, now int64) []store.Alert {
	block, told, change := e.block, e.toldBlock, store.Listed
	switch {
	case block.Advice == 0 && now < told.Expires:
		block, change = told, store.Lifted
		block.Advice = risk.Allow
	case block.Advice <= told.Advice:
		return nil
	case told.Expires != 0:
		change = store.Escalated
	}
	alert := e.newAlert(note, change, &block, now)
	alert.ChangedAt = e.ownBlockSince(int(block.Subject))
	if change == store.Listed && e.keeper.wasRaisedElsewhere(note, alert.ChangedAt) {
		return nil
	}
	if lookups := e.query.Subjects[block.Subject].Asked; len(lookups) > 0 {
		alert.Epoch, alert.Token = lookups[0].Epoch, lookups[0].Token
	}
	if change == store.Lifted {
		alert.Cause = store.Withdrawn
	}
	return []store.Alert{alert}
}
