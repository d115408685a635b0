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
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/partner"
)

// Each line of the table asks a partner (another institution) to hold the money of an order. compareWithEarlier finds
// the partner of each line and the earlier requests about the same order, and compares the line with these requests. It
// returns an error for each line that the node would refuse.
func (f *holdFile) compareWithEarlier(cmd *cobra.Command, c *client.Client, lines []holdLine) (faults []error, err error) {
	ctx := cmd.Context()
	names, err := newPartnerNames(ctx, c)
	if err != nil {
		return nil, err
	}
	requests, err := readSentHolds(ctx, c)
	if err != nil {
		return nil, err
	}
	for i := range lines {
		l := &lines[i]
		name, err := names.find(l.request.Partner)
		if name == "" && err == nil {
			err = names.unknownError(l.request.Partner)
		}
		if err != nil {
			faults = append(faults, lineFault(f.header, l.number, err))
			continue
		}
		l.request.Partner = name
		names.noteDeparture(cmd, name)
		if err := l.compareWithRequests(requests[[2]string{name, l.request.Order}]); err != nil {
			faults = append(faults, lineFault(f.header, l.number, err))
		}
	}
	return faults, nil
}

// readSentHolds returns the holds that the institution has asked for, by partner and order.
func readSentHolds(ctx context.Context, c *client.Client) (map[[2]string][]*apiv1.Hold, error) {
	requests := map[[2]string][]*apiv1.Hold{}
	return requests, c.Holds(ctx, &apiv1.ListHoldsRequest{Direction: "sent"}, func(h *apiv1.Hold) error {
		key := [2]string{h.Partner, h.Order}
		requests[key] = append(requests[key], h)
		return nil
	})
}

// compareImportance compares two requests about one order. The most important request decides whether a new one is
// needed: the newest request that has held money or no answer yet, and was not withdrawn. If there is no such
// request, the newest of all requests decides. An older request with held money counts more than a newer one that has
// failed, because the money stays held.
func compareImportance(a, b *apiv1.Hold) int {
	rank := func(h *apiv1.Hold) int {
		if !h.Withdrawn && (fields.IsHeld(h) || h.State == partner.Asked) {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.AskedAtMs, b.AskedAtMs))
}

// compareWithEarlier compares a line with the earlier requests about its order, and decides whether the line is
// sent.
func (l *holdLine) compareWithRequests(requests []*apiv1.Hold) error {
	if len(requests) == 0 {
		return nil
	}
	l.earlier = requests
	decisiveRequest := slices.MaxFunc(requests, compareImportance)
	field, detail := l.firstDifference(decisiveRequest)
	switch {
	case decisiveRequest.State == partner.Lapsed, decisiveRequest.Withdrawn && decisiveRequest.State != partner.Returned:
		l.replaced = decisiveRequest
	case field == "":
		l.coveredBy = decisiveRequest
	case decisiveRequest.State == partner.Asked:
		return bilingual.Errorf("%[2]s 已收到订单 %[4]s 的止付请求（%[3]s），尚未答复；请删除该行，或先撤回该请求（risknet hold withdraw %[6]s）再重新运行",
			"%s: %s was asked to hold %s of order %s%s, and has not answered; remove the line, or withdraw that request first and run the table again: risknet hold withdraw %s",
			field, decisiveRequest.Partner, partner.Amount(decisiveRequest.Amount, decisiveRequest.Currency), decisiveRequest.Order, detail, decisiveRequest.Id)
	case fields.IsHeld(decisiveRequest) && l.request.UntilMs > decisiveRequest.HeldUntilMs:
		return bilingual.Errorf("%s 已就订单 %s 止付至 %s；请删除该行，并用 risknet hold extend 申请延长", "reference: %s holds money of order %s until %s; remove the line, and extend that hold: risknet hold extend %s", decisiveRequest.Partner, decisiveRequest.Order, localTime(decisiveRequest.HeldUntilMs), decisiveRequest.Id)
	case fields.IsHeld(decisiveRequest) && field == "amount" && l.request.Reference != "":
		return bilingual.Errorf("%s 已就订单 %s 止付；如需增加金额，请将文书编号和截止日期留空", "reference: %s holds money of order %s; to ask for more, leave reference and until empty", decisiveRequest.Partner, decisiveRequest.Order)
	case (fields.IsHeld(decisiveRequest) || decisiveRequest.State == partner.Returned) && (field != "amount" || l.request.Amount < decisiveRequest.Amount): // the line requests no additional money
		l.coveredBy, l.unsentField = decisiveRequest, field
	}
	return nil
}

// firstDifference returns the first field in which the line differs from an earlier request, and a
// text about the value in that request.
func (l *holdLine) firstDifference(h *apiv1.Hold) (field, detail string) {
	text, reference := client.KeptWords(l.request.Words, l.request.Reference)
	hours := l.request.Hours
	if hours == 0 && reference == "" {
		hours = partner.MaxHours
	}
	isExtended := reference == "" && h.Reference != "" && h.State != partner.Asked // by `risknet hold extend`
	switch {
	case l.request.Amount != h.Amount || l.request.Currency != h.Currency:
		return "amount", ""
	case l.request.Code != h.Code:
		return "code", fmt.Sprintf(" because of risk type %d", h.Code)
	case isExtended:
	case reference != h.Reference && h.Reference == "":
		return "reference", " without it"
	case reference != h.Reference:
		return "reference", " with " + oneLine(h.Reference)
	case l.request.UntilMs != h.WantedUntilMs:
		return "until", " until " + localTime(h.WantedUntilMs)
	case hours != h.Hours && reference == "":
		return "hours", " for " + countText(int(h.Hours), "hour")
	}
	switch {
	case text == h.Words:
		return "", ""
	case h.Words == "":
		return "note", " without a note"
	}
	return "note", " with another note"
}

// askHolds sends the new requests, and prints the state of all requests.
func askHolds(cmd *cobra.Command, c *client.Client, lines []holdLine) error {
	sent := sentHolds{}
	holds, err := sent.send(cmd, c, lines)
	noteUnsentFields(cmd, lines)
	if err == nil {
		err = awaitDelivery(cmd.Context(), c, holds)
	}
	text := sent.summary(holds)
	if format, _ := formatOf(cmd); format != "human" {
		note(cmd, "%s", text)
	}
	return errors.Join(emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
		if len(holds) > 0 {
			printHolds(w, holds, false)
		}
		fmt.Fprint(w, groupsText(holds))
		fmt.Fprintln(w, text)
	}), err)
}

// sentHolds has the requests that this command has sent.
type sentHolds struct {
	requests          []*apiv1.Hold
	withdrawn, lapsed int // requests that repeat a withdrawn or a lapsed request
}

// send sends the requests of the lines that no earlier request covers. It returns the holds in the order of the lines.
// After an error, the holds of lines that were not sent are missing.
func (s *sentHolds) send(cmd *cobra.Command, c *client.Client, lines []holdLine) (holds []*apiv1.Hold, err error) {
	var unsent []int
	holds = make([]*apiv1.Hold, len(lines))
	for i, l := range lines {
		if holds[i] = l.coveredBy; holds[i] == nil {
			unsent = append(unsent, i)
		}
	}
	m, done := newMeter(cmd, "holds", int64(len(lines))), len(lines)-len(unsent)
	defer m.finish()
	for part := range slices.Chunk(unsent, partner.MaxGroup) {
		requests := make([]*apiv1.AskHoldRequest, len(part))
		for i, index := range part {
			requests[i] = lines[index].request
		}
		asked, askErr := c.AskHolds(cmd.Context(), requests)
		for i, h := range asked[:min(len(asked), len(part))] {
			holds[part[i]] = h
			s.add(&lines[part[i]], h)
		}
		if askErr != nil {
			err = fmt.Errorf("%w; run the command again for the other lines; it does not repeat the %s that were sent", askErr, countText(len(s.requests), "request"))
			break
		}
		done += len(part)
		m.update(done)
	}
	lost := 0
	for i, h := range holds {
		if h != nil && lines[i].request.Merchant != "" && len(h.MerchantTokens) == 0 {
			lost++
		}
	}
	noteLostMerchants(cmd, lost)
	return slices.DeleteFunc(holds, func(h *apiv1.Hold) bool { return h == nil }), err
}

func (s *sentHolds) add(l *holdLine, h *apiv1.Hold) {
	switch {
	case slices.ContainsFunc(l.earlier, func(known *apiv1.Hold) bool { return known.Id == h.Id }):
		return
	case l.replaced != nil && l.replaced.Withdrawn:
		s.withdrawn++
	case l.replaced != nil:
		s.lapsed++
	}
	s.requests = append(s.requests, h)
}

// summary returns a sentence with the number of requests in each state.
func (s *sentHolds) summary(all []*apiv1.Hold) string {
	undelivered, newlyUndelivered := undeliveredHolds(all), undeliveredHolds(s.requests)
	text := countText(len(s.requests)-len(newlyUndelivered), "hold") + " asked for"
	switch {
	case s.withdrawn == 1:
		text += ", 1 of them again after it was withdrawn"
	case s.withdrawn > 1:
		text += fmt.Sprintf(", %s of them again after they were withdrawn", formatCount(s.withdrawn))
	}
	if s.lapsed > 0 {
		text += fmt.Sprintf(", %s of them again after nobody had answered", formatCount(s.lapsed))
	}
	if earlier := len(all) - len(s.requests) - (len(undelivered) - len(newlyUndelivered)); earlier > 0 {
		text += fmt.Sprintf(", %s had been asked for before", formatCount(earlier))
	}
	return text + waitingText(undelivered)
}

// If the partner has already answered a request, changes to it are not sent. noteUnsentFields names
// the changed field of each such line.
func noteUnsentFields(cmd *cobra.Command, lines []holdLine) {
	for _, l := range lines {
		if l.unsentField != "" {
			note(cmd, "line %d: the %s differs from the request that %s has already answered, so it is not sent; the hold of order %s is %s", l.number, l.unsentField, l.coveredBy.Partner, l.coveredBy.Order, l.coveredBy.State)
		}
	}
}
