package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/risk"
)

// Result is the outcome of one test of a rule set.
type Result struct {
	Name string
	Line int
	Got  Decision
	Diff string // differences from the expected result; empty if the test has passed
}

// RunTests runs a test file against a program. The file is a YAML list:
//
//   - name: a listed payee at night
//     phase: in
//     payment: {amount: 500000, currency: CNY, time: "2026-03-01T23:30:00+08:00"}
//     present: [device]
//     seen: {payer: {habit_payments: 12, excess: 500}}
//     listed: {payee: {level: 2, codes: [46], reporters: 2, black: true}}
//     want: {advice: deny, rules: [payee-gambling], shadow: []}
//
// Subjects are named by role or kind. A subject that is listed is also present, and its listing
// also counts for any. The rules and shadow rules that fire must be exactly the wanted ones. If the
// file has faults, the error is [Problems]. A test that fails is not an error.
func RunTests(p *Program, source []byte) ([]Result, error) {
	s, root := newYAMLReader(source)
	if root == nil {
		return nil, s.problems.asError()
	}
	list := s.list(root, "a test file")
	if root.Kind == yaml.SequenceNode && len(list) == 0 {
		s.errorAt(root, "the file has no tests")
	}
	var results []Result
	for _, n := range list {
		t := s.readTest(p, n)
		r := Result{Name: t.name, Line: n.Line}
		if len(s.problems) == 0 {
			p.Decide(&t.facts, &r.Got)
			r.Diff = t.diff(&r.Got)
		}
		results = append(results, r)
	}
	if err := s.problems.asError(); err != nil {
		return nil, err
	}
	return results, nil
}

// test is one entry of a test file.
type test struct {
	name   string
	facts  Facts
	advice risk.Advice
	rules  []string
	shadow []string
}

func (s *yamlReader) readTest(p *Program, n *yaml.Node) *test {
	t := &test{}
	defer func() { s.test = "" }()
	s.test = valueOf(n, "name")
	fields := s.fields(n, "the test", "name", "phase", "payment", "present", "listed", "seen", "want")
	t.name = s.text(s.requiredField(fields, n, "name", "say what the test shows"), "name", risk.MaxTextBytes)
	if v := fields["payment"]; v != nil {
		s.readPayment(v, &t.facts.Payment)
	}
	if v := s.requiredField(fields, n, "phase", "use pre, in or post"); v != nil {
		phase, err := risk.ParsePhase(v.Value)
		if err != nil {
			s.errorAt(v, "phase: %q is not a phase; use pre, in or post", v.Value)
		}
		t.facts.Payment.Phase = phase
	}
	if v := fields["present"]; v != nil {
		for _, item := range s.list(v, "present") {
			if about := s.subject(&t.facts, item); about != nil {
				about.Present, t.facts.Any.Present = true, true
			}
		}
	}
	if v := fields["listed"]; v != nil {
		s.readListed(v, &t.facts)
	}
	if v := fields["seen"]; v != nil {
		s.readTestVelocity(v, &t.facts)
	}
	if v := s.requiredField(fields, n, "want", "give the advice and the rules that fire, as {advice: deny, rules: [id]}"); v != nil {
		s.readWant(p, v, t)
	}
	return t
}

func (s *yamlReader) readPayment(n *yaml.Node, p *risk.Payment) {
	fields := s.fields(n, "payment", "amount", "currency", "mcc", "channel", "scene", "country", "payer_country", "purpose", "time", "products", "products_in_use")
	p.Amount = s.number(fields["amount"], "payment.amount", 0, 1<<62)
	for name, field := range map[string]*string{"currency": &p.Currency, "mcc": &p.MCC, "channel": &p.Channel,
		"scene": &p.Scene, "country": &p.Country, "payer_country": &p.PayerCountry, "products": &p.Products} {
		*field = s.text(fields[name], "payment."+name, risk.MaxNameBytes)
	}
	p.ProductsInUse = s.flag(fields["products_in_use"], "payment.products_in_use") || p.Products != ""
	if v := fields["purpose"]; v != nil {
		purpose, err := risk.ParsePurpose(v.Value)
		if err != nil {
			s.errorAt(v, "payment.%v", err)
		}
		p.Purpose = purpose
	}
	if v := fields["time"]; v != nil {
		at, err := time.Parse(time.RFC3339, v.Value)
		if err != nil {
			s.errorAt(v, "payment.time must be RFC 3339, as 2026-03-01T23:30:00+08:00")
		}
		p.Time = at.UnixMilli()
	}
}

// subject returns the facts about the subject with the name of a role or a kind.
func (s *yamlReader) subject(f *Facts, n *yaml.Node) *SubjectFacts {
	if role, err := risk.ParseRole(n.Value); err == nil {
		return &f.ByRole[role]
	}
	if kind, err := risk.ParseKind(n.Value); err == nil {
		return &f.ByKind[kind]
	}
	s.errorAt(n, "%q is neither a role nor a kind of subject%s", n.Value, Suggest(n.Value, subjectNames()))
	return nil
}

func subjectNames() []string {
	var names []string
	for r := risk.Role(1); r < risk.Roles; r++ {
		names = append(names, r.String())
	}
	for _, k := range risk.AllKinds() {
		names = append(names, k.String())
	}
	return names
}

func (s *yamlReader) readListed(n *yaml.Node, f *Facts) {
	if n.Kind != yaml.MappingNode {
		s.errorAt(n, "listed must be a mapping from a role or a kind to what is listed about it")
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		about := s.subject(f, n.Content[i])
		if about == nil {
			continue
		}
		if about.Listed {
			s.errorAt(n.Content[i], "%q is given twice in listed", n.Content[i].Value)
		}
		*about = s.readAbout(n.Content[i+1])
		f.Any.merge(about)
	}
}

func (s *yamlReader) readAbout(n *yaml.Node) SubjectFacts {
	a := SubjectFacts{Present: true, Listed: true}
	fields := s.fields(n, "the listing", "level", "codes", "reporters", "black", "hint", "watch", "victim", "advice",
		"own", "origins", "confidence", "authority", "at_most")
	a.Own, a.Authority = s.flag(fields["own"], "own"), s.flag(fields["authority"], "authority")
	a.Origins = int(s.number(fields["origins"], "origins", 0, 1<<31-1))
	a.Confidence = int(s.number(fields["confidence"], "confidence", 0, 1000))
	a.Level = uint8(s.number(fields["level"], "level", 1, 3))
	a.Reporters = int(s.number(fields["reporters"], "reporters", 0, 1<<31-1))
	a.Black, a.Hint = s.flag(fields["black"], "black"), s.flag(fields["hint"], "hint")
	a.Watch, a.Victim = s.flag(fields["watch"], "watch"), s.flag(fields["victim"], "victim")
	a.Suspect = !a.Victim || a.Black || a.Hint || a.Watch
	if v := fields["codes"]; v != nil {
		for _, code := range s.list(v, "codes") {
			a.Codes = append(a.Codes, uint16(s.number(code, "codes", 1, 1<<16-1)))
		}
		if len(a.Codes) > MaxCodes {
			s.errorAt(v, "codes has %d codes; at most %d are allowed", len(a.Codes), MaxCodes)
		}
	}
	for name, into := range map[string]*risk.Advice{"advice": &a.Advice, "at_most": &a.AtMost} {
		if v := fields[name]; v != nil {
			advice, err := risk.ParseAdvice(v.Value)
			if err != nil {
				s.errorAt(v, "%v", err)
			}
			*into = advice
		}
	}
	return a
}

// merge adds the listings of a subject to the facts about any.
func (a *SubjectFacts) merge(b *SubjectFacts) {
	if a.Level == 0 || b.Level != 0 && b.Level < a.Level {
		a.Level = b.Level
	}
	a.Present, a.Listed = a.Present || b.Present, a.Listed || b.Listed
	a.Black, a.Hint, a.Watch = a.Black || b.Black, a.Hint || b.Hint, a.Watch || b.Watch
	a.Victim, a.Advice = a.Victim || b.Victim, max(a.Advice, b.Advice)
	a.Suspect, a.Own, a.Authority = a.Suspect || b.Suspect, a.Own || b.Own, a.Authority || b.Authority
	a.Reporters, a.Origins = max(a.Reporters, b.Reporters), max(a.Origins, b.Origins)
	a.Confidence, a.AtMost = max(a.Confidence, b.Confidence), max(a.AtMost, b.AtMost)
	for _, code := range b.Codes {
		if !slices.Contains(a.Codes, code) && len(a.Codes) < MaxCodes {
			a.Codes = append(a.Codes, code)
		}
	}
}

func (s *yamlReader) readWant(p *Program, n *yaml.Node, t *test) {
	fields := s.fields(n, "want", "advice", "rules", "shadow")
	if v := s.requiredField(fields, n, "advice", "give the advice of the rules, allow when none fires"); v != nil {
		advice, err := risk.ParseAdvice(v.Value)
		if err != nil {
			s.errorAt(v, "%v", err)
		}
		t.advice = advice
	}
	read := func(name string) (ids []string) {
		if fields[name] == nil {
			return nil
		}
		for _, item := range s.list(fields[name], "want."+name) {
			if !slices.ContainsFunc(p.Rules(), func(r *Rule) bool { return r.ID == item.Value }) {
				s.errorAt(item, "the rule set has no rule %q", item.Value)
			}
			ids = append(ids, item.Value)
		}
		return ids
	}
	t.rules, t.shadow = read("rules"), read("shadow")
}

// diff describes how a decision differs from the expected one.
func (t *test) diff(d *Decision) string {
	var parts []string
	if d.Advice != t.advice {
		parts = append(parts, fmt.Sprintf("advice is %s, want %s", d.Advice, t.advice))
	}
	compare := func(what string, rules []*Rule, want []string) {
		got := ids(rules)
		slices.Sort(got)
		want = slices.Sorted(slices.Values(want))
		if !slices.Equal(got, want) {
			parts = append(parts, fmt.Sprintf("%s are %v, want %v", what, got, want))
		}
	}
	compare("rules", d.Fired, t.rules)
	compare("shadow rules", d.Shadow, t.shadow)
	compare("failed rules", d.Failed, nil)
	return strings.Join(parts, "; ")
}

func ids(rules []*Rule) []string {
	list := make([]string, len(rules))
	for i, r := range rules {
		list[i] = r.ID
	}
	return list
}
