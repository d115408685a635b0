package frauds

import (
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/tally"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// paymentFileNotes collects the ways in which a file may distort the count of payers.
type paymentFileNotes struct {
	malformed               int
	firstMalformed          client.Row
	tiny                    int // in any unit
	tinyInMinorUnits        int
	unknownStatuses         tally.Values
	hasFraud, hasUndisputed bool
}

func (n *paymentFileNotes) addMalformed(row *client.Row) {
	if n.malformed == 0 {
		n.firstMalformed = *row
	}
	n.malformed++
}

func (n *paymentFileNotes) addPayment(columns []client.Column, row *client.Row, isTinyInMinorUnits bool) {
	if isTinyInMinorUnits {
		n.tinyInMinorUnits++
	}
	for i, column := range columns {
		if text := row.Cells[i]; text != "" && slices.Contains(statusFields, column.Field) && listfile.ParsePaymentResult(text) == "" {
			n.unknownStatuses.Add(column.Name, text, 1, "", 0)
		}
	}
}

func (n *paymentFileNotes) warnings(cells *paymentCells, isComplete bool) []i18n.Text {
	texts := n.unknownStatuses.Describe(i18n.Textf("rows with an unknown status count as paid; remove them if no money moved"))
	if row := &n.firstMalformed; n.malformed > 0 {
		texts = append(texts, i18n.Textf("skipped %s that could not be read; the first is line %d: %s",
			i18n.Count(n.malformed, "line"), row.Line, i18n.Pair(row.Fault, problem.Chinese(row.Err()))))
	}
	if n.tinyInMinorUnits > 0 && !cells.hasMajorUnits {
		texts = append(texts, i18n.Textf("left out %s with a tiny amount in fen (minor units); if the amounts are in yuan, rename the column to amount_decimal",
			i18n.Count(n.tiny+n.tinyInMinorUnits, "row")))
	} else if n.tiny > 0 {
		texts = append(texts, i18n.Textf("left out %s with a tiny amount", i18n.Count(n.tiny, "row")))
	}
	if n.tinyInMinorUnits > 0 && cells.isUnitGuessed {
		texts = append(texts, i18n.Textf("the unit of the amounts is unknown, so the count includes %s that would be tiny in fen; rename the column to amount for fen, or to amount_decimal for yuan",
			i18n.Count(n.tinyInMinorUnits, "row")))
	}
	if isComplete && n.hasFraud && !n.hasUndisputed {
		texts = append(texts, i18n.Textf("every row of the file is a fraud or a chargeback; if these payees had other payments, add them or omit --complete, because honest payees would be listed"))
	}
	return texts
}
