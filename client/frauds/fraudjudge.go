package frauds

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/payers"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// fraudJudge decides what one run reports about each subject.
type fraudJudge struct {
	*FraudFinder
	template       client.Report
	policy         *risk.Policy
	automaticMarks []risk.ID
	lifetimes      map[uint16]int64 // the usual lifetime that the network allows, by risk code
	now            int64
	undatedLine    int    // of a row without a time, at a payee that would be reported
	lossEntry      string // see findLossEntry
}

// judge adds the records for the subjects to f.rows, and explains the result in their lines.
func (f *FraudFinder) judge(ctx context.Context, subjects []*fraudSubject) error {
	if len(subjects) == 0 {
		return nil
	}
	j, err := f.newJudge(ctx)
	if err != nil {
		return err
	}
	var cases []*fraudCase
	var payees []*payers.Payee
	for _, s := range subjects {
		c, err := j.openCase(ctx, s)
		if err != nil {
			return err
		}
		if c == nil {
			continue
		}
		if cases = append(cases, c); c.payee != nil {
			payees = append(payees, c.payee)
		}
	}
	isShort, err := f.evidence.readPayers(ctx, payees, f.startCounting(len(payees)))
	if err != nil {
		return err
	}
	if isShort {
		f.HistoryFrom = f.evidence.history.FromMs
	}
	if err := j.findUndoneRaises(ctx, cases); err != nil {
		return err
	}
	if j.lossEntry, err = f.findLossEntry(ctx); err != nil {
		return fmt.Errorf("read the inbox: %w", err)
	}
	for _, c := range cases {
		if f.isAutomatic() {
			j.reportByEvidence(c)
		} else {
			j.reportAsAnalyst(c)
		}
		if j.undatedLine != 0 {
			return problem.Errorf("line %d: time: missing or invalid, so the payers of this payee cannot be counted; give each of its rows a time such as 2026-12-31 14:30:00", j.undatedLine)
		}
	}
	return nil
}

func (f *FraudFinder) newJudge(ctx context.Context) (j *fraudJudge, err error) {
	now := wallclock.Now()
	j = &fraudJudge{
		FraudFinder: f, template: client.NewReport(0, now), now: now.UnixMilli(), lifetimes: map[uint16]int64{},
		automaticMarks: client.SourceMarks(f.keys, f.Reporter, client.SourceOf(automaticFraudSource)),
	}
	if f.Template != nil {
		// A large file takes minutes to read. By the template's old clock, our reports would be dated in the future.
		f.Template.SetTime(now)
		j.template = *f.Template
	}
	if j.policy, err = f.Client.Policy(ctx); err != nil {
		return nil, fmt.Errorf("read the policy: %w", err)
	}
	for _, code := range []uint16{j.template.Item.Code, blame.PlaceCode} {
		fitted := j.template
		fitted.Item.Code = code
		if err := f.Client.FitLife(ctx, &fitted, false); err != nil {
			return nil, err
		}
		j.lifetimes[code] = fitted.Item.Expiry - j.now
	}
	return j, nil
}

func (j *fraudJudge) reportAsAnalyst(c *fraudCase) {
	if earlier := j.findAnalystReport(c, j.template.Body.Tier); earlier != nil {
		c.leaveOut(alreadyReported(earlier))
		return
	}
	line := c.newestLine(true)
	j.addRecord(c, line, j.recordOf(c, blame.Involved, j.reportFor(c, blame.Involved)))
	if c.payee != nil && j.evidence.hasAllNodes() {
		line.setBlame(c.payee.Count(&j.evidence.history).Text())
	}
}

// verdict is the judgment of a case by its evidence.
type verdict struct {
	blame.Report
	reason blame.Reason
	count  blame.Payers
	// asReported is what the run that made the current listing would have reported with today's findings.
	// It shows a change of the facts, but not the passing of time.
	asReported     blame.Report
	hasAllPayers   bool // of asReported
	hasHalfVictims bool // of asReported
	// isOutnumbered is set if the witnesses outnumber the victims, both now and as reported.
	isOutnumbered bool
}

func (j *fraudJudge) weigh(c *fraudCase) verdict {
	v := verdict{reason: blame.Involved, hasAllPayers: true}
	asReported := v.reason
	switch {
	case len(c.fraudTimes) == 0:
		v.reason, asReported = blame.Withdrawn, blame.Withdrawn
	case c.payee != nil:
		v.count = c.payee.Count(&j.evidence.history)
		v.reason = v.count.Judge()
		asReported = v.reason
		if c.isAccused() || v.reason.IsReportable() {
			history := j.evidence.history
			if c.current.GetTier() >= uint32(blame.NewPayee.Tier()) && j.evidence.search.CompleteFromMs != 0 {
				history.FromMs = 0 // the week before a new payee's first payer may have been deleted since
			}
			earlier, isComplete := c.payee.CountAsReported(&history)
			asReported, v.hasAllPayers = earlier.Judge(), isComplete
			v.hasHalfVictims = earlier.Elsewhere > 0
			if !c.isAccused() && !asReported.IsReportable() {
				v.reason, v.count = asReported, earlier
			}
			v.isOutnumbered = c.sides.Outnumber(j.Reporter, max(v.count.Defrauded, earlier.Defrauded))
		}
	}
	if v.isOutnumbered {
		v.reason, asReported = v.reason.Weakened(), asReported.Weakened()
	}
	v.Report, v.asReported = j.reportFor(c, v.reason), j.reportFor(c, asReported)
	return v
}

func (j *fraudJudge) reportByEvidence(c *fraudCase) {
	if c.payee != nil && !j.evidence.hasAllNodes() && !j.IsFileComplete {
		c.leaveOut(i18n.Textf("the payers cannot be counted until the records of your other nodes are copied; run the command again later"))
		return
	}
	v := j.weigh(c)
	if c.current == nil {
		j.reportUnlisted(c, v)
		return
	}
	current := reportOfListing(c.current)
	isUnfounded := j.isAutomaticReport(c.current) && j.hasNewWithdrawal(c, v) && current.Outranks(v.asReported) && current.Outranks(v.Report)
	hasNews := j.hasNews(c, v) && !c.hasUndoneRaise
	hasWithdrawnEvidence := j.hasWithdrawnEvidence(c)
	switch {
	case !j.isUnderNewestKey(c.current) && !j.mayReviseUnderOldKey(c.current):
		c.leaveOut(staysUnderOldKey(c.current))
	case isUnfounded && j.hasAllFrauds(c):
		j.lower(c, v)
	case hasNews && j.needsWeakening(c, v):
		j.weaken(c, v)
	case hasNews && v.reason.IsReportable() && v.Replaces(current):
		j.report(c, v)
	case hasWithdrawnEvidence && j.hasAllFrauds(c):
		j.correctDates(c, v)
	case !j.isUnderNewestKey(c.current) && c.current.Ruling == risk.RulingBinding:
		c.leaveOut(staysUnderOldKey(c.current))
	case !j.isUnderNewestKey(c.current) && j.isAutomaticReport(c.current):
		j.moveToNewestKey(c)
	case isUnfounded || hasWithdrawnEvidence:
		c.newestLine(false).isShown = true
		c.leaveOut(i18n.Textf("a fraud was withdrawn, but listing %s is unchanged because some decisions are missing; if it is wrong, remove it with risknet list lift", c.current.Id))
	case c.hasUndoneRaise:
		j.noteTier(c, max(v.Tier, current.Tier))
		c.leaveOut(i18n.Textf("listing %s is unchanged, because a report of these frauds was undone", c.current.Id))
	case hasNews && !c.isAccused():
		c.leaveOutBelowThresholds(v)
	case hasNews:
		c.leaveOut(i18n.Textf("listing %s is unchanged, because a new report would be weaker or expire sooner: %s", c.current.Id, j.explain(c, v)))
	default:
		c.leaveOut(j.explainUnchanged(c, v))
	}
}

// hasNewWithdrawal reports whether a withdrawal can be the cause of a weaker verdict. One that is dated before the
// report may have been recorded after it, so it counts unless a further fraud, here or elsewhere, can be the cause.
func (j *fraudJudge) hasNewWithdrawal(c *fraudCase, v verdict) bool {
	return len(c.withdrawnTimes) > 0 && (c.withdrawnAt >= c.current.SourceDateMs || j.covers(c.current, c) && !v.hasHalfVictims)
}

// explainUnchanged points out a report that further payers have put in doubt. The run leaves that to a person,
// because a wrong file must not release a fraudster.
func (j *fraudJudge) explainUnchanged(c *fraudCase, v verdict) i18n.Text {
	l := c.current
	if c.isAccused() && v.reason == blame.FewVictims && v.asReported.Tier == 0 && j.isAutomaticReport(l) && j.hasAllFrauds(c) {
		j.unsent.doubted = laterFraud(j.unsent.doubted, c.newestLine(true))
		return i18n.Textf("listing %s is unchanged, but this count is below the thresholds (%s); if the report was wrong, take it back with risknet list lift %s", l.Id, v.count.Text(), l.Id)
	}
	return alreadyReported(l)
}

func (j *fraudJudge) reportUnlisted(c *fraudCase, v verdict) {
	switch earlier := j.findAnalystReport(c, v.Tier); {
	case earlier != nil:
		c.leaveOut(alreadyReported(earlier))
	case v.reason.IsReportable():
		j.report(c, v)
	default:
		c.leaveOutBelowThresholds(v)
	}
}

func (c *fraudCase) leaveOutBelowThresholds(v verdict) {
	c.leaveOut(i18n.Textf("below the reporting thresholds"))
	c.newestLine(true).setBlame(i18n.Textf("{fraud cause}%s; %s", v.reason.Text(), v.count.Text()))
}

// mayReviseUnderOldKey reports whether the run may send a record for a listing under an older token key.
// A cap is no obstacle: the importer keeps the old token, and the network compares the evidence.
func (j *fraudJudge) mayReviseUnderOldKey(l *apiv1.Listing) bool {
	decision := listing.DecisionOf(l, time.UnixMilli(j.now))
	return decision == listing.None || decision == listing.Capped
}

// hasWithdrawnEvidence reports whether the current listing supersedes a ruling, but its last fraud was withdrawn
// and only earlier frauds remain.
func (j *fraudJudge) hasWithdrawnEvidence(c *fraudCase) bool {
	l := c.current
	if l.Ruling != risk.RulingSuperseded || !j.isAutomaticReport(l) || j.hasUserDates() {
		return false
	}
	return c.isWithdrawn(l.OccurredToMs) && len(c.fraudTimes) > 0 && slices.Max(c.fraudTimes) < l.OccurredToMs
}

// hasNews reports whether the evidence goes beyond the current listing.
func (j *fraudJudge) hasNews(c *fraudCase, v verdict) bool {
	// A complaint shortens a listing, which then only seems to come from a lower row.
	isOutranked := v.hasAllPayers && c.current.Complaint == "" && v.asReported.Outranks(reportOfListing(c.current))
	return !j.covers(c.current, c) || isOutranked || j.needsWeakening(c, v)
}

// hasAllFrauds reports whether the frauds behind the current listing can all be seen.
func (j *fraudJudge) hasAllFrauds(c *fraudCase) bool {
	first, last := c.current.OccurredFromMs, c.current.OccurredToMs
	return j.evidence.hasAllNodes() && c.isStored(first) && c.isStored(last)
}

func (j *fraudJudge) report(c *fraudCase, v verdict) {
	j.noteTier(c, v.Tier)
	if c.payee != nil && j.evidence.needsTimes && c.payee.UndatedLine() != 0 {
		j.undatedLine = c.payee.UndatedLine()
		return
	}
	if j.holdBack(c) {
		return
	}
	line := c.newestLine(true)
	j.addRecord(c, line, j.recordOf(c, v.reason, v.Report))
	if c.payee != nil {
		line.setBlame(j.explain(c, v))
	}
}

// lower revises the current listing. A lift would count against our reputation.
func (j *fraudJudge) lower(c *fraudCase, v verdict) {
	j.noteTier(c, v.Tier)
	v.Until = min(v.Until, c.current.ExpiresAtMs)
	line, record := c.newestLine(false), j.recordOf(c, v.reason, v.Report)
	if record.found == c.current.FoundMs {
		record.found++ // the network ignores an earlier expiry unless the content changes too
	}
	j.addRecord(c, line, record)
	line.setBlame(i18n.Textf("downgrades listing %s after confirmed_good: %s", c.current.Id, j.explain(c, v)))
}

// correctDates revises only the fraud dates of the current listing, so that the network can restore its cap.
func (j *fraudJudge) correctDates(c *fraudCase, v verdict) {
	line, record := c.newestLine(false), j.recordOfListing(c.current)
	remaining := j.recordOf(c, v.reason, v.Report)
	record.from, record.to = remaining.from, remaining.to
	if c.current.VerifiesFromMs != 0 {
		// An open complaint shortens the visible expiry. The network ignores a later expiry with the same
		// source date, so this keeps the expiry that we reported.
		record.Until = max(record.Until, j.now+j.lifetimes[j.codeOf(c)])
	}
	j.addRecord(c, line, record)
	line.setBlame(i18n.Textf("corrects the fraud dates of listing %s after confirmed_good", c.current.Id))
}

func (j *fraudJudge) moveToNewestKey(c *fraudCase) {
	l, line := c.current, c.newestLine(true)
	j.addRecord(c, line, j.recordOfListing(l))
	line.setBlame(i18n.Textf("moves listing %s to the new token key", l.Id))
}

func (j *fraudJudge) explain(c *fraudCase, v verdict) i18n.Text {
	dayMs := (24 * time.Hour).Milliseconds()
	days := max(1, (v.Until-j.now+dayMs/2)/dayMs)
	text := i18n.Textf("%s; code %d; tier %d for %s", v.reason.Text(), j.codeOf(c), v.Tier, i18n.Count(int(days), "day"))
	if c.payee == nil || v.reason == blame.Withdrawn {
		return text
	}
	return i18n.Textf("{fraud cause}%s; %s", text, v.count.Text())
}

func alreadyReported(l *apiv1.Listing) i18n.Text {
	return i18n.Textf("already reported after the fraud was confirmed: listing %s, %s", l.Id, l.State)
}

func staysUnderOldKey(l *apiv1.Listing) i18n.Text {
	return i18n.Textf("listing %s stays under the old token key, because replacing it would override a complaint or a suspension", l.Id)
}

func reportOfListing(l *apiv1.Listing) blame.Report {
	return blame.Report{Tier: risk.Tier(l.Tier), MadeAt: l.SourceDateMs, Until: l.ExpiresAtMs}
}

func (j *fraudJudge) reportFor(c *fraudCase, reason blame.Reason) blame.Report {
	return reason.Report(j.now, j.lifetimes[j.codeOf(c)])
}
