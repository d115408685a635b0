// Package stored reads a node's decisions as the checks and payments of package payment.
package stored

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/risk/token"
)

type (
	// Check is a check whose Source is its decision.
	Check = payment.Check[*apiv1.Decision]
	// Payment is a payment that consists of such checks.
	Payment = payment.Payment[*apiv1.Decision]
)

// Group calls [payment.Group] with decisions, which may be in any order.
func Group(decisions []*apiv1.Decision) []*Payment { return payment.Group(checksOf(decisions)) }

// GroupAll calls [payment.GroupAll] with decisions, which may be in any order.
func GroupAll(decisions []*apiv1.Decision) []*Payment { return payment.GroupAll(checksOf(decisions)) }

// PaymentOf returns the payment of d. withSameID holds the decisions with d's transaction id, with or
// without d. The result is nil for a look-up or a refund.
func PaymentOf(d *apiv1.Decision, withSameID []*apiv1.Decision) *Payment {
	isIt := func(other *apiv1.Decision) bool { return other.Id == d.Id }
	others := slices.DeleteFunc(slices.Clone(withSameID), isIt)
	for _, p := range GroupAll(append(others, d)) {
		if slices.Contains(Decisions(p.Checks, p.Others), d) {
			return p
		}
	}
	return nil
}

// Decisions returns the decisions of the checks in all lists.
func Decisions(lists ...[]*Check) (decisions []*apiv1.Decision) {
	for _, c := range slices.Concat(lists...) {
		decisions = append(decisions, c.Source)
	}
	return decisions
}

func checksOf(decisions []*apiv1.Decision) []*Check {
	checks := make([]*Check, 0, len(decisions))
	for _, d := range decisions {
		if d.LookUp {
			continue
		}
		c := WithoutParties(d, d)
		if last := len(checks) - 1; last >= 0 && slices.Equal(d.Subjects, checks[last].Source.Subjects) {
			c.Parties = checks[last].Parties
		} else {
			c.Parties = PartiesOf(d.Subjects)
		}
		checks = append(checks, &c)
	}
	// The ids give the order within a millisecond.
	slices.SortStableFunc(checks, func(a, b *Check) int { return strings.Compare(a.Source.Id, b.Source.Id) })
	return checks
}

// CheckOf converts a decision. A caller that reads many decisions can keep a smaller source than d.
func CheckOf[S any](d *apiv1.Decision, source S) *payment.Check[S] {
	c := &payment.Check[S]{Parties: make(payment.Parties, 0, len(d.Subjects))}
	ReadCheck(c, d, source)
	return c
}

// ReadCheck is like [CheckOf], but overwrites c and reuses the memory of its parties.
func ReadCheck[S any](c *payment.Check[S], d *apiv1.Decision, source S) {
	parties := appendParties(c.Parties[:0], d.Subjects)
	*c = WithoutParties(d, source)
	c.Parties = parties
}

// WithoutParties is like [CheckOf], for a caller that compares no parties.
func WithoutParties[S any](d *apiv1.Decision, source S) payment.Check[S] {
	p := d.Payment
	c := payment.Check[S]{
		Source:        source,
		TransactionID: TransactionID(d),
		Currency:      payment.CurrencyCode(p.GetCurrency()),
		Amount:        p.GetAmount(),
		AtMs:          d.AtMs,
		TimeMs:        p.GetTimeMs(),
		Phase:         parse(p.GetPhase(), risk.ParsePhase),
		IsPast:        IsPast(d),
		IsRefund:      p.GetRefund(),
		Advice:        parse(d.Answer.GetAdvice(), risk.ParseAdvice),
		IsUnenforced:  d.Answer.GetUnenforced(),

		IsOnlyFinding:   d.OnlyFinding,
		HasLostOutcomes: d.OutcomesDeleted,
	}
	if c.IsPast && c.TimeMs >= c.AtMs { // the row had no time, so the node has stored its own
		c.TimeMs = 0
	}
	if p.GetPurpose() != noPurpose { // the error for an unknown name is slow to build
		c.Purpose = parse(p.GetPurpose(), risk.ParsePurpose)
	}
	c.IsAboveLimit = slices.ContainsFunc(d.Answer.GetReasons(), func(r *apiv1.Reason) bool {
		return r.LimitAmount != nil && c.Amount > *r.LimitAmount
	})
	if d.History { // its advice has stopped nothing
		c.Advice, c.IsAboveLimit = risk.Allow, false
	}
	for _, o := range d.Outcomes {
		c.Outcomes = append(c.Outcomes, OutcomeOf(o))
	}
	return c
}

// noPurpose is stored for a check that names no purpose.
var noPurpose = risk.Purpose(0).String()

// IsPast reports whether a check was a row of a file of past payments.
func IsPast(d *apiv1.Decision) bool {
	if d.Past != nil {
		return *d.Past
	}
	return LooksPast(d.Payment.GetTimeMs(), d.AtMs)
}

// LooksPast reports whether a decision without the field past is read as a row of a file.
func LooksPast(paymentMs, checkedMs int64) bool {
	return paymentMs != 0 && checkedMs-paymentMs > time.Minute.Milliseconds()
}

// OutcomeOf converts an outcome.
func OutcomeOf(o *apiv1.PaymentOutcome) payment.Outcome {
	return payment.Outcome{Result: outcome.Parse(o.GetResult()), AtMs: o.GetAtMs()}
}

// TransactionID returns the transaction id of a decision, or "" if it is a placeholder.
func TransactionID(d *apiv1.Decision) string {
	if id := d.Payment.GetTransactionId(); !token.IsMissingNumber(id) {
		return id
	}
	return ""
}

// PartiesOf converts subjects. It skips those that are no party, and the tokens of ranges and parent domains, which
// others share.
func PartiesOf(subjects []*apiv1.Subject) payment.Parties {
	return appendParties(make(payment.Parties, 0, len(subjects)), subjects)
}

func appendParties(parties payment.Parties, subjects []*apiv1.Subject) payment.Parties {
	for _, s := range subjects {
		kind := parse(s.Kind, risk.ParseKind)
		role := payment.RoleOf(parse(s.Role, risk.ParseRole), kind)
		if !payment.IsParty(role, s.NameOnly, s.Placeholder) {
			continue
		}
		for i, t := range s.Tokens {
			if isOwnToken(s, i) {
				parties = append(parties, payment.Identifier{Hash: hashOf(t.Token), Epoch: t.Epoch, Role: role, Kind: kind})
			}
		}
	}
	return parties
}

// OwnTokens returns the tokens of a subject, without those of ranges and parent domains.
func OwnTokens(s *apiv1.Subject) (tokens []*apiv1.AskedToken) {
	for i, t := range s.Tokens {
		if isOwnToken(s, i) {
			tokens = append(tokens, t)
		}
	}
	return tokens
}

func isOwnToken(s *apiv1.Subject, i int) bool {
	hasScopes := s.Kind == risk.KindIP.String() || s.Kind == risk.KindDomain.String()
	isNarrower := func(t *apiv1.AskedToken) bool { return t.Kind == "" && t.Epoch == s.Tokens[i].Epoch } // the narrowest comes first
	return s.Tokens[i].Kind == "" && (!hasScopes || !slices.ContainsFunc(s.Tokens[:i], isNarrower))
}

// Subject returns the subject of one of a payment's identifiers, such as its payer, or nil.
func Subject(p *Payment, id payment.Identifier) *apiv1.Subject {
	for _, d := range Decisions(p.Checks, p.Others) {
		for i, s := range d.Subjects {
			if slices.Contains(PartiesOf(d.Subjects[i:i+1]), id) {
				return s
			}
		}
	}
	return nil
}

func hashOf(bytes []byte) uint64 {
	var t risk.Token
	copy(t[:], bytes)
	return binary.BigEndian.Uint64(t[:8]) + 31*binary.BigEndian.Uint64(t[8:])
}

// parse returns zero for a name that is empty, or that only a newer node knows.
func parse[T any](name string, parseName func(string) (T, error)) (value T) {
	if name != "" {
		value, _ = parseName(name)
	}
	return value
}
