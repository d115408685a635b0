package client

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// FraudFinder selects the subjects to report after payments have been confirmed as fraud.
//
// Nodes store only tokens (keyed hashes), so the finder reads the raw identifiers from the
// institution's own payment file. Only a raw identifier can be normalised, hashed with the newest
// key, or rejected as a value that many people share.
type FraudFinder struct {
	Client *Client
	// Subjects are the fields to be reported, such as payee.account.
	Subjects []string
	// Reporter is the reporting institution. Subjects that it has listed since the fraud was
	// confirmed are skipped.
	Reporter risk.ID
	// UserFields is the set of listing fields, such as "code", that the user specified. The finder
	// leaves them alone.
	UserFields map[string]bool
	// Unread counts the malformed lines in the file, which are skipped.
	Unread int

	frauds      map[string][]*apiv1.Decision // by transaction id
	foundInFile map[string]bool              // transaction IDs seen in the file
	reported    map[risk.Token]bool
	keys        *Keyring
	rows        bytes.Buffer
	blamer      *blamer // created at the first card-present payment
}

// Fraud is one subject of a payment that was confirmed as fraud.
type Fraud struct {
	Line        int
	Transaction string
	Confirmed   int64  // in Unix milliseconds
	Field       string // such as payee.account
	// Left explains why the subject was left out of the report. It is "" if the subject is included.
	Left string
	// Blame explains which is at fault: the card, or the place (terminal or shop). It is set only for
	// card-present fraud.
	Blame, BlameInChinese string
}

// Find fetches the confirmed frauds in a time range from our nodes. It returns the number of
// transactions and the names of any unreachable nodes.
func (f *FraudFinder) Find(ctx context.Context, from, to time.Time) (count int, unreachable []string, err error) {
	f.frauds, f.foundInFile, f.reported = map[string][]*apiv1.Decision{}, map[string]bool{}, map[risk.Token]bool{}
	if f.keys, err = f.Client.Keyring(ctx); err != nil {
		return 0, nil, err
	}
	request := &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud", FromMs: from.UnixMilli(), ToMs: to.UnixMilli()}
	_, err = f.Client.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			if id := d.Payment.GetTransactionId(); id != "" && !token.IsMissingNumber(id) {
				f.frauds[id] = append(f.frauds[id], d)
			}
		}
		unreachable = page.Unreachable
		return nil
	})
	return len(f.frauds), unreachable, err
}

// Choose selects the subjects to report from the payment file; see [FraudFinder.Rows]. It calls
// visit for each subject of a confirmed fraud, whether selected or not.
func (f *FraudFinder) Choose(ctx context.Context, rows *RowReader, visit func(Fraud)) error {
	idColumn := slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == "transaction_id" })
	if idColumn < 0 {
		return problem.Errorf("column: no column has the transaction id; %s",
			problem.Remedy("specify one with --column NAME=%s", "specify one with NAME=%s under “Columns”", "transaction_id"))
	}
	for _, field := range f.Subjects {
		if !slices.ContainsFunc(rows.Columns, func(c Column) bool { return c.Field == field }) {
			return problem.Errorf("column: no column has %s; %s", field,
				problem.Remedy("specify one with --column NAME=%s", "specify one with NAME=%s under “Columns”", field))
		}
	}
	var matches []*fraudRow
	byNumber := map[string][]*fraudRow{} // the same rows, by transaction number
	for {
		row, err := rows.Next()
		switch {
		case isEOF(err):
			return f.chooseFromRows(ctx, rows.Columns, matches, byNumber, visit)
		case err != nil:
			return problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		case row.Fault != "":
			f.Unread++
			continue
		}
		if number := row.Cells[idColumn]; len(f.frauds[number]) > 0 {
			match := &fraudRow{row, number, f.hashSubjects(rows.Columns, &row)}
			matches, byNumber[number], f.foundInFile[number] = append(matches, match), append(byNumber[number], match), true
		}
	}
}

// chooseFromRows selects subjects from rows whose transaction number matches a fraud. Numbers are
// not unique, so some of the rows may be unrelated payments.
func (f *FraudFinder) chooseFromRows(ctx context.Context, columns []Column, rows []*fraudRow, byNumber map[string][]*fraudRow, visit func(Fraud)) error {
	matchers := map[string]*fraudMatcher{}
	for number, rowsOfNumber := range byNumber {
		matchers[number] = newFraudMatcher(f.frauds[number], rowsOfNumber)
	}
	for _, row := range rows {
		frauds, skipReason := matchers[row.number].matchRow(row)
		if skipReason != "" {
			frauds = f.frauds[row.number]
		}
		if err := f.chooseFromFraud(ctx, columns, &row.Row, frauds, skipReason, visit); err != nil {
			return err
		}
	}
	return nil
}

// chooseFromFraud selects the subjects of one fraud, unless skipReason is set. Each subject is
// reported separately, because a joint report would claim that they all belong to one person.
func (f *FraudFinder) chooseFromFraud(ctx context.Context, columns []Column, row *Row, decisions []*apiv1.Decision, skipReason string, visit func(Fraud)) error {
	confirmation := decisions[0].LastFinding()
	for i, column := range columns {
		if !slices.Contains(f.Subjects, column.Field) || row.Cells[i] == "" {
			continue
		}
		fraud := Fraud{Line: row.Line, Transaction: decisions[0].Payment.TransactionId, Confirmed: confirmation.AtMs, Field: column.Field, Left: skipReason}
		if skipReason != "" {
			visit(fraud)
			continue
		}
		field := subjectFields[column.Field]
		subject, err := token.Normalise(field.kind, row.Cells[i])
		if err == nil {
			err = refuseBroadIdentifier(subject)
		}
		if err == nil {
			handled, err := f.handleCardPresent(ctx, field, subject, row.Cells[i], decisions, &fraud)
			if err != nil {
				return err
			}
			if handled {
				visit(fraud)
				continue
			}
		}
		if err != nil {
			fraud.Left = asFieldError(err).Error()
		} else if fraud.Left, err = f.reasonToSkip(ctx, field, subject, decisions, confirmation.AtMs); err != nil {
			return err
		}
		if fraud.Left == "" {
			f.add(field.kind, row.Cells[i], paidAt(decisions[0]), confirmation.AtMs)
		}
		visit(fraud)
	}
	return nil
}

// reasonToSkip returns the reason why a subject is not reported, or an empty string.
func (f *FraudFinder) reasonToSkip(ctx context.Context, field subjectField, s token.Subject, decisions []*apiv1.Decision, confirmedAt int64) (string, error) {
	if reason := f.localSkipReason(field, s, decisions); reason != "" {
		return reason, nil
	}
	listings, err := f.Client.listingsOf(ctx, f.keys, s)
	if err != nil {
		return "", err
	}
	reason := f.alreadyReportedReason(listings, confirmedAt, nil)
	if reason == "" {
		f.reported[f.keys.ring.ListSubject(s).Token] = true
	}
	return reason, nil
}

// localSkipReason returns a skip reason that can be determined without querying a node, or "".
func (f *FraudFinder) localSkipReason(field subjectField, s token.Subject, decisions []*apiv1.Decision) string {
	switch {
	case f.reported[f.keys.ring.ListSubject(s).Token]:
		return skippedRepeated
	case f.differsFromCheck(field, s, decisions):
		return skippedNoMatch
	}
	return ""
}

// differsFromCheck reports whether the payment's original check had a subject other than s in this
// field. It ignores tokens made with retired keys.
func (f *FraudFinder) differsFromCheck(field subjectField, s token.Subject, decisions []*apiv1.Decision) bool {
	subjectTokens, hasOther := f.keys.ring.ExactTokens(s), false
	if s.Kind == risk.KindIP || s.Kind == risk.KindDomain {
		return false // stored only as ranges, so a mismatch proves nothing
	}
	for _, d := range decisions {
		for _, checkedSubject := range d.Subjects {
			if checkedSubject.Kind != field.kind.String() || field.role != "" && checkedSubject.Role != field.role {
				continue
			}
			for _, t := range checkedSubject.Tokens {
				// A token with a Kind stands for only a part of the identifier, such as an e-mail
				// domain.
				if t.Kind != "" || !slices.Contains(f.keys.ring.Epochs(), risk.Epoch(t.Epoch)) {
					continue
				}
				if slices.ContainsFunc(subjectTokens, func(a risk.TokenLookup) bool { return bytes.Equal(a.Token[:], t.Token) }) {
					return false
				}
				hasOther = true
			}
		}
	}
	return hasOther
}

// add appends an import record to f.rows.
func (f *FraudFinder) add(kind risk.Kind, value string, paidAt, confirmedAt int64) {
	formatTime := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	record := map[string]string{"occurred_from": formatTime(paidAt), "found": formatTime(max(paidAt, confirmedAt))}
	maps.DeleteFunc(record, func(name, _ string) bool { return f.UserFields[name] })
	record[kind.String()] = value
	line, _ := json.Marshal(record) // cannot fail for a map of strings
	f.rows.Write(append(line, '\n'))
}

// Rows returns the selected records as NDJSON.
func (f *FraudFinder) Rows() *bytes.Buffer { return &f.rows }

// Missing returns the transaction ids of confirmed frauds that are not in the file.
func (f *FraudFinder) Missing() (ids []string) {
	for id := range f.frauds {
		if !f.foundInFile[id] {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, strings.Compare)
	return ids
}

// listingsOf is like [Client.Listings], but takes a normalised identifier.
func (c *Client) listingsOf(ctx context.Context, keys *Keyring, s token.Subject) (all []*apiv1.Listing, err error) {
	for batch := range slices.Chunk(toRequestTokens(keys.ring.ExactTokens(s)), risk.MaxLiveEpochs) {
		list, err := c.listings(ctx, &apiv1.ListingsRequest{Kind: s.Kind.String(), Tokens: batch})
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}
