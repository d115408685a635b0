package client

import (
	"strings"

	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// PreviewRows describes up to limit rows for a dry run, showing the recognised fields with personal
// numbers masked. It does not consume the rows.
func PreviewRows(rows *RowReader, limit int) (lines []string) {
	return englishLines(PreviewRowTexts(rows, limit))
}

// PreviewRowTexts is like [PreviewRows], but its texts can also be shown in Chinese. Field names are
// not translated, because users type them in column mappings.
func PreviewRowTexts(rows *RowReader, limit int) (lines []i18n.Text) {
	for _, row := range rows.Peek() {
		if len(lines) == limit {
			break
		}
		if row.Fault != "" {
			continue // reported later with the other errors
		}
		var cells []string
		for i, c := range rows.Columns {
			if row.Cells[i] != "" {
				cells = append(cells, maskCell(c.Field, token.TrimQuotationMarks(row.Cells[i])))
			}
		}
		lines = append(lines, i18n.Textf("{preview}line %d: %s", row.Line, strings.Join(cells, ", ")))
	}
	return lines
}

func englishLines(texts []i18n.Text) (lines []string) {
	for _, text := range texts {
		lines = append(lines, text.String())
	}
	return lines
}

// maskCell masks personal numbers in a cell. If it finds none in the raw text, it tries the
// normalised identifier, because package mask does not recognise every notation.
func maskCell(field, cell string) string {
	masked := mask.Text(field + " " + cell)
	kind, err := risk.ParseKind(field[strings.LastIndexByte(field, '.')+1:])
	if err != nil || masked != field+" "+cell || kind != risk.KindPhone && kind != risk.KindCard && kind != risk.KindPerson {
		return masked
	}
	if s, err := token.Normalise(kind, cell); err == nil {
		return mask.Text(field + " " + s.Value)
	}
	return masked
}
