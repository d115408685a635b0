package audit

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/store/ledger"
)

// Exchange contains the messages between institutions, as read from their nodes. The messages form
// threads, each about one hold or warning. A hold is a request to delay the payout for a purchase
// order. A warning reports suspicious purchase orders.
//
// Signatures prove that the messages and receipts are genuine. They do not prove that none
// were omitted, so a reader must trust whoever created the Exchange.
type Exchange struct {
	Network  string         `json:"network"`
	Size     uint64         `json:"ledger_size"` // ledger size when the list of nodes was read
	AtMs     int64          `json:"read_at_ms"`
	Readings []NodeMessages `json:"nodes"` // the result of reading each node
}

// NodeMessages contains the messages of one node, or the error from reading them. A node that was
// read twice appears twice in [Exchange.Readings].
type NodeMessages struct {
	Node        string               `json:"node"`
	Institution string               `json:"institution"` // empty if the address is not in the ledger
	Error       string               `json:"error,omitempty"`
	Messages    []*apiv1.KeptMessage `json:"messages"`
}

// MessageReader reads messages from the node at an address and calls yield for each. threadID is
// the id of a hold or warning, or "" for all messages.
type MessageReader func(ctx context.Context, address, threadID string, yield func(*apiv1.KeptMessage)) error

// NewMessageReader returns a MessageReader that uses the credentials of a profile. It treats an
// unknown hold or warning as having no messages.
func NewMessageReader(profile *client.Profile) MessageReader {
	return func(ctx context.Context, address, threadID string, yield func(*apiv1.KeptMessage)) error {
		c, err := client.Dial(profile, address)
		if err != nil {
			return err
		}
		defer c.Close()
		err = c.PartnerMessages(ctx, threadID, func(msg *apiv1.KeptMessage) error { yield(msg); return nil })
		if callErr, ok := errors.AsType[*client.CallError](err); ok && callErr.Status.Code().String() == "NotFound" {
			return nil
		}
		return err
	}
}

// ReadBothSides reads both sides of an institution's conversations. It first reads the node at
// address, and then every institution that occurs in that node's messages. It reads all nodes of
// each institution, as listed in d, because a single node may be missing some messages.
//
// It returns an error if the first node fails or ctx is done. Errors from other nodes are recorded
// in [NodeMessages.Error].
func (d *NodeDirectory) ReadBothSides(ctx context.Context, address, threadID string, read MessageReader) (*Exchange, error) {
	first := NodeMessages{Node: address}
	if err := read(ctx, address, threadID, func(msg *apiv1.KeptMessage) { first.Messages = append(first.Messages, msg) }); err != nil {
		return nil, err
	}
	if n := d.nodeAt(address); n != nil {
		first.Node, first.Institution = n.Name, n.Institution
	}
	e := &Exchange{Network: d.Network, Size: d.Size, Readings: []NodeMessages{first}}
	threadIDs, partners := map[string]bool{}, map[string]bool{}
	for _, msg := range first.Messages {
		if m := decodeUnverified(msg); m.From != m.To {
			threadIDs[m.About], partners[m.From], partners[m.To] = true, true, true
		}
	}
	e.readNodes(ctx, d.currentNodesByInstitution(partners, address), threadID, read, func(msg *apiv1.KeptMessage) bool {
		m := decodeUnverified(msg)
		return m.From != m.To && (threadIDs[m.About] || m.From == first.Institution || m.To == first.Institution)
	})
	// A message may have arrived after the receiver's nodes were read, so read those nodes again.
	missing, lackingInstitutions := e.findMissing()
	e.readNodes(ctx, d.currentNodesByInstitution(lackingInstitutions, ""), threadID, read, func(msg *apiv1.KeptMessage) bool { return missing[sha256.Sum256(msg.GetSigned().GetMessage())] })
	e.AtMs = wallclock.Now().UnixMilli()
	return e, ctx.Err()
}

// decodeUnverified returns the content of a message, or an empty message if it is malformed.
func decodeUnverified(msg *apiv1.KeptMessage) *apiv1.PartnerMessage {
	m := &apiv1.PartnerMessage{}
	if m.UnmarshalVT(msg.GetSigned().GetMessage()) != nil {
		return &apiv1.PartnerMessage{}
	}
	return m
}

// currentNodesByInstitution returns the current nodes of each institution, except the node at
// excludedAddress.
func (d *NodeDirectory) currentNodesByInstitution(institutions map[string]bool, excludedAddress string) map[string][]*Signer {
	nodes := map[string][]*Signer{}
	for institution := range institutions {
		nodes[institution] = slices.DeleteFunc(d.currentNodes(institution), func(n *Signer) bool { return n.API == excludedAddress })
	}
	return nodes
}

// readNodes reads the nodes of all institutions concurrently, and adds to e the messages for which
// isWanted is true.
func (e *Exchange) readNodes(ctx context.Context, institutions map[string][]*Signer, threadID string, read MessageReader, isWanted func(*apiv1.KeptMessage) bool) {
	var group sync.WaitGroup
	var mu sync.Mutex
	for institution, nodes := range institutions {
		group.Go(func() {
			readings := make([]NodeMessages, 0, len(nodes))
			for _, n := range nodes {
				r := NodeMessages{Node: n.Name, Institution: institution}
				err := read(ctx, n.API, threadID, func(msg *apiv1.KeptMessage) {
					if isWanted(msg) {
						r.Messages = append(r.Messages, msg)
					}
				})
				if err != nil {
					r.Error, r.Messages = strings.ToValidUTF8(err.Error(), "?"), nil
				}
				readings = append(readings, r)
			}
			mu.Lock()
			defer mu.Unlock()
			e.Readings = append(e.Readings, readings...)
		})
	}
	group.Wait()
	slices.SortStableFunc(e.Readings[1:], func(a, b NodeMessages) int { return strings.Compare(a.Institution, b.Institution) })
}

// answeredInstitutions returns the institutions with at least one node that answered.
func (e *Exchange) answeredInstitutions() map[string]bool {
	answered := map[string]bool{}
	for _, r := range e.Readings {
		if r.Institution != "" && r.Error == "" {
			answered[r.Institution] = true
		}
	}
	return answered
}

// institutionsWithFailedNode returns the institutions with at least one node that could not be read. Such a
// node may have messages that the other nodes lack.
func (e *Exchange) institutionsWithFailedNode() map[string]bool {
	unread := map[string]bool{}
	for _, r := range e.Readings {
		unread[r.Institution] = unread[r.Institution] || r.Error != ""
	}
	return unread
}

// DescribeReadErrors describes why none of an institution's nodes could be read.
func (e *Exchange) DescribeReadErrors(institution string) string {
	var reasons []string
	for _, r := range e.Readings {
		if r.Institution == institution && r.Error != "" {
			reasons = append(reasons, r.Node+": "+r.Error)
		}
	}
	if len(reasons) == 0 {
		return "the institution has no node in the network"
	}
	return strings.Join(reasons, "; ")
}

// findMissing returns the messages that only one of the two institutions has, and the institutions
// that lack them.
func (e *Exchange) findMissing() (messages map[ledger.Hash]bool, lackingInstitutions map[string]bool) {
	type messageState struct {
		*apiv1.PartnerMessage
		received bool
		heldBy   map[string]bool
	}
	states := map[ledger.Hash]*messageState{}
	for _, r := range e.Readings {
		for _, msg := range r.Messages {
			hash := sha256.Sum256(msg.GetSigned().GetMessage())
			if states[hash] == nil {
				states[hash] = &messageState{PartnerMessage: decodeUnverified(msg), heldBy: map[string]bool{}}
			}
			states[hash].received = states[hash].received || msg.GetReceipt() != nil
			states[hash].heldBy[r.Institution] = true
		}
	}
	answered := e.answeredInstitutions()
	messages, lackingInstitutions = map[ledger.Hash]bool{}, map[string]bool{}
	for hash, m := range states {
		if institution := institutionLackingCopy(m.PartnerMessage, m.received, m.heldBy, answered, e.institutionsWithFailedNode()); institution != "" && m.From != m.To {
			messages[hash], lackingInstitutions[institution] = true, true
		}
	}
	return messages, lackingInstitutions
}

// RetainCorrespondences removes all messages that do not belong to the given correspondences.
func (e *Exchange) RetainCorrespondences(wanted []*Correspondence) {
	threadIDs := map[string]bool{}
	for _, c := range wanted {
		threadIDs[c.About] = true
	}
	for i := range e.Readings {
		r := &e.Readings[i]
		r.Messages = slices.DeleteFunc(slices.Clone(r.Messages), func(msg *apiv1.KeptMessage) bool {
			m := decodeUnverified(msg)
			return !threadIDs[m.About] || m.About != "" && m.From == m.To
		})
	}
}

// ErrChanged means that a file is not the unmodified output of [Exchange.Encode].
var ErrChanged = problem.Errorf("was not written by `risknet audit messages --out`, or has been changed or truncated")

// Encode returns e as JSON whose last field is the SHA-256 of everything before it. The hash only
// detects accidental changes. The messages' signatures detect forgery.
func (e *Exchange) Encode() ([]byte, error) {
	data, err := json.MarshalIndent(e, "", "  ")
	if err != nil {
		return nil, err
	}
	data = bytes.TrimSuffix(data, []byte("\n}"))
	return append(data, checksumLine(data)...), nil
}

func checksumLine(data []byte) string {
	sum := sha256.Sum256(data)
	return ",\n  \"sha256\": \"" + hex.EncodeToString(sum[:]) + "\"\n}\n"
}

// ReadExchange decodes the output of [Exchange.Encode].
func ReadExchange(data []byte) (*Exchange, error) {
	contentLength := len(data) - len(checksumLine(nil))
	if contentLength < 0 || checksumLine(data[:contentLength]) != string(data[contentLength:]) {
		return nil, ErrChanged
	}
	e := &Exchange{}
	if err := json.Unmarshal(append(slices.Clone(data[:contentLength]), "\n}"...), e); err != nil {
		return nil, ErrChanged
	}
	return e, nil
}
