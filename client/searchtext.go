package client

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// SearchText is a search query and its possible interpretations. A number, for example, could be an
// order number or a phone number.
type SearchText struct {
	Text string // stripped of quotes and invisible characters
	// Order is the text as an order number, or "" if the text cannot be an order number. If
	// NeedsConfirmation is set, the text could also be personal data, such as a phone or card
	// number. Do not send it to a node until the user confirms that it is an order number.
	Order             string
	NeedsConfirmation bool
	Listing           string // id of a listing, such as 12.7
	Entry             string // index of a ledger entry
	ID                string // 32 hex digits: id of a decision, complaint or institution
	Complaint         string // complaint ID, if the text is a complainant's secret code
	// Kinds are the possible identifier kinds, most likely first. IsIdentifier means that the text
	// is definitely an identifier rather than an order number, such as the merchant 0102/4711.
	Kinds        []risk.Kind
	IsIdentifier bool
}

// MaxSearchLines is the maximum number of lines in one search.
const MaxSearchLines = 10

// ParseSearch parses a search box's content. Each line is a separate query.
func ParseSearch(text string) (queries []SearchText, err error) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' || r == '\u2028' || r == '\u2029' }) {
		line = cleanSearchLine(line)
		if line == "" || slices.ContainsFunc(queries, func(s SearchText) bool { return s.Text == line }) {
			continue
		}
		if len(queries) == MaxSearchLines {
			return nil, problem.Errorf("q: the search has more than %d lines; enter fewer lines", MaxSearchLines)
		}
		query, hasLabel := parseLabelledQuery(line)
		if !hasLabel {
			if query, err = parseSearchLine(line); err != nil {
				return nil, err
			}
		}
		queries = append(queries, query)
	}
	if queries == nil {
		return nil, problem.Errorf("q: the search is empty; enter a number, an identifier or a name")
	}
	return queries, nil
}

// SplitNumbers splits a query that contains several numbers, as happens when a browser joins pasted
// lines. It returns nil for a single number, even one written in groups.
func (s *SearchText) SplitNumbers() ([]SearchText, error) {
	parts := strings.FieldsFunc(s.Text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",，;；、", r) })
	isOneNumber, personalParts := true, 0
	for _, part := range parts {
		if !strings.ContainsAny(part, "0123456789") {
			return nil, nil // the text is a name
		}
		isOneNumber = isOneNumber && isNumber(part) && len(part) <= maxGroupDigits
		personalParts += len(mask.Find(part))
	}
	if len(parts) < 2 || isOneNumber || len(mask.Find(s.Text)) > personalParts { // do not split a personal number into its groups
		return nil, nil
	}
	return ParseSearch(strings.Join(parts, "\n"))
}

// maxGroupDigits is the longest digit group in a formatted number.
const maxGroupDigits = 4

// cleanSearchLine normalises a line like a table cell. It also removes trailing punctuation, in
// case the text was copied from a sentence.
func cleanSearchLine(line string) string {
	for {
		cleaned := strings.TrimRight(listfile.NormaliseNumberOrID(line), ".,;:!?…、 ")
		if cleaned = strings.TrimSuffix(cleaned, "。"); cleaned == line {
			return cleaned
		}
		line = cleaned
	}
}

func parseSearchLine(text string) (s SearchText, err error) {
	s.Text = text
	if id, err := risk.ParseItemID(text); err == nil {
		s.Listing = id.String()
		return s, nil
	}
	digits := strings.Map(dropGroupSeparator, text)
	if isNumber(digits) && len(digits) <= len("18446744073709551615") {
		s.Entry = digits
	}
	if id, err := ParseReceipt(text); err == nil {
		s.Complaint = id.String()
		s.ID = strings.ToLower(strings.ReplaceAll(strings.ReplaceAll(text, "-", ""), " ", ""))
	}
	s.findKinds()
	if s.IsIdentifier || strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) || !strings.ContainsAny(text, "0123456789") { // a name is not an order number
		return s, nil
	}
	if s.Order, err = parseOrderNumber(stripGroupSeparators(text)); err != nil {
		return s, problem.Errorf("q: %q was rounded by a spreadsheet; copy the whole number from the payment", text)
	}
	s.NeedsConfirmation = len(s.Kinds) > 0 && formatLooseness(s.Kinds[0]) < 2 || len(mask.Find(s.Text)) > 0 || len(mask.Find(s.Order)) > 0
	return s, nil
}

// stripGroupSeparators removes the separators from a number written in groups. Any other text is
// unchanged.
func stripGroupSeparators(text string) string {
	if digits := strings.Map(dropGroupSeparator, text); isNumber(digits) {
		return digits
	}
	return text
}

// dropGroupSeparator returns -1 for the spaces and commas between groups of digits, so that
// strings.Map removes them.
func dropGroupSeparator(r rune) rune {
	if r == ' ' || r == ',' {
		return -1
	}
	return r
}

// findKinds sets s.Kinds and s.IsIdentifier.
func (s *SearchText) findKinds() {
	for _, kind := range risk.AllKinds() {
		_, err := token.Normalise(kind, s.Text)
		if err == nil && (kind != risk.KindDomain || strings.Contains(s.Text, ".")) { // require a dot, or an order number like T-1 would be a domain
			s.Kinds = append(s.Kinds, kind)
		}
	}
	if operator, _, found := strings.Cut(s.Text, "/"); found && isNumber(strings.TrimSpace(operator)) { // a wallet ID starts with its provider's name, never with a number
		s.Kinds = slices.DeleteFunc(s.Kinds, func(k risk.Kind) bool { return k == risk.KindWallet })
	}
	slices.SortStableFunc(s.Kinds, func(a, b risk.Kind) int { return formatLooseness(a) - formatLooseness(b) })
	s.IsIdentifier = len(s.Kinds) > 0 && formatLooseness(s.Kinds[0]) < 2 && strings.ContainsAny(s.Text, "/@:+.")
}

// formatLooseness rates how permissive a kind's format is, from 0 (strict) to 2 (accepts
// almost any text).
func formatLooseness(kind risk.Kind) int {
	switch kind {
	case risk.KindMerchant, risk.KindAccount, risk.KindTerminal, risk.KindStore: // almost any text with a slash fits
		return 1
	case risk.KindDevice, risk.KindMiniProgram:
		return 2
	}
	return 0
}
