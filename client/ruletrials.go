package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
)

// trialsDomain is the prefix of the bytes that the hub signs in a question to the members' nodes. Because of the
// prefix, the signature is not valid for a command.
const trialsDomain = "risknet/v1 trials\x00"

const (
	// trialSeconds is the time limit for a trial at a node, unless the caller sets a shorter limit.
	trialSeconds = 600
	// trialSlack is the additional time for the calls between nodes.
	trialSlack = 15 * time.Second
)

// TryRules computes the answers that a rule set would have given to the payments that the
// institution's nodes have recorded. The request has the source of the rule set, the time of the
// payments, and a time limit in seconds.
func (c *Client) TryRules(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	return callTrial(ctx, c, in.Seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.TrialResult, error) {
		return node.TryRules(ctx, in)
	})
}

// CountHits counts for each active rule the payments of the institution that it has matched.
func (c *Client) CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	return callTrial(ctx, c, in.Seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.HitsResult, error) {
		return node.CountHits(ctx, in)
	})
}

// TryRulesAtMembers tries a rule set for the hub with the payments that the nodes of all members
// have recorded. The members return only counts. The key is one of the hub's signing keys.
func (c *Client) TryRulesAtMembers(ctx context.Context, key ed25519.PrivateKey, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	out, err := c.askMembers(ctx, key, in.Seconds, &apiv1.HubCall{Try: in})
	return out.GetTrial(), err
}

// CountHitsAtMembers counts hits for the hub at the nodes of all members; see [Client.TryRulesAtMembers].
func (c *Client) CountHitsAtMembers(ctx context.Context, key ed25519.PrivateKey, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	out, err := c.askMembers(ctx, key, in.Seconds, &apiv1.HubCall{Hits: in})
	return out.GetHits(), err
}

func (c *Client) askMembers(ctx context.Context, key ed25519.PrivateKey, seconds uint32, call *apiv1.HubCall) (*apiv1.MembersAnswer, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	call.NetworkId, call.TimeMs, call.Institution = network.NetworkId, wallclock.Now().UnixMilli(), c.Profile().Institution
	data, err := call.MarshalVT()
	if err != nil {
		return nil, err
	}
	question := &apiv1.HubQuestion{Call: data, Key: publicKey(key.Public().(ed25519.PublicKey)).ID().String(),
		Signature: ed25519.Sign(key, append([]byte(trialsDomain), data...))}
	return callTrial(ctx, c, seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.MembersAnswer, error) {
		return node.AskMembers(ctx, question)
	})
}

// HubQuestions returns the questions that the hub has asked the institution's nodes about its
// payments, with their answers. The newest question comes first.
func (c *Client) HubQuestions(ctx context.Context, limit uint32) (*apiv1.ListQuestionsResponse, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListQuestionsResponse, error) {
		return apiv1.NewTrialsClient(conn).ListQuestions(ctx, &apiv1.ListQuestionsRequest{Limit: limit})
	})
	return out, explainTrials(err)
}

// callTrial calls one node. It calls another node only if the first node cannot be reached, because a trial can take
// minutes and must not run twice.
func callTrial[Out any](ctx context.Context, c *Client, seconds uint32, call func(context.Context, apiv1.TrialsClient) (Out, error)) (out Out, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(min(cmp.Or(seconds, trialSeconds), trialSeconds))*time.Second+trialSlack)
	defer cancel()
	var firstErr error
	var refusing refusingNodes
	for tries := 1; ; tries++ {
		attempted, err := c.try(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			out, err = call(ctx, apiv1.NewTrialsClient(conn))
			return err
		})
		if firstErr != nil && status.Code(err) == codes.PermissionDenied {
			return out, firstErr // a foreign node refuses trials; its error does not help
		}
		isTimeout := status.Code(err) == codes.DeadlineExceeded
		firstErr = cmp.Or(firstErr, explainTrials(explain(attempted.address, err)))
		if err == nil || isTimeout || !retryable(err) || refusing.addFailed(attempted, err) || ctx.Err() != nil || tries == 3 || !pause(ctx, firstWait) {
			return out, explainTrials(explain(attempted.address, err))
		}
	}
}

// explainTrials explains the errors of older nodes, which cannot try rule sets, or cannot try
// policies.
func explainTrials(err error) error {
	call, ok := errors.AsType[*CallError](err)
	switch {
	case ok && call.Status.Code() == codes.Unimplemented:
		return fmt.Errorf("endpoint: the node at %s is of an older release and cannot try rules; update it, or ask another with --endpoint", call.Address)
	case ok && call.Misused() && strings.Contains(call.Status.Message(), "TryRulesRequest has") && strings.Contains(call.Status.Message(), "fields that this node does not know"):
		return fmt.Errorf("endpoint: the node at %s is of an older release and cannot try policies; update it, or ask another with --endpoint", call.Address)
	}
	return err
}

// AskTrial tries a rule set at the institution's own nodes. For the hub, it tries the rule set at
// the nodes of the members. Each member answers the hub only a limited number of times a day.
func (c *Client) AskTrial(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	key, err := c.hubKey(ctx)
	switch {
	case err != nil:
		return nil, err
	case key != nil:
		return c.TryRulesAtMembers(ctx, key, in)
	}
	return c.TryRules(ctx, in)
}

// AskHits counts hits at the same nodes as [Client.AskTrial].
func (c *Client) AskHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	key, err := c.hubKey(ctx)
	switch {
	case err != nil:
		return nil, err
	case key != nil:
		return c.CountHitsAtMembers(ctx, key, in)
	}
	return c.CountHits(ctx, in)
}

// hubKey returns the key with which the hub signs its questions. It is nil for other institutions.
func (c *Client) hubKey(ctx context.Context) (ed25519.PrivateKey, error) {
	network, err := c.Network(ctx)
	if err != nil || network.Hub == "" || c.Profile().Reporter != network.Hub {
		return nil, err
	}
	_, keys, err := c.Profile().Signers()
	if err != nil {
		return nil, err
	}
	return keys[0], nil
}
