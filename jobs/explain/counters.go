package explain

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/rules"
)

// counterChanges explains how the declared counters of two sets differ.
func counterChanges(before, after []*rules.Counter) (texts []Text) {
	find := func(list []*rules.Counter, c *rules.Counter) int {
		return slices.IndexFunc(list, func(other *rules.Counter) bool { return other.ShortName() == c.ShortName() })
	}
	for _, c := range before {
		if find(after, c) < 0 {
			texts = append(texts, i18n.Textf("counter %s removed", c.ShortName()))
		}
	}
	for _, c := range after {
		switch i := find(before, c); {
		case i < 0:
			texts = append(texts, i18n.Textf("counter %s added: %s", c.ShortName(), c.Definition()))
		case before[i].Definition() != c.Definition() || before[i].ID != c.ID:
			texts = append(texts, i18n.Textf("counter %s is %s instead of %s, and is filled again", c.ShortName(), c.Definition(), before[i].Definition()))
		}
	}
	return texts
}

// CounterReading lists the values of a declared counter in a decision. It leaves out those that are zero, except the count.
func CounterReading(c *apiv1.CounterReading) string {
	parts := []string{fmt.Sprint("count ", c.Count)}
	for name, value := range c.Values() {
		if value != 0 && name != "count" {
			parts = append(parts, fmt.Sprint(name, " ", value))
		}
	}
	return strings.Join(parts, ", ")
}

// Fills says which rules wait for their counters, and how far those are. fills may be nil.
func Fills(fills *apiv1.CounterFills) (texts []Text) {
	if waiting := fills.GetWaitingRules(); len(waiting) > 0 {
		texts = append(texts, i18n.Textf("in shadow mode until their counters are filled, with any former version still in force: %s", RuleList(waiting)))
	}
	for _, c := range fills.GetCounters() {
		switch c.State {
		case apiv1.CounterFilling:
			texts = append(texts, i18n.Textf("counter %s is being filled from the stored decisions (%d%%)", c.Name, c.Percent))
		case apiv1.CounterTooLarge:
			texts = append(texts, i18n.Textf("counter %s does not fit into memory; set dynamics.bytes: %d in node.yaml, and restart the node", c.Name, c.Bytes))
		default:
			texts = append(texts, i18n.Textf("counter %s has %s of history, and takes %s", c.Name, historyLength(c.HistoryMs), megabytes(c.Bytes)))
		}
	}
	return texts
}

func historyLength(millis int64) Text {
	switch minutes := millis / 60_000; {
	case minutes >= 2*24*60:
		return i18n.Textf("%s days", FormatNumber(uint64(minutes/(24*60))))
	case minutes >= 2*60:
		return i18n.Textf("%s hours", FormatNumber(uint64(minutes/60)))
	case minutes >= 2:
		return i18n.Textf("%s minutes", FormatNumber(uint64(minutes)))
	default:
		return i18n.Textf("under two minutes")
	}
}

// megabytes rounds up.
func megabytes(bytes int64) string { return FormatNumber(uint64((bytes+999_999)/1_000_000)) + " MB" }

// CounterMemory says how much memory the declared counters of a tried set will need. result may be nil.
func CounterMemory(result *apiv1.TrialResult) (texts []Text) {
	var each i18n.List
	for _, c := range result.GetCounters() {
		each = append(each, c.Name+" "+megabytes(c.Bytes))
	}
	if len(each) > 0 {
		texts = append(texts, i18n.Textf("estimated memory of the counters at each node: %s; available: %s", each, megabytes(result.CounterRoom)))
	}
	switch lacking := int(result.GetReach().GetWithoutMemory()); {
	case lacking == 0:
	case len(each) > 0:
		texts = append(texts, i18n.Textf("warning: the counters may not fit into memory, and their rules would then stay out of force; raise dynamics.bytes, or shorten the windows"))
	default:
		texts = append(texts, i18n.Textf("warning: the counters may not fit into memory at %s, where their rules would then stay out of force", i18n.Count(lacking, "institution")))
	}
	return texts
}
