package links

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// An acquirer is asked whether one of its merchants belongs to a reported fraud case. The question
// and its answer are stored as a link. The hub also stores each answer that it receives as a link.
// Only the hub's copies have Institution set; it identifies the acquirer that answered.

const (
	// deliveryInterval is the time between two calls to the hub while answers are pending.
	deliveryInterval = 3 * time.Second
	deliveryTimeout  = 5 * time.Second
	maxLinksPerCall  = 256
)

// needsDelivery reports whether the institution's answer to a question must be sent to the hub. A
// "yes" is resent until the hub decides, because the hub reports a refusal only in its reply.
// A "no" is sent only if it retracts a "yes".
func needsDelivery(link *apiv1.MerchantLink) bool {
	return link.Institution == "" && (link.State == stateYes || link.State == stateNo && !link.IsDelivered)
}

// deliverAnswers passes answers to the hub until the context ends. It makes no calls while none are pending.
func (k *Keeper) deliverAnswers(ctx context.Context) {
	var hub *risk.NodeRecord // the hub node that responded last
	lastErrText := ""
	schedule := loop.Schedule{Wake: k.deliverySignal}
	for range schedule.Rounds(ctx) {
		schedule.Pause = updateInterval
		if answers := k.selectLinks(needsDelivery); len(answers) > 0 {
			var err error
			if hub, err = k.sendInBatches(ctx, hub, answers); err == nil {
				lastErrText = ""
			} else if err.Error() != lastErrText && ctx.Err() == nil {
				lastErrText = err.Error()
				k.Log.Warn("failed to send answers about merchants to the hub; will retry", "error", err)
			}
			schedule.Pause = deliveryInterval
		}
	}
}

// sendInBatches sends answers to a node of the hub, and returns the node that it used. If hub is nil,
// sendInBatches first searches for such a node.
func (k *Keeper) sendInBatches(ctx context.Context, hub *risk.NodeRecord, answers []*apiv1.MerchantLink) (_ *risk.NodeRecord, err error) {
	if hub == nil && !k.isHubNode() {
		if hub, err = k.findHub(ctx); err != nil {
			return nil, err
		}
	}
	for part := range slices.Chunk(answers, maxLinksPerCall) {
		request := &apiv1.LinkList{}
		for _, link := range part {
			request.Links = append(request.Links, &apiv1.MerchantLink{Id: link.Id, State: link.State, Merchant: link.Merchant, Acquirer: link.Acquirer,
				CaseListing: link.CaseListing, AnsweredMs: link.AnsweredMs})
		}
		results, err := k.sendBatch(ctx, hub, request)
		if err == nil {
			err = k.saveResults(results)
		}
		if err != nil {
			return nil, err
		}
	}
	return hub, nil
}

// sendBatch sends answers to the given hub node. If hub is nil, the local node belongs to the hub and
// receives them itself.
func (k *Keeper) sendBatch(ctx context.Context, hub *risk.NodeRecord, answers *apiv1.LinkList) (*apiv1.LinkList, error) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	if hub == nil {
		return k.receive(ctx, k.Institution(), answers)
	}
	conn, err := k.Dial(hub)
	if err != nil {
		return nil, err
	}
	return apiv1.NewLinkNodesClient(conn).PassLinks(ctx, answers)
}

// findHub returns a reachable hub node. It probes nodes by sending an empty list of links, which
// only hub nodes accept.
func (k *Keeper) findHub(ctx context.Context) (*risk.NodeRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	nodes, err := env.FindHubNodes(k.Env, func(conn grpc.ClientConnInterface) (*apiv1.LinkList, error) {
		return apiv1.NewLinkNodesClient(conn).PassLinks(ctx, &apiv1.LinkList{})
	})
	if err != nil {
		return nil, err
	}
	if len(nodes) == 0 {
		return nil, errors.New("no hub node is responding")
	}
	return nodes[0], nil
}

// saveResults records which answers the hub received or refused. It ignores results for outdated answers.
func (k *Keeper) saveResults(results *apiv1.LinkList) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, result := range results.Links {
		link := k.get(result.Id)
		if link == nil || !needsDelivery(link) || link.AnsweredMs != result.AnsweredMs {
			continue
		}
		if link.State == stateYes && result.State == stateRefused {
			link.State, link.Reason = stateRefused, result.Reason[:min(len(result.Reason), risk.MaxNameBytes)]
		} else if link.IsDelivered {
			continue
		}
		link.IsDelivered = true
		if err := k.save(link, computedByEveryNode); err != nil {
			return err
		}
	}
	return nil
}
