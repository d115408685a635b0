package listfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// The name of a person or company is an identifier only with the prefix "name/". The reader adds
// the prefix in a column that the user has mapped, if its title or the mapping says "name".

// nameSuffix turns a kind into the field for its names: company_name.
const nameSuffix = "_name"

var (
	nameTitle = regexp.MustCompile(`(?:名称|名稱|姓名|名字|户名|全称|names?)$`)
	// prefixedValue matches a value that already says what it is: name/… or country/document/number.
	prefixedValue = regexp.MustCompile(`^(?i:name|[a-z]{2}|cn-id)/`)
)

func hasNames(kind risk.Kind) bool {
	return kind == risk.KindPerson || kind == risk.KindCompany || kind == risk.KindAgent
}

// separateNameColumns replaces each field such as company_name with its kind, and records the title.
func (o *RowOptions) separateNameColumns() {
	o.Columns, o.nameTitles = slices.Clone(o.Columns), slices.Clone(o.nameTitles)
	for i, c := range o.Columns {
		field, hasSuffix := strings.CutSuffix(c.Field, nameSuffix)
		if kind, _ := fieldKind(field); hasSuffix && hasNames(kind) {
			o.Columns[i].Field = field
			o.nameTitles = append(o.nameTitles, c.Name)
		}
	}
}

// findNameColumns adds a helper for each mapped column that has names.
func (r *RowReader) findNameColumns(o *RowOptions) {
	for i, c := range r.Columns {
		kind, _ := fieldKind(c.Field)
		if c.Field == "value" {
			kind = r.kind
		}
		saysName := slices.Contains(o.nameTitles, c.Name) || nameTitle.MatchString(NormaliseTitle(c.Name))
		if hasNames(kind) && saysName {
			column := Column{Name: c.Name, Field: helperName}
			helper := auxiliaryColumn{Column: column, index: r.columnIndexes[i], targets: []int{i}}
			r.helperColumns = append(r.helperColumns, helper)
		}
	}
}

// The most digits that a name may have. The numbers of documents have more.
const maxNameDigits, maxCompanyNameDigits = 4, 10

// numberedCompany matches words beside a number, as in "4815162 Ontario Limited" or 第61398厂. It does not
// match a number after the short name of its register, as in "HRB 123456".
var numberedCompany = regexp.MustCompile(`^[\d-]+[ ,]+\pL[\pL.]|\p{Han}.*\p{Han}|(?:^| )\pL{2,}\.?,? .*\pL{2,}\.?$|\pL{5}`)

// addNamePrefix returns a cell as name/…. A cell that may be a number, even a mistyped or masked
// one, is returned unchanged, so that it is verified as a number.
func addNamePrefix(cell string, kind risk.Kind) string {
	name := normaliseCell(cell)
	digits, letters := 0, 0
	for _, c := range name {
		if unicode.IsDigit(c) {
			digits++
		} else if unicode.IsLetter(c) {
			letters++
		}
	}
	isNumberedCompany := kind != risk.KindPerson && digits <= maxCompanyNameDigits &&
		strings.ContainsFunc(name, isWordBreak) && numberedCompany.MatchString(name)
	mayBeNumber := (digits > maxNameDigits || digits >= letters) && !isNumberedCompany || strings.ContainsAny(name, "*#")
	if mayBeNumber || token.IsMissing(name) || prefixedValue.MatchString(name) {
		return cell
	}
	return "name/" + name
}

func isWordBreak(c rune) bool { return c == ' ' || unicode.Is(unicode.Han, c) }
