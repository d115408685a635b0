package messages

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

const wallet, acquirer = "Wallet", "Acquirer"

type testBox struct {
	testing.TB
	*Box
	path        string
	now         time.Time
	incarnation uint64
}

func newTestBox(t testing.TB) *testBox {
	box := &testBox{TB: t, path: filepath.Join(t.TempDir(), "messages"), incarnation: 1, now: time.Unix(1_790_000_000, 0)}
	box.reopen()
	t.Cleanup(func() { _ = box.Close() })
	return box
}

// reopen opens the file as a restarted process does.
func (box *testBox) reopen() {
	box.Helper()
	if err := box.Close(); err != nil {
		box.Fatal(err)
	}
	opened, err := Open(box.path, box.incarnation, func() time.Time { return box.now })
	if err != nil {
		box.Fatal(err)
	}
	box.Box = opened
}

// message returns a message of the given type, such as partner.Ask, dated at the test's current time.
// Messages with the same number belong to one thread, which is about one hold or warning.
func (box *testBox) message(number int, from, to, messageType string) *apiv1.KeptMessage {
	m := &apiv1.PartnerMessage{About: fmt.Sprintf("%032x", number), AtMs: box.now.UnixMilli(), From: from, To: to, What: messageType}
	switch messageType {
	case partner.Ask:
		m.Orders, m.Amount, m.Currency, m.Code, m.Hours, m.Words = []string{fmt.Sprint("A-", number)}, 500, "CNY", 12, 72, "the payer was deceived"
	case partner.Warn:
		m.Orders, m.Code = []string{"A-1"}, 12
	case partner.Refused:
		m.Reason = "no_balance"
	case partner.Held:
		m.Amount, m.OrderAmount, m.PaidBy, m.UntilMs = 500, 500, wallet, m.AtMs+72*time.Hour.Milliseconds()
	}
	data, err := m.MarshalVT()
	if err != nil {
		box.Fatal(err)
	}
	return &apiv1.KeptMessage{Signed: &apiv1.SignedMessage{Message: data, Node: fmt.Sprintf("%032x", 7), Signature: make([]byte, 200)}}
}

func withReceipt(k *apiv1.KeptMessage) *apiv1.KeptMessage {
	hash := sha256.Sum256(k.Signed.Message)
	return &apiv1.KeptMessage{Signed: k.Signed, Receipt: &apiv1.MessageReceipt{Hash: hash[:], Node: k.Signed.Node, AtMs: 1, Signature: make([]byte, 200)}}
}

func (box *testBox) put(list ...*apiv1.KeptMessage) (changed int) {
	box.Helper()
	about, err := box.Put(list...)
	if err != nil {
		box.Fatal(err)
	}
	return len(about)
}

func (box *testBox) tick() (changed int) {
	box.Helper()
	about, err := box.Tick(true)
	if err != nil {
		box.Fatal(err)
	}
	return len(about)
}

func anyMessage(*apiv1.PartnerMessage) bool { return true }

// changesAfter returns the changes after a cursor: the orders and their states, with * for a message that was not
// delivered.
func (box *testBox) changesAfter(after uint64) (got []string, last uint64) {
	last = after
	for _, t := range box.ThreadsAfter(after, wallet, anyMessage) {
		text := "?"
		if hold := partner.HoldOf(t.Messages, box.now.UnixMilli()); hold != nil {
			text = hold.Order + " " + hold.State
		} else if warning := partner.WarningOf(t.Messages, box.now.UnixMilli()); warning != nil {
			text = fmt.Sprint("warning ", warning.EndedAtMs != 0)
		}
		if t.Waiting {
			text += "*"
		}
		got, last = append(got, text), t.Cursor
	}
	return got, last
}

func (box *testBox) expectChanges(after uint64, want ...string) (last uint64) {
	box.Helper()
	got, last := box.changesAfter(after)
	if !slices.Equal(got, want) {
		box.Errorf("changes after cursor %d: %q, want %q", after, got, want)
	}
	return last
}

func TestARestartChangesNothing(t *testing.T) {
	box := newTestBox(t)
	first, second := box.message(1, wallet, acquirer, partner.Ask), box.message(2, acquirer, wallet, partner.Ask)
	box.put(first, withReceipt(second))
	box.put(withReceipt(first))
	box.now = box.now.Add(time.Minute)
	box.put(box.message(1, acquirer, wallet, partner.Held), box.message(2, wallet, acquirer, partner.Refused))
	for range 3 {
		last := box.expectChanges(0, "A-1 held", "A-2 refused*")
		box.reopen()
		box.tick()
		box.expectChanges(last)
		if n := len(box.Undelivered(wallet)[acquirer]); n != 1 {
			t.Errorf("%d messages wait for the partner, want 1", n)
		}
	}
}

func TestARepeatedMessageChangesNothing(t *testing.T) {
	box := newTestBox(t)
	ask := box.message(1, wallet, acquirer, partner.Ask)
	if n := box.put(ask, ask); n != 1 {
		t.Errorf("got %d changed threads, want 1", n)
	}
	last := box.expectChanges(0, "A-1 asked*")
	if n := box.put(ask); n != 0 {
		t.Errorf("got %d changed threads, want 0", n)
	}
	box.expectChanges(last)
	box.put(withReceipt(ask))
	last = box.expectChanges(last, "A-1 asked")
	box.put(ask, withReceipt(ask)) // a copy without the receipt keeps the stored receipt
	box.expectChanges(last)
	if list, _, _ := box.Copy(0, 10, "", ""); len(list) != 1 || list[0].Receipt == nil {
		t.Errorf("%d messages are kept: %v", len(list), list)
	}
}

// A reader that is up to date must see a hold or warning end, even if it ends while the node is down.
func TestReaderSeesThatHoldsAndWarningsEnd(t *testing.T) {
	for name, isRestarted := range map[string]bool{"the node runs": false, "the node is down": true} {
		t.Run(name, func(t *testing.T) {
			box := newTestBox(t)
			box.put(withReceipt(box.message(1, wallet, acquirer, partner.Ask)), withReceipt(box.message(2, acquirer, wallet, partner.Warn)))
			last := box.expectChanges(0, "A-1 asked", "warning false")
			for _, c := range []struct {
				after time.Duration
				want  string
			}{{partner.AnswerWithin, "A-1 lapsed"}, {partner.WarningAnswerPeriod, "warning true"}} {
				box.now = box.now.Add(c.after)
				if isRestarted {
					box.reopen()
				}
				if n := box.tick(); n != 1 {
					t.Errorf("got %d changed threads, want 1", n)
				}
				last = box.expectChanges(last, c.want)
				box.reopen()
				if n := box.tick(); n != 0 {
					t.Errorf("got %d changed threads after a restart, want 0", n)
				}
				box.expectChanges(last)
			}
		})
	}
}

func TestCursorsRiseEvenIfTheFileIsLost(t *testing.T) {
	box := newTestBox(t)
	box.put(box.message(1, wallet, acquirer, partner.Ask))
	last := box.expectChanges(0, "A-1 asked*")
	if err := os.Remove(box.path); err != nil {
		t.Fatal(err)
	}
	box.now = box.now.Add(time.Second)
	box.reopen()
	box.put(box.message(2, wallet, acquirer, partner.Ask))
	box.expectChanges(last, "A-2 asked*")
}

func TestEndedThreadsAreDeletedFromTheFile(t *testing.T) {
	box := newTestBox(t)
	box.put(box.message(1, wallet, acquirer, partner.Ask), box.message(3, acquirer, wallet, partner.Held)) // its request never comes
	acceptance := &apiv1.PartnerMessage{About: partner.AcceptanceID(acquirer, "CNY"), AtMs: 1, From: wallet, To: wallet, What: partner.Accept}
	data, err := acceptance.MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	box.put(&apiv1.KeptMessage{Signed: &apiv1.SignedMessage{Message: data}})
	hasText := func(text string) bool {
		data, err := os.ReadFile(box.path)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(data, []byte(text))
	}
	box.now = box.now.Add(partner.Retention)
	box.tick()
	if !hasText("was deceived") || len(box.Thread(fmt.Sprintf("%032x", 1), wallet).Messages) != 1 {
		t.Error("a hold was deleted too early")
	}
	box.now = box.now.Add(partner.AnswerWithin + time.Minute)
	box.tick()
	box.expectChanges(0, "?")
	if hasText("was deceived") || hasText(fmt.Sprintf("%032x", 3)) {
		t.Error("the file still has an ended hold")
	}
	if !hasText(partner.AcceptanceID(acquirer, "CNY")) {
		t.Error("an acceptance was deleted")
	}
	if _, _, bytes, _ := box.Usage(acquirer, wallet); bytes != 0 {
		t.Errorf("%d bytes of the partner are counted", bytes)
	}
}

// If a record is damaged, only that record is lost, and the box reports it. A record that a crash has cut short is not
// reported as damage.
func TestDamagedRecordLosesOnlyItself(t *testing.T) {
	box := newTestBox(t)
	for i := range 3 {
		box.put(box.message(i+1, wallet, acquirer, partner.Ask))
	}
	damage := func(damage func([]byte) []byte) {
		t.Helper()
		data, err := os.ReadFile(box.path)
		if err == nil {
			err = os.WriteFile(box.path, damage(data), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		box.reopen()
	}
	damage(func(data []byte) []byte { return data[:len(data)-1] })
	if got, _ := box.changesAfter(0); box.WasDamaged() || len(got) != 2 {
		t.Errorf("after a crash %q are left, damaged: %v", got, box.WasDamaged())
	}
	damage(func(data []byte) []byte { data[len(data)/2] ^= 1; return data })
	if got, _ := box.changesAfter(0); !box.WasDamaged() || len(got) != 1 {
		t.Errorf("after damage %q are left, damaged: %v", got, box.WasDamaged())
	}
	if box.reopen(); box.WasDamaged() {
		t.Error("the damage is reported again after a restart")
	}
}

// A node that starts with a wrong clock must not delete holds that seem to have ended long ago.
func TestAWrongClockDeletesNothing(t *testing.T) {
	box := newTestBox(t)
	box.put(withReceipt(box.message(1, acquirer, wallet, partner.Ask)))
	correctTime := box.now
	box.now = box.now.AddDate(1, 0, 0)
	box.reopen()
	if _, err := box.Tick(false); err != nil {
		t.Fatal(err)
	}
	box.expectChanges(0, "A-1 lapsed")
	box.now = correctTime.Add(time.Minute)
	box.expectChanges(0, "A-1 asked")
	box.reopen()
	box.expectChanges(0, "A-1 asked")
}

// One node can delete ended holds before another node does. Ended holds must not be copied, or the first
// node would get them back.
func TestEndedThreadsAreNotCopied(t *testing.T) {
	box := newTestBox(t)
	box.put(box.message(1, acquirer, wallet, partner.Ask))
	for _, c := range []struct {
		after time.Duration
		want  int
	}{{0, 1}, {partner.Retention, 1}, {partner.AnswerWithin + time.Minute, 0}} {
		box.now = box.now.Add(c.after)
		if _, err := box.Tick(false); err != nil {
			t.Fatal(err)
		}
		if list, _, _ := box.Copy(0, 10, "", ""); len(list) != c.want {
			t.Errorf("after %s, %d messages are copied, want %d", c.after, len(list), c.want)
		}
	}
}

// If the data is replaced by an older copy, acceptances that were withdrawn since must not take effect again.
func TestOldDataLosesItsAcceptances(t *testing.T) {
	box := newTestBox(t)
	accepted, err := (&apiv1.PartnerMessage{About: partner.AcceptanceID(acquirer, "CNY"), AtMs: 1, From: wallet, To: wallet, What: partner.Accept, Partner: acquirer, Currency: "CNY", Amount: 500, Hours: 24}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	box.put(&apiv1.KeptMessage{Signed: &apiv1.SignedMessage{Message: accepted}}, box.message(1, wallet, acquirer, partner.Ask))
	if box.reopen(); box.HasDroppedAcceptances() {
		t.Error("a restart deletes acceptances")
	}
	box.incarnation++
	box.reopen()
	if box.expectChanges(0, "A-1 asked*"); !box.HasDroppedAcceptances() {
		t.Error("the deletion of acceptances is not reported")
	}
	if box.reopen(); box.HasDroppedAcceptances() {
		t.Error("the deletion of acceptances is reported again after a restart")
	}
}

func TestCopyContinuesAtItsCursor(t *testing.T) {
	box := newTestBox(t)
	third := "Third"
	for i := range 5 {
		box.put(box.message(i, wallet, []string{acquirer, third}[i%2], partner.Ask))
	}
	list, next, hasMore := box.Copy(0, 2, "", "")
	if len(list) != 2 || !hasMore {
		t.Fatalf("%d messages, more %v", len(list), hasMore)
	}
	box.put(withReceipt(list[0])) // comes again at the end, with its receipt
	list, next, hasMore = box.Copy(next, 10, "", "")
	if len(list) != 4 || hasMore || list[3].Receipt == nil {
		t.Errorf("%d messages, more %v", len(list), hasMore)
	}
	if list, _, _ := box.Copy(next, 10, "", ""); len(list) != 0 {
		t.Errorf("%d messages come twice", len(list))
	}
	if list, _, _ := box.Copy(0, 10, third, ""); len(list) != 2 {
		t.Errorf("a partner gets %d messages, want 2", len(list))
	}
	if list, _, _ := box.Copy(0, 10, "", fmt.Sprintf("%032x", 4)); len(list) != 1 {
		t.Errorf("%d messages are about one hold", len(list))
	}
}

// After a disk error, a message is only in memory. It must be on disk before the node signs a receipt.
func TestPutSucceedsOnlyWhenMessagesAreOnDisk(t *testing.T) {
	box := newTestBox(t)
	if err := box.file.Close(); err != nil {
		t.Fatal(err)
	}
	ask := box.message(1, acquirer, wallet, partner.Ask)
	if _, err := box.Put(ask); err == nil {
		t.Fatal("a message was written to a closed file")
	}
	box.put(ask)
	box.reopen()
	box.expectChanges(0, "A-1 asked")
}

// BenchmarkBox measures a box with 100,000 holds. Half have two messages and are open; the rest have three.
func BenchmarkBox(b *testing.B) {
	const holds = 100_000
	box := newTestBox(b)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for i := 0; i < holds; i += 100 {
		var list []*apiv1.KeptMessage
		for j := range 100 {
			box.now = box.now.Add(time.Millisecond)
			for _, what := range []string{partner.Ask, partner.Held, partner.Returned} {
				if what == partner.Returned && j%2 == 0 {
					continue // half of them are open
				}
				from, to := wallet, acquirer
				if what != partner.Ask {
					from, to = acquirer, wallet
				}
				list = append(list, withReceipt(box.message(i+j, from, to, what)))
			}
		}
		box.put(list...)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	_, _, _, all := box.Usage(wallet, "")
	b.Run("tick", func(b *testing.B) {
		for range b.N {
			box.tick()
		}
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/(1<<20), "MiB")
		b.ReportMetric(float64(all)/(1<<20), "MiB-counted")
	})
	b.Run("all threads", func(b *testing.B) {
		for range b.N {
			box.ThreadsAfter(0, wallet, func(*apiv1.PartnerMessage) bool { return true })
		}
	})
	b.Run("new threads", func(b *testing.B) {
		for range b.N {
			box.ThreadsAfter(box.cursor, wallet, func(*apiv1.PartnerMessage) bool { return true })
		}
	})
	b.Run("copy", func(b *testing.B) {
		for range b.N {
			box.Copy(box.cursor-holds, 500, "", "")
		}
	})
	b.Run("put", func(b *testing.B) {
		for i := range b.N {
			box.put(box.message(holds+i, wallet, acquirer, partner.Ask))
		}
	})
	b.Run("open", func(b *testing.B) {
		for range b.N {
			box.reopen()
		}
	})
}
