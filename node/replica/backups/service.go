// Package backups sends a node's own data to a backup, and makes backups by itself if backup.dir is set.
// The format is that of package api/backup.
//
// A network's only voter saves the state hourly. It keeps the newest two copies, the last of each day (UTC),
// and the last before a data loss.
package backups

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// Losses knows whether the node has lost data. Package losses implements it.
type Losses interface {
	Origin() *apiv1.OwnDataOrigin
	MeetSiblings(context.Context)
	IsUndecided() bool
	Alarms() []error
}

// Dependencies holds the other parts of the node that a [Service] uses.
type Dependencies struct {
	Losses Losses
	// WriteState writes an archive of the shared state.
	WriteState func(context.Context, io.Writer) error
	// Head returns the head of the ledger, which changes with the shared state.
	Head func() risk.Head
	// IsSoleVoter reports whether this node is the network's only voter.
	IsSoleVoter func() bool
	// FreeBytes returns the free space on the disk of a directory.
	FreeBytes func(dir string) (uint64, error)
}

// Service serves the API OwnData, and makes the automatic backups.
type Service struct {
	apiv1.UnimplementedOwnDataServer
	*env.Env
	deps Dependencies

	schedule      schedule              // only Run uses it
	failure       atomic.Pointer[error] // of the last automatic backup
	stateMadeAtMs atomic.Int64
}

// New returns a Service for the kinds in e.OwnData.
func New(e *env.Env, deps Dependencies) *Service { return &Service{Env: e, deps: deps} }

// BackupOwnData implements the RPC.
func (s *Service) BackupOwnData(
	req *apiv1.BackupOwnDataRequest, stream grpc.ServerStreamingServer[apiv1.OwnDataPart],
) error {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	// gRPC may use a message after Send has returned, and the data is a buffer that is used again.
	send := func(part *apiv1.OwnDataPart) error { return stream.Send(proto.CloneOf(part)) }
	if err := s.sendOwnData(stream.Context(), req, send); err != nil {
		return env.InternalError(err)
	}
	return nil
}

// streamID identifies a stream within a backup.
type streamID struct{ kind, name string }

// maxDataBytes is the size of the data in one message.
const maxDataBytes = 256 << 10

func (s *Service) sendOwnData(
	ctx context.Context, req *apiv1.BackupOwnDataRequest, send func(*apiv1.OwnDataPart) error,
) error {
	endWork := pace.BeginWork(ctx)
	defer endWork()
	// A sibling that knows of this contact can later tell which records of this backup it has removed.
	s.deps.Losses.MeetSiblings(ctx)
	if err := send(&apiv1.OwnDataPart{Origin: s.deps.Losses.Origin()}); err != nil {
		return err
	}
	out := &sender{ctx: ctx, send: send, held: map[streamID]*apiv1.OwnDataStream{}}
	out.buffer = bufio.NewWriterSize(out, maxDataBytes)
	for _, stream := range req.Held {
		out.held[streamID{stream.Kind, stream.Name}] = stream
	}
	for _, kind := range s.OwnData.Kinds() {
		if err := out.sendKind(kind); err != nil {
			return fmt.Errorf("back up %s: %w", kind.Name, err)
		}
	}
	return nil
}

// sender sends the kinds of one backup.
type sender struct {
	ctx    context.Context
	send   func(*apiv1.OwnDataPart) error
	held   map[streamID]*apiv1.OwnDataStream
	buffer *bufio.Writer
	header *apiv1.OwnDataStream // of the present stream, until it is sent
}

func (s *sender) sendKind(kind *owndata.Kind) error {
	snapshot, err := kind.Save()
	if err != nil {
		return err
	}
	if snapshot.Close != nil {
		defer snapshot.Close()
	}
	header := &apiv1.OwnDataKind{
		Name: kind.Name, Count: snapshot.Count, IsCopied: kind.IsCopied(), IsAuxiliary: kind.IsAuxiliary,
	}
	if err := s.send(&apiv1.OwnDataPart{Kind: header}); err != nil {
		return err
	}
	for _, stream := range snapshot.Streams {
		err := s.sendStream(kind.Name, &stream)
		hasExpired := errors.Is(err, fs.ErrNotExist) && s.header != nil
		if err != nil && !hasExpired {
			return err
		}
	}
	return nil
}

// sendStream sends what the caller lacks of a stream.
func (s *sender) sendStream(kind string, stream *owndata.Stream) (err error) {
	s.header = &apiv1.OwnDataStream{Name: stream.Name, End: stream.End}
	s.buffer.Reset(s)
	var from uint64
	if stream.Mark != nil {
		if s.header.Mark, err = stream.Mark(stream.End); err != nil {
			return err
		}
		if held := s.held[streamID{kind, stream.Name}]; held != nil && held.End <= stream.End {
			mark, err := stream.Mark(held.End)
			if err != nil {
				return err
			}
			if mark == held.Mark {
				s.header.Continues, from = true, held.End
			}
		}
	}
	if !s.header.Continues || from < stream.End {
		if err := stream.Write(s.buffer, from); err != nil {
			return err
		}
	}
	if err := s.buffer.Flush(); err != nil {
		return err
	}
	return s.sendHeader()
}

func (s *sender) sendHeader() error {
	header := s.header
	if header == nil {
		return s.ctx.Err()
	}
	s.header = nil
	return s.send(&apiv1.OwnDataPart{Stream: header})
}

// Write sends data of the present stream.
func (s *sender) Write(data []byte) (written int, err error) {
	for written < len(data) {
		if err := s.sendHeader(); err != nil {
			return written, err
		}
		size := min(len(data)-written, maxDataBytes)
		if err := s.send(&apiv1.OwnDataPart{Data: data[written : written+size]}); err != nil {
			return written, err
		}
		written += size
		if err := pace.Step(s.ctx); err != nil {
			return written, err
		}
	}
	return written, nil
}
