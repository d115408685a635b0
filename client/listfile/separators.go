package listfile

import (
	"encoding/csv"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Table describes the layout of a table in a text file. It holds no data.
type Table struct {
	Separator byte
	Header    int // index of the header among the lines that were searched
}

// separators are the supported column separators, most common first.
const separators = ",;\t|"

// Cells splits a line into cells. A line that is not valid CSV is returned as one cell.
func Cells(line string, separator byte) []string {
	if strings.IndexByte(line, '"') < 0 {
		return strings.Split(line, string(separator))
	}
	if cells, err := splitCSVFields(line, separator); err == nil {
		return cells
	}
	reader := csv.NewReader(strings.NewReader(line))
	reader.Comma, reader.FieldsPerRecord, reader.LazyQuotes = rune(separator), -1, true
	if cells, err := reader.Read(); err == nil {
		return cells
	}
	return []string{line}
}

// SeparatorName returns the plural name of a separator for messages.
func SeparatorName(separator byte) string { return separatorText(separator).String() }

func separatorText(separator byte) i18n.Text {
	switch separator {
	case ';':
		return i18n.Textf("{layout}semicolons")
	case '\t':
		return i18n.Textf("{layout}tabs")
	case '|':
		return i18n.Textf("{layout}bars")
	default:
		return i18n.Textf("{layout}commas")
	}
}
