package client

import (
	"cmp"
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
)

// EpochUse has the number of listings under one token key.
type EpochUse struct {
	Number uint32
	// Live reports whether the epoch is open. Checks do not ask for tokens of a closed epoch, so they never find its
	// listings.
	Live bool
	// InForce counts the listings in force by the reporting id that made them.
	InForce map[string]uint64
}

// Listings returns the number of all listings in force.
func (e *EpochUse) Listings() uint64 {
	total := uint64(0)
	for _, n := range e.InForce {
		total += n
	}
	return total
}

// EpochUses reads all listings, and returns the epochs that are open or have listings in force, with the oldest first.
func (c *Client) EpochUses(ctx context.Context) ([]*EpochUse, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	uses := map[uint32]*EpochUse{}
	use := func(number uint32) *EpochUse {
		if uses[number] == nil {
			uses[number] = &EpochUse{Number: number, InForce: map[string]uint64{}}
		}
		return uses[number]
	}
	for _, number := range network.Epochs {
		use(number).Live = true
	}
	now := wallclock.Now()
	err = c.Export(ctx, false, func(l *apiv1.Listing) error {
		if InForce(l, now) {
			use(l.Epoch).InForce[l.Reporter]++
		}
		return nil
	})
	var list []*EpochUse
	for _, u := range uses {
		list = append(list, u)
	}
	slices.SortFunc(list, func(a, b *EpochUse) int { return cmp.Compare(a.Number, b.Number) })
	return list, err
}
