package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// FindOpening returns the last line of openings.txt about a reporter id.
func FindOpening(cmd *cobra.Command, reporter string) (client.NamedCommitmentOpening, error) {
	openings, err := admin.LoadOpenings(InstitutionNamesFile(cmd))
	for _, opening := range slices.Backward(openings) {
		if opening.Reporter.String() == reporter {
			return opening, nil
		}
	}
	return client.NamedCommitmentOpening{}, cmp.Or(err, problem.Errorf("reporter: not found in openings.txt; get its line from the colleague who admitted the institution"))
}

// attachOpening tells the second signer whose stage a draft changes. It is not for drafts on a node.
func attachOpening(cmd *cobra.Command, draft *client.CommandDraft) {
	commands, _ := draft.Commands()
	if change, ok := commands[0].Params.(*risk.ChangeStage); ok {
		if opening, err := FindOpening(cmd, change.Reporter.String()); err == nil {
			draft.Comment = strings.TrimSpace(draft.Comment + "\n" + opening.String())
		}
	}
}

// SaveOpenings adds a draft's names to openings.txt, if the ledger confirms them.
func SaveOpenings(cmd *cobra.Command, c *client.Client, draft *client.CommandDraft) {
	openings, _ := admin.ParseCommitmentOpenings(draft.Comment)
	for _, opening := range openings {
		if institution, err := c.FindInstitution(cmd.Context(), opening.Reporter.String()); err == nil && opening.Matches(institution) {
			SaveOpening(cmd, opening)
		}
	}
}

// SaveOpening only warns of a failure, because its command has succeeded.
func SaveOpening(cmd *cobra.Command, opening client.NamedCommitmentOpening) {
	if err := admin.AddOpening(InstitutionNamesFile(cmd), opening); err != nil {
		Note(cmd, "warning: %v", err)
	}
}
