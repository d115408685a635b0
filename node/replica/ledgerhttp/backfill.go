package ledgerhttp

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Chunk serves the ledger entries (leaves) just before req.Before to a node that is missing them.
func (s *Server) Chunk(req *apiv1.ChunkRequest) (*apiv1.ChunkResponse, error) {
	chunk, err := s.State.ReadChunk(req.Before)
	if errors.Is(err, store.ErrNotHeld) {
		return nil, status.Errorf(codes.NotFound, "before: out of range; this node's ledger runs from leaf %d to %d", s.State.LedgerFrom(), s.Head().Size)
	}
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.ChunkResponse{Chunk: chunk.Encode()}, nil
}

const (
	minBackfillDelay = 50 * time.Millisecond // doubles with each retry
	maxBackfillDelay = 5 * time.Second
	chunkTimeout     = 30 * time.Second
)

// Backfill fetches the older part of the ledger, which is missing after a restore from a snapshot.
// It works backwards, one chunk at a time. Each chunk is verified against the Merkle tree that this
// node already trusts, so any node can supply it.
func (s *Server) Backfill(ctx context.Context) error {
	missingLeaves, delay := uint64(0), minBackfillDelay
	var schedule loop.Schedule
	for range schedule.Rounds(ctx) {
		before := s.State.LedgerFrom()
		if before == 0 {
			if missingLeaves > 0 {
				s.Log.Info("the ledger is complete", "fetched", missingLeaves)
				missingLeaves = 0
			}
			schedule.Pause = time.Second // keep polling: a snapshot may be installed at any time
			continue
		}
		if missingLeaves == 0 {
			missingLeaves = before
			s.Log.Info("fetching older ledger entries from other nodes", "from", before)
		}
		if err := s.fetchChunk(ctx, before); err != nil {
			if s.State.Err() != nil || ctx.Err() != nil {
				return nil // the apply loop reports state errors
			}
			s.Log.Debug("failed to fetch older ledger entries; will retry", "error", err)
			schedule.Pause = delay
			delay = min(2*delay, maxBackfillDelay)
			continue
		}
		schedule.Pause = 0
		delay = minBackfillDelay
	}
	return nil
}

// fetchChunk tries each peer in turn, starting with the peer that supplied the previous chunk.
func (s *Server) fetchChunk(ctx context.Context, before uint64) error {
	if err := s.WriteError(); err != nil { // e.g. the disk is full
		return err
	}
	peers, err := s.OtherNodes()
	if err != nil {
		return err
	}
	lastErr := errors.New("no other node is known")
	for i := range peers {
		source := (s.chunkSource + i) % len(peers)
		if lastErr = s.fetchChunkFrom(ctx, peers[source], before); lastErr == nil {
			s.chunkSource = source
			return nil
		}
	}
	return lastErr
}

func (s *Server) fetchChunkFrom(ctx context.Context, node *risk.NodeRecord, before uint64) error {
	conn, err := s.Dial(node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	resp, err := apiv1.NewPeersClient(conn).Chunk(ctx, &apiv1.ChunkRequest{Before: before})
	if err != nil {
		return fmt.Errorf("%s: %w", node.API, err)
	}
	chunk, err := store.DecodeChunk(resp.Chunk)
	if err == nil {
		err = s.State.AddChunk(before, chunk)
	}
	if err != nil {
		s.Log.Error("alarm", "error", fmt.Errorf("failed to add the ledger chunk before leaf %d (sent by %s): %w", before, node.API, err))
		return err
	}
	return nil
}
