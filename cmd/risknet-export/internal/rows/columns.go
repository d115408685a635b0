// Package rows has the two tables of the warehouse, and makes their rows from a node's feed.
//
// docs/reference/warehouse.md is generated from the comments in this file. A column's name, type and meaning are
// promised like the API, so columns may only be added.
package rows

import "time"

// The names of the tables.
const (
	DecisionsTable = "decisions"
	OutcomesTable  = "outcomes"
)

// Decision is one answer to a check. A payment that was checked twice has two rows.
type Decision struct {
	// The `decision_id` of the answer. A row that comes twice has the same id.
	ID string `json:"id" parquet:"id"`
	// When the node answered. It decides the row's day.
	Time time.Time `json:"time" parquet:"time,timestamp(millisecond)"`
	// The name of that node.
	Node string `json:"node" parquet:"node,dict"`
	// The name in the certificate of the program that asked.
	Program string `json:"program" parquet:"program,dict"`
	// Your id of the payment.
	TransactionID string `json:"transaction_id" parquet:"transaction_id"`
	// When the payment was made. Null if that is not known.
	PaymentTime *time.Time `json:"payment_time" parquet:"payment_time,optional,timestamp(millisecond)"`
	// In minor units: 1 yuan is 100. Zero if the check had none.
	Amount int64 `json:"amount" parquet:"amount"`
	// Such as `CNY`.
	Currency string `json:"currency" parquet:"currency,dict"`
	// Such as `qr_static`.
	Channel string `json:"channel" parquet:"channel,dict"`
	// Such as `domestic`.
	Scene string `json:"scene" parquet:"scene,dict"`
	// The merchant category code.
	MCC string `json:"mcc" parquet:"mcc,dict"`
	// Where the payment was accepted.
	Country string `json:"country" parquet:"country,dict"`
	// Where the payer's account is held.
	PayerCountry string `json:"payer_country" parquet:"payer_country,dict"`
	// `pre`, `in` or `post`.
	Phase string `json:"phase" parquet:"phase,dict"`
	// Such as `transaction_screening` or `onboarding`.
	Purpose string `json:"purpose" parquet:"purpose,dict"`
	// The check was that of a refund, which may have its payment's transaction id.
	Refund bool `json:"refund" parquet:"refund"`
	// The final advice, as your program got it.
	Advice string `json:"advice" parquet:"advice,dict"`
	// The advice before your own rules.
	NetworkAdvice string `json:"network_advice" parquet:"network_advice,dict"`
	// The advice for the payee's money, if it is not settled as usual.
	Settlement string `json:"settlement" parquet:"settlement,dict"`
	// False if your institution was not live, so that the advice was not to be followed.
	Enforced bool `json:"enforced" parquet:"enforced"`
	// The node answered from data that were too old.
	Stale bool `json:"stale" parquet:"stale"`
	// The version of the network's rule set.
	RulesVersion int64 `json:"rules_version" parquet:"rules_version,dict"`
	// The id of your own rule set, if it has run.
	OwnRuleSet string `json:"own_rule_set" parquet:"own_rule_set,dict"`
	// The rules that matched, the network's and your own. Built-in reasons such as `stale` or `input` are here too.
	Rules []string `json:"rules" parquet:"rules,list"`
	// The rules in shadow that matched.
	ShadowRules []string `json:"shadow_rules" parquet:"shadow_rules,list"`
	// The strictest advice of the listings that matched.
	ListingAdvice string `json:"listing_advice" parquet:"listing_advice,dict"`
	// The [risk codes](codes.md) of those listings.
	RiskCodes []int32 `json:"risk_codes" parquet:"risk_codes,list"`
	// How many institutions had reported the subjects.
	Reporters int32 `json:"reporters" parquet:"reporters"`
	// Your [own facts](../integrate/facts.md) by name. A missing or unreadable one is empty.
	Facts map[string]string `json:"facts" parquet:"facts"`
	// One entry for each identifier and each token key that was in use.
	Subjects []Subject `json:"subjects" parquet:"subjects,list"`
	// From the header `traceparent` of the check.
	TraceID string `json:"trace_id" parquet:"trace_id"`
}

// Subject is an identifier of a payment under one token key.
type Subject struct {
	// `payer`, `payee` or `other`.
	Role string `json:"role" parquet:"role,dict"`
	// Such as `merchant` or `card`.
	Kind string `json:"kind" parquet:"kind,dict"`
	// The number of the token key; 0 if there is no token.
	Epoch int32 `json:"epoch" parquet:"epoch,dict"`
	// 32 hex digits. Empty if the node has recorded none, as for an identifier that it could not read.
	Token string `json:"token" parquet:"token"`
	// Of an address, the bits that the token covers; of a domain, the labels. A node records the longest that is listed
	// or counted. Otherwise 0.
	Prefix int32 `json:"prefix" parquet:"prefix,dict"`
}

// Outcome says how a payment ended. A payment with several decisions has a row for each. Of a decision's results, the
// latest authorization and the latest finding count, except that a chargeback does not replace `confirmed_fraud`.
type Outcome struct {
	// 32 hex digits. A row that comes twice has the same id.
	ID string `json:"id" parquet:"id"`
	// When the node was told. It decides the row's day.
	RecordedAt time.Time `json:"recorded_at" parquet:"recorded_at,timestamp(millisecond)"`
	// When it happened.
	Time time.Time `json:"time" parquet:"time,timestamp(millisecond)"`
	// The name of the node that has the decision.
	Node string `json:"node" parquet:"node,dict"`
	// The `id` of the decision.
	DecisionID string `json:"decision_id" parquet:"decision_id"`
	// As in the decision.
	TransactionID string `json:"transaction_id" parquet:"transaction_id"`
	// The authorization `approved` or `declined`, or the finding `charged_back`, `confirmed_fraud` or `confirmed_good`.
	Result string `json:"result" parquet:"result,dict"`
}
