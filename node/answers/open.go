// Package answers records a node's answers to payment checks, and searches for them across all
// nodes of the institution. It also records the outcomes of payments, such as charged_back. Package
// decisions defines the record format and searches a single node.
//
// The files are:
//
//	open.go          opens the logs in which answers are recorded
//	service.go       searches all nodes
//	merchants.go     finds the answers about given payments or a given subject
//	lateranswers.go  finds payments that were checked again later
//	outcomes.go      records outcomes at all nodes
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package answers

import (
	"context"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/decisions"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/serving"
)

// Service implements the API for decisions, which are the stored answers to checks. A node can
// serve several institutions, and each sees only its own decisions. A request forwarded to another
// node therefore includes the caller's institution.
type Service struct {
	apiv1.UnimplementedDecisionsServer
	*env.Env
	Recorder *decisions.Recorder
	Archive  *decisions.Archive // nil if this node keeps no decisions

	logs *decisions.Logs // nil if this node keeps no decisions
	keys *serving.Keys
}

// Open opens the logs in the node's data directory. checkWritable returns an error while the node must not
// write, for example because the disk is nearly full.
func Open(e *env.Env, checkWritable func() error, keys *serving.Keys) (*Service, error) {
	s, c := &Service{Env: e, keys: keys}, &e.Config.Decisions
	if c.Keep != 0 && c.Bytes != 0 {
		s.register()
		// The option Hold suspends writing while checkWritable returns an error.
		logs, err := decisions.Open(filepath.Join(e.Config.Data, "decisions"),
			decisions.Options{Logger: e.Log, Keep: c.Keep, KeepAllowed: c.KeepAllowed, Bytes: c.Bytes,
				Now: e.Now, TrustedTime: e.TrustedTime, Hold: checkWritable})
		if err != nil {
			return nil, err
		}
		s.logs = logs
		s.Archive = decisions.NewArchive(logs, e.Config.Name, func() int64 { return e.Now().UnixMilli() }, serving.ContainsPersonalIdentifier)
	}
	// c.Allowed is the maximum number of "allow" answers that are stored per second.
	s.Recorder = decisions.NewRecorder(decisions.NodeIDPrefixOf(e.ID), s.logs, c.Allowed)
	return s, nil
}

// Run writes new answers to disk until the context ends.
func (s *Service) Run(ctx context.Context) error {
	if s.logs == nil {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return s.logs.Run(ctx) })
	group.Go(func() error { return s.Recorder.RecordGaps(ctx, s.Now) })
	return group.Wait()
}

// Stats describes the stored decisions.
func (s *Service) Stats() decisions.Stats { return s.Recorder.Stats(s.Now()) }

// Close closes the logs.
func (s *Service) Close() error {
	if s.logs == nil {
		return nil
	}
	return s.logs.Close()
}
