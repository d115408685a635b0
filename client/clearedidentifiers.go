package client

import (
	"slices"

	"github.com/risknet/risknet/internal/listing/decided"
	"github.com/risknet/risknet/internal/listing/effects"
	"github.com/risknet/risknet/risk"
)

// A complaint can clear one identifier of a case, such as a phone number that has a new holder. The network judges
// a record only by its first identifier, so it would list the phone again, or refuse the whole record. An import
// therefore leaves the identifier out while the rest of the case is listed.

// maxClearedLookups is how many records are looked up one by one, before all our listings are exported instead.
const maxClearedLookups = 2000

// omitClearedUnderAnyKey returns a record without its cleared identifiers. It skips a record that needs no export
// for other reasons; omitCleared handles that after the comparison, which knows only the newest tokens.
func (run *importRun) omitClearedUnderAnyKey(row Row, report *Report, parts []casePart) ([]casePart, error) {
	if len(parts) == 1 || run.node == nil {
		return parts, nil
	}
	tokens := run.allTokens(parts)
	if !hasLabelledNumber(report.Body.Reference) && !slices.ContainsFunc(tokens, func(t []risk.TokenLookup) bool { return len(t) > 1 }) {
		return parts, nil
	}
	index, err := run.loadEarlierListings(parts, tokens)
	if err != nil {
		return nil, err
	}
	return run.withoutCleared(row, parts, run.matchAllTypes(index, parts, tokens)), nil
}

// omitCleared removes the cleared identifiers from a command's records, and reports whether there were any.
func (run *importRun) omitCleared(command *pendingCommand, compared comparedRecords) (hasChanged bool, err error) {
	if records := command.countRecords(); run.node == nil || records == len(command.items) || records == len(compared.matches) {
		return false, nil
	}
	reduced := newPendingCommand()
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		row, parts := command.sourceRows[start], command.parts(start, end)
		_, isMatched := compared.matches[start]
		if d, isKnown := compared.differences[start]; len(parts) > 1 && !isMatched && (!isKnown || d.IsPartlyListed || d.Refusal == risk.Cleared) {
			matches, err := run.findListingsOf(parts)
			if err != nil {
				return false, err
			}
			parts = run.withoutCleared(row, parts, matches)
		}
		reduced.add(row, parts)
	}
	hasChanged = len(reduced.items) < len(command.items)
	*command = *reduced
	return hasChanged, nil
}

// findListingsOf returns our listings under the tokens that a record is about to be sent with.
func (run *importRun) findListingsOf(parts []casePart) ([]earlierMatch, error) {
	tokens := keyTokens(parts)
	load := run.lookupEarlierListings
	if run.clearedLookups++; run.earlier != nil || run.clearedLookups > maxClearedLookups {
		load = run.loadEarlierListings
	}
	index, err := load(parts, tokens)
	if err != nil {
		return nil, err
	}
	return run.matchAllTypes(index, parts, tokens), nil
}

// matchAllTypes is like matchListings, but for any list and risk code, because a correction of these is no new evidence.
func (run *importRun) matchAllTypes(index *earlierListings, parts []casePart, tokens [][]risk.TokenLookup) (matches []earlierMatch) {
	retyped := slices.Clone(parts)
	for _, listed := range index.types {
		for i := range retyped {
			retyped[i].item.List, retyped[i].item.Code = listed.list, listed.code
		}
		for _, m := range run.matchListings(index, retyped, tokens) {
			m.hasOtherType = listed.list != parts[0].item.List || listed.code != parts[0].item.Code
			matches = append(matches, m)
		}
	}
	return matches
}

// withoutCleared returns the parts that are not cleared, given their earlier listings.
func (run *importRun) withoutCleared(row Row, parts []casePart, matches []earlierMatch) (kept []casePart) {
	isContinued := slices.ContainsFunc(continuedReports(matches, parts), func(r earlierReport) bool { return r[0].isCurrent })
	isCleared := make([]bool, len(parts))
	for _, m := range matches {
		isRestOfCase := func(other earlierMatch) bool {
			return other.isCurrent && m.complaint != "" && other.complaint == m.complaint
		}
		isListedAgain := func(other earlierMatch) bool { return other.isCurrent && other.part == m.part && !other.hasOtherType }
		if m.decision == decided.Cleared && m.hasSource(parts[0].item.Origin) && !slices.ContainsFunc(matches, isListedAgain) {
			isCleared[m.part] = isCleared[m.part] || isContinued || slices.ContainsFunc(matches, isRestOfCase)
		}
	}
	for i, part := range parts {
		switch {
		case part.item.IsAddedCard && !slices.ContainsFunc(kept, func(p casePart) bool { return p.item.Kind == risk.KindAccount }):
		case isCleared[i]:
			run.Effects.Cleared = append(run.Effects.Cleared, effects.Cell{Line: row.Line, Kind: part.item.Kind})
		default:
			kept = append(kept, part)
		}
	}
	if len(kept) == 0 { // only the added card is listed
		return parts
	}
	kept[0].item.Op, kept[0].expirySource = risk.ItemPublish, parts[0].expirySource
	return kept
}
