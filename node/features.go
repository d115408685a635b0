package node

import (
	"cmp"
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/controls/exceptions"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/node/controls/owncontrols"
	"github.com/risknet/risknet/node/controls/ownlists"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/closeddays"
	"github.com/risknet/risknet/node/history/fills"
	"github.com/risknet/risknet/node/history/imports"
	"github.com/risknet/risknet/node/history/lookback"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/node/history/usual"
	"github.com/risknet/risknet/node/replica/backups"
	"github.com/risknet/risknet/node/replica/callers"
	"github.com/risknet/risknet/node/replica/cluster"
	"github.com/risknet/risknet/node/replica/registry"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/tasks/complaints"
	"github.com/risknet/risknet/node/tasks/conflicts"
	"github.com/risknet/risknet/node/tasks/drafts"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/node/tasks/escrows"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/node/tasks/links"
	"github.com/risknet/risknet/node/tasks/newkey"
	"github.com/risknet/risknet/node/tasks/partners"
	"github.com/risknet/risknet/node/tasks/permits"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// features holds the services that a node offers to an institution's staff and programs. Each
// service is implemented in a subpackage and is created once.
type features struct {
	env             *env.Env
	checkService    func() *serving.Service // returns the same service each time, once the node is open
	shared          *shared.Store           // nil until the state is open
	closedDays      *closeddays.Keeper      // serves final daily payment totals through the Figures API
	cluster         *cluster.Service
	lookback        *lookback.Keeper // nil if this node does not record past checks
	stoppedPayments *lookback.StoppedPayments
	inbox           *inbox.Keeper  // nil until the state is open
	steps           *conflicts.Log // nil until the state is open
	links           *links.Keeper  // nil until the state is open
	imports         *imports.Service
	complaints      *complaints.Service
	answers         *answers.Service
	trials          *trials.Service
	drafts          *drafts.Keeper
	permits         *permits.Service
	registry        *registry.Service
	exceptions      *exceptions.Keeper
	ownLists        *ownlists.Keeper
	endings         *endings.Keeper
	identityChecks  *exceptions.IdentityChecks
	newKey          *newkey.Keeper
	partners        *partners.Service
	escrows         *escrows.Service
	paymentCounts   *usual.Keeper // hourly payment counts; the Counts API
	fills           *fills.Keeper
	losses          *losses.Keeper
	ownControls     *owncontrols.Guard
	backups         *backups.Service
	callers         *callers.Keeper
}

// newEnv returns the environment shared by the features. The node's certificate must be loaded. The
// function Env.Nodes must not be called before the state is open.
func (n *Node) newEnv() *env.Env {
	return &env.Env{Config: &n.cfg, ID: n.id, Identity: n.creds.Identity, Log: n.log, Now: n.now, Closing: n.closing, Caller: callerOf,
		OwnData: &owndata.Registry{}, DownSiblings: &owndata.NodeSet{}, Pacer: n.pacer,
		Nodes: n.newNodeReader(),
		Dial: func(record *risk.NodeRecord) (grpc.ClientConnInterface, error) {
			return n.peers.dial(addressOf(record))
		},
		MayUse: func(caller identity.Identity, resource string) error { return n.access.mayUse(caller, resource) }}
}

// openFeatures opens all features. The state must be open.
func (n *Node) openFeatures() (err error) {
	f := &n.features
	f.shared = shared.New(f.env)
	if f.callers, err = callers.Open(f.env, f.shared, n.creds); err != nil {
		return err
	}
	f.closedDays = closeddays.New(f.env, n.store)
	f.cluster = cluster.New(f.env, n.store, func(ctx context.Context, req *apiv1.NodeStatusRequest) *apiv1.NodeStatusResponse {
		resp := n.Status()
		resp.Alarms = append(resp.Alarms, textsOf(f.callers.AlarmsFor(ctx))...)
		resp.Recording = n.features.recordingFor(ctx, n.disk)
		if callerOf(ctx).Institution == f.env.Institution() {
			resp.OwnControls = f.ownControls.Status()
			resp.HistoryCopies = f.answers.Copies.Status()
			resp.Counters = n.rules.memory.status(f.fills.Status())
		}
		if req.Process != "" {
			n.replication.answerCloneQuery(ctx, req, resp)
		}
		return resp
	})
	if f.lookback, err = lookback.Open(f.env, n.store, n.checker, n.disk.readOnlyReason); err != nil {
		return err
	}
	if f.inbox, err = inbox.OpenKeeper(f.env, f.shared, n.store, n.checker, f.lookback, n.institution.reporterID); err != nil {
		return err
	}
	if f.steps, err = conflicts.Open(f.env, f.shared, f.inbox.Box); err != nil {
		return err
	}
	f.inbox.OnOwnEvents = f.steps.RecordEvents
	if f.links, err = links.Open(f.env, f.shared, n.store, n.checker, f.inbox.Box); err != nil {
		return err
	}
	if f.imports, err = imports.New(f.env, f.shared, f.lookback, n.store, n.checker); err != nil {
		return err
	}
	if f.complaints, err = complaints.New(f.env, f.shared, n.store, n.checker, f.inbox); err != nil {
		return err
	}
	if f.paymentCounts, err = usual.New(f.env, f.shared, n.store, func() uint64 { return n.checker.Load().Head.Size }, f.inbox, n.institution.reporterID); err != nil {
		return err
	}
	if n.env.Counting != nil {
		n.env.Counting(f.paymentCounts.SaveDemoCounts)
	}
	if f.drafts, err = drafts.New(f.env, f.shared, n.store); err != nil {
		return err
	}
	if f.exceptions, err = exceptions.New(f.env, n.store, n.checker, n.refreshKeys); err != nil {
		return err
	}
	if f.ownLists, err = ownlists.Open(f.env, f.shared, n.checker, f.exceptions.UseScopes); err != nil {
		return err
	}
	f.ownLists.Epochs = n.store.Epochs
	f.endings = endings.New(f.env, f.inbox.Box, n.checker, f.ownLists, endings.ListingsOf(n.store))
	f.env.FreeBytes = func() int64 { return int64(n.disk.freeBytes.Load()) }
	beforeWriting := func() error {
		f.fills.Flush() // so a killed process has counted each decision that it has stored
		return n.disk.readOnlyReason()
	}
	if f.answers, err = answers.Open(f.env, beforeWriting, n.keys); err != nil {
		return err
	}
	f.imports.Copies = f.answers.Copies
	f.answers.OnUnmatched, f.answers.LostAt = f.inbox.NoteUnmatchedOutcome, f.losses.LostAt
	f.answers.RequireCaller = func(ctx context.Context) error { return n.features.checkService().RequireCaller(ctx) }
	f.answers.AwaitCounters = f.fills.AwaitPayments
	if err = f.followTokenKeys(n.store, n.checker, n.ready); err != nil {
		return err
	}
	if err = f.lookback.UseLog(f.answers.Checks); err != nil {
		return err
	}
	if f.answers.Archive != nil {
		f.answers.Archive.OnNewOutcomes = func(ctx context.Context, approved, frauds []*apiv1.Decision) {
			f.endIdentityChecks(ctx, approved, frauds)
			f.exceptions.EndReleases(ctx, frauds)
		}
		outcomeCounting{}.Connect(f.answers.Archive, n.checker)
	}
	f.trials = trials.NewService(f.env, f.answers, n.checker, n.store)
	f.trials.Counters = outcomeCounting{}
	if err = f.trials.OpenMemberRefusals(f.shared, f.inbox); err != nil {
		return err
	}
	f.stoppedPayments = lookback.NewStoppedPayments(f.lookback, f.answers, f.trials.NewRechecker(n.keys.CoversAllListings))
	f.registry = registry.New(f.env, n.store, n.checker, n.institution.membershipError)
	checkService := lazyCheckService{get: f.checkService, maxAge: n.cfg.Stale.MaxAge}
	f.permits = permits.New(f.env, n.store, n.checker, &n.keys.Permits, checkService)
	if f.identityChecks, err = exceptions.NewIdentityChecks(f.env, n.checker, checkService); err != nil {
		return err
	}
	f.identityChecks.Failures = unverifiedPayments{n.checker, f.answers, f.fills}
	f.identityChecks.Payments = verifiedPayments{checkService, f.answers}
	if f.partners, err = n.openPartners(); err != nil {
		return err
	}
	return f.openEscrows(&escrows.Network{Env: f.env, Store: n.store, Checker: n.checker, Keys: n.keys, Checks: checkService}, n.ready)
}

// lazyCheckService gives other features the service that answers checks. Do not use it before the node is open.
type lazyCheckService struct {
	get    func() *serving.Service
	maxAge time.Duration
}

func (c lazyCheckService) Payer(caller identity.Identity, subjects []*apiv1.Subject) ([]check.Subject, error) {
	return c.get().Payer(caller, subjects)
}

func (c lazyCheckService) StrictestListingAdvice(ctx context.Context, req *apiv1.CheckRequest, caller identity.Identity) (risk.Advice, uint64, error) {
	req.MaxAgeMs = c.maxAge.Milliseconds() // only payments rely on the last good copy
	return c.get().StrictestListingAdvice(ctx, req, caller)
}

// openPartners opens the service that exchanges messages with other institutions. The service uses
// the clock that is corrected for known skew, because recipients reject messages with a future
// timestamp.
func (n *Node) openPartners() (*partners.Service, error) {
	e := *n.features.env
	e.Now = func() time.Time {
		if n.replication == nil { // the state is being opened
			return n.now()
		}
		return n.replication.clocks.correctedNow()
	}
	return partners.Open(&e, n.recovery.self.Number, partners.Dependencies{State: n.store, Inbox: n.features.inbox.Box, MembershipError: n.institution.membershipError,
		Answers: n.features.answers, Tokenize: n.keys.ExactTokens, Complaints: n.store, ReporterID: n.institution.reporterID,
		Listing: func(id risk.ListingID) (*risk.ListingDetail, error) {
			return n.store.Reader().ByID(n.store.Version(), id)
		},
		Signer: func(origin string) (ledger.Signer, error) {
			s, err := n.checkpoints.signersFor(origin)
			if err != nil {
				return nil, err
			}
			return s.signer, nil
		},
		RequireEditor:    func(caller identity.Identity) error { return n.access.requireEditor(caller) }, // n.access is set later
		IsLive:           func() bool { return !n.institution.answerUsage.IsAdvisoryOnly() },
		IsClockConfirmed: func() bool { return n.ready() == nil }})
}

// register registers the features' gRPC services.
func (f *features) register(server grpc.ServiceRegistrar) {
	apiv1.RegisterFiguresServer(server, conflicts.FiguresServer{FiguresServer: f.closedDays, Log: f.steps})
	apiv1.RegisterClusterServer(server, f.cluster)
	apiv1.RegisterInboxServer(server, conflicts.InboxServer{InboxServer: f.inbox, Log: f.steps})
	apiv1.RegisterLinksServer(server, conflicts.LinksServer{LinksServer: f.links, Log: f.steps})
	apiv1.RegisterComplaintsServer(server, f.complaints)
	apiv1.RegisterFeedServer(server, f.answers.Feed())
	apiv1.RegisterCountsServer(server, f.paymentCounts)
	apiv1.RegisterTrialsServer(server, f.trials)
	apiv1.RegisterPermitsServer(server, f.permits)
	apiv1.RegisterRegistryServer(server, f.registry)
	apiv1.RegisterOverridesServer(server, conflicts.OverridesServer{OverridesServer: f.exceptions, Log: f.steps})
	apiv1.RegisterOwnListsServer(server, f.ownLists)
	apiv1.RegisterAlertsServer(server, lookback.NewService(f.lookback))
	apiv1.RegisterAttestationsServer(server, f.identityChecks)
	apiv1.RegisterHoldsServer(server, conflicts.HoldsServer{HoldsServer: f.partners, Log: f.steps})
	apiv1.RegisterEscrowsServer(server, conflicts.EscrowsServer{EscrowsServer: f.escrows, Log: f.steps})
	apiv1.RegisterWarningsServer(server, f.partners)
	apiv1.RegisterPartnersServer(server, conflicts.PartnersServer{PartnersServer: f.partners, Log: f.steps})
}

// run runs the background work of all features until the context ends.
func (f *features) run(ctx context.Context, group *errgroup.Group) {
	group.Go(func() error {
		siblings.Run(ctx, f.env, f.env.OwnData.CopySteps()...)
		return nil
	})
	group.Go(func() error { return f.callers.Run(ctx) })
	group.Go(func() error { return f.closedDays.Run(ctx) })
	group.Go(func() error { return reopenIfDamaged(f.lookback.Run(ctx)) })
	group.Go(func() error { return f.stoppedPayments.Run(ctx) })
	group.Go(func() error { return f.losses.Run(ctx) })
	group.Go(func() error { return f.ownControls.Run(ctx) })
	group.Go(func() error { return f.inbox.Run(ctx) })
	group.Go(func() error { return f.links.Run(ctx) })
	group.Go(func() error { return f.answers.Run(ctx) })
	group.Go(func() error { return f.trials.Run(ctx) })
	group.Go(func() error { return f.exceptions.Run(ctx) })
	group.Go(func() error { return f.endings.Run(ctx) })
	group.Go(func() error { return f.newKey.Run(ctx) })
	group.Go(func() error { return f.partners.Run(ctx) })
	group.Go(func() error { return f.escrows.Run(ctx) })
	group.Go(func() error { return f.paymentCounts.Run(ctx) })
	group.Go(func() error { return f.fills.Run(ctx) })
}

// flush writes the features' buffered data to disk. It does nothing if abandoned is true, which
// simulates a crash.
func (f *features) flush(abandoned bool) error {
	if abandoned {
		return nil
	}
	err := f.lookback.Flush()
	if f.paymentCounts != nil { // nil if the state was never opened
		err = errors.Join(err, f.paymentCounts.Flush())
	}
	return err
}

// close closes the features' files.
func (f *features) close() error {
	err := errors.Join(f.shared.Close(), f.lookback.Close(), f.partners.Close())
	if f.inbox != nil { // nil if the state was never opened
		err = errors.Join(err, f.inbox.Close())
	}
	if f.answers != nil {
		err = errors.Join(err, f.answers.Close())
	}
	return err
}

// openEscrows opens the escrow service. It shares a signing key and a clock with f.partners (the
// service that puts payouts on hold), so f.partners must already be open.
func (f *features) openEscrows(merchantFinder *escrows.Network, ready func() error) (err error) {
	holds := f.partners
	// holds.MembershipError returns an error if the institution has left the network.
	f.escrows, err = escrows.Open(holds.Env, f.shared, escrows.Dependencies{Merchants: merchantFinder, Inbox: f.inbox.Box, Holds: holds, Signer: holds.Signer, Ready: ready,
		IsPaused: f.losses.PausesEscrows,
		IsLive:   func() bool { return holds.IsLive() && holds.MembershipError() == nil },
		LedgerName: func() (string, error) {
			net, err := merchantFinder.Store.Network()
			if err != nil || net == nil {
				return "", errors.Join(err, errors.New("this node has not joined a network yet"))
			}
			return net.Origin, nil
		}})
	return err
}

// countLeftBehind returns the exceptions and entries of own lists that would end with the old token key.
func (f *features) countLeftBehind(oldest, newest risk.Epoch) uint64 {
	return f.exceptions.CountWithoutNewestToken(oldest, newest) + f.ownLists.CountBefore(newest) - f.ownLists.CountBefore(oldest)
}

// oldestSubjectEpoch returns the oldest token key on which a watch or an open escrow depends, or 0.
func (f *features) oldestSubjectEpoch() uint32 {
	watched, escrowed := f.inbox.OldestWatchedEpoch(), f.escrows.OldestEpoch()
	return min(cmp.Or(watched, escrowed), cmp.Or(escrowed, watched))
}
