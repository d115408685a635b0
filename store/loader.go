package store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/store/lthash"
	"github.com/risknet/risknet/store/sst"
)

// loader writes the parts (key-value pairs) of an image as badger tables. The parts arrive in key
// order, so badger need not sort or merge them. The loader also inserts derived data in key order:
// due times (when records may be deleted), the last leaf, the hashes of the tree's edge, and the
// position. Meanwhile, one worker per processor recomputes the state's hash (lanes) and counts.
type loader struct {
	tableWriter   *sst.Writer
	listingBuffer []byte // reused buffer for a listing

	early *earlyScan // verifies listings as they arrive; nil unless meta.imageHasStoredListings

	pendingDerived []pair // derived data that is not written yet, in key order

	ctx     context.Context
	group   *errgroup.Group
	workers []workerResult
	work    chan loadBatch // closed and set to nil after the last record with a due time
	batch   loadBatch
	bytes   int // size of batch

	lanes            Lanes
	counts           [256]uint64 // number of parts, by first key byte
	earlierBodyCount uint64      // number of bodies of earlier listing versions
}

type pair struct{ key, value []byte }

// loadBatch is a piece of work for a worker.
type loadBatch struct {
	records []pair
	bodies  [][]byte   // for each listing among the records; nil if it is stored without one
	early   *earlyScan // for these listings; nil if there are none, or the loader has no scan
}

// A batch is limited in both count and size, because some records are long.
const (
	maxLoadBatchRecords = 1024
	maxLoadBatchBytes   = 1 << 20
)

// load writes the parts of an image and the derived data into a directory that badger can open.
// After an error, the directory is useless.
func load(dir string, o badger.Options, r *imageReader, head *imageHead) error {
	l := &loader{tableWriter: sst.NewWriter(dir, o, head.meta.version())}
	if head.meta.imageHasStoredListings() {
		l.early = newEarlyScan(head.meta)
	}
	if err := l.loadImage(r, head); err != nil {
		return errors.Join(err, l.tableWriter.Close())
	}
	if l.early != nil && l.early.isComplete() {
		head.completedScan = l.early
	}
	return l.tableWriter.Finish()
}

func (l *loader) loadImage(r *imageReader, head *imageHead) (err error) {
	if l.pendingDerived, err = derivedPairs(head); err != nil {
		return err
	}
	l.startWorkers()
	err = l.readParts(r)
	if workerErr := l.finishWorkers(); err == nil || workerErr != nil && l.ctx.Err() == nil {
		err = workerErr
	}
	if err == nil {
		err = l.checkAgainstHeader(head.meta)
	}
	if err == nil {
		err = l.writeDerivedBefore(nil)
	}
	return err
}

// startWorkers starts the workers; finishWorkers waits for them.
func (l *loader) startWorkers() {
	l.workers, l.work = make([]workerResult, cores.Count()), make(chan loadBatch, 4)
	l.group, l.ctx = errgroup.WithContext(context.Background())
	work := l.work
	for i := range l.workers {
		l.group.Go(func() error { return l.workers[i].processBatches(work) })
	}
}

// readParts reads the image to its end.
func (l *loader) readParts(r *imageReader) error {
	for {
		key, value, err := r.next()
		if err != nil || key == nil {
			return err
		}
		if key[0] > prefixDueTime && l.work != nil {
			if err := l.finishWorkers(); err != nil { // the due times are written before this part
				return err
			}
		}
		if err := l.loadPart(key, value); err != nil {
			return err
		}
	}
}

func (l *loader) loadPart(key, value []byte) error {
	l.counts[key[0]]++
	record := value
	if key[0] == risk.TableListings {
		var err error
		if record, value, err = l.readListing(value); err != nil {
			return err
		}
	}
	if key[0] == prefixLink && l.early != nil {
		l.early.addLink(key, value)
	}
	if key[0] != prefixLink && key[0] != prefixBody {
		l.batch.records = append(l.batch.records, pair{key, record})
		l.bytes += len(key) + len(value)
	}
	if len(l.batch.records) == maxLoadBatchRecords || l.bytes >= maxLoadBatchBytes {
		if err := l.sendBatch(); err != nil {
			return err
		}
	}
	if err := l.writeDerivedBefore(key); err != nil {
		return err
	}
	return l.tableWriter.Add(key, value)
}

// readListing returns the record contained in a listing's part, and the value to store. The value
// is valid until the next call. If the part includes the body, readListing counts the body.
func (l *loader) readListing(part []byte) (record, value []byte, err error) {
	if l.early == nil { // the part is a record without its body
		l.listingBuffer = appendRecord(l.listingBuffer[:0], part)
		return part, l.listingBuffer, nil
	}
	record, body, err := splitListing(part)
	if err != nil || len(body) > len(risk.Body{}.Salt)+maxInlineBodyBytes {
		return nil, nil, badImage("a listing of %d bytes is truncated, or its body is too long", len(part))
	}
	if body != nil {
		l.counts[prefixBody]++
	}
	if l.counts[risk.TableListings] == 1 {
		l.early.endLinks()
	}
	if l.batch.early == nil {
		l.batch.early = l.early.fork()
	}
	l.batch.bodies = append(l.batch.bodies, body)
	return record, part, nil
}

// sendBatch passes the current batch to the workers.
func (l *loader) sendBatch() error {
	batch := l.batch
	l.batch, l.bytes = loadBatch{records: make([]pair, 0, len(batch.records))}, 0
	if l.work == nil { // the few records after the due times
		var w workerResult
		err := w.processBatch(batch, lthash.NewHasher())
		l.lanes.Join(&w.lanes)
		l.earlierBodyCount += w.earlierBodyCount
		return err
	}
	select {
	case l.work <- batch:
		return nil
	case <-l.ctx.Done(): // a worker has failed; closing the channel stops the others
		close(l.work)
		l.work = nil
		return l.group.Wait()
	}
}

// finishWorkers waits for the workers, and combines their results.
func (l *loader) finishWorkers() error {
	err := l.sendBatch()
	if l.work == nil {
		return err
	}
	close(l.work)
	l.work = nil
	if workerErr := l.group.Wait(); workerErr != nil {
		return workerErr
	}
	if err != nil {
		return err
	}
	return l.writeDueIndex()
}

// writeDueIndex writes the index of due times in the order of its keys.
func (l *loader) writeDueIndex() error {
	var listings dueTimeMerger
	var others [][]byte
	for i := range l.workers {
		w := &l.workers[i]
		l.lanes.Join(&w.lanes)
		l.earlierBodyCount += w.earlierBodyCount
		if l.early != nil {
			l.early.join(&w.early)
		}
		listings, others = append(listings, w.listings), append(others, w.others...)
		*w = workerResult{}
	}
	slices.SortFunc(others, bytes.Compare)
	if err := l.writeDerivedBefore([]byte{prefixDueTime}); err != nil {
		return err
	}
	for due := listings.next(); due != nil; {
		first, group := *due, uint64(0)
		key, _ := first.group()
		for ; due != nil && due.sharesKeyWith(first); due = listings.next() {
			group |= 1 << (due.item % dueGroupItems)
		}
		for ; len(others) > 0 && bytes.Compare(others[0], key) < 0; others = others[1:] {
			if err := l.tableWriter.Add(others[0], nil); err != nil {
				return err
			}
		}
		if err := l.tableWriter.Add(key, binary.BigEndian.AppendUint64(nil, group)); err != nil {
			return err
		}
	}
	for _, key := range others {
		if err := l.tableWriter.Add(key, nil); err != nil {
			return err
		}
	}
	return nil
}

// writeDerivedBefore writes the derived data that sorts before key. If key is nil, it writes all
// that remains.
func (l *loader) writeDerivedBefore(key []byte) error {
	for len(l.pendingDerived) > 0 && (key == nil || bytes.Compare(l.pendingDerived[0].key, key) < 0) {
		if err := l.tableWriter.Add(l.pendingDerived[0].key, l.pendingDerived[0].value); err != nil {
			return err
		}
		l.pendingDerived = l.pendingDerived[1:]
	}
	return nil
}

// workerResult holds the results of one worker: the lanes of its records, and their due times.
type workerResult struct {
	lanes            Lanes
	earlierBodyCount uint64    // see loader
	early            earlyScan // the joined results of the batches
	listings         []listingDueTime
	others           [][]byte // index keys of due times, except for listings
}

// listingDueTime is the due time of a listing. It is compact, because the due times of a whole image are
// sorted in memory.
type listingDueTime struct {
	due  int64
	leaf uint64
	item uint16
}

func (d listingDueTime) compare(e listingDueTime) int {
	return cmp.Or(cmp.Compare(uint64(d.due), uint64(e.due)), cmp.Compare(d.leaf, e.leaf), cmp.Compare(d.item, e.item))
}

// sharesKeyWith reports whether two listings are stored under the same key of the index.
func (d listingDueTime) sharesKeyWith(e listingDueTime) bool {
	return d.due == e.due && d.leaf == e.leaf && d.item/dueGroupItems == e.item/dueGroupItems
}

// dueTimeMerger is a set of sorted lists. They are merged lazily to avoid a copy, because they account
// for most of the memory needed to load an image.
type dueTimeMerger [][]listingDueTime

// next removes and returns the smallest element, or nil if all lists are empty.
func (m dueTimeMerger) next() (first *listingDueTime) {
	from := 0
	for i, list := range m {
		if len(list) > 0 && (first == nil || list[0].compare(*first) < 0) {
			first, from = &list[0], i
		}
	}
	if first != nil {
		m[from] = m[from][1:]
	}
	return first
}

// group returns the index key of the listing's group, and the listing's bit in that group.
func (d listingDueTime) group() (key []byte, bit uint64) {
	at, bit := dueGroupKey(d.due, risk.ListingRecordKey(risk.ListingID{Leaf: d.leaf, Item: d.item}))
	return at[:], bit
}

func (w *workerResult) processBatches(work <-chan loadBatch) error {
	hasher := lthash.NewHasher()
	for batch := range work {
		if err := w.processBatch(batch, hasher); err != nil {
			return err
		}
	}
	slices.SortFunc(w.listings, listingDueTime.compare)
	return nil
}

func (w *workerResult) processBatch(batch loadBatch, hasher *lthash.Hasher) error {
	if batch.early != nil {
		defer w.early.join(batch.early)
	}
	for _, p := range batch.records {
		w.lanes.Add(hasher, p.key, p.value)
		if p.key[0] == risk.TableListings && batch.early != nil {
			batch.early.addListing(risk.ParseListingRecordKey(p.key), p.value, batch.bodies[0])
			batch.bodies = batch.bodies[1:]
		}
		if p.key[0] == risk.TableEarlierVersions && risk.EarlierVersionHasWords(p.value) {
			w.earlierBodyCount++
		}
		due, err := risk.DueOf(p.key, p.value)
		switch {
		case err != nil:
			return badImage("invalid record: %v", err)
		case due == 0:
		case p.key[0] == risk.TableListings:
			id := risk.ParseListingRecordKey(p.key)
			if id.Item >= risk.MaxItems { // the index could not store it
				return badImage("listing %s has an item number that is out of range", id)
			}
			w.listings = append(w.listings, listingDueTime{due, id.Leaf, id.Item})
		default:
			w.others = append(w.others, dueKey(due, p.key))
		}
	}
	return nil
}

// checkAgainstHeader compares the parts with the image's header. The contents of links and bodies are checked
// later, by verify.
func (l *loader) checkAgainstHeader(m *meta) error {
	smallTableRecords := uint64(0)
	for _, table := range tables {
		if isCachedTable(table) {
			smallTableRecords += l.counts[table]
		}
	}
	switch n := &l.counts; {
	case l.lanes != m.lanes || n[risk.TableListings] != m.listings || smallTableRecords != m.smallTableRecords:
		return badImage("its records do not match the state digest or record counts in its header")
	case n[prefixBody] != m.listings+n[risk.TableRuleSets]+n[risk.TableProtections]+n[risk.TableTextRecords]+l.earlierBodyCount:
		return badImage("it has %d bodies for %d listings, %d earlier versions, %d rule sets, %d protections and %d text records",
			n[prefixBody], m.listings, l.earlierBodyCount, n[risk.TableRuleSets], n[risk.TableProtections], n[risk.TableTextRecords])
	}
	return nil
}

// derivedPairs returns the derived data: the last leaf of the ledger, the hashes needed to extend
// the tree, and the position.
func derivedPairs(head *imageHead) ([]pair, error) {
	m, list := *head.meta, []pair(nil)
	if size := m.edge.Size(); size > 0 {
		m.initialFirstLeaf = size - 1
		list = append(list, pair{numberedKey(prefixLeaf, size-1), head.leaf})
		before := head.edgeBeforeLastLeaf
		for _, t := range before.Subtrees() {
			list = append(list, pair{numberedKey(prefixHash, ledger.StoredIndex(t.Level, t.N)), append([]byte(nil), t.Hash[:]...)})
		}
		at := ledger.StoredCount(size - 1)
		for i, h := range before.Append(nil, ledger.LeafHash(head.leaf)) {
			list = append(list, pair{numberedKey(prefixHash, uint64(at)+uint64(i)), append([]byte(nil), h[:]...)})
		}
	}
	encoded, err := m.encode()
	if err != nil {
		return nil, err
	}
	list = append(list, pair{[]byte(keyMeta), encoded}, pair{numberedKey(prefixLastTxn, m.version()), nil})
	slices.SortFunc(list, func(a, b pair) int { return bytes.Compare(a.key, b.key) })
	return list, nil
}
