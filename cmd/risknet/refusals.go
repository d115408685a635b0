package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/explain"
)

// countRefusals fills in the refusal counts.
func (h *ruleMatchesJSON) countRefusals(cmd *cobra.Command, c *client.Client) {
	result, err := c.CountRefusals(cmd.Context(), &apiv1.CountRefusalsRequest{})
	if err != nil {
		cli.Note(cmd, "cannot count the outcomes of refused payments: %v", err)
		return
	}
	h.Refusals, h.Network = shared.NewRefusalsList(result.Refusals), shared.NewNetworkRefusalsJSON(result.Network)
}

func (h *ruleMatchesJSON) printRefusals(w io.Writer) {
	if len(h.Refusals) > 0 {
		fmt.Fprintln(w, cli.Tr("\nrefused payments, in all stored checks:"))
	}
	for _, r := range h.Refusals {
		cli.Printf(w, "{refusals}  %s: %s\n", explain.RefusalGroup(r.Row), explain.Refusals(r.Row))
	}
	if h.Network == nil {
		return
	}
	fmt.Fprintln(w)
	for i, line := range explain.NetworkRefusals(h.Network.Result) {
		if i > 0 {
			fmt.Fprint(w, "  ")
		}
		cli.Printf(w, "%s\n", line)
	}
}
