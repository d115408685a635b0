package decisions

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
)

// The node that stores an outcome corrects its counters, and its siblings get that correction with its other counts.
// But the node that checked the payment may have been down, or the other may not have counted the check yet. So a node
// also applies the copied outcomes of its own checks.

// outcomeNews holds what the Outcomes log has received, and the archive has yet to apply.
type outcomeNews struct {
	node     string
	ownSince int64 // the counters of this node's earlier checks were lost with its disk

	mu           sync.Mutex
	copied       []copiedOutcome
	waitingSince int64 // no earlier outcome is waiting; zero until the log was read
	hasFinding   bool  // one of the waiting outcomes is a finding
}

type copiedOutcome struct {
	*apiv1.PaymentOutcome
	institution string
	isCopy      bool // see [checklog.IsCopy]
}

// addWaiting notes the outcomes from a time on. o is the first of them, or nil.
func (n *outcomeNews) addWaiting(at int64, o *apiv1.PaymentOutcome) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waitingSince = min(n.waitingSince, at)
	n.hasFinding = n.hasFinding || o != nil && !apiv1.IsAuthorizationResult(o.Result)
}

// MayLackFindings reports whether a search is for a finding, while another is waiting and may correct it.
func (a *Archive) MayLackFindings(f *Filter) bool {
	n := a.logs.news
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hasFinding && f.storedResult().IsFinding()
}

// takeWaitingBefore returns waitingSince if it precedes a time, or is zero. The caller then adds the outcomes that go
// on waiting.
func (n *outcomeNews) takeWaitingBefore(until int64) (since int64, isDue bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if since, isDue = n.waitingSince, n.waitingSince < max(1, until); isDue {
		n.waitingSince, n.hasFinding = math.MaxInt64, false
	}
	return since, isDue
}

// noteCopiedOutcome implements recordlog.Options.OnCopy.
func (l *Logs) noteCopiedOutcome(origin string, at int64, record []byte) {
	n := l.news
	if len(record) > 0 && record[0] == kindWaiting {
		n.addWaiting(at, readOutcome(record[1:]))
	}
	o, institution := checklog.ReadOutcome(record)
	if o == nil {
		return
	}
	l.unfinished.finish(TransactionKey(o.TransactionId))
	if id, err := ParseID(o.DecisionId); err == nil && origin != n.node && id.Node() == l.nodeID && id.Time() >= n.ownSince {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.copied = append(n.copied, copiedOutcome{o, institution, checklog.IsCopy(record)})
	}
}

// CountCopiedOutcomes updates the counters for the outcomes that siblings have stored with this node's checks.
func (a *Archive) CountCopiedOutcomes(ctx context.Context) error {
	n := a.logs.news
	n.mu.Lock()
	copied := n.copied
	n.copied = nil
	n.mu.Unlock()
	var err error
	for _, o := range copied {
		err = cmp.Or(a.countCopied(ctx, o), err) // one unreadable decision must not hold up the others
	}
	return err
}

func (a *Archive) countCopied(ctx context.Context, o copiedOutcome) error {
	id, _ := ParseID(o.DecisionId) // noteCopiedOutcome has parsed it
	named, err := a.findByID(ctx, id, o.institution)
	if named == nil || named.LookUp || isRefund(named) {
		return err
	}
	if stored.TransactionID(named) == "" && !apiv1.IsAuthorizationResult(o.Result) {
		return nil // without that id, the counters cannot tell that the sibling has sent the same correction
	}
	unlock := a.orderLocks.lock(cmp.Or(stored.TransactionID(named), named.Id))
	defer unlock()
	if err := a.addOutcomes(ctx, named); err != nil {
		return err
	}
	answers := append(a.findOtherAnswers(ctx, o.PaymentOutcome, named), named)
	isThis := func(other *apiv1.PaymentOutcome) bool {
		return stored.OutcomeOf(other) == stored.OutcomeOf(o.PaymentOutcome)
	}
	var holders []*apiv1.Decision
	for _, d := range answers {
		if slices.ContainsFunc(d.Outcomes, isThis) {
			holders, d.Outcomes = append(holders, d), slices.DeleteFunc(d.Outcomes, isThis)
		}
	}
	if !slices.Contains(holders, named) {
		return nil // it repeats an earlier record
	}
	p := stored.PaymentOf(named, answers)
	a.countStored(&outcomeReport{assignment: assignment{Payment: p, Checks: checksOf(p, holders...)}, reported: o.PaymentOutcome, isCopy: o.isCopy})
	return nil
}

// IsOutcomeOfOwnCheck reports whether a record is an outcome of a check that this node has answered.
func (a *Archive) IsOutcomeOfOwnCheck(record []byte) bool {
	id, err := ParseID(readOutcome(record).GetDecisionId())
	return err == nil && id.Node() == a.logs.nodeID
}
