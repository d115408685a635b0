package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// This file generates random rule sets and payments. TestEarlierProtocolsDecideAsReleased depends on its exact output.

// situationKeys are the payee's two identifiers, the payer's card, and a device without a role.
var situationKeys = []Key{merchantKey, accountKey, {risk.KindCard, risk.Token{4}}, deviceKey}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func pickDuty(random *rand.Rand) risk.Advice {
	return pick(random, risk.StepUp, risk.Limit, risk.DelaySettlement, risk.HoldFunds, risk.HoldFunds, risk.Deny)
}

// randomCondition returns a condition that no accusation makes false.
func randomCondition(random *rand.Rand, depth int) string {
	if depth > 0 {
		format := pick(random, "(%s && %s)", "(%s || %s)", "(%s ? %s : false)", "!(!(%s) && !(%s))")
		return fmt.Sprintf(format, randomCondition(random, depth-1), randomCondition(random, random.IntN(depth)))
	}
	if random.IntN(4) == 0 {
		return pick(random, "payment.amount > 500", "payment.amount == 200", `payment.channel == "app"`)
	}
	format := pick(random, "%s.listed", "%s.black", "%s.hint", "%s.watch", "%s.victim", "46 in %s.codes", "%s.level == 1",
		"%s.reporters >= 2", "%s.authority", "%s.reporters * payment.amount > 300", "(%s.black && !%[1]s.victim)")
	return fmt.Sprintf(format, pick(random, "any", "payee", "payer", "merchant", "device"))
}

func randomRule(random *rand.Rand, id string) string {
	advice := pickDuty(random).String()
	if advice == "limit" && random.IntN(3) > 0 {
		advice += `, limit: "400"`
	}
	return fmt.Sprintf("  - {id: %s, phase: [pre, in], advice: %s, when: '%s', reason: {en: x, zh: x}, public_reason: {en: y, zh: y}}\n",
		id, advice, randomCondition(random, random.IntN(3)))
}

const situationHeader = "name: random\non_error: {pre: step_up, in: hold_funds, post: observe}\nrules:\n"

// world has two versions of the hub's and the own rules. The second version has one more rule, called "extra".
type world struct {
	t        *testing.T
	text     string
	checkers [2]*Checker
	own      [2]*rules.Program
	source   *testSource
	braked   []string // the rules that the last check reported to a brake
}

func newWorld(t *testing.T, random *rand.Rand, protocol uint32) *world {
	w := &world{t: t, source: newTestSource()}
	hub := situationHeader + randomRule(random, "a") + randomRule(random, "b")
	own := situationHeader + randomRule(random, "c")
	var former RuleSet
	for i := range w.checkers {
		now := func() time.Time { return time.UnixMilli(reportTime + 1) }
		w.checkers[i] = newChecker(t, w.source, 0, Config{Now: now, OnFirstDayPayment: w.noteBraked})
		set := RuleSet{uint32(i + 1), []byte(hub)}
		w.checkers[i].ApplyBatch(Batch{Protocol: protocol, Rules: []RuleSet{set}, FormerSet: former, ActiveSince: reportTime})
		var err error
		if w.own[i], err = rules.CompileOwn([]byte(own)); err != nil || w.checkers[i].Load().Program == nil {
			t.Fatalf("the rules do not compile: %v\n%s%s", err, hub, own)
		}
		former, w.text = set, hub+own
		hub, own = hub+randomRule(random, "extra"), own+randomRule(random, "extra")
	}
	return w
}

func (w *world) noteBraked(p *FirstDayPayment) { w.braked = append(w.braked, p.Stops...) }

// situation is a payment, with everything that the node knows about it.
type situation struct {
	payment                           risk.Payment
	listings                          []risk.ListingDetail
	protected                         []Key
	ownList, exceptions               []tokenException
	hubRules, ownRules                int // indexes into the world's versions
	isStale, isUnreadable, isVerified bool
	isForeign, isSuspended            bool
}

func randomSituation(random *rand.Rand) situation {
	s := situation{isStale: random.IntN(20) == 0, isUnreadable: random.IntN(20) == 0, isVerified: random.IntN(5) == 0}
	s.payment = risk.Payment{
		Amount: pick[int64](random, 100, 200, 900), Currency: "CNY",
		Phase: pick(random, risk.PhasePre, risk.PhaseIn), Channel: pick(random, "app", "pos", "pos"),
	}
	for range random.IntN(6) {
		s = s.with(randomListing(random, pick(random, situationKeys...)))
	}
	if random.IntN(6) == 0 {
		s.protected = []Key{pick(random, situationKeys...)}
	}
	if random.IntN(6) == 0 {
		s.ownList = []tokenException{randomControl(random, pickDuty(random))}
	}
	if random.IntN(8) == 0 {
		s.exceptions = []tokenException{randomControl(random, pick(random, risk.Allow, pickDuty(random)))}
	}
	return s
}

func randomControl(random *rand.Rand, advice risk.Advice) tokenException {
	key := pick(random, situationKeys...)
	return tokenException{Kind: key.Kind, Token: key.Token, Advice: advice, Expires: farFuture}
}

func randomListing(random *rand.Rand, key Key) risk.ListingDetail {
	advice := pick(random, risk.Observe, risk.StepUp, pickDuty(random), pickDuty(random))
	l := newFirstHandReport(key, byte(1+random.IntN(3)), pick[uint16](random, 9, 12, 29, 46, 1004), advice)
	item := &l.Listing.Item
	item.List, item.Level = pick(random, risk.ListBlack, risk.ListHint, risk.ListWatch), risk.Level(1+random.IntN(3))
	l.Body.Tier = pick[risk.Tier](random, 0, 1, 2, 2, 3)
	l.Body.OccurredFrom = reportTime - pick[int64](random, 0, 0, 90)*24*time.Hour.Milliseconds()
	switch random.IntN(8) {
	case 0, 1:
		l.ByHub, l.Listing.Reporter, item.Origin = true, risk.ID{9}, risk.OriginNamed(risk.OriginAuthority, "a court")
	case 2:
		item.Origin = risk.OriginNamed(pick(random, risk.OriginCopy, risk.OriginAuthority), "a source")
	}
	switch random.IntN(10) {
	case 0:
		l.Body.Part = risk.CaseRoleVictim
	case 1:
		l.Listing.Dispute.AtMost = pick(random, risk.Observe, risk.StepUp, risk.Limit, risk.HoldFunds)
	case 2:
		l.Listing.Dispute.Late = 1
	case 3:
		l.Body.Phases = 1 << risk.PhasePre
	}
	return l
}

func (s situation) with(l risk.ListingDetail) situation {
	l.Listing.ID = risk.ListingID{Item: uint16(1 + len(s.listings))}
	l.Listing.Amend(&l.Body)
	s.listings = append(slices.Clone(s.listings), l)
	return s
}

// check returns the final verdict on a situation.
func (w *world) check(s situation) *risk.Verdict {
	w.setListings(&s)
	q := queryFor(situationKeys...)
	q.Subjects[2].Role, q.Subjects[3].Role = risk.RolePayer, risk.RoleOther
	q.Payment, q.IsSuspended = s.payment, s.isSuspended
	if s.isStale {
		q.Now = time.UnixMilli(reportTime).Add(time.Hour)
	}
	if s.isUnreadable {
		q.Notes = []Note{{Subject: noSubject, Fails: true}}
	}
	if s.isForeign {
		q.Foreign = &ForeignDetails{}
	}
	c := w.checkers[s.hubRules]
	w.setOwnControls(c, &s, q)
	w.braked = nil
	return q.FinalVerdict(mustCheck(w.t, c, q))
}

func (w *world) setListings(s *situation) {
	batch := w.source.write(func(byKey map[Key][]risk.ListingDetail) {
		for _, key := range situationKeys { // an ended listing keeps the key in the index
			ended := newFirstHandReport(key, 8, 3, risk.Deny)
			ended.Listing.State, ended.Listing.EndedAt = risk.Withdrawn, reportTime
			byKey[key] = []risk.ListingDetail{ended}
		}
		for _, l := range s.listings {
			key := Key{l.Listing.Item.Kind, l.Body.Token}
			byKey[key] = append(byKey[key], l)
		}
	}, situationKeys, nil)
	delete(*w.source.pages.Load(), w.source.last-1)
	batch.Protected = []*risk.ProtectionDetail{}
	for _, key := range s.protected {
		batch.Protected = append(batch.Protected, &risk.ProtectionDetail{
			Protection: risk.Protection{Kind: key.Kind, Expiry: farFuture}, Body: risk.ProtectionBody{Token: key.Token},
		})
	}
	for _, c := range w.checkers {
		c.ApplyBatch(batch)
	}
}

func (w *world) setOwnControls(c *Checker, s *situation, q *Query) {
	c.SetOwnRules(OwnRules{Program: w.own[s.ownRules], Former: w.own[0], Since: reportTime, OnFirstDayPayment: w.noteBraked})
	c.setTokenExceptions(s.exceptions)
	entry := func(kind risk.Kind, token risk.Token, advice risk.Advice) ExceptionChange {
		return ExceptionChange{Tokens: []risk.Token{token}, Exception: Exception{Kind: kind, Advice: advice, Expires: farFuture, Keep: farFuture}}
	}
	var list, verified []ExceptionChange
	for _, o := range s.ownList {
		list = append(list, entry(o.Kind, o.Token, o.Advice))
	}
	c.SetOwnLists(list)
	if s.isVerified {
		verified = append(verified, entry(risk.KindDevice, IdentityKeys("", q.Subjects)[0].Token, risk.Allow))
	}
	set, _ := c.EmptyExceptions().With(0, verified)
	c.SetIdentityChecks(set)
}

func describeDecision(v *risk.Verdict) string {
	var weights []string
	for _, w := range v.Weights { // only the fields that v0.6.0 has
		weights = append(weights, fmt.Sprintf("{%v {%v %v %v %v %v %v %v %v} %v}", w.Subject,
			w.Confidence, w.Origins, w.Authority, w.Named, w.ReviewDue, w.Precision, w.AtMost, w.Policy, w.Prepayments))
	}
	text := fmt.Sprintln(v.Advice, v.Limit, v.Settlement, v.SettlementUntil, v.WarnsPayer, v.NetworkAdvice, v.Reporters, weights)
	for _, r := range v.Reasons {
		text += fmt.Sprintln(" ", r.Rule, r.Listing, r.Subject, r.Advice, r.Limit, r.Code, r.State, r.AppliesToPayer, r.IsOwn, r.PublicText)
	}
	return text
}
