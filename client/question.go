package client

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// Question is the input of one check: a payment and the identifiers of its subjects. The
// identifiers are turned into tokens (keyed hashes) when the request is made. The zero value is
// ready to use. [Question.Set] fills it field by field.
type Question struct {
	Payment *apiv1.Payment
	MinSize uint64
	MaxAge  time.Duration
	Explain bool
	// NoSubjects declares that the payment intentionally has no subjects. Otherwise, missing
	// subjects count as an error, and the advice is at least as strict as the rule set's on_error
	// setting.
	NoSubjects bool
	// IsPast marks a row of a file of earlier payments, which counts at its own time. Other checks
	// count at the node's time, and so do all checks before protocol 9.
	IsPast bool
	// IsLookUp marks a question that is no payment. It counts nothing, raises no alert, and is found only by the
	// id of its answer.
	IsLookUp bool
	// Amounts is the unit in which Set and SetLenient read amounts.
	Amounts  AmountUnit
	subjects []questionSubject
	facts    []risk.Fact
	history  string // see apiv1.CheckRequest
}

// questionSubject is one subject of a question. If the identifier is invalid, invalidReason explains
// the problem without quoting any part of it. Then only subject.Kind is set, except for a card
// without a Luhn digit.
type questionSubject struct {
	role          string
	subject       token.Subject
	invalidReason string
	err           error // invalidReason, prefixed with the name of the kind
}

// paymentFields has a setter for each field of a check that is not an identifier.
var paymentFields = map[string]func(*apiv1.Payment, string) error{
	"transaction_id": func(p *apiv1.Payment, v string) error {
		return setText(&p.TransactionId, listfile.NormaliseOrderNumber(v), risk.MaxNameBytes)
	},
	"time":   func(p *apiv1.Payment, v string) error { return parseInto(&p.TimeMs, v, parseLocalTime) },
	"amount": func(p *apiv1.Payment, v string) error { return parseInto(&p.Amount, v, AmountUnit("").ParseMinor) },
	"amount_decimal": func(p *apiv1.Payment, v string) error {
		return setText(&p.AmountDecimal, strings.TrimPrefix(v, "+"), risk.MaxNameBytes)
	},
	"currency": func(p *apiv1.Payment, v string) error {
		return setISOCode(&p.Currency, v, risk.IsCurrency, errCurrency)
	},
	"mcc": func(p *apiv1.Payment, v string) error {
		return setISOCode(&p.Mcc, v, risk.IsMCC, errMCC)
	},
	"channel": func(p *apiv1.Payment, v string) error { return setText(&p.Channel, v, risk.MaxNameBytes) },
	"scene":   func(p *apiv1.Payment, v string) error { return setText(&p.Scene, v, risk.MaxNameBytes) },
	"country": func(p *apiv1.Payment, v string) error {
		return setISOCode(&p.Country, v, risk.IsCountry, errCountry)
	},
	"payer_country": func(p *apiv1.Payment, v string) error {
		return setISOCode(&p.PayerCountry, v, risk.IsCountry, errCountry)
	},
	"phase": func(p *apiv1.Payment, v string) error {
		p.Phase = v
		_, err := risk.ParsePhase(mask.Text(v))
		return err
	},
	"purpose": func(p *apiv1.Payment, v string) error {
		p.Purpose = v
		_, err := risk.ParsePurpose(mask.Text(v))
		return err
	},
	"is_refund": func(p *apiv1.Payment, v string) (err error) {
		p.Refund, err = listfile.ParseRefundMark(v)
		return err
	},
}

// negativeAmountError refuses to guess that a row is a refund, because a statement also writes payments with a minus.
func negativeAmountError(field, text string) error {
	remedy := problem.Remedy("for a refund, write the amount without its sign, and add --refund or the column is_refund", "write the amount without its sign")
	return listfile.AddFieldName(field, problem.Errorf("%.40q is negative; %s", text, remedy))
}

// These errors describe malformed ISO codes.
var (
	errCurrency = problem.Errorf("is not three capital letters (ISO 4217), such as CNY")
	errMCC      = problem.Errorf("is not four digits (ISO 18245), such as 5411")
	errCountry  = problem.Errorf("is not two capital letters (ISO 3166), such as CN")
)

// setISOCode normalises text to a code in capital letters, and stores the code in *into. If isValid
// rejects the code, it returns an error that wraps errInvalid.
func setISOCode(into *string, text string, isValid func(string) bool, errInvalid error) error {
	code := strings.ToUpper(norm.NFKC.String(text))
	if code == "人民币" {
		code = "CNY"
	}
	if !isValid(code) {
		return problem.Errorf("%q %w", mask.Text(text), errInvalid)
	}
	*into = code
	return nil
}

// QuestionFields returns the field names of a check, for use in column mappings. They include the
// payment fields, the identifier kinds (such as ip), and the role-qualified kinds (such as
// payee.account).
func QuestionFields() []string {
	fields := slices.Sorted(maps.Keys(paymentFields))
	var roles []string
	for _, kind := range risk.AllKinds() {
		fields = append(fields, kind.String())
	}
	for field := range listfile.SubjectFields {
		if strings.Contains(field, ".") {
			roles = append(roles, field)
		}
	}
	slices.Sort(roles)
	return append(fields, roles...)
}

// parseSubjectField normalises an identifier. If the identifier is invalid, the result contains the error.
func parseSubjectField(f listfile.SubjectField, text string) questionSubject {
	subject, err := token.Normalise(f.Kind, text)
	parsed := questionSubject{role: f.Role, subject: subject}
	if err != nil {
		parsed.subject, _ = cardWithoutLuhn(f.Kind, text, err)
		parsed.subject.Kind = f.Kind
		parsed.err = AsFieldError(err)
		parsed.invalidReason = strings.TrimPrefix(parsed.err.Error(), f.Kind.String()+": ")
	}
	return parsed
}

// SetLenient is like [Question.Set], but returns no error for an empty or invalid identifier. The
// node looks up the other identifiers and mentions the invalid identifier in its answer. The advice
// is then at least as strict as the rule set's advice for errors. [Question.Validate] returns an
// error if all identifiers are invalid.
func (q *Question) SetLenient(field, text string) error {
	f, ok := listfile.SubjectFields[field]
	if !ok {
		return q.Set(field, text)
	}
	q.subjects = append(q.subjects, parseSubjectField(f, text))
	return nil
}

// Set parses text into the named field. If text is empty, Set does nothing. It treats a card that
// begins with 62 and fails its check digit as [Question.SetLenient] does, because that may be listed.
func (q *Question) Set(field, text string) error {
	if text == "" {
		return nil
	}
	if f, ok := listfile.SubjectFields[field]; ok {
		parsed := parseSubjectField(f, text)
		if !parsed.mayBeListed() {
			return parsed.parseError()
		}
		q.subjects = append(q.subjects, parsed)
		return nil
	}
	if name, isFact := strings.CutPrefix(field, risk.FactPrefix); isFact {
		return q.SetFact(name, text)
	}
	set := paymentFields[field]
	if set == nil {
		return problem.Errorf("%s: unknown check field; use a kind such as ip, or ROLE.KIND such as payee.account", field)
	}
	if strings.HasPrefix(field, "amount") && negativeAmount.MatchString(text) {
		return negativeAmountError(field, text)
	}
	if q.Payment == nil {
		q.Payment = &apiv1.Payment{}
	}
	err := set(q.Payment, text)
	if field == "amount" && q.Amounts != "" {
		err = parseInto(&q.Payment.Amount, text, q.Amounts.ParseMinor)
	}
	if err != nil {
		err = listfile.AddFieldName(field, err)
	}
	return err
}

// parseError returns the error for an invalid identifier, or nil.
func (s *questionSubject) parseError() error { return s.err }

// Validate returns an error if the question is not a valid check.
func (q *Question) Validate() error {
	mayBeListed := func(s questionSubject) bool { return s.mayBeListed() }
	switch {
	case len(q.subjects) == 0 && q.Payment == nil:
		return problem.Errorf("subject: required; specify at least one identifier")
	case len(q.subjects) > risk.MaxSubjects:
		return problem.Errorf("subject: the check has %d subjects; at most %d are allowed", len(q.subjects), risk.MaxSubjects)
	case len(q.subjects) > 0 && !slices.ContainsFunc(q.subjects, mayBeListed):
		return q.subjects[0].parseError()
	}
	return q.Amounts.ValidateCurrency(q.Payment)
}

// maxAgeMillis returns MaxAge in milliseconds. It rounds up, because zero would make the node use
// its own limit.
func (q *Question) maxAgeMillis() int64 {
	millis := q.MaxAge.Milliseconds()
	if q.MaxAge > time.Duration(millis)*time.Millisecond {
		millis++
	}
	return millis
}

// Request returns the message for a node, with the tokens of all identifiers. scratch is a buffer
// for tokens, and is returned for reuse. It may be nil.
func (q *Question) Request(k *Keyring, scratch []risk.TokenLookup) (*apiv1.CheckRequest, []risk.TokenLookup) {
	in := &apiv1.CheckRequest{
		Payment:       q.Payment,
		MinSize:       q.MinSize,
		MaxAgeMs:      q.maxAgeMillis(),
		Explain:       q.Explain,
		NoSubjects:    q.NoSubjects,
		Past:          q.IsPast,
		History:       q.history,
		LookUp:        q.IsLookUp,
		ScopesVersion: k.version,
		Subjects:      make([]*apiv1.Subject, len(q.subjects)),
	}
	for i := range q.subjects {
		s := &q.subjects[i]
		if k.sendsTokens(s) {
			scratch = k.tokensForPayment(s.subject, scratch)
			in.Subjects[i] = subjectWithTokens(s.role, s.subject, scratch)
			in.Subjects[i].NameOnly, in.Subjects[i].Placeholder = marksOf(s.subject)
		} else {
			in.Subjects[i] = &apiv1.Subject{Kind: s.subject.Kind.String(), Role: s.role}
		}
		in.Subjects[i].Unread = s.invalidReason
	}
	return in, scratch
}

// withTransactionID gives a live payment without a transaction id a random one. So it counts once, even if the check
// reaches two nodes.
func (q *Question) withTransactionID() Question {
	named, id := *q, q.Payment.GetTransactionId()
	isMissing := id == "" || id == "-1" || token.IsMissingNumber(id)
	if !q.IsPast && isMissing && countsAsPayment(&apiv1.CheckRequest{Payment: q.Payment, LookUp: q.IsLookUp}) {
		named.Payment = proto.CloneOf(q.Payment)
		named.Payment.TransactionId = "auto-" + rand.Text()
	}
	return named
}

// Check sends one check and returns the answer.
//
// Listings can cover ranges of different sizes, such as /24 and /16 IP prefixes, and a check needs
// a token for each size in use. If the node reports a missing size, Check fetches the keyring again
// and retries.
func (c *Client) Check(ctx context.Context, q *Question) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	named := q.withTransactionID()
	deadline := time.Now().Add(retryTimeout)
	for wait := minRetryPause; ; wait = nextWait(wait) {
		var answer *apiv1.CheckResponse
		in, _ := named.Request(keys, nil)
		err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			answer, err = c.checkOnce(ctx, conn, q, in)
			return err
		})
		if status.Code(err) != codes.FailedPrecondition || !time.Now().Before(deadline) || !loop.Pause(ctx, wait) {
			if err == nil {
				q.addReasonsForDummyValues(answer)
				q.addReasonsForUnknownCodes(keys, answer)
			}
			return answer, q.explainRefusal(err)
		}
		if keys, err = c.FreshKeyring(ctx); err != nil {
			return nil, err
		}
	}
}

// In a file of payments, every row must contain a subject, unless the caller sets
// [Question].NoSubjects. If the file has payee columns, the row must also identify the payee. A row
// without a payee is still checked, because its other subjects may stop the payment, but it never
// gets the advice "allow".

var (
	errNoSubject = problem.Errorf("subject: required; fill in an identifier, or %s", sayNoSubjects)
	errNoPayee   = problem.Errorf("payee: required; fill in a payee identifier, or %s", sayNoSubjects)
)

func isPayeeColumn(c Column) bool { return strings.HasPrefix(c.Field, risk.RolePayee.String()+".") }

func (q *Question) hasPayee() bool {
	return slices.ContainsFunc(q.subjects, func(s questionSubject) bool { return s.role == risk.RolePayee.String() })
}

// isPaymentAllowed reports whether the answer lets the payment proceed unconditionally.
func isPaymentAllowed(answer *apiv1.CheckResponse) bool {
	return answer.Error == "" && (answer.Advice == risk.Allow.String() || answer.Advice == risk.Observe.String())
}

var sayNoSubjects = problem.Remedy("use --no-subjects if the payment has no subjects",
	"check the box if the payment has no subjects")

// addReasonsForDummyValues adds a reason to the answer for each identifier that is a placeholder such as
// NULL, so that the user notices a column of bogus values. The client must do this because the node
// sees only hashes. The node notices a placeholder only if its hash is blacklisted.
func (q *Question) addReasonsForDummyValues(answer *apiv1.CheckResponse) {
	if answer == nil || answer.Error != "" {
		return
	}
	for i := range q.subjects {
		s := &q.subjects[i]
		if s.invalidReason != "" {
			continue
		}
		reason := token.WhyNonIdentifying(s.subject)
		if reason == token.Identifying || s.subject.Kind == risk.KindDomain { // domains are exempt: even a shared one may be listed
			continue
		}
		isInputReason := func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonInput && int(r.Subject) == i }
		if !slices.ContainsFunc(answer.Reasons, isInputReason) {
			answer.Reasons = append(answer.Reasons, &apiv1.Reason{
				Rule:    risk.ReasonInput,
				Subject: int32(i),
				Advice:  risk.Allow.String(),
				Text:    "the value " + reason.String() + ", so it counts as not listed",
				TextZh:  i18n.Fill("the value %s, so it counts as not listed", reason.Chinese()),
			})
		}
	}
}

// placeholderHint is the remedy, in both languages, for a value that matches too many
// subjects, such as a placeholder.
type placeholderHint token.NonIdentifyingReason

func (c placeholderHint) String() string  { return token.NonIdentifyingReason(c).Suggestion() }
func (c placeholderHint) Chinese() string { return i18n.Chinese(c.String()) }

var errCardNeedsExact = problem.Errorf("card: fails its check digit (Luhn); %s",
	problem.Remedy("check the digits, or add --exact if this UnionPay card has no check digit",
		"check the digits; if this UnionPay card has no check digit, select “are genuine” under “Long numbers that end in zeros”"))

// mayBeListed reports whether a node can look up the subject.
func (s *questionSubject) mayBeListed() bool { return s.subject.Value != "" }

// sendsTokens reports whether a request has the subject's tokens.
func (k *Keyring) sendsTokens(s *questionSubject) bool {
	return s.invalidReason == "" || s.mayBeListed() && k.hasCardsWithoutLuhn
}

// unreadableError returns the error of the first subject if none is readable, and otherwise nil.
func (q *Question) unreadableError() error {
	isReadable := func(s questionSubject) bool { return s.invalidReason == "" }
	if len(q.subjects) == 0 || slices.ContainsFunc(q.subjects, isReadable) {
		return nil
	}
	return q.subjects[0].parseError()
}

// explainRefusal replaces a node's refusal of a card that is not listed with the error that
// [Question.Validate] returns for other unreadable identifiers.
func (q *Question) explainRefusal(err error) error {
	if err == nil || status.Code(err) != codes.InvalidArgument {
		return err
	}
	if unreadable, ok := errors.AsType[*invalidFieldError](q.unreadableError()); ok {
		return unlistedCardError{unreadable}
	}
	return err
}

// unlistedCardError wraps a [risk.Error], so that a caller can tell it from a failed call.
type unlistedCardError struct{ *invalidFieldError }

func (e unlistedCardError) Unwrap() error { return e.refusal }

// Identifier returns the normalised raw identifier of the subject at index i.
func (q *Question) Identifier(i int) string { return q.subjects[i].subject.Value }
