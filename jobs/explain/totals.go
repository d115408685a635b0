package explain

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Total is a counter that a rule has read in a decision.
type Total struct {
	// Label is the name of the declared counter or of the built-in fact.
	Label string
	// Values has the values that were read. The first one can be opened, unless it is about a habit.
	Values []rules.CounterValue
}

// TotalsOf returns the counters that the matching rules of a decision have read, also in shadow mode. It leaves out braked
// rules, because the node ran their earlier versions.
func TotalsOf(d *apiv1.Decision, programs []*rules.Program) (totals []Total) {
	ids := slices.Clone(d.Answer.GetShadow())
	for _, r := range d.Answer.GetReasons() {
		ids = append(ids, r.Rule)
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(d.Answer.BrakedRules, id) })
	for _, p := range programs {
		for _, v := range p.ValuesRead(ids) {
			total := TotalOf(v)
			if i := slices.IndexFunc(totals, func(t Total) bool { return t.Label == total.Label }); i < 0 {
				totals = append(totals, total)
			} else if !v.Counter.IsBuiltIn {
				totals[i].Values = append(totals[i].Values, v)
			}
		}
	}
	return totals
}

// TotalOf returns the total of one value.
func TotalOf(v rules.CounterValue) Total {
	if v.Counter.IsBuiltIn {
		return Total{v.Name, []rules.CounterValue{v}}
	}
	return Total{v.Counter.Name, []rules.CounterValue{v}}
}

// Describe says what the counter counts, and gives its values in a decision. A declared one always has its count and amount.
func (t Total) Describe(d *apiv1.Decision) Text {
	c := t.Values[0].Counter
	var values i18n.List
	name := d.CounterName(c.ID, c.Name)
	if !c.IsBuiltIn {
		if name == "" {
			return i18n.Textf("%s: none, because the check lacks the identifiers", CounterInWords(c))
		}
		values = append(values, valueInWords(d, c, "count", name+".count"), valueInWords(d, c, "amount", name+".amount"))
	}
	for _, v := range t.Values {
		if c.IsBuiltIn {
			values = append(values, valueInWords(d, c, v.Measure, v.Name))
		} else if v.Measure != "count" && v.Measure != "amount" {
			values = append(values, valueInWords(d, c, v.Measure, name+"."+v.Measure))
		}
	}
	return i18n.Textf("{total}%s: %s", CounterInWords(c), values)
}

func valueInWords(d *apiv1.Decision, c *rules.Counter, measure, name string) Text {
	value := d.CounterValue(name)
	amount, length := client.AmountText(value, d.Payment.GetCurrency()), secondsInWords(value)
	switch measure {
	case "count", "habit_payments":
		return i18n.Textf("%s", CountInWords(c, value))
	case "amount":
		return i18n.Textf("%s in all", amount)
	case "largest":
		return i18n.Textf("the largest was %s", amount)
	case "distinct":
		if c.IsBuiltIn {
			return i18n.Textf("distinct counterparties: %s", FormatNumber(value))
		}
		return i18n.Textf("distinct values of %s: %s", selectorInWords(c.Distinct), FormatNumber(value))
	case "since_first":
		return i18n.Textf("%s since the first", length)
	case "since_last":
		return i18n.Textf("%s since the last", length)
	case "history":
		return i18n.Textf("%s of history", length)
	case "habit_mean":
		return i18n.Textf("%s on average", amount)
	case "habit_spread":
		return i18n.Textf("a standard deviation of %s", amount)
	}
	return i18n.Textf("this amount is %.2f standard deviations above the average", float64(value)/100)
}

// CountInWords returns a number of the payments or refunds that a counter counts.
func CountInWords(c *rules.Counter, n int64) i18n.Counted {
	if c.Only == rules.Refunded {
		return i18n.Count(int(n), "refund")
	}
	return i18n.Count(int(n), "payment")
}

// CounterInWords says which payments a counter counts.
func CounterInWords(c *rules.Counter) Text {
	subject := i18n.Textf("this %s", selectorInWords(c.By))
	if c.With != (rules.Selector{}) {
		subject = i18n.Textf("this %s with this %s", selectorInWords(c.By), selectorInWords(c.With))
	}
	if c.ReadFor != 0 {
		subject = i18n.Textf("this %s as a %s", selectorInWords(rules.Selector{Role: c.ReadFor, Kind: c.By.Kind}), selectorInWords(rules.Selector{Role: c.By.Role}))
	}
	if c.Only == rules.Usual {
		return i18n.Textf("usual payments of %s", subject)
	}
	text := i18n.Textf("%[1]s of %[2]s %[3]s", onlyInWords[c.Only], subject, windowInWords(&c.Window))
	if c.Where != "" {
		text = i18n.Textf("%s, where %s", text, strings.Join(strings.Fields(c.Where), " "))
	}
	return text
}

var onlyInWords = [...]Text{
	rules.Attempts:    i18n.Textf("{counted}payment attempts"),
	rules.Passed:      i18n.Textf("{counted}passed payments"),
	rules.Stopped:     i18n.Textf("{counted}stopped payments"),
	rules.Paid:        i18n.Textf("{counted}completed or pending payments"),
	rules.Suspicious:  i18n.Textf("{counted}suspicious payments"),
	rules.Declined:    i18n.Textf("{counted}declined payments"),
	rules.Fraudulent:  i18n.Textf("{counted}reported frauds"),
	rules.Refunded:    i18n.Textf("{counted}refunds"),
	rules.ChargedBack: i18n.Textf("{counted}reported chargebacks"),
}

func selectorInWords(s rules.Selector) Text {
	chinese := rules.RoleInChinese(s.Role)
	switch {
	case s.Fact != nil:
		return pairText(risk.FactPrefix+s.Fact.Name, " "+risk.FactPrefix+s.Fact.Name+" ")
	case s.Kind != 0:
		chinese += s.Kind.Chinese()
	}
	return pairText(strings.ReplaceAll(s.String(), ".", " "), chinese)
}

func windowInWords(w *rules.Window) Text {
	switch w.Calendar {
	case "day":
		return i18n.Textf("{window}that day")
	case "month":
		return i18n.Textf("{window}that month")
	case "year":
		return i18n.Textf("{window}that year")
	}
	return i18n.Textf("{window}in the previous %s", secondsInWords(w.Millis/1000))
}

// secondsInWords is exact, so that a reader can compare the value with a rule's threshold.
func secondsInWords(seconds int64) Text {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60
	if seconds == day {
		return i18n.Textf("%s", i18n.Count(day/hour, "hour"))
	}
	parts := []int{int(seconds / day), int(seconds % day / hour), int(seconds % hour / minute), int(seconds % minute)}
	counts := []i18n.Counted{i18n.Count(parts[0], "day"), i18n.Count(parts[1], "hour"), i18n.Count(parts[2], "minute"), i18n.Count(parts[3], "second")}
	var english, chinese []string
	for i, count := range counts {
		if parts[i] != 0 || i == len(counts)-1 && english == nil {
			english, chinese = append(english, count.String()), append(chinese, count.Chinese())
		}
	}
	return pairText(strings.Join(english, " "), strings.Join(chinese, " "))
}

// TotalNotes says how an opened total differs from its stored payments. formatTime formats Unix milliseconds.
func TotalNotes(c *rules.Counter, page *apiv1.OpenedTotal, formatTime func(int64) string) (notes []Text) {
	unstored := page.GetUnstored()
	var part any = CountInWords(c, max(unstored, -unstored))
	if page.IsAmount {
		part = client.AmountText(max(unstored, -unstored), page.Currency)
	}
	switch {
	case unstored > 0 && page.KeptFromMs != 0:
		notes = append(notes, i18n.Textf("older than the stored decisions, which begin at %s: %s", formatTime(page.KeptFromMs), part))
	case unstored > 0:
		notes = append(notes, i18n.Textf("in the total, but without a stored decision in the window: %s", part))
	case unstored < 0:
		notes = append(notes, i18n.Textf("listed, but unknown to the counter at the time of the check: %s", part))
	case page.Unstored == nil && page.KeptFromMs != 0:
		notes = append(notes, i18n.Textf("the stored decisions begin at %s; the last page says how much of the total is older", formatTime(page.KeptFromMs)))
	}
	if len(page.Unreachable) > 0 {
		notes = append(notes, i18n.Textf("the decisions of these nodes are not copied yet: %s", strings.Join(page.Unreachable, ", ")))
	}
	return notes
}
