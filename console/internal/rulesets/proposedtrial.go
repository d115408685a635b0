package rulesets

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
)

const (
	proposedTrialDays    = 7
	proposedTrialSeconds = 60
	proposedTrialMaxAge  = 10 * time.Minute
	proposedTrialRetry   = 5 * time.Second
)

// proposedTrial is the trial of one proposal. The approver's own session runs it, so it does not rest on the proposer.
type proposedTrial struct {
	proposal string
	memo.BackgroundValue[triedSet]
}

type triedSet struct {
	result *apiv1.TrialResult
	shadow shadowTrial
	err    error
}

// tryProposed starts the trial, and returns nil until it has ended. It tries a new rule that will begin in shadow
// as if it were in force.
func (h *Handlers) tryProposed(pc *web.Page, change *usecase.OwnRulesPlan) (*web.Trial, error) {
	trial := h.proposedTrials.Find(func(t *proposedTrial) bool { return t.proposal == pc.Proposal.ID })
	if trial == nil {
		trial = &proposedTrial{proposal: pc.Proposal.ID}
		h.proposedTrials.Add(trial)
	}
	request := &apiv1.TryRulesRequest{
		Source: change.Source, Own: true, FromMs: pc.Now().AddDate(0, 0, -proposedTrialDays).UnixMilli(), Seconds: proposedTrialSeconds,
	}
	source, err := submittedSource(pc)
	if err != nil {
		return nil, err
	}
	beginsInShadow := pc.PostForm.Get("shadow") != "" && len(source) > 0
	if beginsInShadow {
		request.Source = source
	}
	maxAge := proposedTrialMaxAge
	if trial.Value().err != nil {
		maxAge = proposedTrialRetry
	}
	tried, endedAt := trial.Refresh(maxAge, h.Tasks.Running.Go, func() (tried triedSet, _ error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, 2*proposedTrialSeconds*time.Second)
		defer cancel()
		if tried.result, tried.err = h.Node.AskTrial(ctx, request); tried.err == nil {
			tried.shadow, tried.err = h.tryShadowRules(ctx, request)
		}
		return tried, nil
	})(web.SlowDataTimeout)
	if endedAt == 0 || tried.err != nil {
		return nil, tried.err
	}
	view := newTrialView(pc, &trialResult{tried.result, &trialInput{IsOwn: true}, proposedTrialDays, tried.shadow})
	shown := &web.Trial{Period: view.Period, Lines: view.Summary, Caveats: view.Caveats}
	if view.Charts != nil {
		for _, row := range view.Charts.Legend {
			shown.Outcomes = append(shown.Outcomes, row.Text)
		}
	}
	if beginsInShadow {
		shown.Lines = append(shown.Lines, pc.Translate("The trial treats the new rule as in force. The proposal runs it in shadow mode."))
	}
	if stopped, isKnown := explain.StoppedShare(tried.result); isKnown {
		braked := &usecase.OwnRulesPlan{Call: change.Call, Program: change.Program}
		braked.AddTrial(&client.DraftTrial{Stopped: &stopped})
		shown.Caveats = slices.Concat(pc.WarningLines(braked.Warnings), shown.Caveats)
	}
	return shown, nil
}
