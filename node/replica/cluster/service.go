// Package cluster reports the status of the network's nodes, and streams backups of the replicated
// state.
//
//   - service.go: reports the status of one node or of all nodes
//   - warnings.go: lists pending administrative tasks
//   - backup.go: streams a backup
//   - lastbackup.go: tracks the time of the last verified backup
package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/replica/callers"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Service implements the Cluster API.
type Service struct {
	apiv1.UnimplementedClusterServer
	*env.Env
	state         *store.Store
	localStatus   func(context.Context, *apiv1.NodeStatusRequest) *apiv1.NodeStatusResponse
	backupMu      sync.Mutex // one backup at a time
	backups       *backupTracker
	departures    departureIndex // for warnings about institutions that have left
	countTimedOut atomic.Bool    // the last count of listings timed out
}

// New returns a Service. localStatus must return the status of this node.
func New(e *env.Env, state *store.Store, localStatus func(context.Context, *apiv1.NodeStatusRequest) *apiv1.NodeStatusResponse) *Service {
	return &Service{Env: e, state: state, localStatus: localStatus, backups: loadBackupTracker(e)}
}

func (s *Service) NodeStatus(ctx context.Context, req *apiv1.NodeStatusRequest) (*apiv1.NodeStatusResponse, error) {
	if len(metadata.ValueFromIncomingContext(ctx, countKey)) > 0 {
		return s.statusWithCount(ctx), nil
	}
	return s.localStatus(ctx, req), nil
}

// countKey is a gRPC metadata key. If a status request has it, the response includes the number of
// listings in force. Counting is opt-in because nodes poll each other often, and counting takes a
// second per million listings.
const countKey = "risknet-count"

// countTimeout is how long a status request waits for the listings to be counted. Counting ten
// million listings takes 10 s. After a timeout, the wait drops to one millisecond. It returns to
// countTimeout once a count arrives in time.
const countTimeout = 300 * time.Millisecond

// statusWithCount returns the status of this node. It includes the number of listings in force if the
// count finishes in time.
func (s *Service) statusWithCount(ctx context.Context) *apiv1.NodeStatusResponse {
	nodeStatus := s.localStatus(ctx, &apiv1.NodeStatusRequest{})
	timeout := countTimeout
	if s.countTimedOut.Load() {
		timeout = time.Millisecond
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() { s.countTimedOut.Store(ctx.Err() != nil) }()
	if n, isReady := s.state.CountInForce(s.Pacer.Scan(ctx), s.Now().UnixMilli()); isReady {
		nodeStatus.InForce = &n
	}
	return nodeStatus
}

// Status queries all nodes concurrently and returns one row per node.
func (s *Service) Status(ctx context.Context, _ *apiv1.StatusRequest) (*apiv1.StatusResponse, error) {
	nodes, err := s.state.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, countKey, "1")
	resp := &apiv1.StatusResponse{Rows: make([]*apiv1.StatusRow, len(nodes))}
	var wg sync.WaitGroup
	for i, n := range nodes {
		wg.Go(func() { resp.Rows[i] = s.fetchRow(ctx, n) })
	}
	resp.Warnings = s.Warnings(ctx)
	wg.Wait()
	maxSize := uint64(0)
	for _, row := range resp.Rows {
		maxSize = max(maxSize, row.Size)
	}
	for _, row := range resp.Rows {
		row.Lag = maxSize - row.Size
	}
	return resp, nil
}

func (s *Service) fetchRow(ctx context.Context, n *risk.NodeRecord) *apiv1.StatusRow {
	row := &apiv1.StatusRow{Name: n.Name, Role: "down", Institution: n.Institution}
	var nodeStatus *apiv1.NodeStatusResponse
	if n.Node == s.ID {
		nodeStatus = s.statusWithCount(ctx)
	} else {
		conn, err := s.Dial(n)
		if err != nil {
			return row
		}
		if n.Institution == s.Institution() && s.Caller(ctx).Institution == n.Institution {
			ctx = callers.RequestAlarms(ctx)
		}
		if nodeStatus, err = apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{}); err != nil {
			return row
		}
	}
	row.Role, row.Size, row.Root, row.Digest = nodeStatus.Role, nodeStatus.Size, nodeStatus.Root, nodeStatus.Digest
	row.AgeMs, row.Listings, row.RulesVersion = nodeStatus.AgeMs, nodeStatus.Listings, nodeStatus.RulesVersion
	row.LedgerFrom, row.TokenEpochs = nodeStatus.LedgerFrom, nodeStatus.TokenEpochs
	// An exception is an institution's custom advice for one identifier. ExceptionsLeftBehind
	// counts the exceptions that are not yet hashed with the newest key. ExceptionsAlone means that
	// the node has no recent copy from another node of its institution.
	row.CertificateExpiresAtMs, row.ExceptionsLeftBehind = nodeStatus.CertificateExpiresAtMs, nodeStatus.ExceptionsLeftBehind
	row.OldestSubjectEpoch, row.HasOldMerchantPairs = nodeStatus.OldestSubjectEpoch, nodeStatus.HasOldMerchantPairs
	// AppliesProtocol is the newest protocol version that the node supports.
	row.AppliesProtocol, row.ExceptionsAlone = nodeStatus.AppliesProtocol, nodeStatus.ExceptionsAlone
	row.TokenCommitments, row.ReporterMissing = nodeStatus.TokenCommitments, nodeStatus.ReporterMissing
	row.Alarms, row.InForce, row.Payments = nodeStatus.Alarms, nodeStatus.InForce, nodeStatus.Payments
	hasOwnPart := nodeStatus.Recording != nil || nodeStatus.OwnControls != nil || nodeStatus.Counters != nil
	if hasOwnPart && s.Caller(ctx).Institution == n.Institution {
		row.Recording, row.OwnControls, row.Counters = nodeStatus.Recording, nodeStatus.OwnControls, nodeStatus.Counters
		row.HistoryCopies = nodeStatus.HistoryCopies
	}
	return row
}
