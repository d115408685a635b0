package decision

import (
	"io"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/payment/cell"
)

// OpenPaymentRows returns a reader for the file of "decision report": a file of checks, which may also say how
// each payment ended.
func OpenPaymentRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	options = client.PaymentRowOptions(options)
	options.Fields = append(options.Fields, "result", cell.PaymentStatus)
	for _, title := range []string{"status", "trade_state", "trade_status", "交易状态"} {
		options.Titles[title] = cell.PaymentStatus
	}
	return client.NewRowReader(in, options)
}

func showFraudProgress(finder *client.FraudFinder, progress *cli.ProgressMeter) {
	finder.RowsRead = progress.Update
	finder.PayeesCounted = func(count, total int) {
		if count == 1 {
			progress.StartStage(cli.Tr("{progress}payees"), total)
		}
		progress.Update(count)
	}
}
