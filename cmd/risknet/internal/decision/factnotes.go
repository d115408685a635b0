package decision

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// factNotes counts the rows whose answer has a note about own facts. Nobody reads all answers to a file.
type factNotes struct{ rows, firstLine int }

func (n *factNotes) add(a client.Answer) {
	if !slices.ContainsFunc(a.Response.GetReasons(), cli.IsAboutFacts) {
		return
	}
	if n.rows == 0 {
		n.firstLine = a.Line
	}
	n.rows++
}

func (n *factNotes) print(cmd *cobra.Command) {
	if n.rows > 0 {
		cli.Note(cmd, "warning: %s with facts that are missing, unreadable or not declared; see the response for line %d",
			i18n.Count(n.rows, "row"), n.firstLine)
	}
}
