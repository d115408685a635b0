package imports

import (
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// fakeJournal pretends that some tokens (hashed identifiers) appeared in recent payments. A nil
// fakeJournal means no journal.
type fakeJournal struct {
	tokensInPayments []risk.Token
	since            time.Time
}

func (j *fakeJournal) FindPaid(_ risk.Kind, tokens []risk.Token) (indexes []uint32, since time.Time, hasJournal bool, err error) {
	if j == nil {
		return nil, since, false, nil
	}
	for i, token := range tokens {
		if slices.Contains(j.tokensInPayments, token) {
			indexes = append(indexes, uint32(i))
		}
	}
	return indexes, j.since, true, nil
}

// testService is the Service on one node of the institution "member". The other nodes are down.
type testService struct {
	*ledgertest.Ledger
	*Service
}

func newTestService(t *testing.T, journal *fakeJournal) *testService {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	service := &testService{Ledger: ledgertest.New(t)}
	now := func() time.Time { return service.At }
	checker, err := check.New(check.Config{Now: now})
	must(err)
	afterTransaction := func(changes store.TransactionChanges) { checker.ApplyBatch(serving.BatchOf(changes)) }
	service.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: afterTransaction})
	must(err)
	view, err := serving.WholeState(service.Store)
	must(err)
	checker.Begin(serving.Source(service.Store.Reader()), view)
	service.CreateNetwork([32]byte{1}) // founds a new network
	settings := config.Default()
	settings.Data = t.TempDir()
	e := &env.Env{Config: &settings, ID: risk.ID{1}, Identity: identity.Identity{Institution: "member"}, Log: slog.New(slog.DiscardHandler), Now: now, Nodes: service.Store.Nodes,
		Dial: func(*risk.NodeRecord) (grpc.ClientConnInterface, error) {
			return nil, status.Error(codes.Unavailable, "connection refused")
		}}
	records := shared.New(e)
	service.Service, err = New(e, records, journal, service.Store, checker)
	must(err)
	service.Copies = copies.New(e)
	t.Cleanup(func() {
		for _, err := range []error{records.Close(), service.Store.Close()} {
			if err != nil {
				t.Error(err)
			}
		}
	})
	return service
}

func (service *testService) addNode(number byte, name, institution string) {
	service.Apply(service.Hub, &risk.NodeRecord{Node: risk.ID{number}, Name: name, Institution: institution, Raft: name + ":1", API: name + ":2", HTTP: name + ":3",
		Suffrage: risk.NonVoter, LogKey: service.Hub.Public(0)}, nil, nil)
}

func testToken(n byte) risk.Token { return risk.Token{15: n} }

func TestFindPaidNamesTheSiblingsThatWereNeverCopied(t *testing.T) {
	service := newTestService(t, &fakeJournal{tokensInPayments: []risk.Token{testToken(1), testToken(3), testToken(4)}, since: time.UnixMilli(1_000)})
	service.addNode(1, "first", "member")
	service.addNode(2, "down", "member")
	service.addNode(9, "stranger", "another")
	log, err := recordlog.Open(t.TempDir(), recordlog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	service.Copies = copies.New(service.Env, copies.Log{Name: "allowed", Log: log})
	var running sync.WaitGroup
	running.Go(func() { _ = service.Copies.Run(t.Context()) })
	t.Cleanup(func() {
		running.Wait()
		_ = log.Close()
	})
	service.Report(service.Members[0], 1, testToken(4))
	service.Report(service.Members[1], 1, testToken(3))

	var tokens []byte
	for n := range byte(5) {
		token := testToken(n)
		tokens = append(tokens, token[:]...)
	}
	got, err := service.FindPaid(t.Context(), &apiv1.FindPaidRequest{Kind: "phone", Tokens: tokens, Reporter: service.Members[0].ID.String()})
	indexesInPayments, unreachableNodes := []uint32{1, 3, 4}, []string{"down"}
	want := &apiv1.FindPaidResponse{Paid: indexesInPayments, Listed: []uint32{4}, SinceMs: 1_000, Silent: unreachableNodes}
	if err != nil || !proto.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestFindPaidNamesANodeWithoutJournal(t *testing.T) {
	service := newTestService(t, nil)
	service.addNode(1, "no-journal", "member")
	got, err := service.FindPaid(t.Context(), &apiv1.FindPaidRequest{Kind: "phone", Tokens: make([]byte, tokenSize)})
	if want := (&apiv1.FindPaidResponse{WithoutJournal: []string{"no-journal"}}); err != nil || !proto.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestInvalidFindPaidRequestsAreRefused(t *testing.T) {
	service := newTestService(t, &fakeJournal{})
	for name, req := range map[string]*apiv1.FindPaidRequest{
		"half a token":    {Kind: "phone", Tokens: make([]byte, 24)},
		"no kind":         {Tokens: make([]byte, 16)},
		"too many tokens": {Kind: "phone", Tokens: make([]byte, 16*(maxTokens+1))},
	} {
		if _, err := service.FindPaid(t.Context(), req); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%s: got %v, want InvalidArgument", name, err)
		}
	}
}

// importList evaluates and records an import. subjects is the number of entries in the list, and
// subjectsInPayments is how many of them appeared in recent payments. It returns whether the import
// is unusual.
func (service *testService) importList(t *testing.T, list string, subjects, subjectsInPayments uint64) (unusual bool) {
	t.Helper()
	// ImportShare says what share of a list appeared in recent payments.
	importCounts := &apiv1.ImportShare{List: list, Subjects: subjects, Paid: subjectsInPayments}
	verdict, err := service.JudgeImport(t.Context(), importCounts)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := service.NoteImport(t.Context(), &apiv1.NoteImportRequest{Share: importCounts}); err != nil {
		t.Fatal(err)
	}
	service.At = service.At.Add(24 * time.Hour)
	return verdict.Unusual
}

// If customers have recently paid many subjects of a blacklist, the list probably contains honest
// merchants by mistake. Such an import is unusual.
func TestUnusualImportsAreRecognised(t *testing.T) {
	type step struct {
		subjects, subjectsInPayments uint64
		unusual                      bool
	}
	for name, steps := range map[string][]step{
		"a first import with many subjects in payments": {{3000, 240, true}},
		"a first import with few subjects in payments":  {{3000, 19, false}},
		"a nightly list with a mistake":                 {{300_000, 2, false}, {300_000, 3, false}, {300_000, 1, false}, {303_000, 240, true}},
		"a nightly list with few subjects in payments":  {{300_000, 3, false}, {300_000, 3, false}, {300_000, 29, false}, {300_000, 20, false}},
		"no subjects in payments before":                {{500, 0, false}, {500, 20, true}},
		"a list with most subjects in payments":         {{20, 15, false}, {20, 15, false}, {140, 140, false}, {3000, 2900, true}},
	} {
		t.Run(name, func(t *testing.T) {
			service := newTestService(t, nil)
			for i, step := range steps {
				if unusual := service.importList(t, "black-own-1", step.subjects, step.subjectsInPayments); unusual != step.unusual {
					t.Errorf("import %d: %d of %d: unusual %t", i, step.subjectsInPayments, step.subjects, unusual)
				}
			}
		})
	}
}

func TestConfirmedImportBecomesBaseline(t *testing.T) {
	service := newTestService(t, nil)
	unconfirmed, _ := (&apiv1.KeptImports{Imports: []*apiv1.KeptImport{{Subjects: 1000, Paid: 300, Entry: "import-1-7"}}}).MarshalVT()
	if err := service.lists.Put(shared.Record{ID: "a", Value: string(unconfirmed)}); err != nil {
		t.Fatal(err)
	}
	if !service.importList(t, "a", 1000, 310) {
		t.Error("a stored, unconfirmed import was used as a baseline")
	}
	for range 2 * maxSavedImports {
		if service.importList(t, "a", 1000, 310) {
			t.Fatal("the list is unusual although a person has confirmed it")
		}
	}
	service.importList(t, "", 1000, 300)
	if !service.importList(t, "", 1000, 300) {
		t.Error("imports without a list name are compared with each other")
	}
}
