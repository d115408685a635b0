package rules

import (
	"slices"
	"time"

	"cel.dev/cel-go/common/ast"
	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Windows is the number of time windows in which a node counts the payments of a subject.
const Windows = 6

// WindowNames are the window suffixes of fact names, such as 1h in payer.count_1h.
var WindowNames = [Windows]string{"1m", "10m", "1h", "24h", "7d", "30d"}

var windowZH = [Windows]string{"1分钟", "10分钟", "1小时", "24小时", "7天", "30天"}

// Velocity holds the counters of a subject's earlier payments, as seen by the nodes of one institution
// (指标). It is stored in SubjectFacts.Moves. All fields are zero if no payment of the subject
// was counted.
type Velocity struct {
	Count   [Windows]int64 // number of payments, each counted once
	Amount  [Windows]int64 // total of those in this payment's currency, in minor units
	Parties [Windows]int64 // number of different counterparties; estimated above 16

	// The next four fields describe the subject's usual amounts, called its habit. They are
	// computed from earlier payments in the same currency. Stopped payments are left out,
	// unless they were confirmed as good.
	Payments int64 // number of these payments
	Mean     int64 // mean amount, in minor units
	Spread   int64 // standard deviation, in minor units
	Excess   int64 // how far this amount is above Mean, in 1/100 of Spread

	StolenCardSigns int64 // payments of the last 7 days that suggest a stolen card

	// The payments since midnight that were approved, or else neither denied nor reported as declined.
	PaidCountToday  int64
	PaidAmountToday int64 // total of those in this payment's currency, in minor units

	Setbacks Setbacks
}

// addVelocityFacts adds the velocity facts of one subject.
func (t *factCatalog) addVelocityFacts(prefix string, who i18n.Text, bit subjects, at func(*Facts) *SubjectFacts) {
	windows := uint8(0) // window of the facts that are added next
	num := func(name string, doc i18n.Text, get func(*Velocity) int64) {
		t.add(&fact{name: prefix + "." + name, doc: doc, subjectSet: bit, isKnownIfUnlisted: true, isPaymentCounter: true, windows: windows,
			num: func(f *Facts) int64 { return get(&at(f).Moves) }})
	}
	for w, window := range WindowNames {
		windows = 1 << w
		span := i18n.Pair(window, windowZH[w])
		num("count_"+window, i18n.Textf("{fact}number of payments that the institution has checked in the last %s for %s, including stopped ones. A window is never shorter than its nominal length, and at most an eighth longer", span, who),
			func(m *Velocity) int64 { return m.Count[w] })
		num("amount_"+window, i18n.Textf("{fact}total amount, in minor units of this payment's currency, checked in the last %s for %s, stopped payments included", span, who),
			func(m *Velocity) int64 { return m.Amount[w] })
		num("parties_"+window, i18n.Textf("{fact}number of distinct counterparties in the last %s for %s. It is exact below 128, and otherwise within a fifth of the true count in 95 of 100 readings", span, who),
			func(m *Velocity) int64 { return m.Parties[w] })
	}
	windows = 0
	num("habit_payments", i18n.Textf("{fact}number of earlier payments (same currency; not stopped, or confirmed as legitimate) used to compute the usual amount of %s", who), func(m *Velocity) int64 { return m.Payments })
	num("habit_mean", i18n.Textf("{fact}usual amount, in minor units: the mean of the earlier payments of %s", who), func(m *Velocity) int64 { return m.Mean })
	num("habit_spread", i18n.Textf("{fact}standard deviation, in minor units, of the earlier payments of %s", who), func(m *Velocity) int64 { return m.Spread })
	num("excess", i18n.Textf("{fact}how unusual this amount is: 300 means 3 standard deviations above the usual amount of %s", who), func(m *Velocity) int64 { return m.Excess })

	today := func(name string, doc i18n.Text, get func(*Velocity) int64) {
		num(name, doc, get)
		added := t.facts[len(t.facts)-1]
		added.isAboutToday = true
		added.protocol = paidTodayProtocol
	}
	today("paid_count_today", i18n.Textf("{fact}number of payments since midnight at the set's utc_offset for %s, excluding those denied or reported as declined, unless they were approved", who),
		func(m *Velocity) int64 { return m.PaidCountToday })
	today("paid_amount_today", i18n.Textf("{fact}total amount, in minor units of this payment's currency, since midnight at the set's utc_offset for %s, excluding payments denied or reported as declined, unless they were approved", who),
		func(m *Velocity) int64 { return m.PaidAmountToday })
	t.addSetbackFacts(prefix, who, bit, at)
}

// paidTodayProtocol is the first protocol version in which a rule set may read paid_count_today and
// paid_amount_today.
const paidTodayProtocol = 9

// stolenCardSignsProtocol is the first protocol version in which a rule set may read
// payer.signs_7d. Older nodes do not know this fact, and could not run the set.
const stolenCardSignsProtocol = 8

// addStolenCardFacts adds the fact about signs that the payer's card is stolen.
func (t *factCatalog) addStolenCardFacts(prefix string) {
	t.add(&fact{name: prefix + ".signs_7d", subjectSet: roleBit(risk.RolePayer), isKnownIfUnlisted: true, isPaymentCounter: true, isAboutStolenCard: true, protocol: stolenCardSignsProtocol,
		doc: i18n.Textf("{fact}number of suspicious payments in the last 7 days, counting at most two per day. A payment is suspicious if it was stopped for its amount and has not proved genuine, or if it is a confirmed fraud that no listing stopped"),
		num: func(f *Facts) int64 { return f.ByRole[risk.RolePayer].Moves.StolenCardSigns }})
}

// UTCOffset returns the utc_offset of the program's rule set.
func (p *Program) UTCOffset() time.Duration { return p.set.UTCOffset }

// readsFact reports whether the expression uses a fact for which test returns true.
func (c *closureCompiler) readsFact(test func(*fact) bool) (reads bool) {
	c.eachFact(func(f *fact) { reads = reads || test(f) })
	return reads
}

// eachFact calls visit for each use of a fact in the expression.
func (c *closureCompiler) eachFact(visit func(*fact)) {
	ast.PreOrderVisit(c.ast.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if f := c.fact(e); f != nil {
			visit(f)
		}
	}))
}

// NeededProtocol returns the minimum protocol version required to publish the rule set. If the
// version is not 0, it also returns the name of a fact or a field that requires it.
func (p *Program) NeededProtocol() (protocol uint32, fact string) {
	if i := slices.IndexFunc(p.set.Counters, func(c *Counter) bool { return c.Only.IsSetback() }); i >= 0 {
		return setbackCountersProtocol, "only: " + p.set.Counters[i].Only.String()
	}
	if len(p.set.Counters) > 0 {
		return countersProtocol, "counters"
	}
	for _, r := range p.rules {
		switch {
		case protocol >= limitsProtocol:
		case r.Limit != "":
			protocol, fact = limitsProtocol, "limit"
		case r.PublicReasonEN != "":
			protocol, fact = limitsProtocol, "public_reason"
		}
		if needed, name := r.amount.neededProtocol(p.table); needed > protocol {
			protocol, fact = needed, name
		}
		c := &closureCompiler{ast: r.ast.NativeRep(), table: p.table}
		ast.PreOrderVisit(c.ast.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
			if f := c.fact(e); f != nil && f.protocol > protocol {
				protocol, fact = f.protocol, f.name
			}
		}))
	}
	if feature := p.newerOwnFeature(); feature != "" && protocol < namedListsProtocol {
		return namedListsProtocol, feature
	}
	return protocol, fact
}

// field returns a pointer to the value of a velocity fact, or nil if there is no fact with this
// name.
func (m *Velocity) field(name string) *int64 {
	for w, window := range WindowNames {
		switch name {
		case "count_" + window:
			return &m.Count[w]
		case "amount_" + window:
			return &m.Amount[w]
		case "parties_" + window:
			return &m.Parties[w]
		}
	}
	switch name {
	case "habit_payments":
		return &m.Payments
	case "habit_mean":
		return &m.Mean
	case "habit_spread":
		return &m.Spread
	case "excess":
		return &m.Excess
	case "signs_7d":
		return &m.StolenCardSigns
	case "paid_count_today":
		return &m.PaidCountToday
	case "paid_amount_today":
		return &m.PaidAmountToday
	}
	return m.Setbacks.field(name)
}

// readTestVelocity reads the payment counters from the key "seen" of a test case.
func (reader *yamlReader) readTestVelocity(n *yaml.Node, f *Facts) {
	if n.Kind != yaml.MappingNode {
		reader.errorAt(n, "seen must be a mapping from a role or kind to its payment counters")
		return
	}
	reader.checkDuplicateKeys(n, "seen")
	for i := 0; i+1 < len(n.Content); i += 2 {
		subjectFacts, facts := reader.subject(f, n.Content[i]), n.Content[i+1]
		if subjectFacts == nil {
			continue
		}
		subjectFacts.Present, f.Any.Present = true, true
		if facts.Kind != yaml.MappingNode {
			reader.errorAt(facts, "seen.%s must be a mapping, such as {count_1h: 3}", n.Content[i].Value)
			continue
		}
		reader.checkDuplicateKeys(facts, "seen."+n.Content[i].Value)
		for j := 0; j+1 < len(facts.Content); j += 2 {
			counter := subjectFacts.Moves.field(facts.Content[j].Value)
			if counter == nil {
				reader.errorAt(facts.Content[j], "%q is not a known counter; use count, amount, parties, declined_count, fraud_count, refund_count or refund_amount with a window, such as count_1h, or one of paid_count_today, paid_amount_today, habit_payments, habit_mean, habit_spread, excess and signs_7d", facts.Content[j].Value)
				continue
			}
			*counter = reader.number(facts.Content[j+1], facts.Content[j].Value, 0, 1<<62)
		}
	}
}

// checkDuplicateKeys records a problem for each repeated key in a mapping.
func (reader *yamlReader) checkDuplicateKeys(n *yaml.Node, what string) {
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if first := lines[key.Value]; first > 0 {
			reader.errorAt(key, "%q appears twice in %s, first on line %d", key.Value, what, first)
		}
		lines[key.Value] = key.Line
	}
}
