package rules

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/ledgertext"
)

// maxEntriesForPeriods is the longest ledger that "rules history" reads without --periods. The
// command is also used during incidents, when it must answer at once.
const maxEntriesForPeriods = 4096

// periodJSON is a period during which a rule set was active.
type periodJSON struct {
	From         string   `json:"from"`
	Until        string   `json:"until,omitempty"`        // absent if the period has not ended
	Institutions []string `json:"institutions,omitempty"` // absent if the set was active everywhere
}

// periodsOf returns the periods of one rule set.
func periodsOf(version uint32, periods []*ledgertext.RulePeriod) (list []periodJSON) {
	for _, period := range periods {
		if period.Version != version {
			continue
		}
		row := periodJSON{From: cli.TimeText(period.From.UnixMilli()), Institutions: period.Institutions}
		if !period.Until.IsZero() {
			row.Until = cli.TimeText(period.Until.UnixMilli())
		}
		list = append(list, row)
	}
	return list
}

// readPeriods reads the periods of all rule sets from the ledger. It refuses a long ledger unless
// isRequested is set.
func readPeriods(cmd *cobra.Command, profile *client.Profile, isRequested bool) ([]*ledgertext.RulePeriod, error) {
	session, err := audit.Open(profile)
	if err != nil {
		return nil, err
	}
	defer session.Log.Close()
	signed, err := session.Log.Checkpoint(cmd.Context())
	if err != nil {
		return nil, err
	}
	if signed.Size > maxEntriesForPeriods && !isRequested {
		return nil, problem.Errorf("the ledger has %s entries; add --periods to read them all", cli.FormatCount(signed.Size))
	}
	var timeline ledgertext.RuleTimeline
	err = session.Log.ReadForwards(cmd.Context(), signed, audit.Span{Until: signed.Size}, audit.Filter{Group: "rules"},
		func(line *audit.Line) error {
			timeline.Add(line)
			return nil
		})
	if err != nil {
		return nil, err
	}
	return timeline.Periods, nil
}
