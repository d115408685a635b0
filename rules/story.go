package rules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Story is a test's payment, with the payments before it. Package check counts them as a node would.
type Story struct {
	Earlier []StoryPayment // oldest first
	Last    StoryPayment
	History int64 // how far back the institution's history reaches, in milliseconds
}

// StoryPayment is one payment of a [Story].
type StoryPayment struct {
	Payment  risk.Payment
	Subjects map[Selector]string // made-up identifiers; the kind is always set
	Facts    []risk.Fact
	Result   string // one of StoryResults; empty if it has passed
}

// StoryResults lists what can happen to a payment of a story.
var StoryResults = []string{"stopped", "denied", "approved", "declined", "reversed", "charged_back", "fraud", "refunded"}

// A StoryCounter sets the counters in facts. It gives up when the context ends.
type StoryCounter func(ctx context.Context, p *Program, s *Story, facts *Facts)

// maxStoryPayments limits the earlier payments of one test.
const maxStoryPayments = 10_000

// defaultStoryTime is on the 20th of June, so that the day, the month and the year differ.
var defaultStoryTime = time.Date(2026, time.June, 20, 12, 0, 0, 0, time.UTC)

// readStory reads the keys subjects, earlier and history of a test, whose payment is in f.
func (reader *yamlReader) readStory(p *Program, fields map[string]*yaml.Node, f *Facts) *Story {
	if f.Payment.Time == 0 {
		f.Payment.Time = defaultStoryTime.Add(-p.set.UTCOffset).UnixMilli()
	}
	s := &Story{Last: StoryPayment{Payment: f.Payment}, History: maxWindow}
	reader.readStoryParts(p, fields, &s.Last)
	for subject := range s.Last.Subjects {
		f.Any.Present, f.ByRole[subject.Role].Present, f.ByKind[subject.Kind].Present = true, true, true
	}
	if n := fields["history"]; n != nil {
		s.History = reader.length(n, "history")
	}
	if n := fields["earlier"]; n != nil {
		for _, item := range reader.list(n, "earlier") {
			reader.readEarlier(p, item, s)
		}
	}
	slices.SortStableFunc(s.Earlier, func(a, b StoryPayment) int { return cmp.Compare(a.Payment.Time, b.Payment.Time) })
	return s
}

// withCounters adds to a failed story the counter values that the wanted and the matched rules have read.
func (t *test) withCounters(diff i18n.Text, p *Program, got *Decision) i18n.Text {
	var values i18n.List
	for _, v := range p.ValuesRead(slices.Concat(t.rules, t.shadow, t.failed, ruleIDs(slices.Concat(got.Fired, got.Shadow, got.Failed)))) {
		values = append(values, fmt.Sprint(v.fact.name, " = ", v.In(&t.facts)))
	}
	if len(values) == 0 {
		return diff
	}
	return i18n.Textf("%s; the rules read %s", diff, values)
}

func (reader *yamlReader) length(n *yaml.Node, label string) int64 {
	millis := parseLength(n.Value)
	if millis == 0 || millis > 10*maxWindow {
		reader.errorAt(n, "%s: %.64q is not a length of time; write one such as 5m, 8h or 90d", label, n.Value)
	}
	return millis
}

// readEarlier adds payments that differ from the test's own only in what n says.
func (reader *yamlReader) readEarlier(p *Program, n *yaml.Node, s *Story) {
	fields := reader.fields(n, "earlier", "ago", "times", "payment", "subjects", "facts", "result")
	e := s.Last
	if v := fields["payment"]; v != nil {
		reader.readPayment(v, &e.Payment)
	}
	reader.readStoryParts(p, fields, &e)
	if v := reader.requiredField(fields, n, "ago", "say how long before the test's payment it was, such as 5h"); v != nil {
		e.Payment.Time = s.Last.Payment.Time - reader.length(v, "ago")
	}
	if v := fields["result"]; v != nil {
		if e.Result = v.Value; !slices.Contains(StoryResults, e.Result) {
			reader.errorAt(v, "result: %.64q is not known; use one of %s", v.Value, strings.Join(StoryResults, ", "))
		}
	}
	times := max(1, int(reader.number(fields["times"], "times", 1, maxStoryPayments)))
	if len(s.Earlier)+times > maxStoryPayments {
		reader.errorAt(n, "the story has more than %d payments; use fewer", maxStoryPayments)
	}
	if len(reader.problems) > 0 { // the story will not run, and may exceed any limit
		return
	}
	for range times {
		each := e
		each.Subjects = map[Selector]string{}
		for subject, name := range e.Subjects {
			each.Subjects[subject] = strings.Replace(name, "*", "*"+strconv.Itoa(len(s.Earlier)), 1)
		}
		s.Earlier = append(s.Earlier, each)
	}
}

// readStoryParts applies the keys subjects and facts to e, without changing what it shares with other payments.
func (reader *yamlReader) readStoryParts(p *Program, fields map[string]*yaml.Node, e *StoryPayment) {
	if n := fields["facts"]; n != nil {
		reader.readTestFacts(p, n)
		e.Facts = slices.Clone(e.Facts)
		for pair := range slices.Chunk(n.Content, 2) {
			if len(pair) == 2 && len(reader.problems) == 0 {
				reader.checkStoryValue(pair[0], pair[1])
				e.Facts = slices.DeleteFunc(e.Facts, func(f risk.Fact) bool { return f.Name == pair[0].Value })
				e.Facts = append(e.Facts, risk.Fact{Name: pair[0].Value, Value: pair[1].Value})
			}
		}
	}
	n := fields["subjects"]
	if n == nil {
		return
	}
	if n.Kind != yaml.MappingNode {
		reader.errorAt(n, "subjects must be a mapping from identifiers to made-up names, such as {payer.account: anna, device: tablet}")
		return
	}
	subjects := map[Selector]string{}
	maps.Copy(subjects, e.Subjects)
	for pair := range slices.Chunk(n.Content, 2) {
		subject := reader.selector(pair[0], "subjects")
		if subject.Role != 0 && subject.Kind == 0 {
			reader.errorAt(pair[0], "subjects: %[1]s needs a kind, as in %[1]s.account", pair[0].Value)
		}
		reader.checkStoryValue(pair[0], pair[1])
		subject.Role = cmp.Or(subject.Role, risk.RoleOther)
		if subjects[subject] = pair[1].Value; pair[1].Value == "" || pair[1].ShortTag() == "!!null" {
			delete(subjects, subject)
		}
	}
	if e.Subjects = subjects; len(subjects) > risk.MaxSubjects {
		reader.errorAt(n, "%d subjects were specified; at most %d are allowed in one check", len(subjects), risk.MaxSubjects)
	}
}

// checkStoryValue limits the length of a value, because each payment of the story repeats it.
func (reader *yamlReader) checkStoryValue(key, value *yaml.Node) {
	if len(value.Value) > risk.MaxNameBytes {
		reader.errorAt(value, "%s is %d bytes; at most %d are allowed", key.Value, len(value.Value), risk.MaxNameBytes)
	}
}
