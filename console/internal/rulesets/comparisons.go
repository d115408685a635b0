package rulesets

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/width"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// valueKind says how the value of a comparison is typed.
type valueKind int

const (
	wholeNumber valueKind = iota
	money
	word
	yesOrNo
	listName
)

// formFact is a fact that the form for a new rule offers. Other facts need the text editor.
type formFact struct {
	Name, Label string
	Values      []web.Option // empty if there are too many to list
	kind        valueKind
	presence    presenceTest
}

// presenceTest tells a fact's real values from the one that it has if a check lacks it. It is zero
// if there is no such value.
type presenceTest struct {
	suffix    string   // CEL that follows the fact's name
	operators []string // the comparisons that would match a missing fact
}

func atLeast(lowest int64) presenceTest {
	return presenceTest{fmt.Sprintf(" >= %d", lowest), []string{"!=", "<", "<="}}
}

func atMost(highest int64) presenceTest {
	return presenceTest{fmt.Sprintf(" <= %d", highest), []string{"!=", ">", ">="}}
}

func otherThan(missing string) presenceTest {
	return presenceTest{" != " + strconv.Quote(missing), []string{"!="}}
}

type factGroup struct {
	Label string
	Facts []formFact
}

func factGroups(l web.Locale, declared []*rules.Declaration) []factGroup {
	groups := []factGroup{{l.Translate("Payment details"), []formFact{
		{Name: "payment.amount", Label: l.Translate("Amount"), kind: money},
		wordFact(l, "payment.channel", l.Translate("Channel"), risk.Channels.Words(), ""),
		wordFact(l, "payment.scene", l.Translate("Scene"), risk.Scenes.Words(), ""),
		{Name: "payment.mcc", Label: l.Translate("Merchant category code"), kind: word, presence: otherThan("")},
		{Name: "payment.country", Label: l.Translate("Country of acceptance"), kind: word, presence: otherThan("")},
		{Name: "payment.payer_country", Label: l.Translate("Payer's account country"), kind: word, presence: otherThan("")},
		{Name: "payment.hour", Label: l.Translate("Hour of day (0 to 23)"), presence: atLeast(0)},
		{Name: "payment.weekday", Label: l.Translate("Day of week (1 is Monday)"), presence: atLeast(0)},
	}},
		subjectFacts(l, "payer", l.SubjectLabel("payer", "")),
		subjectFacts(l, "payee", l.SubjectLabel("payee", "")),
		subjectFacts(l, "device", l.SubjectLabel("", "device")),
	}
	if len(declared) == 0 {
		return groups
	}
	own := factGroup{Label: l.Translate("Own facts")}
	for _, d := range declared {
		own.Facts = append(own.Facts, ownFact(l, d))
	}
	return append(groups, own)
}

// counterGroups returns a group for each declared counter.
func counterGroups(l web.Locale, counters []*rules.Counter) (groups []factGroup) {
	for _, c := range counters {
		group := factGroup{Label: l.Translate("Counter %s", c.ShortName())}
		for _, doc := range c.FactDocs() {
			label := c.ShortName() + ": " + l.Localize(doc.Doc, doc.Chinese)
			switch value := doc.Name[strings.LastIndexByte(doc.Name, '.')+1:]; value {
			case "present":
				group.Facts = append(group.Facts, boolFact(l, doc.Name, label))
			case "amount", "largest":
				group.Facts = append(group.Facts, formFact{Name: doc.Name, Label: c.ShortName() + ": " + moneyLabel(l, value), kind: money})
			default:
				group.Facts = append(group.Facts, formFact{Name: doc.Name, Label: label})
			}
		}
		groups = append(groups, group)
	}
	return groups
}

// moneyLabel names no unit, because the form takes amounts in the currency's main unit.
func moneyLabel(l web.Locale, value string) string {
	if value == "largest" {
		return l.Translate("largest earlier amount")
	}
	return l.Translate("total of the earlier amounts")
}

func ownFact(l web.Locale, d *rules.Declaration) formFact {
	name, label := risk.FactPrefix+d.Name, cmp.Or(l.Localize(d.MeaningEN, d.MeaningZH), d.Name)
	if words, isList := strings.CutPrefix(d.Type(), "["); isList {
		return wordFact(l, name, label, strings.Split(strings.TrimSuffix(words, "]"), ", "), d.Default())
	}
	if d.Type() == "bool" {
		return boolFact(l, name, label)
	}
	var lowest, highest, missing int64
	_, _ = fmt.Sscanf(d.Type()+" "+d.Default(), "%d..%d %d", &lowest, &highest, &missing) // the set has compiled
	fact := formFact{Name: name, Label: label}
	switch {
	case missing < lowest:
		fact.presence = atLeast(lowest)
	case missing > highest:
		fact.presence = atMost(highest)
	}
	return fact
}

func wordFact(l web.Locale, name, label string, words []string, missing string) formFact {
	fact := formFact{Name: name, Label: label, kind: word}
	if !slices.Contains(words, missing) {
		fact.presence = otherThan(missing)
	}
	for _, value := range words {
		fact.Values = append(fact.Values, web.Option{Value: value, Text: l.TermLabel(value)})
	}
	return fact
}

func boolFact(l web.Locale, name, label string) formFact {
	values := []web.Option{{Value: "true", Text: l.Translate("yes")}, {Value: "false", Text: l.Translate("no")}}
	return formFact{Name: name, Label: label, Values: values, kind: yesOrNo}
}

func subjectFacts(l web.Locale, subject, who string) factGroup {
	facts := []formFact{
		boolFact(l, subject+".listed", l.Translate("%s: is listed", who)),
		{Name: subject + ".reporters", Label: l.Translate("%s: reporting institutions", who)},
	}
	for _, window := range []web.Option{
		{Value: "10m", Text: l.Translate("{window}10 minutes")},
		{Value: "1h", Text: l.Translate("{window}an hour")},
		{Value: "24h", Text: l.Translate("{window}24 hours")},
		{Value: "7d", Text: l.Translate("{window}7 days")},
	} {
		facts = append(facts,
			formFact{Name: subject + ".count_" + window.Value, Label: l.Translate("%s: payments in %s", who, window.Text)},
			formFact{Name: subject + ".amount_" + window.Value, Label: l.Translate("%s: total amount in %s", who, window.Text), kind: money},
			formFact{Name: subject + ".parties_" + window.Value, Label: l.Translate("%s: distinct counterparties in %s", who, window.Text)},
			formFact{Name: subject + ".declined_count_" + window.Value, Label: l.Translate("%s: declined attempts in %s", who, window.Text)})
	}
	return factGroup{who, append(facts, fraudAndRefundFacts(l, subject, who)...)}
}

// fraudAndRefundFacts offers the long windows, by which schemes judge a merchant.
func fraudAndRefundFacts(l web.Locale, subject, who string) (facts []formFact) {
	for _, window := range []web.Option{
		{Value: "7d", Text: l.Translate("{window}7 days")},
		{Value: "30d", Text: l.Translate("{window}30 days")},
	} {
		facts = append(facts,
			formFact{Name: subject + ".fraud_count_" + window.Value, Label: l.Translate("%s: frauds and chargebacks in %s", who, window.Text)},
			formFact{Name: subject + ".refund_count_" + window.Value, Label: l.Translate("%s: refunds in %s", who, window.Text)},
			formFact{Name: subject + ".refund_amount_" + window.Value, Label: l.Translate("%s: total refund amount in %s", who, window.Text), kind: money})
	}
	return facts
}

func operators(l web.Locale) []web.Option {
	return []web.Option{
		{Value: "==", Text: l.Translate("{comparison}is")},
		{Value: "!=", Text: l.Translate("{comparison}is not")},
		{Value: ">", Text: l.Translate("{comparison}is more than")},
		{Value: ">=", Text: l.Translate("{comparison}is at least")},
		{Value: "<", Text: l.Translate("{comparison}is less than")},
		{Value: "<=", Text: l.Translate("{comparison}is at most")},
	}
}

// comparison is a row of the form.
type comparison struct {
	Number                int
	Fact, Operator, Value string
}

// condition returns the CEL in which all comparisons hold. Nothing that is typed becomes code.
func condition(rows []comparison, groups []factGroup, currency string) (string, error) {
	facts := map[string]formFact{}
	for _, group := range groups {
		for _, fact := range group.Facts {
			facts[fact.Name] = fact
		}
	}
	var terms []string
	hasMoney := false
	for _, row := range rows {
		if row.Fact == "" && row.Value == "" {
			continue
		}
		term, err := row.term(facts[row.Fact], currency)
		if err != nil {
			return "", web.Errorf("Comparison %d: %w", row.Number, err)
		}
		terms = append(terms, term)
		hasMoney = hasMoney || facts[row.Fact].kind == money
	}
	if len(terms) == 0 {
		return "", web.Errorf("fact: required; fill in at least one comparison")
	}
	if hasMoney { // an amount means nothing without it
		terms = append(terms, "payment.currency == "+strconv.Quote(currency))
	}
	return strings.Join(terms, " && "), nil
}

func (c comparison) term(fact formFact, currency string) (string, error) {
	isOffered := slices.ContainsFunc(operators(web.Locale{}), func(o web.Option) bool { return o.Value == c.Operator })
	if fact.Name == "" || c.Value == "" || !isOffered {
		return "", web.Errorf("incomplete; select what to compare, and enter a value")
	}
	if isOrder := c.Operator != "==" && c.Operator != "!="; isOrder && fact.kind != wholeNumber && fact.kind != money {
		return "", web.Errorf("“%s” is not a number; select “is” or “is not”", fact.Label)
	}
	literal, err := fact.literal(c.Value, currency)
	term := fact.Name + " " + c.Operator + " " + literal
	switch {
	case fact.kind == listName:
		return listTerm(literal, fact.Name, c.Operator == "=="), err
	case fact.kind == yesOrNo && (literal == "true") == (c.Operator == "=="):
		return fact.Name, err
	case fact.kind == yesOrNo:
		return "!" + fact.Name, err
	case slices.Contains(fact.presence.operators, c.Operator):
		return fact.Name + fact.presence.suffix + " && " + term, err
	}
	return term, err
}

func (f formFact) literal(typed, currency string) (string, error) {
	switch {
	case f.kind == money:
		minor, err := client.Money(typed, currency)
		return strconv.FormatInt(minor, 10), err
	case f.kind == wholeNumber:
		number, err := strconv.ParseInt(width.Narrow.String(typed), 10, 64)
		if err != nil {
			return "", web.Errorf("the value must be a whole number, such as 10")
		}
		return strconv.FormatInt(number, 10), nil
	case len(f.Values) == 0:
		return strconv.Quote(strings.ToUpper(width.Narrow.String(typed))), nil
	}
	var texts []string
	for _, value := range f.Values {
		switch isTyped := strings.EqualFold(typed, value.Value) || strings.EqualFold(typed, value.Text); {
		case isTyped && f.kind == yesOrNo:
			return value.Value, nil
		case isTyped:
			return strconv.Quote(value.Value), nil
		}
		texts = append(texts, value.Text)
	}
	return "", web.Errorf("the value must be one of: %s", strings.Join(texts, ", "))
}
