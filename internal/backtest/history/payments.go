package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// DefaultCurrency is the currency of the simulation, and of a table that names none.
const DefaultCurrency = "EUR"

// maxInstitutions keeps a column of merchants or banks from being taken for the members of a network.
const maxInstitutions = 500

// paymentTable reads the rows of one table of payments.
type paymentTable struct {
	*Reader
	file     uint16
	columns  []listfile.Column
	zone     *time.Location
	currency string // for rows without one

	unit          string // of the column "amount"
	isUnitInDoubt bool   // check --file would read it as minor units, and no row has had decimals yet
	hasAmounts    bool   // in the column "amount"
	points        decimalPoints

	subjects      []subjectColumn
	facts         []factColumn
	detailColumns [len(DetailFields)][]int
	// These have the indexes of a field's columns.
	id, time, amount, amountDecimal, label, reported, institution, oldDecision, scenario, refund []int
}

type factColumn struct {
	index int
	name  string
}

// ReadPayments reads the table that OpenPayments has opened last. It calls progress with the number of rows.
func (r *Reader) ReadPayments(name string, rows *listfile.RowReader, progress func(int)) error {
	t := r.newPaymentTable(rows)
	r.builder.history.Files = append(r.builder.history.Files, name)
	count := 0
	err := forEachRow(rows, func(row *listfile.Row) error {
		if count++; count%4096 == 0 {
			progress(count)
		}
		return t.readRow(row)
	})
	if err != nil {
		return err
	}
	if t.isUnitInDoubt && t.hasAmounts {
		return problem.Usage.Wrap(problem.Errorf("amounts: all amounts are whole numbers, so their unit is not clear; " +
			"add --amounts fen for minor units such as cents, or --amounts yuan for major units"))
	}
	if t.hasAmounts {
		r.remarks.Units = appendOnce(r.remarks.Units, t.unit)
	}
	r.noteZone(rows)
	return nil
}

func (r *Reader) newPaymentTable(rows *listfile.RowReader) *paymentTable {
	columns := indexColumns(rows.Columns)
	t := &paymentTable{
		Reader: r, file: uint16(len(r.builder.history.Files)), columns: rows.Columns, zone: rows.Zone(),
		currency: cmp.Or(r.options.Currency, DefaultCurrency), subjects: findSubjectColumns(rows.Columns),
		id: columns[fieldID], time: columns[fieldTime], amount: columns[fieldAmount], amountDecimal: columns[fieldAmountDecimal],
		label: slices.Concat(columns[fieldFraud], columns[fieldResult]), reported: columns[fieldReported],
		institution: columns[fieldInstitution], oldDecision: columns[fieldOldDecision], scenario: columns[fieldScenario],
		refund: columns[fieldRefund],
	}
	for i, field := range DetailFields {
		t.detailColumns[i] = columns[field]
	}
	for i, c := range rows.Columns {
		if name, isFact := strings.CutPrefix(c.Field, risk.FactPrefix); isFact {
			t.facts = append(t.facts, factColumn{i, name})
		}
	}
	if len(t.amount) > 0 {
		t.chooseUnit(rows, rows.Columns[t.amount[0]].Name)
	}
	return t
}

// chooseUnit follows the user, then the title. Other amounts are in major units.
func (t *paymentTable) chooseUnit(rows *listfile.RowReader, title string) {
	t.unit = MajorUnits
	switch {
	case t.options.Amounts == client.AmountsYuan:
	case t.options.Amounts == client.AmountsFen, titleSaysMinorUnits(title):
		t.unit = MinorUnits
	default:
		t.isUnitInDoubt = !rows.InYuan() && !hasColumn(t.mapped, fieldAmount)
	}
	if t.options.Currency == "" && strings.ContainsAny(title, "元分") {
		t.currency = "CNY"
	}
	rows.SetDefaultUnit(string(client.AmountsYuan))
	if t.unit == MinorUnits {
		rows.SetDefaultUnit(string(client.AmountsFen))
	}
}

func (t *paymentTable) readRow(row *listfile.Row) error {
	var detailTexts detailCells
	for i, indexes := range t.detailColumns {
		detailTexts[i] = firstFilled(row.Cells, indexes)
	}
	details, err := t.detailsOf(detailTexts, t.currency)
	if err != nil {
		return err
	}
	amount, err := t.readAmount(row.Cells, details)
	if err != nil {
		return err
	}
	isMarked, err := t.readRefundMark(row.Cells)
	if err != nil {
		return err
	}
	if isMarked || amount.isRefund {
		return t.readRefund(row, amount, details)
	}
	p := Payment{Amount: amount.minor, Line: uint32(row.Line), File: t.file}
	if err := t.readTimes(&p, row.Cells); err != nil {
		return err
	}
	if err := cmp.Or(t.readLabels(&p, row.Cells), t.readInstitution(&p, row.Cells), t.points.add(row, t.amount, t.amountDecimal)); err != nil {
		return err
	}
	t.readSubjects(&p, row.Cells, details.Channel)
	for _, c := range t.facts {
		if value := row.Cells[c.index]; value != "" {
			t.builder.addFact(risk.Fact{Name: c.name, Value: value})
		}
	}
	t.addRemarks(amount, details)
	payment := details.Payment
	payment.TransactionID = firstFilled(row.Cells, t.id)
	t.builder.Add(p, payment)
	return nil
}

func (t *paymentTable) addRemarks(amount amount, details *details) {
	if amount.isMissing {
		t.remarks.WithoutAmount++
	}
	if amount.isRounded {
		t.remarks.Rounded++
	}
	if details.assumesCurrency {
		t.remarks.AssumedCurrency = t.currency
	}
	for _, field := range details.unreadable {
		t.remarks.Unreadable[field]++
	}
}

func (t *paymentTable) readAmount(cells []string, d *details) (amount, error) {
	text, unit := firstFilled(cells, t.amount), t.unit
	switch {
	case text != "":
		t.hasAmounts = true
		t.isUnitInDoubt = t.isUnitInDoubt && strings.Trim(text, "-0123456789") == ""
	case firstFilled(cells, t.amountDecimal) != "":
		text, unit = firstFilled(cells, t.amountDecimal), MajorUnits
		t.remarks.Units = appendOnce(t.remarks.Units, unit)
	default:
		return amount{isMissing: true}, nil
	}
	t.builder.history.fields[fieldAmount] = true
	return parseAmount(text, unit, d.Currency, d.decimals)
}

func (t *paymentTable) readTimes(p *Payment, cells []string) error {
	paid, err := parseTime(fieldTime, firstFilled(cells, t.time), t.zone)
	if err != nil {
		return err
	}
	if paid.First == 0 {
		return problem.Errorf("time: is missing; fill in when the payment was made, or remove the row")
	}
	reported, err := parseTime(fieldReported, firstFilled(cells, t.reported), t.zone)
	p.At, p.ReportedAt = paid.First, reportedAt(reported)
	return err
}

func (t *paymentTable) readLabels(p *Payment, cells []string) (err error) {
	label := firstFilled(cells, t.label)
	if label == "" && p.ReportedAt != 0 {
		label = fieldFraud // only a fraud is reported
	}
	p.Label = unlabelled
	if label != "" {
		t.remarks.HasLabels = true
		if p.Label, _, err = parseLabel(label); err != nil {
			return err
		}
	}
	if p.IsFraud() && !t.remarks.HasChargebacks {
		t.remarks.HasChargebacks = isChargeback(firstFilled(cells, t.label), t.columns)
	}
	if scenario := firstFilled(cells, t.scenario); scenario != "" {
		t.builder.history.IsSimulated = true
		if p.Scenario, err = parseScenario(scenario); err != nil {
			return err
		}
	}
	p.Old, err = parseOldDecision(firstFilled(cells, t.oldDecision))
	return err
}

// readInstitution numbers the institutions. Rows that name none are one more institution.
func (t *paymentTable) readInstitution(p *Payment, cells []string) error {
	name := firstFilled(cells, t.institution)
	number, isKnown := t.institutions[name]
	if !isKnown && len(t.institutions) == maxInstitutions {
		return problem.Errorf("institution: the column has more than %d values; leave it out with --column TITLE=-", maxInstitutions)
	}
	if !isKnown {
		number = uint16(len(t.institutions))
		t.institutions[strings.Clone(name)] = number
		t.builder.history.fields[fieldInstitution] = len(t.institutions) > 1 || name != ""
	}
	p.Institution = number
	return nil
}
