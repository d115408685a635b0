package risk

import "math"

// A shop where stolen cards were used is often safe again long before its listings
// expire. Until then, its customers would have to pass extra authentication for every
// payment. Other institutions can therefore report that payments there are legitimate again; see
// [FoundClean]. Once enough institutions agree, the listing is "at rest": payments are only
// observed, not stopped. Any later change to the listing, such as a report of new fraud, resets the
// count.

const (
	// firstProtocolWithRest is the first protocol in which listings can be at rest.
	firstProtocolWithRest = 8
	// codeCounterfeitUse is the risk code of places where counterfeit cards are used without the
	// merchant's involvement. Only listings with this code can be at rest. For other codes, good
	// payments prove nothing: card skimming goes on while payments succeed, and a complicit
	// merchant can make good payments to itself.
	codeCounterfeitUse uint16 = 44
	// codeSkimming is the risk code of places where cards are copied.
	codeSkimming uint16 = 28
	// minRestThreshold is the minimum for [Policy.RestThreshold], the number of institutions that
	// must agree. Two institutions could collude too easily.
	minRestThreshold = 3
)

// CleanCount is the number of institutions that reported [FoundClean] for a listing. It is stored
// in the listing's record, so a payment check needs no extra read. In the record it comes before
// the [Case], with this byte layout:
//
//	u8 0x80 | i64 since | u8 institutions
type CleanCount struct {
	Since        int64 // the count is valid while [Listing.ChangedAt] equals this
	Institutions uint8
}

// cleanMarker is the byte that starts a [CleanCount] in a listing's record. It is larger than any
// flags byte of a [Case], so the two cannot be confused.
const cleanMarker = 0x80

func (c *CleanCount) appendTo(dst []byte) []byte {
	if *c == (CleanCount{}) {
		return dst
	}
	return append(putI64(append(dst, cleanMarker), c.Since), c.Institutions)
}

func (c *CleanCount) read(r *reader) {
	if len(r.rest) == 0 || r.rest[0] != cleanMarker {
		return
	}
	r.u8()
	if c.Since, c.Institutions = r.i64(), r.u8(); c.Institutions == 0 {
		r.fail("has a count of zero clean findings, which must be omitted")
	}
}

// isAtRest reports whether enough institutions have found the listed place clean.
func (p *Policy) isAtRest(l *Listing) bool {
	return p.RestThreshold != 0 && l.Item.Code == codeCounterfeitUse && l.Item.Origin.Kind != OriginAuthority &&
		l.Clean.Since == l.ChangedAt && uint16(l.Clean.Institutions) >= p.RestThreshold
}

// capAdviceForPlaces limits the advice for places where cards are skimmed or stolen cards are used.
// Reports about such places justify at most step_up, because most payments there are good. Stricter
// advice is returned only if the remaining reports justify it on their own. total is the combined
// weight of all reports.
func (p *Policy) capAdviceForPlaces(total *Weight, reports []reportWeight) Advice {
	uncappedAdvice := total.AtMost
	if p.RestThreshold == 0 || uncappedAdvice <= StepUp || total.Authority {
		return uncappedAdvice
	}
	otherReports, otherWeight := make([]reportWeight, 0, len(reports)), Weight{}
	for _, r := range reports {
		if !r.isPlace {
			otherReports = append(otherReports, r)
		}
	}
	if len(otherReports) == len(reports) {
		return uncappedAdvice
	}
	p.combine(&otherWeight, otherReports)
	return max(StepUp, p.strictestAdviceFor(&otherWeight))
}

// validateCleanFinding refuses [FoundClean] for a listing that can never be at rest. It uses
// BadField, to match older nodes that do not support FoundClean.
func (s *stateMachine) validateCleanFinding(l *Listing) error {
	if s.net.Protocol < firstProtocolWithRest || l.Item.Code != codeCounterfeitUse {
		return refuse(BadField, "result", "\"clean\" applies only to places where stolen cards are used (code %d), and requires protocol %d or later", codeCounterfeitUse, firstProtocolWithRest)
	}
	return nil
}

// cleanCountIncludes reports whether the listing's [CleanCount] includes an institution's earlier
// finding.
func (l *Listing) cleanCountIncludes(earlier *FindingRecord) bool {
	return earlier.Result == FoundClean && l.Clean.Since == l.ChangedAt && earlier.At >= l.ChangedAt
}

// updateCleanCount updates a listing's [CleanCount] when an institution changes its finding. wasClean and
// isClean say whether the old and the new finding are [FoundClean].
func (s *stateMachine) updateCleanCount(id ListingID, wasClean, isClean bool) error {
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
	return s.saveWithSamePurgeTime(l, raw)
}
