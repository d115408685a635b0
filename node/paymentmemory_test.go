package node

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// memoryTest returns a monitor for the counters of about 100 payments, its log, and a function that checks a
// new payer's payment a minute later.
func memoryTest(t *testing.T, rules []byte) (*paymentMemory, *bytes.Buffer, func() *risk.Verdict) {
	t.Helper()
	node, now := newTestNode(t), time.UnixMilli(1_767_225_600_000)
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(4, 0, 0), MaxAge: time.Hour, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	node.checker = checker
	if err := errors.Join(node.reloadState(), checker.Rebuild(t.Context())); err != nil {
		t.Fatal(err)
	}
	view := checker.Load()
	checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1, Text: rules}}})
	var out bytes.Buffer
	m := &paymentMemory{base: &base{log: slog.New(slog.NewTextHandler(&out, nil))}, checker: checker}
	if m.alarmIfTooSmall(); m.tooSmallAlarm.Load() != nil {
		t.Errorf("before the first payment: %v", *m.tooSmallAlarm.Load())
	}
	phone := byte(0)
	return m, &out, func() *risk.Verdict {
		phone++
		now = now.Add(time.Minute)
		checker.MarkViewComplete(now)
		v, phoneToken := &risk.Verdict{}, risk.TokenLookup{Kind: risk.KindPhone, Token: risk.Token{phone, 1}}
		q := &check.Query{Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayer, Asked: []risk.TokenLookup{phoneToken}}},
			Payment: risk.Payment{TransactionID: fmt.Sprint("T-", phone), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
		if err := checker.Check(q, v); err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestFullCountersAreAnnouncedAndNoted(t *testing.T) {
	m, log, pay := memoryTest(t, benchload.Rules(industry.Source))
	for range 10 {
		pay()
		m.alarmIfTooSmall()
	}
	const needed = 60 * 24 * 60
	if status := m.status(nil); !status.TooSmall || status.NeededBytes != needed || !strings.Contains(log.String(), fmt.Sprint("dynamics.bytes: ", needed)) {
		t.Errorf("before the memory is full: got %v and the log %s", status, log)
	}
	for range 200 {
		shortage := m.checker.FindMemoryShortage()
		if v, isFull := pay(), shortage != nil && !shortage.ReadsHabits; (len(v.Reasons) > 0) != isFull {
			t.Fatalf("got reasons %+v with the shortage %v", v.Reasons, shortage)
		}
	}
	for range 2 {
		m.alarmIfTooSmall()
	}
	if text := log.String(); strings.Count(text, "will run out") != 1 || strings.Count(text, "is full") != 1 {
		t.Errorf("got the log %s, want each alarm once", text)
	}
}

func TestForgottenHabitsRaiseNoAlarm(t *testing.T) {
	m, log, pay := memoryTest(t, industry.Source)
	for range 200 {
		pay()
		m.alarmIfTooSmall()
	}
	if v, status := pay(), m.status(nil); len(v.Reasons) > 0 || log.Len() > 0 || status.TooSmall || status.HabitsMs == 0 {
		t.Errorf("got reasons %+v, status %v and the log %s", v.Reasons, status, log)
	}
}
