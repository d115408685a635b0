//go:build guides

package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/risk"
)

// disputedMerchant is a test case. Two institutions have blacklisted the merchant with the
// strongest evidence, so payments to it are denied. A third institution files complaints about
// their blacklist entries (listings).
type disputedMerchant struct {
	name     string
	openedOn int                          // day of the complaint
	listing  int                          // 1 or 2 to dispute only that listing; 0 for both
	answers  map[int]risk.ComplaintAnswer // answers to the complaint, by day
	// adviceByDay is the expected advice on each of checkDays. A * marks a disputed listing, and
	// "clear" means not blacklisted.
	adviceByDay string
	finalState  string
}

// checkDays are the days on which the test acts and checks payments. No deadline falls on any of
// them.
var checkDays = []int{0, 4, 8, 22, 46, 58, 104}

func answerWith(a risk.ComplaintAct) risk.ComplaintAnswer { return risk.ComplaintAnswer{Act: a} }

var confirmAnswer = risk.ComplaintAnswer{Act: risk.ConfirmListing, Basis: risk.FactsChecked}

const leavingReporterCase = "a reporter leaves, and the hub does nothing"

// complaintCases covers the rows of the table in docs/desk/complaints.md, and some special cases.
var complaintCases = []disputedMerchant{
	{name: "neither reporter answers", adviceByDay: "deny* deny* step_up* clear clear clear clear", finalState: "lapsed"},
	{name: "only one reporter is asked, and does not answer", listing: 1, adviceByDay: "deny* deny* step_up* step_up step_up step_up step_up", finalState: "lapsed"},
	{name: "the reporters ask for documents, and get none", answers: map[int]risk.ComplaintAnswer{4: answerWith(risk.AskPapers)},
		adviceByDay: "deny* deny* deny* step_up* clear clear clear", finalState: "lapsed"},
	{name: "the reporters get documents, and answer late", answers: map[int]risk.ComplaintAnswer{4: answerWith(risk.AskPapers), 8: answerWith(risk.SendPapers), 22: confirmAnswer},
		adviceByDay: "deny* deny* deny* deny* deny* deny* step_up*", finalState: "confirmed"},
	{name: "the reporters concede", answers: map[int]risk.ComplaintAnswer{4: answerWith(risk.Concede)}, adviceByDay: "deny* clear clear clear clear clear clear", finalState: "conceded"},
	{name: "the hub does not decide", answers: map[int]risk.ComplaintAnswer{0: confirmAnswer},
		adviceByDay: "deny* deny* deny* deny* step_up* step_up* step_up*", finalState: "confirmed"},
	{name: "the hub upholds", answers: map[int]risk.ComplaintAnswer{4: confirmAnswer, 8: answerWith(risk.Uphold)}, adviceByDay: "deny* deny* deny deny deny deny deny", finalState: "upheld"},
	{name: "the hub amends", answers: map[int]risk.ComplaintAnswer{4: confirmAnswer, 8: {Act: risk.Amend, AtMost: risk.Observe}},
		adviceByDay: "deny* deny* observe observe observe observe observe", finalState: "amended"},
	{name: "the hub decides that the merchant is a victim", answers: map[int]risk.ComplaintAnswer{4: confirmAnswer, 8: answerWith(risk.Amend)},
		adviceByDay: "deny* deny* step_up step_up step_up step_up step_up", finalState: "amended"},
	{name: "the hub overturns", answers: map[int]risk.ComplaintAnswer{4: confirmAnswer, 8: answerWith(risk.Overturn)}, adviceByDay: "deny* deny* clear clear clear clear clear", finalState: "overturned"},
	{name: "the filer cancels the complaint", answers: map[int]risk.ComplaintAnswer{4: answerWith(risk.Cancel)}, adviceByDay: "deny* deny deny deny deny deny deny", finalState: "cancelled"},
	// Days 48 to 55 are holidays, which do not count towards deadlines.
	{name: "a holiday extends the deadlines", openedOn: 46, adviceByDay: "deny deny deny deny deny* deny* clear", finalState: "lapsed"},
	{name: leavingReporterCase, openedOn: 46, listing: 2, adviceByDay: "deny deny deny deny deny* deny* step_up", finalState: "lapsed"},
	{name: "a reporter has left", openedOn: 58, answers: map[int]risk.ComplaintAnswer{58: confirmAnswer}, adviceByDay: "deny deny deny deny deny deny* step_up*", finalState: "confirmed"},
}

// longRunNetwork is a simulated network for tests that span months.
type longRunNetwork struct {
	*testing.T
	*World
	day        int
	down       string // a node that advanceClock leaves stopped
	size       uint64 // ledger size after the last command
	listings   map[string][]risk.ListingID
	complaints map[string][]risk.ID
}

// newLongRunNetwork starts a network with one node per given institution, or four nodes by default.
func newLongRunNetwork(t *testing.T, dir string, institutions ...string) (w *longRunNetwork, cleanup func()) {
	t.Helper()
	world, err := newWorld(settings{seed: 1, dir: dir, nodes: max(4, len(institutions)), institutions: institutions, log: simLog()})
	w = &longRunNetwork{T: t, World: world, listings: map[string][]risk.ListingID{}, complaints: map[string][]risk.ID{}}
	cleanup = func() {
		if err := world.stop(); err != nil {
			t.Error(err)
		}
	}
	if err != nil {
		cleanup()
		t.Fatal(err)
	}
	w.awaitReady()
	return w, cleanup
}

// advanceToDay moves the clock to a day.
func (w *longRunNetwork) advanceToDay(day int) {
	w.Helper()
	w.day = day
	w.advanceClock(time.Duration(day) * 24 * time.Hour)
}

// advanceClock moves the clock to target. It stops the nodes meanwhile, so that skipping months is
// fast.
func (w *longRunNetwork) advanceClock(target time.Duration) {
	w.Helper()
	for _, m := range w.machines {
		if m.currentProcess != nil { // the node is running
			if err := m.halt(); err != nil {
				w.Fatal(err)
			}
		}
	}
	time.Sleep(target - w.now())
	for _, m := range w.machines {
		if m.Name != w.down {
			w.startNode(m)
		}
	}
	w.awaitReady()
}

func (w *longRunNetwork) startNode(m *machine) {
	w.Helper()
	if err := m.restart(); err != nil {
		w.Fatal(err)
	}
}

// awaitReady waits until all running nodes are ready, and Raft's voters can take part in elections.
func (w *longRunNetwork) awaitReady() {
	w.Helper()
	if err := w.await(time.Minute, func() error {
		for _, m := range w.machines {
			n := m.running()
			if n == nil {
				continue
			}
			if err := n.Ready(); err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
		}
		return w.checkVoters()
	}); err != nil {
		w.Fatalf("day %d: %v", w.day, err)
	}
}

// runAs calls run with an institution's client and signing keys.
func (w *longRunNetwork) runAs(name string, run func(ctx context.Context, c *client.Client, a *client.Author) (*apiv1.Receipt, error)) *apiv1.Receipt {
	w.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	c, err := w.dial("person-"+name, name, nil)
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	a, err := client.NewAuthor(ctx, c)
	if err != nil {
		w.Fatal(err)
	}
	receipt, err := run(ctx, c, a)
	if err != nil {
		w.Fatalf("day %d: %s: %v", w.day, name, err)
	}
	w.size = receipt.Leaf + 1
	return receipt
}

// receiptRecorder records the receipt of an importer's last command.
type receiptRecorder struct {
	*client.Author
	receipt *apiv1.Receipt
}

func (l *receiptRecorder) Do(ctx context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (receipt *apiv1.Receipt, err error) {
	l.receipt, err = l.Author.Do(ctx, p, items, bodies)
	return l.receipt, err
}

// merchantNumbers derives merchant numbers from names, one per line. It removes commas, which are
// not allowed.
func merchantNumbers(names []string) string {
	return "0102/" + strings.ReplaceAll(strings.Join(names, "\n0102/"), ",", "")
}

func (w *longRunNetwork) reportMerchants(institution string, names []string) {
	w.Helper()
	receipt := w.runAs(institution, func(ctx context.Context, c *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		keys, err := c.Keyring(ctx)
		if err != nil {
			return nil, err
		}
		template := client.NewReport(risk.KindMerchant, time.Now())
		for field, text := range map[string]string{"code": "12", "tier": "3", "expires": "300d", "advice": "deny", "note": publicNote} {
			if err := template.Set(field, text); err != nil {
				return nil, err
			}
		}
		rows, err := template.OpenRows(strings.NewReader(merchantNumbers(names)), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "merchant"})
		if err != nil {
			return nil, err
		}
		author := &receiptRecorder{Author: a}
		importer := &client.Importer{Template: template, Keys: keys, To: author, InFlight: 1, Reject: func(r client.Reject) error { return fmt.Errorf("%s", r.Reason) }}
		_, err = importer.Run(ctx, rows)
		return author.receipt, err
	})
	for i, name := range names {
		id, err := risk.ParseItemID(receipt.Outcomes[i].Listing)
		if err != nil {
			w.Fatal(err)
		}
		w.listings[name] = append(w.listings[name], id)
	}
}

// complain files the complaints about merchants, and returns how many were refused.
func (w *longRunNetwork) complain(disputed ...disputedMerchant) (refused int) {
	w.Helper()
	var prepared []complaints.PreparedComplaint
	for _, m := range disputed {
		w.complaints[m.name] = nil
		for i, id := range w.listings[m.name] {
			if m.listing != 0 && m.listing != i+1 {
				continue
			}
			// Discard the complainant's secret receipt, and keep only the complaint id derived from it.
			_, complaint := complaints.NewComplaintReceipt()
			w.complaints[m.name] = append(w.complaints[m.name], complaint)
			// Words is the text of the complaint, which is empty here.
			prepared = append(prepared, complaints.PreparedComplaint{Filing: risk.Filing{Listing: id, Complaint: complaint, Ground: risk.WrongFacts}, Words: risk.NewBody(nil)})
		}
	}
	return countRefusals(w.runAs("member-3", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return complaints.Complain(ctx, a, prepared)
	}))
}

// sendAnswers sends the answers that are planned for today.
func (w *longRunNetwork) sendAnswers() {
	w.Helper()
	answers := map[string][]complaints.PreparedAct{}
	for _, m := range complaintCases {
		answer, hasAnswer := m.answers[w.day]
		if !hasAnswer {
			continue
		}
		for i, id := range w.complaints[m.name] {
			institution := fmt.Sprint("member-", i+1)
			switch answer.Act {
			case risk.SendPapers, risk.Cancel:
				institution = "member-3"
			case risk.Uphold, risk.Amend, risk.Overturn:
				institution = "hub"
			}
			if answer.Complaint = id; m.name == "a reporter has left" && i == 1 {
				continue
			}
			answers[institution] = append(answers[institution], complaints.PreparedAct{ComplaintAnswer: answer, Words: risk.NewBody(nil)})
		}
	}
	for _, institution := range slices.Sorted(maps.Keys(answers)) {
		receipt := w.runAs(institution, func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			return complaints.AnswerComplaints(ctx, a, answers[institution])
		})
		if n := countRefusals(receipt); n > 0 {
			w.Errorf("day %d: %d answers from %s were refused: %v", w.day, n, institution, receipt.Outcomes)
		}
	}
}

func countRefusals(receipt *apiv1.Receipt) (n int) {
	for _, result := range receipt.Outcomes {
		if result.Status == risk.Refused.String() {
			n++
		}
	}
	return n
}

// compareAnswers compares each node's advice with the expected advice for today.
func (w *longRunNetwork) compareAnswers() {
	w.Helper()
	for _, node := range w.machines {
		c, err := w.dial("shop", node.Institution, node)
		if err != nil {
			w.Fatal(err)
		}
		for _, m := range complaintCases {
			want := strings.Fields(m.adviceByDay)[slices.Index(checkDays, w.day)]
			if got := w.checkMerchant(c, m.name); got != want {
				w.Errorf("day %d: %s: %s advises %s, want %s", w.day, m.name, node.Name, got, want)
			}
		}
		c.Close()
	}
}

func (w *longRunNetwork) checkMerchant(c *client.Client, name string) string {
	w.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	q := client.Question{MinSize: w.size}
	if err := q.Set("payee.merchant", merchantNumbers([]string{name})); err != nil {
		w.Fatal(err)
	}
	answer, err := c.Check(ctx, &q)
	if err != nil {
		w.Fatalf("day %d: %s: %v", w.day, name, err)
	}
	if !answer.Listed {
		return "clear"
	}
	if slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.State == "disputed" }) {
		return answer.Advice + "*"
	}
	return answer.Advice
}

// The table in docs/desk/complaints.md must hold for real nodes over three simulated months.
func TestComplaintsOverMonths(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, cleanup := newLongRunNetwork(t, dir)
		defer cleanup()
		var names []string
		for _, m := range complaintCases {
			names = append(names, m.name)
		}
		for i := range 400 { // many correct reports keep the reporters' reputation high
			names = append(names, fmt.Sprint("bad ", i))
		}
		w.reportMerchants("member-1", names)
		w.reportMerchants("member-2", names)
		w.runAs("member-3", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			var confirmed []risk.ListingID // confirmations raise the reporters' reputation
			for i := range 20 {
				confirmed = append(confirmed, w.listings[fmt.Sprint("bad ", i)]...)
			}
			return client.SendFinding(ctx, a, risk.FoundCorrect, confirmed...)
		})
		for _, day := range checkDays {
			if w.down = ""; day == 8 {
				w.down = "n3" // this voter misses the decisions of the day
			}
			if day > 0 {
				w.advanceToDay(day)
			}
			w.runTodaysEvents()
			if w.down != "" {
				w.startNode(w.machines[2])
				w.awaitReady()
			}
			w.compareAnswers()
			w.compareInboxes()
		}
		for _, m := range complaintCases {
			if got := w.complaint(m.name); got.State != m.finalState {
				t.Errorf("%s: the complaint is %s, want %s", m.name, got.State, m.finalState)
			}
		}
		if n := w.fileAgain("the filer cancels the complaint"); n > 0 {
			t.Errorf("after 100 days: got %d refused complaints, want 0", n)
		}
	})
}

// compareInboxes checks the reporter's and the filer's inbox entries for an unanswered complaint.
func (w *longRunNetwork) compareInboxes() {
	w.Helper()
	for nodeIndex, entryTypeByDay := range map[int]map[int]string{1: {4: "complaint_waits", 8: "complaint_late", 22: "complaint_ended"}, 3: {4: "complaint_moved", 8: "complaint_moved", 22: "complaint_ended"}} {
		if entryTypeByDay[w.day] == "" {
			continue
		}
		c, err := w.dial("clerk", w.machines[nodeIndex].Institution, w.machines[nodeIndex])
		if err != nil {
			w.Fatal(err)
		}
		id := w.complaints["neither reporter answers"][0].String()
		if err := w.await(2*time.Minute, func() error {
			got := "nothing"
			err := c.Inbox(context.Background(), 0, nil, func(e *apiv1.InboxEntry) error {
				if e.Complaint == id {
					got = fmt.Sprint(e.State, " ", e.What)
				}
				return nil
			})
			if err == nil && got != "new "+entryTypeByDay[w.day] {
				err = fmt.Errorf("the inbox of %s has %s, want new %s", c.Profile().Institution, got, entryTypeByDay[w.day])
			}
			return err
		}); err != nil {
			w.Errorf("day %d: %v", w.day, err)
		}
		c.Close()
	}
}

func (w *longRunNetwork) runTodaysEvents() {
	w.Helper()
	sendAsHub := func(p risk.Params) {
		w.Helper()
		w.runAs("hub", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			return a.Do(ctx, p, nil, nil)
		})
	}
	switch w.day {
	case 22:
		if n := w.fileAgain("the filer cancels the complaint"); n != 2 {
			w.Errorf("after 18 days: got %d refused complaints, want 2", n)
		}
	case 46:
		from := w.createdAt.AddDate(0, 0, 48).UnixMilli()
		sendAsHub(&risk.SetHolidays{Periods: []risk.Holiday{{From: from, To: from + (7 * 24 * time.Hour).Milliseconds()}}})
	case 58:
		sendAsHub(&risk.ChangeStage{Reporter: w.reporterID("member-2"), To: risk.StageSuspended})
		if c := w.complaint(leavingReporterCase); c.State != "referred" || c.WaitsFor != "hub" {
			w.Errorf("after the reporter left: got state %s, waiting for %s; want referred, waiting for hub", c.State, c.WaitsFor)
		}
	}
	var opened []disputedMerchant
	for _, m := range complaintCases {
		if m.openedOn == w.day {
			opened = append(opened, m)
		}
	}
	if len(opened) > 0 && w.complain(opened...) > 0 {
		w.Errorf("day %d: complaints are refused", w.day)
	}
	w.sendAnswers()
}

func (w *longRunNetwork) reporterID(name string) risk.ID {
	w.Helper()
	profile, err := client.LoadProfile(w.Plan.Profiles[name])
	if err != nil {
		w.Fatal(err)
	}
	id, _, err := profile.Signers()
	if err != nil {
		w.Fatal(err)
	}
	return id
}

// complaint reads a complaint at the node of member-3, which filed it.
func (w *longRunNetwork) complaint(name string) *apiv1.Complaint {
	w.Helper()
	c, err := w.dial("reader", "member-3", w.machines[3])
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	got, err := c.Complaint(context.Background(), w.complaints[name][0].String(), w.size)
	if err != nil {
		w.Fatalf("%s: %v", name, err)
	}
	return got
}

// fileAgain files the same complaint a second time, and returns how many complaints were refused.
func (w *longRunNetwork) fileAgain(name string) (refused int) {
	w.Helper()
	complaints := w.complaints[name]
	defer func() { w.complaints[name] = complaints }()
	return w.complain(disputedMerchant{name: name})
}
