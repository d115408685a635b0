package desk

import (
	"context"
	"time"

	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/internal/sys/loop"
)

// merchantsInterval is how soon a changed table is read.
const merchantsInterval = time.Second

func (d *Desk) openMerchants(ctx context.Context) error {
	if d.Config.Merchants.File == "" {
		return nil
	}
	d.team.Merchants = &merchants.Table{}
	d.merchants = &merchants.File{Config: d.Config.Merchants, Tokens: d.node, Table: d.team.Merchants}
	return d.refreshMerchants(ctx)
}

func (d *Desk) refreshMerchants(ctx context.Context) error {
	result, err := d.merchants.Refresh(ctx)
	switch {
	case err != nil || result == nil:
	case result.LeftOut > 0:
		d.Log.Warn("some lines of the table of merchants have no readable number",
			"merchants", result.Merchants, "left_out", result.LeftOut, "first_line", result.FirstLeftOut)
	default:
		d.Log.Info("has read the table of merchants", "merchants", result.Merchants)
	}
	return err
}

func (d *Desk) followMerchants(ctx context.Context) error {
	if d.merchants == nil {
		return nil
	}
	var lastErr error
	for range (&loop.Schedule{Pause: merchantsInterval, WaitFirst: true}).Rounds(ctx) {
		d.logChange(ctx, "the table in merchants.file", &lastErr, d.refreshMerchants(ctx))
	}
	return nil
}
