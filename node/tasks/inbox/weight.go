package inbox

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

// An institution's weight is its credibility. It determines how much the institution's reports
// count in checks. It drops when reports turn out to be wrong.

// weightDropNoticePeriod is the age beyond which a drop in weight produces no inbox entry.
// It keeps a new node from announcing old drops.
const weightDropNoticePeriod = 30 * 24 * time.Hour

// credibilityEvents returns an event if the institution's weight has dropped. Further drops on
// the same day and for the same reason do not reopen the entry.
func (k *Keeper) credibilityEvents(view *check.View) ([]event, error) {
	ownID, policy := k.reporterID(), view.Policy()
	if ownID.IsZero() || policy == nil {
		return nil, nil
	}
	reputation, err := k.state.Reputation(ownID)
	if err != nil {
		return nil, err
	}
	weightBefore, weightNow, hasLost := policy.LostWeight(reputation.At(max(k.Now().UnixMilli(), view.Time)))
	cause := ledgerRange{view.Head.Size, view.Head.Size}                    // empty, because the event is not tied to a command
	if e := k.Get("weight"); !hasLost && e != nil && e.State != StateDone { // errors have expired, or were struck out
		return []event{cause.newEvent("weight", func(e *apiv1.InboxEntry) bool {
			e.State = StateDone
			return false
		})}, nil
	}
	if !hasLost || view.Time-reputation.WeightLoss.At > weightDropNoticePeriod.Milliseconds() {
		return nil, nil
	}
	return []event{cause.newEvent("weight", func(e *apiv1.InboxEntry) bool {
		isSameLoss := e.SinceMs == reputation.WeightLoss.At && e.Reason == reputation.WeightLoss.Reason.String()
		// "word_lost_weight" means that the institution's reports have lost credibility.
		e.What, e.SinceMs, e.Reason = "word_lost_weight", reputation.WeightLoss.At, reputation.WeightLoss.Reason.String()
		e.Share, e.UsualShare = toHundredthsOfPercent(weightNow), toHundredthsOfPercent(weightBefore)
		return !isSameLoss
	})}, nil
}

func toHundredthsOfPercent(thousandths uint16) uint32 { return 10 * uint32(thousandths) }
