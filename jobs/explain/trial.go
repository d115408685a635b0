package explain

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
)

// Payments formats a payment count. c.Few is the number of institutions that withheld their counts
// for privacy. A withheld count may be zero or large, so the sum of the others is a lower bound. So is
// the count of a trial that lacked data.
func Payments(c *apiv1.Count) Text {
	total := FormatNumber(c.GetPayments())
	switch {
	case !isLowerBound(c):
		return i18n.Textf("%s", total)
	case c.GetPayments() == 0:
		return i18n.Textf("{withheld count}unknown")
	}
	return i18n.Textf("{withheld count}at least %s", total)
}

// TrialCoverage describes the data that a trial covered: the number of payments, the
// institutions and the period. A trial replays past payments against a rule set or
// policy. Institutions with few or no payments are counted separately, in reach.Quiet.
func TrialCoverage(reach *apiv1.Reach) Text {
	institutionsText := Text{}
	institutions, quietInstitutions := int(reach.GetInstitutions()), int(reach.GetQuiet())
	switch {
	case institutions == 0 && quietInstitutions > 0:
		return i18n.Textf("few or no payments at %s", i18n.Count(quietInstitutions, "institution"))
	case institutions == 0:
		return i18n.Textf("no institution has responded")
	case institutions > 1 || quietInstitutions > 0:
		institutionsText = i18n.Textf(" at %s", i18n.Count(institutions, "institution"))
	}
	if quietInstitutions > 0 {
		institutionsText = i18n.Textf("%s (few or none at %d more)", institutionsText, quietInstitutions)
	}
	return i18n.Textf("%s payments%s, %s to %s%s", Payments(reach.GetPayments()), institutionsText, formatTime(reach.GetFromMs()), formatTime(reach.GetToMs()), percentCoveredText(reach))
}

// percentCoveredText describes the percentage of all checks that a trial covers. It is empty if the trial
// covers them all.
func percentCoveredText(r *apiv1.Reach) Text {
	if r.GetLeftOut() == 0 {
		return Text{}
	}
	covered := r.GetPayments().GetPayments()
	percent := 100 * float64(covered) / float64(covered+r.GetLeftOut())
	return i18n.Textf("; about %.1f%% of all checks, because %s decisions were not stored", percent, FormatNumber(r.GetLeftOut()))
}

// truncationReasons explains why a result covers a shorter period than requested.
var truncationReasons = map[string]Text{
	"kept": i18n.Textf("older decisions are no longer stored"),
	"time": i18n.Textf("time ran out before older decisions were read; allow more time with --within"),
	"room": i18n.Textf("the trial has reached its payment limit; select older payments with --since and --until"),
}

// counterGapReasons explains the values of apiv1.Reach.CounterGaps.
var counterGapReasons = map[string]Text{
	"node":    i18n.Textf("the counters lack the payments of a missing node"),
	"kept":    i18n.Textf("the counters lack earlier payments or outcomes that are no longer stored"),
	"dropped": i18n.Textf("the counters may lack payments that a node did not store, or lost in a crash"),
	"limit":   i18n.Textf("the counters lack earlier payments that the trial did not read"),
	"memory":  i18n.Textf("the counters lack payments that did not fit into the trial's memory"),
	"key":     i18n.Textf("the counters may lack payments from before a key rotation"),
	"order":   i18n.Textf("some loaded rows were not in the order of time, so the counters lacked them"),
}

// replayGaps lists the data that a trial lacked while it rebuilt counters.
func replayGaps(r *apiv1.Reach) (gaps []Text) {
	if r.GetEndedEarly() {
		gaps = append(gaps, i18n.Textf("the trial ran out of time or memory before it reached the newest payments"))
	}
	for _, name := range r.GetCounterGaps() {
		if reason, ok := counterGapReasons[name]; ok {
			gaps = append(gaps, reason)
		}
	}
	return gaps
}

// MissingBrakes says at how many institutions the brake cannot work yet. It is empty if there is none.
func MissingBrakes(r *apiv1.Reach) Text {
	if r.GetWithoutBrake() == 0 {
		return Text{}
	}
	institutions := i18n.Count(int(r.GetWithoutBrake()), "institution")
	return i18n.Textf("the brake cannot work yet at %s, where too few payers are known", institutions)
}

// Gaps lists the data that is missing from a result, and the institutions that lack a brake.
func Gaps(r *apiv1.Reach) (gaps []Text) {
	if reason, ok := truncationReasons[r.GetCut()]; ok {
		gaps = append(gaps, reason)
	}
	gaps = append(gaps, replayGaps(r)...)
	if r.GetOutcomesCut() {
		gaps = append(gaps, i18n.Textf("time ran out before all payment outcomes were read; allow more time with --within"))
	}
	if r.GetOutcomesDeleted() {
		gaps = append(gaps, i18n.Textf("some older payment outcomes were deleted for lack of space"))
	}
	for _, m := range r.GetMissing() {
		gaps = append(gaps, i18n.Textf("missing: %s (%s)", missingName(m), missingReason(m)))
	}
	if r.GetWithoutBrake() > 0 {
		gaps = append(gaps, MissingBrakes(r))
	}
	return gaps
}

func missingReason(m *apiv1.Missing) Text {
	return i18n.Pair(textform.OneLine(m.Why), textform.OneLine(m.WhyZh))
}

// PaymentOutcomes describes how many payments proved fraudulent and how many proved good.
func PaymentOutcomes(t *apiv1.Tally) Text {
	fraud, good := t.GetConfirmedFraud(), t.GetConfirmedGood()
	if isUnknown(fraud) || isUnknown(good) {
		return i18n.Textf("confirmed fraud %s, confirmed good %s", Payments(fraud), Payments(good))
	}
	return i18n.Textf("%s confirmed as fraud, %s as legitimate", Payments(fraud), Payments(good))
}

// isUnknown reports whether a count has no lower bound, because data was withheld or missing.
func isUnknown(c *apiv1.Count) bool { return c.GetPayments() == 0 && isLowerBound(c) }

func isLowerBound(c *apiv1.Count) bool { return c.GetFew() > 0 || c.GetIncomplete() }

// ExplanationOfFew explains why a count is unknown or a lower bound. Even a large count is withheld if
// it would expose a single merchant.
var ExplanationOfFew = i18n.Textf("unknown, at least: a member withholds a count of under 20 payments or under 5 payees, or if one payee received more than half of the payments")

// WithheldWarning warns that a trial may understate how many payments would be stopped. It is empty
// if no member withheld that count.
func WithheldWarning(result *apiv1.TrialResult) Text {
	withheld := int(stoppedCount(result).Few)
	if withheld == 0 {
		return Text{}
	}
	warning := i18n.Textf("the number stopped at %s is withheld for privacy, so it is unknown: may be zero or large", i18n.Count(withheld, "institution"))
	if result.GetUnknown() != nil { // a policy cannot run in shadow mode
		return warning
	}
	return i18n.Textf("%s; run the rules in shadow mode first, and ask the members what they match", warning)
}

// stoppedCount returns the number of newly stopped payments. A quiet member withheld all its counts,
// as one with a single large merchant does.
func stoppedCount(result *apiv1.TrialResult) *apiv1.Count {
	count := result.GetStopped().GetAll().GetAll()
	return &apiv1.Count{
		Payments: count.GetPayments(), Few: count.GetFew() + result.GetReach().GetQuiet(),
		Incomplete: count.GetIncomplete(),
	}
}

// NewlyStopped describes how many payments would gain a duty under a rule set or policy.
func NewlyStopped(result *apiv1.TrialResult) Text { return newlyStopped(result, false) }

// RoughlyStopped is [NewlyStopped] for counts to which members have added noise.
func RoughlyStopped(result *apiv1.TrialResult) Text { return newlyStopped(result, true) }

func newlyStopped(result *apiv1.TrialResult, hasNoise bool) Text {
	all, count := result.GetReach().GetPayments(), stoppedCount(result)
	if all == nil {
		all = result.GetPassing()
	}
	total := all.GetPayments()
	switch {
	case total == 0 && (all.GetFew() > 0 || isLowerBound(count)):
		return i18n.Textf("would stop an unknown number of payments")
	case isUnknown(count):
		return i18n.Textf("would stop an unknown number of %s payments", Payments(all))
	}
	share := Text{}
	if total > 0 && count.Payments > 0 {
		count.Payments = min(count.Payments, total) // noise can make it larger
		percent := 100 * float64(count.Payments) / float64(total)
		switch {
		case all.GetFew() > 0: // a share of an unknown total would be no bound
		case isLowerBound(count):
			share = i18n.Textf(" (%.1f%% or more)", percent)
		case hasNoise:
			share = i18n.Textf(" (about %.1f%%)", percent)
		default:
			share = i18n.Textf(" (%.1f%%)", percent)
		}
	}
	outcomes := PaymentOutcomes(result.GetStopped().GetAll())
	return i18n.Textf("would stop %[1]s%[2]s of %[3]s payments: %[4]s", Payments(count), share, Payments(all), outcomes)
}

// NewlyAllowed describes how many currently stopped payments a rule set or policy would let through.
func NewlyAllowed(result *apiv1.TrialResult) Text {
	released := result.GetReleased().GetAll()
	if isUnknown(released.GetAll()) {
		return i18n.Textf("would let an unknown number through that are stopped today")
	}
	return i18n.Textf("would allow %s that are currently stopped: %s", Payments(released.GetAll()), PaymentOutcomes(released))
}

// UnknownPayments describes how many payments a policy trial could not evaluate. It is empty if
// there are few or none.
func UnknownPayments(result *apiv1.TrialResult) Text {
	if result.GetUnknown().GetPayments() == 0 {
		return Text{}
	}
	return i18n.Textf("the effect is not known for %s payments, because their listings, the reporters' precision or the policy changed after they were checked", Payments(result.GetUnknown()))
}

// Trial describes the result of a trial in one line.
func Trial(result *apiv1.TrialResult) Text {
	remarks := Text{}
	if unknown := UnknownPayments(result); unknown.String() != "" {
		remarks = i18n.Textf("; %s", unknown)
	}
	if warning := WithheldWarning(result); warning.String() != "" {
		remarks = i18n.Textf("%s; %s", remarks, warning)
	}
	for _, gap := range replayGaps(result.GetReach()) {
		remarks = i18n.Textf("%s; %s", remarks, gap)
	}
	if len(result.GetBlind()) > 0 {
		remarks = i18n.Textf("%s; some counters are incomplete, so run the new rules in shadow mode first", remarks)
	}
	if result.GetReach().GetWithoutBrake() > 0 {
		remarks = i18n.Textf("%s; %s", remarks, MissingBrakes(result.GetReach()))
	}
	releasedCount := result.GetReleased().GetAll().GetAll()
	released := i18n.Textf("would allow %s that are currently stopped", Payments(releasedCount))
	if isUnknown(releasedCount) || result.GetUnknown() != nil { // policy trials also show how many were fraudulent
		released = NewlyAllowed(result)
	}
	// The result reads "would stop ...; would let ... through. Of 1,000 payments at 3 institutions, ...".
	return i18n.Textf("%s; %s. Of %s%s%s", NewlyStopped(result), released, TrialCoverage(result.GetReach()), describeMissingNodes(result.GetReach()), remarks)
}

// maxMissingShown limits how many missing nodes or members one line lists.
const maxMissingShown = 5

func describeMissingNodes(reach *apiv1.Reach) Text {
	var names i18n.List
	missing := reach.GetMissing()
	for _, m := range missing[:min(len(missing), maxMissingShown)] {
		names = append(names, i18n.Textf("%s (%s)", missingName(m), missingReason(m)))
	}
	if omitted := len(missing) - maxMissingShown; omitted > 0 {
		names = append(names, i18n.Textf("{trial}%d more", omitted))
	}
	if len(names) == 0 {
		return Text{}
	}
	return i18n.Textf("; missing: %s", names)
}

// formatTime formats Unix milliseconds in local time.
func formatTime(millis int64) string {
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}
