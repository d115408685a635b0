package fills

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// addCounter gives a keeper a counter of the hub with one payment of each payer.
func addCounter(t *testing.T, k *Keeper, window string, payers int, stage check.CounterStage) *counter {
	t.Helper()
	program, err := rules.Compile(fmt.Appendf(nil, `name: a
on_error: {pre: deny, in: deny, post: observe}
counters: {c: {by: payer, window: %s}}
rules: [{id: a, phase: in, when: counters.c.count > 5, advice: deny, reason: {en: A., zh: 甲。}}]
`, window))
	if err != nil {
		t.Fatal(err)
	}
	definitions := program.NeededFacts().Counters
	refill, store := k.checker.NewRefill(), check.NewCounterStore(definitions[0].CounterShape)
	refill.Add(definitions[0], store)
	refill.Now = k.now()
	for n := range payers {
		token := risk.TokenLookup{Kind: risk.KindCard, Epoch: 1, Token: risk.Token{1, byte(n >> 8), byte(n)}}
		refill.Recount(&check.Query{
			Now: k.env.Now(), Payment: risk.Payment{Phase: risk.PhaseIn, Amount: 100, Currency: "CNY"},
			Subjects: []check.Subject{{Role: risk.RolePayer, Kind: risk.KindCard, Asked: []risk.TokenLookup{token}}},
		}, &risk.Verdict{}, nil)
	}
	c := &counter{Counter: k.velocity.Registry().Get(definitions[0]), rank: ofHub}
	k.velocity.Registry().SetStore(c.Counter, store)
	c.SetStage(stage)
	k.counters[c.ID] = c
	return c
}

func TestADroppedCounterWaitsForRoomAndDisplacesNone(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return now }}
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(1, 0, 0), Now: e.Now})
	if err != nil {
		t.Fatal(err)
	}
	k := Open(e, checker, t.TempDir(), 1<<20)
	k.OnFilled = func() {}
	k.isStarting.Store(false)
	inUse, added := addCounter(t, k, "1h", 40_000, check.CounterReady), addCounter(t, k, "30d", 200, check.CounterFilling)
	inUse.Store().Sweep(k.now())
	k.velocity.SetRoom(inUse.Store().Bytes()+1, 0)
	expect := func(when string, want check.CounterStage) {
		t.Helper()
		k.fitMemory()
		if inUse.Stage() != check.CounterReady || added.Stage() != want || k.Alarm() == nil {
			t.Fatalf("%s, the stages are %d and %d, and the alarm is %v", when, inUse.Stage(), added.Stage(), k.Alarm())
		}
	}
	expect("with nearly all memory in use", check.CounterTooLarge)
	now = now.Add(2 * time.Hour)
	expect("without room", check.CounterTooLarge)
	inUse.Store().Sweep(k.now())
	expect("after the other counter has shrunk", check.CounterFilling)
}
