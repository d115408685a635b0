package audit

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// nodeDirectoryFile is the file in an audit directory that stores [NodeDirectory] and a checksum.
const nodeDirectoryFile = "signers"

// NodeDirectory lists every node ever registered in the ledger, with the keys that it used to sign
// messages between institutions.
type NodeDirectory struct {
	Network string    `json:"network"`
	Origin  string    `json:"origin"`
	Size    uint64    `json:"size"` // number of ledger entries (leaves) read
	Root    []byte    `json:"root"` // root of the ledger at that size
	Nodes   []*Signer `json:"nodes"`
}

// Signer is a node together with one signing key. A node that has changed keys has several Signers.
type Signer struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Institution string `json:"institution"`
	API         string `json:"api"`
	Key         []byte `json:"key"`
	LeftMs      int64  `json:"left_ms,omitempty"` // when the node left the network, in Unix milliseconds
}

// ReadNodeDirectory verifies the ledger and collects its nodes. If [Options.Keep] names a directory, it
// saves the nodes there, so that the next call reads only new leaves. If the saved file is missing
// or damaged, it rereads and verifies all leaves.
func ReadNodeDirectory(ctx context.Context, log *Log, o Options) (*NodeDirectory, error) {
	d := &NodeDirectory{}
	if o.Keep != "" && !o.Anew {
		d = LoadNodeDirectory(o.Keep)
	}
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		return nil, err
	}
	saved := *d
	o.Visit = d.addLeaf
	r, report, err := VerifyAt(ctx, log, signed, signed.Size, o)
	if err != nil {
		return nil, err
	}
	if err = d.readSkippedLeaves(ctx, log, signed, saved); err == nil {
		d.Network, d.Origin, d.Root = report.Network.String(), report.Origin, signed.Root[:]
	}
	if err == nil && o.Keep != "" {
		err = d.save(o.Keep)
	}
	return d, errors.Join(err, r.Close())
}

// readSkippedLeaves adds the leaves that VerifyAt skipped because an earlier audit had applied
// them. If the saved nodes belong to a different ledger, it starts over from the first leaf.
func (d *NodeDirectory) readSkippedLeaves(ctx context.Context, log *Log, signed *SignedCheckpoint, saved NodeDirectory) error {
	isSameLedger := saved.Size <= signed.Size
	if isSameLedger && saved.Size > 0 {
		root, err := ledger.RootAt(saved.Size, log.Hashes(ctx, signed.Checkpoint))
		if err != nil {
			return err
		}
		isSameLedger = bytes.Equal(root[:], saved.Root)
	}
	if !isSameLedger {
		*d = NodeDirectory{}
	}
	if d.Size == signed.Size {
		return nil
	}
	return log.Leaves(ctx, d.Size, signed.Size, func(first uint64, leaves [][]byte) error {
		if err := log.verifyLeaves(ctx, signed.Checkpoint, first, leaves); err != nil {
			return err
		}
		for i, leaf := range leaves {
			d.addLeaf(first+uint64(i), leaf)
		}
		return nil
	})
}

// LoadNodeDirectory returns the nodes that [ReadNodeDirectory] saved in a directory. The result is empty
// if the file is missing or damaged.
func LoadNodeDirectory(dir string) *NodeDirectory {
	data, err := os.ReadFile(filepath.Join(dir, nodeDirectoryFile))
	if err != nil {
		return &NodeDirectory{}
	}
	savedSum, data, _ := bytes.Cut(data, []byte("\n"))
	sum, d := sha256.Sum256(data), &NodeDirectory{}
	if string(savedSum) != hex.EncodeToString(sum[:]) || json.Unmarshal(data, d) != nil {
		return &NodeDirectory{}
	}
	return d
}

func (d *NodeDirectory) save(dir string) error {
	data, err := json.Marshal(d)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	return durable.ReplaceFile(filepath.Join(dir, nodeDirectoryFile), append([]byte(hex.EncodeToString(sum[:])+"\n"), data...))
}

// addLeaf records the node that a leaf adds or removes. It ignores the leaf unless it is the next
// one, at index d.Size.
func (d *NodeDirectory) addLeaf(index uint64, raw []byte) {
	if index != d.Size {
		return
	}
	d.Size++
	leaf, err := risk.DecodeLeaf(raw)
	if err != nil || leaf.Refusal != risk.Accepted {
		return
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return
	}
	switch p := command.Params.(type) {
	case *risk.NodeRecord:
		d.addRecord(&Signer{ID: p.Node.String(), Name: p.Name, Institution: p.Institution, API: p.API, Key: p.LogKey.Bytes[:]})
	case *risk.RemoveNode:
		for _, n := range d.Nodes {
			if n.ID == p.Node.String() && n.LeftMs == 0 {
				n.LeftMs = leaf.At
			}
		}
	}
}

// addRecord adds a node's record, replacing an earlier record with the same node, key and
// institution.
func (d *NodeDirectory) addRecord(record *Signer) {
	d.Nodes = append(slices.DeleteFunc(d.Nodes, func(n *Signer) bool {
		return n.ID == record.ID && n.LeftMs == 0 && n.Institution == record.Institution && bytes.Equal(n.Key, record.Key)
	}), record)
}

// currentNodes returns the newest record of each of an institution's current nodes.
func (d *NodeDirectory) currentNodes(institution string) (nodes []*Signer) {
	newest := map[string]*Signer{}
	for _, n := range d.Nodes {
		newest[n.ID] = n
	}
	for _, n := range d.Nodes {
		if newest[n.ID] == n && n.LeftMs == 0 && n.Institution == institution {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// nodeAt returns the node with an address, or nil. It prefers a current node, and otherwise returns
// the last node that had the address.
func (d *NodeDirectory) nodeAt(address string) (match *Signer) {
	for _, n := range d.Nodes {
		if n.API == address && (match == nil || n.LeftMs == 0 || match.LeftMs != 0) {
			match = n
		}
	}
	return match
}

// CoversExchange reports whether d contains all nodes that signed the messages and receipts in e.
// If not, d may be out of date.
func (d *NodeDirectory) CoversExchange(e *Exchange) bool {
	knownIDs := map[string]bool{"": true}
	for _, n := range d.Nodes {
		knownIDs[n.ID] = true
	}
	for _, r := range e.Readings { // the messages read from each node
		if slices.ContainsFunc(r.Messages, func(k *apiv1.KeptMessage) bool {
			return !knownIDs[k.GetSigned().GetNode()] || !knownIDs[k.GetReceipt().GetNode()]
		}) {
			return false
		}
	}
	return true
}

// findSigner returns the record of nodeID whose key passes verify. If that node left the network
// before signedAt, findSigner returns both the record and an error.
func (d *NodeDirectory) findSigner(nodeID string, signedAt int64, verify func(ledger.Verifier) error) (signer *Signer, err error) {
	err = problem.Errorf("node %s is not in the ledger", nodeID)
	for _, n := range d.Nodes {
		if n.ID != nodeID {
			continue
		}
		key, keyErr := ledger.NewVerifier(d.Origin, n.Key)
		if keyErr != nil {
			return nil, keyErr
		}
		switch signatureErr := verify(key); {
		case signatureErr != nil:
			err = signatureErr
		case n.LeftMs == 0 || signedAt <= n.LeftMs:
			return n, nil
		default:
			signer = n
		}
	}
	if signer != nil {
		err = problem.Errorf("%s of %s signed this at %s, but had left the network at %s", signer.Name, signer.Institution, apiv1.FormatMillis(signedAt), apiv1.FormatMillis(signer.LeftMs))
	}
	return signer, err
}
