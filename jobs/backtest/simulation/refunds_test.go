package simulation

import (
	"reflect"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

var (
	paymentRows = []string{
		"transaction_id,time,payer,payee,amount_decimal,fraud",
		"T-1,2026-03-01 10:00,1,shop,50,Chargeback",
		"T-2,2026-03-01 10:30,1,shop,50,0",
		"T-3,2026-03-20 10:00,2,shop,50,1",
	}
	refundRows = []string{
		"T-0,2026-01-01 10:00,1,shop,-7,",
		"T-1,2026-03-01 10:10,1,shop,-50,1",
		"T-2,2026-03-10 10:00,1,shop,-5000,",
		"T-3,2026-03-21 10:00,2,shop,-50,",
	}
)

func TestRefundsAreNoPaymentsInAnyFigure(t *testing.T) {
	o := oneInstitution()
	o.Code = 12
	o.Rules = ruleSet("", [4]string{"third", "in", "payer.count_1h >= 2", "on"}, [4]string{"late", "post", "payment.amount > 0", "on"})
	want, wantStopped := mustRun(t, readHistory(t, paymentRows...), o)
	got, gotStopped := mustRun(t, readHistory(t, slices.Concat(paymentRows, refundRows)...), o)
	if !reflect.DeepEqual(got, want) || !slices.Equal(gotStopped, wantStopped) {
		t.Errorf("with refunds: %+v, stopped %v\nwithout: %+v, stopped %v", got, gotStopped, want, wantStopped)
	}
}

func TestRefundIsCheckedAtItsOwnTime(t *testing.T) {
	h := readHistory(t, slices.Concat(paymentRows, refundRows)...)
	p, err := newPlan(h, oneInstitution())
	if err != nil {
		t.Fatal(err)
	}
	n, err := newNetwork(p, p.firstRowTime()-day, p.allInstitutions())
	if err != nil {
		t.Fatal(err)
	}
	defer n.close()
	s := newPass(p)
	for i, payment := range h.Payments {
		if err := s.replayRefundsBefore(n, payment.At); err != nil {
			t.Fatal(err)
		}
		q, want := &n.members[0].query, h.Refunds[i]
		if !q.Payment.IsRefund || q.Payment.Phase != risk.PhasePost || q.Payment.Amount != want.Amount || q.Now.UnixMilli() != want.At {
			t.Errorf("before payment %d, the last check is %+v at %s, want %+v", i, q.Payment, q.Now, want)
		}
	}
}
