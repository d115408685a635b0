package exceptions

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// An exception replaces the node's advice for one identifier. The API calls it an override.
//
// Every second, each node pulls missing exceptions from the other nodes of its institution.
// Exceptions are keyed by token, a hash of the identifier that they apply to. Tokens are divided
// into buckets, and a node fetches the buckets whose checksums differ. The exchange is stateless,
// so it works no matter how long a node was down or how old its file is.

// AnswerPeer sends another node of the institution the exceptions that it may be missing.
func (s *replicatedSet) AnswerPeer(req *apiv1.ExceptionsRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	isRetained := func(e *check.Exception, now int64) bool { return e.Keep > now }
	lastPart, _, err := s.sendDifferingBuckets(req, newPartBuilder(s.scopesInUse()), isRetained, stream.Send)
	if err != nil {
		return err
	}
	return stream.Send(lastPart)
}

// CopyOverrides refreshes a client's copy of the exceptions. Removed exceptions are omitted,
// because the client replaces whole buckets. Checksums are the same on all nodes, so the client can
// fail over to another node.
func (k *Keeper) CopyOverrides(req *apiv1.ExceptionsRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	lastPart, sums, err := k.sendDifferingBuckets(req, newPartBuilder(nil), (*check.Exception).InForce, stream.Send)
	if err != nil {
		return err
	}
	if len(sums) == 0 {
		sums = make([]uint64, 1<<bucketBits)
	}
	if !slices.Equal(sums, req.Sums) {
		lastPart.Sums = sums
	}
	return stream.Send(lastPart)
}

// sendDifferingBuckets sends the exceptions that satisfy isWanted and whose bucket checksum differs from
// the checksum in req. It returns the last part for the caller to send. That part contains no
// exceptions if all checksums match.
func (s *replicatedSet) sendDifferingBuckets(req *apiv1.ExceptionsRequest, builder *partBuilder, isWanted func(*check.Exception, int64) bool, send func(*apiv1.ExceptionsPart) error) (lastPart *apiv1.ExceptionsPart, sums []uint64, err error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if len(req.Sums) != 0 && len(req.Sums) != 1<<bucketBits {
		return nil, nil, status.Errorf(codes.InvalidArgument, "sums: got %d checksums; expected %d or none", len(req.Sums), 1<<bucketBits)
	}
	set, sums := s.currentWithSums()
	if slices.Equal(req.Sums, sums) {
		return builder.part, sums, nil
	}
	now := s.Now().UnixMilli()
	for index := range 1 << bucketBits {
		if len(req.Sums) > 0 && len(sums) > 0 && req.Sums[index] == sums[index] {
			continue
		}
		for token, e := range bucketOf(set, index) {
			if !isWanted(e, now) {
				continue
			}
			if fullPart := builder.addToken(&token, e); fullPart != nil {
				if err := send(fullPart); err != nil {
					return nil, nil, err
				}
			}
		}
	}
	return builder.part, sums, nil
}

// Run raises the alarms about exceptions until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	schedule := loop.Schedule{Pause: siblings.Interval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		k.orphans.refresh(k) // finds exceptions whose hash key was retired
	}
	return nil
}

// fetch pulls missing exceptions from another node.
func (k *Keeper) fetch(ctx context.Context, peer *risk.NodeRecord) error {
	conn, err := k.Dial(peer)
	if err != nil {
		return err
	}
	_, sums := k.currentWithSums()
	stream, err := apiv1.NewPeersClient(conn).Exceptions(ctx, &apiv1.ExceptionsRequest{Sums: sums})
	return siblings.MergeAll(stream, err, k.merge)
}

func (s *replicatedSet) merge(part *apiv1.ExceptionsPart) error {
	changes, scopes, err := decodePart(part)
	if err != nil {
		return err
	}
	if err := s.mergeScopes(scopes); err != nil {
		return err
	}
	_, err = s.change(func(*check.Exceptions, int64) []check.ExceptionChange { return changes })
	return err
}

// mergeScopes adds the scopes (IP prefix lengths and domain depths) in use at another node.
func (s *replicatedSet) mergeScopes(scopes scopeSet) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	current := s.scopesInUse()
	added := current.union(scopes)[len(current):]
	if len(added) == 0 {
		return nil
	}
	if err := s.file.appendPart(newPartBuilder(added).part); err != nil {
		return err
	}
	s.addScopes(added)
	return nil
}
