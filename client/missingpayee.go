package client

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// In a file of payments, every row must contain a subject, unless the caller sets
// [Question].NoSubjects. If the file has payee columns, the row must also identify the payee. A row
// without a payee is still checked, because its other subjects may stop the payment, but it never
// gets the advice "allow".

var (
	errNoSubject = problem.Errorf("subject: the subject is missing; fill in an identifier, or %s", sayNoSubjects)
	errNoPayee   = problem.Errorf("payee: the payee is missing; fill in a payee identifier, or %s", sayNoSubjects)
)

func isPayeeColumn(c Column) bool { return strings.HasPrefix(c.Field, risk.RolePayee.String()+".") }

func (q *Question) hasPayee() bool {
	return slices.ContainsFunc(q.subjects, func(s questionSubject) bool { return s.role == risk.RolePayee.String() })
}

// isPaymentAllowed reports whether the answer lets the payment proceed unconditionally.
func isPaymentAllowed(answer *apiv1.CheckResponse) bool {
	return answer.Error == "" && (answer.Advice == risk.Allow.String() || answer.Advice == risk.Observe.String())
}

var sayNoSubjects = problem.Remedy("use --no-subjects if the payment has no subjects", "check the box if the payment has no subjects")
