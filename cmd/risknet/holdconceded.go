package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
)

// affectedHoldsJSON lists the ids of the holds (requests to delay a payout) that a conceded
// complaint affects. An institution concedes a merchant's complaint by admitting that its fraud
// report was wrong.
type affectedHoldsJSON struct {
	Withdrawn []string `json:"withdrawn,omitempty"`
	Kept      []string `json:"kept,omitempty"`      // backed by a police or court order
	Unmatched []string `json:"unmatched,omitempty"` // holds whose merchant is unknown
}

// withdrawConcededHolds asks the node to withdraw the holds on the orders of a merchant whose
// complaint was conceded. It returns the affected holds, or nil if there are none. On failure, it
// prints a note and returns the error. A failure does not undo the concession.
func withdrawConcededHolds(cmd *cobra.Command, c *client.Client, complaint string) (*affectedHoldsJSON, error) {
	out, err := c.WithdrawConcededHolds(cmd.Context(), complaint)
	if err != nil {
		cli.Note(cmd, "cannot tell whether the holds on the merchant's orders were withdrawn: %s; see risknet inbox tail",
			cli.CauseForNote(err))
		return nil, err
	}
	if len(out.Withdrawn)+len(out.Kept)+len(out.Unmatched) == 0 {
		return nil, nil
	}
	idsOf := func(holds []*apiv1.Hold) (ids []string) {
		for _, h := range holds {
			ids = append(ids, h.Id)
		}
		return ids
	}
	return &affectedHoldsJSON{idsOf(out.Withdrawn), idsOf(out.Kept), idsOf(out.Unmatched)}, nil
}

func (j *affectedHoldsJSON) print(w io.Writer, complaint string) {
	if j == nil {
		return
	}
	printCount := func(kind string, ids []string) {
		if text := explain.ComplaintHolds(kind, len(ids)); len(ids) > 0 {
			cli.Printf(w, "  %s\n", text)
		}
	}
	printCount("holds_conceded", j.Withdrawn)
	printCount("holds_kept", j.Kept)
	printCount("holds_unmatched", j.Unmatched)
	fmt.Fprintln(w, " ", cli.Tr("see risknet hold list --complaint %s", complaint))
}
