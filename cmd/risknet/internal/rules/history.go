package rules

import (
	"fmt"
	"io"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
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
	return &cobra.Command{
		Use:     "history",
		Aliases: []string{"list"},
		Short:   "List all published rule sets",
		Example: "  risknet rules history -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				sets, err := c.RuleSets(cmd.Context())
				if err != nil {
					return err
				}
				out := []historyJSON{}
				rows := []table.Row{}
				for _, set := range sets.RuleSets {
					row := historyJSON{
						Version:     set.Version,
						State:       set.State,
						Author:      set.Author,
						PublishedAt: cli.TimeText(set.PublishedAtMs),
						Hash:        fmt.Sprintf("%x", set.Hash),
					}
					if set.Version == sets.Active {
						row.addActiveDetails(sets)
					}
					if sets.Staged != nil && set.Version == sets.Staged.Version {
						row.addStageDetails(sets.Staged)
					}
					out = append(out, row)
					state := cli.Glossed(cli.Colourize(row.State), ruleSetStatesInChinese[row.State])
					rows = append(rows, table.Row{
						row.Version, cli.Tr("%s", state), row.Author, row.PublishedAt, row.Hash[:min(16, len(row.Hash))],
					})
				}
				return cli.Emit(cmd, out, func(w io.Writer) {
					cli.PrintTable(w, cli.Columns("version", "state", "author", "published", "hash"), rows)
					if sets.Staged != nil {
						cli.Printf(w, "{stage}rule set %d is %s\n", sets.Staged.Version, explain.Stage(sets.Staged))
					}
					for _, h := range out {
						for _, o := range h.Off {
							cli.Printf(w, "rule %s of rule set %d is off until %s\n", o.Rule, o.Version, o.Until)
						}
					}
				})
			})
		},
	}
}
