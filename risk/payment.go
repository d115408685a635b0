package risk

import (
	"math"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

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
	IsRefund      bool // the merchant pays Amount back; only in [PhasePost]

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

	// AppliesToPayer is true if advice about funds must not replace this advice; see [Measures.Advice]. From
	// protocol 11 on, that is all advice that stops the payer. It is never set before protocol 8.
	AppliesToPayer bool
	// IsSatisfied marks a step_up that an identity check has satisfied. It is set from protocol 11 on.
	IsSatisfied bool

	IsOwn                    bool // it comes from the institution's own rule set, or is about its facts or controls
	IsOwnList                bool // with [ReasonOverride]: it comes from an own list, not from an exception
	Limit                    AmountLimit
	PublicText, PublicTextZH string // what a customer may be told about a rule; may be empty

	Witnesses uint16 // of a listing's subject; see [Witness]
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

	// ReasonOwnControlsOld changes no advice. The node may lack recent changes to the institution's own
	// rules, lists and exceptions.
	ReasonOwnControlsOld = "own_controls_old"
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
	WarnsOfScam     bool   // with WarnsPayer: the warning is about a scam instead
	SettlementUntil int64  // Unix milliseconds; zero if Settlement has no fixed end

	RulesVersion uint32
	RulesHash    Hash
	BrakedRules  []string // ids of rules rolled back to the previous rule set; do not modify
	Head         Head
	AgeMillis    int64 // time since the node was last known to be up to date
	Stale        bool

	Limit         AmountLimit // see [Limits.Smallest]
	OwnRules      string      // id of the institution's own rule set, if it has run
	NetworkAdvice Advice      // with OwnRules: the advice without that set
	IsOwnAlone    bool        // it has only the advice of own rules, lists and exceptions, which binds a suspended institution
}

// ValidPaymentCache caches the currency, countries, channel and scene (domestic or cross-border) of a
// valid payment. The next payment often has the same values, which then need no validation. The
// strings are copied, so that the payment can be garbage collected. The zero value matches no
// payment.
type ValidPaymentCache struct {
	text     [64]byte // the five values, concatenated
	wordEnds [5]uint8 // where each value ends in text
	valid    bool
}

func cachedValues(p *Payment) [5]string {
	return [5]string{p.Currency, p.Country, p.PayerCountry, p.Channel, p.Scene}
}

// Matches reports whether p has the cached values.
func (w *ValidPaymentCache) Matches(p *Payment) bool {
	ends := &w.wordEnds
	return w.valid && string(w.text[:ends[0]]) == p.Currency && string(w.text[ends[0]:ends[1]]) == p.Country && string(w.text[ends[1]:ends[2]]) == p.PayerCountry &&
		string(w.text[ends[2]:ends[3]]) == p.Channel && string(w.text[ends[3]:ends[4]]) == p.Scene
}

// Set caches the values of a valid payment. If they do not fit, the cache is emptied.
func (w *ValidPaymentCache) Set(p *Payment) {
	end := 0
	for i, value := range cachedValues(p) {
		if end+len(value) > len(w.text) {
			w.valid = false
			return
		}
		end += copy(w.text[end:], value)
		w.wordEnds[i] = uint8(end)
	}
	w.valid = true
}

// Decimals returns the number of decimal places of a currency, such as 2 for the yuan and 0 for the
// yen. The second result is false if the currency is unknown, or if ISO 4217 defines no decimal
// places for it, as with gold.
func Decimals(currency string) (n int, known bool) {
	code, ok := Currencies.Canonical(currency)
	if !ok {
		return 0, false
	}
	switch code {
	case "BIF", "BYR", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "UYI", "VND", "VUV", "XAF", "XOF", "XPF":
		return 0, true
	case "BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND":
		return 3, true
	case "CLF", "UYW":
		return 4, true
	case "XAG", "XAU", "XBA", "XBB", "XBC", "XBD", "XDR", "XPD", "XPT", "XSU", "XTS", "XUA", "XXX":
		return 0, false
	}
	return 2, true
}

// ParseAmount converts an amount in the main unit of the currency, such as 12.50, to minor units.
// Zeros after the last decimal of the currency are ignored, as in 1200.00 JPY. But 12.500 is
// accepted only for a currency with three decimals or more, because it may mean 12,500.
func ParseAmount(text, currency string) (int64, error) {
	decimals, known := Decimals(currency)
	if !known {
		return 0, problem.Errorf("%.40q cannot be converted, because ISO 4217 does not define the number of decimals for %.40q; use the amount field, in minor units", text, currency)
	}
	whole, fraction, hasPoint := strings.Cut(text, ".")
	switch {
	case !isDigits(whole) || hasPoint && !isDigits(fraction):
		return 0, problem.Errorf("%.40q is not an amount; use digits and an optional decimal point, as in 12.50", text)
	case hasSurplusZeros(whole, fraction, decimals):
		fraction = fraction[:decimals]
	case len(fraction) > decimals:
		return 0, problem.Errorf("%.40q has %d decimals, but %s has %d; specify the amount actually paid", text, len(fraction), currency, decimals)
	}
	minor, err := appendDigits(0, whole)
	if err == nil {
		minor, err = appendDigits(minor, fraction)
	}
	for range decimals - len(fraction) {
		if err == nil {
			minor, err = appendDigits(minor, "0")
		}
	}
	if err != nil {
		return 0, problem.Errorf("{amount}%.40q %w", text, err)
	}
	return minor, nil
}

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return text != ""
}

var errAmountTooLarge = problem.Errorf("is too large; the maximum amount is %d minor units", int64(math.MaxInt64))

func appendDigits(n int64, digits string) (int64, error) {
	for i := range len(digits) {
		digit := int64(digits[i] - '0')
		if n > (math.MaxInt64-digit)/10 {
			return 0, errAmountTooLarge
		}
		n = 10*n + digit
	}
	return n, nil
}

// hasSurplusZeros reports whether a fraction has more digits than decimals, but only zeros beyond
// them. It returns false if the point may separate thousands.
func hasSurplusZeros(whole, fraction string, decimals int) bool {
	mayBeThousands := len(fraction) == 3 && len(whole) <= 3 && whole != "0"
	return len(fraction) > decimals && strings.Trim(fraction[decimals:], "0") == "" && !mayBeThousands
}
