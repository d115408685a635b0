package risk

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
)

// CategoryName is the category of a listing that identifies its subject only by name. Many people
// may share that name.
const CategoryName = "name"

// Weight is the result of weighing all listings of a subject.
type Weight struct {
	Confidence uint16 // 0 to 1000
	Origins    int    // number of independent origins that currently report a suspect
	Authority  bool   // one of the origins is an authority
	Named      bool   // only the name of the subject is known
	ReviewDue  bool   // a case has ended, and needs new evidence
	Precision  uint16 // lowest precision among the reporters, per mille; 1000 if there are none
	AtMost     Advice // strictest advice that the listings can give together
	Policy     uint32 // version of the policy
	Witnesses  int    // number of institutions that testify for the subject; see [Witness]
}

// reportWeight is the contribution of one report.
type reportWeight struct {
	reporter   ID
	origin     Origin
	weight     int64
	isByHub    bool
	isNameOnly bool
	isLink     bool
	isPlace    bool // about a skimming point or a place where stolen cards are used
	strength   reportStrength
}

// reportStrength says what a report can add to other reports.
type reportStrength uint8

const (
	// observation adds nothing. It is a suspicion, or asks only for observe.
	observation reportStrength = iota
	// tentative has tier 1 and asks only for step_up. It helps to reach step_up, but nothing stricter.
	tentative
	firm
)

// Weigh computes the confidence in a subject's listings at time now. The slice all must contain
// every listing of the subject, whatever its state, because expired listings still show when a case
// began. Each institution counts once, with its strongest report, and each origin counts once.
// Copied lists never add to other reports, because they may merely repeat those reports. All copies
// together count as one origin. A report is left out if the others justify more without it.
//
// A report of tier 1 that asks only for step_up never contributes to stricter advice. Listings that do
// not corroborate count only if there are no others, and then only the strongest does; see
// [ListingDetail.Corroborates].
//
// Reports of tier 1 that ask only for step_up stop no payment while the subject's witnesses outnumber the
// origins; see [IsOutnumbered]. Witnesses never affect other reports.
//
// One origin can advise step_up at most. Stricter advice needs a second, independent origin, or an
// authority. An authority counts as such only if the hub reported the listing, because any member
// could claim an authority as its source.
//
// A link extends a source listing to a merchant's new number. It inherits the source's reporter,
// origin and weight, but never counts as an authority. At most one link is counted.
func (p *Policy) Weigh(now int64, all []*ListingDetail) Weight {
	return p.WeighUnder(ProtocolVersion, now, all)
}

// WeighUnder is like [Policy.Weigh], for a network with the given protocol version.
func (p *Policy) WeighUnder(protocol uint32, now int64, all []*ListingDetail) Weight {
	w := Weight{Precision: 1000, AtMost: Observe, Policy: p.Version}
	weights := make([]reportWeight, 0, 4) // on the stack
	unansweredWeight := int64(0)          // largest weight among listings with an overdue complaint
	for _, s := range all {
		if s.Body.Part == CaseRoleVictim || !s.ActiveAt(now) {
			continue
		}
		report := s.Report()
		precision := p.precisionAt(&report.Reputation, now)
		w.Precision = min(w.Precision, precision)
		ages := protocol < firstProtocolWithLastingOnboarding || report.Body.Purposes != PurposeOnboarding
		if ages && p.hasCaseEnded(now, report, all) || p.isAtRest(&s.Listing) || s.Source != nil && p.isAtRest(&report.Listing) {
			w.ReviewDue = true
			continue
		}
		if precision < p.Least {
			continue
		}
		if s.Listing.isUnansweredAt(now) || report.Listing.isUnansweredAt(now) {
			if s.Corroborates() {
				unansweredWeight = max(unansweredWeight, p.weighReport(now, report, precision, ages))
			}
			continue
		}
		isLink := s.Listing.IsMerchantLink()
		v := reportWeight{report.Listing.Reporter, report.Listing.Item.Origin, p.weighReport(now, report, precision, ages), s.ByHub && !isLink, report.Body.Category == CategoryName,
			isLink, s.Listing.Item.Code == codeSkimming || s.Listing.Item.Code == codeCounterfeitUse, s.strength()}
		if v.origin.Kind == OriginOwn {
			v.origin.Ref = v.reporter
		}
		weights = append(weights, v)
	}
	if protocol >= FirstProtocolWithDuties {
		VisitWitnesses(now, all, func(Witness) { w.Witnesses++ })
		w = p.combineBest(w, weights)
	} else {
		w = p.combineByStrength(w, weights)
	}
	if unansweredWeight >= int64(p.StepUp) {
		w.AtMost = max(w.AtMost, StepUp)
	}
	return w
}

// combineByStrength completes base. It adds weaker reports only if the firm ones stop no payment.
func (p *Policy) combineByStrength(base Weight, weights []reportWeight) Weight {
	slices.SortFunc(weights, func(a, b reportWeight) int { return cmp.Compare(b.strength, a.strength) })
	var counts [firm + 1]int
	for _, v := range weights {
		counts[v.strength]++
	}
	combineFirst := func(count int) Weight {
		w := base
		p.combine(&w, weights[:count])
		w.AtMost = p.strictestAdviceFor(&w)
		w.AtMost = p.capAdviceForPlaces(&w, weights[:count])
		return w
	}
	if counts[observation] == len(weights) {
		return combineFirst(len(weights))
	}
	w := combineFirst(counts[firm])
	if w.AtMost < StepUp && counts[tentative] > 0 {
		w = combineFirst(counts[firm] + counts[tentative])
		w.AtMost = min(w.AtMost, StepUp)
		if IsOutnumbered(w.Origins, w.Witnesses) {
			w.AtMost = Observe
		}
	}
	return w
}

// Corroborates reports whether a listing can confirm other listings, and be confirmed by them. A suspicion
// cannot, because stolen cards make every institution suspect a large merchant. Nor can a listing that asks
// only for observe, such as a watchlist entry.
func (s *ListingDetail) Corroborates() bool { return s.strength() != observation }

// IsTentative reports whether a listing has tier 1 and asks only for step_up. It then contributes to nothing stricter.
func (s *ListingDetail) IsTentative() bool { return s.strength() == tentative }

func (s *ListingDetail) strength() reportStrength {
	switch report := s.Report(); {
	case report.effectiveTier() == 0 || s.Body.Action <= Observe:
		return observation
	case report.effectiveTier() == 1 && s.Body.Action == StepUp:
		return tentative
	}
	return firm
}

func (s *ListingDetail) effectiveTier() Tier {
	switch {
	case s.ByHub && s.Listing.Item.Origin.Kind == OriginAuthority:
		return MaxTier
	case s.Body.Part == CaseRoleLinked:
		return 0 // the subject is only linked to a suspect, not accused
	}
	return s.Body.Tier
}

// firstProtocolWithLastingOnboarding is the first protocol in which a listing for onboarding only does not age: it
// neither fades nor ends with [Policy.Cases]. A terminated merchant's owner may apply years later, and a match stops
// no payment.
const firstProtocolWithLastingOnboarding = 12

// weighReport returns the weight of one report, per mille.
func (p *Policy) weighReport(now int64, s *ListingDetail, precision uint16, ages bool) int64 {
	shares := []uint16{precision, p.Kinds[s.Listing.Item.Kind]}
	if s.Listing.Item.Origin.Kind == OriginCopy {
		shares = append(shares, p.Copied)
	}
	if s.Body.Category == CategoryName {
		shares = append(shares, p.Name)
	}
	weight := int64(p.Tiers[s.effectiveTier()])
	for _, share := range shares {
		weight = weight * int64(share) / 1000
	}
	if !ages || s.Listing.Item.Origin.Kind == OriginAuthority {
		return weight // an authority's listing keeps its full weight until withdrawn
	}
	fade := int64(p.Fade)
	age := min(max(0, now-s.LastFraud())/dayMillis, fade)
	return weight * (2*fade - age) / (2 * fade)
}

// precisionAt is Precision(r.At(now)), without copying the reputation.
func (p *Policy) precisionAt(r *Reputation, now int64) uint16 {
	_, expiredErrors := r.penalties.withoutExpired(now)
	errors := saturatingSub(r.Errors, expiredErrors)
	return p.precision(r.goodReportsWith(errors), errors)
}

// Precision returns how often a reporter is right, per mille. To leave out expired errors, pass the
// result of [Reputation.At].
func (p *Policy) Precision(r Reputation) uint16 { return p.precision(r.GoodReports(), r.Errors) }

func (p *Policy) precision(good, errors uint64) uint16 {
	good, errors = uint64(p.Trust)+min(good, maxReputationCount), min(errors, maxReputationCount)
	return uint16(1000 * good / (good + uint64(p.Penalty)*errors))
}

// LostWeight returns a reporter's precision before its last [WeightLoss], and its precision now.
// The last result is false if there was no loss, or if the precision has since recovered.
func (p *Policy) LostWeight(r Reputation) (before, now uint16, lost bool) {
	before, now = p.precision(r.WeightLoss.GoodReports, r.WeightLoss.Errors), p.Precision(r)
	return before, now, r.WeightLoss.Reason != 0 && now < before
}

// FirstFraud returns the time of the first reported fraud. If the reporter did not specify that
// time, it falls back to the source's date, and then to the report's date. Future dates are capped,
// because otherwise the report would never lose weight and its case would never end.
func (s *ListingDetail) FirstFraud() int64 {
	return s.limitDate(cmp.Or(s.Body.OccurredFrom, s.Listing.Item.SourceDate, s.Listing.ReportedAt))
}

// LastFraud returns the time of the last reported fraud.
func (s *ListingDetail) LastFraud() int64 { return max(s.limitDate(s.Body.OccurredTo), s.FirstFraud()) }

// limitDate caps a date supplied by a reporter at the time of the listing's last change.
func (s *ListingDetail) limitDate(at int64) int64 { return max(0, min(at, s.Listing.ChangedAt)) }

// hasCaseEnded reports whether the case of a listing has ended; see [Policy.Cases].
//
// Frauds before the end of a case belong to that case, and a later fraud starts a new case. If a
// case has several frauds, its lifetime counts from the second. That way, a single reporter cannot
// end the case for everyone by claiming a false, early date.
func (p *Policy) hasCaseEnded(now int64, s *ListingDetail, all []*ListingDetail) bool {
	life := p.caseLife(s.Listing.Item.Code)
	if life == 0 || s.Listing.Item.Origin.Kind == OriginAuthority {
		return false
	}
	fraudTimes := firstFrauds(s.Listing.Item.Code, all)
	for len(fraudTimes) > 0 {
		start := fraudTimes[0]
		if len(fraudTimes) > 1 && fraudTimes[1] < start+life {
			start = fraudTimes[1]
		}
		n, _ := slices.BinarySearch(fraudTimes, start+life)
		if fraudTimes = fraudTimes[n:]; s.FirstFraud() < start+life {
			return now >= start+life
		}
	}
	return false
}

// firstFrauds returns the time of each reporter's first fraud with the given risk code, in
// ascending order.
func firstFrauds(code uint16, all []*ListingDetail) []int64 {
	firsts := map[ID]int64{}
	for _, s := range all {
		l := &s.Listing
		isRetracted := l.State == Withdrawn || l.State == LiftedError || l.State == Undone
		if l.Item.Code != code || isRetracted || s.Body.Part == CaseRoleVictim {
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
func (p *Policy) combine(w *Weight, weights []reportWeight) {
	slices.SortFunc(weights, func(a, b reportWeight) int {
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
	w.Named = len(weights) > 0
	onlyCopies := !slices.ContainsFunc(weights, func(v reportWeight) bool { return v.origin.Kind != OriginCopy })
	for _, v := range weights {
		w.Named = w.Named && v.isNameOnly
		w.Authority = w.Authority || v.isByHub && v.origin.Kind == OriginAuthority
		if slices.Contains(counted, v.reporter) || v.isLink && hasLink || v.strength == observation && len(origins) > 0 {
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
	confidence := int(w.Confidence)
	switch {
	case w.Origins == 0:
		return Observe
	case w.Named && (w.Authority || confidence >= int(p.StepUp)):
		return StepUp
	case w.Authority:
		return Deny
	case confidence < int(p.StepUp):
		return Observe
	case w.Origins < 2 || confidence < int(p.Hold):
		return StepUp
	case confidence < int(p.Deny):
		return HoldFunds
	default:
		return Deny
	}
}

// StateOf returns the state of a listing, taking the subject's other listings into account. A
// listing that has the most severe level, or only a name, is [PendingSecond] until a second origin
// or an authority confirms it. The state is [ReviewDue] if a case has ended and no origin is left.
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
	text = append(text, " independent source"...)
	if w.Origins != 1 {
		text = append(text, 's')
	}
	if w.Authority {
		text = append(text, ", including an authority"...)
	}
	if w.Named {
		text = append(text, ", identified by name only"...)
	}
	if w.ReviewDue {
		text = append(text, ", a case is due for review"...)
	}
	if w.Witnesses > 0 {
		text = appendWithNumber(text, ", against %d witness", int64(w.Witnesses))
		if w.Witnesses > 1 {
			text = append(text, "es"...)
		}
		text = append(text, " with undisputed payers"...)
	}
	text = strconv.AppendUint(append(text, ": confidence "...), uint64(w.Confidence), 10)
	text = append(append(text, " of 1000, so the strictest advice is "...), w.AtMost.String()...)
	text = strconv.AppendUint(append(text, " (policy "...), uint64(w.Policy), 10)
	return string(append(text, ')'))
}
