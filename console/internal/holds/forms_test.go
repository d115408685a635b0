package holds

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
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
				for _, f := range holdForms(web.Locale{}, partner.HoldOf(tc.steps, now).ViewFor(institution), now, url.Values{}) {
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

func TestFormErrorsOnChinesePagesAreOnlyInChinese(t *testing.T) {
	l := web.Locale{Chinese: true}
	if got := l.ErrorView(errors.Join(errNoOrderAmount, errInvalidDate)); *got != (web.ErrorView{Text: "请核实并填写订单总金额；日期无法识别，请按 2026-12-31 填写"}) {
		t.Errorf("the page shows two errors of the console as %q", got)
	}
	if got := l.ErrorView(errors.Join(errNoOrderAmount, errors.New("disk full"))); got.Text != "请核实并填写订单总金额\ndisk full" {
		t.Errorf("the page hides an error that does not come from the console: %q", got)
	}
}

func TestTitlesOfFiltersAreTranslated(t *testing.T) {
	for _, filter := range holdFilters {
		if !i18n.KeyOf(filter.title).IsTranslated() {
			t.Errorf("%q is missing in the catalogue", filter.title)
		}
	}
}
