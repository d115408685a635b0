package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

// A user may submit the same table again, after an interruption or a correction.
func TestCompareWithRequests(t *testing.T) {
	const endedAt = 1
	newHold := func(state string, change func(h *apiv1.Hold)) *apiv1.Hold {
		h := &apiv1.Hold{Id: "8c1f", Partner: "member-2", Order: "T-1", Currency: "CNY", State: state, Amount: 500, Code: 12, Hours: 72, Words: "phone 13*******00", AskedAtMs: 10, HeldUntilMs: 1000}
		if change != nil {
			change(h)
		}
		return h
	}
	withdraw := func(askedAt int64) func(h *apiv1.Hold) {
		return func(h *apiv1.Hold) { h.Withdrawn, h.EndedAtMs, h.AskedAtMs = true, endedAt, askedAt }
	}
	addCourtOrder := func(req *apiv1.AskHoldRequest) { req.Reference, req.UntilMs = "court 7", 2000 }
	for name, test := range map[string]struct {
		earlier          []*apiv1.Hold                   // for the same order
		change           func(req *apiv1.AskHoldRequest) // modifies the new request
		wantSent         bool
		wantIgnoredField string // field that differs, although nothing is sent
		wantErr          string
	}{
		"no earlier request":          {wantSent: true},
		"the request is not answered": {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}},
		"the money is held":           {earlier: []*apiv1.Hold{newHold(partner.Held, nil)}},
		"refused":                     {earlier: []*apiv1.Hold{newHold(partner.Refused, nil)}},
		"withdrawn":                   {earlier: []*apiv1.Hold{newHold(partner.Lapsed, withdraw(10))}, wantSent: true},
		"withdrawn while held":        {earlier: []*apiv1.Hold{newHold(partner.Held, withdraw(10))}, wantSent: true},
		"withdrawn, but the money went back to the payer": {earlier: []*apiv1.Hold{newHold(partner.Returned, withdraw(10))}},
		"lapsed":                                            {earlier: []*apiv1.Hold{newHold(partner.Lapsed, nil)}, wantSent: true},
		"refused, then a second request lapsed":             {earlier: []*apiv1.Hold{newHold(partner.Lapsed, func(h *apiv1.Hold) { h.AskedAtMs = 20 }), newHold(partner.Refused, nil)}, wantSent: true},
		"withdrawn, then requested again":                   {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.AskedAtMs = 20 }), newHold(partner.Lapsed, withdraw(10))}},
		"held, then a request for more money was withdrawn": {earlier: []*apiv1.Hold{newHold(partner.Held, nil), newHold(partner.Lapsed, func(h *apiv1.Hold) { withdraw(20)(h); h.Amount = 700 })}},
		"more money than is held":                           {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Amount = 400 })}, wantSent: true},
		"less money than is held":                           {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Amount = 600 })}, wantIgnoredField: "amount"},
		"refused, and a different note":                     {earlier: []*apiv1.Hold{newHold(partner.Refused, func(h *apiv1.Hold) { h.Words = "" })}, wantSent: true},
		"held, and a different note":                        {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Words = "" })}, wantIgnoredField: "note"},
		"another amount":                                    {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.Amount = 400 })}, wantErr: "amount: member-2 was asked to hold 4.00 CNY of order T-1, and has not answered"},
		"another risk type":                                 {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Code = 2 }, wantErr: "code: member-2 was asked"},
		"another note":                                      {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Words = "a false shop" }, wantErr: "note: member-2 was asked"},
		"fewer hours":                                       {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Hours = 24 }, wantErr: "hours: member-2 was asked"},
		"a court order for an unanswered request":           {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: addCourtOrder, wantErr: "reference: member-2 was asked to hold 5.00 CNY of order T-1 without a reference, and has not answered"},
		"another date":                                      {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs, h.Hours = "court 7", 3000, 0 })}, change: addCourtOrder, wantErr: "until: member-2 was asked"},
		"a court order for held money":                      {earlier: []*apiv1.Hold{newHold(partner.Held, nil)}, change: addCourtOrder, wantErr: "reference: member-2 is already holding money for order T-1 until"},
		"the same reference":                                {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs = "court 7", 2000 })}, change: addCourtOrder},
		"extended by a court order":                         {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs = "court 7", 2000 })}},
	} {
		line := &holdLine{request: &apiv1.AskHoldRequest{Partner: "member-2", Order: "T-1", Amount: 500, Currency: "CNY", Code: 12, Words: " phone 13800138000"}}
		if test.change != nil {
			test.change(line.request)
		}
		requestBefore := proto.CloneOf(line.request)
		err := line.compareWithRequests(test.earlier)
		if test.wantErr != "" {
			if err == nil || !strings.HasPrefix(err.Error(), test.wantErr) {
				t.Errorf("%s: got error %v", name, err)
			}
			if strings.Contains(test.wantErr, "was asked") && (err == nil || !strings.HasSuffix(err.Error(), "withdraw that request first and then run this command again: risknet hold withdraw 8c1f")) {
				t.Errorf("%s: the next step is missing: %v", name, err)
			}
			continue
		}
		if err != nil || (line.coveredBy == nil) != test.wantSent || line.ignoredChangedField != test.wantIgnoredField || !proto.Equal(line.request, requestBefore) {
			t.Errorf("%s: got sent %v, ignored field %q, error %v", name, line.coveredBy == nil, line.ignoredChangedField, err)
		}
	}
}
