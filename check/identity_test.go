package check

import (
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// newPayerQuery returns a query with a payer's phone and card, a device and a payee. Each argument
// selects a test identifier, and 0 omits it. Each identifier has tokens for two key epochs.
func newPayerQuery(phone, card, device, payee int) *Query {
	q := &Query{Institution: "acme"}
	addSubject := func(role risk.Role, kind risk.Kind, number int) {
		if number == 0 {
			return
		}
		subject := Subject{Kind: kind, Role: role}
		for epoch := range risk.Epoch(2) {
			token := keyNumber(number<<8 | int(epoch)).Token
			copy(token[:], token[8:]) // the counters use the first half
			subject.Asked = append(subject.Asked, risk.TokenLookup{Kind: kind, Epoch: epoch + 1, Token: token})
		}
		q.Subjects = append(q.Subjects, subject)
	}
	addSubject(risk.RolePayer, risk.KindPhone, phone)
	addSubject(risk.RolePayer, risk.KindCard, card)
	addSubject(risk.RoleOther, risk.KindDevice, device)
	addSubject(risk.RolePayee, risk.KindMerchant, payee)
	return q
}

// saveIdentityCheck records that the payer in q passed an identity check when leaf was the last
// ledger index.
func saveIdentityCheck(c *Checker, q *Query, leaf uint64, expires int64) {
	// Keep is the time until which the exception stays stored, even after it has expired.
	change := ExceptionChange{Exception: Exception{Kind: risk.KindDevice, Advice: risk.Allow, Expires: expires, Keep: farFuture, Leaf: leaf, Changed: int64(leaf)}}
	for _, k := range IdentityKeys(q.Institution, q.Subjects) {
		change.Tokens = append(change.Tokens, k.Token)
	}
	set, _ := c.Load().identities.With(0, []ExceptionChange{change})
	c.SetIdentityChecks(set)
}

// failIdentityCheck records a failed identity check on device 3. A failure is stored under the
// device's keys, and cancels all earlier identity checks on that device.
func failIdentityCheck(c *Checker, changed int64) {
	q := newPayerQuery(0, 2, 3, 0)
	change := ExceptionChange{Exception: Exception{Kind: risk.KindDevice, Advice: risk.Allow, Expires: farFuture, Keep: farFuture, Changed: changed}}
	for _, k := range DeviceKeys(q.Institution, q.Subjects) {
		change.Tokens = append(change.Tokens, k.Token)
	}
	set, _ := c.Load().identities.With(0, []ExceptionChange{change})
	c.SetIdentityChecks(set)
}

const verifyRules = `name: verify
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: [in], when: "payment.amount > 500", advice: step_up, reason: {en: Large., zh: 大额}}
  - {id: huge, phase: [in], when: "payment.amount > 5000", advice: limit, reason: {en: Huge., zh: 巨额}}
  - {id: small, phase: [in], when: "payment.amount == 5", advice: observe, reason: {en: Small., zh: 小额}}
  - {id: breaks, phase: [in], when: "1000 / (payment.amount - 7) > 5000", advice: observe, reason: {en: Breaks., zh: 除零}}
`

const largeRule = `name: large
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: [in], when: "payment.amount > 500", advice: step_up, reason: {en: Large., zh: 大额}}
`

// newCheckerWithListedPayee returns a checker with a listing of the query's payee. The listing has the advice
// step_up.
func newCheckerWithListedPayee(t *testing.T, now time.Time, q *Query, edit func(*risk.ListingDetail)) *Checker {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{Now: func() time.Time { return now }, MaxAge: time.Minute, StaleAdvice: risk.StepUp})
	key := Key{risk.KindMerchant, q.Subjects[3].Asked[0].Token}
	listing := authorityListing(key, 1)
	if listing.Body.Action = risk.StepUp; edit != nil {
		edit(&listing)
	}
	batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[key] = []risk.ListingDetail{listing} }, []Key{key}, nil)
	batch.Rules = []RuleSet{{1, []byte(verifyRules)}}
	c.ApplyBatch(batch)
	c.MarkViewComplete(now)
	return c
}

func TestIdentityCheckReplacesStepUp(t *testing.T) {
	now := time.UnixMilli(1_000)
	setAmount := func(amount int64) func(*Checker, *Query) {
		return func(_ *Checker, q *Query) { q.Payment.Amount = amount }
	}
	replaceSubjects := func(other *Query) func(*Checker, *Query) {
		return func(_ *Checker, q *Query) { q.Subjects = other.Subjects }
	}
	addException := func(advice risk.Advice) func(*Checker, *Query) {
		return func(c *Checker, q *Query) {
			q.Payment.Amount = 600
			set, _ := c.EmptyExceptions().With(0, []ExceptionChange{{Exception{Kind: risk.KindDevice, Advice: advice, Expires: farFuture, Keep: farFuture},
				[]risk.Token{q.Subjects[2].Asked[0].Token}}})
			c.SetExceptions(set)
		}
	}
	for name, c := range map[string]struct {
		editListing func(*risk.ListingDetail) // changes the listing of the payee
		editQuery   func(*Checker, *Query)    // runs before the second check
		want        risk.Advice
	}{
		"step_up from a listing":                        {want: risk.Allow},
		"step_up from a listing and a rule":             {editQuery: setAmount(600), want: risk.Allow},
		"a rule with milder advice":                     {editQuery: setAmount(5), want: risk.Observe},
		"a listing from just before the identity check": {editListing: func(detail *risk.ListingDetail) { detail.Listing.ID.Leaf = 7 }, want: risk.Allow},
		"a query without the card":                      {editQuery: replaceSubjects(newPayerQuery(1, 0, 3, 4)), want: risk.Allow},
		"a query with tokens of one epoch":              {editQuery: func(_ *Checker, q *Query) { q.Subjects[0].Asked = q.Subjects[0].Asked[1:] }, want: risk.Allow},
		"an exception with milder advice":               {editQuery: addException(risk.Observe), want: risk.Observe},

		"an earlier check failed":               {editQuery: func(c *Checker, _ *Query) { failIdentityCheck(c, 6) }, want: risk.Allow},
		"a later check of the same card failed": {editQuery: func(c *Checker, q *Query) { failIdentityCheck(c, 8); q.Subjects = newPayerQuery(1, 0, 3, 4).Subjects }, want: risk.StepUp},

		"a stricter listing":                                  {editListing: func(detail *risk.ListingDetail) { detail.Body.Action = risk.Limit }, want: risk.Limit},
		"a rule with stricter advice":                         {editQuery: setAmount(6000), want: risk.Limit},
		"a rule that fails":                                   {editQuery: setAmount(7), want: risk.StepUp},
		"an unreadable identifier":                            {editQuery: func(_ *Checker, q *Query) { q.Notes = []Note{{Text: "unread", Fails: true}} }, want: risk.StepUp},
		"a listing from after the identity check":             {editListing: func(detail *risk.ListingDetail) { detail.Listing.ID.Leaf = 8 }, want: risk.StepUp},
		"a listing that was revised after the identity check": {editListing: func(detail *risk.ListingDetail) { detail.Listing.Rev.Leaf = 8 }, want: risk.StepUp},
		"a listing that was resumed after the identity check": {editListing: func(detail *risk.ListingDetail) { detail.Listing.Cause.Leaf = 8 }, want: risk.StepUp},
		"another device":                                      {editQuery: replaceSubjects(newPayerQuery(1, 2, 9, 4)), want: risk.StepUp},
		"a second device":                                     {editQuery: func(_ *Checker, q *Query) { q.Subjects = append(q.Subjects, newPayerQuery(0, 0, 9, 0).Subjects...) }, want: risk.StepUp},
		"no device":                                           {editQuery: replaceSubjects(newPayerQuery(1, 2, 0, 4)), want: risk.StepUp},
		"another payer":                                       {editQuery: replaceSubjects(newPayerQuery(9, 0, 3, 4)), want: risk.StepUp},
		"another card of the payer":                           {editQuery: replaceSubjects(newPayerQuery(1, 9, 3, 4)), want: risk.StepUp},
		"no payer":                                            {editQuery: replaceSubjects(newPayerQuery(0, 0, 3, 4)), want: risk.StepUp},
		"the identity check has expired":                      {editQuery: func(c *Checker, q *Query) { saveIdentityCheck(c, newPayerQuery(1, 2, 3, 0), 8, now.UnixMilli()) }, want: risk.StepUp},
		"a query of another institution":                      {editQuery: func(_ *Checker, q *Query) { q.Institution = "bank" }, want: risk.StepUp},
		"another institution's node":                          {editQuery: func(_ *Checker, q *Query) { q.Foreign = &ForeignDetails{} }, want: risk.StepUp},
		"stale data":                                          {editQuery: func(c *Checker, _ *Query) { c.MarkViewComplete(now.Add(-time.Hour)) }, want: risk.StepUp},
		"an exception with the advice step_up":                {editQuery: addException(risk.StepUp), want: risk.StepUp},
	} {
		q := newPayerQuery(1, 2, 3, 4)
		checker := newCheckerWithListedPayee(t, now, q, c.editListing)
		if v := mustCheck(t, checker, q); v.Advice != risk.StepUp && name != "a stricter listing" {
			t.Fatalf("%s: before the identity check: got %s, want step_up", name, v.Advice)
		}
		saveIdentityCheck(checker, newPayerQuery(1, 2, 3, 0), 7, now.UnixMilli()+1)
		if c.editQuery != nil {
			c.editQuery(checker, q)
		}
		v := mustCheck(t, checker, q)
		hasIdentityReason := slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonIdentity })
		hasListingReason := slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == "" && r.Advice >= risk.StepUp })
		if v.Advice != c.want || hasIdentityReason != (c.want != risk.StepUp) || !hasListingReason && q.Subjects[len(q.Subjects)-1].Kind == risk.KindMerchant {
			t.Errorf("%s: got %s, want %s; reasons %+v", name, v.Advice, c.want, v.Reasons)
		}
	}
}

// A payer identifier that is a placeholder, such as "unknown", needs no identity check.
func TestPlaceholderNeedsNoIdentityCheck(t *testing.T) {
	q, source := newPayerQuery(1, 2, 3, 4), newTestSource()
	placeholder := q.Subjects[1].Asked[0].Token
	// Nobody is the callback that detects placeholder values, such as "unknown".
	c := newChecker(t, source, 0, Config{Nobody: func(_ *Query, _ int, lookup *risk.TokenLookup) (Note, bool) {
		return Note{}, lookup.Token == placeholder
	}})
	batch := source.list()
	batch.Rules = []RuleSet{{1, []byte(verifyRules)}}
	c.ApplyBatch(batch)
	saveIdentityCheck(c, newPayerQuery(1, 0, 3, 0), 7, farFuture)
	if q.Payment.Amount = 600; mustCheck(t, c, q).Advice != risk.Allow {
		t.Error("the card is a placeholder: got another advice, want allow")
	}
	if q.Subjects = q.Subjects[1:]; mustCheck(t, c, q).Advice != risk.StepUp {
		t.Error("the payer has only a placeholder: got another advice, want step_up")
	}
}

// BenchmarkVerifiedPayer measures a check in which an identity check replaces the advice step_up.
func BenchmarkVerifiedPayer(b *testing.B) {
	source := newTestSource()
	c := newChecker(b, source, 0, Config{})
	batch := source.list()
	batch.Rules = []RuleSet{{1, []byte(largeRule)}}
	c.ApplyBatch(batch)
	saveIdentityCheck(c, newPayerQuery(1, 2, 3, 0), 7, farFuture)
	q, v := newPayerQuery(1, 2, 3, 4), &risk.Verdict{}
	q.Payment.Amount = 600
	b.ReportAllocs()
	for b.Loop() {
		if err := c.Check(q, v); err != nil || v.Advice != risk.Allow {
			b.Fatal(err, v.Advice)
		}
	}
}
