package node

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// The rules in industry.Source look back 30 days, but this node has memory for only a few minutes
// of payments. It must raise the alarm once, and its answers must warn that a rule saw too few
// payments.
//
// The memory consists of velocity counters, which count each payer's recent payments. Their
// settings are named "dynamics". The setting dynamics.habits is the number of payers whose usual
// amounts the node remembers.
func TestPaymentMemoryShortageRaisesAlarm(t *testing.T) {
	node, now := newTestNode(t), time.UnixMilli(1_767_225_600_000)
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(4), MaxAge: time.Hour, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	node.checker = checker
	if err := errors.Join(node.reloadState(), checker.Rebuild(t.Context())); err != nil {
		t.Fatal(err)
	}
	view := checker.Load()
	checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1, Text: industry.Source}}})
	var out bytes.Buffer
	m := &paymentMemory{base: &base{log: slog.New(slog.NewTextHandler(&out, nil))}, checker: checker}
	if m.alarmIfTooSmall(); m.tooSmallAlarm.Load() != nil {
		t.Errorf("before the first payment: %v", *m.tooSmallAlarm.Load())
	}
	pay := func(phone byte) *risk.Verdict {
		v, phoneToken := &risk.Verdict{}, risk.TokenLookup{Kind: risk.KindPhone, Token: risk.Token{phone, 1}}
		q := &check.Query{Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayer, Asked: []risk.TokenLookup{phoneToken}}},
			Payment: risk.Payment{TransactionID: string(rune('a' + phone)), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
		if err := checker.Check(q, v); err != nil {
			t.Fatal(err)
		}
		return v
	}
	for phone := range byte(8) {
		now = now.Add(time.Minute)
		checker.MarkViewComplete(now)
		pay(phone)
	}
	for range 2 {
		m.alarmIfTooSmall()
	}
	if text := out.String(); strings.Count(text, "the memory for payments is full") != 1 || !strings.Contains(text, "instead of 30d") || !strings.Contains(text, "dynamics.habits") {
		t.Errorf("got log %s, want exactly one alarm about full memory", text)
	}
	if v := pay(9); len(v.Reasons) == 0 || !strings.Contains(v.Reasons[0].Text, "a rule looks back 30d") {
		t.Errorf("got reasons %+v, want a warning about the 30d window", v.Reasons)
	}
}
