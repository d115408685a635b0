package frauds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// fraudTestimony collects the statements of one run.
type fraudTestimony struct {
	payees     []*contestedPayee // in the order of FraudFinder.watched
	statements []risk.WitnessStatement
	err        error // must not hold up the reports
}

// contestedPayee is a token with another institution's report that witnesses can affect.
type contestedPayee struct {
	subject     *apiv1.Subject
	target      risk.ListingID // the newest such report
	others      blame.Sides    // without our own accusation
	isAccused   bool           // by us, after this run
	isWitnessed bool           // in this run
}

// WitnessStatements returns a statement for each reported payee at which [FraudFinder.Choose] found undisputed
// payers, and which we do not accuse. Send them in [risk.Testimony] commands, after the reports. There are none
// if the user chose the risk type or the tier. An error does not affect the reports.
func (f *FraudFinder) WitnessStatements() ([]risk.WitnessStatement, error) {
	if err := f.testimony.err; err != nil {
		return nil, fmt.Errorf("look for payers at reported payees: %w", err)
	}
	return f.testimony.statements, nil
}

// watchContestedPayees selects the payees that may need our testimony.
func (f *FraudFinder) watchContestedPayees(ctx context.Context) {
	f.testimony, f.watched = fraudTestimony{}, nil
	if !f.isAutomatic() {
		return
	}
	payees, err := f.findContestedPayees(ctx)
	f.testimony.err = err
	for _, p := range payees {
		mayTestify := !p.isAccused || len(f.withdrawn) > 0 // this run may lower our report to a suspicion
		if mayTestify && p.others.NeedsTestimony(f.Reporter, f.evidence.search.Now()) {
			f.testimony.payees = append(f.testimony.payees, p)
			f.watched = append(f.watched, p.subject)
		}
	}
}

// findContestedPayees returns none unless we are live, because each refused command would stay in the ledger.
func (f *FraudFinder) findContestedPayees(ctx context.Context) (all []*contestedPayee, err error) {
	institutions, err := f.Client.Institutions(ctx)
	isLive := func(i *apiv1.Institution) bool {
		return i.Reporter == f.Reporter.String() && i.Stage == risk.StageLive.String()
	}
	if err != nil || !slices.ContainsFunc(institutions, isLive) {
		return nil, err
	}
	isSearched := map[risk.Kind]bool{}
	for _, name := range f.Subjects {
		field, isKnown := listfile.SubjectFields[name]
		if !isKnown || !hasPayers(field) || isSearched[field.Kind] {
			continue
		}
		isSearched[field.Kind] = true
		payees, err := f.findContestedOfKind(ctx, field.Kind)
		if err != nil {
			return nil, err
		}
		all = append(all, payees...)
	}
	return all, nil
}

func (f *FraudFinder) findContestedOfKind(ctx context.Context, kind risk.Kind) (payees []*contestedPayee, err error) {
	byToken := map[string]*contestedPayee{}
	var sides *apiv1.Sides // a token's listings are adjacent, and only the first carries them
	filter := &apiv1.FindListingsRequest{Kind: kind.String(), Contestable: true}
	_, err = f.Client.Find(ctx, filter, func(page *apiv1.FindListingsResponse) error {
		for _, l := range page.Listings {
			if sides = cmp.Or(l.Sides, sides); !f.canContest(l) {
				continue
			}
			id, err := risk.ParseItemID(l.Id)
			if err != nil {
				return err
			}
			p := byToken[string(l.Token)]
			if p == nil {
				p = f.newContestedPayee(l, sides)
				byToken[string(l.Token)], payees = p, append(payees, p)
			}
			if id.Leaf > p.target.Leaf {
				p.target = id
			}
		}
		return nil
	})
	return payees, err
}

// canContest reports whether a contestable listing is another institution's weak or automatic report.
func (f *FraudFinder) canContest(l *apiv1.Listing) bool {
	reporter, err := risk.ParseID(l.Reporter)
	if err != nil || reporter == f.Reporter || !slices.Contains(f.keys.Ring().Epochs(), risk.Epoch(l.Epoch)) {
		return false
	}
	isOrigin := func(mark risk.ID) bool { return mark.String() == l.OriginRef }
	return l.Tier == uint32(blame.SomeVictims.Tier()) || slices.ContainsFunc(client.SourceMarks(f.keys, reporter, client.SourceOf(automaticFraudSource)), isOrigin)
}

func (f *FraudFinder) newContestedPayee(l *apiv1.Listing, sides *apiv1.Sides) *contestedPayee {
	asked := &apiv1.AskedToken{Epoch: l.Epoch, Scope: l.Scope, Token: l.Token}
	p := &contestedPayee{subject: &apiv1.Subject{Kind: l.Kind, Tokens: []*apiv1.AskedToken{asked}}, others: sidesOf(sides)}
	p.isAccused = slices.Contains(p.others.Accusers, f.Reporter)
	p.others.Accusers = slices.DeleteFunc(p.others.Accusers, func(id risk.ID) bool { return id == f.Reporter })
	return p
}

// noteTier records the tier that the evidence justifies for a case, even if its report is then held back.
func (j *fraudJudge) noteTier(c *fraudCase, tier risk.Tier) {
	hasOtherAccusation := slices.ContainsFunc(c.listings, func(l *apiv1.Listing) bool { return l != c.current && l.Tier > 0 && !j.hasEnded(l) })
	for _, lookup := range j.keys.Ring().ExactTokens(c.identifier) {
		for _, p := range j.testimony.payees {
			if slices.Equal(p.subject.Tokens[0].Token, lookup.Token[:]) {
				p.isAccused = tier > 0 || hasOtherAccusation
			}
		}
	}
}

// noteEarlierReports keeps us from testifying for a payee while the recent frauds behind one of our reports stand,
// whatever has become of that report; see [blame.AbstentionEnd].
func (j *fraudJudge) noteEarlierReports(c *fraudCase) {
	if len(c.fraudTimes) == 0 {
		return
	}
	newest := slices.Max(c.fraudTimes)
	for _, l := range c.listings {
		wasAccusation := l.Tier > 0 || l.State == risk.Undone.String() // an undone listing shows no tier
		if wasAccusation && j.now < blame.AbstentionEnd(min(newest, cmp.Or(l.OccurredToMs, l.ChangedAtMs))) {
			j.noteTier(c, blame.SomeVictims.Tier())
		}
	}
}

// collectStatements follows the judgment of a file's frauds.
func (f *FraudFinder) collectStatements(ctx context.Context) {
	t := &f.testimony
	if len(t.payees) == 0 {
		return
	}
	spans, err := f.readPayerSpans(ctx)
	if errors.Is(err, payers.ErrUnreachable) || !f.evidence.hasAllNodes() {
		return // that node may know of victims
	}
	if err != nil {
		t.err = err
		return
	}
	now := f.evidence.search.Now()
	for i, p := range t.payees {
		at, isNews := p.others.Statement(f.Reporter, spans[i].FirstMs, spans[i].LastMs, now)
		if isNews && !p.isAccused && !p.isWitnessed && !f.hasUnjudgedFraud(p.subject, now) {
			p.isWitnessed = true
			t.statements = append(t.statements, risk.WitnessStatement{Target: p.target, LastPayerAt: at})
		}
	}
}

// hasUnjudgedFraud reports whether a recent fraud at a payee is missing from the file. It might lead to an accusation.
func (f *FraudFinder) hasUnjudgedFraud(subject *apiv1.Subject, now int64) bool {
	return slices.ContainsFunc(f.evidence.fraudsOf(subject), func(p *stored.Payment) bool {
		sale := payers.SaleOf(p)
		return sale.IsFraud && sale.AtMs > now-risk.TestimonyMillis && !f.foundInFile[p.First().TransactionID]
	})
}
