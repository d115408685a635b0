package list

import (
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/internal/payers"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

func newListAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add --kind KIND VALUE",
		Short: "Report one identifier to the network",
		Long: `Reports one identifier to the network, as a case of your own. The identifier is validated as in an
import, and the command prints how to undo the report. No later "risknet list import --sync" lifts
the listing. For a file, or for information from an authority or from somebody else's list, use
"risknet list import".

If only one institution has listed an identifier, the strictest advice for its payments is step_up
(verify the person again). To make your own nodes deny these payments anyway, add "--here deny".
Your nodes then deny them until the listing expires or is lifted.

JSON: the same as for "risknet list import".`,
		Example: "  risknet list add --kind merchant 0102/4711 --code 12\n" +
			"  risknet list add --kind ip 203.0.113.9 --expires 7d --here deny",
		Args: cobra.ExactArgs(1),
	}
	var o importOptions
	o.Source = client.SingleReportsSource
	o.Format = client.FormatValues
	kind := cli.KindFlag(cmd, "kind of the identifier")
	flags := cmd.Flags()
	flags.BoolVar(&o.DryRun, "dry-run", false, "validate the identifier, but report nothing")
	flags.BoolVar(&o.Yes, "yes", false, "do not ask for confirmation")
	o.addCommonFlags(cmd)
	for _, f := range shared.ReportFlags {
		// With --origin, the listing would belong to another list, whose --sync would lift it.
		if f.Name != "origin" && f.Name != "source-date" {
			flags.String(f.Name, f.Value, f.Usage)
		}
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return runAdd(cmd, &o, args[0])
	}
	return cmd
}

// runAdd imports a list that consists of one value.
func runAdd(cmd *cobra.Command, o *importOptions, value string) error {
	importer, err := newSingleImporter(cmd, o)
	if err != nil {
		return err
	}
	var rejectErr error
	importer.Reject = func(r client.Reject) error {
		rejectErr = shared.RejectedRecordError(r)
		return nil
	}
	input := strings.NewReader(value)
	rows, err := importer.Template.OpenRows(input, time.Time{}, client.RowOptions{Format: o.Format})
	if err != nil {
		return problem.Usage.Wrap(err)
	}
	if len(rows.Peek()) != 1 || strings.ContainsAny(strings.TrimSpace(value), "\r\n") {
		return cli.Usagef("value: must be exactly one identifier; for several, use risknet list import")
	}
	notePayers(cmd, importer.Template.Kind, value)
	if err := confirmAdd(cmd, o, value, importer.Template.Item.List); err != nil {
		return err
	}
	c, _, err := o.connect(cmd, "-", importer, rows, input)
	if err != nil {
		return err
	}
	defer c.Close()

	start := time.Now()
	result, err := importer.Run(cmd.Context(), rows)
	noteInterpretation(cmd, "-", importer, result)
	noteSuspended(cmd, result)
	if err != nil {
		noteUndoCommand(cmd, result)
		return suggestOnlyHere(err)
	}
	if rejectErr != nil {
		return rejectErr
	}
	noRejects := &shared.RejectsFile{}
	out := shared.NewImportJSON(result, noRejects, time.Since(start))
	return cli.Emit(cmd, out, func(w io.Writer) { shared.PrintImport(w, result, noRejects, o.DryRun) })
}

func newSingleImporter(cmd *cobra.Command, o *importOptions) (*client.Importer, error) {
	if _, err := cli.ParseKind(o.kind); err != nil {
		return nil, err
	}
	template, err := shared.ReportTemplate(cmd, o.kind)
	if err != nil {
		return nil, err
	}
	template.Anybody = o.acceptsBroadValues
	ownExceptions, err := parseOwnAdvice(o.OwnAdvice)
	if err != nil {
		return nil, err
	}
	return &client.Importer{
		Template: template,
		Exact:    o.acceptsRoundedNumbers,
		Strict:   o.rejectsPersonalNumbers,
		Own:      ownExceptions,
	}, nil
}

// notePayers says how many payers of a terminal, store or merchant had a fraud. If no node answers, the
// report itself says so.
func notePayers(cmd *cobra.Command, kind risk.Kind, value string) {
	if !blame.HasPayers(kind) {
		return
	}
	_ = cli.WithNode(cmd, func(c *client.Client) error {
		if count, ok := payers.CountForPerson(cmd.Context(), c, kind, value); ok {
			cli.Note(cmd, "%s", count.Text())
		}
		return nil
	})
}

// confirmAdd asks only at a terminal, as an import does.
func confirmAdd(cmd *cobra.Command, o *importOptions, value string, list risk.List) error {
	if o.DryRun || !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr) {
		return nil
	}
	return cli.Confirm(cmd, o.Yes, "Add %s to the network's shared %s list?", value, cli.GlossedLists.Text(list.String()))
}
