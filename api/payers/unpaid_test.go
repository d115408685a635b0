package payers

import (
	"fmt"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func (s *nodeAndFile) unpaidRow(order string, status Status, payer ...string) {
	s.add(Row{Order: OrderOf(order), Status: status, Payer: partiesOf(payer...)}) // an unpaid order has no payment time
}

func TestUnpaidRowOverridesOnlyAPaymentWithoutOtherEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		want int
		play func(*nodeAndFile)
	}{
		"an unpaid order":     {2, func(s *nodeAndFile) { s.unpaidRow("T-1", Unpaid) }},
		"an unknown order":    {3, func(s *nodeAndFile) { s.unpaidRow("A", Unpaid, "payer.card=A") }},
		"a row without an id": {4, func(s *nodeAndFile) { s.check("", till, "payer.card=A"); s.unpaidRow("", Unpaid) }},
		"the fraud":           {3, func(s *nodeAndFile) { s.unpaidRow("T-0", Unpaid) }},
		"an approved order":   {3, func(s *nodeAndFile) { s.report("approved", s.decisions[1]); s.unpaidRow("T-1", Unpaid) }},
		"a later paid row":    {3, func(s *nodeAndFile) { s.unpaidRow("T-1", Unpaid); s.row("T-1", 0) }},
		"an earlier paid row": {3, func(s *nodeAndFile) { s.row("T-1", 0); s.unpaidRow("T-1", Unpaid) }},
		"another card was declined": {3, func(s *nodeAndFile) {
			s.decisions[1].Subjects = s.decisions[1].Subjects[:1]
			s.unpaidRow("T-1", Unpaid, "payer.card=A")
			s.row("T-1", 0, "payer.card=1")
		}},
		"the same id at another payee": {3, func(s *nodeAndFile) {
			_ = s.file.Add(partiesOf("payee.terminal=U")[0].Hash, Row{Order: OrderOf("T-1"), Status: Unpaid})
		}},
		"closed, without approvals": {3, func(s *nodeAndFile) { s.unpaidRow("T-1", Closed) }},
		"closed, beside an approval": {2, func(s *nodeAndFile) {
			s.report("approved", s.decisions[2])
			s.unpaidRow("T-1", Closed)
		}},
		"closed, and its approval may have been deleted": {3, func(s *nodeAndFile) {
			s.report("approved", s.decisions[2])
			s.decisions[1].OutcomesDeleted = true
			s.unpaidRow("T-1", Closed)
		}},
		"pending, then closed after a refund": {3, func(s *nodeAndFile) { s.unpaidRow("T-1", Closed); s.unpaidRow("T-1", Unpaid) }},
		"enough unpaid orders to end a count early": {3, func(s *nodeAndFile) {
			for i := range 2 * manyPayers {
				s.check(fmt.Sprint("A-", i), till)
				s.unpaidRow(fmt.Sprint("A-", i), Unpaid)
			}
		}},
	} {
		for _, lacksColumns := range []bool{false, true} {
			s := newSales(t)
			s.file.LacksColumns = lacksColumns
			c.play(s)
			if got, lacksHistory := s.count(); got.All != c.want || got.Defrauded != 1 || lacksHistory {
				t.Errorf("%s, lacks columns %t: got %+v, %t; want 1 of %d", name, lacksColumns, got, lacksHistory, c.want)
			}
		}
	}
}

func TestOneCustomersComplaintsAreOneVictim(t *testing.T) {
	for _, status := range []Status{Paid, Closed} { // Alipay closes an order after its refund
		s := newSales(t)
		s.file.LacksColumns = true
		for _, order := range []string{"A", "B", "C"} {
			s.report("confirmed_fraud", s.check(order, till))
			s.add(Row{Order: OrderOf(order), Status: status, Payer: partiesOf("payer.wallet=W")})
		}
		if got, _ := s.count(); got.Defrauded != 2 || got.All != 4 {
			t.Errorf("status %d: got %+v, want 2 of 4", status, got)
		}
	}
}

func TestUnpaidOrdersMakeNoWitness(t *testing.T) {
	for _, lacksColumns := range []bool{false, true} {
		s := newSales(t)
		s.file.LacksColumns = lacksColumns
		for _, order := range []string{"T-1", "T-2", "A"} {
			s.add(Row{Order: OrderOf(order), AtMs: s.nowMs, Status: Unpaid})
		}
		got, err := s.search().ReadSpans(t.Context(), []*apiv1.Subject{parseSubject(till)}, s.file)
		if err != nil || got[0] != (Span{}) {
			t.Errorf("lacks columns %t: got %v, %v; want no span", lacksColumns, got, err)
		}
	}
}

func TestOnlyAlipaysWordsMayMeanARefund(t *testing.T) {
	for text, want := range map[string]Status{"TRADE_CLOSED": Closed, " Trade Closed ": Closed, "交易关闭": Closed, "CLOSED": Unpaid, "已关闭": Unpaid} {
		if got := UnpaidStatus(text); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}
