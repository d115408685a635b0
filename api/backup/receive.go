package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// Source is the node of which a backup is made.
type Source struct {
	// State writes an archive of the shared state.
	State func(io.Writer) error
	// OwnData calls receive with each message of the RPC BackupOwnData.
	OwnData func(req *apiv1.BackupOwnDataRequest, receive func(*apiv1.OwnDataPart) error) error
}

// partSink stores the parts of a backup, one after the other.
type partSink interface {
	create() (io.Writer, error)
	// commit completes the part that was created last. It may set the part's File.
	commit(*Part) error
}

// partWriter writes one part, and computes its size and checksum.
type partWriter struct {
	sink  partSink
	to    io.Writer // nil before the first write
	hash  hash.Hash
	bytes int64
}

func newPartWriter(sink partSink) *partWriter { return &partWriter{sink: sink, hash: sha256.New()} }

func (w *partWriter) Write(data []byte) (n int, err error) {
	if w.to == nil {
		if w.to, err = w.sink.create(); err != nil {
			return 0, err
		}
	}
	w.hash.Write(data)
	w.bytes += int64(len(data))
	return w.to.Write(data)
}

// finish completes the part. At least one write must have succeeded.
func (w *partWriter) finish() (Part, error) {
	part := Part{SHA256: hex.EncodeToString(w.hash.Sum(nil)), Bytes: w.bytes}
	err := w.sink.commit(&part)
	return part, err
}

func saveState(source Source, sink partSink) (Part, error) {
	w := newPartWriter(sink)
	if err := source.State(w); err != nil {
		return Part{}, err
	}
	if w.bytes == 0 {
		return Part{}, problem.Errorf("the node has sent an empty state")
	}
	return w.finish()
}

// streamID identifies a stream within a backup.
type streamID struct{ kind, name string }

// receiver builds a manifest from the messages of BackupOwnData.
type receiver struct {
	sink partSink
	held map[streamID][]Part // from an earlier backup
	// validateOrigin, if not nil, can refuse the node before anything is written.
	validateOrigin func(*apiv1.OwnDataOrigin) error

	manifest *Manifest            // nil until the origin has arrived
	stream   *apiv1.OwnDataStream // the stream that is arriving, or nil
	writer   *partWriter
}

var errDisorder = problem.Errorf("the node has sent its own data in an unknown order; use the node's release of risknet")

// saveOwnData stores the own data that r does not hold yet. The manifest has no state.
func (r *receiver) saveOwnData(source Source) (*Manifest, error) {
	req := &apiv1.BackupOwnDataRequest{}
	for id, parts := range r.held {
		last := parts[len(parts)-1]
		req.Held = append(req.Held, &apiv1.OwnDataStream{Kind: id.kind, Name: id.name, End: last.End, Mark: last.Mark})
	}
	if err := source.OwnData(req, r.receive); err != nil {
		return nil, err
	}
	if r.manifest == nil {
		return nil, errDisorder
	}
	return r.manifest, r.finishStream()
}

func (r *receiver) receive(message *apiv1.OwnDataPart) error {
	switch {
	case (message.Origin != nil) != (r.manifest == nil):
		return errDisorder
	case message.Origin != nil:
		return r.begin(message.Origin)
	case message.Kind != nil:
		err := r.finishStream()
		k := message.Kind
		kind := Kind{Name: k.Name, Count: k.Count, IsCopied: k.IsCopied, IsAuxiliary: k.IsAuxiliary}
		r.manifest.Kinds = append(r.manifest.Kinds, kind)
		return err
	case message.Stream != nil && len(r.manifest.Kinds) > 0:
		err := r.finishStream()
		r.stream, r.writer = message.Stream, newPartWriter(r.sink)
		return err
	case r.stream == nil || len(message.Data) == 0:
		return errDisorder
	}
	_, err := r.writer.Write(message.Data)
	return err
}

func (r *receiver) begin(o *apiv1.OwnDataOrigin) error {
	r.manifest = &Manifest{Format: formatVersion, Origin: Origin{
		Network: o.Network, Institution: o.Institution, Node: o.Node, Generation: o.Generation,
		MadeAtMs: o.MadeAtMs, LostAtMs: o.LostAtMs, IsLossOpen: o.IsLossOpen,
	}}
	if r.validateOrigin == nil {
		return nil
	}
	return r.validateOrigin(o)
}

// finishStream adds the stream that has arrived, if any, to the manifest.
func (r *receiver) finishStream() error {
	if r.stream == nil {
		return nil
	}
	sent, kind := r.stream, &r.manifest.Kinds[len(r.manifest.Kinds)-1]
	r.stream = nil
	var parts []Part
	if sent.Continues {
		parts = slices.Clone(r.held[streamID{kind.Name, sent.Name}])
		if len(parts) == 0 {
			return errDisorder
		}
	}
	if r.writer.bytes > 0 {
		part, err := r.writer.finish()
		if err != nil {
			return err
		}
		parts = append(parts, part)
	}
	if len(parts) > 0 {
		last := &parts[len(parts)-1]
		last.End, last.Mark = sent.End, sent.Mark
		kind.Streams = append(kind.Streams, Stream{Name: sent.Name, Parts: parts})
	}
	return nil
}
