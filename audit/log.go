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
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
)

// Log is a ledger as one node serves it (c2sp.org/tlog-tiles). Its users verify all data from the
// node.
type Log struct {
	address  string
	origin   string
	verifier ledger.Verifier
	http     *http.Client
	tls      *tls.Config
	profiled bool // the key comes from a profile's log_key

	noBodies  atomic.Bool // the node does not show bodies to this caller
	decrypter *complaintDecrypter

	mu    sync.Mutex
	tiles map[ledger.Tile][]byte // hash tiles that were fetched
}

// OpenLog prepares to read the ledger at host:port. The key of the node there is a note verifier
// key.
func OpenLog(address, logKey string, config *tls.Config) (*Log, error) {
	if address == "" {
		return nil, errors.New("profile: http: is missing; give the address of the node's HTTP side")
	}
	if logKey == "" {
		return nil, errors.New("profile: log_key: is missing; give the note verifier key of the node at http")
	}
	verifier, err := ledger.ParseVerifier(logKey)
	if err != nil {
		return nil, err
	}
	l := newLog(address, verifier, config)
	l.profiled = true
	return l, nil
}

func newLog(address string, verifier ledger.Verifier, config *tls.Config) *Log {
	l := &Log{address: address, origin: verifier.Name(), verifier: verifier, http: &http.Client{}, tiles: map[ledger.Tile][]byte{}}
	l.SetTLSConfig(config)
	return l
}

// SetTLSConfig sets the TLS settings for new connections, because the network has a new CA. The Log must
// not be in use meanwhile.
func (l *Log) SetTLSConfig(config *tls.Config) {
	l.http.CloseIdleConnections()
	l.tls = config
	l.http.Transport = &http.Transport{TLSClientConfig: config.Clone(), MaxIdleConnsPerHost: maxParallelFetches, ForceAttemptHTTP2: true,
		TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute, IdleConnTimeout: time.Minute,
		HTTP2: &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 10 * time.Second}}
}

// Close ends idle connections.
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
		return nil, l.explain(err)
	}
	return &SignedCheckpoint{c, note}, nil
}

// explain adds the possible reasons if a profile's key did not sign the checkpoint.
func (l *Log) explain(err error) error {
	if l.profiled && errors.Is(err, ledger.ErrOtherKeys) {
		return fmt.Errorf("profile: log_key: is not the key with which the node at %s signs. It is another node's, or this node's from before it was replaced; `risknet cluster status -o json` shows the log_key of each node", l.address)
	}
	return fmt.Errorf("%s: %w", l.address, err)
}

// open decodes and verifies a checkpoint that was saved earlier.
func (l *Log) open(note []byte) (*SignedCheckpoint, error) {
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
		err = &BadTile{t, fmt.Sprintf("has %d bytes, not %d", len(data), t.Width*32)}
	}
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tiles) >= keptTiles {
		clear(l.tiles)
	}
	l.tiles[t] = data
	return data, nil
}

// Hashes returns a reader for the tree of a checkpoint. The reader verifies every hash against the
// root.
func (l *Log) Hashes(ctx context.Context, c ledger.Checkpoint) ledger.HashReader {
	return l.retryFresh(ledger.TileHashes(c.Size, c.Root, func(t ledger.Tile) ([]byte, error) { return l.Tile(ctx, t) }))
}

// retryFresh returns a reader that, after an error, reads again without the stored tiles. If the node
// has changed its history, these belong to another tree.
func (l *Log) retryFresh(read ledger.HashReader) ledger.HashReader {
	return func(indexes []uint64, into []ledger.Hash) error {
		err := read(indexes, into)
		if err == nil {
			return nil
		}
		l.mu.Lock()
		known := len(l.tiles)
		clear(l.tiles)
		l.mu.Unlock()
		if known > 0 {
			err = read(indexes, into)
		}
		return err
	}
}

// keptTiles is how many tiles a Log keeps in memory. Each has 8 KiB.
const keptTiles = 4096

// leafHashes returns the hashes of a tile of leaves, verified against the root.
func (l *Log) leafHashes(ctx context.Context, c ledger.Checkpoint, t ledger.Tile) ([]ledger.Hash, error) {
	indexes, hashes := make([]uint64, t.Width), make([]ledger.Hash, t.Width)
	for i := range indexes {
		indexes[i] = ledger.StoredIndex(0, t.Index*ledger.TileWidth+uint64(i))
	}
	var unread error // a tile that cannot be read is not the node's fault
	tiles := l.retryFresh(ledger.TileHashes(c.Size, c.Root, func(t ledger.Tile) (data []byte, err error) {
		data, unread = l.Tile(ctx, t)
		return data, unread
	}))
	if err := tiles(indexes, hashes); unread != nil {
		return nil, unread
	} else if err != nil {
		return nil, &BadTile{t, fmt.Sprintf("or one above it does not lead to the root of the checkpoint (%v)", err)}
	}
	return hashes, nil
}

// verifyLeaves verifies neighbouring leaves of one bundle against the tree of a checkpoint.
func (l *Log) verifyLeaves(ctx context.Context, c ledger.Checkpoint, first uint64, leaves [][]byte) error {
	hashes, err := l.leafHashes(ctx, c, tileOf(first, c.Size))
	if err != nil {
		return err
	}
	for i, leaf := range leaves {
		if ledger.LeafHash(leaf) != hashes[first%ledger.TileWidth+uint64(i)] {
			return &BadLeaf{first + uint64(i), "the node served data that does not match the checkpoint"}
		}
	}
	return nil
}

// maxParallelFetches is how many bundles of leaves are fetched at a time. maxPrefetchBytes limits
// their total size: a bundle of the largest commands has 16 MiB, and one of small commands has 100
// KiB.
const (
	maxParallelFetches = 8
	maxPrefetchBytes   = 48 << 20
)

// bundle has 256 leaves, or fewer at the end of the tree.
type bundle struct {
	first  uint64
	leaves [][]byte
	err    error
	share  int64 // the part of maxParallelFetches that it uses
}

// bundleWeight returns how many bundles a bundle of the given size counts as.
func bundleWeight(bytes int64) int64 {
	return min(1+bytes*maxParallelFetches/maxPrefetchBytes, maxParallelFetches)
}

// Leaves visits, in order, the leaves from an index up to a size.
func (l *Log) Leaves(ctx context.Context, from, size uint64, visit func(first uint64, leaves [][]byte) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	queue, room := make(chan chan bundle, maxParallelFetches), semaphore.NewWeighted(maxParallelFetches)
	var share atomic.Int64 // of the last bundle; the next one has about the same size
	share.Store(maxParallelFetches)
	go func() {
		defer close(queue)
		for n := from / ledger.TileWidth; n*ledger.TileWidth < size; n++ {
			wanted := share.Load()
			if room.Acquire(ctx, wanted) != nil {
				return
			}
			one := make(chan bundle, 1)
			queue <- one // does not block: the queue has room for all bundles
			go func() {
				b := l.bundle(ctx, n, size)
				share.Store(b.share)
				b.share = wanted
				one <- b
			}()
		}
	}()
	for one := range queue {
		b := <-one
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
		room.Release(b.share)
	}
	return ctx.Err()
}

func (l *Log) bundle(ctx context.Context, n, size uint64) bundle {
	first := n * ledger.TileWidth
	t := ledger.Tile{Level: ledger.Entries, Index: n, Width: int(min(ledger.TileWidth, size-first))}
	data, err := l.get(ctx, t.Path(), ledger.TileWidth*(2+ledger.MaxEntry))
	if err != nil {
		return bundle{err: err, share: maxParallelFetches}
	}
	leaves, err := ledger.DecodeEntries(data, t.Width)
	if err != nil {
		err = fmt.Errorf("%s: %w", t.Path(), err)
	}
	return bundle{first, leaves, err, bundleWeight(int64(len(data)))}
}

// Bodies returns the bodies of a leaf's items. Those that the node does not keep any more are marked
// as erased; see [risk.Body.Erased].
func (l *Log) Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error) {
	data, err := l.get(ctx, fmt.Sprintf("bodies/%d", leaf), risk.MaxEntryBytes)
	if err != nil {
		return nil, err
	}
	return risk.DecodeBodies(data)
}

// Records visits every record of the node's state, in the order of the keys. Before that, it calls
// begin with the head of the ledger to which the state belongs.
func (l *Log) Records(ctx context.Context, begin func(risk.Head) error, visit func(key, value []byte) error) error {
	body, err := l.ask(ctx, "state/records")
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

// readRecord returns io.EOF only if the stream is complete.
func readRecord(in *bufio.Reader, before uint64) (key, value []byte, err error) {
	var number [8]byte
	if _, err := io.ReadFull(in, number[:2]); err != nil {
		return nil, nil, brokenOff(err)
	}
	switch n := binary.BigEndian.Uint16(number[:]); n {
	case 0:
		if _, err := io.ReadFull(in, number[:]); err != nil {
			return nil, nil, brokenOff(err)
		}
		if sent := binary.BigEndian.Uint64(number[:]); sent != before {
			return nil, nil, fmt.Errorf("%d came of %d", before, sent)
		}
		return nil, nil, io.EOF
	case 0xffff:
		text, _ := io.ReadAll(io.LimitReader(in, 4<<10))
		return nil, nil, fmt.Errorf("after %d records the node says: %q", before, text)
	default:
		key = make([]byte, n)
	}
	if _, err := io.ReadFull(in, key); err != nil {
		return nil, nil, brokenOff(err)
	}
	if _, err := io.ReadFull(in, number[:4]); err != nil {
		return nil, nil, brokenOff(err)
	}
	size := binary.BigEndian.Uint32(number[:])
	if size > risk.MaxEntryBytes {
		return nil, nil, fmt.Errorf("record %x is said to have %d bytes", key, size)
	}
	value = make([]byte, size)
	if _, err := io.ReadFull(in, value); err != nil {
		return nil, nil, brokenOff(err)
	}
	return key, value, nil
}

func brokenOff(err error) error {
	if errors.Is(err, io.EOF) {
		return errors.New("the stream broke off")
	}
	return err
}

// VerifyItself lets the node read and verify its whole state and ledger once. This includes data
// that an auditor cannot read: indexes, bodies, and the tree on disk.
func (l *Log) VerifyItself(ctx context.Context) error {
	text, err := l.get(ctx, "state/verify", 4<<10)
	if err != nil {
		return err
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if last := lines[len(lines)-1]; !strings.HasPrefix(last, "ok") {
		return wrongState{fmt.Errorf("%s says of itself: %q", l.address, last)}
	}
	return nil
}

func (l *Log) get(ctx context.Context, path string, limit int64) ([]byte, error) {
	body, err := l.ask(ctx, path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	data, err := io.ReadAll(io.LimitReader(body, limit+1))
	if err != nil {
		return nil, fmt.Errorf("%s/%s: %w", l.address, path, err)
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s/%s: is longer than %d bytes", l.address, path, limit)
	}
	return data, nil
}

// askPatience is how long a node may postpone its answer.
const askPatience = 30 * time.Second

// ask requests a path, and repeats the request if the node asks for that. For example, a node that was
// started from an image first has to fetch the older leaves.
func (l *Log) ask(ctx context.Context, path string) (io.ReadCloser, error) {
	for waited := time.Duration(0); ; {
		body, after, err := l.askOnce(ctx, path)
		if waited += after; after == 0 || waited > askPatience {
			return body, err
		}
		select {
		case <-time.After(after):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w; %w", err, context.Cause(ctx))
		}
	}
}

// askOnce requests a path once. With an error, it returns after how long to repeat the request, or
// zero.
func (l *Log) askOnce(ctx context.Context, path string) (body io.ReadCloser, after time.Duration, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+l.address+"/"+path, nil)
	if err != nil {
		return nil, 0, err
	}
	resp, err := l.http.Do(req)
	err = client.ExplainHandshake(l.tls, l.address, err)
	if err != nil {
		return nil, 0, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, 0, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
	text = bytes.TrimSpace(text)
	switch {
	case resp.Header.Get("Risknet-Diverged") != "":
		return nil, 0, &silentError{string(text)}
	case resp.StatusCode == http.StatusForbidden:
		return nil, 0, &ForbiddenError{string(text)}
	case resp.StatusCode == http.StatusServiceUnavailable:
		seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16) // 0 if the node names no time
		after = time.Duration(seconds) * time.Second
	}
	return nil, after, fmt.Errorf("%s/%s: %s: %s", l.address, path, resp.Status, text)
}

// ForbiddenError is the reason why a node does not show data to this caller.
type ForbiddenError struct{ Text string }

func (e *ForbiddenError) Error() string { return e.Text }

// silentError is the message of a node that has stopped signing.
type silentError struct{ text string }

func (e *silentError) Error() string { return e.text }
