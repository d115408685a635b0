package partners

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk"
)

// Institutions exchange messages about holds and warnings. A hold stops the payout for an order,
// and a warning flags orders that look fraudulent.
//
// A node copies new messages from the institution's other nodes every second, and before it adds a
// request or an answer. This keeps two colleagues at different nodes from answering the same
// request differently. After each start, a node also asks each partner's nodes for the messages
// exchanged with that partner, because its own disk may be new or out of date.

const maxCopiesPerCall = 500

// copyProgress records how far this node has read each other node's messages.
type copyProgress struct {
	mu        sync.Mutex
	cursors   map[risk.ID]uint64
	readToEnd map[risk.ID]bool // nodes whose messages have all been copied at least once
	// changed maps each node to the ids of the holds and warnings copied from it. A copied
	// hold may duplicate one that a colleague requested here. The search for duplicates waits until
	// all of the other node's messages have been read, because a later page may change the hold.
	changed map[risk.ID][]string
}

// addChanged appends ids to c.changed[node].
func (c *copyProgress) addChanged(node risk.ID, ids []string) {
	if len(ids) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed == nil {
		c.changed = map[risk.ID][]string{}
	}
	c.changed[node] = append(c.changed[node], ids...)
}

// takeChanged returns and clears c.changed[node].
func (c *copyProgress) takeChanged(node risk.ID) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	ids := c.changed[node]
	delete(c.changed, node)
	return ids
}

func (c *copyProgress) cursorOf(node risk.ID) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cursors[node]
}

// record saves the next cursor to read from a node. isComplete means that all of the node's
// messages have been copied.
func (c *copyProgress) record(node risk.ID, next uint64, isComplete bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cursors == nil {
		c.cursors, c.readToEnd = map[risk.ID]uint64{}, map[risk.ID]bool{}
	}
	c.cursors[node], c.readToEnd[node] = next, c.readToEnd[node] || isComplete
}

// CopyMessages returns stored messages to another node. A node of the same institution gets all messages. A
// node of a partner gets the messages between the two institutions.
func (s *Service) CopyMessages(ctx context.Context, req *apiv1.CopyMessagesRequest) (*apiv1.CopyMessagesResponse, error) {
	partnerName := s.Caller(ctx).Institution
	if partnerName == s.Institution() {
		partnerName = ""
	}
	response := &apiv1.CopyMessagesResponse{}
	response.Messages, response.Next, response.More = s.messageStore.MessagesAfter(req.After, maxCopiesPerCall, partnerName, "")
	for i, stored := range response.Messages {
		if m, err := partner.Read(stored.Signed.Message); partnerName != "" && err == nil && m.From == s.Institution() {
			signed, err := s.signAgainIfNeeded(stored.Signed)
			if err != nil {
				return nil, env.InternalError(err)
			}
			response.Messages[i] = &apiv1.KeptMessage{Signed: signed, Receipt: stored.Receipt}
		}
	}
	return response, nil
}

// copyMessagesFromOwnNodes copies new messages from the institution's other nodes. Nodes that cannot be reached
// are read later.
func (s *Service) copyMessagesFromOwnNodes(ctx context.Context) {
	siblings.Refresh(ctx, s.Env, callTimeout, s.copyStep)
}

// isSiblingDown reports whether this node may lack messages that another node of the institution has stored.
func (s *Service) isSiblingDown() bool {
	ownNodes, err := s.Siblings()
	return err != nil || slices.ContainsFunc(ownNodes, s.DownSiblings.Has)
}

// copyFromPartners reads each partner's nodes once after startup. While a node of this institution is
// down, it reads them on every call, because that node may be the only one that received some of the
// partners' messages.
func (s *Service) copyFromPartners(ctx context.Context) error {
	isSiblingDown := s.isSiblingDown()
	err := s.copyMessagesFromPartners(ctx, func(node *risk.NodeRecord) bool {
		s.copies.mu.Lock()
		defer s.copies.mu.Unlock()
		return isSiblingDown || !s.copies.readToEnd[node.Node]
	})
	if siblings.IsNoAnswer(err) { // the node is read once it recovers
		return nil
	}
	return err
}

// copyMessagesFromPartners copies new messages from the partners' nodes that satisfy isWanted, in parallel.
func (s *Service) copyMessagesFromPartners(ctx context.Context, isWanted func(*risk.NodeRecord) bool) error {
	nodes, err := s.Nodes()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls sync.WaitGroup
	errs := make([]error, len(nodes))
	for i, node := range nodes {
		// Skip a node that recently failed to answer, so that calls do not keep waiting for it.
		if node.Institution != s.Institution() && isWanted(node) && s.failures.isDue(node.Node.String(), s.Now()) {
			calls.Go(func() {
				if errs[i] = s.copyMessagesFromNode(ctx, node); !errors.Is(ctx.Err(), context.Canceled) {
					s.failures.record(node.Node.String(), s.Now(), errs[i])
				}
			})
		}
	}
	calls.Wait()
	return cmp.Or(errs...)
}

// copyMessagesFromNode copies the messages that a node has stored since the last call.
func (s *Service) copyMessagesFromNode(ctx context.Context, from *risk.NodeRecord) error {
	conn, err := s.Dial(from)
	if err != nil {
		return err
	}
	after := s.copies.cursorOf(from.Node)
	for hasMore := true; hasMore; {
		response, err := apiv1.NewPartnerNodesClient(conn).CopyMessages(ctx, &apiv1.CopyMessagesRequest{After: after})
		if err != nil {
			return err
		}
		if response.Next < after { // the node has lost its data, and its cursors have restarted
			after = 0
			continue
		}
		if err := s.saveCopies(response.Messages, from); err != nil {
			return err
		}
		after, hasMore = response.Next, response.More
		s.copies.record(from.Node, after, false)
	}
	s.copies.record(from.Node, after, true)
	return s.processCopiedRequests(from)
}

// processCopiedRequests runs after all of a node's messages have been copied. It withdraws duplicate
// hold requests. If the node belongs to a partner, it also permits the requests that were approved
// in advance. If either step fails, the next call retries.
func (s *Service) processCopiedRequests(from *risk.NodeRecord) error {
	changed := s.copies.takeChanged(from.Node)
	err := s.withdrawCopiedDuplicates(changed)
	// The partner may have delivered these requests to another node of this institution. If that
	// node crashed before it permitted them, this node must permit them.
	if err == nil && from.Institution != s.Institution() {
		s.deliveryLock.Lock()
		err = s.permitHoldsWithinLimits(changed)
		s.deliveryLock.Unlock()
	}
	if err != nil {
		s.copies.addChanged(from.Node, changed)
	}
	return err
}

// saveCopies stores copied messages, each with its delivery receipt if it has one. It trusts the
// institution's own nodes, and verifies messages from partners' nodes.
func (s *Service) saveCopies(copies []*apiv1.KeptMessage, from *risk.NodeRecord) error {
	if from.Institution != s.Institution() {
		if _, _, bytes, _ := s.messageStore.Usage(from.Institution, s.Institution()); bytes >= messages.MaxBytes {
			return nil
		}
		copies = slices.DeleteFunc(copies, func(copied *apiv1.KeptMessage) bool {
			return s.messageStore.IsStored(copied) || !s.isValidCopy(copied, from.Institution)
		})
	}
	changedThreads, err := s.messageStore.Put(copies...)
	s.copies.addChanged(from.Node, changedThreads)
	return errors.Join(err, s.updateInboxEntries(changedThreads))
}

// isValidCopy reports whether a message copied from a partner's node is valid, and was exchanged
// between that partner and this institution. If the message has an invalid receipt, isValidCopy
// removes the receipt, so that the message is delivered again.
func (s *Service) isValidCopy(copied *apiv1.KeptMessage, from string) bool {
	message, err := partner.Read(copied.GetSigned().GetMessage())
	if err != nil || copied.SizeVT() > partner.MaxBytes+2*maxSignatureBytes || message.AtMs > s.Now().UnixMilli()+risk.MaxAheadMillis ||
		!partner.HaveSameParties(message, &apiv1.PartnerMessage{From: from, To: s.Institution()}) {
		return false
	}
	if thread := s.messageStore.Thread(message.About, s.Institution()).Messages; len(thread) > 0 && !s.messageStore.Has(sha256.Sum256(copied.Signed.Message)) {
		if first := thread[0].PartnerMessage; !partner.HaveSameParties(first, message) || partner.IsOpening(first) && partner.IsOpening(message) {
			return false // it would replace another hold or warning
		}
	}
	if copied.Receipt != nil {
		receiver, err := s.findNode(copied.Receipt.Node)
		if err != nil || receiver == nil || receiver.Institution != message.To || s.verifyReceipt(copied.Receipt, copied.Signed.Message, receiver) != nil {
			copied.Receipt = nil
		}
	}
	if _, signer, err := s.decodeAndVerify(copied.Signed); err == nil && signer != nil {
		return signer.Institution == message.From
	}
	// The message was signed by a former node of this institution, whose key is no longer known
	// here (an auditor can find it in the ledger). Rely on the partner's receipt instead. A partner
	// could forge such a message, but would gain nothing, because it is free to refuse a hold or
	// release the money anyway.
	return message.From == s.Institution() && copied.Receipt != nil
}
