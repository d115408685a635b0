// Package usual detects when a node stops more payments than usual, and finds the cause.
//
//   - counter.go: counts answers, by institution and advice
//   - share.go: decides whether a share of stopped payments is unusual
//   - cause.go: finds the ledger change that caused a rise in that share
//   - history.go: stores the counts of all of the institution's nodes
//   - year.go: keeps and serves a year of hourly counts
//   - keeper.go: compares the last hour with the preceding week
//   - demopayments.go: adds synthetic past payments to a test network
//   - entry.go: maintains the inbox entry
//   - hints.go: warns the institution whose listings caused a rise
//
// A node can also serve institutions that run no node themselves. Their payments are counted
// separately and never create inbox entries.
package usual

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// State is the part of the replicated state needed to find the cause of a rise. The store
// implements it.
type State interface {
	importrun.Leaves
	Network() (*risk.Network, error)
	RulesHead() (risk.RulesHead, error)
}

// Inbox holds notifications for the institution's staff.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
}

// Keeper keeps the payment counts and monitors them. It compares the last hour's share of stopped
// payments with that of the preceding week.
type Keeper struct {
	apiv1.UnimplementedHintsServer
	apiv1.UnimplementedCountsServer
	*env.Env
	state      State
	ledgerSize func() uint64
	inbox      Inbox
	reporterID func() risk.ID // the institution's ID in the ledger; zero until known

	counters              map[string]*counter // by institution; read-only after New
	records               *shared.Set         // shared among the institution's nodes
	dayRecords            *shared.Set         // long-term counts, also shared; see dayRecordsKind
	yearUpdatedAt         int64               // start of the hour in which updateYear last ran
	lastHourByInstitution map[string]recentBuckets
	countsLock            sync.Mutex // guards unsaved
	unsaved               map[string]answerCounts
	stoppedPayments       map[string][]stoppedPayment // this node's sample, one per payee
	causeSearchedAt       map[string]int64            // by institution, in Unix seconds
	hasUnusualStops       atomic.Bool
	compareErrors         errorLogger
	yearErrors            errorLogger
	hints                 hints
}

// errorLogger suppresses consecutive repeats of the same error.
type errorLogger struct{ lastText string }

func (l *errorLogger) logOnce(log *slog.Logger, message string, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != l.lastText {
		log.Warn(message, "error", err)
	}
	l.lastText = text
}

const (
	// countInterval is how often the counters are read. It is short, so that payments before and
	// after a change to the listings or rules end up in different buckets.
	countInterval = time.Second
	// countsPerComparison is the number of count intervals between two comparisons.
	countsPerComparison = 5
	// maxStoppedPayments is the maximum number of stopped payments kept per institution.
	maxStoppedPayments = 200
)

// New returns a Keeper. The state must already be open.
func New(e *env.Env, records *shared.Store, state State, ledgerSize func() uint64, inbox Inbox, reporterID func() risk.ID) (*Keeper, error) {
	k := &Keeper{Env: e, state: state, ledgerSize: ledgerSize, inbox: inbox, reporterID: reporterID, counters: map[string]*counter{}, lastHourByInstitution: map[string]recentBuckets{}, unsaved: map[string]answerCounts{}, stoppedPayments: map[string][]stoppedPayment{}, causeSearchedAt: map[string]int64{}}
	guests, err := e.Config.Guests()
	if err != nil {
		return nil, err
	}
	for _, institution := range slices.AppendSeq([]string{e.Institution()}, maps.Keys(guests)) {
		c := &counter{}
		c.sample.Store(&sample{})
		k.counters[institution] = c
	}
	if k.records, err = records.Open(shared.Kind{Name: "usual", MaxRecords: 100_000, MaxBytes: 64 << 20, TombstoneRetention: 8 * 24 * time.Hour}); err != nil {
		return nil, err
	}
	if k.dayRecords, err = records.Open(dayRecordsKind); err != nil {
		return nil, err
	}
	for institution := range k.counters {
		var recent recentBuckets
		if err := k.readRecord(recentPrefix+institution+"/"+e.ID.String(), &recent); err != nil {
			return nil, err
		}
		k.lastHourByInstitution[institution] = recent
	}
	return k, k.hints.open(records)
}

// Run collects, saves and compares the counts until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() { k.exchangeHints(ctx) })
	counts := 0
	schedule := loop.Schedule{Pause: countInterval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		k.collectCounts()
		counts++
		if counts%countsPerComparison != 0 {
			continue
		}
		k.compareErrors.logOnce(k.Log, "failed to compare the share of stopped payments with its usual level", k.saveAndCompare())
		k.yearErrors.logOnce(k.Log, "failed to save the long-term payment counts", k.updateYear(k.Now().Unix()))
	}
	return nil
}

// Flush saves any unsaved counts. It is called at shutdown.
func (k *Keeper) Flush() error {
	k.collectCounts()
	return k.saveAll()
}

// HasUnusualStops reports whether the local institution has an unusually high share of stopped
// payments.
func (k *Keeper) HasUnusualStops() bool { return k.hasUnusualStops.Load() }

// collectCounts moves the values of the counters into lastHourByInstitution and unsaved.
func (k *Keeper) collectCounts() {
	k.countsLock.Lock()
	defer k.countsLock.Unlock()
	now := k.Now().Unix()
	for institution, c := range k.counters {
		newCounts, stops := c.takeCounts()
		k.recordStops(institution, now, stops)
		if newCounts == (answerCounts{}) {
			continue
		}
		recent, unsaved := k.lastHourByInstitution[institution], k.unsaved[institution]
		// Exclude payments that were stopped only because of stale or unreadable data.
		recent.add(now, counts{newCounts.certainTotal(), newCounts.stopped()})
		for advice, n := range newCounts {
			unsaved[advice] += n
		}
		k.lastHourByInstitution[institution], k.unsaved[institution] = recent, unsaved
	}
}

func (k *Keeper) saveAll() error {
	for institution := range k.counters {
		if err := k.save(institution, k.Now().Unix()); err != nil {
			return err
		}
	}
	return nil
}

// saveAndCompare saves the counts, and compares the last hour with the preceding week.
func (k *Keeper) saveAndCompare() error {
	now := k.Now().Unix()
	if err := k.saveAll(); err != nil {
		return err
	}
	histories, err := k.readHistory()
	if err != nil {
		return err
	}
	for institution, hist := range histories {
		if k.counters[institution] == nil { // no longer served by this node
			continue
		}
		if err := k.compare(institution, now, hist); err != nil {
			return err
		}
	}
	return nil
}

// recordStops adds stops to the sample, keeping only the newest per payee.
func (k *Keeper) recordStops(institution string, now int64, stops []stoppedPayment) {
	merged := k.stoppedPayments[institution]
	for _, s := range stops {
		s.At = now
		merged = append(slices.DeleteFunc(merged, func(old stoppedPayment) bool { return old.Payee == s.Payee }), s)
	}
	k.stoppedPayments[institution] = slices.Clone(merged[max(0, len(merged)-maxStoppedPayments):])
}

// compare updates the current unusual period if there is one. Otherwise it looks for an unusual
// share of stopped payments in the last hour.
func (k *Keeper) compare(institution string, now int64, hist *history) error {
	if period := hist.newestPeriod(); period != nil && !period.isOver(now) {
		return k.updatePeriod(institution, now, hist)
	}
	if institution == k.Institution() {
		k.hasUnusualStops.Store(false)
	}
	spike, ok := hist.findRise(hist.recent, now)
	if !ok {
		return nil
	}
	stops, err := k.stopsSince(institution, spike.startedAt, now, hist)
	if err != nil || len(stops) < minPayees {
		return err
	}
	return k.startPeriod(institution, spike, now, hist.lastUsualTime(spike.startedAt), stops)
}

// stopsSince returns one stopped payment per payee, drawn from all of the institution's nodes. It
// also shares this node's sample with the other nodes, because each node sees only some of the
// payees.
func (k *Keeper) stopsSince(institution string, since, now int64, hist *history) ([]stoppedPayment, error) {
	if localStops := k.stoppedPayments[institution]; len(localStops) > 0 {
		if err := k.records.Put(encodeRecord(stopsPrefix+institution+"/"+k.ID.String(), localStops, now, hourSeconds)); err != nil {
			return nil, err
		}
		hist.addStoppedPayments(localStops)
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(hist.stoppedByPayee)), func(s stoppedPayment) bool { return s.At < since }), nil
}
