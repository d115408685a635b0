package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// trialsDomain is prepended to each query before the hub signs it, so that the signature cannot be
// reused for a command.
const trialsDomain = "risknet/v1 trials\x00"

const (
	// trialSeconds is the default and maximum time limit for a trial.
	trialSeconds = 600
	// trialSlack is added to a trial's time limit to allow for the calls between nodes.
	trialSlack = 15 * time.Second
)

// TryRules runs a trial, which replays this institution's recorded payments against a rule set. The
// request contains the rule source, the time range and a time limit.
func (c *Client) TryRules(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	return callTrial(ctx, c, in.Seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.TrialResult, error) {
		return node.TryRules(ctx, in)
	})
}

// CountHits counts how many of our payments each active rule matched.
func (c *Client) CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	return callTrial(ctx, c, in.Seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.HitsResult, error) {
		return node.CountHits(ctx, in)
	})
}

// OpenTotal returns one page of the stored payments behind a counter's value in a decision.
func (c *Client) OpenTotal(ctx context.Context, in *apiv1.OpenTotalRequest) (*apiv1.OpenedTotal, error) {
	return callTrial(ctx, c, 1, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.OpenedTotal, error) {
		return node.OpenTotal(ctx, in)
	})
}

// TryRulesAtMembers lets the hub run a trial on all members' payments. Members return only counts.
// key is one of the hub's signing keys.
func (c *Client) TryRulesAtMembers(
	ctx context.Context, key ed25519.PrivateKey, in *apiv1.TryRulesRequest,
) (*apiv1.TrialResult, error) {
	out, err := c.askMembers(ctx, key, in.Seconds, &apiv1.HubCall{Try: in})
	return out.GetTrial(), err
}

// CountHitsAtMembers lets the hub count rule hits at all members; see [Client.TryRulesAtMembers].
func (c *Client) CountHitsAtMembers(
	ctx context.Context, key ed25519.PrivateKey, in *apiv1.CountHitsRequest,
) (*apiv1.HitsResult, error) {
	out, err := c.askMembers(ctx, key, in.Seconds, &apiv1.HubCall{Hits: in})
	return out.GetHits(), err
}

func (c *Client) askMembers(
	ctx context.Context, key ed25519.PrivateKey, seconds uint32, call *apiv1.HubCall,
) (*apiv1.MembersAnswer, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	call.NetworkId = network.NetworkId
	call.TimeMs = wallclock.Now().UnixMilli()
	call.Institution = c.Profile().Institution
	data, err := call.MarshalVT()
	if err != nil {
		return nil, err
	}
	signature, err := keyfile.Sign(key, append([]byte(trialsDomain), data...))
	if err != nil {
		return nil, err
	}
	question := &apiv1.HubQuestion{Call: data, Key: PublicKeyOf(key.Public().(ed25519.PublicKey)).ID().String(),
		Signature: signature}
	return callTrial(ctx, c, seconds, func(ctx context.Context, node apiv1.TrialsClient) (*apiv1.MembersAnswer, error) {
		return node.AskMembers(ctx, question)
	})
}

// HubQuestions returns the hub's queries about our payments, with our nodes' answers, newest first.
func (c *Client) HubQuestions(ctx context.Context, limit uint32) (*apiv1.ListQuestionsResponse, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListQuestionsResponse, error) {
		return apiv1.NewTrialsClient(conn).ListQuestions(ctx, &apiv1.ListQuestionsRequest{Limit: limit})
	})
}

// callTrial runs call on one node. It fails over only if the node is unreachable, because a trial
// can take minutes and must not run twice.
func callTrial[Out any](
	ctx context.Context, c *Client, seconds uint32, call func(context.Context, apiv1.TrialsClient) (Out, error),
) (out Out, err error) {
	seconds = min(cmp.Or(seconds, trialSeconds), trialSeconds)
	ctx, cancel := context.WithTimeout(ctx, time.Duration(seconds)*time.Second+trialSlack)
	defer cancel()
	var firstErr error
	var failures certFailures
	for attempt := 1; ; attempt++ {
		conn, err := c.attemptWithConn(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			out, err = call(ctx, apiv1.NewTrialsClient(conn))
			return err
		})
		if firstErr != nil && status.Code(err) == codes.PermissionDenied {
			return out, firstErr // another institution's node refused; our own node's error is more useful
		}
		isTimeout := status.Code(err) == codes.DeadlineExceeded
		firstErr = cmp.Or(firstErr, wrapCallError(conn.address, err))
		if err == nil ||
			isTimeout ||
			!retryable(err) ||
			failures.addAndCheckAllFailed(conn, err) ||
			ctx.Err() != nil ||
			attempt == 3 ||
			!loop.Pause(ctx, minRetryPause) {
			return out, wrapCallError(conn.address, err)
		}
	}
}

// AskTrial runs a trial on this institution's nodes. If the caller is the hub, the trial runs on
// the members' nodes instead. Members limit how many hub queries they answer per day.
func (c *Client) AskTrial(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	key, err := c.hubKey(ctx)
	switch {
	case err != nil:
		return nil, err
	case key != nil && !in.Own:
		return c.TryRulesAtMembers(ctx, key, in)
	}
	return c.TryRules(ctx, in)
}

// AskHits calls [Client.CountHitsAtMembers] if the caller is the hub, or else [Client.CountHits].
func (c *Client) AskHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	key, err := c.hubKey(ctx)
	switch {
	case err != nil:
		return nil, err
	case key != nil && !in.Own:
		return c.CountHitsAtMembers(ctx, key, in)
	}
	return c.CountHits(ctx, in)
}

// hubKey returns the hub's signing key, or nil if the profile is not the hub's.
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

// CountRefusals counts this institution's refused payments, grouped by refusal reason and by
// eventual outcome. If the request has a decision ID, only refusals similar to that decision are
// counted. The first call can take several seconds on a node with millions of refusals.
func (c *Client) CountRefusals(ctx context.Context, in *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RefusalsResult, error) {
		return apiv1.NewTrialsClient(conn).CountRefusals(ctx, in)
	})
}
