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
	// maxReadPayments is the largest number of stopped payments that the start page reads, the
	// newest first.
	maxReadPayments = 2000
	// maxComparedPayments is the largest number of stopped payments of an unusual hour that are
	// read to find a common payee or reason.
	maxComparedPayments = 1000
	// stoppedMaxAge is the time after which the start page reads the stopped payments again.
	stoppedMaxAge = 50 * time.Second
	// maxRefusalRows and maxReasonRows are numbers of rows on the start page: for refused payments,
	// and for the most frequent reasons.
	maxRefusalRows, maxReasonRows = 4, 6
)

// stoppedDay sums up the payments that were stopped in the last 24 hours: their number, amounts and
// reasons.
type stoppedDay struct {
	payments         int
	isComplete       bool  // all stopped payments were read
	oldest           int64 // time of the oldest payment that was read
	refused          int
	amounts          map[string]int64 // refused amounts, by currency
	reasons          []stopReason     // the most frequent first
	newest           []*apiv1.Decision
	good             [2]int        // confirmed as good customers: in the last 24 hours, and in the 24 hours before
	commonPayeeKind  string        // kind of the payee, if one payee has most payments of the hour
	mainReason       *apiv1.Reason // the reason, if one reason stopped most payments of the hour
	commonShare      float64       // share of these payments; zero if there is no such payee or reason
	unusualHourStart int64         // start of the unusual hour in Unix ms; 0 without one
	fault            error         // if it is not nil, the other fields are empty
}

// stopReason is a reason for which payments were stopped, with their number.
type stopReason struct {
	*apiv1.Reason
	n int
}

// strictestReason returns the first reason that advises as strictly as the answer, or nil if there
// is none.
func strictestReason(d *apiv1.Decision) *apiv1.Reason {
	reasons := d.Answer.GetReasons()
	if i := slices.IndexFunc(reasons, func(r *apiv1.Reason) bool { return r.Advice == d.Answer.GetAdvice() }); i >= 0 {
		return reasons[i]
	}
	return nil
}

// reasonKey identifies the reason for which a payment was stopped: a rule, or the risk type of a
// listing.
func reasonKey(r *apiv1.Reason) string { return cmp.Or(r.Rule, "listing "+fmt.Sprint(r.Code)) }

// startReadingStopped starts to read the stopped payments in the background. It stores an error
// like a result, so that the next page does not read them again at once.
func (c *Console) startReadingStopped(now time.Time, odd unusualHour) func(time.Duration) (*stoppedDay, int64) {
	return c.stopped.refresh(stoppedMaxAge, c.tasks.running.Go, func() (*stoppedDay, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		s, err := c.readStopped(ctx, now, odd)
		if err != nil {
			s = &stoppedDay{fault: err}
		}
		return s, nil
	})
}

// readStopped reads the payments that were stopped in the last 24 hours. If odd is not zero, it is
// an unusual hour, and readStopped also looks for a common payee or reason of the payments in that
// hour.
func (c *Console) readStopped(ctx context.Context, now time.Time, odd unusualHour) (*stoppedDay, error) {
	s := &stoppedDay{isComplete: true, amounts: map[string]int64{}, unusualHourStart: odd.start}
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
		return cmp.Or(cmp.Compare(b.n, a.n), cmp.Compare(reasonKey(a.Reason), reasonKey(b.Reason)))
	})
	if _, err := c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{FromMs: now.Add(-2 * displayedHours * time.Hour).UnixMilli(), Advice: risk.StepUp.String(), Outcome: "confirmed_good", Limit: maxReadPayments}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			if now.UnixMilli()-decision.AtMs < dayMillis {
				s.good[0]++
			} else {
				s.good[1]++
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if odd.start != 0 {
		err = c.findCommon(ctx, s, odd)
	}
	return s, err
}

func (s *stoppedDay) add(decision *apiv1.Decision, reasons map[string]*stopReason) {
	s.payments, s.oldest = s.payments+1, decision.AtMs
	if r := strictestReason(decision); r != nil {
		if reasons[reasonKey(r)] == nil {
			reasons[reasonKey(r)] = &stopReason{Reason: r}
		}
		reasons[reasonKey(r)].n++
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

// findCommon finds out whether most payments of an hour were stopped because of one payee, or for
// one reason.
func (c *Console) findCommon(ctx context.Context, s *stoppedDay, hour unusualHour) error {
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
	if next == "" { // the node can lack answers of payments that it has counted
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

// If a payee or reason has more than half of the payments, the start page says "most". From
// largeMajority on, it says "nearly all".
const majority, largeMajority = 0.5, 0.8

// commonReason returns a text if most payments of an unusual hour have the same payee or the same
// reason. Otherwise, the text is empty. It is also empty for any hour other than s.odd, because
// only the payments of that hour were compared.
func (s *stoppedDay) commonReason(l locale, hour int64) string {
	if s == nil || s.unusualHourStart != hour {
		return ""
	}
	all := l.either("most", "大多")
	if s.commonShare >= 1 {
		all = l.either("all", "全部")
	} else if s.commonShare >= largeMajority {
		all = l.either("nearly all", "几乎全部")
	}
	switch {
	case s.commonPayeeKind != "":
		return fmt.Sprintf(l.either("%s of one %s", "%s属于同一%s"), all, l.subject("", s.commonPayeeKind))
	case s.mainReason != nil:
		return fmt.Sprintf(l.either("%s for one reason: %s", "%s出于同一原因：%s"), all, l.reason(s.mainReason))
	}
	return ""
}

// reason explains why a payment was stopped: with the text of the rule, or with the risk type of a
// listing.
func (l locale) reason(r *apiv1.Reason) string {
	if r == nil {
		return ""
	}
	if r.Rule == "" {
		return l.either("Listed: ", "名单命中：") + cmp.Or(l.riskType(r.Code), fmt.Sprint(r.Code))
	}
	return cmp.Or(l.either(r.Text, r.TextZh), r.Text, r.Rule)
}

// sumWithoutAmounts returns the text that is shown in place of a sum if no payment has an amount.
func sumWithoutAmounts(payments int) string {
	if payments > 0 {
		return "–"
	}
	return "0"
}

// isIncomplete reports whether the node has the answers of only a part of the payments that it has
// counted. The counts are a little newer than the answers, so a small difference means nothing.
func isIncomplete(answers int, counted uint64) bool { return 10*uint64(answers) < 9*counted }

// whyAnswersAreMissing returns the reason why fewer answers were read than payments were counted.
func (v *visit) whyAnswersAreMissing(s *stoppedDay) string {
	switch {
	case !s.isComplete:
		return v.either("this page reads only the newest answers", "本页仅读取最近的应答")
	case v.console.practice:
		return v.either("the demo has made up only the number of the others", "其余交易在演示中仅虚构了笔数")
	}
	return v.either("the answers of the others are not kept, or are at a node that cannot be reached", "其余应答未保存，或所在节点无法连接")
}

// figures returns the numbers on the start page that come from single answers. Refusals is the
// number of refused payments that the node has counted.
func (s *stoppedDay) figures(l locale, refusals uint64, whyMissing string) []stat {
	notes := []string{l.withCount(phrase{"%d payments", "%d 笔"}, s.refused)}
	if isIncomplete(s.refused, refusals) {
		notes[0] = fmt.Sprintf(l.either("of %s of the %s refused payments, because %s", "共拒绝 %[2]s 笔，金额按其中 %[1]s 笔统计，因为%[3]s"), explain.Many(s.refused), explain.Many(refusals), whyMissing)
	}
	refused := stat{Label: l.either("Amount refused", "拒绝金额"), Number: sumWithoutAmounts(s.refused)}
	if sums := l.amounts(s.amounts); len(sums) > 0 {
		refused.Number, refused.Unit, _ = strings.Cut(sums[0], " ")
		notes = append(notes, sums[1:]...)
	}
	if !s.isComplete {
		notes = append(notes, fmt.Sprintf(l.either("since %s", "%s 以来"), hourText(s.oldest)))
	}
	refused.Note = strings.Join(notes, " · ")
	goodCustomers := stat{Label: l.either("Good customers stopped", "误拦正常客户"), Number: explain.Many(s.good[0])}
	switch change := s.good[0] - s.good[1]; {
	case change < 0:
		goodCustomers.Note = l.withCount(phrase{"%d fewer than the day before", "较前一日少 %d 笔"}, -change)
	case change > 0:
		goodCustomers.Note = l.withCount(phrase{"%d more than the day before", "较前一日多 %d 笔"}, change)
	case s.good[0] > 0:
		goodCustomers.Note = l.either("as many as the day before", "与前一日持平")
	default:
		goodCustomers.Note = l.either("among the payments whose outcome you have noted", "以本机构登记的交易结果为准")
	}
	return []stat{refused, goodCustomers}
}
