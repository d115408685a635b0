package decisions

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
)

func openNode(t testing.TB, dir string, o Options) *testNode {
	t.Helper()
	node := &testNode{now: startTime}
	o.Node = cmp.Or(o.Node, "n1")
	o.Keep, o.Logger = 180*24*time.Hour, slog.New(slog.DiscardHandler)
	o.Now = func() time.Time { return time.UnixMilli(node.now) }
	logs, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	node.Archive = NewArchive(logs, o.Node, func() int64 { return node.now }, func(string) bool { return false })
	return node
}

func newTinyNode(t *testing.T) *testNode { return openNode(t, t.TempDir(), Options{Bytes: 1 << 20}) }

// displace fills logs, three days later, until their earlier records are gone.
func (node *testNode) displace(t *testing.T, logs ...*recordlog.Log) {
	t.Helper()
	node.now += 3 * dayMillis
	for _, log := range logs {
		for log.CompleteSince() < node.now {
			log.Append(node.now, [2]uint64{}, make([]byte, 10_000))
			if err := log.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (node *testNode) withOutcome(t *testing.T, result string) []*apiv1.Decision {
	t.Helper()
	return node.list(t, &apiv1.ListDecisionsRequest{Outcome: result}).Decisions
}

// lateFinding describes a payment of order 42 on the day around startTime.
func lateFinding(result string, merchant, card byte) *apiv1.PaymentOutcome {
	return &apiv1.PaymentOutcome{
		TransactionId: "42", Result: result, PaidFromMs: startTime - dayMillis/2, PaidToMs: startTime + dayMillis/2,
		Subjects: []*apiv1.Subject{newSubject("payee", "merchant", merchant), newSubject("payer", "card", card)},
	}
}

func TestFindingOutlastsOtherRecordsForTheRetentionPeriod(t *testing.T) {
	node := newTinyNode(t)
	id := node.tryCard(t, 1, 1, "confirmed_fraud")
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "approved"})
	node.displace(t, node.logs.Outcomes, node.logs.Allowed)
	node.expectResults(t, id, "confirmed_fraud approved")
	if found := node.withOutcome(t, "confirmed_fraud"); len(found) != 1 || found[0].Id != id || len(found[0].Subjects) != 2 {
		t.Errorf("got the frauds %v", found)
	}
	if found := node.withOutcome(t, ""); len(found) != 0 {
		t.Errorf("a search by time returns the fraud without the payments around it: %v", found)
	}
	for _, result := range []string{"confirmed_fraud", "confirmed_good"} {
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: result})
	}
	node.displace(t, node.logs.Outcomes)
	node.now = startTime + 179*dayMillis
	node.expectResults(t, id, "confirmed_fraud approved confirmed_good")
	if len(node.withOutcome(t, "confirmed_fraud")) != 0 || len(node.withOutcome(t, stored.WithdrawnFraud)) != 1 {
		t.Error("the correction was lost")
	}
	node.now += 5 * dayMillis
	if found := node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "42"}).Decisions; len(found) != 0 {
		t.Errorf("after the retention period: %v", found)
	}
}

func TestDeletedOutcomesAreReported(t *testing.T) {
	node := newTinyNode(t)
	node.tryCard(t, 1, 1, "declined")
	node.tryCard(t, 1, 2, "charged_back")
	node.displace(t, node.logs.Outcomes)
	node.tryCard(t, 1, 3, "")
	page := node.list(t, &apiv1.ListDecisionsRequest{})
	var lost []bool
	for _, p := range stored.Group(page.Decisions) {
		lost = append(lost, p.HasLostOutcomes())
	}
	if page.OutcomesFromMs == 0 || !slices.Equal(lost, []bool{true, false, false}) {
		t.Errorf("outcomes from %d, lost by payment: %v", page.OutcomesFromMs, lost)
	}
	var walked []string
	err := node.Outcomes(t.Context(), &Walk{}, func() bool { return true }, func(*apiv1.PaymentOutcome) bool { return true },
		func(o *apiv1.PaymentOutcome) { walked = append(walked, o.Result) })
	if err != nil || !slices.Equal(walked, []string{"charged_back"}) {
		t.Errorf("a trial reads %v: %v", walked, err)
	}
	if node.now += 181 * dayMillis; node.OutcomesSince() != 0 {
		t.Error("expired outcomes count as displaced")
	}
}

func TestFindingOfAnEarlierReleaseIsKept(t *testing.T) {
	node := newTinyNode(t)
	id := node.tryCard(t, 1, 1, "approved")
	batch := &outcomeBatch{archive: node.Archive, institution: "acme"}
	batch.store(&apiv1.PaymentOutcome{DecisionId: id, Result: "confirmed_fraud", AtMs: node.now}, node.now, false)
	for range 2 {
		if len(node.withOutcome(t, "confirmed_fraud")) != 1 {
			t.Error("the fraud is not found once")
		}
		node.logs.keepEarlierFindings(t.Context())
	}
	node.displace(t, node.logs.Outcomes, node.logs.Allowed)
	node.expectResults(t, id, "approved confirmed_fraud")
	if got := node.logs.Findings.Stats().Records; got != 3 {
		t.Errorf("got %d copies, want 3", got)
	}
}

func TestManyFindingsComeOnceAndOnlyRoutineOnesAreBounded(t *testing.T) {
	node := newTinyNode(t)
	var want, got []string
	for i := range maxRecordsPerKey + 50 {
		node.now += 70_000
		want = append(want, node.storeDecision(t, node.now, "acme", fmt.Sprint("T-", i), "allow"))
		node.mustReport(t, &apiv1.PaymentOutcome{DecisionId: want[i], Result: "charged_back"})
	}
	for cursor := firstIDAt(node.now); cursor != ""; {
		page := node.list(t, &apiv1.ListDecisionsRequest{Outcome: "charged_back", After: cursor, Limit: 500})
		cursor = page.Next
		for _, d := range page.Decisions {
			got = append(got, d.Id)
		}
	}
	if slices.Reverse(got); !slices.Equal(got, want) {
		t.Errorf("got %d chargebacks, want %d in order", len(got), len(want))
	}
	node.tryCard(t, 1, 1, "confirmed_good")
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-7", Result: "confirmed_good"})
	for _, want := range []string{"42 T-7", "T-7"} {
		if got := joinTransactionIDs(node.withOutcome(t, "confirmed_good")); got != want {
			t.Errorf("got the good payments %q, want %q", got, want)
		}
		node.displace(t, node.logs.Outcomes)
	}
}

func TestFindingWithoutADecisionIsRecordedOnce(t *testing.T) {
	node := newTinyNode(t)
	node.now += 60 * dayMillis
	var senders sync.WaitGroup
	for range 4 {
		senders.Go(func() {
			_, _ = node.Report(t.Context(), []*apiv1.PaymentOutcome{lateFinding("confirmed_fraud", 1, 1)}, "acme")
		})
	}
	senders.Wait()
	found := node.withOutcome(t, "confirmed_fraud")
	if len(found) != 1 || !found[0].OnlyFinding || found[0].AtMs != startTime || len(stored.Group(found)) != 0 {
		t.Fatalf("got the frauds %v", found)
	}
	node.mustReport(t, lateFinding("confirmed_fraud", 2, 2)) // another terminal with the same number
	node.mustReport(t, lateFinding("confirmed_good", 1, 1))
	node.expectResults(t, found[0].Id, "confirmed_fraud confirmed_good")

	node.storeDecision(t, node.now, "acme", "42", "allow", withSubjects(lateFinding("", 2, 2).Subjects...),
		func(d *apiv1.Decision) { d.Payment.TimeMs, d.Payment.Amount = startTime+hourMillis, 500 })
	payments := stored.Group(node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "42"}).Decisions)
	if len(payments) != 1 || !payments[0].IsFraud() || payments[0].Amount != 500 {
		t.Errorf("a row that is checked again does not join its finding: %+v", payments)
	}
}

func TestFindingWithoutADecisionMustDescribeItsPayment(t *testing.T) {
	node := newTinyNode(t)
	for name, edit := range map[string]func(*apiv1.PaymentOutcome){
		"no payer":      func(o *apiv1.PaymentOutcome) { o.Subjects = o.Subjects[:1] },
		"no payee":      func(o *apiv1.PaymentOutcome) { o.Subjects = o.Subjects[1:] },
		"no date":       func(o *apiv1.PaymentOutcome) { o.PaidFromMs, o.PaidToMs = 0, 0 },
		"a week":        func(o *apiv1.PaymentOutcome) { o.PaidFromMs -= 6 * dayMillis },
		"a future date": func(o *apiv1.PaymentOutcome) { o.PaidFromMs, o.PaidToMs = startTime+2*dayMillis, 0 },
		"last year":     func(o *apiv1.PaymentOutcome) { o.PaidFromMs, o.PaidToMs = startTime-365*dayMillis, 0 },
		"an approval":   func(o *apiv1.PaymentOutcome) { o.Result = "approved" },
	} {
		o := lateFinding("confirmed_fraud", 1, 1)
		edit(o)
		if count, err := node.report(t, o); count != 0 || err == nil {
			t.Errorf("%s: recorded for %d answers: %v", name, count, err)
		}
	}
	node.tryCard(t, 2, 2, "")
	if _, err := node.report(t, lateFinding("confirmed_fraud", 1, 2)); err == nil {
		t.Error("a finding that contradicts the stored decision of its day was recorded")
	}
}

func TestLateFindingLeavesANewerPaymentWithItsNumberAlone(t *testing.T) {
	node := newTinyNode(t)
	node.displace(t, node.logs.Allowed)
	newer := node.storeDecision(t, node.now, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 1)))
	for range 2 {
		node.mustReport(t, lateFinding("confirmed_fraud", 1, 1))
	}
	node.expectResults(t, newer, "")
}

func TestFindingWhileASiblingIsDownNeedsALocalPayment(t *testing.T) {
	node := newTinyNode(t)
	node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.storeDecision(t, startTime, "acme", "T-2", "allow")
	findings := []*apiv1.PaymentOutcome{
		{TransactionId: "T-1", Result: "confirmed_fraud", PaidFromMs: startTime, PaidToMs: startTime + 1},
		{TransactionId: "T-2", Result: "confirmed_fraud"}, // the sibling may have another payment with this id
		lateFinding("confirmed_fraud", 1, 1),
	}
	node.Siblings = &testSiblings{isSilent: true}
	_, err := node.Report(t.Context(), findings, "acme")
	if got := joinTransactionIDs(node.withOutcome(t, "confirmed_fraud")); err != nil || got != "T-1" {
		t.Errorf("got the frauds %q: %v", got, err)
	}
}

func TestFindingIsRefusedWhileTheDiskIsFull(t *testing.T) {
	full := errors.New("full")
	node := openNode(t, t.TempDir(), Options{Bytes: 1 << 20, Hold: func() error { return full }})
	if count, err := node.report(t, lateFinding("confirmed_fraud", 1, 1)); count != 0 || !errors.Is(err, errNotStored) {
		t.Errorf("recorded for %d answers: %v", count, err)
	}
	full = nil
	node.mustReport(t, lateFinding("confirmed_fraud", 1, 1))
}

func TestFindingWithAFarDateNeedsAMatchingParty(t *testing.T) {
	for name, c := range map[string]struct {
		dateDay, paidDay     int64 // from the check
		hasParty, isRecorded bool
	}{
		"another time zone":  {dateDay: -1, isRecorded: true},
		"the settlement day": {dateDay: 3, isRecorded: true},
		"loaded history":     {dateDay: -40, paidDay: -40, isRecorded: true},
		"a matching payee":   {dateDay: -40, hasParty: true, isRecorded: true},
		"an earlier payment": {dateDay: -2},
		"a later payment":    {dateDay: 5},
	} {
		node, o := newTinyNode(t), lateFinding("confirmed_fraud", 1, 1)
		node.storeDecision(t, startTime, "acme", "42", "allow", withSubjects(o.Subjects...),
			func(d *apiv1.Decision) { d.Payment.TimeMs = startTime + c.paidDay*dayMillis })
		node.now += 10 * dayMillis
		o.PaidFromMs += c.dateDay * dayMillis
		o.PaidToMs += c.dateDay * dayMillis
		if o.Subjects = o.Subjects[:1]; !c.hasParty {
			o.Subjects = nil
		}
		if count, err := node.report(t, o); (count == 1) != c.isRecorded || (err == nil) != c.isRecorded {
			t.Errorf("%s: recorded for %d answers: %v", name, count, err)
		}
	}
}

// Each page reads all outcomes with the result again, so a search must not need many pages.
func TestSearchForRareSubjectAmongManyFindingsNeedsFewPages(t *testing.T) {
	node := openNode(t, t.TempDir(), Options{Bytes: 1 << 30})
	subject := newSubject("payer", "card", 0xA7)
	var want []string
	for i := range maxRecordsPerKey + 100 {
		node.now += int64(i%3/2) * 10_000 // three decisions share each time, also across a cursor
		hasSubject := i%500 == 0 || 95 < i && i < 105
		id := node.storeDecision(t, node.now, "acme", fmt.Sprint("T-", i), "allow", func(d *apiv1.Decision) {
			if hasSubject {
				d.Subjects = []*apiv1.Subject{subject}
			}
		})
		node.mustReport(t, &apiv1.PaymentOutcome{DecisionId: id, Result: "confirmed_good"})
		if hasSubject {
			want = append(want, id)
		}
	}
	slices.Reverse(want)
	for _, source := range []string{"decisions", "copies"} {
		if source == "copies" { // as if the decisions had been deleted
			empty := newTinyNode(t).logs
			node.logs.Allowed, empty.Allowed = empty.Allowed, node.logs.Allowed
		}
		var got []string
		pages := 0
		for cursor := firstIDAt(node.now + 1); cursor != ""; pages++ {
			page := node.list(t, &apiv1.ListDecisionsRequest{Outcome: "confirmed_good", Subject: subject, After: cursor})
			cursor = page.Next
			for _, d := range page.Decisions {
				got = append(got, d.Id)
			}
		}
		if !slices.Equal(got, want) || pages > 2 {
			t.Errorf("from the %s: got %d payments on %d pages, want %d in order on at most 2", source, len(got), pages, len(want))
		}
	}
}
