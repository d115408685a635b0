package status

import (
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// ownControlsJSON is an apiv1.OwnControls.
type ownControlsJSON struct {
	Missing     bool     `json:"missing"`
	Old         bool     `json:"old"`
	SilentNodes []string `json:"silent_nodes"`
	NoBackups   bool     `json:"no_backups"`
	NoEditors   bool     `json:"no_editors"`

	sharedSettings map[string]string
}

func newOwnControlsJSON(c *apiv1.OwnControls) *ownControlsJSON {
	if c == nil {
		return nil
	}
	return &ownControlsJSON{
		Missing:     c.Missing,
		Old:         c.Old,
		SilentNodes: append([]string{}, c.SilentNodes...),
		NoBackups:   c.NoBackups,
		NoEditors:   c.NoEditors,

		sharedSettings: c.SharedSettings,
	}
}

// warnOfOwnControls names the nodes at which own rules, lists or exceptions may not act.
func (s *statusJSON) warnOfOwnControls(cmd *cobra.Command) {
	for _, n := range s.OwnNodes {
		switch c := n.OwnControls; {
		case c == nil:
		case c.Missing && len(c.SilentNodes) > 0:
			cli.Note(cmd, "warning: %s is missing your own rules, lists or exceptions and cannot sync with %s, so it is not ready and its decisions are marked as stale; start that node, or check the connection to its recorded address. Behind NAT, record host names (docs/deploy/firewall.md). If that node is lost, see the inbox", n.Name, strings.Join(c.SilentNodes, ", "))
		case c.Missing:
			cli.Note(cmd, "warning: %s is missing your own rules, lists or exceptions, so it is not ready and its decisions are marked as stale; start another of your nodes, restore a backup, or close its inbox entry", n.Name)
		case len(c.SilentNodes) > 0:
			cli.Note(cmd, "warning: %s has not recently synced with %s, so it may be missing own rules, lists, exceptions and payments, and its responses say so; start that node, or check the connection to it. Behind NAT, record host names (docs/deploy/firewall.md)", n.Name, strings.Join(c.SilentNodes, ", "))
		case c.Old:
			cli.Note(cmd, "warning: %s may be missing the latest changes to your own rules, lists and exceptions, and its responses say so; repeat these changes, then close its inbox entry", n.Name)
		}
	}
}

// warnOfDifferentSettings compares each node with the first.
func (s *statusJSON) warnOfDifferentSettings(cmd *cobra.Command) {
	var firstName string
	var first map[string]string
	for _, n := range s.OwnNodes {
		if n.OwnControls == nil || len(n.OwnControls.sharedSettings) == 0 {
			continue
		}
		own := n.OwnControls.sharedSettings
		if first == nil {
			firstName, first = n.Name, own
		}
		keys := slices.DeleteFunc(slices.Sorted(maps.Keys(first)), func(key string) bool { return first[key] == own[key] })
		if len(keys) > 0 {
			cli.Note(cmd, "warning: %s and %s differ in these settings, so the same request can get different results: %s; use the same values in both node.yaml files",
				firstName, n.Name, strings.Join(keys, ", "))
		}
	}
}

// printMissingSettings names the nodes of a live institution that lack a setting of the checklist for going live.
func (s *statusJSON) printMissingSettings(w io.Writer) {
	if s.Stage != risk.StageLive.String() && s.Stage != risk.StageQuarantined.String() {
		return
	}
	if names := s.namesOf(func(c *ownControlsJSON) bool { return c.NoBackups }); names != "" {
		cli.Printf(w, "%s: backup.dir is not set, so you could lose your own data if a disk fails\n", names)
	}
}

func (s *statusJSON) namesOf(isWanted func(*ownControlsJSON) bool) string {
	var names []string
	for _, n := range s.OwnNodes {
		if n.OwnControls != nil && isWanted(n.OwnControls) {
			names = append(names, n.Name)
		}
	}
	return textform.OneLine(strings.Join(names, ", "))
}
