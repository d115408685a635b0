package apiv1

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

const (
	// NoOwnRules stands for the id of an own rule set if there is none.
	NoOwnRules = "none"
	// OwnRulesDomain precedes an [OwnRulesCall] when it is signed.
	OwnRulesDomain = "risknet/v1 own rules\x00"
)

// InForce returns the newest publication. If there was none, only its field Set is set.
func (x *OwnRulesStatus) InForce() *OwnPublication {
	if len(x.GetHistory()) == 0 {
		return &OwnPublication{Set: NoOwnRules}
	}
	return x.History[0]
}

// AnswerAdditions is the part of an [Answer] about the amount of a limit and about own rules. See
// [CheckResponse] for the fields.
type AnswerAdditions struct {
	LimitAmount     *int64 `json:"limit_amount,omitempty"`
	OwnRules        string `json:"own_rules,omitempty"`
	NetworkAdvice   string `json:"network_advice,omitempty"`
	WithoutOwnRules bool   `json:"without_own_rules,omitempty"`
}

// AdditionsOf extracts these fields from a response.
func AdditionsOf(r *CheckResponse) AnswerAdditions {
	return AnswerAdditions{r.LimitAmount, r.OwnRules, r.NetworkAdvice, r.WithoutOwnRules}
}

// NetworkPart returns an answer whose advice, reasons and rules are those of the network alone. It may
// be x itself.
func (x *CheckResponse) NetworkPart() *CheckResponse {
	if x.GetOwnRules() == "" {
		return x
	}
	isOwnRule := func(id string) bool { return strings.HasPrefix(id, "own/") }
	part := proto.CloneOf(x)
	part.Advice, part.OwnRules, part.NetworkAdvice = x.NetworkAdvice, "", ""
	part.Reasons = slices.DeleteFunc(part.Reasons, (*Reason).GetOwn)
	part.Shadow = slices.DeleteFunc(part.Shadow, isOwnRule)
	part.BrakedRules = slices.DeleteFunc(part.BrakedRules, isOwnRule)
	return part
}

// OwnListPrefix begins the id of each [OwnList].
const OwnListPrefix = "here-"
