package risk

import "math"

// A shop where stolen cards were used is often safe again long before its listings expire, yet its
// customers would still have to verify every payment. Other institutions can therefore report that
// payments there are legitimate again; see [FoundClean]. Once enough institutions agree, the case
// is "at rest", and its advice is capped at observe. Any later change to the listing, such as a
// report of new fraud, resets the count.

const (
	// firstProtocolWithRest is the first protocol in which cases can rest.
	firstProtocolWithRest = 8
	// codeOfRestingCases is the only risk code whose cases can rest. It means that counterfeit
	// cards are used without the merchant's involvement. For other codes, good payments prove
	// nothing: card skimming goes on while payments succeed, and a complicit merchant can make good
	// payments to itself.
	codeOfRestingCases uint16 = 44
	// codeOfSkimming is the risk code of places where cards are copied.
	codeOfSkimming uint16 = 28
	// minRest is the smallest [Policy.Rest]. It is more than two, so that two institutions cannot
	// put a case to rest with false findings.
	minRest = 3
)

// CleanCount is the number of institutions that reported [FoundClean] for a listing. It is stored
// in the listing's record, so a payment check needs no extra read. In the record it comes before
// the [Case], with this byte layout:
//
//	u8 0x80 | i64 since | u8 institutions
type CleanCount struct {
	Since        int64 // [Listing.ChangedAt] when counted; a later change voids the count
	Institutions uint8
}

// cleanMark is the byte that starts a [CleanCount] in a listing's record. It is larger than any
// flags byte of a [Case], so the two cannot be confused.
const cleanMark = 0x80

func (c *CleanCount) appendTo(dst []byte) []byte {
	if *c == (CleanCount{}) {
		return dst
	}
	return append(putI64(append(dst, cleanMark), c.Since), c.Institutions)
}

func (c *CleanCount) read(r *reader) {
	if len(r.rest) == 0 || r.rest[0] != cleanMark {
		return
	}
	r.u8()
	if c.Since, c.Institutions = r.i64(), r.u8(); c.Institutions == 0 {
		r.fail("has a count of institutions that found it clean, and the count is zero")
	}
}

// isAtRest reports whether enough institutions have found the listed place clean.
func (p *Policy) isAtRest(l *Listing) bool {
	return p.Rest != 0 && l.Item.Code == codeOfRestingCases && l.Item.Origin.Kind != OriginAuthority &&
		l.Clean.Since == l.ChangedAt && uint16(l.Clean.Institutions) >= p.Rest
}

// limitPlaces returns the strictest advice that the reports can justify together. total is their
// combined weight. Reports about places where cards are skimmed or stolen cards are used justify at
// most step_up, because most payments there are good. Stricter advice is returned only if the
// remaining reports justify it on their own.
func (p *Policy) limitPlaces(total *Weight, reports []reportWeight) Advice {
	if p.Rest == 0 || total.AtMost <= StepUp || total.Authority {
		return total.AtMost
	}
	others, othersWeight := make([]reportWeight, 0, len(reports)), Weight{}
	for _, r := range reports {
		if !r.isPlace {
			others = append(others, r)
		}
	}
	if len(others) == len(reports) {
		return total.AtMost
	}
	p.combine(&othersWeight, others)
	return max(StepUp, p.atMost(&othersWeight))
}

// validateCleanFinding refuses [FoundClean] for a listing that cannot rest. It refuses with
// BadField, as do older nodes that do not know FoundClean.
func (s *step) validateCleanFinding(l *Listing) error {
	if s.net.Protocol < firstProtocolWithRest || l.Item.Code != codeOfRestingCases {
		return refuse(BadField, "result", "clean is for places where stolen cards are used (code %d), from protocol %d on", codeOfRestingCases, firstProtocolWithRest)
	}
	return nil
}

// isCountedClean reports whether an institution's earlier finding is included in the listing's
// [CleanCount].
func (l *Listing) isCountedClean(earlier *FindingRecord) bool {
	return earlier.Result == FoundClean && l.Clean.Since == l.ChangedAt && earlier.At >= l.ChangedAt
}

// countClean updates a listing's [CleanCount] when an institution changes its finding. wasClean and
// isClean say whether the old and the new finding are [FoundClean].
func (s *step) countClean(id ListingID, wasClean, isClean bool) error {
	if wasClean == isClean {
		return nil
	}
	l, raw, err := s.loadTarget(id)
	if err != nil {
		return err
	}
	if l.Clean.Since != l.ChangedAt {
		l.Clean = CleanCount{Since: l.ChangedAt}
	}
	switch {
	case isClean && l.Clean.Institutions < math.MaxUint8:
		l.Clean.Institutions++
	case wasClean && l.Clean.Institutions > 0:
		l.Clean.Institutions--
	}
	if l.Clean.Institutions == 0 {
		l.Clean = CleanCount{}
	}
	return s.saveWithSameDue(l, raw)
}
