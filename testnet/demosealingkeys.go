package testnet

import (
	"context"
	"maps"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
)

// addSealingKeys adds a sealing key to each profile. These keys encrypt the texts of complaints.
func (d *Demo) addSealingKeys(ctx context.Context) error {
	ledgerSize := uint64(0)
	for _, name := range slices.Sorted(maps.Keys(d.net.Plan.Profiles)) {
		c, err := d.net.Client(name, d.anyRunningNode())
		if err != nil {
			return err
		}
		err = d.await(ctx, i18n.Textf("%s to get a sealing key", name), func(ctx context.Context) error {
			_, command, err := c.Profile().AddSealingKey(d.net.Plan.Profiles[name], nil)
			if err != nil {
				return err
			}
			r, err := d.reporter(ctx, c)
			if err != nil {
				return err
			}
			receipt, err := r.Do(ctx, command, nil, nil)
			ledgerSize = receipt.GetLeaf() + 1 // the leaf is the command's index in the ledger
			return err
		})
		c.Close()
		if err != nil {
			return err
		}
	}
	return d.awaitSize(ctx, ledgerSize)
}
