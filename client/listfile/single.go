package listfile

import (
	"encoding/csv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// parseOneColumnLine extracts the identifier from a line of a one-column list. It strips quotes and the
// separators of empty columns. Several non-empty columns are an error, because without a header we
// cannot tell which is the identifier.
func parseOneColumnLine(text string, kind risk.Kind) (value string, err error) {
	if isAdBlockRule(text, kind) {
		return "", errAdBlockRule
	}
	if !strings.ContainsAny(text, "\""+separators) {
		return text, nil
	}
	cells := splitColumns(text)
	if len(cells) == 0 || text[0] != '"' && mayContainSeparators(kind, text, cells[0]) {
		return text, nil
	}
	if len(cells) > 1 {
		return "", problem.Errorf("found several columns; write one identifier per line, or %s",
			problem.Remedy("add a header such as '%s,note', and pass --format csv",
				"add a header such as '%s,note'", kind.String()))
	}
	return cells[0], nil
}

// splitColumns splits text at the separator that yields the most columns, and returns the non-empty
// cells. It returns nil if the quoting is not valid CSV.
func splitColumns(text string) (filledCells []string) {
	maxCells := 0
	for _, separator := range separators {
		reader := csv.NewReader(strings.NewReader(text))
		reader.Comma = separator
		cells, err := reader.Read()
		if err != nil || len(cells) <= maxCells {
			continue
		}
		maxCells = len(cells)
		filledCells = nil
		for _, cell := range cells {
			cell = strings.TrimSpace(cell)
			if cell != "" {
				filledCells = append(filledCells, cell)
			}
		}
	}
	return filledCells
}

// mayContainSeparators reports whether unquoted text could be a single identifier despite its
// separators. URLs, device names and names of people or companies can contain commas.
func mayContainSeparators(kind risk.Kind, text, firstCell string) bool {
	if strings.Contains(text, "\t") {
		return false
	}
	switch kind {
	case risk.KindURL, risk.KindDevice:
		return true
	case risk.KindPerson, risk.KindCompany, risk.KindAgent:
		return strings.HasPrefix(strings.ToLower(norm.NFKC.String(text)), "name/") ||
			!strings.ContainsAny(firstCell, "0123456789")
	}
	return false
}
