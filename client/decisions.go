package client

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/text/currency"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Decision returns the stored record of an earlier check.
func (c *Client) Decision(ctx context.Context, id string) (*apiv1.Decision, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Decision, error) {
		return apiv1.NewDecisionsClient(conn).GetDecision(ctx, &apiv1.GetDecisionRequest{Id: id})
	})
	return out, rewordOldNodeError(err)
}

// Decisions calls visit for each page of matching decisions, newest first. It stops at the filter's
// limit, if any. A page may be empty, because a node scans a bounded number of records per page.
//
// next is the cursor after the last page that visit accepted, and can be used to resume even after
// an error. It is "" if there are no more decisions.
func (c *Client) Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (next string, err error) {
	request := proto.CloneOf(filter)
	for {
		out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListDecisionsResponse, error) {
			return apiv1.NewDecisionsClient(conn).ListDecisions(ctx, request)
		})
		if err == nil {
			err = visit(out)
		}
		if err != nil {
			return request.After, rewordOldNodeError(err)
		}
		request.After = out.Next
		if filter.Limit > 0 {
			request.Limit -= min(request.Limit, uint32(len(out.Decisions)))
		}
		if out.Next == "" || filter.Limit > 0 && request.Limit == 0 {
			return out.Next, nil
		}
	}
}

// DecisionSubject builds a subject for a decision filter. field is KIND or ROLE.KIND, such as
// payee.account. Only keyed hashes of value are sent.
func (c *Client) DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error) {
	subjectType, ok := subjectFields[field]
	if !ok {
		return nil, problem.Errorf("%s: unknown kind of identifier; use a kind such as ip, or ROLE.KIND such as payee.account", field)
	}
	s, err := normaliseListed(subjectType.kind, value)
	if err != nil {
		return nil, asFieldError(err)
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	out := &apiv1.Subject{Kind: subjectType.kind.String(), Role: subjectType.role}
	for _, lookup := range keys.ring.ExactTokens(s) {
		out.Tokens = append(out.Tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return out, nil
}

// rewordOldNodeError rewords errors from older nodes, which either do not store decisions or do
// not support every request field.
func rewordOldNodeError(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	switch {
	case ok && callErr.Status.Code() == codes.Unimplemented:
		return problem.Errorf("endpoint: the node at %s runs an older release and does not store decisions; %s", callErr.Address, updateOrAskAnother)
	case ok && hasUnknownFields(callErr):
		return problem.Errorf("endpoint: the node at %s runs an older release and does not support all fields of this request; %s", callErr.Address, updateOrAskAnother)
	}
	return err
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
	sign, digits := "", strconv.FormatInt(minor, 10)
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
