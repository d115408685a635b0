package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	paymentoutcome "github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/internal/payment/stored"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/token"
)

// skippedVictim is the skip reason for the payer in a card-present fraud.
const skippedVictim = "the payer is the victim, because the card was misused; to report the payer anyway, add --role"

// handleCardPresent skips the payer of a card-present payment, and reports the place with a risk
// code that depends on who is to blame. It returns handled == false for any other subject, which
// the caller treats as a possible fraudster. fraud.Left is set to the reason if the subject is left
// out of the report.
func (f *FraudFinder) handleCardPresent(
	ctx context.Context,
	field subjectField,
	subject token.Subject,
	value string,
	p *stored.Payment,
	fraud *Fraud,
) (handled bool, err error) {
	if !isCardPresent(p) {
		return false, nil
	}
	if field.role == risk.RolePayer.String() && !f.UserFields["role"] {
		fraud.leaveOut(i18n.Textf(skippedVictim))
		return true, nil
	}
	if !isPlace(field, p) {
		return false, nil
	}
	if reason := f.localSkipReason(field, subject, p); reason != "" {
		fraud.leaveOut(i18n.Textf(reason))
		return true, nil
	}
	listings, err := f.Client.listingsOf(ctx, f.keys, subject)
	if err != nil {
		return true, err
	}
	// A listing that has ended needs no correction, so no search is made for it.
	if earlier := f.findEarlierReport(listings, fraud.Confirmed, nil); earlier != nil && !slices.ContainsFunc(listings, f.isOursAndInForce) {
		fraud.leaveOut(alreadyReported(earlier))
		return true, nil
	}
	if f.blamer == nil {
		if f.blamer, err = f.newBlamer(ctx); err != nil {
			return true, err
		}
	}
	finding, err := f.blamer.findBlame(ctx, f.fraudsAt(field, subject), listings)
	if err != nil || finding == nil {
		return false, err
	}
	count, err := f.countPayers(ctx, subject, fraud.Field, value)
	if err != nil {
		return true, err
	}
	if f.holdsBack() {
		if count == nil {
			fraud.leaveOut(i18n.Textf(skippedUncounted))
			return true, nil
		}
		*finding = finding.HoldBack(*count)
	}
	if earlier := f.findEarlierReport(listings, fraud.Confirmed, finding); earlier != nil {
		fraud.leaveOut(alreadyReported(earlier))
	} else {
		f.reported[f.keys.ring.ListSubject(subject).Token] = true
		fraud.setBlame(f.explain(finding, count))
		f.addPlace(field.kind, value, fraud.Confirmed, finding)
	}
	return true, nil
}

func (f *FraudFinder) isOursAndInForce(l *apiv1.Listing) bool {
	return l.Reporter == f.Reporter.String() && InForce(l, wallclock.Now())
}

// fraudsAt returns the confirmed frauds at a payee.
func (f *FraudFinder) fraudsAt(field subjectField, payee token.Subject) (found []*stored.Payment) {
	identifiers := stored.PartiesOf([]*apiv1.Subject{f.hashField(field, payee)})
	for _, frauds := range f.frauds {
		for _, p := range frauds {
			if involvesAny(p, identifiers) {
				found = append(found, p)
			}
		}
	}
	return found
}

// countPayers searches once for all frauds at a payee. It returns nil if a node cannot be reached.
func (f *FraudFinder) countPayers(ctx context.Context, payee token.Subject, field, value string) (*blame.Payers, error) {
	key := f.keys.ring.ListSubject(payee).Token
	if _, isKnown := f.payers[key]; !isKnown {
		switch count, err := payers.Count(ctx, f.Client, field, value, f.fraudsAt(subjectFields[field], payee)...); {
		case errors.Is(err, payers.ErrUnreachable):
			f.payers[key] = nil
		case err != nil:
			return nil, err
		default:
			f.payers[key] = &count
		}
	}
	return f.payers[key], nil
}

// skippedUncounted is the skip reason for a payee whose payers cannot be counted.
const skippedUncounted = "the payers cannot be counted while one of your nodes cannot be reached; run the command again later, or give --code"

// findEarlierReport returns the listing with which we reported the subject after the fraud was
// confirmed, or nil. finding is non-nil only for a place. A place is not skipped if its
// evidence tier has changed.
func (f *FraudFinder) findEarlierReport(listings []*apiv1.Listing, confirmedAt int64, finding *blame.Finding) *apiv1.Listing {
	for _, l := range listings {
		needsNoReport := l.Epoch == uint32(f.keys.ring.Newest()) || !InForce(l, wallclock.Now())
		needsCorrection := finding != nil &&
			InForce(l, wallclock.Now()) &&
			!f.UserFields["tier"] &&
			l.Code == uint32(finding.Code) &&
			l.Tier != uint32(finding.EvidenceTier)
		if l.Reporter == f.Reporter.String() && l.ChangedAtMs >= confirmedAt && needsNoReport && !needsCorrection {
			return l
		}
	}
	return nil
}

// explain describes a finding, with the risk code and evidence tier that it implies.
func (f *FraudFinder) explain(finding *blame.Finding, count *blame.Payers) i18n.Text {
	text := i18n.Pair(finding.Reason.String(), finding.Reason.Chinese())
	if finding.Code != 0 && !f.UserFields["code"] {
		text = i18n.Textf("{fraud cause}%s; code %d", text, finding.Code)
	}
	if !f.UserFields["tier"] {
		text = i18n.Textf("{fraud cause}%s; proof %d", text, finding.EvidenceTier)
	}
	if count == nil {
		return text
	}
	return i18n.Textf("{fraud cause}%s; %s", text, count.Text())
}

// addPlace appends an import record for a place to f.rows.
func (f *FraudFinder) addPlace(kind risk.Kind, value string, confirmedAt int64, finding *blame.Finding) {
	record := map[string]string{
		"tier":          strconv.Itoa(int(finding.EvidenceTier)),
		"occurred_from": recordTime(finding.From),
		"occurred_to":   recordTime(finding.To),
		"found":         recordTime(max(finding.To, confirmedAt)),
	}
	if finding.Code != 0 {
		record["code"] = strconv.Itoa(int(finding.Code))
	}
	f.addRecord(kind, value, record)
}

// blamer decides whether a card-present fraud is the fault of the card or of the place (a terminal
// or shop). A stolen card is used at many places, whereas a dishonest place misuses many cards. The
// evidence comes from the decisions and outcomes recorded by our nodes.
type blamer struct {
	client       *Client
	frauds       map[string][]*stored.Payment // by transaction id
	reporter     string
	caseLifetime int64 // see [blame.CaseLifetime]

	amountRules map[uint32][]string // IDs of amount rules, by rule set version
	histories   map[string]*payerHistory
}

// payerHistory holds a payer's payments within [blame.Window] of a fraud.
type payerHistory struct {
	unusual      []*stored.Payment // payments with unusual amounts that were not confirmed as good
	isIncomplete bool
}

func (f *FraudFinder) newBlamer(ctx context.Context) (*blamer, error) {
	policy, err := f.Client.Policy(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the policy: %w", err)
	}
	return &blamer{
		client:       f.Client,
		frauds:       f.frauds,
		reporter:     f.Reporter.String(),
		caseLifetime: blame.CaseLifetime(policy),
		amountRules:  map[uint32][]string{},
		histories:    map[string]*payerHistory{},
	}, nil
}

// isCardPresent reports whether a payment was made at a terminal or in a shop.
func isCardPresent(p *stored.Payment) bool {
	return slices.ContainsFunc(stored.Decisions(p.Checks, p.Others), func(d *apiv1.Decision) bool {
		return d.Payment.GetChannel() == "pos" || slices.ContainsFunc(d.Subjects, func(s *apiv1.Subject) bool {
			return s.Kind == risk.KindTerminal.String() || s.Kind == risk.KindStore.String()
		})
	})
}

// isPlace reports whether field identifies the terminal or shop of a payment. An online merchant is
// not a place, because it may be the fraudster itself.
func isPlace(field subjectField, p *stored.Payment) bool {
	switch field.kind {
	case risk.KindTerminal, risk.KindStore:
		return field.role != risk.RolePayer.String()
	case risk.KindMerchant:
		return field.role != risk.RolePayer.String() && isCardPresent(p)
	}
	return false
}

// findBlame decides how to report a place, given its frauds and existing listings. It returns nil
// if no fraud happened there.
func (b *blamer) findBlame(ctx context.Context, payments []*stored.Payment, listings []*apiv1.Listing) (*blame.Finding, error) {
	var frauds []blame.Fraud
	for _, p := range payments {
		fraud, err := b.describeFraud(ctx, p)
		if err != nil {
			return nil, err
		}
		frauds = append(frauds, *fraud)
	}
	if len(frauds) == 0 {
		return nil, nil
	}
	othersBlamePlace := slices.ContainsFunc(listings, func(l *apiv1.Listing) bool {
		return l.Reporter != b.reporter && blame.IsPlaceCode(uint16(l.Code)) && InForce(l, wallclock.Now())
	})
	finding := blame.Find(frauds, othersBlamePlace, b.caseLifetime)
	return &finding, nil
}

// describeFraud collects the recorded facts about a fraud and its payer.
func (b *blamer) describeFraud(ctx context.Context, p *stored.Payment) (*blame.Fraud, error) {
	fraud := &blame.Fraud{At: p.First().PaidAtMs()}
	var err error
	if fraud.HasUnusualAmount, err = b.isUnusual(ctx, p); err != nil || fraud.HasUnusualAmount {
		return fraud, err
	}
	payer := stored.Subject(p, p.Payer())
	if payer == nil {
		fraud.HasIncompleteHistory = true // the payer's history is unknown
		return fraud, nil
	}
	history, err := b.loadHistory(ctx, payer, fraud.At)
	if err != nil {
		return nil, err
	}
	fraud.HasIncompleteHistory = history.isIncomplete
	identifiers := stored.PartiesOf([]*apiv1.Subject{payer})
	addIfElsewhere := func(other *stored.Payment) {
		if isPaidBy(other, identifiers) && !samePayee(p, other) {
			fraud.OtherFrauds = append(fraud.OtherFrauds, other.First().PaidAtMs())
		}
	}
	for _, other := range history.unusual {
		addIfElsewhere(other)
	}
	for _, frauds := range b.frauds {
		for _, other := range frauds {
			addIfElsewhere(other)
		}
	}
	return fraud, nil
}

// loadHistory finds payments near paidAtMs whose amount was unusual for the payer. Such a
// payment may have been allowed, because the starter rule about it runs in shadow.
func (b *blamer) loadHistory(ctx context.Context, payer *apiv1.Subject, paidAtMs int64) (*payerHistory, error) {
	key := fmt.Sprintf("%x/%d", payer.Tokens[0].Token, paidAtMs)
	if history := b.histories[key]; history != nil {
		return history, nil
	}
	history := &payerHistory{}
	from := paidAtMs - blame.Window
	request := &apiv1.ListDecisionsRequest{
		Subject: payer,
		FromMs:  from,
		ToMs:    paidAtMs + blame.Window,
	}
	var checks []*apiv1.Decision
	_, err := b.client.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		// Decisions from before KeptFromMs may have been deleted.
		history.isIncomplete = history.isIncomplete || max(page.KeptFromMs, page.SearchedFromMs) > from || len(page.Unreachable) > 0
		checks = append(checks, page.Decisions...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, p := range stored.GroupAll(checks) {
		isUnusual, err := b.isUnusual(ctx, p)
		if err != nil {
			return nil, err
		}
		if isUnusual && p.Finding().Result != paymentoutcome.ConfirmedGood {
			history.unusual = append(history.unusual, p)
		}
	}
	b.histories[key] = history
	return history, nil
}

// isUnusual reports whether any check found the amount of a payment unusual for its payer.
func (b *blamer) isUnusual(ctx context.Context, p *stored.Payment) (bool, error) {
	for _, d := range stored.Decisions(p.Checks, p.Others) {
		if isUnusual, err := b.isUnusualCheck(ctx, d); err != nil || isUnusual {
			return isUnusual, err
		}
	}
	return false, nil
}

func (b *blamer) isUnusualCheck(ctx context.Context, d *apiv1.Decision) (bool, error) {
	for _, facts := range d.Facts {
		if facts.About == risk.RolePayer.String() && blame.UnusualAmount(facts.HabitPayments, facts.Excess) {
			return true, nil
		}
	}
	for _, r := range d.Answer.GetReasons() {
		if advice, err := risk.ParseAdvice(r.Advice); err != nil || !payment.Stops(advice) || r.Rule == "" {
			continue
		}
		amountRules, err := b.amountRulesOf(ctx, d.Answer.RulesVersion)
		if err != nil || slices.Contains(amountRules, r.Rule) {
			return err == nil, err
		}
	}
	return false, nil
}

// amountRulesOf returns the IDs of the rules that test the amount in the given rule set version.
func (b *blamer) amountRulesOf(ctx context.Context, version uint32) ([]string, error) {
	if ids, ok := b.amountRules[version]; ok || version == 0 {
		return ids, nil
	}
	source, err := b.client.RuleSource(ctx, version)
	if err != nil {
		return nil, problem.Errorf("read rule set %d: %w", version, err)
	}
	b.amountRules[version] = nil
	set, err := rules.Parse(source)
	if err != nil {
		return nil, nil // a newer rule syntax; rely on d.Facts instead
	}
	for _, r := range set.Rules {
		if blame.IsAmountRule(r.When) {
			b.amountRules[version] = append(b.amountRules[version], r.ID)
		}
	}
	return b.amountRules[version], nil
}

// isPaidBy reports whether payer, which is one identifier under several keys, identifies the payer of p.
func isPaidBy(p *stored.Payment, payer payment.Parties) bool {
	kind := payer[0].Kind
	return involvesAny(p, payer) && (payment.IdentifiesPayer(kind) || p.Payer().Kind == kind)
}

// samePayee also holds for two terminals of one merchant.
func samePayee(a, b *stored.Payment) bool {
	return slices.ContainsFunc(a.Parties, func(id payment.Identifier) bool {
		return id.Role == risk.RolePayee && slices.Contains(b.Parties, id)
	})
}

func involvesAny(p *stored.Payment, identifiers payment.Parties) bool {
	return slices.ContainsFunc(identifiers, func(id payment.Identifier) bool { return slices.Contains(p.Parties, id) })
}
