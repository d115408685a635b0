package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// earlierListing has the fields of one of our listings that determine whether its subject may move.
type earlierListing struct {
	id, report risk.ListingID // report is the same for all listings of a case
	size       uint8          // number of listings in the report
	origin     risk.Origin    // as stored, possibly with a list's older mark
	source     risk.Origin    // with the list's current mark
	plainToken risk.Token
	expiry     int64
	sourceDate int64
	reportedAt int64
	endedAt    int64 // or when it expires
	decision   listing.Decision
	ruling     string // see risk.RulingBinding
	complaint  string // the ID of the newest one
	content    uint64 // see hashContent; only of a listing that may move
	since      uint64 // the ledger index from which that content dates
	isFalse    bool   // lifted as a false report
	isCurrent  bool
}

// earlierListings indexes our listings, including ended ones. The keys have no origin.
type earlierListings struct {
	byKey map[listingKey][]earlierListing
	types []listingKey // each list and risk code that occurs in byKey
	// withRuling holds one listing with a ruling per subject. Its keys have only a kind and a token.
	withRuling map[listingKey]*earlierListing
	// mayRestrictMoves is false if no listing has a decision or a ruling, can have a link, outlasts the default expiry, or may move.
	mayRestrictMoves bool
	// hasFormerOrigin is set if a current listing has one of the imported list's former origins.
	hasFormerOrigin bool
	hasOlderForm    bool // a record has an older token under the newest key, as after a merger
}

func (run *importRun) indexListing(index *earlierListings, l *apiv1.Listing) error {
	_, stored, err := claimAndKey(l)
	if err != nil {
		return err
	}
	id, err := risk.ParseItemID(l.Id)
	if err != nil {
		return err
	}
	now := run.Template.now
	e := earlierListing{
		id: id, report: id, size: uint8(max(1, len(l.Identifiers))),
		origin: stored.origin, source: stored.origin, expiry: l.ExpiresAtMs, sourceDate: l.SourceDateMs,
		decision: listing.DecisionOf(l, now), isCurrent: !listing.HasEnded(l, now),
		reportedAt: l.ReportedAtMs, complaint: l.Complaint, isFalse: l.State == risk.LiftedError.String(),
	}
	if current, isFormer := run.sources[e.origin]; isFormer {
		e.source = current
		index.hasFormerOrigin = index.hasFormerOrigin || e.isCurrent
	}
	if l.CaseId != "" {
		if e.report, err = risk.ParseItemID(l.CaseId); err != nil {
			return err
		}
	}
	isOld := risk.Epoch(l.Epoch) != run.Keys.ring.Newest() || e.origin != e.source
	if e.isCurrent && (isOld || index.hasOlderForm) {
		item, body, _ := itemAndBody(l) // an unknown value makes it differ
		e.content, e.since = hashContent(item.Level, body), l.ContentLeaf
	}
	e.endedAt = cmp.Or(l.EndedAtMs, l.ExpiresAtMs)
	copy(e.plainToken[:], l.PlainToken)
	if l.Ruling != risk.NoRuling {
		e.ruling = l.Ruling
		index.addRuling(stored, e)
	}
	stored.origin = risk.Origin{}
	index.byKey[stored] = append(index.byKey[stored], e)
	if listed := (listingKey{list: stored.list, code: stored.code}); !slices.Contains(index.types, listed) {
		index.types = append(index.types, listed)
	}
	mayBeReplaced := e.isCurrent && (isOld || run.HasDefaultExpiry && e.expiry > run.Template.Item.Expiry)
	index.mayRestrictMoves = index.mayRestrictMoves || mayBeReplaced || e.decision != listing.None || e.ruling != "" || stored.kind == risk.KindCompany
	return nil
}

func (index *earlierListings) addRuling(key listingKey, e earlierListing) {
	if index.withRuling == nil {
		index.withRuling = map[listingKey]*earlierListing{}
	}
	index.withRuling[listingKey{kind: key.kind, token: key.token}] = &e
}

// mayMoveAcrossOrigins reports whether the import may replace a listing that has a former origin of its list.
// An undo takes the two origins for separate lists, unless the ledger marks the commands as one import.
func (run *importRun) mayMoveAcrossOrigins() bool {
	return len(run.moves) > 0 && run.earlier != nil && run.earlier.hasFormerOrigin
}

// loadEarlierListings returns an index that covers the tokens of a record. It exports all our listings once,
// and again for the first record with an older normal form.
// A single report has no run.Past, and looks up only its own subjects.
func (run *importRun) loadEarlierListings(parts []casePart, tokens [][]risk.TokenLookup) (*earlierListings, error) {
	hasOlderForm := slices.ContainsFunc(tokens, func(t []risk.TokenLookup) bool {
		return slices.ContainsFunc(t[1:], func(older risk.TokenLookup) bool { return older.Epoch == t[0].Epoch })
	})
	if run.earlier != nil && (run.earlier.hasOlderForm || !hasOlderForm) {
		return run.earlier, nil
	}
	if run.Past == nil {
		return run.lookupEarlierListings(parts, tokens)
	}
	index := &earlierListings{byKey: map[listingKey][]earlierListing{}, hasOlderForm: hasOlderForm, mayRestrictMoves: hasOlderForm}
	add := func(l *apiv1.Listing) error { return run.indexListing(index, l) }
	if err := run.exportOwn(run.ctx, run.Past, true, add); err != nil {
		return nil, err
	}
	if !index.mayRestrictMoves {
		index.byKey, index.types = nil, nil
	}
	run.earlier = index
	return index, nil
}

// lookupEarlierListings returns an index of only one record's subjects.
func (run *importRun) lookupEarlierListings(parts []casePart, tokens [][]risk.TokenLookup) (*earlierListings, error) {
	index := &earlierListings{byKey: map[listingKey][]earlierListing{}}
	return index, run.lookupOwnListings(parts, tokens, func(l *apiv1.Listing) error { return run.indexListing(index, l) })
}

func (run *importRun) lookupOwnListings(parts []casePart, tokens [][]risk.TokenLookup, visit func(*apiv1.Listing) error) error {
	visit = filterByReporter(run.Reporter.String(), visit)
	for i := range parts {
		var asked []*apiv1.AskedToken
		for _, lookup := range tokens[i] {
			for _, t := range run.storedForms(lookup.Token, parts[i].item.Origin) {
				asked = append(asked, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: t[:]})
			}
		}
		listings, err := run.node.ListingsOf(run.ctx, parts[i].item.Kind.String(), asked)
		if err != nil {
			return err
		}
		for _, l := range listings {
			if err := visit(l); err != nil {
				return err
			}
		}
	}
	return nil
}

// allTokens returns each identifier's tokens, the newest first.
func (run *importRun) allTokens(parts []casePart) [][]risk.TokenLookup {
	tokens := make([][]risk.TokenLookup, len(parts))
	for i := range parts {
		tokens[i] = append([]risk.TokenLookup{parts[i].token}, run.Keys.ring.ReplacedTokens(parts[i].subject)...)
	}
	return tokens
}

// keyTokens returns the token with which each identifier is sent. A node finds listings by the token alone.
func keyTokens(parts []casePart) [][]risk.TokenLookup {
	tokens := make([][]risk.TokenLookup, len(parts))
	for i := range parts {
		tokens[i] = []risk.TokenLookup{{Token: parts[i].key.token}}
	}
	return tokens
}

// storedForms returns a token, and the [risk.Mark] that replaces it some time after a clearing.
func (run *importRun) storedForms(t risk.Token, origin risk.Origin) [2]risk.Token {
	return [2]risk.Token{t, risk.Token(risk.MarkOf(t, run.Reporter, origin))}
}

// earlierMatch is an earlier listing of one identifier of a record.
type earlierMatch struct {
	*earlierListing
	part  int // the identifier's index in the record
	under risk.TokenLookup
	isOld bool // under is not the newest token, or the case must move to get its list's name
}

// findEarlierListings returns our listings of a record's identifiers with the same list and risk code, or nil
// if none can restrict a move. tokens has each identifier's tokens, the newest first.
func (run *importRun) findEarlierListings(parts []casePart, tokens [][]risk.TokenLookup) ([]earlierMatch, error) {
	index, err := run.loadEarlierListings(parts, tokens)
	if err != nil || !index.mayRestrictMoves {
		return nil, err
	}
	return run.matchListings(index, parts, tokens), nil
}

func (run *importRun) matchListings(index *earlierListings, parts []casePart, tokens [][]risk.TokenLookup) []earlierMatch {
	var matches []earlierMatch
	for i := range parts {
		item := &parts[i].item
		for n, lookup := range tokens[i] {
			for _, t := range run.storedForms(lookup.Token, item.Origin) {
				listings := index.byKey[listingKey{kind: item.Kind, token: t, list: item.List, code: item.Code}]
				for j := range listings {
					isUnnamedCase := listings[j].size > 1 && listings[j].origin == UnnamedOrigin
					isOld := n > 0 || isUnnamedCase && run.replacesUnnamedCases()
					matches = append(matches, earlierMatch{earlierListing: &listings[j], part: i, under: lookup, isOld: isOld})
				}
			}
		}
	}
	return matches
}

// earlierReport has the matches that belong to one case or single listing.
type earlierReport []earlierMatch

// continuedReports returns the reports of the same source that a record would update if it had their tokens.
// As in package risk, their identifiers are a subset or a superset of the record's.
func continuedReports(matches []earlierMatch, parts []casePart) []earlierReport {
	var reports []earlierReport
	for _, m := range matches {
		if m.source != parts[0].item.Origin {
			continue
		}
		if i := slices.IndexFunc(reports, func(r earlierReport) bool { return r[0].report == m.report }); i >= 0 {
			reports[i] = append(reports[i], m)
		} else {
			reports = append(reports, earlierReport{m})
		}
	}
	return slices.DeleteFunc(reports, func(r earlierReport) bool { return len(r) != len(parts) && len(r) != int(r[0].size) })
}

func (r earlierReport) hasPart(part int) bool {
	return slices.ContainsFunc(r, func(m earlierMatch) bool { return m.part == part })
}

func (r earlierReport) hasOldToken() bool {
	return slices.ContainsFunc(r, func(m earlierMatch) bool { return m.isOld })
}

// hasLink reports whether the hub has linked a merchant to a listing of the report.
func (run *importRun) hasLink(r earlierReport) (bool, error) {
	i := slices.IndexFunc(r, func(m earlierMatch) bool { return m.under.Kind == risk.KindCompany })
	if i < 0 || run.node == nil || run.moves == nil {
		return false, nil
	}
	if run.linkSources == nil {
		sources, err := run.node.linkSources(run.ctx, run.Template.now)
		if err != nil {
			return false, err
		}
		run.linkSources = sources
	}
	return run.linkSources[r[i].id], nil
}

// linkSources returns the listings that have a current link. Only the hub reports links.
func (c *Client) linkSources(ctx context.Context, now time.Time) (map[risk.ListingID]bool, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	hub, err := risk.ParseID(network.Hub)
	if err != nil {
		return nil, err
	}
	sources := map[risk.ListingID]bool{}
	err = c.ExportByReporter(ctx, hub, true, func(l *apiv1.Listing) error {
		if source, ok := listing.LinkSource(l, now); ok {
			sources[source] = true
		}
		return nil
	})
	return sources, err
}
