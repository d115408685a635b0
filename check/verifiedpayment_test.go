package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/check/verification"
	"github.com/risknet/risknet/risk"
)

// verifyPayment records that the payer passed an identity check for q at ledger index 7.
func verifyPayment(c *Checker, q *Query) {
	passed := &verification.Passed{Leaf: 7, Expires: farFuture}
	passed.Payment = verification.Payment{Institution: q.Institution, TransactionID: q.Payment.TransactionID, Amount: q.Payment.Amount}
	for _, s := range q.Subjects {
		passed.Subjects = append(passed.Subjects, verification.Subject(s))
	}
	records := verification.Records{Lookup: func(risk.Token) verification.Record { return verification.Record{} }, Now: 1}
	var changes []ExceptionChange
	for _, r := range records.Pass(passed) {
		e := Exception{Kind: risk.KindDevice, Advice: risk.Allow, Changed: r.Changed, Expires: r.Expires, Keep: farFuture, Leaf: r.Leaf, Comment: r.Terms}
		for _, k := range r.Keys {
			changes = append(changes, ExceptionChange{e, []risk.Token{k.Token}})
		}
	}
	set, _ := c.EmptyExceptions().With(0, changes)
	c.SetIdentityChecks(set)
}

func TestVerifiedPaymentWaivesOnlyThePayersListings(t *testing.T) {
	const card, device, merchant, address, payeesAddress, accountWithoutRole = 1, 2, 3, 4, 5, 6
	for name, c := range map[string]struct {
		listed   int
		leaf     uint64
		isVictim bool
		amount   int64
		want     risk.Advice
	}{
		"the card":                {listed: card, want: risk.Allow},
		"the device":              {listed: device, want: risk.Allow},
		"the address":             {listed: address, want: risk.Allow},
		"the payee":               {listed: merchant, want: risk.StepUp},
		"the payee's address":     {listed: payeesAddress, want: risk.StepUp},
		"an account without role": {listed: accountWithoutRole, want: risk.StepUp},
		"a victim":                {listed: card, isVictim: true, want: risk.StepUp},
		"a later listing":         {listed: card, leaf: 8, want: risk.StepUp},
		"the card and a rule":     {listed: card, amount: 600, want: risk.StepUp},
	} {
		q := newPayerQuery(1, 2, 3, 4)
		q.Subjects = append(q.Subjects, queryFor(Key{risk.KindIP, risk.Token{5}}, Key{risk.KindIP, risk.Token{6}}, accountKey).Subjects...)
		q.Subjects[address].Role, q.Subjects[accountWithoutRole].Role = risk.RoleOther, risk.RoleOther
		q.Subjects[accountWithoutRole].Asked[0].Epoch = 1
		key := Key{q.Subjects[c.listed].Kind, q.Subjects[c.listed].Asked[0].Token}
		listing := authorityListing(key, c.leaf)
		listing.Body.Action = risk.StepUp
		if c.isVictim {
			listing.Body.Part = risk.CaseRoleVictim
		}
		source := newTestSource()
		checker := newChecker(t, source, 0, Config{})
		batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[key] = []risk.ListingDetail{listing} }, []Key{key}, nil)
		batch.Protocol, batch.Rules = risk.FirstProtocolWithDuties, []RuleSet{{1, []byte(largeRule)}}
		checker.ApplyBatch(batch)

		q.Payment = risk.Payment{TransactionID: "T-1", Amount: 8}
		verifyPayment(checker, q)
		if v := mustCheck(t, checker, q); (v.Advice == risk.Allow) != (c.leaf == 0) {
			t.Errorf("%s: the verified payment got %s", name, v.Advice)
		}
		q.Payment = risk.Payment{TransactionID: "T-2", Amount: max(c.amount, 9)}
		if v := mustCheck(t, checker, q); v.Advice != c.want || hasIdentityReason(v) != (c.want == risk.Allow) {
			t.Errorf("%s: another payment got %s, want %s; reasons %+v", name, v.Advice, c.want, v.Reasons)
		}
	}
}

func TestVerifiedPaymentDoesNotAllocate(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	batch := source.list()
	batch.Protocol, batch.Rules = risk.FirstProtocolWithDuties, []RuleSet{{1, []byte(largeRule)}}
	c.ApplyBatch(batch)
	q, v := newPayerQuery(1, 2, 3, 4), &risk.Verdict{}
	q.Payment = risk.Payment{TransactionID: "T-1", Amount: 600}
	verifyPayment(c, q)
	if n := testing.AllocsPerRun(20, func() { _ = c.Check(q, v) }); n != 0 || v.Advice != risk.Allow {
		t.Errorf("got %s with %v allocations, want allow with none", v.Advice, n)
	}
}

func TestPlaceholderDeviceNeedsNoVerification(t *testing.T) {
	const device, verified, stranger, placeholder = 2, 3, 8, 9
	source := newTestSource()
	c := newChecker(t, source, 0, Config{Nobody: func(_ *Query, _ int, lookup *risk.TokenLookup) (Note, bool) {
		return Note{}, lookup.Token == newPayerQuery(0, 0, placeholder, 0).Subjects[0].Asked[0].Token
	}})
	batch := source.list()
	batch.Protocol, batch.Rules = risk.FirstProtocolWithDuties, []RuleSet{{1, []byte(largeRule)}}
	c.ApplyBatch(batch)
	q := newPayerQuery(1, 2, verified, 4)
	q.Payment = risk.Payment{TransactionID: "T-1", Amount: 600}
	verifyPayment(c, q)
	for devices, want := range map[[2]int]risk.Advice{
		{verified, placeholder}:    risk.Allow,
		{verified, stranger}:       risk.StepUp,
		{stranger, placeholder}:    risk.StepUp,
		{placeholder, placeholder}: risk.StepUp,
	} {
		q.Subjects = append(newPayerQuery(1, 2, devices[0], 4).Subjects, newPayerQuery(1, 2, devices[1], 4).Subjects[device])
		if v := mustCheck(t, c, q); v.Advice != want {
			t.Errorf("devices %v: got %s, want %s", devices, v.Advice, want)
		}
	}
}

func TestRetryKeepsItsHolderWhenTheSetIsCompacted(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(2) }})
	batch := source.list()
	batch.Rules = []RuleSet{{1, []byte(largeRule)}}
	c.ApplyBatch(batch)
	q, v := newPayerQuery(1, 2, 3, 4), &risk.Verdict{}
	q.Payment = risk.Payment{TransactionID: "T-1", Amount: 600}
	verifyPayment(c, q)
	for _, id := range []string{"T-2", "T-3", "T-2"} {
		q.Payment.TransactionID = id
		if n := testing.AllocsPerRun(2, func() { _ = c.Check(q, v) }); n != 0 || (v.Advice == risk.Allow) != (id == "T-2") {
			t.Errorf("%s: got %s with %v allocations", id, v.Advice, n)
		}
		c.SetIdentityChecks(c.Load().identities.Pruned(2))
	}
}
