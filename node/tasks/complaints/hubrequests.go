package complaints

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// A node forwards two kinds of request to the hub, the institution that operates the network:
// complaints, and applications for a payment product. Requests are sealed, that is, encrypted for
// the hub's staff, so nodes cannot read them. Each request is stored on every hub node until the
// staff decrypts it.
//
// The About field holds the topic of a request.

const (
	topicPermit = "permit" // product application; complaints have no topic
	// topicProbe is a deliberately invalid topic, used to find hub nodes. A hub node rejects the
	// topic, while any other node replies that it does not belong to the hub.
	topicProbe = "?"

	maxRequests               = 1_000
	maxTotalBytes             = 64 << 20
	maxRequestsPerInstitution = 50
	sendTimeout               = 10 * time.Second
	// deletedIDRetention is how long hub nodes remember the id of a deleted request.
	deletedIDRetention = 180 * 24 * time.Hour
)

// openHubRequests opens the set of pending requests. It also migrates requests from older versions,
// which stored one file per request.
func (s *Service) openHubRequests(records *shared.Store) (err error) {
	if s.hubRequests, err = records.Open(shared.Kind{Name: "complaints", MaxRecords: maxRequests, MaxBytes: 2 * maxTotalBytes, TombstoneRetention: deletedIDRetention}); err != nil {
		return err
	}
	return s.hubRequests.Import(filepath.Join(s.Config.Data, "complaints"), func(id string, data []byte) (shared.Record, error) {
		request := &apiv1.PassedComplaints{}
		if err := request.UnmarshalVT(data); err != nil || request.Id != id {
			return shared.Record{}, errors.New("the file is incomplete")
		}
		return shared.Record{ID: id, Value: string(data), ChangedAt: request.AtMs}, nil
	})
}

// PassToHub hands a sealed request to a node of the hub.
func (s *Service) PassToHub(ctx context.Context, req *apiv1.PassToHubRequest) (*apiv1.PassToHubResponse, error) {
	if len(req.Sealed) == 0 || len(req.Sealed) > 2<<20 {
		return nil, rpcerror.Errorf(problem.Invalid, "sealed: the request is empty or larger than 2 MiB; create it with risknet complaint open or risknet permit ask")
	}
	if len(req.Complaints) != len(req.Listings) || len(req.Complaints) > risk.MaxItems {
		return nil, rpcerror.Errorf(problem.Invalid, "complaints: the request has %d complaints and %d listings; specify one listing per complaint, and at most %d complaints", len(req.Complaints), len(req.Listings), risk.MaxItems)
	}
	for i := range req.Complaints {
		if _, err := risk.ParseID(req.Complaints[i]); err != nil {
			return nil, rpcerror.Errorf(problem.Invalid, "complaints: %w", err)
		}
		if _, err := risk.ParseItemID(req.Listings[i]); err != nil {
			return nil, rpcerror.Errorf(problem.Invalid, "listings: %w", err)
		}
	}
	if len(req.Product) > risk.MaxProductIDBytes || len(req.Acquirer) > risk.MaxInstitutionNameBytes || (req.Product == "") != (req.Acquirer == "") {
		return nil, rpcerror.Errorf(problem.Invalid, "product: specify the product (at most %d bytes) together with the acquirer's code (at most %d bytes)", risk.MaxProductIDBytes, risk.MaxInstitutionNameBytes)
	}
	resp, err := s.sendToHub(ctx, &apiv1.PassToHubRequest{Sealed: req.Sealed, About: req.About})
	if err == nil && s.Caller(ctx).Institution == s.Institution() { // callers of other institutions have no inbox here
		err = s.inbox.RecordForwardedComplaints(req.Complaints, req.Listings)
		if err == nil && req.About == topicPermit && req.Product != "" {
			err = s.inbox.RecordProductRequest(req.Product, req.Acquirer)
		}
	}
	return resp, err
}

// sendToHub probes the nodes of all other institutions concurrently, and sends the request to a hub
// node that replies. This way only the hub receives the request, and an unresponsive node does not
// hold up the search.
func (s *Service) sendToHub(ctx context.Context, req *apiv1.PassToHubRequest) (*apiv1.PassToHubResponse, error) {
	if s.isHubNode() {
		return s.storeRequest(req, s.Institution())
	}
	nodes, err := s.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	type probeResult struct {
		node *risk.NodeRecord
		err  error
	}
	probeResults, probeCount, unreachable := make(chan probeResult, len(nodes)), 0, []string{}
	var probes sync.WaitGroup
	defer probes.Wait()
	probeCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, record := range nodes {
		if record.Institution != s.Institution() {
			probeCount++
			probes.Go(func() {
				_, err := s.sendToNode(probeCtx, record, &apiv1.PassToHubRequest{About: topicProbe})
				probeResults <- probeResult{record, err}
			})
		}
	}
	for range probeCount {
		probe := <-probeResults
		code := status.Code(probe.err)
		if code == codes.InvalidArgument { // only hub nodes reject the topic
			var resp *apiv1.PassToHubResponse
			if resp, err = s.sendToNode(ctx, probe.node, req); err == nil || status.Code(err) == codes.ResourceExhausted {
				return resp, err
			}
			code = status.Code(err)
		}
		switch code {
		case codes.FailedPrecondition, codes.PermissionDenied:
			// The node is not a hub node, or does not know the sender.
		default:
			unreachable = append(unreachable, probe.node.Name)
		}
	}
	if len(unreachable) > 0 {
		slices.Sort(unreachable)
		// FailedPrecondition stops the client from retrying at another node, which would not help.
		return nil, withFileHint(req, problem.Errorf("no hub node could be reached (%q did not respond); try again later", unreachable))
	}
	return nil, withFileHint(req, problem.Errorf("no hub node was found; ask the hub to set \"reporter\" in node.yaml on its nodes"))
}

// sendToNode sends a request to another node. Only hub nodes accept it.
func (s *Service) sendToNode(ctx context.Context, node *risk.NodeRecord, req *apiv1.PassToHubRequest) (*apiv1.PassToHubResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	conn, err := s.Dial(node)
	if err != nil {
		return nil, err
	}
	return apiv1.NewComplaintsClient(conn).KeepForHub(ctx, req)
}

var deliverAsFile = problem.Remedy("use --request to write a file and deliver it to the hub", "ask your technical staff to deliver the request to the hub as a file")

// withFileHint returns the error for a request that did not reach the hub. For a complaint, it
// suggests delivering the request as a file instead.
func withFileHint(req *apiv1.PassToHubRequest, err error) error {
	if req.About == topicPermit {
		return rpcerror.From(err, problem.WrongState)
	}
	return rpcerror.Errorf(problem.WrongState, "{request to hub}%w, or %s", err, deliverAsFile)
}

func (s *Service) isHubNode() bool {
	network, err := s.state.Network()
	return err == nil && network != nil && s.Config.Reporter == network.Hub.String()
}

// KeepForHub stores a request until the hub's staff fetches it. Another institution's node calls it
// while serving [Service.PassToHub].
func (s *Service) KeepForHub(ctx context.Context, req *apiv1.PassToHubRequest) (*apiv1.PassToHubResponse, error) {
	if !s.isHubNode() {
		return nil, status.Error(codes.FailedPrecondition, "this node does not belong to the hub")
	}
	return s.storeRequest(req, s.Caller(ctx).Institution)
}

func (s *Service) storeRequest(req *apiv1.PassToHubRequest, institution string) (*apiv1.PassToHubResponse, error) {
	if req.About != "" && req.About != topicPermit { // the hub never fetches requests with other topics
		return nil, status.Errorf(codes.InvalidArgument, "about: the topic %q is not known; use permit, or omit the field", req.About)
	}
	if len(req.Sealed) == 0 {
		return nil, status.Error(codes.InvalidArgument, "sealed: the encrypted request is missing")
	}
	sum := sha256.Sum256(req.Sealed)
	request := &apiv1.PassedComplaints{Id: hex.EncodeToString(sum[:]), Institution: institution, AtMs: s.Now().UnixMilli(), Sealed: req.Sealed, About: req.About}
	data, err := request.MarshalVT()
	if err != nil {
		return nil, env.InternalError(fmt.Errorf("complaints: %w", err))
	}
	if err := s.hubRequests.Change(func() ([]shared.Record, error) {
		if _, exists := s.hubRequests.Get(request.Id); exists {
			return nil, nil // duplicate request
		}
		return []shared.Record{{ID: request.Id, Value: string(data)}}, s.enforceLimits(request)
	}); err != nil {
		return nil, err
	}
	entryID := entryIDOf(req.About)
	if err := s.inbox.Put(entryID, func(e *apiv1.InboxEntry) bool { e.What = entryID; return true }); err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.PassToHubResponse{Node: s.Config.Name}, nil
}

// entryIDOf returns the id of the hub's inbox entry for the pending requests of a topic.
func entryIDOf(topic string) string {
	if topic == topicPermit {
		return "products_asked"
	}
	return "complaints_passed"
}

// closeEntryIfHandled closes a topic's inbox entry if none of its requests is pending. It looks at the
// requests while the inbox is locked, so a request that arrives meanwhile reopens the entry.
func (s *Service) closeEntryIfHandled(topic string) error {
	return s.inbox.Put(entryIDOf(topic), func(e *apiv1.InboxEntry) bool {
		pending, err := s.pendingRequests()
		hasSameEntry := func(request *apiv1.PassedComplaints) bool { return entryIDOf(request.About) == entryIDOf(topic) }
		if err == nil && !slices.ContainsFunc(pending, hasSameEntry) {
			e.State = inbox.StateDone
		}
		return false
	})
}

// PassedToHub lets the hub's staff fetch the requests that other institutions have sent. It returns
// the oldest pending requests whose topic is req.About. The caller lists already decrypted requests
// in req.Drop, and they are deleted from all hub nodes.
func (s *Service) PassedToHub(ctx context.Context, req *apiv1.PassedToHubRequest) (*apiv1.PassedToHubResponse, error) {
	s.hubRequests.Refresh(ctx)
	decryptedIDs := slices.DeleteFunc(req.Drop, func(id string) bool { _, err := risk.ParseHash(id); return err != nil })
	if err := s.hubRequests.Remove(decryptedIDs...); err != nil {
		return nil, err
	}
	if len(decryptedIDs) > 0 {
		if err := s.closeEntryIfHandled(req.About); err != nil {
			return nil, env.InternalError(err)
		}
	}
	pending, err := s.pendingRequests()
	if err != nil {
		return nil, err
	}
	resp, size := &apiv1.PassedToHubResponse{}, 0
	for _, request := range pending { // requests over the size limit are left for the next call
		if request.About != req.About {
			continue
		}
		if size += len(request.Sealed); size > 8<<20 && len(resp.Passed) > 0 {
			break
		}
		resp.Passed = append(resp.Passed, request)
	}
	return resp, nil
}

// enforceLimits returns an error if too many requests are already pending.
func (s *Service) enforceLimits(request *apiv1.PassedComplaints) error {
	pending, err := s.pendingRequests()
	if err != nil {
		return err
	}
	size, institutionCount := len(request.Sealed), 0
	for _, other := range pending {
		if size += len(other.Sealed); other.Institution == request.Institution && other.About == request.About {
			institutionCount++
		}
	}
	if len(pending) >= maxRequests || size > maxTotalBytes || institutionCount >= maxRequestsPerInstitution {
		return rpcerror.Errorf(problem.TooMuch, "sealed: too many requests are waiting at the hub (%d from your institution, %d in total); wait until the hub has opened some, or %s", institutionCount, len(pending), deliverAsFile)
	}
	return nil
}

// pendingRequests returns the pending requests, oldest first.
func (s *Service) pendingRequests() (pending []*apiv1.PassedComplaints, err error) {
	for r := range s.hubRequests.All() {
		request := &apiv1.PassedComplaints{}
		if err := request.UnmarshalVT([]byte(r.Value)); err != nil {
			return nil, env.InternalError(fmt.Errorf("complaints: %w", err))
		}
		pending = append(pending, request)
	}
	slices.SortFunc(pending, func(a, b *apiv1.PassedComplaints) int {
		return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), cmp.Compare(a.Id, b.Id))
	})
	return pending, nil
}
