package client

import (
	"cmp"
	"hash/maphash"
	"slices"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// The network applies an earlier expiry if, and only if, the report also changes the listing's content. With
// [Importer.CorrectsExpiry], the result depends on where the expiry came from instead.

// expirySource says where a record's expiry came from. Its fields are exported for package gob.
type expirySource struct {
	IsDefault  bool  // nobody chose the expiry, so it never shortens a listing
	IsExplicit bool  // it was chosen for this record, so it shortens a listing that is not newer
	AsOf       int64 // the date of the file or the row; zero means now

	RemovalDate int64 // the row's date of removal, or zero; it caps an inherited expiry
	IsRefused   bool  // that date would shorten a listing, but another cell refuses the removal

	ListingExpiry int64 // of the listing that the record updates or replaces; zero if there is none, or it is not needed
	IsRevision    bool  // the record's content differs from that of a listing that it replaces
}

// expiryCorrections is the state of these corrections in an [importRun]. Only the reading goroutine uses it.
type expiryCorrections struct {
	shortening      heldRecords      // records that wait for the end of the file
	latestExpiry    map[uint64]int64 // in the file, by the hash of a [listingKey]; nil without an expiry column
	keySeed         maphash.Seed
	expiryLookups   int
	longListings    *earlierListings // nil until maxExpiryLookups is exceeded
	hasRemovalDates bool
	refusalByLine   map[int]refusedRemoval // of the rows with a future date of removal
}

// maxExpiryLookups is how many records are looked up one by one, before all our listings are exported instead.
const maxExpiryLookups = 100

func (run *importRun) correctsExpiries() bool {
	return run.CorrectsExpiry && run.node != nil
}

func (run *importRun) isSingleReport() bool {
	return run.Source == SingleReportsSource || run.Past == nil
}

func (run *importRun) startCorrections(rows *RowReader) {
	run.hasRemovalDates, run.refusalByLine = rows.HasDelistingDates(), map[int]refusedRemoval{}
	if run.correctsExpiries() && slices.ContainsFunc(rows.Columns, func(c Column) bool { return c.Field == "expires" }) {
		run.latestExpiry, run.keySeed = map[uint64]int64{}, maphash.MakeSeed()
	}
}

// recordExpiry notes a record's expiry, and where it came from.
func (run *importRun) recordExpiry(report *Report, parts []casePart) {
	if !run.correctsExpiries() {
		return
	}
	if report.hasExpiry || run.isSingleReport() && !run.HasDefaultExpiry {
		parts[0].expirySource.IsExplicit, parts[0].expirySource.AsOf = true, report.Item.SourceDate
	} else {
		parts[0].expirySource.IsDefault = run.HasDefaultExpiry && parts[0].item.Expiry != report.Delisted
	}
	for i := 0; i < len(parts) && run.latestExpiry != nil; i++ {
		hash := maphash.Comparable(run.keySeed, parts[i].key)
		run.latestExpiry[hash] = max(run.latestExpiry[hash], parts[i].item.Expiry)
	}
}

// comparisonOf returns the comparison of a command. A match tells only whether a report would extend the
// listing, so an explicit expiry is compared as if it were newer and a millisecond later. If even that would
// not extend the listing, the record may shorten it. An unchanged file thus needs no further request.
func (run *importRun) comparisonOf(command *pendingCommand) *risk.Comparison {
	c := &risk.Comparison{Reporter: run.Reporter, Items: command.items, Bodies: command.bodies}
	if run.latestExpiry == nil {
		return c
	}
	c.Items = slices.Clone(c.Items)
	for i, source := range command.expirySources {
		if source.IsExplicit {
			c.Items[i].Expiry++
			c.Items[i].SourceDate = max(c.Items[i].SourceDate, run.Template.now.UnixMilli())
		}
	}
	return c
}

// sendUnbuffered sends a command as reports.
func (run *importRun) sendUnbuffered(command *pendingCommand) error {
	var result risk.ComparisonResult
	if run.node != nil && !run.isSingleReport() {
		result = run.tryComparison(command)
	}
	if _, err := run.correctRecords(command, &result); err != nil {
		return err
	}
	run.send(command)
	return nil
}

// tryComparison returns an empty result if the comparison fails, because a result only saves lookups and reports.
func (run *importRun) tryComparison(command *pendingCommand) (result risk.ComparisonResult) {
	if run.Comparer != nil && len(command.items) > 0 {
		result, _ = run.Comparer.CompareReports(run.ctx, run.comparisonOf(command))
	}
	return result
}

// correctRecords corrects the identifiers and expiries of a compared command, and returns its matches by item index.
func (run *importRun) correctRecords(command *pendingCommand, result *risk.ComparisonResult) (map[int]risk.Match, error) {
	compared := run.indexComparison(result)
	hasChanged, err := run.omitCleared(command, compared)
	if err != nil {
		return nil, err
	}
	if hasChanged {
		compared = run.indexComparison(new(run.tryComparison(command)))
	}
	if !run.correctsExpiries() {
		return compared.matches, nil
	}
	return compared.matches, run.correctExpiries(command, compared.matches, compared.differences)
}

// correctExpiries moves the records that shorten a listing from command to run.shortening, and keeps the others
// from shortening one. It updates the indexes in matches.
func (run *importRun) correctExpiries(command *pendingCommand, matches map[int]risk.Match, differences map[int]*risk.Difference) error {
	shortening := &pendingCommand{}
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		formerStart := start + len(shortening.items)
		match, isMatched := matches[formerStart]
		source := command.expirySources[start]
		if source.IsExplicit && !match.Extends || !isMatched {
			shortens, err := run.correctExpiry(command, start, end, differences[formerStart])
			if err != nil {
				return err
			}
			if shortens {
				shortening.add(command.sourceRows[start], command.parts(start, end))
				command.remove(start, end)
				delete(matches, formerStart)
				end = start
				continue
			}
		}
		if isMatched && formerStart != start {
			delete(matches, formerStart)
			matches[start] = match
		}
	}
	if len(shortening.items) == 0 {
		return nil
	}
	run.startMarking()
	return run.shortening.add(shortening)
}

// correctExpiry reports whether a record shortens its listing. If the record ends earlier but must not shorten
// the listing, it gets the listing's expiry. d is nil if the node has not said what the record would update.
func (run *importRun) correctExpiry(command *pendingCommand, start, end int, d *risk.Difference) (shortens bool, err error) {
	parts := command.parts(start, end)
	listing, err := run.findLongestListing(parts, d)
	if err != nil {
		return false, err
	}
	source := &command.expirySources[start]
	// In an ordinary list, a refusal is about an earlier request, so a new or unchanged record passes.
	endsEarlier := source.RemovalDate < source.ListingExpiry || listing != nil && source.RemovalDate < listing.expiry
	if source.IsRefused = endsEarlier && run.refusalByLine[command.sourceRows[start].Line].err != nil; source.IsRefused {
		return true, nil
	}
	if listing == nil || listing.expiry <= parts[0].item.Expiry {
		return false, nil
	}
	source.ListingExpiry = listing.expiry
	switch {
	case source.IsExplicit && (source.AsOf == 0 || source.AsOf >= listing.sourceDate):
		return true, nil
	case source.IsExplicit:
		run.count(&run.result.Kept)
	case !source.IsDefault: // the network decides
		return false, nil
	}
	err = run.inheritExpiry(parts, listing.expiry)
	for i := range parts {
		command.items[start+i].Expiry = parts[i].item.Expiry
	}
	return false, err
}

// findLongestListing returns the current listing with the latest expiry that a record would update, or nil.
func (run *importRun) findLongestListing(parts []casePart, d *risk.Difference) (longest *earlierListing, err error) {
	if d != nil {
		return &earlierListing{expiry: d.Expiry, sourceDate: d.SourceDate}, nil
	}
	tokens := keyTokens(parts)
	index := run.longListings
	if run.expiryLookups++; run.expiryLookups <= maxExpiryLookups || run.Past == nil {
		index, err = run.lookupEarlierListings(parts, tokens)
	} else if index == nil {
		index, err = run.exportLongListings()
		run.longListings = index
	}
	if err != nil {
		return nil, err
	}
	for _, r := range continuedReports(run.matchListings(index, parts, tokens), parts) {
		if r[0].isCurrent && (longest == nil || r[0].expiry > longest.expiry) {
			longest = r[0].earlierListing
		}
	}
	return longest, nil
}

// exportLongListings indexes the listings that the file could shorten. It asks for ended listings too, because
// the export otherwise omits those that are suspended or not yet in force.
func (run *importRun) exportLongListings() (*earlierListings, error) {
	index := &earlierListings{byKey: map[listingKey][]earlierListing{}}
	return index, run.exportOwn(run.ctx, run.Past, true, func(l *apiv1.Listing) error {
		if listing.HasEnded(l, run.Template.now) || run.latestExpiry == nil && !run.hasRemovalDates && l.ExpiresAtMs <= run.Template.Item.Expiry {
			return nil
		}
		return run.indexListing(index, l)
	})
}

// sendShortening sends a command of run.shortening twice. The first copy has a different review date, so that the
// network accepts the earlier expiry. The second restores the file's content, or the next import would revise it.
// If we crash in between, the next import does so.
func (run *importRun) sendShortening(command *pendingCommand) error {
	changed, original := newPendingCommand(), newPendingCommand()
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		parts := command.parts(start, end)
		if parts[0].expirySource.IsRefused {
			if err := run.rejectRefusedRemoval(command.sourceRows[start]); err != nil {
				return err
			}
			continue
		}
		if run.hasLaterRow(parts) {
			if run.To != nil { // a dry run has counted the record
				run.count(&run.result.Unchanged)
			}
			continue
		}
		original.add(command.sourceRows[start], parts)
		halfway := (run.Template.now.UnixMilli() + parts[0].item.Expiry) / 2 // as by default
		for i := range parts {
			if err := parts[i].editBody(func(content *risk.ListingBody) { content.Review = halfway }); err != nil {
				return err
			}
		}
		changed.add(command.sourceRows[start], parts)
	}
	if run.To == nil || run.Past == nil || len(changed.items) == 0 { // without Past, the caller accepts only one command
		run.send(changed)
		return nil
	}
	run.waitForCommands()
	if _, err := sendItems(run.ctx, run.To, changed.items, changed.bodies); err != nil && !IsAddedToDraft(err) {
		return err
	}
	run.send(original)
	return nil
}

func (run *importRun) rejectRefusedRemoval(row Row) error {
	refusal := run.refusalByLine[row.Line].message()
	run.Effects.HeldBack = cmp.Or(run.Effects.HeldBack, refusal)
	return run.rejectAccepted(row, refusal)
}

// updatesListing reports whether a record updates or replaces a current listing. It is false if no node can tell.
func (run *importRun) updatesListing(parts []casePart) (bool, error) {
	if isMoving := parts[0].expirySource.ListingExpiry != 0; isMoving || run.node == nil {
		return isMoving, nil
	}
	listing, err := run.findLongestListing(parts, nil)
	return listing != nil, err
}

// hasLaterRow reports whether the file also lists a record's identifiers until a later time. The two rows would
// otherwise shorten and extend the listing in turn.
func (run *importRun) hasLaterRow(parts []casePart) bool {
	return run.latestExpiry != nil && !slices.ContainsFunc(parts, func(p casePart) bool {
		return run.latestExpiry[maphash.Comparable(run.keySeed, p.key)] <= p.item.Expiry
	})
}
