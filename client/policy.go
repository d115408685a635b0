package client

import (
	"context"
	"io"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/risk"
)

// Policy returns the active policy. A policy sets the parameters that all nodes use to compute
// their confidence in the reports about a subject.
func (c *Client) Policy(ctx context.Context) (*risk.Policy, error) {
	policy, _, err := c.Policies(ctx)
	return policy, err
}

// Policies returns the active policy and the previous policy. former is nil if the network has not
// stored a previous policy. Networks store it only from protocol version 8 on.
func (c *Client) Policies(ctx context.Context) (active *risk.Policy, former *risk.FormerPolicy, err error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.PolicyResponse, error) {
		return apiv1.NewRegistryClient(conn).Policy(ctx, &apiv1.PolicyRequest{})
	})
	if err != nil {
		return nil, nil, err
	}
	if active, err = risk.DecodePolicy(out.Policy); err != nil || len(out.Former) == 0 {
		return active, nil, err
	}
	before, err := risk.DecodePolicy(out.Former)
	if err != nil {
		return active, nil, err
	}
	return active, &risk.FormerPolicy{RolledBack: out.TakenBack, Policy: *before}, nil
}

// PolicyText is a policy in the form of a YAML or JSON file. Weights and confidences are in
// thousandths. [risk.Policy] explains the fields.
type PolicyText struct {
	// Version is the version of the active policy. In an edited file, it is the version on which
	// the edit is based.
	Version  uint32            `yaml:"version" json:"version"`
	Tiers    []uint16          `yaml:"tiers,flow" json:"tiers"`
	Copied   uint16            `yaml:"copied" json:"copied"`
	Kinds    map[string]uint16 `yaml:"kinds" json:"kinds"`
	Name     uint16            `yaml:"name" json:"name"`
	FadeDays uint16            `yaml:"fade_days" json:"fade_days"`
	Trust    uint16            `yaml:"trust" json:"trust"`
	Penalty  uint16            `yaml:"penalty" json:"penalty"`
	Least    uint16            `yaml:"least_precision" json:"least_precision"` // minimum precision of a reporter
	StepUp   uint16            `yaml:"step_up" json:"step_up"`
	Hold     uint16            `yaml:"hold_funds" json:"hold_funds"`
	Deny     uint16            `yaml:"deny" json:"deny"`
	Cases    []CaseText        `yaml:"cases" json:"cases"`
	// RestThreshold is optional. Once this many institutions report that fraud at a terminal or
	// shop has ceased, its listings no longer stop payments. Zero disables this rule.
	RestThreshold uint16 `yaml:"rest,omitempty" json:"rest"`
}

// policyFields are the keys that a policy file must have.
var policyFields = []string{"version", "tiers", "copied", "kinds", "name", "fade_days", "trust", "penalty", "least_precision",
	"step_up", "hold_funds", "deny", "cases"}

// CaseText is the file form of [risk.CaseLife]. A fraud case with risk code Code ends after Days days.
type CaseText struct {
	Code uint16 `yaml:"code" json:"code"`
	Days uint16 `yaml:"days" json:"days"`
}

// WritePolicy converts a policy to the form that is written to files.
func WritePolicy(p *risk.Policy) PolicyText {
	t := PolicyText{Version: p.Version, Tiers: p.Tiers[:], Copied: p.Copied, Kinds: map[string]uint16{}, Name: p.Name,
		FadeDays: p.Fade, Trust: p.Trust, Penalty: p.Penalty, Least: p.Least, StepUp: p.StepUp, Hold: p.Hold, Deny: p.Deny, RestThreshold: p.RestThreshold}
	for _, k := range risk.AllKinds() {
		t.Kinds[k.String()] = p.Kinds[k]
	}
	for _, c := range p.Cases {
		t.Cases = append(t.Cases, CaseText(c))
	}
	return t
}

// ReadPolicy parses a policy file. It returns an error if a field is missing or has no value,
// because that field would silently count as 0.
func ReadPolicy(in io.Reader) (*risk.Policy, error) {
	text, err := settings.Read(in, settings.MaxBytes)
	if err != nil {
		return nil, problem.Errorf("policy: %w; start from the output of policy show", err)
	}
	given, err := settings.Keys(text)
	if err != nil {
		return nil, problem.InField("policy", err)
	}
	for _, name := range policyFields {
		if !slices.Contains(given, name) {
			return nil, missingPolicyKeyError(name)
		}
	}
	var t PolicyText
	if err := settings.Decode(text, &t); err != nil {
		return nil, problem.Errorf("policy: %w; start from the output of policy show", err)
	}
	if err := settings.EachEmptyKey(text, rejectEmptyKey); err != nil {
		return nil, err
	}
	if len(t.Tiers) != len(risk.Policy{}.Tiers) {
		return nil, problem.Errorf("tiers: found %d values, but %d are required, for tiers 0 to %d", len(t.Tiers), len(risk.Policy{}.Tiers), risk.MaxTier)
	}
	p := &risk.Policy{Version: t.Version, Tiers: [risk.MaxTier + 1]uint16(t.Tiers), Copied: t.Copied, Name: t.Name, Fade: t.FadeDays,
		Trust: t.Trust, Penalty: t.Penalty, Least: t.Least, StepUp: t.StepUp, Hold: t.Hold, Deny: t.Deny, RestThreshold: t.RestThreshold}
	for name, share := range t.Kinds {
		kind, err := risk.ParseKind(name)
		if err != nil {
			return nil, problem.InField("kinds", err)
		}
		p.Kinds[kind] = share
	}
	for _, kind := range risk.AllKinds() {
		if _, given := t.Kinds[kind.String()]; !given {
			return nil, missingPolicyKeyError("kinds." + kind.String())
		}
	}
	for _, c := range t.Cases {
		p.Cases = append(p.Cases, risk.CaseLife(c))
	}
	return p, p.Check()
}

// rejectEmptyKey returns an error for a key without a value. It permits null for the key "cases",
// because `risknet policy show -o json` writes null if there are no cases.
func rejectEmptyKey(key, written string) error {
	if key == "cases" && written != "" {
		return nil
	}
	return missingPolicyKeyError(key)
}

func missingPolicyKeyError(key string) error {
	return problem.Errorf("%s: the value is missing and would count as 0; start from the output of policy show", key)
}

// Programs that support only protocol 1 or 2 must stop once the network uses a later protocol.
// From protocol 8 on, the new storage format stops them. Protocols 3 to 7 have no such effect, so
// RaiseProtocol adds a stop record: a record that these programs cannot parse.
const (
	firstStopRecordProtocol = 3
	lastStopRecordProtocol  = 7
)

// RaiseProtocol raises the network's protocol to version, with one command for each version in between.
// On the way it adds the record that stops old programs; see [risk.StopOlderPrograms]. It returns the
// receipt of the last command. If sender writes a draft, all commands go into that draft.
//
// After an interruption, call it again: it continues from the active version. If version is already
// active, it adds just a missing record, or returns the network's refusal.
func RaiseProtocol(ctx context.Context, node *Client, sender Sender, version uint32) (*apiv1.Receipt, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	// No step can be undone, so a mistyped version must fail before the first one.
	if version > risk.ProtocolVersion && version > network.Protocol+1 {
		return nil, problem.Usage.Errorf("raise: this program supports protocol versions up to %d; specify one of these, or upgrade risknet", risk.ProtocolVersion)
	}
	steps, err := planRaise(ctx, node, network.Protocol, version)
	if err != nil {
		return nil, err
	}
	return sendRaise(ctx, sender, steps)
}

// planRaise returns the commands that take a network from the active protocol to the target.
func planRaise(ctx context.Context, node *Client, active, target uint32) ([]risk.Params, error) {
	var steps []risk.Params
	for version := active + 1; version <= target; version++ {
		steps = append(steps, &risk.RaiseProtocol{Version: version})
	}
	// The stop record comes as early as the protocol allows, because the raise may be interrupted.
	recordProtocol := max(active, min(target, firstStopRecordProtocol))
	if recordProtocol >= firstStopRecordProtocol && recordProtocol <= lastStopRecordProtocol {
		// The stop record takes the form of an update to the directory of institution codes. If the
		// directory is still at version 0, the record is missing.
		codes, err := node.InstitutionCodes(ctx)
		if err != nil {
			return nil, err
		}
		if codes.Version == 0 {
			steps = slices.Insert(steps, int(recordProtocol-active), risk.Params(risk.StopOlderPrograms()))
		}
	}
	if len(steps) == 0 { // the target is already active, so the network will refuse
		steps = append(steps, &risk.RaiseProtocol{Version: target})
	}
	return steps, nil
}

// sendRaise sends the steps in order, and returns the result of the last one.
func sendRaise(ctx context.Context, sender Sender, steps []risk.Params) (receipt *apiv1.Receipt, err error) {
	hasChanged := false
	for i, step := range steps {
		receipt, err = sender.Do(ctx, step, nil, nil)
		isDoneAlready := receipt.GetResult() == risk.NothingToDo.String() // by a concurrent or interrupted run
		switch {
		case err == nil:
			hasChanged = true
		case IsAddedToDraft(err), isDoneAlready && i < len(steps)-1:
		case hasChanged && !isDoneAlready:
			return nil, problem.Errorf("raise: stopped after %d of %d steps; run the same command again to continue: %w", i, len(steps), err)
		default:
			return receipt, err
		}
	}
	return receipt, err
}

// Lives returns how long listings may live, by risk code. otherDays is the limit in days for all
// codes that are not in lifetimes.
func (c *Client) Lives(ctx context.Context) (lifetimes []risk.MaxLifetime, otherDays uint32, err error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.LivesResponse, error) {
		return apiv1.NewRegistryClient(conn).Lives(ctx, &apiv1.LivesRequest{})
	})
	for _, l := range out.GetLives() {
		lifetimes = append(lifetimes, risk.MaxLifetime{Code: uint16(l.Code), Days: uint16(l.Days)})
	}
	return lifetimes, out.GetOtherDays(), err
}
