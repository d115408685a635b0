package serving

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Historical answers payment checks as a node would have at an earlier time, using the data of that
// time. It also accepts requests that nodes used to accept but now refuse, such as those with
// missing fields, implausible times or unknown codes.
type Historical struct {
	store       *store.Store
	checks      *Service
	institution string // the institution whose node answers; may be empty
}

// NewHistorical returns a Historical for the time asOf. st must hold the data of that time, and
// keys must include the token keys then in use.
func NewHistorical(ctx context.Context, st *store.Store, keys []TokenKey, asOf time.Time) (*Historical, error) {
	config := Config{Now: func() time.Time { return asOf }, Keys: NewKeys(keys, nil), Stage: &AnswerUsage{}, Metrics: NewMetrics(prometheus.NewRegistry()),
		MaySendRaw: func(identity.Identity) error { return nil }, Record: func(*identity.Identity, *check.Query, *risk.Verdict) {}}
	var err error
	isKnownValue := func(string, string) bool { return true } // accept any institution's custom field values
	// The callback Nobody detects values that identify nobody, such as "unknown".
	if config.Checker, err = check.New(check.Config{Now: config.Now, Known: isKnownValue, Nobody: config.Keys.NonIdentifyingNote, Products: config.Keys.Products}); err != nil {
		return nil, err
	}
	if err := config.Keys.Refresh(st); err != nil {
		return nil, err
	}
	if err := config.Keys.Permits.Load(st); err != nil {
		return nil, err
	}
	state, err := WholeState(st)
	if err != nil {
		return nil, err
	}
	if err := config.Checker.Reset(ctx, Source(st.Reader()), state); err != nil {
		return nil, err
	}
	config.Checker.MarkViewComplete(asOf)
	h := &Historical{store: st, checks: New(config)}
	h.checks.isReplayingPast = true
	return h, nil
}

// Check answers one check.
func (h *Historical) Check(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	return h.checks.Answer(ctx, req, identity.Identity{})
}

// AnswerAs makes h answer like the nodes of the given institution. Answers can differ between
// institutions while a new rule set is being rolled out.
func (h *Historical) AnswerAs(institution string) error {
	nodes, err := h.store.Nodes()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(nodes, func(n *risk.NodeRecord) bool { return n.Institution == institution }) {
		return problem.Errorf("institution: %q had no node in the network at that time; use a name shown by risknet cluster status", institution)
	}
	state, err := StateForInstitution(h.store, institution)
	if err != nil {
		return err
	}
	h.checks.checker.ApplyBatch(state)
	h.institution = institution
	return nil
}

// BrakeRules reverts the given rules to their versions in the previous rule set. A live node
// "brakes" a new rule in this way if the rule stops too many payments. An id may have the form
// RULE@VERSION, where VERSION is the rule set to revert to.
func (h *Historical) BrakeRules(ruleIDs []string) error {
	program := h.checks.checker.Load().Program
	if len(ruleIDs) == 0 || program == nil {
		return nil
	}
	ruleExists, ids, formerVersion := map[string]bool{}, []string(nil), ""
	for _, r := range program.Rules() {
		ruleExists[r.ID] = true
	}
	for _, entry := range ruleIDs {
		id, version, _ := strings.Cut(entry, "@")
		if !ruleExists[id] {
			return problem.Errorf("braked: rule set %s has no rule %q; copy the names from the decision's braked_rules field", fmt.Sprint(program.Version), id)
		}
		if len(ids) > 0 && version != formerVersion {
			return problem.Errorf("braked: all entries must specify the same rule set, but %q differs from the previous entry", entry)
		}
		ids, formerVersion = append(ids, id), version
	}
	if formerVersion != "" {
		if err := h.setPreviousRules(formerVersion); err != nil {
			return err
		}
	}
	h.checks.checker.Brake(program.Hash(), ids)
	if len(h.checks.checker.BrakedRules()) == 0 {
		return problem.Errorf("braked: rule set %s has no predecessor to roll back to; if the rules were rolled back to an earlier set, specify that set's version, as in %s@1", fmt.Sprint(program.Version), ids[0])
	}
	return nil
}

// setPreviousRules sets the rule set that BrakeRules reverts to.
func (h *Historical) setPreviousRules(versionText string) error {
	version, err := strconv.ParseUint(versionText, 10, 32)
	if err != nil {
		return problem.Errorf("braked: %q is not a valid rule set version", versionText)
	}
	source, set, err := h.store.RuleSource(uint32(version))
	if err != nil {
		return err
	}
	if set == nil {
		return problem.Errorf("braked: rule set %s did not exist at that time", versionText)
	}
	state, err := StateForInstitution(h.store, h.institution)
	state.FormerSet, state.FormerRulesOff = check.RuleSet{Version: uint32(version), Text: source}, nil
	if err == nil {
		h.checks.checker.ApplyBatch(state)
	}
	return err
}

// Keyring returns the data that clients need to compute tokens for h.
func (h *Historical) Keyring() (*apiv1.KeyringResponse, error) {
	keyring, err := h.checks.keys.Keyring(h.store, true)
	if err != nil {
		return nil, fmt.Errorf("keyring: %w", err)
	}
	return keyring, nil
}
