package partner

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// maxEndNotice limits how early staff are notified that a hold will end.
const maxEndNotice = 7 * 24 * time.Hour

// EndNoticeAt returns the time of the notice that tells staff that a hold will end. That is the start of the last
// third of the hold, but no earlier than seven days before its end. It returns 0 if no money is held, or if the hold
// was withdrawn. The time is in Unix milliseconds.
func EndNoticeAt(h *apiv1.Hold) int64 {
	if h.State != Held && h.State != PartlyHeld || h.Withdrawn {
		return 0
	}
	return h.HeldUntilMs - min((h.HeldUntilMs-h.AskedAtMs)/3, maxEndNotice.Milliseconds())
}

// WentToMerchant reports whether a hold ended with the merchant keeping the money. A later return
// to the payer can still be recorded.
func WentToMerchant(h *apiv1.Hold) bool {
	return h.State == Expired || h.State == Released && !IsPaidBack(h)
}

// IsPaidBack reports whether the payer got the held money back, either from the institution that
// held it or as a refund from the merchant.
func IsPaidBack(h *apiv1.Hold) bool {
	return h.State == Returned || h.State == Released && h.Reason == "refunded"
}

// OrderAmount returns the whole amount of the order in minor units, as confirmed by the institution
// that has the money. It returns 0 if no money was held.
func (h *HoldState) OrderAmount() int64 { return h.orderAmount }

// recordLateReturn records that the money was returned to the payer after the hold ended. It leaves
// the end time unchanged. The end time determines when the hold's messages are deleted, so both
// institutions must agree on it, even if one runs an older release that ignores late returns.
func (h *HoldState) recordLateReturn(m *apiv1.PartnerMessage) {
	h.State, h.EndedAs, h.Reason, h.AnswerWords, h.ReturnedAtMs = Returned, h.State, "", m.Words, m.AtMs
}

var errRefunded = problem.WrongState.Errorf("id: the hold is recorded as refunded by the merchant, so the payer already has the money")
