package replay

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// checkedPayment is a fraud that its institution does not know of yet.
type checkedPayment struct {
	*Payment
	unusual   bool // the amount was unusual for the customer
	stop      blame.Stop
	hasPassed bool // the payment was not stopped
}

// reportFunc reports a fraud when its institution learns of it.
type reportFunc func(n *network, m *member, l checkedPayment) error

// newBaselineReportFunc returns a reportFunc for the policies with a plain list. A report is in force for the given time, and another
// report of the same terminal extends it.
func newBaselineReportFunc(life int64) reportFunc {
	return func(n *network, m *member, l checkedPayment) error {
		return n.publish(m, l.Terminal, risk.Item{Code: 99, Expiry: n.now + life, SourceDate: n.now}, risk.ListingBody{Tier: 1})
	}
}

// fraudReporter reports like institutions that run risknet decision report every night, without other flags. It has their
// answers and outcomes. One desk serves all institutions, because each customer and each key of reported belongs to
// one of them.
type fraudReporter struct {
	amountRules []string // rules that stop a payment because of its amount
	caseLife    int64
	suspicious  map[uint32][]suspiciousPayment     // by customer
	frauds      map[reportedPlace][]checkedPayment // confirmed ones
	reported    map[reportedPlace]blame.Finding
	stopped     map[reportedPlace][]stoppedAtTerminal

	// liars is the number of institutions that find each place clean every night.
	liars int

	// applyFlags changes a finding as flags of the command do. It is nil without flags.
	applyFlags func(*blame.Finding)
}

// suspiciousPayment is a payment that suggests that somebody else has the card: a fraud, or one with an unusual amount.
type suspiciousPayment struct {
	at       int64
	terminal uint32
}

type reportedPlace struct {
	by       risk.ID
	terminal uint32
}

// listingLife is how long a report is in force without the flag --expires.
const listingLife = 30 * day

func newFraudReporter(source []byte) (*fraudReporter, error) {
	set, err := rules.Parse(source)
	if err != nil {
		return nil, err
	}
	d := &fraudReporter{caseLife: blame.CaseLifetime(risk.PolicyOf(risk.ProtocolVersion)), suspicious: map[uint32][]suspiciousPayment{},
		frauds: map[reportedPlace][]checkedPayment{}, reported: map[reportedPlace]blame.Finding{},
		stopped: map[reportedPlace][]stoppedAtTerminal{}}
	for _, r := range set.Rules {
		if blame.IsAmountRule(r.When) {
			d.amountRules = append(d.amountRules, r.ID)
		}
	}
	return d, nil
}

// recordAnswer takes the answer to a payment, and reports whether its amount was unusual. Good is set if the institution
// knows already that the payment is good.
func (d *fraudReporter) recordAnswer(n *network, m *member, p *Payment, v *risk.Verdict, good bool) (unusual bool, err error) {
	habit := &m.query.Facts().ByRole[risk.RolePayer].Moves
	unusual = blame.UnusualAmount(habit.Payments, habit.Excess) ||
		slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Advice > risk.Observe && slices.Contains(d.amountRules, r.Rule) })
	if !unusual || good {
		return unusual, nil
	}
	return unusual, d.recordSuspicion(n, m, p)
}

// recordSuspicion notes that something is wrong with a customer's card. This may clear other places where the card was misused.
func (d *fraudReporter) recordSuspicion(n *network, m *member, p *Payment) error {
	before := d.suspicious[p.Customer]
	if slices.Contains(before, suspiciousPayment{p.At, p.Terminal}) {
		return nil
	}
	d.suspicious[p.Customer] = append(before, suspiciousPayment{p.At, p.Terminal})
	for _, c := range before {
		place := reportedPlace{m.reporter, c.terminal}
		if c.terminal != p.Terminal && d.reported[place].EvidenceTier > 0 && max(p.At-c.at, c.at-p.At) < blame.Window {
			if err := d.reportTerminal(n, m, c.terminal); err != nil {
				return err
			}
		}
	}
	return nil
}

// reportFraud is a [reportFunc].
func (d *fraudReporter) reportFraud(n *network, m *member, l checkedPayment) error {
	place := reportedPlace{m.reporter, l.Terminal}
	d.frauds[place] = append(d.frauds[place], l)
	if err := d.recordSuspicion(n, m, l.Payment); err != nil {
		return err
	}
	return d.reportTerminal(n, m, l.Terminal)
}

// reportTerminal reports a terminal, if the finding has changed since the last report.
func (d *fraudReporter) reportTerminal(n *network, m *member, terminal uint32) error {
	place := reportedPlace{m.reporter, terminal}
	var frauds []blame.Fraud
	for _, l := range d.frauds[place] {
		f := blame.Fraud{At: l.At, HasUnusualAmount: l.unusual}
		for _, c := range d.suspicious[l.Customer] {
			if c.terminal != terminal {
				f.OtherFrauds = append(f.OtherFrauds, c.at)
			}
		}
		frauds = append(frauds, f)
	}
	others, err := n.isReportedByOthers(m, terminal)
	if err != nil {
		return err
	}
	f := blame.Find(frauds, others, d.caseLife)
	f.Code = cmp.Or(f.Code, 99)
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

// isReportedByOthers reports whether another institution says that cards are misused at a terminal.
func (n *network) isReportedByOthers(m *member, terminal uint32) (bool, error) {
	asked, err := n.token(risk.KindTerminal, terminal)
	if err != nil {
		return false, err
	}
	listings, _, err := n.store.Reader().Standing(n.store.Version(), risk.KindTerminal, asked.Token)
	return slices.ContainsFunc(listings, func(s risk.ListingDetail) bool {
		return s.Listing.Reporter != m.reporter && s.ActiveAt(n.now) && blame.IsPlaceCode(s.Listing.Item.Code)
	}), err
}

// identifiesPayer reports whether the institution identifies the customer of a stopped payment at once. This is so for half
// of them. Then it knows the outcome.
func identifiesPayer(p *Payment) bool {
	mixed := (uint64(p.At) ^ uint64(p.Customer)<<32) * 0x9e3779b97f4a7c15
	return mixed>>40&1 == 0
}
