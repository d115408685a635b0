package peerledger

import (
	"context"
	"fmt"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// KnownLedger is a Merkle tree log with a trusted size and root. Its contents are fetched from
// another node and verified against Head, so that node need not be trusted.
type KnownLedger struct {
	*Client
	Head  risk.Head
	tiles map[ledger.Tile][]byte // cache of hash tiles
}

// LedgerWithHead returns a KnownLedger that lazily fetches its contents through c.
func (c *Client) LedgerWithHead(head risk.Head) *KnownLedger {
	return &KnownLedger{c, head, map[ledger.Tile][]byte{}}
}

// hashes returns a verifying reader for the tree's hashes.
func (l *KnownLedger) hashes(ctx context.Context) ledger.HashReader {
	return ledger.TileHashes(l.Head.Size, ledger.Hash(l.Head.Root), func(t ledger.Tile) (data []byte, err error) {
		data, ok := l.tiles[t]
		if !ok {
			data, err = l.fetch(ctx, t.Path(), ledger.TileWidth*len(ledger.Hash{}))
		}
		if err == nil {
			l.tiles[t] = data
		}
		return data, err
	})
}

// RootAt returns the root hash of the first size leaves.
func (l *KnownLedger) RootAt(ctx context.Context, size uint64) (ledger.Hash, error) {
	if size == l.Head.Size {
		return ledger.Hash(l.Head.Root), nil
	}
	return ledger.RootAt(size, l.hashes(ctx))
}

// CommandsFrom returns the IDs of all commands at or after index from. It reads whole tiles, so it
// may also return some earlier commands.
func (l *KnownLedger) CommandsFrom(ctx context.Context, from uint64) (map[risk.Hash]bool, error) {
	commands := map[risk.Hash]bool{}
	for firstIndex := from / ledger.TileWidth * ledger.TileWidth; firstIndex < l.Head.Size; firstIndex += ledger.TileWidth {
		width := int(min(ledger.TileWidth, l.Head.Size-firstIndex))
		leaves, err := l.fetchLeaves(ctx, firstIndex, width)
		if err != nil {
			return nil, err
		}
		for _, raw := range leaves {
			leaf, err := risk.DecodeLeaf(raw)
			if err != nil {
				return nil, fmt.Errorf("%s: decoding the tile that starts at leaf %d: %w", l.Node.Name, firstIndex, err)
			}
			commands[risk.CommandID(leaf.Header)] = true
		}
	}
	return commands, nil
}

// fetchLeaves fetches and verifies the leaves of one tile.
func (l *KnownLedger) fetchLeaves(ctx context.Context, firstIndex uint64, width int) ([][]byte, error) {
	tile := ledger.Tile{Level: ledger.Entries, Index: firstIndex / ledger.TileWidth, Width: width}
	data, err := l.fetch(ctx, tile.Path(), width*(2+ledger.MaxEntry))
	if err != nil {
		return nil, err
	}
	leaves, err := ledger.DecodeEntries(data, width)
	if err != nil {
		return nil, fmt.Errorf("%s: decoding the tile that starts at leaf %d: %w", l.Node.Name, firstIndex, err)
	}
	indexes, want := make([]uint64, width), make([]ledger.Hash, width)
	for i := range indexes {
		indexes[i] = ledger.StoredIndex(0, firstIndex+uint64(i))
	}
	if err := l.hashes(ctx)(indexes, want); err != nil {
		return nil, err
	}
	for i, leaf := range leaves {
		if ledger.LeafHash(leaf) != want[i] {
			return nil, fmt.Errorf("%s: leaf %d does not match its hash in the Merkle tree", l.Node.Name, firstIndex+uint64(i))
		}
	}
	return leaves, nil
}
