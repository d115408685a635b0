package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A table about a fraud case may identify suspects, victims and police officers. Only the suspects
// are imported into the blacklist. If the table identifies only victims, they are imported with the
// role "victim".

// Role prefixes of fields, as in victim.phone.
const (
	suspectPrefix = "suspect."
	victimPrefix  = "victim."
	staffPrefix   = "staff."
)

// rolePrefixes maps title prefixes to a payment party or to a role in a case.
var rolePrefixes = []struct{ prefix, role string }{
	{"收款方", "payee."}, {"收款人", "payee."}, {"收款", "payee."}, {"收方", "payee."}, {"转入方", "payee."}, {"转入", "payee."}, {"入账", "payee."},
	{"付款方", "payer."}, {"付款人", "payer."}, {"付款", "payer."}, {"付方", "payer."}, {"转出方", "payer."}, {"转出", "payer."}, {"汇款人", "payer."}, {"汇款", "payer."}, {"扣款", "payer."},
	{"payee_", "payee."}, {"payer_", "payer."}, {"beneficiary_", "payee."}, {"recipient_", "payee."}, {"receiver_", "payee."}, {"to_", "payee."}, {"sender_", "payer."}, {"remitter_", "payer."}, {"from_", "payer."},
	{"犯罪嫌疑人", suspectPrefix}, {"嫌疑人", suspectPrefix}, {"嫌疑", suspectPrefix}, {"涉案人员", suspectPrefix}, {"涉案人", suspectPrefix}, {"涉案", suspectPrefix}, {"涉诈", suspectPrefix}, {"涉赌", suspectPrefix}, {"可疑", suspectPrefix}, {"诈骗", suspectPrefix},
	{"被举报人", suspectPrefix}, {"被举报", suspectPrefix}, {"对方", suspectPrefix}, {"suspect_", suspectPrefix}, {"suspects_", suspectPrefix}, {"fraudster_", suspectPrefix}, {"offender_", suspectPrefix},
	{"受害人", victimPrefix}, {"受害者", victimPrefix}, {"被害人", victimPrefix}, {"受骗人", victimPrefix}, {"被骗人", victimPrefix}, {"事主", victimPrefix}, {"报案人", victimPrefix}, {"victim_", victimPrefix}, {"victims_", victimPrefix},
	{"承办民警", staffPrefix}, {"办案民警", staffPrefix}, {"民警", staffPrefix}, {"承办人", staffPrefix}, {"办案人", staffPrefix}, {"经办人员", staffPrefix}, {"经办人", staffPrefix}, {"经办", staffPrefix}, {"填报人", staffPrefix}, {"填表人", staffPrefix},
	{"审核人", staffPrefix}, {"店员", staffPrefix}, {"收银员", staffPrefix}, {"操作员", staffPrefix}, {"举报人", staffPrefix}, {"客户经理", staffPrefix}, {"officer_", staffPrefix}, {"handler_", staffPrefix}, {"reporter_", staffPrefix}, {"clerk_", staffPrefix},
}

// counterpartyWord means "the other party". Victims use it in titles to refer to the suspect.
const counterpartyWord = "对方"

// paymentRoles maps a role in a fraud case to the matching party of a payment, as a field prefix.
var paymentRoles = map[string]string{"victim": "payer.", "suspect": "payee."}

// splitRole splits a title into its role prefix and the remainder.
func splitRole(title string) (role, rest string) { return splitNormalisedRole(NormaliseTitle(title)) }

func splitNormalisedRole(name string) (role, rest string) {
	for _, word := range rolePrefixes {
		if rest, found := strings.CutPrefix(name, word.prefix); found {
			return word.role, strings.Trim(rest, "_的")
		}
	}
	return "", name
}

// isContact reports whether a title refers to a contact person.
func isContact(title string) bool {
	name := NormaliseTitle(title)
	return strings.HasPrefix(name, "联系") || strings.HasPrefix(name, "contact")
}

// personalKinds are the kinds of identifiers that suspects and victims can both have.
var personalKinds = []risk.Kind{risk.KindPerson, risk.KindPhone, risk.KindEmail, risk.KindCard, risk.KindAccount, risk.KindWallet}

// caseAttribute matches words that describe the case rather than a person, such as "count" in the
// title "victim count".
var caseAttribute = regexp.MustCompile(`^数|(?:金额|数|类型|类别|时间|日期|原因|地点|地址|情况|手法|方式|等级|标志|标识|状态|amount|count|type|time|date|reason)$`)

// identifierColumns groups the indexes of a list's identifier columns by role.
type identifierColumns struct {
	suspects, victims, contacts, payers, payees []int
	persons                                     []int // personal identifiers whose title has no role prefix
	otherKinds                                  []int // merchants, devices and other kinds
	// These flags are set if any title mentions the role. Columns without identifiers, such as
	// "victim name", also count.
	mentionsSuspects, mentionsVictims bool
}

func (r *RowReader) groupByRole(titles []string, o *RowOptions) (columns identifierColumns) {
	titlesInFile := r.existingTitles(titles)
	for col, title := range titles {
		if r.isUnmappedJSON && !slices.Contains(titlesInFile, title) {
			continue
		}
		role, rest := splitRole(title)
		if !caseAttribute.MatchString(rest) {
			columns.mentionsSuspects = columns.mentionsSuspects || role == suspectPrefix
			columns.mentionsVictims = columns.mentionsVictims ||
				role == victimPrefix ||
				strings.HasPrefix(title, counterpartyWord)
		}
		kind, isKind := fieldKind(o.field(title))
		if !isKind {
			continue
		}
		group := &columns.otherKinds
		switch {
		case role == suspectPrefix:
			group = &columns.suspects
		case role == victimPrefix:
			group = &columns.victims
		case isContact(title):
			group = &columns.contacts
		case role == "payer.":
			group = &columns.payers
		case role == "payee.":
			group = &columns.payees
		case slices.Contains(personalKinds, kind):
			group = &columns.persons
		}
		*group = append(*group, col)
	}
	return columns
}

// excludedColumns returns the identifier columns that must not be imported, such as an officer's
// phone. If the titles are ambiguous, it returns an error that asks the user to map the columns
// explicitly.
func (r *RowReader) excludedColumns(titles []string, o *RowOptions) (excluded []int, err error) {
	if !r.isBlacklist {
		return nil, nil
	}
	columns := r.groupByRole(titles, o)
	ambiguous := []int(nil)
	switch {
	case len(columns.suspects) > 0:
		excluded = slices.Concat(columns.contacts, columns.victims)
		if columns.mentionsVictims {
			excluded = slices.Concat(excluded, columns.persons, columns.payers)
		}
	case len(columns.payers) > 0 && len(columns.payees) > 0:
		ambiguous = columns.payers
	case !columns.mentionsSuspects && !columns.mentionsVictims:
	case columns.mentionsVictims && len(columns.persons) > 0:
		ambiguous = columns.persons
	case len(columns.otherKinds) > 0:
		excluded = slices.Concat(columns.contacts, columns.victims)
	case len(columns.persons)+len(columns.victims)+len(columns.payers)+len(columns.payees) > 0:
		excluded = columns.contacts
	default:
		ambiguous = columns.contacts
	}
	if len(ambiguous) == 0 || slices.ContainsFunc(r.Columns, func(c Column) bool { return isIdentifier(c.Field) }) {
		return excluded, nil
	}
	title := titles[ambiguous[0]]
	return nil, problem.Errorf("line %d: header: %q may belong to a victim or to another person who must not be listed; %s", r.headerLine, title,
		problem.Remedy("specify which columns to import, for example --column %s",
			"specify which columns to import, for example %s under “Columns”", problem.Mapping{Title: title, Field: o.field(title)}))
}

// existingTitles returns the titles that actually occur in the file. For JSON without column
// mappings, titles also holds every field name, so the keys are read from the file instead.
func (r *RowReader) existingTitles(titles []string) []string {
	if !r.isUnmappedJSON {
		return titles
	}
	lines, _ := r.lines.peekLines() // these lines were already read without error
	return r.firstKeys(lines)
}

// setVictimRole sets the role to "victim" if the list's identifiers belong to victims. A record has
// only one role, so mixing victim columns with other identifier columns is an error.
func (r *RowReader) setVictimRole(titles []string) error {
	if !r.isBlacklist {
		return nil
	}
	victimIndex := noColumn
	var otherTitle string
	titlesInFile := r.existingTitles(titles)
	for i, c := range r.Columns {
		if !isIdentifier(c.Field) || !slices.Contains(titlesInFile, titles[r.columnIndexes[i]]) {
			continue
		}
		if role, _ := splitRole(c.Name); role == victimPrefix {
			victimIndex = i
		} else {
			otherTitle = c.Name
		}
	}
	if victimIndex < 0 {
		return nil
	}
	victimTitle := r.Columns[victimIndex].Name
	if otherTitle != "" {
		return problem.Errorf("column: %q identifies victims, but %q does not; import the two columns separately", victimTitle, otherTitle)
	}
	role := slices.IndexFunc(r.Columns, func(c Column) bool { return c.Field == "role" })
	if role < 0 {
		role = len(r.Columns)
		r.Columns = append(r.Columns, Column{Name: victimTitle, Field: "role"})
		r.columnIndexes = append(r.columnIndexes, noColumn)
	}
	// Add a helper column that fills in the role of each row.
	r.helperColumns = append(r.helperColumns, auxiliaryColumn{
		Column:  Column{Name: victimTitle, Field: helperVictimRole},
		index:   r.columnIndexes[victimIndex],
		targets: []int{role},
	})
	return nil
}

// noColumn is the column index of a field that has no column in the file.
const noColumn = -1
