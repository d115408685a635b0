package escrows

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// A confirmation tells an acquirer (the merchant's bank) that a buyer has received a purchase
// order. It is pending at the buyer's institution until a node of the acquirer answers it. Until
// then, every node of the buyer's institution resends the confirmation, so it arrives even if the
// original node is down.

// retryDelay is how long to wait before retrying an acquirer that did not answer.
const retryDelay = 3 * time.Second

// confirmationID returns the id of a confirmation's record. The id is unambiguous because order
// numbers contain no spaces.
func confirmationID(acquirer, order string) string { return acquirer + " " + order }

// signedHash returns the hash that a node signs for a confirmation. The same key also signs other
// messages between institutions. The leading zero byte prevents confusion with those messages.
func signedHash(message []byte) ledger.Hash {
	return sha256.Sum256(append([]byte("\x00risknet delivery\n"), message...))
}

func decodeConfirmation(value string) *apiv1.DeliveryConfirmation {
	c := &apiv1.DeliveryConfirmation{}
	if c.UnmarshalVT([]byte(value)) != nil {
		return nil // written by a newer release
	}
	return c
}

// confirmation returns a stored confirmation, or nil.
func (s *Service) confirmation(id string) *apiv1.DeliveryConfirmation {
	if r, isStored := s.confirmations.Get(id); isStored {
		return decodeConfirmation(r.Value)
	}
	return nil
}

// updatePendingIDs brings s.pendingIDs up to date with the changed records.
func (s *Service) updatePendingIDs(records []shared.Record) {
	for i := range records {
		if decodeConfirmation(records[i].Value).GetState() == escrow.Waiting {
			s.pendingIDs.Store(records[i].ID, nil)
		} else {
			s.pendingIDs.Delete(records[i].ID)
		}
	}
}

// saveConfirmations stores the confirmations that build returns.
func (s *Service) saveConfirmations(build func() []*apiv1.DeliveryConfirmation) error {
	return s.confirmations.Change(func() (records []shared.Record, err error) {
		for _, c := range build() {
			data, err := c.MarshalVT()
			if err != nil {
				return nil, env.InternalError(err)
			}
			records = append(records, shared.Record{ID: confirmationID(c.Partner, c.Order), Value: string(data), EndsAt: c.AtMs + escrow.Retention.Milliseconds()})
		}
		return records, nil
	})
}

// findAcquirer returns the registered name of the acquirer that the caller entered.
// The result can be the caller's own institution, because a buyer can be a customer of the
// merchant's acquirer.
func (s *Service) findAcquirer(input string) (string, error) {
	names, err := s.institutions()
	if err != nil {
		return "", err
	}
	if name := findName(names, input); name != "" {
		return name, nil
	}
	return "", rpcerror.Errorf(problem.Invalid, "partner: %.40q has no node in this network; these institutions have one: %s", input, joinNamesTruncated(names))
}

// ConfirmDeliveries records that customers of the institution received their orders, and informs the acquirer.
func (s *Service) ConfirmDeliveries(ctx context.Context, req *apiv1.ConfirmDeliveriesRequest) (*apiv1.ListConfirmationsResponse, error) {
	acquirer, err := s.findAcquirer(req.Partner)
	if err := cmp.Or(wire.KnownFieldsOnly(req), err, validateOrderNumbers(req.Orders, escrow.MaxConfirmationsPerCall), s.requireLiveInstitution()); err != nil {
		return nil, withStatus(err)
	}
	s.confirmations.Refresh(ctx)
	var ids []string
	err = s.saveConfirmations(func() (list []*apiv1.DeliveryConfirmation) {
		for _, order := range req.Orders {
			id := confirmationID(acquirer, order)
			if old := s.confirmation(id); old == nil || old.State == escrow.UnknownOrder { // the acquirer may know the order by now
				list = append(list, &apiv1.DeliveryConfirmation{From: s.Institution(), Partner: acquirer, Order: order, AtMs: s.now(), By: s.Caller(ctx).Name, State: escrow.Waiting})
			}
			ids = append(ids, id)
		}
		return list
	})
	if err != nil {
		return nil, err
	}
	sendCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_ = s.send(sendCtx, acquirer, ids) // on failure, Run resends the confirmations
	response := &apiv1.ListConfirmationsResponse{}
	for _, id := range ids {
		if c := s.confirmation(id); c != nil {
			response.Confirmations = append(response.Confirmations, c)
		}
	}
	return response, nil
}

// ListConfirmations returns the institution's own confirmations.
func (s *Service) ListConfirmations(ctx context.Context, req *apiv1.ListConfirmationsRequest) (*apiv1.ListConfirmationsResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withStatus(err)
	}
	s.confirmations.Refresh(ctx)
	after := confirmationID(req.AfterPartner, req.AfterOrder)
	records := slices.DeleteFunc(slices.Collect(s.confirmations.All()), func(r shared.Record) bool { return r.ID <= after })
	slices.SortFunc(records, func(a, b shared.Record) int { return strings.Compare(a.ID, b.ID) })
	response := &apiv1.ListConfirmationsResponse{More: len(records) > maxPageSize}
	for _, r := range records[:min(len(records), maxPageSize)] {
		if c := decodeConfirmation(r.Value); c != nil {
			response.Confirmations = append(response.Confirmations, c)
		}
	}
	return response, nil
}

// sendPending sends the pending confirmations in the background, so that an unresponsive acquirer
// does not delay the others.
func (s *Service) sendPending(ctx context.Context, senders *sync.WaitGroup) {
	byAcquirer := map[string][]string{}
	for key := range s.pendingIDs.Range {
		id := key.(string)
		if _, isStored := s.confirmations.Get(id); !isStored { // the confirmation has expired
			if s.TrustedTime.IsTrusted(s.now()) {
				s.pendingIDs.Delete(id)
			}
			continue
		}
		acquirer := id[:max(0, strings.LastIndexByte(id, ' '))]
		byAcquirer[acquirer] = append(byAcquirer[acquirer], id)
	}
	for acquirer, ids := range byAcquirer {
		if _, isBusy := s.busyAcquirers.LoadOrStore(acquirer, nil); isBusy {
			continue
		}
		senders.Go(func() {
			defer s.busyAcquirers.Delete(acquirer)
			for batch := range slices.Chunk(ids, escrow.MaxConfirmationsPerCall) {
				if err := s.send(ctx, acquirer, batch); err != nil {
					s.Log.Debug("cannot send delivery confirmations to an acquirer yet", "institution", acquirer, "error", err)
					env.Pause(ctx, retryDelay)
					return
				}
			}
		})
	}
}

// send signs the given confirmations, sends them to the acquirer, and stores its replies. It skips
// confirmations that are no longer pending.
func (s *Service) send(ctx context.Context, acquirer string, ids []string) error {
	req, pending, err := s.signPending(ids)
	if err != nil || len(pending) == 0 {
		return err
	}
	var response *apiv1.SendConfirmationsResponse
	if acquirer == s.Institution() {
		response, err = s.acceptConfirmations(ctx, acquirer, req)
	} else {
		response, err = callAcquirer(ctx, s, acquirer, func(ctx context.Context, node apiv1.EscrowNodesClient) (*apiv1.SendConfirmationsResponse, error) {
			return node.SendConfirmations(ctx, req)
		})
	}
	if err != nil {
		return err
	}
	if len(response.States) != len(pending) {
		return status.Errorf(codes.Internal, "%s returned %d results for %d confirmations", acquirer, len(response.States), len(pending))
	}
	return s.saveConfirmations(func() (answered []*apiv1.DeliveryConfirmation) {
		for i, c := range pending {
			c.State = response.States[i]
			if slices.Contains([]string{escrow.Accepted, escrow.UnknownOrder, escrow.TooLate}, c.State) && s.confirmation(confirmationID(acquirer, c.Order)).GetState() != escrow.Accepted {
				answered = append(answered, c)
			}
		}
		return answered
	})
}

func (s *Service) signPending(ids []string) (req *apiv1.SendConfirmationsRequest, pending []*apiv1.DeliveryConfirmation, err error) {
	ledgerName, err := s.LedgerName() // also the name of the signing key
	if err != nil {
		return nil, nil, err
	}
	signer, err := s.Signer(ledgerName)
	if err != nil {
		return nil, nil, err
	}
	req = &apiv1.SendConfirmationsRequest{}
	for _, id := range ids {
		c := s.confirmation(id)
		if c.GetState() != escrow.Waiting {
			continue
		}
		message, err := (&apiv1.DeliveryConfirmation{From: c.From, Partner: c.Partner, Order: c.Order, AtMs: c.AtMs}).MarshalVT()
		if err != nil {
			return nil, nil, err
		}
		signature, err := ledger.SignMessage(signedHash(message), signer)
		if err != nil {
			return nil, nil, err
		}
		req.Confirmations, pending = append(req.Confirmations, &apiv1.SignedConfirmation{Message: message, Node: s.ID.String(), Signature: signature}), append(pending, c)
	}
	return req, pending, nil
}

// callAcquirer calls the nodes of another institution one after the other, until one answers.
func callAcquirer[Out any](ctx context.Context, s *Service, acquirer string, call func(context.Context, apiv1.EscrowNodesClient) (Out, error)) (out Out, err error) {
	nodes, err := s.OtherNodes()
	if err != nil {
		return out, err
	}
	for _, record := range slices.DeleteFunc(nodes, func(r *risk.NodeRecord) bool { return r.Institution != acquirer }) {
		conn, err := s.Dial(record)
		if err != nil {
			continue
		}
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		out, err = call(callCtx, apiv1.NewEscrowNodesClient(conn))
		cancel()
		if err == nil {
			return out, nil
		}
	}
	return out, rpcerror.Errorf(problem.WrongState, "partner: the nodes of %s are not responding; try again later", acquirer)
}

// ListCustomerOrders asks an acquirer for the open orders of this institution's customers. It stores nothing.
func (s *Service) ListCustomerOrders(ctx context.Context, req *apiv1.ListCustomerOrdersRequest) (*apiv1.ListCustomerOrdersResponse, error) {
	acquirer, err := s.findAcquirer(req.Partner)
	if err := cmp.Or(wire.KnownFieldsOnly(req), err); err != nil {
		return nil, withStatus(err)
	}
	if acquirer == s.Institution() {
		return s.customerOrders(ctx, acquirer, req.After), nil
	}
	return callAcquirer(ctx, s, acquirer, func(ctx context.Context, node apiv1.EscrowNodesClient) (*apiv1.ListCustomerOrdersResponse, error) {
		return node.FindCustomerOrders(ctx, req)
	})
}
