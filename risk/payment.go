package risk

// Payment has the facts about a payment, without its subjects. Each field can be missing. Rules
// then see zero.
type Payment struct {
	TransactionID string
	Time          int64  // when the payment was made, milliseconds since the Unix epoch
	Amount        int64  // minor units of Currency, ISO 20022 style: 1 yuan is 100
	Currency      string // ISO 4217 alphabetic code; see Currencies
	MCC           string // ISO 18245 merchant category code, four digits
	Channel       string // one of Channels, or the institution's own word
	Scene         string // one of Scenes, or the institution's own word
	Country       string // ISO 3166 alpha-2: where the payment is accepted
	PayerCountry  string // ISO 3166 alpha-2: where the payer's account is held
	Phase         Phase
	Purpose       Purpose

	// Products has the ids of the products that the payee's acquirer may use, separated by spaces.
	// It is not sent with a payment. The node reads it from its own state, if a rule in force needs
	// it.
	Products      string
	ProductsInUse bool // some product is open to some acquirer
}

// The codes of a payment, by their shape.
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

// Head names one state of the network: the number of leaves in the ledger and
// the Merkle root over them.
type Head struct {
	Size uint64
	Root Hash
}

// Reason is one reason for a verdict: a listing, a rule, or the state of the node.
type Reason struct {
	Rule    string    // id of the rule, or a word from below; empty for a listing
	Listing ListingID // zero unless the reason is a listing
	Code    uint16
	Level   Level
	Advice  Advice
	Text    string // English, then Chinese where there is one
	TextZH  string
	Exit    *AppealInstructions // how the subject gets out; nil where there is none

	Subject    int // index of the subject that the listing is about, -1 for none
	List       List
	Part       CaseRole
	Reporter   ID
	ReportedAt int64
	Expires    int64
	Taken      CountsByMeasure // measures taken because of the listing
	State      ListingState    // of the listing, with regard to the others
	Kind       Kind            // of the listing, so of the identifier that has matched
	Role       Role            // of the subject
	Case       *Case           // of the listing; nil if it has none

	// AppliesToPayer is set if the reason's advice applies to the payer, and not just to the payee or
	// its money; see [Measures.Advice]. It is only set from protocol 8 on, and for advice that is
	// stricter than observe.
	AppliesToPayer bool
}

// SubjectWeight is the weight of the listings of one subject.
type SubjectWeight struct {
	Subject int // index of the subject
	Weight
	Prepayments Prepayments
}

// Values of Reason.Rule that are not the id of a rule.
const (
	ReasonStale     = "stale"          // the data is older than the declared limit
	ReasonDamage    = "damage"         // the store lacks data that its index has
	ReasonError     = "rule_error"     // a rule failed at run time
	ReasonProtected = "protected"      // the hub protects the subject
	ReasonOverride  = "local_override" // the institution's own expiring exception
	ReasonIdentity  = "identity_check" // the institution has identified the payer, which answers step_up
	ReasonInput     = "input"          // a part of the query could not be read, or was ignored
	ReasonListing   = "listing"
)

// Verdict is the complete answer to one check.
type Verdict struct {
	Advice    Advice
	Listed    bool
	Reasons   []Reason
	Weights   []SubjectWeight
	Shadow    []string // ids of matching shadow rules; id@version if staged
	Reporters int      // independent reporting identities among the listings in force

	Settlement      Advice // for the payee's money: DelaySettlement, HoldFunds or zero
	WarnsPayer      bool   // the payer is to get [PayerWarning]
	SettlementUntil int64  // Unix milliseconds; zero if Settlement has no fixed end

	RulesVersion uint32
	RulesHash    Hash
	BrakedRules  []string // ids of rules that run as the former set has them; shared, not to be changed
	Head         Head
	AgeMillis    int64 // how long ago this node last had all data
	Stale        bool
}
