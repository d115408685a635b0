package store

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkBulkImport applies an import in batches of four commands, as consensus does. Each
// command lists as many new subjects as fit. The benchmark reports the disk space and the CPU time,
// including badger's background work.
func BenchmarkBulkImport(b *testing.B) {
	const commands, batch = 400, 4
	log := newTestLog()
	for i := range commands {
		log.publishNew(i)
	}
	for b.Loop() {
		b.StopTimer()
		dir := b.TempDir()
		s := openStore(b, dir, Options{Lacks: func(uint64, Key) bool { return true }})
		before := cpuTime()
		b.StartTimer()
		for from := 0; from < len(log.entries); from += batch {
			mustApply(b, s, log.entries[from:min(from+batch, len(log.entries))])
		}
		if err := s.Close(); err != nil {
			b.Fatal(err)
		}
		b.StopTimer()
		const listings = commands * risk.MaxItems
		b.ReportMetric(float64(cpuTime()-before)/listings, "cpu-ns/listing")
		b.ReportMetric(float64(bytesUnder(dir))/listings, "disk-bytes/listing")
		b.StartTimer()
	}
}

// BenchmarkLookupAfterImport looks up listed tokens while they are spread over old and new badger
// tables.
func BenchmarkLookupAfterImport(b *testing.B) {
	const commands = 600
	log := newTestLog()
	for i := range commands {
		log.publishNew(i)
	}
	s := openStore(b, b.TempDir(), Options{Lacks: func(uint64, Key) bool { return true }})
	defer s.Close()
	for _, e := range log.entries {
		mustApply(b, s, []Entry{e})
	}
	r, version := s.Reader(), s.Version()
	for i := 0; b.Loop(); i++ {
		list, _, err := r.Standing(version, risk.KindIP, newToken(i*7919%(commands*risk.MaxItems)))
		if err != nil || len(list) != 1 {
			b.Fatal(len(list), err)
		}
	}
}

// publishNew lists as many new subjects as fit into a command. Their tokens are as random as real
// ones.
func (log *testLog) publishNew(command int) { log.publishMany(command, startTime) }

// publishMany is like publishNew, but sets the reports' source date.
func (log *testLog) publishMany(command int, sourceDate int64) {
	var items []risk.Item
	var bodies []risk.Body
	for i := range risk.MaxItems {
		item, body := log.newListing(i, "", 30*day, sourceDate)
		content, err := risk.DecodeListingBody(body.Data)
		if err != nil {
			panic(err)
		}
		content.Token = newToken(command*risk.MaxItems + i)
		if body.Data, err = content.Encode(); err != nil {
			panic(err)
		}
		item.Commitment = body.Commit()
		items, bodies = append(items, item), append(bodies, body)
	}
	log.propose(log.acquirer, &risk.Listings{}, items, bodies)
}

// liftMany lifts all listings of a command.
func (log *testLog) liftMany(leaf uint64) {
	var items []risk.Item
	var bodies []risk.Body
	for i := range risk.MaxItems {
		body := risk.NewBody(nil)
		target := risk.ListingID{Leaf: leaf, Item: uint16(i)}
		items = append(items, risk.Item{Op: risk.ItemLift, Target: target, Reason: risk.LiftWithdrawn, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	log.propose(log.acquirer, &risk.Listings{}, items, bodies)
}

func newToken(n int) risk.Token {
	hash := risk.CommandID(binary.BigEndian.AppendUint32(nil, uint32(n)))
	return risk.Token(hash[:16])
}

func cpuTime() int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}

func bytesUnder(dir string) (n int64) {
	_ = filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			n += info.Size()
		}
		return nil
	})
	return n
}
