package client

import (
	"context"
	"hash/maphash"
	"sync"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Most records of a nightly import are unchanged, and resending them would add 96 bytes per record
// to the ledger. The import therefore first asks a node which records match an existing listing.
// For those records it merely extends the listing's expiry, using compact [risk.Extend] commands.
// The listing IDs are buffered, usually until the end of the file, because sorting them keeps the
// commands small.
//
// Once buffering starts, changed records are buffered too, and are sent after the extensions. This
// stops a record from overtaking an earlier record about the same listing. It also keeps new
// listings close together in time, so that nodes treat them as one import; see [risk.ImportPause].

// ReportComparer finds existing listings that match reports. [Client] implements it.
type ReportComparer interface {
	CompareReports(context.Context, *risk.Comparison) (risk.ComparisonResult, error)
}

// CompareReports asks a node which reports match an existing listing.
func (c *Client) CompareReports(ctx context.Context, comparison *risk.Comparison) (risk.ComparisonResult, error) {
	request := &apiv1.CompareReportsRequest{Comparison: comparison.Encode()}
	response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.CompareReportsResponse, error) {
		return apiv1.NewRegistryClient(conn).CompareReports(ctx, request)
	})
	result := risk.ComparisonResult{Size: response.GetSize(), Time: response.GetTimeMs()}
	for _, match := range response.GetMatches() {
		result.Matches = append(result.Matches, risk.Match{Index: int(match.Index), Listing: risk.ListingID{Leaf: match.Leaf, Item: uint16(match.Item)}, Extends: match.Extends})
	}
	return result, err
}

const (
	// minListingsPerExtend is the minimum number of listings that justifies an Extend command.
	minListingsPerExtend = 32
	// comparisonsInFlight limits concurrent comparisons.
	comparisonsInFlight = 4
	// Comparing a new list is wasted work. A list is assumed to be new once sampleEvery commands
	// have had too few matches. From then on, only one command in sampleEvery is compared.
	sampleEvery = 8
	// maxDatePairs limits the distinct (expiry, source date) pairs among buffered records.
	maxDatePairs = 4096
)

// maxBufferedItems bounds memory use. The buffer is flushed when it holds this many identifiers.
// Tests override it.
var maxBufferedItems = 1 << 21

// comparedCommand is a command being compared. done is closed once result and err are set.
type comparedCommand struct {
	*pendingCommand
	result risk.ComparisonResult
	err    error
	done   chan struct{}
}

// comparisons is the comparison state of an [importRun]. Only the reading goroutine uses it.
type comparisons struct {
	comparing    []*comparedCommand // in file order
	submitted    int                // total commands added to comparing
	misses       int                // commands with too few matches since buffering last began
	recordBuffer *importBuffer      // nil unless buffering

	// comparedLedgerSize and comparedTime are the size and time of the oldest ledger state used by
	// any comparison since the last flush. comparedLedgerSize is zero before the first comparison.
	comparedLedgerSize uint64
	comparedTime       int64
}

// importBuffer holds the buffered records and the listings to extend.
type importBuffer struct {
	records *waitingRecords
	items   int
	// needsReport[i] is true if record i must be sent as a full report.
	needsReport []bool

	// extensions has two entries per (expiry, source date) pair. The first holds the listings whose
	// expiry stays the same, and the second holds those whose expiry is extended.
	extensions []extension
	indexOf    map[[2]int64]int16 // maps a date pair to its first entry in extensions
	// extensionOf maps the hash of a buffered [listingKey] to an index in extensions, or to
	// noExtension if its record is sent as a report. A hash collision only causes an unchanged
	// record to be resent.
	extensionOf map[uint64]int16
	seed        maphash.Seed

	// extending tracks the Extend commands in flight. They update the fields below while holding
	// importRun.mu.
	extending   sync.WaitGroup
	notExtended []uint32 // records whose listings were not extended
	extendErr   error
}

const noExtension = -1

// submit sends a command, comparing it first if possible. isLast marks the end of the file. A file
// that fits into one command is not compared.
func (run *importRun) submit(command *pendingCommand, isLast bool) error {
	if run.Comparer == nil && len(run.comparing) == 0 && run.recordBuffer == nil || isLast && run.submitted == 0 {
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
	if err := run.finishComparisons(comparisonsInFlight); err != nil || run.recordBuffer == nil || run.recordBuffer.items < maxBufferedItems {
		return err
	}
	return run.flushBufferedRecords(false)
}

// finishComparisons waits for the oldest comparisons until at most maxPending remain, and sends or
// buffers their commands. If a comparison fails, for example on an older node, the rest of the file
// is sent as reports.
func (run *importRun) finishComparisons(maxPending int) error {
	for len(run.comparing) > maxPending {
		command := run.comparing[0]
		<-command.done
		run.comparing = run.comparing[1:]
		if command.err != nil {
			run.Comparer, command.result = nil, risk.ComparisonResult{}
		}
		matches := run.usableMatches(&command.result)
		if run.recordBuffer == nil && len(matches) >= minListingsPerExtend {
			run.startBuffering()
		}
		if run.recordBuffer == nil {
			run.misses++
			run.send(command.pendingCommand)
			continue
		}
		if err := run.recordBuffer.addCommand(command.pendingCommand, matches); err != nil {
			return temporaryFileError(err)
		}
		run.sendDenseExtensions(run.recordBuffer)
	}
	return run.ctx.Err()
}

// usableMatches returns the matches by item index. It drops listings that were created after the
// ledger had comparedLedgerSize entries, because every Extend command refers to that ledger state.
func (run *importRun) usableMatches(result *risk.ComparisonResult) map[int]risk.Match {
	if result.Size > 0 && (run.comparedLedgerSize == 0 || result.Size < run.comparedLedgerSize) {
		run.comparedLedgerSize, run.comparedTime = result.Size, result.Time
	}
	matches := make(map[int]risk.Match, len(result.Matches))
	for _, match := range result.Matches {
		if match.Listing.Leaf < run.comparedLedgerSize {
			matches[match.Index] = match
		}
	}
	return matches
}

// startBuffering starts buffering in a temporary file. If that fails, the rest of the file is sent as
// reports.
func (run *importRun) startBuffering() {
	records, err := newWaitingRecords()
	if err != nil {
		run.Comparer = nil
		return
	}
	run.misses = 0
	run.waitForCommands() // extensions must not overtake earlier commands
	run.recordBuffer = &importBuffer{records: records, indexOf: map[[2]int64]int16{}, extensionOf: map[uint64]int16{}, seed: maphash.MakeSeed()}
}

// stopComparing waits for outstanding comparisons and discards the buffer.
func (run *importRun) stopComparing() {
	for _, command := range run.comparing {
		<-command.done
	}
	if run.recordBuffer != nil {
		run.recordBuffer.records.close()
	}
	run.comparing, run.recordBuffer = nil, nil
}

// addCommand buffers the records of a command.
func (w *importBuffer) addCommand(command *pendingCommand, matches map[int]risk.Match) error {
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		index := int16(noExtension)
		match, hasMatch := matches[start]
		if item := &command.items[start]; hasMatch {
			index = w.findExtension(item.Expiry, item.SourceDate, match.Extends)
		}
		if index = w.assignKeysToExtension(command.keys[start:end], index); index != noExtension {
			e := &w.extensions[index]
			e.listings = append(e.listings, matchedListing{leaf: match.Listing.Leaf, item: match.Listing.Item, size: uint8(end - start), record: uint32(len(w.needsReport))})
		}
		w.needsReport, w.items = append(w.needsReport, index == noExtension), w.items+end-start
		if err := w.records.add(command.sourceRows[start], command.items[start:end], command.bodies[start:end]); err != nil {
			return err
		}
	}
	return nil
}

// findExtension returns the index of the extension for these dates, creating it if needed. It
// returns noExtension once maxDatePairs is reached.
func (w *importBuffer) findExtension(expiry, sourceDate int64, extends bool) int16 {
	key := [2]int64{expiry, sourceDate}
	index, isKnown := w.indexOf[key]
	if !isKnown {
		if len(w.indexOf) == maxDatePairs {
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

// assignKeysToExtension assigns a record's keys to an extension and returns its index. If an earlier
// record with the same key is sent as a full report or has different dates, the order of the two
// records matters. The result is then noExtension.
func (w *importBuffer) assignKeysToExtension(keys []listingKey, index int16) int16 {
	hashes := make([]uint64, len(keys))
	for i, key := range keys {
		key.origin = risk.Origin{} // a report may also replace a listing that has no source list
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
