package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/loop"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// RuleSets returns all published rule sets and the version of the active set.
func (c *Client) RuleSets(ctx context.Context) (*apiv1.RuleSetsResponse, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RuleSetsResponse, error) {
		return apiv1.NewRegistryClient(conn).RuleSets(ctx, &apiv1.RuleSetsRequest{})
	})
}

// RuleSource returns the text of a rule set.
func (c *Client) RuleSource(ctx context.Context, version uint32) ([]byte, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RuleSourceResponse, error) {
		return apiv1.NewRegistryClient(conn).RuleSource(ctx, &apiv1.RuleSourceRequest{Version: version})
	})
	return out.GetSource(), err
}

// PublishRules publishes a rule set without activating it, and returns its version. Personal
// numbers in the rule set's comments, such as phone numbers, are masked.
func (c *Client) PublishRules(ctx context.Context, author *Author, source []byte) (uint32, error) {
	source = maskComments(source)
	hash := sha256.Sum256(source)
	body := risk.NewBody(source)
	item := risk.Item{Op: risk.ItemDocument, Commitment: body.Commit()}
	before, err := c.RuleSets(ctx)
	if err != nil {
		return 0, err
	}
	if _, err := author.Do(ctx, &risk.PublishRules{Hash: hash}, []risk.Item{item}, []risk.Body{body}); err != nil {
		return 0, err
	}
	deadline := time.Now().Add(retryTimeout)
	for wait := minRetryPause; ; wait = nextWait(wait) {
		sets, err := c.RuleSets(ctx)
		if err != nil {
			return 0, err
		}
		if version := newestVersion(sets, hash[:]); version > newestVersion(before, hash[:]) {
			return version, nil
		}
		if !time.Now().Before(deadline) || !loop.Pause(ctx, wait) {
			return 0, problem.Errorf("rules: the set was published, but the node does not show it yet; run risknet rules history to check")
		}
	}
}

func newestVersion(sets *apiv1.RuleSetsResponse, hash []byte) (version uint32) {
	for _, set := range sets.GetRuleSets() {
		if bytes.Equal(set.Hash, hash) {
			version = max(version, set.Version)
		}
	}
	return version
}

// ActivateRules activates a published rule set.
func ActivateRules(ctx context.Context, author *Author, version uint32) (*apiv1.Receipt, error) {
	return author.Do(ctx, &risk.ActivateRules{Version: version}, nil, nil)
}

// ReplaceRules activates a published rule set in place of baseVersion, from which it was derived.
// If someone has activated a different rule set in the meantime, ReplaceRules leaves that set
// active and returns an error.
func (c *Client) ReplaceRules(ctx context.Context, author *Author, version, baseVersion uint32) error {
	sets, err := c.RuleSets(ctx)
	if err != nil {
		return err
	}
	if sets.Active != baseVersion {
		return activeSetChangedError(sets.Active, baseVersion)
	}
	if _, err := ActivateRules(ctx, author, version); err != nil {
		return err
	}
	// The activation command is unconditional, so check for a race. If a third rule set has been
	// superseded since the first query, someone activated it just before our command. Roll back to
	// it.
	earlierStates := map[uint32]string{}
	for _, set := range sets.RuleSets {
		earlierStates[set.Version] = set.State
	}
	after, err := c.RuleSets(ctx)
	if err != nil {
		return err
	}
	for _, set := range after.RuleSets {
		if set.Version == baseVersion || set.Version == version || set.State != "superseded" || earlierStates[set.Version] == set.State {
			continue
		}
		if after.Active == version {
			if _, err := author.Do(ctx, &risk.RollbackRules{From: version}, nil, nil); err != nil {
				return err
			}
		}
		return activeSetChangedError(set.Version, baseVersion)
	}
	return nil
}

func activeSetChangedError(activeVersion, baseVersion uint32) error {
	return problem.Errorf("rules: rule set %d has replaced %d in the meantime, and stays active; run the command again to base your change on the active set", activeVersion, baseVersion)
}

// RollbackRules reactivates the previous rule set. It returns the version that was deactivated.
func (c *Client) RollbackRules(ctx context.Context, author *Author) (from uint32, err error) {
	sets, err := c.RuleSets(ctx)
	if err != nil {
		return 0, err
	}
	if sets.Active == 0 {
		return 0, problem.Errorf("rules: no rule set is in force; publish and activate one")
	}
	_, err = author.Do(ctx, &risk.RollbackRules{From: sets.Active}, nil, nil)
	return sets.Active, err
}

// RestoreRules replaces the active rule set with an earlier version. It requires protocol 5 and a
// signature from one of the hub's keys.
func RestoreRules(ctx context.Context, author *Author, from, to uint32) (*apiv1.Receipt, error) {
	return author.Do(ctx, &risk.RestoreRules{From: from, To: to}, nil, nil)
}

// TurnRuleOff makes every node skip one rule of the active rule set for up to 24 hours. A zero
// duration turns the rule back on. If only one hub key signs the command, the network may shorten
// the duration, because one key can turn a rule off for only one day a week. [Client.RuleSets]
// shows the result. TurnRuleOff requires protocol 5.
func TurnRuleOff(ctx context.Context, author *Author, version uint32, rule string, duration time.Duration) (*apiv1.Receipt, error) {
	return author.Do(ctx, &risk.SwitchRule{Version: version, Rule: rule, Millis: duration.Milliseconds()}, nil, nil)
}

// Admission describes an institution that the hub admits to the network.
type Admission struct {
	Name string
	Role risk.InstitutionRole
	Keys []risk.PublicKey
}

// CommitmentOpening proves which institution is behind a reporting id. The ledger stores only a
// commitment, which is a hash of these fields and the institution's name. The hub keeps the opening
// and shows it only to the auditor.
type CommitmentOpening struct {
	Reporter risk.ID
	Salt     [16]byte
}

// Admit admits an institution under a new reporting id.
func Admit(ctx context.Context, author *Author, a Admission) (CommitmentOpening, *apiv1.Receipt, error) {
	var opening CommitmentOpening
	_, _ = rand.Read(opening.Reporter[:]) // never fails since Go 1.24
	_, _ = rand.Read(opening.Salt[:])
	receipt, err := author.Do(ctx, &risk.Admit{Reporter: opening.Reporter, Role: a.Role, Keys: a.Keys,
		Commitment: risk.CommitInstitution(opening.Salt, opening.Reporter, a.Name)}, nil, nil)
	return opening, receipt, err
}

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

// TryRulesAtMembers lets the hub run a trial on all members' payments. Members return only counts.
// key is one of the hub's signing keys.
func (c *Client) TryRulesAtMembers(ctx context.Context, key ed25519.PrivateKey, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	out, err := c.askMembers(ctx, key, in.Seconds, &apiv1.HubCall{Try: in})
	return out.GetTrial(), err
}

// CountHitsAtMembers lets the hub count rule hits at all members; see [Client.TryRulesAtMembers].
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

// HubQuestions returns the hub's queries about our payments, with our nodes' answers, newest first.
func (c *Client) HubQuestions(ctx context.Context, limit uint32) (*apiv1.ListQuestionsResponse, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListQuestionsResponse, error) {
		return apiv1.NewTrialsClient(conn).ListQuestions(ctx, &apiv1.ListQuestionsRequest{Limit: limit})
	})
	return out, rewordTrialError(err)
}

// callTrial runs call on one node. It fails over only if the node is unreachable, because a trial
// can take minutes and must not run twice.
func callTrial[Out any](ctx context.Context, c *Client, seconds uint32, call func(context.Context, apiv1.TrialsClient) (Out, error)) (out Out, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(min(cmp.Or(seconds, trialSeconds), trialSeconds))*time.Second+trialSlack)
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
		firstErr = cmp.Or(firstErr, rewordTrialError(wrapCallError(conn.address, err)))
		if err == nil || isTimeout || !retryable(err) || failures.addAndCheckAllFailed(conn, err) || ctx.Err() != nil || attempt == 3 || !loop.Pause(ctx, minRetryPause) {
			return out, rewordTrialError(wrapCallError(conn.address, err))
		}
	}
}

// rewordTrialError rewords the error from a node that is too old for the requested trial.
func rewordTrialError(err error) error {
	call, ok := errors.AsType[*CallError](err)
	switch {
	case ok && call.Status.Code() == codes.Unimplemented:
		return problem.Errorf("endpoint: the node at %s runs an older release and cannot try rules; %s", call.Address, updateOrAskAnother)
	case ok && lacksPolicyTrials(call):
		return problem.Errorf("endpoint: the node at %s runs an older release and cannot try policies; %s", call.Address, updateOrAskAnother)
	}
	return err
}

// AskTrial runs a trial on this institution's nodes. If the caller is the hub, the trial runs on
// the members' nodes instead. Members limit how many hub queries they answer per day.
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

// AskHits calls [Client.CountHitsAtMembers] if the caller is the hub, or else [Client.CountHits].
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

// Brake returns the state of the node's brake, a circuit breaker that monitors each new rule set
// for a day. If a new rule stops too many payments, the node falls back to the previous version of
// that rule.
func (c *Client) Brake(ctx context.Context) (*apiv1.BrakeStatus, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).GetBrake(ctx, &apiv1.GetBrakeRequest{})
	})
	return out, explainBrake(err)
}

// SwitchBrake turns the brake on or off on all of the institution's nodes. version must be the
// active rule set's version.
func (c *Client) SwitchBrake(ctx context.Context, version uint32, off bool) (*apiv1.BrakeStatus, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: version, Off: off})
	})
	return out, explainBrake(err)
}

// explainBrake rewords the error from a node that predates the brake.
func explainBrake(err error) error {
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.Unimplemented {
		return problem.Errorf("endpoint: the node at %s runs an older release and has no brake; %s", callErr.Address, updateOrAskAnother)
	}
	return err
}

// CountRefusals counts this institution's refused payments, grouped by refusal reason and by
// eventual outcome. If the request has a decision ID, only refusals similar to that decision are
// counted. The first call can take several seconds on a node with millions of refusals.
func (c *Client) CountRefusals(ctx context.Context, in *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RefusalsResult, error) {
		return apiv1.NewTrialsClient(conn).CountRefusals(ctx, in)
	})
	return out, rewordOldNodeError(err)
}
