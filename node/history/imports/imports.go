// Package imports sanity-checks a blacklist before an institution imports it. It counts how many of
// the list's entries appeared in the institution's own recent payments. An unusually high count
// suggests that the list contains legitimate merchants by mistake.
//
//   - imports.go: searches the journal of past checks
//   - shares.go: compares an import with earlier imports of the same list
package imports

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Journal is the record of past checks. Package lookback implements it.
type Journal interface {
	// FindPaid returns the indexes of the tokens (hashed identifiers) that appeared in allowed
	// payments. since is the time of the oldest check in the journal, or zero if the journal is
	// empty.
	FindPaid(kind risk.Kind, tokens []risk.Token) (indexes []uint32, since time.Time, hasJournal bool, err error)
}

// State provides the current listings. The store implements it.
type State interface{ Reader() *store.Reader }

// Service implements the Imports API.
type Service struct {
	apiv1.UnimplementedImportsServer
	*env.Env
	journal Journal
	// Copies fetches the checks of the node's siblings. It must be set before the first call.
	Copies  *copies.Keeper
	state   State
	checker *check.Checker
	lists   *shared.Set // recent imports, by list name
}

// New returns a Service. The state must already be open.
func New(e *env.Env, records *shared.Store, journal Journal, state State, checker *check.Checker) (*Service, error) {
	lists, err := records.Open(shared.Kind{Name: "imports", MaxRecords: maxLists, MaxBytes: maxLists * maxListBytes, TombstoneRetention: 48 * time.Hour})
	return &Service{Env: e, journal: journal, state: state, checker: checker, lists: lists}, err
}

const (
	tokenSize = len(risk.Token{})
	// maxTokens is the maximum number of tokens in a request.
	maxTokens = 1 << 16
)

// FindPaid reports which tokens appeared in recent payments at any of the institution's nodes.
func (s *Service) FindPaid(ctx context.Context, req *apiv1.FindPaidRequest) (*apiv1.FindPaidResponse, error) {
	kind, tokens, err := parseTokens(req)
	if err != nil {
		return nil, err
	}
	s.Copies.CatchUp(ctx)
	resp, err := s.findLocally(kind, tokens)
	if err != nil {
		return nil, err
	}
	resp.Silent = s.Copies.Coverage(0, math.MaxInt64).Uncopied
	resp.Listed, err = s.findListed(req.Reporter, kind, tokens, resp.Paid)
	return resp, err
}

func parseTokens(req *apiv1.FindPaidRequest) (kind risk.Kind, tokens []risk.Token, err error) {
	if len(req.Tokens) == 0 {
		return 0, nil, nil
	}
	if kind, err = risk.ParseKind(req.Kind); err != nil {
		return 0, nil, rpcerror.From(err, problem.Invalid)
	}
	if len(req.Tokens)%tokenSize != 0 || len(req.Tokens) > maxTokens*tokenSize {
		return 0, nil, rpcerror.Errorf(problem.Invalid, "tokens: got %d bytes; expected %d bytes per token and at most %d tokens", len(req.Tokens), tokenSize, maxTokens)
	}
	for chunk := range slices.Chunk(req.Tokens, tokenSize) {
		tokens = append(tokens, risk.Token(chunk))
	}
	return kind, tokens, nil
}

func (s *Service) findLocally(kind risk.Kind, tokens []risk.Token) (*apiv1.FindPaidResponse, error) {
	indexes, since, hasJournal, err := s.journal.FindPaid(kind, tokens)
	if err != nil {
		return nil, env.InternalError(err)
	}
	resp := &apiv1.FindPaidResponse{Paid: indexes}
	if !hasJournal {
		resp.WithoutJournal = []string{s.nodeName()}
	}
	if !since.IsZero() {
		resp.SinceMs = since.UnixMilli()
	}
	return resp, nil
}

// nodeName returns this node's registered name, falling back to its ID.
func (s *Service) nodeName() string {
	nodes, err := s.Nodes()
	if err == nil {
		if i := slices.IndexFunc(nodes, func(n *risk.NodeRecord) bool { return n.Node == s.ID }); i >= 0 {
			return nodes[i].Name
		}
	}
	return s.ID.String()
}

// findListed returns the indexes of the tokens already listed by reporter. It considers
// only the given indexes, and only listings that can stop payments.
func (s *Service) findListed(reporter string, kind risk.Kind, tokens []risk.Token, indexes []uint32) (listed []uint32, err error) {
	reporterID, err := env.ParseOptional(reporter, env.ParseReporter)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if reporterID.IsZero() || len(indexes) == 0 {
		return nil, nil
	}
	view := s.checker.Load()
	now := max(s.Now().UnixMilli(), view.Time)
	reader := s.state.Reader()
	for _, index := range indexes {
		listings, _, err := reader.StandingAt(view.Version, kind, tokens[index], now)
		if err != nil {
			return nil, env.InternalError(err)
		}
		if slices.ContainsFunc(listings, func(listing risk.ListingDetail) bool {
			return listing.Listing.Reporter == reporterID && canStopPayments(&listing, now)
		}) {
			listed = append(listed, index)
		}
	}
	return listed, nil
}

// canStopPayments reports whether a listing can currently stop payments. Watch list entries cannot,
// and neither can entries that identify the victim of a fraud.
func canStopPayments(listing *risk.ListingDetail, now int64) bool {
	return listing.ActiveAt(now) && listing.Listing.Item.List != risk.ListWatch && listing.Body.Part != risk.CaseRoleVictim
}
