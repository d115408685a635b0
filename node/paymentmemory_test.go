package node

import (
	"bytes"
	"encoding/binary"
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

// memoryTest returns a monitor for small counters, its log, and a function that checks the payments of 1,000 new payers
// in a minute. That returns the last verdict.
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
	payer := uint64(0)
	return m, &out, func() (v *risk.Verdict) {
		checker.FitMemory()
		for range 1000 {
			payer++
			now = now.Add(60 * time.Millisecond)
			checker.MarkViewComplete(now)
			token := risk.TokenLookup{Kind: risk.KindPhone}
			binary.BigEndian.PutUint64(token.Token[:], payer)
			q := &check.Query{Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayer, Asked: []risk.TokenLookup{token}}},
				Payment: risk.Payment{TransactionID: fmt.Sprint("T-", payer), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
			v = &risk.Verdict{}
			if err := checker.Check(q, v); err != nil {
				t.Fatal(err)
			}
		}
		return v
	}
}

func TestFullCountersAreAnnouncedAndNoted(t *testing.T) {
	m, log, pay := memoryTest(t, benchload.Rules(industry.Source))
	for range 3 {
		if v := pay(); len(v.Reasons) > 0 {
			t.Fatalf("before the memory is full: got reasons %+v", v.Reasons)
		}
		m.alarmIfTooSmall()
	}
	const payments = 1000 * 24 * 60
	needed := m.status(nil).NeededBytes
	if !m.status(nil).TooSmall || needed < 30*payments || needed > 200*payments || !strings.Contains(log.String(), "dynamics.bytes: ") {
		t.Errorf("before the memory is full: got %v and the log %s", m.status(nil), log)
	}
	isNoted := false
	for range 40 {
		isNoted = len(pay().Reasons) > 0 || isNoted
	}
	for range 2 {
		m.alarmIfTooSmall()
	}
	if text := log.String(); !isNoted || strings.Count(text, "will run out") != 1 || strings.Count(text, "is full") != 1 {
		t.Errorf("got the log %s, want each alarm once; a note: %v", text, isNoted)
	}
}

func TestForgottenHabitsRaiseNoAlarm(t *testing.T) {
	m, log, pay := memoryTest(t, industry.Source)
	for range 40 {
		pay()
		m.alarmIfTooSmall()
	}
	if v, status := pay(), m.status(nil); len(v.Reasons) > 0 || log.Len() > 0 || status.TooSmall || status.HabitsMs == 0 {
		t.Errorf("got reasons %+v, status %v and the log %s", v.Reasons, status, log)
	}
}
