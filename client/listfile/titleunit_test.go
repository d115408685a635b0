package listfile

import (
	"strings"
	"testing"
)

func TestYuanOrFenAfterSlashInColumnHeadingIsRecognised(t *testing.T) {
	for title, isInYuan := range map[string]bool{"金额/元": true, "交易金额/分": false} {
		// Repeat marks the file as a file of payments.
		rows, err := NewRowReader(strings.NewReader("card,"+title+"\n4111111111111111,60000\n"), RowOptions{Format: FormatCSV, Fields: []string{"card", "amount"}, Repeat: true})
		if err != nil || !rows.hasField("amount") || rows.InYuan() != isInYuan {
			t.Errorf("%s: got %v", title, err)
		}
	}
}

func TestWhichTitlesSayMinorUnits(t *testing.T) {
	for title, want := range map[string]bool{
		"金额(分)": true, "金额（单位：分）": true, "金额/分": true, "交易金额分": true, "金额(美分)": true, "amount_cents": true, "AmountFen": true,
		"分期金额(元)": false, "分账金额": false, "金额(含积分)": false, "recent_amount": false,
	} {
		if TitleSaysMinorUnits(title) != want {
			t.Errorf("%s: want %v", title, want)
		}
	}
}
