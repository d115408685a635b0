package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/currency"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

// Decision returns the stored record of an earlier check.
func (c *Client) Decision(ctx context.Context, id string) (*apiv1.Decision, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Decision, error) {
		return apiv1.NewDecisionsClient(conn).GetDecision(ctx, &apiv1.GetDecisionRequest{Id: id})
	})
}

var errLookUp = problem.Invalid.Errorf("id: this decision is for a look-up, not a payment; search for the payment by its transaction id")

var errRefund = problem.Invalid.Errorf("id: this decision is for a refund; search for the payment by its transaction id")

// Decisions calls visit for each page of matching decisions, newest first. It stops at the filter's
// limit, if any. A page may be empty, because a node scans a bounded number of records per page. A page's
// SearchedFromMs covers the pages before it too.
//
// next is the cursor after the last page that visit accepted, and can be used to resume even after
// an error. It is "" if there are no more decisions.
func (c *Client) Decisions(
	ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error,
) (next string, err error) {
	request := proto.CloneOf(filter)
	fetch := func(after string) (*apiv1.ListDecisionsResponse, error) {
		request.After = after
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListDecisionsResponse, error) {
			return apiv1.NewDecisionsClient(conn).ListDecisions(ctx, request)
		})
	}
	var searchedFrom int64
	return loop.Pages(filter.After, fetch, func(page *apiv1.ListDecisionsResponse) (bool, error) {
		searchedFrom = max(searchedFrom, page.SearchedFromMs)
		page.SearchedFromMs = searchedFrom
		if err := visit(page); err != nil {
			return false, err
		}
		return reduceLimit(&request.Limit, len(page.Decisions)), nil
	})
}

// Activity adds up the institution's newest payments of a subject. The error wraps [errors.ErrUnsupported] if its
// nodes cannot do that. [Client.Decisions] then still finds the payments.
func (c *Client) Activity(ctx context.Context, request *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	activity, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.SubjectActivity, error) {
		return apiv1.NewActivityClient(conn).GetActivity(ctx, request)
	})
	if code := status.Code(err); code == codes.FailedPrecondition || code == codes.PermissionDenied {
		return nil, errors.Join(err, errors.ErrUnsupported)
	}
	return activity, err
}

// DecisionSubject builds a subject for a decision filter. field is KIND or ROLE.KIND, such as
// payee.account. The subject has only keyed hashes of value. If a token key has been closed, value is sent to
// the node that supplies the keyring, which makes the hashes of that key.
func (c *Client) DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error) {
	subject, err := c.hashSubject(ctx, field, value)
	if err != nil {
		return nil, err
	}
	c.addEarlierTokens(ctx, searchedSubject{value, subject})
	return subject, nil
}

// hashSubject returns a subject with the tokens of the open epochs.
func (c *Client) hashSubject(ctx context.Context, field, value string) (*apiv1.Subject, error) {
	subjectType, ok := listfile.SubjectFields[field]
	if !ok {
		return nil, problem.Errorf("%s: unknown kind of identifier; use a kind such as ip, or ROLE.KIND such as payee.account", field)
	}
	s, err := NormaliseListed(subjectType.Kind, value)
	if err != nil {
		return nil, AsFieldError(err)
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	out := &apiv1.Subject{Kind: subjectType.Kind.String(), Role: subjectType.Role}
	for _, lookup := range keys.ring.ExactTokens(s) {
		out.Tokens = append(out.Tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return out, nil
}

// AmountText formats an amount given in minor units, for example as "12.50 CNY".
func AmountText(minor int64, code string) string {
	if isoCode, ok := risk.Currencies.Canonical(code); ok {
		code = isoCode // RMB becomes CNY
	}
	unit, err := currency.ParseISO(code)
	if err != nil {
		return strings.TrimSpace(fmt.Sprint(minor, " ", code))
	}
	decimals, _ := currency.Standard.Rounding(unit)
	var sign string
	digits := strconv.FormatInt(minor, 10)
	if minor < 0 {
		sign, digits = "-", digits[1:]
	}
	for len(digits) <= decimals {
		digits = "0" + digits
	}
	if wholeDigits := len(digits) - decimals; decimals > 0 {
		digits = digits[:wholeDigits] + "." + digits[wholeDigits:]
	}
	return sign + digits + " " + code
}

// maxOutcomes is the maximum number of outcomes that a node accepts in one request.
const maxOutcomes = 1_000

// ReportOutcomes tells our nodes how payments ended, and returns one result per outcome. It is
// idempotent. Personal numbers in notes are masked, and identifiers are sent as keyed hashes, like those of
// [Client.DecisionSubject]. A node searches all its files for a finding, so findings are sent in calls that are
// sized by time. On error, the results cover the completed calls, and the node may have recorded more.
func (c *Client) ReportOutcomes(
	ctx context.Context, outcomes []*apiv1.PaymentOutcome,
) (results []*apiv1.PaymentOutcomeResult, err error) {
	isFinding := func(o *apiv1.PaymentOutcome) bool { return paymentoutcome.Parse(o.Result).IsFinding() }
	for batch := range loop.TimedChunks(outcomes, maxOutcomes, askTimeout, isFinding) {
		request := &apiv1.ReportOutcomesRequest{}
		dropReasons := make([]string, len(batch))
		var searched []searchedSubject
		for i, o := range batch {
			if masked := mask.Text(o.Note); masked != o.Note || len(o.Subjects) > 0 {
				o = proto.CloneOf(o)
				o.Note = masked
				var replaced []searchedSubject
				if replaced, dropReasons[i], err = c.replaceIdentifiers(ctx, o); err != nil {
					return results, err
				}
				searched = append(searched, replaced...)
			}
			request.Outcomes = append(request.Outcomes, o)
		}
		c.addEarlierTokens(ctx, searched...)
		response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ReportOutcomesResponse, error) {
			return apiv1.NewDecisionsClient(conn).ReportOutcomes(ctx, request)
		})
		if err == nil && len(response.Results) != len(batch) {
			err = problem.Errorf("outcomes: the node returned %d results for %d outcomes; use the same version for client and node",
				len(response.Results), len(batch))
		}
		if err != nil {
			return results, err
		}
		for i, r := range response.Results {
			if r.Error != "" && dropReasons[i] != "" {
				r.Error += " (" + dropReasons[i] + ")"
			}
		}
		results = append(results, response.Results...)
	}
	return results, nil
}

// OutcomesForPayment returns the outcomes to report for the payment of decision d. withSameID must
// hold all decisions with d's transaction ID. Normally the result is one outcome that refers to
// that ID. If the ID is missing or shared by several payments, there is instead one outcome for
// each decision about the payment.
func OutcomesForPayment(
	d *apiv1.Decision, withSameID []*apiv1.Decision, outcome *apiv1.PaymentOutcome,
) (outcomes []*apiv1.PaymentOutcome) {
	number := stored.TransactionID(d)
	decisions := []*apiv1.Decision{d}
	if p := stored.PaymentOf(d, withSameID); p != nil && number != "" {
		decisions = stored.Decisions(p.Checks, p.Others)
		if len(decisions) == len(withSameID) {
			outcome.TransactionId = number
			return []*apiv1.PaymentOutcome{outcome}
		}
	}
	for _, decision := range decisions {
		outcomes = append(outcomes, &apiv1.PaymentOutcome{
			DecisionId:  decision.Id,
			Result:      outcome.Result,
			AtMs:        outcome.AtMs,
			DayEndMs:    outcome.DayEndMs,
			MayBeRepeat: outcome.MayBeRepeat,
			Note:        outcome.Note,
		})
	}
	return outcomes
}

// replaceIdentifiers replaces the identifiers of an outcome with their hashes. It drops invalid
// identifiers, since the transaction number is usually enough. dropReason explains the drop.
func (c *Client) replaceIdentifiers(
	ctx context.Context, o *apiv1.PaymentOutcome,
) (replaced []searchedSubject, dropReason string, err error) {
	var subjects []*apiv1.Subject
	for _, s := range o.Subjects {
		if s.Value == "" {
			if s.Unread != "" { // why the identifier is invalid
				dropReason = s.Kind + ": " + s.Unread
			} else {
				subjects = append(subjects, s)
			}
			continue
		}
		hashedSubject, err := c.hashSubject(ctx, strings.TrimPrefix(s.Role+"."+s.Kind, "."), s.Value)
		if err != nil {
			return nil, "", err
		}
		subjects = append(subjects, hashedSubject)
		replaced = append(replaced, searchedSubject{s.Value, hashedSubject})
	}
	o.Subjects = subjects
	return replaced, dropReason, nil
}

// OutcomeFields returns the fields that a column can be mapped to. The date, payer and payee
// disambiguate payments with the same number.
func OutcomeFields() []string {
	fields := []string{"transaction_id", "decision_id", "result", "time", "note", "transaction_date"}
	return append(fields, slices.Sorted(maps.Keys(listfile.SubjectFields))...)
}

// OutcomeRows returns the options for reading a file of outcomes.
func OutcomeRows(o RowOptions) RowOptions {
	o.Fields = OutcomeFields()
	o.Titles = map[string]string{}
	o.RefusesHiddenRows = true
	for _, title := range []string{"transaction_time", "交易时间", "交易日期", "付款时间", "付款日期", "支付时间", "支付日期"} {
		o.Titles[title] = "transaction_date"
	}
	for _, title := range []string{"核查结果", "核查结论", "核实结果", "核实结论", "调查结果", "调查结论", "认定结果"} {
		o.Titles[title] = "result"
	}
	return o
}

// SetOutcome parses text into the named field of an outcome. An empty text is ignored.
func SetOutcome(o *apiv1.PaymentOutcome, field, text string) (err error) {
	if text == "" {
		return nil
	}
	switch field {
	case "transaction_id":
		if text, err = listfile.ParseOrderNumber(text); err != nil {
			return err
		}
		err = setText(&o.TransactionId, text, risk.MaxNameBytes)
	case "decision_id":
		o.DecisionId = strings.ToLower(text)
	case "result":
		o.Result, err = ParsePaymentResult(text)
	case "time":
		o.AtMs, err = parseLocalTime(text)
	case "note":
		err = setText(&o.Note, text, risk.MaxNameBytes)
	case "transaction_date":
		o.PaidFromMs, o.PaidToMs, err = parsePaymentTime(text)
	default:
		f, ok := listfile.SubjectFields[field]
		if !ok {
			return problem.Errorf("%s: unknown outcome field", field)
		}
		subject := &apiv1.Subject{Role: f.Role, Kind: f.Kind.String(), Value: text}
		subject.Unread = parseSubjectField(f, text).invalidReason
		if subject.Unread != "" {
			subject.Value = ""
		}
		o.Subjects = append(o.Subjects, subject)
	}
	if err != nil {
		return listfile.AddFieldName(field, err)
	}
	return nil
}

// parsePaymentTime parses a payment time as a range. An exact time is widened by a minute each way,
// because clocks differ between systems.
func parsePaymentTime(text string) (from, to int64, err error) {
	s, err := parseSpan(text, time.Local)
	if err != nil || s.day {
		return s.first, s.last + 1, err
	}
	const tolerance = int64(time.Minute / time.Millisecond)
	return s.first - tolerance, s.last + tolerance, nil
}

// PaymentResults lists the valid results: the authorization results, then the later findings.
var PaymentResults = paymentoutcome.Names()

// ParsePaymentResult reads the result of a payment, and returns its name in the API.
func ParsePaymentResult(text string) (string, error) {
	result := listfile.ParsePaymentResult(text)
	if listfile.IsReversal(text) {
		result = paymentoutcome.Reversed.String()
	}
	if !slices.Contains(PaymentResults, result) {
		return "", problem.Errorf("%q is not known; use one of %s", mask.Text(text), strings.Join(PaymentResults, ", "))
	}
	return result, nil
}
