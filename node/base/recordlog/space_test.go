package recordlog

import "testing"

const mebibyte = 1 << 20

// testDisk has logs and other files.
type testDisk struct {
	t           *testing.T
	size, other int64
	logs        []*Log
	next        int64 // the time and key of the next record
}

const testReserve = 32 * mebibyte

func (d *testDisk) free() int64 {
	free := d.size - d.other
	for _, l := range d.logs {
		free -= l.bytesOnDisk()
	}
	return free
}

func (d *testDisk) open(donor *Log) *Log {
	l := open(d.t, d.t.TempDir(), Options{
		MaxBytes: 1 << 40, Reserve: testReserve, FreeBytes: d.free, Donor: func() *Log { return donor },
	})
	d.logs = append(d.logs, l)
	return l
}

// write returns the least and the most bytes that the log has had meanwhile.
func (d *testDisk) write(l *Log, mebibytes int) (least, most int64) {
	least = l.bytesOnDisk()
	for range 16 * mebibytes {
		d.next++
		l.Append(d.next, [2]uint64{uint64(d.next)}, make([]byte, mebibyte/16))
		if err := l.Flush(); err != nil {
			d.t.Fatal(err)
		}
		least, most = min(least, l.bytesOnDisk()), max(most, l.bytesOnDisk())
	}
	return least, most
}

func requireMebibytes(t *testing.T, label string, bytes, from, to int64) {
	t.Helper()
	if bytes < from*mebibyte || bytes > to*mebibyte {
		t.Errorf("%s: %.1f MiB, want %d to %d", label, float64(bytes)/mebibyte, from, to)
	}
}

func TestLogStopsGrowingAtTwiceTheReserveUntilSpaceComesBack(t *testing.T) {
	d := &testDisk{t: t, size: 2*testReserve + 12*mebibyte}
	l := d.open(nil)
	_, most := d.write(l, 30)
	requireMebibytes(t, "on the full disk", most, 12, 14)
	if len(find(t, l, 1)) != 0 || len(find(t, l, uint64(d.next))) != 1 || l.Stats().Lost != 0 || !l.Stats().IsCapped {
		t.Errorf("the newest record has not replaced the oldest: %+v", l.Stats())
	}
	d.size += 6 * mebibyte
	_, most = d.write(l, 10)
	requireMebibytes(t, "on the larger disk", most, 18, 21)
}

func TestLogKeepsItsSizeIfOtherFilesFillTheDisk(t *testing.T) {
	d := &testDisk{t: t, size: 2*testReserve + 16*mebibyte}
	l := d.open(nil)
	d.write(l, 12)
	d.other = 12 * mebibyte
	l.maintain()
	if len(find(t, l, 1)) != 1 {
		t.Error("a record was removed for other files")
	}
	for range 20 {
		least, most := d.write(l, 3)
		requireMebibytes(t, "least size", least, 11, 17)
		requireMebibytes(t, "largest size", most, 11, 17)
		l = reopen(t, l)
		d.logs[0] = l
	}
}

func TestLogDoesNotTakeTheLastBytesAboveTheReserve(t *testing.T) {
	d := &testDisk{t: t, size: 1 << 40}
	l := d.open(nil)
	d.write(l, 8) // one open segment
	d.other = d.free() - testReserve - mebibyte
	_, most := d.write(l, 12)
	requireMebibytes(t, "largest size", most, 7, 9)
}

func TestNewLogOnAFullDiskKeepsTheLatestRecords(t *testing.T) {
	d := &testDisk{t: t, size: 2*testReserve - 1}
	l := d.open(nil)
	d.write(l, 10)
	requireMebibytes(t, "size", l.bytesOnDisk(), 3, 5)
}

func TestDonorMakesWayOnAFullDisk(t *testing.T) {
	d := &testDisk{t: t, size: 2*testReserve + 20*mebibyte}
	donor := d.open(nil)
	l := d.open(donor)
	d.write(donor, 20)
	first := uint64(d.next + 1)
	d.write(l, 9)
	d.write(donor, 6)
	if len(find(t, l, first)) != 1 {
		t.Error("a record was removed although the donor is larger")
	}
	requireMebibytes(t, "both logs", donor.bytesOnDisk()+l.bytesOnDisk(), 20, 29)
	requireMebibytes(t, "the donor", donor.bytesOnDisk(), 10, 19)
}

func TestLogThatNeverReplacesKeepsItsRecordsOnAFullDisk(t *testing.T) {
	d := &testDisk{t: t, size: 2*testReserve + 8*mebibyte}
	donor := d.open(nil)
	l := d.open(donor)
	l.opts.NeverReplaces = true
	d.write(donor, 8)
	d.write(l, 12)
	if l.Stats().HasRemoved || l.DisplacedBefore() != 0 {
		t.Errorf("the log has removed records: %+v", l.Stats())
	}
	if got := donor.DisplacedBefore(); got != donor.Stats().Oldest {
		t.Errorf("the donor's records were displaced before %d, want %d", got, donor.Stats().Oldest)
	}
}
