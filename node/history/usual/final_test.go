package usual

import (
	"context"
	"encoding/json"
	"strconv"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// releasedCounts is answerCounts in v0.7.0.
type releasedCounts [16]uint64

func (node *testNode) lastHour() *apiv1.PaymentHour {
	t := node.network.T
	t.Helper()
	ctx := context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: node.Institution()})
	response, err := node.CountPayments(ctx, &apiv1.CountPaymentsRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return response.Hours[len(response.Hours)-1]
}

func (node *testNode) hourID(writer risk.ID) string {
	return hourPrefix + node.Institution() + "/" + writer.String() + "/" + strconv.FormatInt(node.network.At.Truncate(time.Hour).Unix(), 10)
}

func TestOwnRulesChangeOnlyTheFinalCounts(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	wallet.answerPayments(9, 1)
	wallet.CountChanged("wallet", risk.Allow, risk.Deny, false)
	wallet.CountChanged("wallet", risk.StepUp, risk.Deny, true)
	verify := func(when string) {
		t.Helper()
		hour := wallet.lastHour()
		if hour.Allow != 10 || hour.StepUp != 1 || hour.Deny != 1 || hour.Final.GetAllow() != 9 || hour.Final.GetDeny() != 3 {
			t.Errorf("%s: got %v", when, hour)
		}
	}
	verify("before saving")
	wallet.answerPayments(0, 0)
	wallet.saveDayRecords()
	histories, err := wallet.readHistory()
	if err != nil {
		t.Fatal(err)
	}
	if got, want := histories["wallet"].hours[0].counts, (counts{Payments: 11, Stopped: 1}); got != want {
		t.Errorf("hints to the hub would use %+v, want %+v", got, want)
	}
	network.At = network.At.Add(20 * 24 * time.Hour) // the hour record has expired
	wallet.stop()
	wallet.start()
	verify("after a restart")
}

func TestHourHasNoFinalCountsIfAnEarlierReleaseCountedInIt(t *testing.T) {
	for name, isSibling := range map[string]bool{"at a sibling": true, "after a rollback": false} {
		t.Run(name, func(t *testing.T) {
			network, _, wallet, _ := newTestNetwork(t)
			wallet.CountChanged("wallet", risk.Allow, risk.Deny, false)
			wallet.answerPayments(4, 1)
			wallet.saveDayRecords()

			id := wallet.hourID(wallet.ID)
			if isSibling {
				id = wallet.hourID(risk.ID{7})
			}
			var old releasedCounts
			if record, exists := wallet.records.Get(id); exists {
				if err := json.Unmarshal([]byte(record.Value), &old); err != nil {
					t.Fatal(err)
				}
			}
			old[risk.Allow] += 2
			if err := wallet.records.Put(encodeRecord(id, old, network.At.Unix(), weekSeconds)); err != nil {
				t.Fatal(err)
			}
			wallet.answerPayments(1, 0)
			if hour := wallet.lastHour(); hour.Allow != 8 || hour.Deny != 1 || hour.Final != nil {
				t.Errorf("got %v, want 8 allowed, 1 denied and no final counts", hour)
			}

			network.At = network.At.Add(time.Hour)
			wallet.answerPayments(3, 0)
			if hour := wallet.lastHour(); hour.Final.GetAllow() != 3 {
				t.Errorf("the next hour has %v, want 3 allowed as final", hour)
			}
		})
	}
}
