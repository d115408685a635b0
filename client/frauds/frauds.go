// Package frauds turns an institution's confirmed frauds into reports of the subjects behind them.
//
// # How payers are counted
//
//   - The 28 days end now, or 14 days after the newest fraud if that is earlier.
//   - A payer identifier is ignored if ten or more cards share it, such as a terminal's default phone number.
//   - A device identifies a payer only if nothing else does, and an IP address never does.
//   - A payment without a payer identifier counts as an additional payer.
//   - A new payee's threshold needs history from a week before its first payer.
//   - A merchant counts as a location if the check also included a terminal or store, or had the channel pos.
//
// Testimony ends 28 days after its payment, or when the witness accuses the payee. If witnesses outnumber the
// victims and the other accusers, a run turns its own tier 2 report into a weak one, unless it has five or more
// victims.
package frauds

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// FraudFinder selects the subjects to report after payments have been confirmed as fraud.
//
// Nodes store only tokens (keyed hashes), so the finder reads the raw identifiers from the
// institution's own payment file. Only a raw identifier can be normalised, hashed with the newest
// key, or rejected as a value that many people share.
type FraudFinder struct {
	Client *client.Client
	// Subjects are the fields to be reported, such as payee.account.
	Subjects []string
	// Reporter is the reporting institution. Subjects that it has listed since the fraud was
	// confirmed are skipped.
	Reporter risk.ID
	// UserFields is the set of listing fields, such as "code", that the user specified. The finder
	// leaves them alone, except that weak evidence caps the lifetime and the advice of Template.
	UserFields map[string]bool
	// Template is the template with which [FraudFinder.Rows] will be imported. If it is nil, the finder
	// assumes [client.NewReport]. Choose advances its clock, so copy it only afterwards.
	Template *client.Report
	// IsFileComplete declares that the file lists every payment to its payees since its oldest row. Reports are
	// then not held back because of deleted decisions or an unreachable node.
	IsFileComplete bool
	// RowsRead and PayeesCounted report the progress of Choose. Both may be nil.
	RowsRead      func(count int)
	PayeesCounted func(count, total int)
	// WarnText receives the warnings of Choose about the file. It may be nil.
	WarnText func(i18n.Text)
	// Unread counts the malformed lines in the file, which are skipped.
	Unread int
	// HistoryFrom is set by Choose if the stored decisions do not cover the 28 days over which payers are
	// counted. It is the time at which they begin, in Unix milliseconds.
	HistoryFrom int64

	evidence    *fraudEvidence
	frauds      map[string][]*stored.Payment // by transaction id
	withdrawn   map[string][]*stored.Payment // former frauds, by transaction id
	foundInFile map[string]bool              // transaction IDs seen in the file
	reported    map[risk.Token]bool
	watched     []*apiv1.Subject // payees for readPayerSpans
	testimony   fraudTestimony
	unsent      unsentReports
	export      exportPeriod
	keys        *client.Keyring
	rows        bytes.Buffer
}

// Fraud is one subject of a payment that was confirmed as fraud.
type Fraud struct {
	Line        int
	Transaction string
	Confirmed   int64  // in Unix milliseconds
	Field       string // such as payee.account
	// ShopNumber is the number of a merchant, store or terminal, in its normal form. It is "" for all other kinds,
	// which may identify a person, and for a row that cannot be used.
	ShopNumber string
	// Left explains why the subject was left out of the report. It is "" if the subject is included.
	Left string
	// LeftInChinese is the translation of Left.
	LeftInChinese string
	// Blame explains the tier of the report. It is set for a payee, where it ends with
	// the number of payers who had a fraud, and for a report that is lowered or moved to a new token key.
	Blame, BlameInChinese string
}

// Find fetches the confirmed frauds in a time range from our nodes. It returns the number of
// payments and the names of any unreachable nodes.
func (f *FraudFinder) Find(ctx context.Context, from, to time.Time) (count int, unreachable []string, err error) {
	f.foundInFile, f.unsent = map[string]bool{}, unsentReports{}
	f.reported = map[risk.Token]bool{}
	if f.keys, err = f.Client.Keyring(ctx); err != nil {
		return 0, nil, err
	}
	f.evidence = newFraudEvidence(f.Client)
	frauds, withdrawn, err := f.evidence.load(ctx, from, to)
	if !f.isAutomatic() {
		withdrawn = nil
	}
	f.frauds, count = indexByTransaction(frauds, from)
	f.withdrawn, _ = indexByTransaction(withdrawn, from)
	f.export = exportPeriod{nowMs: f.evidence.search.Now()}
	if err == nil {
		f.watchContestedPayees(ctx)
	}
	return count, f.evidence.search.Unreachable, err
}

func indexByTransaction(payments []*stored.Payment, checkedFrom time.Time) (byID map[string][]*stored.Payment, count int) {
	byID = map[string][]*stored.Payment{}
	isInRange := func(c *stored.Check) bool { return c.AtMs >= checkedFrom.UnixMilli() }
	for _, p := range payments {
		if id := p.First().TransactionID; id != "" && slices.ContainsFunc(p.AllChecks(), isInRange) {
			byID[id] = append(byID[id], p)
			count++
		}
	}
	return byID, count
}

// Choose selects the subjects to report from the payment file; see [FraudFinder.Rows]. It calls
// visit for each subject of a confirmed fraud, whether selected or not, and for each subject whose
// report is in question because a fraud was withdrawn.
func (f *FraudFinder) Choose(ctx context.Context, rows *client.RowReader, visit func(Fraud)) error {
	idColumn := slices.IndexFunc(rows.Columns, func(c client.Column) bool { return c.Field == "transaction_id" })
	if idColumn < 0 {
		return problem.Errorf("column: no transaction id column was found; %s",
			problem.Remedy("specify one with --column NAME=%s", "specify one with NAME=%s under “Columns”", "transaction_id"))
	}
	for _, field := range f.Subjects {
		if !slices.ContainsFunc(rows.Columns, func(c client.Column) bool { return c.Field == field }) {
			return problem.Errorf("column: no %s column was found; %s", field,
				problem.Remedy("specify one with --column NAME=%s", "specify one with NAME=%s under “Columns”", field))
		}
	}
	collector, err := f.newPayerCollector(rows)
	if err != nil {
		return err
	}
	defer collector.file.Close()
	matches, byNumber, err := f.readRows(rows, idColumn, collector)
	if err != nil {
		return err
	}
	collector.finish(byNumber)
	f.evidence.file, f.evidence.fileFromMs = collector.file, collector.firstMs
	f.evidence.search.ToleratesUnreachable = f.IsFileComplete
	f.evidence.needsTimes = collector.hasTimes || f.IsFileComplete
	f.evidence.firstUndisputedMs, f.evidence.unreadablePayees = collector.firstUndisputedMs, collector.unreadable
	f.evidence.completeFindings(collector.cells, byNumber)
	return f.chooseFromRows(ctx, rows.Columns, matches, byNumber, visit)
}

const rowsPerProgress = 4096

// readRows passes each row to collector. It returns the rows with the transaction number of a fraud, both in the
// order of the file and by number.
func (f *FraudFinder) readRows(
	rows *client.RowReader, idColumn int, collector *payerCollector,
) (matches []*fraudRow, byNumber map[string][]*fraudRow, err error) {
	if len(f.frauds)+len(f.withdrawn)+len(f.watched) == 0 {
		return nil, nil, nil
	}
	hasFraud := map[string]bool{} // also before the time range
	for _, p := range f.evidence.payments {
		hasFraud[p.First().TransactionID] = true
	}
	delete(hasFraud, "")
	byNumber = map[string][]*fraudRow{}
	for count := 0; ; count++ {
		row, err := rows.Next()
		if f.RowsRead != nil && (err != nil || count%rowsPerProgress == 0) {
			f.RowsRead(count)
		}
		switch {
		case errors.Is(err, io.EOF):
			return matches, byNumber, nil
		case err != nil:
			return nil, nil, problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		case row.Fault != "":
			f.Unread++
			collector.addMalformed(&row)
			continue
		case hasRefundMark(rows.Columns, &row): // it may carry the transaction id of a fraud
			continue
		}
		number := row.Cells[idColumn]
		if hasFraud[number] {
			match := f.newFraudRow(rows.Columns, row, number)
			matches = append(matches, match)
			byNumber[number] = append(byNumber[number], match)
			f.foundInFile[number] = true
		}
		if err := collector.add(&row, number, hasFraud[number]); err != nil {
			return nil, nil, err
		}
	}
}

// startCounting returns the function to call after each payee whose payers are counted.
func (f *FraudFinder) startCounting(total int) func() {
	count := 0
	return func() {
		count++
		if f.PayeesCounted != nil {
			f.PayeesCounted(count, total)
		}
	}
}

// hasRefundMark reports whether a row is marked as a refund. An unreadable mark is no mark.
func hasRefundMark(columns []client.Column, row *client.Row) bool {
	cell := listfile.CellByField(columns, row, "is_refund")
	if cell == "" {
		return false
	}
	isRefund, _ := listfile.ParseRefundMark(cell)
	return isRefund
}

// chooseFromRows selects subjects from rows whose transaction number matches a fraud. Numbers are
// not unique, so some of the rows may be unrelated payments.
func (f *FraudFinder) chooseFromRows(
	ctx context.Context, columns []client.Column, rows []*fraudRow, byNumber map[string][]*fraudRow, visit func(Fraud),
) error {
	matchers := map[string]*fraudMatcher{}
	for number, rowsOfNumber := range byNumber {
		matchers[number] = newFraudMatcher(f.frauds[number], rowsOfNumber)
	}
	chosen := &fraudSubjects{finder: f, columns: columns, byToken: map[risk.Token]*fraudSubject{}}
	for _, row := range rows {
		if frauds := f.frauds[row.number]; len(frauds) > 0 {
			p, skipReason := matchers[row.number].matchRow(row)
			if skipReason != "" {
				p = lastConfirmed(frauds)
			}
			chosen.addRow(&row.Row, p, skipReason)
			f.unsent.hasFraud, f.unsent.hasSubject = true, f.unsent.hasSubject || len(row.reported) > 0
		}
		for _, p := range f.withdrawn[row.number] {
			if row.matches(p) {
				chosen.addRow(&row.Row, p, "")
			}
		}
	}
	if err := f.judge(ctx, chosen.all); err != nil {
		return err
	}
	f.collectStatements(ctx)
	for _, line := range chosen.lines {
		if line.isShown {
			visit(line.Fraud)
		}
	}
	return nil
}

func (f *Fraud) setBlame(text i18n.Text) { f.Blame, f.BlameInChinese = text.String(), text.Chinese() }

func (f *Fraud) leaveOut(reason i18n.Text) {
	f.Left, f.LeftInChinese = reason.String(), reason.Chinese()
}

// isAutomatic reports whether the evidence decides the tiers. A user who names the risk type or the tier has
// judged the subjects.
func (f *FraudFinder) isAutomatic() bool { return !f.UserFields["code"] && !f.UserFields["tier"] }

// Automatic reports and an analyst's are separate lists, so that neither overwrites the other. Up to v0.5.0, all
// went to the analyst's list.
const (
	automaticFraudSource = "automatic-fraud-reports"
	analystFraudSource   = "confirmed-frauds"
)

// Source returns the [client.Importer.Source] for [FraudFinder.Rows]. A later run recognises only the reports that were
// imported with it as its own.
func (f *FraudFinder) Source() string {
	if f.isAutomatic() {
		return client.SourceOf(automaticFraudSource)
	}
	return client.SourceOf(analystFraudSource)
}

// Unreachable returns the names of our nodes that did not respond during Find or Choose.
func (f *FraudFinder) Unreachable() []string { return f.evidence.search.Unreachable }

// Rows returns the selected records as NDJSON.
func (f *FraudFinder) Rows() *bytes.Buffer { return &f.rows }

// Missing returns the transaction ids of confirmed frauds that are not in the file.
func (f *FraudFinder) Missing() []string { return f.missingFrom(f.frauds) }

// MissingWithdrawn is like [FraudFinder.Missing], for frauds that were later confirmed as good.
func (f *FraudFinder) MissingWithdrawn() []string { return f.missingFrom(f.withdrawn) }

func (f *FraudFinder) missingFrom(payments map[string][]*stored.Payment) (ids []string) {
	for id := range payments {
		if !f.foundInFile[id] {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, strings.Compare)
	return ids
}
