package serving

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// describeRuleSets summarises the result of FillRules for an institution. "2b" means version 2 with
// the text "b". "previous" introduces the set to revert to. "limit" is the additional share of
// payments that the active set may stop, in parts per million.
func describeRuleSets(t *testing.T, st *store.Store, institution string) string {
	t.Helper()
	var b check.Batch
	if err := FillRules(&b, st, institution); err != nil {
		t.Fatal(err)
	}
	text := "runs"
	for _, set := range b.Rules {
		text += fmt.Sprintf(" %d%s", set.Version, set.Text)
	}
	if b.FormerSet.Version != 0 {
		text += fmt.Sprintf(", previous %d%s since %d, limit %d", b.FormerSet.Version, b.FormerSet.Text, b.ActiveSince-1_750_000_000_000, b.StopLimitPPM)
	}
	if b.StagedSet.Version != 0 {
		text += fmt.Sprintf(", shadow %d%s", b.StagedSet.Version, b.StagedSet.Text)
	}
	for _, disabled := range b.Off {
		text += ", off " + disabled.Rule
	}
	for _, disabled := range b.FormerRulesOff {
		text += ", off in previous " + disabled.Rule
	}
	return text
}

func TestFillRulesDuringRollout(t *testing.T) {
	l := ledgertest.New(t)
	var err error
	if l.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: func(store.TransactionChanges) {}}); err != nil {
		t.Fatal(err)
	}
	defer l.Store.Close()
	l.CreateNetwork([32]byte{1}) // founds the network
	for _, text := range []string{"a", "b", "c", "b"} {
		body := risk.NewBody([]byte(text))
		l.Apply(l.Hub, &risk.PublishRules{Hash: sha256.Sum256(body.Data)}, []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body})
	}
	for _, c := range []struct {
		command                   risk.Params
		wantAtBank, wantElsewhere string
	}{
		{&risk.ActivateRules{Version: 1}, "runs 1a", "runs 1a"}, // there is no previous set
		{&risk.SetRulesStage{Version: 2, Stage: risk.RulesEverywhere, StopLimitPPM: 20_000}, "runs 2b 1a, previous 1a since 2, limit 20000", "runs 2b 1a, previous 1a since 2, limit 20000"},
		{&risk.SetRulesStage{Version: 3, Stage: risk.RulesInShadow}, "runs 2b 1a, previous 1a since 2, limit 20000, shadow 3c", "runs 2b 1a, previous 1a since 2, limit 20000, shadow 3c"},
		// The rule is off in every set.
		{&risk.SwitchRule{Version: 2, Rule: "r", Millis: 1000}, "runs 2b 1a, previous 1a since 2, limit 20000, shadow 3c, off r, off in previous r", "runs 2b 1a, previous 1a since 2, limit 20000, shadow 3c, off r, off in previous r"},
		{&risk.SetRulesStage{Version: 3, Stage: risk.RulesAtSomeInstitutions, StopLimitPPM: 30_000, Institutions: []string{"bank"}}, "runs 3c 2b 1a, previous 2b since 5, limit 30000, off r, off in previous r", "runs 2b 1a, previous 1a since 2, limit 20000, shadow 3c, off r, off in previous r"},
		{&risk.ActivateRules{Version: 3}, "runs 3c 2b 1a, previous 2b since 6, limit 10000, off r, off in previous r", "runs 3c 2b 1a, previous 2b since 6, limit 10000, off r, off in previous r"},
		// After a rollback, there is no previous set to revert to.
		{&risk.RollbackRules{From: 3}, "runs 2b 1a, off r", "runs 2b 1a, off r"},
		// Version 4 has the same text as version 2. So it does not count as a new set: the previous set is
		// still 1a.
		{&risk.ActivateRules{Version: 4}, "runs 4b 2b 1a, previous 1a since 8, limit 10000, off r, off in previous r", "runs 4b 2b 1a, previous 1a since 8, limit 10000, off r, off in previous r"},
	} {
		l.At = l.At.Add(time.Millisecond)
		l.Apply(l.Hub, c.command, nil, nil)
		if got := describeRuleSets(t, l.Store, "bank"); got != c.wantAtBank {
			t.Errorf("after %s %+v, at the bank: got %s\n want %s", c.command.Kind(), c.command, got, c.wantAtBank)
		}
		if got := describeRuleSets(t, l.Store, "other"); got != c.wantElsewhere {
			t.Errorf("after %s %+v, elsewhere: got %s\n want %s", c.command.Kind(), c.command, got, c.wantElsewhere)
		}
	}
}
