package client

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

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
	if rows.IsPublishedList() || row.Fault != "" && !mayHaveIdentifier(row.Text) || row.Fault == "" && !run.hasIdentifier(rows.Columns, row.Cells) {
		return
	}
	if run.unreadableRows.count++; len(run.unreadableRows.lines) < maxShownLines {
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
		if cell != "" && (strings.Contains(cell, "*") || token.WhyNonIdentifying(token.Subject{Kind: risk.KindDevice, Value: cell}) == token.Identifying) {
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
		case kindErr == nil, c.Field == "value", c.Field == "chain", c.Field == "code", c.Field == "list", c.Field == "origin":
			isIdentified = false
		}
	}
	return isIdentified, err
}
