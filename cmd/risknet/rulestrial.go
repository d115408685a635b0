package main

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// A trial replays past payments against a rule set. These constants apply to the short trial that
// runs before a confirmation prompt.
const (
	// nodeTrialSeconds limits how long a node spends on the trial.
	nodeTrialSeconds = 5
	// After previewTrialTimeout, the prompt is shown without a result.
	previewTrialTimeout = 8 * time.Second
	// trialPeriod is how far back the trial reaches.
	trialPeriod = 24 * time.Hour
)

func addTrialFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("no-trial", false, "skip the trial run of the rule set on the payments of the last 24 hours")
}

// tryRulesOnLastDay runs a trial of a rule set on the last day's payments. It returns the result,
// or the reason why there is none. Despite its name, DraftTrial is also used without a draft.
func tryRulesOnLastDay(cmd *cobra.Command, source []byte) *client.DraftTrial {
	return runTrialOnLastDay(cmd, sha256.Sum256(source), &apiv1.TryRulesRequest{Source: source})
}

// runTrialOnLastDay is like tryRulesOnLastDay, but accepts a request for either a rule set or a
// network policy. The hash identifies that set or policy.
func runTrialOnLastDay(cmd *cobra.Command, hash risk.Hash, req *apiv1.TryRulesRequest) *client.DraftTrial {
	out := &client.DraftTrial{Set: hash.String(), Text: explain.NotTried}
	if noTrial, _ := cmd.Flags().GetBool("no-trial"); noTrial {
		out.Text += ": --no-trial was given"
		return out
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), previewTrialTimeout)
	defer cancel()
	req.FromMs, req.Seconds = wallclock.Now().Add(-trialPeriod).UnixMilli(), nodeTrialSeconds
	trial, err := requestTrial(ctx, cmd, req)
	var text i18n.Text
	switch {
	case err != nil:
		text = i18n.Textf("not tried: %s", i18n.Pair(cli.OneLine(err.Error()), cli.OneLine(problem.ChineseAlone(err))))
	case trial.Payments.Payments > 0:
		text = explain.Trial(trial.result)
		if stopped, ok := explain.StoppedShare(trial.result); ok {
			out.Stopped = &stopped
		}
	case len(trial.Missing) > 0:
		text = i18n.Textf("not tried: %s %s", cli.OneLine(trial.Missing[0].Name), cli.OneLine(trial.Missing[0].Why))
	default:
		text = i18n.Textf("not tried: there were too few payments in the last 24 hours")
	}
	out.Text = text.String()
	cli.Note(cmd, "trial: %s", text)
	return out
}

func requestTrial(ctx context.Context, cmd *cobra.Command, req *apiv1.TryRulesRequest) (*trialJSON, error) {
	c, err := cli.Dial(cmd)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	result, err := c.AskTrial(ctx, req)
	if err != nil {
		return nil, err
	}
	return newTrialJSON(result), nil
}
