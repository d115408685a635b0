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

// Decision is the decision for one check. A payment that was checked twice has two rows.
type Decision struct {
	// The `decision_id` from the response. Duplicate rows have the same id.
	ID string `json:"id" parquet:"id"`
	// When the node made the decision. This determines which day the row belongs to.
	Time time.Time `json:"time" parquet:"time,timestamp(millisecond)"`
	// The name of the node that made the decision.
	Node string `json:"node" parquet:"node,dict"`
	// The certificate name of the program that sent the check.
	Program string `json:"program" parquet:"program,dict"`
	// Your transaction id for the payment.
	TransactionID string `json:"transaction_id" parquet:"transaction_id"`
	// When the payment was made. Null if unknown.
	PaymentTime *time.Time `json:"payment_time" parquet:"payment_time,optional,timestamp(millisecond)"`
	// The amount in minor units: 1 yuan is 100. Zero if the check had no amount.
	Amount int64 `json:"amount" parquet:"amount"`
	// The currency, such as `CNY`.
	Currency string `json:"currency" parquet:"currency,dict"`
	// The payment method, such as `qr_static`.
	Channel string `json:"channel" parquet:"channel,dict"`
	// The business scenario, such as `domestic`.
	Scene string `json:"scene" parquet:"scene,dict"`
	// The merchant category code.
	MCC string `json:"mcc" parquet:"mcc,dict"`
	// The country where the payment was accepted.
	Country string `json:"country" parquet:"country,dict"`
	// The country where the payer's account is held.
	PayerCountry string `json:"payer_country" parquet:"payer_country,dict"`
	// `pre`, `in` or `post`.
	Phase string `json:"phase" parquet:"phase,dict"`
	// The purpose of the check, such as `transaction_screening` or `onboarding`.
	Purpose string `json:"purpose" parquet:"purpose,dict"`
	// True if the check was for a refund. A refund may have the same transaction id as the original
	// payment.
	Refund bool `json:"refund" parquet:"refund"`
	// The final advice, as returned to your program.
	Advice string `json:"advice" parquet:"advice,dict"`
	// The advice before your own rules were applied.
	NetworkAdvice string `json:"network_advice" parquet:"network_advice,dict"`
	// The advice for the payee's funds, if they are not settled as usual.
	Settlement string `json:"settlement" parquet:"settlement,dict"`
	// False if your institution was not live, so the advice was for information only.
	Enforced bool `json:"enforced" parquet:"enforced"`
	// True if the node's data was too old.
	Stale bool `json:"stale" parquet:"stale"`
	// The version of the network's rule set.
	RulesVersion int64 `json:"rules_version" parquet:"rules_version,dict"`
	// The id of your own rule set, if it ran.
	OwnRuleSet string `json:"own_rule_set" parquet:"own_rule_set,dict"`
	// The network rules and own rules that matched. Also includes built-in reasons, such as `stale` or
	// `input`.
	Rules []string `json:"rules" parquet:"rules,list"`
	// The shadow mode rules that matched.
	ShadowRules []string `json:"shadow_rules" parquet:"shadow_rules,list"`
	// The strictest advice of the listings that matched.
	ListingAdvice string `json:"listing_advice" parquet:"listing_advice,dict"`
	// The [risk codes](codes.md) of those listings.
	RiskCodes []int32 `json:"risk_codes" parquet:"risk_codes,list"`
	// The number of institutions that had reported the subjects.
	Reporters int32 `json:"reporters" parquet:"reporters"`
	// Your [own facts](../integrate/facts.md) by name. A missing or unreadable fact is empty.
	Facts map[string]string `json:"facts" parquet:"facts"`
	// One entry for each identifier and each token key that was in use.
	Subjects []Subject `json:"subjects" parquet:"subjects,list"`
	// The trace id from the check's `traceparent` header.
	TraceID string `json:"trace_id" parquet:"trace_id"`
	// The values of the [declared counters](../hub/declared.md) that the rules saw, by names such as `own/near_limit.count`.
	Counters map[string]int64 `json:"counters" parquet:"counters"`
}

// Subject is one of a payment's identifiers, hashed with one token key.
type Subject struct {
	// `payer`, `payee` or `other`.
	Role string `json:"role" parquet:"role,dict"`
	// The kind of identifier, such as `merchant` or `card`.
	Kind string `json:"kind" parquet:"kind,dict"`
	// The number of the token key; 0 if there is no token.
	Epoch int32 `json:"epoch" parquet:"epoch,dict"`
	// 32 hex digits. Empty if the node recorded no token, for example because the identifier was
	// unreadable.
	Token string `json:"token" parquet:"token"`
	// The number of bits (for an IP address) or labels (for a domain) that the token covers; 0 for
	// other kinds. A node records the longest prefix that is listed or counted.
	Prefix int32 `json:"prefix" parquet:"prefix,dict"`
}

// Outcome describes how a payment ended. A payment with several decisions has a row for each. If a
// decision has several results, the latest authorization and the latest finding apply, except that
// a chargeback does not replace `confirmed_fraud`.
type Outcome struct {
	// 32 hex digits. Duplicate rows have the same id.
	ID string `json:"id" parquet:"id"`
	// When the node received the outcome. This determines which day the row belongs to.
	RecordedAt time.Time `json:"recorded_at" parquet:"recorded_at,timestamp(millisecond)"`
	// When the outcome occurred.
	Time time.Time `json:"time" parquet:"time,timestamp(millisecond)"`
	// The name of the node that made the decision.
	Node string `json:"node" parquet:"node,dict"`
	// The `id` of the decision.
	DecisionID string `json:"decision_id" parquet:"decision_id"`
	// The decision's transaction id.
	TransactionID string `json:"transaction_id" parquet:"transaction_id"`
	// An authorization (`approved`, `declined` or `reversed`), or a finding (`charged_back`, `dispute_won`,
	// `confirmed_fraud` or `confirmed_good`).
	Result string `json:"result" parquet:"result,dict"`
}
