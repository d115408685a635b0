package client

import (
	"context"
	"io"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/settings"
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

// RaiseProtocol activates a protocol version and then adds the record that stops old programs; see
// [risk.StopOlderPrograms]. It returns the receipt of the last command.
//
// If the version is already active but the record is missing, for example after an interruption, it
// adds just the record.
func RaiseProtocol(ctx context.Context, node *Client, sender Sender, version uint32) (*apiv1.Receipt, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	command := &risk.RaiseProtocol{Version: version}
	var raiseReceipt *apiv1.Receipt
	var raiseErr error
	if network.Protocol < version {
		if raiseReceipt, raiseErr = sender.Do(ctx, command, nil, nil); raiseErr != nil && !isAddedToDraft(raiseErr) {
			return nil, raiseErr
		}
	}
	protocol := max(network.Protocol, version)
	if protocol >= firstStopRecordProtocol && protocol <= lastStopRecordProtocol {
		// The stop record takes the form of an update to the directory of institution codes. If the
		// directory is still at version 0, the record is missing.
		codes, err := node.InstitutionCodes(ctx)
		var receipt *apiv1.Receipt
		if err == nil && codes.Version == 0 {
			receipt, err = sender.Do(ctx, risk.StopOlderPrograms(), nil, nil)
		}
		switch {
		case err != nil && !isAddedToDraft(err):
			return nil, problem.Errorf("protocol %d is in force, but the record that stops old programs (protocols 1 and 2) may be missing; run the same command again: %w", protocol, err)
		case receipt != nil || err != nil:
			return receipt, err
		}
	}
	if network.Protocol < version {
		return raiseReceipt, raiseErr
	}
	return sender.Do(ctx, command, nil, nil) // the version is already active, so the network will refuse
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
