package check

import "github.com/risknet/risknet/risk"

// dropPlaceholderListings returns list unchanged unless the value is a placeholder that many people
// share, such as a device id of 0; see [Config.Nobody]. For a placeholder it keeps only the
// listings reported by the hub, the network's operator. Otherwise one careless report could block
// every customer without a device id.
func (w *workspace) dropPlaceholderListings(q *Query, subject int, lookup *risk.TokenLookup, list []risk.ListingDetail) []risk.ListingDetail {
	if w.checker.config.Nobody == nil { // no function to detect placeholders
		return list
	}
	note, isPlaceholder := w.checker.config.Nobody(q, subject, lookup)
	if !isPlaceholder {
		return list
	}
	var hubListings []risk.ListingDetail
	for i := range list {
		if list[i].ByHub {
			hubListings = append(hubListings, list[i])
		}
	}
	if len(hubListings) < len(list) {
		w.addNote(&note)
	}
	return hubListings
}

// isPlaceholder reports whether a token represents a placeholder. [Checker.Member] must read the
// listings of such a token, because only the hub's listings count.
func (c *Checker) isPlaceholder(q *Query, subject, tokenIndex int) bool {
	if c.config.Nobody == nil {
		return false
	}
	_, isPlaceholder := c.config.Nobody(q, subject, &q.Subjects[subject].Asked[tokenIndex])
	return isPlaceholder
}
