package subjectindex_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestActivityCoversAllNodesOrSaysWhyNot(t *testing.T) {
	options := testnet.Options{
		Dir: t.TempDir(), Nodes: 4, Voters: 1, Institutions: []string{"hub", "member-1", "member-1", "member-2"}, Now: time.Now(),
		Tune: func(c *config.Config) {
			if c.Name == "n4" {
				c.Journal.Keep = 0
			}
		},
	}
	network := must(testnet.NewLocal(t.Context(), options, slog.New(slog.DiscardHandler)))
	defer func() { _ = network.Stop() }()
	clients := map[string]*client.Client{}
	for name, institution := range map[string]string{"n2": "member-1", "n3": "member-1", "n4": "member-2"} {
		clients[name] = must(network.Client(institution, name))
		defer clients[name].Close()
		for _, order := range []string{"at both", "at " + name} {
			q := &client.Question{}
			if err := errors.Join(q.Set("payee.merchant", "0102/4711"), q.Set("payer.email", name+"@example.com"), q.Set("transaction_id", order)); err != nil {
				t.Fatal(err)
			}
			must(clients[name].Check(t.Context(), q))
		}
	}
	must(clients["n2"].ReportOutcomes(t.Context(), []*apiv1.PaymentOutcome{{TransactionId: "at n3", Result: "charged_back"}}))
	request := &apiv1.GetActivityRequest{Subject: must(clients["n2"].DecisionSubject(t.Context(), "merchant", "0102/4711")), WithOtherPayees: true}
	got := must(clients["n2"].Activity(t.Context(), request))
	if ids := fmt.Sprint(got.TransactionIds); ids != "[at both at both at n2 at n3]" || got.Payers.Count != 2 || got.Payers.First[0].Frauds != 1 {
		t.Errorf("got %v; want two payments of each payer, and the fraud at n3", got)
	}
	if c := got.Coverage; c.OldestMs == 0 || c.SearchedFromMs != 0 || len(c.Unreachable) > 0 {
		t.Errorf("got the coverage %v, want all", c)
	}
	if _, err := clients["n4"].Activity(t.Context(), request); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a journal: got %v", err)
	}

	if err := network.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	got = must(clients["n2"].Activity(t.Context(), request))
	if ids := fmt.Sprint(got.TransactionIds); ids != "[at both at both at n2 at n3]" || len(got.Coverage.Unreachable) > 0 {
		t.Errorf("got %v; want the payments of n3 from the copy", got)
	}
	request.Subject.Tokens[0].Epoch++ // as if the answers were from before a new key
	got = must(clients["n2"].Activity(t.Context(), request))
	if got.Coverage.SearchedFromMs == 0 || len(got.Newest) != 4 {
		t.Errorf("got %v; want the other key named", got)
	}

	if err := errors.Join(network.Kill("n2"), network.Start("n2"), network.AwaitReady(t.Context(), "n2")); err != nil {
		t.Fatal(err)
	}
	restarted := must(network.Client("member-1", "n2"))
	defer restarted.Close()
	got = must(restarted.Activity(t.Context(), request))
	if !slices.Equal(got.Coverage.Unreachable, []string{"n3"}) || len(got.Newest) != 4 {
		t.Errorf("got %v; want n3 named, because it has not answered since the start", got)
	}
}
