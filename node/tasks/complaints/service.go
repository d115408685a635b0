// Package complaints serves the API for complaints, with which people dispute a listing.
//
//   - service.go: reads complaints from the replicated state
//   - hubrequests.go: forwards new complaints to the hub, which operates the network
package complaints

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/moves"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// State is the part of the replicated state that complaints need. The store implements it.
type State interface {
	moves.State
	Network() (*risk.Network, error)
	Institutions() ([]*risk.Institution, error)
	Complaint(risk.ID) (c *risk.Complaint, sealedTexts [][]byte, err error)
	Complaints(context.Context, func(*risk.Complaint)) error
	Holidays() (risk.Holidays, error)
	SealingKeys() ([]*risk.SealingKey, error)
	ReporterOf(risk.ListingID) (string, error)
	MayComplain(reporter risk.ID, listing risk.ListingID, now int64) error
}

// Inbox is the institution's list of open tasks.
type Inbox interface {
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
	RecordForwardedComplaints(complaints, listings []string) error
	RecordProductRequest(product, acquirer string) error
	// ForwardedComplaints returns the complaints that this institution has forwarded to the hub. It
	// also returns the ids of the listings whose complaints the hub has yet to file.
	ForwardedComplaints() (complaints map[risk.ID]bool, pendingListings map[string]bool)
}

// Service reads complaints from the replicated state, and passes new complaints to the hub.
type Service struct {
	apiv1.UnimplementedComplaintsServer
	*env.Env
	state       State
	checker     *check.Checker
	inbox       Inbox
	hubRequests *shared.Set // encrypted requests waiting for the hub
}

// New returns the complaints service of a node. The state must already be open.
func New(e *env.Env, records *shared.Store, state State, checker *check.Checker, inbox Inbox) (*Service, error) {
	s := &Service{Env: e, state: state, checker: checker, inbox: inbox}
	return s, s.openHubRequests(records)
}

const maxPageSize = 1_000

// currentTime returns the time in Unix milliseconds. The result is never earlier than the time of
// the ledger's last command.
func (s *Service) currentTime() int64 { return max(s.Now().UnixMilli(), s.checker.Load().Time) }

func (s *Service) GetComplaint(ctx context.Context, req *apiv1.GetComplaintRequest) (*apiv1.Complaint, error) {
	id, err := env.ParseOptional(req.Id, risk.ParseID)
	if err == nil && req.Receipt != "" {
		var receipt risk.ID
		if receipt, err = risk.ParseID(req.Receipt); err == nil {
			id = risk.ComplaintID(receipt)
		}
	}
	switch {
	case err != nil:
		return nil, rpcerror.Errorf(problem.Invalid, "id: %w", err)
	case (req.Id == "") == (req.Receipt == ""):
		return nil, rpcerror.Errorf(problem.Invalid, "id: specify either the complaint's id or its receipt, but not both")
	}
	if err := serving.AwaitSize(ctx, s.checker, req.MinSize, s.Config.Limits.SizeWait); err != nil {
		return nil, err
	}
	c, sealedTexts, err := s.state.Complaint(id)
	switch {
	case err != nil:
		return nil, env.InternalError(err)
	case c == nil:
		return nil, rpcerror.Errorf(problem.NotFound, "id: there is no such complaint; it may have been deleted because it was closed more than six months ago")
	}
	live, err := s.findLiveReporters()
	if err != nil {
		return nil, env.InternalError(err)
	}
	resp := s.complaintMessage(ctx, c, live)
	if req.Receipt == "" { // lookups by receipt return only state and deadlines
		for i := range resp.Steps {
			resp.Steps[i].Words = sealedTexts[i] // Words holds the step's encrypted text
		}
	}
	return resp, nil
}

// liveReporters records, by reporting id, whether an institution is live: fully admitted, and not
// quarantined, suspended or exited. Only live institutions may answer complaints.
type liveReporters map[risk.ID]bool

func (s *Service) findLiveReporters() (liveReporters, error) {
	institutions, err := s.state.Institutions()
	live := liveReporters{}
	for _, institution := range institutions {
		live[institution.Reporter] = institution.Stage == risk.StageLive
	}
	return live, err
}

// effectiveState returns the state of a complaint. If the complaint awaits a reply from a reporter
// that is no longer live, the state is Referred, meaning that the hub decides.
func (l liveReporters) effectiveState(c *risk.Complaint, now int64) risk.ComplaintState {
	state := c.StateAt(now)
	if (state == risk.Open || state == risk.AwaitingDocuments) && !l[c.Reporter] {
		return risk.Referred
	}
	return state
}

// complaintMessage returns a complaint with the fields that the caller is allowed to see.
func (s *Service) complaintMessage(ctx context.Context, complaint *risk.Complaint, live liveReporters) *apiv1.Complaint {
	now := s.currentTime()
	state := live.effectiveState(complaint, now)
	result := &apiv1.Complaint{Id: complaint.ID.String(), Listing: complaint.Listing.String(), Reporter: complaint.Reporter.String(), Ground: complaint.Ground.String(),
		State: state.String(), WaitsFor: state.WaitsFor()}
	if complaint.Basis != 0 {
		result.Basis = complaint.Basis.String()
	}
	if !state.Closed() {
		// complaint.By is the deadline of the party that must act next.
		result.DueMs, result.EndsMs, result.Late = complaint.Due(now), complaint.Ends, now >= complaint.By
	}
	for i, step := range complaint.Steps {
		message := &apiv1.ComplaintStep{AtMs: step.At}
		if i == 0 {
			message.Act = "open"
		} else if step.Act != 0 {
			message.Act = step.Act.String()
		}
		result.Steps = append(result.Steps, message)
	}
	// The hub always sees who filed the complaint. If the hub filed it, nobody else sees the filer.
	// Any other filer is shown to everyone, because the ledger reveals it anyway. The reporter also
	// needs to know the filer in order to encrypt a reply.
	network, err := s.state.Network()
	caller := s.Caller(ctx)
	if caller.Role == identity.RoleHub || err == nil && network != nil && complaint.Filer != network.Hub {
		result.Filer = complaint.Filer.String()
	}
	return result
}

// listPosition is the sort key of a complaint. Open complaints come first, ordered by deadline.
// Closed complaints follow, most recent first.
type listPosition struct {
	isClosed bool
	sortTime int64
	id       risk.ID
}

func complaintPosition(c *risk.Complaint, now int64) listPosition {
	if c.StateAt(now).Closed() {
		return listPosition{true, -c.StateSince(), c.ID}
	}
	return listPosition{false, c.By, c.ID}
}

func (p listPosition) compare(other listPosition) int {
	if p.isClosed != other.isClosed {
		if other.isClosed {
			return -1
		}
		return 1
	}
	return cmp.Or(cmp.Compare(p.sortTime, other.sortTime), slices.Compare(p.id[:], other.id[:]))
}

func (p listPosition) String() string { return fmt.Sprintf("%t.%d.%s", p.isClosed, p.sortTime, p.id) }

func parsePosition(text string) (p listPosition, err error) {
	var id string
	if _, err = fmt.Sscanf(strings.ReplaceAll(text, ".", " "), "%t %d %s", &p.isClosed, &p.sortTime, &id); err == nil {
		p.id, err = risk.ParseID(id)
	}
	if err != nil || p.String() != text {
		return p, env.ErrCursor
	}
	return p, nil
}

func (s *Service) ListComplaints(ctx context.Context, req *apiv1.ListComplaintsRequest) (*apiv1.ListComplaintsResponse, error) {
	live, err := s.findLiveReporters()
	if err != nil {
		return nil, env.InternalError(err)
	}
	forwarded := map[risk.ID]bool{}
	// req.Passed adds the complaints that this institution forwarded to the hub.
	if req.Passed && s.Caller(ctx).Institution == s.Institution() {
		forwarded, _ = s.inbox.ForwardedComplaints()
	}
	matches, err := s.newFilter(req, live, forwarded)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	after, err := env.ParseOptional(req.After, parsePosition)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	limit := int(min(req.Limit, maxPageSize))
	if limit == 0 {
		limit = maxPageSize
	}
	now, resp := s.currentTime(), &apiv1.ListComplaintsResponse{}
	holidays, err := s.state.Holidays()
	if err != nil {
		return nil, env.InternalError(err)
	}
	for _, p := range holidays.Periods { // resp.Closed lists holidays, not closed complaints
		resp.Closed = append(resp.Closed, &apiv1.ClosedPeriod{FromMs: p.From, ToMs: p.To})
	}
	var page []*risk.Complaint
	compare := func(a, b *risk.Complaint) int { return complaintPosition(a, now).compare(complaintPosition(b, now)) }
	err = s.state.Complaints(ctx, func(c *risk.Complaint) {
		if !matches(c, now) {
			return
		}
		resp.Total++
		if req.After != "" && complaintPosition(c, now).compare(after) <= 0 {
			return
		}
		if page = append(page, c); len(page) > 2*limit { // trim early to bound memory use
			slices.SortFunc(page, compare)
			clear(page[limit+1:])
			page = page[:limit+1]
		}
	})
	if err != nil {
		return nil, env.InternalError(err)
	}
	slices.SortFunc(page, compare)
	if len(page) > limit {
		page = page[:limit]
		resp.Next = complaintPosition(page[limit-1], now).String()
	}
	for _, c := range page {
		resp.Complaints = append(resp.Complaints, s.complaintMessage(ctx, c, live))
	}
	return resp, nil
}

// newFilter returns a function that reports whether a complaint matches the request.
func (s *Service) newFilter(req *apiv1.ListComplaintsRequest, live liveReporters, forwarded map[risk.ID]bool) (func(c *risk.Complaint, now int64) bool, error) {
	reporter, err := env.ParseOptional(req.Reporter, env.ParseReporter)
	if err != nil {
		return nil, err
	}
	listing, err := env.ParseOptional(req.Listing, risk.ParseItemID)
	if err != nil {
		return nil, err
	}
	var states []risk.ComplaintState
	for _, name := range req.States {
		state, err := risk.ParseComplaintState(name)
		if err != nil {
			return nil, err
		}
		states = append(states, state)
	}
	return func(c *risk.Complaint, now int64) bool {
		state := live.effectiveState(c, now)
		return (len(states) > 0 && slices.Contains(states, state) || len(states) == 0 && !state.Closed()) &&
			(req.Reporter == "" || c.Reporter == reporter || forwarded[c.ID]) && (req.Listing == "" || c.Listing == listing) &&
			(req.DueBeforeMs == 0 || !state.Closed() && c.By < req.DueBeforeMs)
	}, nil
}

// SealingKeys returns what a client needs to prepare complaints: the public keys for encrypting
// them, and the reporter of each requested listing. If a complaint about a listing would be
// refused, the response also says why.
func (s *Service) SealingKeys(ctx context.Context, req *apiv1.SealingKeysRequest) (*apiv1.SealingKeysResponse, error) {
	keys, err := s.state.SealingKeys()
	if err != nil {
		return nil, env.InternalError(err)
	}
	resp := &apiv1.SealingKeysResponse{}
	if len(req.Listings) > risk.MaxItems {
		return nil, rpcerror.Errorf(problem.Invalid, "listings: the request contains %d listings; at most %d are allowed", len(req.Listings), risk.MaxItems)
	}
	ownReporter, _ := env.ParseOptional(s.Config.Reporter, risk.ParseID) // already validated with the configuration
	pendingListings := map[string]bool{}
	if len(req.Listings) > 0 && s.Caller(ctx).Institution == s.Institution() {
		_, pendingListings = s.inbox.ForwardedComplaints()
	}
	detector := moves.NewDetector(s.state, s.Converter)
	for _, listingID := range req.Listings {
		id, err := risk.ParseItemID(listingID)
		if err != nil {
			return nil, rpcerror.Errorf(problem.Invalid, "listings: %w", err)
		}
		reporter, reporterErr := s.state.ReporterOf(id)
		current, err := detector.Follow(s.checker.Load().Version, id, s.currentTime())
		if err = cmp.Or(reporterErr, err); err != nil {
			return nil, env.InternalError(err)
		}
		resp.CurrentListings = append(resp.CurrentListings, current.String())
		refusal := ""
		if err := s.state.MayComplain(ownReporter, id, s.currentTime()); err != nil {
			riskErr, ok := errors.AsType[*risk.Error](err)
			if !ok {
				return nil, env.InternalError(err)
			}
			refusal = riskErr.Kind.String()
		} else if pendingListings[listingID] {
			refusal = risk.AlreadyExists.String()
		}
		resp.Reporters, resp.Refusals = append(resp.Reporters, reporter), append(resp.Refusals, refusal)
	}
	for _, k := range keys {
		resp.Keys = append(resp.Keys, &apiv1.SealingKey{Reporter: k.Reporter.String(), Algorithm: uint32(k.Algorithm), Public: k.Public, SinceMs: k.Since})
	}
	slices.SortFunc(resp.Keys, func(a, b *apiv1.SealingKey) int { return strings.Compare(a.Reporter, b.Reporter) })
	return resp, nil
}
