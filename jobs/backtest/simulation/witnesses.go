package simulation

import (
	"maps"
	"math"
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// witnessRuns is the part of the hourly runs that testifies, and weakens outnumbered reports. All institutions
// run at once, so each reads the ledger as it was before that hour's runs. Unlike real runs, it visits a payee
// only when something about it may have changed.
type witnessRuns struct {
	*fraudReporter
	network *network
	members []*member

	nextAt    int64                         // time of the next run
	visits    map[int64]map[history.ID]bool // payees, by the time of the run
	isListed  map[history.ID]bool
	standings map[history.ID]*standing // before the current run
}

// standing is what the ledger says about a payee.
type standing struct {
	blame.Sides
	target     risk.ListingID // the newest listing in force; zero if there is none
	nextExpiry int64
}

// newWitnessRuns returns nil if witnesses could change no advice.
func newWitnessRuns(d *fraudReporter, n *network) *witnessRuns {
	if d.options.Code != 0 || !risk.IsOutnumbered(1, len(n.members)-1) {
		return nil
	}
	return &witnessRuns{
		fraudReporter: d, network: n, members: n.sortedMembers(), nextAt: nextRun(n.now),
		visits: map[int64]map[history.ID]bool{}, isListed: map[history.ID]bool{}, standings: map[history.ID]*standing{},
	}
}

// runWitnessesUntil makes the runs up to a time. Each sends its reports first.
func (s *pass) runWitnessesUntil(n *network, at int64) error {
	for w := s.reporter.witnesses; w != nil && w.nextAt <= at; w.nextAt += runInterval {
		if err := s.actOnOutcomesUntil(n, w.nextAt-1); err != nil {
			return err
		}
		clear(w.standings)
		if err := s.actOnOutcomesUntil(n, w.nextAt); err != nil {
			return err
		}
		if len(w.visits[w.nextAt]) > 0 {
			if err := w.run(); err != nil {
				return err
			}
		}
	}
	return nil
}

// scheduleVisit has a listed payee visited by the first run at or after a time, unless that time has passed.
func (w *witnessRuns) scheduleVisit(payee history.ID, at int64) {
	if w == nil || !w.isListed[payee] || at <= w.network.now {
		return
	}
	at = nextRun(at)
	if w.visits[at] == nil {
		w.visits[at] = map[history.ID]bool{}
	}
	w.visits[at][payee] = true
}

// noteReport has the next run visit a payee whose listing is being published.
func (w *witnessRuns) noteReport(payee history.ID) {
	if w != nil {
		w.isListed[payee] = true
		w.scheduleVisit(payee, w.network.now+1)
	}
}

// readStanding must precede a run's first report about a payee.
func (w *witnessRuns) readStanding(payee history.ID) error {
	if w == nil || w.standings[payee] != nil {
		return nil
	}
	listings, err := w.network.listingsOf(payee)
	if err != nil {
		return err
	}
	s, details := &standing{nextExpiry: math.MaxInt64}, make([]*risk.ListingDetail, len(listings))
	for i := range listings {
		l := &listings[i]
		if details[i] = l; !l.ActiveAt(w.network.now) {
			continue
		}
		s.nextExpiry = min(s.nextExpiry, l.Listing.Item.Expiry)
		if blame.IsContestable(l) && l.Listing.ID.Leaf > s.target.Leaf {
			s.target = l.Listing.ID
		}
	}
	s.Sides = blame.SidesOf(w.network.now, details)
	w.standings[payee] = s
	return nil
}

func (w *witnessRuns) run() error {
	n, statements := w.network, map[risk.ID][]risk.WitnessStatement{}
	n.now = max(n.now, w.nextAt)
	for _, payee := range slices.Sorted(maps.Keys(w.visits[w.nextAt])) {
		if !w.timetable.isChecked(payee, n.now, math.MaxInt64) {
			continue
		}
		if err := w.visit(payee, statements); err != nil {
			return err
		}
	}
	delete(w.visits, w.nextAt)
	for _, m := range w.members {
		for batch := range slices.Chunk(statements[m.reporter], risk.MaxWitnessStatements) {
			if err := n.apply(m, &risk.Testimony{Statements: batch}, nil, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// visit reviews the reports about a payee, and adds the statements of the other institutions.
func (w *witnessRuns) visit(payee history.ID, statements map[risk.ID][]risk.WitnessStatement) error {
	if err := w.readStanding(payee); err != nil {
		return err
	}
	s, now := w.standings[payee], w.network.now
	if w.isListed[payee] = s.target != (risk.ListingID{}); !w.isListed[payee] {
		return nil
	}
	w.scheduleVisit(payee, s.nextExpiry)
	for _, until := range s.Witnesses {
		w.scheduleVisit(payee, blame.RenewalTime(until))
		w.scheduleVisit(payee, until)
	}
	for _, m := range w.members {
		place := reportedPlace{m.reporter, payee}
		if r := w.reported[place]; r != nil && r.Until > now {
			if err := w.reviewReport(m, place, r); err != nil {
				return err
			}
		} else if at, isNews := w.statementOf(place, s); isNews {
			statements[m.reporter] = append(statements[m.reporter], risk.WitnessStatement{Target: s.target, LastPayerAt: at})
			w.scheduleVisit(payee, now+1)
		}
	}
	return nil
}

func (w *witnessRuns) statementOf(place reportedPlace, s *standing) (lastPayerAt int64, isNews bool) {
	c, now := w.customers[place], w.network.now
	if c == nil || !s.NeedsTestimony(place.by, now) {
		return 0, false
	}
	if r := w.reported[place]; r != nil && r.Tier > 0 && now < blame.AbstentionEnd(r.to) {
		w.scheduleVisit(place.terminal, blame.AbstentionEnd(r.to))
		return 0, false
	}
	payments := c.payments[c.indexAfter(now-risk.TestimonyMillis):]
	first := slices.IndexFunc(payments, func(p *history.Payment) bool { return !c.frauds[p] })
	if first < 0 {
		return 0, false
	}
	last := len(payments) - 1
	for c.frauds[payments[last]] {
		last--
	}
	w.scheduleVisit(place.terminal, payments[first].At+blame.WitnessDelay)
	return s.Statement(place.by, payments[first].At, payments[last].At, now)
}

// reviewReport weakens a report in force that is outnumbered, and judges it again once it no longer is.
func (w *witnessRuns) reviewReport(m *member, place reportedPlace, r *report) error {
	isWeakened, now := r.reason == blame.Outnumbered, w.network.now
	if r.reason.Weakened() != blame.Outnumbered || w.isOutnumbered(place, r) == isWeakened {
		return nil
	}
	if isWeakened {
		w.revise(place, r, now)
	} else {
		r.Report, r.reason = r.Weakened(now), blame.Outnumbered
		r.from, r.to = blame.Dates(r.fraudTimes, blame.CaseLifetime(w.policy, r.code))
		r.publishedUntil, r.hasNewFraud = 0, false
	}
	return w.reportFraud(w.network, m, checkedPayment{Payment: r.newestFraud})
}

func (w *witnessRuns) isOutnumbered(place reportedPlace, r *report) bool {
	if w == nil || !w.standings[place.terminal].Outnumber(place.by, 0) { // saves counting
		return false
	}
	now, judgedAt := w.network.now, r.confirmedAt
	if r.Until > now {
		judgedAt = max(r.MadeAt, r.to)
	}
	earlier, current := w.countPayers(place, judgedAt), w.countPayers(place, now)
	return w.standings[place.terminal].Outnumber(place.by, max(earlier.Defrauded, current.Defrauded))
}

// effectEnd returns until when a report can affect checks. The testimony that it attracts outlasts it.
func (w *witnessRuns) effectEnd(r *report) int64 {
	if w == nil {
		return r.Until
	}
	return r.Until + risk.TestimonyMillis
}
