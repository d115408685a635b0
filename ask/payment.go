package ask

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/problem"
)

// Payment describes a payment to be checked. Rules ignore fields that are left empty. See
// api/risknet/v1/check.proto for the values of each field.
type Payment struct {
	// TransactionID identifies the payment. Reuse it when you retry or check a later phase, so that
	// the payment is counted only once. Without it, each check is a new payment with a random id.
	TransactionID string `json:"transactionId,omitempty"`
	// Time is when the payment was made. Leave it zero during authorization.
	Time time.Time `json:"-"`
	// Amount is in minor units of the currency: 1 yuan is 100.
	Amount int64 `json:"amount,omitempty"`
	// AmountDecimal is the amount in major units, such as "99.00". Set either Amount or
	// AmountDecimal.
	AmountDecimal string `json:"amountDecimal,omitempty"`
	// Currency is an ISO 4217 code, such as CNY.
	Currency string `json:"currency,omitempty"`
	// MCC is the merchant category code, four digits.
	MCC string `json:"mcc,omitempty"`
	// Channel is the payment method, such as app or qr_static.
	Channel string `json:"channel,omitempty"`
	// Scene is domestic, inbound or outbound.
	Scene string `json:"scene,omitempty"`
	// Country is where the payment is accepted, and PayerCountry is where the payer's account is
	// held. Both are two-letter ISO 3166 codes.
	Country      string `json:"country,omitempty"`
	PayerCountry string `json:"payerCountry,omitempty"`
	// Phase is "pre" (the default), "in" or "post", for before, during or after the payment.
	Phase string `json:"phase,omitempty"`
	// Purpose is transaction_screening (the default), onboarding, aml or investigation.
	Purpose string `json:"purpose,omitempty"`
	// Refund says that the merchant pays the amount back. The phase is then "post".
	Refund bool `json:"refund,omitempty"`

	// Subjects are all known identifiers of the payer and the payee.
	Subjects []Subject `json:"-"`
	// NoSubjects confirms that the payment has no identifiers. Without it, the node treats an empty
	// Subjects as an input error, and answers at least as strictly as the rule set specifies for
	// errors.
	NoSubjects bool `json:"-"`
	// Facts are for your institution's own rules. A value is a whole number of any numeric type, a
	// string, a []byte or a bool, or a pointer or a database/sql value that holds one, such as
	// sql.NullInt64. Nil and NaN are missing.
	Facts map[string]any `json:"-"`
	// Traceparent is the W3C header whose trace id the node stores. A malformed one is left out.
	Traceparent string `json:"-"`
}

// Subject is one identifier in a payment.
type Subject struct {
	// Kind is merchant, person, company, account, card, phone, email, device, terminal, ip, domain, url,
	// wallet, mini_program, agent or store. docs/desk/identifiers.md shows their forms.
	Kind string `json:"kind"`
	// Role is payer, payee or other (the default).
	Role string `json:"role,omitempty"`
	// Value is the identifier itself. If it is empty or invalid, the node still checks the other
	// subjects. The answer then includes an "input" reason for this subject, and is at least as
	// strict as the rule set's advice for errors.
	Value string `json:"value,omitempty"`
}

// String leaves out the identifier, so that a payment can be logged.
func (s Subject) String() string { return "ask.Subject(" + s.Role + ")" }

// GoString is like String.
func (s Subject) GoString() string { return s.String() }

// Payer returns a subject that identifies the paying party.
func Payer(kind, value string) Subject { return Subject{Kind: kind, Role: "payer", Value: value} }

// Payee returns a subject that identifies the receiving party.
func Payee(kind, value string) Subject { return Subject{Kind: kind, Role: "payee", Value: value} }

// checkRequest is the JSON form of a CheckRequest.
type checkRequest struct {
	Payment    wirePayment    `json:"payment"`
	Subjects   []wireSubject  `json:"subjects,omitempty"`
	NoSubjects bool           `json:"noSubjects,omitempty"`
	Facts      map[string]any `json:"facts,omitempty"`
}

// wirePayment adds the time in Unix milliseconds, as the API expects.
type wirePayment struct {
	*Payment
	TimeMillis int64 `json:"timeMs,omitempty"`
}

// wireSubject is a Subject as sent. If the value cannot be sent, Problem holds the reason.
type wireSubject struct {
	Subject
	Problem string `json:"unread,omitempty"`
}

// missingID matches what programs send if they have no transaction id.
var missingID = regexp.MustCompile(`^(?i)\s*(0*|-1|null|nil|none|undefined|unknown|n/a)\s*$`)

// ensureID gives a payment without a transaction id a random one. So it counts once, even if the check reaches two
// nodes. A check in phase pre without an amount stays without an id, because it is no payment.
func (p *Payment) ensureID() {
	isPayment := p.Amount != 0 || p.AmountDecimal != "" || p.Phase == "in"
	if isPayment && missingID.MatchString(p.TransactionID) {
		p.TransactionID = "auto-" + rand.Text()
	}
}

// encode returns the request as JSON. encoding/json would silently replace invalid UTF-8, so encode
// rejects it in payment fields. A subject with invalid UTF-8 is sent without its value, because
// the node would otherwise look up the wrong identifier.
func (p *Payment) encode() ([]byte, error) {
	for _, field := range []struct{ name, text string }{
		{"transaction id", p.TransactionID}, {"amount", p.AmountDecimal}, {"currency", p.Currency}, {"mcc", p.MCC}, {"channel", p.Channel}, {"scene", p.Scene},
		{"country", p.Country}, {"payer country", p.PayerCountry}, {"phase", p.Phase}, {"purpose", p.Purpose},
	} {
		if !utf8.ValidString(field.text) {
			return nil, problem.Errorf("%s: %q is not UTF-8; convert the value to UTF-8", field.name, field.text)
		}
	}
	request := checkRequest{Payment: wirePayment{Payment: p}, Subjects: p.wireSubjects(), NoSubjects: p.NoSubjects}
	request.Facts = encodeFacts(p.Facts)
	if !p.Time.IsZero() {
		request.Payment.TimeMillis = p.Time.UnixMilli()
	}
	return json.Marshal(&request)
}

func (p *Payment) wireSubjects() []wireSubject {
	subjects := make([]wireSubject, len(p.Subjects))
	for i, s := range p.Subjects {
		subjects[i].Subject = s
		if !utf8.ValidString(s.Value) {
			subjects[i].Value, subjects[i].Problem = "", "is not UTF-8"
		}
	}
	return subjects
}

func (p *Payment) header() http.Header {
	const traceparentBytes = 55
	if len(p.Traceparent) != traceparentBytes || strings.Trim(p.Traceparent, "0123456789abcdef-") != "" {
		return requestHeader
	}
	header := requestHeader.Clone()
	header.Set("Traceparent", p.Traceparent)
	return header
}

// withoutIdentifiers hides the identifiers in a node's error, also one that was passed as a kind by mistake.
func (p *Payment) withoutIdentifiers(err error) error {
	const shortest = 4
	text := quotedText.ReplaceAllStringFunc(err.Error(), func(quoted string) string {
		if strings.Trim(quoted, `"abcdefghijklmnopqrstuvwxyz_`) == "" { // such as a field's name
			return quoted
		}
		return "***"
	})
	for _, s := range p.Subjects {
		if len(s.Value) >= shortest {
			text = strings.ReplaceAll(text, s.Value, "***")
		}
	}
	if text == err.Error() {
		return err
	}
	return errors.New(text)
}

var quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
