package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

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
			lineErrs = append(lineErrs, withLineNumber(f.header, line.number, err))
			continue
		}
		line.request.Partner = name
		names.warnIfPartnerLeft(cmd, name)
		if err := line.compareWithRequests(earlierHolds[[2]string{name, line.request.Order}]); err != nil {
			lineErrs = append(lineErrs, withLineNumber(f.header, line.number, err))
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
	field, detail := line.firstDifference(previous)
	switch {
	case previous.State == partner.Lapsed, previous.Withdrawn && previous.State != partner.Returned:
		line.replaced = previous
	case field == "":
		line.coveredBy = previous
	case previous.State == partner.Asked:
		return problem.Errorf("%s: %s was asked to hold %s of order %s%s, and has not answered; remove the line, or withdraw that request first and then run this command again: risknet hold withdraw %s",
			field, previous.Partner, partner.Amount(previous.Amount, previous.Currency), previous.Order, detail, previous.Id)
	case fields.IsHeld(previous) && line.request.UntilMs > previous.HeldUntilMs:
		return problem.Errorf("reference: %s is already holding money for order %s until %s; remove the line, and extend that hold: risknet hold extend %s", previous.Partner, previous.Order, cli.LocalTime(previous.HeldUntilMs), previous.Id)
	case fields.IsHeld(previous) && field == "amount" && line.request.Reference != "":
		return problem.Errorf("reference: %s is already holding money for order %s; to request a larger amount, leave reference and until empty", previous.Partner, previous.Order)
	case (fields.IsHeld(previous) || previous.State == partner.Returned) && (field != "amount" || line.request.Amount < previous.Amount): // the line requests no additional money
		line.coveredBy, line.ignoredChangedField = previous, field
	}
	return nil
}

// firstDifference returns the first field in which the line differs from h, and a description of
// h's value.
func (line *holdLine) firstDifference(h *apiv1.Hold) (field string, detail i18n.Text) {
	text, reference := client.MaskRequestText(line.request.Words, line.request.Reference)
	hours := line.request.Hours
	if hours == 0 && reference == "" {
		hours = partner.MaxHoldHours
	}
	isExtended := reference == "" && h.Reference != "" && h.State != partner.Asked // extended with `risknet hold extend`
	switch {
	case line.request.Amount != h.Amount || line.request.Currency != h.Currency:
		return "amount", i18n.Text{}
	case line.request.Code != h.Code:
		return "code", i18n.Textf(" because of risk type %d", h.Code)
	case isExtended:
	case reference != h.Reference && h.Reference == "":
		return "reference", i18n.Textf(" without a reference")
	case reference != h.Reference:
		return "reference", i18n.Textf("{hold request} with %s", cli.OneLine(h.Reference))
	case line.request.UntilMs != h.WantedUntilMs:
		return "until", i18n.Textf("{hold request} until %s", cli.LocalTime(h.WantedUntilMs))
	case hours != h.Hours && reference == "":
		return "hours", i18n.Textf("{hold request} for %s", i18n.Count(int(h.Hours), "hour"))
	}
	switch {
	case text == h.Words:
		return "", i18n.Text{}
	case h.Words == "":
		return "note", i18n.Textf(" without a note")
	}
	return "note", i18n.Textf(" with a different note")
}

// sendHoldRequests sends the new requests and prints the state of all requests.
func sendHoldRequests(cmd *cobra.Command, c *client.Client, lines []holdLine) error {
	sent := sentHolds{}
	holds, err := sent.send(cmd, c, lines)
	noteUnsentFields(cmd, lines)
	if err == nil {
		noteMerchantMismatches(cmd, c, lines)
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
		if holds[i] = line.coveredBy; holds[i] == nil {
			unsent = append(unsent, i)
		}
	}
	progress, done := cli.NewMeter(cmd, cli.Tr("{progress}holds"), int64(len(lines))), len(lines)-len(unsent)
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
			err = problem.Errorf("%w; run the command again to send the remaining lines; the %s already sent will not be repeated", problem.Rename(askErr, "words", "note"), i18n.Count(len(s.requests), "request"))
			break
		}
		done += len(batch)
		progress.Update(done)
	}
	unrecorded := 0
	for i, h := range holds {
		if h != nil && lines[i].request.Merchant != "" && len(h.MerchantTokens) == 0 {
			unrecorded++
		}
	}
	noteUnrecordedMerchants(cmd, unrecorded)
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
	undelivered, newlyUndelivered := undeliveredHolds(holds), undeliveredHolds(s.requests)
	text := cli.Tr("%s requested", i18n.Count(len(s.requests)-len(newlyUndelivered), "{requested}hold"))
	switch {
	case s.replacedWithdrawnCount == 1:
		text += cli.Tr(", 1 of them replacing a withdrawn request")
	case s.replacedWithdrawnCount > 1:
		text += cli.Tr(", %s of them replacing withdrawn requests", cli.FormatCount(s.replacedWithdrawnCount))
	}
	if s.replacedLapsedCount > 0 {
		text += cli.Tr(", %s of them repeated because the earlier request went unanswered", cli.FormatCount(s.replacedLapsedCount))
	}
	if previousCount := len(holds) - len(s.requests) - (len(undelivered) - len(newlyUndelivered)); previousCount > 0 {
		text += cli.Tr(", %s already requested earlier", cli.FormatCount(previousCount))
	}
	return text + undeliveredHoldsText(undelivered)
}

// noteUnsentFields reports changed fields that were not sent because the partner had already
// answered.
func noteUnsentFields(cmd *cobra.Command, lines []holdLine) {
	for _, line := range lines {
		if line.ignoredChangedField != "" {
			cli.Note(cmd, "line %d: the %s differs from the request that %s has already answered, so the change was not sent; the hold on order %s is %s",
				line.number, holdFieldNames[line.ignoredChangedField], line.coveredBy.Partner, line.coveredBy.Order, i18n.Pair(line.coveredBy.State, fields.HoldStates.Text(line.coveredBy.State).Chinese()))
		}
	}
}

// noteMerchantMismatches warns about lines whose order already has an open request with a different
// merchant. The merchant of a request cannot be changed. A wrong merchant matters, because a
// successful complaint by that merchant would withdraw the hold.
func noteMerchantMismatches(cmd *cobra.Command, c *client.Client, lines []holdLine) {
	tokens := map[string][]*apiv1.AskedToken{}
	var orders []string
	for _, l := range lines {
		merchant := l.request.Merchant
		if merchant == "" || len(l.coveredBy.GetMerchantTokens()) == 0 || l.coveredBy.EndedAtMs != 0 {
			continue
		}
		if tokens[merchant] == nil {
			subject, err := c.DecisionSubject(cmd.Context(), risk.KindMerchant.String(), merchant)
			if err != nil {
				cli.Note(cmd, "cannot tell whether your earlier requests specified the same merchant: %v", cli.CauseForNote(err))
				return
			}
			tokens[merchant] = subject.Tokens
		}
		// Tokens are keyed hashes. They are comparable only if they share a key (epoch).
		if recorded := l.coveredBy.MerchantTokens; partner.HaveCommonEpoch(recorded, tokens[merchant]) && !partner.SameMerchant(recorded, tokens[merchant]) {
			orders = append(orders, l.request.Order)
		}
	}
	if len(orders) > 0 {
		cli.Note(cmd, "the merchant was not updated for %s (for example, order %s); your earlier request specified a different merchant; to correct the merchant, withdraw the request (risknet hold withdraw) and ask again", i18n.Count(len(orders), "hold"), cli.OneLine(orders[0]))
	}
}
