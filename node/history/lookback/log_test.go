package lookback

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// playRandomDays plays random checks, reports, lifts and restarts, and returns the sorted alerts. Until the step
// upgradeAt, the node writes a note for each check.
func playRandomDays(t *testing.T, seed uint64, upgradeAt int) (alerts []string) {
	node := newTestNode(t)
	start := node.At
	random := rand.New(rand.NewPCG(seed, 0))
	anyPhone := func() string { return fmt.Sprint(13800138000 + random.IntN(4)) }
	listings := [2]map[string]risk.ListingID{{}, {}}
	for step := range randomSteps {
		if step == 0 || step == upgradeAt {
			node.restart(func(*config.Config) { node.writesNotes = step < upgradeAt })
		}
		node.At = node.At.Add(time.Second)
		node.checker.MarkViewComplete(node.At)
		member, payee := random.IntN(2), anyPhone()
		switch n := random.IntN(40); {
		case n < 24:
			transaction := []string{"", "T-1", "T-2"}[random.IntN(3)]
			node.checkWithPhase("in", transaction, payee, &apiv1.Subject{Kind: "phone", Role: "payer", Value: anyPhone()})
		case n < 37:
			if id, isListed := listings[member][payee]; isListed {
				node.Change(node.Members[member], risk.ItemLift, risk.LiftWithdrawn, id)
				delete(listings[member], payee)
			} else {
				listings[member][payee] = node.reportPhones(node.Members[member], risk.Level(1+n%2), payee)
			}
		case n < 38:
			node.At = node.At.Add(25 * time.Hour) // listings expire, and transaction ids are free again
			listings = [2]map[string]risk.ListingID{{}, {}}
		default:
			node.searchEverything()
		}
		node.searchListingChanges()
	}
	for _, a := range node.alerts(0) {
		alerts = append(alerts, fmt.Sprintln(a.AtMs-start.UnixMilli(), a.What, a.Listing, a.TransactionId,
			a.CheckedAtMs-start.UnixMilli(), a.AdviceThen, a.AdviceNow))
	}
	slices.Sort(alerts)
	return alerts
}

const randomSteps = 120

func TestLogGivesTheSameAlertsAsANoteForEachCheck(t *testing.T) {
	for seed := range uint64(tier.Count(1, 6)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			want := playRandomDays(t, seed, randomSteps)
			for _, upgradeAt := range []int{0, randomSteps / 2} {
				got := playRandomDays(t, seed, upgradeAt)
				if !slices.Equal(got, want) || len(want) == 0 {
					t.Errorf("upgrade at step %d: %d alerts, want %d; missing %q, extra %q",
						upgradeAt, len(got), len(want), without(want, got), without(got, want))
				}
			}
		})
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}

func TestEqualChecksWithoutTransactionIDGetAnAlertEach(t *testing.T) {
	node := newTestNode(t)
	for range 2 {
		node.checkPayment("member", "", phone)
	}
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.restart(func(*config.Config) {})
	node.searchEverything()
	node.wantAlerts(0, "listed  allow step_up", "listed  allow step_up")
}

func TestJournalAndDecisionsEachKeepTheirSettings(t *testing.T) {
	for name, c := range map[string]struct {
		set                  func(*config.Config)
		hasAlert, isDecision bool
	}{
		"defaults":           {func(*config.Config) {}, true, true},
		"no decisions":       {func(c *config.Config) { c.Decisions.Keep = 0 }, true, false},
		"no space for them":  {func(c *config.Config) { c.Decisions.Bytes = 0 }, true, false},
		"no allowed answers": {func(c *config.Config) { c.Decisions.Allowed = 0 }, true, false},
		"short decisions":    {func(c *config.Config) { c.Decisions.KeepAllowed = time.Hour }, true, false},
		"short journal":      {func(c *config.Config) { c.Journal.Keep = time.Hour }, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			node.restart(c.set)
			answer := node.checkPayment("member", "T-1", phone)
			node.restart(func(*config.Config) { node.At = node.At.Add(10 * 24 * time.Hour) })
			paid, _, _, err := node.keeper.FindPaid(risk.KindPhone, []risk.Token{{1}, node.phoneTokens(phone)[0].Token})
			if err != nil || slices.Equal(paid, []uint32{1}) != c.hasAlert {
				t.Errorf("the paid tokens are %v; %v", paid, err)
			}
			node.reportPhones(node.Members[0], 1, phone)
			node.searchListingChanges()
			if alerts := node.alerts(0); (len(alerts) == 1) != c.hasAlert {
				t.Errorf("got the alerts %v", alerts)
			}
			id, err := decisions.ParseID(answer.DecisionId)
			if err == nil {
				_, err = node.answers.Archive.Get(t.Context(), id, "member")
			}
			if (err == nil) != c.isDecision {
				t.Errorf("look-up of %q: %v", answer.DecisionId, err)
			}
		})
	}
}

func TestJournalThatLosesItsNotesRepeatsNoAlert(t *testing.T) {
	for name, lose := range map[string]func(*config.Config){
		"removed": func(c *config.Config) { _ = os.RemoveAll(filepath.Join(c.Data, "journal")) },
		"full":    func(c *config.Config) { c.Journal.Bytes = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			node.checkPayment("member", "T-1", phone)
			node.reportPhones(node.Members[0], 1, phone)
			node.searchListingChanges()
			cursor := node.wantAlerts(0, "listed T-1 allow step_up")
			node.At = node.At.Add(time.Second)
			node.restart(lose)
			node.checkPayment("member", "T-2", otherPhone)
			node.reportPhones(node.Members[0], 1, otherPhone)
			node.searchEverything()
			node.wantAlerts(cursor, "listed T-2 allow step_up")
		})
	}
}

func TestAlertsSurviveLostIndexesAndOneLostFile(t *testing.T) {
	node := newTestNode(t)
	for _, transaction := range []string{"T-1", "T-2", "T-3"} {
		node.checkPayment("member", transaction, phone)
		node.restart(func(c *config.Config) {
			c.Decisions.Keep = c.Journal.Keep
			node.At = node.At.Add(5 * 24 * time.Hour) // begins a new file
		})
	}
	for _, name := range []string{"0000000001.records", "0000000002.index"} {
		if err := os.Remove(filepath.Join(node.env.Config.Data, "decisions", "allowed", name)); err != nil {
			t.Fatal(err)
		}
	}
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-2 allow step_up", "listed T-3 allow step_up")
}

func TestManyPaymentsWithManyRetriesGetOneAlertEach(t *testing.T) {
	const payments = paymentsPerReview + 100
	node := newTestNode(t)
	for i := range 3 * payments {
		node.checkPayment("member", fmt.Sprint("T-", i%payments), phone)
		node.checkPayment("member", "T-1", phone)
	}
	id := node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.lift(node.Members[0], id)
	node.searchListingChanges()
	counts := map[string]int{}
	for _, alert := range node.alerts(0) {
		counts[alert.What]++
	}
	if counts["listed"] != payments || counts["lifted"] != payments {
		t.Errorf("got the alerts %v, want %d of each", counts, payments)
	}
}

// saveJournal writes the journal's part of a backup into a new directory.
func (node *testNode) saveJournal() string {
	dir := node.t.TempDir()
	snapshot, err := node.keeper.snapshot()
	for _, stream := range snapshot.Streams {
		var content bytes.Buffer
		err = errors.Join(err, stream.Write(&content, 0), os.WriteFile(filepath.Join(dir, stream.Name), content.Bytes(), 0o600))
	}
	if err != nil || len(snapshot.Streams) == 0 { // a kind without streams is not restored
		node.t.Fatalf("the backup has %d streams; %v", len(snapshot.Streams), err)
	}
	return dir
}

func TestRestoredChecksGetTheAlertsThatTheBackupLacks(t *testing.T) {
	for _, hasAlerts := range []bool{false, true} {
		node := newTestNode(t)
		node.checkPayment("member", "T-1", phone)
		node.checkPayment("member", "T-2", otherPhone)
		node.checkPayment("member", "", otherPhone)
		var cursor uint64
		if hasAlerts {
			node.reportPhones(node.Members[0], 1, otherPhone)
			node.searchListingChanges()
			cursor = node.wantAlerts(0, "listed T-2 allow step_up", "listed  allow step_up")
		}
		saved := node.saveJournal()
		node.reportPhones(node.Members[0], 1, phone)
		node.At = node.At.Add(time.Minute)
		node.restoreJournal(saved)
		node.searchListingChanges()
		node.wantAlerts(cursor, "listed T-1 allow step_up")
	}
}

func TestOnlyAlertsOfChangesBeforeARestoreMayRepeat(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.checkPayment("member", "T-2", otherPhone)
	saved := node.saveJournal()
	node.reportPhones(node.Members[0], 1, phone)
	node.At = node.At.Add(time.Minute)
	node.restoreJournal(saved)
	node.searchListingChanges()
	node.At = node.At.Add(time.Minute)
	node.reportPhones(node.Members[0], 1, otherPhone)
	node.searchListingChanges()
	alerts, _, err := node.keeper.journal.Alerts(0, 10)
	if err != nil || len(alerts) != 2 || !alerts[0].MayRepeat || alerts[1].MayRepeat {
		t.Errorf("got %+v, %v; want two alerts, of which only the first may repeat", alerts, err)
	}
}

func (node *testNode) restoreJournal(saved string) {
	node.restart(func(c *config.Config) {
		dir, now := filepath.Join(c.Data, "journal"), node.At.UnixMilli()
		o := store.JournalOptions{Logger: node.env.Log, Keep: 1e9, Bytes: 1e9, Alerts: 100, First: uint64(1000 * now)}
		if err := errors.Join(os.RemoveAll(dir), store.RestoreJournal(saved, dir, o, now, now)); err != nil {
			node.t.Fatal(err)
		}
	})
}
