package lookback

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

const (
	phone      = "13800138000"
	otherPhone = "13900139000"
)

// Each check records a note about the payment in the journal. Blacklisting the payee later creates
// an alert.
//
// wantAlerts takes a cursor and the alerts expected after it, in this format:
//
//	CHANGE TRANSACTION EARLIER-ADVICE CURRENT-ADVICE
func TestLaterListingCreatesOneAlert(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.checkPayment("member", "T-2", otherPhone)
	node.searchListingChanges()
	node.wantAlerts(0)
	id := node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "listed T-1 allow step_up")
	alert := node.alerts(0)[0]
	if alert.Kind != "phone" || alert.Listing != id.String() || alert.Code != 12 || alert.Level != 1 || alert.List != "black" || alert.Amount != 9900 ||
		alert.Currency != "CNY" || alert.CheckedAtMs != node.At.UnixMilli() || alert.Size != node.Store.Head().Size {
		t.Errorf("got unexpected alert %v", alert)
	}
	node.keeper.backlog.add(0, true) // requests a full search
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

func TestLiftCreatesAlertAndExpiryDoesNot(t *testing.T) {
	node := newTestNode(t)
	id := node.reportPhones(node.Members[0], 1, phone)
	node.checkPayment("member", "T-1", phone)
	node.checkPayment("member", "T-2", phone)
	node.searchListingChanges()
	node.wantAlerts(0)
	node.lift(node.Members[0], id)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "lifted T-1 step_up allow", "lifted T-2 step_up allow")

	node.reportPhones(node.Members[0], 1, otherPhone)
	node.checkPayment("member", "T-3", otherPhone)
	node.searchListingChanges()
	node.At = node.At.Add(25 * time.Hour) // past the listing's expiry
	node.keeper.backlog.add(0, true)      // requests a full search
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

// An alert must distinguish a suspended listing from a removed listing. A suspension can be
// reversed, so the money must not be released yet.
func TestAlertReportsCauseOfLift(t *testing.T) {
	node := newTestNode(t)
	for _, c := range []struct {
		cause      string
		endListing func(risk.ListingID)
	}{
		{"suspended", func(id risk.ListingID) { node.Change(node.Hub, risk.ItemSuspend, 0, id) }},
		{"lifted_error", func(id risk.ListingID) { node.lift(node.Members[0], id) }},
		{"withdrawn", func(id risk.ListingID) { node.Change(node.Members[1], risk.ItemLift, risk.LiftWithdrawn, id) }},
	} {
		reporter, number := node.Members[0], "138"+fmt.Sprintf("%08d", len(c.cause))
		if c.cause == "withdrawn" {
			reporter = node.Members[1]
		}
		id := node.reportPhones(reporter, 1, number)
		node.checkPayment("member", c.cause, number)
		node.searchListingChanges()
		c.endListing(id)
		node.searchListingChanges()
		alerts := node.alerts(0)
		alert := alerts[len(alerts)-1]
		if alert.TransactionId != c.cause || alert.What != "lifted" || alert.AdviceNow != "allow" || alert.Cause != c.cause || alert.Token.GetEpoch() == 0 || len(alert.Token.GetToken()) != len(risk.Token{}) {
			t.Errorf("%s: got unexpected alert %v", c.cause, alert)
		}
	}
}

func TestStricterListingCreatesAlert(t *testing.T) {
	node := newTestNode(t)
	node.reportPhones(node.Members[0], 2, phone)
	node.checkPayment("member", "T-1", phone)
	node.searchListingChanges()
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	// "risen" means that the listing has become more severe. Here only its risk level has changed.
	cursor := node.wantAlerts(0, "risen T-1 step_up step_up")
	node.reportPhones(node.Members[1], 1, phone)
	node.searchListingChanges()
	node.wantAlerts(cursor, "risen T-1 step_up deny", "listed T-1 step_up deny")
}

// checkLate answers a check, lists its payee and searches. Only then does the check reach the log.
func (node *testNode) checkLate() {
	node.t.Helper()
	caller := &identity.Identity{Institution: "member"}
	q := &check.Query{
		Now:      node.At,
		Payment:  risk.Payment{TransactionID: "T-1", Phase: risk.PhaseIn, Purpose: risk.PurposeScreening},
		Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayee, Asked: node.phoneTokens(phone)}},
	}
	var verdict risk.Verdict
	if err := node.checker.Check(q, &verdict); err != nil {
		node.t.Fatal(err)
	}
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()

	request := &decisions.RequestState{}
	request.Begin(node.At)
	answer := &apiv1.CheckResponse{Advice: verdict.Advice.String(), Size: verdict.Head.Size}
	node.answers.Recorder.AssignID(request, answer, &decisions.IDText{})
	node.answers.Recorder.Record(request, caller, q, answer, true)
	node.keeper.Record(caller, q, &verdict)
}

func TestListingDuringCheckCreatesAlert(t *testing.T) {
	node := newTestNode(t)
	node.checkLate()
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-1 allow step_up")
}

// The node stops with searches pending. After a restart it completes them without repeating any
// alert.
func TestRestartNeitherMissesNorRepeatsAlerts(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.checkPayment("member", "T-2", otherPhone)
	node.searchListingChanges()
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "listed T-1 allow step_up")
	node.reportPhones(node.Members[0], 1, otherPhone)

	node.close()
	node.open()
	if _, searchAll, _ := node.keeper.backlog.take(); !searchAll {
		t.Error("want a full search after a restart with searches pending")
	}
	node.keeper.Resume(node.Store.Head().Size)
	node.wantAlerts(0, "listed T-1 allow step_up")
	node.searchListingChanges()
	cursor = node.wantAlerts(cursor, "listed T-2 allow step_up")

	node.close()
	node.open()
	if _, searchAll, _ := node.keeper.backlog.take(); searchAll {
		t.Error("want no full search after a clean restart")
	}
	node.keeper.backlog.add(0, true) // requests a full search
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

func TestListingDuringLastCheckCreatesAlertAfterRestart(t *testing.T) {
	node := newTestNode(t)
	node.checkLate()
	if err := node.keeper.Flush(); err != nil {
		t.Fatal(err)
	}
	node.close()
	node.open()
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-1 allow step_up")
}

// A rebuilt node replays the ledger from the start. It must not mistake the listings that it has
// not replayed yet for removed listings.
func TestRebuiltNodeCreatesNoFalseAlerts(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.searchListingChanges()
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "listed T-1 allow step_up")

	if err := node.Store.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(node.env.Config.Data, "state")); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(node.keeper.Close(), node.answers.Close()); err != nil {
		t.Fatal(err)
	}
	node.open()
	node.keeper.backlog.add(0, true) // requests a full search
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

func TestPolicyChangeSearchesWholeJournal(t *testing.T) {
	node := newTestNode(t)
	for name, c := range map[string]struct {
		tx        store.TransactionChanges
		searchAll bool
	}{
		"policy changed":      {store.TransactionChanges{PolicyChanged: true}, true},
		"protections changed": {store.TransactionChanges{ProtectionsChanged: true}, true},
		"rules changed":       {store.TransactionChanges{RulesChanged: true}, false},
	} {
		node.keeper.backlog.take()
		node.keeper.HandleTransaction(&c.tx) // adds the changes to the backlog
		if _, searchAll, _ := node.keeper.backlog.take(); searchAll != c.searchAll {
			t.Errorf("%s: got searchAll = %v, want the opposite", name, searchAll)
		}
	}
}

func TestFullBacklogSearchesWholeJournal(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.searchListingChanges()
	node.reportPhones(node.Members[0], 1, phone)
	changes := make([]store.TokenChange, maxBacklog+1)
	for i := range changes {
		changes[i].Kind, changes[i].Token[0], changes[i].Token[1], changes[i].Token[2] = 1, byte(i), byte(i>>8), byte(i>>16)
	}
	node.keeper.backlog.add(node.Store.Head().Size, false, changes)
	if node.keeper.backlog.keys != nil {
		t.Errorf("got %d tokens in the backlog, want none", len(node.keeper.backlog.keys))
	}
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-1 allow step_up")
}

func TestNearlyFullDiskDropsNotes(t *testing.T) {
	node := newTestNode(t)
	node.diskErr = errors.New("the disk is nearly full")
	node.checkPayment("member", "T-1", phone)
	node.writeNotes()
	if s := node.keeper.Stats(); s.Notes != 0 || node.keeper.Dropped() != 1 {
		t.Errorf("got %d notes and %d dropped, want 0 and 1", s.Notes, node.keeper.Dropped())
	}
}

func TestChecksOfOtherInstitutionsAreNotRecorded(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("guest", "T-1", phone)
	node.checkPayment("member", "T-2", phone)
	node.checkWithTokens("member", "T-3", phone)
	node.checkWithTokens("stranger", "T-4", phone)
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.searchEverything()
	node.wantAlerts(0, "listed T-2 allow step_up", "listed T-3 allow step_up")
}

func TestJournalOmitsRawIdentifiers(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1-in-clear", phone)
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.close()
	var content []byte
	err := filepath.WalkDir(node.env.Config.Data, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		content = append(content, data...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(content, []byte("T-1-in-clear")) {
		t.Error("the note is not on disk in a form that this test can read")
	}
	if bytes.Contains(content, []byte(phone)) {
		t.Error("the journal holds the phone number")
	}
	node.open()
}

func TestAlertsWithoutJournalAreRefused(t *testing.T) {
	node := newTestNode(t)
	node.close()
	node.env.Config.Journal.Keep = 0
	node.open()
	node.checkPayment("member", "T-1", phone)
	node.reportPhones(node.Members[0], 1, phone)
	err := NewService(node.keeper).WatchAlerts(&apiv1.WatchAlertsRequest{}, &alertStream{ctx: context.Background()})
	if status.Code(err) != codes.FailedPrecondition {
		t.Errorf("got %v, want FailedPrecondition", err)
	}
}

// The journal search is delayed, so that it does not compete for CPU with nodes that still have to
// apply the new listing.
func TestSearchWaitsForOtherNodes(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", "13800000001")
	node.writeNotes()
	node.searchListingChanges()
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { node.keeper.searchChanges(ctx); close(done) }()
	defer func() { stop(); <-done }()
	alertAdded, started := node.keeper.journal.Changed(), time.Now()
	node.reportPhones(node.Members[0], 1, "13800000001")
	<-alertAdded
	if elapsed := time.Since(started); elapsed < searchDelay {
		t.Fatalf("got the alert after only %v, want at least searchDelay", elapsed)
	}
}

// Checks, new listings and an alert stream run concurrently. The institution must learn exactly
// once that a payee is listed, either from the answer or from an alert.
func TestConcurrentListingsCreateOneAlertPerPayment(t *testing.T) {
	node := newTestNode(t)
	ctx, stop := context.WithCancel(await.Context(t))
	var keeperGroup, checkGroup sync.WaitGroup
	defer keeperGroup.Wait()
	defer stop()
	keeperGroup.Go(func() { _ = node.keeper.Run(ctx) })
	const payments = 40
	alerts := map[string]int{}
	checkGroup.Go(func() {
		for i := range payments {
			if node.checkPayment("member", fmt.Sprint("T-", i), fmt.Sprintf("138%08d", i)).Listed {
				alerts[fmt.Sprint("T-", i)]++
			}
		}
	})
	for i := range payments {
		node.reportPhones(node.Members[0], 1, fmt.Sprintf("138%08d", i))
	}
	checkGroup.Wait()
	readerCtx, stopReading := context.WithCancel(ctx)
	stream := &alertStream{ctx: readerCtx}
	stream.onSend = func() {
		alerts[stream.list[len(stream.list)-1].TransactionId]++
		if len(alerts) == payments {
			stopReading()
		}
	}
	if len(alerts) < payments {
		_ = NewService(node.keeper).WatchAlerts(&apiv1.WatchAlertsRequest{Follow: true}, stream)
	}
	stopReading()
	for tx, count := range alerts {
		if count != 1 {
			t.Errorf("%s was reported %d times", tx, count)
		}
	}
	if len(alerts) != payments {
		t.Errorf("%d of %d payments were reported", len(alerts), payments)
	}
}

// A policy change softened a listing's advice temporarily. Returning to the advice of the original
// answer must not create an alert.
func TestNoAlertIfAdviceReturnsToOriginal(t *testing.T) {
	node := newTestNode(t)
	id := risk.ListingID{Leaf: 7}
	for name, c := range map[string]struct {
		original, previous, current risk.Advice
		alerts                      int
	}{
		"temporarily milder":         {risk.Deny, risk.StepUp, risk.Deny, 0},
		"stricter than the original": {risk.StepUp, risk.StepUp, risk.Deny, 1},
		"milder than the original":   {risk.Deny, risk.Deny, risk.StepUp, 0},
	} {
		e := node.keeper.newExaminer()
		e.current = []store.NotifiedListing{{Listing: id, Advice: c.current}}
		// The field Told contains the listings that the institution already knows from an answer or an alert.
		note := &store.PaymentNote{Advice: c.original, Subjects: []store.NoteSubject{{Kind: risk.KindPhone}}, Told: []store.NotifiedListing{{Listing: id, Advice: c.previous}}}
		if alerts := e.compare(note, 0); len(alerts) != c.alerts {
			t.Errorf("%s: got unexpected number of alerts: %d", name, len(alerts))
		}
	}
}

// One payee is malformed. The journal must still record the others, so that blacklisting them later
// creates an alert.
func TestPaymentWithUnreadableSubjectCreatesAlert(t *testing.T) {
	node := newTestNode(t)
	q := &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: "T-1"}}
	for _, value := range []string{"1.39E+10", phone, ""} {
		q.Subjects = append(q.Subjects, &apiv1.Subject{Kind: "phone", Role: "payee", Value: value})
	}
	if _, err := node.service.Answer(t.Context(), q, identity.Identity{Institution: "member"}); err != nil {
		t.Fatal(err)
	}
	node.searchListingChanges()
	node.reportPhones(node.Members[1], 1, phone)
	node.searchListingChanges()
	if alerts := node.alerts(0); len(alerts) != 1 || alerts[0].TransactionId != "T-1" || alerts[0].AdviceThen != "step_up" {
		t.Errorf("got alerts %v, want one for T-1", alerts)
	}
}
