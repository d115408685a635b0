package decision

import (
	"io"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/frauds"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// OpenPaymentRows returns a reader for the file of "decision report": a file of checks, which may also say how
// each payment ended.
func OpenPaymentRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	options = client.PaymentRowOptions(options)
	options.Fields = append(options.Fields, "result", listfile.PaymentStatus, listfile.FraudMark, listfile.ChargebackMark, listfile.Label)
	options.UsesDateAsTime = true
	for field, titles := range map[string][]string{
		listfile.PaymentStatus:  {"status", "trade_state", "trade_status", "交易状态"},
		listfile.FraudMark:      {listfile.FraudMark, "isfraud", "fraud", "是否欺诈", "欺诈标记"},
		listfile.ChargebackMark: {listfile.ChargebackMark, "chargeback", "charged_back", "has_cbk", "是否拒付"},
		listfile.Label:          {listfile.Label, "label", "欺诈标签"},
	} {
		for _, title := range titles {
			options.Titles[title] = field
		}
	}
	return client.NewRowReader(in, options)
}

func showFraudProgress(finder *frauds.FraudFinder, progress *cli.ProgressMeter) {
	finder.RowsRead = progress.Update
	finder.PayeesCounted = func(count, total int) {
		if count == 1 {
			progress.StartStage(cli.Tr("{progress}payees"), total)
		}
		progress.Update(count)
	}
}
