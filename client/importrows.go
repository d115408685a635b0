package client

import (
	"bufio"
	"compress/flate"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/gob"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// A claim is what a listing says, regardless of its subject. An example is "this account is on the
// blacklist for fraud, according to this source". An import may remove only listings whose claim
// occurs in its file.
type claim struct {
	kind   risk.Kind
	list   risk.List
	code   uint16
	origin risk.Origin
}

func claimOf(kind risk.Kind, item *risk.Item) claim {
	return claim{kind: kind, list: item.List, code: item.Code, origin: item.Origin}
}

// fileSubjects is the set of subjects in an import file. A file has many subjects but few distinct
// claims. Each map entry therefore stores a claim's number instead of the claim, which keeps the
// entry at 24 bytes.
type fileSubjects struct {
	listingRows map[subjectClaim]int32 // how many rows list the subject
	removedAt   map[subjectClaim]int64 // its latest date of removal
	refusals    map[subjectClaim]refusedRemoval
	claims      map[claim]uint32
	count       int
}

// refusedRemoval is a date of removal that another cell of its row may refuse.
type refusedRemoval struct {
	date int64
	line int
	err  error // nil if the removal is not refused
}

// shortens reports whether the refused removal would end a listing early. A listing that expires within a day of
// the removal was planned to end then.
func (r refusedRemoval) shortens(expiry int64) bool {
	return r.err != nil && expiry > r.date+(24*time.Hour).Milliseconds()
}

func (r refusedRemoval) message() error {
	return problem.Errorf("%w; the listing of line %d stays as it is", r.err, r.line)
}

// subjectClaim is a subject's token (keyed hash) and its claim number.
type subjectClaim struct {
	token risk.Token
	claim uint32
}

func newFileSubjects(template *Report, kinds []risk.Kind) *fileSubjects {
	subjects := &fileSubjects{
		listingRows: map[subjectClaim]int32{}, removedAt: map[subjectClaim]int64{},
		refusals: map[subjectClaim]refusedRemoval{}, claims: map[claim]uint32{},
	}
	for _, kind := range kinds {
		subjects.registerClaim(claimOf(kind, &template.Item))
	}
	return subjects
}

// registerClaim returns the number of a claim, assigning one if it is new.
func (f *fileSubjects) registerClaim(c claim) uint32 {
	n, ok := f.claims[c]
	if !ok {
		n = uint32(len(f.claims))
		f.claims[c] = n
	}
	return n
}

// hasClaim reports whether a claim occurs in the file.
func (f *fileSubjects) hasClaim(c claim) bool {
	_, ok := f.claims[c]
	return ok
}

// find looks up a subject under claim c. If the file only delists the subject, isInFile is true and
// isListed is false.
func (f *fileSubjects) find(c claim, token risk.Token) (isListed, isInFile bool) {
	if !f.hasClaim(c) {
		return false, false
	}
	key := f.key(c, token)
	isListed = f.listingRows[key] > 0
	return isListed, isListed || f.removedAt[key] != 0
}

func (f *fileSubjects) key(c claim, token risk.Token) subjectClaim {
	return subjectClaim{token, f.registerClaim(c)}
}

// add records a subject under each of its tokens. The subject counts as listed if any record
// lists it.
//
// isRepeated is true if an earlier record already listed the subject. The import skips such
// duplicates, which would otherwise overwrite each other on every run.
func (f *fileSubjects) add(c claim, tokens []risk.Token, report *Report) (isRepeated bool) {
	isRepeated, isInFile := f.find(c, tokens[0])
	if !isInFile {
		f.count++
	}
	for _, token := range tokens {
		key := f.key(c, token)
		if report.refusal.err != nil && !isRepeated {
			f.refusals[key] = report.refusal
		}
		if !report.isDelisted() {
			f.listingRows[key]++
		} else if report.refusal.err == nil {
			f.removedAt[key] = max(f.removedAt[key], report.Delisted)
		}
	}
	return isRepeated
}

// An import with Sync set lifts (ends) the listings that are missing from the file. If a line is
// unreadable, nothing is lifted, because a seemingly missing listing could be on that line.

// UnreadableLinesError means that a sync did not lift the missing listings, because some lines were
// unreadable.
type UnreadableLinesError struct {
	Lines   []int // the first few line numbers
	Count   int
	Dropped int // listings missing from the file, but kept
}

func (e *UnreadableLinesError) Error() string { return e.message().Error() }

// Chinese is like Error, but in Chinese.
func (e *UnreadableLinesError) Chinese() string { return problem.Chinese(e.message()) }

func (e *UnreadableLinesError) message() error {
	numbers := strings.Trim(strings.Join(strings.Fields(fmt.Sprint(e.Lines)), ", "), "[]")
	var lines any = numbers
	if e.Count > len(e.Lines) {
		lines = i18n.Textf("{lines}%s and %d more", numbers, e.Count-len(e.Lines))
	}
	return problem.Errorf("sync: nothing was lifted, because unreadable lines may contain listed subjects (line numbers: %s). The readable lines lack %d of the current listings; correct the unreadable lines and import the list again", lines, e.Dropped)
}

// maxShownLines limits the line numbers in the error.
const maxShownLines = 10

// unreadableLines tracks the rejected lines that might contain an identifier.
type unreadableLines struct {
	lines []int
	count int
}

// recordUnreadableRow records a rejected row if it might contain an identifier. It ignores
// published sanctions lists: an entry rejected now was presumably rejected in every earlier import
// too, so it has no listing to protect.
func (run *importRun) recordUnreadableRow(rows *RowReader, row Row) {
	if rows.IsPublishedList() ||
		row.Fault != "" && !mayHaveIdentifier(row.Text) ||
		row.Fault == "" && !run.hasIdentifier(rows.Columns, row.Cells) {
		return
	}
	run.unreadableRows.count++
	if len(run.unreadableRows.lines) < maxShownLines {
		run.unreadableRows.lines = append(run.unreadableRows.lines, row.Line)
	}
}

// numericKinds are the kinds whose identifiers nearly always have several digits.
const numericKinds = risk.KindSet(1<<risk.KindPhone | 1<<risk.KindCard | 1<<risk.KindAccount | 1<<risk.KindIP)

// mayHaveIdentifier reports whether text could contain an identifier, as opposed to a footer such
// as "2 rows".
func mayHaveIdentifier(text string) bool {
	digits := 0
	for _, r := range text {
		if unicode.IsDigit(r) {
			digits++
		}
	}
	return digits > 3 || strings.ContainsAny(text, "@/:.*")
}

// hasIdentifier reports whether a record contains an identifier other than a placeholder such as
// NULL. A masked identifier counts, because an earlier version of the list may have had it
// unmasked.
func (run *importRun) hasIdentifier(columns []Column, cells []string) bool {
	for i, c := range columns {
		kind, err := risk.ParseKind(c.Field)
		if err != nil && c.Field != "value" {
			continue
		}
		if err != nil {
			kind = run.Template.Kind
		}
		if numericKinds.Has(kind) && !mayHaveIdentifier(cells[i]) {
			continue
		}
		cell := strings.TrimSpace(cells[i])
		if cell != "" &&
			(strings.Contains(cell, "*") ||
				token.WhyNonIdentifying(token.Subject{Kind: risk.KindDevice, Value: cell}) == token.Identifying) {
			return true
		}
	}
	return false
}

// setFields sets the report's fields from a record. It continues after an error and returns the
// first one. isIdentified is false if an error makes it unclear which listing the record refers to.
func (r *Report) setFields(columns []Column, cells []string) (isIdentified bool, err error) {
	isIdentified = true
	for i, c := range columns {
		fieldErr := r.Set(c.Field, cells[i])
		if fieldErr == nil {
			continue
		}
		if err == nil {
			err = fieldErr
		}
		switch _, kindErr := risk.ParseKind(c.Field); {
		case kindErr == nil,
			c.Field == "value",
			c.Field == "chain",
			c.Field == "code",
			c.Field == "list",
			c.Field == "origin":
			isIdentified = false
		}
	}
	return isIdentified, err
}

// Some UnionPay cards have no Luhn digit; see [token.CardWithoutLuhn]. An import lists such a number if it is
// told that its identifiers are exact. A check sends the number's tokens together with the reason why it is
// unreadable, and the node treats it as readable if it is listed.

// cardsWithoutLuhnProtocol is the first protocol in which all nodes look up such a card.
const cardsWithoutLuhnProtocol = 9

// NormaliseListed is like [token.Normalise], for an identifier whose listings are wanted.
func NormaliseListed(kind risk.Kind, raw string) (token.Subject, error) {
	s, err := token.Normalise(kind, raw)
	if card, isCard := cardWithoutLuhn(kind, raw, err); isCard {
		return card, nil
	}
	return s, err
}

// cardWithoutLuhn returns the card for an identifier that [token.Normalise] has refused with err.
func cardWithoutLuhn(kind risk.Kind, raw string, err error) (token.Subject, bool) {
	if err == nil || kind != risk.KindCard {
		return token.Subject{}, false
	}
	return token.CardWithoutLuhn(raw)
}

var errCardsNeedProtocol = problem.Errorf("card: fails its check digit (Luhn); to list such a card, ask the hub to raise the network's protocol to 9")

// refusalOfCardsWithoutLuhn returns the error for a card without a Luhn digit, or nil if the import lists it.
func (run *importRun) refusalOfCardsWithoutLuhn() error {
	switch {
	case !run.Exact:
		return errCardNeedsExact
	case run.Keys != nil && !run.Keys.hasCardsWithoutLuhn:
		return errCardsNeedProtocol
	}
	return nil
}

// waitingRecord is an import record that has been read but not yet sent.
type waitingRecord struct {
	Line            int
	Text            string
	EncodedListings []byte
	ExpirySource    expirySource
}

// waitingRecords buffers records in a temporary file, because a long list may not fit in memory.
// Each record includes its raw text for reporting rejections. To protect that text, the file is
// encrypted with a key held only in memory.
type waitingRecords struct {
	file       *os.File
	key        cipher.Block
	buffer     *bufio.Writer
	compressor *flate.Writer
	encoder    *gob.Encoder
	count      int
}

func newWaitingRecords() (w *waitingRecords, err error) {
	w = &waitingRecords{}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	if w.key, err = aes.NewCipher(secret); err != nil {
		return nil, err
	}
	if w.file, err = os.CreateTemp("", "risknet-import-"); err != nil {
		return nil, err
	}
	_ = os.Remove(w.file.Name()) // unlink now so that a crash leaves no file; fails on Windows
	w.buffer = bufio.NewWriterSize(cipher.StreamWriter{S: w.newStream(), W: w.file}, 64<<10)
	w.compressor, _ = flate.NewWriter(w.buffer, flate.BestSpeed) // fails only for an invalid level
	w.encoder = gob.NewEncoder(w.compressor)
	return w, nil
}

// newStream returns the key stream from the start of the file. A zero IV is safe, because each key
// is used for one file that is written once.
func (w *waitingRecords) newStream() cipher.Stream {
	return cipher.NewCTR(w.key, make([]byte, aes.BlockSize))
}

// add appends a record. It omits the random salts and hashes, which do not compress.
func (w *waitingRecords) add(row Row, source expirySource, items []risk.Item, bodies []risk.Body) error {
	// An item is the header of a listing, and a body is its content. risk.Comparison is used here
	// only for its compact encoding.
	parts := risk.Comparison{Items: append([]risk.Item(nil), items...), Bodies: bodies}
	for i := range parts.Items {
		parts.Items[i].Commitment = risk.Hash{}
	}
	w.count++
	return w.encoder.Encode(&waitingRecord{Line: row.Line, Text: row.Text, EncodedListings: parts.Encode(), ExpirySource: source})
}

// finish flushes the file. No records can be added afterwards.
func (w *waitingRecords) finish() error {
	if err := w.compressor.Close(); err != nil {
		return err
	}
	return w.buffer.Flush()
}

// visit calls fn for each wanted record, in order. Records are numbered from zero. Call finish
// first.
func (w *waitingRecords) visit(isWanted func(index int) bool, fn func(Row, []casePart) error) error {
	in := cipher.StreamReader{S: w.newStream(), R: io.NewSectionReader(w.file, 0, math.MaxInt64)}
	decoder := gob.NewDecoder(flate.NewReader(in))
	for index := range w.count {
		var record waitingRecord
		if err := decoder.Decode(&record); err != nil {
			return temporaryFileError(err)
		}
		if !isWanted(index) {
			continue
		}
		parts, err := record.decodeParts()
		if err != nil {
			return temporaryFileError(err)
		}
		if err := fn(Row{Line: record.Line, Text: record.Text}, parts); err != nil {
			return err
		}
	}
	return nil
}

// decodeParts rebuilds the record's items and bodies, with fresh salts.
func (r *waitingRecord) decodeParts() ([]casePart, error) {
	decoded, err := risk.DecodeComparison(r.EncodedListings)
	if err != nil {
		return nil, err
	}
	parts := make([]casePart, len(decoded.Items))
	for i, item := range decoded.Items {
		p := &parts[i]
		p.item = decoded.Items[0]
		p.body = risk.NewBody(decoded.Bodies[i].Data) // Encode writes the shared fields only once
		p.item.Op = item.Op
		p.item.IsAddedCard = item.IsAddedCard
		p.item.Kind = item.Kind
		p.item.Scope = item.Scope
		p.item.Commitment = p.body.Commit()
		content, err := risk.DecodeListingBody(p.body.Data)
		if err != nil {
			return nil, err
		}
		p.key = listingKey{p.item.Kind, content.Token, p.item.List, p.item.Code, p.item.Origin}
	}
	parts[0].expirySource = r.ExpirySource
	return parts, nil
}

func (w *waitingRecords) close() {
	_ = w.file.Close()
	_ = os.Remove(w.file.Name())
}

func temporaryFileError(err error) error {
	return problem.Errorf("import: cannot use the temporary file: %w; free some space, or set TMPDIR to another directory", err)
}

// Aliases for the types of package listfile.
type (
	// Format is the format of an input file.
	Format = listfile.Format
	// Column maps a column of a CSV header, or a key of a JSON object, to a field.
	Column = listfile.Column
	// Row is one record of an input file.
	Row = listfile.Row
	// RowReader reads records in order.
	RowReader = listfile.RowReader
	// RowOptions configures a RowReader.
	RowOptions = listfile.RowOptions
)

// The formats; see package listfile.
const (
	FormatValues = listfile.FormatValues
	FormatCSV    = listfile.FormatCSV
	FormatNDJSON = listfile.FormatNDJSON
	FormatIPsum  = listfile.FormatIPsum
	FormatUN     = listfile.FormatUN
	FormatOFAC   = listfile.FormatOFAC
)

// ParseFormat returns the format with this name.
func ParseFormat(name string) (Format, error) { return listfile.ParseFormat(name) }

// ParseColumn parses a mapping of the form NAME=FIELD.
func ParseColumn(text string) (Column, error) { return listfile.ParseColumn(text) }

// NewRowReader returns a reader for a file. It reads a table's header immediately.
func NewRowReader(in io.Reader, o RowOptions) (*RowReader, error) {
	return listfile.NewRowReader(in, o)
}
