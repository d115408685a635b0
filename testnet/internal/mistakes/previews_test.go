//go:build guides

package mistakes

import (
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const previewRule = "each preview equals its result"

// undoCounts counts the listings that an undo changes.
type undoCounts struct{ ended, restored, reinstated int }

func (g *game) verifyUndoPreview(u undo, plan *client.UndoPlan, result client.UndoResult) {
	promised := undoCounts{plan.NewListings.Total(), plan.RevisedListings.Total(), plan.LiftedListings.Total()}
	if promised != (undoCounts{}) {
		g.exercise("the preview of an undo")
	}
	if g.now.at.Sub(u.earlier.at) > 7*day {
		g.exercise("the preview of an undo, without the earlier versions")
	}
	reported := undoCounts{result.Ended, result.Restored, result.Reinstated}
	if u.isAbuse {
		reported.ended -= plan.EndedByEarlierUndo()
	}
	if reported != promised || !slices.Equal(result.Refusals, plan.Refusals) {
		failf(previewRule, "the preview says %+v and refuses %v, the result says %+v and refuses %v",
			promised, plan.Refusals, reported, result.Refusals)
	}
	promised.ended -= plan.AlreadyWithdrawn
	if done := g.countUndone(u.before); done != promised {
		failf(previewRule, "the preview says %+v of the current listings, the node shows %+v", promised, done)
	}
	g.verifyPrecisionPreview(u, plan)
	g.verifySilencedPreview(u, plan)
}

// countUndone counts the differences between the listings before an undo and now. A restored version
// may have expired meanwhile.
func (g *game) countUndone(before *snapshot) (counts undoCounts) {
	for _, l := range before.filter(isCurrent, allSlots()...) {
		switch now := g.now.find(l.Id); {
		case now == nil || hasEnded(now) && !isExpired(now):
			counts.ended++
		case now.Revisions != l.Revisions:
			counts.restored++
		}
	}
	for _, l := range g.now.filter(isCurrent, allSlots()...) {
		earlier := before.find(l.Id)
		if earlier == nil && isCurrent(l) || earlier.GetState() == risk.Withdrawn.String() {
			counts.reinstated++
		}
	}
	return counts
}

func (g *game) verifyPrecisionPreview(u undo, plan *client.UndoPlan) {
	before, after := int(u.before.reporters[u.reporter].Precision), int(g.now.reporters[u.reporter].Precision)
	if before == after {
		before, after = 0, 0 // as in the plan
	}
	if plan.Precision != before || plan.PrecisionAfter != after {
		failf(previewRule, "the preview says that the precision goes from %d to %d, it went from %d to %d",
			plan.Precision, plan.PrecisionAfter, before, after)
	}
}

// verifySilencedPreview counts the reporter's listings that stop no payment any more. If the undo has
// changed a merchant's listings, a check does not show whether the lost weight is the cause.
func (g *game) verifySilencedPreview(u undo, plan *client.UndoPlan) {
	atLeast, atMost := 0, 0
	for m := range merchant(merchantCount) {
		place := slot{u.reporter, m}
		count := len(g.now.filter(isInForce, place))
		switch {
		case u.before.describe(place) != g.now.describe(place):
			atMost += count
		case u.before.stopsPayments(m) && !g.now.stopsPayments(m):
			atLeast, atMost = atLeast+count, atMost+count
		}
	}
	if atLeast > 0 {
		g.exercise("the preview of listings that stop no payment any more")
	}
	if plan.Silenced < atLeast || plan.Silenced > atMost {
		failf(previewRule, "the preview says that %d listings stop no payment any more, the checks show %d to %d",
			plan.Silenced, atLeast, atMost)
	}
}

func (g *game) verifySuspendPreview(before *snapshot, plan *client.UndoPlan, op risk.ItemOp, result client.UndoResult) {
	promised := plan.InForce()
	done := len(g.now.filter(isSuspended, allSlots()...)) - len(before.filter(isSuspended, allSlots()...))
	if op == risk.ItemResume {
		promised, done = plan.Suspended(), -done
	}
	if promised > 0 {
		g.exercise("the preview of a suspension or resumption")
	}
	if result.Ended != promised || done != promised || len(result.Refused) > 0 {
		failf(previewRule, "the preview says %d, the result %+v, the node shows %d", promised, result, done)
	}
}

// verifySyncPreview compares only the lifts. A dry run does not ask the node about the other lines.
func (g *game) verifySyncPreview(preview, result client.ImportResult) {
	if preview.PredictedShrinkage != nil {
		preview.Lifted = 0
	}
	if preview.Lifted > 0 {
		g.exercise("the preview of a sync")
	}
	if preview.Lifted != result.Lifted {
		failf(previewRule, "the dry run lifts %d listings, the sync %d", preview.Lifted, result.Lifted)
	}
}

func (g *game) verifyComplaintPreview(refusals []string, result *apiv1.Outcome) {
	g.exercise("the preview of a complaint")
	refusal, _ := latest(refusals, 0)
	if (refusal == "") != (result.Refusal == "") {
		failf(previewRule, "the preview has the refusal %q, the result %q", refusal, result.Refusal)
	}
}

func (g *game) verifyOrderPreview(preview, result string) {
	g.exercise("the preview of new orders")
	if preview != result {
		failf(previewRule, "the dry run says %q, the call %q", preview, result)
	}
}

func describeAdded(response *apiv1.AddEscrowOrdersResponse, err error) string {
	if isRefusal(err) {
		return "refused"
	}
	return fmt.Sprintf("%d added", response.Added)
}
