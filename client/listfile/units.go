package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"golang.org/x/text/unicode/norm"
)

// Management reports often state amounts in a scaled unit, such as thousands or 万元 (10,000 yuan).
// Reading such amounts as yuan would silently understate them.

// scaledUnit matches a unit such as "thousands" or 万元 in lower-case text. It must not match
// 万事达 (Mastercard).
var scaledUnit = regexp.MustCompile(`[十百千万亿仟佰萬億]*[百千万亿仟佰萬億] *(?:元|圆|圓|块|人民币|美[元金]|港[元币]|欧元|日元|英镑|澳元|加元|新台币|新加坡元|[^\p{Han} ]|$)` +
	`|(?:^|[^a-z])(?:(?:hundred|thousand|million|billion|lakh|crore)s?|k|m|mn|mln|mio|bn|[km](?:cny|rmb|usd|eur|hkd|yuan)|(?:cny|rmb|usd|eur|hkd|yuan)[km])(?:[^a-z]|$)` +
	`|(?:^|[^0-9])1?0*(?:,?000)+(?:[^0-9]|$)|100 *(?:元|yuan)`)

// findScaledUnit finds a unit such as "thousands" in text, and returns the preceding text and the
// unit. Both are empty if there is no match.
func findScaledUnit(text string) (before, unit string) {
	text = strings.ToLower(norm.NFKC.String(text))
	match := scaledUnit.FindStringIndex(text)
	if match == nil || len(text) == 1 { // a lone "m" may be a column's name rather than "millions"
		return "", ""
	}
	return text[:match[0]], strings.Trim(text[match[0]:match[1]], " ()[]_/-:,.'")
}

func isAmount(c Column) bool { return c.Field == "amount" || c.Field == "amount_decimal" }

// refuseScaledUnitInTitles returns an error if the title of an amount column has a unit such as
// 万元 (ten thousand yuan).
func refuseScaledUnitInTitles(columns []Column) error {
	for _, c := range columns {
		if _, unit := findScaledUnit(c.Name); unit != "" && isAmount(c) {
			return problem.Errorf("column: %q has amounts in units of %s; write each amount in full, such as 12500.00, and remove the unit from the title", c.Name, unit)
		}
	}
	return nil
}

// wordsBeforeUnit matches the words that introduce a unit, such as "unit:" or "in". Without them, a
// scaled unit may just be part of a caption, as in "orders above 1 million".
var wordsBeforeUnit = regexp.MustCompile(`(?:单位[为是]?|units?|in|[(\[])[ :]*(?:人民币|rmb|cny|usd)?[ :]*$`)

// refuseScaledUnitInLines returns an error if one of the lines says that the amounts are in a unit
// such as 万元.
func (r *RowReader) refuseScaledUnitInLines(lines []string) error {
	if !slices.ContainsFunc(r.Columns, func(c Column) bool { return isAmount(c) && !titleSaysYuan(c.Name) }) {
		return nil
	}
	for _, text := range lines {
		if before, unit := findScaledUnit(text); unit != "" && wordsBeforeUnit.MatchString(before) {
			return problem.Errorf("file: a caption or remark says that amounts are in units of %s; write each amount in full, such as 12500.00, and remove that line", unit)
		}
	}
	return nil
}
