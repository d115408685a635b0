package check

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// storyBytes holds the longest story.
const storyBytes = 64 << 20

// CountStory implements [rules.StoryCounter] with the code that counts live payments.
func CountStory(ctx context.Context, program *rules.Program, story *rules.Story, facts *rules.Facts) {
	var now time.Time
	velocity := NewVelocityCounters(1024, 0, storyBytes)
	empty := &Checker{}
	empty.view.Store(&View{protocol: risk.ProtocolVersion, rules: noActiveRules})
	c := empty.newRecounter(velocity, func() time.Time { return now }, program.NeededFacts(), program.UTCOffset())
	for _, definition := range program.NeededFacts().Counters {
		velocity.registry.Get(definition).Store().NotePayment(0, story.Last.Payment.Time-story.History)
	}
	for i, p := range append(slices.Clone(story.Earlier), story.Last) {
		if ctx.Err() != nil {
			return
		}
		now = time.UnixMilli(p.Payment.Time)
		q := storyQuery(program, &p, strconv.Itoa(i))
		if i == len(story.Earlier) {
			q.Now = now.Add(time.Millisecond) // so a payment of "ago: 5m" has just left a window of 5m
			c.Recount(q, &risk.Verdict{Advice: risk.Allow}, facts)
			return
		}
		c.countStoryPayment(q, p.Result)
	}
}

func storyQuery(program *rules.Program, p *rules.StoryPayment, id string) *Query {
	q := &Query{Payment: p.Payment, Now: time.UnixMilli(p.Payment.Time), OwnFacts: slices.Clone(p.Facts)}
	q.Payment.TransactionID = id
	for _, d := range program.Set().Facts { // as in a stored decision
		if !hasFacts(q, []string{d.Name}) {
			q.OwnFacts = append(q.OwnFacts, risk.Fact{Name: d.Name})
		}
	}
	byName := func(a, b rules.Selector) int { return strings.Compare(a.String(), b.String()) }
	for _, s := range slices.SortedFunc(maps.Keys(p.Subjects), byName) {
		hash := sha256.Sum256([]byte(p.Subjects[s]))
		token := risk.TokenLookup{Kind: s.Kind, Token: risk.Token(hash[:])}
		q.Subjects = append(q.Subjects, Subject{Kind: s.Kind, Role: s.Role, Asked: []risk.TokenLookup{token}})
	}
	return q
}

// countStoryPayment counts an earlier payment with one of [rules.StoryResults].
func (c *Checker) countStoryPayment(q *Query, result string) {
	advice := risk.Allow
	switch q.Payment.Phase = risk.PhaseIn; result {
	case "stopped":
		advice = risk.StepUp
	case "denied":
		advice = risk.Deny
	}
	c.Recount(q, &risk.Verdict{Advice: advice}, nil)
	switch id := q.Payment.TransactionID; result {
	case "approved":
		c.Correct(q, advice, Approved)
	case "declined":
		c.Correct(q, advice, Declined)
		c.CountReport(q, Report{Setback: rules.Decline, ID: id})
	case "charged_back":
		c.CountReport(q, Report{Setback: rules.Fraud, ID: id, At: q.Payment.Time})
		c.CountReport(q, Report{Setback: rules.Chargeback, ID: id, At: q.Payment.Time})
	case "fraud":
		c.CountReport(q, Report{Setback: rules.Fraud, ID: id, At: q.Payment.Time})
	case "reversed":
		c.Correct(q, advice, Reversed)
	case "refunded":
		q.Payment.Phase, q.Payment.IsRefund = risk.PhasePost, true
		c.Recount(q, &risk.Verdict{Advice: advice}, nil)
	}
}
