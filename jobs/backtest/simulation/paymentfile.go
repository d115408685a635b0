package simulation

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/risknet/risknet/jobs/backtest/history"
)

// WriteCSV writes payments in the columns of the Fraud Detection Handbook. If there are online merchants,
// they get the further column "payee", and their rows have no terminal.
//
// The title tx_fraud_scenario makes a replay take a file for simulated, and add [AmountRule]. So payments
// with a long tail get another title, which a replay ignores. Their terminals get an acquirer, because
// a replay warns of bare numbers in a real file.
func WriteCSV(out io.Writer, payments []Payment) error {
	scenarioTitle, terminalPrefix := "tx_fraud_scenario", ""
	if hasLongTail(payments) {
		scenarioTitle, terminalPrefix = history.IgnoredScenarioTitle, "SIM/POS"
	}
	hasMerchants := slices.ContainsFunc(payments, func(p Payment) bool { return p.isOnline })

	w := bufio.NewWriter(out)
	fmt.Fprint(w, "transaction_id,tx_datetime,customer_id,terminal_id,tx_amount,tx_fraud,", scenarioTitle)
	if hasMerchants {
		fmt.Fprint(w, ",payee")
	}
	fmt.Fprintln(w)
	for i := range payments {
		p := &payments[i]
		number := strconv.FormatUint(uint64(p.Terminal), 10)
		terminal, merchant := terminalPrefix+number, ""
		if p.isOnline {
			terminal, merchant = "", number
		}
		fraud := 0
		if p.Fraud {
			fraud = 1
		}
		at := time.UnixMilli(p.At).UTC().Format("2006-01-02T15:04:05")
		fmt.Fprintf(w, "%d,%s,%d,%s,%d.%02d,%d,%d", i, at, p.Customer, terminal, p.Amount/100, p.Amount%100, fraud, p.Scenario)
		if hasMerchants {
			fmt.Fprint(w, ",", merchant)
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}
