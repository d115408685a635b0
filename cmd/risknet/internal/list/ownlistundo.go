package list

import (
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
)

func noteLaggingNodes(cmd *cobra.Command, response *apiv1.OwnListsResponse) {
	for _, name := range response.LaggingNodes {
		cli.Note(cmd, "warning: your node %s has not confirmed the change; its decisions ignore the change while it is disconnected or runs an earlier version", name)
	}
}

func printOwnList(w io.Writer, l *apiv1.OwnList) {
	cli.Printf(w, "own list %q, import %s by %s: %s until %s; entries: %s\n",
		l.Source, l.Id, l.By, cli.AdviceText(l.Advice), cli.LocalTime(l.ExpiresAtMs), cli.FormatCount(int(l.Entries)))
}

// noteOwnLists prints nothing for a node without own lists.
func noteOwnLists(cmd *cobra.Command, c *client.Client) {
	lists, _ := c.OwnLists(cmd.Context())
	for _, list := range lists {
		printOwnList(cmd.ErrOrStderr(), list)
	}
}

type ownListUndoJSON struct {
	Import   string   `json:"import"`
	Ended    uint32   `json:"ended"`
	Returned []string `json:"returned"` // the imports that it had replaced
}

func undoOwnList(cmd *cobra.Command, c *client.Client, o *undoOptions, id string) error {
	if *o != (undoOptions{dryRun: o.dryRun, yes: o.yes}) || cli.WritesDraft(cmd) {
		return cli.Usagef("import: only --dry-run and --yes can be used when undoing an own list")
	}
	lists, err := c.OwnLists(cmd.Context())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(lists, func(l *apiv1.OwnList) bool { return l.Id == id })
	if i < 0 {
		return problem.Errorf("import: %.40q is not in force; see your own lists with risknet override list", id)
	}
	if err := usecase.RequireRestorable(cmd.Context(), c, lists[i]); err != nil {
		return err
	}
	warnings, err := usecase.OwnListUndoWarnings(cmd.Context(), c, lists[i], lists)
	if err != nil {
		return err
	}
	shared.NoteWarnings(cmd, warnings)
	out := ownListUndoJSON{Import: id, Ended: lists[i].Entries, Returned: []string{}}
	if o.dryRun {
		return cli.Emit(cmd, out, func(w io.Writer) { printOwnList(w, lists[i]) })
	}
	printOwnList(cmd.ErrOrStderr(), lists[i])
	if err := cli.Confirm(cmd, o.yes, "Undo this import on your nodes?"); err != nil {
		return err
	}
	response, err := c.UndoOwnList(cmd.Context(), id)
	if err != nil {
		return err
	}
	noteLaggingNodes(cmd, response)
	for _, list := range response.Lists {
		if slices.Contains(lists[i].Replaces, list.Id) {
			out.Returned = append(out.Returned, list.Id)
		}
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "import %s was undone\n", id)
		for _, returned := range out.Returned {
			cli.Printf(w, "import %s is in force again\n", returned)
		}
	})
}
