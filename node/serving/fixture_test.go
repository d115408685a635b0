package serving

import (
	"context"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// nodeCaller belongs to the institution that runs the node. otherCaller belongs to another institution.
var nodeCaller, otherCaller = identity.Identity{Institution: "member", Role: "member"}, identity.Identity{Institution: "bank", Role: "hub"}

// fixture is a Service backed by the ledger of a test network. Tests apply commands to the ledger
// and control the clock.
type fixture struct {
	*Service
	*ledgertest.Ledger
	t testing.TB
}

// newFixture returns a fixture for a new network with two members.
func newFixture(t testing.TB, edits ...func(*Config, *check.Config)) *fixture {
	t.Helper()
	f := &fixture{t: t, Ledger: ledgertest.New(t)}
	secret := TokenKey{Epoch: 1, Secret: [32]byte{1, 31: 9}}
	// Stage says how the institution may use answers. The zero value permits every use.
	config := Config{Institution: nodeCaller.Institution, Now: func() time.Time { return f.At }, Keys: NewKeys([]TokenKey{secret}, nil),
		Stage: &AnswerUsage{}, Metrics: NewMetrics(prometheus.NewRegistry()),
		CallerOf:   func(context.Context) identity.Identity { return nodeCaller },
		IsServed:   func(caller identity.Identity) bool { return caller == nodeCaller },
		MaySendRaw: func(identity.Identity) error { return nil }, Record: func(*identity.Identity, *check.Query, *risk.Verdict) {}}
	// The callback Nobody detects placeholder values, such as "unknown". The callback Noted counts
	// the fields that have an unrecognized value.
	checkConfig := check.Config{Now: config.Now, Nobody: config.Keys.NonIdentifyingNote, Products: config.Keys.Products, Noted: config.Metrics.CountBadField}
	for _, edit := range edits {
		edit(&config, &checkConfig)
	}
	var err error
	if config.Checker, err = check.New(checkConfig); err != nil {
		t.Fatal(err)
	}
	// OnCut is called with the changes of each committed transaction.
	if f.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: f.applyChanges}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Store.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := config.Keys.Refresh(f.Store); err != nil {
		t.Fatal(err)
	}
	initialBatch, err := WholeState(f.Store)
	if err != nil {
		t.Fatal(err)
	}
	config.Checker.Begin(Source(f.Store.Reader()), initialBatch)
	config.Checker.MarkViewComplete(f.At)
	f.Service = New(config)
	f.CreateNetwork(secret.Secret) // founds the network
	return f
}

// applyChanges updates the service after a store transaction, as a node does.
func (f *fixture) applyChanges(changes store.TransactionChanges) {
	if changes.ScopesChanged || changes.EpochsChanged {
		if err := f.keys.Refresh(f.Store); err != nil {
			f.t.Error(err)
		}
	}
	if changes.PermitsChanged {
		if err := f.keys.Permits.Load(f.Store); err != nil {
			f.t.Error(err)
		}
	}
	f.checker.ApplyBatch(BatchOf(changes))
}

// addListing blacklists an identifier on behalf of author.
func (f *fixture) addListing(author ledgertest.Author, level risk.Level, kind risk.Kind, value string) {
	f.t.Helper()
	subject, err := token.Normalise(kind, value)
	if card, lacksLuhn := token.CardWithoutLuhn(value); lacksLuhn && kind == risk.KindCard {
		subject = card
	} else if err != nil {
		f.t.Fatal(err)
	}
	listingToken := f.keys.Current().Ring.ListSubject(subject)
	// Part is the role of the listed subject, such as suspect or victim.
	content := risk.ListingBody{Token: listingToken.Token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
	data, err := content.Encode()
	if err != nil {
		f.t.Fatal(err)
	}
	body := risk.NewBody(data)
	f.Apply(author, &risk.Listings{}, []risk.Item{{Op: risk.ItemPublish, Kind: kind, Scope: listingToken.Scope, Code: 12, Level: level, List: risk.ListBlack,
		Expiry: f.At.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}}, []risk.Body{body})
}

// activateRules activates a rule set directly in the checker, bypassing the ledger.
func (f *fixture) activateRules(text string) {
	f.t.Helper()
	view := f.checker.Load()
	f.checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1, Text: []byte(text)}}})
	if f.checker.Load().Program == nil {
		f.t.Fatal("the rules do not compile")
	}
}

// checkSubject returns the answer to a check of one subject.
func (f *fixture) checkSubject(caller identity.Identity, subject *apiv1.Subject) *apiv1.CheckResponse {
	f.t.Helper()
	answer, err := f.Answer(f.t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 9900, Currency: "CNY"},
		ScopesVersion: f.keys.Current().ScopesVersion, Subjects: []*apiv1.Subject{subject}}, caller)
	if err != nil {
		f.t.Fatal(err)
	}
	return answer
}

// redis returns a Redis server that accepts every caller.
func (f *fixture) redis() *Redis {
	return NewRedis(f.Service, RedisConfig{CallerOf: func(net.Conn) identity.Identity { return nodeCaller }, MayAsk: func(net.Conn) error { return nil },
		Info: func() Info { return Info{Name: "n1", Ready: f.checker.Age() < time.Minute} }})
}
