package risk

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
)

// CategoryName is the category of a listing that knows only the name of its subject. Many people
// can have this name.
const CategoryName = "name"

// Weight is the result of weighing all listings of a subject.
type Weight struct {
	Confidence uint16 // 0 to 1000
	Origins    int    // number of independent origins that report a suspect now
	Authority  bool   // one of them is an authority
	Named      bool   // only the name of the subject is known
	ReviewDue  bool   // a case has ended, and needs new evidence
	Precision  uint16 // of the least reliable reporter, per mille; 1000 if none
	AtMost     Advice // strictest advice that the listings can give together
	Policy     uint32 // version of the policy
}

// reportWeight is the contribution of one report.
type reportWeight struct {
	reporter ID
	origin   Origin
	weight   int64
	hub      bool
	named    bool
	isLink   bool
	isPlace  bool // about a skimming point or a place where stolen cards are used
}

// Weigh computes how much is known about a subject at a time. All must have every listing of the
// subject in any state, because expired listings still show when a case began. Each institution
// counts once, with its strongest report, and each origin counts once. Copied lists count only if
// there are no other reports, because they may be copies of these. All copies together are one
// origin.
//
// One origin can advise step_up at most. Stricter advice needs a second, independent origin, or an
// authority. The hub must be the reporter for the authority, because anybody could claim to report
// for one.
//
// A link has the reporter, the origin and the weight of its source, but is never an authority's word.
// Of several links, only one counts.
func (p *Policy) Weigh(now int64, all []*ListingDetail) Weight {
	w := Weight{Precision: 1000, AtMost: Observe, Policy: p.Version}
	var voices []reportWeight
	silent := int64(0) // largest weight of a listing whose reporter is late
	for _, s := range all {
		if s.Body.Part == CaseRoleVictim || !s.ActiveAt(now) {
			continue
		}
		report := s.Report()
		precision := p.Precision(report.Reputation)
		w.Precision = min(w.Precision, precision)
		if p.hasCaseEnded(now, report, all) || p.isAtRest(&s.Listing) || s.Source != nil && p.isAtRest(&report.Listing) {
			w.ReviewDue = true
			continue
		}
		if precision < p.Least {
			continue
		}
		if s.Listing.isUnansweredAt(now) || report.Listing.isUnansweredAt(now) {
			silent = max(silent, p.weigh(now, report, precision))
			continue
		}
		isLink := s.Listing.IsMerchantLink()
		v := reportWeight{report.Listing.Reporter, report.Listing.Item.Origin, p.weigh(now, report, precision), s.ByHub && !isLink, report.Body.Category == CategoryName,
			isLink, s.Listing.Item.Code == codeSkimming || s.Listing.Item.Code == codeCounterfeitUse}
		if v.origin.Kind == OriginOwn {
			v.origin.Ref = v.reporter
		}
		voices = append(voices, v)
	}
	p.combine(&w, voices)
	w.AtMost = p.strictestAdviceFor(&w)
	if w.AtMost = p.capAdviceForPlaces(&w, voices); silent >= int64(p.StepUp) {
		w.AtMost = max(w.AtMost, StepUp)
	}
	return w
}

// weigh returns the weight of one report, per mille.
func (p *Policy) weigh(now int64, s *ListingDetail, precision uint16) int64 {
	tier := s.Body.Tier
	if s.Body.Part == CaseRoleLinked {
		tier = 0 // linked to a suspect; nobody accuses it of anything
	}
	if s.ByHub && s.Listing.Item.Origin.Kind == OriginAuthority {
		tier = MaxTier
	}
	shares := []uint16{precision, p.Kinds[s.Listing.Item.Kind]}
	if s.Listing.Item.Origin.Kind == OriginCopy {
		shares = append(shares, p.Copied)
	}
	if s.Body.Category == CategoryName {
		shares = append(shares, p.Name)
	}
	weight := int64(p.Tiers[tier])
	for _, share := range shares {
		weight = weight * int64(share) / 1000
	}
	if s.Listing.Item.Origin.Kind == OriginAuthority {
		return weight // valid until it is withdrawn, so it does not fade
	}
	fade := int64(p.Fade)
	age := min(max(0, now-s.LastFraud())/dayMillis, fade)
	return weight * (2*fade - age) / (2 * fade)
}

// Precision returns how often a reporter is right, per mille.
func (p *Policy) Precision(r Reputation) uint16 { return p.precision(r.GoodReports(), r.Errors) }

func (p *Policy) precision(good, errors uint64) uint16 {
	good, errors = uint64(p.Trust)+min(good, maxCounted), min(errors, maxCounted)
	return uint16(1000 * good / (good + uint64(p.Penalty)*errors))
}

// LostWeight returns the precision of a reporter before its last [WeightLoss], and its precision
// now. Lost is false if the reporter has lost nothing, or has made up for the loss since.
func (p *Policy) LostWeight(r Reputation) (before, now uint16, lost bool) {
	before, now = p.precision(r.WeightLoss.GoodReports, r.WeightLoss.Errors), p.Precision(r)
	return before, now, r.WeightLoss.Reason != 0 && now < before
}

// FirstFraud returns the time of the first reported fraud. If the reporter has not given it, this
// is the date of the source, or of the report. A date in the future does not count, because the
// report would never fade, and its case would never end.
func (s *ListingDetail) FirstFraud() int64 {
	return s.limitDate(cmp.Or(s.Body.OccurredFrom, s.Listing.Item.SourceDate, s.Listing.ReportedAt))
}

// LastFraud returns the time of the last reported fraud.
func (s *ListingDetail) LastFraud() int64 { return max(s.limitDate(s.Body.OccurredTo), s.FirstFraud()) }

// limitDate limits a date from a reporter to the time of the listing's last change.
func (s *ListingDetail) limitDate(at int64) int64 { return max(0, min(at, s.Listing.ChangedAt)) }

// hasCaseEnded reports whether the case of a listing has ended; see [Policy.Cases].
func (p *Policy) hasCaseEnded(now int64, s *ListingDetail, all []*ListingDetail) bool {
	life := p.caseLife(s.Listing.Item.Code)
	if life == 0 || s.Listing.Item.Origin.Kind == OriginAuthority {
		return false
	}
	began := firstFrauds(s.Listing.Item.Code, all)
	for len(began) > 0 {
		start := began[0]
		if len(began) > 1 && began[1] < start+life {
			start = began[1]
		}
		n, _ := slices.BinarySearch(began, start+life)
		if began = began[n:]; s.FirstFraud() < start+life {
			return now >= start+life
		}
	}
	return false
}

// firstFrauds returns the time of the first fraud for each reporter of a code, in order. A case has
// all of these times until its end, and a later one begins another case. If a case has several, it
// begins with the second. So one reporter with a false earlier date cannot end the case of the
// others.
func firstFrauds(code uint16, all []*ListingDetail) []int64 {
	firsts := map[ID]int64{}
	for _, s := range all {
		l := &s.Listing
		if l.Item.Code != code || l.State == Withdrawn || l.State == LiftedError || s.Body.Part == CaseRoleVictim {
			continue
		}
		report := s.Report()
		if at, known := firsts[report.Listing.Reporter]; !known || report.FirstFraud() < at {
			firsts[report.Listing.Reporter] = report.FirstFraud()
		}
	}
	return slices.Sorted(maps.Values(firsts))
}

// combine computes the confidence from all reports. Each independent origin reduces the remaining
// doubt.
func (p *Policy) combine(w *Weight, voices []reportWeight) {
	slices.SortFunc(voices, func(a, b reportWeight) int {
		if a.weight == b.weight && a.isLink != b.isLink { // prefer a report about the subject itself
			if a.isLink {
				return 1
			}
			return -1
		}
		return cmp.Or(cmp.Compare(b.weight, a.weight), bytes.Compare(a.reporter[:], b.reporter[:]),
			cmp.Compare(a.origin.Kind, b.origin.Kind), bytes.Compare(a.origin.Ref[:], b.origin.Ref[:]))
	})
	var counted []ID
	var origins []Origin
	doubt, hasLink := int64(1000), false
	w.Named = len(voices) > 0
	onlyCopies := !slices.ContainsFunc(voices, func(v reportWeight) bool { return v.origin.Kind != OriginCopy })
	for _, v := range voices {
		w.Named = w.Named && v.named
		w.Authority = w.Authority || v.hub && v.origin.Kind == OriginAuthority
		if slices.Contains(counted, v.reporter) || v.isLink && hasLink {
			continue
		}
		counted = append(counted, v.reporter)
		if v.origin.Kind == OriginCopy && !onlyCopies {
			continue
		}
		if v.origin.Kind == OriginCopy {
			v.origin.Ref = ID{} // lists copy each other, so all copies are one origin
		}
		if !slices.Contains(origins, v.origin) {
			origins, hasLink = append(origins, v.origin), hasLink || v.isLink
			doubt = doubt * (1000 - v.weight) / 1000
		}
	}
	w.Origins, w.Confidence = len(origins), uint16(1000-doubt)
}

func (p *Policy) strictestAdviceFor(w *Weight) Advice {
	known := int(w.Confidence)
	switch {
	case w.Origins == 0:
		return Observe
	case w.Named && (w.Authority || known >= int(p.StepUp)):
		return StepUp
	case w.Authority:
		return Deny
	case known < int(p.StepUp):
		return Observe
	case w.Origins < 2 || known < int(p.Hold):
		return StepUp
	case known < int(p.Deny):
		return HoldFunds
	default:
		return Deny
	}
}

// StateOf returns the state of a listing with regard to the others. It is [PendingSecond] if there
// is neither a second origin nor an authority, and the listing has the gravest level or knows only a
// name. It is [ReviewDue] if a case has ended and no origin is left.
func (w *Weight) StateOf(s *ListingDetail, now int64) ListingState {
	state := s.StateAt(now)
	if s.Body.Part == CaseRoleVictim || state != Active && state != Renewed && state != ReviewDue {
		return state
	}
	switch alone := w.Origins < 2 && !w.Authority; {
	case w.ReviewDue && w.Origins == 0:
		return ReviewDue
	case alone && (s.Listing.Item.Level == 1 || s.Body.Category == CategoryName):
		return PendingSecond
	}
	return state
}

// String explains the strictest advice that the listings can give.
func (w *Weight) String() string {
	text := strconv.AppendInt(make([]byte, 0, 256), int64(w.Origins), 10)
	text = append(text, " independent origin"...)
	if w.Origins != 1 {
		text = append(text, 's')
	}
	if w.Authority {
		text = append(text, ", among them an authority"...)
	}
	if w.Named {
		text = append(text, ", known by a name alone"...)
	}
	if w.ReviewDue {
		text = append(text, ", a case is due for review"...)
	}
	text = strconv.AppendUint(append(text, ": confidence "...), uint64(w.Confidence), 10)
	text = append(append(text, " of 1000, so the strictest advice is "...), w.AtMost.String()...)
	text = strconv.AppendUint(append(text, " (policy "...), uint64(w.Policy), 10)
	return string(append(text, ')'))
}
