//go:build guides

package simulation

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// mistakeScenario extends a simulation with reports that blame the wrong terminal, and with
// complaints from the merchants who are blacklisted as a result. The simulation calls the
// scenario's report and handlePayment methods.
type mistakeScenario struct {
	wrongReportsPerMille uint64
	merchantsComplain    bool   // wrongly listed merchants complain when a customer is stopped
	hasDishonestAcquirer bool   // one acquirer complains about each listing of its terminals
	unansweredPerMille   uint64 // share of complaints that the reporter ignores
	confirmedPerMille    uint64 // share of listings that other reporters confirm

	reportHonestly   func(*network, *member, checkedPayment) error
	previousTerminal map[uint32]uint32 // by customer: the terminal used before the last one
	lastTerminal     map[uint32]uint32
	wrongListings    map[reportedTerminal]bool
	listings         map[reportedTerminal]risk.ListingID
	openComplaints   []openComplaint // sorted by the time of the next step
	filedCount       int
	refusedCount     int
}

type reportedTerminal struct {
	reporter risk.ID
	terminal uint32
}

type openComplaint struct {
	reportedTerminal
	id         risk.ID
	nextStepAt int64
	nextAct    risk.ComplaintAct
}

const (
	answerAfter       = 3 * day // until the reporter answers
	decideAfter       = 7 * day // until the hub decides
	dishonestAcquirer = 3       // owns the terminals whose number ends in 3
)

// isChosen deterministically selects perMille out of every 1,000 values.
func (s *mistakeScenario) isChosen(perMille, value uint64) bool {
	return rand.New(rand.NewPCG(value, 1)).Uint64N(1000) < perMille
}

// report reports a fraud. Occasionally it blames the wrong terminal, namely the one that the
// customer used before.
func (s *mistakeScenario) report(n *network, m *member, fraud checkedPayment) error {
	reported, sizeBefore := reportedTerminal{m.reporter, fraud.Payee}, n.store.Head().Size
	previous, isKnown := s.previousTerminal[fraud.PayerNumber]
	var err error
	if s.isChosen(s.wrongReportsPerMille, uint64(fraud.At)+uint64(fraud.PayerNumber)) && isKnown && previous != fraud.Payee {
		reported.terminal = previous
		if _, isListed := s.listings[reported]; !isListed {
			s.wrongListings[reported] = true
		}
		err = n.publish(m, previous, risk.Item{Code: blame.PlaceCode, Expiry: fraud.At + 28*day, SourceDate: fraud.At}, risk.ListingBody{Tier: 2, OccurredFrom: fraud.At, OccurredTo: fraud.At})
	} else {
		delete(s.wrongListings, reported)
		err = s.reportHonestly(n, m, fraud)
	}
	if err = s.countRefusal(err); err != nil || n.store.Head().Size == sizeBefore {
		return err
	}
	if _, isListed := s.listings[reported]; !isListed {
		s.listings[reported] = risk.ListingID{Leaf: sizeBefore}
	}
	if err := s.corroborateListings(n, m, reported.terminal); err != nil {
		return err
	}
	if s.hasDishonestAcquirer && reported.terminal%10 == dishonestAcquirer && m != n.members[dishonestAcquirer] {
		return s.fileComplaint(n, reported)
	}
	return nil
}

// corroborateListings makes member m confirm some of the other members' listings of a terminal.
func (s *mistakeScenario) corroborateListings(n *network, m *member, terminal uint32) error {
	findings := &risk.Findings{}
	for i := range uint32(len(n.members)) {
		id, isListed := s.listings[reportedTerminal{n.members[i].reporter, terminal}]
		if isListed && n.members[i] != m && s.isChosen(s.confirmedPerMille, id.Leaf) {
			findings.List = append(findings.List, risk.Finding{Target: id, Result: risk.FoundCorrect})
		}
	}
	if len(findings.List) == 0 {
		return nil
	}
	return s.countRefusal(n.send(m, findings, nil, nil))
}

// countRefusal returns err, unless it means that the network refused a command. Refusals are
// expected here, and are only counted.
func (s *mistakeScenario) countRefusal(err error) error {
	if _, isRefused := errors.AsType[*risk.Error](err); isRefused {
		s.refusedCount++
		return nil
	}
	return err
}

// handlePayment is called for each payment. It first performs the complaint steps that are due.
// Then, if a wrong listing stopped a good payment, it makes the merchant complain.
func (s *mistakeScenario) handlePayment(n *network, p *history.Payment, verdict *risk.Verdict) error {
	for len(s.openComplaints) > 0 && s.openComplaints[0].nextStepAt <= n.now {
		complaint := s.openComplaints[0]
		s.openComplaints = s.openComplaints[1:]
		if err := s.answerComplaint(n, complaint); err != nil {
			return err
		}
	}
	if s.lastTerminal[p.PayerNumber] != p.Payee {
		s.previousTerminal[p.PayerNumber], s.lastTerminal[p.PayerNumber] = s.lastTerminal[p.PayerNumber], p.Payee
	}
	if !s.merchantsComplain || verdict.Advice <= risk.Observe || p.IsFraud() {
		return nil
	}
	for i := range verdict.Reasons {
		if reported := (reportedTerminal{verdict.Reasons[i].Reporter, p.Payee}); s.wrongListings[reported] {
			s.listings[reported] = verdict.Reasons[i].Listing
			if err := s.fileComplaint(n, reported); err != nil {
				return err
			}
		}
	}
	return nil
}

// fileComplaint files a complaint as the hub, which has no limit on complaints.
func (s *mistakeScenario) fileComplaint(n *network, reported reportedTerminal) error {
	if slices.ContainsFunc(s.openComplaints, func(complaint openComplaint) bool { return complaint.reportedTerminal == reported }) {
		return nil
	}
	s.filedCount++
	id := risk.ID{1}
	binary.BigEndian.PutUint64(id[8:], uint64(s.filedCount))
	emptyBody := risk.Body{Data: []byte{}}
	refusedBefore := s.refusedCount
	err := s.countRefusal(n.send(&n.hub, &risk.Complain{Filings: []risk.Filing{{Listing: s.listings[reported], Complaint: id, Ground: risk.WrongFacts}}},
		[]risk.Item{{Op: risk.ItemSealedText, Commitment: emptyBody.Commit()}}, []risk.Body{emptyBody}))
	if err != nil || s.refusedCount > refusedBefore || s.isChosen(s.unansweredPerMille, uint64(s.filedCount)) {
		return err
	}
	s.scheduleStep(openComplaint{reported, id, n.now + answerAfter, risk.ConfirmListing})
	return nil
}

func (s *mistakeScenario) scheduleStep(complaint openComplaint) {
	i, _ := slices.BinarySearchFunc(s.openComplaints, complaint, func(a, b openComplaint) int { return cmp.Or(cmp.Compare(a.nextStepAt, b.nextStepAt), -1) })
	s.openComplaints = slices.Insert(s.openComplaints, i, complaint)
}

// answerComplaint sends the next step of a complaint: the reporter's answer or the hub's decision.
// Both always judge the listing correctly.
func (s *mistakeScenario) answerComplaint(n *network, complaint openComplaint) error {
	a, institution := risk.ComplaintAnswer{Complaint: complaint.id, Act: complaint.nextAct}, &n.hub
	if complaint.nextAct == risk.ConfirmListing {
		for _, m := range n.members {
			if m.reporter == complaint.reporter {
				institution = m
			}
		}
		if a.Basis = risk.FactsChecked; s.wrongListings[complaint.reportedTerminal] {
			a.Act, a.Basis = risk.Concede, 0
		}
	}
	emptyBody := risk.Body{Data: []byte{}}
	err := s.countRefusal(n.send(institution, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{a}},
		[]risk.Item{{Op: risk.ItemSealedText, Commitment: emptyBody.Commit()}}, []risk.Body{emptyBody}))
	if err == nil && a.Act == risk.ConfirmListing {
		s.scheduleStep(openComplaint{complaint.reportedTerminal, complaint.id, n.now + decideAfter, risk.Uphold})
	}
	return err
}

func (s mistakeScenario) simulate(t *testing.T, payments []Payment) *Tally {
	t.Helper()
	s.previousTerminal, s.lastTerminal, s.wrongListings = map[uint32]uint32{}, map[uint32]uint32{}, map[reportedTerminal]bool{}
	s.listings = map[reportedTerminal]risk.ListingID{}
	simulation := newPass(mustPlan(t, payments, defaultOptions()))
	s.reportHonestly, simulation.reportFraud, simulation.onVerdict = simulation.reportFraud, s.report, s.handlePayment
	if err := simulation.run(context.Background(), simulation.allInstitutions(), &progress{}); err != nil {
		t.Fatal(err)
	}
	return simulation.tally
}

// In most scenarios, 5% of the reports blame an innocent terminal. One such report is enough to
// make the terminal's customers verify their payments. Set RISKNET_REPLAY_SEEDS to sum the results
// over several simulations.
func TestComplaintsReduceHarmOfWrongReports(t *testing.T) {
	seedCount := 1
	if text := os.Getenv("RISKNET_REPLAY_SEEDS"); text != "" {
		var err error
		if seedCount, err = strconv.Atoi(text); err != nil {
			t.Fatal("RISKNET_REPLAY_SEEDS: ", err)
		}
	}
	rows := []struct {
		name                string
		scenario            mistakeScenario
		caught, goodStopped int
	}{
		{name: "no report is wrong"},
		{name: "5% of the reports are wrong", scenario: mistakeScenario{wrongReportsPerMille: 50, confirmedPerMille: 200}},
		{name: "wrongly listed merchants complain", scenario: mistakeScenario{wrongReportsPerMille: 50, merchantsComplain: true, unansweredPerMille: 100, confirmedPerMille: 200}},
		{name: "an acquirer also complains about all listings of its merchants", scenario: mistakeScenario{wrongReportsPerMille: 50, merchantsComplain: true, unansweredPerMille: 100, confirmedPerMille: 200, hasDishonestAcquirer: true}},
		{name: "reporters leave 3 of 10 complaints unanswered", scenario: mistakeScenario{wrongReportsPerMille: 50, merchantsComplain: true, unansweredPerMille: 300, confirmedPerMille: 200, hasDishonestAcquirer: true}},
		{name: "no institution confirms reports", scenario: mistakeScenario{wrongReportsPerMille: 50, merchantsComplain: true, unansweredPerMille: 100}},
	}
	for seed := range seedCount {
		world := DefaultWorld()
		world.Seed, world.Days, world.Customers, world.Terminals = uint64(seed+1), 75, 400, 800
		payments := Generator{World: world}.Generate()
		for i := range rows {
			tally := rows[i].scenario.simulate(t, payments)
			rows[i].caught += tally.Caught()
			rows[i].goodStopped += tally.Stopped
		}
	}
	for _, row := range rows {
		t.Logf("| %s | %d | %d |", row.name, row.caught, row.goodStopped)
	}
	withoutWrongReports, withoutComplaints := rows[0], rows[1]
	for i, maxLostPercent := range map[int]int{2: 2, 3: 5, 4: 5} { // row -> percentage of caught frauds that may be lost
		row := rows[i]
		if 2*(row.goodStopped-withoutWrongReports.goodStopped) > withoutComplaints.goodStopped-withoutWrongReports.goodStopped || 100*row.caught < (100-maxLostPercent)*withoutWrongReports.caught {
			t.Errorf("%s: %d frauds are caught, and %d good payments stopped; without complaints %d and %d, and without wrong reports %d and %d",
				row.name, row.caught, row.goodStopped, withoutComplaints.caught, withoutComplaints.goodStopped, withoutWrongReports.caught, withoutWrongReports.goodStopped)
		}
	}
}
