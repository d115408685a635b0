package listfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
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
			return problem.Errorf("column: %q has amounts in units of %s; write each amount in full, such as 12500.00, and remove the unit from the heading", c.Name, unit)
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

// A table may declare the unit of its amounts, usually yuan or fen (cents). The declaration can be
// above the header, in a separate column or in a remark. Callers look for the unit in the title of
// the amount column, so the reader appends it there: 金额 (amount) becomes 金额(元), amount in yuan.
// A unit already in the title takes precedence.

const (
	yuanUnit = "元"
	fenUnit  = "分"

	unitWords          = `(元|圆|块|分|角|yuan|rmb|cny|fen|cents?|minor units?|美元|美金|港元|港币|欧元|日元|英镑)`
	optionalAllPattern = `(?:均|都|皆|一律|全部)?` // Chinese words for "all"
)

var (
	// unitSentence matches a declaration such as "amounts in yuan" or 单位：元 (unit: yuan). The
	// word 单位 can also mean "organisation", so it matches only if a known unit follows.
	unitSentence = regexp.MustCompile(`(?:单位` + optionalAllPattern + `[为是以]?|units?(?: is| are)?|amounts? (?:are )?(?:all )?in|\bin|[(\[])[ :]*(?:人民币)?[ (]*` + unitWords + `(?:$|[^\p{L}\p{N}])` +
		`|以(?:人民币)?` + unitWords + `(?:为单位|计|表示|列示)|金额` + optionalAllPattern + `[为是按](?:人民币)?` + unitWords + `(?:$|[^\p{L}\p{N}])`)
	// unitCell matches a cell that has only a unit.
	unitCell         = regexp.MustCompile(`^\(?(?:人民币)?[ (]*` + unitWords + `\)*$`)
	unitTitlePattern = regexp.MustCompile(`^(?:(?:金额|计量|计价|货币|币种|amount_|currency_)?(?:单位|units?))$`)
)

// ErrContradictingUnits is returned if a table declares several amount units, or declares a unit
// that conflicts with the amounts already read.
var ErrContradictingUnits = problem.Errorf("amount: the table specifies conflicting units")

// amountUnit is the state of unit detection.
type amountUnit struct {
	isMissing bool   // an amount column has no unit in its title
	unitName  string // yuanUnit, fenUnit or a foreign currency; empty if unknown
	column    int    // index of the unit column, or -1
	// defaultUnit is "yuan", "fen" or ""; see SetDefaultUnit.
	defaultUnit string
}

// SetDefaultUnit sets the unit that the caller assumes if the table declares none: "fen", or "yuan"
// for the major unit of any currency. If a remark declares a unit after amounts were already read
// in the default unit, the two units must agree. Otherwise the reader returns an error.
func (r *RowReader) SetDefaultUnit(unit string) { r.unit.defaultUnit = unit }

func normaliseUnit(word string) string {
	switch word {
	case "元", "圆", "块", "yuan", "rmb", "cny":
		return yuanUnit
	case "分", "fen", "cent", "cents", "minor unit", "minor units":
		return fenUnit
	}
	return word
}

var separatorsToSpaces = strings.NewReplacer(",", " ", ";", " ", "\t", " ", "|", " ", `"`, " ")

// parseUnit returns the unit that a line declares, or "". If the line mentions both CNY and fen,
// the unit is fen.
func parseUnit(text string) (unit string) {
	normalised := separatorsToSpaces.Replace(strings.ToLower(norm.NFKC.String(text)))
	for _, match := range unitSentence.FindAllStringSubmatch(normalised, -1) {
		if word := normaliseUnit(match[1] + match[2] + match[3]); unit == "" || word == fenUnit {
			unit = word
		}
	}
	return unit
}

// minorUnitInTitle matches fen or cents as a unit. The character 分 is also part of words such as 分期
// (instalment) and 积分 (points).
var minorUnitInTitle = regexp.MustCompile(`(?:^|[^\p{Han}]|[额价费]|单位[为是]?|人民币|[美欧港以按])分(?:$|[^\p{Han}]|为单位|计)` +
	`|(?:^|[^a-z]|amount|amt|in)(?:fen|cents?|minor(?:units?)?)(?:$|[^a-z])`)

// TitleSaysMinorUnits reports whether an amount column's title names a minor unit, as 金额(分) and
// amount_cents do.
func TitleSaysMinorUnits(title string) bool {
	return minorUnitInTitle.MatchString(strings.ToLower(norm.NFKC.String(title)))
}

func titleSaysYuan(title string) bool {
	return !TitleSaysMinorUnits(title) && (strings.Contains(title, "元") || strings.Contains(strings.ToLower(title), "yuan"))
}

// titleHasUnit reports whether an amount column's title includes a unit.
func titleHasUnit(title string) bool {
	isInTitle := func(word string) bool { return strings.Contains(title, word) }
	return titleSaysYuan(norm.NFKC.String(title)) || TitleSaysMinorUnits(title) ||
		slices.ContainsFunc([]string{"角", "圆", "美金", "港币", "英镑"}, isInTitle)
}

// findUnit looks for the amount unit in a unit column and in the lines around the header, unless
// the titles already include it. Conflicting units are an error. So is a scaled unit, such as 万元
// (ten thousand yuan).
func (r *RowReader) findUnit(lines []string, header int, titles []string) error {
	if err := r.refuseScaledUnitInLines(lines[:header]); err != nil {
		return err
	}
	r.detectMissingUnit()
	if !r.unit.isMissing {
		return nil
	}
	var records [][]string
	var remarks []string
	for _, text := range lines[min(header+1, len(lines)):] {
		if cells := Cells(text, r.lines.separator); isRemarkOnly(cells) {
			remarks = append(remarks, text)
		} else {
			records = append(records, cells)
		}
	}
	if err := r.refuseScaledUnitInLines(remarks); err != nil {
		return err
	}
	units := []string{r.findUnitColumn(titles, func(col int) string {
		for _, cells := range records {
			if col < len(cells) && cells[col] != "" && normaliseUnitCell(cells[col]) != "" {
				return cells[col]
			}
		}
		return ""
	})}
	for _, text := range slices.Concat(lines[:header], remarks) {
		units = append(units, parseUnit(text))
	}
	for _, unit := range units {
		switch {
		case unit == "" || unit == r.unit.unitName:
		case r.unit.unitName != "":
			return problem.Errorf("%w: %s and %s; put the correct unit in the amount column's heading, such as 金额(元)",
				ErrContradictingUnits, r.unit.unitName, unit)
		default:
			r.unit.unitName = unit
		}
	}
	return r.addUnitToTitles()
}

func (r *RowReader) detectMissingUnit() {
	r.unit.column = -1
	r.unit.isMissing = slices.ContainsFunc(r.Columns, func(c Column) bool { return isAmount(c) && !titleHasUnit(c.Name) })
}

func (r *RowReader) addUnitToTitles() error {
	if r.unit.unitName == "" {
		return nil
	}
	if r.unit.unitName == "角" { // jiao, a tenth of a yuan
		return problem.Errorf("file: the amounts are declared in 角 (tenths of a yuan); convert them to yuan and name the column 金额(元)")
	}
	for i := range r.Columns {
		c := &r.Columns[i]
		if !isAmount(*c) || titleHasUnit(c.Name) {
			continue
		}
		if c.Field == "amount_decimal" && r.unit.unitName == fenUnit {
			return problem.Errorf("column: %q is read in major units, but the table declares its amounts in fen; convert them to major units, such as 12.50, or %s",
				c.Name, mapColumnRemedy(c.Name, "amount"))
		}
		c.Name += "(" + r.unit.unitName + ")"
		r.hasMajorUnits = r.hasMajorUnits || c.Field == "amount" && r.unit.unitName != fenUnit
	}
	return nil
}

// isRemarkOnly reports whether a row has a remark about the table and no values.
func isRemarkOnly(cells []string) bool {
	filledCount := 0
	for _, cell := range cells {
		cell = strings.Trim(cell, quoteCutset)
		if cell == "" {
			continue
		}
		filledCount++
		if filledCount > 2 || isNumberOrID(cell) {
			return false
		}
	}
	return filledCount > 0
}

// findUnitColumn looks for a column that gives the unit of each row, and returns the first row's
// unit. The currency column can serve this purpose. firstCell returns the first value in a column.
func (r *RowReader) findUnitColumn(titles []string, firstCell func(col int) string) (unit string) {
	for col, title := range titles {
		hasUnitTitle := unitTitlePattern.MatchString(NormaliseTitle(title))
		if i := slices.Index(r.columnIndexes, col); i >= 0 && r.Columns[i].Field != "currency" {
			continue
		}
		cell := normaliseUnitCell(firstCell(col))
		match := unitCell.FindStringSubmatch(cell)
		if match != nil && (hasUnitTitle || match[1] != "cny" && match[1] != "rmb") {
			r.unit.column = col
			unit = normaliseUnit(match[1])
		} else if hasUnitTitle && (cell == "" || isScaledUnit(cell)) {
			r.unit.column = col
		}
		if r.unit.column == col {
			r.Unused = slices.DeleteFunc(r.Unused, func(name string) bool { return name == title })
			return unit
		}
	}
	return ""
}

func normaliseUnitCell(cell string) string { return strings.ToLower(normaliseCell(cell)) }

func isScaledUnit(cell string) bool {
	_, unit := findScaledUnit(cell)
	return unit != ""
}

// refuseDifferentRowUnit returns an error for a row whose unit differs from the unit of the first rows.
func (r *RowReader) refuseDifferentRowUnit(fields []string) error {
	if !r.unit.isMissing || r.unit.column < 0 || r.unit.column >= len(fields) {
		return nil
	}
	cell := normaliseUnitCell(fields[r.unit.column])
	match := unitCell.FindStringSubmatch(cell)
	switch {
	case match != nil && normaliseUnit(match[1]) != r.unit.unitName, match == nil && isScaledUnit(cell):
		return problem.Errorf("amount: the unit %s differs from the unit of the first rows; use the same unit in every row", cell)
	}
	return nil
}

// checkAmountUnitRemark reports whether rec is a remark that declares a unit. It returns an error if
// earlier amounts were read in a different unit.
func (r *RowReader) checkAmountUnitRemark(rec *record) (isRemark bool, err error) {
	if !r.unit.isMissing || !isRemarkOnly(rec.fields) {
		return false, nil
	}
	if err := r.refuseScaledUnitInLines([]string{rec.text}); err != nil {
		return true, fmt.Errorf("%w: %w", ErrContradictingUnits, err)
	}
	unit := parseUnit(rec.text)
	if unit == "" ||
		unit == r.unit.unitName ||
		r.unit.unitName == "" && (unit == fenUnit) == (r.unit.defaultUnit == "fen") && r.unit.defaultUnit != "" {
		return unit != "", nil
	}
	return true, problem.Errorf("%w: line %d declares the unit %s, but earlier amounts were not read in that unit; put the unit in the amount column's heading, such as 金额(%s)",
		ErrContradictingUnits, rec.line, unit, unit)
}
