package client

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/risk"
)

// A move must not override a decision; see [listing.Decision]. So if a subject has a decision under an older token,
// an import reports it under that token. The network then treats the record as it did before the token changed:
// it renews a suspended, disputed or capped listing, and refuses a cleared subject without new evidence.
// Once no decision applies, the next import moves the listing.
//
// A listing under an absorbed code stays too, because checks, watches and limits find it there.
//
// A capped listing moves once the hub has repeated its ruling. The new report cites the old
// listing, and the network copies the ruling from there, so the subject is never listed without its cap.

// chooseTokens prepares a record that was built with its newest tokens. It either records the move, or
// rewrites the parts to use older tokens. It also fits the record's expiry to its earlier listings.
func (run *importRun) chooseTokens(parts []casePart) error {
	if run.moves == nil && run.node == nil {
		return nil
	}
	var tokens [][]risk.TokenLookup // nil for most records
	for i := range parts {
		if replaced := run.Keys.ring.ReplacedTokens(parts[i].subject); len(replaced) > 0 {
			if tokens == nil {
				tokens = make([][]risk.TokenLookup, len(parts))
			}
			tokens[i] = replaced
		}
	}
	if tokens == nil && len(parts) > 1 && run.replacesUnnamedCases() {
		tokens = make([][]risk.TokenLookup, len(parts))
	}
	if tokens == nil {
		return run.fitExpiry(parts, nil)
	}
	for i := range parts {
		tokens[i] = slices.Insert(tokens[i], 0, parts[i].token)
	}
	staying, err := run.findDecisions(parts, tokens)
	if err == nil {
		err = run.fitExpiry(parts, tokens)
	}
	if err != nil {
		return fmt.Errorf("failed to find older listings of the same subjects: %w", err)
	}
	if len(staying) > 0 {
		return run.useOldTokens(parts, staying)
	}
	if run.moves != nil {
		for i := range parts {
			run.moves.add(parts[i].token, tokens[i][1:], &parts[i].item)
		}
	}
	return nil
}

// findDecisions returns the listings whose tokens a record must keep. If there are none, the record cites
// the rulings that move with it.
func (run *importRun) findDecisions(parts []casePart, tokens [][]risk.TokenLookup) (staying []earlierMatch, err error) {
	index, err := run.loadEarlierListings(parts, tokens)
	if err != nil || !index.mayRestrictMoves {
		return nil, err
	}
	matches := run.matchListings(index, parts, tokens)
	reports := continuedReports(matches, parts)
	replaced := reportsToUpdate(reports, len(parts))
	for _, r := range replaced {
		mustStay, err := run.mustStay(r)
		if err != nil {
			return nil, err
		}
		isOnlyMerged := func(m earlierMatch) bool {
			return run.Keys.ring.IsUnderAbsorbedCode(parts[m.part].subject, m.under.Token)
		}
		if mustStay || slices.ContainsFunc(r, isOnlyMerged) {
			staying = append(staying, r...)
		}
	}
	if len(staying) > 0 {
		return staying, nil
	}
	if cleared := findClearing(matches, reports, parts[0].item.Origin); cleared != nil && cleared.isOld {
		return []earlierMatch{*cleared}, nil
	}
	if !slices.ContainsFunc(reports, func(r earlierReport) bool { return r[0].isCurrent }) {
		return index.findOldRuling(tokens[0]), nil
	}
	if staying = citeRulings(&parts[0], replaced); len(staying) > 0 {
		return staying, nil
	}
	return nil, run.nameReplacedTokens(parts, replaced)
}

// nameReplacedTokens connects a record with the listings that it moves to a new key. If it says the same, it keeps their
// age, so that an exception goes on softening it. After a complaint, an exception must be decided anew.
func (run *importRun) nameReplacedTokens(parts []casePart, replaced []earlierReport) (err error) {
	for _, r := range replaced {
		isUnchanged := len(replaced) == 1 && r[0].complaint == "" && r[0].ruling == risk.NoRuling && !r.differsFrom(parts)
		for _, m := range r {
			if former, ok := run.Keys.ring.FormerToken(m.under); ok && err == nil {
				err = parts[m.part].editBody(func(content *risk.ListingBody) {
					if content.AddFormerTokens(former); isUnchanged {
						content.SinceLeaf = m.since
					}
				})
			}
		}
	}
	return err
}

// findOldRuling returns a listing whose ruling a new listing of the subject can inherit only under an older
// token. It may be on any list, and have any risk code. tokens holds the subject's tokens, the newest first.
func (index *earlierListings) findOldRuling(tokens []risk.TokenLookup) []earlierMatch {
	for n, lookup := range tokens {
		ruled := index.withRuling[listingKey{kind: lookup.Kind, token: lookup.Token}]
		if ruled == nil {
			continue
		}
		if n == 0 {
			return nil
		}
		// The record does not update that listing, so it takes only the token.
		return []earlierMatch{{earlierListing: &earlierListing{plainToken: ruled.plainToken, ruling: ruled.ruling}, under: lookup, isOld: true}}
	}
	return nil
}

// citeRulings makes a record inherit the rulings of the reports that it replaces. If the record has no space
// for a citation, it returns that report, which must stay.
func citeRulings(subject *casePart, replaced []earlierReport) (staying []earlierMatch) {
	for _, r := range replaced {
		if r[0].ruling == risk.NoRuling {
			continue
		}
		citation := risk.Evidence{Type: risk.RulingEvidenceType}
		copy(citation.Hash[:], r[0].id.AppendTo(nil))
		if subject.editBody(func(content *risk.ListingBody) { content.Evidence = append(content.Evidence, citation) }) != nil {
			return r
		}
	}
	return nil
}

// reportsToUpdate returns the current reports under older tokens that a record of this size updates or replaces.
// As in package risk, a report with exactly the record's identifiers takes precedence.
func reportsToUpdate(reports []earlierReport, size int) []earlierReport {
	var exact, others []earlierReport
	for _, r := range reports {
		isExact := len(r) == size && int(r[0].size) == size
		switch {
		case !r[0].isCurrent:
		case isExact && !r.hasOldToken():
			return nil // it has already moved
		case isExact:
			exact = append(exact, r)
		case r.hasOldToken():
			others = append(others, r)
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return others
}

// mustStay reports whether replacing a current report by the record would override a decision. A link counts
// as one, because it ends with its source.
func (run *importRun) mustStay(r earlierReport) (bool, error) {
	for _, m := range r {
		if m.decision == listing.Suspended || m.decision == listing.Disputed || m.ruling == risk.RulingBinding {
			return true, nil
		}
	}
	return run.hasLink(r)
}

// findClearing returns the latest cleared listing of a record's subject, if it still
// applies. As in package risk, the subject is the first identifier, and all our own lists are one source.
func findClearing(matches []earlierMatch, reports []earlierReport, origin risk.Origin) *earlierMatch {
	var latest *earlierMatch
	for i := range matches {
		m := &matches[i]
		if m.part == 0 && m.decision == listing.Cleared && m.hasSource(origin) && (latest == nil || m.isNewerThan(latest)) {
			latest = m
		}
	}
	if latest == nil {
		return nil
	}
	for _, r := range reports {
		if r[0].part == 0 && (r[0].isCurrent || r[0].isNewerThan(latest)) {
			return nil // the network has accepted this record despite the clearing
		}
	}
	return latest
}

// hasSource reports whether a clearing of the listing applies to reports of this origin.
func (m *earlierMatch) hasSource(origin risk.Origin) bool {
	return m.origin == origin || m.origin.Kind == risk.OriginOwn && origin.Kind == risk.OriginOwn
}

func (m *earlierMatch) isNewerThan(other *earlierMatch) bool { return m.id.Leaf > other.id.Leaf }

// useOldTokens rewrites a record so that the network matches it with the given listings. Its other
// identifiers get their tokens of the same epoch.
func (run *importRun) useOldTokens(parts []casePart, listings []earlierMatch) error {
	first, ring := listings[0], run.Keys.ring
	for i := range parts {
		part := &parts[i]
		lookup := lookupInEpoch(ring.ListingTokens(part.subject), first.under.Epoch)
		plain := lookupInEpoch(ring.PlainTokens(part.subject), first.under.Epoch).Token
		if j := slices.IndexFunc(listings, func(m earlierMatch) bool { return m.part == i }); j >= 0 {
			lookup = listings[j].under
			if listings[j].isCurrent || plain == lookup.Token {
				plain = listings[j].plainToken
			}
		}
		if first.isCurrent { // under a newer mark, the record would count as another list's
			part.item.Origin = first.origin
		}
		if err := part.setTokens(lookup, plain, ring.FormerTokens(part.subject, lookup.Epoch)); err != nil {
			return err
		}
	}
	if (first.isCurrent || first.ruling == risk.RulingBinding) && first.under.Epoch != ring.Newest() {
		run.count(&run.result.Unmoved)
	}
	return nil
}

// lookupInEpoch returns the zero value if no lookup has this epoch.
func lookupInEpoch(lookups []risk.TokenLookup, epoch risk.Epoch) risk.TokenLookup {
	for _, lookup := range lookups {
		if lookup.Epoch == epoch {
			return lookup
		}
	}
	return risk.TokenLookup{}
}

func (p *casePart) setTokens(lookup risk.TokenLookup, plain risk.Token, former []risk.Token) error {
	p.token = lookup
	p.key.token, p.key.origin = lookup.Token, p.item.Origin
	return p.editBody(func(content *risk.ListingBody) {
		content.Token, content.PlainToken, content.Epoch = lookup.Token, plain, lookup.Epoch
		content.FormerTokens = nil
		content.AddFormerTokens(former...)
	})
}

func (p *casePart) editBody(edit func(*risk.ListingBody)) error {
	content, err := risk.DecodeListingBody(p.body.Data)
	if err != nil {
		return err
	}
	edit(content)
	data, err := content.Encode()
	if err != nil {
		return err
	}
	p.body = risk.NewBody(data)
	p.item.Commitment = p.body.Commit()
	return nil
}
