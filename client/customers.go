package client

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// IdentifiersByToken maps tokens (keyed hashes) back to their identifiers. The map never leaves this
// process. Nodes get only the tokens, as [apiv1.AskedToken].
type IdentifiersByToken map[string]string

// Lookup returns the identifier that an inbox entry refers to, or "" if it is unknown.
func (n IdentifiersByToken) Lookup(e *apiv1.InboxEntry) string {
	return n[hex.EncodeToString(e.GetToken().GetToken())]
}

// SubjectRows opens a list or table of identifiers of one kind. It accepts the same layouts as an
// import.
func SubjectRows(in io.Reader, kind risk.Kind, o RowOptions) (*RowReader, error) {
	if source := o.Format.Source(); source != "" {
		return nil, problem.Errorf("format: %s is for published lists, not for customer lists; use values, csv or ndjson", o.Format)
	}
	o.Fields, o.Identity, o.Kind = customerFields(), "value", kind
	rows, err := NewRowReader(in, o)
	if err != nil {
		return nil, err
	}
	if subjectColumn(rows, kind) < 0 {
		return nil, problem.Errorf("kind: the file has no column of kind %s; %s", kind,
			problem.Remedy("choose the column with --column NAME=%s, or another kind with --kind", "choose the column with NAME=%s under “Columns”, or another kind under “Kind”", kind.String()))
	}
	return rows, nil
}

// customerFields returns the import fields without "delisted", so that rows marked as delisted are
// read too: such a merchant is still a customer.
func customerFields() []string {
	return slices.DeleteFunc(ReportFields(), func(field string) bool { return field == "delisted" })
}

// subjectColumn returns the index of the column with identifiers of a kind, or -1.
func subjectColumn(rows *RowReader, kind risk.Kind) int {
	for _, field := range []string{kind.String(), "value"} {
		if col := slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == field }); col >= 0 {
			return col
		}
	}
	return -1
}

// NameSubjects reads a list or table of identifiers of one kind. It returns their tokens, and a map
// that gives the identifier ("name") behind each token. It calls reject for each invalid line.
func (c *Client) NameSubjects(ctx context.Context, kind risk.Kind, in io.Reader, reject func(line int, err error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	rows, err := SubjectRows(in, kind, RowOptions{Format: FormatValues, Guess: true})
	if err != nil {
		return nil, nil, err
	}
	return c.ReadSubjectRows(ctx, kind, rows, false, reject)
}

// ReadSubjectRows is like [Client.NameSubjects], but takes a reader from [SubjectRows]. It skips rows
// without an identifier of this kind, and fails if there are no identifiers at all. Unless exact is
// set, it also fails if a spreadsheet appears to have rounded the numbers.
func (c *Client) ReadSubjectRows(ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, nil, err
	}
	return keys.readIdentifiersAndTokens(kind, rows, exact, reject)
}

func (k *Keyring) readIdentifiersAndTokens(kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	identifiers, tokens := IdentifiersByToken{}, []*apiv1.AskedToken{}
	err := k.eachSubject(kind, rows, exact, reject, func(lookup risk.TokenLookup, value string) {
		if id := hex.EncodeToString(lookup.Token[:]); identifiers[id] == "" {
			identifiers[id] = value
			tokens = append(tokens, askedToken(lookup))
		}
	})
	if err != nil {
		return nil, nil, err
	}
	return identifiers, tokens, nil
}

func askedToken(lookup risk.TokenLookup) *apiv1.AskedToken {
	return &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]}
}

// ReadIdentifiers is like [Client.ReadSubjectRows], but returns no tokens.
func (c *Client) ReadIdentifiers(ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) (IdentifiersByToken, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	identifiers := IdentifiersByToken{}
	err = keys.eachSubject(kind, rows, exact, reject, func(lookup risk.TokenLookup, value string) {
		if id := hex.EncodeToString(lookup.Token[:]); identifiers[id] == "" {
			identifiers[id] = value
		}
	})
	return identifiers, err
}

// ReadTokens is like [Client.ReadSubjectRows], but returns only the tokens, to save memory on large files.
func (c *Client) ReadTokens(ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) ([]risk.TokenLookup, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	var tokens []risk.TokenLookup
	err = keys.eachSubject(kind, rows, exact, reject, func(lookup risk.TokenLookup, _ string) { tokens = append(tokens, lookup) })
	return sortedTokens(tokens), err
}

// sortedTokens sorts tokens, and removes duplicates.
func sortedTokens(tokens []risk.TokenLookup) []risk.TokenLookup {
	slices.SortFunc(tokens, func(a, b risk.TokenLookup) int { return bytes.Compare(a.Token[:], b.Token[:]) })
	return slices.Compact(tokens)
}

// maxSubjects is the maximum number of subjects that a node watches.
const maxSubjects = 2_000_000

// eachSubject calls visit with the token and the text of each identifier, and again with its plain token
// if it has one. It returns an error if the file has no identifiers, or more than a node can watch.
func (k *Keyring) eachSubject(kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error), visit func(lookup risk.TokenLookup, value string)) error {
	col := subjectColumn(rows, kind)
	return k.eachSubjectRow(kind, rows, exact, reject, func(lookup risk.TokenLookup, row Row) {
		visit(lookup, strings.Clone(row.Cells[col])) // copied, so that the line can be freed
	})
}

// eachSubjectRow is like eachSubject, but calls visit with the whole record.
func (k *Keyring) eachSubjectRow(kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error), visit func(lookup risk.TokenLookup, row Row)) error {
	run := &importRun{Importer: &Importer{Template: Report{Kind: kind}, Keys: k, Exact: exact}}
	if err := run.refuseRoundedFile(rows); err != nil {
		return err
	}
	col, count, rejectedCount := subjectColumn(rows, kind), 0, 0
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		}
		if row.Fault == "" && row.Cells[col] == "" {
			continue
		}
		subject, err := run.customerSubject(rows, row, col)
		if err != nil {
			rejectedCount++
			reject(row.Line, err)
			continue
		}
		if count++; count > maxSubjects {
			return problem.Errorf("file: the file has more than %d subjects, the most that a node can watch; use a shorter list", maxSubjects)
		}
		visit(run.tokenOf(subject), row)
		if plain := k.ring.PlainTokens(subject); plain != nil {
			visit(plain[0], row)
		}
	}
	if count == 0 && rejectedCount == 0 {
		return problem.Errorf("file: no %s identifiers were found; provide one identifier per line, or a table with a column of identifiers", kind)
	}
	return nil
}

// customerSubject validates the identifier in column col as an import would.
func (run *importRun) customerSubject(rows *RowReader, row Row, col int) (token.Subject, error) {
	if row.Fault != "" {
		return token.Subject{}, row.Err()
	}
	report := run.Template
	report.isImported, report.cardWithoutLuhnErr = true, run.refusalOfCardsWithoutLuhn()
	report.Value = row.Cells[col]
	if chain := slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == "chain" }); chain >= 0 && report.Kind == risk.KindWallet {
		report.chain = row.Cells[chain]
	}
	s, err := report.subject()
	if err == nil {
		err = run.refuseSpreadsheetRounding(s)
	}
	return s, asFieldError(err)
}
