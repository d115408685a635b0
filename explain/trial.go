package explain

import (
	"fmt"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Payments formats a payment count. To protect privacy, institutions report a small count only as
// "few". c.Few is the number of such reports.
func Payments(c *apiv1.Count) Text {
	total := FormatNumber(c.GetPayments())
	switch {
	case c.GetFew() == 0:
		return Textf("%s", "%s", total)
	case c.GetPayments() == 0:
		return Textf("few", "少量")
	}
	return Textf("%s+few", "%s+少量", total)
}

// TrialCoverage describes the data that a trial covered: the number of payments, the
// institutions and the period. A trial replays past payments against a rule set or
// policy. Institutions with few or no payments are counted separately, in reach.Quiet.
func TrialCoverage(reach *apiv1.Reach) Text {
	institutionsText := Textf("", "")
	institutions, quietInstitutions := int(reach.GetInstitutions()), int(reach.GetQuiet())
	switch {
	case institutions == 0 && quietInstitutions > 0:
		return Textf("few payments or none at %s", "%s仅有少量交易或没有交易", countText(quietInstitutions, "institution", "家机构"))
	case institutions == 0:
		return Textf("no institution has answered", "没有机构应答")
	case institutions > 1 || quietInstitutions > 0:
		institutionsText = Textf(" at %s", "，涉及 %s", countText(institutions, "institution", "家机构"))
	}
	if quietInstitutions > 0 {
		institutionsText = Textf("%s (few or none at %d more)", "%s（另有 %d 家仅有少量交易或没有交易）", institutionsText, quietInstitutions)
	}
	return Textf("%s payments%s, %s to %s%s", "%s 笔交易%s，%s 至 %s%s", Payments(reach.GetPayments()), institutionsText, formatTime(reach.GetFromMs()), formatTime(reach.GetToMs()), percentCoveredText(reach))
}

// percentCoveredText describes the percentage of all checks that a trial covers. It is empty if the trial
// covers them all.
func percentCoveredText(r *apiv1.Reach) Text {
	if r.GetLeftOut() == 0 {
		return Textf("", "")
	}
	covered := r.GetPayments().GetPayments()
	percent := 100 * float64(covered) / float64(covered+r.GetLeftOut())
	return Textf("; about %.1f%% of all checks, because %s answers were not kept", "；约占全部查询的 %.1f%%，另有 %s 条应答未保存", percent, FormatNumber(r.GetLeftOut()))
}

// truncationReasons explains why a result covers a shorter period than requested.
var truncationReasons = map[string]Text{
	"kept": Textf("older answers are no longer stored", "更早的应答已不再保存"),
	"time": Textf("time ran out before older answers were read; allow more time with --within", "时间不足，未统计更早的应答"),
	"room": Textf("the trial has reached its payment limit; select older payments with --since and --until", "试算的交易笔数已达上限，未包含更早的交易"),
}

// Gaps lists the data that is missing from a result.
func Gaps(r *apiv1.Reach) (gaps []Text) {
	if reason, ok := truncationReasons[r.GetCut()]; ok {
		gaps = append(gaps, reason)
	}
	if r.GetOutcomesCut() {
		gaps = append(gaps, Textf("time ran out before all payment outcomes were read; allow more time with --within", "时间不足，未能读取全部交易结果"))
	}
	for _, m := range r.GetMissing() {
		gaps = append(gaps, Textf("missing: %s (%s)", "缺少：%s（%s）", oneLine(m.Name), oneLine(m.Why)))
	}
	return gaps
}

// PaymentOutcomes describes how many payments proved fraudulent and how many proved good.
func PaymentOutcomes(t *apiv1.Tally) Text {
	return Textf("%s proved fraudulent, %s good", "其中确认欺诈 %s 笔，确认正常 %s 笔", Payments(t.GetConfirmedFraud()), Payments(t.GetConfirmedGood()))
}

// ExplanationOfFew explains the word "few". A member says "few" for fewer than 20 payments, including none,
// or for fewer than 5 payees. Even a large count is reported as "few" if it would expose a single
// merchant.
var ExplanationOfFew = Textf("few: a member had under 20 payments (possibly none) or under 5 payees, or one payee received more than half of the payments",
	"少量：某成员机构的交易不足 20 笔或收款方不足 5 个，或超过半数属于同一收款方；也可能没有")

// currentlyAllowed returns the number of payments that the current rules allow, capped at the total
// number of payments. It could otherwise exceed the total, because members add noise to their
// counts to hide individual payments.
func currentlyAllowed(result *apiv1.TrialResult) *apiv1.Count {
	total, passing := result.GetReach().GetPayments(), result.GetPassing()
	if total.GetPayments() == 0 || passing.GetPayments() <= total.GetPayments() {
		return passing
	}
	return &apiv1.Count{Payments: total.GetPayments(), Few: passing.GetFew()}
}

// NewlyStopped describes how many currently passing payments a rule set or policy would stop.
func NewlyStopped(result *apiv1.TrialResult) Text {
	passing, stopped := currentlyAllowed(result), result.GetStopped().GetAll()
	share := Textf("", "")
	if passing.GetPayments() == 0 && passing.GetFew()+result.GetReach().GetQuiet() > 0 {
		return Textf("too few payments to say what it would stop", "交易过少，无法判断会拦截多少")
	}
	if n := stopped.GetAll().GetPayments(); passing.GetPayments() > 0 && n > 0 {
		percent := 100 * float64(n) / float64(passing.GetPayments())
		share = Textf(" (%.1f%%)", "（%.1f%%）", percent)
	}
	return Textf("would stop %[1]s%[2]s of %[3]s payments that pass today: %[4]s", "现在放行的 %[3]s 笔交易中，将拦截 %[1]s 笔%[2]s，%[4]s", Payments(stopped.GetAll()), share, Payments(passing), PaymentOutcomes(stopped))
}

// NewlyAllowed describes how many currently stopped payments a rule set or policy would let through.
func NewlyAllowed(result *apiv1.TrialResult) Text {
	released := result.GetReleased().GetAll()
	return Textf("would let %s through that are stopped today: %s", "将放行现在拦截的 %s 笔交易，%s", Payments(released.GetAll()), PaymentOutcomes(released))
}

// UnknownPayments describes how many payments a policy trial could not evaluate. It is empty if
// there are few or none.
func UnknownPayments(result *apiv1.TrialResult) Text {
	if result.GetUnknown().GetPayments() == 0 {
		return Textf("", "")
	}
	return Textf("the effect is not known for %s payments, because their listings, the reporters' precision or the policy changed after they were checked",
		"%s 笔交易无法判断，因为相关名单记录、报送机构的准确率或共享策略此后已变化", Payments(result.GetUnknown()))
}

// Trial describes the result of a trial in one line.
func Trial(result *apiv1.TrialResult) Text {
	remarks := Textf("", "")
	if unknown := UnknownPayments(result); unknown.String() != "" {
		remarks = Textf("; %s", "；%s", unknown)
	}
	if result.GetStopped().GetAll().GetAll().GetFew() > 0 {
		remarks = Textf("%s; %s", "%s；%s", remarks, ExplanationOfFew)
	}
	released := Textf("would let %s through that are stopped today", "将放行现在拦截的 %s 笔", Payments(result.GetReleased().GetAll().GetAll()))
	if result.GetUnknown() != nil { // policy trials also show how many were fraudulent
		released = NewlyAllowed(result)
	}
	// The result reads "would stop ...; would let ... through. Of 1,000 payments at 3 institutions, ...".
	return Textf("%s; %s. Of %s%s%s", "%s；%s。统计范围：%s%s%s", NewlyStopped(result), released, TrialCoverage(result.GetReach()), describeMissingNodes(result.GetReach()), remarks)
}

// maxMissingShown limits how many missing nodes or members one line lists.
const maxMissingShown = 5

func describeMissingNodes(reach *apiv1.Reach) Text {
	var names commaList
	missing := reach.GetMissing()
	for _, m := range missing[:min(len(missing), maxMissingShown)] {
		names = append(names, oneLine(fmt.Sprintf("%s (%s)", m.Name, m.Why)))
	}
	if omitted := len(missing) - maxMissingShown; omitted > 0 {
		names = append(names, Textf("%d more", "另有 %d 个", omitted))
	}
	if len(names) == 0 {
		return Textf("", "")
	}
	return Textf("; missing: %s", "；缺少：%s", names)
}

// formatTime formats Unix milliseconds in local time.
func formatTime(millis int64) string {
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}
