package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/node"
)

// Two siblings must find their decisions and outcomes, and their counters must give the recorded values.
func TestOpenHistory(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*/" + historyFile)
	if err != nil || len(files) == 0 {
		t.Fatalf("found no history in testdata: %v", err)
	}
	for _, file := range files {
		h := loadHistory(t, filepath.Dir(file))
		forms := []struct {
			name, valuesFile string
			now              int64
			fill             func(t *testing.T, dir string)
			starts           [][]string // each group is read before the next starts, so that a copy cannot hide a loss
		}{
			{"stopped", historyStoppedValuesFile, h.Stopped, h.unpacker(historyStoppedFile), [][]string{{"n1"}, {"n2"}}},
			// Only a node's own log has its newest payments.
			{"killed", historyKilledValuesFile, h.Killed, h.unpacker(historyKilledFile), [][]string{{"n1", "n2"}}},
			{"first backup", historyStoppedValuesFile, h.Stopped, h.restoreFirstNode, [][]string{{"n1"}}},
			{"second backup", historyStoppedValuesFile, h.Stopped, h.restoreSecondNode, [][]string{{"n1", "n2"}}},
		}
		for _, form := range forms[:tier.Count(1, len(forms))] {
			t.Run(filepath.Base(h.dir)+"/"+form.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				unpack(t, h.file(historyNetworkFile), dir)
				renewCertificates(t, dir)
				form.fill(t, dir)
				recorded := h.values(t, form.valuesFile)
				n := &openedRelease{profiles: filepath.Join(dir, "profiles"), now: startClock(form.now)}
				for _, names := range form.starts {
					for _, name := range names {
						n.serve(t, loadNodeConfig(t, dir, name))
					}
					for _, name := range names {
						n.wantHistory(t, dir, name, recorded)
					}
				}
				n.hub = n.client(t, "hub")
				n.verifyLedger(t)
			})
		}
	}
}

// The comparison proves little unless the release has recorded what its payments imply.
func TestRecordedHistoryHasEveryKindOfValue(t *testing.T) {
	t.Parallel()
	h := loadHistory(t, "testdata/v0.10.0")
	facts := decodeLines[Fact](t, gunzip(t, h.file(historyStoppedValuesFile)))
	wantRecorded(t, facts, historyFacts)
	for _, f := range facts {
		if strings.Contains(string(f.Value), "H-dormant") {
			t.Errorf("%s is stored, but must be older than the retention", f.ID)
		}
	}
}

// historyFacts were computed from the payments. Each list has the windows 1m, 10m, 1h, 24h, 7d and 30d.
var historyFacts = []wantedFact{
	{"reading n1 regular", `{"answer":{"advice":"limit","limitAmount":"848391"}}`},
	{"reading n2 dormant", `{"answer":{"advice":"limit","limitAmount":"494000"}}`},
	{"reading n2 crowded", `{"facts":[{"habitPayments":"14"},{"count":["0","0","150","150","300","300"],"paidAmountToday":"26175"},{}]}`},
	{"reading n1 guest", `{"facts":[{"amount":["0","0","1200","1200","1200","31200"],"paidAmountToday":"500"},{},{},{}]}`},
	{"reading n2 full-0", `{"answer":{"advice":"step_up"}}`}, // only its bound is left
	{"reading n2 full-999", `{"answer":{"advice":"deny"}}`},
	{"decision n1", `{"outcomes":[{"result":"charged_back"}]}`},
	{"decision n2", `{"outcomes":[{"result":"approved"},{"result":"charged_back"},{"result":"dispute_won"}]}`},
	{"decision n1", `{"institution":"member-1","outcomes":[{"result":"declined"}]}`},
	{"decision n2", `{"institution":"member-1","outcomes":[{"result":"approved"}]}`},
}

type history struct {
	HistoryRecording
	dir string
}

func loadHistory(t *testing.T, dir string) *history {
	t.Helper()
	h := &history{dir: dir}
	text, err := os.ReadFile(h.file(historyFile))
	if err == nil {
		err = json.Unmarshal(text, &h.HistoryRecording)
	}
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func (h *history) file(name string) string { return filepath.Join(h.dir, name) }

func (h *history) values(t *testing.T, file string) map[string]*apiv1.Decision {
	t.Helper()
	return decisionsByFact(t, decodeLines[Fact](t, gunzip(t, h.file(file))))
}

func decisionsByFact(t *testing.T, facts []Fact) map[string]*apiv1.Decision {
	t.Helper()
	decisions := map[string]*apiv1.Decision{}
	for _, f := range facts {
		decisions[f.ID] = &apiv1.Decision{}
		if err := protojson.Unmarshal(f.Value, decisions[f.ID]); err != nil {
			t.Fatal(err)
		}
	}
	return decisions
}

func (h *history) unpacker(file string) func(*testing.T, string) {
	return func(t *testing.T, dir string) {
		t.Helper()
		for _, name := range historyNodes {
			unpack(t, partName(h.file(file), name), dir)
		}
	}
}

// restoreFirstNode leaves the only voter without its sibling.
func (h *history) restoreFirstNode(t *testing.T, dir string) {
	t.Helper()
	h.restore(t, dir, "n1")
	if _, err := node.Recover(t.Context(), loadNodeConfig(t, dir, "n1"), node.RecoverOptions{}, discardLog); err != nil {
		t.Fatal(err)
	}
}

func (h *history) restoreSecondNode(t *testing.T, dir string) {
	t.Helper()
	unpack(t, partName(h.file(historyStoppedFile), "n1"), dir)
	h.restore(t, dir, "n2")
}

func (h *history) restore(t *testing.T, dir, name string) {
	t.Helper()
	unpack(t, partName(h.file(historyBackupFile), name), dir)
	backup := filepath.Join(dir, backupFolder, name)
	if _, err := node.RestoreFrom(t.Context(), loadNodeConfig(t, dir, name), backup, node.RestoreOptions{}); err != nil {
		t.Fatal(err)
	}
}

// wantHistory waits until a node gives the values that were recorded for it.
func (n *openedRelease) wantHistory(t *testing.T, dir, name string, recorded map[string]*apiv1.Decision) {
	t.Helper()
	sibling, err := dialHistoryNode(n.dial, n.profiles, name, loadNodeConfig(t, dir, name).Listen.API)
	if err != nil {
		t.Fatal(err)
	}
	defer sibling.close()
	ctx, cancel := context.WithTimeout(t.Context(), catchUpTime)
	defer cancel()
	for {
		facts, _, err := sibling.survey(await.Context(t))
		if err != nil {
			t.Fatal(err)
		}
		differences := compareHistory(t, name, decisionsByFact(t, facts), recorded)
		if len(differences) == 0 {
			return
		}
		if !loop.Pause(ctx, 100*time.Millisecond) {
			t.Fatal(strings.Join(differences, "\n"))
		}
	}
}

// catchUpTime is how long a node may take to get its sibling's newest payments.
const catchUpTime = time.Minute

func compareHistory(t *testing.T, name string, current, recorded map[string]*apiv1.Decision) (differences []string) {
	t.Helper()
	for id, want := range recorded {
		words, got := strings.Fields(id), current[id]
		switch {
		case words[1] != name:
		case got == nil:
			differences = append(differences, id+" is missing")
		case words[0] == factReading:
			differences = append(differences, compareReadings(id, got, want)...)
		case !isUnchanged(t, marshalDecision(t, got), marshalDecision(t, want)):
			differences = append(differences, fmt.Sprintf("%s: got %v, want %v", id, got, want))
		}
	}
	return differences
}

func marshalDecision(t *testing.T, d *apiv1.Decision) json.RawMessage {
	t.Helper()
	text, err := protojson.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func compareReadings(id string, got, want *apiv1.Decision) (differences []string) {
	report := func(got, want any) {
		differences = append(differences, fmt.Sprintf("%s: got %v, want %v", id, got, want))
	}
	if got.Answer.Advice != want.Answer.Advice || got.Answer.GetLimitAmount() != want.Answer.GetLimitAmount() || got.Answer.Stale {
		report(got.Answer, want.Answer)
	}
	if !slices.EqualFunc(factsOfRules(got), factsOfRules(want), func(a, b *apiv1.Facts) bool { return proto.Equal(a, b) }) {
		report(factsOfRules(got), factsOfRules(want))
	}
	if len(got.Counters) != len(want.Counters) {
		report(got.Counters, want.Counters)
		return differences
	}
	for i, counter := range got.Counters {
		if !isSameLater(counter, want.Counters[i], (got.AtMs-want.AtMs)/1000) {
			report(counter, want.Counters[i])
		}
	}
	return differences
}

// factsOfRules returns the facts that the recorded rules read, without the windows of one and ten minutes, which may pass
// while the test runs. [TestOpenReleasedData] also compares the facts that v0.10.0 has counted besides.
func factsOfRules(d *apiv1.Decision) (all []*apiv1.Facts) {
	windowNames := []string{"1m", "10m", "1h", "24h", "7d", "30d"}
	for _, f := range d.Facts {
		f = proto.CloneOf(f)
		isRead := func(names ...string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(historyHubRules, f.About+"."+name) })
		}
		for windows, names := range map[*[]int64][2]string{
			&f.Count: {"count", "amount"}, &f.Amount: {"count", "amount"}, &f.Parties: {"parties"}, &f.DeclinedCount: {"declined_count"},
			&f.FraudCount: {"fraud_count"}, &f.RefundCount: {"refund_count"}, &f.RefundAmount: {"refund_amount"},
		} {
			*windows = append(*windows, make([]int64, len(windowNames)-len(*windows))...)
			for i, window := range windowNames {
				if i < 2 || !isRead(names[0]+"_"+window, names[1]+"_"+window) {
					(*windows)[i] = 0
				}
			}
		}
		if !isRead("habit_payments") {
			f.HabitPayments, f.HabitMean, f.HabitSpread, f.Excess, f.PaidCountToday, f.PaidAmountToday = 0, 0, 0, 0, 0, 0
		}
		if !isRead("signs_7d") {
			f.Signs = 0
		}
		all = append(all, f)
	}
	return all
}

// isSameLater compares two readings of a counter, whose ages may have grown by the elapsed seconds.
func isSameLater(later, earlier *apiv1.CounterReading, elapsed int64) bool {
	hasAged := func(later, earlier int64) bool { return earlier-1 <= later && later <= earlier+elapsed+1 }
	return later.Name == earlier.Name && later.Count == earlier.Count && later.Distinct == earlier.Distinct &&
		later.Amount == earlier.Amount && later.Largest == earlier.Largest &&
		hasAged(later.SinceFirst, earlier.SinceFirst) && hasAged(later.History, earlier.History) &&
		(hasAged(later.SinceLast, earlier.SinceLast) || earlier.Count == 0) // v0.10.0 then stores 0, and not what the rules read
}
