package payment

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// Group folds the checks of one institution into payments, oldest first. It sorts checks by time, and
// keeps their order within a millisecond. The result is exact only for transaction ids whose checks are
// all present.
func Group[S any](checks []*Check[S]) []*Payment[S] {
	return slices.DeleteFunc(GroupAll(checks), func(p *Payment[S]) bool { return !p.IsCounted() })
}

// GroupAll is like [Group], but also groups the checks that belong to no counted payment, such as a lone
// check in phase post. Those can have outcomes too. Payments that are known only from a finding come last.
func GroupAll[S any](checks []*Check[S]) (payments []*Payment[S]) {
	slices.SortStableFunc(checks, func(a, b *Check[S]) int { return cmp.Compare(a.groupingOrder(), b.groupingOrder()) })
	orders, nextRefundMs := map[string]*order[S]{}, nextRefundTimes(checks)
	var first order[S] // most calls have one order, which needs no map
	for _, c := range checks {
		o := orders[c.TransactionID]
		switch {
		case c.TransactionID == "": // such a check is a payment of its own
			o = &order[S]{}
		case c.TransactionID == checks[0].TransactionID:
			o = &first
		case o == nil:
			o = &order[S]{}
			orders[c.TransactionID] = o
		}
		if c.IsRefund {
			if p := o.find(c); p != nil {
				p.addRefund(c, nextRefundMs[c])
			}
		} else if started := o.add(c); started != nil {
			payments = append(payments, started)
		}
	}
	first.dropCopiedAuthorizations()
	for _, o := range orders {
		o.dropCopiedAuthorizations()
	}
	return payments
}

// maxCompared keeps grouping linear if many terminals use one transaction id. Beyond the newest
// payments with its id, a check is compared only with payments that have exactly its parties.
const maxCompared = 64

// order holds the payments with one transaction id.
type order[S any] struct {
	recent []*Payment[S]
	older  map[uint64][]*Payment[S] // by the fingerprint of their parties
}

// find returns the payment that c belongs to, or nil.
func (o *order[S]) find(c *Check[S]) *Payment[S] {
	candidates := o.recent
	if o.older != nil {
		older := o.older[c.Parties.fingerprint()]
		candidates = slices.Concat(older[max(0, len(older)-maxCompared):], o.recent)
	}
	return best(candidates, func(p *Payment[S]) int { return p.fit(c) })
}

// add returns the payment that c starts, or nil.
func (o *order[S]) add(c *Check[S]) (started *Payment[S]) {
	p := o.find(c)
	if p == nil {
		p = o.start(c)
		started = p
	}
	p.add(c)
	return started
}

func (o *order[S]) start(c *Check[S]) *Payment[S] {
	if len(o.recent) == maxCompared {
		if o.older == nil {
			o.older = map[uint64][]*Payment[S]{}
		}
		key := o.recent[0].Parties.fingerprint()
		o.older[key] = append(o.older[key], o.recent[0])
		o.recent = o.recent[1:]
	}
	p := &Payment[S]{Amount: c.Amount, CountedAmount: c.Amount, secondAmount: c.Amount}
	o.recent = append(o.recent, p)
	return p
}

// best returns the last payment with the highest score, or nil if all score zero.
func best[S any](payments []*Payment[S], score func(*Payment[S]) int) (found *Payment[S]) {
	highest := 1
	for _, p := range payments {
		if s := score(p); s >= highest {
			found, highest = p, s
		}
	}
	return found
}

// rank returns a positive score in which each preference outweighs all later ones.
func rank(preferences ...bool) int {
	score := 1
	for _, holds := range preferences {
		score *= 2
		if holds {
			score++
		}
	}
	return score
}

// fit scores how well a check with the payment's id fits it. Zero means that it does not.
func (p *Payment[S]) fit(c *Check[S]) int {
	first := p.First()
	if p.Parties.Differ(c.Parties) {
		return 0
	}
	hasAmount := p.HasAmount(c.Amount)
	isNear := c.isWithin(RepeatWindowMillis, first)
	switch {
	case c.IsPayment():
		isNextPhase := p.isFirstIn(c) && c.isWithin(PhaseWindowMillis, first)
		isRepeat := p.IsCounted() && (c.Currency == first.Currency || isNextPhase && first.isBlank()) && (isNear && hasAmount || isNextPhase)
		if isRepeat && !p.endedBefore(c) {
			return rank(hasAmount)
		}
		if isRepeat && p.isNotifiedAgain(c) {
			return rank()
		}
	case c.Currency != "" && first.Currency != "" && c.Currency != first.Currency:
	case c.IsOnlyFinding && !isNear:
	case c.IsRefund:
		isCovered := p.Amount-p.Refunded() >= c.Amount
		return rank(p.hasRefund(c), p.IsPaid(), isCovered, p.Authorization() == outcome.Approved, hasAmount)
	case isNear || hasAmount || c.Amount == 0:
		return rank(p.IsCounted(), isNear, p.sharesOutcome(c), hasAmount, p.Authorization() == outcome.Approved)
	}
	return 0
}

func (p *Payment[S]) isFirstIn(c *Check[S]) bool { return c.Phase == risk.PhaseIn && !p.hasIn }

// isNotifiedAgain reports whether c is the in of a payment whose pre was approved already. A wallet sends that
// notification until it is acknowledged, and the approval may overtake even the first.
func (p *Payment[S]) isNotifiedAgain(c *Check[S]) bool {
	return p.hasPre && c.Phase == risk.PhaseIn && c.Amount == p.secondAmount && p.endedBefore(c) && !p.hasResult(outcome.Reversed)
}

func (p *Payment[S]) sharesOutcome(c *Check[S]) bool { return slices.ContainsFunc(p.Outcomes, c.has) }

// authorizationBefore returns the last authorization result that was known when c arrived. One that is
// stored with c itself was reported later, whatever its time says.
func (p *Payment[S]) authorizationBefore(c *Check[S]) Outcome {
	for _, o := range slices.Backward(p.Outcomes) {
		if o.isAuthorization() && o.AtMs <= c.AtMs && !c.has(o) {
			return o
		}
	}
	return Outcome{}
}

// endedBefore reports whether the payment was approved or reversed before c, which makes c a new payment. An in that
// brings the amount for the first time is none.
func (p *Payment[S]) endedBefore(c *Check[S]) bool {
	approval := p.authorizationBefore(c)
	bringsAmount := approval.Result == outcome.Approved && p.isFirstIn(c) && p.Amount == 0
	if approval.Result != outcome.Approved && approval.Result != outcome.Reversed || c.IsPast || bringsAmount {
		return false
	}
	// A time that was truncated to the day or to the second does not prove that the approval came first.
	isBeforeItsCheck := approval.AtMs < p.First().eventMs()-minuteMillis
	mayFollowIn := p.isFirstIn(c) && c.AtMs < approval.latestMs()
	return !isBeforeItsCheck && !mayFollowIn
}

func (p *Payment[S]) add(c *Check[S]) {
	if p.IsCounted() && p.First().isBlank() && c.IsPayment() {
		p.First().Currency = c.Currency
	}
	if isReview := c.IsPast && p.isLive || p.isNotifiedAgain(c); c.IsPayment() && !isReview {
		p.Checks = append(p.Checks, c)
		p.applyAdvice(c)
	} else {
		p.Others = append(p.Others, c)
	}
	p.Parties = p.Parties.union(c.Parties)
	known := p.Outcomes
	for _, o := range c.Outcomes {
		if !slices.Contains(known, o) {
			p.Outcomes = append(p.Outcomes, o)
		}
	}
	slices.SortStableFunc(p.Outcomes, byTime)
}

// applyAdvice updates the last advice and the amounts.
func (p *Payment[S]) applyAdvice(c *Check[S]) {
	earlier := p.authorizationBefore(c)
	if c.IsPast && earlier.Result != outcome.None {
		return
	}
	if earlier.Result == outcome.Declined && (p.last.has(earlier) || earlier.AtMs > p.last.AtMs) {
		p.isReleased = true
	}
	p.last = c
	p.isLive = !c.IsPast
	switch {
	case c.Amount == p.CountedAmount:
		p.isReleased = c.IsRefused()
	case c.IsRefused(): // the payer may try again with an amount that fits
		return
	case c.Amount > p.CountedAmount || p.isReleased:
		p.CountedAmount, p.isReleased = c.Amount, false
	}
	if c.Amount != p.First().Amount {
		p.secondAmount = c.Amount
	}
	if !c.IsRefused() && c.Amount != 0 {
		p.Amount = c.Amount
	}
	p.hasIn = p.hasIn || c.Phase == risk.PhaseIn
	p.hasPre = p.hasPre || c.Phase != risk.PhaseIn
}

// dropCopiedAuthorizations corrects the records of nodes up to v0.5.0, which stored the result of a
// customer's next attempt with the finished attempts too.
func (o *order[S]) dropCopiedAuthorizations() {
	for i, p := range o.recent {
		own := slices.IndexFunc(p.Last().Outcomes, Outcome.isAuthorization)
		if own < 0 {
			continue
		}
		finishedMs := p.Last().Outcomes[own].AtMs
		for _, next := range o.recent[i+1:] {
			if next.First().AtMs < finishedMs || next.Parties.PayeesDiffer(p.Parties) {
				continue
			}
			p.Outcomes = slices.DeleteFunc(p.Outcomes, func(stored Outcome) bool {
				return stored.AtMs > finishedMs && next.isResultOfCheck(stored)
			})
		}
	}
}

// isResultOfCheck reports whether stored is a copy of the first authorization result of one of the checks.
func (p *Payment[S]) isResultOfCheck(stored Outcome) bool {
	return slices.ContainsFunc(p.Checks, func(c *Check[S]) bool {
		i := slices.IndexFunc(c.Outcomes, Outcome.isAuthorization)
		return i >= 0 && stored.AtMs >= c.AtMs && stored.IsCopyOf(c.Outcomes[i])
	})
}
