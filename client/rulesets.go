package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// RuleSets lists all published rule sets, and names the active one.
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

// PublishRules publishes a rule set without activating it, and returns its version. Numbers of persons in its
// comments are masked.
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
		if !time.Now().Before(deadline) || !pause(ctx, wait) {
			return 0, errors.New("rules: the set was published, but the node does not show it yet; see rules history")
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

// ReplaceRules activates a published rule set in place of the rule set from which it was made. If another one was
// activated in between, that one stays active, and the error says so.
func (c *Client) ReplaceRules(ctx context.Context, author *Author, version, before uint32) error {
	sets, err := c.RuleSets(ctx)
	if err != nil {
		return err
	}
	if sets.Active != before {
		return otherActivatedError(sets.Active, before)
	}
	if _, err := ActivateRules(ctx, author, version); err != nil {
		return err
	}
	// The command does not name the rule set that it replaces. If a third rule set has become superseded since the
	// first look, somebody activated it in between. It is brought back.
	known := map[uint32]string{}
	for _, set := range sets.RuleSets {
		known[set.Version] = set.State
	}
	after, err := c.RuleSets(ctx)
	if err != nil {
		return err
	}
	for _, set := range after.RuleSets {
		if set.Version == before || set.Version == version || set.State != "superseded" || known[set.Version] == set.State {
			continue
		}
		if after.Active == version {
			if _, err := author.Do(ctx, &risk.RollbackRules{From: version}, nil, nil); err != nil {
				return err
			}
		}
		return otherActivatedError(set.Version, before)
	}
	return nil
}

func otherActivatedError(now, before uint32) error {
	return fmt.Errorf("rules: rule set %d has replaced %d in the meantime, and stays active; run the command again to base your change on it", now, before)
}

// RollbackRules activates the rule set that was active before the present one, and returns the version of the one
// that it replaces.
func (c *Client) RollbackRules(ctx context.Context, author *Author) (from uint32, err error) {
	sets, err := c.RuleSets(ctx)
	if err != nil {
		return 0, err
	}
	if sets.Active == 0 {
		return 0, fmt.Errorf("rules: no rule set is in force; publish and activate one")
	}
	_, err = author.Do(ctx, &risk.RollbackRules{From: sets.Active}, nil, nil)
	return sets.Active, err
}

// RestoreRules activates an earlier rule set again, in place of the active one. It needs one key of the hub, and
// protocol 5.
func RestoreRules(ctx context.Context, author *Author, from, to uint32) (*apiv1.Receipt, error) {
	return author.Do(ctx, &risk.RestoreRules{From: from, To: to}, nil, nil)
}

// TurnRuleOff makes every node skip one rule of the active rule set, for 24 hours at most. A duration of zero turns
// the rule on again. One key of the hub can turn a rule off for a day in all, so the network may allow less time,
// which [Client.RuleSets] shows. It needs protocol 5.
func TurnRuleOff(ctx context.Context, author *Author, version uint32, rule string, long time.Duration) (*apiv1.Receipt, error) {
	return author.Do(ctx, &risk.SwitchRule{Version: version, Rule: rule, Millis: long.Milliseconds()}, nil, nil)
}

// Admission is an institution that the hub takes in.
type Admission struct {
	Name string
	Role risk.InstitutionRole
	Keys []risk.PublicKey
}

// CommitmentOpening has the data that, together with the name of an institution, open the commitment of its reporting id. The
// hub keeps it, and shows it only to the auditor.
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
