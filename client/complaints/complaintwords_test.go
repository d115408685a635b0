package complaints

import (
	"errors"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func TestAllowedActs(t *testing.T) {
	for _, c := range []struct {
		name, state, actor, filer               string
		isLate, hasAskedForPapers, cannotAnswer bool
		want                                    string
	}{
		{"the reporter", "open", "r", "", false, false, false, "concede confirm ask_papers"},
		{"the reporter after the deadline", "open", "r", "", true, false, false, "concede confirm"},
		{"the reporter, who has asked for papers before", "open", "r", "", false, true, false, "concede confirm"},
		{"the reporter, who waits for papers", "more_papers", "r", "", false, true, false, "concede confirm"},
		{"the reporter, who has confirmed the listing", "confirmed", "r", "", false, false, false, "concede"},
		{"the hub before the reporter's answer", "open", "h", "", false, false, false, ""},
		{"the hub after the reporter's answer", "confirmed", "h", "", false, false, false, "uphold amend overturn"},
		{"the hub, which has filed the complaint", "confirmed", "h", "h", false, false, false, "uphold amend overturn cancel"},
		{"the hub, if the reporter cannot answer", "open", "h", "", false, false, true, "uphold amend overturn"},
		{"a reporter that cannot answer", "open", "r", "", false, false, true, ""},
		{"the filer of the complaint", "more_papers", "f", "f", false, true, false, "send_papers cancel"},
		{"another institution", "open", "x", "", false, false, false, ""},
		{"an institution without a reporting id", "open", "", "", false, false, false, ""},
		{"a complaint that has ended", "upheld", "r", "", false, false, false, ""},
		{"an unknown state", "paused", "r", "", false, false, false, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			complaint := &apiv1.Complaint{Reporter: "r", Filer: c.filer, State: c.state, Late: c.isLate, Steps: []*apiv1.ComplaintStep{{Act: "open"}}}
			if c.hasAskedForPapers {
				complaint.Steps = append(complaint.Steps, &apiv1.ComplaintStep{Act: "ask_papers"})
			}
			var got []string
			for _, act := range AllowedActs(complaint, c.actor, "h", !c.cannotAnswer) {
				got = append(got, act.String())
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestMoneyLaunderingListingsAreNotDisclosed(t *testing.T) {
	d := &apiv1.Decision{Answer: &apiv1.CheckResponse{Reasons: []*apiv1.Reason{{Listing: "7.0", Code: 29}, {Rule: "large"}}}}
	if _, err := DisclosableListings(d); !errors.Is(err, ErrNoticeForbidden) { // the law forbids a notice
		t.Errorf("got %v", err)
	}
	d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Listing: "9.1", Code: 12}, &apiv1.Reason{Listing: "9.1", Code: 12})
	if ids, err := DisclosableListings(d); err != nil || len(ids) != 1 || ids[0].String() != "9.1" {
		t.Errorf("got %v, %v", ids, err)
	}
	d.Answer.Reasons = d.Answer.Reasons[1:2]
	if _, err := DisclosableListings(d); !errors.Is(err, ErrNoListing) {
		t.Errorf("got %v", err)
	}
}

func TestComplaintReceiptIsParsedWithAnySeparators(t *testing.T) {
	digits, id := NewComplaintReceipt()
	for _, text := range []string{digits, ReceiptText(digits), " " + strings.ToUpper(ReceiptText(digits)) + "\n", strings.ReplaceAll(ReceiptText(digits), "-", " ")} {
		if got, err := client.ParseReceipt(text); err != nil || got != id {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "12", digits + "0", strings.Repeat("g", 32)} {
		if got, err := client.ParseReceipt(text); err == nil || got != (risk.ID{}) {
			t.Errorf("%q is accepted", text)
		}
	}
}
