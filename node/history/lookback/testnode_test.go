package lookback

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// testNode answers checks for the institution "member". It records each check in a log, which its
// [Keeper] searches when a listing changes. Tests apply other institutions' listings directly to its state.
type testNode struct {
	*ledgertest.Ledger
	keeper  *Keeper
	service *serving.Service
	checker *check.Checker
	keys    *serving.Keys

	t       testing.TB
	env     *env.Env
	diskErr error // returned by the keeper's writeError
	answers *answers.Service
	// writesNotes makes the node write a note for each check and mark no record, as v0.3.0 did.
	writesNotes bool
	queuedNotes []*store.PaymentNote
	// counterBytes is the memory for velocity counters. Zero is enough for a few hundred payments.
	counterBytes int64
	ownLists     []check.ExceptionChange     // the last private list
	formerTokens map[risk.Token][]risk.Token // for reportToken
}

func newTestNode(t testing.TB) *testNode { return newSibling(t, 0) }

// newSibling returns one of the institution's nodes. Each has a ledger of its own, and copies nothing by itself.
func newSibling(t testing.TB, number byte) *testNode {
	t.Helper()
	secret := serving.TokenKey{Epoch: 1, Secret: [32]byte{1, 31: 9}}
	node := &testNode{t: t, Ledger: ledgertest.New(t), keys: serving.NewKeys([]serving.TokenKey{secret}, nil)}
	settings := config.Default()
	settings.Name, settings.Data = fmt.Sprint("n", number+1), t.TempDir()
	node.env = &env.Env{Config: &settings, Identity: identity.Identity{Institution: "member"}, Log: slog.New(slog.DiscardHandler),
		ID: risk.ID{number}, Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil }, Now: node.now, Closing: make(chan struct{})}
	node.open()
	t.Cleanup(node.close)
	node.CreateNetwork(secret.Secret) // founds the network
	return node
}

// open opens the node's files, as at startup.
func (node *testNode) open() {
	node.t.Helper()
	must := func(err error) {
		if err != nil {
			node.t.Fatal(err)
		}
	}
	var err error
	node.env.Converter = node.keys.Converter()
	counters := check.NewVelocityCounters(100, 0, node.counterBytes)
	// The option Nobody is a function that recognizes placeholder identifiers.
	node.checker, err = check.New(check.Config{Now: node.now, Nobody: node.keys.NonIdentifyingNote, Products: node.keys.Products, Dynamics: counters})
	must(err)
	// The store calls OnCut after each transaction.
	node.Store, err = store.Open(filepath.Join(node.env.Config.Data, "state"), store.Options{Logger: node.env.Log, OnCut: node.handleTransaction})
	must(err)
	node.keeper, err = Open(node.env, node.Store, node.checker, func() error { return node.diskErr })
	must(err)
	answersEnv, settings := *node.env, *node.env.Config
	if node.writesNotes {
		settings.Journal.Keep = 0
		answersEnv.Config = &settings
	}
	node.answers, err = answers.Open(&answersEnv, func() error { return node.diskErr }, node.keys)
	must(err)
	if !node.writesNotes {
		must(node.keeper.UseLog(node.answers.Checks))
	}
	must(node.keys.Refresh(node.Store))
	view, err := serving.WholeState(node.Store)
	must(err)
	node.checker.Begin(serving.Source(node.Store.Reader()), view)
	node.checker.MarkViewComplete(node.At)
	node.keeper.Resume(view.Head.Size)
	node.startService(node.keeper)
}

// startService starts the check service, which records checks with keeper.
func (node *testNode) startService(keeper *Keeper) {
	record := keeper.Record
	if node.writesNotes {
		record = node.queueNote
	}
	node.service = serving.New(serving.Config{Institution: "member", Now: node.now, Checker: node.checker, Keys: node.keys, Stage: &serving.AnswerUsage{},
		Metrics:    serving.NewMetrics(prometheus.NewRegistry()),
		IsServed:   func(caller identity.Identity) bool { return caller.Institution != "stranger" },
		MaySendRaw: func(identity.Identity) error { return nil }, Record: record,
		Decisions: node.answers.Recorder})
}

func (node *testNode) close() {
	node.t.Helper()
	if err := node.Store.Close(); err != nil {
		node.t.Error(err)
	}
	if err := errors.Join(node.keeper.Close(), node.answers.Close()); err != nil {
		node.t.Error(err)
	}
}

// restart calls change while the node is down.
func (node *testNode) restart(change func(*config.Config)) {
	node.t.Helper()
	node.close()
	change(node.env.Config)
	node.open()
}

// searchEverything performs the daily search.
func (node *testNode) searchEverything() {
	node.t.Helper()
	node.keeper.backlog.add(0, true)
	node.searchListingChanges()
}

// handleTransaction passes a store transaction to the checker and the keeper, as a real node does.
func (node *testNode) handleTransaction(tx store.TransactionChanges) {
	if tx.ScopesChanged || tx.EpochsChanged {
		if err := node.keys.Refresh(node.Store); err != nil {
			node.t.Error(err)
		}
	}
	batch := serving.BatchOf(tx)
	if tx.RulesChanged {
		if err := serving.FillRules(&batch, node.Store, "member"); err != nil {
			node.t.Error(err)
		}
	}
	node.checker.ApplyBatch(batch)
	node.keeper.HandleTransaction(&tx)
}

// reportPhones blacklists phones on behalf of reporter and returns the first listing's ID.
func (node *testNode) reportPhones(reporter ledgertest.Author, level risk.Level, phones ...string) risk.ListingID {
	node.t.Helper()
	var tokens []risk.Token
	for _, phone := range phones {
		tokens = append(tokens, node.phoneTokens(phone)[0].Token)
	}
	return node.Report(reporter, level, tokens...)
}

func (node *testNode) phoneTokens(phone string) []risk.TokenLookup {
	node.t.Helper()
	keys := node.keys.Current()
	tokens, err := keys.Ring.AppendLookups(nil, risk.KindPhone, phone, keys.Scopes)
	if err != nil {
		node.t.Fatal(err)
	}
	return tokens
}

func (node *testNode) lift(reporter ledgertest.Author, id risk.ListingID) {
	node.t.Helper()
	node.Change(reporter, risk.ItemLift, risk.LiftWrongReport, id)
}

// checkPayment checks a payment on behalf of institution. The note stays in the queue.
func (node *testNode) checkPayment(institution, transactionID, phone string) *apiv1.CheckResponse {
	node.t.Helper()
	return node.checkSubjects(institution, &apiv1.Payment{TransactionId: transactionID}, &apiv1.Subject{Kind: "phone", Role: "payee", Value: phone})
}

// checkWithTokens is like checkPayment, but sends hashes (tokens) instead of the raw phone number.
func (node *testNode) checkWithTokens(institution, transactionID, phone string) *apiv1.CheckResponse {
	node.t.Helper()
	subject := &apiv1.Subject{Kind: "phone", Role: "payee"}
	for _, a := range node.phoneTokens(phone) {
		subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Epoch: uint32(a.Epoch), Token: a.Token[:]})
	}
	return node.checkSubjects(institution, &apiv1.Payment{TransactionId: transactionID}, subject)
}

func (node *testNode) checkSubjects(institution string, payment *apiv1.Payment, subjects ...*apiv1.Subject) *apiv1.CheckResponse {
	node.t.Helper()
	payment.Amount, payment.Currency = 9900, "CNY"
	answer, err := node.service.Answer(context.Background(), &apiv1.CheckRequest{Payment: payment,
		ScopesVersion: node.keys.Current().ScopesVersion, Subjects: subjects},
		identity.Identity{Institution: institution, Role: identity.RoleHub})
	if err != nil {
		node.t.Fatal(err)
	}
	return answer
}

func (node *testNode) now() time.Time { return node.At }

// searchListingChanges performs one round of Run: it writes the queued notes and searches for changes.
func (node *testNode) searchListingChanges() {
	node.t.Helper()
	node.writeNotes()
	keys, searchAll, size := node.keeper.backlog.take()
	if err := node.keeper.search(context.Background(), keys, searchAll, size); err != nil {
		node.t.Fatal(err)
	}
}

func (node *testNode) writeNotes() {
	node.t.Helper()
	_, err := node.keeper.checks.Newest() // flushes the log
	if err := errors.Join(err, node.writeQueuedNotes(), node.keeper.expire()); err != nil {
		node.t.Fatal(err)
	}
}

type alertStream struct {
	grpc.ServerStream
	ctx    context.Context
	list   []*apiv1.Alert
	onSend func()
}

func (s *alertStream) Context() context.Context { return s.ctx }

func (s *alertStream) Send(a *apiv1.Alert) error {
	s.list = append(s.list, a)
	if s.onSend != nil {
		s.onSend()
	}
	return nil
}

func (node *testNode) alerts(cursor uint64) []*apiv1.Alert {
	node.t.Helper()
	stream := &alertStream{ctx: context.Background()}
	if err := NewService(node.keeper).WatchAlerts(&apiv1.WatchAlertsRequest{After: cursor}, stream); err != nil {
		node.t.Fatal(err)
	}
	return stream.list
}

// wantAlerts checks the alerts after cursor and returns the new cursor. Each wanted alert has the
// format "CHANGE TRANSACTION EARLIER-ADVICE CURRENT-ADVICE".
func (node *testNode) wantAlerts(cursor uint64, want ...string) uint64 {
	node.t.Helper()
	var got []string
	for _, alert := range node.alerts(cursor) {
		got = append(got, alert.What+" "+alert.TransactionId+" "+alert.AdviceThen+" "+alert.AdviceNow)
		if alert.Cursor <= cursor {
			node.t.Errorf("got cursor %d, want more than %d", alert.Cursor, cursor)
		}
		cursor = alert.Cursor
	}
	if len(got) != len(want) {
		node.t.Fatalf("got alerts %q, want %q", got, want)
	}
	for i := range want {
		if got[i] != want[i] {
			node.t.Errorf("alert %d is %q, want %q", i, got[i], want[i])
		}
	}
	return cursor
}
