package check

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// newRuleSet returns a rule set. Each line is a rule, such as "large deny payment.amount > 1000".
func newRuleSet(version uint32, header string, lines ...string) RuleSet {
	var b strings.Builder
	b.WriteString("name: generated\n" + header + "\n")
	if !strings.Contains(header, "on_error") {
		b.WriteString("on_error: {pre: step_up, in: hold_funds, post: observe}\n")
	}
	b.WriteString("rules:\n")
	for _, line := range lines {
		fields := strings.SplitN(line, " ", 3)
		fmt.Fprintf(&b, "  - {id: %s, phase: [pre, in, post], advice: %s, when: '%s', reason: {en: why, zh: 原因}}\n", fields[0], fields[1], fields[2])
	}
	return RuleSet{Version: version, Text: []byte(b.String())}
}

// firstDayTest is a checker whose rule set was just activated. During the first day, the checker
// reports payments that only the new set stops. A rule that stops too many can be "braked", which
// reverts it to its version in the former set.
type firstDayTest struct {
	*Checker
	now      time.Time
	reported []FirstDayPayment
}

func newFirstDayTest(t testing.TB, b Batch, listed ...Key) *firstDayTest {
	t.Helper()
	checker := &firstDayTest{now: time.UnixMilli(startTime)}
	source := newTestSource()
	checker.Checker = newChecker(t, source, 0, Config{Dynamics: NewVelocityCounters(100, 0, 0), MaxAge: 1e6 * time.Hour,
		Now: func() time.Time { return checker.now },
		OnFirstDayPayment: func(payment *FirstDayPayment) {
			copied := *payment
			copied.Stops = slices.Clone(payment.Stops)
			checker.reported = append(checker.reported, copied)
		}})
	// ApplyBatch applies a batch of state changes to the checker.
	checker.ApplyBatch(source.list(listed...))
	b.Version, b.ActiveSince = source.last, checker.now.UnixMilli()
	checker.ApplyBatch(b)
	return checker
}

var (
	testPayer   = Key{risk.KindCard, risk.Token{1}}
	testPayee   = Key{risk.KindMerchant, risk.Token{2}}
	listedPayee = Key{risk.KindMerchant, risk.Token{3}}
)

// newPaymentQuery returns a query for a card payment to a merchant.
func newPaymentQuery(amount int64, payee Key) *Query {
	q := queryFor(payee, Key{risk.KindWallet, risk.Token{4}}, testPayer, Key{risk.KindDevice, risk.Token{5}})
	for i := range q.Subjects[1:] {
		q.Subjects[1+i].Role = risk.RolePayer
	}
	q.Payment = risk.Payment{Amount: amount, Currency: "CNY", Phase: risk.PhaseIn, Time: startTime}
	return q
}

func TestFirstDayReportsRulesThatStopMorePayments(t *testing.T) {
	former := newRuleSet(1, "", "large deny payment.amount >= 100000", "odd limit payment.amount == 777", "gone deny payment.amount == 999")
	active := newRuleSet(2, "", "large deny payment.amount >= 1000", "odd limit payment.amount == 777", "fails deny 1 / (payment.amount - 5) > 2", "seen observe true")
	// StopLimitPPM is how many more payments per million the active set may stop than the former set.
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former, StopLimitPPM: 10_000}, listedPayee)
	foreign, lookup, post, onboarding := newPaymentQuery(5000, testPayee), newPaymentQuery(0, testPayee), newPaymentQuery(5000, testPayee), newPaymentQuery(5000, testPayee)
	foreign.Foreign, lookup.Payment.Phase, post.Payment.Phase = &ForeignDetails{}, risk.PhasePre, risk.PhasePost
	onboarding.Payment.Phase, onboarding.Payment.Purpose = risk.PhasePre, risk.PurposeOnboarding
	pre := newPaymentQuery(5000, testPayee)
	pre.Payment.Phase = risk.PhasePre
	for _, test := range []struct {
		name      string
		query     *Query
		stops     []string
		isIgnored bool
	}{
		{"a payment that passes", newPaymentQuery(100, testPayee), nil, false},
		{"a payment that only the new set stops", newPaymentQuery(5000, testPayee), []string{"large"}, false},
		{"the same payment in phase pre", pre, []string{"large"}, false},
		{"a rule that fails", newPaymentQuery(5, testPayee), []string{"fails"}, false},
		{"a payment that both sets stop", newPaymentQuery(100_000, testPayee), nil, false},
		{"a payment that both sets limit", newPaymentQuery(777, testPayee), nil, false},
		{"a payment that only the former set stops", newPaymentQuery(999, testPayee), nil, false},
		{"a payment that a listing stops", newPaymentQuery(5000, listedPayee), nil, false},
		{"a query of another institution", foreign, nil, true},
		{"a look-up", lookup, nil, true},
		{"a completed payment", post, nil, true},
		{"the onboarding of a customer", onboarding, nil, true},
	} {
		checker.reported = nil
		mustCheck(t, checker.Checker, test.query)
		if test.isIgnored {
			if len(checker.reported) > 0 {
				t.Errorf("%s: the payment was reported", test.name)
			}
			continue
		}
		if len(checker.reported) != 1 || !slices.Equal(checker.reported[0].Stops, test.stops) {
			t.Errorf("%s: reported %+v, want %v", test.name, checker.reported, test.stops)
			continue
		}
		if payment := checker.reported[0]; payment.Query != test.query || payment.Payer != 2 || payment.Payee != 0 || payment.Version != 2 || payment.Since != startTime || payment.StopLimitPPM != 10_000 || payment.TextHash != checker.Load().Program.Hash() {
			t.Errorf("%s: reported %+v", test.name, payment)
		}
	}
	checker.reported, checker.now = nil, checker.now.Add(24*time.Hour)
	if v := mustCheck(t, checker.Checker, newPaymentQuery(5000, testPayee)); len(checker.reported) > 0 || v.Advice != risk.Deny {
		t.Errorf("after the first day: reported %+v, the verdict is %+v", checker.reported, v)
	}
}

// describeVerdict returns the advice followed by the ids of the rules that caused it.
func describeVerdict(v *risk.Verdict) string {
	parts := []string{v.Advice.String()}
	for _, r := range v.Reasons {
		parts = append(parts, r.Rule)
	}
	return strings.Join(parts, " ")
}

func TestBrakeRevertsRulesToFormerSet(t *testing.T) {
	former := newRuleSet(1, "utc_offset: \"+00:00\"\non_error: {pre: step_up, in: limit, post: observe}",
		"large deny payment.amount >= 100000", "night limit payment.hour == 0", "fails deny 1 / (payment.amount - 5) > 2")
	active := newRuleSet(2, "utc_offset: \"+08:00\"\non_error: {pre: deny, in: deny, post: deny}",
		"large deny payment.amount >= 1000", "night deny payment.hour == 8", "fails deny 1 / (payment.amount - 5) > 2", "new deny payment.amount == 7", "odd step_up payment.amount == 777")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former})
	textHash, midnight := checker.Load().Program.Hash(), time.Date(2026, 7, 1, 0, 30, 0, 0, time.UTC).UnixMilli()
	checkPayment := func(amount, paymentTime int64) string {
		q := newPaymentQuery(amount, testPayee)
		q.Payment.Time = paymentTime
		return describeVerdict(mustCheck(t, checker.Checker, q))
	}
	checkPayments := func() (answers []string) {
		for _, amount := range []int64{5000, 5, 7, 777, 100_000} {
			answers = append(answers, checkPayment(amount, midnight+5*time.Hour.Milliseconds()))
		}
		return append(answers, checkPayment(100, midnight))
	}
	unbrakedAnswers := []string{"deny large", "deny rule_error", "deny new", "step_up odd", "deny large", "deny night"}
	for _, step := range []struct {
		name     string
		textHash risk.Hash
		braked   []string
		want     []string
	}{
		{"no rule is braked", textHash, nil, unbrakedAnswers},
		{"the hash does not match the active set", risk.Hash{1}, []string{"large"}, unbrakedAnswers},
		{"one rule", textHash, []string{"large", "unheard-of"}, []string{"allow", "deny rule_error", "deny new", "step_up odd", "deny large", "deny night"}},
		{"four rules", textHash, []string{"new", "night", "fails", "large"}, []string{"allow", "limit rule_error", "allow", "step_up odd", "deny large", "limit night"}},
		{"the brake is released", textHash, nil, unbrakedAnswers},
	} {
		checker.Brake(step.textHash, step.braked)
		if got := checkPayments(); !slices.Equal(got, step.want) {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
	checker.Brake(textHash, []string{"large"})
	q := newPaymentQuery(5000, testPayee)
	if v := mustCheck(t, checker.Checker, q); !slices.Equal(v.BrakedRules, []string{"large"}) || !slices.Equal(checker.BrakedRules(), v.BrakedRules) {
		t.Errorf("got braked rules %v in the checker and %v in the verdict, want large", checker.BrakedRules(), v.BrakedRules)
	}
	traces, err := checker.Explain(q)
	if err != nil || len(traces) != 5 {
		t.Fatalf("%d traces, %v", len(traces), err)
	}
	if last := traces[4]; last.Rule.ID != "large" || last.Fired || last.Rule.When != "payment.amount >= 100000" {
		t.Errorf("the braked rule is explained as %+v", last)
	}
}

// The active set adds a rule that denies everything and drops the rule "large". While the new rule
// is braked, the dropped rule must run again.
func TestRulesReplacedByABrakedRuleRunAgain(t *testing.T) {
	former := newRuleSet(1, "", "large deny payment.amount >= 100000", "odd limit payment.amount == 777")
	active := newRuleSet(2, "", "everything deny true", "odd limit payment.amount == 778")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former, StopLimitPPM: 10_000})
	checker.Brake(checker.Load().Program.Hash(), []string{"everything"})
	for amount, want := range map[int64]risk.Advice{100: risk.Allow, 100_000: risk.Deny, 777: risk.Allow, 778: risk.Limit} {
		if v := mustCheck(t, checker.Checker, newPaymentQuery(amount, testPayee)); v.Advice != want || !slices.Equal(v.BrakedRules, []string{"everything"}) {
			t.Errorf("amount %d: got %s with braked rules %v, want %s", amount, v.Advice, v.BrakedRules, want)
		}
	}
}

func TestBrakeEndsWithANewTextOrAHigherStopLimit(t *testing.T) {
	former, active := newRuleSet(1, "", "large deny payment.amount >= 100000"), newRuleSet(2, "", "large deny payment.amount >= 1000", "odd limit payment.amount == 777")
	next := newRuleSet(3, "", "large deny payment.amount >= 2000")
	batch := Batch{Rules: []RuleSet{active, former}, FormerSet: former, StopLimitPPM: 10_000}
	editBatch := func(edit func(*Batch)) Batch {
		b := batch
		b.Version, b.ActiveSince = 1, startTime
		edit(&b)
		return b
	}
	for _, test := range []struct {
		name       string
		batch      Batch
		keepsBrake bool
	}{
		{"a batch with only listings", Batch{Version: 1}, true},
		{"another rule is turned off", editBatch(func(b *Batch) { b.Off = []RuleOff{{"odd", farFuture}} }), true},
		{"the set becomes active at all institutions", editBatch(func(b *Batch) { b.ActiveSince += 1000 }), true},
		{"a lower stop limit", editBatch(func(b *Batch) { b.StopLimitPPM = 5000 }), true},
		{"a higher stop limit", editBatch(func(b *Batch) { b.StopLimitPPM = 50_000 }), false},
		{"a set with different text", editBatch(func(b *Batch) { b.Rules, b.FormerSet = []RuleSet{next, active}, active }), false},
		{"the former set becomes active again", editBatch(func(b *Batch) { b.Rules, b.FormerSet = []RuleSet{former}, RuleSet{} }), false},
		{"a set that does not compile here", editBatch(func(b *Batch) { b.Rules, b.FormerSet = []RuleSet{{4, []byte("no set")}, active, former}, active }), true},
	} {
		checker := newFirstDayTest(t, batch)
		checker.Brake(checker.Load().Program.Hash(), []string{"large"})
		checker.now = checker.now.Add(72 * time.Hour) // the brake stays after the first day
		checker.ApplyBatch(test.batch)
		v := mustCheck(t, checker.Checker, newPaymentQuery(5000, testPayee))
		if keepsBrake := len(v.BrakedRules) == 1 && v.Advice == risk.Allow; keepsBrake != test.keepsBrake || !keepsBrake && len(v.BrakedRules) > 0 {
			t.Errorf("%s: unexpected advice %s with braked rules %v", test.name, v.Advice, v.BrakedRules)
		}
	}
}

// Compiling the rule sets of a batch takes milliseconds. Rules that are braked during that time
// must stay braked.
func TestRulesBrakedDuringCompilationStayBraked(t *testing.T) {
	former, active := newRuleSet(1, "", "large deny payment.amount >= 100000"), newRuleSet(2, "", "large deny payment.amount >= 1000", "odd limit payment.amount == 777")
	batch := Batch{Rules: []RuleSet{active, former}, FormerSet: former, ActiveSince: startTime}
	checker := newFirstDayTest(t, batch)
	batch.Off = []RuleOff{{"odd", farFuture}}
	sets := checker.compileRules(checker.Load().rules, &batch)
	for _, braked := range [][]string{{"large"}, {"large", "odd"}} { // both brakes are set before the compiled sets are installed
		checker.Brake(checker.Load().Program.Hash(), braked)
		if next := sets.replace(checker.Load().rules); !slices.Equal(next.brakedRules, braked) || len(next.rulesOff) != 1 {
			t.Errorf("got braked rules %v and disabled rules %v; want %v, and one rule off", next.brakedRules, next.rulesOff, braked)
		}
	}
}

func TestRulesCanBeBrakedAfterARestart(t *testing.T) {
	former, active := newRuleSet(1, "", "large deny payment.amount >= 100000"), newRuleSet(2, "", "large deny payment.amount >= 1000")
	for name, state := range map[string]Batch{
		"on the first day":                   {Rules: []RuleSet{active, former}, FormerSet: former, StopLimitPPM: 10_000, ActiveSince: startTime},
		"after the first day":                {Rules: []RuleSet{active, former}, FormerSet: former, StopLimitPPM: 10_000, ActiveSince: startTime - 2*firstDay},
		"while a newer set does not compile": {Rules: []RuleSet{{3, []byte("no set")}, active, former}, FormerSet: active, ActiveSince: startTime},
	} {
		c, err := New(Config{Now: func() time.Time { return time.UnixMilli(startTime) }})
		if err != nil {
			t.Fatal(err)
		}
		c.MarkViewComplete(time.UnixMilli(startTime))
		c.Begin(newTestSource(), state)
		for range 2 { // a restored state has the same rules, so the brake stays
			c.Brake(c.Load().Program.Hash(), []string{"large"})
			if v := mustCheck(t, c, newPaymentQuery(5000, testPayee)); v.Advice != risk.Allow || len(v.BrakedRules) != 1 {
				t.Errorf("%s: unexpected advice %s with braked rules %v", name, v.Advice, v.BrakedRules)
			}
			if err := c.Reset(context.Background(), newTestSource(), state); err != nil {
				t.Fatal(err)
			}
			if len(c.BrakedRules()) != 1 {
				t.Errorf("%s: no rule is braked after a reset", name)
			}
		}
	}
}

// If a rule is turned off, neither its active nor its former version runs.
func TestDisabledBrakedRuleDoesNotRun(t *testing.T) {
	former, active := newRuleSet(1, "", "a deny payment.amount >= 1000", "b deny payment.amount >= 1000"), newRuleSet(2, "", "a deny true", "b deny true")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former, Off: []RuleOff{{"a", startTime + 100}}, FormerRulesOff: []RuleOff{{"b", startTime + 200}}})
	checker.Brake(checker.Load().Program.Hash(), []string{"a", "b"})
	for elapsed, want := range map[int64]string{0: "allow", 100: "deny a", 200: "deny a b", 2 * firstDay: "deny a b"} {
		checker.now = time.UnixMilli(startTime + elapsed)
		if got := describeVerdict(mustCheck(t, checker.Checker, newPaymentQuery(5000, testPayee))); got != want {
			t.Errorf("after %d ms: %s, want %s", elapsed, got, want)
		}
	}
}

func TestOlderSetIsComparedIfTheNewestDoesNotCompile(t *testing.T) {
	former, active := newRuleSet(1, "", "large deny payment.amount >= 100000"), newRuleSet(2, "", "large deny payment.amount >= 1000")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former})
	checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{3, []byte("no set")}, active, former}, FormerSet: active, ActiveSince: startTime})
	mustCheck(t, checker.Checker, newPaymentQuery(5000, testPayee))
	if len(checker.reported) != 1 || checker.reported[0].Version != 2 || !slices.Equal(checker.reported[0].Stops, []string{"large"}) {
		t.Errorf("reported %+v", checker.reported)
	}
}

// Only the former set mentions the channel "kiosk". The active set does not know that value, so its
// rule "web" cannot be decided and stops the payment to be safe. While that rule is braked, the
// payment must pass again.
func TestBrakedRulesRecognizeFormerFieldValues(t *testing.T) {
	former := newRuleSet(1, "", "home observe payment.channel == \"kiosk\"", "web deny payment.channel == \"fax\"")
	active := newRuleSet(2, "", "web deny payment.channel == \"fax\"")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former})
	q := newPaymentQuery(50, testPayee)
	q.Payment.Channel = "kiosk"
	if v := mustCheck(t, checker.Checker, q); v.Advice != risk.HoldFunds || !slices.Equal(checker.reported[0].Stops, []string{"web"}) {
		t.Errorf("%s, reported %+v", v.Advice, checker.reported)
	}
	checker.Brake(checker.Load().Program.Hash(), []string{"web"})
	if v := mustCheck(t, checker.Checker, q); v.Advice != risk.Allow {
		t.Errorf("while the rule is braked: %+v", v)
	}
	if q.Payment.Channel = "stall"; mustCheck(t, checker.Checker, q).Advice != risk.HoldFunds {
		t.Error("a payment with a channel unknown to both sets was not held")
	}
}

// During the first day, payments are counted even if only the former set reads the counts.
func TestPaymentsAreCountedForTheFormerSet(t *testing.T) {
	former, active := newRuleSet(1, "", "often deny payer.count_1h >= 2"), newRuleSet(2, "", "all deny true")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former})
	for i := range 4 {
		q := newPaymentQuery(100, testPayee)
		q.Payment.TransactionID = fmt.Sprint(i)
		mustCheck(t, checker.Checker, q)
		if isNewlyStopped := len(checker.reported[i].Stops) > 0; isNewlyStopped != (i < 2) {
			t.Errorf("payment %d: got newly stopped = %v, want the opposite", i, isNewlyStopped)
		}
	}
}

func TestStagedSetDoesNotChangeTheAdvice(t *testing.T) {
	active := newRuleSet(1, "", "odd limit payment.amount == 777")
	staged := newRuleSet(2, "", "odd limit payment.amount == 777", "large deny payment.amount >= 1000", "fails deny 1 / (payment.amount - 5) > 2", "often deny payer.count_1h >= 2")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active}, StagedSet: staged})
	for i, want := range []struct {
		amount  int64
		verdict string
	}{{777, "limit odd [odd@2]"}, {5, "allow [fails@2]"}, {5000, "allow [large@2 often@2]"}} {
		q := newPaymentQuery(want.amount, testPayee)
		q.Payment.TransactionID = fmt.Sprint(i)
		if v := mustCheck(t, checker.Checker, q); fmt.Sprint(describeVerdict(v), " ", v.Shadow) != want.verdict {
			t.Errorf("amount %d: got %s %v, want %s", want.amount, describeVerdict(v), v.Shadow, want.verdict)
		}
	}
	checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{staged, active}, FormerSet: active, ActiveSince: startTime})
	if v := mustCheck(t, checker.Checker, newPaymentQuery(5000, testPayee)); v.Advice != risk.Deny || len(v.Shadow) > 0 {
		t.Errorf("after the staged set has become active: %+v", v)
	}
}

func TestBrakeCountsPaymentsThatGainADuty(t *testing.T) {
	for _, c := range []struct {
		former, added string
		isCounted     bool
	}{
		{"delay_settlement", "deny", true},
		{"delay_settlement", "hold_funds", true},
		{"hold_funds", "step_up", true},
		{"step_up", "delay_settlement", true},
		{`limit,"limit":"900"`, `limit,"limit":"0"`, true},
		{`limit,"limit":"900"`, `limit,"limit":"800"`, false},
		{"hold_funds", "delay_settlement", false},
		{"deny", "step_up", false},
	} {
		kept := "kept " + c.former + " true"
		former, active := newRuleSet(1, "", kept), newRuleSet(2, "", kept, "added "+c.added+" true")
		checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former})
		mustCheck(t, checker.Checker, newPaymentQuery(100, testPayee))
		var want []string
		if c.isCounted {
			want = []string{"added"}
		}
		if got := checker.reported[0].Stops; !slices.Equal(got, want) {
			t.Errorf("%s beside %s: the brake counts %v, want %v", c.added, c.former, got, want)
		}
	}
}
