package decisions

import (
	"testing"
)

func TestLogsGrowWhileAQuarterOfTheDiskIsFree(t *testing.T) {
	const diskBytes, quota = 40 << 20, 4 << 20
	var logBytes, otherBytes int64
	options := Options{Bytes: quota, DiskSpace: func() (free, size uint64, err error) {
		return uint64(diskBytes - logBytes - otherBytes), diskBytes, nil
	}}
	dir := t.TempDir()
	node := openNode(t, dir, options)
	fill := func(least, most int64) {
		t.Helper()
		for range 60 {
			node.run(t, 10, load{node.logs.Allowed: 50_000, node.logs.Advised: 5_000, node.logs.Outcomes: 15_000})
			logBytes = node.logs.totalBytes()
			node.logs.measureGrowth()
		}
		if logBytes < least || logBytes > most {
			t.Fatalf("beside %d other bytes, the logs have %d; want %d to %d", otherBytes, logBytes, least, most)
		}
	}
	fill(28<<20, 30<<20)

	if err := node.logs.Close(); err != nil {
		t.Fatal(err)
	}
	node = openNode(t, dir, options)
	node.run(t, 1, load{node.logs.Allowed: 1, node.logs.Advised: 1, node.logs.Outcomes: 1})
	if got := node.logs.totalBytes(); got < logBytes-1<<20 {
		t.Fatalf("a restart has left %d of %d bytes", got, logBytes)
	}

	otherBytes = 10 << 20
	fill(18<<20, 20<<20)
	otherBytes = 19 << 20
	fill(9<<20, 11<<20)
	otherBytes = 28 << 20
	fill(quota*3/4, quota)
}
