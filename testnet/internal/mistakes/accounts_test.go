//go:build guides

package mistakes

import (
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// accounts is the model of the acquirer's money. It records what the acquirer has done, not what its
// nodes say.
type accounts struct {
	escrows []*escrowAccount
	orders  []*order
	held    []*order // the orders that ever had a hold
}

type escrowAccount struct {
	id       string
	merchant merchant
	// justifiedAt is the last time at which a check showed two origins.
	justifiedAt time.Time
	// hasFinding is set if a complaint, a lift as an error or abuse may end the escrow at once.
	hasFinding   bool
	wasSuspended bool
	endedAt      time.Time // zero until a node shows the end
}

// order has amounts in fen.
type order struct {
	number string
	escrow *escrowAccount
	hold   string

	amount, paidOut, returned int64
	isDelivered               bool
	wasChangedInCut           bool
	hadConflictEntry          [2]bool // by node; the entry itself is deleted after 180 days
}

func (a *accounts) recordFinding(merchants ...merchant) {
	for _, account := range a.escrows {
		account.hasFinding = account.hasFinding || slices.Contains(merchants, account.merchant)
	}
}

func (a *accounts) hasOpenEscrow(m merchant) bool {
	return slices.ContainsFunc(a.escrows, func(e *escrowAccount) bool { return e.merchant == m && e.endedAt.IsZero() })
}

func (a *accounts) hasOpenEscrows() bool {
	return slices.ContainsFunc(a.escrows, func(e *escrowAccount) bool { return e.endedAt.IsZero() })
}

func (a *accounts) findOrder(number string) *order {
	return a.orders[slices.IndexFunc(a.orders, func(o *order) bool { return o.number == number })]
}

func (a *accounts) unsettledOrders() []*order {
	return slices.DeleteFunc(slices.Clone(a.orders), func(o *order) bool { return o.paidOut+o.returned > 0 })
}

// hasComplaintAbout reports whether a current listing of a merchant has or had a complaint.
func (s *snapshot) hasComplaintAbout(m merchant) bool {
	return slices.ContainsFunc(s.filter(isCurrent, slot{0, m}, slot{1, m}), hasComplaint)
}

// justifiesEscrow reports whether the check of a merchant shows two undisputed origins that stop a payment.
func (s *snapshot) justifiesEscrow(m merchant) bool {
	weight, isListed := latest(s.answers[m].Weights, 0)
	return isListed && weight.Origins >= 2 && must(risk.ParseAdvice(weight.AtMost)) >= risk.StepUp && !s.hasComplaintAbout(m)
}
