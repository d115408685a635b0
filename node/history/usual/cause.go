package usual

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
)

// The causes of an unusually high share of stopped payments.
const (
	causeListings       = "listings"
	causeRules          = "rules"
	causeLocalOverrides = "exceptions"
	causeUnknown        = "nothing"
)

// maxSearchedCommands limits a search to the newest leaves of the ledger. Each leaf records one
// command.
const maxSearchedCommands = 20_000

// ledgerChanges holds the ledger changes that can make checks stricter. An import is a series of
// commands that add listings, all from the same reporting institution.
type ledgerChanges struct {
	imports          []*importrun.Import
	latestByReporter map[risk.ID]*importrun.Import
	importByListing  map[risk.ListingID]*importrun.Import // for the listings that stopped payments
	hasNewRules      bool
}

// readChanges scans the leaves [from, to), but only the newest maxSearchedCommands. For each
// listing that is already a key of importByListing, it stores the import that last reported it.
func readChanges(ledger importrun.Leaves, from, to uint64, importByListing map[risk.ListingID]*importrun.Import) (*ledgerChanges, error) {
	changes := &ledgerChanges{importByListing: importByListing, latestByReporter: map[risk.ID]*importrun.Import{}}
	for index := max(from, to-min(to, maxSearchedCommands)); index < to; index++ {
		leaf, command, err := importrun.Read(ledger, index)
		if err != nil {
			return nil, err
		}
		if leaf == nil || leaf.Refusal != risk.Accepted {
			continue
		}
		switch command.Params.(type) {
		case *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule, *risk.SetRulesStage, *risk.SetPolicy, *risk.RollbackPolicy:
			changes.hasNewRules = true
		case *risk.Listings, *risk.EndImport:
			changes.add(index, importrun.SummarizeCommand(index, leaf, command))
		}
	}
	return changes, nil
}

// add appends a command to its author's latest import, or starts a new import.
func (c *ledgerChanges) add(index uint64, r *importrun.CommandSummary) {
	latest := c.latestByReporter[r.Author]
	if latest == nil || !latest.Add(index, r) {
		if len(r.ReportedListings) == 0 {
			return
		}
		newImport := importrun.NewImport(index, r)
		latest = &newImport
		c.latestByReporter[r.Author], c.imports = latest, append(c.imports, latest)
	}
	for _, id := range r.ReportedListings {
		if _, isWanted := c.importByListing[id]; isWanted {
			c.importByListing[id] = latest
		}
	}
}

// cause is the reason why payments were stopped.
type cause struct {
	reason        string
	importRun     *importrun.Import
	shareInTenths uint32 // share of the stopped payments with this cause, in tenths
	firstStopAt   int64  // time of the first such payment, in Unix seconds
}

// findCause returns the cause that explains the most stopped payments. It considers only ledger
// changes made since sinceMillis.
func findCause(ledger importrun.Leaves, size uint64, sinceMillis int64, stops []stoppedPayment) (cause, error) {
	importByListing := map[risk.ListingID]*importrun.Import{}
	for _, stop := range stops {
		if stop.Listing != (risk.ListingID{}) {
			importByListing[stop.Listing] = nil
		}
	}
	from, err := searchLeaf(ledger, size, sinceMillis)
	if err != nil {
		return cause{}, err
	}
	changes, err := readChanges(ledger, from, size, importByListing)
	if err != nil {
		return cause{}, err
	}
	type key struct {
		reason    string
		importRun *importrun.Import
	}
	stopCounts, firstStops := map[key]int{}, map[key]int64{}
	for _, stop := range stops {
		stopKey := key{reason: causeUnknown}
		switch importRun := changes.importByListing[stop.Listing]; {
		case importRun != nil:
			stopKey = key{causeListings, importRun}
		case stop.Exception:
			stopKey.reason = causeLocalOverrides
		case changes.hasNewRules:
			stopKey.reason = causeRules
		}
		if stopCounts[stopKey]++; stopCounts[stopKey] == 1 || stop.At < firstStops[stopKey] {
			firstStops[stopKey] = stop.At
		}
	}
	var mainKey key
	for k, n := range stopCounts {
		if cmp.Or(cmp.Compare(n, stopCounts[mainKey]), cmp.Compare(k.reason, mainKey.reason), cmp.Compare(firstLeaf(k.importRun), firstLeaf(mainKey.importRun))) > 0 {
			mainKey = k
		}
	}
	return cause{mainKey.reason, mainKey.importRun, uint32(max(1, (10*stopCounts[mainKey]+len(stops)/2)/max(1, len(stops)))), firstStops[mainKey]}, nil
}

// shouldReplace reports whether c should replace the cause recorded in period. share is the current
// share of stopped payments. The thresholds keep the inbox entry from flapping between two
// simultaneous causes.
func (c *cause) shouldReplace(period *unusualPeriod, share float64) bool {
	switch {
	case c.reason == period.Reason && firstLeaf(c.importRun) == period.Import:
		return false
	// An import replaces another kind of cause only if the share has grown by at least 50%.
	// Otherwise it probably just lists payees whose payments were already being stopped.
	case c.importRun != nil && period.Import == 0 && 2*share < 3*period.Share:
		return false
	case firstLeaf(c.importRun) > period.Import:
		return c.shareInTenths >= 5
	}
	return c.shareInTenths >= 9
}

// firstLeaf returns the ledger index at which an import starts, or 0 if run is nil.
func firstLeaf(run *importrun.Import) uint64 {
	if run == nil {
		return 0
	}
	return run.From
}

// searchLeaf returns the index of the first leaf written at or after unixMillis. It searches only
// the newest maxSearchedCommands leaves.
func searchLeaf(ledger importrun.Leaves, size uint64, unixMillis int64) (uint64, error) {
	oldest, readErr := size-min(size, maxSearchedCommands), error(nil)
	n := sort.Search(int(size-oldest), func(i int) bool {
		leaf, _, err := importrun.Read(ledger, oldest+uint64(i))
		readErr = cmp.Or(readErr, err)
		return leaf != nil && leaf.At >= unixMillis
	})
	return oldest + uint64(n), readErr
}

// maxImportMillis is how far back findImport looks for the start of an import.
const maxImportMillis = int64(time.Hour / time.Millisecond)

// findImport returns the reporter's import that was in progress at unixMillis, or nil if there was
// none.
func findImport(ledger importrun.Leaves, size uint64, reporter risk.ID, unixMillis int64) (*importrun.Import, error) {
	from, err := searchLeaf(ledger, size, unixMillis-maxImportMillis)
	if err != nil {
		return nil, err
	}
	changes, err := readChanges(ledger, from, size, nil)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(changes.imports, func(run *importrun.Import) bool {
		return run.Reporter == reporter && run.Listings > 0 && run.At <= unixMillis && unixMillis <= run.End
	}); i >= 0 {
		return changes.imports[i], nil
	}
	return nil, nil
}
