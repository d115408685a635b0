package check

import (
	"bytes"
	"testing"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/risk"
)

// cluster is the nodes of one institution. It saves, loads and connects their counters, like package fills.
type cluster struct {
	t       testing.TB
	now     *int64
	newNode func() *Checker
	nodes   []*Checker
	disks   []disk
	cutOff  int      // a node that reaches no other, or -1
	single  *Checker // gets the checks of all nodes; see check
}

type disk struct {
	dir         string
	checkpoints map[uint64][]byte // 0 is the table of payments
}

func newCluster(t testing.TB, now *int64, size int, newNode func() *Checker) *cluster {
	c := &cluster{t: t, now: now, newNode: newNode, nodes: make([]*Checker, size), disks: make([]disk, size), cutOff: -1}
	for i := range size {
		c.wipe(i)
	}
	return c
}

func newPair(t *testing.T, now *int64) *cluster {
	newNode := func() *Checker { return newCountingChecker(t, NewVelocityCounters(0, 0, 1<<30), modelRules, now) }
	c := newCluster(t, now, 2, newNode)
	c.single = newNode()
	return c
}

func (c *cluster) must(err error) {
	if c.t.Helper(); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) log(i int) *countlog.Log { return c.nodes[i].VelocityCounters().log }

// wipe replaces a node by one without files.
func (c *cluster) wipe(i int) {
	c.disks[i] = disk{dir: c.t.TempDir()}
	c.crash(i)
}

// crash starts a node from its last checkpoints, and the records that it has flushed.
func (c *cluster) crash(i int) {
	log, err := countlog.Open(c.disks[i].dir, 1<<30)
	c.must(err)
	c.nodes[i] = c.newNode()
	c.nodes[i].VelocityCounters().UseLog(log)
	_, _ = c.nodes[i].LoadPayments(bytes.NewReader(c.disks[i].checkpoints[0])) // it may have none
	c.load(i, c.disks[i].checkpoints)
}

func (c *cluster) flush(i int) {
	c.must(c.log(i).Flush())
	c.must(c.log(i).Close())
}

func (c *cluster) restart(i int) {
	c.save(i)
	c.crash(i)
}

func (c *cluster) save(i int) {
	c.flush(i)
	c.disks[i].checkpoints = c.checkpoints(i)
}

func (c *cluster) checkpoints(i int) map[uint64][]byte {
	d, file := c.nodes[i].VelocityCounters(), new(bytes.Buffer)
	_, err := d.WritePayments(file)
	c.must(err)
	files := map[uint64][]byte{0: file.Bytes()}
	for _, counter := range d.Registry().All() {
		counter.Store().Sweep(*c.now)
		file = new(bytes.Buffer)
		_, err = d.WriteCounter(file, counter, 0)
		c.must(err)
		files[counter.ID] = file.Bytes()
	}
	return files
}

// load gives each counter of a node a checkpoint or nothing, and then the log.
func (c *cluster) load(i int, files map[uint64][]byte) {
	refill := c.nodes[i].NewRefill()
	for _, definition := range c.nodes[i].neededFacts().Counters {
		store, err := NewCounterStore(definition.CounterShape), error(nil)
		if file := files[definition.ID]; file != nil {
			store, err = LoadCounter(bytes.NewReader(file), new(int))
		}
		c.must(err)
		c.nodes[i].VelocityCounters().Registry().Get(definition)
		refill.Add(definition, store)
	}
	c.must(refill.GoLive(c.t.Context(), func(*Counter, bool) bool { return true }))
}

// copyTo gives a node the checkpoints of the next one.
func (c *cluster) copyTo(i int) { c.load(i, c.checkpoints((i+1)%len(c.nodes))) }

const allRecords = 1 << 30

// deliver passes at most this many records, and each of them twice.
func (c *cluster) deliver(from, to, records int) {
	for ; records > 0; records-- {
		at, frames := c.log(from).Next(c.log(to).Ends())
		if len(frames) == 0 {
			return
		}
		if records < allRecords/2 {
			frames = countlog.NextFrame(frames)
		}
		for range 2 {
			c.must(c.nodes[to].Receive(at, frames, func(*Query) {}))
		}
	}
}

// exchange gives each node all records that it can get.
func (c *cluster) exchange() {
	for from := range c.nodes {
		for to := range c.nodes {
			if from != to && from != c.cutOff && to != c.cutOff {
				c.deliver(from, to, allRecords)
			}
		}
	}
}

// interrupt lets a node crash, in one of four ways. The others must have its records.
func (c *cluster) interrupt(i, how int) {
	switch how % 4 {
	case 0:
		c.restart(i)
	case 1: // it has older checkpoints, and its log lacks the newest records, also of its own
		c.crash(i)
	case 2:
		c.flush(i)
		c.disks[i].checkpoints = nil
		c.crash(i)
	default: // the checkpoints are ahead of its log
		c.wipe(i)
		c.copyTo(i)
	}
	c.exchange()
}

// check sends a query to one of the nodes, and compares the result with the single node's facts.
func (c *cluster) check(q *Query, node int) {
	c.t.Helper()
	same := *q
	same.work = nil
	mustCheck(c.t, c.single, &same)
	mustCheck(c.t, c.nodes[node], q)
	for kind := range q.Facts().ByKind {
		if got, want := q.Facts().ByKind[kind].Moves, same.Facts().ByKind[kind].Moves; got != want && !q.IsPast { // that may precede the windows
			c.t.Fatalf("payment %s, %s:\ngot  %+v\nwant %+v", q.Payment.TransactionID, risk.Kind(kind), got, want)
		}
	}
}
