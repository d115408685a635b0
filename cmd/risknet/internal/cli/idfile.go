package cli

import (
	"bufio"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// idFile reads ids from a file. The file may be a plain list, JSON or NDJSON command output, or a
// table from the console.
type idFile struct {
	name         InputName
	fields       []string // JSON fields or column titles to try, in order
	ids          []InputID
	skippedCount int    // number of records without an id
	hasMorePages bool   // the input is one page of a longer result
	isTable      bool   // the input is a table, so a spreadsheet may have altered the ids
	emptyFilter  string // a flag that was empty in the search that printed the input
}

func readIDFile(cmd *cobra.Command, path string, fields []string) ([]InputID, error) {
	in, _, _, err := OpenInputUpTo(cmd, path, MaxIDFileBytes)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	f := &idFile{name: InputName(path), fields: fields}
	if path == "-" {
		f.name = StandardInputName
	}
	if err := f.read(in); err != nil {
		return nil, err
	}
	if f.emptyFilter != "" {
		return nil, problem.Errorf("file: %s comes from a search with an empty --%s, which filters nothing; search again with a value, or without that flag; nothing was sent",
			f.name, f.emptyFilter)
	}
	if f.hasMorePages {
		Note(cmd, "%s has only the first page of results from \"risknet list find\"; to get all listings, use \"risknet list export\"", f.name)
	}
	if len(f.ids) == 0 {
		return nil, problem.Errorf("file: %s has no ids; nothing was sent", f.name)
	}
	if f.skippedCount > 0 {
		Note(cmd, "records skipped (%s): in %s, they have no %s value", FormatCount(f.skippedCount), f.name, fields[0])
	}
	f.isTable = f.isTable || strings.HasSuffix(strings.ToLower(path), ".csv")
	return f.ids, f.verifyTrailingZeros(cmd)
}

func (f *idFile) read(in io.Reader) error {
	text, err := listfile.Open(in)
	if err != nil {
		return err
	}
	if text.Sheet != "" {
		return problem.Errorf("file: %s is a workbook, and spreadsheets change ids such as 41.10 to 41.1; use the CSV file exported by the console, or a plain text file of ids", f.name)
	}
	for lineNumber := 1; ; lineNumber++ {
		line, err := text.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		content, _, _ := strings.Cut(line, "#")
		content = strings.TrimSpace(content)
		if content == "" && err == nil {
			continue
		}
		rest := io.MultiReader(strings.NewReader(line), text)
		if strings.HasPrefix(content, "{") || strings.HasPrefix(content, "[") {
			return f.readJSON(rest)
		}
		if separator, column := f.findIDColumn(content); column >= 0 {
			return f.readTable(rest, separator, column, lineNumber)
		}
		if strings.ContainsFunc(content, func(r rune) bool { return unicode.Is(unicode.Han, r) }) &&
			!strings.ContainsFunc(content, unicode.IsDigit) && err == nil {
			f.skippedCount++ // skip a Chinese heading
			continue
		}
		return f.readLines(rest, lineNumber)
	}
}

// readLines reads ids separated by spaces, commas or newlines. A # starts a comment.
func (f *idFile) readLines(in io.Reader, lineNumber int) error {
	lines := bufio.NewScanner(in)
	for ; lines.Scan(); lineNumber++ {
		content, _, _ := strings.Cut(lines.Text(), "#")
		for _, word := range strings.FieldsFunc(content, func(r rune) bool {
			return strings.ContainsRune(" \t\r\u00a0,;，；、　", r)
		}) {
			f.add(word, lineNumber)
		}
	}
	if err := lines.Err(); err != nil {
		return problem.Errorf("file: line %d of %s: %w", lineNumber, f.name, err)
	}
	return nil
}

func (f *idFile) add(text string, line int) {
	id := normalizeID(text)
	f.ids = append(f.ids, InputID{
		Text:       id,
		location:   i18n.Textf("line %d of %s", line, f.name),
		isUnquoted: !strings.ContainsAny(text, `'"`),
	})
}

// normalizeID strips quotes and invisible characters from an id, and converts full-width characters
// to ASCII.
func normalizeID(text string) string {
	return strings.Trim(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, norm.NFKC.String(text)), `='" `)
}

// fieldByTitle maps common column titles to the equivalent JSON fields.
var fieldByTitle = map[string]string{
	"名单记录":       "listing",
	"申诉":         "complaint",
	"listing_id": "listing",
	"名单编号":       "listing",
	"记录编号":       "listing",
	"编号":         "id",
}

// findIDColumn searches a table's header line for an id column. It returns the separator and the
// column index, or -1 if there is no such column.
func (f *idFile) findIDColumn(line string) (separator rune, column int) {
	for _, separator := range ",;\t" {
		var titles []string
		for cell := range strings.SplitSeq(line, string(separator)) {
			title := listfile.NormaliseTitle(strings.Trim(cell, "\" \r\n"))
			if field := fieldByTitle[title]; field != "" {
				title = field
			}
			titles = append(titles, title)
		}
		for _, field := range f.fields {
			if index := slices.Index(titles, field); index >= 0 {
				return separator, index
			}
		}
	}
	return 0, -1
}

func (f *idFile) readTable(in io.Reader, separator rune, column, firstLine int) error {
	f.isTable = true
	rows := csv.NewReader(in)
	rows.Comma = separator
	rows.FieldsPerRecord = -1
	rows.LazyQuotes = true
	for isTitleLine := true; ; isTitleLine = false {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return problem.Errorf("file: %s: %w", f.name, err)
		}
		switch {
		case isTitleLine:
		case column >= len(row) || strings.TrimSpace(row[column]) == "":
			f.skippedCount++
		default:
			line, _ := rows.FieldPos(column)
			f.add(strings.TrimSpace(row[column]), firstLine+line-1)
		}
	}
}

func (f *idFile) readJSON(in io.Reader) error {
	records := json.NewDecoder(in)
	records.UseNumber() // as a float, 41.10 would become 41.1
	for recordNumber := 1; ; recordNumber++ {
		var record any
		err := records.Decode(&record)
		if errors.Is(err, io.EOF) {
			return nil
		}
		location := i18n.Textf("record %d of %s", recordNumber, f.name)
		if err != nil {
			return problem.Errorf("file: %s is not JSON: %w; nothing was sent", location, err)
		}
		f.collect(record, location)
	}
}

// collect adds the ids in a JSON value, which may be an id, a record, or an array of either.
func (f *idFile) collect(value any, location i18n.Text) {
	switch v := value.(type) {
	case string:
		f.ids = append(f.ids, InputID{Text: v, location: location})
	case json.Number:
		f.ids = append(f.ids, InputID{Text: v.String(), location: location, isUnquoted: true})
	case []any:
		for _, element := range v {
			f.collect(element, location)
		}
	case map[string]any:
		if next, _ := v["next"].(string); next != "" {
			f.hasMorePages = true
		}
		if names, _ := v["empty_filters"].([]any); len(names) > 0 {
			f.emptyFilter, _ = names[0].(string)
		}
		for _, field := range f.fields {
			// Only inbox entries have a "what" field. Their "id" is not a listing id, so skip it
			// unless "id" is the only field requested.
			if _, isInboxEntry := v["what"]; isInboxEntry && field == "id" && len(f.fields) > 1 {
				continue
			}
			if fieldValue := v[field]; fieldValue != nil && fieldValue != "" {
				f.collect(fieldValue, location)
				return
			}
		}
		f.skippedCount++
	}
}

// One listing id in ten ends in 0. If a file has at least MinIDsToDetectLostZeros ids and none ends in 0,
// we assume that a spreadsheet has stripped the trailing zeros.
const MinIDsToDetectLostZeros = 50

// verifyTrailingZeros returns an error if a spreadsheet may have altered the ids. A spreadsheet
// treats the id 41.10 as a number and writes 41.1, which is a different listing. For a table with
// fewer than MinIDsToDetectLostZeros ids, verifyTrailingZeros asks the node whether any id also
// exists with zeros appended.
func (f *idFile) verifyTrailingZeros(cmd *cobra.Command) error {
	locations := map[risk.ListingID]i18n.Text{}
	var ids []risk.ListingID
	for _, rawID := range f.ids {
		id, err := risk.ParseItemID(rawID.Text)
		if err != nil || strings.HasSuffix(rawID.Text, "0") {
			return nil // not a listing id, or the zeros are intact
		}
		if _, isSeen := locations[id]; rawID.isUnquoted && !isSeen {
			locations[id] = rawID.location
			ids = append(ids, id)
		}
	}
	if len(ids) >= MinIDsToDetectLostZeros {
		return problem.Errorf("file: none of the %s ids in %s ends in 0, which suggests that a spreadsheet has changed ids such as 41.10 to 41.1; %s",
			FormatCount(len(ids)), f.name, lostZerosHint)
	}
	if !f.isTable {
		return nil
	}
	unpaddedIDs := map[risk.ListingID]risk.ListingID{} // such as 41.10 to 41.1
	var paddedIDs []risk.ListingID
	for _, id := range ids {
		for item := int(id.Item) * 10; item > 0 && item < risk.MaxItems; item *= 10 {
			paddedID := risk.ListingID{Leaf: id.Leaf, Item: uint16(item)}
			unpaddedIDs[paddedID] = id
			paddedIDs = append(paddedIDs, paddedID)
		}
	}
	if len(paddedIDs) == 0 {
		return nil
	}
	return WithNode(cmd, func(c *client.Client) error {
		// SealingKeys is called only to learn which listings exist. The reporter is empty for a
		// listing that does not exist.
		_, reporters, err := c.SealingKeys(cmd.Context(), paddedIDs...)
		if err != nil {
			return err
		}
		for i, reporter := range reporters {
			if id := unpaddedIDs[paddedIDs[i]]; reporter != "" {
				return problem.Errorf("file: %s: %s may originally have been %s, because no id in the file ends in 0 and a spreadsheet removes such zeros; %s",
					locations[id], id, paddedIDs[i], lostZerosHint)
			}
		}
		return nil
	})
}

var lostZerosHint = i18n.Textf("use the original file, or put an apostrophe before each id, as in '41.1; nothing was sent")

// InputID is a record id as the user supplied it.
type InputID struct {
	Text       string
	location   i18n.Text // a position in a file; empty for an argument
	isUnquoted bool      // a spreadsheet may have altered an unquoted id
}

func (id InputID) LineError(err error) error {
	if id.location.String() == "" {
		return problem.Usage.Wrap(err)
	}
	if !strings.Contains(id.Text, ".") && strings.Trim(id.Text, "0123456789") == "" {
		return problem.Errorf("file: %s: %w; a spreadsheet writes 41.0 as 41 and 41.10 as 41.1, so use the original file; nothing was sent", id.location, err)
	}
	return problem.Errorf("file: %s: %w; nothing was sent", id.location, err)
}

// ReadIDs reads ids from the arguments and from a file. The argument "-" means standard input. For
// JSON objects, the id comes from the first of fields that is present.
func ReadIDs(cmd *cobra.Command, arguments []string, file string, fields ...string) (ids []InputID, err error) {
	var paths []string
	if file != "" {
		paths = append(paths, file)
	}
	for _, argument := range arguments {
		if argument == "-" {
			paths = append(paths, argument)
			continue
		}
		ids = append(ids, InputID{Text: normalizeID(argument)})
	}
	if len(paths) > 1 {
		return nil, Usagef("file: more than one input was given; use either one file or standard input")
	}
	if len(paths)+len(ids) == 0 {
		if len(fields) == 1 {
			return nil, Usagef("id: no entry was specified; pass an id from \"risknet inbox tail\", or use --file")
		}
		return nil, Usagef("listing: no listing was specified; pass an id from \"risknet list get\" or \"risknet list find\", or use --file")
	}
	for _, path := range paths {
		fromFile, err := readIDFile(cmd, path, fields)
		if err != nil {
			return nil, err
		}
		ids = append(ids, fromFile...)
	}
	return ids, nil
}
