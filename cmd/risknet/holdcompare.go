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
		return bilingual.Errorf("%[2]s 已收到订单 %[4]s 的止付请求（%[3]s），尚未答复；请删除该行，或先撤回该请求（risknet hold withdraw %[6]s）再重新运行",
			"%s: %s was asked to hold %s of order %s%s, and has not answered; remove the line, or withdraw that request first and then run this command again: risknet hold withdraw %s",
			field, previous.Partner, partner.Amount(previous.Amount, previous.Currency), previous.Order, detail, previous.Id)
	case fields.IsHeld(previous) && line.request.UntilMs > previous.HeldUntilMs:
		return bilingual.Errorf("%s 已就订单 %s 止付至 %s；请删除该行，并用 risknet hold extend 申请延长", "reference: %s is already holding money for order %s until %s; remove the line, and extend that hold: risknet hold extend %s", previous.Partner, previous.Order, localTime(previous.HeldUntilMs), previous.Id)
	case fields.IsHeld(previous) && field == "amount" && line.request.Reference != "":
		return bilingual.Errorf("%s 已就订单 %s 止付；如需增加金额，请将文书编号和截止日期留空", "reference: %s is already holding money for order %s; to request a larger amount, leave reference and until empty", previous.Partner, previous.Order)
	case (fields.IsHeld(previous) || previous.State == partner.Returned) && (field != "amount" || line.request.Amount < previous.Amount): // the line requests no additional money
		line.coveredBy, line.ignoredChangedField = previous, field
	}
	return nil
}

// firstDifference returns the first field in which the line differs from h, and a description of
// h's value.
func (line *holdLine) firstDifference(h *apiv1.Hold) (field, detail string) {
	text, reference := client.MaskRequestText(line.request.Words, line.request.Reference)
	hours := line.request.Hours
	if hours == 0 && reference == "" {
		hours = partner.MaxHoldHours
	}
	isExtended := reference == "" && h.Reference != "" && h.State != partner.Asked // extended with `risknet hold extend`
	switch {
	case line.request.Amount != h.Amount || line.request.Currency != h.Currency:
		return "amount", ""
	case line.request.Code != h.Code:
		return "code", fmt.Sprintf(" because of risk type %d", h.Code)
	case isExtended:
	case reference != h.Reference && h.Reference == "":
		return "reference", " without a reference"
	case reference != h.Reference:
		return "reference", " with " + oneLine(h.Reference)
	case line.request.UntilMs != h.WantedUntilMs:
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
	return "note", " with a different note"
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
	progress, done := newMeter(cmd, "holds", int64(len(lines))), len(lines)-len(unsent)
	defer progress.finish()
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
			err = fmt.Errorf("%w; run the command again to send the remaining lines; the %s already sent will not be repeated", askErr, countText(len(s.requests), "request"))
			break
		}
		done += len(batch)
		progress.update(done)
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
	text := sprintfInLocale("%s requested", "已请求 %s", bilingualCount(len(s.requests)-len(newlyUndelivered), "hold", "笔止付"))
	switch {
	case s.replacedWithdrawnCount == 1:
		text += inLocale(", 1 of them replacing a withdrawn request", "，其中 1 笔替代已撤回的请求")
	case s.replacedWithdrawnCount > 1:
		text += fmt.Sprintf(inLocale(", %s of them replacing withdrawn requests", "，其中 %s 笔替代已撤回的请求"), formatCount(s.replacedWithdrawnCount))
	}
	if s.replacedLapsedCount > 0 {
		text += fmt.Sprintf(inLocale(", %s of them repeated because the earlier request went unanswered", "，其中 %s 笔因此前未获答复而重新提出"), formatCount(s.replacedLapsedCount))
	}
	if previousCount := len(holds) - len(s.requests) - (len(undelivered) - len(newlyUndelivered)); previousCount > 0 {
		text += fmt.Sprintf(inLocale(", %s already requested earlier", "，%s 笔此前已请求"), formatCount(previousCount))
	}
	return text + undeliveredHoldsText(undelivered)
}

// noteUnsentFields reports changed fields that were not sent because the partner had already
// answered.
func noteUnsentFields(cmd *cobra.Command, lines []holdLine) {
	for _, line := range lines {
		if line.ignoredChangedField != "" {
			note(cmd, inLocale("line %d: the %s differs from the request that %s has already answered, so the change was not sent; the hold on order %s is %s", "第 %d 行：%s与 %s 已答复的请求不同，该变更未发送；订单 %s 的状态：%s"),
				line.number, inLocale(line.ignoredChangedField, holdFieldInChinese(line.ignoredChangedField)), line.coveredBy.Partner, line.coveredBy.Order, inLocale(line.coveredBy.State, fields.HoldStates.Text(line.coveredBy.State).Chinese()))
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
				note(cmd, inLocale("cannot tell whether your earlier requests specified the same merchant: %v", "无法确认此前的请求是否填写了同一商户：%v"), inLocale(err.Error(), errorInChinese(cmd, err, false)))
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
		note(cmd, "%s", sprintfInLocale("the merchant was not updated for %s (for example, order %s); your earlier request specified a different merchant; to correct the merchant, withdraw the request (risknet hold withdraw) and ask again",
			"%s的商户未更新（如订单 %s）：此前的请求填写了其他商户；如需更正，请撤回请求（risknet hold withdraw）后重新提出", bilingualCount(len(orders), "hold", "笔止付"), oneLine(orders[0])))
	}
}
