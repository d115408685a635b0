package usecase

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// MaxExceptionsToRead limits how many of an institution's exceptions a plan or a page reads.
const MaxExceptionsToRead = 10_000

// ExceptionReplacesAnother warns that the identifier has an exception already.
const ExceptionReplacesAnother WarningKind = "exception_replaces_another"

// DefaultExceptionEnd returns when an exception ends if the user names no end. An exception that stops payments
// lasts as long as a node allows, less an hour for a clock that is ahead. Any other lasts for mildPeriod.
func DefaultExceptionEnd(advice risk.Advice, mildPeriod time.Duration) time.Time {
	if advice <= risk.Observe {
		return wallclock.Now().Add(mildPeriod)
	}
	return wallclock.Now().Add(time.Duration(risk.RetentionMillis)*time.Millisecond - time.Hour)
}

// PutException sets the institution's own advice for one identifier.
type PutException struct {
	client.Exception
	// Subject has the tokens of the identifier, if the caller has them. A proposal whose identifier the desk
	// has forgotten is planned with these alone.
	Subject *apiv1.Subject
}

// PutExceptionPlan is an exception that has passed the guards.
type PutExceptionPlan struct {
	Caveats
	PutException
	Replaced []*apiv1.Override
}

type exceptionNode interface {
	ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error)
	OverridesWithoutListing(ctx context.Context, limit int) (list []*apiv1.Override, hasMore bool, err error)
	PutOverride(ctx context.Context, e client.Exception) ([]*apiv1.Override, error)
}

// Plan refuses what the node would refuse, so that an approver is not the first to learn of it.
func (r PutException) Plan(ctx context.Context, node exceptionNode) (_ *PutExceptionPlan, err error) {
	r.Value = strings.TrimSpace(r.Value)
	r.Comment = strings.TrimSpace(r.Comment)
	if err := r.validate(); err != nil {
		return nil, err
	}
	if r.Subject == nil {
		if r.Subject, err = node.ListedSubject(ctx, r.Kind, r.Value); err != nil {
			return nil, err
		}
	}
	existing, _, err := node.OverridesWithoutListing(ctx, MaxExceptionsToRead)
	if err != nil {
		return nil, err
	}
	plan := &PutExceptionPlan{Caveats: Caveats{NeedsSecondPerson: true}, PutException: r}
	for _, other := range existing {
		if isExceptionFor(other, r.Subject) {
			plan.Replaced = append(plan.Replaced, other)
		}
	}
	if len(plan.Replaced) > 0 && plan.Replaced[0].Advice != r.Advice.String() {
		text := i18n.Textf("this replaces your earlier exception, whose advice was %s", i18n.Keyword(plan.Replaced[0].Advice))
		plan.Warnings.add(ExceptionReplacesAnother, text)
		plan.NeedsConfirmation = true
	}
	return plan, nil
}

func (r PutException) validate() error {
	switch {
	case r.Comment == "":
		return problem.Errorf("comment: required; enter a reason, which will be shown with the check result")
	case len(r.Comment) > risk.MaxTextBytes:
		return problem.Errorf("comment: a comment of at most %d bytes is required; it is shown in every decision that uses the exception", risk.MaxTextBytes)
	}
	if hasOnlyTokens := r.Value == "" && r.Subject != nil; !hasOnlyTokens {
		if err := r.ValidateValue(); err != nil {
			return err
		}
	}
	return validateExceptionEnd(r.Until)
}

func validateExceptionEnd(until time.Time) error {
	leftMillis := until.UnixMilli() - wallclock.Now().UnixMilli()
	switch {
	case leftMillis <= 0:
		return problem.Errorf("expires: the expiry time is missing or in the past; specify when the exception expires")
	case leftMillis > risk.RetentionMillis:
		return problem.Errorf("expires: the expiry time is more than 180 days away; no exception may last that long")
	}
	return nil
}

func isExceptionFor(exception *apiv1.Override, subject *apiv1.Subject) bool {
	return slices.ContainsFunc(exception.Tokens, func(a *apiv1.AskedListing) bool {
		return slices.ContainsFunc(subject.Tokens, func(b *apiv1.AskedToken) bool { return bytes.Equal(a.Token, b.Token) })
	})
}

// Apply sets the exception, and returns it as stored. [client.WithPerson] names its author.
func (p *PutExceptionPlan) Apply(ctx context.Context, node exceptionNode) ([]*apiv1.Override, error) {
	return node.PutOverride(ctx, p.Exception)
}

// ExtendException postpones the end of an exception, and needs no identifier for it.
type ExtendException struct {
	Exception *apiv1.Override
	Copies    []*apiv1.Override // see [CardCopiesOf]
	Until     time.Time
}

// ExtendExceptionPlan is an extension that has passed the guards.
type ExtendExceptionPlan struct {
	Caveats
	extended []*apiv1.Override
}

// Plan needs no node.
func (r ExtendException) Plan() (*ExtendExceptionPlan, error) {
	if r.Until.UnixMilli() <= r.Exception.ExpiresAtMs {
		return nil, problem.Errorf("until: the exception already lasts that long; choose a later date")
	}
	if err := validateExceptionEnd(r.Until); err != nil {
		return nil, err
	}
	extended := append([]*apiv1.Override{r.Exception}, r.Copies...)
	for i := range extended {
		extended[i] = proto.CloneOf(extended[i])
		extended[i].ExpiresAtMs = r.Until.UnixMilli()
	}
	return &ExtendExceptionPlan{Caveats{NeedsSecondPerson: true}, extended}, nil
}

type exceptionWriter interface {
	PutOverrides(ctx context.Context, list []*apiv1.Override) (changed int, err error)
}

// Apply stores the exception with its new end.
func (p *ExtendExceptionPlan) Apply(ctx context.Context, node exceptionWriter) error {
	_, err := node.PutOverrides(ctx, p.extended)
	return err
}
