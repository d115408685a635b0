package registry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/store"
)

// These limits bound the work done for one page. The time limit matters because 10,000 scattered
// disk reads can take seconds.
//
// A page may exceed maxPageReads slightly. A listing's state depends on all listings about the same
// subject (a phone number, for example), so these are always read together.
const (
	maxPageReads    = 10_000
	maxPageTime     = 100 * time.Millisecond
	maxPageListings = 1_000
	maxPageBytes    = 1 << 20
)

// FindListings returns a page of the blacklist listings that match a filter.
func (s *Service) FindListings(ctx context.Context, req *apiv1.FindListingsRequest) (*apiv1.FindListingsResponse, error) {
	if err := s.authorizeExport(ctx); err != nil {
		return nil, err
	}
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	return s.findPage(ctx, req, maxPageReads)
}

func (s *Service) findPage(ctx context.Context, req *apiv1.FindListingsRequest, maxReads int) (*apiv1.FindListingsResponse, error) {
	f, err := parseFilter(req)
	if err != nil {
		return nil, err
	}
	if err := s.awaitSize(ctx, f.after.ledgerSize); err != nil {
		return nil, rpcerror.Errorf(problem.NotNow, "after: the previous page was read at ledger size %d, but this node is only at size %d; retry, use another node, or start over without a cursor", f.after.ledgerSize, s.checker.Load().Head.Size)
	}
	for {
		view := s.checker.Load()
		if view.Head.Size == 0 {
			return nil, serving.ErrNoState
		}
		p := &pageBuilder{listingFilter: f, view: view, now: max(s.Now().UnixMilli(), view.Time), maxReads: maxReads}
		resp, err := p.read(s.store.Reader())
		switch {
		case err == nil:
			return resp, nil
		case !errors.Is(err, store.ErrVersionGone):
			return nil, env.InternalError(err)
		case s.checker.Load() == view:
			return nil, serving.ErrNoState // a snapshot is replacing this state
		}
	}
}

// listingFilter is a decoded request.
type listingFilter struct {
	req      *apiv1.FindListingsRequest
	after    cursor
	reporter risk.ID
	kind     risk.Kind
	list     risk.List
	states   []risk.ListingState
	limit    int
}

func parseFilter(req *apiv1.FindListingsRequest) (listingFilter, error) {
	filter := listingFilter{req: req, limit: int(min(req.Limit, maxPageListings))}
	if filter.limit == 0 {
		filter.limit = maxPageListings
	}
	var errs [5]error
	filter.after, errs[0] = parseCursor(req.After)
	filter.reporter, errs[1] = env.ParseOptional(req.Reporter, env.ParseReporter)
	filter.kind, errs[2] = env.ParseOptional(req.Kind, risk.ParseKind)
	filter.list, errs[3] = env.ParseOptional(req.List, risk.ParseList)
	for _, name := range req.States {
		state, err := risk.ParseListingState(name)
		filter.states, errs[4] = append(filter.states, state), cmp.Or(errs[4], err)
	}
	if cursorKind := filter.after.key.Kind; filter.kind != 0 && cursorKind != 0 && cursorKind != filter.kind {
		errs[0] = problem.Errorf("after: this cursor belongs to a search for a kind other than %s; reuse the previous page's filter, or omit the cursor", filter.kind)
	}
	if err := cmp.Or(errs[:]...); err != nil {
		return filter, rpcerror.From(err, problem.Invalid)
	}
	return filter, nil
}

// keyMatches reports whether the key of a listing passes the filter.
func (f *listingFilter) keyMatches(k *risk.ListingKey) bool {
	return (f.reporter == risk.ID{} || k.Reporter == f.reporter) &&
		(f.list == 0 || k.List == f.list) &&
		(f.req.Code == nil || uint32(k.Code) == *f.req.Code)
}

// matches applies the parts of the filter that need the full record, except for the list of states.
func (f *listingFilter) matches(record *risk.ListingDetail, now int64) bool {
	l := &record.Listing
	end := l.Item.Expiry
	if l.EndedAt != 0 {
		end = min(end, l.EndedAt)
	}
	return (len(f.states) > 0 || f.req.Ended || record.ActiveAt(now)) &&
		(f.req.EndsBeforeMs == 0 || end < f.req.EndsBeforeMs) &&
		l.ChangedAt >= f.req.ChangedSinceMs &&
		(!f.req.Contestable || blame.IsContestable(record)) &&
		(f.req.Epoch == 0 || uint32(record.Body.Epoch) == f.req.Epoch)
}

// pageBuilder builds one page. All its reads see the same version of the state.
type pageBuilder struct {
	listingFilter
	view     *check.View
	now      int64
	maxReads int

	resp           apiv1.FindListingsResponse // resp.Read counts the reads toward maxReads
	responseBytes  int
	weighedSubject store.Key    // the subject for which weight was computed
	weight         risk.Weight  // combined weight of weighedSubject's listings
	sides          *apiv1.Sides // of weighedSubject, until a message carries them
}

func (p *pageBuilder) read(r *store.Reader) (*apiv1.FindListingsResponse, error) {
	lastKey := p.after.key
	started := time.Now()
	isEnd, err := r.ListingsAfter(p.view.Version, lastKey, p.kind, func(pos *store.ListingCursor) (bool, error) {
		if int(p.resp.Read) >= p.maxReads || p.resp.Read > 0 && time.Since(started) >= maxPageTime {
			return false, nil
		}
		p.resp.Read++
		if p.keyMatches(&pos.Key) {
			if isFull, err := p.add(pos); err != nil || isFull {
				return false, err
			}
		}
		lastKey = pos.Key
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	if !isEnd {
		p.resp.Next = cursor{p.view.Head.Size, lastKey}.String()
	}
	p.resp.Head = wire.Head(p.view.Head)
	return &p.resp, nil
}

// add adds a listing to the page if it matches the filter. If the page is full, add returns true,
// and the listing starts the next page.
func (p *pageBuilder) add(pos *store.ListingCursor) (isFull bool, err error) {
	record, err := pos.Listing()
	if err != nil {
		return false, err
	}
	p.resp.Read++
	if !p.matches(record, p.now) {
		return false, nil
	}
	state, err := p.listingState(pos, record)
	if err != nil || len(p.states) > 0 && !slices.Contains(p.states, state) {
		return false, err
	}
	if len(p.resp.Listings) >= p.limit || p.responseBytes >= maxPageBytes {
		return true, nil
	}
	message := wire.Listing(record, p.now)
	message.State = state.String()
	message.Sides, p.sides = p.sides, nil
	p.responseBytes += message.SizeVT()
	p.resp.Listings = append(p.resp.Listings, message)
	return false, nil
}

// listingState computes a listing's state the same way as [Service.Listings], taking the subject's
// other listings into account. Their weight reflects how many independent sources report the subject.
// With only one source, a listing may have to wait for a second report.
func (p *pageBuilder) listingState(pos *store.ListingCursor, record *risk.ListingDetail) (risk.ListingState, error) {
	subject := store.Key{Kind: pos.Key.Kind, Token: pos.Key.Token}
	if subject != p.weighedSubject {
		subjectListings, err := pos.SubjectListings(record, p.now) // all listings about the same subject
		if err != nil {
			return 0, err
		}
		p.resp.Read += uint32(len(subjectListings))
		listings := make([]*risk.ListingDetail, len(subjectListings))
		for i := range subjectListings {
			listings[i] = &subjectListings[i]
		}
		p.weighedSubject, p.weight = subject, p.view.Weigh(p.now, listings)
		if p.req.Contestable {
			p.sides = sidesMessage(p.now, listings)
		}
	}
	return p.weight.StateOf(record, p.now), nil
}
