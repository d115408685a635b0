package usual

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// This file warns an institution about its own faulty import.
//
// A hint is a notice that a bulk import of listings is stopping unusually many payments. The
// importing institution, called the reporter, should be warned. But other members know the reporter
// only by a pseudonymous ID and cannot contact its nodes. So each node sends its hints to the hub,
// the network's central institution, and polls the hub for hints about its own imports.
//
// A hint contains only a reporter ID and a time, both of which are already in the ledger. It
// contains no payment data.

const (
	exchangeInterval = 10 * time.Second
	exchangeTimeout  = 10 * time.Second
	// hubCheckInterval is how long peerInfo.belongsToHub is cached.
	hubCheckInterval = time.Hour
	// maxHintsPerDay limits the hints that the hub accepts from one institution, since a member
	// could fabricate them.
	maxHintsPerDay = 5
	hintRetention  = 7 * 24 * time.Hour
)

// hints is the part of a [Keeper] that exchanges hints with other institutions.
type hints struct {
	records    *shared.Set
	wakeSignal chan struct{} // capacity 1; wakes exchangeHints

	// receiveMu lets the hub handle one hint at a time, so that concurrent hints cannot exceed
	// maxHintsPerDay.
	receiveMu sync.Mutex

	// The following fields are owned by the exchangeHints goroutine.
	peers           map[risk.ID]*peerInfo
	finishedImports map[string]bool // imports whose inbox entries are final
	exchangeErrors  errorLogger
}

// peerInfo describes a node of another institution.
type peerInfo struct {
	nextCheck    time.Time // when belongsToHub expires
	belongsToHub bool
}

func (h *hints) open(records *shared.Store) (err error) {
	h.wakeSignal, h.peers, h.finishedImports = make(chan struct{}, 1), map[risk.ID]*peerInfo{}, map[string]bool{}
	h.records, err = records.Open(shared.Kind{Name: "hints", MaxRecords: 10_000, MaxBytes: 4 << 20, TombstoneRetention: hintRetention})
	return err
}

// Record ID prefixes. The last two are used only on the hub's nodes.
const (
	unsentPrefix   = "noticed/"  // + REPORTER/TIME; a hint not yet sent to the hub
	hintPrefix     = "hint/"     // + REPORTER/TIME/SENDER; the value is the import's start time
	reporterPrefix = "reporter/" // + INSTITUTION; the value is the institution's claimed reporter ID
)

// recordHint queues a hint about an import. The queue is shared, so any node of the institution may
// send the hint.
func (k *Keeper) recordHint(run *importrun.Import) error {
	id := unsentPrefix + run.Reporter.String() + "/" + strconv.FormatInt(run.At, 10)
	if err := k.hints.records.Put(shared.Record{ID: id, EndsAt: k.Now().Add(hintRetention).UnixMilli()}); err != nil {
		return err
	}
	select {
	case k.hints.wakeSignal <- struct{}{}:
	default: // a signal is pending
	}
	return nil
}

// unsentHints returns up to maxHintsPerDay queued hints and their record IDs.
func (h *hints) unsentHints() (unsent []*apiv1.ListingHint, ids []string) {
	for r := range h.records.All() {
		if rest, ok := strings.CutPrefix(r.ID, unsentPrefix); ok && len(unsent) < maxHintsPerDay {
			reporter, timeText, _ := strings.Cut(rest, "/")
			sinceMillis, _ := strconv.ParseInt(timeText, 10, 64)
			unsent, ids = append(unsent, &apiv1.ListingHint{Reporter: reporter, SinceMs: sinceMillis}), append(ids, r.ID)
		}
	}
	return unsent, ids
}

func (k *Keeper) exchangeHints(ctx context.Context) {
	schedule := loop.Schedule{Every: exchangeInterval, Wake: k.hints.wakeSignal}
	for range schedule.Rounds(ctx) {
		if err := k.exchangeOnce(ctx); ctx.Err() == nil {
			k.hints.exchangeErrors.logOnce(k.Log, "cannot exchange hints about listings with the hub", err)
		}
	}
}

// exchangeOnce sends the queued hints to the hub, and creates an inbox entry for each hint received
// about this institution's imports. On a hub node, it also refreshes the entries about other
// reporters.
func (k *Keeper) exchangeOnce(ctx context.Context) error {
	ownReporter := k.reporterID()
	unsent, ids := k.hints.unsentHints()
	if ownReporter.IsZero() && len(unsent) == 0 {
		return nil
	}
	req, resp := &apiv1.ExchangeHintsRequest{Noticed: unsent}, (*apiv1.ExchangeHintsResponse)(nil) // Noticed holds outgoing hints
	if !ownReporter.IsZero() {
		req.Reporter = ownReporter.String()
	}
	if k.isHubNode() {
		var err error
		if resp, err = k.receiveHints(k.Institution(), req); err != nil && !isRefused(err) {
			return err
		}
	} else {
		nodes, err := k.hubNodes(ctx)
		if err != nil {
			return err
		}
		if len(nodes) == 0 {
			return nil // no hub node is reachable yet
		}
		for _, node := range nodes {
			if resp, err = k.exchangeWith(ctx, node, req); err == nil || isRefused(err) {
				break
			}
		}
		if err != nil && !isRefused(err) {
			return err
		}
	}
	if err := k.hints.records.Remove(ids...); err != nil {
		return err
	}
	for _, hint := range resp.GetAboutYou() { // hints about this institution's imports
		if err := k.refreshSuspectEntry(ownReporter, hint.SinceMs, ""); err != nil {
			return err
		}
	}
	if !k.isHubNode() {
		return nil
	}
	for r := range k.hints.records.All() {
		rest, ok := strings.CutPrefix(r.ID, hintPrefix)
		reporter, err := risk.ParseID(rest[:min(len(rest), 2*len(ownReporter))])
		if !ok || err != nil {
			continue
		}
		importStart, _ := strconv.ParseInt(r.Value, 10, 64)
		if err := k.refreshSuspectEntry(reporter, importStart, reporter.String()); err != nil {
			return err
		}
	}
	return nil
}

// refreshSuspectEntry creates or updates the inbox entry about the suspect import that was in
// progress at unixMillis. Once the import has finished, further calls do nothing.
func (k *Keeper) refreshSuspectEntry(reporter risk.ID, unixMillis int64, reporterName string) error {
	importKey, now := reporter.String()+strconv.FormatInt(unixMillis, 10), k.Now().UnixMilli()
	if k.hints.finishedImports[importKey] {
		return nil
	}
	run, err := findImport(k.state, k.ledgerSize(), reporter, unixMillis)
	if err == nil && run != nil {
		err = k.putSuspectEntry(run, reporterName)
	}
	if err != nil {
		return err
	}
	// run is nil if the import has not been replicated to this node yet. Keep trying for an hour. An
	// import is finished once it has been idle for longer than any pause allowed within an import.
	// The longest such pause comes before its final commands, which remove listings.
	k.hints.finishedImports[importKey] = run != nil && now-run.End > importrun.MaxPauseBeforeRemovals || now-unixMillis > time.Hour.Milliseconds()
	return nil
}

// isRefused reports whether the hub rejected the hints. Rejected hints are not retried.
func isRefused(err error) bool {
	return slices.Contains([]codes.Code{codes.InvalidArgument, codes.ResourceExhausted}, status.Code(err))
}

func (k *Keeper) exchangeWith(ctx context.Context, node *risk.NodeRecord, req *apiv1.ExchangeHintsRequest) (*apiv1.ExchangeHintsResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	conn, err := k.Dial(node)
	if err != nil {
		return nil, err
	}
	return apiv1.NewHintsClient(conn).ExchangeHints(ctx, req)
}

// hubNodes returns the hub's nodes. The ledger does not record which nodes these are, so hubNodes
// probes the nodes of all other institutions with an empty request. If two institutions claim to be
// the hub, it returns an error, so that neither receives a hint.
func (k *Keeper) hubNodes(ctx context.Context) (nodesOfHub []*risk.NodeRecord, err error) {
	nodes, err := k.OtherNodes()
	if err != nil {
		return nil, err
	}
	var nodesToProbe []*risk.NodeRecord
	for _, node := range nodes {
		if node.Institution == k.Institution() {
			continue
		}
		if k.hints.peers[node.Node] == nil {
			k.hints.peers[node.Node] = &peerInfo{}
		}
		if !k.Now().Before(k.hints.peers[node.Node].nextCheck) {
			nodesToProbe = append(nodesToProbe, node)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	_, errs := env.CallEach(k.Env, nodesToProbe, func(conn grpc.ClientConnInterface) (*apiv1.ExchangeHintsResponse, error) {
		return apiv1.NewHintsClient(conn).ExchangeHints(ctx, &apiv1.ExchangeHintsRequest{})
	})
	for i, node := range nodesToProbe {
		switch peer := k.hints.peers[node.Node]; status.Code(errs[i]) {
		case codes.OK, codes.FailedPrecondition, codes.PermissionDenied:
			// Only a hub node returns OK. The two error codes come from other nodes.
			// After any other error, the node is probed again.
			peer.belongsToHub, peer.nextCheck = errs[i] == nil, k.Now().Add(hubCheckInterval)
		}
	}
	for _, node := range nodes {
		if peer := k.hints.peers[node.Node]; peer == nil || !peer.belongsToHub {
			continue
		}
		if len(nodesOfHub) > 0 && nodesOfHub[0].Institution != node.Institution {
			return nil, status.Errorf(codes.FailedPrecondition, "nodes of %s and of %s both claim to belong to the hub; ask the hub which claim is true", nodesOfHub[0].Institution, node.Institution)
		}
		nodesOfHub = append(nodesOfHub, node)
	}
	return nodesOfHub, nil
}

func (k *Keeper) isHubNode() bool {
	net, err := k.state.Network()
	return err == nil && net != nil && k.Config.Reporter == net.Hub.String()
}

// ExchangeHints receives hints from other institutions, and returns hints about the caller's listings. Only
// a node of the hub accepts this call.
func (k *Keeper) ExchangeHints(ctx context.Context, req *apiv1.ExchangeHintsRequest) (*apiv1.ExchangeHintsResponse, error) {
	if !k.isHubNode() {
		return nil, status.Error(codes.FailedPrecondition, "this node does not belong to the hub")
	}
	return k.receiveHints(k.Caller(ctx).Institution, req)
}

func (k *Keeper) receiveHints(member string, req *apiv1.ExchangeHintsRequest) (*apiv1.ExchangeHintsResponse, error) {
	if len(req.Noticed) > maxHintsPerDay {
		return nil, status.Errorf(codes.InvalidArgument, "noticed: the request has %d hints; at most %d are allowed", len(req.Noticed), maxHintsPerDay)
	}
	var firstErr error
	for _, hint := range req.Noticed {
		firstErr = cmp.Or(firstErr, k.receiveHint(member, hint))
	}
	if firstErr != nil {
		return nil, firstErr
	}
	if req.Reporter == "" {
		return &apiv1.ExchangeHintsResponse{}, nil
	}
	claimedReporter, err := env.ParseReporter(req.Reporter)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if err := k.hints.records.Put(shared.Record{ID: reporterPrefix + member, Value: claimedReporter.String()}); err != nil {
		return nil, err
	}
	resp, seen := &apiv1.ExchangeHintsResponse{}, map[int64]bool{}
	for r := range k.hints.records.All() {
		if strings.HasPrefix(r.ID, reporterPrefix) && r.ID != reporterPrefix+member && r.Value == claimedReporter.String() {
			k.Log.Warn("two institutions claim the same reporter id, so neither will receive hints about imports under that id", "reporter", claimedReporter.String(), "institutions", member+", "+strings.TrimPrefix(r.ID, reporterPrefix))
			return &apiv1.ExchangeHintsResponse{}, nil
		}
		if importStart, _ := strconv.ParseInt(r.Value, 10, 64); strings.HasPrefix(r.ID, hintPrefix+claimedReporter.String()+"/") && !seen[importStart] {
			seen[importStart] = true
			resp.AboutYou = append(resp.AboutYou, &apiv1.ListingHint{Reporter: claimedReporter.String(), SinceMs: importStart})
		}
	}
	slices.SortFunc(resp.AboutYou, func(a, b *apiv1.ListingHint) int { return cmp.Compare(a.SinceMs, b.SinceMs) })
	return resp, nil
}

// receiveHint records a hint and creates the hub's inbox entry. It rejects hints about nonexistent
// imports. Each hint costs a ledger scan, so hints are rate-limited per member.
func (k *Keeper) receiveHint(member string, hint *apiv1.ListingHint) error {
	reporter, err := env.ParseReporter(hint.Reporter)
	if err != nil {
		return status.Errorf(codes.InvalidArgument, "noticed: %v", err)
	}
	k.hints.receiveMu.Lock()
	defer k.hints.receiveMu.Unlock()
	id, hintsToday := hintPrefix+reporter.String()+"/"+strconv.FormatInt(hint.SinceMs, 10)+"/"+member, 0
	for r := range k.hints.records.All() {
		if r.ID == id {
			return nil
		}
		if strings.HasPrefix(r.ID, hintPrefix) && strings.HasSuffix(r.ID, "/"+member) && k.Now().Sub(time.UnixMilli(r.ChangedAt)) < 24*time.Hour {
			hintsToday++
		}
	}
	if hintsToday >= maxHintsPerDay {
		return status.Errorf(codes.ResourceExhausted, "noticed: this institution has reached the limit of %d hints in 24 hours; contact the hub", hintsToday)
	}
	run, err := findImport(k.state, k.ledgerSize(), reporter, hint.SinceMs)
	if err != nil {
		return env.InternalError(err)
	}
	if newest, _, _ := importrun.Read(k.state, k.ledgerSize()-1); run == nil && newest != nil && newest.At < hint.SinceMs {
		return status.Error(codes.Unavailable, "noticed: the listings have not been replicated to this node yet; try again")
	}
	if run == nil {
		return status.Errorf(codes.InvalidArgument, "noticed: %s reported no listings at %s", reporter, time.UnixMilli(hint.SinceMs).UTC().Format(time.RFC3339))
	}
	k.Log.Info("unverified report from a member: new listings are stopping an unusually high share of payments", "reporter", reporter.String(), "member", member, "leaves", strconv.FormatUint(run.From, 10)+"-"+strconv.FormatUint(run.To-1, 10))
	if err := k.hints.records.Put(shared.Record{ID: id, Value: strconv.FormatInt(run.At, 10), EndsAt: k.Now().Add(hintRetention).UnixMilli()}); err != nil {
		return err
	}
	return k.putSuspectEntry(run, reporter.String())
}

// putSuspectEntry creates the inbox entry about a suspect import, or updates it if the import has
// grown. Hints from several members share one entry. The reporter argument is empty except at the
// hub.
func (k *Keeper) putSuspectEntry(run *importrun.Import, reporter string) error {
	if run.Reporter == k.reporterID() { // the hub's own import
		reporter = ""
	}
	id := strings.TrimSuffix(suspectEntryID+"-"+reporter, "-")
	if e := k.inbox.Get(id); e != nil && (e.UndoFrom > run.From || e.UndoFrom == run.From && e.UndoTo >= run.To) {
		return nil
	}
	return k.inbox.Put(id, func(e *apiv1.InboxEntry) (needsAction bool) {
		if needsAction = e.UndoFrom != run.From; needsAction {
			e.Reason = "" // left over from an earlier, undone import
		}
		e.What, e.Reporter, e.SinceMs, e.Count, e.UndoFrom, e.UndoTo = "listings_doubted", reporter, run.At, uint32(run.Listings), run.From, run.To
		return needsAction
	})
}
