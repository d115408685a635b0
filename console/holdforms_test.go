package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/partner"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const msPerHour = int64(time.Hour / time.Millisecond)

// holdMessages fills in the sender, recipient and time of each message. The messages belong to a
// hold between a wallet and an acquirer, and are one second apart.
func holdMessages(steps ...*apiv1.PartnerMessage) (list []partner.Message) {
	for i, m := range steps {
		m.About, m.AtMs, m.From, m.To = strings.Repeat("a", 32), int64(1+i)*1000, "acquirer", "wallet"
		if slices.Contains([]string{partner.Ask, partner.Extend, partner.Withdraw}, m.What) {
			m.From, m.To = "wallet", "acquirer"
		}
		list = append(list, partner.Message{PartnerMessage: m})
	}
	return list
}

func TestHoldPageOffersExactlyAllowedAnswers(t *testing.T) {
	askMessage := func() *apiv1.PartnerMessage {
		return &apiv1.PartnerMessage{What: partner.Ask, Orders: []string{"A-1"}, Amount: 500, Currency: "CNY", Code: 12, Hours: 24}
	}
	allowMessage := func() *apiv1.PartnerMessage {
		return &apiv1.PartnerMessage{What: partner.Allow, UntilMs: 1_000 * 3_600_000, By: "Li"}
	}
	heldMessage := func() *apiv1.PartnerMessage {
		return &apiv1.PartnerMessage{What: partner.Held, Amount: 500, OrderAmount: 500, PaidBy: "wallet", UntilMs: 20 * msPerHour}
	}
	extendMessage := func() *apiv1.PartnerMessage {
		return &apiv1.PartnerMessage{What: partner.Extend, Reference: "No. 7", UntilMs: 90 * msPerHour}
	}
	newAnswer := func(kind, reason string) *apiv1.PartnerMessage {
		return &apiv1.PartnerMessage{What: kind, Reason: reason}
	}
	for _, tc := range []struct {
		name  string
		steps []partner.Message
		now   int64
	}{
		{"asked", holdMessages(askMessage()), 0}, {"allowed", holdMessages(askMessage(), allowMessage()), 0}, {"lapsed", holdMessages(askMessage()), 3 * msPerHour}, {"withdrawn", holdMessages(askMessage(), newAnswer(partner.Withdraw, "")), 0},
		{"refused", holdMessages(askMessage(), newAnswer(partner.Refused, "no_balance")), 0}, {"refused long ago", holdMessages(askMessage(), newAnswer(partner.Refused, "no_balance")), 3 * msPerHour},
		{"held", holdMessages(askMessage(), allowMessage(), heldMessage()), 0}, {"held until a past time", holdMessages(askMessage(), allowMessage(), heldMessage()), 21 * msPerHour}, {"held and withdrawn", holdMessages(askMessage(), allowMessage(), heldMessage(), newAnswer(partner.Withdraw, "")), 0},
		{"extension requested", holdMessages(askMessage(), allowMessage(), heldMessage(), extendMessage()), 0}, {"extension allowed", holdMessages(askMessage(), allowMessage(), heldMessage(), extendMessage(), allowMessage()), 0},
		{"extension refused", holdMessages(askMessage(), allowMessage(), heldMessage(), extendMessage(), newAnswer(partner.Refused, "")), 0},
		{"released", holdMessages(askMessage(), allowMessage(), heldMessage(), newAnswer(partner.Released, "cleared")), 0}, {"returned", holdMessages(askMessage(), allowMessage(), heldMessage(), newAnswer(partner.Returned, "")), 0},
	} {
		now := max(tc.now, 60_000)
		for _, institution := range []string{"acquirer", "wallet"} {
			t.Run(tc.name+" at the "+institution, func(t *testing.T) {
				var offered, allowed []string
				for _, f := range (locale{}).holdForms(partner.HoldOf(tc.steps, now).ViewFor(institution), now, url.Values{}) {
					offered = append(offered, f.Action)
				}
				for _, message := range []*apiv1.PartnerMessage{allowMessage(), heldMessage(), newAnswer(partner.Refused, "no_balance"), newAnswer(partner.Released, "cleared"), newAnswer(partner.Returned, ""), newAnswer(partner.Withdraw, ""), extendMessage()} {
					h := partner.HoldOf(tc.steps, now)
					message.From, message.To, message.AtMs = institution, map[string]string{"acquirer": "wallet", "wallet": "acquirer"}[institution], now
					message.Late = message.What == partner.Returned && partner.WentToMerchant(&h.Hold) // a real node would set this
					if message.What == partner.Extend {
						message.UntilMs = 200 * msPerHour
					}
					if message.What == partner.Held && h.ValidateHoldAllowed(message.AtMs, message.UntilMs) != nil || h.Apply(message) != nil {
						continue
					}
					allowed = append(allowed, message.What)
				}
				// Package partner also accepts a repeated message and a change of approver. The
				// page deliberately has no forms for these.
				isRedundant := func(kind string) bool {
					h := partner.HoldOf(tc.steps, now)
					if kind == partner.Held && h.Withdrawn || h.State == partner.Refused && h.ViewFor("acquirer").ToDo == "" && (kind == partner.Refused || kind == partner.Withdraw) {
						return true
					}
					return kind == partner.Allow && h.AllowedBy != "" || h.Withdrawn && (kind == partner.Withdraw || kind == partner.Extend)
				}
				allowed = slices.DeleteFunc(allowed, isRedundant)
				slices.Sort(offered)
				slices.Sort(allowed)
				if !slices.Equal(offered, allowed) {
					t.Errorf("got forms %v, want %v", offered, allowed)
				}
			})
		}
	}
}

// Nodes of the previous release send errors in English only.
func TestErrorsOfOldNodesAreTranslated(t *testing.T) {
	for text, want := range map[string]string{
		"id: the hold is released since 2026-12-01 10:00 UTC, which ends it": "该请求已于 2026-12-01 10:00 UTC 办结（已解除）",
		"node a1 of wallet has signed for 3 of 4 messages":                   "wallet 的节点 a1 只签收了 4 条消息中的 3 条",
		"hours: 80 must be from 1 to 72":                                     "时长须为 1 至 72 小时",
		"until: must lie ahead, and not behind 2026-12-01 10:00 UTC":         "止付截止时间须晚于当前时间，且不晚于 2026-12-01 10:00 UTC",
		"an unknown error from a newer node":                                 "",
	} {
		if got := translatePartnerFault(text); got != want {
			t.Errorf("translatePartnerFault(%q) = %q, want %q", text, got, want)
		}
	}
}

// A newer node may send an error that the console cannot translate, together with its own
// translation.
func TestChineseErrorsOfNodeAreShown(t *testing.T) {
	nodeStatus, err := status.New(codes.FailedPrecondition, "id: new words").WithDetails(&errdetails.RetryInfo{}, &errdetails.LocalizedMessage{Locale: "zh-CN", Message: "新的说法"})
	if err != nil {
		t.Fatal(err)
	}
	refused := fmt.Errorf("order 7: %w", &client.CallError{Status: nodeStatus})
	if got := (locale{chinese: true}).errorView(refused); got.Text != "order 7: id: new words" || got.Hint != "新的说法" {
		t.Errorf("Chinese page: got %q, want the node's Chinese text as the hint", got)
	}
	if got := (locale{}).errorView(refused); got.Text != "order 7: id: new words" || got.Hint != "" {
		t.Errorf("English page: got %q, want no hint", got)
	}
	hold := &apiv1.Hold{Waits: "new words", WaitsInChinese: "新的说法"} // Waits: why the hold was not delivered
	if got := (locale{chinese: true}).undeliveredReason(hold) + (locale{}).undeliveredReason(hold); got != "新的说法new words" {
		t.Errorf("got reasons %q, want the Chinese and then the English text", got)
	}
}
