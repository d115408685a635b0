package ask

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Advice is the node's recommendation for a payment. Treat an unknown value from a newer node as
// StepUp. The zero value means that there was no answer.
type Advice string

// Advice values, from mildest to strictest.
const (
	Allow           Advice = "allow"            // authorize
	Observe         Advice = "observe"          // authorize, and mark the payment for review
	StepUp          Advice = "step_up"          // verify the payer again, and authorize if that succeeds
	Limit           Advice = "limit"            // authorize up to LimitAmount, or else your limit for such payments
	DelaySettlement Advice = "delay_settlement" // authorize, and settle with the merchant later
	HoldFunds       Advice = "hold_funds"       // authorize, and freeze the funds pending an inquiry
	Deny            Advice = "deny"             // refuse, and tell the customer the reason and how to appeal
)

// Answer is the result of a check. The zero value, which accompanies every error, authorizes
// nothing.
type Answer struct {
	Advice Advice `json:"advice"`
	// LimitAmount is the largest amount that may go on with the advice Limit, in minor units. It may be
	// 0. It is nil if no rule names an amount, or something else stops the payment too.
	LimitAmount *int64 `json:"limitAmount,string,omitempty"`
	// Settlement is DelaySettlement, HoldFunds, or empty if the payee can be paid as usual. Pass
	// Settlement to your settlement system whatever the Advice is, even Allow.
	Settlement Advice `json:"settlement"`
	// SettlementUntilMillis is when the delay ends, in Unix milliseconds. It is zero if Settlement
	// has no fixed end. In either case, check again before you pay out.
	SettlementUntilMillis int64 `json:"settlementUntilMs,string"`
	// PayerWarning is a neutral sentence to show to the payer if the merchant might fail to deliver
	// prepaid goods, or the payee might be a scam. PayerWarningZH is the same in Chinese. Both are usually empty.
	PayerWarning   string `json:"payerWarning"`
	PayerWarningZH string `json:"payerWarningZh"`
	// AdvisoryOnly means that your institution has not gone live on the network yet. Let your
	// existing system decide, and log the advice.
	AdvisoryOnly bool `json:"unenforced"`
	// Stale means that the node has lost contact with the other nodes and may be missing recent
	// listings. The advice is then at least as strict as the stale.advice setting in
	// node.yaml.
	Stale bool `json:"stale"`
	// ResponseCode is the ISO 8583 response code (data element 39) for the advice. While AdvisoryOnly
	// is set, it is the code for Allow.
	ResponseCode string `json:"responseCode"`
	// DecisionID identifies the stored answer. Log it, so that you can look the answer up later
	// with `risknet decision show`.
	DecisionID string `json:"decisionId"`
	// LedgerSize is the length of the ledger that the decision is based on.
	LedgerSize uint64 `json:"size,string,omitempty"`
	// Listed reports whether any identifier in the payment has a listing in force, regardless of
	// the advice. A listing is an entry on the black, watch or hint list.
	Listed  bool     `json:"listed"`
	Reasons []Reason `json:"reasons"`
	// OwnRules is the id of your institution's own rule set, and NetworkAdvice the advice without it. Both
	// are empty if there is no such set.
	OwnRules      string `json:"ownRules,omitempty"`
	NetworkAdvice Advice `json:"networkAdvice,omitempty"`
	// BrakedRules lists the rules that the node has reverted, because they stopped too many payments.
	// They did not act on this payment as published. The ids of your own rules begin with "own/".
	BrakedRules []string `json:"brakedRules,omitempty"`
	// Shadow lists the rules in shadow mode that matched. They do not change the advice.
	Shadow []string `json:"shadow,omitempty"`
}

// ownControlsOld is the rule of the reason that marks an answer. Its advice is Allow.
const ownControlsOld = "own_controls_old"

// OwnControlsOld reports whether the node may lack recent changes to your own rules, lists, exceptions
// and counters, because it cannot reach another node of your institution. Follow the advice anyway.
func (a Answer) OwnControlsOld() bool {
	return slices.ContainsFunc(a.Reasons, func(r Reason) bool { return r.Rule == ownControlsOld })
}

// Reason is a rule or listing that contributed to the advice.
type Reason struct {
	Rule    string `json:"rule"`
	Listing string `json:"listing"`
	Code    int    `json:"code"`
	Level   int    `json:"level"` // severity, from 1 (highest) to 3
	Advice  Advice `json:"advice"`
	Text    string `json:"text"`
	TextZH  string `json:"textZh"`
	// LimitAmount is the amount of a rule that advises Limit, or nil.
	LimitAmount *int64 `json:"limitAmount,string,omitempty"`
	// PublicText is what a customer may be told about a rule. It may be empty. Text may reveal thresholds.
	PublicText   string `json:"publicText,omitempty"`
	PublicTextZH string `json:"publicTextZh,omitempty"`
	// Subject is an index into Payment.Subjects, or -1 if the reason concerns no particular
	// subject.
	Subject int `json:"subject"`
	// Appeal explains how to appeal the listing. It is nil for a rule.
	Appeal *Appeal `json:"exit"`
}

// Appeal explains how to appeal a listing, in English and Chinese. Custom text from the reporting
// institution is not translated, so the English and Chinese fields then hold the same text.
type Appeal struct {
	Steps   string `json:"how"`
	Papers  string `json:"papers"` // the documents to submit
	Contact string `json:"whom"`   // the institution to appeal to
	Days    int    `json:"days"`   // days allowed for answering the appeal

	StepsZH   string `json:"howZh"`
	PapersZH  string `json:"papersZh"`
	ContactZH string `json:"whomZh"`
}

// Authorize reports whether the payment can be authorized unconditionally: the advice is Allow or
// Observe, and the answer is not stale. It ignores AdvisoryOnly, so test that field first. To accept
// stale answers too, inspect Advice directly.
//
// Authorize is only about the payment. Settlement may still advise you to pay the merchant later.
func (a Answer) Authorize() bool { return (a.Advice == Allow || a.Advice == Observe) && !a.Stale }

// checkResponse is an Answer plus the age of the node's data, as encoded in the API's
// CheckResponse.
type checkResponse struct {
	Answer
	AgeMillis int64 `json:"ageMs,string"`
}

func (a *checkResponse) decode(data []byte) error {
	err := json.Unmarshal(data, a)
	if err == nil && (a.Advice == "" || a.Stale && a.Advice == Allow) {
		return fmt.Errorf("advice: %q is invalid in an answer with stale=%t", a.Advice, a.Stale)
	}
	return err
}
