package simulation

import (
	"cmp"
	"math"
	"slices"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/risk"
)

// fraudReporter reports like institutions that run risknet decision report. It has their answers and
// outcomes. One serves all institutions, because each of its keys belongs to one of them.
type fraudReporter struct {
	*plan
	amountRules []string // rules that stop a payment because of its amount
	caseLife    int64
	timetable   timetable
	suspicious  map[payerAt][]suspiciousPayment // in the order of time
	frauds      map[reportedPlace][]knownFraud  // in the order in which they became known
	reported    map[reportedPlace]blame.Finding
	stopped     map[reportedPlace][]stoppedAtTerminal
	online      map[reportedPlace]onlineReport
	customers   map[reportedPlace]*customers
	due         fraudQueue // the frauds that are not known yet, and the renewals

	// liars is the number of institutions that find each place clean every night.
	liars int

	// applyFlags changes a finding as flags of the command do. It is nil without flags.
	applyFlags func(*blame.Finding)
}

// payerAt is a payer, as one institution knows them.
type payerAt struct {
	of    risk.ID
	payer history.ID
}

// suspiciousPayment is a payment that suggests that somebody else has the card: a fraud, or one with an unusual amount.
type suspiciousPayment struct {
	at       int64
	terminal history.ID
}

type reportedPlace struct {
	by       risk.ID
	terminal history.ID
}

// knownFraud is a fraud at a place.
type knownFraud struct {
	blame.Fraud
	payer history.ID
}

// The defaults of the flags --expires, --code and --tier.
const (
	listingLife = 30 * day
	defaultCode = 99
	defaultTier = 2
)

func newFraudReporter(p *plan) *fraudReporter {
	d := &fraudReporter{
		plan: p, caseLife: blame.CaseLifetime(risk.PolicyOf(risk.ProtocolVersion)),
		suspicious: map[payerAt][]suspiciousPayment{}, frauds: map[reportedPlace][]knownFraud{},
		reported: map[reportedPlace]blame.Finding{}, stopped: map[reportedPlace][]stoppedAtTerminal{},
		online: map[reportedPlace]onlineReport{}, customers: map[reportedPlace]*customers{},
	}
	for _, r := range p.network.Rules() {
		if blame.IsAmountRule(r.When) {
			d.amountRules = append(d.amountRules, r.ID)
		}
	}
	return d
}

// isUnusual reports whether the amount of the payment that m has just checked was unusual.
func (d *fraudReporter) isUnusual(m *member, v *risk.Verdict) bool {
	habit := &m.query.Facts().ByRole[risk.RolePayer].Moves
	return blame.UnusualAmount(habit.Payments, habit.Excess) ||
		slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return payment.Stops(r.Advice) && slices.Contains(d.amountRules, r.Rule) })
}

// recordSuspicion notes that something is wrong with a customer's card. This may clear other places where the card was misused.
func (d *fraudReporter) recordSuspicion(n *network, m *member, p *history.Payment) error {
	if !d.history.HasPlaces || p.Payer == history.None {
		return nil
	}
	payer, suspicion := payerAt{m.reporter, p.Payer}, suspiciousPayment{p.At, p.Payee}
	position, isKnown := slices.BinarySearchFunc(d.suspicious[payer], suspicion, compareSuspicions)
	if isKnown {
		return nil
	}
	d.suspicious[payer] = slices.Insert(d.suspicious[payer], position, suspicion)
	var others []history.ID
	for _, c := range d.suspicionsAround(payer, p.At) {
		if c.terminal != p.Payee && d.reported[reportedPlace{m.reporter, c.terminal}].EvidenceTier > 0 && !slices.Contains(others, c.terminal) {
			others = append(others, c.terminal)
		}
	}
	for _, terminal := range others {
		if err := d.reportTerminal(n, m, terminal); err != nil {
			return err
		}
	}
	return nil
}

func compareSuspicions(a, b suspiciousPayment) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.terminal, b.terminal))
}

// suspicionsAround returns a customer's suspicious payments within [blame.Window] of a time.
func (d *fraudReporter) suspicionsAround(payer payerAt, at int64) []suspiciousPayment {
	all := d.suspicious[payer]
	from, _ := slices.BinarySearchFunc(all, suspiciousPayment{at: at - blame.Window + 1}, compareSuspicions)
	to, _ := slices.BinarySearchFunc(all, suspiciousPayment{at: at + blame.Window}, compareSuspicions)
	return all[from:to]
}

// reportFraud reports a fraud when its institution learns of it.
func (d *fraudReporter) reportFraud(n *network, m *member, l checkedPayment) error {
	d.addVictim(m, l)
	if l.IsAtPlace {
		place := reportedPlace{m.reporter, l.Payee}
		fraud := blame.Fraud{At: l.At, HasUnusualAmount: l.unusual, HasIncompleteHistory: l.Payer == history.None}
		d.frauds[place] = append(d.frauds[place], knownFraud{fraud, l.Payer})
	}
	if err := d.recordSuspicion(n, m, l.Payment); err != nil {
		return err
	}
	if l.IsAtPlace {
		return d.reportTerminal(n, m, l.Payee)
	}
	return d.reportOnlinePayee(n, m, l.Payment)
}

// reportTerminal reports a terminal, if the finding has changed since the last report.
func (d *fraudReporter) reportTerminal(n *network, m *member, terminal history.ID) error {
	if !d.timetable.isChecked(terminal, n.now, math.MaxInt64) {
		return nil
	}
	others, err := n.isReportedByOthers(m, terminal)
	if err != nil {
		return err
	}
	place := reportedPlace{m.reporter, terminal}
	f := blame.Find(d.fraudsAt(place), others, d.caseLife)
	if d.options.Code == 0 && f.EvidenceTier > 0 {
		f = f.HoldBack(d.countPayers(place, n.now))
	}
	f.Code = cmp.Or(d.options.Code, f.Code, defaultCode)
	if d.applyFlags != nil {
		d.applyFlags(&f)
	}
	if d.reported[place] == f {
		return nil
	}
	d.reported[place] = f
	return n.publish(m, terminal, risk.Item{Code: f.Code, Expiry: n.now + listingLife, SourceDate: n.now},
		risk.ListingBody{Tier: f.EvidenceTier, OccurredFrom: f.From, OccurredTo: f.To})
}

// fraudsAt returns the frauds at a place. One other misuse of its card is enough to judge a fraud.
func (d *fraudReporter) fraudsAt(place reportedPlace) []blame.Fraud {
	known := d.frauds[place]
	frauds := make([]blame.Fraud, len(known))
	isElsewhere := func(c suspiciousPayment) bool { return c.terminal != place.terminal }
	for i := range known {
		if f := &known[i]; f.OtherFrauds == nil {
			around := d.suspicionsAround(payerAt{place.by, f.payer}, f.At)
			if other := slices.IndexFunc(around, isElsewhere); other >= 0 {
				f.OtherFrauds = []int64{around[other].at}
			}
		}
		frauds[i] = known[i].Fraud
	}
	return frauds
}

// isReportedByOthers reports whether another institution says that cards are misused at a terminal.
func (n *network) isReportedByOthers(m *member, terminal history.ID) (bool, error) {
	if len(n.members) == 1 {
		return false, nil
	}
	listings, err := n.listingsOf(terminal)
	return slices.ContainsFunc(listings, func(s risk.ListingDetail) bool {
		return s.Listing.Reporter != m.reporter && s.ActiveAt(n.now) && blame.IsPlaceCode(s.Listing.Item.Code)
	}), err
}
