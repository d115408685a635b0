package payments

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// The checks of one batch share a millisecond.
func TestPaymentsWithoutAnIDDifferByAmount(t *testing.T) {
	var alerts []*apiv1.Alert
	for _, listing := range []string{"6.0", "7.0"} {
		for _, amount := range []int64{100, 200} {
			alerts = append(alerts, &apiv1.Alert{What: "listed", Listing: listing, CheckedAtMs: 5, Amount: amount, Currency: "CNY"})
		}
	}
	if got := mergeGroups(GroupAlerts(alerts)).Payments; len(got) != 2 {
		t.Errorf("got %v, want two payments", got)
	}
}
