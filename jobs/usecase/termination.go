package usecase

import (
	"context"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// LastTerminationDay returns the last day of five years, or of the hub's shorter limit for the risk code.
func LastTerminationDay(ctx context.Context, node ImportNode, code uint16, now time.Time) (string, error) {
	report := client.NewReport(risk.KindMerchant, now)
	report.Item.Code, report.Item.Expiry = code, now.AddDate(5, 0, 0).UnixMilli()
	err := node.FitLife(ctx, &report, false)
	end := time.UnixMilli(report.Item.Expiry).In(now.Location())
	return end.AddDate(0, 0, -1).Format(time.DateOnly), err // a listing lasts through the whole of its last day
}
