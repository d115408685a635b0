package client

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Question is one check before its identifiers are tokens. The zero value is
// ready; [Question.Set] fills it field by field.
type Question struct {
	Payment *apiv1.Payment
	MinSize uint64
	MaxAge  time.Duration
	Explain bool
	// NoSubjects says that the payment has no subjects on purpose. Without it, a payment without subjects gets at
	// least the advice that the rule set declares for errors.
	NoSubjects bool
	// Amounts says how Set and SetLenient read amounts.
	Amounts  AmountUnit
	subjects []askedSubject
}

// askedSubject has only a kind if its identifier cannot be read. Unread is then the reason, without any part of the
// identifier.
type askedSubject struct {
	role          string
	subject       token.Subject
	invalidReason string
	err           error // the same, with the name of the kind
}

// paymentFields are the fields of a check that are not identifiers.
var paymentFields = map[string]func(*apiv1.Payment, string) error{
	"transaction_id": func(p *apiv1.Payment, v string) error {
		return setText(&p.TransactionId, listfile.NormaliseOrderNumber(v), risk.MaxNameBytes)
	},
	"time":           func(p *apiv1.Payment, v string) error { return parseInto(&p.TimeMs, v, localTime) },
	"amount":         func(p *apiv1.Payment, v string) error { return parseInto(&p.Amount, v, AmountUnit("").parseMinor) },
	"amount_decimal": func(p *apiv1.Payment, v string) error { return setText(&p.AmountDecimal, v, risk.MaxNameBytes) },
	"currency": func(p *apiv1.Payment, v string) error {
		return newAcquirerSource(&p.Currency, v, risk.IsCurrency, errCurrency)
	},
	"mcc": func(p *apiv1.Payment, v string) error {
		return newAcquirerSource(&p.Mcc, v, risk.IsMCC, errMCC)
	},
	"channel": func(p *apiv1.Payment, v string) error { return setText(&p.Channel, v, risk.MaxNameBytes) },
	"scene":   func(p *apiv1.Payment, v string) error { return setText(&p.Scene, v, risk.MaxNameBytes) },
	"country": func(p *apiv1.Payment, v string) error {
		return newAcquirerSource(&p.Country, v, risk.IsCountry, errCountry)
	},
	"payer_country": func(p *apiv1.Payment, v string) error {
		return newAcquirerSource(&p.PayerCountry, v, risk.IsCountry, errCountry)
	},
	"phase": func(p *apiv1.Payment, v string) error {
		p.Phase = v
		_, err := risk.ParsePhase(v)
		return err
	},
	"purpose": func(p *apiv1.Payment, v string) error {
		p.Purpose = v
		_, err := risk.ParsePurpose(v)
		return err
	},
}

// The errors for codes in a wrong form.
var (
	errCurrency = bilingual.Errorf("不是三位币种代码，例如 CNY", "is not three capital letters (ISO 4217), such as CNY")
	errMCC      = bilingual.Errorf("不是四位商户类别码，例如 5411", "is not four digits (ISO 18245), such as 5411")
	errCountry  = bilingual.Errorf("不是两位国家或地区代码，例如 CN", "is not two capital letters (ISO 3166), such as CN")
)

// newAcquirerSource sets a field to a code, in capital letters. It returns the given error if the
// code does not have the right form.
func newAcquirerSource(into *string, text string, is func(string) bool, wrong error) error {
	code := strings.ToUpper(norm.NFKC.String(text))
	if code == "人民币" {
		code = "CNY"
	}
	if !is(code) {
		return bilingual.Errorf("%q %v", "%q %w", text, wrong)
	}
	*into = code
	return nil
}

// subjectField is the meaning of a field such as payee.account: a role in the payment, and a kind.
type subjectField struct {
	role string
	kind risk.Kind
}

var subjectFields = func() map[string]subjectField {
	fields := map[string]subjectField{}
	for _, kind := range risk.AllKinds() {
		fields[kind.String()] = subjectField{"", kind}
		for role := risk.Role(1); role < risk.Roles; role++ {
			fields[role.String()+"."+kind.String()] = subjectField{role.String(), kind}
		}
	}
	return fields
}()

// QuestionFields lists the fields of a check that a column may be mapped to: a kind, a kind with its role in
// the payment such as payee.account, and the fields of the payment.
func QuestionFields() []string {
	fields := slices.Sorted(maps.Keys(paymentFields))
	var roles []string
	for _, kind := range risk.AllKinds() {
		fields = append(fields, kind.String())
	}
	for field := range subjectFields {
		if strings.Contains(field, ".") {
			roles = append(roles, field)
		}
	}
	slices.Sort(roles)
	return append(fields, roles...)
}

// read brings an identifier into normal form.
func (f subjectField) read(text string) askedSubject {
	subject, err := token.Normalise(f.kind, text)
	one := askedSubject{role: f.role, subject: subject}
	if err != nil {
		one.subject.Kind, one.err = f.kind, asFieldError(err)
		one.invalidReason = strings.TrimPrefix(one.err.Error(), f.kind.String()+": ")
	}
	return one
}

// SetLenient is like [Question.Set], but is for data that may be damaged. It returns no error for an identifier that
// is empty or cannot be read. The node then looks up the other identifiers, adds a reason for the unreadable
// one, and returns at least the advice that the rule set declares for errors. [Question.Validate] returns an error
// if no identifier can be read.
func (q *Question) SetLenient(field, text string) error {
	f, ok := subjectFields[field]
	if !ok {
		return q.Set(field, text)
	}
	q.subjects = append(q.subjects, f.read(text))
	return nil
}

// Set reads a field by its name. An empty text leaves the field out.
func (q *Question) Set(field, text string) error {
	if text == "" {
		return nil
	}
	if f, ok := subjectFields[field]; ok {
		one := f.read(text)
		if one.invalidReason != "" {
			return one.fault()
		}
		q.subjects = append(q.subjects, one)
		return nil
	}
	set := paymentFields[field]
	if set == nil {
		return bilingual.Errorf("查询没有 %q 这个字段，请使用主体类型（如 ip）或 角色.类型（如 payee.account）",
			"%s: is not a field of a check; use a kind such as ip, or ROLE.KIND such as payee.account", field)
	}
	if q.Payment == nil {
		q.Payment = &apiv1.Payment{}
	}
	err := set(q.Payment, text)
	if field == "amount" && q.Amounts != "" {
		err = parseInto(&q.Payment.Amount, text, q.Amounts.parseMinor)
	}
	if err != nil {
		err = listfile.AddFieldName(field, err)
	}
	return err
}

// fault returns the error of an identifier that cannot be read.
func (s *askedSubject) fault() error { return s.err }

// Validate returns an error if the question cannot be asked.
func (q *Question) Validate() error {
	readable := func(s askedSubject) bool { return s.invalidReason == "" }
	switch {
	case len(q.subjects) == 0 && q.Payment == nil:
		return bilingual.Errorf("请至少填写一个主体标识", "subject: is missing; name at least one identifier")
	case len(q.subjects) > risk.MaxSubjects:
		return bilingual.Errorf("共有 %d 个主体标识，每次查询最多 %d 个", "subject: %d are given; at most %d are allowed in one check", len(q.subjects), risk.MaxSubjects)
	case len(q.subjects) > 0 && !slices.ContainsFunc(q.subjects, readable):
		return q.subjects[0].fault()
	}
	return q.Amounts.validateCurrency(q.Payment)
}

// maxAgeMillis rounds up, because a node takes zero for its own limit.
func (q *Question) maxAgeMillis() int64 {
	millis := q.MaxAge.Milliseconds()
	if q.MaxAge > time.Duration(millis)*time.Millisecond {
		millis++
	}
	return millis
}

// request returns the message for a node, with the tokens of all identifiers.
func (q *Question) request(k *Keyring, room []risk.TokenLookup) (*apiv1.CheckRequest, []risk.TokenLookup) {
	in := &apiv1.CheckRequest{Payment: q.Payment, MinSize: q.MinSize, MaxAgeMs: q.maxAgeMillis(),
		Explain: q.Explain, NoSubjects: q.NoSubjects, ScopesVersion: k.version, Subjects: make([]*apiv1.Subject, len(q.subjects))}
	for i := range q.subjects {
		if s := &q.subjects[i]; s.invalidReason != "" {
			in.Subjects[i] = &apiv1.Subject{Kind: s.subject.Kind.String(), Role: s.role, Unread: s.invalidReason}
		} else {
			in.Subjects[i], room = k.makeSubject(s.role, s.subject, room)
		}
	}
	return in, room
}

// Check asks one question. If the keyring lacks a scope that has come into use, Check fetches it again.
func (c *Client) Check(ctx context.Context, q *Question) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(retryTimeout)
	for wait := minRetryPause; ; wait = nextWait(wait) {
		var answer *apiv1.CheckResponse
		in, _ := q.request(keys, nil)
		err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			answer, err = apiv1.NewChecksClient(conn).Check(ctx, in)
			return err
		})
		if status.Code(err) != codes.FailedPrecondition || !time.Now().Before(deadline) || !pause(ctx, wait) {
			if err == nil {
				q.addReasonsForDummyValues(answer)
				q.reportUnknownCodes(keys, answer)
			}
			return answer, err
		}
		if keys, err = c.FreshKeyring(ctx); err != nil {
			return nil, err
		}
	}
}
