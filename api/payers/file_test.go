package payers

import (
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// nodeAndFile is a node with three sales, of which T-0 is a fraud, and a file.
type nodeAndFile struct {
	*oldNode
	t    *testing.T
	file *File
}

func newSales(t *testing.T) *nodeAndFile {
	s := &nodeAndFile{oldNode: newOldNode(), t: t, file: &File{}}
	t.Cleanup(s.file.Close)
	s.sell(3)
	return s
}

func partiesOf(subjects ...string) payment.Parties {
	var parsed []*apiv1.Subject
	for _, s := range subjects {
		parsed = append(parsed, parseSubject(s))
	}
	return stored.PartiesOf(parsed)
}

func (s *nodeAndFile) add(row Row) {
	if err := s.file.Add(partiesOf(till)[0].Hash, row); err != nil {
		s.t.Fatal(err)
	}
}

func (s *nodeAndFile) row(order string, daysAgo int64, payer ...string) {
	s.add(Row{Order: OrderOf(order), AtMs: s.nowMs - daysAgo*day, Payer: partiesOf(payer...)})
}

func (s *nodeAndFile) search() *Search {
	search := &Search{Node: s}
	if _, err := search.FraudChecks(s.t.Context(), &apiv1.ListDecisionsRequest{}); err != nil {
		s.t.Fatal(err)
	}
	return search
}

func (s *nodeAndFile) count() (count blame.Payers, lacksHistory bool) {
	search, history := s.search(), &History{}
	payee := search.NewPayee(parseSubject(till), s.frauds(s.t), 0)
	if err := search.CountPayers(s.t.Context(), []*Payee{payee}, history, s.file, func() {}); err != nil {
		s.t.Fatal(err)
	}
	return payee.Count(history), payee.LacksHistory()
}

func TestFileAndNodeCountEachPayerOnce(t *testing.T) {
	for name, c := range map[string]struct {
		want int
		play func(*nodeAndFile)
	}{
		"a stored payment":           {3, func(s *nodeAndFile) { s.row("T-1", 0, "payer.card=1") }},
		"the same without its payer": {3, func(s *nodeAndFile) { s.row("T-1", 0) }},
		"a victim's earlier payment": {3, func(s *nodeAndFile) { s.row("A", 9, "payer.card=0") }},
		"a reused transaction id":    {4, func(s *nodeAndFile) { s.row("T-0", 0, "payer.card=A") }},
		"before the period":          {3, func(s *nodeAndFile) { s.row("A", 28, "payer.card=A") }},
		"another kind of identifier": {3, func(s *nodeAndFile) {
			s.row("A", 9, "payer.phone=P")
			s.row("T-1", 0, "payer.phone=P")
		}},
		"two copies of a row without a payer": {4, func(s *nodeAndFile) {
			s.row("A", 9)
			s.row("A", 9)
		}},
		"declined at the node": {2, func(s *nodeAndFile) {
			s.report("declined", s.decisions[1])
			s.row("T-1", 0, "payer.card=1")
		}},
		"50 fen": {3, func(s *nodeAndFile) { s.add(Row{AtMs: s.nowMs, IsTinyInMinorUnits: true}) }},
		"50 yuan": {4, func(s *nodeAndFile) {
			s.add(Row{AtMs: s.nowMs, IsTinyInMinorUnits: true})
			s.file.HasMajorUnits = true
		}},
		"a placeholder phone, in more rows than fit in memory": {703, func(s *nodeAndFile) {
			for i := range 1400 {
				s.row(fmt.Sprint("A-", i), 9, fmt.Sprint("payer.card=A", i/2), "payer.phone=P")
			}
		}},
	} {
		s := newSales(t)
		c.play(s)
		if got, lacksHistory := s.count(); got.All != c.want || got.Defrauded != 1 || lacksHistory {
			t.Errorf("%s: got %+v, %t; want 1 of %d", name, got, lacksHistory, c.want)
		}
	}
}

func TestOnlyAnUndisputedRowReplacesDeletedDecisions(t *testing.T) {
	for name, c := range map[string]struct {
		lacksHistory bool
		play         func(*nodeAndFile)
	}{
		"an undisputed row":         {false, func(s *nodeAndFile) { s.row("A", 9, "payer.card=A") }},
		"a complete file":           {false, func(s *nodeAndFile) { s.file.IsComplete = true }},
		"deleted before the period": {false, func(s *nodeAndFile) { s.keptFromMs -= 30 * day }},
		"a row after the gap":       {true, func(s *nodeAndFile) { s.row("A", 1, "payer.card=A") }},
		"a row before the period":   {true, func(s *nodeAndFile) { s.row("A", 40, "payer.card=A") }},
		"the fraud's row":           {true, func(s *nodeAndFile) { s.row("T-0", 9, "payer.card=0") }},
		"a chargeback's row": {true, func(s *nodeAndFile) {
			s.report("charged_back", s.check("A", "payer.card=A"))
			s.row("A", 9, "payer.card=A")
		}},
		"the row of a payment that was confirmed as good": {true, func(s *nodeAndFile) {
			s.nowMs -= 9 * day
			s.report("confirmed_good", s.check("A", till, "payer.card=A"))
			s.nowMs += 9 * day
			s.row("A", 9, "payer.card=A")
		}},
		"a complete file with an unreadable time": {true, func(s *nodeAndFile) {
			s.file.IsComplete = true
			s.add(Row{})
		}},
	} {
		s := newSales(t)
		s.keptFromMs = s.nowMs - 3*day
		c.play(s)
		if count, got := s.count(); got != c.lacksHistory || count.AreMore != got {
			t.Errorf("%s: got %+v, %t", name, count, got)
		}
	}
}

func TestEarlierRowShowsThatAPayeeIsNotNew(t *testing.T) {
	s := newSales(t)
	s.row("A", 1, "payer.card=A")
	before, _ := s.count()
	s.row("B", 9, "payer.card=A")
	if after, _ := s.count(); !before.IsNew || after.IsNew {
		t.Errorf("got %+v, then %+v", before, after)
	}
}

func TestSpanHasOnlyUndisputedPayments(t *testing.T) {
	s := newSales(t)
	s.report("charged_back", s.decisions[2])
	s.row("A", 9, "payer.card=A")
	s.row("B", 40, "payer.card=B")
	s.row("T-2", 0, "payer.card=2")
	got, err := s.search().ReadSpans(t.Context(), []*apiv1.Subject{parseSubject("payee.terminal=U"), parseSubject(till)}, s.file)
	if want := (Span{s.nowMs - 9*day, s.decisions[1].AtMs}); err != nil || got[0] != (Span{}) || got[1] != want {
		t.Errorf("got %v, %v; want none and %v", got, err, want)
	}
}

func TestDisputeInTheFileMakesNoWitness(t *testing.T) {
	s := newSales(t)
	for _, order := range []string{"T-1", "T-2", "A"} {
		s.row(order, 0)
		s.file.AddDispute(partiesOf(till)[0].Hash, OrderOf(order))
	}
	got, err := s.search().ReadSpans(t.Context(), []*apiv1.Subject{parseSubject(till)}, s.file)
	if err != nil || got[0] != (Span{}) {
		t.Errorf("got %v, %v; want no span", got, err)
	}
}

func TestBusyPayeeGetsAWitnessAfterThreeDays(t *testing.T) {
	for days, want := range map[int64]bool{2: false, 4: true} {
		n := newOldNode()
		n.nowMs -= (days - 1) * day
		for i := range days * 2000 {
			n.check(fmt.Sprint("T-", i), till, fmt.Sprint("payer.card=", i))
			n.nowMs += day/2000 - 5000
		}
		spans, err := (&Search{Node: n}).ReadSpans(t.Context(), []*apiv1.Subject{parseSubject(till)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, got := (blame.Sides{}).Statement(risk.ID{1}, spans[0].FirstMs, spans[0].LastMs, time.Now().UnixMilli()); got != want {
			t.Errorf("after %d days: got %t for %v", days, got, spans[0])
		}
	}
}
