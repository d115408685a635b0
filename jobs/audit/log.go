package audit

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Log reads the ledger from one node, using the c2sp.org/tlog-tiles protocol. The node is not
// trusted, so callers must verify the data that they read.
type Log struct {
	address        string
	origin         string
	verifier       ledger.Verifier
	http           *http.Client
	tls            *tls.Config
	keyFromProfile bool // the key comes from a profile's log_key

	noBodies  atomic.Bool // this caller may not read item bodies
	decrypter *complaintDecrypter

	mu    sync.Mutex
	tiles map[ledger.Tile][]byte // cache of fetched hash tiles
}

// OpenLog returns a Log for the node at address (host:port). logKey is the node's public key, in
// the signed-note verifier key format.
func OpenLog(address, logKey string, config *tls.Config) (*Log, error) {
	if address == "" {
		return nil, problem.Errorf("profile: http: an address is required; specify the node's HTTP address")
	}
	if logKey == "" {
		return nil, problem.Errorf("profile: log_key: a key is required; specify the public log key (note verifier key) of the node at the profile's http address")
	}
	verifier, err := ledger.ParseVerifier(logKey)
	if err != nil {
		return nil, problem.Errorf("profile: log_key: %q is not a node's log key; `risknet cluster status -o json` shows the log_key of each node", logKey)
	}
	l := newLog(address, verifier, config)
	l.keyFromProfile = true
	return l, nil
}

func newLog(address string, verifier ledger.Verifier, config *tls.Config) *Log {
	l := &Log{address: address, origin: verifier.Name(), verifier: verifier, http: &http.Client{}, tiles: map[ledger.Tile][]byte{}}
	l.SetTLSConfig(config)
	return l
}

// SetTLSConfig sets the TLS settings for new connections, for example after the network's CA has
// changed. It must not be called concurrently with other methods.
func (l *Log) SetTLSConfig(config *tls.Config) {
	l.http.CloseIdleConnections()
	l.tls = config
	l.http.Transport = &http.Transport{TLSClientConfig: config.Clone(), MaxIdleConnsPerHost: maxParallelFetches, ForceAttemptHTTP2: true,
		TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute, IdleConnTimeout: time.Minute,
		HTTP2: &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 10 * time.Second}}
}

// Close closes idle connections.
func (l *Log) Close() {
	l.http.CloseIdleConnections()
	l.decrypter.close()
}

// Origin returns the name of the ledger.
func (l *Log) Origin() string { return l.origin }

// SignedCheckpoint is a checkpoint that a node has signed.
type SignedCheckpoint struct {
	ledger.Checkpoint
	Note []byte
}

// Checkpoint reads the node's newest checkpoint and verifies its signature.
func (l *Log) Checkpoint(ctx context.Context) (*SignedCheckpoint, error) {
	note, err := l.get(ctx, "checkpoint", ledger.MaxCheckpointBytes)
	if err != nil {
		return nil, err
	}
	c, _, err := ledger.OpenCheckpoint(note, l.origin, l.verifier)
	if err != nil {
		return nil, l.explainCheckpointError(err)
	}
	return &SignedCheckpoint{c, note}, nil
}

// explainCheckpointError adds context to a checkpoint error. If the profile's log_key does not match the
// signature, it lists the likely causes.
func (l *Log) explainCheckpointError(err error) error {
	if l.keyFromProfile && errors.Is(err, ledger.ErrOtherKeys) {
		return problem.Errorf("profile: log_key: the node at %s signs with a different key. Either log_key belongs to another node, or this node has been replaced; `risknet cluster status -o json` shows the log_key of each node", l.address)
	}
	return fmt.Errorf("%s: %w", l.address, err)
}

// openCheckpoint decodes and verifies a checkpoint that was saved earlier.
func (l *Log) openCheckpoint(note []byte) (*SignedCheckpoint, error) {
	c, _, err := ledger.OpenCheckpoint(note, l.origin, l.verifier)
	return &SignedCheckpoint{c, note}, err
}

// Tile returns the bytes of a hash tile.
func (l *Log) Tile(ctx context.Context, t ledger.Tile) ([]byte, error) {
	l.mu.Lock()
	data, ok := l.tiles[t]
	l.mu.Unlock()
	if ok {
		return data, nil
	}
	data, err := l.get(ctx, t.Path(), ledger.TileWidth*32)
	if err == nil && len(data) != t.Width*32 {
		err = newBadTile(t, i18n.Textf("has %d bytes, not %d", len(data), t.Width*32))
	}
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tiles) >= maxCachedTiles {
		clear(l.tiles)
	}
	l.tiles[t] = data
	return data, nil
}

// Hashes returns a reader for the tree of a checkpoint. The reader verifies every hash against the
// root.
func (l *Log) Hashes(ctx context.Context, c ledger.Checkpoint) ledger.HashReader {
	return l.retryUncached(ledger.TileHashes(c.Size, c.Root, func(t ledger.Tile) ([]byte, error) { return l.Tile(ctx, t) }))
}

// retryUncached wraps read so that it clears the tile cache and retries after an error. If the node
// has changed its history, the cached tiles belong to a different tree.
func (l *Log) retryUncached(read ledger.HashReader) ledger.HashReader {
	return func(indexes []uint64, into []ledger.Hash) error {
		err := read(indexes, into)
		if err == nil {
			return nil
		}
		l.mu.Lock()
		cached := len(l.tiles)
		clear(l.tiles)
		l.mu.Unlock()
		if cached > 0 {
			err = read(indexes, into)
		}
		return err
	}
}

// maxCachedTiles limits the number of tiles that a Log caches. A tile is 8 KiB.
const maxCachedTiles = 4096

// leafHashes returns the hashes of a tile of leaves, verified against the root.
func (l *Log) leafHashes(ctx context.Context, c ledger.Checkpoint, t ledger.Tile) ([]ledger.Hash, error) {
	indexes, hashes := make([]uint64, t.Width), make([]ledger.Hash, t.Width)
	for i := range indexes {
		indexes[i] = ledger.StoredIndex(0, t.Index*ledger.TileWidth+uint64(i))
	}
	var fetchErr error // a failed fetch is returned as is, not as a verification failure
	tiles := l.retryUncached(ledger.TileHashes(c.Size, c.Root, func(t ledger.Tile) (data []byte, err error) {
		data, fetchErr = l.Tile(ctx, t)
		return data, fetchErr
	}))
	if err := tiles(indexes, hashes); fetchErr != nil {
		return nil, fetchErr
	} else if err != nil {
		return nil, newBadTile(t, i18n.Textf("this tile or one of its ancestors does not match the checkpoint's root (%v)", err))
	}
	return hashes, nil
}

// verifyLeaves verifies consecutive leaves from one bundle against the tree of a checkpoint.
func (l *Log) verifyLeaves(ctx context.Context, c ledger.Checkpoint, first uint64, leaves [][]byte) error {
	hashes, err := l.leafHashes(ctx, c, tileOf(first, c.Size))
	if err != nil {
		return err
	}
	for i, leaf := range leaves {
		if ledger.LeafHash(leaf) != hashes[first%ledger.TileWidth+uint64(i)] {
			return newBadLeaf(first+uint64(i), i18n.Textf("the node served data that does not match the checkpoint"))
		}
	}
	return nil
}

// maxParallelFetches limits the number of leaf bundles fetched concurrently, and maxPrefetchBytes
// limits their total size. A bundle ranges from about 100 KiB to 16 MiB, depending on its commands.
const (
	maxParallelFetches = 8
	maxPrefetchBytes   = 48 << 20
)

// bundle is a batch of 256 leaves. The last bundle of the tree may be shorter.
type bundle struct {
	first  uint64
	leaves [][]byte
	err    error
	weight int64 // fetch slots occupied; see bundleWeight
}

// bundleWeight returns the number of fetch slots that a bundle of the given size occupies. There
// are maxParallelFetches slots in total.
func bundleWeight(bytes int64) int64 {
	return min(1+bytes*maxParallelFetches/maxPrefetchBytes, maxParallelFetches)
}

// Leaves passes the leaves with indexes in [from, size) to visit, in order, one bundle at a time.
func (l *Log) Leaves(ctx context.Context, from, size uint64, visit func(first uint64, leaves [][]byte) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	queue, slots := make(chan chan bundle, maxParallelFetches), semaphore.NewWeighted(maxParallelFetches)
	var lastWeight atomic.Int64 // used as an estimate for the next bundle
	lastWeight.Store(maxParallelFetches)
	go func() {
		defer close(queue)
		for n := from / ledger.TileWidth; n*ledger.TileWidth < size; n++ {
			reserved := lastWeight.Load()
			if slots.Acquire(ctx, reserved) != nil {
				return
			}
			result := make(chan bundle, 1)
			queue <- result // does not block: the queue has room for one bundle per slot
			go func() {
				b := l.fetchBundle(ctx, n, size)
				lastWeight.Store(b.weight)
				b.weight = reserved
				result <- b
			}()
		}
	}()
	for result := range queue {
		b := <-result
		if b.err != nil {
			return b.err
		}
		skip := uint64(0)
		if from > b.first {
			skip = from - b.first
		}
		if err := visit(b.first+skip, b.leaves[skip:]); err != nil {
			return err
		}
		slots.Release(b.weight)
	}
	return ctx.Err()
}

func (l *Log) fetchBundle(ctx context.Context, n, size uint64) bundle {
	first := n * ledger.TileWidth
	t := ledger.Tile{Level: ledger.Entries, Index: n, Width: int(min(ledger.TileWidth, size-first))}
	data, err := l.get(ctx, t.Path(), ledger.TileWidth*(2+ledger.MaxEntry))
	if err != nil {
		return bundle{err: err, weight: maxParallelFetches}
	}
	leaves, err := ledger.DecodeEntries(data, t.Width)
	if err != nil {
		err = fmt.Errorf("%s: %w", t.Path(), err)
	}
	return bundle{first, leaves, err, bundleWeight(int64(len(data)))}
}

// Bodies returns the bodies of a leaf's items. Bodies that the node no longer stores are marked
// as erased; see [risk.Body.Erased].
func (l *Log) Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error) {
	data, err := l.get(ctx, fmt.Sprintf("bodies/%d", leaf), risk.MaxEntryBytes)
	if err != nil {
		return nil, err
	}
	return risk.DecodeBodies(data)
}

// Records calls visit for every record of the node's state, in key order. It first calls begin with
// the ledger's size and root for that state.
func (l *Log) Records(ctx context.Context, begin func(risk.Head) error, visit func(key, value []byte) error) error {
	body, err := l.fetchWithRetry(ctx, "state/records")
	if err != nil {
		return err
	}
	defer body.Close()
	in := bufio.NewReaderSize(body, 64<<10)
	var head [40]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return fmt.Errorf("%s: records: %w", l.address, err)
	}
	if err := begin(risk.Head{Size: binary.BigEndian.Uint64(head[:]), Root: risk.Hash(head[8:])}); err != nil {
		return err
	}
	for n := uint64(0); ; n++ {
		key, value, err := readRecord(in, n)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: records: %w", l.address, err)
		}
		if err := visit(key, value); err != nil {
			return err
		}
	}
}

// readRecord reads the next record. received is the number of records read so far. It returns
// io.EOF only if the stream is complete.
func readRecord(in *bufio.Reader, received uint64) (key, value []byte, err error) {
	var number [8]byte
	if _, err := io.ReadFull(in, number[:2]); err != nil {
		return nil, nil, wrapEOF(err)
	}
	switch n := binary.BigEndian.Uint16(number[:]); n {
	case 0: // end marker, followed by the number of records sent
		if _, err := io.ReadFull(in, number[:]); err != nil {
			return nil, nil, wrapEOF(err)
		}
		if sent := binary.BigEndian.Uint64(number[:]); sent != received {
			return nil, nil, problem.Errorf("received %d records, but the node reports sending %d", received, sent)
		}
		return nil, nil, io.EOF
	case 0xffff: // error marker, followed by a message
		text, _ := io.ReadAll(io.LimitReader(in, 4<<10))
		return nil, nil, problem.Errorf("the node reported an error after %d records: %q", received, text)
	default:
		key = make([]byte, n)
	}
	if _, err := io.ReadFull(in, key); err != nil {
		return nil, nil, wrapEOF(err)
	}
	if _, err := io.ReadFull(in, number[:4]); err != nil {
		return nil, nil, wrapEOF(err)
	}
	size := binary.BigEndian.Uint32(number[:])
	if size > risk.MaxEntryBytes {
		return nil, nil, fmt.Errorf("record %x is too large: its declared size is %d bytes", key, size)
	}
	value = make([]byte, size)
	if _, err := io.ReadFull(in, value); err != nil {
		return nil, nil, wrapEOF(err)
	}
	return key, value, nil
}

func wrapEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return problem.Errorf("the stream ended unexpectedly")
	}
	return err
}

// VerifyItself asks the node to verify its own state and ledger in full. This includes data
// that an auditor cannot read: indexes, bodies, and the tree on disk.
func (l *Log) VerifyItself(ctx context.Context) error {
	text, err := l.get(ctx, "state/verify", 4<<10)
	if err != nil {
		return err
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if last := lines[len(lines)-1]; !strings.HasPrefix(last, "ok") {
		return wrongStateError{problem.Errorf("%s failed its self-check: %q", l.address, last)}
	}
	return nil
}

func (l *Log) get(ctx context.Context, path string, limit int64) ([]byte, error) {
	body, err := l.fetchWithRetry(ctx, path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	data, err := io.ReadAll(io.LimitReader(body, limit+1))
	if err != nil {
		return nil, l.explainConnectionError(ctx, err)
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s/%s: the response is longer than %d bytes", l.address, path, limit)
	}
	return data, nil
}

// maxRetryWait limits the total time spent waiting between retries of one request.
const maxRetryWait = 30 * time.Second

// fetchWithRetry requests a path, and retries if the node responds with Retry-After. For example, a
// node that started from a snapshot asks for retries while it downloads the older leaves.
func (l *Log) fetchWithRetry(ctx context.Context, path string) (io.ReadCloser, error) {
	for waited := time.Duration(0); ; {
		body, retryAfter, err := l.fetchOnce(ctx, path)
		if waited += retryAfter; retryAfter == 0 || waited > maxRetryWait {
			return body, err
		}
		select {
		case <-time.After(retryAfter):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w; %w", err, context.Cause(ctx))
		}
	}
}

// fetchOnce requests a path once. On error, retryAfter is the delay before the next attempt, or
// zero if the request should not be retried.
func (l *Log) fetchOnce(ctx context.Context, path string) (body io.ReadCloser, retryAfter time.Duration, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+l.address+"/"+path, nil)
	if err != nil {
		return nil, 0, err
	}
	resp, err := l.http.Do(req)
	if err != nil {
		if explained := client.ExplainHandshake(l.tls, l.address, err); !errors.Is(explained, err) {
			return nil, 0, explained
		}
		return nil, 0, l.explainConnectionError(ctx, err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, 0, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
	text = bytes.TrimSpace(text)
	switch {
	case resp.Header.Get("Risknet-Diverged") != "":
		return nil, 0, &notSigningError{string(text)}
	case resp.StatusCode == http.StatusForbidden:
		return nil, 0, &ForbiddenError{string(text)}
	case resp.StatusCode == http.StatusServiceUnavailable:
		seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16) // 0 if the header is absent
		retryAfter = time.Duration(seconds) * time.Second
	}
	return nil, retryAfter, fmt.Errorf("%s/%s: %s: %s", l.address, path, resp.Status, text)
}

// ForbiddenError means that the node denied this caller access. Text is the node's reason.
type ForbiddenError struct{ Text string }

func (e *ForbiddenError) Error() string { return e.Text }

// notSigningError means that a node has stopped signing checkpoints. text is the node's message.
type notSigningError struct{ text string }

func (e *notSigningError) Error() string { return e.text }
