package client

import (
	"fmt"
	"strings"

	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// PreviewRows describes up to limit rows for a dry run, showing the recognised fields with personal
// numbers masked. It does not consume the rows.
func PreviewRows(rows *RowReader, limit int) (lines []string) {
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
		lines = append(lines, fmt.Sprintf("line %d: %s", row.Line, strings.Join(cells, ", ")))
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
