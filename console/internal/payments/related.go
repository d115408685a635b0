package payments

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/risk/outcome"
)

// SeesOtherPayees reports whether the user is shown whom else a payer has paid. A desk's viewers are not.
func SeesOtherPayees(s *web.Session) bool {
	return s.Desk == nil || s.Desk.Person().Has(team.Officer) || s.Desk.Person().Has(team.Approver)
}

// PaymentList is for the template "payments".
type PaymentList struct {
	Title, Link string
	Rows        []paymentRow
}

type paymentRow struct {
	Link, Transaction, Amount, Advice, Outcome string
	AtMS                                       int64
	IsFraud                                    bool
	Payee                                      web.SubjectLink
}

// NewPaymentList returns nil without payments. It names each payee other than the subject of the page.
func NewPaymentList(pc *web.Page, title string, subject *apiv1.Subject, payments []*apiv1.Decision) *PaymentList {
	if len(payments) == 0 {
		return nil
	}
	list := &PaymentList{Title: title, Link: pc.AbsoluteURL(web.SubjectURL(subject))}
	for _, p := range payments {
		row := paymentRow{
			Link: pc.AbsoluteURL("decisions/" + p.Id), Transaction: p.Payment.GetTransactionId(), AtMS: p.AtMs,
			Amount: PaymentAmount(pc.Locale, p), Advice: p.Answer.GetAdvice(),
			Outcome: cmp.Or(p.LastFinding(), p.Authorization()).GetResult(),
		}
		row.IsFraud = outcome.Parse(row.Outcome).IsFraud()
		if payee := activity.PayeeOf(p); payee != nil && !activity.AreSame(payee, subject) && SeesOtherPayees(pc.Session) {
			row.Payee = pc.LinkSubject(payee.Kind, payee.Tokens...)
		}
		list.Rows = append(list.Rows, row)
	}
	return list
}

const (
	maxRelatedPayments = 5
	// relatedAnswers leaves room for repeated checks.
	relatedAnswers = 30
	relatedTimeout = 2 * time.Second
)

// relatedPayments returns the newest other payments of a payment's payer, and the further ones of its device.
func relatedPayments(pc *web.Page, decision *apiv1.Decision, withSameID []*apiv1.Decision) (lists []*PaymentList, err error) {
	ctx, cancel := context.WithTimeout(pc.Context(), relatedTimeout)
	defer cancel()
	shown := []*apiv1.Decision{decision}
	isShown := func(row *apiv1.Decision) bool {
		p := stored.PaymentOf(row, slices.Concat(withSameID, shown))
		return slices.ContainsFunc(shown, func(d *apiv1.Decision) bool { return isCheckOf(p, d) })
	}
	for _, party := range []struct {
		title   string
		subject *apiv1.Subject
	}{
		{pc.Translate("Other payments by this payer"), activity.PayerOf(decision)},
		{pc.Translate("Other payments from this device"), activity.DeviceOf(decision)},
	} {
		if party.subject == nil {
			continue
		}
		found, err := pc.Session.Node.Activity(ctx, &apiv1.GetActivityRequest{Subject: party.subject, Limit: relatedAnswers})
		if errors.Is(err, errors.ErrUnsupported) {
			return nil, nil // a search would read all answers
		}
		if err != nil {
			return lists, err
		}
		others := slices.DeleteFunc(found.Newest, isShown)
		others = others[:min(len(others), maxRelatedPayments)]
		if list := NewPaymentList(pc, party.title, party.subject, others); list != nil {
			lists, shown = append(lists, list), append(shown, others...)
		}
	}
	return lists, nil
}

// isCheckOf reports whether d is one of a payment's checks. p may be nil.
func isCheckOf(p *stored.Payment, d *apiv1.Decision) bool {
	hasSameID := func(other *apiv1.Decision) bool { return other.Id == d.Id }
	return p != nil && slices.ContainsFunc(stored.Decisions(p.Checks, p.Others, p.Refunds), hasSameID)
}
