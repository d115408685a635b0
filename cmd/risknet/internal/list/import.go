package list

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

type importOptions struct {
	shared.ImportMode
	kind                   string
	rejects                string
	onlyHere               string
	table                  *cli.TableFlags
	acceptsBroadValues     bool
	acceptsRoundedNumbers  bool
	rejectsPersonalNumbers bool
	acceptsRecentPayees    bool // set by --paid-too
}

func newListImportCommand() *cobra.Command {
	var o importOptions
	cmd := &cobra.Command{
		Use:   "import --kind KIND FILE",
		Short: "Report the identifiers in a file to the network",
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
			"  risknet list import --kind phone --only-here deny --sync our-own-blacklist.txt\n" +
			"  risknet list import --format un-xml --expires 90d --sync consolidated.xml\n" +
			"  risknet list import --format ofac-sdn --expires 90d --sync sdn.csv alt.csv",
		Args: validateImportArgs,
	}
	kind := cli.KindFlag(cmd, "kind of the identifiers in the file")
	flags := cmd.Flags()
	o.table = cli.AddTableFlags(cmd, cli.ImportFormatsHelp)
	o.table.DefaultFormat = client.FormatValues
	flags.StringVar(&o.rejects, "rejects", "", "write rejected lines to this `file` (default FILE.rejects.csv in the working directory)")
	flags.BoolVar(&o.DryRun, "dry-run", false, "validate every line, but report nothing")
	flags.BoolVar(&o.Yes, "yes", false,
		"do not ask for confirmation, and allow --sync to end more than half of the source's listings")
	flags.StringVar(&o.Source, "source", "", "`name` of this list; --sync compares the file with earlier imports of the same name (default: taken from the file name, such as \"fraud\" for fraud-2026-12-22.csv)")
	flags.BoolVar(&o.acceptsRecentPayees, "paid-too", false, "confirm that the file is correct; without this flag, the import warns or stops if the file contains unusually many recent payees")
	flags.BoolVar(&o.Sync, "sync", false,
		"also end your earlier listings from this source (see --source) if their identifiers are no longer in the file")
	flags.StringVar(&o.onlyHere, "only-here", "", "report nothing, and only make your own nodes give at least this `advice`; needs no signing key, and works at every stage")
	o.addCommonFlags(cmd)
	for _, f := range shared.ReportFlags {
		flags.String(f.Name, f.Value, f.Usage)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return runImport(cmd, o, args)
	}
	return cmd
}

// addCommonFlags adds the flags that "list add" has too.
func (o *importOptions) addCommonFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&o.OwnAdvice, "here", "", "also make your own nodes give this `advice` for the imported identifiers while they are listed: observe, step_up, limit, delay_settlement, hold_funds or deny")
	flags.BoolVar(&o.acceptsBroadValues, "anybody", false, "accept very broad values, such as com.cn or 11.0.0.0/8; useful only for the hub, because checks ignore such listings from members")
	flags.BoolVar(&o.acceptsRoundedNumbers, "exact", false,
		"accept identifiers that look damaged: numbers with only zeros after the 15th digit, "+
			"UnionPay cards without a Luhn digit, links with &amp;, and cells that seem to have several identifiers")
	flags.BoolVar(&o.rejectsPersonalNumbers, "strict", false,
		"reject a record if its notes contain a personal number, such as a phone or card number (default: mask the number)")
}

func runImport(cmd *cobra.Command, o importOptions, paths []string) error {
	path := paths[0]
	template, err := shared.ReportTemplate(cmd, o.kind)
	if err != nil {
		return err
	}
	ownExceptions, err := o.adviceHere(cmd)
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
	m := cli.NewMeter(cmd, cli.Tr("{progress}import"), size)
	defer m.Finish()
	lines, err := o.openRows(cmd, &template, m.CountBytes(in), modTime)
	if err == nil {
		err = client.RefuseInspectionFile(lines.Unused)
	}
	if err != nil {
		return err
	}
	o.Format = lines.Format()
	rejects := &shared.RejectsFile{Path: o.rejects, Header: lines.Header()}
	im := &client.Importer{
		Template:     template,
		Reject:       rejects.Add,
		Progress:     m.Update,
		Stage:        m.StartStage,
		Sync:         o.Sync,
		Anyway:       o.Yes,
		Exact:        o.acceptsRoundedNumbers,
		Strict:       o.rejectsPersonalNumbers,
		Own:          ownExceptions,
		AskCodeTable: cli.NewCodeTablePrompt(cmd),
	}
	if o.onlyHere != "" {
		own := ownListImport{&o, cmd, im, rejects, m}
		return cli.WithNode(cmd, func(c *client.Client) error { return own.run(c, path, lines, in) })
	}
	c, comparison, err := o.connect(cmd, path, im, lines, in)
	if err != nil {
		return err
	}
	defer c.Close()
	im.HasRead = func() { _ = file.Close() } // called when reading stops; an input left open after Ctrl-C would force an exit
	start := time.Now()
	result, err := im.Run(cmd.Context(), lines)
	m.Finish()
	comparisonResult := comparison.record(cmd, result)
	noteInterpretation(cmd, path, im, result)
	noteSkippedRecordsAndAliases(cmd, lines, result)
	noteSuspended(cmd, result)
	var liftErr error // error from lifting the listings that are absent from the file
	if onlyLiftingFailed(err) {
		liftErr, err = err, nil
	}
	if err := errors.Join(err, rejects.Close()); err != nil {
		noteUnfinished(cmd, result, rejects)
		return suggestOnlyHere(err)
	}
	noteEarlierRuns(cmd, c, im.Reporter, result)
	out := shared.NewImportJSON(result, rejects, time.Since(start))
	out.LeftOut = lines.SkippedByReason()
	out.Paid = comparisonResult
	err = cli.Emit(cmd, out, func(w io.Writer) { shared.PrintImport(w, result, rejects, o.DryRun) })
	notePredictedShrinkage(cmd, result.PredictedShrinkage)
	if liftErr != nil {
		return errors.Join(liftErr, err)
	}
	return cmp.Or(err, allRejectedError(result, rejects))
}

// connect prepares an import. To catch a wrong file, it compares the list with the institution's own recent
// payments. A dry run without --sync also works offline, in which case the comparison is skipped.
func (o *importOptions) connect(
	cmd *cobra.Command, path string, im *client.Importer, lines *client.RowReader, in io.Reader,
) (*client.Client, *paymentComparison, error) {
	if o.DryRun && !o.Sync {
		im.Cases = true // assume that the protocol supports cases; a dry run does not query it
		im.HubKeys = countHubKeys(cmd)
		comparison, err := o.compareWithPaymentsInDryRun(cmd, path, im, lines, in)
		return &client.Client{}, comparison, err
	}
	c, err := shared.PrepareImport(cmd, o.ImportMode, path, im)
	if err != nil {
		return nil, nil, err
	}
	if o.Sync || lines.HasDelistingDates() {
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
func noteUnfinished(cmd *cobra.Command, r client.ImportResult, rejects *shared.RejectsFile) {
	if r.Accepted > 0 {
		cli.Note(cmd, "import: %s accepted before the interruption; run the command again to continue",
			i18n.Count(r.Accepted, "listing"))
	} else if r.CanUndo {
		cli.Note(cmd, "import: some listings were changed before the interruption; run the command again to continue")
	}
	noteUndoCommand(cmd, r)
	if cli.WritesDraft(cmd) && r.Rejected > 0 {
		cli.Note(cmd, "import: the draft omits %s of %s records; see %s for the reasons",
			cli.FormatCount(r.Rejected), cli.FormatCount(r.Read), rejects.Name())
	}
}

// allRejectedError returns an error if every record was rejected. Without it, a script that reads only the exit
// status would take the import for a success.
func allRejectedError(r client.ImportResult, rejects *shared.RejectsFile) error {
	if r.Rejected == 0 || r.Rejected < r.Read {
		return nil
	}
	return problem.Errorf("import: nothing was accepted: %s read, all rejected; see %s for the reasons",
		cli.FormatCount(r.Read), rejects.Name())
}

// openRows begins to read the file. It returns an error if the kind of its identifiers is unknown.
func (o *importOptions) openRows(
	cmd *cobra.Command, template *client.Report, in io.Reader, modTime time.Time,
) (*client.RowReader, error) {
	return o.table.Open(cmd, in, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		if options.Zone != nil {
			template.SetZone(options.Zone)
		}
		lines, err := template.OpenRows(in, modTime, options)
		if err != nil {
			return nil, err
		}
		if template.Kind == 0 && shared.IsOnePerLine(lines.Format()) {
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
		if len(rows) > 1 && strings.Contains(rows[0].Text, separator) &&
			strings.Count(rows[0].Text, separator) == strings.Count(rows[1].Text, separator) {
			return cli.Usagef("kind: no column title was recognised; specify which column contains the identifiers, such as --column 'contact number=phone', or use --kind if each line is one identifier")
		}
	}
	_, err := cli.ParseKind("")
	return err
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
		return nil, cli.Usagef("here: %q is not known; use one of %s",
			name, "observe, step_up, limit, delay_settlement, hold_funds, deny")
	}
	if advice == risk.Allow {
		return nil, cli.Usagef("here: \"allow\" has no effect on an identifier that you list; choose stricter advice, or allow an identifier with \"risknet override put\"")
	}
	return &client.OwnExceptions{Advice: advice}, nil
}

// noteInterpretation prints how the dates and codes in the file were interpreted, and how many records
// or listings were affected.
func noteInterpretation(cmd *cobra.Command, path string, im *client.Importer, result client.ImportResult) {
	sourceDay := time.UnixMilli(im.Template.Item.SourceDate).Format(time.DateOnly)
	if result.Zone != "" {
		cli.Note(cmd, "dates are read in the time zone %s", result.Zone)
	}
	if result.Unnamed != nil { // unknown risk codes
		records := result.Unnamed.Records
		for _, code := range slices.Sorted(maps.Keys(records)) {
			cli.Note(cmd, "code %d (used in %s) is not a PCAC risk type; the nearest is %d; see risknet codes",
				code, i18n.Count(records[code], "record"), rules.NearestRiskCode(int64(code)))
		}
	}
	cli.NoteAmbiguousTypes(cmd, path, result)
	if result.Unlisted != nil { // institution codes that are not in the directory
		for _, line := range result.Unlisted.LineTexts(im.Keys) {
			cli.Note(cmd, "%s", line)
		}
	}
	if result.Stale > 0 {
		cli.Note(cmd, "%s has not changed since %s, so it is too old to renew its listings; download the file again, or set --source-date if the file is up to date", path, sourceDay)
	}
	if result.Kept > 0 {
		cli.Note(cmd, "kept %s missing from the file, because the file's date (%s) is earlier than the report date; if the file is newer than that, set a later --source-date",
			i18n.Count(result.Kept, "listing"), sourceDay)
	}
}

// validateImportArgs accepts one file, or the two files that make up the US Treasury's sanctions
// list (OFAC). It also rejects an --expires value that lacks a unit.
func validateImportArgs(cmd *cobra.Command, args []string) error {
	if expiry, _ := cmd.Flags().GetString("expires"); len(expiry) <= 3 && cli.LacksUnit(expiry) { // longer numbers are parsed as times
		return cli.Usagef("expires: %q has no unit; write %sd", expiry, expiry)
	}
	format, _ := cmd.Flags().GetString("format")
	if len(args) > 1 && client.Format(format) != client.FormatOFAC {
		return cli.Usagef("file: %s were given; import one file at a time, and quote file names that contain spaces (only ofac-sdn uses two files, sdn.csv and alt.csv)",
			i18n.Count(len(args), "file"))
	}
	if len(args) == 2 {
		return nil
	}
	return cobra.ExactArgs(1)(cmd, args)
}

// openInputs opens one or two import files as a single reader. It separates two files with a DOS
// end-of-file character, at which the row reader restarts line numbering. It also returns the total
// size and the earlier of the modification times.
func openInputs(cmd *cobra.Command, paths []string) (io.ReadCloser, int64, time.Time, error) {
	first, size, modTime, err := cli.OpenInput(cmd, paths[0])
	if err != nil || len(paths) == 1 {
		return first, size, modTime, err
	}
	second, secondSize, secondModTime, err := cli.OpenInput(cmd, paths[1])
	if err != nil {
		_ = first.Close()
		return nil, 0, time.Time{}, err
	}
	if modTime.IsZero() || !secondModTime.IsZero() && secondModTime.Before(modTime) {
		modTime = secondModTime
	}
	return &twoFiles{
		io.MultiReader(first, strings.NewReader("\n\x1a\n"), second),
		first,
		second,
	}, size + secondSize, modTime, nil
}

// validateWholeFile scans the whole input before anything is sent. It rejects the file if a heading
// such as "white list" shows that the rows below it must not be listed.
// The returned reader is positioned at the start of the input.
func (o *importOptions) validateWholeFile(cmd *cobra.Command, template client.Report, file io.Reader) (io.Reader, error) {
	if o.DryRun {
		return file, nil
	}
	seeker, ok := file.(io.ReadSeeker)
	if ok {
		_, err := seeker.Seek(0, io.SeekCurrent)
		ok = err == nil
	}
	if !ok {
		text, err := io.ReadAll(io.LimitReader(file, cli.MaxPipedBytes+1))
		if err != nil {
			return nil, err
		}
		if len(text) > cli.MaxPipedBytes {
			cli.Note(cmd, "more than %d MiB came from a pipe, so the list was not checked in advance for sections that must not be imported, such as 白名单 (white list); to enable this check, pass a file name",
				cli.MaxPipedBytes>>20)
			return io.MultiReader(bytes.NewReader(text), file), nil
		}
		seeker = bytes.NewReader(text)
	}
	if _, isTwoFiles := file.(*twoFiles); isTwoFiles {
		return seeker, nil
	}
	rows, err := o.table.OpenQuietly(seeker, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return template.OpenRows(in, time.Time{}, options)
	})
	if err == nil { // otherwise the import itself reports the error
		if err := rows.ValidateRest(); err != nil {
			return nil, err
		}
	}
	_, err = seeker.Seek(0, io.SeekStart)
	return seeker, err
}

type twoFiles struct {
	io.Reader
	first, second io.Closer
}

func (f *twoFiles) Close() error { return cmp.Or(f.first.Close(), f.second.Close()) }

// noteSkippedRecordsAndAliases reports the skipped records of an imported list. Some lists have a second file with
// aliases. If that file was not given, noteSkippedRecordsAndAliases warns about it, and reports how many existing
// listings were kept because they might be aliases.
func noteSkippedRecordsAndAliases(cmd *cobra.Command, rows *client.RowReader, result client.ImportResult) {
	cli.NoteSkippedRows(cmd, rows)
	if missingFile := rows.MissingFile(); missingFile != "" {
		cli.Note(cmd, "%s is missing; it contains most of the aliases, so pass it as the second file", missingFile)
	}
	if result.KeptUnnamed > 0 {
		cli.Note(cmd, "kept %s of yours without a list name; import each of these lists with its own --source, and end the rest with risknet list lift",
			i18n.Count(result.KeptUnnamed, "listing"))
	}
	if result.Elsewhere > 0 { // listings kept because the missing file may have them
		cli.Note(cmd, "kept %s not found in the file, because %s may contain the missing identifiers",
			i18n.Count(result.Elsewhere, "listing"), rows.MissingFile())
	}
}

// openRejects wraps an import's input. If the input is a rejects file, the returned reader yields
// the original lines, as if they were the whole list. Other input passes through unchanged.
func (o *importOptions) openRejects(cmd *cobra.Command, paths []string, file io.ReadCloser) (io.ReadCloser, error) {
	if err := verifyRejectsPath(cmd, paths, o.rejects); err != nil || len(paths) > 1 {
		return file, err
	}
	buffered := bufio.NewReader(file)
	start, _ := buffered.Peek(40) // any error will recur on the next read
	match := rejectsHeaderPattern.FindSubmatch(start)
	if match == nil {
		if seeker, ok := file.(io.Seeker); ok {
			if _, err := seeker.Seek(0, io.SeekStart); err == nil {
				return file, nil
			}
		}
		return &readCloser{buffered, file}, nil
	}
	if format, _ := cmd.Flags().GetString("format"); client.Format(format).Source() != "" {
		return file, cli.Usagef("file: the input has only the rejected lines of a list, but this format needs the whole list; import the original file again")
	}
	if o.Sync {
		cli.Note(cmd, "%s has only the rejected lines of a list, so --sync lifts nothing", paths[0])
		o.Sync = false
	}
	if start[0] == 0xEF {
		_, _ = buffered.Discard(3)
	}
	records := csv.NewReader(buffered)
	records.Comma = rune(match[1][0])
	records.LazyQuotes = true
	records.FieldsPerRecord = -1
	return &readCloser{&rejectsReader{in: records, line: 1}, file}, nil
}

// rejectsHeaderPattern matches the start of a rejects file, even after a spreadsheet has saved it.
var rejectsHeaderPattern = regexp.MustCompile(`^(?:\x{FEFF})?"?line"?([,;\t])"?reason"?[,;\t]"?input"?(?:[,;\t\r\n]|$)`)

// verifyRejectsPath returns an error if writing the rejects file would overwrite an input file.
func verifyRejectsPath(cmd *cobra.Command, paths []string, rejectsPath string) error {
	target, err := os.Stat(rejectsPath)
	if err != nil || !target.Mode().IsRegular() {
		return nil // a new file, or a terminal
	}
	for _, path := range paths {
		input, err := os.Stat(path)
		if in, ok := cmd.InOrStdin().(*os.File); ok && path == "-" {
			input, err = in.Stat()
		}
		if err == nil && os.SameFile(input, target) {
			return cli.Usagef("rejects: %s is also an input file; use --rejects to specify a different file", rejectsPath)
		}
	}
	return nil
}

type readCloser struct {
	io.Reader
	io.Closer
}

// rejectsReader extracts the original lines from a rejects file. It inserts blank lines where
// needed, so that each extracted line keeps the line number that it has in the rejects file.
type rejectsReader struct {
	in   *csv.Reader
	line int // number of the next line
	text string
}

func (r *rejectsReader) Read(p []byte) (int, error) {
	for r.text == "" {
		cells, err := r.in.Read()
		if err != nil {
			return 0, err
		}
		line, _ := r.in.FieldPos(0)
		input := ""
		switch {
		case line > 1 && len(cells) > 2:
			input = listfile.Value(cells[2])
		case line == 1 && len(cells) > 3:
			input = listfile.Value(cells[3])
		}
		r.text = strings.Repeat("\n", max(0, line-r.line)) + input + "\n"
		r.line += strings.Count(r.text, "\n")
	}
	n := copy(p, r.text)
	r.text = r.text[n:]
	return n, nil
}

// defaultRejectsPath returns the default name of the rejects file, in the working directory.
func defaultRejectsPath(path string) string {
	if path == "-" {
		path = "stdin"
	}
	return filepath.Base(path) + ".rejects.csv"
}
