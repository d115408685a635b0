package frauds

import (
	"cmp"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/risk/token"
)

// maxCachedPayees bounds the memory of [payeeColumn.keysByText].
const maxCachedPayees = 200_000

// payerCollector picks the payments to the payees of interest from a file, in one pass and in any order.
type payerCollector struct {
	finder     *FraudFinder
	cells      *paymentCells
	file       *payers.File
	payees     []*payeeColumn
	payers     []int // column indexes
	isWatched  map[uint64]bool
	unreadable map[string]bool // payees, as in the file
	// firstMs is the time of the oldest row without a fraud. It is set only for a complete file.
	firstMs  int64
	hasTimes bool
	notes    paymentFileNotes
	// firstUndisputedMs is set only if needsUndisputed: a finding has no decision, and the file may be incomplete.
	firstUndisputedMs int64
	needsUndisputed   bool
}

type payeeColumn struct {
	listfile.SubjectField
	index      int
	isReported bool
	// keepsAll is set if only the file names the payee of some fraud. That row may come last.
	keepsAll   bool
	keysByText map[string][]uint64
}

func partyRole(f listfile.SubjectField) risk.Role {
	role, _ := risk.ParseRole(f.Role)
	return payment.RoleOf(role, f.Kind)
}

func (f *FraudFinder) newPayerCollector(rows *client.RowReader) (*payerCollector, error) {
	c := &payerCollector{finder: f, cells: newPaymentCells(rows), isWatched: map[uint64]bool{}, unreadable: map[string]bool{}}
	c.needsUndisputed = !f.IsFileComplete && slices.ContainsFunc(f.evidence.payments, isOnlyFinding)
	for _, id := range stored.PartiesOf(f.watched) {
		c.isWatched[id.Hash] = true
	}
	for i, column := range rows.Columns {
		field, isSubject := listfile.SubjectFields[column.Field]
		isReported := slices.Contains(f.Subjects, column.Field)
		switch role := partyRole(field); {
		case !isSubject:
		case role == risk.RolePayer:
			if payment.IdentifiesPayer(field.Kind) || field.Kind == risk.KindDevice {
				c.payers = append(c.payers, i)
			}
		case isReported || role == risk.RolePayee && len(f.watched) > 0:
			c.payees = append(c.payees, &payeeColumn{
				SubjectField: field, index: i, isReported: isReported,
				keepsAll: isReported && f.hasFraudWithout(field.Kind), keysByText: map[string][]uint64{},
			})
		}
	}
	hasTime := slices.ContainsFunc(rows.Columns, func(c client.Column) bool { return c.Field == "time" })
	c.file = &payers.File{IsComplete: f.IsFileComplete, LacksColumns: len(c.payers) == 0 || !hasTime}
	if c.file.IsComplete && c.file.LacksColumns {
		return nil, problem.Errorf("complete: the file needs a time column and a payer column, such as payer.card; specify them with --column NAME=FIELD")
	}
	return c, nil
}

// hasFraudWithout reports whether some fraud names no payee of a kind under an open token key.
func (f *FraudFinder) hasFraudWithout(kind risk.Kind) bool {
	epochs := f.keys.Ring().Epochs()
	isPayee := func(id payment.Identifier) bool {
		return id.Kind == kind && id.Role != risk.RolePayer && slices.Contains(epochs, risk.Epoch(id.Epoch))
	}
	return slices.ContainsFunc(f.evidence.payments, func(p *stored.Payment) bool { return !slices.ContainsFunc(p.Parties, isPayee) })
}

func (c *payerCollector) add(row *client.Row, transactionID string, hasFraud bool) error {
	c.cells.detectUnit(row)
	c.finder.export.addRow(c.cells.text(row, "time"))
	c.hasTimes = c.hasTimes || c.cells.text(row, "time") != ""
	c.notes.hasFraud = c.notes.hasFraud || hasFraud
	c.notes.hasUndisputed = c.notes.hasUndisputed || !hasFraud && !c.cells.isDisputed(row)
	if c.file.IsComplete && !hasFraud {
		if atMs := c.cells.timeOf(row); atMs > 0 {
			c.firstMs = min(cmp.Or(c.firstMs, atMs), atMs)
		}
	}
	if c.needsUndisputed && !hasFraud {
		c.noteUndisputed(row)
	}
	var keys []uint64
	for _, column := range c.payees {
		keys = append(keys, c.lookupKeys(column, row.Cells[column.index])...)
	}
	if len(keys) == 0 {
		return nil
	}
	var order payers.Order
	if !token.IsMissingNumber(transactionID) {
		order = payers.OrderOf(transactionID)
	}
	if c.cells.isDisputed(row) {
		for _, key := range keys {
			c.file.AddDispute(key, order)
		}
	}
	return c.addPayment(row, order, keys)
}

// addMalformed notes each word of a row, because any may be its payee or the transaction id of a fraud.
func (c *payerCollector) addMalformed(row *client.Row) {
	c.notes.addMalformed(row)
	unsent := &c.finder.unsent
	for word := range strings.FieldsFuncSeq(row.Text, func(r rune) bool { return strings.ContainsRune(",;|\"` \t\r\n", r) }) {
		c.addUnreadable(word)
		unsent.hasFraud = unsent.hasFraud || len(c.finder.frauds[word]) > 0
	}
}

func (c *payerCollector) addUnreadable(payee string) {
	if payee != "" && len(c.unreadable) < maxCachedPayees {
		c.unreadable[strings.Clone(payee)] = true
	}
}

func (c *payerCollector) addPayment(row *client.Row, order payers.Order, keys []uint64) error {
	if !c.cells.isOrder(row) {
		return nil
	}
	status := c.cells.statusOf(row)
	isTiny := status == payers.Paid && c.cells.isTiny(row, c.cells.hasMajorUnits)
	if isTiny && c.cells.isTiny(row, true) {
		c.notes.tiny++
		return nil
	}
	sale := payers.Row{Order: order, Line: row.Line, AtMs: c.cells.timeOf(row), Payer: c.payerOf(row), Status: status, IsTinyInMinorUnits: isTiny}
	if status == payers.Paid {
		c.notes.addPayment(c.cells.columns, row, isTiny)
	}
	for _, key := range keys {
		if err := c.file.Add(key, sale); err != nil {
			return problem.Errorf("write a temporary file: %w; free some disk space, or set TMPDIR", err)
		}
	}
	return nil
}

// finish settles the unit of the amounts, and passes on the warnings.
func (c *payerCollector) finish(fraudRows map[string][]*fraudRow) {
	f := c.finder
	c.cells.settleUnit(f.evidence.payments, fraudRows)
	c.file.HasMajorUnits = c.cells.hasMajorUnits
	if c.file.LacksColumns { // the other notes are about rows that count
		c.notes = paymentFileNotes{malformed: c.notes.malformed, firstMalformed: c.notes.firstMalformed}
	}
	if f.WarnText != nil {
		for _, warning := range c.notes.warnings(c.cells, f.IsFileComplete) {
			f.WarnText(warning)
		}
	}
}

func (c *payerCollector) noteUndisputed(row *client.Row) {
	atMs := c.cells.timeOf(row)
	isFirst := atMs > 0 && (c.firstUndisputedMs == 0 || atMs < c.firstUndisputedMs)
	if isFirst && c.cells.isPaid(row) && !c.cells.isDisputed(row) {
		c.firstUndisputedMs = atMs
	}
}

func (c *payerCollector) lookupKeys(column *payeeColumn, text string) []uint64 {
	keys, isCached := column.keysByText[text]
	if !isCached {
		if len(column.keysByText) == maxCachedPayees {
			clear(column.keysByText)
		}
		keys = c.keysOf(column, text)
		column.keysByText[strings.Clone(text)] = keys
	}
	return keys
}

// keysOf returns the hashes under which a payee's rows are kept, if any. A payee has one hash for each token key
// and spelling. A count reads them all, but a watched payee may be known by only one.
func (c *payerCollector) keysOf(column *payeeColumn, text string) (keys []uint64) {
	ids := c.hash(column.SubjectField, text)
	if len(ids) == 0 && column.isReported {
		c.addUnreadable(text)
	}
	for _, id := range ids {
		if c.isWatched[id.Hash] {
			keys = append(keys, id.Hash)
		}
	}
	if len(keys) > 0 || len(ids) == 0 || !column.isReported {
		return keys
	}
	for _, id := range ids {
		if len(c.finder.evidence.byHash[id.Hash]) > 0 {
			return []uint64{id.Hash}
		}
	}
	if column.keepsAll {
		return []uint64{ids[0].Hash}
	}
	return nil
}

// payerOf saves the time to hash a device that follows a card, because the card identifies the payer.
func (c *payerCollector) payerOf(row *client.Row) (payer payment.Parties) {
	for _, i := range c.payers {
		field, text := c.cells.columns[i].Field, row.Cells[i]
		isSpareDevice := listfile.SubjectFields[field].Kind == risk.KindDevice && payer.Payer().Kind == risk.KindCard
		if text != "" && !isSpareDevice && !listfile.IsPayerPlaceholder(field, text) && !isNoPayer(field, text) {
			payer = append(payer, c.hash(listfile.SubjectFields[field], text)...)
		}
	}
	if len(payer) == 0 {
		return c.aliasOf(row)
	}
	return payer
}

func (c *payerCollector) aliasOf(row *client.Row) payment.Parties {
	for _, i := range c.payers {
		field, text := c.cells.columns[i].Field, row.Cells[i]
		if listfile.TellsPayersApart(text) && !isNoPayer(field, text) && (listfile.IsMasked(text) || !listfile.IsPayerPlaceholder(field, text)) {
			return payers.Alias(listfile.SubjectFields[field].Kind, text)
		}
	}
	return nil
}

// isNoPayer reports whether a payer's cell is a name, or lacks its id.
func isNoPayer(field, text string) bool {
	kind := listfile.SubjectFields[field].Kind
	return token.IsRawName(kind, text) || token.LacksID(kind, text)
}

// hash returns nothing for an invalid identifier.
func (c *payerCollector) hash(field listfile.SubjectField, text string) payment.Parties {
	subject, err := client.NormaliseListed(field.Kind, text)
	if err != nil {
		return nil
	}
	return stored.PartiesOf([]*apiv1.Subject{c.finder.hashField(field, subject)})
}
