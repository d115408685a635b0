package rules

import (
	"slices"
	"strings"
)

// CounterValue is a number that a rule can read from a declared or a built-in counter.
type CounterValue struct {
	Counter *Counter
	// Name is the name in a decision, such as own/near_limit.amount or payer.count_1h.
	Name string
	// Measure is a value of a declared counter, such as amount or since_last. A built-in fact has count, amount or distinct,
	// and the facts of a habit have their own names.
	Measure string

	fact *fact
}

// In returns the value.
func (v CounterValue) In(f *Facts) int64 { return v.fact.num(f) }

func (t *factCatalog) counterValue(f *fact) (v CounterValue, ok bool) {
	if f == nil || f.counter == nil && !f.isPaymentCounter {
		return v, false
	}
	v = CounterValue{Counter: f.counter, Name: f.name, Measure: f.name[strings.LastIndex(f.name, ".")+1:], fact: f}
	if f.counter != nil {
		v.Name = f.counter.ShortName() + "." + v.Measure
		if t.isOwn {
			v.Name = OwnPrefix + v.Name
		}
		return v, true
	}
	switch v.Counter = f.builtInCounter(t.utcOffset); {
	case v.Counter.Only == Usual:
	case v.Counter.HasDistinct:
		v.Measure = "distinct"
	case strings.Contains(v.Measure, "amount"):
		v.Measure = "amount"
	default:
		v.Measure = "count"
	}
	return v, true
}

// ValuesRead returns the numbers that some rules read from counters, each once, in the order of the set.
func (p *Program) ValuesRead(ruleIDs []string) (list []CounterValue) {
	for _, r := range p.rules {
		for _, v := range r.values {
			isListed := slices.ContainsFunc(list, func(other CounterValue) bool { return other.fact == v.fact })
			if !isListed && v.fact.num != nil && slices.Contains(ruleIDs, r.ID) {
				list = append(list, v)
			}
		}
	}
	return list
}

// FindValue returns the value with a [CounterValue.Name], if it is of a declared counter, or if a rule reads it.
func (p *Program) FindValue(name string) (v CounterValue, ok bool) {
	if v, ok = p.table.counterValue(p.table.byName[name]); ok && v.Counter.IsBuiltIn {
		return v, hasCounter(p.neededFacts.Counters, v.Counter.ID)
	}
	v, ok = p.table.counterValue(p.table.byName[CounterPrefix+strings.TrimPrefix(name, OwnPrefix)])
	return v, ok && v.Name == name && v.fact.num != nil
}
