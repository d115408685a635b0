// Package ledgerhttp serves a node's ledger to other nodes, and fetches any missing part:
//
//   - server.go: serves the ledger and the replicated state over HTTP
//   - backfill.go: fetches older ledger entries after a restore from a snapshot
package ledgerhttp

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// Server serves and backfills one node's ledger. All exported fields are required.
type Server struct {
	*env.Env
	State *store.Store
	// Head returns the ledger head that payment checks currently use. Later leaves (entries) are not served.
	Head func() risk.Head
	// Checkpoint returns the text of a signed checkpoint, or nil if nothing is signed yet. It fails if this ledger
	// differs from the ledgers of other nodes.
	Checkpoint func(context.Context) ([]byte, error)
	// WriteError returns an error while writes are disabled, for example because the disk is full.
	WriteError func() error

	verifyMu    sync.Mutex // held while serveVerify runs
	chunkSource int        // the index of the node that sent the last chunk; only Backfill uses it
}

// Mux registers HTTP handlers by URL pattern.
type Mux interface {
	HandleFunc(pattern string, handle http.HandlerFunc)
}

// Register adds handlers that serve the ledger in the c2sp.org/tlog-tiles format. It also adds handlers for item bodies
// and state records. Auditors need these, but they must not be exposed to outsiders.
func (s *Server) Register(mux Mux) {
	mux.HandleFunc("GET /checkpoint", s.serveCheckpoint)
	mux.HandleFunc("GET /tile/", s.serveTile)
	mux.HandleFunc("GET /bodies/{leaf}", s.serveBodies)
	mux.HandleFunc("GET /state/records", s.serveRecords)
	mux.HandleFunc("GET /state/verify", s.serveVerify)
}

func (s *Server) serveCheckpoint(w http.ResponseWriter, r *http.Request) {
	text, err := s.Checkpoint(r.Context())
	if err != nil {
		w.Header().Set("Risknet-Diverged", "1")
		http.Error(w, "checkpoint: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	if text == nil {
		http.Error(w, "checkpoint: no checkpoint has been signed yet; try again in a second", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-cache")
	_, _ = w.Write(text)
}

// serveTile serves one tile of the ledger. Tiles never change, so clients may cache them forever.
func (s *Server) serveTile(w http.ResponseWriter, r *http.Request) {
	tile, err := ledger.ParseTile(strings.TrimPrefix(r.URL.Path, "/"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	if size := s.Head().Size; !tile.Within(size) {
		http.Error(w, fmt.Sprintf("%s is out of range; this ledger has %d leaves", tile.Path(), size), http.StatusNotFound)
		return
	}
	data, err := s.tile(tile)
	if errors.Is(err, store.ErrNotHeld) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, fmt.Sprintf("%v: this node is still fetching the leaves before %d; try again later, or use another node", err, s.State.LedgerFrom()), http.StatusServiceUnavailable)
		return
	}
	if err != nil {
		s.Log.Error("alarm", "error", fmt.Errorf("%s: %w", tile.Path(), err))
		http.Error(w, tile.Path()+": this node failed to read the tile", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	_, _ = w.Write(data)
}

func (s *Server) tile(tile ledger.Tile) ([]byte, error) {
	if tile.Level != ledger.Entries {
		first := tile.Index * ledger.TileWidth << (8 * tile.Level)
		if first < s.State.LedgerFrom() {
			return nil, store.ErrNotHeld
		}
		return ledger.HashTile(tile, s.State.Hashes)
	}
	leaves := make([][]byte, tile.Width)
	for i := range leaves {
		var err error
		leaves[i], err = s.State.Leaf(tile.Index*ledger.TileWidth + uint64(i))
		if err != nil {
			return nil, err
		}
		if leaves[i] == nil {
			return nil, store.ErrNotHeld
		}
	}
	return ledger.EncodeEntries(leaves)
}

// serveBodies serves the item bodies that are still stored for a leaf. For the format, see risk.EncodeBodies.
func (s *Server) serveBodies(w http.ResponseWriter, r *http.Request) {
	index, err := strconv.ParseUint(r.PathValue("leaf"), 10, 64)
	if err != nil || index >= s.Head().Size {
		http.Error(w, fmt.Sprintf("%q is not a leaf of this ledger, which has %d leaves", r.PathValue("leaf"), s.Head().Size), http.StatusNotFound)
		return
	}
	bodies, err := s.State.Bodies(index)
	if errors.Is(err, store.ErrNotHeld) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if err != nil {
		s.Log.Error("alarm", "error", fmt.Errorf("bodies of leaf %d: %w", index, err))
		http.Error(w, "this node failed to read the bodies", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(risk.EncodeBodies(bodies))
}

// recordsWriteTimeout limits how long a client may stall a scan, because the scan pins an old version of the state.
const recordsWriteTimeout = 30 * time.Second

// serveRecords streams every record in one version of the replicated state. The format is:
//
//	header:       u64 ledger size | 32-byte root hash
//	each record:  u16 key length | key | u32 value length | value
//	trailer:      u16 0 | u64 record count
//
// If the scan fails, the trailer is u16 65535 followed by the error text.
func (s *Server) serveRecords(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	out := &recordWriter{w: bufio.NewWriterSize(w, 64<<10), control: http.NewResponseController(w)}
	err := s.State.Records(r.Context(), out.begin, out.record)
	if err != nil {
		s.Log.Error("alarm", "error", fmt.Errorf("records: %w", err))
	}
	out.end(err)
}

type recordWriter struct {
	w       *bufio.Writer
	control *http.ResponseController
	written uint64
}

func (o *recordWriter) begin(head risk.Head) error {
	_ = o.control.SetWriteDeadline(time.Now().Add(recordsWriteTimeout))
	_, err := o.w.Write(append(binary.BigEndian.AppendUint64(nil, head.Size), head.Root[:]...))
	return err
}

func (o *recordWriter) record(key, value []byte) error {
	if o.written++; o.written%1024 == 0 {
		_ = o.control.SetWriteDeadline(time.Now().Add(recordsWriteTimeout))
	}
	prefix := binary.BigEndian.AppendUint16(nil, uint16(len(key)))
	prefix = append(prefix, key...)
	prefix = binary.BigEndian.AppendUint32(prefix, uint32(len(value)))
	_, err := o.w.Write(append(prefix, value...))
	return err
}

func (o *recordWriter) end(err error) {
	switch {
	case err == nil:
		_, _ = o.w.Write(binary.BigEndian.AppendUint64([]byte{0, 0}, o.written))
	case !errors.Is(err, context.Canceled):
		_, _ = o.w.Write(append([]byte{0xff, 0xff}, err.Error()...))
	}
	_ = o.w.Flush()
}

// serveVerify verifies the whole state and ledger. This includes data that serveRecords omits: indexes, bodies and the
// Merkle tree on disk. Only one verification runs at a time. The last line of the response begins with "ok" or "wrong".
func (s *Server) serveVerify(w http.ResponseWriter, r *http.Request) {
	if !s.verifyMu.TryLock() {
		http.Error(w, "another verification is running; try again when it finishes", http.StatusConflict)
		return
	}
	defer s.verifyMu.Unlock()
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Time{}) // no deadline, because a large state takes a long time
	fmt.Fprintln(w, "reading")
	_ = control.Flush()
	seen, err := s.State.VerifyAll(r.Context())
	if err != nil {
		s.Log.Error("alarm", "error", err)
		fmt.Fprintln(w, "wrong:", err)
		return
	}
	fmt.Fprintf(w, "ok: size %d, records %d, links %d, bodies %d, leaves %d\n", seen.Head.Size, seen.Records, seen.Links, seen.Bodies, seen.Leaves)
}
