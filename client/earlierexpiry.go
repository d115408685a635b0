package client

import (
	"cmp"
	"time"

	"github.com/risknet/risknet/risk"
)

// fitExpiry adjusts a record to the expiry of the listings that it replaces or repeats. tokens is as for
// findEarlierListings, or nil if the record has no older token.
func (run *importRun) fitExpiry(parts []casePart, tokens [][]risk.TokenLookup) error {
	if run.moves == nil || run.node == nil {
		return nil
	}
	reports, err := run.findReportsForExpiry(parts, tokens)
	if err != nil {
		return err
	}
	var latest int64
	for _, r := range reports {
		if r[0].isCurrent && (r.hasOldToken() || run.Source == SingleReportsSource) {
			latest = max(latest, r[0].expiry)
			parts[0].expirySource.IsRevision = parts[0].expirySource.IsRevision || r.differsFrom(parts)
		}
	}
	parts[0].expirySource.ListingExpiry = latest
	item := &parts[0].item
	isDefault := run.HasDefaultExpiry && item.Expiry == run.Template.Item.Expiry // a column can set another
	if isDefault && latest > item.Expiry {
		return run.inheritExpiry(parts, latest)
	}
	if run.Source == SingleReportsSource {
		run.allowExtension(parts, reports)
	}
	return nil
}

// maxRerunDelay is how much later a report may expire and still count as a rerun, which changes nothing.
const maxRerunDelay = time.Hour

// allowExtension gives a single report a newer source date than its listing has, if the report expires later.
// The network extends a listing only for a newer source date, and the default date advances only in steps.
func (run *importRun) allowExtension(parts []casePart, reports []earlierReport) {
	template := &run.Template
	if !template.hasFileDate() { // the user chose the date
		return
	}
	for _, r := range reports {
		// A newer report with fewer identifiers would withdraw the others.
		isExact := len(r) == len(parts) && int(r[0].size) == len(parts)
		tolerance := min(maxRerunDelay.Milliseconds(), renewalStepFor(r[0].expiry-template.now.UnixMilli()))
		if !isExact || !r[0].isCurrent || parts[0].item.Expiry <= r[0].expiry+tolerance {
			continue
		}
		for i := range parts {
			parts[i].item.SourceDate = max(template.now.UnixMilli(), r[0].sourceDate+1, parts[i].item.SourceDate)
		}
	}
}

// findReportsForExpiry returns the earlier reports of a record. For a file, it finds them only if the record
// may move, because that needs no further request.
func (run *importRun) findReportsForExpiry(parts []casePart, tokens [][]risk.TokenLookup) ([]earlierReport, error) {
	if run.Source != SingleReportsSource {
		if tokens == nil {
			return nil, nil
		}
		matches, err := run.findEarlierListings(parts, tokens)
		return continuedReports(matches, parts), err
	}
	if tokens == nil {
		tokens = keyTokens(parts)
	}
	index, err := run.lookupEarlierListings(parts, tokens)
	if err != nil {
		return nil, err
	}
	return continuedReports(run.matchListings(index, parts, tokens), parts), nil
}

// inheritExpiry postpones a record's expiry, as far as the network's current maximum lifetime allows.
func (run *importRun) inheritExpiry(parts []casePart, expiry int64) error {
	if run.lifetimes == nil {
		longest, _, err := run.node.Lives(run.ctx)
		if err != nil {
			return err
		}
		run.lifetimes = &risk.MaxLifetimes{Longest: longest}
	}
	item := &parts[0].item
	expiry = min(expiry, cmp.Or(parts[0].expirySource.RemovalDate, expiry))
	if limit := run.Template.now.UnixMilli() + run.lifetimes.Of(item.Code); expiry > limit {
		expiry = max(item.Expiry, limit-time.Minute.Milliseconds()) // leave a minute for clock skew
	}
	for i := range parts {
		parts[i].item.Expiry = expiry
	}
	return nil
}
