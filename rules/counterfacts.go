package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Reading holds the values of a declared counter, without the payment that is being checked. All are zero unless it
// is Present.
type Reading struct {
	ID      uint64
	Name    string
	Present bool // the check has the identifiers that the counter needs

	Count, Distinct int64
	Amount, Largest int64 // in minor units of this payment's currency
	// These are in seconds. If Count is zero, a rule reads the length of the window for SinceLast.
	SinceFirst, SinceLast, History int64
}

var noReading Reading

// reading returns the values of a counter.
func (f *Facts) reading(id uint64) *Reading {
	low, high := 0, len(f.Counters) // a generic search would take longer than most rules
	for low < high {
		switch middle := (low + high) / 2; {
		case f.Counters[middle].ID == id:
			return &f.Counters[middle]
		case f.Counters[middle].ID < id:
			low = middle + 1
		default:
			high = middle
		}
	}
	return &noReading
}

// timeConstants are in seconds. Only a set with counters has them, because older nodes do not.
var timeConstants = map[string]int64{"MINUTE": 60, "HOUR": 60 * 60, "DAY": 24 * 60 * 60}

// counterValues describes the numbers that a counter can give.
var counterValues = []struct {
	name    string
	doc     i18n.Text
	applies func(*Counter) bool
	get     func(*Reading, *Counter) int64
}{
	{"count", i18n.Textf("{fact}number of earlier payments in the window, in all currencies"), anyCounter, func(r *Reading, _ *Counter) int64 { return r.Count }},
	{"amount", i18n.Textf("{fact}their total amount, in minor units of this payment's currency"), anyCounter, func(r *Reading, _ *Counter) int64 { return r.Amount }},
	{"largest", i18n.Textf("{fact}their largest amount in this payment's currency"), onlyGrows, func(r *Reading, _ *Counter) int64 { return r.Largest }},
	{"distinct", i18n.Textf("{fact}number of different identifiers among them"), func(c *Counter) bool { return c.HasDistinct }, func(r *Reading, _ *Counter) int64 { return r.Distinct }},
	{"since_first", i18n.Textf("{fact}seconds since the first of them; 0 if there is none"), onlyGrows, func(r *Reading, _ *Counter) int64 { return r.SinceFirst }},
	{"since_last", i18n.Textf("{fact}seconds since the last of them; the length of the window if there is none"), onlyGrows, sinceLast},
	{"history", i18n.Textf("{fact}how many seconds the counter's history reaches back, at most the length of the window"), anyCounter, func(r *Reading, _ *Counter) int64 { return r.History }},
}

func anyCounter(*Counter) bool { return true }

// onlyGrows reports whether no payment ever leaves a counter. A maximum or a time could not be taken back.
func onlyGrows(c *Counter) bool { return c.Only != Paid && c.Only != Fraudulent }

func sinceLast(r *Reading, c *Counter) int64 {
	if r.Count == 0 {
		return c.Window.Millis / 1000
	}
	return r.SinceLast
}

// FactDocs returns the facts of the counter.
func (c *Counter) FactDocs() (docs []FactDoc) {
	for _, f := range c.facts() {
		docs = append(docs, FactDoc{f.name, f.celType().String(), f.doc.String(), f.doc.Chinese()})
	}
	return docs
}

func (c *Counter) facts() []*fact {
	newFact := func(name string, doc i18n.Text) *fact {
		return &fact{name: CounterPrefix + c.ShortName() + "." + name, doc: doc, counter: c, isKnownIfUnlisted: true, protocol: countersProtocol}
	}
	var list []*fact
	for _, value := range counterValues {
		if value.applies(c) {
			added := newFact(value.name, value.doc)
			added.num = func(f *Facts) int64 { return value.get(f.reading(c.ID), c) }
			list = append(list, added)
		}
	}
	present := newFact("present", i18n.Textf("{fact}the check has the identifiers by which the counter counts"))
	present.flag = func(f *Facts) bool { return f.reading(c.ID).Present }
	return append(list, present)
}

func (t *factCatalog) addCounters(list []*Counter) {
	if len(list) == 0 {
		return
	}
	for _, c := range list {
		for _, f := range c.facts() {
			t.add(f)
		}
	}
	t.constants = timeConstants
	for name := range timeConstants {
		t.names = append(t.names, name)
	}
	slices.Sort(t.names)
}

// valuesOfCounter returns the last parts of the known facts of a counter, if name begins with that counter.
func valuesOfCounter(name string, known []string) (values []string) {
	rest, isCounter := strings.CutPrefix(name, CounterPrefix)
	counter, _, _ := strings.Cut(rest, ".")
	for _, fact := range known {
		if value, isOwn := strings.CutPrefix(fact, CounterPrefix+counter+"."); isCounter && isOwn {
			values = append(values, value)
		}
	}
	return values
}

// subjectsRead returns the subjects of a check whose payments the counter tells about.
func (c *Counter) subjectsRead() (set subjects) {
	for _, s := range []Selector{{Role: cmp.Or(c.ReadFor, c.By.Role), Kind: c.By.Kind}, c.With} {
		if s.Role != 0 {
			set |= roleBit(s.Role)
		} else if s.Kind != 0 {
			set |= kindBit(s.Kind)
		}
	}
	return set
}

// compileCounter compiles the condition of a counter, and sets its ID.
func (c *compiler) compileCounter(counter *Counter, set *Set) {
	definition := *counter
	definition.Where = strings.Join(strings.Fields(counter.Where), "")
	identity, readsClock := definition.Definition(), counter.Window.Calendar != ""
	formerIdentity := identity
	for _, s := range []Selector{counter.By, counter.With, counter.Distinct} {
		if s.Fact != nil {
			identity, counter.OwnFacts = identity+" "+s.Fact.sort(), append(counter.OwnFacts, s.Fact.Name)
		}
	}
	if rule := c.compileWhere(counter); rule != nil {
		closures := &closureCompiler{ast: rule.ast.NativeRep(), table: c.table}
		closures.eachFact(func(f *fact) {
			counter.conditionFacts = append(counter.conditionFacts, f)
			switch d := f.declared; {
			case d != nil:
				identity += fmt.Sprintf(" %s %s %s %t", d.Name, d.sort(), d.Default(), d.IsRequired)
				formerIdentity += fmt.Sprintf(" %s %s %s %t", d.Name, d.Type(), d.Default(), d.IsRequired)
				counter.OwnFacts = append(counter.OwnFacts, d.Name)
			case !strings.HasPrefix(f.name, "payment.") || f.isAboutProducts:
				c.reader.errorAt(counter.where, "%s%s.where reads %s, but may read only the payment and your own facts; test that in the rule", CounterPrefix, counter.Name, f.name)
			}
			readsClock = readsClock || f.name == "payment.hour" || f.name == "payment.weekday"
		})
		one := &Set{Name: set.Name, UTCOffset: set.UTCOffset, OnError: set.OnError, Facts: set.Facts, Rules: []*Rule{rule.Rule}}
		counter.Condition = &Program{set: one, table: c.table, rules: []*compiledRule{rule}}
		counter.Condition.finish(c.env)
	}
	if readsClock {
		offset := fmt.Sprint(" ", set.UTCOffset.Minutes())
		identity, formerIdentity = identity+offset, formerIdentity+offset
	}
	counter.ID, counter.FormerID, counter.where = counterID(identity), counterID(formerIdentity), nil
}

// LacksField reports whether a check lacks a field that the counter's condition reads.
func (c *Counter) LacksField(f *Facts) bool {
	return slices.ContainsFunc(c.conditionFacts, func(read *fact) bool {
		if read.declared != nil {
			return f.Own == nil || f.Own.Missing>>read.declared.index&1 == 1
		}
		return read.name == "payment.amount" && f.Payment.Amount == 0 || read.text != nil && read.text(f) == ""
	})
}

// compileWhere returns nil if the counter has no valid condition.
func (c *compiler) compileWhere(counter *Counter) *compiledRule {
	if counter.Where == "" {
		return nil
	}
	const phases = 1<<risk.PhasePre | 1<<risk.PhaseIn | 1<<risk.PhasePost // a refund is checked after its payment
	return c.compile(&Rule{
		ID: CounterPrefix + counter.Name, Phases: phases, When: counter.Where, Advice: risk.Observe, Mode: On,
		Line: counter.where.Line, when: counter.where,
	})
}

// unionOfCounters returns the counters of both lists, sorted by ID. It changes neither list.
func unionOfCounters(a, b []*Counter) []*Counter {
	if len(b) == 0 {
		return a
	}
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(a, b *Counter) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(all, func(a, b *Counter) bool { return a.ID == b.ID })
}

func hasCounter(list []*Counter, id uint64) bool {
	return slices.ContainsFunc(list, func(c *Counter) bool { return c.ID == id })
}
