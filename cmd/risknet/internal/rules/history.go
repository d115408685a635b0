package rules

import (
	"cmp"
	"fmt"
	"io"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/ledgertext"
)

var ruleSetStatesInChinese = map[string]string{
	"published":   "已发布",
	"active":      "生效中",
	"superseded":  "已被取代",
	"rolled_back": "已回退",
}

type historyJSON struct {
	Version     uint32 `json:"version"`
	State       string `json:"state"`
	Author      string `json:"author"`
	PublishedAt string `json:"published_at"`
	Hash        string `json:"hash"`
	AuthorName  string `json:"author_name,omitempty"`
	// Absent if the set was never active, or if the ledger was not read.
	Periods []periodJSON `json:"periods,omitempty"`
	// Set only for the active rule set.
	Since string        `json:"in_force_since,omitempty"`
	Off   []ruleOffJSON `json:"off,omitempty"`
	// Set only for the rule set in a staged rollout.
	Stage        string   `json:"stage,omitempty"`
	StageSince   string   `json:"stage_since,omitempty"`
	Institutions []string `json:"institutions,omitempty"`
	// MayStop is the allowed increase in stopped payments over the previous set, in percent of all
	// payments. It is set for the active and the staged rule set.
	MayStop float64 `json:"may_stop,omitempty"`
}

func (h *historyJSON) addActiveDetails(sets *apiv1.RuleSetsResponse) {
	h.MayStop = float64(sets.MayStop) / 10_000
	if sets.ActiveSinceMs != 0 {
		h.Since = cli.TimeText(sets.ActiveSinceMs)
	}
	for _, o := range sets.Off {
		h.Off = append(h.Off, ruleOffJSON{Rule: o.Rule, Version: h.Version, Until: cli.TimeText(o.UntilMs)})
	}
}

func (h *historyJSON) addStageDetails(s *apiv1.StagedRules) {
	h.Stage = s.Stage
	h.StageSince = cli.TimeText(s.SinceMs)
	h.Institutions = s.Institutions
	h.MayStop = float64(s.MayStop) / 10_000
}

func newRulesHistoryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "history",
		Aliases: []string{"list"},
		Short:   "List all published rule sets, and the periods during which they were active",
		Example: "  risknet rules history -o json\n  risknet rules history --periods",
		Args:    cobra.NoArgs,
	}
	needsPeriods := cmd.Flags().Bool("periods", false,
		"read the periods from the ledger even if it has more than 4,096 entries, and fail if that is not possible")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			periods, err := readPeriods(cmd, c.Profile(), *needsPeriods)
			if err != nil && *needsPeriods {
				return fmt.Errorf("periods: %w", err)
			}
			if err != nil {
				cli.Note(cmd, "the periods of the rule sets are not shown: %v", err)
			}
			out := newHistory(sets, periods, shared.NewNameLookup(cmd, c))
			return cli.Emit(cmd, out, func(w io.Writer) { printHistory(w, out, sets.Staged, periods) })
		})
	}
	return cmd
}

func newHistory(sets *apiv1.RuleSetsResponse, periods []*ledgertext.RulePeriod, nameOf func(string) string) []historyJSON {
	history := []historyJSON{}
	for _, set := range sets.RuleSets {
		row := historyJSON{
			Version:     set.Version,
			State:       set.State,
			Author:      set.Author,
			PublishedAt: cli.TimeText(set.PublishedAtMs),
			Hash:        fmt.Sprintf("%x", set.Hash),
			AuthorName:  nameOf(set.Author),
			Periods:     periodsOf(set.Version, periods),
		}
		if set.Version == sets.Active {
			row.addActiveDetails(sets)
		}
		if sets.Staged != nil && set.Version == sets.Staged.Version {
			row.addStageDetails(sets.Staged)
		}
		history = append(history, row)
	}
	return history
}

func printHistory(w io.Writer, history []historyJSON, staged *apiv1.StagedRules, periods []*ledgertext.RulePeriod) {
	rows := []table.Row{}
	for _, h := range history {
		state := cli.Glossed(cli.Colourize(h.State), ruleSetStatesInChinese[h.State])
		author := textform.OneLine(cmp.Or(h.AuthorName, h.Author))
		rows = append(rows, table.Row{h.Version, cli.Tr("%s", state), author, h.PublishedAt, h.Hash[:min(16, len(h.Hash))]})
	}
	cli.PrintTable(w, cli.Columns("version", "state", "author", "published", "hash"), rows)
	for _, period := range periods {
		cli.Printf(w, "%s\n", period.Text())
	}
	if staged != nil {
		cli.Printf(w, "{stage}rule set %d is %s\n", staged.Version, explain.Stage(staged))
	}
	for _, h := range history {
		for _, o := range h.Off {
			cli.Printf(w, "rule %s of rule set %d is off until %s\n", o.Rule, o.Version, o.Until)
		}
	}
}
