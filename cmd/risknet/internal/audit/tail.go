package audit

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// tailOptions holds the flags of "audit tail".
type tailOptions struct {
	author, kind string
	since, until string
	from, last   uint64
	follow       bool
	refused      bool
}

func newAuditTailCommand() *cobra.Command {
	var o tailOptions
	cmd := &cobra.Command{
		Use:   "tail [--follow]",
		Short: "Print the entries of the ledger, oldest first",
		Long: `Print the entries of the ledger, oldest first. Each line says who signed the entry and what it did.
Times are printed in UTC. Times that you pass without a zone are local.

Institutions appear by name if the file openings.txt next to your profile contains them, and
otherwise by reporter id. A key appears by name if its .pub file is next to your profile.

A published rule set is compared with the set that has the preceding number: + marks an added
rule, - a removed rule, and ~ a changed rule. Ledger entries identify rule sets only by hash, so the
version numbers are fetched from your node.`,
		Example: "  risknet --profile auditor.yaml audit tail --last 20\n" +
			"  risknet --profile auditor.yaml audit tail --kind rules\n" +
			"  risknet --profile auditor.yaml audit tail --author acme-pay --since 2026-03-01 --until 2026-03-31\n" +
			"  risknet --profile auditor.yaml audit tail --follow --kind listings --refused -o ndjson",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.Uint64Var(&o.from, "from", 0, "start at the ledger entry (`leaf`) with this number")
	flags.Uint64Var(&o.last, "last", 0, "start this many entries before the end of the ledger")
	flags.StringVar(&o.since, "since", "", "show only entries from this `time` on, such as 2026-03-01, \"2026-03-01 10:00\" or 2h (two hours ago)")
	flags.StringVar(&o.until, "until", "", "show only entries before this `time`; if you pass a date, that day is included")
	flags.BoolVarP(&o.follow, "follow", "f", false, "keep printing new entries until interrupted")
	flags.StringVar(&o.author, "author", "", "show only commands sent by this `institution`, given as a name or a reporter id")
	flags.StringVar(&o.kind, "kind", "",
		"show only commands of this kind, such as listings or add_key, or of a group: rules, reports, complaints, institutions, products, policy or keys")
	flags.BoolVar(&o.refused, "refused", false, "show only commands that the network rejected in whole or in part")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return o.run(cmd) }
	return cmd
}

func (o *tailOptions) run(cmd *cobra.Command) error {
	start, end, err := cli.ParsePastPeriodWithEndFlag("until", o.since, o.until, wallclock.Now())
	if err != nil {
		return err
	}
	if o.follow && o.until != "" {
		return cli.Usagef("until: cannot be combined with --follow; use only one of the two flags")
	}
	if o.from > 0 && o.last > 0 {
		cli.Note(cmd, "warning: from: ignored because --last is set; use only one of the two flags")
	}
	a, err := openAudit(cmd)
	if err != nil {
		return err
	}
	defer a.log.Close()
	c, err := cli.Dial(cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	filter, err := o.filter(cmd, c)
	if err != nil {
		return err
	}
	printer := newEntryPrinter(cmd, c, o.follow)
	return printer.finish(o.read(cmd, a.log, start, end, filter, printer.print))
}

func (o *tailOptions) filter(cmd *cobra.Command, c *client.Client) (audit.Filter, error) {
	filter := audit.Filter{Refused: o.refused}
	switch {
	case len(audit.KindsInGroup(o.kind)) > 0:
		filter.Group = o.kind
	case o.kind != "":
		filter.Kind = o.kind
		warnOfUnknownCommandKind(cmd, o.kind)
	}
	if o.author == "" {
		return filter, nil
	}
	reporter, err := shared.ResolveReporterID(cmd, c, o.author)
	if err != nil {
		return filter, problem.Rename(err, "reporter", "author")
	}
	filter.Author, err = risk.ParseID(reporter)
	return filter, err
}

// read passes the selected entries to show. start and end are Unix milliseconds, or 0 for no limit.
func (o *tailOptions) read(cmd *cobra.Command, log *audit.Log, start, end int64, filter audit.Filter, show func(*audit.Line) error) error {
	ctx := cmd.Context()
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		return err
	}
	span := audit.Span{From: o.from, Until: signed.Size}
	if end != 0 {
		if span.Until, err = log.SizeAt(ctx, signed, time.UnixMilli(end-1)); err != nil {
			return err
		}
	}
	if o.last > 0 {
		span.From = span.Until - min(o.last, span.Until)
	} else if o.from > signed.Size && !o.follow { // a script that polls for new entries passes the size itself
		cli.Note(cmd, "warning: from: %d is beyond the end of the ledger, which has %d entries", o.from, signed.Size)
	}
	if start != 0 {
		earlier, err := log.SizeAt(ctx, signed, time.UnixMilli(start-1))
		if err != nil {
			return err
		}
		span.From = max(span.From, earlier)
	}
	if o.follow {
		return audit.Tail(ctx, log, span.From, true, filter, show)
	}
	return log.ReadForwards(ctx, signed, span, filter, show)
}

// warnOfUnknownCommandKind warns if no kind of command has the name. This is not an error, because
// released versions accept any name.
func warnOfUnknownCommandKind(cmd *cobra.Command, name string) {
	var names []string
	for number := range 256 {
		if kind := risk.CommandKind(number); kind.Protocol() > 0 {
			if kind.String() == name {
				return
			}
			names = append(names, kind.String())
		}
	}
	if hint := problem.SuggestText(name, names); hint.String() != "" {
		cli.Note(cmd, "warning: kind: %q is not a kind of command, so no entry matches%s", name, hint)
		return
	}
	cli.Note(cmd, "warning: kind: %q is not a kind of command, so no entry matches; use one of %s",
		name, strings.Join(names, ", "))
}
