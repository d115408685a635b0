package rules

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// Result is the outcome of one test run by [RunTests].
type Result struct {
	Name string
	Line int
	Got  Decision
	Diff string // differences from the wanted result; empty if it passed

	diff i18n.Text
}

// DiffText is like the field Diff, but its text can also be shown in Chinese.
func (r Result) DiffText() i18n.Text { return r.diff }

// RunTests runs the tests in a test file against a compiled rule set. The file is a YAML list:
//
//   - name: a listed payee at night
//     phase: in
//     payment: {amount: 500000, currency: CNY, time: "2026-03-01T23:30:00+08:00"}
//     present: [device]
//     seen: {payer: {habit_payments: 12, excess: 500}}
//     listed: {payee: {level: 2, codes: [46], reporters: 2, black: true}}
//     want: {advice: deny, rules: [payee-gambling], shadow: []}
//
// A subject is a person or thing involved in a payment. A test refers to it by role, such as payee,
// or by kind, such as device. The field "present" names the subjects that occur in the payment.
// "seen" sets the counters of their earlier payments, and "listed" describes their listings (entries
// on risk lists). A listed subject is automatically present. Its listing is also merged into
// [Facts.Any], the summary of all subjects. "facts" has the values of own facts, and want.limit an amount.
// "lists" has the named lists that contain a subject, as in {payee: [vip]}. "subjects", "earlier" and "history"
// tell a [Story], from which count fills the counters.
//
// A test passes if the advice is as wanted, exactly the wanted rules and shadow rules fire, and only
// the rules in want.failed fail at run time. A shadow rule is evaluated, but does not change the advice.
//
// If the file is invalid, the error is of type [Problems]. A failing test is not an error.
func RunTests(ctx context.Context, p *Program, source []byte, count StoryCounter) ([]Result, error) {
	reader, root := newYAMLReader(source)
	if root == nil {
		return nil, reader.problems.asError()
	}
	list := reader.list(root, i18n.Textf("{yaml}a test file"))
	if root.Kind == yaml.SequenceNode && len(list) == 0 {
		reader.errorAt(root, "the file has no tests")
	}
	var results []Result
	for _, node := range list {
		t := reader.readTest(p, node)
		r := Result{Name: t.name, Line: node.Line}
		if len(reader.problems) == 0 {
			if t.story != nil {
				count(ctx, p, t.story, &t.facts)
			}
			p.Decide(&t.facts, &r.Got)
			if r.diff = t.diff(&r.Got); t.story != nil && r.diff.String() != "" {
				r.diff = t.withCounters(r.diff, p, &r.Got)
			}
			r.Diff = r.diff.String()
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		results = append(results, r)
	}
	if err := reader.problems.asError(); err != nil {
		return nil, err
	}
	return results, nil
}

// test is one entry of a test file.
type test struct {
	name   string
	facts  Facts
	story  *Story // nil if the test tells none
	advice risk.Advice
	rules  []string
	shadow []string
	failed []string
	limit  risk.AmountLimit // compared only if it is set
}

func (reader *yamlReader) readTest(p *Program, node *yaml.Node) *test {
	t := &test{}
	defer func() { reader.testName = "" }()
	reader.testName = fmt.Sprintf("%.*s", risk.MaxTextBytes, valueOf(node, "name")) // each problem repeats it
	fields := reader.fields(node, i18n.Textf("{yaml}the test"), "name", "phase", "payment", "present", "listed", "seen", "lists", "facts", "subjects", "earlier", "history", "want")
	t.name = reader.text(reader.requiredField(fields, node, "name", "describe what the test checks"), "name", risk.MaxTextBytes)
	if value := fields["payment"]; value != nil {
		reader.readPayment(value, &t.facts.Payment)
	}
	if value := reader.requiredField(fields, node, "phase", "use pre, in or post"); value != nil {
		phase, err := risk.ParsePhase(value.Value)
		if err != nil {
			reader.errorAt(value, "phase: %q is not a phase; use pre, in or post", value.Value)
		}
		t.facts.Payment.Phase = phase
	}
	if value := fields["present"]; value != nil {
		for _, item := range reader.list(value, "present") {
			if subject := reader.subject(&t.facts, item); subject != nil {
				subject.Present, t.facts.Any.Present = true, true
			}
		}
	}
	if value := fields["listed"]; value != nil {
		reader.readListed(value, &t.facts)
	}
	if value := fields["seen"]; value != nil {
		reader.readTestVelocity(value, &t.facts)
	}
	if value := fields["lists"]; value != nil {
		reader.readTestLists(p, value, &t.facts)
	}
	if cmp.Or(fields["subjects"], fields["earlier"], fields["history"]) != nil {
		reader.requiredField(fields, node, "subjects", "a story needs the payment's identifiers, such as {payer.account: anna}")
		t.story, t.facts.Own = reader.readStory(p, fields, &t.facts), &OwnFacts{}
		p.ReadFacts(t.story.Last.Facts, t.facts.Own)
	} else if value := fields["facts"]; value != nil {
		t.facts.Own = reader.readTestFacts(p, value)
	}
	if value := reader.requiredField(fields, node, "want", "specify the expected advice and the rules that should fire, such as {advice: deny, rules: [id]}"); value != nil {
		reader.readWant(p, value, t)
	}
	return t
}

// readPayment changes only the fields that node has.
func (reader *yamlReader) readPayment(node *yaml.Node, p *risk.Payment) {
	fields := reader.fields(node, "payment", "amount", "currency", "mcc", "channel", "scene", "country", "payer_country", "purpose", "time", "products", "products_in_use")
	if value := fields["amount"]; value != nil {
		p.Amount = reader.number(value, "payment.amount", 0, 1<<62)
	}
	for name, field := range map[string]*string{"currency": &p.Currency, "mcc": &p.MCC, "channel": &p.Channel,
		"scene": &p.Scene, "country": &p.Country, "payer_country": &p.PayerCountry, "products": &p.Products} {
		if value := fields[name]; value != nil {
			*field = reader.text(value, "payment."+name, risk.MaxNameBytes)
		}
	}
	p.ProductsInUse = reader.flag(fields["products_in_use"], "payment.products_in_use") || p.Products != ""
	if value := fields["purpose"]; value != nil {
		purpose, err := risk.ParsePurpose(value.Value)
		if err != nil {
			reader.errorAt(value, "payment.%v", err)
		}
		p.Purpose = purpose
	}
	if value := fields["time"]; value != nil {
		at, err := time.Parse(time.RFC3339, value.Value)
		if err != nil {
			reader.errorAt(value, "payment.time must be RFC 3339, such as 2026-03-01T23:30:00+08:00")
		}
		p.Time = at.UnixMilli()
	}
}

// subject returns the part of f that belongs to the role or kind named in node. If the name is
// unknown, it records a problem and returns nil.
func (reader *yamlReader) subject(f *Facts, node *yaml.Node) *SubjectFacts {
	if role, err := risk.ParseRole(node.Value); err == nil {
		return &f.ByRole[role]
	}
	if kind, err := risk.ParseKind(node.Value); err == nil {
		return &f.ByKind[kind]
	}
	reader.errorAt(node, "%q is neither a role nor a kind of subject%s", node.Value, problem.SuggestText(node.Value, subjectNames()))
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

func (reader *yamlReader) readListed(node *yaml.Node, f *Facts) {
	if node.Kind != yaml.MappingNode {
		reader.errorAt(node, "listed must be a mapping from a role or a kind to the details of its listing")
		return
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		subject := reader.subject(f, node.Content[i])
		if subject == nil {
			continue
		}
		if subject.Listed {
			reader.errorAt(node.Content[i], "%q appears twice in listed", node.Content[i].Value)
		}
		summary := reader.readSubjectFacts(node.Content[i+1])
		role, _ := risk.ParseRole(node.Content[i].Value)
		kind, _ := risk.ParseKind(node.Content[i].Value)
		f.AddEvidence(Evidence{
			Role: role, SubjectKind: kind, Kind: kind,
			IsVictim: !summary.Suspect, Cap: cmp.Or(summary.AtMost, risk.Deny), summary: &summary,
		})
	}
}

// readSubjectFacts reads the entry of one subject in the field "listed".
func (reader *yamlReader) readSubjectFacts(node *yaml.Node) SubjectFacts {
	facts := SubjectFacts{Present: true, Listed: true}
	fields := reader.fields(node, i18n.Textf("{yaml}the listing"), "level", "codes", "reporters", "black", "hint", "watch", "victim", "advice",
		"own", "origins", "confidence", "authority", "at_most")
	facts.Own, facts.Authority = reader.flag(fields["own"], "own"), reader.flag(fields["authority"], "authority")
	facts.Origins = int(reader.number(fields["origins"], "origins", 0, 1<<31-1))
	facts.Confidence = int(reader.number(fields["confidence"], "confidence", 0, 1000))
	facts.Level = uint8(reader.number(fields["level"], "level", 1, 3))
	facts.Reporters = int(reader.number(fields["reporters"], "reporters", 0, 1<<31-1))
	facts.Black, facts.Hint = reader.flag(fields["black"], "black"), reader.flag(fields["hint"], "hint")
	facts.Watch, facts.Victim = reader.flag(fields["watch"], "watch"), reader.flag(fields["victim"], "victim")
	facts.Suspect = !facts.Victim || facts.Black || facts.Hint || facts.Watch
	if value := fields["codes"]; value != nil {
		for _, code := range reader.list(value, "codes") {
			facts.Codes = append(facts.Codes, uint16(reader.number(code, "codes", 1, 1<<16-1)))
		}
		if len(facts.Codes) > MaxCodes {
			reader.errorAt(value, "codes has %d entries; at most %d are allowed", len(facts.Codes), MaxCodes)
		}
	}
	for name, field := range map[string]*risk.Advice{"advice": &facts.Advice, "at_most": &facts.AtMost} {
		if value := fields[name]; value != nil {
			advice, err := risk.ParseAdvice(value.Value)
			if err != nil {
				reader.errorAt(value, "%v", err)
			}
			*field = advice
		}
	}
	return facts
}

// merge adds the facts about subject b to the summary a. It keeps the most severe value of each
// fact. For Level, that is the lowest value other than zero.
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

func (reader *yamlReader) readWant(p *Program, node *yaml.Node, t *test) {
	fields := reader.fields(node, "want", "advice", "rules", "shadow", "failed", "limit")
	if value := fields["limit"]; value != nil {
		t.limit = risk.AmountLimit{Amount: reader.number(value, "want.limit", 0, 1<<62), IsSet: true}
	}
	if value := reader.requiredField(fields, node, "advice", "specify the expected advice; use allow if no rule should fire"); value != nil {
		advice, err := risk.ParseAdvice(value.Value)
		if err != nil {
			reader.errorAt(value, "%v", err)
		}
		t.advice = advice
	}
	readRuleIDs := func(name string) (ids []string) {
		if fields[name] == nil {
			return nil
		}
		for _, item := range reader.list(fields[name], "want."+name) {
			index := slices.IndexFunc(p.Rules(), func(r *Rule) bool { return r.ID == item.Value || r.ID == OwnPrefix+item.Value })
			if index < 0 {
				reader.errorAt(item, "the rule set has no rule %q", item.Value)
				continue
			}
			ids = append(ids, p.Rules()[index].ID)
		}
		return ids
	}
	t.rules, t.shadow = readRuleIDs("rules"), readRuleIDs("shadow")
	t.failed = readRuleIDs("failed")
}

// diff describes how a decision differs from the expected one.
func (t *test) diff(d *Decision) i18n.Text {
	var parts []i18n.Text
	var fold duty.Fold
	for _, effect := range d.Effects {
		fold.Add(effect.Advice, effect.Limit)
	}
	if fold.Advice() != t.advice && d.Advice != t.advice { // test files for earlier releases name the strictest rule's advice
		parts = append(parts, i18n.Textf("advice is %s, want %s", adviceWithName(fold.Advice()), adviceWithName(t.advice)))
	}
	if got, want := sortedIDs(d.Fired, t.rules); !slices.Equal(got, want) {
		parts = append(parts, i18n.Textf("rules are %v, want %v", got, want))
	}
	if got, want := sortedIDs(d.Shadow, t.shadow); !slices.Equal(got, want) {
		parts = append(parts, i18n.Textf("shadow rules are %v, want %v", got, want))
	}
	if got, want := sortedIDs(d.Failed, t.failed); !slices.Equal(got, want) {
		parts = append(parts, i18n.Textf("failed rules are %v, want %v", got, want))
	}
	switch got := d.limit(); {
	case !t.limit.IsSet || got == t.limit:
	case got.IsSet:
		parts = append(parts, i18n.Textf("limit is %d, want %d", got.Amount, t.limit.Amount))
	default:
		parts = append(parts, i18n.Textf("there is no limit, want %d", t.limit.Amount))
	}
	if len(parts) == 0 {
		return i18n.Text{}
	}
	text := parts[0]
	for _, part := range parts[1:] {
		text = i18n.Textf("%s; %s", text, part)
	}
	return text
}

// adviceWithName keeps the name that test files use beside the Chinese one.
func adviceWithName(a risk.Advice) i18n.Text {
	return i18n.Pair(a.String(), a.String()+"（"+a.Chinese()+"）")
}

func sortedIDs(rules []*Rule, wantedIDs []string) (got, want []string) {
	return slices.Sorted(slices.Values(ruleIDs(rules))), slices.Sorted(slices.Values(wantedIDs))
}

func ruleIDs(rules []*Rule) []string {
	list := make([]string, len(rules))
	for i, r := range rules {
		list[i] = r.ID
	}
	return list
}
