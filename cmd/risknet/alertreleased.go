package main

import (
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
)

// printReleasedPayment prints an alert about a payment that earlier rules stopped but the current
// rules allow.
func printReleasedPayment(cmd *cobra.Command, alert *apiv1.Alert) {
	reason := explain.ReleasedPayment(alert)
	cli.Printf(cmd.OutOrStdout(), "%d  %s  can go on  %s (checked %s, advice then: %s): advice now: %s; %s\n", alert.Cursor, cli.TimeText(alert.AtMs),
		cli.OneLine(alert.TransactionId), cli.TimeText(alert.CheckedAtMs), cli.AdviceText(alert.AdviceThen), cli.AdviceText(alert.AdviceNow), cli.OneLine(cli.Tr("%s", reason)))
}
