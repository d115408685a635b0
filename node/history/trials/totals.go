package trials

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

// A counter stores no ids. To open a total, the node searches for the subject's decisions, and replays each order alone
// into an empty counter (totalshares.go). So the code that counts live checks also decides which payments are listed.

const (
	defaultTotalPage, maxTotalPage = 20, 1000
	// The first page reads this many payments of each identifier, to find the one that has decided.
	surveyedPayments = 2000
	// totalSearchTime is shared by the identifiers.
	totalSearchTime = 700 * time.Millisecond
)

// openedTotal is a value in a decision.
type openedTotal struct {
	*Service
	decision *apiv1.Decision
	counter  *rules.Counter
	probe    counting // its query is that of the decision
	page     *apiv1.OpenedTotal
}

// totalCursor is the place in the search for one identifier.
type totalCursor struct {
	identifier int   // an index into the shares
	sum        int64 // of the payments so far
	after      string
}

const totalCursorFormat = "%d_%d_%s"

// OpenTotal lists the stored payments behind a counter's value in a decision.
func (s *Service) OpenTotal(ctx context.Context, req *apiv1.OpenTotalRequest) (*apiv1.OpenedTotal, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	d, err := s.answers.GetDecision(ctx, &apiv1.GetDecisionRequest{Id: req.DecisionId})
	if err != nil {
		return nil, err
	}
	t := &openedTotal{Service: s, decision: d}
	if err := t.readValue(req.Name); err != nil {
		return nil, err
	}
	limit := int(min(cmp.Or(req.Limit, defaultTotalPage), maxTotalPage))
	shares := t.newCounting(new(int64)).checker.ReadShares(&t.probe.query)
	starts, wanted := make([]totalCursor, len(shares)), max(limit, surveyedPayments)
	for i := range starts {
		starts[i] = totalCursor{identifier: i, after: d.Id}
	}
	if req.After != "" {
		var c totalCursor
		_, err := fmt.Sscanf(req.After, totalCursorFormat, &c.identifier, &c.sum, &c.after)
		if _, idErr := decisions.ParseID(c.after); err != nil || idErr != nil || c.identifier < 0 || c.identifier >= len(shares) || c.after > d.Id {
			return nil, rpcerror.Errorf(problem.Invalid, "after: the value is not a complete cursor; copy the whole cursor of the previous page, or leave it out to start from the beginning")
		}
		starts, wanted = []totalCursor{c}, limit
	}
	best := &totalSearch{}
	for i, start := range starts {
		search := &totalSearch{openedTotal: t, totalCursor: start, share: shares[start.identifier], limit: limit}
		if err := search.run(ctx, wanted, time.Now().Add(totalSearchTime/time.Duration(len(starts)))); err != nil {
			return nil, answers.LookupError(err)
		}
		if i == 0 || search.sum > best.sum {
			best = search
		}
	}
	return t.finish(best), nil
}

// readValue finds the counter, and its value in the decision.
func (t *openedTotal) readValue(name string) error {
	d := t.decision
	var value rules.CounterValue
	hasValue := func(p *rules.Program) (ok bool) {
		if p != nil {
			value, ok = p.FindValue(name)
		}
		return ok
	}
	isOwn := d.Institution == t.Institution() && hasValue(t.ownProgram(d.Answer.GetOwnRules()))
	if !isOwn && !hasValue(t.compileVersion(d.Answer.GetRulesVersion())) || value.Counter.Only.IsAboutHabit() || t.Counters == nil {
		return rpcerror.Errorf(problem.NotFound, "name: the rules of this decision have no total %.100q; use a name such as own/near_limit.amount or payer.count_1h, as risknet decision show prints it", name)
	}
	t.probe.load(d)
	t.probe.query.IsLookUp, t.counter = d.LookUp, value.Counter
	t.page = &apiv1.OpenedTotal{IsAmount: value.Measure == "amount" || value.Measure == "largest", FromMs: t.counter.Window.Start(t.probe.paidAt)}
	if t.page.IsAmount {
		t.page.Currency = d.Payment.GetCurrency()
	}
	switch {
	case t.counter.IsBuiltIn && t.counter.HasDistinct:
	case t.counter.IsBuiltIn:
		t.page.Total = new(d.CounterValue(name))
	case t.page.IsAmount:
		t.page.Total = new(d.CounterValue(d.CounterName(t.counter.ID, t.counter.Name) + ".amount"))
	default:
		t.page.Total = new(d.CounterValue(d.CounterName(t.counter.ID, t.counter.Name) + ".count"))
	}
	return nil
}

func (t *openedTotal) finish(s *totalSearch) *apiv1.OpenedTotal {
	page := t.page
	page.Payments, page.Kind = s.payments, s.kind
	if s.pageEnd.after != "" {
		page.Next = fmt.Sprintf(totalCursorFormat, s.pageEnd.identifier, s.pageEnd.sum, s.pageEnd.after)
	}
	if s.after == "" && page.Total != nil {
		page.Unstored = new(*page.Total - s.sum)
	}
	if keptFrom := t.answers.Archive.CompleteSince(); keptFrom > t.searchedFrom() {
		page.KeptFromMs = keptFrom
	}
	page.Unreachable = t.answers.Coverage(t.searchedFrom(), t.decision.AtMs+1).Uncopied
	return page
}

// searchedFrom returns the time of the oldest decision that can count. A finding counts at the time of its report.
func (t *openedTotal) searchedFrom() int64 {
	if t.countsFindings() {
		return 0
	}
	return t.page.FromMs
}

func (t *openedTotal) countsFindings() bool {
	return t.counter.Only == rules.Fraudulent || t.counter.Only == rules.ChargedBack
}

// totalSearch reads the payments of one identifier. Its cursor has no decision id once it has read the whole window.
type totalSearch struct {
	*openedTotal
	totalCursor
	share check.Share
	limit int

	kind     string
	found    int
	payments []*apiv1.CountedPayment // the page
	pageEnd  totalCursor             // zero if the page is the last
}

func (s *totalSearch) run(ctx context.Context, wanted int, deadline time.Time) error {
	isRead := map[string]bool{} // by transaction id
	for s.after != "" && s.found <= wanted && time.Now().Before(deadline) {
		filter, err := s.filter()
		if err != nil {
			return err
		}
		page, err := s.answers.Archive.List(ctx, filter)
		if err != nil {
			return err
		}
		for _, d := range page.Decisions {
			if order := cmp.Or(stored.TransactionID(d), d.Id); !isRead[order] && s.mayCount(d) {
				history, err := s.answers.Archive.ReadOrder(ctx, filter, d, s.decision)
				if err != nil {
					return err
				}
				isRead[order] = true
				s.add(s.paymentsIn(history))
			}
			s.after = d.Id
		}
		// Findings may be about payments of any age, so the search ends when it has found them all.
		if s.after = page.Next; s.page.Total != nil && s.sum == *s.page.Total && (s.sum == 0 || s.countsFindings()) {
			s.after = ""
		}
	}
	s.pageEnd = cmp.Or(s.pageEnd, s.totalCursor)
	return nil
}

// add takes the payments of the order that follows the cursor.
func (s *totalSearch) add(payments []*apiv1.CountedPayment) {
	if s.found < s.limit {
		s.payments = append(s.payments, payments...)
	} else if len(payments) > 0 {
		s.pageEnd = cmp.Or(s.pageEnd, s.totalCursor)
	}
	s.found += len(payments)
	for _, p := range payments {
		s.sum += p.Share
	}
}

// mayCount saves the replay of most orders for a counter of findings, which are stored with each check of a payment.
func (s *totalSearch) mayCount(d *apiv1.Decision) bool {
	return !s.countsFindings() || slices.ContainsFunc(d.Outcomes, func(o *apiv1.PaymentOutcome) bool { return outcome.Parse(o.Result).IsFraud() })
}

func (s *totalSearch) filter() (*decisions.Filter, error) {
	req := &apiv1.ListDecisionsRequest{FromMs: s.searchedFrom(), After: s.after, WithRefunds: s.counter.Only == rules.Refunded}
	for subjects := s.share.Subjects; subjects != 0; subjects &= subjects - 1 {
		// Of a pair, the payee usually has more payments to read.
		if subject := s.decision.Subjects[bits.TrailingZeros32(subjects)]; req.Subject == nil || subject.Role != risk.RolePayee.String() {
			req.Subject, s.kind = &apiv1.Subject{Kind: subject.Kind, Tokens: stored.OwnTokens(subject)}, subject.Kind
		}
	}
	filter, err := decisions.ParseFilter(req, s.decision.Institution)
	for _, part := range []rules.Selector{s.counter.By, s.counter.With} {
		if err == nil && part.Fact != nil {
			filter.RequireFact(risk.Fact{Name: part.Fact.Name, Value: s.decision.OwnFacts[part.Fact.Name]})
		}
	}
	return filter, err
}
