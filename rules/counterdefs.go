package rules

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

const (
	// MaxCounters is the largest number of counters that a set can declare.
	MaxCounters = 64
	// CounterPrefix begins the name of each fact of a declared counter.
	CounterPrefix = "counters."

	// countersProtocol is the first protocol in which the hub's set may declare counters.
	countersProtocol = 13
	// setbackCountersProtocol is the first in which those may count declines, chargebacks, frauds and refunds.
	setbackCountersProtocol = 14

	maxWindow         = 366 * dayMillis
	maxDistinctWindow = 30 * dayMillis
	counterExample    = "{by: payer, window: 24h}"
)

// Counter is a counter that a rule set declares, or that a built-in fact reads. It never changes once its set is compiled.
type Counter struct {
	Name string // as in the set; in an own set with [OwnPrefix] before it
	// ID is a 48-bit hash of the definition, without the name. It is part of saved counters and stored decisions.
	ID uint64
	// FormerID is the ID that v0.10.0 has given it, which depended on the words and ranges of its own facts.
	FormerID uint64
	CounterShape

	By, With Selector // With is the second of a pair; zero for none
	Distinct Selector
	ReadFor  risk.Role // replaces the role of By when rules read the counter; zero for none
	Where    string

	// Condition has one rule, which fires for the payments that count. It is nil if all do.
	Condition *Program
	OwnFacts  []string // the names of the own facts that it reads

	IsBuiltIn   bool
	WindowIndex int // of a built-in counter with a sliding window, in [WindowNames]

	where          *yaml.Node
	conditionFacts []*fact // those that Where reads
}

// CounterShape is the part of a counter that decides how it is stored.
type CounterShape struct {
	Only        Only
	Window      Window
	HasDistinct bool
}

// Selector chooses subjects of a check by role, by kind, or by both. A zero field matches any. Or it names an own
// fact, whose value is the subject.
type Selector struct {
	Role risk.Role
	Kind risk.Kind
	Fact *Declaration
}

func (s Selector) String() string {
	switch {
	case s == Selector{}:
		return ""
	case s.Fact != nil:
		return risk.FactPrefix + s.Fact.Name
	case s.Kind == 0:
		return s.Role.String()
	case s.Role == 0:
		return s.Kind.String()
	}
	return s.Role.String() + "." + s.Kind.String()
}

// Only says which payments a counter counts. Its numbers are part of saved counters.
type Only uint8

// The kinds of payment.
const (
	Attempts Only = iota // all
	Passed               // those with advice up to observe, or an approval
	Stopped              // those with stricter advice
	Paid                 // those that were approved, or else neither refused nor declined, and not reversed

	Usual      // those whose amounts make up a habit; only in a built-in counter
	Suspicious // those that suggest a stolen card; likewise

	Declined
	Fraudulent
	Refunded // not the payments, but their refunds
	ChargedBack
)

// IsAboutHabit reports whether a counter keeps no single payments, so that it can be no limit.
func (o Only) IsAboutHabit() bool { return o == Usual || o == Suspicious }

// IsSetback reports whether a counter counts what goes wrong with payments after their checks.
func (o Only) IsSetback() bool { return o >= Declined }

var onlyNames = []string{
	Attempts: "attempts", Passed: "passed", Stopped: "stopped", Paid: "paid",
	Declined: "declined", Fraudulent: "fraud", Refunded: "refunded", ChargedBack: "charged_back",
}

// String is only for a declared counter.
func (o Only) String() string { return onlyNames[o] }

// Window is the time that a counter covers.
type Window struct {
	Millis int64 // its length; for a calendar window, the longest possible
	// Calendar is day, month or year, which begin at OffsetMillis from UTC. It is empty for a sliding window.
	Calendar     string
	OffsetMillis int64
}

var calendarMillis = map[string]int64{"day": dayMillis, "month": 31 * dayMillis, "year": maxWindow}

// Start returns the first millisecond of the window that ends at a time. A sliding window includes both ends.
func (w *Window) Start(at int64) int64 {
	if w.Calendar == "" {
		return at - w.Millis
	}
	local := at + w.OffsetMillis
	days := int64(1)
	switch w.Calendar {
	case "month":
		days = int64(time.UnixMilli(local).UTC().Day())
	case "year":
		days = int64(time.UnixMilli(local).UTC().YearDay())
	}
	return at - local%dayMillis - (days-1)*dayMillis
}

// String returns the window as a set declares it.
func (w *Window) String() string {
	switch {
	case w.Calendar != "":
		return w.Calendar
	case w.Millis%dayMillis == 0 && w.Millis > dayMillis:
		return strconv.FormatInt(w.Millis/dayMillis, 10) + "d"
	case w.Millis%hourMillis == 0:
		return strconv.FormatInt(w.Millis/hourMillis, 10) + "h"
	}
	return strconv.FormatInt(w.Millis/time.Minute.Milliseconds(), 10) + "m"
}

// Definition returns the counter as a set declares it, on one line.
func (c *Counter) Definition() string {
	parts := []string{"by: " + c.By.String()}
	if c.With != (Selector{}) {
		parts[0] = "by: [" + c.By.String() + ", " + c.With.String() + "]"
	}
	add := func(isSet bool, part string) {
		if isSet {
			parts = append(parts, part)
		}
	}
	add(c.ReadFor != 0, "read_for: "+Selector{Role: c.ReadFor}.String())
	add(c.HasDistinct, "distinct: "+c.Distinct.String())
	add(c.Only != Attempts, "only: "+c.Only.String())
	add(c.Where != "", "where: "+strconv.Quote(c.Where))
	return "{" + strings.Join(append(parts, "window: "+c.Window.String()), ", ") + "}"
}

// counters reads the counters of a set whose facts and offset are known.
func (reader *yamlReader) counters(n *yaml.Node, set *Set) (list []*Counter) {
	switch count := len(n.Content) / 2; {
	case n.Kind != yaml.MappingNode:
		reader.errorAt(n, "counters must be a mapping from names to definitions, such as recent: %s", counterExample)
		return nil
	case count > MaxCounters:
		reader.errorAt(n, "the set declares %d counters; at most %d are allowed", count, MaxCounters)
		return nil
	}
	for pair := range slices.Chunk(n.Content, 2) {
		name := pair[0].Value
		switch {
		case !risk.IsFactName(name) || slices.Contains(celKeywords, name):
			reader.errorAt(pair[0], "counters: %.64q is not a valid name; use lower-case letters, digits and underscores, such as near_limit", name)
		case findCounter(list, name) != nil:
			reader.errorAt(pair[0], "field %q appears twice in %s", name, "counters")
		default:
			list = append(list, reader.counter(name, pair[1], set))
		}
	}
	return list
}

// findCounter returns nil if no counter has this name, which lacks [OwnPrefix].
func findCounter(list []*Counter, name string) *Counter {
	for _, c := range list {
		if c.ShortName() == name {
			return c
		}
	}
	return nil
}

// CountersOf returns the counters that the text of a rule names. It needs no compiled set.
func (s *Set) CountersOf(r *Rule) []*Counter {
	return slices.DeleteFunc(slices.Clone(s.Counters), func(c *Counter) bool {
		return !strings.Contains(r.When+" "+r.Limit, CounterPrefix+c.ShortName()+".")
	})
}

// ShortName returns the name as the set has it.
func (c *Counter) ShortName() string { return strings.TrimPrefix(c.Name, OwnPrefix) }

// counter reads as much as it can, so that the rules that read the counter cause no further problems.
func (reader *yamlReader) counter(name string, n *yaml.Node, set *Set) *Counter {
	c, label := &Counter{Name: name}, CounterPrefix+name
	if n.Kind != yaml.MappingNode {
		reader.errorAt(n, "%s must be a mapping, such as %s", label, counterExample)
		return c
	}
	fields := reader.fields(n, label, "by", "read_for", "distinct", "only", "where", "window")
	if v := reader.requiredField(fields, n, "by", "use a role such as payer, a kind such as card, or a pair such as [payer, payee]"); v != nil {
		c.By, c.With = reader.counterSubjects(v, label, set)
	}
	if v := reader.requiredField(fields, n, "window", "use a length such as 10m, 8h or 90d, or one of day, month and year"); v != nil {
		c.Window = reader.window(v, label, set.UTCOffset)
	}
	if v := fields["only"]; v != nil {
		only := slices.Index(onlyNames, v.Value)
		if only < 0 || v.Value == "" {
			only = 0
			reader.errorAt(v, "%s.only: %.64q is not known; use one of %s", label, v.Value, strings.Join(strings.Fields(strings.Join(onlyNames, " ")), ", "))
		}
		c.Only = Only(only)
	}
	if v := fields["distinct"]; v != nil {
		c.Distinct, c.HasDistinct = reader.countedSubject(v, label+".distinct", set), true
		switch {
		case c.Only == Paid:
			reader.errorAt(v, "%s: a paid counter gives only a count and an amount; use only: passed with distinct", label)
		case c.Only == Fraudulent:
			reader.errorAt(v, "%s: a fraud counter gives only a count and an amount; use only: charged_back with distinct", label)
		case c.Window.Millis > maxDistinctWindow:
			reader.errorAt(v, "%s: distinct reaches at most 30 days; use a shorter window", label)
		case c.Distinct != Selector{} && (c.Distinct == c.By || c.Distinct == c.With):
			reader.errorAt(v, "%s: distinct repeats a part of by; count another role or kind", label)
		}
	}
	if v := fields["read_for"]; v != nil {
		c.ReadFor, _ = risk.ParseRole(v.Value)
		if c.By.Role == 0 || c.With != (Selector{}) || c.ReadFor != otherParty(c.By.Role) {
			reader.errorAt(v, "%s: read_for must name the other party, as in {by: payee, read_for: payer}, and cannot follow a pair", label)
		}
	}
	if c.where = fields["where"]; c.where != nil {
		c.Where = reader.condition(c.where)
	}
	return c
}

func otherParty(role risk.Role) risk.Role {
	if role == risk.RolePayer {
		return risk.RolePayee
	}
	return risk.RolePayer
}

func (reader *yamlReader) counterSubjects(n *yaml.Node, label string, set *Set) (first, second Selector) {
	label += ".by"
	switch {
	case n.Kind != yaml.SequenceNode:
		return reader.countedSubject(n, label, set), second
	case len(n.Content) == 1:
		return reader.countedSubject(n.Content[0], label, set), second
	case len(n.Content) != 2 || n.Content[0].Value == n.Content[1].Value:
		reader.errorAt(n, "%s must be one role or kind, or two different ones", label)
		return first, second
	}
	return reader.countedSubject(n.Content[0], label, set), reader.countedSubject(n.Content[1], label, set)
}

// countedSubject reads a selector, or an own fact such as facts.bin.
func (reader *yamlReader) countedSubject(n *yaml.Node, label string, set *Set) Selector {
	name, isFact := strings.CutPrefix(n.Value, risk.FactPrefix)
	if !isFact {
		return reader.selector(n, label)
	}
	i := slices.IndexFunc(set.Facts, func(d *Declaration) bool { return d.Name == name })
	if i < 0 {
		reader.errorAt(n, "%s: %.64q is not declared; add it under facts, which only an own rule set can have", label, n.Value)
		return Selector{}
	}
	return Selector{Fact: set.Facts[i]}
}

// selector reads payer, card or payer.card.
func (reader *yamlReader) selector(n *yaml.Node, label string) Selector {
	var names []string
	for _, role := range []risk.Role{0, risk.RolePayer, risk.RolePayee} {
		for kind := range risk.Kinds {
			s := Selector{Role: role, Kind: kind}
			if s.String() == n.Value && n.Value != "" {
				return s
			}
			names = append(names, s.String())
		}
	}
	reader.errorAt(n, "%s: %.64q is not payer, payee, a kind such as card, or both as in payer.card%s", label, n.Value, problem.SuggestText(n.Value, names[1:]))
	return Selector{}
}

var (
	lengthPattern = regexp.MustCompile(`^([0-9]{1,6})([mhd])$`)
	unitMillis    = map[string]int64{"m": time.Minute.Milliseconds(), "h": hourMillis, "d": dayMillis}
)

// parseLength reads a length such as 90d. It returns 0 for any other text.
func parseLength(text string) (millis int64) {
	parts := lengthPattern.FindStringSubmatch(text)
	if parts == nil {
		return 0
	}
	number, _ := strconv.ParseInt(parts[1], 10, 64) // the pattern admits only small numbers
	return number * unitMillis[parts[2]]
}

func (reader *yamlReader) window(n *yaml.Node, label string, offset time.Duration) Window {
	if millis := calendarMillis[n.Value]; millis != 0 {
		return Window{Millis: millis, Calendar: n.Value, OffsetMillis: offset.Milliseconds()}
	}
	millis := parseLength(n.Value)
	if millis == 0 || millis > maxWindow {
		reader.errorAt(n, "%s.window: %.64q is not valid; use a length from 1m to 366d, such as 10m, 8h or 90d, or one of day, month and year", label, n.Value)
		return Window{}
	}
	return Window{Millis: millis}
}
