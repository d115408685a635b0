package partners

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

const (
	// maxUnanswered is the maximum number of unanswered hold requests (requests to stop a payout)
	// from one partner. The same limit applies separately to the partner's warnings. Each hold or
	// warning takes up an inbox entry, and the limit is a tenth of the inbox's capacity.
	maxUnanswered = 2_000
	// maxSignatureBytes is the maximum size of a signature or receipt in bytes.
	maxSignatureBytes = 1 << 10
)

// tryLaterError is a temporary reason for not accepting a message. The sender should try again
// later.
type tryLaterError struct{ error }

func tryLater(format string, args ...any) error { return tryLaterError{fmt.Errorf(format, args...)} }

// incomingDelivery is the state of one DeliverMessages call from a partner's node.
type incomingDelivery struct {
	*Service
	from                                              string
	newThreads                                        map[string]bool      // ids of the holds and warnings opened in this call
	requestedOrders                                   map[string]bool      // purchase orders with a hold request in this call
	automaticApprovals                                []*apiv1.KeptMessage // approvals of new holds that need no manual review
	unansweredHolds, unansweredWarnings, partnerBytes int                  // the partner's unanswered holds and warnings, and its stored bytes
	allBytes                                          int                  // stored bytes of all partners
}

// DeliverMessages stores messages from another institution and returns signed receipts.
func (s *Service) DeliverMessages(ctx context.Context, req *apiv1.DeliverMessagesRequest) (*apiv1.DeliverMessagesResponse, error) {
	if len(req.Messages) > maxMessagesPerCall {
		return nil, status.Errorf(codes.InvalidArgument, "messages: the request has %d messages; at most %d are allowed", len(req.Messages), maxMessagesPerCall)
	}
	copyCtx, cancel := context.WithTimeout(ctx, time.Second)
	s.copyMessagesFromOwnNodes(copyCtx) // another node may have a newer limit for automatic holds
	cancel()
	s.deliveryLock.Lock()
	defer s.deliveryLock.Unlock()
	call := &incomingDelivery{Service: s, from: s.Caller(ctx).Institution, newThreads: map[string]bool{}, requestedOrders: map[string]bool{}}
	call.unansweredHolds, call.unansweredWarnings, call.partnerBytes, call.allBytes = s.messageStore.Usage(call.from, s.Institution())
	response := &apiv1.DeliverMessagesResponse{}
	var accepted []*apiv1.KeptMessage
	var threadIDs []string // includes resent messages, in case a crash interrupted the first delivery
	for _, signed := range req.Messages {
		result := &apiv1.DeliveredMessage{}
		m, receipt, err := call.accept(signed)
		_, mustRetry := errors.AsType[tryLaterError](err)
		switch {
		case err == nil:
			result.Receipt = receipt
			accepted, threadIDs = append(accepted, &apiv1.KeptMessage{Signed: signed, Receipt: receipt}), append(threadIDs, m.About)
		case mustRetry:
			result.Later = err.Error()
		default:
			result.Refused = err.Error()
		}
		response.Results = append(response.Results, result)
	}
	_, err := s.messageStore.Put(append(accepted, call.automaticApprovals...)...)
	if err == nil {
		slices.Sort(threadIDs)
		threadIDs = slices.Compact(threadIDs)
		err = errors.Join(s.permitHoldsWithinLimits(threadIDs), s.updateInboxEntries(threadIDs))
	}
	if err != nil {
		return nil, env.InternalError(err)
	}
	return response, nil
}

// accept verifies a message, and returns a receipt if the message is accepted.
func (d *incomingDelivery) accept(signed *apiv1.SignedMessage) (*apiv1.PartnerMessage, *apiv1.MessageReceipt, error) {
	hash := sha256.Sum256(signed.GetMessage())
	if d.messageStore.Has(hash) {
		m, err := partner.Read(signed.Message)
		if err != nil {
			return nil, nil, err
		}
		receipt, err := d.signReceipt(hash)
		return m, receipt, err
	}
	message, err := d.verify(signed)
	if err == nil {
		err = d.validateStorable(message)
	}
	if err != nil {
		return nil, nil, err
	}
	d.partnerBytes, d.allBytes = d.partnerBytes+signed.SizeVT(), d.allBytes+signed.SizeVT()
	receipt, err := d.signReceipt(hash)
	if err == nil {
		err = d.prepareAutomaticPermission(message, signed.Message)
	}
	return message, receipt, err
}

// validateStorable returns an error if m cannot be stored. Once a partner's messages take up as
// much space as remains free, the partner cannot open new holds or warnings. This always leaves some
// space for other partners.
func (d *incomingDelivery) validateStorable(m *apiv1.PartnerMessage) error {
	now, storedMessages := d.Now().UnixMilli(), d.messageStore.Thread(m.About, d.Institution()).Messages
	switch {
	case m.AtMs > now+risk.MaxAheadMillis:
		return tryLater("the message is dated %s, which is in the future; the sender's or the recipient's clock is wrong", time.UnixMilli(m.AtMs).UTC().Format(time.RFC3339))
	case d.partnerBytes >= messages.MaxBytes:
		return tryLater("the recipient has no space for more messages from %s", d.from)
	case len(storedMessages) > 0 && !partner.HaveSameParties(storedMessages[0].PartnerMessage, m):
		return errors.New("id: this id belongs to a hold or warning between other institutions")
	case !partner.CanAddMessage(m, len(storedMessages)):
		return fmt.Errorf("id: the hold or warning has reached the limit of %d messages", partner.MaxMessages)
	case !partner.IsOpening(m):
		if len(storedMessages) == 0 && !d.newThreads[m.About] { // another node has the request, or this node has lost it
			return tryLater("the message refers to a hold or warning that the receiving node does not have yet")
		}
		return nil
	case d.newThreads[m.About] || len(storedMessages) > 0 && partner.IsOpening(storedMessages[0].PartnerMessage):
		return errors.New("id: this id belongs to another hold or warning")
	case m.AtMs+partner.WarningAnswerPeriod.Milliseconds()+partner.Retention.Milliseconds() < now:
		return errors.New("at_ms: the message is so old that it would be deleted immediately")
	case d.partnerBytes >= messages.MaxBytes-d.allBytes:
		return tryLater("the recipient has no space for more holds and warnings from %s", d.from)
	}
	unanswered, kind := &d.unansweredHolds, "holds"
	if m.What == partner.Warn {
		unanswered, kind = &d.unansweredWarnings, "warnings"
	}
	if *unanswered >= maxUnanswered {
		return tryLater("the recipient already has %d unanswered %s from %s; contact the recipient", *unanswered, kind, d.from)
	}
	d.newThreads[m.About] = true
	*unanswered++
	return nil
}

// verify reads a message, and refuses it unless the calling partner has signed it for this institution.
func (d *incomingDelivery) verify(signed *apiv1.SignedMessage) (*apiv1.PartnerMessage, error) {
	m, signer, err := d.decodeAndVerify(signed)
	if err != nil {
		return nil, err
	}
	if signer == nil {
		return nil, tryLater("the receiving node has no record of node %s yet", signed.Node)
	}
	if m.From != d.from || signer.Institution != d.from || m.To != d.Institution() || m.From == m.To {
		return nil, fmt.Errorf("from: node %s (%s) signed a message from %q to %q; the message must be from the signer's institution to the receiving institution", signer.Name, signer.Institution, m.From, m.To)
	}
	return m, nil
}

// decodeAndVerify reads a message, and verifies its signature with the signer's node record. If the
// signer has no record, it returns only the message, without verifying the signature.
func (s *Service) decodeAndVerify(signed *apiv1.SignedMessage) (*apiv1.PartnerMessage, *risk.NodeRecord, error) {
	m, err := partner.Read(signed.GetMessage())
	if err != nil {
		return nil, nil, err
	}
	if signed.SizeVT()-len(signed.Message) > maxSignatureBytes {
		return nil, nil, fmt.Errorf("signature: the signature is longer than %d bytes", maxSignatureBytes)
	}
	signer, err := s.findNode(signed.Node)
	if err != nil {
		return nil, nil, tryLaterError{err}
	}
	if signer == nil {
		return m, nil, nil
	}
	key, err := s.verifierOf(signer)
	if err != nil {
		return nil, nil, tryLaterError{err}
	}
	if err := ledger.VerifyMessage(signed.Signature, sha256.Sum256(signed.Message), key); err != nil {
		return nil, nil, fmt.Errorf("signature: %w", err)
	}
	return m, signer, nil
}

func (s *Service) signReceipt(hash messages.Hash) (*apiv1.MessageReceipt, error) {
	signer, err := s.signer()
	if err != nil {
		return nil, tryLaterError{err}
	}
	r := &apiv1.MessageReceipt{Hash: hash[:], Node: s.ID.String(), AtMs: s.Now().UnixMilli()}
	r.Signature, err = ledger.SignReceipt(hash, r.AtMs, signer)
	return r, err
}
