// Package registry serves read-only queries on the replicated state: the network and its
// institutions, blacklist listings, rule sets, the policy and protected subjects.
package registry

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Service implements the Registry API.
type Service struct {
	apiv1.UnimplementedRegistryServer
	*env.Env
	store         *store.Store
	checker       *check.Checker
	membershipErr func() error
}

// New returns a Service. membershipErr returns an error if the node's institution has left the
// network.
func New(e *env.Env, st *store.Store, checker *check.Checker, membershipErr func() error) *Service {
	return &Service{Env: e, store: st, checker: checker, membershipErr: membershipErr}
}

// authorizeExport denies bulk reads to the node's institution once it has left the network, so that
// it cannot walk away with the whole blacklist.
func (s *Service) authorizeExport(ctx context.Context) error {
	leftErr := s.membershipErr()
	if leftErr == nil || s.Caller(ctx).Institution != s.Institution() {
		return nil
	}
	return rpcerror.From(leftErr, problem.Forbidden)
}

// awaitSize waits until this node has applied size ledger entries, or until limits.size_wait has
// passed.
func (s *Service) awaitSize(ctx context.Context, size uint64) error {
	return serving.AwaitSize(ctx, s.checker, size, s.Config.Limits.SizeWait)
}

// networkTime returns the time at which checks read listings, in Unix milliseconds.
func (s *Service) networkTime() int64 { return max(s.Now().UnixMilli(), s.checker.Load().Time) }

// Network describes the network and its nodes.
func (s *Service) Network(context.Context, *apiv1.NetworkRequest) (*apiv1.NetworkResponse, error) {
	st := s.store
	network, err := st.Network()
	if err != nil {
		return nil, env.InternalError(err)
	}
	if network == nil {
		return nil, rpcerror.Errorf(problem.NotNow, "this node has not created or joined a network yet")
	}
	nodes, err := st.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	epochs, err := st.Epochs()
	if err != nil {
		return nil, env.InternalError(err)
	}
	view := s.checker.Load()
	response := &apiv1.NetworkResponse{NetworkId: network.ID[:], Name: network.Name, Origin: network.Origin,
		Protocol: network.Protocol, Threshold: uint32(network.Threshold), Hub: network.Hub.String(),
		TimeMs: view.Time, Head: wire.Head(view.Head)}
	for _, e := range epochs.Live {
		response.Epochs = append(response.Epochs, uint32(e.Epoch))
	}
	for _, n := range nodes {
		response.Nodes = append(response.Nodes, &apiv1.Node{Id: n.Node.String(), Name: n.Name, Institution: n.Institution,
			Raft: n.Raft, Api: n.API, Http: n.HTTP, Suffrage: n.Suffrage.String(), LogKey: n.LogKey.Bytes[:]})
	}
	return response, nil
}

// Listings returns all listings about one subject, such as a phone number.
func (s *Service) Listings(ctx context.Context, req *apiv1.ListingsRequest) (*apiv1.ListingsResponse, error) {
	kind, err := risk.ParseKind(req.Kind)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if len(req.Tokens) > risk.MaxLiveEpochs {
		return nil, rpcerror.Errorf(problem.Invalid, "tokens: the request has %d tokens; send one per open epoch, at most %d", len(req.Tokens), risk.MaxLiveEpochs)
	}
	if err := s.awaitSize(ctx, req.MinSize); err != nil {
		return nil, err
	}
	view := s.checker.Load()
	if view.Head.Size == 0 {
		return nil, serving.ErrNoState
	}
	now := max(s.Now().UnixMilli(), view.Time)
	response := &apiv1.ListingsResponse{Head: wire.Head(view.Head)}
	reader := s.store.Reader()
	var all []*risk.ListingDetail
	for _, wantedToken := range req.Tokens {
		if len(wantedToken.Token) != len(risk.Token{}) {
			return nil, rpcerror.Errorf(problem.Invalid, "tokens: each token must be 16 bytes long")
		}
		// StandingAt returns the token's listings, including ended ones.
		records, _, err := reader.StandingAt(view.Version, kind, risk.Token(wantedToken.Token), now)
		if err != nil {
			return nil, env.InternalError(err)
		}
		var details []*risk.ListingDetail
		for i := range records {
			details = append(details, &records[i])
		}
		all = append(all, details...)
		weight := view.Weigh(now, details)
		for _, detail := range details {
			if slices.ContainsFunc(response.Listings, func(l *apiv1.Listing) bool { return l.Id == detail.Listing.ID.String() }) {
				continue // found by both of its tokens
			}
			message := wire.Listing(detail, now)
			message.State = weight.StateOf(detail, now).String()
			if message.Why, err = reader.ChangeReason(view.Version, &detail.Listing); err != nil {
				return nil, env.InternalError(err)
			}
			if message.Findings, err = readFindings(reader, view.Version, detail.Listing.ID); err != nil {
				return nil, env.InternalError(err)
			}
			response.Listings = append(response.Listings, message)
		}
	}
	addSides(response.Listings, now, all)
	return response, nil
}

func readFindings(r *store.Reader, version uint64, id risk.ListingID) (findings []*apiv1.Finding, err error) {
	counts, err := r.FindingsOf(version, id)
	for _, result := range slices.Sorted(maps.Keys(counts)) {
		findings = append(findings, &apiv1.Finding{Result: result.String(), Institutions: counts[result]})
	}
	return findings, err
}

// ExportListings streams listings in the order in which they were reported.
func (s *Service) ExportListings(req *apiv1.ExportListingsRequest, stream grpc.ServerStreamingServer[apiv1.Listing]) error {
	if err := s.authorizeExport(stream.Context()); err != nil {
		return err
	}
	if err := wire.KnownFieldsOnly(req); err != nil { // ignoring an unknown filter would export the wrong set
		return rpcerror.From(err, problem.Invalid)
	}
	reporter, err := env.ParseOptional(req.Reporter, env.ParseReporter)
	if err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	isWanted := func(l *risk.Listing) bool { return req.Reporter == "" || l.Reporter == reporter }
	ctx, stop := context.WithCancel(stream.Context())
	defer stop()
	listings, done := make(chan *apiv1.Listing, exportBuffer), make(chan error, 1)
	go func() {
		defer close(listings)
		done <- s.export(ctx, req.Ended, isWanted, listings)
	}()
	for listing := range listings {
		if err := stream.Send(listing); err != nil {
			return err
		}
	}
	return <-done
}

// An export scans at most exportBuffer listings ahead of the client. It is aborted if the client
// reads nothing for exportTimeout, because the store must keep an old version of the state while
// the scan runs.
const (
	exportBuffer  = 256
	exportTimeout = time.Minute
)

func (s *Service) export(ctx context.Context, includeEnded bool, isWanted func(*risk.Listing) bool, out chan<- *apiv1.Listing) error {
	view := s.checker.Load()
	now := max(s.Now().UnixMilli(), view.Time)
	timeout := time.NewTimer(exportTimeout)
	defer timeout.Stop()
	isExported := func(l *risk.Listing) bool { return isWanted(l) && (includeEnded || l.ActiveAt(now)) }
	return s.store.Export(ctx, isExported, func(detail *risk.ListingDetail) error {
		if !includeEnded && !detail.ActiveAt(now) { // not yet in effect; isExported cannot see the start date
			return nil
		}
		timeout.Reset(exportTimeout)
		select {
		case out <- wire.Listing(detail, now):
			return nil
		case <-timeout.C:
			return rpcerror.WithCode(codes.DeadlineExceeded, problem.Errorf("export: timed out because the client read nothing for %s; save the export to a file before processing it", exportTimeout))
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}

// RuleSets returns all rule sets and reports which is active.
func (s *Service) RuleSets(context.Context, *apiv1.RuleSetsRequest) (*apiv1.RuleSetsResponse, error) {
	sets, err := s.store.RuleSets()
	if err != nil {
		return nil, env.InternalError(err)
	}
	head, err := s.store.RulesHead()
	if err != nil {
		return nil, env.InternalError(err)
	}
	activation, err := s.store.RulesActivation()
	if err != nil {
		return nil, env.InternalError(err)
	}
	staged, err := s.store.StagedRules()
	if err != nil {
		return nil, env.InternalError(err)
	}
	// If a rollback made the current rule set active, TookBack is the version that it replaced.
	// Otherwise TookBack is zero. MayStop limits how many extra payments per million a set may
	// stop, compared with the previous set.
	response := &apiv1.RuleSetsResponse{Active: head.Active, Running: s.checker.Load().ProgramVersion, ActiveSinceMs: activation.Since, TookBack: activation.TookBack, MayStop: staged.ActiveStopLimit}
	if staged.Version != 0 {
		response.Staged = &apiv1.StagedRules{Version: staged.Version, Stage: staged.Stage.String(), MayStop: staged.StopLimitPPM, SinceMs: staged.Since, Institutions: staged.Institutions}
	}
	for _, off := range s.checker.RulesOff() {
		response.Off = append(response.Off, &apiv1.RuleOff{Rule: off.Rule, UntilMs: off.Until})
	}
	for _, set := range sets {
		response.RuleSets = append(response.RuleSets, ruleSetMessage(set))
	}
	return response, nil
}

func ruleSetMessage(set *risk.RuleSet) *apiv1.RuleSet {
	return &apiv1.RuleSet{Version: set.Version, State: set.State.String(), Author: set.Author.String(),
		PublishedAtMs: set.PublishedAt, Hash: set.Hash[:]}
}

// RuleSource returns the text of a rule set.
func (s *Service) RuleSource(_ context.Context, req *apiv1.RuleSourceRequest) (*apiv1.RuleSourceResponse, error) {
	source, set, err := s.store.RuleSource(req.Version)
	if err != nil {
		return nil, env.InternalError(err)
	}
	if set == nil {
		return nil, rpcerror.Errorf(problem.NotFound, "version: rule set %d was not found; see `risknet rules history`", req.Version)
	}
	return &apiv1.RuleSourceResponse{Source: source, RuleSet: ruleSetMessage(set)}, nil
}

// Policy returns the active policy and its predecessor.
func (s *Service) Policy(context.Context, *apiv1.PolicyRequest) (*apiv1.PolicyResponse, error) {
	response := &apiv1.PolicyResponse{Policy: s.checker.Load().Policy().Encode()}
	former, err := s.store.FormerPolicy()
	if err != nil {
		return nil, env.InternalError(err)
	}
	if former != nil {
		response.Former, response.TakenBack = former.Policy.Encode(), former.RolledBack // TakenBack: the former policy was rolled back
	}
	return response, nil
}

// Lives returns the maximum listing lifetimes, one for each risk code.
func (s *Service) Lives(context.Context, *apiv1.LivesRequest) (*apiv1.LivesResponse, error) {
	lifetimes, err := s.store.MaxLifetimes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	response := &apiv1.LivesResponse{OtherDays: uint32(risk.MaxListingMillis / (24 * time.Hour).Milliseconds())}
	for _, l := range lifetimes.Longest {
		response.Lives = append(response.Lives, &apiv1.Life{Code: uint32(l.Code), Days: uint32(l.Days)})
	}
	return response, nil
}

// Protections returns the subjects that are protected, meaning that reports alone cannot block
// their payments.
func (s *Service) Protections(context.Context, *apiv1.ProtectionsRequest) (*apiv1.ProtectionsResponse, error) {
	view := s.checker.Load()
	list, _, err := s.store.Protections()
	if err != nil {
		return nil, env.InternalError(err)
	}
	now := max(s.Now().UnixMilli(), view.Time)
	response := &apiv1.ProtectionsResponse{Head: wire.Head(view.Head)}
	for _, p := range list {
		response.Protections = append(response.Protections, &apiv1.Protection{Id: p.ID.String(), Kind: p.Kind.String(), Scope: wire.Scope(p.Scope),
			Epoch: uint32(p.Body.Epoch), Token: p.Body.Token[:], Covers: p.Body.Covers, Comment: p.Body.Comment,
			SinceMs: p.Since, ExpiresAtMs: p.Expiry, EndedAtMs: p.EndedAt, Active: p.ActiveAt(now)})
	}
	return response, nil
}

// Institutions returns all institutions, with their keys and the track record of their reports.
func (s *Service) Institutions(context.Context, *apiv1.InstitutionsRequest) (*apiv1.InstitutionsResponse, error) {
	institutions, err := s.store.Institutions()
	if err != nil {
		return nil, env.InternalError(err)
	}
	keys, err := s.store.AuthorKeys()
	if err != nil {
		return nil, env.InternalError(err)
	}
	byReporter := map[risk.ID][]*apiv1.AuthorKey{}
	for _, k := range keys {
		byReporter[k.Reporter] = append(byReporter[k.Reporter], &apiv1.AuthorKey{Id: k.Public.ID().String(),
			Public: k.Public.Bytes[:], FromMs: k.From, RetiredAtMs: k.RetiredAt})
	}
	reputations, err := s.store.Reputations()
	if err != nil {
		return nil, env.InternalError(err)
	}
	reputationByReporter := map[risk.ID]risk.Reputation{}
	for _, r := range reputations {
		reputationByReporter[r.Reporter] = r.At(s.networkTime())
	}
	policy := s.checker.Load().Policy()
	response := &apiv1.InstitutionsResponse{}
	for _, inst := range institutions {
		r := reputationByReporter[inst.Reporter]
		response.Institutions = append(response.Institutions, &apiv1.Institution{Reporter: inst.Reporter.String(), Role: inst.Role.String(),
			Commitment: inst.Commitment[:], Keys: uint32(inst.Keys), AdmittedAtMs: inst.AdmittedAt, AuthorKeys: byReporter[inst.Reporter],
			Stage: inst.Stage.String(), Purposes: inst.Purposes.String(),
			Reported: r.Reported, Errors: r.Errors, Good: r.GoodReports(), Precision: uint32(policy.Precision(r))})
	}
	return response, nil
}

// Revocations returns the revoked certificates.
func (s *Service) Revocations(context.Context, *apiv1.RevocationsRequest) (*apiv1.RevocationsResponse, error) {
	list, err := s.store.Revocations()
	if err != nil {
		return nil, env.InternalError(err)
	}
	response := &apiv1.RevocationsResponse{}
	for _, r := range list {
		response.Revocations = append(response.Revocations, &apiv1.Revocation{Fingerprint: r.Fingerprint[:], AtMs: r.At, Reason: r.Reason})
	}
	return response, nil
}
