package lastgood

import (
	"bytes"
	"errors"
	"log/slog"
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

const day = 24 * time.Hour

// fakeNode is a node that has just been confirmed.
type fakeNode struct {
	*Keeper
	t                *testing.T
	config           Config
	now, confirmedAt time.Time
	view             *check.View
	fault, syncErr   error
	lastGood         *check.LastGoodCopy
}

func viewAt(size uint64) *check.View {
	return &check.View{Version: size + 5, Head: risk.Head{Size: size, Root: risk.Hash{byte(size)}}}
}

func newFakeNode(t *testing.T) *fakeNode {
	n := &fakeNode{t: t, now: time.UnixMilli(1_800_000_000_000), view: viewAt(10)}
	n.config = Config{
		AnchorDir: t.TempDir(), Incarnation: 7, Stale: config.Default().Stale, Checker: n, Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return n.now }, Fault: func() error { return n.fault }, SyncState: func() error { return n.syncErr },
		RootAt: func(size uint64) (risk.Hash, error) { return viewAt(size).Head.Root, nil },
	}
	n.restart()
	n.confirm(0)
	return n
}

func (n *fakeNode) Load() *check.View                     { return n.view }
func (n *fakeNode) SetLastGoodCopy(c *check.LastGoodCopy) { n.lastGood = c }

func (n *fakeNode) restart() {
	n.config.CatchUpUntil = n.now.Add(30 * time.Second)
	n.Keeper, n.confirmedAt, n.lastGood = Open(n.config), time.Time{}, nil
	n.Flush()
}

func (n *fakeNode) confirm(lag time.Duration) {
	n.confirmedAt = n.now.Add(-lag)
	n.Confirm(n.confirmedAt)
	n.Flush()
}

func (n *fakeNode) advance(d time.Duration) {
	n.now = n.now.Add(d)
	n.Flush()
}

// wantLimit takes zero for a node without a last good copy.
func (n *fakeNode) wantLimit(want time.Duration) {
	n.t.Helper()
	var got time.Duration
	if n.lastGood != nil {
		got = n.lastGood.MaxAge
	}
	if got != want {
		n.t.Fatalf("got the limit %s, want %s", got, want)
	}
}

func TestSavedConfirmationAppliesOnlyToTheSameData(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*fakeNode)
		want   time.Duration
	}{
		"the same view":        {func(*fakeNode) {}, day},
		"a later view":         {func(n *fakeNode) { n.view = viewAt(11) }, day},
		"an explicit max_age":  {func(n *fakeNode) { n.config.Stale.MaxAge = time.Hour }, time.Hour},
		"an earlier view":      {func(n *fakeNode) { n.view = viewAt(9) }, 0},
		"another root":         {func(n *fakeNode) { n.view.Head.Root[5]++ }, 0},
		"another incarnation":  {func(n *fakeNode) { n.config.Incarnation++ }, 0},
		"a date in the future": {func(n *fakeNode) { n.now = n.now.Add(-time.Hour - time.Second) }, 0},
		"a longer, different ledger": {func(n *fakeNode) {
			n.view, n.config.RootAt = viewAt(11), func(uint64) (risk.Hash, error) { return risk.Hash{}, nil }
		}, 0},
		"a later confirmation of entries that were never synced": {func(n *fakeNode) {
			n.view, n.syncErr = viewAt(11), errors.New("no space")
			n.advance(time.Minute)
			n.confirm(0)
			n.view = viewAt(10)
		}, day},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t)
			confirmedAt := n.now
			test.change(n)
			n.restart()
			n.wantLimit(0) // the leader may be reachable
			n.RecordOutage()
			n.wantLimit(test.want)
			if test.want != 0 && !n.lastGood.ConfirmedAt.Equal(confirmedAt) {
				t.Errorf("got a confirmation at %s, want %s", n.lastGood.ConfirmedAt, confirmedAt)
			}
		})
	}
}

func TestFaultLastsUntilTheNextConfirmation(t *testing.T) {
	n := newFakeNode(t)
	n.fault = errors.New("a clone")
	n.confirm(0)
	n.wantLimit(0)
	n.fault = nil
	n.restart()
	n.RecordOutage()
	n.wantLimit(0)
	n.confirm(0)
	n.wantLimit(day)
}

func TestLaggingNodeKeepsItsCopyButGainsNone(t *testing.T) {
	n := newFakeNode(t)
	n.advance(time.Hour)
	n.confirm(time.Minute)
	n.wantLimit(day)
	n.restart()
	n.advance(29 * time.Second)
	n.wantLimit(0)
	n.advance(time.Second)
	n.wantLimit(day)

	n.Void(errOtherHistory)
	n.confirm(31 * time.Second)
	n.wantLimit(0)
	n.confirm(29 * time.Second)
	n.wantLimit(day)
}

func TestClockSetBackByLessThanAnHourKeepsTheCopy(t *testing.T) {
	n := newFakeNode(t)
	n.advance(-59 * time.Minute)
	n.wantLimit(day)
	n.restart()
	n.RecordOutage()
	n.wantLimit(day)
	n.advance(-61 * time.Minute)
	n.wantLimit(0)
}

func TestOnlyASiblingWithNewerDataIsPreferred(t *testing.T) {
	n := newFakeNode(t)
	n.advance(30 * time.Second)
	n.RecordSibling("n3", 29*time.Second) // both have lost the leader together
	n.wantLimit(day)
	n.advance(time.Hour)
	n.RecordSibling("n3", NotReady)
	n.RecordSibling("n3", 0) // the leader is back, and has reached the sibling first
	n.wantLimit(day)
	n.advance(13 * time.Second)
	n.RecordSibling("n3", 10*time.Second)
	n.advance(20 * time.Second)
	n.wantLimit(30 * time.Second)
	n.advance(time.Millisecond)
	n.wantLimit(day)
}

func TestEveryFlippedBitIsDetected(t *testing.T) {
	for bit := range 8 * fileBytes {
		data := (&confirmation{incarnation: 7, at: time.UnixMilli(1), index: 3}).encode()
		data[bit/8] ^= 1 << (bit % 8)
		if _, err := decode(data); err == nil {
			t.Errorf("bit %d was not detected", bit)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add((&confirmation{incarnation: math.MaxUint64, at: time.UnixMilli(1), index: 3, head: viewAt(2).Head}).encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := decode(data); err == nil && !bytes.Equal(c.encode(), data) {
			t.Errorf("%x was encoded again as %x", data, c.encode())
		}
	})
}

func TestClockJumpDuringAnOutageVoidsTheCopy(t *testing.T) {
	for jump, want := range map[time.Duration]time.Duration{59 * time.Minute: day, 61 * time.Minute: 0} {
		n := newFakeNode(t)
		n.now = time.Now()
		n.confirm(0)
		// No function of package time moves the wall clock without the monotonic reading.
		monotonic := reflect.ValueOf(&n.now).Elem().FieldByName("ext").Addr().UnsafePointer()
		*(*time.Duration)(monotonic) -= jump
		n.advance(jump)
		n.wantLimit(want)
	}
}
