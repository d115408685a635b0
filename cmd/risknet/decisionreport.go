package main

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

type fraudReportOptions struct {
	file, since string
	subjects    []string
	table       *cli.TableFlags
	dryRun, yes bool
}

type fraudSubjectJSON struct {
	Line           int    `json:"line"`
	Transaction    string `json:"transaction_id"`
	ConfirmedAt    string `json:"confirmed_at"`
	Subject        string `json:"subject"`
	Report         bool   `json:"report"`         // the subject will be reported
	WhyNotReported string `json:"left,omitempty"` // why the subject is not reported; empty if it is
	Cause          string `json:"why,omitempty"`  // for a terminal or shop: the likely cause of the fraud
	causeInChinese string
}

type fraudReportJSON struct {
	Frauds    int                `json:"frauds"`
	Subjects  []fraudSubjectJSON `json:"subjects"`
	NotInFile []string           `json:"not_in_file"` // transaction ids of frauds missing from the file
	Import    *shared.ImportJSON `json:"import,omitempty"`
}

func newDecisionReportCommand() *cobra.Command {
	var o fraudReportOptions
	cmd := &cobra.Command{Use: "report --file PAYMENTS --subject FIELD", Short: "Report the merchants, accounts or terminals involved in your confirmed frauds",
		Long: `Tells the network which merchants, accounts or other subjects were involved in your confirmed frauds.
A confirmed fraud is a payment that you have marked as confirmed_fraud with "risknet decision
outcome".

Your nodes do not store identifiers such as account numbers, so the command reads them from your own
file of payments. Use the same format as for "risknet check --file", and include a transaction_id
column. Only the fields that you select with --subject are reported, because the payer is often the
victim.

For card fraud at a terminal or in a shop, the command uses your stored checks and outcomes to judge
whether the place is to blame. If so, it reports the place with risk type 44 (stolen cards were used
there) and evidence tier 2 (established). If the card was stolen elsewhere, it reports the place
with tier 0 (suspicion). Use --code and --tier to set other values. The payer in such a fraud is
presumed to be the victim, and is skipped unless you also pass --role.

The command shows what it will report before it sends anything. It skips subjects that you have
already reported since the fraud was confirmed, so you can run it every night. Flags that describe
the listing, such as --level and --expires, work as in "risknet list import".`,
		Example: "  risknet decision report --file payments.csv --subject payee.terminal\n" +
			"  risknet decision report --file payments.csv --subject payee.merchant --code 12 --dry-run\n" +
			"  risknet decision report --file payments.csv --column Beneficiary=payee.account --subject payee.account --yes", Args: cobra.NoArgs}
	f := cmd.Flags()
	f.StringVar(&o.file, "file", "", "csv, xlsx or ndjson `file` with your payments; - is standard input")
	f.StringArrayVar(&o.subjects, "subject", nil, "`field` that contains the subject to report, such as payee.merchant; may be repeated")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	f.StringVar(&o.since, "since", "180d", "include only payments checked since this `time`, such as 30d (30 days ago) or 2026-12-31")
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be reported, and send nothing")
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	for _, flag := range shared.ReportFlags {
		f.String(flag.Name, flag.Value, flag.Usage)
	}
	_ = cmd.MarkFlagRequired("file")
	_ = cmd.MarkFlagRequired("subject")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return reportConfirmedFrauds(cmd, &o) }
	return cmd
}

func reportConfirmedFrauds(cmd *cobra.Command, o *fraudReportOptions) error {
	template, err := shared.ReportTemplate(cmd, "")
	if err != nil {
		return err
	}
	if _, _, err := listfile.ParsePeriod(o.since, wallclock.Now()); err != nil { // reject "1m": it could be a month or a minute
		return cli.TimeError("since", err)
	}
	from, _, err := cli.ParsePastTime(o.since, wallclock.Now())
	if err != nil {
		return cli.TimeError("since", err)
	}
	for _, field := range o.subjects {
		if role, kind, hasRole := strings.Cut(field, "."); !shared.IsKind(field) && (!hasRole || !shared.IsRole(role) || !shared.IsKind(kind)) {
			return cli.Usagef("subject: %q is not a subject field; use a field such as payee.merchant", field)
		}
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		reporter, err := risk.ParseID(c.Profile().Reporter)
		if err != nil {
			return cli.Usagef("reporter: the profile has no reporting id; add yours, as shown by risknet institution list")
		}
		finder := &client.FraudFinder{Client: c, Subjects: o.subjects, Reporter: reporter, UserFields: map[string]bool{}}
		for _, f := range shared.ReportFlags {
			finder.UserFields[strings.ReplaceAll(f.Name, "-", "_")] = cmd.Flags().Changed(f.Name)
		}
		out, err := findFraudSubjects(cmd, o, finder, time.UnixMilli(from))
		if err != nil {
			return err
		}
		chosenCount := 0
		for _, subject := range out.Subjects {
			if subject.Report {
				chosenCount++
			}
		}
		output := cmd.OutOrStdout()
		if format, _ := cli.FormatOf(cmd); format != "human" {
			output = io.Discard
		}
		printFrauds(output, out, chosenCount)
		if o.dryRun || chosenCount == 0 {
			return cli.Emit(cmd, out, func(io.Writer) {})
		}
		if err := cli.Confirm(cmd, o.yes, "Report %s to the whole network on the %s list?", i18n.Count(chosenCount, "subject"), cli.GlossedLists.Text(template.Item.List.String())); err != nil {
			return err
		}
		return sendFraudSubjects(cmd, template, finder, out)
	})
}

// findFraudSubjects returns the subjects of the confirmed frauds in the file. For each subject that
// will not be reported, the result says why.
func findFraudSubjects(cmd *cobra.Command, o *fraudReportOptions, finder *client.FraudFinder, from time.Time) (*fraudReportJSON, error) {
	file, size, _, err := cli.OpenInput(cmd, o.file)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	progress := cli.NewMeter(cmd, cli.Tr("{progress}payments"), size)
	defer progress.Finish()
	rows, err := o.table.Open(cmd, progress.CountBytes(file), (&shared.CheckOptions{}).OpenRows)
	if err != nil {
		return nil, err
	}
	out := &fraudReportJSON{Subjects: []fraudSubjectJSON{}}
	var unreachableNodes []string
	if out.Frauds, unreachableNodes, err = finder.Find(cmd.Context(), from, wallclock.Now()); err != nil {
		return nil, err
	}
	if len(unreachableNodes) > 0 {
		cli.Note(cmd, "%s cannot be reached; frauds recorded only on that node are missing", strings.Join(unreachableNodes, ", "))
	}
	err = finder.Choose(cmd.Context(), rows, func(f client.Fraud) {
		// f.Left is the reason for leaving the subject out, or empty.
		out.Subjects = append(out.Subjects, fraudSubjectJSON{f.Line, f.Transaction, cli.TimeText(f.Confirmed), f.Field, f.Left == "", f.Left, f.Blame, f.BlameInChinese})
	})
	if finder.Unread > 0 {
		cli.Note(cmd, "failed to read %s of the file; run risknet check --file for details", i18n.Count(finder.Unread, "line"))
	}
	out.NotInFile = append([]string{}, finder.Missing()...)
	return out, err
}

func printFrauds(w io.Writer, out *fraudReportJSON, chosenCount int) {
	var rows []table.Row
	for _, subject := range out.Subjects {
		plan := cli.Tr("to be reported")
		if subject.WhyNotReported != "" {
			plan = subject.WhyNotReported
			if i18n.KeyOf(plan).IsTranslated() { // a reason that names a listing comes as finished English
				plan = cli.Tr(plan)
			}
		}
		if subject.Cause != "" {
			plan = cli.Tr("{fraud cause}%s: %s", plan, i18n.Pair(subject.Cause, subject.causeInChinese))
		}
		rows = append(rows, table.Row{subject.Line, subject.Transaction, subject.ConfirmedAt, subject.Subject, plan})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("line", "transaction", "confirmed", "subject", ""), rows)
	}
	cli.Printf(w, "%s, %s to be reported\n", i18n.Count(out.Frauds, "confirmed fraud"), i18n.Count(chosenCount, "subject"))
	if n := len(out.NotInFile); n > 0 {
		cli.Printf(w, "not in the file: %s\n", strings.Join(out.NotInFile[:min(n, cli.MaxShownErrors)], ", "))
	}
}

// fraudSource is the name of the list that receives the subjects of confirmed frauds. The list is
// separate so that running `list import --sync` on another list does not remove them.
const fraudSource = "confirmed-frauds"

func sendFraudSubjects(cmd *cobra.Command, template client.Report, finder *client.FraudFinder, out *fraudReportJSON) error {
	started := time.Now()
	rows, err := template.OpenRows(finder.Rows(), started, client.RowOptions{Format: client.FormatNDJSON})
	if err != nil {
		return err
	}
	var rejectErrs []error
	importer := &client.Importer{Template: template, Reject: func(r client.Reject) error {
		rejectErrs = append(rejectErrs, shared.RejectedRecordError(r))
		return nil
	}}
	c, err := shared.PrepareImport(cmd, shared.ImportMode{Yes: true, Format: client.FormatNDJSON}, fraudSource, importer)
	if err != nil {
		return err
	}
	defer c.Close()
	importer.Template.Item.SourceDate = template.Item.SourceDate
	result, err := importer.Run(cmd.Context(), rows)
	importSummary := shared.NewImportJSON(result, &shared.RejectsFile{}, time.Since(started))
	out.Import = &importSummary
	return errors.Join(cli.Emit(cmd, out, func(w io.Writer) { shared.PrintImport(w, result, &shared.RejectsFile{}, false) }), err, errors.Join(rejectErrs...))
}
