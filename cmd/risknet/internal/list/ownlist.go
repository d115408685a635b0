package list

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ownList collects the entries of an import with --only-here. It stands in for the network, so the importer
// reads and validates the file as for a report, and sends nothing.
type ownList struct {
	parts  []*apiv1.OwnListPart
	groups map[ownGroup]*apiv1.OwnListGroup // of the last part
	tokens int
	epoch  uint32
	kinds  []string
}

type ownGroup struct {
	kind           string
	family, length uint32
	expires        int64
}

const tokensPerPart = 8192

func (*ownList) Do(_ context.Context, _ risk.Params, items []risk.Item, _ []risk.Body) (*apiv1.Receipt, error) {
	receipt := &apiv1.Receipt{}
	for range items {
		receipt.Outcomes = append(receipt.Outcomes, &apiv1.Outcome{Status: risk.Created.String()})
	}
	return receipt, nil
}

func (l *ownList) add(_ context.Context, entries []*apiv1.Override) (added int, err error) {
	for _, e := range entries {
		if l.tokens%tokensPerPart == 0 {
			l.parts, l.groups = append(l.parts, &apiv1.OwnListPart{}), map[ownGroup]*apiv1.OwnListGroup{}
		}
		part, key := l.parts[len(l.parts)-1], ownGroup{e.Kind, e.Scope.GetFamily(), e.Scope.GetLength(), e.ExpiresAtMs}
		if l.groups[key] == nil {
			l.groups[key] = &apiv1.OwnListGroup{Kind: e.Kind, Scope: e.Scope, ExpiresAtMs: e.ExpiresAtMs}
			part.Groups = append(part.Groups, l.groups[key])
		}
		l.groups[key].Tokens = append(l.groups[key].Tokens, e.Tokens[0].Token...)
		l.epoch = e.Tokens[0].Epoch
		l.tokens++
		if !slices.Contains(l.kinds, e.Kind) {
			l.kinds = append(l.kinds, e.Kind)
		}
	}
	return len(entries), nil
}

// ownListImport is one run of "list import --only-here".
type ownListImport struct {
	*importOptions
	cmd      *cobra.Command
	importer *client.Importer
	rejects  *shared.RejectsFile
	meter    *cli.ProgressMeter
}

func (o ownListImport) run(c *client.Client, path string, rows *client.RowReader, in io.Reader) error {
	if o.Sync && o.SourceOf(path) == "" {
		return cli.Usagef("source: --sync needs the name of the list that it replaces; add --source NAME")
	}
	began, list := time.Now(), &ownList{}
	before, err := c.OwnLists(o.cmd.Context())
	if err != nil {
		return err
	}
	result, err := o.read(c, list, rows, in)
	if err != nil {
		return err
	}
	noteInterpretation(o.cmd, path, o.importer, result)
	noteSkippedRecordsAndAliases(o.cmd, rows, result)
	slices.Sort(list.kinds) // they are part of the name, so that a sync of phones replaces no merchants
	source := cmp.Or(o.SourceOf(path), "-") + ": " + strings.Join(list.kinds, ", ")
	head := &apiv1.OwnList{Source: source, Advice: o.onlyHere, Entries: uint32(result.Own), Epoch: list.epoch, Sync: o.Sync}
	counts := client.ImportResult{Read: result.Read, Accepted: result.Accepted, Unchanged: result.Unchanged, Rejected: result.Rejected, Ended: result.Ended}
	if err := allRejectedError(result, o.rejects); err != nil {
		shared.PrintImport(o.cmd.ErrOrStderr(), counts, o.rejects, o.DryRun)
		return err
	}
	if err := o.refuseShrinking(before, head); err != nil {
		return err
	}
	out := shared.NewImportJSON(counts, o.rejects, time.Since(began))
	out.Here = result.Own
	if !o.DryRun {
		response, err := c.ImportOwnList(o.cmd.Context(), head, list.parts)
		if err != nil {
			return err
		}
		noteLaggingNodes(o.cmd, response)
		head, out.Undo = response.Changed, response.Changed.Id
	}
	return cli.Emit(o.cmd, out, func(w io.Writer) {
		shared.PrintImport(w, counts, o.rejects, o.DryRun)
		if !o.DryRun {
			printOwnList(w, head)
			for _, replaced := range head.Replaces {
				cli.Printf(w, "it replaces the import %s\n", replaced)
			}
			cli.Printf(w, "nothing was sent to the network; to take this back: risknet list undo %s\n", head.Id)
		}
	})
}

func (o ownListImport) read(c *client.Client, list *ownList, rows *client.RowReader, in io.Reader) (result client.ImportResult, err error) {
	defer o.meter.Finish()
	im := o.importer
	if im.Keys, err = c.Keyring(o.cmd.Context()); err != nil {
		return result, err
	}
	im.To, im.Own.To, im.InFlight, im.Cases = list, list.add, 1, true
	if _, err := o.compareWithPayments(o.cmd, c, im, rows, in); err != nil {
		return result, err
	}
	result, err = im.Run(o.cmd.Context(), rows)
	return result, errors.Join(err, o.rejects.Close())
}

func (o ownListImport) refuseShrinking(before []*apiv1.OwnList, next *apiv1.OwnList) error {
	var replaced uint32
	for _, old := range before {
		if old.Source == next.Source {
			replaced += old.Entries
		}
	}
	if next.Sync && !o.Yes && next.Entries*2 < replaced {
		return problem.Errorf("sync: the file has %d entries and would replace %d, so nothing was changed; check the file, or add --yes", next.Entries, replaced)
	}
	return nil
}

// adviceHere returns the advice of --here or --only-here, or nil.
func (o *importOptions) adviceHere(cmd *cobra.Command) (*client.OwnExceptions, error) {
	if !cmd.Flags().Changed("only-here") {
		return parseOwnAdvice(o.OwnAdvice)
	}
	// An empty value, as from a variable that is not set, must not publish the list.
	own, err := parseOwnAdvice(o.onlyHere)
	if own == nil || err != nil || o.OwnAdvice != "" || cli.WritesDraft(cmd) {
		return nil, cli.Usagef("only-here: takes one of observe, step_up, limit, delay_settlement, hold_funds and deny, and neither --here nor --draft")
	}
	for _, name := range []string{"effective", "purposes", "phases", "role"} {
		if cmd.Flags().Changed(name) {
			return nil, cli.Usagef("%s: an own list applies at once and to every check; leave this flag out", name)
		}
	}
	o.onlyHere = own.Advice.String()
	return own, nil
}

// suggestOnlyHere adds the way out to the refusal of an institution that is not live.
func suggestOnlyHere(err error) error {
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Field == "author" {
		return problem.Errorf("%w; to use the list at your own nodes alone, run risknet list import --only-here ADVICE", err)
	}
	return err
}
