package shared

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// NoteMissingDecisions explains why a list of decisions may be incomplete.
func NoteMissingDecisions(cmd *cobra.Command, page *apiv1.ListDecisionsResponse, showRetention bool) {
	if len(page.Unreachable) > 0 {
		cli.Note(cmd, "not all records of %s have been copied to this node, so the result may be incomplete", strings.Join(page.Unreachable, ", "))
	}
	for _, m := range page.Missing {
		cli.Note(cmd, "%s", stored.DescribeMissing(m, cli.LocalTime))
	}
	if page.LeftOut > 0 {
		cli.Note(cmd, "%s in the searched period could not be stored, because a node was too busy or its disk was full; the result may be incomplete",
			i18n.Count(int(page.LeftOut), "decision"))
	}
	if page.SearchedFromMs > 0 {
		cli.Note(cmd, "the search is complete only from %s on, because your node lacks the token key for earlier decisions; add the hub's line for that epoch to the node's token.keys, and restart the node",
			cli.LocalTime(page.SearchedFromMs))
	}
	if retentionText := decisionRetentionText(page); showRetention && retentionText != "" {
		cli.Note(cmd, "%s", retentionText)
	}
}

// decisionRetentionText is page.KeptSince in the user's language. Stored "allow" answers go back to
// AllowedFromMs, and stricter answers to AdvisedFromMs.
func decisionRetentionText(page *apiv1.ListDecisionsResponse) string {
	allowedFrom := cli.LocalTime(page.AllowedFromMs)
	advisedFrom := cli.LocalTime(page.AdvisedFromMs)
	switch {
	case page.AllowedFromMs > 0 && page.AdvisedFromMs > 0:
		return cli.Tr("stored allow decisions go back to %s, and all other decisions to %s", allowedFrom, advisedFrom)
	case page.AllowedFromMs > 0:
		return cli.Tr("stored allow decisions go back to %s; no other decisions have been removed", allowedFrom)
	case page.AdvisedFromMs > 0:
		return cli.Tr("stored decisions other than allow go back to %s", advisedFrom)
	case page.KeptFromMs > 0:
		return cli.Tr("stored decisions go back to %s", cli.LocalTime(page.KeptFromMs))
	}
	return ""
}
