// Package env provides the configuration and connections that a node passes to each of its
// features. A feature is a subpackage of node. It receives an [Env] and its specific dependencies,
// never the node itself, so it can be tested without a node.
package env

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Env is shared by all features of a node. It is immutable once the node is open.
type Env struct {
	Config   *config.Config
	ID       risk.ID           // of the node
	Identity identity.Identity // from the node's certificate
	Life     uint64            // changes with each rebuild of the node
	Log      *slog.Logger
	Now      func() time.Time
	// TrustedTime tells whether Now can be relied on for deleting; see [Env.DeletionTime]. If it is
	// nil, Now is always trusted.
	TrustedTime *trustedtime.Clock
	// Pacer makes the scans that nobody waits for yield to checks. It may be nil.
	Pacer *pace.Pacer
	// OwnData is the registry in which a feature declares the data that it stores. It may be nil.
	OwnData *owndata.Registry
	// DownSiblings has the institution's nodes from which the last copy got no answer. It may be nil.
	DownSiblings *owndata.NodeSet
	// FreeBytes returns the free space on the disk of the data directory, as of the last second. It may be nil.
	FreeBytes func() int64
	// Converter connects stored tokens with the listings under later token keys.
	Converter token.Converter
	// Nodes returns the records of all nodes in the network, including this one. They must not be changed.
	Nodes func() ([]*risk.NodeRecord, error)
	// Dial connects to a node. It fails if a different node answers at the address.
	Dial func(*risk.NodeRecord) (grpc.ClientConnInterface, error)
	// Caller returns the identity from the caller's certificate.
	Caller func(context.Context) identity.Identity
	// MayUse returns an error if caller is not permitted to use a resource: an RPC method, an HTTP
	// path, or a special right such as [RawIdentifiers].
	MayUse func(caller identity.Identity, resource string) error
	// Closing is closed when the node stops. Blocking calls must then return.
	Closing <-chan struct{}
}

// Institution returns the name of the institution that runs the node.
func (e *Env) Institution() string { return e.Identity.Institution }

// DeletionTime returns the time up to which data may be deleted, in Unix milliseconds. It is earlier
// than Now while the clock may be ahead. Use it instead of Now wherever data is dropped for good
// because of its age.
func (e *Env) DeletionTime() int64 { return e.TrustedTime.DeletionTime(e.Now().UnixMilli()) }

// RawIdentifiers is the right to send checks with plain identifiers instead of their hashes.
const RawIdentifiers = "raw identifiers in a check"

// OtherNodes returns the records of all other nodes. The error is a gRPC status.
func (e *Env) OtherNodes() ([]*risk.NodeRecord, error) {
	nodes, err := e.Nodes()
	if err != nil {
		return nil, InternalError(err)
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n *risk.NodeRecord) bool { return n.Node == e.ID }), nil
}

// Siblings returns the records of the institution's other nodes. The error is a gRPC status.
func (e *Env) Siblings() ([]*risk.NodeRecord, error) {
	others, err := e.OtherNodes()
	return slices.DeleteFunc(others, func(n *risk.NodeRecord) bool { return n.Institution != e.Institution() }), err
}

// CallEach calls all nodes concurrently. The results and errors are in the order of nodes.
func CallEach[Out any](e *Env, nodes []*risk.NodeRecord, call func(grpc.ClientConnInterface) (Out, error)) (results []Out, errs []error) {
	results, errs = make([]Out, len(nodes)), make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			conn, err := e.Dial(node)
			if err == nil {
				results[i], err = call(conn)
			}
			errs[i] = err
		})
	}
	wg.Wait()
	return results, errs
}

// InternalError converts err into a gRPC status with code Internal.
func InternalError(err error) error { return status.Error(codes.Internal, err.Error()) }

// Pause sleeps for d. It returns false if ctx is done first.
func Pause(ctx context.Context, d time.Duration) bool {
	return loop.Pause(ctx, d)
}

// WriteFile atomically and durably replaces a file.
func WriteFile(path string, data []byte) error {
	return durable.Replacement{
		// If we crash here, the old file remains. The next write overwrites the temporary file.
		OnWritten: func() { fault.Point("node: file written, not renamed") },
		OnRenamed: func() { fault.Point("node: file renamed, not synced") },
	}.Write(path, data)
}
