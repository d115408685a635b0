//go:build guides

package main

import (
	"context"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func (fakeHubNode) ComplaintRefusals(context.Context, ...risk.ListingID) ([]string, error) {
	return nil, nil
}

// DayCommitments returns the hashes of the stored days, as if each member had written them to the ledger.
func (n fakeHubNode) DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error) {
	closed, err := n.KeptDays(ctx, from, to, false)
	if err != nil {
		return nil, err
	}
	days, _, err := client.DecryptDays(n.profile, closed)
	hashes := map[risk.Hash]bool{}
	for i := range days {
		hashes[risk.CommitDay(days[i].CommitmentText())] = true
	}
	return hashes, err
}
