package usecase

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// The warnings of the jobs on the hub's rule sets.
const (
	RulesAboveStopLimit WarningKind = "rules_above_stop_limit"
	RulesOffEnds        WarningKind = "rules_off_ends"
)

// RulesState is the hub's rule sets, and what the network's protocol can do with them.
type RulesState struct {
	*apiv1.RuleSetsResponse
	Network *apiv1.NetworkResponse
}

// ReadRulesState reads the state from a node.
func ReadRulesState(ctx context.Context, node explain.Node) (*RulesState, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	sets, err := node.RuleSets(ctx)
	if err != nil {
		return nil, err
	}
	return &RulesState{sets, network}, nil
}

// CanStage reports whether a new set can run beside the one in force.
func (s *RulesState) CanStage() bool { return s.Active != 0 }

// CanRestore reports whether [RollBackRules] can name an earlier set.
func (s *RulesState) CanRestore() bool { return s.Active != 0 }

// needsApproval reports whether several hub keys must put a set in force.
func (s *RulesState) needsApproval(source []byte) bool {
	return !explain.WasInForce(s.RuleSetsResponse, source)
}

// VerifyKeysToActivate fails if a set could be published, but not be put in force with the author's keys.
func (s *RulesState) VerifyKeysToActivate(author *client.Author, source []byte) error {
	keyCount := len(author.KeyIDs())
	if !s.needsApproval(source) || keyCount >= int(s.Network.Threshold) {
		return nil
	}
	return problem.Errorf("activate: a new rule set must be signed with %d hub keys, but you are using only %d; nothing was published. Add --draft FILE so that another key holder can sign",
		s.Network.Threshold, keyCount)
}

// RefuseLosses fails if a set changes a spending limit's counter of over a day, unless that is accepted by name. The hub
// cannot see whether its members still store the decisions from which they would fill it.
func (s *RulesState) RefuseLosses(ctx context.Context, node explain.Node, source []byte, accepted []string) error {
	next, err := rules.Compile(source)
	if err != nil || s.Active == 0 || len(next.Counters()) == 0 {
		return nil //nolint:nilerr // the network refuses an invalid set
	}
	activeSource, err := node.RuleSource(ctx, s.Active)
	if err != nil {
		return err
	}
	active, _ := rules.Compile(activeSource) // nil has no counters
	for _, r := range next.Replacements(active) {
		if r.Old.Only == rules.Paid && min(r.Old.Window.Millis, r.New.Window.Millis) > payment.RepeatWindowMillis && !r.IsAccepted(accepted) {
			return problem.Errorf("rules: the counter %[1]s of rule %[2]s has changed, so members forget the payments whose decisions they no longer store; "+
				"add the new rule beside the old one until its window is full, or accept the loss with --accept-loss %[1]s", r.New.ShortName(), r.Rule)
		}
	}
	return nil
}

// Fingerprint changes with the set in force, its stop limit, and the rollout.
func (s *RulesState) Fingerprint() string {
	staged := s.Staged
	hash := sha256.Sum256(fmt.Appendln(nil, s.ActiveSinceMs, s.MayStop,
		staged.GetVersion(), staged.GetStage(), staged.GetMayStop(), staged.GetInstitutions()))
	return fmt.Sprintf("%d-%x", s.Active, hash[:8])
}

// VerifySeen fails if the state has changed since a person saw it. seen is a fingerprint, the number of
// the set in force, or empty.
func (s *RulesState) VerifySeen(seen string) error {
	if seen == "" || seen == s.Fingerprint() || seen == fmt.Sprint(s.Active) {
		return nil
	}
	return problem.Errorf("rules: %s", problem.Remedy(
		"the active or staged rule set changed while the prompt was open, so nothing was sent; see risknet rules history, then run the command again",
		"the active or staged rule set has changed since you opened the page, so nothing was done; review the Rules page again"))
}

// RulesPlan is a command of the hub that changes which rules run.
type RulesPlan struct {
	Caveats
	Params risk.Params
	Before *RulesState
	// NeedsQuorum is set if several hub keys must sign.
	NeedsQuorum bool
	// NoEffect says why the command would change nothing. A script sends it anyway, because it reads the
	// network's refusal.
	NoEffect error

	Source       []byte      // of the set that comes into force; nil if none does, and for a rollback
	StopLimitPPM uint32      // of that set
	EndedRollout uint32      // the set whose rollout the command ends, or zero
	Rule         *rules.Rule // the rule that is turned off

	node explain.Node // set for a rollback to the previous text
}

func (s *RulesState) newPlan(params risk.Params) *RulesPlan {
	return &RulesPlan{Caveats: Caveats{NeedsConfirmation: true}, Params: params, Before: s}
}

// SideEffects returns whole sentences on what else the command does.
func (p *RulesPlan) SideEffects() []i18n.Text {
	if p.EndedRollout == 0 {
		return nil
	}
	return []i18n.Text{i18n.Textf("This ends the rollout of rule set %d.", p.EndedRollout)}
}

// Apply signs the command, and sends it unless the author writes a draft.
func (p *RulesPlan) Apply(ctx context.Context, author *client.Author) (*apiv1.Receipt, error) {
	receipt, err := author.Do(ctx, p.Params, nil, nil)
	if err != nil || p.node == nil {
		return receipt, err
	}
	return p.rollBackCopies(ctx, author, receipt)
}

// RulesTrialWarnings warns if a set has stopped more payments in its trial than the brake will let it.
// trial may be nil.
func RulesTrialWarnings(trial *client.DraftTrial, stopLimitPPM, active uint32) (warnings Warnings) {
	if active == 0 || !isTrialAbove(trial, stopLimitPPM) {
		return nil
	}
	text := i18n.Textf("warning: in the trial, the new set stopped an extra %s of all payments compared with rule set %d, but the limit is %s. Once the set is in force, each node would roll back the rules that stop too many",
		FormatTrialShare(*trial.Stopped), active, explain.FormatMillionths(stopLimitPPM))
	warnings.addWithRemedy(RulesAboveStopLimit, text, problem.Remedy(
		"if this increase is intended, raise the limit with --may-stop",
		"if this increase is intended, raise the limit in the form"))
	return warnings
}

func isTrialAbove(trial *client.DraftTrial, stopLimitPPM uint32) bool {
	return trial != nil && trial.Stopped != nil && *trial.Stopped > stopLimitPPM
}

// FormatTrialShare formats millionths as a percentage. One decimal is enough, because a trial is a sample.
func FormatTrialShare(millionths uint32) string {
	return strconv.FormatFloat(float64(millionths)/10_000, 'f', 1, 64) + "%"
}

// ParsePercent converts a number above 0 and up to 100, with up to four decimals and perhaps a percent
// sign, to millionths.
func ParsePercent(text string) (millionths uint32, isValid bool) {
	number := strings.TrimSpace(norm.NFKC.String(text)) // converts full-width characters
	number = strings.TrimSpace(strings.TrimSuffix(number, "%"))
	integer, decimals, _ := strings.Cut(number, ".")
	value, err := strconv.ParseUint(integer+(decimals + "0000")[:4], 10, 32)
	if err != nil || len(decimals) > 4 || value == 0 || value > 1_000_000 {
		return 0, false
	}
	return uint32(value), true
}

// ActivateRules puts a published set in force on every node.
type ActivateRules struct {
	Version uint32
	// StopLimitPPM is zero for [risk.DefaultStopLimit]. For the set in force, it changes the limit.
	StopLimitPPM uint32
	// AcceptedLosses is for [RulesState.RefuseLosses].
	AcceptedLosses []string
}

// Plan chooses the command. Only a stop limit needs [StageRules].
func (r ActivateRules) Plan(ctx context.Context, node explain.Node) (*RulesPlan, error) {
	state, err := ReadRulesState(ctx, node)
	if err != nil {
		return nil, err
	}
	isActive := r.Version == state.Active
	if r.StopLimitPPM != 0 && (r.StopLimitPPM != risk.DefaultStopLimit || isActive) {
		return StageRules{Version: r.Version, Stage: risk.RulesEverywhere, StopLimitPPM: r.StopLimitPPM, AcceptedLosses: r.AcceptedLosses}.Plan(ctx, node)
	}
	plan := state.newPlan(&risk.ActivateRules{Version: r.Version})
	if isActive {
		plan.NoEffect = rulesInForceError(r.Version)
	}
	plan.EndedRollout = state.rolloutEndedBy(r.Version)
	return plan, plan.putInForce(ctx, node, r.Version, risk.DefaultStopLimit, r.AcceptedLosses)
}

func rulesInForceError(version uint32) error {
	return problem.Errorf("version: rule set %d is already in force", version)
}

// rolloutEndedBy returns the staged set that has to give way to version, or zero.
func (s *RulesState) rolloutEndedBy(version uint32) uint32 {
	if staged := s.Staged.GetVersion(); staged != version && version != s.Active {
		return staged
	}
	return 0
}

func (p *RulesPlan) putInForce(ctx context.Context, node explain.Node, version, stopLimitPPM uint32, acceptedLosses []string) (err error) {
	if p.Source, err = node.RuleSource(ctx, version); err != nil {
		return err
	}
	p.StopLimitPPM = stopLimitPPM
	p.Warnings = append(p.Warnings, p.Before.RollbackWarnings(p.Source)...)
	p.NeedsQuorum = p.Before.needsApproval(p.Source) || stopLimitPPM > risk.DefaultStopLimit
	return p.Before.RefuseLosses(ctx, node, p.Source, acceptedLosses)
}

// StageRules moves a published set to a stage of its rollout.
type StageRules struct {
	Version      uint32
	Stage        risk.RulesStage
	Institutions []string // for [risk.RulesAtSomeInstitutions]
	StopLimitPPM uint32   // for the stages in which the set is in force; zero for [risk.DefaultStopLimit]

	AcceptedLosses []string // see [RulesState.RefuseLosses]
}

// Plan fails if an institution has no node, because its name is then probably mistyped.
func (r StageRules) Plan(ctx context.Context, node explain.Node) (*RulesPlan, error) {
	state, err := ReadRulesState(ctx, node)
	if err != nil {
		return nil, err
	}
	params := &risk.SetRulesStage{Version: r.Version, Stage: r.Stage}
	params.Institutions = slices.Compact(slices.Sorted(slices.Values(r.Institutions)))
	if err := verifyStagedInstitutions(ctx, node, params.Institutions); err != nil {
		return nil, err
	}
	plan := state.newPlan(params)
	if r.Stage != risk.RulesNotStaged {
		plan.EndedRollout = state.rolloutEndedBy(r.Version)
	}
	isActive := r.Version == state.Active
	if r.Stage == risk.RulesNotStaged || r.Stage == risk.RulesInShadow {
		if isActive {
			plan.NoEffect = rulesInForceError(r.Version)
		}
		return plan, nil
	}
	params.StopLimitPPM = cmp.Or(r.StopLimitPPM, risk.DefaultStopLimit)
	switch {
	case !isActive:
		return plan, plan.putInForce(ctx, node, r.Version, params.StopLimitPPM, r.AcceptedLosses)
	case r.Stage == risk.RulesAtSomeInstitutions:
		return nil, problem.Errorf("version: this rule set is already in force everywhere; to return to an earlier set, use risknet rules rollback")
	}
	plan.NeedsQuorum = params.StopLimitPPM > risk.DefaultStopLimit
	return plan, nil
}

func verifyStagedInstitutions(ctx context.Context, node explain.Node, institutions []string) error {
	missing, err := explain.InstitutionsWithoutNodes(ctx, node, institutions)
	if err != nil || len(missing) == 0 {
		return err
	}
	rows, err := node.Status(ctx)
	if err != nil {
		return err
	}
	validNames := []string{"shadow", "everywhere", "off"}
	for _, row := range rows {
		validNames = append(validNames, row.Institution)
	}
	err = problem.Errorf("institution: no node belongs to %s; use shadow, everywhere, off, or an institution listed by risknet cluster status",
		strings.Join(missing, ", "))
	if nearest := problem.Nearest(strings.ToLower(missing[0]), validNames); nearest != "" {
		return problem.Errorf("%w; did you mean %q?", err, nearest)
	}
	return err
}
