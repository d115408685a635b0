package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/token"
)

// DefaultCurrency is the currency of the simulation, and of a table that names none.
const DefaultCurrency = "EUR"

// maxInstitutions keeps a column of merchants or banks from being taken for the members of a network.
const maxInstitutions = 500

// paymentTable reads the rows of one table of payments.
type paymentTable struct {
	*Reader
	file     uint16
	zone     *time.Location
	currency string // for rows without one

	unit          string // of the column "amount"
	isUnitInDoubt bool   // check --file would read it as minor units
	hasDecimals   bool   // or a currency sign, in the column "amount"
	hasAmounts    bool   // in the column "amount"
	points        decimalPoints

	labels        *labelReader
	subjects      []subjectColumn
	facts         []factColumn
	refundColumns []listfile.Column // all, but without the field result, which is a label here
	detailColumns [len(DetailFields)][]int
	// These have the indexes of a field's columns.
	id, time, amount, amountDecimal, reported, institution, oldDecision, scenario, refund []int
}

type factColumn struct {
	index int
	name  string
}

// ReadPayments reads the table that OpenPayments has opened last. It calls progress with the number of rows.
func (r *Reader) ReadPayments(name string, rows *listfile.RowReader, progress func(int)) error {
	t := r.newPaymentTable(rows)
	r.zone = rows.Zone()
	r.builder.history.Files = append(r.builder.history.Files, name)
	if len(t.labels.fraud)+len(t.labels.result) == 0 {
		r.odd.unlabelledFiles = append(r.odd.unlabelledFiles, name)
	}
	count := 0
	err := r.forEachRow(rows, func(row *listfile.Row) error {
		if count++; count%4096 == 0 {
			progress(count)
		}
		return t.readRow(row)
	})
	if err != nil {
		return err
	}
	if t.isUnitInDoubt && t.hasAmounts {
		title := rows.Columns[t.amount[0]].Name
		r.hasDecimals[title] = r.hasDecimals[title] || t.hasDecimals
	}
	if t.hasAmounts {
		r.remarks.Units = appendOnce(r.remarks.Units, t.unit)
	}
	r.noteZone(rows)
	r.builder.history.LacksZone = r.builder.history.LacksZone || r.isZoneGuessed(rows)
	return nil
}

func (r *Reader) newPaymentTable(rows *listfile.RowReader) *paymentTable {
	columns := indexColumns(rows.Columns)
	t := &paymentTable{
		Reader: r, file: uint16(len(r.builder.history.Files)), zone: rows.Zone(),
		currency: cmp.Or(r.options.Currency, DefaultCurrency), subjects: findSubjectColumns(rows.Columns),
		id: columns[fieldID], time: columns[fieldTime], amount: columns[fieldAmount], amountDecimal: columns[fieldAmountDecimal],
		labels: newLabelReader(rows.Columns), reported: columns[fieldReported],
		institution: columns[fieldInstitution], oldDecision: columns[fieldOldDecision], scenario: columns[fieldScenario],
		refund: columns[fieldRefund], refundColumns: slices.Clone(rows.Columns),
	}
	for _, i := range columns[fieldResult] {
		t.refundColumns[i].Field = ""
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
	case t.options.Amounts == client.AmountsFen, listfile.TitleSaysMinorUnits(title):
		t.unit = MinorUnits
	default:
		t.isUnitInDoubt = !rows.InYuan() && !hasColumn(t.mapped, fieldAmount)
	}
	if t.options.Currency == "" && (strings.Contains(title, "元") || strings.Contains(title, "分") && listfile.TitleSaysMinorUnits(title)) {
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
	isMarked, err := t.readRefundMark(row)
	if err != nil {
		return err
	}
	l, labelErr := t.labels.read(row.Cells)
	status := t.labels.readStatus(row.Cells)
	if l.step = cmp.Or(l.step, status.step); l.result == outcome.None && status.result.IsFinding() {
		l = status
	}
	if status.result == outcome.Reversed {
		amount.minor, amount.isRefund = max(amount.minor, -amount.minor), false
	}
	if isMarked || amount.isRefund || l.step == listfile.StepRefunded && amount.minor == 0 && !amount.isMissing {
		return t.readReversal(row, amount, details, l)
	}
	p := Payment{Amount: amount.minor, Line: uint32(row.Line), File: t.file}
	if err := t.readTimes(&p, row.Cells); err != nil {
		return err
	}
	if labelErr != nil {
		return labelErr
	}
	if err := cmp.Or(t.readLabels(&p, l, status.result, row.Cells), t.readInstitution(&p, row.Cells), t.points.add(row, t.amount, t.amountDecimal)); err != nil {
		return err
	}
	t.readSubjects(&p, row.Cells, details.Channel)
	t.readFacts(row.Cells)
	t.addRemarks(amount, details)
	payment := details.Payment
	payment.TransactionID = t.readTransactionID(row.Cells, t.id)
	t.builder.Add(p, payment)
	return nil
}

func (t *paymentTable) readFacts(cells []string) {
	for _, c := range t.facts {
		if value := cells[c.index]; value != "" {
			t.builder.addFact(risk.Fact{Name: c.name, Value: value})
		}
	}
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
	for _, c := range details.customWords {
		t.odd.customWords.Add(c.field, c.word, 1, "", 0)
	}
	for _, field := range details.unreadable {
		t.remarks.Unreadable[field]++
	}
}

func (t *paymentTable) readAmount(cells []string, d *details) (amount, error) {
	text, unit := firstFilled(cells, t.amount), t.unit
	switch {
	case !isMissing(text):
		t.hasAmounts = true
		t.hasDecimals = t.hasDecimals || strings.Trim(text, "+-0123456789") != ""
	case !isMissing(firstFilled(cells, t.amountDecimal)):
		text, unit = firstFilled(cells, t.amountDecimal), MajorUnits
		t.remarks.Units = appendOnce(t.remarks.Units, unit)
	default:
		return amount{isMissing: true}, nil
	}
	t.builder.history.fields[fieldAmount] = true
	return parseAmount(text, unit, d.Currency, d.decimals)
}

func isMissing(text string) bool { return text == "" || token.IsMissing(text) }

func (t *paymentTable) readTimes(p *Payment, cells []string) error {
	at, isMidnight, err := parsePaymentTime(firstFilled(cells, t.time), t.zone)
	if err != nil {
		return err
	}
	t.paymentRows++
	if isMidnight {
		t.odd.atMidnight++
	}
	p.At = at
	p.ReportedAt, err = parseReportTime(firstFilled(cells, t.reported), t.zone)
	return err
}

func (t *paymentTable) readLabels(p *Payment, l label, status outcome.Result, cells []string) (err error) {
	if l.result == outcome.None && p.ReportedAt != 0 { // only a fraud is reported
		l = label{result: outcome.ConfirmedFraud, step: listfile.StepFraud, isChargeback: true}
	}
	p.Label, p.steps, p.WasChargedBack = unlabelled, l.step, l.isChargeback
	if l.result != outcome.None {
		p.Label = scorecard.LabelOf(l.result)
		t.remarks.HasLabels = true
		t.remarks.HasChargebacks = t.remarks.HasChargebacks || l.isChargeback
	}
	if scenario := firstFilled(cells, t.scenario); scenario != "" {
		t.builder.history.IsSimulated = true
		if p.Scenario, err = parseScenario(scenario); err != nil {
			return err
		}
	}
	p.Old, p.Authorization, err = parseOldDecision(firstFilled(cells, t.oldDecision))
	for _, result := range [...]outcome.Result{status, l.result} {
		if result.IsAuthorization() { // a failure outweighs an approval in another column
			p.Authorization = max(p.Authorization, result)
		}
	}
	return err
}

// readInstitution numbers the institutions. Rows that name none are one more institution.
func (t *paymentTable) readInstitution(p *Payment, cells []string) error {
	name := listfile.RemoveZeroDecimals(firstFilled(cells, t.institution))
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
