package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// A trial calculates the answers that a rule set would have given to past payments. These constants
// are for the trial that runs before the command asks the user for a confirmation.
const (
	// nodeTrialSeconds is the time for which nodes work on the trial, in seconds.
	nodeTrialSeconds = 5
	// firstTrialTimeout is the longest time for which the user waits for the trial. After that, the
	// command asks its question without a result.
	firstTrialTimeout = 8 * time.Second
	// trialPeriod is the length of the period whose payments the trial uses. The period ends now.
	trialPeriod = 24 * time.Hour
)

func addTrialFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("no-trial", false, "do not run the set over the payments of the last day first")
}

// tryOnPastDay tries a rule set on the payments of the last day, before the user is asked to
// confirm it. It returns the result, or the reason why there is none.
func tryOnPastDay(cmd *cobra.Command, source []byte) *client.DraftTrial {
	return tryRequestOnPastDay(cmd, sha256.Sum256(source), &apiv1.TryRulesRequest{Source: source})
}

// tryRequestOnPastDay does the same as tryOnPastDay, but also for a sharing policy. The hash identifies
// the rule set or the policy.
func tryRequestOnPastDay(cmd *cobra.Command, hash risk.Hash, in *apiv1.TryRulesRequest) *client.DraftTrial {
	out := &client.DraftTrial{Set: hash.String(), Text: explain.NotTried}
	if isOff, _ := cmd.Flags().GetBool("no-trial"); isOff {
		out.Text += ": " + "--no-trial was given"
		return out
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), firstTrialTimeout)
	defer cancel()
	in.FromMs, in.Seconds = wallclock.Now().Add(-trialPeriod).UnixMilli(), nodeTrialSeconds
	result, err := askFirstTrial(ctx, cmd, in)
	switch {
	case err != nil:
		out.Text += ": " + oneLine(err.Error())
	case result.Payments.Payments > 0:
		out.Text = explain.Trial(result.result).String()
		if stopped, isKnown := explain.StoppedShare(result.result); isKnown {
			out.Stopped = &stopped
		}
	case len(result.Missing) > 0:
		out.Text += fmt.Sprintf(": %s %s", oneLine(result.Missing[0].Name), oneLine(result.Missing[0].Why))
	default:
		out.Text += ": there are too few payments of the last day to try it on"
	}
	note(cmd, "trial: %s", out.Text)
	return out
}

func askFirstTrial(ctx context.Context, cmd *cobra.Command, in *apiv1.TryRulesRequest) (*trialJSON, error) {
	c, err := dial(cmd)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	result, err := c.AskTrial(ctx, in)
	if err != nil {
		return nil, err
	}
	return trialOf(result), nil
}
