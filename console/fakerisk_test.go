package console_test

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// fakeRiskData holds a [fakeNode]'s responses for the risk officer's pages, and records the
// requests.
type fakeRiskData struct {
	fakeComplaintData
	fakePartnerData

	days            []*apiv1.ClosedDay
	counts          *apiv1.CountPaymentsResponse
	inbox           []*apiv1.InboxEntry
	ownLists        []*apiv1.OwnList
	reportedActions []string
	handledEntries  []*apiv1.HandleEntryRequest
	claimedBy       string // if set, every inbox entry is claimed by this person

	answer     *apiv1.CheckResponse
	checkError error
	checkCount int

	pastDecisions       *apiv1.ListDecisionsResponse
	subject             *apiv1.Subject
	decisionFilter      *apiv1.ListDecisionsRequest // the last request to Decisions
	searchedIDs         []string                    // transaction ids passed to Decisions
	reportedOutcomes    []*apiv1.PaymentOutcome
	identifiedDecisions []string // ids of decisions with a passed identity check

	alerts         []*apiv1.Alert
	listings       []*apiv1.Listing
	findResponse   *apiv1.FindListingsResponse
	listingFilter  *apiv1.FindListingsRequest
	overrides      []*apiv1.Override
	savedOverrides []*apiv1.Override
	endedOverrides []*apiv1.Override
}

func (n *fakeRiskData) WatchAlerts(_ context.Context, after uint64, _ bool, each func(*apiv1.Alert) error) error {
	for _, a := range n.alerts {
		if a.Cursor <= after {
			continue
		}
		if err := each(a); err != nil {
			return err
		}
	}
	return nil
}

func (n *fakeRiskData) CountPayments(context.Context, time.Time) (*apiv1.CountPaymentsResponse, error) {
	return n.counts, nil
}

// KeptDays returns the stored daily payment totals in a range of dates.
func (n *fakeRiskData) KeptDays(_ context.Context, from, to string, _ bool) (days []*apiv1.ClosedDay, _ error) {
	for _, day := range n.days {
		if from <= day.Date && day.Date <= to {
			days = append(days, day)
		}
	}
	return days, nil
}

func (n *fakeRiskData) Find(_ context.Context, filter *apiv1.FindListingsRequest, each func(*apiv1.FindListingsResponse) error) (string, error) {
	n.listingFilter = filter
	return n.findResponse.GetNext(), each(n.findResponse)
}

func (n *fakeRiskData) ListedSubject(_ context.Context, kind risk.Kind, _ string) (*apiv1.Subject, error) {
	return &apiv1.Subject{Kind: kind.String(), Tokens: n.subject.GetTokens()}, nil
}

func (n *fakeRiskData) ListingsOf(context.Context, string, []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	return n.listings, nil
}

func (n *fakeRiskData) OverridesWithoutListing(context.Context, int) (list []*apiv1.Override, hasMore bool, err error) {
	return n.overrides, false, nil
}

func (n *fakeRiskData) PutOverride(_ context.Context, e client.Exception) ([]*apiv1.Override, error) {
	return n.overrides, nil
}

func (n *fakeRiskData) PutOverrides(_ context.Context, list []*apiv1.Override) (int, error) {
	n.savedOverrides = append(n.savedOverrides, list...)
	return len(list), nil
}

func (n *fakeRiskData) EndOverrides(_ context.Context, list []*apiv1.Override) (int, error) {
	n.endedOverrides = append(n.endedOverrides, list...)
	return len(list), nil
}

func (n *fakeRiskData) Inbox(_ context.Context, _ uint64, _ []string, each func(*apiv1.InboxEntry) error) error {
	for _, entry := range n.inbox {
		if err := each(entry); err != nil {
			return err
		}
	}
	return nil
}

// TellOfEntry would tell the network how the institution acted on an inbox entry. The fake only
// records the action.
func (n *fakeRiskData) TellOfEntry(_ context.Context, entry *apiv1.InboxEntry, action risk.Advice, result string) (bool, error) {
	n.reportedActions = append(n.reportedActions, entry.Listing+" "+action.String()+" "+result)
	return true, nil
}

func (n *fakeRiskData) HandleEntry(_ context.Context, in *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	if n.claimedBy != "" && !in.Anyway {
		action := i18n.Pair(n.claimedBy+" has taken the entry", n.claimedBy+" 已认领该待办")
		return nil, errorFromNode(codes.AlreadyExists,
			problem.Exists.Errorf("id: %s; ask your colleague, or %s", action, problem.Remedy("use --anyway", "press “Do it anyway”")))
	}
	if !in.DryRun {
		n.handledEntries = append(n.handledEntries, in)
	}
	for _, entry := range n.inbox {
		if entry.Id == in.Id {
			return entry, nil
		}
	}
	return &apiv1.InboxEntry{Id: in.Id}, nil
}

// NameSubjects would read identifiers and compute their tokens. The fake returns a fixed merchant.
func (n *fakeRiskData) NameSubjects(_ context.Context, _ risk.Kind, in io.Reader, reject func(int, error)) (client.IdentifiersByToken, []*apiv1.AskedToken, error) {
	text, err := io.ReadAll(in)
	if strings.Contains(string(text), "NULL") {
		reject(2, errors.New("merchant: is a placeholder"))
	}
	return client.IdentifiersByToken{"0102": "0102/M-7"}, []*apiv1.AskedToken{{Token: []byte{1, 2}}}, err
}

func (n *fakeRiskData) WatchSubjects(_ context.Context, _ risk.Kind, tokens []*apiv1.AskedToken) (uint64, error) {
	return uint64(len(tokens)), nil
}

// FitLife would cap a report's expiry at the maximum lifetime. The fake has no maximum.
func (n *fakeRiskData) FitLife(context.Context, *client.Report, bool) error { return nil }

func (n *fakeRiskData) PrepareInspections(ctx context.Context, im *client.Importer, reporter risk.ID) error {
	return n.PrepareImport(ctx, im, reporter)
}

func (n *fakeRiskData) PrepareImport(_ context.Context, im *client.Importer, _ risk.ID) error {
	im.Cases = true
	return nil
}

func (n *fakeRiskData) Check(context.Context, *client.Question) (*apiv1.CheckResponse, error) {
	n.checkCount++
	return n.answer, n.checkError
}

func (n *fakeRiskData) Decision(context.Context, string) (*apiv1.Decision, error) {
	return n.pastDecisions.Decisions[0], nil
}

func (n *fakeRiskData) Decisions(_ context.Context, filter *apiv1.ListDecisionsRequest, each func(*apiv1.ListDecisionsResponse) error) (string, error) {
	n.decisionFilter, n.searchedIDs = filter, append(n.searchedIDs, filter.TransactionId)
	return n.pastDecisions.GetNext(), each(cmp.Or(n.pastDecisions, &apiv1.ListDecisionsResponse{}))
}

func (n *fakeRiskData) DecisionSubject(context.Context, string, string) (*apiv1.Subject, error) {
	return n.subject, nil
}

func (n *fakeRiskData) AddIdentityCheckOf(_ context.Context, decision *apiv1.Decision, check client.IdentityCheck) (*apiv1.IdentityCheckResponse, error) {
	if check.Passed {
		n.identifiedDecisions = append(n.identifiedDecisions, decision.Id)
	}
	return &apiv1.IdentityCheckResponse{Changed: true}, n.checkError
}

func (n *fakeRiskData) ReportOutcomes(_ context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcomeResult, error) {
	n.reportedOutcomes = append(n.reportedOutcomes, outcomes...)
	results := []*apiv1.PaymentOutcomeResult{}
	for _, o := range outcomes {
		r := &apiv1.PaymentOutcomeResult{Decisions: 1}
		if o.TransactionId != "" && n.pastDecisions != nil && !apiv1.AreOnePayment(n.pastDecisions.Decisions) {
			r = &apiv1.PaymentOutcomeResult{Error: "transaction_id: several payments have the number"}
		}
		results = append(results, r)
	}
	return results, nil
}

// Activity answers as a node without a journal does, so the pages search the decisions.
func (*fakeRiskData) Activity(context.Context, *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	return nil, errors.ErrUnsupported
}

func (*fakeRiskData) CountRefusals(context.Context, *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	return nil, errors.ErrUnsupported
}

func (*fakeRiskData) CountSilenced(context.Context, risk.Correction) (int, error) { return 0, nil }

func (*fakeRiskData) DayCommitments(context.Context, string, string) (map[risk.Hash]bool, error) {
	return nil, nil
}

func (*fakeRiskData) LookupReporters(_ context.Context, ids ...risk.ListingID) ([]string, error) {
	return make([]string, len(ids)), nil
}

func (*fakeRiskData) OwnRules(context.Context, string) (*apiv1.OwnRulesStatus, error) {
	return &apiv1.OwnRulesStatus{}, nil
}

func (*fakeRiskData) PreviewAdvice(context.Context, *apiv1.Subject) (*apiv1.PreviewAdviceResponse, error) {
	return nil, errors.ErrUnsupported
}

// errorFromNode returns err as a client receives it, with its Chinese text and its remedies.
func errorFromNode(code codes.Code, err error) error {
	return &client.CallError{Status: status.Convert(wire.AddErrorDetails(rpcerror.WithCode(code, err)))}
}

func (*fakeRiskData) CurrentListings(_ context.Context, ids ...risk.ListingID) ([]risk.ListingID, error) {
	return ids, nil
}
