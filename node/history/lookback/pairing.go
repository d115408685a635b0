package lookback

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

const (
	// maxPairedTokens is the size from which a pairing empties its cache, at about 10 MB.
	maxPairedTokens = 1 << 16
	// retryWindow is how long the journal treats checks with one identity as one payment.
	retryWindow = 24 * time.Hour
)

// pairing finds the newer tokens of the payments in a review, and their retries after a key rotation.
type pairing struct {
	keeper     *Keeper
	pairs      checklog.Pairs
	isSearched map[risk.TokenLookup]bool // includes tokens without a pair
	// retries maps a payment's identity to its checks under the next key. Those have another identity, because
	// the payee's newest token is part of it.
	retries map[store.PaymentKey][]*store.PaymentNote
}

func (k *Keeper) newPairing() pairing {
	return pairing{k, checklog.Pairs{}, map[risk.TokenLookup]bool{}, map[store.PaymentKey][]*store.PaymentNote{}}
}

func (p *pairing) resetCache() {
	clear(p.isSearched)
	clear(p.pairs)
}

// load reads the pairs and retries of a batch of payments.
func (p *pairing) load(ctx context.Context, payments []store.LoggedPayment) error {
	_, newest, err := p.keeper.openEpochs()
	if err != nil || newest <= 1 {
		return err
	}
	notes, err := p.readNotes(payments)
	if err != nil {
		return err
	}
	if err := p.findPairs(ctx, notes, newest); err != nil {
		return err
	}
	return p.findRetries(ctx, notes)
}

// readNotes returns the payments' checks and their stored notes, which can outlast the checks.
func (p *pairing) readNotes(payments []store.LoggedPayment) (notes []*store.PaymentNote, err error) {
	withoutChecks := make([]store.LoggedPayment, len(payments))
	for i, payment := range payments {
		notes = append(notes, payment.Checks...)
		withoutChecks[i].Identity = payment.Identity
	}
	err = p.keeper.journal.SearchPayments(withoutChecks, func(note *store.PaymentNote) ([]store.Alert, bool) {
		notes = append(notes, note.Clone())
		return nil, false
	})
	return notes, err
}

// findPairs follows the notes' tokens up to the newest epoch, with one search of the log for each rotation.
func (p *pairing) findPairs(ctx context.Context, notes []*store.PaymentNote, newest risk.Epoch) error {
	if len(p.isSearched) >= maxPairedTokens {
		p.resetCache()
	}
	var wanted []risk.TokenLookup
	want := func(lookup risk.TokenLookup) {
		if lookup.Epoch < newest && !p.isSearched[lookup] {
			p.isSearched[lookup] = true
			wanted = append(wanted, lookup)
		}
	}
	var query check.Query
	for _, note := range notes {
		fillQuery(&query, note)
		for _, subject := range query.Subjects {
			if len(subject.Asked) == 0 || subject.Asked[0].Epoch == newest {
				continue // checked since the last rotation
			}
			for _, lookup := range subject.Asked {
				want(lookup)
			}
		}
	}
	for len(wanted) > 0 {
		found, err := p.keeper.checks.FindPairs(ctx, p.keeper.oldestWanted(), wanted)
		if err != nil {
			return err
		}
		maps.Copy(p.pairs, found)
		wanted = nil
		for _, newer := range found {
			want(newer)
		}
	}
	return nil
}

func (p *pairing) findRetries(ctx context.Context, notes []*store.PaymentNote) error {
	clear(p.retries)
	olderIdentity := map[store.PaymentKey]store.PaymentKey{}
	search := checklog.Search{From: math.MaxInt64}
	var query check.Query
	for _, note := range notes {
		retry := p.withNextKey(note)
		if older, newer := note.Identity(), retry.Identity(); older != newer {
			olderIdentity[newer] = older
			fillQuery(&query, retry)
			search.Keys = append(search.Keys, checklog.PaymentKey(&query))
			search.From = min(search.From, note.At)
			search.To = max(search.To, note.At+retryWindow.Milliseconds())
		}
	}
	if len(search.Keys) == 0 {
		return nil
	}
	return p.keeper.checks.Each(ctx, search, func(retry *store.PaymentNote) error {
		identity, isWanted := olderIdentity[retry.Identity()]
		earlier := p.retries[identity]
		if isWanted && (len(earlier) == 0 || !isRetry(earlier[len(earlier)-1], retry)) {
			p.retries[identity] = append(earlier, retry.Clone())
		}
		return nil
	})
}

// withNextKey returns a copy of a note in which the newer tokens replace the older ones.
func (p *pairing) withNextKey(note *store.PaymentNote) *store.PaymentNote {
	note = note.Clone()
	for i, lookup := range note.Asked {
		if newer, isPaired := p.pairs[lookup]; isPaired {
			note.Asked[i] = newer
		}
	}
	return note
}

// isRetried reports whether a subject of the note's payment is in a retry under the next key. The retry then gets
// the alerts about that subject.
func (p *pairing) isRetried(note *store.PaymentNote, subject *check.Subject) bool {
	if len(subject.Asked) == 0 {
		return false
	}
	newer := p.pairs[*risk.PrimaryToken(subject.Kind, subject.Asked)]
	return slices.ContainsFunc(p.retries[note.Identity()], func(retry *store.PaymentNote) bool {
		delay := retry.At - note.At
		return delay >= 0 && delay < retryWindow.Milliseconds() && slices.Contains(retry.Asked, newer)
	})
}
