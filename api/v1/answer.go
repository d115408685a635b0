package apiv1

import (
	"cmp"
	"encoding/hex"
	"slices"
	"time"
)

// Answer is the result of a payment check in the JSON form used by the command line and the Redis
// interface. It is built from a [CheckResponse], but differs from protobuf's JSON encoding:
// 64-bit integers are JSON numbers, times are RFC 3339 strings, and the main fields are present
// even if they are zero. Scripts depend on the fields, so fields may be added but never removed.
type Answer struct {
	Advice       string         `json:"advice"`
	Listed       bool           `json:"listed"`
	Reasons      []AnswerReason `json:"reasons"`
	Weights      []AnswerWeight `json:"weights,omitempty"`
	RulesVersion uint32         `json:"rules_version"`
	Size         uint64         `json:"size"` // number of ledger entries that the answer is based on
	Root         string         `json:"root"` // root hash of the ledger at that size
	AgeMS        int64          `json:"age_ms"`
	Reporters    uint32         `json:"reporters"`
	Stale        bool           `json:"stale"`
	Enforced     *bool          `json:"enforced,omitempty"` // see [CheckResponse.Enforced]
	Shadow       []string       `json:"shadow,omitempty"`   // matching rules that are only being observed
	Trace        []AnswerTrace  `json:"trace,omitempty"`
	// OtherInstitution names the institution whose node answered. It is empty if the node belongs
	// to the caller's institution.
	OtherInstitution string `json:"other_institution,omitempty"`
	// DecisionID is the id of the stored record of this answer. The command "risknet decision"
	// looks up that record.
	DecisionID string `json:"decision_id,omitempty"`
	// ResponseCode is the ISO 8583 response code (data element 39).
	ResponseCode string `json:"response_code,omitempty"`
	// BrakedRules holds the ids of rules that stopped too many legitimate payments. The node has
	// reverted these rules to their previous version. See the command "risknet rules brake".
	BrakedRules []string `json:"braked_rules,omitempty"`
	AnswerSettlement
	AnswerAdditions
}

// AnswerReason is one reason for the advice: a rule that fired, or a listing. A listing is an
// institution's entry about a subject on the black, hint or watch list.
type AnswerReason struct {
	Rule       string      `json:"rule,omitempty"`
	Listing    string      `json:"listing,omitempty"`
	Code       uint32      `json:"code"`
	Level      uint32      `json:"level"`
	Text       string      `json:"text"`
	TextZH     string      `json:"text_zh,omitempty"`
	Advice     string      `json:"advice,omitempty"`
	Subject    *int32      `json:"subject,omitempty"`
	List       string      `json:"list,omitempty"`
	Role       string      `json:"role,omitempty"`
	Reporter   string      `json:"reporter,omitempty"`
	ReportedAt string      `json:"reported_at,omitempty"`
	ExpiresAt  string      `json:"expires_at,omitempty"`
	State      string      `json:"state,omitempty"`
	Exit       *AnswerExit `json:"exit,omitempty"` // how to appeal
	// Taken counts, for each action, the institutions that took that action because of the listing.
	Taken map[string]uint32 `json:"taken,omitempty"`
	// CaseID is set if the listing belongs to a case, which is a report with several identifiers.
	// Matched lists the identifiers of the case that also occur in the check.
	CaseID  string          `json:"case_id,omitempty"`
	Matched []AnswerMatched `json:"matched,omitempty"`
	// PublicText is what a customer may be told about a rule.
	PublicText   string `json:"public_text,omitempty"`
	PublicTextZH string `json:"public_text_zh,omitempty"`
	IsOwn        bool   `json:"own,omitempty"` // it comes from the institution's own rule set
	// IsSatisfied means that an identity check has changed the advice from step_up to allow.
	IsSatisfied bool `json:"satisfied,omitempty"`
	// Witnesses is the number of institutions that testify for the listing's subject.
	Witnesses uint32 `json:"witnesses,omitempty"`
	// LimitAmount is the amount of a rule that advises limit, in minor units. It may be 0.
	LimitAmount *int64 `json:"limit_amount,omitempty"`
}

// AdviceBeforeVerification returns the advice that the reason would give without an identity check.
func (x *Reason) AdviceBeforeVerification() string {
	if x.GetSatisfied() {
		return "step_up"
	}
	return x.GetAdvice()
}

// ReasonIDs returns the id of each rule and listing among the reasons, once.
func (x *CheckResponse) ReasonIDs() (ids []string) {
	for _, r := range x.GetReasons() {
		if id := cmp.Or(r.Rule, r.Listing); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// AnswerMatched is an identifier that occurs both in a case and in the check.
type AnswerMatched struct {
	Kind    string `json:"kind"`
	Role    string `json:"role"`
	Subject int32  `json:"subject"`
	Listing string `json:"listing"`
}

// AnswerExit explains how a listed person or merchant can appeal against the listing.
type AnswerExit struct {
	How    string `json:"how"`
	Papers string `json:"papers"`
	Whom   string `json:"whom"`
	Days   uint32 `json:"days"`
	// These fields hold the same texts in Chinese.
	HowZH    string `json:"how_zh,omitempty"`
	PapersZH string `json:"papers_zh,omitempty"`
	WhomZH   string `json:"whom_zh,omitempty"`
}

// AnswerWeight is the combined weight of the listings about one subject, such as the payee.
// AtMost is the strictest advice that these listings can cause. The other fields explain why.
type AnswerWeight struct {
	Subject    int32  `json:"subject"`
	Confidence uint32 `json:"confidence"`
	Origins    uint32 `json:"origins"`   // number of independent sources
	Authority  bool   `json:"authority"` // one of the sources is an authority
	AtMost     string `json:"at_most"`
	ReviewDue  bool   `json:"review_due"` // a case has run out and awaits new evidence
	Policy     uint32 `json:"policy"`     // version of the network's weighting policy
	Text       string `json:"text"`
	TextZH     string `json:"text_zh,omitempty"`
	NameOnly   bool   `json:"name_only,omitempty"` // the subject is identified only by a name
	Witnesses  uint32 `json:"witnesses,omitempty"` // institutions with undisputed payers there
}

// AnswerTrace is the result of evaluating one rule.
type AnswerTrace struct {
	Rule  string `json:"rule"`
	Value bool   `json:"value"`
	Error string `json:"error,omitempty"`
	Cost  uint64 `json:"cost"`
}

// AnswerOf converts a response to its JSON form.
func AnswerOf(r *CheckResponse) Answer {
	a := Answer{Advice: r.Advice, Listed: r.Listed, Reasons: ReasonsOf(r.Reasons), RulesVersion: r.RulesVersion, Size: r.Size,
		Root: hex.EncodeToString(r.Root), AgeMS: r.AgeMs, Reporters: r.Reporters, Stale: r.Stale, Enforced: r.Enforced(), Shadow: r.Shadow,
		OtherInstitution: r.OtherInstitution.GetName(), DecisionID: r.DecisionId, ResponseCode: r.ResponseCode, BrakedRules: r.BrakedRules,
		AnswerSettlement: SettlementOf(r), AnswerAdditions: AdditionsOf(r)}
	for _, w := range r.Weights {
		a.Weights = append(a.Weights, AnswerWeight{Subject: w.Subject, Confidence: w.Confidence, Origins: w.Origins, Authority: w.Authority,
			AtMost: w.AtMost, ReviewDue: w.ReviewDue, Policy: w.Policy, Text: w.Text, TextZH: w.TextZh, NameOnly: w.NameOnly, Witnesses: w.Witnesses})
	}
	for _, t := range r.Trace {
		a.Trace = append(a.Trace, AnswerTrace{Rule: t.Rule, Value: t.Value, Error: t.Error, Cost: t.Cost})
	}
	return a
}

// Enforced returns the value of the JSON field "enforced". It is normally nil, which omits the
// field. It points to false if the answer is for information only, because the institution has not
// completed its admission to the network or is no longer live.
func (x *CheckResponse) Enforced() *bool {
	if x.Unenforced {
		return new(bool)
	}
	return nil
}

// ReasonsOf converts reasons to their JSON form. The result is never nil, so an empty list is
// encoded as [] and not as null.
func ReasonsOf(list []*Reason) []AnswerReason {
	out := make([]AnswerReason, 0, len(list))
	for _, r := range list {
		reason := AnswerReason{Rule: r.Rule, Listing: r.Listing, Code: r.Code, Level: r.Level, Text: r.Text, TextZH: r.TextZh,
			Advice: r.Advice, List: r.List, Role: r.Role, Reporter: r.Reporter, ReportedAt: FormatMillis(r.ReportedAtMs),
			ExpiresAt: FormatMillis(r.ExpiresAtMs), State: r.State, Taken: TakenOf(r.Taken), Exit: ExitOf(r.Exit)}
		if r.Subject >= 0 {
			reason.Subject = &r.Subject
		}
		reason.CaseID, reason.IsOwn, reason.IsSatisfied = r.CaseId, r.Own, r.Satisfied
		reason.Witnesses, reason.LimitAmount = r.Witnesses, r.LimitAmount
		reason.PublicText, reason.PublicTextZH = r.PublicText, r.PublicTextZh
		for _, m := range r.Matched {
			reason.Matched = append(reason.Matched, AnswerMatched{Kind: m.Kind, Role: m.Role, Subject: m.Subject, Listing: m.Listing})
		}
		out = append(out, reason)
	}
	return out
}

// ExitOf converts appeal instructions to their JSON form. It returns nil if e is nil, or if How,
// Papers and Whom are all empty.
func ExitOf(e *Exit) *AnswerExit {
	if e == nil || e.How == "" && e.Papers == "" && e.Whom == "" {
		return nil
	}
	return &AnswerExit{How: e.How, Papers: e.Papers, Whom: e.Whom, Days: e.Days, HowZH: e.HowZh, PapersZH: e.PapersZh, WhomZH: e.WhomZh}
}

// TakenOf returns a map from each action to the number of institutions that took it.
func TakenOf(list []*Taken) map[string]uint32 {
	taken := map[string]uint32{}
	for _, t := range list {
		taken[t.Action] = t.Institutions
	}
	return taken
}

// FormatMillis formats a time in Unix milliseconds as RFC 3339, in UTC. It returns "" for zero.
func FormatMillis(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).UTC().Format(time.RFC3339)
}
