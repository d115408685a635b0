package status

import (
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// notableLagMillis is well above the lag of a healthy copy.
const notableLagMillis = 5_000

// historyCopyJSON is an apiv1.HistoryCopy.
type historyCopyJSON struct {
	Node         string `json:"node"`
	LagMillis    int64  `json:"lag_ms"`
	MissingBytes int64  `json:"missing_bytes"`
	NeededBytes  int64  `json:"needed_bytes"`
	IsSilent     bool   `json:"silent"`
}

func newHistoryCopiesJSON(copies []*apiv1.HistoryCopy) (list []historyCopyJSON) {
	for _, c := range copies {
		list = append(list, historyCopyJSON{c.Node, c.LagMs, c.MissingBytes, c.NeededBytes, c.Silent})
	}
	return list
}

// warnOfHistoryCopies names the nodes that lack records of another.
func (s *statusJSON) warnOfHistoryCopies(cmd *cobra.Command) {
	megabytes := func(bytes int64) string { return cli.FormatCount(bytes/1e6 + 1) }
	for _, n := range s.OwnNodes {
		for _, c := range n.HistoryCopies {
			switch {
			case c.LagMillis < notableLagMillis:
			case c.IsSilent:
				cli.Note(cmd, "warning: %s has been unable to copy the history of %s for %s", n.Name, c.Node, cli.AgeText(c.LagMillis))
			default:
				cli.Note(cmd, "%s is copying the history of %s; %s MB are left", n.Name, c.Node, megabytes(c.MissingBytes))
			}
			if c.NeededBytes > 0 {
				cli.Note(cmd, "warning: %s needs %s MB more for the older history of %s", n.Name, megabytes(c.NeededBytes), c.Node)
			}
		}
	}
}
