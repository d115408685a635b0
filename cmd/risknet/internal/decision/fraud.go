package decision

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/frauds"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type fraudReportOptions struct {
	file, since string
	subjects    []string
	table       *cli.TableFlags
	dryRun, yes bool
	isComplete  bool
	isStrict    bool
}

type fraudSubjectJSON struct {
	Line           int    `json:"line"`
	Transaction    string `json:"transaction_id"`
	ConfirmedAt    string `json:"confirmed_at"`
	Subject        string `json:"subject"`
	Report         bool   `json:"report"`         // the subject will be reported
	WhyNotReported string `json:"left,omitempty"` // why the subject is not reported; empty if it is
	Cause          string `json:"why,omitempty"`  // the evidence for the report

	whyNotInChinese, causeInChinese string
	shopNumber                      string
}

type fraudReportJSON struct {
	Frauds    int                `json:"frauds"`
	Subjects  []fraudSubjectJSON `json:"subjects"`
	NotInFile []string           `json:"not_in_file"` // transaction ids of frauds missing from the file
	Import    *shared.ImportJSON `json:"import,omitempty"`

	WithdrawnNotInFile []string `json:"withdrawn_not_in_file,omitempty"`
	HistoryFrom        string   `json:"history_from,omitempty"`   // set if the stored decisions cover less than 28 days
	Witnessed          []string `json:"witnessed,omitempty"`      // a listing of each payee to testify for
	OwnerFields        []string `json:"owner_left_out,omitempty"` // fields of a reported merchant's owner
}

func newDecisionReportCommand() *cobra.Command {
	var o fraudReportOptions
	cmd := &cobra.Command{
		Use:   "report --file PAYMENTS --subject FIELD",
		Short: "Report the merchants, accounts or terminals involved in your confirmed frauds",
		Long: `Tells the network which merchants, accounts or other subjects were involved in your confirmed frauds.
A confirmed fraud is a payment that you have marked as confirmed_fraud with "risknet decision
outcome".

Your nodes do not store identifiers such as account numbers, so the command reads them from your own
file of payments. Use the same format as for "risknet check --file", and include a transaction_id
column. Only the fields that you select with --subject are reported, because the payer is often the
victim.

The run also makes you a witness for reported payees at which you have undisputed payers, even if
you have no frauds. This protects honest shops, and reveals that you have a customer there.

Stolen cards are also used at legitimate merchants, so the report on any payee depends on how many
of your payers there in the last 28 days were victims. The first matching row applies:

  row 1  10% of the payers plus two: tier 2 for 30 days
  row 2  10%, and at least two, at a payee that is new this week: tier 2 for 7 days
  row 3  one third: tier 1 for 7 days, which leads to step_up only with a second institution
  row 4  fewer: no report

In rows 1 and 3, a victim who also had a fraud at another payee within 14 days counts half. Card
fraud at a terminal or in a shop gets risk type 44. The payer is skipped unless you pass --role, or
a victim's risk type such as --code 1004. Include a complaint only if the victim is your customer.

Run the command every hour. It previews its reports, skips those already made, and downgrades its
own reports after a confirmed_good outcome. With --code or --tier, it bypasses the table for every
fraud in the file, and no automatic run downgrades those reports. Other flags, such as --level, work
as in "risknet list import".

The command sends what it can. It then exits with 1 if another node's records are missing, if it held
back a report on a fraud confirmed in the last week, or if your export seems to have stopped.`,
		Example: "  risknet decision report --file payments.csv --subject payee.terminal\n" +
			"  risknet decision report --file investigated.csv --subject payee.merchant --code 12 --dry-run\n" +
			"  risknet decision report --file stolen.csv --subject payer.card --code 1004\n" +
			"  risknet decision report --file payments.csv --column Beneficiary=payee.account --subject payee.account --yes",
		Args: cobra.NoArgs,
	}
	f := cmd.Flags()
	f.StringVar(&o.file, "file", "", "csv, xlsx or ndjson `file` with your payments; - is standard input")
	f.StringArrayVar(&o.subjects, "subject", nil,
		"`field` that contains the subject to report, such as payee.merchant; may be repeated")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	o.table.MayBeLogged = true
	o.table.AddCodeFlag(cmd)
	f.StringVar(&o.since, "since", "180d",
		"include only payments checked since this `time`, such as 30d (30 days ago) or 2026-12-31")
	f.BoolVar(&o.isComplete, "complete", false,
		"declare that the file has every payment to its payees, so that deleted decisions hold no report back")
	f.BoolVar(&o.isStrict, "strict", false,
		"also exit with 1 if the file begins after the last week's frauds, or puts a report on them in doubt")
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
		role, kind, hasRole := strings.Cut(field, ".")
		if !shared.IsKind(field) && (!hasRole || !shared.IsRole(role) || !shared.IsKind(kind)) {
			return cli.Usagef("subject: %q is not a subject field; use a field such as payee.merchant", field)
		}
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		reporter, err := risk.ParseID(c.Profile().Reporter)
		if err != nil {
			return cli.Usagef("reporter: the profile has no reporter id; add yours, as shown by risknet institution list")
		}
		finder := &frauds.FraudFinder{Client: c, Subjects: o.subjects, Reporter: reporter, Template: &template, UserFields: map[string]bool{}}
		finder.IsFileComplete = o.isComplete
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
		out.Witnessed = previewTestimony(output, finder)
		if o.dryRun || chosenCount == 0 {
			return errors.Join(testify(cmd, o, finder), cli.Emit(cmd, out, func(io.Writer) {}), finder.Err(o.isStrict))
		}
		err = cli.Confirm(cmd, o.yes, "Report %s to the whole network on the %s list?",
			i18n.Count(chosenCount, "subject"), cli.GlossedLists.Text(template.Item.List.String()))
		if err != nil {
			return err
		}
		err = sendFraudSubjects(cmd, template, finder, out) // one rejected report must not block all testimony
		return errors.Join(err, testify(cmd, o, finder), finder.Err(o.isStrict))
	})
}

// findFraudSubjects returns the subjects of the confirmed frauds in the file. For each subject that
// will not be reported, the result says why.
func findFraudSubjects(
	cmd *cobra.Command, o *fraudReportOptions, finder *frauds.FraudFinder, from time.Time,
) (*fraudReportJSON, error) {
	file, size, _, err := cli.OpenInput(cmd, o.file)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	progress := cli.NewMeter(cmd, cli.Tr("{progress}payments"), size)
	defer progress.Finish()
	showFraudProgress(finder, progress)
	finder.WarnText = func(warning i18n.Text) { cli.Note(cmd, "warning: %s", warning) }
	rows, err := o.table.Open(cmd, progress.CountBytes(file), OpenPaymentRows)
	if err != nil {
		return nil, err
	}
	out, fileFields := &fraudReportJSON{Subjects: []fraudSubjectJSON{}}, usecase.FileFields(rows)
	var unreachableNodes []string
	if out.Frauds, unreachableNodes, err = finder.Find(cmd.Context(), from, wallclock.Now()); err != nil {
		return nil, err
	}
	if len(unreachableNodes) > 0 {
		cli.Note(cmd, "not all records of %s have been copied to this node, so frauds may be missing", strings.Join(unreachableNodes, ", "))
	}
	err = finder.Choose(cmd.Context(), rows, func(f frauds.Fraud) {
		// f.Left is the reason for leaving the subject out, or empty.
		out.Subjects = append(out.Subjects, fraudSubjectJSON{
			Line:            f.Line,
			Transaction:     f.Transaction,
			ConfirmedAt:     cli.TimeText(f.Confirmed),
			Subject:         f.Field,
			Report:          f.Left == "",
			WhyNotReported:  f.Left,
			Cause:           f.Blame,
			whyNotInChinese: f.LeftInChinese,
			causeInChinese:  f.BlameInChinese,
			shopNumber:      f.ShopNumber,
		})
	})
	if err != nil {
		return nil, err
	}
	if finder.HistoryFrom != 0 {
		out.HistoryFrom = cli.TimeText(finder.HistoryFrom)
		cli.Note(cmd, "warning: your stored decisions begin at %s and cover less than the 28 days, so payers and victims may be missing; include the earlier payments in the file, with payer and time columns",
			cli.LocalTime(finder.HistoryFrom))
	}
	noteOwnersLeftOut(cmd, out, fileFields, o.subjects)
	out.WithdrawnNotInFile = finder.MissingWithdrawn()
	out.NotInFile = append([]string{}, finder.Missing()...)
	return out, nil
}

func printFrauds(w io.Writer, out *fraudReportJSON, chosenCount int) {
	var rows []table.Row
	for _, subject := range out.Subjects {
		plan := cli.Tr("to be reported")
		if subject.WhyNotReported != "" {
			plan = cli.InLocale(subject.WhyNotReported, subject.whyNotInChinese)
		}
		if subject.Cause != "" {
			plan = cli.Tr("{fraud cause}%s: %s", plan, i18n.Pair(subject.Cause, subject.causeInChinese))
		}
		name := subject.Subject
		if subject.shopNumber != "" && cli.IsTerminal(os.Stdout) { // a pipe may lead to a log, which must hold no identifier
			name += "=" + subject.shopNumber
		}
		rows = append(rows, table.Row{subject.Line, subject.Transaction, subject.ConfirmedAt, name, plan})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("line", "transaction", "confirmed", "subject", ""), rows)
	}
	cli.Printf(w, "%s, %s to be reported\n", i18n.Count(out.Frauds, "confirmed fraud"), i18n.Count(chosenCount, "subject"))
	if len(out.NotInFile) > 0 {
		cli.Printf(w, "not in the file: %s\n", abbreviateIDs(out.NotInFile))
	}
	if ids := out.WithdrawnNotInFile; len(ids) > 0 {
		cli.Printf(w, "since confirmed as legitimate, but not in the file: %s; add their rows to downgrade any reports, or use risknet list lift\n",
			abbreviateIDs(ids))
	}
}

func abbreviateIDs(ids []string) string {
	if len(ids) <= cli.MaxShownErrors {
		return strings.Join(ids, ", ")
	}
	return cli.Tr("{transactions}%s, and %d more", strings.Join(ids[:cli.MaxShownErrors], ", "), len(ids)-cli.MaxShownErrors)
}

func sendFraudSubjects(cmd *cobra.Command, template client.Report, finder *frauds.FraudFinder, out *fraudReportJSON) error {
	started := time.Now()
	records := finder.Rows().Bytes()
	request := usecase.Import{Template: template, NamesOwnPayees: true, Input: usecase.Input{
		Open: func() (io.Reader, error) { return bytes.NewReader(records), nil },
		Name: finder.Source(), ModTime: started, Options: client.RowOptions{Format: client.FormatNDJSON},
	}}
	var rejectErrs []error
	watcher := usecase.ImportWatcher{Reject: func(r client.Reject) error {
		rejectErrs = append(rejectErrs, usecase.RejectError(r))
		return nil
	}}
	return shared.WithImportPlan(cmd, request, func(plan *usecase.ImportPlan, _ *client.Client, author *client.Author) error {
		result, err := plan.Apply(cmd.Context(), author, watcher)
		shared.NoteWarnings(cmd, result.Warnings)
		importSummary := shared.NewImportJSON(result.ImportResult, &shared.RejectsFile{}, time.Since(started))
		out.Import = &importSummary
		return errors.Join(cli.Emit(cmd, out, func(w io.Writer) {
			shared.PrintImport(w, result.ImportResult, &shared.RejectsFile{}, false)
		}), err, errors.Join(rejectErrs...))
	})
}

// cleanPlacesJSON is the output of `decision rest`: the listings whose terminals or shops this
// institution reports as free of fraud.
//
// A terminal or shop is listed if stolen cards were used there. Once enough institutions
// report that later payments there were legitimate, its listings "rest": they stop no payments
// until the next fraud is reported.
type cleanPlacesJSON struct {
	Listings []string `json:"listings"`
	Statuses []string `json:"statuses"` // "noted" or "unchanged" per listing; empty with --dry-run
}

func newReportCleanPlacesCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rest",
		Short: "Tell the network which listed terminals and shops appear free of fraud again",
		Long: `Looks at terminals and shops that other institutions have listed because stolen cards were used there
(risk type 44). If your customers now make legitimate payments at such a place, the command tells the
network that the place appears clean. It sends nothing about the payments, not even how many.

Once enough institutions have found a place clean, its listings "rest": they no longer stop
payments, until a new fraud is reported there. The setting "rest" in the network's policy is the
number of institutions needed.

First record the outcomes of your payments with "risknet decision outcome". The command looks only
at payments that were stopped at such a place. A payment counts as legitimate in any of these cases:

  - The payer passed an identity check that you recorded with "risknet attest add".
  - Its outcome is confirmed_good.
  - It was approved, and nobody disputed it during a waiting period. That period is the time within
    which you discover 90% of your frauds. This case applies once you know of ten frauds.

In each case, the payer must have made at least ten earlier payments, and this payment must be at
least half the average amount of those payments.

Run the command every night. Reporting the same place again changes nothing.`,
		Example: "  risknet decision rest\n  risknet decision rest --dry-run",
		Args:    cobra.NoArgs,
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "show which listings would be reported as clean, and send nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *dryRun {
			return cli.WithNode(cmd, func(c *client.Client) error { return reportCleanPlaces(cmd, c, nil) })
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error { return reportCleanPlaces(cmd, c, signer) })
	}
	return cmd
}

// reportCleanPlaces finds the listed terminals and shops where recent payments were legitimate. If
// signer is not nil, it reports them to the network.
func reportCleanPlaces(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	policy, err := c.Policy(cmd.Context())
	if err != nil {
		return err
	}
	if policy.RestThreshold == 0 {
		return problem.Errorf("rest: this setting is 0 in the network's policy, so reporting a terminal or store as fraud-free has no effect; the hub can set it with risknet policy set")
	}
	reporter, err := risk.ParseID(c.Profile().Reporter)
	if err != nil {
		return cli.Usagef("reporter: the profile has no reporter id; add yours, as shown by risknet institution list")
	}
	ids, err := frauds.CleanPlaces(cmd.Context(), c, reporter, wallclock.Now())
	if err != nil {
		return err
	}
	out := cleanPlacesJSON{Listings: []string{}, Statuses: []string{}}
	for _, id := range ids {
		out.Listings = append(out.Listings, id.String())
	}
	if signer != nil && len(ids) > 0 {
		receipts, err := client.SendInCommands(ids, risk.MaxItems, func(batch []risk.ListingID) (*apiv1.Receipt, error) {
			return client.SendFinding(cmd.Context(), signer, risk.FoundClean, batch...)
		}, func(int) {})
		if err != nil {
			return err
		}
		for _, outcome := range receipts.Outcomes {
			out.Statuses = append(out.Statuses, cmp.Or(outcome.Refusal, outcome.Status))
		}
	}
	return cli.Emit(cmd, out, out.print)
}

func (j *cleanPlacesJSON) print(w io.Writer) {
	for i, id := range j.Listings {
		status := cli.Tr("would be reported")
		if len(j.Statuses) > 0 {
			status = cli.GlossedFeedback.InLocale(j.Statuses[i])
		}
		fmt.Fprintf(w, "%s: %s\n", id, status)
	}
	cli.Printf(w, "terminals and stores that now appear fraud-free: %s\n", i18n.Count(len(j.Listings), "listing"))
}
