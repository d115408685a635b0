package partners

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Institutions exchange messages about holds and warnings. A hold stops the payout for an order,
// and a warning flags orders that look fraudulent.
//
// A message is pending until one of the partner's nodes has signed a receipt for it. The node that
// signed the message delivers it at once. If there is no receipt after siblingDelay, the
// institution's other nodes deliver it too, because the signing node may be gone. A node that
// receives a message twice stores it once, but signs a receipt each time.

const (
	tickInterval       = time.Second
	callTimeout        = 5 * time.Second
	retryDelay         = 3 * time.Second
	siblingDelay       = 30 * time.Second
	maxMessagesPerCall = 100
)

// failedAttempts records why attempts failed, and when to try again. A target is an institution's
// name, a node id, or the id of a thread (the messages about one hold or warning).
type failedAttempts struct {
	mu       sync.Mutex
	byTarget map[string]failedAttempt
}

type failedAttempt struct {
	next   time.Time
	reason error
}

func (attempts *failedAttempts) reasonFor(threadID, institution string) error {
	attempts.mu.Lock()
	defer attempts.mu.Unlock()
	return cmp.Or(attempts.byTarget[threadID].reason, attempts.byTarget[institution].reason)
}

// deliveryDelayReason returns the reason why a partner has not yet received the last message about a
// hold or warning. It returns nil while the delivery is under way. At first, only the node that
// signed the message knows the reason, because no other node has tried to deliver it.
func (s *Service) deliveryDelayReason(threadID, institution string, t messages.Thread) error {
	if !t.Waiting {
		return nil
	}
	if reason := s.failures.reasonFor(threadID, institution); reason != nil || s.Now().UnixMilli()-t.Messages[len(t.Messages)-1].AtMs < callTimeout.Milliseconds() {
		return reason
	}
	return problem.Errorf("%s has not received the message yet", institution)
}

// isDue reports whether it is time for the next attempt.
func (attempts *failedAttempts) isDue(target string, now time.Time) bool {
	attempts.mu.Lock()
	defer attempts.mu.Unlock()
	next := attempts.byTarget[target].next
	return !now.Before(next) || next.Sub(now) > retryDelay // the clock was set back
}

// nextAttempt returns the time of the next attempt after a failure. It is zero if the last attempt succeeded.
func (attempts *failedAttempts) nextAttempt(target string) time.Time {
	attempts.mu.Lock()
	defer attempts.mu.Unlock()
	return attempts.byTarget[target].next
}

// record saves the result of an attempt. After a success, err is nil.
func (attempts *failedAttempts) record(target string, now time.Time, err error) {
	attempts.mu.Lock()
	defer attempts.mu.Unlock()
	if attempts.byTarget == nil {
		attempts.byTarget = map[string]failedAttempt{}
	}
	delete(attempts.byTarget, target)
	if err != nil {
		attempts.byTarget[target] = failedAttempt{now.Add(retryDelay), err}
	}
}

// deliveryProgress tracks which of this institution's messages the node has already tried to deliver.
// Once a second, all pending messages are sent again. In between, only new messages are sent, so
// that a large backlog does not slow down a client that requests many holds.
type deliveryProgress struct {
	cursor    uint64
	allSentAt time.Time // when all waiting messages were last sent
}

// deliverPending sends the pending messages to each partner whose next attempt is due. It sends
// them in the background, so that an unresponsive partner does not delay the others.
func (s *Service) deliverPending(ctx context.Context) error {
	undelivered, last := s.messageStore.UndeliveredSince(s.Institution(), s.outgoingProgress.cursor)
	if time.Since(s.outgoingProgress.allSentAt) >= tickInterval {
		undelivered, s.outgoingProgress.allSentAt = s.messageStore.Undelivered(s.Institution()), time.Now()
	}
	if len(undelivered) == 0 {
		return nil
	}
	nodes, err := s.Nodes()
	if err != nil {
		return err
	}
	now, hasSkippedPartner := s.Now(), false
	for to, pending := range undelivered {
		pending = slices.DeleteFunc(pending, func(m partner.Message) bool {
			if !s.failures.isDue(m.About, now) {
				return true
			}
			signed := s.messageStore.Signed(sha256.Sum256(m.Encoded))
			return signed == nil || signed.Node != s.ID.String() && now.UnixMilli()-m.AtMs < siblingDelay.Milliseconds()
		})
		if len(pending) == 0 || !s.failures.isDue(to, now) {
			continue
		}
		if _, busy := s.delivering.LoadOrStore(to, nil); busy {
			hasSkippedPartner = true
			continue
		}
		s.backgroundTasks.Go(func() {
			err := s.deliverTo(ctx, to, nodes, pending)
			if s.failures.record(to, s.Now(), err); err != nil && ctx.Err() == nil {
				s.Log.Debug("cannot deliver holds and warnings to a partner yet", "institution", to, "error", err)
			}
			s.delivering.Delete(to)
			s.wakeDelivery() // there may be new messages
		})
	}
	if !hasSkippedPartner {
		s.outgoingProgress.cursor = last
	}
	return nil
}

// deliverTo tries each of an institution's nodes until all messages have a receipt. Nodes that failed on
// the previous attempt are tried last. It returns an error if no node responds.
func (s *Service) deliverTo(ctx context.Context, to string, nodes []*risk.NodeRecord, pending []partner.Message) error {
	lastErr, hasAnswered := problem.Errorf("%s has no node in the network now", to), false
	partnerNodes := slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Institution != to })
	slices.SortStableFunc(partnerNodes, func(a, b *risk.NodeRecord) int {
		return s.failures.nextAttempt(a.Node.String()).Compare(s.failures.nextAttempt(b.Node.String()))
	})
	for _, node := range partnerNodes {
		lastErr = s.deliverToNode(ctx, node, pending)
		hasAnswered = hasAnswered || lastErr == nil
		s.failures.record(node.Node.String(), s.Now(), lastErr)
		pending = slices.DeleteFunc(pending, func(m partner.Message) bool { return s.messageStore.Receipt(sha256.Sum256(m.Encoded)) != nil })
		if len(pending) == 0 {
			break
		}
	}
	if hasAnswered {
		return nil
	}
	return lastErr
}

func (s *Service) deliverToNode(ctx context.Context, node *risk.NodeRecord, pending []partner.Message) error {
	conn, err := s.Dial(node)
	if err != nil {
		return err
	}
	return s.deliverInBatches(ctx, apiv1.NewPartnerNodesClient(conn), node, pending)
}

func (s *Service) deliverInBatches(ctx context.Context, to apiv1.PartnerNodesClient, node *risk.NodeRecord, pending []partner.Message) error {
	for len(pending) > 0 {
		batch := pending[:min(len(pending), maxMessagesPerCall)]
		pending = pending[len(batch):]
		noRoomErr, err := s.deliverBatch(ctx, to, node, batch)
		if err != nil {
			return err
		}
		if noRoomErr != nil {
			pending = s.postpone(pending, batch[0].What, noRoomErr)
		}
	}
	return nil
}

// postpone defers all pending messages of one kind, such as hold requests, because the partner
// cannot store any more of them. It returns the remaining messages.
func (s *Service) postpone(pending []partner.Message, kind string, reason error) (remaining []partner.Message) {
	for _, m := range pending {
		if m.What == kind {
			s.failures.record(m.About, s.Now(), reason)
		} else {
			remaining = append(remaining, m)
		}
	}
	return remaining
}

// deliverBatch sends one batch of messages to a node. noRoomErr is the node's reason for postponing
// the whole batch. It is set only if the batch consists entirely of new holds, or entirely of new
// warnings.
func (s *Service) deliverBatch(ctx context.Context, to apiv1.PartnerNodesClient, node *risk.NodeRecord, pending []partner.Message) (noRoomErr, err error) {
	req := &apiv1.DeliverMessagesRequest{}
	for _, m := range pending {
		signed := s.messageStore.Signed(sha256.Sum256(m.Encoded))
		if signed == nil {
			return nil, errors.New("a message was deleted before it was delivered")
		}
		signed, err := s.signAgainIfNeeded(signed)
		if err != nil {
			return nil, err
		}
		req.Messages = append(req.Messages, signed)
	}
	callCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	response, err := to.DeliverMessages(callCtx, req)
	switch {
	case err != nil:
		return nil, problem.Errorf("node %s of %s does not answer", node.Name, node.Institution)
	case len(response.Results) != len(req.Messages):
		return nil, problem.Errorf("node %s of %s acknowledged only %d of %d messages", node.Name, node.Institution, len(response.Results), len(req.Messages))
	}
	var confirmed []*apiv1.KeptMessage
	postponedCount := 0
	for i, result := range response.Results {
		err := s.verifyResult(result, req.Messages[i], node)
		if s.failures.record(pending[i].About, s.Now(), err); err == nil {
			confirmed = append(confirmed, &apiv1.KeptMessage{Signed: req.Messages[i], Receipt: result.Receipt})
		} else if result.Refused == "" && partner.IsOpening(pending[i].PartnerMessage) && pending[i].What == pending[0].What {
			noRoomErr, postponedCount = err, postponedCount+1
		}
	}
	if postponedCount < len(pending) {
		noRoomErr = nil
	}
	changedThreads, err := s.messageStore.Put(confirmed...)
	return noRoomErr, errors.Join(err, s.updateInboxEntries(changedThreads))
}

// signAgainIfNeeded returns one of this institution's messages with a signature that a partner can
// verify. If the node that signed the message has left the network or changed its key, this node
// signs the message again.
func (s *Service) signAgainIfNeeded(signed *apiv1.SignedMessage) (*apiv1.SignedMessage, error) {
	if _, signer, err := s.decodeAndVerify(signed); signer != nil && err == nil {
		return signed, nil
	}
	return s.sign(signed.Message)
}

func (s *Service) verifierOf(node *risk.NodeRecord) (ledger.Verifier, error) {
	net, err := s.State.Network()
	if err != nil || net == nil {
		return nil, errors.Join(err, errors.New("this node has no network information yet"))
	}
	return ledger.NewVerifier(net.Origin, node.LogKey.Bytes[:])
}

func (s *Service) verifyResult(result *apiv1.DeliveredMessage, message *apiv1.SignedMessage, receiver *risk.NodeRecord) error {
	switch {
	case result.Refused != "":
		return problem.Errorf("%s rejected the message: %.200q", receiver.Institution, result.Refused)
	case result.Receipt == nil:
		return problem.Errorf("%s cannot accept the message yet: %.200q", receiver.Institution, result.Later)
	}
	return s.verifyReceipt(result.Receipt, message.Message, receiver)
}

func (s *Service) verifyReceipt(r *apiv1.MessageReceipt, message []byte, receiver *risk.NodeRecord) error {
	hash := sha256.Sum256(message)
	if r.Node != receiver.Node.String() || !slices.Equal(r.Hash, hash[:]) || r.SizeVT() > maxSignatureBytes {
		return problem.Errorf("node %s of %s has sent a receipt for the wrong message", receiver.Name, receiver.Institution)
	}
	key, err := s.verifierOf(receiver)
	if err != nil {
		return err
	}
	return ledger.VerifyReceipt(r.Signature, hash, r.AtMs, key)
}
