package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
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
	source = MaskComments(source)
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

// RuleSetHash returns the hash that [Client.PublishRules] gives a rule set.
func RuleSetHash(source []byte) []byte {
	hash := sha256.Sum256(MaskComments(source))
	return hash[:]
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
		if set.Version == baseVersion ||
			set.Version == version ||
			set.State != "superseded" ||
			earlierStates[set.Version] == set.State {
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
	return problem.Errorf("rules: rule set %d has replaced %d in the meantime, and stays active; run the command again to base your change on the active set",
		activeVersion, baseVersion)
}

// Brake returns the state of the node's brake, a circuit breaker that monitors each new rule set
// for a day. If a new rule stops too many payments, the node falls back to the previous version of
// that rule.
func (c *Client) Brake(ctx context.Context) (*apiv1.BrakeStatus, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).GetBrake(ctx, &apiv1.GetBrakeRequest{})
	})
}

// SwitchBrake turns the brake on or off on all of the institution's nodes. version must be the
// active rule set's version.
func (c *Client) SwitchBrake(ctx context.Context, version uint32, off bool) (*apiv1.BrakeStatus, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: version, Off: off})
	})
}
