package risk

// Payment holds the facts about a payment, except for its subjects (the payer, the payee and other
// identifiers). Every field is optional. For a missing field, rules see the zero value.
type Payment struct {
	TransactionID string
	Time          int64  // when the payment was made, milliseconds since the Unix epoch
	Amount        int64  // in minor units of Currency, as in ISO 20022: 1 yuan is 100
	Currency      string // ISO 4217 alphabetic code; see [Currencies]
	MCC           string // ISO 18245 merchant category code, four digits
	Channel       string // one of [Channels], or the institution's own value
	Scene         string // one of [Scenes], or the institution's own value
	Country       string // ISO 3166 alpha-2: where the payment is accepted
	PayerCountry  string // ISO 3166 alpha-2: where the payer's account is held
	Phase         Phase
	Purpose       Purpose

	// Products holds the ids of the payment products that the payee's acquirer may use, separated
	// by spaces. Callers do not send this field. The node fills it from its own state if an active
	// rule needs it.
	Products      string
	ProductsInUse bool // at least one acquirer has permission to use a product
}

// IsCurrency, IsCountry and IsMCC report whether s has the form of such a code. They do not test
// whether the code exists.
func IsCurrency(s string) bool { return isCode(s, 3, 'A', 'Z') } // ISO 4217
func IsCountry(s string) bool  { return isCode(s, 2, 'A', 'Z') } // ISO 3166
func IsMCC(s string) bool      { return isCode(s, 4, '0', '9') } // ISO 18245

func isCode(s string, length int, from, to byte) bool {
	for i := range len(s) {
		if s[i] < from || s[i] > to {
			return false
		}
	}
	return len(s) == length
}

// Head identifies one state of the network by its ledger, the log of all commands. Size is the
// number of entries in the ledger, and Root is their Merkle root.
type Head struct {
	Size uint64
	Root Hash
}

// Reason is one reason for a [Verdict]. It is a listing (an entry on a [List]), a rule, or a
// condition of the node, such as stale data.
type Reason struct {
	Rule    string    // rule id or a constant such as ReasonStale; empty for a listing
	Listing ListingID // zero unless the reason is a listing
	Code    uint16
	Level   Level
	Advice  Advice
	Text    string // explanation in English; TextZH is the Chinese, if any
	TextZH  string
	Exit    *AppealInstructions // how the subject can appeal; may be nil

	Subject    int // index of the listed subject in the check; -1 for none
	List       List
	Part       CaseRole // the subject's role in the fraud, such as suspect or victim
	Reporter   ID
	ReportedAt int64
	Expires    int64
	Taken      CountsByMeasure // measures taken because of the listing
	State      ListingState    // the listing's state; may depend on the subject's other listings
	Kind       Kind            // kind of the identifier that matched the listing
	Role       Role            // the subject's role in the payment
	Case       *Case           // the listings from the same report; may be nil

	// AppliesToPayer is true if the advice applies to the payer, and not only to the payee or the
	// payee's money; see [Measures.Advice]. It is set only from protocol 8 on, and only for advice
	// that is stricter than [Observe].
	AppliesToPayer bool
}

// SubjectWeight is the combined [Weight] of all listings about one subject.
type SubjectWeight struct {
	Subject int // index of the subject in the check
	Weight
	Prepayments Prepayments
}

// Values of Reason.Rule that are not the id of a rule.
const (
	ReasonStale     = "stale"          // the node's data is older than the allowed age
	ReasonDamage    = "damage"         // the store's index refers to missing data
	ReasonError     = "rule_error"     // a rule failed at run time
	ReasonProtected = "protected"      // the subject has a [Protection]
	ReasonOverride  = "local_override" // the institution has its own exception for the subject
	ReasonIdentity  = "identity_check" // the payer is already identified, so step_up is skipped
	ReasonInput     = "input"          // a part of the query was unreadable or was ignored
	ReasonListing   = "listing"
)

// Verdict is the complete answer to one check, which asks whether a payment may proceed.
type Verdict struct {
	Advice    Advice
	Listed    bool
	Reasons   []Reason
	Weights   []SubjectWeight
	Shadow    []string // ids of shadow rules that matched; id@version for a staged rule set
	Reporters int      // number of independent reporters with listings in force

	Settlement      Advice // for the payee's money: DelaySettlement, HoldFunds or zero
	WarnsPayer      bool   // the payer should be shown [PayerWarning]
	SettlementUntil int64  // Unix milliseconds; zero if Settlement has no fixed end

	RulesVersion uint32
	RulesHash    Hash
	BrakedRules  []string // ids of rules rolled back to the previous rule set; do not modify
	Head         Head
	AgeMillis    int64 // time since the node was last known to be up to date
	Stale        bool
}
