package shared

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

// refreshTimeout bounds a copy that a user is waiting for.
const refreshTimeout = time.Second

// CopyRecords compares the caller's bucket checksums with the local ones, and sends all records in
// the buckets that differ. Usually no bucket differs.
func (s *Store) CopyRecords(req *apiv1.CopyRecordsRequest, stream grpc.ServerStreamingServer[apiv1.RecordsPart]) error {
	return s.copyTo(req, stream.Send)
}

func (s *Store) copyTo(req *apiv1.CopyRecordsRequest, send func(*apiv1.RecordsPart) error) error {
	for _, request := range req.Kinds {
		set := s.lookupSet(request.Kind)
		if set == nil {
			continue
		}
		if n := len(request.Sums); n&(n-1) != 0 || n > len(set.sums) {
			return status.Errorf(codes.InvalidArgument, "kinds: %s has %d checksums; the number must be a power of two, at most %d", request.Kind, n, len(set.sums))
		}
		for part := range encodeParts(request.Kind, set.differingRecords(request.Sums)) {
			for _, g := range part.Groups {
				g.Cursors = nil // cursors are local to a node
			}
			if err := send(part); err != nil {
				return err
			}
		}
	}
	return nil
}

// differingRecords yields the records in the buckets whose checksums differ from peerSums.
func (s *Set) differingRecords(peerSums []uint64) func(yield func(change) bool) {
	n := max(1, len(peerSums))
	s.sweep(s.store.DeletionTime())
	s.mu.RLock()
	localSums := fold(s.sums[:], n)
	s.mu.RUnlock()
	return func(yield func(change) bool) {
		for bucket := range s.buckets {
			if i := bucket * n / len(s.buckets); len(peerSums) > 0 && peerSums[i] == localSums[i] {
				continue
			}
			for _, c := range s.copyBucket(bucket) {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// Refresh pulls this set's newer records from the institution's other nodes, so that a user sees
// the same data on every node. It waits up to a second, and skips nodes that were unreachable last
// time.
func (s *Set) Refresh(ctx context.Context) {
	copySet := func(ctx context.Context, peer *risk.NodeRecord) error { return s.store.copyFrom(ctx, peer, s) }
	siblings.Refresh(ctx, s.store.Env, refreshTimeout, &owndata.CopyStep{Run: copySet})
}

// copyFrom pulls newer records from peer.
func (s *Store) copyFrom(ctx context.Context, peer *risk.NodeRecord, sets ...*Set) error {
	req := &apiv1.CopyRecordsRequest{}
	for _, set := range sets {
		sums := set.bucketChecksums(s.DeletionTime())
		req.Kinds = append(req.Kinds, &apiv1.RecordSums{Kind: set.kind.Name, Sums: sums})
	}
	conn, err := s.Dial(peer)
	if err != nil {
		return err
	}
	stream, err := apiv1.NewSharedRecordsClient(conn).CopyRecords(ctx, req)
	return siblings.MergeAll(stream, err, s.merge)
}

// merge saves the records in part that are newer than the local versions.
func (s *Store) merge(part *apiv1.RecordsPart) error {
	set := s.lookupSet(part.Kind)
	if set == nil {
		return fmt.Errorf("%q: records of this kind were not requested", part.Kind)
	}
	changes, err := decodePart(part)
	if err != nil {
		return err
	}
	set.writeLock.Lock()
	defer set.writeLock.Unlock()
	now := s.DeletionTime()
	return set.save(slices.DeleteFunc(changes, func(c change) bool {
		if old, exists := set.find(c.id); exists {
			return !c.isNewer(old.stamp)
		}
		return c.deleteTime(set.tombstoneRetention) <= now // already expired here; the peer's clock is behind
	}))
}
