package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// maxReadPayments limits how many stopped payments the start page reads. The newest are read
	// first.
	maxReadPayments = 2000
	// maxComparedPayments limits how many stopped payments of an unusual hour are searched for a
	// common payee or reason.
	maxComparedPayments = 1000
	// stoppedMaxAge is how long the stopped payments are cached.
	stoppedMaxAge = 50 * time.Second
	// Row limits of the start page's tables of refused payments and of the most frequent reasons.
	maxRefusalRows, maxReasonRows = 4, 6
)

// stoppedSummary summarizes the payments stopped in the last 24 hours.
type stoppedSummary struct {
	payments         int
	isComplete       bool  // all stopped payments were read
	oldestMs         int64 // time of the oldest payment read
	refused          int
	amounts          map[string]int64 // refused amounts, by currency
	reasons          []stopReason     // the most frequent first
	newest           []*apiv1.Decision
	goodCustomers    [2]int        // stopped but confirmed good: last 24 h, previous 24 h
	commonPayeeKind  string        // set if one payee dominates the unusual hour
	mainReason       *apiv1.Reason // set if one reason dominates the unusual hour
	commonShare      float64       // share of that payee or reason; 0 if neither is set
	unusualHourStart int64         // in Unix ms; 0 if no hour was unusual
	err              error         // if set, all other fields are empty
}

// stopReason counts the payments stopped for one reason.
type stopReason struct {
	*apiv1.Reason
	count int
}

// strictestReason returns the first reason whose advice equals the answer's overall advice, or nil.
func strictestReason(d *apiv1.Decision) *apiv1.Reason {
	reasons := d.Answer.GetReasons()
	if i := slices.IndexFunc(reasons, func(r *apiv1.Reason) bool { return r.Advice == d.Answer.GetAdvice() }); i >= 0 {
		return reasons[i]
	}
	return nil
}

// reasonKey identifies a reason by its rule or, for a listing, by its risk type.
func reasonKey(r *apiv1.Reason) string { return cmp.Or(r.Rule, "listing "+fmt.Sprint(r.Code)) }

// startReadingStopped starts reading the stopped payments in the background. Errors are cached like
// results, so that the next page load does not retry immediately.
func (c *Console) startReadingStopped(now time.Time, unusual unusualHour) func(time.Duration) (*stoppedSummary, int64) {
	return c.stoppedCache.refresh(stoppedMaxAge, c.tasks.running.Go, func() (*stoppedSummary, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		s, err := c.readStopped(ctx, now, unusual)
		if err != nil {
			s = &stoppedSummary{err: err}
		}
		return s, nil
	})
}

// readStopped reads the payments stopped in the last 24 hours. If unusual is set, it also looks for
// a payee or reason that dominates that hour.
func (c *Console) readStopped(ctx context.Context, now time.Time, unusual unusualHour) (*stoppedSummary, error) {
	s := &stoppedSummary{isComplete: true, amounts: map[string]int64{}, unusualHourStart: unusual.start}
	reasons := map[string]*stopReason{}
	next, err := c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{FromMs: now.Add(-displayedHours * time.Hour).UnixMilli(), Advice: risk.StepUp.String(), Limit: maxReadPayments}, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			s.add(d, reasons)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.isComplete = next == ""
	for _, r := range reasons {
		s.reasons = append(s.reasons, *r)
	}
	slices.SortFunc(s.reasons, func(a, b stopReason) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(reasonKey(a.Reason), reasonKey(b.Reason)))
	})
	if _, err := c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{FromMs: now.Add(-2 * displayedHours * time.Hour).UnixMilli(), Advice: risk.StepUp.String(), Outcome: "confirmed_good", Limit: maxReadPayments}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			if now.UnixMilli()-decision.AtMs < dayMillis {
				s.goodCustomers[0]++
			} else {
				s.goodCustomers[1]++
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if unusual.start != 0 {
		err = c.findDominantCause(ctx, s, unusual)
	}
	return s, err
}

func (s *stoppedSummary) add(decision *apiv1.Decision, reasons map[string]*stopReason) {
	s.payments, s.oldestMs = s.payments+1, decision.AtMs
	if r := strictestReason(decision); r != nil {
		if reasons[reasonKey(r)] == nil {
			reasons[reasonKey(r)] = &stopReason{Reason: r}
		}
		reasons[reasonKey(r)].count++
	}
	if decision.Answer.GetAdvice() != risk.Deny.String() {
		return
	}
	s.refused++
	if amount := decision.Payment.GetAmount(); amount != 0 {
		s.amounts[decision.Payment.GetCurrency()] += amount
	}
	if len(s.newest) < maxRefusalRows {
		s.newest = append(s.newest, decision)
	}
}

// findDominantCause determines whether one payee or one reason accounts for most payments stopped
// in an hour.
func (c *Console) findDominantCause(ctx context.Context, s *stoppedSummary, hour unusualHour) error {
	total, payees, reasons := 0, map[string]int{}, map[string]int{}
	kinds, reasonByKey := map[string]string{}, map[string]*apiv1.Reason{}
	next, err := c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{FromMs: hour.start, ToMs: hour.start + hourMillis, Advice: risk.StepUp.String(), Limit: maxComparedPayments}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			total++
			for _, subject := range decision.Subjects {
				if subject.Role == risk.RolePayee.String() && len(subject.Tokens) > 0 {
					key := string(subject.Tokens[0].Token)
					payees[key]++
					kinds[key] = subject.Kind
				}
			}
			if r := strictestReason(decision); r != nil {
				reasons[reasonKey(r)]++
				reasonByKey[reasonKey(r)] = r
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if next == "" { // all were read, but the node may have counted more than it stored
		total = max(total, int(hour.payments))
	}
	mostFrequent := func(counts map[string]int) (key string, share float64) {
		for _, candidate := range slices.Sorted(maps.Keys(counts)) {
			if key == "" || counts[candidate] > counts[key] {
				key = candidate
			}
		}
		return key, float64(counts[key]) / float64(max(total, 1))
	}
	payee, payeeShare := mostFrequent(payees)
	reason, reasonShare := mostFrequent(reasons)
	switch {
	case payeeShare >= largeMajority || payeeShare > majority && reasonShare < largeMajority:
		s.commonPayeeKind, s.commonShare = kinds[payee], payeeShare
	case reasonShare > majority:
		s.mainReason, s.commonShare = reasonByKey[reason], reasonShare
	}
	return nil
}

// Thresholds above which the start page says "most" and "nearly all".
const majority, largeMajority = 0.5, 0.8

// commonReason describes the payee or reason that dominates an hour, or returns "" if none does.
// The argument hour is the start of that hour in Unix ms. Only the hour at s.unusualHourStart was
// analysed, so all other hours yield "".
func (s *stoppedSummary) commonReason(l locale, hour int64) string {
	if s == nil || s.unusualHourStart != hour {
		return ""
	}
	quantifier := l.either("most", "大多")
	if s.commonShare >= 1 {
		quantifier = l.either("all", "全部")
	} else if s.commonShare >= largeMajority {
		quantifier = l.either("nearly all", "几乎全部")
	}
	switch {
	case s.commonPayeeKind != "":
		return fmt.Sprintf(l.either("%s of one %s", "%s属于同一%s"), quantifier, l.subjectLabel("", s.commonPayeeKind))
	case s.mainReason != nil:
		return fmt.Sprintf(l.either("%s for one reason: %s", "%s出于同一原因：%s"), quantifier, l.reasonText(s.mainReason))
	}
	return ""
}

// reasonText explains why a payment was stopped, using the rule's text or the listing's risk type.
func (l locale) reasonText(r *apiv1.Reason) string {
	if r == nil {
		return ""
	}
	if r.Rule == "" {
		return l.either("Listed: ", "名单命中：") + cmp.Or(l.riskType(r.Code), fmt.Sprint(r.Code))
	}
	return cmp.Or(l.either(r.Text, r.TextZh), r.Text, r.Rule)
}

// sumWithoutAmounts returns the text to show in place of a total when no payment has an amount.
func sumWithoutAmounts(payments int) string {
	if payments > 0 {
		return "–"
	}
	return "0"
}

// isIncomplete reports whether the number of stored answers that were read is noticeably below the
// node's own count of payments. That count is slightly more recent than the answers, so a gap of up
// to 10% is ignored.
func isIncomplete(answers int, counted uint64) bool { return 10*uint64(answers) < 9*counted }

// missingAnswersReason explains why the page found fewer stored answers than the node counted
// payments.
func (v *visit) missingAnswersReason(s *stoppedSummary) string {
	switch {
	case !s.isComplete:
		return v.either("this page reads only the newest answers", "本页仅读取最近的应答")
	case v.console.isPractice:
		return v.either("the demo has made up only the number of the others", "其余交易在演示中仅虚构了笔数")
	}
	return v.either("the answers of the others are not kept, or are at a node that cannot be reached", "其余应答未保存，或所在节点无法连接")
}

// figures returns the start page's figures that are computed from individual answers.
// countedRefusals is the node's own count of refused payments.
func (s *stoppedSummary) figures(l locale, countedRefusals uint64, missingReason string) []stat {
	notes := []string{l.withCount(phrase{"%d payments", "%d 笔"}, s.refused)}
	if isIncomplete(s.refused, countedRefusals) {
		notes[0] = fmt.Sprintf(l.either("of %s of the %s refused payments, because %s", "共拒绝 %[2]s 笔，金额按其中 %[1]s 笔统计，因为%[3]s"), explain.FormatNumber(s.refused), explain.FormatNumber(countedRefusals), missingReason)
	}
	refused := stat{Label: l.either("Amount refused", "拒绝金额"), Number: sumWithoutAmounts(s.refused)}
	if sums := l.formatTotals(s.amounts); len(sums) > 0 {
		refused.Number, refused.Unit, _ = strings.Cut(sums[0], " ")
		notes = append(notes, sums[1:]...)
	}
	if !s.isComplete {
		notes = append(notes, fmt.Sprintf(l.either("since %s", "%s 以来"), formatClock(s.oldestMs)))
	}
	refused.Note = strings.Join(notes, " · ")
	goodCustomers := stat{Label: l.either("Good customers stopped", "误拦正常客户"), Number: explain.FormatNumber(s.goodCustomers[0])}
	switch change := s.goodCustomers[0] - s.goodCustomers[1]; {
	case change < 0:
		goodCustomers.Note = l.withCount(phrase{"%d fewer than the day before", "较前一日少 %d 笔"}, -change)
	case change > 0:
		goodCustomers.Note = l.withCount(phrase{"%d more than the day before", "较前一日多 %d 笔"}, change)
	case s.goodCustomers[0] > 0:
		goodCustomers.Note = l.either("as many as the day before", "与前一日持平")
	default:
		goodCustomers.Note = l.either("among the payments whose outcome you have noted", "以本机构登记的交易结果为准")
	}
	return []stat{refused, goodCustomers}
}
