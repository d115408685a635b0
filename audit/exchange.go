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
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/ledger"
)

// Exchange has the messages between institutions that were read from their nodes. They are about
// holds (requests not to pay out the money of an order yet) and order warnings. The signatures
// prove that the messages and receipts are genuine. Nothing proves that a node had no other
// messages, so the reader of an Exchange must trust the person who made it.
type Exchange struct {
	Network  string    `json:"network"`
	Size     uint64    `json:"ledger_size"` // size of the ledger that has named these nodes
	AtMs     int64     `json:"read_at_ms"`
	Readings []Reading `json:"nodes"`
}

// Reading has the messages of one node, or the reason why they were not read. An Exchange can have
// two readings of the same node.
type Reading struct {
	Node        string               `json:"node"`
	Institution string               `json:"institution"` // empty if the ledger names no node with this address
	Error       string               `json:"error,omitempty"`
	Messages    []*apiv1.KeptMessage `json:"messages"`
}

// Ask reads the messages about a hold or warning from the node at an address. The argument about is the id of the
// hold or warning. If it is empty, Ask reads all messages.
type Ask func(ctx context.Context, address, about string, group func(*apiv1.KeptMessage)) error

// AskAs returns an Ask that reads with the rights of a profile. If a node does not know the hold or
// warning, this is not an error, but the node has no messages.
func AskAs(profile *client.Profile) Ask {
	return func(ctx context.Context, address, about string, group func(*apiv1.KeptMessage)) error {
		c, err := client.Dial(profile, address)
		if err != nil {
			return err
		}
		defer c.Close()
		err = c.PartnerMessages(ctx, about, func(k *apiv1.KeptMessage) error { group(k); return nil })
		if callErr, ok := errors.AsType[*client.CallError](err); ok && callErr.Status.Code().String() == "NotFound" {
			return nil
		}
		return err
	}
}

// ReadBoth reads the messages of the node at an address, and of the other nodes of its institution,
// because any node can lack some messages. Then it reads the nodes of all institutions with which
// this institution has exchanged messages. It returns an error if the first node fails or the
// context ends. If another node fails, its reading has the error.
func (s *Signers) ReadBoth(ctx context.Context, address, about string, ask Ask) (*Exchange, error) {
	first := Reading{Node: address}
	if err := ask(ctx, address, about, func(k *apiv1.KeptMessage) { first.Messages = append(first.Messages, k) }); err != nil {
		return nil, err
	}
	if n := s.nodeAt(address); n != nil {
		first.Node, first.Institution = n.Name, n.Institution
	}
	e := &Exchange{Network: s.Network, Size: s.Size, Readings: []Reading{first}}
	threadIDs, partners := map[string]bool{}, map[string]bool{}
	for _, k := range first.Messages {
		if m := contentOf(k); m.From != m.To {
			threadIDs[m.About], partners[m.From], partners[m.To] = true, true, true
		}
	}
	e.readNodes(ctx, s.currentNodesOf(partners, address), about, ask, func(k *apiv1.KeptMessage) bool {
		m := contentOf(k)
		return m.From != m.To && (threadIDs[m.About] || m.From == first.Institution || m.To == first.Institution)
	})
	// Perhaps an institution has received a missing message after its nodes were read. So these
	// nodes are read again.
	missing, lackingInstitutions := e.findMissing()
	e.readNodes(ctx, s.currentNodesOf(lackingInstitutions, ""), about, ask, func(k *apiv1.KeptMessage) bool { return missing[sha256.Sum256(k.GetSigned().GetMessage())] })
	e.AtMs = wallclock.Now().UnixMilli()
	return e, ctx.Err()
}

// contentOf decodes a message without verifying it. The result is empty if the message cannot be
// read.
func contentOf(k *apiv1.KeptMessage) *apiv1.PartnerMessage {
	m := &apiv1.PartnerMessage{}
	if m.UnmarshalVT(k.GetSigned().GetMessage()) != nil {
		return &apiv1.PartnerMessage{}
	}
	return m
}

// currentNodesOf returns the present nodes of each institution, except the node at the excluded address.
func (s *Signers) currentNodesOf(institutions map[string]bool, excludedAddress string) map[string][]*Signer {
	nodes := map[string][]*Signer{}
	for institution := range institutions {
		nodes[institution] = slices.DeleteFunc(s.currentNodes(institution), func(n *Signer) bool { return n.API == excludedAddress })
	}
	return nodes
}

// readNodes reads the nodes of several institutions at the same time, and adds the wanted messages.
func (e *Exchange) readNodes(ctx context.Context, institutions map[string][]*Signer, about string, ask Ask, isWanted func(*apiv1.KeptMessage) bool) {
	var group sync.WaitGroup
	var mu sync.Mutex
	for institution, nodes := range institutions {
		group.Go(func() {
			list := make([]Reading, 0, len(nodes))
			for _, n := range nodes {
				r := Reading{Node: n.Name, Institution: institution}
				err := ask(ctx, n.API, about, func(k *apiv1.KeptMessage) {
					if isWanted(k) {
						r.Messages = append(r.Messages, k)
					}
				})
				if err != nil {
					r.Error, r.Messages = strings.ToValidUTF8(err.Error(), "?"), nil
				}
				list = append(list, r)
			}
			mu.Lock()
			defer mu.Unlock()
			e.Readings = append(e.Readings, list...)
		})
	}
	group.Wait()
	slices.SortStableFunc(e.Readings[1:], func(a, b Reading) int { return strings.Compare(a.Institution, b.Institution) })
}

// answeredInstitutions returns the institutions of which at least one node has answered.
func (e *Exchange) answeredInstitutions() map[string]bool {
	answered := map[string]bool{}
	for _, r := range e.Readings {
		if r.Institution != "" && r.Error == "" {
			answered[r.Institution] = true
		}
	}
	return answered
}

// unreadInstitutions returns the institutions of which at least one node has not answered. This
// node may have messages that the other nodes lack.
func (e *Exchange) unreadInstitutions() map[string]bool {
	unreadInstitutions := map[string]bool{}
	for _, r := range e.Readings {
		unreadInstitutions[r.Institution] = unreadInstitutions[r.Institution] || r.Error != ""
	}
	return unreadInstitutions
}

// WhyNot returns a text with the reasons why no node of an institution was read.
func (e *Exchange) WhyNot(institution string) string {
	var reasons []string
	for _, r := range e.Readings {
		if r.Institution == institution && r.Error != "" {
			reasons = append(reasons, r.Node+": "+r.Error)
		}
	}
	if len(reasons) == 0 {
		return "it has no node in the network"
	}
	return strings.Join(reasons, "; ")
}

// findMissing returns the messages that only one of the two institutions has, and the institutions
// that lack them.
func (e *Exchange) findMissing() (messages map[ledger.Hash]bool, lackingInstitutions map[string]bool) {
	type known struct {
		*apiv1.PartnerMessage
		received bool
		at       map[string]bool
	}
	all := map[ledger.Hash]*known{}
	for _, r := range e.Readings {
		for _, k := range r.Messages {
			hash := sha256.Sum256(k.GetSigned().GetMessage())
			if all[hash] == nil {
				all[hash] = &known{PartnerMessage: contentOf(k), at: map[string]bool{}}
			}
			all[hash].received = all[hash].received || k.GetReceipt() != nil
			all[hash].at[r.Institution] = true
		}
	}
	answered := e.answeredInstitutions()
	messages, lackingInstitutions = map[ledger.Hash]bool{}, map[string]bool{}
	for hash, m := range all {
		if at := missingAt(m.PartnerMessage, m.received, m.at, answered, e.unreadInstitutions()); at != "" && m.From != m.To {
			messages[hash], lackingInstitutions[at] = true, true
		}
	}
	return messages, lackingInstitutions
}

// Only removes all messages that are not about the given holds and warnings.
func (e *Exchange) Only(threads []*Correspondence) {
	threadIDs := map[string]bool{}
	for _, c := range threads {
		threadIDs[c.About] = true
	}
	for i := range e.Readings {
		r := &e.Readings[i]
		r.Messages = slices.DeleteFunc(slices.Clone(r.Messages), func(k *apiv1.KeptMessage) bool {
			m := contentOf(k)
			return !threadIDs[m.About] || m.About != "" && m.From == m.To
		})
	}
}

// ErrChanged means that a file differs from the output of [Exchange.Encode].
var ErrChanged = errors.New("is no file of `risknet audit messages --out`, or was changed or cut since")

// Encode returns the content of a file: JSON whose last field is the SHA-256 of everything before
// it. The hash detects accidental changes. Forged messages are detected by their signatures.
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

// ReadExchange decodes a file that [Exchange.Encode] has made.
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
