package audit

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// AuditedMessage is a message between two institutions, with the results of verifying its signature
// and receipt. The message is valid only if Err is nil.
type AuditedMessage struct {
	partner.Message
	Hash       [sha256.Size]byte
	SignedBy   string    // the node that signed the message
	ReceivedBy string    // the node that signed the receipt
	Received   time.Time // according to the receipt; zero without one
	MissingAt  string    // the institution that should have the message, but lacks it
	Err        error     // set if the signature or the receipt is wrong
}

// VerifyMessage verifies one message and its receipt.
func (d *NodeDirectory) VerifyMessage(stored *apiv1.KeptMessage) AuditedMessage {
	signed, receipt := stored.GetSigned(), stored.GetReceipt()
	m := AuditedMessage{Message: partner.Message{PartnerMessage: &apiv1.PartnerMessage{}, Encoded: signed.GetMessage()}, Hash: sha256.Sum256(signed.GetMessage())}
	if err := m.UnmarshalVT(m.Encoded); err != nil || m.About == "" {
		m.PartnerMessage, m.Err = &apiv1.PartnerMessage{}, problem.Errorf("this message cannot be read")
		return m
	}
	signedAt := m.AtMs
	if receipt != nil {
		signedAt = min(signedAt, receipt.AtMs) // the clock of the sender may be ahead
	}
	signer, err := d.findSigner(signed.GetNode(), signedAt, func(key ledger.Verifier) error { return ledger.VerifyMessage(signed.GetSignature(), m.Hash, key) })
	if signer != nil {
		m.SignedBy = signer.Name
	}
	if err != nil {
		m.Err = fmt.Errorf("signature: %w", err)
		return m
	}
	if signer.Institution != m.From {
		m.Err = problem.Errorf("signature: the signer belongs to %s, but the message is from %s", signer.Institution, m.From)
		return m
	}
	if receipt == nil {
		return m
	}
	signer, err = d.findSigner(receipt.Node, receipt.AtMs, func(key ledger.Verifier) error {
		return ledger.VerifyReceipt(receipt.Signature, m.Hash, receipt.AtMs, key)
	})
	switch {
	case err != nil:
		m.Err = fmt.Errorf("receipt: %w", err)
	case signer.Institution != m.To:
		m.Err = problem.Errorf("receipt: the signer belongs to %s, but the message is addressed to %s", signer.Institution, m.To)
	default:
		m.Received, m.ReceivedBy = time.UnixMilli(receipt.AtMs), signer.Name
	}
	return m
}

// Correspondence contains all messages between two institutions about one hold or warning. A hold
// is a request to delay the payout for a purchase order. A warning reports suspicious purchase
// orders.
type Correspondence struct {
	About    string                // id of the hold or warning
	Hold     *partner.HoldState    // nil for a warning, or if the request is missing
	Warning  *partner.WarningState // nil for a hold, or if the first message is missing
	Messages []AuditedMessage      // begins with the request or warning, if it was found
	NotAsked []string              // institutions from which no node answered
}

// HasOpeningMessage reports whether the opening request or warning was found, rather than only
// replies.
func (c *Correspondence) HasOpeningMessage() bool {
	return partner.IsOpening(c.Messages[0].PartnerMessage)
}

// IsWarning reports whether the messages are about a warning, even if only replies were found.
func (c *Correspondence) IsWarning() bool {
	return slices.Contains([]string{partner.Warn, partner.Seen, partner.Confirmed, partner.NotConfirmed}, c.Messages[0].What)
}

// Parties returns the sender and the receiver of the opening request or warning.
func (c *Correspondence) Parties() (from, to string) {
	if m := c.Messages[0]; slices.Contains([]string{partner.Ask, partner.Withdraw, partner.Extend, partner.Warn}, m.What) {
		return m.From, m.To
	}
	return c.Messages[0].To, c.Messages[0].From
}

// MayBeAbout reports whether the messages may concern the given purchase order. It is always true
// if the opening message is missing.
func (c *Correspondence) MayBeAbout(order string) bool {
	return !c.HasOpeningMessage() || slices.Contains(c.Messages[0].Orders, order)
}

// messageCopies combines the copies of one message from all institutions.
type messageCopies struct {
	AuditedMessage
	firstCopy    *apiv1.KeptMessage
	hasValidCopy bool            // at least one copy is valid
	heldBy       map[string]bool // the institutions that have a copy
}

// add merges another copy. An error in any copy is kept in Err, even if other copies are valid.
func (c *messageCopies) add(d *NodeDirectory, stored *apiv1.KeptMessage, institution string) {
	c.heldBy[institution] = true
	if c.firstCopy != nil && (proto.Equal(c.firstCopy, stored) || proto.Equal(c.firstCopy.Signed, stored.Signed) && stored.Receipt == nil) {
		return
	}
	m, oldCopy := d.VerifyMessage(stored), c.AuditedMessage
	if m.Err != nil && institution != "" {
		m.Err = problem.Errorf("%w (in the copy stored by %s)", m.Err, institution)
	}
	c.hasValidCopy = c.hasValidCopy || m.Err == nil
	if c.firstCopy == nil || oldCopy.Received.IsZero() && m.Err == nil {
		c.AuditedMessage, c.firstCopy = m, stored
	}
	c.Err = cmp.Or(oldCopy.Err, m.Err)
}

// GroupMessages groups messages by hold or warning, and compares the two institutions' copies. It
// computes the state of each hold or warning as of e.AtMs, ignoring invalid messages and an
// institution's messages to itself.
func (d *NodeDirectory) GroupMessages(e *Exchange) (result []*Correspondence) {
	copiesByHash, threads := map[ledger.Hash]*messageCopies{}, map[string][]*messageCopies{}
	for _, r := range e.Readings {
		for _, stored := range r.Messages {
			hash := sha256.Sum256(stored.GetSigned().GetMessage())
			copies := copiesByHash[hash]
			if copies == nil {
				copies = &messageCopies{heldBy: map[string]bool{}}
			}
			copies.add(d, stored, r.Institution)
			if copiesByHash[hash] == nil && (copies.About == "" || copies.From != copies.To) {
				threads[copies.About] = append(threads[copies.About], copies)
			}
			copiesByHash[hash] = copies
		}
	}
	for threadID, thread := range threads {
		result = append(result, newCorrespondence(threadID, thread, e))
	}
	slices.SortFunc(result, func(a, b *Correspondence) int {
		return cmp.Or(cmp.Compare(a.Messages[0].AtMs, b.Messages[0].AtMs), cmp.Compare(a.About, b.About))
	})
	return result
}

func newCorrespondence(threadID string, thread []*messageCopies, e *Exchange) *Correspondence {
	slices.SortFunc(thread, func(a, b *messageCopies) int { return partner.Compare(a.Message, b.Message) })
	c := &Correspondence{About: threadID}
	var valid []partner.Message
	for _, copies := range thread {
		if copies.hasValidCopy {
			valid = append(valid, copies.Message)
		}
	}
	c.Hold, c.Warning = partner.HoldOf(valid, e.AtMs), partner.WarningOf(valid, e.AtMs)
	answered := e.answeredInstitutions()
	first := thread[0]
	if c.Warning != nil && c.Warning.State == partner.Delivered && first.Received.IsZero() {
		c.Warning.State = partner.Sent // without a receipt, delivery is not proven
	}
	for _, institution := range []string{first.From, first.To} {
		if institution != "" && !answered[institution] {
			c.NotAsked = append(c.NotAsked, institution)
		}
	}
	deleted := c.mayBeDeleted(first.AtMs, e.AtMs+risk.MaxAheadMillis)
	for _, copies := range thread {
		if !deleted {
			copies.MissingAt = institutionLackingCopy(copies.PartnerMessage, !copies.Received.IsZero(), copies.heldBy, answered, e.institutionsWithFailedNode())
		}
		c.Messages = append(c.Messages, copies.AuditedMessage)
	}
	return c
}

// mayBeDeleted reports whether the messages are past their retention period. If so, a missing copy
// is not a fault.
func (c *Correspondence) mayBeDeleted(startedAt, now int64) bool {
	endedAt := startedAt
	if c.Hold != nil {
		endedAt = c.Hold.EndedAtMs
	} else if c.Warning != nil {
		endedAt = c.Warning.EndedAtMs
	}
	return endedAt != 0 && endedAt+partner.Retention.Milliseconds() <= now
}

// institutionLackingCopy returns the institution that should have a message but does not, or "". The receiver is
// expected to have it only if there is a receipt. An institution is not blamed if one of its nodes
// failed, because that node may have the message.
func institutionLackingCopy(m *apiv1.PartnerMessage, received bool, heldBy, answered, institutionsWithFailedNode map[string]bool) string {
	switch {
	case !answered[m.From] || !answered[m.To]:
		return ""
	case !heldBy[m.From] && !institutionsWithFailedNode[m.From]:
		return m.From
	case !heldBy[m.To] && received && !institutionsWithFailedNode[m.To]:
		return m.To
	}
	return ""
}
