package history

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
)

// The fields that a history has in addition to those of a check.
const (
	fieldPayer       = "payer"
	fieldPayee       = "payee"
	fieldFraud       = "fraud"
	fieldResult      = "result" // read where there is no fraud
	fieldReported    = "reported"
	fieldInstitution = "institution"
	fieldOldDecision = "old_decision"
	fieldScenario    = "tx_fraud_scenario"

	fieldID            = "transaction_id"
	fieldTime          = "time"
	fieldAmount        = "amount"
	fieldAmountDecimal = "amount_decimal"
	fieldCurrency      = "currency"
	fieldRefund        = "is_refund"
	fieldTerminal      = "payee.terminal"
)

// IgnoredScenarioTitle is the title of a column in generated payments that is meant for people. A replay
// neither reads it nor reports it as unused.
const IgnoredScenarioTitle = "fraud_scenario"

var (
	paymentFields = append(client.PaymentRowOptions(listfile.RowOptions{}).Fields,
		fieldPayer, fieldPayee, fieldFraud, fieldResult, listfile.RowStatus, fieldReported, fieldInstitution, fieldOldDecision, fieldScenario)
	outcomeFields = []string{fieldID, fieldFraud, fieldResult, fieldReported, fieldTime}

	fieldsByTitle = map[string]string{
		"payer_id": fieldPayer, "payee_id": fieldPayee, "reported_at": fieldReported,
		"is_fraud": fieldFraud, "isfraud": fieldFraud, "是否欺诈": fieldFraud,
	}
)

// fallbackTitles apply only if no other column has their field. For example, 付款方 beside 付款方账号 is a name.
// Of several for one field, the first applies.
var fallbackTitles = []listfile.Column{
	{Name: "付款方", Field: fieldPayer}, {Name: "付款人", Field: fieldPayer}, {Name: "收款方", Field: fieldPayee}, {Name: "收款人", Field: fieldPayee},
	{Name: "欺诈", Field: fieldFraud}, {Name: "欺诈标签", Field: fieldFraud}, {Name: "欺诈标记", Field: fieldFraud}, {Name: "欺诈标志", Field: fieldFraud},
	{Name: "支付时间", Field: fieldTime}, {Name: "付款时间", Field: fieldTime}, {Name: "支付金额", Field: fieldAmount}, {Name: "refund", Field: fieldRefund},
}

// addFallbackTitles adds all fallback titles to o, so that they help to find the header. It returns a function
// that removes those which a table does not need.
func addFallbackTitles(o *listfile.RowOptions) (narrow func(titles []string, mapped []listfile.Column)) {
	fallbacks := slices.DeleteFunc(slices.Clone(fallbackTitles), func(c listfile.Column) bool { return o.Titles[c.Name] != "" })
	for _, c := range fallbacks {
		o.Titles[c.Name] = c.Field
	}
	return func(titles []string, mapped []listfile.Column) {
		for _, c := range fallbacks {
			delete(o.Titles, c.Name)
		}
		for _, c := range fallbacks {
			fields := fieldsOf(titles, o.Titles)
			for _, m := range mapped {
				fields = append(fields, m.Field)
			}
			if !slices.ContainsFunc(fields, func(field string) bool { return supplies(field, c.Field) }) {
				o.Titles[c.Name] = c.Field
			}
		}
	}
}

// fieldsOf returns the field that each title suggests.
func fieldsOf(titles []string, extraTitles map[string]string) (fields []string) {
	for _, title := range titles {
		fields = append(fields, cmp.Or(extraTitles[listfile.NormaliseTitle(title)], listfile.FieldOf(title)))
	}
	return fields
}

// supplies reports whether a column of one field makes a column of the wanted field unnecessary.
func supplies(field, wanted string) bool {
	subject, isSubject := parseSubjectField(field)
	return field == wanted || isSubject && subject.role.String() == wanted || field == fieldAmountDecimal && wanted == fieldAmount
}

// handbookColumns are read like the user's mappings. They are those of the Fraud Detection Handbook.
var handbookColumns = []listfile.Column{
	{Name: "tx_datetime", Field: fieldTime}, {Name: "customer_id", Field: fieldPayer},
	{Name: "tx_amount", Field: fieldAmount}, {Name: "tx_fraud", Field: fieldFraud},
}

// fieldSynonyms are further names that a mapping may use for a field.
var fieldSynonyms = map[string]string{"customer": fieldPayer, "terminal": fieldTerminal, "scenario": fieldScenario}

// mappings are the user's --column flags. Each applies to the tables that have its title.
type mappings []listfile.Column

// resolve returns a flag as it applies to a table with these titles.
func resolve(flag listfile.Column, titles []string) (c listfile.Column, hasTitle bool) {
	flag.Field = cmp.Or(fieldSynonyms[flag.Field], flag.Field)
	meansTheSame := func(title string) bool { return listfile.FieldOf(title) == listfile.FieldOf(flag.Name) }
	return flag, slices.ContainsFunc(titles, meansTheSame)
}

// possibleTitles helps the reader to find the header.
func (m mappings) possibleTitles() []listfile.Column {
	return slices.Concat(m, handbookColumns)
}

// forOutcomes returns the mappings for a table of outcomes, and the flags that it has used.
func (m mappings) forOutcomes(titles []string) (columns []listfile.Column, used mappings) {
	for _, flag := range m {
		c, hasTitle := resolve(flag, titles)
		if hasTitle && (c.Field == "-" || slices.Contains(outcomeFields, c.Field)) && (c.Field != fieldTime || !hasColumn(columns, fieldTime)) {
			columns = append(columns, c)
			used = append(used, flag)
		}
	}
	return withHandbookColumns(columns, titles, outcomeFields), used
}

// forPayments returns the mappings for a table of payments. A flag that fits neither this table nor the
// outcomes stays among them, so that the reader refuses it. The time of a report comes from the
// outcomes alone if they have it, because both tables may call their column "time".
func (m mappings) forPayments(titles []string, usedByOutcomes mappings) (columns []listfile.Column) {
	for _, flag := range m {
		c, hasTitle := resolve(flag, titles)
		if !slices.Contains(usedByOutcomes, flag) || hasTitle && c.Field != fieldReported {
			columns = append(columns, c)
		}
	}
	return withHandbookColumns(columns, titles, paymentFields)
}

// withHandbookColumns adds the Handbook's mappings. They displace a column with the field's own title only in a
// table that has the Handbook's time and customer, because other tables have a customer_id too.
func withHandbookColumns(columns []listfile.Column, titles, fields []string) []listfile.Column {
	ownFields := fieldsOf(titles, fieldsByTitle)
	isHandbook := slices.Contains(ownFields, "tx_datetime") && slices.Contains(ownFields, "customer_id") && !slices.Contains(ownFields, fieldPayer)
	for _, usual := range handbookColumns {
		if !isHandbook && slices.Contains(ownFields, usual.Field) {
			continue
		}
		isUsual := func(title string) bool { return listfile.NormaliseTitle(title) == usual.Name }
		isReplaced := slices.ContainsFunc(columns, func(c listfile.Column) bool { return c.Field == usual.Field || isUsual(c.Name) })
		if i := slices.IndexFunc(titles, isUsual); i >= 0 && !isReplaced && slices.Contains(fields, usual.Field) {
			columns = append(columns, listfile.Column{Name: titles[i], Field: usual.Field})
		}
	}
	return columns
}

// cellsByField finds the cells of a row. It has the indexes of each field's columns.
type cellsByField map[string][]int

func indexColumns(columns []listfile.Column) cellsByField {
	indexes := cellsByField{}
	for i, c := range columns {
		indexes[c.Field] = append(indexes[c.Field], i)
	}
	return indexes
}

// firstFilled returns the first value in these columns of a row.
func firstFilled(cells []string, indexes []int) string {
	for _, i := range indexes {
		if cells[i] != "" {
			return cells[i]
		}
	}
	return ""
}
