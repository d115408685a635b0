package hold

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/ordertable"
	"github.com/risknet/risknet/jobs/usecase"
)

var holdFileHelp = `With --file, you can request holds for many orders at once. The file is CSV, XLSX or NDJSON, and can
have these columns: ` + fillableColumns(fields.HoldRequestForm) + `.
Write amounts as decimal numbers, such as 500.00. If a column is missing or a cell is empty, the
value of the matching flag is used. If any line is invalid, nothing is sent. Orders that the file
marks as failed, closed or fully refunded are skipped.

If the command is interrupted, run it again with the same file. It skips requests that were already
sent, unless they have lapsed. A withdrawn request is sent again only if you have changed its line.`

// holdFile is a table of purchase orders. For each order, the user asks another institution (the
// partner) to hold the money rather than pay it out.
type holdFile struct {
	path   string
	table  *cli.TableFlags
	header []client.Column
	zone   *time.Location // zone assumed for times that have none; nil if there were no such times
}

// holdLine pairs a line of the table with its hold request.
type holdLine struct {
	number              int
	request             *apiv1.AskHoldRequest
	earlierRequests     []*apiv1.Hold // for the same order
	coveredBy           *apiv1.Hold   // earlier request that makes this line redundant, if any
	replaced            *apiv1.Hold   // withdrawn or lapsed request that this line repeats, if any
	ignoredChangedField string        // field whose new value is ignored because of coveredBy
}

// requestHolds sends the requests of the table, but only if all lines are valid.
func (f *holdFile) requestHolds(cmd *cobra.Command, defaults *HoldDefaults) error {
	if merchant := defaults.texts["merchant"]; merchant != "" {
		if err := client.ValidMerchant(merchant); err != nil {
			return problem.Usage.Wrap(err)
		}
	}
	lines, err := f.readLines(cmd, defaults)
	if err != nil {
		return err
	}
	if defaults.invalidMerchantCount > 0 && defaults.texts["merchant"] == "" {
		cli.Note(cmd, "ignoring the merchant in %s, because it is not an identifier such as 0102/4711; your node will look up the merchant in its stored decisions instead",
			i18n.Count(defaults.invalidMerchantCount, "line"))
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		cli.NoteZone(cmd, c, f.zone)
		lineErrs, err := f.compareWithSentHolds(cmd, c, lines)
		if err := errors.Join(err, ordertable.JoinLineErrors(f.name(), lineErrs)); err != nil {
			return err
		}
		return sendHoldRequests(cmd, c, lines)
	})
}

func (f *holdFile) name() cli.InputName {
	if f.path == "-" {
		return cli.StandardInputName
	}
	return cli.InputName(f.path)
}

func (f *holdFile) readLines(cmd *cobra.Command, defaults *HoldDefaults) (lines []holdLine, err error) {
	file, _, _, err := cli.OpenInputUpTo(cmd, f.path, cli.MaxBytesInMemory)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := f.table.Open(cmd, file, defaults.OpenRows)
	if err != nil {
		return nil, err
	}
	f.header = rows.Columns
	rows.Peek() // look ahead to detect the order of day and month
	var allRows []client.Row
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, problem.Errorf("file: line %d: %w", rows.LineOf(row), err)
		}
		allRows = append(allRows, row)
	}
	cli.NoteSkippedRows(cmd, rows)
	f.zone = rows.AssumedZone()
	return f.readRequests(cmd, defaults, allRows)
}

// readRequests converts rows to hold requests. The error describes the invalid rows.
func (f *holdFile) readRequests(cmd *cobra.Command, defaults *HoldDefaults, allRows []client.Row) (lines []holdLine, err error) {
	var lineErrs []error
	var requests []*apiv1.AskHoldRequest
	lineByOrder := map[[2]string]int{}
	states := ordertable.StateFilter{RefundHint: ordertable.HoldRefundHint}
	for i := range allRows {
		row := &allRows[i]
		if i == len(allRows)-1 && len(lineErrs) == 0 && ordertable.IsTotalLine(f.header, row, requests) {
			cli.Note(cmd, "skipping line %d: it has no order number, and its amount is the total of the other lines", row.Line)
			break
		}
		request, err := defaults.readRequest(f.header, row)
		if err == nil {
			key := [2]string{strings.ToLower(request.Partner), request.Order}
			if previousLine := lineByOrder[key]; previousLine != 0 {
				err = problem.Errorf("order: line %d has the same order number; correct the number, or remove one of the two lines", previousLine)
			}
			lineByOrder[key] = row.Line
		}
		if err == nil {
			err = states.Classify(f.header, row, request.Amount, request.Currency)
		}
		if err != nil {
			lineErrs = append(lineErrs, ordertable.AtLine(f.header, row.Line, err))
		}
		lines = append(lines, holdLine{number: row.Line, request: request})
		requests = append(requests, request)
	}
	if len(lines) == 0 {
		return nil, problem.Errorf("file: %s has no orders below its header", f.name())
	}
	if len(lineErrs) == 0 && ordertable.LookRounded(requests) {
		return nil, problem.Errorf("order: a spreadsheet has rounded the long order numbers in %s (all digits after the 15th are zero); copy the original numbers into a column formatted as text",
			f.name())
	}
	if len(lineErrs) > 0 {
		return lines, ordertable.JoinLineErrors(f.name(), lineErrs)
	}
	lines = slices.DeleteFunc(lines, func(l holdLine) bool { return states.LeftOut[l.number] })
	notes, err := states.Notes(f.name(), len(lines))
	printNotes(cmd, notes)
	return lines, err
}

func printNotes(cmd *cobra.Command, notes []i18n.Text) {
	for _, note := range notes {
		cli.Note(cmd, "%s", note)
	}
}

// readRequest builds a request from a table row. Empty or missing cells take their value from the
// flags.
func (defaults *HoldDefaults) readRequest(columns []client.Column, row *client.Row) (*apiv1.AskHoldRequest, error) {
	if _, hasOrder := ordertable.NumberCell(columns, row); !hasOrder && ordertable.HasTotalWord(row) {
		return nil, problem.Errorf("order: this line is a total and has no order number; remove totals from the table")
	}
	if row.Fault != "" {
		return nil, row.Err()
	}
	texts := fields.Texts{}
	maps.Copy(texts, defaults.texts)
	for i, c := range columns {
		if c.Field == "merchant" && row.Cells[i] != "" && client.ValidMerchant(row.Cells[i]) != nil {
			defaults.invalidMerchantCount++ // probably a name; ignore it rather than delay the hold
		} else if row.Cells[i] != "" {
			texts[c.Field] = row.Cells[i]
		}
	}
	if texts["amount"] == "" && defaults.amount == (amountFlags{}) {
		return nil, problem.Errorf("amount: required; enter an amount")
	}
	request, err := defaults.buildRequest(texts)
	if err != nil {
		return nil, err
	}
	if !strings.ContainsAny(request.Order, "0123456789") {
		return nil, problem.Errorf("order: %q contains no digits; enter the order number, or remove the line if it is a total", request.Order)
	}
	return request, fields.ValidHoldRequest(request)
}

// OpenRows opens a table of orders. A column is optional if a flag supplies its value.
func (defaults *HoldDefaults) OpenRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	columns := fields.HoldRequestForm.Columns()
	for i, f := range columns {
		columns[i].Required = f.Required && defaults.texts[f.Name] == "" &&
			(f.Name != "amount" || defaults.amount == (amountFlags{}))
	}
	return ordertable.Open(in, options, columns, defaults.texts["currency"])
}

// compareWithSentHolds resolves the partner institution on each line, and compares the line with
// earlier hold requests for the same order. It returns one error per line that the node would
// refuse.
func (f *holdFile) compareWithSentHolds(cmd *cobra.Command, c *client.Client, lines []holdLine) (lineErrs []error, err error) {
	ctx := cmd.Context()
	names, err := newPartnerNames(ctx, c)
	if err != nil {
		return nil, err
	}
	earlierHolds, err := readSentHolds(ctx, c)
	if err != nil {
		return nil, err
	}
	for i := range lines {
		line := &lines[i]
		name, err := names.find(line.request.Partner)
		if name == "" && err == nil {
			err = names.unknownError(line.request.Partner)
		}
		if err != nil {
			lineErrs = append(lineErrs, ordertable.AtLine(f.header, line.number, err))
			continue
		}
		line.request.Partner = name
		names.warnIfPartnerLeft(cmd, name)
		if err := line.compareWithRequests(earlierHolds[[2]string{name, line.request.Order}]); err != nil {
			lineErrs = append(lineErrs, ordertable.AtLine(f.header, line.number, err))
		}
	}
	return lineErrs, nil
}

// readSentHolds returns the holds that the institution has asked for, by partner and order.
func readSentHolds(ctx context.Context, c *client.Client) (map[[2]string][]*apiv1.Hold, error) {
	earlierHolds := map[[2]string][]*apiv1.Hold{}
	return earlierHolds, c.Holds(ctx, &apiv1.ListHoldsRequest{Direction: "sent"}, func(h *apiv1.Hold) error {
		key := [2]string{h.Partner, h.Order}
		earlierHolds[key] = append(earlierHolds[key], h)
		return nil
	})
}

// compareActiveThenNewest ranks the hold requests for one purchase order. The highest-ranked request
// determines whether a new one is needed.
//
// Active requests rank highest. A request is active if it was not withdrawn, and is either
// unanswered or holding money. Among equals, the newer request ranks higher.
func compareActiveThenNewest(a, b *apiv1.Hold) int {
	rank := func(h *apiv1.Hold) int {
		if !h.Withdrawn && (fields.IsHeld(h) || h.State == partner.Asked) {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.AskedAtMs, b.AskedAtMs))
}

// compareWithRequests compares a line with the earlier requests for its order. It sets
// line.coveredBy if the line need not be sent, and returns an error if the line conflicts with an
// earlier request.
func (line *holdLine) compareWithRequests(earlierHolds []*apiv1.Hold) error {
	if len(earlierHolds) == 0 {
		return nil
	}
	line.earlierRequests = earlierHolds
	previous := slices.MaxFunc(earlierHolds, compareActiveThenNewest)
	field, request := line.firstDifference(previous)
	switch {
	case previous.Withdrawn && (field == "" || field == "until"): // an end such as 30d differs in each run
		line.coveredBy = previous
	case previous.State == partner.Lapsed, previous.Withdrawn && previous.State != partner.Returned:
		line.replaced = previous
	case field == "":
		line.coveredBy = previous
	case previous.State == partner.Asked:
		return problem.Errorf("%s: %s, and has not responded; remove the line, or withdraw that request first and then run this command again: risknet hold withdraw %s",
			field, request, previous.Id)
	case fields.IsHeld(previous) && line.request.UntilMs > previous.HeldUntilMs:
		return problem.Errorf("reference: %s is already holding funds for order %s until %s; remove the line, and extend that hold: risknet hold extend %s",
			previous.Partner, previous.Order, cli.LocalTime(previous.HeldUntilMs), previous.Id)
	case fields.IsHeld(previous) && field == "amount" && line.request.Reference != "":
		return problem.Errorf("reference: %s is already holding funds for order %s; to request a larger amount, leave reference and until empty",
			previous.Partner, previous.Order)
	case (fields.IsHeld(previous) || previous.State == partner.Returned) &&
		(field != "amount" || line.request.Amount < previous.Amount): // the line requests no additional money
		line.coveredBy, line.ignoredChangedField = previous, field
	}
	return nil
}

// firstDifference returns the first field in which the line differs from h, and a clause that
// describes h with that field's value.
func (line *holdLine) firstDifference(h *apiv1.Hold) (field string, request i18n.Text) {
	amount := partner.Amount(h.Amount, h.Currency)
	text, reference := client.MaskRequestText(line.request)
	isExtended := reference == "" && h.Reference != "" && h.State != partner.Asked // extended with `risknet hold extend`
	switch {
	case line.request.Amount != h.Amount || line.request.Currency != h.Currency:
		return "amount", i18n.Textf("%s was asked to hold %s of order %s", h.Partner, amount, h.Order)
	case line.request.Code != h.Code:
		return "code", i18n.Textf("%s was asked to hold %s of order %s because of risk type %d", h.Partner, amount, h.Order, h.Code)
	case isExtended:
	case reference != h.Reference && h.Reference == "":
		return "reference", i18n.Textf("%s was asked to hold %s of order %s without a reference", h.Partner, amount, h.Order)
	case reference != h.Reference:
		return "reference", i18n.Textf("%s was asked to hold %s of order %s with reference %s", h.Partner, amount, h.Order, textform.OneLine(h.Reference))
	case line.request.UntilMs != h.WantedUntilMs:
		return "until", i18n.Textf("%s was asked to hold %s of order %s until %s", h.Partner, amount, h.Order, cli.LocalTime(h.WantedUntilMs))
	case cmp.Or(line.request.Hours, partner.MaxHoldHours) != h.Hours && reference == "":
		return "hours", i18n.Textf("%s was asked to hold %s of order %s for %s", h.Partner, amount, h.Order, i18n.Count(int(h.Hours), "hour"))
	}
	switch {
	case text == h.Words:
		return "", i18n.Text{}
	case h.Words == "":
		return "note", i18n.Textf("%s was asked to hold %s of order %s without a note", h.Partner, amount, h.Order)
	}
	return "note", i18n.Textf("%s was asked to hold %s of order %s with a different note", h.Partner, amount, h.Order)
}

// sendHoldRequests sends the new requests and prints the state of all requests.
func sendHoldRequests(cmd *cobra.Command, c *client.Client, lines []holdLine) error {
	sent := sentHolds{}
	holds, err := sent.send(cmd, c, lines)
	noteUnsentFields(cmd, lines)
	if err == nil {
		err = awaitDelivery(cmd.Context(), c, holds)
	}
	text := sent.summary(holds)
	if format, _ := cli.FormatOf(cmd); format != "human" {
		cli.Note(cmd, "%s", text)
	}
	return errors.Join(cli.Emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
		if len(holds) > 0 {
			printHolds(w, holds, false)
		}
		fmt.Fprint(w, groupsText(holds))
		fmt.Fprintln(w, text)
	}), err)
}

// sentHolds tracks the requests that this command sent.
type sentHolds struct {
	requests                                    []*apiv1.Hold
	replacedWithdrawnCount, replacedLapsedCount int // number of lines that repeat a withdrawn or a lapsed request
}

// send sends a request for each line, unless an earlier request covers the line. It returns the
// holds in line order. After an error, the result omits the unsent lines.
func (s *sentHolds) send(cmd *cobra.Command, c *client.Client, lines []holdLine) (holds []*apiv1.Hold, err error) {
	var unsent []int
	holds = make([]*apiv1.Hold, len(lines))
	for i, line := range lines {
		holds[i] = line.coveredBy
		if holds[i] == nil {
			unsent = append(unsent, i)
		}
	}
	progress := cli.NewMeter(cmd, cli.Tr("{progress}holds"), int64(len(lines)))
	done := len(lines) - len(unsent)
	defer progress.Finish()
	for batch := range slices.Chunk(unsent, partner.MaxGroup) {
		requests := make([]*apiv1.AskHoldRequest, len(batch))
		for i, index := range batch {
			requests[i] = lines[index].request
		}
		created, askErr := c.AskHolds(cmd.Context(), requests)
		for i, h := range created[:min(len(created), len(batch))] {
			holds[batch[i]] = h
			s.add(&lines[batch[i]], h)
		}
		if askErr != nil {
			err = problem.Errorf("%w; run the command again to send the remaining lines; the %s already sent will not be repeated",
				problem.Rename(askErr, "words", "note"), i18n.Count(len(s.requests), "request"))
			break
		}
		done += len(batch)
		progress.Update(done)
	}
	var named []usecase.HoldWithMerchant
	for i, h := range holds {
		if h != nil {
			named = append(named, usecase.HoldWithMerchant{Hold: h, Merchant: lines[i].request.Merchant, IsNew: lines[i].coveredBy == nil})
		}
	}
	shared.NoteWarnings(cmd, usecase.HoldMerchantWarnings(cmd.Context(), c, named...))
	return slices.DeleteFunc(holds, func(h *apiv1.Hold) bool { return h == nil }), err
}

func (s *sentHolds) add(line *holdLine, h *apiv1.Hold) {
	switch {
	case slices.ContainsFunc(line.earlierRequests, func(earlier *apiv1.Hold) bool { return earlier.Id == h.Id }):
		return
	case line.replaced != nil && line.replaced.Withdrawn:
		s.replacedWithdrawnCount++
	case line.replaced != nil:
		s.replacedLapsedCount++
	}
	s.requests = append(s.requests, h)
}

// summary returns a sentence with the number of requests in each state.
func (s *sentHolds) summary(holds []*apiv1.Hold) string {
	undelivered := undeliveredHolds(holds)
	newlyUndelivered := undeliveredHolds(s.requests)
	counts := i18n.List{i18n.Textf("%s requested", i18n.Count(len(s.requests)-len(newlyUndelivered), "{requested}hold"))}
	switch {
	case s.replacedWithdrawnCount == 1:
		counts = append(counts, i18n.Textf("1 of them replacing a withdrawn request"))
	case s.replacedWithdrawnCount > 1:
		counts = append(counts, i18n.Textf("%s of them replacing withdrawn requests", cli.FormatCount(s.replacedWithdrawnCount)))
	}
	if s.replacedLapsedCount > 0 {
		counts = append(counts,
			i18n.Textf("%s of them repeated because the earlier request went unanswered", cli.FormatCount(s.replacedLapsedCount)))
	}
	if previousCount := len(holds) - len(s.requests) - (len(undelivered) - len(newlyUndelivered)); previousCount > 0 {
		counts = append(counts, i18n.Textf("%s already requested earlier", cli.FormatCount(previousCount)))
	}
	if len(undelivered) > 0 {
		counts = append(counts, undeliveredHoldsText(undelivered))
	}
	return cli.Tr("%s", counts)
}

// noteUnsentFields reports the lines that were not sent because their request was withdrawn, and changed fields that
// were not sent because the partner had already answered.
func noteUnsentFields(cmd *cobra.Command, lines []holdLine) {
	for _, line := range lines {
		if line.coveredBy.GetWithdrawn() && line.number != 0 {
			cli.Note(cmd, "line %d: the request for order %s was withdrawn, and was not sent again; to repeat it, ask for this order without --file",
				line.number, line.coveredBy.Order)
		} else if line.ignoredChangedField != "" {
			cli.Note(cmd, "line %d: the %s differs from the request that %s has already responded to, so the change was not sent; the hold on order %s is %s",
				line.number, holdFieldNames[line.ignoredChangedField], line.coveredBy.Partner,
				line.coveredBy.Order, i18n.Pair(line.coveredBy.State, fields.HoldStates.Text(line.coveredBy.State).Chinese()))
		}
	}
}
