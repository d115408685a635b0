package main

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// reportFlags are the fields of a listing that can be set for a whole import.
var reportFlags = []struct{ name, value, usage string }{
	{"code-table", "", codeTableHelp},
	{"code", "99", "risk type, as a number or a name from \"risknet codes\"; applies to any kind of identifier"},
	{"level", "2", "severity of the risk: 1 (most severe), 2 or 3"},
	{"list", "black", "list to put the identifiers on: black, hint or watch"},
	{"expires", "720h", "when the listings expire: after a duration such as 30d, at a given time, or at the end of a day such as 2026-12-31"},
	{"advice", "", "action that you recommend: allow, observe, step_up, limit, delay_settlement, hold_funds or deny (default: observe for the watch list, step_up for the hint list and for level 3 of the black list, otherwise deny)"},
	{"origin", "own", "where the information comes from: own or own:NAME (your own cases), authority:NAME, or copy:NAME (somebody else's list); for un-xml and ofac-sdn, the default is the authority that publishes the list"},
	{"tier", "2", "strength of the evidence: 0 suspicion, 1 probable, 2 established by an inquiry, 3 judged or confessed"},
	{"role", "suspect", "role of the listed party in the case: suspect, victim or linked"},
	{"category", "", "category of the risk, as short free text"},
	{"purposes", "all", "purposes for which others may use the listings: all, or any of onboarding, transaction_screening, aml and investigation, joined with +"},
	{"phases", "", "use the listings only in checks before (pre), during (in) or after (post) a payment; join several with +, such as pre+in (default: all phases)"},
	{"legal-basis", "", "legal basis for the report, as free text"},
	{"channel", "", "how you learned of the risk, as a source channel from \"risknet codes\""},
	{"reference", "", "case or reference number, such as a case number assigned by an authority"},
	{"handling", "0", "action that your institution took, as the number of a handling result from \"risknet codes\""},
	{"occurred-from", "", "when the reported incident began"}, {"occurred-to", "", "when the reported incident ended"},
	{"found", "", "when the reported incident was discovered"}, {"effective", "", "when the listing comes into force"}, {"review", "", "when the listing is due for review (default: halfway to its expiry)"},
	{"source-date", "", "date of the source data (default: the day of the import)"},
	{"note", "", "note in English, which every member can read"}, {"note-zh", "", "note in Chinese, which every member can read"},
	{"exit-how", "", "how the listed party can appeal"}, {"exit-papers", "", "documents that the listed party needs for an appeal"},
	{"exit-whom", "", "whom the listed party should contact to appeal"}, {"exit-days", "7", "number of days within which an appeal is answered"},
}

// importMode says how reports are sent to the network.
type importMode struct {
	source    string
	ownAdvice string
	format    client.Format // format used to read the file
	dryRun    bool
	yes       bool
	sync      bool
}

type importOptions struct {
	importMode
	kind                   string
	rejects                string
	table                  *tableFlags
	acceptsBroadValues     bool
	acceptsRoundedNumbers  bool
	rejectsPersonalNumbers bool
	acceptsRecentPayees    bool // set by --paid-too
}

func newListImportCommand() *cobra.Command {
	var o importOptions
	cmd := &cobra.Command{Use: "import --kind KIND FILE", Short: "Report the identifiers in a file to the network",
		Long: `Reports every identifier in FILE to the network, which creates a listing for it. Use - to read
standard input. Invalid lines are rejected with their line number and the reason, and the other
lines are imported. One line can have several identifiers, such as a merchant and its phone
number. Such identifiers form a case: they count as one report, and their listings end together.

You can safely run an interrupted import again, because listings with the same data stay
unchanged. The undo command that it then prints also covers the interrupted run, if that was less
than 20 hours ago. A later import renews the listings that are still in the file.

Dates without a time zone are read in this machine's zone. A listing that expires on a date
stays in force until the end of that day.

The sanctions lists of the UN Security Council (--format un-xml) and of the US Treasury
(--format ofac-sdn, with the files sdn.csv and alt.csv) contain several kinds of identifiers.
Use --kind to import only one kind.

If the date in a line's "delisted" column has passed, the line is not reported. If you imported
it earlier from the same source (see --source), its listing ends. With --sync, a listing also
ends if its identifier is no longer in the file.

If only one institution has listed an identifier, the strictest advice for its payments is step_up
(verify the person again). To make your own nodes deny these payments anyway, add "--here deny".
Your nodes then deny them until the listing expires or is lifted.`,
		Example: "  risknet list import --kind ip --format ipsum ipsum.txt\n" +
			"  risknet list import --format csv --column number=phone --column why=note --level 1 phones.csv\n" +
			"  risknet list import --format csv --column id=merchant --column tel=phone --column why=note merchants.csv\n" +
			"  risknet list import --format csv --column domain=domain --column since=listed --column until=delisted --sync domains.csv\n" +
			"  risknet list import --kind ip --here deny our-own-blacklist.txt\n" +
			"  risknet list import --format un-xml --expires 90d --sync consolidated.xml\n" +
			"  risknet list import --format ofac-sdn --expires 90d --sync sdn.csv alt.csv",
		Args: validateImportArgs}
	kind := kindFlag(cmd, "kind of the identifiers in the file")
	flags := cmd.Flags()
	o.table = addTableFlags(cmd, importFormatsHelp)
	o.table.defaultFormat = client.FormatValues
	flags.StringVar(&o.rejects, "rejects", "", "write rejected lines to this `file` (default FILE.rejects.csv in the working directory)")
	flags.StringVar(&o.ownAdvice, "here", "", "also make your own nodes give this `advice` for the imported identifiers while they are listed: observe, step_up, limit, delay_settlement, hold_funds or deny")
	flags.BoolVar(&o.dryRun, "dry-run", false, "validate every line, but report nothing")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation, and allow --sync to end more than half of the source's listings")
	flags.BoolVar(&o.acceptsBroadValues, "anybody", false, "accept very broad values, such as com.cn or 11.0.0.0/8; useful only for the hub, because checks ignore such listings from members")
	flags.StringVar(&o.source, "source", "", "`name` of this list; --sync compares the file with earlier imports of the same name (default: taken from the file name, such as \"fraud\" for fraud-2026-12-22.csv)")
	flags.BoolVar(&o.acceptsRoundedNumbers, "exact", false, "accept identifiers that look damaged: numbers with only zeros after the 15th digit, "+
		"UnionPay cards without a Luhn digit, links with &amp;, and cells that seem to have several identifiers")
	flags.BoolVar(&o.acceptsRecentPayees, "paid-too", false, "confirm that the file is correct; without this flag, the import warns or stops if the file contains unusually many recent payees")
	flags.BoolVar(&o.sync, "sync", false, "also end your earlier listings from this source (see --source) if their identifiers are no longer in the file")
	flags.BoolVar(&o.rejectsPersonalNumbers, "strict", false, "reject a record if its notes contain a personal number, such as a phone or card number (default: mask the number)")
	for _, f := range reportFlags {
		flags.String(f.name, f.value, f.usage)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return runImport(cmd, o, args)
	}
	return cmd
}

func runImport(cmd *cobra.Command, o importOptions, paths []string) error {
	path := paths[0]
	template, err := reportTemplate(cmd, o.kind)
	if err != nil {
		return err
	}
	ownExceptions, err := parseOwnAdvice(o.ownAdvice)
	if err != nil {
		return err
	}
	template.Anybody = o.acceptsBroadValues
	file, size, modTime, err := openInputs(cmd, paths)
	if err != nil {
		return err
	}
	defer file.Close()
	if o.rejects == "" {
		o.rejects = defaultRejectsPath(path)
	}
	if file, err = o.openRejects(cmd, paths, file); err != nil {
		return err
	}
	in, err := o.validateWholeFile(cmd, template, file)
	if err != nil {
		return err
	}
	m := newMeter(cmd, tr("{progress}import"), size)
	defer m.finish()
	lines, err := o.openRows(cmd, &template, m.countBytes(in), modTime)
	if err == nil {
		err = client.RefuseInspectionFile(lines.Unused)
	}
	if err != nil {
		return err
	}
	o.format = lines.Format()
	rejects := &rejectsFile{path: o.rejects, header: lines.Header()}
	im := &client.Importer{Template: template, Reject: rejects.add, Progress: m.update, Stage: m.startStage, Sync: o.sync, Anyway: o.yes, Exact: o.acceptsRoundedNumbers, Strict: o.rejectsPersonalNumbers, Own: ownExceptions, AskCodeTable: newCodeTablePrompt(cmd)}
	c, comparison, err := o.connect(cmd, path, im, lines, in)
	if err != nil {
		return err
	}
	defer c.Close()
	im.HasRead = func() { _ = file.Close() } // called when reading stops; an input left open after Ctrl-C would force an exit
	start := time.Now()
	result, err := im.Run(cmd.Context(), lines)
	m.finish()
	comparisonResult := comparison.record(cmd, result)
	noteInterpretation(cmd, path, im, result)
	noteSkippedRecordsAndAliases(cmd, lines, result)
	noteSuspended(cmd, result)
	var liftErr error // error from lifting the listings that are absent from the file
	if onlyLiftingFailed(err) {
		liftErr, err = err, nil
	}
	if err := errors.Join(err, rejects.close()); err != nil {
		noteUnfinished(cmd, result, rejects)
		return err
	}
	noteEarlierRuns(cmd, c, im.Reporter, result)
	out := newImportJSON(result, rejects, time.Since(start))
	out.LeftOut, out.Paid = lines.SkippedByReason(), comparisonResult
	err = emit(cmd, out, func(w io.Writer) { printImport(w, result, rejects, o.dryRun) })
	notePredictedShrinkage(cmd, result.PredictedShrinkage)
	if liftErr != nil {
		return errors.Join(liftErr, err)
	}
	return cmp.Or(err, allRejectedError(result, rejects))
}

// connect prepares an import. To catch a wrong file, it compares the list with the institution's own recent
// payments. A dry run without --sync also works offline, in which case the comparison is skipped.
func (o *importOptions) connect(cmd *cobra.Command, path string, im *client.Importer, lines *client.RowReader, in io.Reader) (*client.Client, *paymentComparison, error) {
	if o.dryRun && !o.sync {
		im.Cases = true // assume that the protocol supports cases; a dry run does not query it
		im.HubKeys = countHubKeys(cmd)
		comparison, err := o.compareWithPaymentsInDryRun(cmd, path, im, lines, in)
		return &client.Client{}, comparison, err
	}
	c, err := prepareImport(cmd, o.importMode, path, im)
	if err != nil {
		return nil, nil, err
	}
	if o.sync || lines.HasDelistingDates() {
		im.Standing = c // provides the current listings, some of which may need lifting
	}
	comparison, err := o.compareWithPayments(cmd, c, im, lines, in)
	if err != nil {
		c.Close()
	}
	return c, comparison, err
}

// onlyLiftingFailed reports whether err means that the import succeeded, except that it did not lift the listings
// that are absent from the file.
func onlyLiftingFailed(err error) bool {
	_, isShrunk := errors.AsType[*client.ShrunkError](err)
	_, isUnread := errors.AsType[*client.UnreadableLinesError](err)
	return isShrunk || isUnread
}

// noteUnfinished prints the result of an import that was interrupted, or that was written as a draft.
func noteUnfinished(cmd *cobra.Command, r client.ImportResult, rejects *rejectsFile) {
	if r.Accepted > 0 {
		note(cmd, "import: %s accepted before the interruption; run the command again to continue", i18n.Count(r.Accepted, "listing"))
	} else if r.CanUndo {
		note(cmd, "import: some listings were changed before the interruption; run the command again to continue")
	}
	noteUndoCommand(cmd, r)
	if writesDraft(cmd) && r.Rejected > 0 {
		note(cmd, "import: the draft omits %s of %s records; see %s for the reasons", formatCount(r.Rejected), formatCount(r.Read), rejects.name())
	}
}

// allRejectedError returns an error if every record was rejected. Without it, a script that reads only the exit
// status would take the import for a success.
func allRejectedError(r client.ImportResult, rejects *rejectsFile) error {
	if r.Rejected == 0 || r.Rejected < r.Read {
		return nil
	}
	return problem.Errorf("import: nothing was accepted: %s read, all rejected; see %s for the reasons", formatCount(r.Read), rejects.name())
}

// openRows begins to read the file. It returns an error if the kind of its identifiers is unknown.
func (o *importOptions) openRows(cmd *cobra.Command, template *client.Report, in io.Reader, modTime time.Time) (*client.RowReader, error) {
	return o.table.open(cmd, in, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		if options.Zone != nil {
			template.SetZone(options.Zone)
		}
		lines, err := template.OpenRows(in, modTime, options)
		if err != nil {
			return nil, err
		}
		if template.Kind == 0 && isOnePerLine(lines.Format()) {
			return nil, unknownKindError(lines)
		}
		return lines, nil
	})
}

// unknownKindError returns the error for a file whose kind of identifier is unknown. If the first two lines have
// the same number of separators, the file is probably a table with unrecognized column titles.
func unknownKindError(lines *client.RowReader) error {
	rows := lines.Peek()
	for _, separator := range []string{",", ";", "\t"} {
		if len(rows) > 1 && strings.Contains(rows[0].Text, separator) && strings.Count(rows[0].Text, separator) == strings.Count(rows[1].Text, separator) {
			return usagef("kind: no column title was recognised; specify which column contains the identifiers, such as --column 'contact number=phone', or use --kind if each line is one identifier")
		}
	}
	_, err := parseKind("")
	return err
}

// prepareImport connects to the node. At a terminal it first asks for confirmation.
func prepareImport(cmd *cobra.Command, o importMode, path string, im *client.Importer) (*client.Client, error) {
	if writesDraft(cmd) && (o.sync || o.ownAdvice != "") {
		return nil, usagef("draft: --draft cannot be used with --sync or --here, which depend on the results of the reports; omit --sync and --here")
	}
	if path != "-" && !o.dryRun && isTerminal(os.Stdin) && isTerminal(os.Stderr) {
		if err := confirm(cmd, o.yes, "Add the identifiers in %s to the network's shared %s list?", path, glossedLists.text(im.Template.Item.List.String())); err != nil {
			return nil, err
		}
	}
	c, signer, err := dialWithSigner(cmd)
	if err != nil {
		return nil, err
	}
	if o.format != client.FormatCSV && o.format != client.FormatNDJSON { // in CSV and NDJSON, each row may have its own code and expiry
		if err := capExpiryAtNetworkLimit(cmd, c, &im.Template); err != nil {
			c.Close()
			return nil, err
		}
	}
	if err := verifySeparateListsSupported(cmd, c, o, im.Template.Item.Origin); err != nil {
		c.Close()
		return nil, err
	}
	im.Source = o.sourceOf(path)
	im.KeepsUnnamed = path == "-" && o.source != "" // the unnamed listings may be those of other pipes
	if !o.dryRun {
		im.To = signer
	}
	if err := c.PrepareImport(cmd.Context(), im, signer.Reporter); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// sourceOf returns the name of the list, or "" if it has none.
func (o *importMode) sourceOf(path string) string {
	if o.source == "" && path != "-" {
		return client.SourceOf(path)
	}
	return o.source
}

// countHubKeys returns the number of the hub's keys in the profile. It is zero without a profile, which a dry
// run does not need.
func countHubKeys(cmd *cobra.Command) int {
	path, _ := cmd.Flags().GetString("profile")
	profile, err := client.LoadProfile(path)
	if path == "" || err != nil {
		return 0
	}
	return profile.HubKeys()
}

// parseOwnAdvice reads the advice for the institution's own nodes. It returns nil for an empty name.
func parseOwnAdvice(name string) (*client.OwnExceptions, error) {
	if name == "" {
		return nil, nil
	}
	advice, err := risk.ParseAdvice(name)
	if err != nil {
		return nil, usagef("here: %q is not known; use one of %s", name, "observe, step_up, limit, delay_settlement, hold_funds, deny")
	}
	if advice == risk.Allow {
		return nil, usagef("here: \"allow\" has no effect on an identifier that you list; choose stricter advice, or allow an identifier with \"risknet override put\"")
	}
	return &client.OwnExceptions{Advice: advice}, nil
}

// capExpiryAtNetworkLimit shortens the default expiry to the network's maximum listing lifetime. If the user set
// --expires beyond that limit, it returns a usage error instead.
func capExpiryAtNetworkLimit(cmd *cobra.Command, c *client.Client, template *client.Report) error {
	err := c.FitLife(cmd.Context(), template, cmd.Flags().Changed("expires"))
	if lifeErr, ok := errors.AsType[*client.LifetimeError](err); ok {
		return usagef("expires: a listing with code %d can last at most %d days in this network; use --expires %dd or less", lifeErr.Code, lifeErr.Days, lifeErr.Days)
	}
	return err
}

func reportTemplate(cmd *cobra.Command, kindName string) (client.Report, error) {
	var kind risk.Kind
	name, _ := cmd.Flags().GetString("format")
	format := client.Format(name)
	if isSet := cmd.Flags().Changed("format"); isSet && isOnePerLine(format) || kindName != "" {
		var err error
		if kind, err = parseKind(kindName); err != nil {
			return client.Report{}, err
		}
	}
	template, err := client.NewReport(kind, wallclock.Now()), error(nil)
	if template.CodeTable, err = readCodeTableFlag(cmd); err != nil {
		return template, err
	}
	for _, f := range reportFlags {
		value, _ := cmd.Flags().GetString(f.name)
		if f.name == "code-table" || !cmd.Flags().Changed(f.name) && (f.name == "code" || f.name == "role") {
			continue // code-table was set above; skip the defaults, since a risk type can imply the victim role
		}
		if f.name == "origin" && !cmd.Flags().Changed(f.name) {
			value = client.OriginOf(format)
		}
		if err := template.Set(strings.ReplaceAll(f.name, "-", "_"), resolveReportTime(f.name, value, wallclock.Now())); err != nil {
			return client.Report{}, problem.Usage.Wrap(err)
		}
	}
	return template, chooseCodeTable(cmd, &template)
}

// isOnePerLine reports whether the format has one identifier per line. Such formats require --kind.
func isOnePerLine(format client.Format) bool {
	return format == client.FormatValues || format == client.FormatIPsum
}

// noteInterpretation prints how the dates and codes in the file were interpreted, and how many records
// or listings were affected.
func noteInterpretation(cmd *cobra.Command, path string, im *client.Importer, result client.ImportResult) {
	sourceDay := time.UnixMilli(im.Template.Item.SourceDate).Format(time.DateOnly)
	if result.Zone != "" {
		note(cmd, "dates are read in the time zone %s", result.Zone)
	}
	if result.Unnamed != nil { // unknown risk codes
		records := result.Unnamed.Records
		for _, code := range slices.Sorted(maps.Keys(records)) {
			note(cmd, "code %d (used in %s) is not a PCAC risk type; the nearest is %d; see risknet codes",
				code, i18n.Count(records[code], "record"), rules.NearestRiskCode(int64(code)))
		}
	}
	noteAmbiguousTypes(cmd, path, result)
	if result.Unlisted != nil { // institution codes that are not in the directory
		for _, line := range result.Unlisted.LineTexts(im.Keys) {
			note(cmd, "%s", line)
		}
	}
	if result.Stale > 0 {
		note(cmd, "%s has not changed since %s, so it is too old to renew its listings; download the file again, or set --source-date if the file is up to date", path, sourceDay)
	}
	if result.Kept > 0 {
		note(cmd, "kept %s missing from the file, because the file's date (%s) is earlier than the report date; if the file is newer than that, set a later --source-date", i18n.Count(result.Kept, "listing"), sourceDay)
	}
}

type importJSON struct {
	Read        int     `json:"read"`
	Accepted    int     `json:"accepted"`
	Unchanged   int     `json:"unchanged"`
	Revised     int     `json:"revised"`
	Extended    int     `json:"extended"`
	Suspended   int     `json:"suspended,omitempty"` // listings that remain suspended by the hub
	Rejected    int     `json:"rejected"`
	RejectsFile string  `json:"rejects_file"`
	Seconds     float64 `json:"seconds"`
	Size        uint64  `json:"size"`
	Ended       int     `json:"ended"`
	Lifted      int     `json:"lifted"`
	Here        int     `json:"here,omitempty"`   // own exceptions set by --here
	Moved       int     `json:"moved,omitempty"`  // listings replaced because their token changed
	Masked      int     `json:"masked,omitempty"` // records in which a personal number was masked

	LeftOut map[string]int         `json:"left_out,omitempty"` // skipped records of a published list, by reason
	Paid    *paymentComparisonJSON `json:"paid,omitempty"`     // comparison of the list with earlier payments
	importUndoJSON
}

func newImportJSON(r client.ImportResult, rejects *rejectsFile, duration time.Duration) importJSON {
	return importJSON{importUndoJSON: newImportUndoJSON(r), Read: r.Read, Accepted: r.Accepted, Unchanged: r.Unchanged, Revised: r.Revised, Extended: r.Extended, Suspended: r.Suspended,
		Rejected: r.Rejected, RejectsFile: rejects.name(), Seconds: duration.Seconds(), Size: r.Size, Ended: r.Ended, Lifted: r.Lifted, Moved: r.Moved, Here: r.Own, Masked: r.Masked}
}

func printImport(w io.Writer, r client.ImportResult, rejects *rejectsFile, dry bool) {
	counts := []any{formatCount(r.Read), formatCount(r.Accepted), formatCount(r.Unchanged), formatCount(r.Revised), formatCount(r.Extended), formatCount(r.Rejected)}
	if dry {
		printf(w, "%s read: %s would be accepted, %s unchanged, %s revised, %s extended, %s rejected\n", counts...)
	} else {
		printf(w, "%s read: %s accepted, %s unchanged, %s revised, %s extended, %s rejected\n", counts...)
	}
	switch lifted := i18n.Count(r.Lifted, "standing listing"); {
	case r.Ended+r.Lifted == 0:
	case dry:
		printf(w, "%s had ended at the source; %s would be lifted\n", formatCount(r.Ended), lifted)
	default:
		printf(w, "%s had ended at the source; %s lifted\n", formatCount(r.Ended), lifted)
	}
	if r.Own > 0 {
		printf(w, "your nodes keep %s for as long as the listings are in force\n", i18n.Count(r.Own, "exception"))
	}
	if r.Masked > 0 {
		printf(w, "personal numbers masked in the notes of %s, because every member can read the notes\n", i18n.Count(r.Masked, "record"))
	}
	if r.Moved > 0 {
		printf(w, "ended %s under the old token key; the identifiers were reported again with the new key\n", i18n.Count(r.Moved, "listing"))
	}
	rejects.print(w)
	if r.Size > 0 {
		printf(w, "done (ledger size %d)\n", r.Size)
	}
	printUndoCommand(w, r)
}

// rejectedRecordError is the error for a rejected record that is not written to a rejects file.
type rejectedRecordError client.Reject

func (e rejectedRecordError) Error() string { return e.Reason }

// Chinese returns the reason in Chinese, or "" if there is no translation.
func (e rejectedRecordError) Chinese() string { return e.InChinese }
