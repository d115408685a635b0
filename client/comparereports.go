package client

import (
	"context"
	"hash/maphash"
	"sync"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Most records of a list are the same as the night before, and the ledger would keep 96 bytes for each of them. So
// an import first asks a node which records have a listing with the same content. It collects the ids of these
// listings, and extends them with [risk.Extend] commands. Scattered ids wait for the end of the list and are then
// sorted, so the commands are short in any order of the list.
//
// From the first collected listing on, the other records wait too, and are sent after the extensions. There are two
// reasons. A record must not overtake an earlier record about the same listing. And nodes recognise an import by
// the short time between its new listings; see [risk.ImportPause].

// ReportComparer finds the listings that already have the content of some reports. [Client] is one.
type ReportComparer interface {
	CompareReports(context.Context, *risk.Comparison) (risk.Compared, error)
}

// CompareReports asks a node for the listings that already have the content of some reports.
func (c *Client) CompareReports(ctx context.Context, comparison *risk.Comparison) (risk.Compared, error) {
	in := &apiv1.CompareReportsRequest{Comparison: comparison.Encode()}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.CompareReportsResponse, error) {
		return apiv1.NewRegistryClient(conn).CompareReports(ctx, in)
	})
	result := risk.Compared{Size: out.GetSize(), Time: out.GetTimeMs()}
	for _, m := range out.GetMatches() {
		result.Matches = append(result.Matches, risk.Match{Index: int(m.Index), Listing: risk.ListingID{Leaf: m.Leaf, Item: uint16(m.Item)}, Extends: m.Extends})
	}
	return result, err
}

const (
	// minExtended is the smallest number of listings for which an extension is worth a command.
	minExtended = 32
	// comparisonsInFlight is the number of comparisons that run while the import reads on.
	comparisonsInFlight = 4
	// sampleEvery saves work for a new list. After so many commands without unchanged records, only one of so many is
	// compared.
	sampleEvery = 8
	// maxDates is the largest number of different pairs of expiry and source date among the waiting records.
	maxDates = 4096
)

// maxWaitingItems bounds the memory of an import. If so many identifiers wait, the import sends them before it
// reads on. It is a variable for tests.
var maxWaitingItems = 1 << 21

// comparedCommand is a command that a node compares. The channel done is closed when result and err are set.
type comparedCommand struct {
	*pendingCommand
	result risk.Compared
	err    error
	done   chan struct{}
}

// comparisons is the part of [importRun] that compares commands before they are sent. Only the reading goroutine
// uses it.
type comparisons struct {
	comparing []*comparedCommand // in the order of the list
	submitted int                // number of commands that were added to comparing
	misses    int                // number of commands that were sent as reports since records last waited
	waiting   *waitingImport     // nil if no record waits

	// comparedSize and comparedTime describe the oldest state that was compared since waiting records were last sent.
	// The size is zero before the first comparison.
	comparedSize uint64
	comparedTime int64
}

// waitingImport has the records that wait for the end of the list, and the listings that are then extended.
type waitingImport struct {
	records *waitingRecords
	items   int
	// isSent has a value for each record. It is true if the record has to be sent as a report.
	isSent []bool

	// extensions has two elements for each pair of dates. The second has the listings that the dates extend.
	extensions []extension
	indexOf    map[[2]int64]int16 // of the first of the two, by expiry and source date
	// extensionOf has the index of an extension for the hash of each [listingKey] of a waiting record. The index is
	// noExtension if a record with this key is sent as a report. If two keys have the same hash, a record may be sent
	// although it has not changed.
	extensionOf map[uint64]int16
	seed        maphash.Seed

	// extending counts the extensions in flight. They change the next fields, under the mutex of the import.
	extending   sync.WaitGroup
	notExtended []uint32 // numbers of records whose listings were not extended
	extendErr   error
}

const noExtension = -1

// submit sends a command, or has it compared first. isLast is true at the end of the list. A list that fits into
// one command is not compared.
func (run *importRun) submit(command *pendingCommand, isLast bool) error {
	if run.Comparer == nil && len(run.comparing) == 0 && run.waiting == nil || isLast && run.submitted == 0 {
		run.send(command)
		return nil
	}
	compared := &comparedCommand{pendingCommand: command, done: make(chan struct{})}
	run.comparing, run.submitted = append(run.comparing, compared), run.submitted+1
	if comparer := run.Comparer; comparer != nil && len(command.items) > 0 && (run.misses < sampleEvery || run.submitted%sampleEvery == 0) {
		go func() {
			defer close(compared.done)
			compared.result, compared.err = comparer.CompareReports(run.ctx, &risk.Comparison{Reporter: run.Reporter, Items: command.items, Bodies: command.bodies})
		}()
	} else {
		close(compared.done)
	}
	if err := run.finishComparisons(comparisonsInFlight); err != nil || run.waiting == nil || run.waiting.items < maxWaitingItems {
		return err
	}
	return run.sendWaiting(false)
}

// finishComparisons waits for the oldest comparisons, until no more than keep are left. Their commands are sent, or
// their records begin to wait. If a node cannot compare, for example because it is older, the rest of the list is
// sent as reports.
func (run *importRun) finishComparisons(keep int) error {
	for len(run.comparing) > keep {
		command := run.comparing[0]
		<-command.done
		run.comparing = run.comparing[1:]
		if command.err != nil {
			run.Comparer, command.result = nil, risk.Compared{}
		}
		matches := run.usableMatches(&command.result)
		if run.waiting == nil && len(matches) >= minExtended {
			run.startWaiting()
		}
		if run.waiting == nil {
			run.misses++
			run.send(command.pendingCommand)
			continue
		}
		if err := run.waiting.addCommand(command.pendingCommand, matches); err != nil {
			return temporaryFileError(err)
		}
		run.sendDenseExtensions(run.waiting)
	}
	return run.ctx.Err()
}

// usableMatches returns the matches by the index of their items. All extensions name the oldest state that was
// compared, so they cannot extend a listing that is newer.
func (run *importRun) usableMatches(result *risk.Compared) map[int]risk.Match {
	if result.Size > 0 && (run.comparedSize == 0 || result.Size < run.comparedSize) {
		run.comparedSize, run.comparedTime = result.Size, result.Time
	}
	matches := make(map[int]risk.Match, len(result.Matches))
	for _, m := range result.Matches {
		if m.Listing.Leaf < run.comparedSize {
			matches[m.Index] = m
		}
	}
	return matches
}

// startWaiting opens the temporary file. If that fails, the rest of the list is sent as reports.
func (run *importRun) startWaiting() {
	records, err := newWaitingRecords()
	if err != nil {
		run.Comparer = nil
		return
	}
	run.misses = 0
	run.waitForCommands() // an extension must not overtake them
	run.waiting = &waitingImport{records: records, indexOf: map[[2]int64]int16{}, extensionOf: map[uint64]int16{}, seed: maphash.MakeSeed()}
}

// stopComparing waits for the comparisons of an import that has ended early, and drops the waiting records.
func (run *importRun) stopComparing() {
	for _, command := range run.comparing {
		<-command.done
	}
	if run.waiting != nil {
		run.waiting.records.close()
	}
	run.comparing, run.waiting = nil, nil
}

// addCommand adds the records of a command.
func (w *waitingImport) addCommand(command *pendingCommand, matches map[int]risk.Match) error {
	for from, to := 0, 0; from < len(command.items); from = to {
		to = reportEnd(command.items, from)
		index := int16(noExtension)
		m, hasMatch := matches[from]
		if item := &command.items[from]; hasMatch {
			index = w.findExtension(item.Expiry, item.SourceDate, m.Extends)
		}
		if index = w.recordKeys(command.keys[from:to], index); index != noExtension {
			e := &w.extensions[index]
			e.listings = append(e.listings, matchedListing{leaf: m.Listing.Leaf, item: m.Listing.Item, size: uint8(to - from), record: uint32(len(w.isSent))})
		}
		w.isSent, w.items = append(w.isSent, index == noExtension), w.items+to-from
		if err := w.records.add(command.lines[from], command.items[from:to], command.bodies[from:to]); err != nil {
			return err
		}
	}
	return nil
}

// findExtension returns the index of the extension with these dates, and adds it if it is new. It returns
// noExtension if there are too many.
func (w *waitingImport) findExtension(expiry, sourceDate int64, extends bool) int16 {
	key := [2]int64{expiry, sourceDate}
	index, isKnown := w.indexOf[key]
	if !isKnown {
		if len(w.indexOf) == maxDates {
			return noExtension
		}
		index = int16(len(w.extensions))
		w.indexOf[key] = index
		w.extensions = append(w.extensions, extension{expiry: expiry, sourceDate: sourceDate}, extension{expiry: expiry, sourceDate: sourceDate})
	}
	if extends {
		index++
	}
	return index
}

// recordKeys records the keys of a record that belongs to the extension with this index, and returns the index.
// It returns noExtension if an earlier record with one of the keys is sent as a report or has other dates,
// because the order of the two records then matters.
func (w *waitingImport) recordKeys(keys []listingKey, index int16) int16 {
	hashes := make([]uint64, len(keys))
	for i, key := range keys {
		key.origin = risk.Origin{} // a report can take over a listing that has no named source
		hashes[i] = maphash.Comparable(w.seed, key)
		if earlier, isKnown := w.extensionOf[hashes[i]]; isKnown && (earlier == noExtension || earlier/2 != index/2) {
			index = noExtension
		}
	}
	for _, hash := range hashes {
		w.extensionOf[hash] = index
	}
	return index
}
