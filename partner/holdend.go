package partner

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
)

// maxEndNotice is the longest time before the end of a hold at which people are told about the end.
const maxEndNotice = 7 * 24 * time.Hour

// EndNoticeAt returns the time from which people are told that a hold ends: when the last third of its time begins,
// but at most seven days before the end. It returns 0 if no money is held, or if the hold was withdrawn.
func EndNoticeAt(h *apiv1.Hold) int64 {
	if h.State != Held && h.State != PartlyHeld || h.Withdrawn {
		return 0
	}
	return h.HeldUntilMs - min((h.HeldUntilMs-h.AskedAtMs)/3, maxEndNotice.Milliseconds())
}

// WentToMerchant reports whether a hold has ended, and the merchant has got the money and kept it. Such money can
// still go back to the payer.
func WentToMerchant(h *apiv1.Hold) bool {
	return h.State == Expired || h.State == Released && !IsPaidBack(h)
}

// IsPaidBack reports whether the payer has got the money of a hold, from the holder or as a refund of the merchant.
func IsPaidBack(h *apiv1.Hold) bool {
	return h.State == Returned || h.State == Released && h.Reason == "refunded"
}

// OrderAmount returns the whole amount of the order in minor units, as the holder has confirmed it. It returns 0 if no
// money was held.
func (h *Holding) OrderAmount() int64 { return h.orderAmount }

// recordLateReturn records that the payer has got the money after the end of the hold. The time of the end stays,
// because older nodes ignore the message, and both institutions must delete the messages on the same day.
func (h *Holding) recordLateReturn(m *apiv1.PartnerMessage) {
	h.State, h.EndedAs, h.Reason, h.AnswerWords, h.ReturnedAtMs = Returned, h.State, "", m.Words, m.AtMs
}

var errRefunded = bilingual.Errorf("已登记商户退款给付款人，无需再登记退回", "id: the hold is recorded as refunded by the merchant, so the payer has the money already")
