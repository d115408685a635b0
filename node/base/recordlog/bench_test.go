package recordlog

import (
	"errors"
	"flag"
	"fmt"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"
)

var benchBytes = flag.Int64("recordlog.bytes", 256<<20, "size of the log in the read benchmarks")

// hash returns an evenly distributed key, like the keys of real callers.
func hash(i int64) uint64 { return uint64(i) * 0x9e3779b97f4a7c15 }

const benchRecordBytes = 600

// BenchmarkAppend measures the time to queue a record. It does not use the disk: records are taken
// out of the queue and dropped.
func BenchmarkAppend(b *testing.B) {
	for _, callers := range []int{1, 2} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			q := newQueue(defaultQueueBytes)
			var refused atomic.Int64
			appendAll(b, callers, func(i int64, data []byte) {
				for !q.add(i, [2]uint64{hash(i), hash(-i)}, data) {
					refused.Add(1)
					for _, chunk := range q.takeChunks(nil) {
						q.returnChunk(chunk)
					}
				}
			})
			b.ReportMetric(float64(refused.Load())/float64(b.N), "full/op")
		})
	}
}

// BenchmarkWrite measures how fast records are written to the operating system. If the queue is full,
// the caller flushes it, so no record is lost.
func BenchmarkWrite(b *testing.B) {
	l := open(b, b.TempDir(), Options{MaxBytes: 1 << 30})
	appendAll(b, 1, func(i int64, data []byte) {
		for !l.Append(i, [2]uint64{hash(i), hash(-i)}, data) {
			if err := l.Flush(); err != nil {
				panic(err)
			}
		}
	})
	if err := l.Flush(); err != nil {
		b.Fatal(err)
	}
}

func appendAll(b *testing.B, callers int, add func(i int64, data []byte)) {
	b.ReportAllocs()
	b.SetBytes(benchRecordBytes)
	done := make(chan bool)
	b.ResetTimer()
	for caller := range callers {
		go func() {
			data := make([]byte, benchRecordBytes)
			for i := caller; i < b.N; i += callers {
				add(int64(i), data)
			}
			done <- true
		}()
	}
	for range callers {
		<-done
	}
}

func BenchmarkFind(b *testing.B) {
	l, records := filledLog(b)
	for name, key := range map[string]func(i int64) uint64{
		"present": func(i int64) uint64 { return hash(1 + int64(hash(i)>>1)%records) },
		"missing": func(i int64) uint64 { return hash(-1 - i) },
	} {
		b.Run(name, func(b *testing.B) {
			for i := range int64(b.N) {
				found := 0
				err := l.Find(b.Context(), key(i), func(string, int64, []byte) bool { found++; return true })
				if err != nil || found > 1 || found == 0 && name == "present" {
					b.Fatalf("found %d records, error %v", found, err)
				}
			}
		})
	}
}

func BenchmarkScan(b *testing.B) {
	l, records := filledLog(b)
	for name, maxRecords := range map[string]int{"page of 100": 100, "everything": int(records)} {
		b.Run(name, func(b *testing.B) {
			for range b.N {
				found := 0
				err := l.Scan(b.Context(), 0, records+1, func(string, int64, []byte) bool { found++; return found < maxRecords })
				if err != nil || found != maxRecords {
					b.Fatalf("found %d records, error %v", found, err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*maxRecords), "ns/record")
		})
	}
}

// BenchmarkCatchUp measures how fast an empty log copies, indexes and syncs another. The messages are encoded, but not sent.
func BenchmarkCatchUp(b *testing.B) {
	from, records := filledLog(b)
	moreKeys := func(keys []uint64, _ []byte) []uint64 { // about as many as a check has
		key := keys[len(keys)-2]
		return append(keys, key*3, key*5, key*7, key*11, key*13, key*17)
	}
	for b.Loop() {
		l := open(b, b.TempDir(), Options{Node: "standby", MoreKeys: moreKeys})
		source := l.NewSource()
		for backlog := (Backlog{Bytes: 1}); backlog.Bytes+backlog.OldBytes > 0; {
			resp, serveErr := from.Serve(source.Request())
			encoded, encodeErr := proto.Marshal(resp)
			err := errors.Join(serveErr, encodeErr, proto.Unmarshal(encoded, resp))
			if err == nil {
				backlog, err = source.Apply(resp)
			}
			if err != nil {
				b.Fatal(err)
			}
		}
		if err := l.Sync(); err != nil || l.Stats().Records != records {
			b.Fatalf("copied %d of %d records, error %v", l.Stats().Records, records, err)
		}
	}
	b.ReportMetric(float64(records)*float64(b.N)/b.Elapsed().Seconds(), "records/s")
}

// filledLog returns a log with the records 1 to n. The time of each record is its number.
func filledLog(b *testing.B) (l *Log, n int64) {
	l = open(b, b.TempDir(), Options{})
	data := make([]byte, benchRecordBytes)
	for n*(headerBytes+benchRecordBytes) < *benchBytes {
		n++
		for !l.Append(n, [2]uint64{hash(n)}, data) {
			if err := l.Flush(); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.Logf("%d records in %d segments", n, len(l.sealed)+1)
	return l, n
}
