package client

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// dayEndProtocol is the first protocol in which all nodes accept the field day_end_ms of an outcome.
const dayEndProtocol = 11

// fitDatesToProtocol omits day_end_ms if a node may refuse it. A date then means the start of its day.
func (c *Client) fitDatesToProtocol(ctx context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcome, error) {
	if !slices.ContainsFunc(outcomes, func(o *apiv1.PaymentOutcome) bool { return o.DayEndMs != 0 }) {
		return outcomes, nil
	}
	network, err := c.Network(ctx)
	if err != nil || network.Protocol >= dayEndProtocol {
		return outcomes, err
	}
	fitted := make([]*apiv1.PaymentOutcome, len(outcomes))
	for i, o := range outcomes {
		fitted[i] = proto.CloneOf(o)
		fitted[i].DayEndMs = 0
	}
	return fitted, nil
}
