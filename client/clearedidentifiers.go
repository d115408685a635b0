package client

import (
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/risk"
)

// A complaint can clear one identifier of a case, such as a phone number that has a new holder. The network judges
// a record only by its first identifier, so it would list the phone again, or refuse the whole record. An import
// therefore leaves the identifier out. If it is reported again alone, that listing starts and ends by itself.

// maxClearedLookups is how many records are looked up one by one, before all our listings are exported instead.
const maxClearedLookups = 2000

// omitClearedUnderAnyKey returns a record without its cleared identifiers. It skips a record that needs no export
// for other reasons; omitCleared handles that after the comparison, which knows only the newest tokens.
func (run *importRun) omitClearedUnderAnyKey(row Row, report *Report, parts []casePart) ([]casePart, error) {
	if len(parts) == 1 || run.node == nil {
		return parts, nil
	}
	tokens := run.allTokens(parts)
	if !report.hasNewlyMaskedReference() && !slices.ContainsFunc(tokens, func(t []risk.TokenLookup) bool { return len(t) > 1 }) {
		return parts, nil
	}
	index, err := run.loadEarlierListings(parts, tokens)
	if err != nil {
		return nil, err
	}
	return run.withoutCleared(row, parts, tokens, index)
}

// omitCleared removes the cleared identifiers and subjects from a command, and reports whether there were any.
func (run *importRun) omitCleared(command *pendingCommand, compared comparedRecords) (hasChanged bool, err error) {
	if run.node == nil || command.countRecords() == len(compared.matches) {
		return false, nil
	}
	reduced := newPendingCommand()
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		row, parts := command.sourceRows[start], command.parts(start, end)
		if _, isMatched := compared.matches[start]; !isMatched {
			if parts, err = run.omitClearedFromRecord(row, parts, compared.differences[start]); err != nil {
				return false, err
			}
		}
		reduced.add(row, parts)
	}
	hasChanged = len(reduced.items) < len(command.items)
	*command = *reduced
	return hasChanged, nil
}

// omitClearedFromRecord returns no parts if it has rejected the record. d is nil if the record was not compared.
func (run *importRun) omitClearedFromRecord(row Row, parts []casePart, d *risk.Difference) ([]casePart, error) {
	if len(parts) > 1 && (d == nil || d.IsPartlyListed || d.Refusal == risk.Cleared) {
		index, err := run.findListingsOf(parts)
		if err == nil {
			parts, err = run.withoutCleared(row, parts, keyTokens(parts), index)
		}
		if err != nil {
			return nil, err
		}
	}
	if run.isSingleReport() || d != nil && d.Status != risk.Created {
		return parts, nil
	}
	tokens := keyTokens(parts)
	index, err := run.lookupIfCleared(parts, tokens)
	if err != nil {
		return nil, err
	}
	rejection, err := run.refuseCleared(index, parts, tokens)
	if rejection != nil {
		return nil, run.rejectAccepted(row, rejection)
	}
	return parts, err
}

// findListingsOf returns our listings under the tokens that a record is about to be sent with.
func (run *importRun) findListingsOf(parts []casePart) (*earlierListings, error) {
	if run.clearedLookups++; run.earlier != nil || run.clearedLookups > maxClearedLookups {
		return run.loadEarlierListings(parts, keyTokens(parts))
	}
	return run.lookupEarlierListings(parts, keyTokens(parts))
}

// matchAllTypes is like matchListings, but for any list and risk code, because a correction of these is no new evidence.
func (run *importRun) matchAllTypes(index *earlierListings, parts []casePart, tokens [][]risk.TokenLookup) (matches []earlierMatch) {
	for _, listed := range index.types {
		matches = append(matches, run.matchListings(index, withType(parts, listed), tokens)...)
	}
	return matches
}

// withType returns a copy of a record with another list and risk code.
func withType(parts []casePart, listed listingKey) []casePart {
	parts = slices.Clone(parts)
	for i := range parts {
		parts[i].item.List, parts[i].item.Code = listed.list, listed.code
	}
	return parts
}

// wasCleared reports whether m stands for a clearing of its identifier. A listing that has merely ended after a
// complaint does, unless the identifier is listed again, or the complaint has cleared another one.
func (m *earlierMatch) wasCleared(matches []earlierMatch) bool {
	return m.isFalse || m.decision == listing.Cleared && !slices.ContainsFunc(matches, func(other earlierMatch) bool {
		return other.isCurrent && other.part == m.part || other.isFalse && other.complaint == m.complaint
	})
}

// addReplacedClearings adds the cleared listings that a new report has replaced, which nodes no longer show. The rest
// of the case still names the complaint, so an identifier that we have reported since counts as the cleared one.
func (run *importRun) addReplacedClearings(matches []earlierMatch) ([]earlierMatch, error) {
	for _, rest := range matches {
		isShown := func(m earlierMatch) bool { return m.isFalse && m.complaint == rest.complaint }
		if rest.complaint == "" || slices.ContainsFunc(matches, isShown) {
			continue
		}
		c, err := run.node.Complaint(run.ctx, rest.complaint, 0)
		if err != nil && status.Code(err) != codes.NotFound {
			return nil, err
		}
		if c.GetGround() != risk.NotMe.String() || c.State != risk.Conceded.String() && c.State != risk.Overturned.String() {
			continue
		}
		for _, m := range matches {
			isInCase := func(other earlierMatch) bool { return other.part == m.part && other.complaint == c.Id }
			if m.reportedAt > c.Steps[0].AtMs && !slices.ContainsFunc(matches, isInCase) {
				matches = append(matches, earlierMatch{earlierListing: &earlierListing{origin: m.origin, complaint: c.Id, isFalse: true}, part: m.part})
			}
		}
	}
	return matches, nil
}

// findClearings returns the cleared listings whose identifiers a record must leave out.
func (run *importRun) findClearings(parts []casePart, matches []earlierMatch) (earlierReport, error) {
	continued := slices.DeleteFunc(continuedReports(matches, parts), func(r earlierReport) bool { return !r[0].isCurrent })
	if slices.ContainsFunc(continued, func(r earlierReport) bool { return len(r) == len(parts) }) {
		return nil, nil // the record adds no identifier to its case
	}
	matches, err := run.addReplacedClearings(matches)
	clearings := slices.DeleteFunc(earlierReport(slices.Clone(matches)), func(m earlierMatch) bool {
		return !m.wasCleared(matches) || !m.hasSource(parts[0].item.Origin)
	})
	isNewRow := len(continued) == 0 && !run.isSingleReport() && !clearings.hasPart(0) // the network would not ask for evidence
	return slices.DeleteFunc(clearings, func(m earlierMatch) bool {
		wouldJoin := slices.ContainsFunc(continued, func(r earlierReport) bool { return !r.hasPart(m.part) })
		isRestOfCase := func(other earlierMatch) bool { // a later listing of the rest has no complaint
			return other.part != m.part && !other.wasCleared(matches) && (other.complaint == m.complaint || m.size == 1)
		}
		wouldReturn := m.isFalse && m.complaint != "" && (isNewRow || slices.ContainsFunc(matches, isRestOfCase))
		return !wouldJoin && !wouldReturn
	}), err
}

// withoutCleared returns the parts that are not cleared. index covers their tokens.
func (run *importRun) withoutCleared(row Row, parts []casePart, tokens [][]risk.TokenLookup, index *earlierListings) (kept []casePart, err error) {
	clearings, err := run.findClearings(parts, run.matchAllTypes(index, parts, tokens))
	for i, part := range parts {
		hasAccount := slices.ContainsFunc(kept, func(p casePart) bool { return p.item.Kind == risk.KindAccount })
		if !clearings.hasPart(i) && (hasAccount || !part.item.IsAddedCard) {
			kept = append(kept, part)
		}
	}
	if len(kept) == 0 { // the network decides
		return parts, nil
	}
	for i, part := range parts {
		if clearings.hasPart(i) && !part.item.IsAddedCard {
			run.Effects.Cleared = append(run.Effects.Cleared, CellPosition{Line: row.Line, Kind: part.item.Kind})
			for n := 0; n < len(tokens[i]) && run.subjects != nil; n++ { // or the row would keep another listing from being lifted
				run.subjects.listingRows[run.subjects.key(claimOf(part.item.Kind, &part.item), tokens[i][n].Token)]--
			}
		}
	}
	kept[0].item.Op, kept[0].expirySource = risk.ItemPublish, parts[0].expirySource
	return kept, err
}
