package complaints

import (
	"errors"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func newDenyDecision(reasons ...*apiv1.Reason) *apiv1.Decision {
	return &apiv1.Decision{AtMs: 1_790_000_000_000, Payment: &apiv1.Payment{TransactionId: "T-1", Amount: 9900, Currency: "CNY"},
		Answer: &apiv1.CheckResponse{Advice: "deny", Reasons: reasons}}
}

func TestNoticeExplainsAppealAndHidesReporter(t *testing.T) {
	appeal := risk.DefaultAppealInstructions()
	listing := &apiv1.Reason{Listing: "41.7", Code: 12, Advice: "deny", Text: "merchant is on the blacklist", Reporter: "5a386e6b68a2007898b5d3ce4845ae65",
		Exit: &apiv1.Exit{How: appeal.How, Papers: appeal.Papers, Whom: appeal.Whom, Days: 7}}
	for _, c := range []struct {
		chinese bool
		want    []string
	}{
		{false, []string{"the payment was declined", "99.00 CNY", "T-1", "High-risk merchant", "acme made this decision", "Documents: ", "within 7 days", "a person to review this decision"}},
		{true, []string{"拒绝交易", "99.00 CNY", "T-1", "高风险商户", "由acme作出", "所需材料：", "7 日内答复", "人工复核"}},
	} {
		n, err := NoticeOf(newDenyDecision(listing), "acme", nil, c.chinese)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !strings.Contains(n.String(), want) {
				t.Errorf("the notice lacks %q:\n%s", want, n)
			}
		}
		if strings.Contains(n.String(), listing.Reporter) {
			t.Errorf("the notice reveals the reporter:\n%s", n)
		}
	}
}

func TestNoNoticeAboutMoneyLaundering(t *testing.T) {
	moneyLaundering := &apiv1.Reason{Listing: "41.7", Code: 29, Advice: "deny"}
	if n, err := NoticeOf(newDenyDecision(moneyLaundering), "acme", nil, false); !errors.Is(err, ErrNoticeForbidden) {
		t.Errorf("got %v, %v", n, err)
	}
	n, err := NoticeOf(newDenyDecision(moneyLaundering, &apiv1.Reason{Listing: "42.0", Code: 12, Advice: "deny"}), "acme", nil, false)
	if err != nil || strings.Contains(n.String(), "laundering") || strings.Contains(n.String(), "41.7") {
		t.Errorf("notice with another reason: %v, %v", n, err)
	}
}

func TestNoticeNeverHasTheTextOfARule(t *testing.T) {
	for want, reason := range map[string]*apiv1.Reason{
		"It looked unusual.":                      {Rule: "large", Code: 12, PublicText: "It looked unusual."},
		"A risk rule applied: High-risk merchant": {Rule: "large", Code: 12},
		"A risk rule applied.":                    {Rule: "large"},
		"under its own risk rules":                {Rule: "own/large", Own: true},
	} {
		reason.Advice, reason.Subject, reason.Text = "deny", -1, "More than 54321 yuan."
		notice, err := NoticeOf(newDenyDecision(reason), "Bank", nil, false)
		if err != nil {
			t.Fatal(err)
		}
		text := notice.String()
		if !strings.Contains(text, want) || strings.Contains(text, "54321") || strings.Contains(text, "clearing") == reason.Own {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}

func TestNoticeHidesTheCommentOfAnException(t *testing.T) {
	exception := &apiv1.Reason{Rule: risk.ReasonOverride, Advice: "deny", Text: "suspect owner, case 17", TextZh: "嫌疑人 case 17"}
	for isChinese, want := range map[bool]string{false: "under its own risk rules", true: "本机构自有的风险记录"} {
		notice, err := NoticeOf(newDenyDecision(exception), "Bank", nil, isChinese)
		if err != nil {
			t.Fatal(err)
		}
		if text := notice.String(); !strings.Contains(text, want) || strings.Contains(text, "case 17") {
			t.Errorf("want %q, and not the comment, in:\n%s", want, text)
		}
	}
}

func TestNoticeOfADeniedPaymentDoesNotMentionMilderMeasures(t *testing.T) {
	notice, err := NoticeOf(newDenyDecision(
		&apiv1.Reason{Rule: "verify", Advice: "step_up", PublicText: "This payment required verification."},
		&apiv1.Reason{Rule: "block", Advice: "deny", PublicText: "The payee is blocked."},
	), "Bank", nil, false)
	if err != nil {
		t.Fatal(err)
	}
	if text := notice.String(); !strings.Contains(text, "The payee is blocked.") || strings.Contains(text, "verification") {
		t.Errorf("want only the public text of the rule that denied the payment in:\n%s", text)
	}
}

func TestNoticeNeedsAPublicReasonForTheMeasure(t *testing.T) {
	secret := &apiv1.Reason{Listing: "41.7", Code: 29, Advice: "deny"}
	for _, other := range []*apiv1.Reason{
		{Listing: "42.0", Code: 12, Advice: "observe"},
		{Listing: "42.0", Code: 12, Advice: "allow", Satisfied: true},
		{Listing: "42.0", Code: 1004, Advice: "step_up"},
		{Rule: "own/daily", Own: true, Advice: "limit"},
		{Rule: "night-listed", Code: 29, Advice: "limit"},
	} {
		if n, err := NoticeOf(newDenyDecision(secret, other), "acme", nil, false); !errors.Is(err, ErrNoticeForbidden) {
			t.Errorf("beside %v: got %v, %v", other, n, err)
		}
	}
}

func TestNoticeNamesTheListingThatDelaysAVerifiedPayment(t *testing.T) {
	d := newDenyDecision(&apiv1.Reason{Listing: "42.0", Code: 9, Advice: "allow", Satisfied: true})
	d.Answer.Advice, d.Answer.Settlement, d.Answer.Weights = "allow", "delay_settlement", []*apiv1.Weight{{DelaysSettlement: true}}
	if n, err := NoticeOf(d, "acme", nil, false); err != nil || !strings.Contains(n.String(), "42.0") {
		t.Errorf("got %v, %v", n, err)
	}
}

func TestSecretHoldLeavesNoTraceInANotice(t *testing.T) {
	d := newDenyDecision(&apiv1.Reason{Rule: "static-code-limit", Advice: "limit", Subject: -1})
	d.Answer.Advice = "limit"
	want, err := NoticeOf(d, "acme", nil, false)
	if err != nil {
		t.Fatal(err)
	}
	d.Answer.Settlement = "hold_funds"
	d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Listing: "41.7", Code: 29, Advice: "hold_funds"})
	if got, err := NoticeOf(d, "acme", nil, false); err != nil || got.String() != want.String() {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestNoticeHasOnlyTheReasonsThatDecided(t *testing.T) {
	denying := &apiv1.Reason{Listing: "41.7", Code: 12, Advice: "deny"}
	watched := &apiv1.Reason{Listing: "42.0", Code: 12, Advice: "observe"}
	milderRule := &apiv1.Reason{Rule: "mini-program-funds", Code: 9, Advice: "delay_settlement", PublicText: "Settlement is delayed."}
	bareMilderRule := &apiv1.Reason{Rule: "payee-corroborated", Advice: "hold_funds"}
	rule := &apiv1.Reason{Rule: "block", Advice: "deny", PublicText: "The payee is blocked."}
	record := func(id string) string {
		return "Risk information is on record: High-risk merchant (record " + id + ")."
	}
	for name, c := range map[string]struct {
		reasons []*apiv1.Reason
		want    []string
	}{
		"milder rules":                        {[]*apiv1.Reason{denying, milderRule, bareMilderRule, rule}, []string{record("41.7"), rule.PublicText}},
		"a milder listing":                    {[]*apiv1.Reason{denying, watched}, []string{record("41.7")}},
		"a rule without a public reason":      {[]*apiv1.Reason{denying, {Rule: "bare", Code: 9, Advice: "deny"}}, []string{record("41.7")}},
		"a listing that a rule made stricter": {[]*apiv1.Reason{watched, milderRule, rule}, []string{record("42.0"), rule.PublicText}},
	} {
		notice, err := NoticeOf(newDenyDecision(c.reasons...), "Bank", nil, false)
		if err != nil {
			t.Fatal(err)
		}
		if got := notice.Sections[1].Lines; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
