package usecase

import (
	"context"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/listing/onboarding"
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

// WarnTerminationFades is for a network whose protocol lets all listings fade.
const WarnTerminationFades WarningKind = "termination fades"

// TerminationWarnings returns the warnings that apply to every termination in the node's network.
func TerminationWarnings(ctx context.Context, node ImportNode) (warnings Warnings, err error) {
	network, err := node.Network(ctx)
	if err == nil && network.Protocol < onboarding.FirstProtocolWithoutFading {
		warnings.add(WarnTerminationFades, i18n.Textf("the network uses protocol %d, so the case fades to observe within a few months; it regains its weight when the hub raises the protocol to %d",
			network.Protocol, onboarding.FirstProtocolWithoutFading))
	}
	return warnings, err
}
