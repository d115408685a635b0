package check

import (
	"errors"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// PastListings re-evaluates the listings that applied to an earlier payment, under any
// [risk.Policy]. It is not safe for concurrent use.
//
// It reconstructs the past from the current records, by dropping listings that were reported later
// and reviving listings that have ended since. It cannot reconstruct a listing that was revised or
// destroyed. To detect such a listing, first call Weigh with the original policy. If the result
// differs from the original answer, the reconstruction is unreliable.
type PastListings struct {
	checker     *Checker
	view        View
	query       *Query
	paymentTime int64
	lists       [][]risk.ListingDetail // one for each token, in the order of the query
	work        workspace
	verdict     risk.Verdict
}

// NewPastListings returns a PastListings. Use it only for queries without [Query.Foreign].
func (c *Checker) NewPastListings() *PastListings { return &PastListings{checker: c} }

// Read loads the listings for q as of paymentTime (Unix milliseconds). ledgerSize is the number of
// ledger entries at that time.
func (p *PastListings) Read(q *Query, paymentTime int64, ledgerSize uint64) error {
	if err := q.validate(); err != nil {
		return err
	}
	p.query, p.paymentTime = q, paymentTime
	for attempt := 1; ; attempt++ {
		p.view = *p.checker.Load()
		if p.view.source == nil {
			return ErrEmpty
		}
		if err := p.readLists(ledgerSize); !errors.Is(err, ErrGone) || attempt == maxTries {
			return err
		}
	}
}

func (p *PastListings) readLists(ledgerSize uint64) error {
	p.lists = p.lists[:0]
	for i := range p.query.Subjects {
		for _, lookup := range p.query.Subjects[i].Asked {
			var list []risk.ListingDetail
			key := Key{lookup.Kind, lookup.Token}
			if result, found := p.view.filter.lookup(p.checker.hasher.fingerprint(key), key); result == hit {
				allListings, gotDigest, err := readListings(p.view.source, p.view.Version, key, p.paymentTime)
				if err == nil && gotDigest != found.sum() && found.sum() != 0 {
					err = &DamageError{Version: p.view.Version, Key: key}
				}
				if err != nil {
					return err
				}
				list = listingsAt(allListings, p.paymentTime, ledgerSize)
			}
			p.lists = append(p.lists, list)
		}
	}
	return nil
}

// listingsAt rewinds the listings to paymentTime and ledgerSize. A listing that ended exactly at
// paymentTime counts as in force.
func listingsAt(list []risk.ListingDetail, paymentTime int64, ledgerSize uint64) []risk.ListingDetail {
	list = slices.DeleteFunc(slices.Clone(list), func(detail risk.ListingDetail) bool { return detail.Listing.ID.Leaf >= ledgerSize })
	for i := range list {
		detail := &list[i]
		if detail.Listing.State.Terminal() && detail.Listing.EndedAt >= paymentTime {
			detail.Listing.State, detail.Listing.EndedAt = risk.Active, 0
		}
		// WeightLoss records when the reporter lost its credibility. Undo a loss that came after ledgerSize.
		if loss := &detail.Reputation.WeightLoss; loss.Reason != 0 && loss.Leaf >= ledgerSize {
			detail.Reputation = risk.Reputation{Reporter: detail.Reputation.Reporter, Reported: loss.GoodReports + loss.Errors, Errors: loss.Errors}
		}
	}
	return list
}

// Weigh applies policy to the listings and the institution's exceptions, without running any rules.
// It returns the verdict and the listing facts that rules would read. Both results are valid until
// the next call.
func (p *PastListings) Weigh(policy *risk.Policy) (*risk.Verdict, *rules.Facts) {
	p.view.policy = policy
	w := &p.work
	w.checker, w.verdict = p.checker, &p.verdict
	w.reset(&p.view, p.query)
	w.now, w.nodeTime = p.paymentTime, p.paymentTime
	w.verdict.Advice, w.verdict.Reasons = risk.Allow, w.verdict.Reasons[:0] // drop the warning about stale data
	lists := p.lists
	for i := range p.query.Subjects {
		s := &p.query.Subjects[i]
		w.filledFacts.Roles |= 1 << s.Role
		w.filledFacts.Kinds |= 1 << s.Kind
		firstInForce, isOverridden := len(w.inForce), false
		for j := range s.Asked {
			w.filledFacts.Kinds |= 1 << s.Asked[j].Kind
			isOverridden = w.addPastListings(p.query, i, j, lists[0], firstInForce) || isOverridden
			lists = lists[1:]
		}
		isOverridden = isOverridden && w.isStillOverridden(s, firstInForce)
		w.weighListings(s, firstInForce, isOverridden)
		if w.view.ownLists != nil && !isOverridden {
			w.addOwnLists(p.query, i)
		}
	}
	strictest := w.verdict.Advice
	w.decideForNetwork(nil)
	w.verdict.Advice = strictest
	return w.verdict, &w.facts
}

// addPastListings adds the listings of one token. It reports whether an exception overrides them.
func (w *workspace) addPastListings(q *Query, subject, tokenIndex int, list []risk.ListingDetail, firstInForce int) (isOverridden bool) {
	lookup := &q.Subjects[subject].Asked[tokenIndex]
	key := Key{lookup.Kind, lookup.Token}
	if exception, hasException := w.exceptions.find(w.checker.hasher.fingerprintOf(lookup.Kind, &lookup.Token), key, w.now); hasException {
		isOverridden = !exception.HasListing()
		if isOverridden || exception.hasCurrentListing(list, w.now) && !w.isAllowedUnderOlderKey(q.Subjects[subject].Asked, tokenIndex) {
			w.addReason(overrideReason(exception, subject))
		}
	}
	if len(list) > 0 {
		purpose := q.Payment.Purpose
		if purpose == 0 {
			purpose = risk.PurposeScreening
		}
		w.addSecondException(key, list, subject)
		w.recordDelayingListings(&q.Subjects[subject], list)
		// A placeholder is a value that many people share, such as "unknown". Most of its listings are
		// ignored.
		w.collectMatchingListings(lookup, w.dropPlaceholderListings(q, subject, lookup, list), purpose, subject, firstInForce)
	}
	return isOverridden
}
