package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

// suggestion is one run of `risknet rules suggest` with its default budget.
type suggestion struct {
	Name string `json:"name"`
	// Hold is false if the command has refused its own rules.
	Hold bool `json:"hold"`
	// Later counts the payments that the search has not seen, and Stopped those of them that the rules match.
	// Both are zero if the command could not search.
	Later   labelled `json:"later"`
	Stopped labelled `json:"stopped"`
	// Interval is the 95% confidence interval for the share of the later frauds that are stopped.
	Interval interval `json:"fraud_share_interval"`
}

type interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

func (i interval) String() string { return fmt.Sprintf("%.0f%% to %.0f%%", 100*i.Low, 100*i.High) }

type labelled struct {
	Frauds struct {
		Payments int `json:"payments"`
	} `json:"frauds"`
	Good struct {
		Payments int `json:"payments"`
	} `json:"good"`
	Payers int `json:"defrauded_payers"`
}

const defaultBudget = 0.01

func suggest(ctx context.Context, program string, set publicSet, folder string) (suggestion, error) {
	result := suggestion{Name: set.Name}
	cmd := exec.CommandContext(ctx, program, slices.Concat([]string{"rules", "suggest", "-o", "json"}, set.arguments(folder))...)
	cmd.Stderr = os.Stderr
	text, err := cmd.Output()
	// The exit code is 1 if the command finds no rules that hold. That is a result too.
	if exit, hasExited := errors.AsType[*exec.ExitError](err); err != nil && (!hasExited || exit.ExitCode() != 1) {
		return result, err
	}
	if len(text) == 0 && set.IsUnsearchable {
		return result, nil
	}
	if len(text) == 0 {
		return result, errors.New("rules suggest has printed no result; see its error above")
	}
	var output struct {
		Hold    bool     `json:"hold"`
		Later   labelled `json:"later"`
		Budgets []struct {
			MayStop  float64  `json:"may_stop"`
			Together labelled `json:"together"`
			Interval interval `json:"fraud_share_interval"`
		} `json:"budgets"`
	}
	if err := json.Unmarshal(text, &output); err != nil {
		return result, err
	}
	result.Hold, result.Later = output.Hold, output.Later
	for _, budget := range output.Budgets {
		if budget.MayStop == defaultBudget {
			result.Stopped, result.Interval = budget.Together, budget.Interval
		}
	}
	return result, nil
}
