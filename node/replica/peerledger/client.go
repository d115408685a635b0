// Package peerledger reads other nodes' ledgers over HTTP and verifies everything it reads. A
// ledger is a Merkle tree log, served as checkpoints and tiles.
//
//   - client.go: fetches a node's signed checkpoint and compares its ledger with ours
//   - knownledger.go: reads a ledger whose size and root are already trusted
package peerledger

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Client reads another node's ledger, authenticating with this node's certificate.
type Client struct {
	Node *risk.NodeRecord
	HTTP *http.Client
}

// New returns a client that connects only to the given node. If another node answers at its address, the connection
// fails.
func New(creds *identity.Credentials, dial consensus.Dialer, node *risk.NodeRecord) *Client {
	expected := identity.Identity{Network: creds.Identity.Network, Institution: node.Institution, Role: identity.RoleNode, Name: node.Name}
	return &Client{Node: node, HTTP: &http.Client{Transport: &http.Transport{DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		conn = creds.TrackConnection(conn)
		config := creds.ClientTLS(conn, expected)
		config.ServerName = host
		tlsConn := tls.Client(conn, config)
		if err := tlsConn.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return tlsConn, nil
	}}}}
}

// Close closes idle connections.
func (c *Client) Close() { c.HTTP.CloseIdleConnections() }

// Checkpoint fetches and verifies the node's latest checkpoint. nodes supplies the keys for
// verifying cosignatures.
func (c *Client) Checkpoint(ctx context.Context, ledgerName string, nodes []*risk.NodeRecord) (*SignedLedger, error) {
	note, err := c.fetch(ctx, "checkpoint", ledger.MaxCheckpointBytes)
	if err != nil {
		return nil, err
	}
	signed, err := Open(note, ledgerName, nodes, c.Node)
	if err != nil {
		return nil, err
	}
	signed.Client = c
	return signed, nil
}

const requestTimeout = 10 * time.Second

func (c *Client) fetch(ctx context.Context, path string, limit int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+c.Node.HTTP+"/"+path, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Node.Name, err)
	}
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Node.Name, err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: /%s: %w", c.Node.Name, path, err)
	case resp.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: /%s: %s: %s", c.Node.Name, path, resp.Status, strings.TrimSpace(string(data[:min(len(data), 300)])))
	case len(data) > limit:
		return nil, fmt.Errorf("%s: /%s: the response is longer than %d bytes", c.Node.Name, path, limit)
	}
	return data, nil
}

// SignedLedger is another node's ledger as of a checkpoint that the node signed.
type SignedLedger struct {
	*Client
	ledger.Checkpoint
	// Cosigners lists the other institutions that signed the same checkpoint. Without a cosigner,
	// the node could be lying about the size.
	Cosigners []string
}

// IsCosigned reports whether another institution has signed the checkpoint.
func (l *SignedLedger) IsCosigned() bool { return len(l.Cosigners) > 0 }

// Open is like [OpenSigned], but also collects the valid cosignatures of other institutions.
func Open(note []byte, ledgerName string, nodes []*risk.NodeRecord, node *risk.NodeRecord) (*SignedLedger, error) {
	head, err := OpenSigned(note, ledgerName, node)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", node.Name, err)
	}
	signed := &SignedLedger{Checkpoint: head}
	for _, other := range nodes {
		if other.Institution == node.Institution || slices.Contains(signed.Cosigners, other.Institution) {
			continue
		}
		verifier, err := ledger.NewCosignatureVerifier(CosignerName(ledgerName, other.Node), other.LogKey.Bytes[:])
		if err != nil {
			continue // invalid key in the node record
		}
		if _, _, err := ledger.OpenCheckpoint(note, ledgerName, verifier); err == nil {
			signed.Cosigners = append(signed.Cosigners, other.Institution)
		}
	}
	return signed, nil
}

// Relation describes another node's ledger relative to the local ledger.
type Relation int

const (
	Equal   Relation = iota
	Shorter          // a prefix of the local ledger
	Longer           // an extension of the local ledger
	Forked           // the histories differ
)

// Compare compares l with the local ledger. It contacts the other node only if l is longer.
func (l *SignedLedger) Compare(ctx context.Context, localHead risk.Head, localHashes ledger.HashReader) (Relation, error) {
	switch {
	case l.Size > localHead.Size:
		return compareRoot(localHead.Size, ledger.Hash(localHead.Root), l.Hashes(ctx), Longer)
	case l.Size == localHead.Size:
		return compareRoot(l.Size, l.Root, localHashes, Equal)
	default:
		return compareRoot(l.Size, l.Root, localHashes, Shorter)
	}
}

// compareRoot returns ifConsistent if the first size leaves of the longer ledger hash to root.
// Otherwise it returns Forked.
func compareRoot(size uint64, root ledger.Hash, longer ledger.HashReader, ifConsistent Relation) (Relation, error) {
	if size == 0 {
		return ifConsistent, nil // an empty ledger is a prefix of every ledger
	}
	earlierRoot, err := ledger.RootAt(size, longer)
	if err != nil {
		return Forked, fmt.Errorf("comparing the ledgers at size %d: %w", size, err)
	}
	if earlierRoot != root {
		return Forked, nil
	}
	return ifConsistent, nil
}

// Hashes returns a reader for the other node's tree. The reader verifies each tile against the
// signed root.
func (l *SignedLedger) Hashes(ctx context.Context) ledger.HashReader {
	return ledger.TileHashes(l.Size, l.Root, func(t ledger.Tile) ([]byte, error) {
		return l.fetch(ctx, t.Path(), ledger.TileWidth*len(ledger.Hash{}))
	})
}

// Leaf fetches one leaf of the other node's ledger, and verifies it against the signed root.
func (l *SignedLedger) Leaf(ctx context.Context, index uint64) (*risk.Leaf, error) {
	first := index / ledger.TileWidth * ledger.TileWidth
	t := ledger.Tile{Level: ledger.Entries, Index: index / ledger.TileWidth, Width: int(min(ledger.TileWidth, l.Size-first))}
	data, err := l.fetch(ctx, t.Path(), ledger.TileWidth*(2+ledger.MaxEntry)) // each entry has a 2-byte length prefix
	if err != nil {
		return nil, err
	}
	leaves, err := ledger.DecodeEntries(data, t.Width)
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", l.Node.Name, t.Path(), err)
	}
	want := make([]ledger.Hash, 1)
	if err := l.Hashes(ctx)([]uint64{ledger.StoredIndex(0, index)}, want); err != nil {
		return nil, fmt.Errorf("%s: %w", l.Node.Name, err)
	}
	if raw := leaves[index-first]; ledger.LeafHash(raw) == want[0] {
		return risk.DecodeLeaf(raw)
	}
	return nil, fmt.Errorf("%s: leaf %d does not match the node's checkpoint", l.Node.Name, index)
}

// OpenSigned parses a checkpoint and verifies that node signed it. It ignores cosignatures.
func OpenSigned(note []byte, ledgerName string, node *risk.NodeRecord) (ledger.Checkpoint, error) {
	verifier, err := ledger.NewVerifier(ledgerName, node.LogKey.Bytes[:])
	if err != nil {
		return ledger.Checkpoint{}, err
	}
	c, _, err := ledger.OpenCheckpoint(note, ledgerName, verifier)
	return c, err
}

// CosignerName returns the name of the key with which a node cosigns.
func CosignerName(ledgerName string, node risk.ID) string { return ledgerName + "/" + node.String() }
