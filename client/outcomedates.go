package client

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// dayEndProtocol is the first protocol in which all nodes accept an outcome's day_end_ms and may_be_repeat.
const dayEndProtocol = 11

// fitDatesToProtocol omits those fields if a node may refuse them. A date then means the start of its day, and a
// finding without a time counts as the newest.
func (c *Client) fitDatesToProtocol(ctx context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcome, error) {
	if !slices.ContainsFunc(outcomes, func(o *apiv1.PaymentOutcome) bool { return o.DayEndMs != 0 || o.MayBeRepeat }) {
		return outcomes, nil
	}
	network, err := c.Network(ctx)
	if err != nil || network.Protocol >= dayEndProtocol {
		return outcomes, err
	}
	fitted := make([]*apiv1.PaymentOutcome, len(outcomes))
	for i, o := range outcomes {
		fitted[i] = proto.CloneOf(o)
		fitted[i].DayEndMs, fitted[i].MayBeRepeat = 0, false
	}
	return fitted, nil
}
