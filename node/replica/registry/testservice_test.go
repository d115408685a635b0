package registry

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// testService is a [Service] whose state changes only when a test applies commands.
type testService struct {
	*ledgertest.Ledger
	*Service
	t      testing.TB
	source risk.Origin // source of new listings; zero means the reporter itself
}

func newTestService(t testing.TB) *testService {
	t.Helper()
	service := &testService{t: t, Ledger: ledgertest.New(t)}
	now := func() time.Time { return service.At }
	checker, err := check.New(check.Config{Now: now})
	if err != nil {
		t.Fatal(err)
	}
	// The store calls OnCut after each transaction.
	service.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: func(tx store.TransactionChanges) { checker.ApplyBatch(serving.BatchOf(tx)) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := service.Store.Close(); err != nil {
			t.Error(err)
		}
	})
	view, err := serving.WholeState(service.Store)
	if err != nil {
		t.Fatal(err)
	}
	checker.Begin(serving.Source(service.Store.Reader()), view)
	settings := config.Default()
	e := &env.Env{Config: &settings, Identity: identity.Identity{Institution: "member"}, Now: now,
		Caller: func(context.Context) identity.Identity { return identity.Identity{Institution: "member"} }}
	service.Service = New(e, service.Store, checker, func() error { return nil })
	service.CreateNetwork([32]byte{1}) // founds the network
	return service
}
