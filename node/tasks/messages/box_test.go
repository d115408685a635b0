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

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

const wallet, acquirer = "Wallet", "Acquirer"

// testBox wraps a [Box], which stores the messages exchanged with partner institutions.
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
	reopened, err := Open(box.path, box.incarnation, func() time.Time { return box.now })
	if err != nil {
		box.Fatal(err)
	}
	box.Box = reopened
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

func (box *testBox) put(messages ...*apiv1.KeptMessage) (changed int) {
	box.Helper()
	changedIDs, err := box.Put(messages...)
	if err != nil {
		box.Fatal(err)
	}
	return len(changedIDs)
}

func (box *testBox) tick() (changed int) {
	box.Helper()
	changedIDs, err := box.Tick(true) // true: the clock is trusted
	if err != nil {
		box.Fatal(err)
	}
	return len(changedIDs)
}

func anyMessage(*apiv1.PartnerMessage) bool { return true }

// changesAfter describes each thread that changed after a cursor, for example as "A-1 asked" (order
// number and state). A trailing * marks an undelivered message.
func (box *testBox) changesAfter(after uint64) (got []string, last uint64) {
	last = after
	for _, t := range box.ThreadsAfter(after, wallet, anyMessage) {
		text := "?"
		if hold := partner.HoldOf(t.Messages, box.now.UnixMilli()); hold != nil {
			text = hold.Order + " " + hold.State
		} else if warning := partner.WarningOf(t.Messages, box.now.UnixMilli()); warning != nil {
			text = fmt.Sprint("warning ", warning.EndedAtMs != 0)
		}
		if isUndelivered := t.Waiting; isUndelivered {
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

func TestRestartPreservesThreads(t *testing.T) {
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
			t.Errorf("got %d undelivered messages, want 1", n)
		}
	}
}

func TestPutIgnoresDuplicates(t *testing.T) {
	box := newTestBox(t)
	request := box.message(1, wallet, acquirer, partner.Ask)
	if n := box.put(request, request); n != 1 {
		t.Errorf("got %d changed threads, want 1", n)
	}
	last := box.expectChanges(0, "A-1 asked*")
	if n := box.put(request); n != 0 {
		t.Errorf("got %d changed threads, want 0", n)
	}
	box.expectChanges(last)
	box.put(withReceipt(request))
	last = box.expectChanges(last, "A-1 asked")
	box.put(request, withReceipt(request)) // a copy without the receipt keeps the stored receipt
	box.expectChanges(last)
	if messages, _, _ := box.MessagesAfter(0, 10, "", ""); len(messages) != 1 || messages[0].Receipt == nil {
		t.Errorf("got %d messages (%v), want one with a receipt", len(messages), messages)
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

func TestCursorsIncreaseAfterFileLoss(t *testing.T) {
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
	box.put(box.message(1, wallet, acquirer, partner.Ask), box.message(3, acquirer, wallet, partner.Held)) // an answer without a request
	acceptance := &apiv1.PartnerMessage{About: partner.AcceptanceID(acquirer, "CNY"), AtMs: 1, From: wallet, To: wallet, What: partner.AllowInAdvance}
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
		t.Errorf("got usage of %d bytes for the partner, want 0", bytes)
	}
}

// If a record is damaged, only that record is lost, and the box reports it. A record that a crash has cut short is not
// reported as damage.
func TestDamageAffectsOnlyOneRecord(t *testing.T) {
	box := newTestBox(t)
	for i := range 3 {
		box.put(box.message(i+1, wallet, acquirer, partner.Ask))
	}
	damage := func(corrupt func([]byte) []byte) {
		t.Helper()
		data, err := os.ReadFile(box.path)
		if err == nil {
			err = os.WriteFile(box.path, corrupt(data), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		box.reopen()
	}
	damage(func(data []byte) []byte { return data[:len(data)-1] })
	if got, _ := box.changesAfter(0); box.WasDamaged() || len(got) != 2 {
		t.Errorf("after a crash: got %q, WasDamaged %v; want two threads, false", got, box.WasDamaged())
	}
	damage(func(data []byte) []byte { data[len(data)/2] ^= 1; return data })
	if got, _ := box.changesAfter(0); !box.WasDamaged() || len(got) != 1 {
		t.Errorf("after damage: got %q, WasDamaged %v; want one thread, true", got, box.WasDamaged())
	}
	if box.reopen(); box.WasDamaged() {
		t.Error("the damage is reported again after a restart")
	}
}

// A node that starts with a wrong clock must not delete holds that seem to have ended long ago.
func TestUntrustedClockDeletesNothing(t *testing.T) {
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
		if messages, _, _ := box.MessagesAfter(0, 10, "", ""); len(messages) != c.want {
			t.Errorf("after %s, %d messages are copied, want %d", c.after, len(messages), c.want)
		}
	}
}

// An acceptance approves a partner's holds automatically. An older copy of the node's data may
// contain an acceptance that was later withdrawn. So a node whose data was replaced must drop all
// acceptances.
func TestNewIncarnationDropsAcceptances(t *testing.T) {
	box := newTestBox(t)
	acceptanceData, err := (&apiv1.PartnerMessage{About: partner.AcceptanceID(acquirer, "CNY"), AtMs: 1, From: wallet, To: wallet, What: partner.AllowInAdvance, Partner: acquirer, Currency: "CNY", Amount: 500, Hours: 24}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	box.put(&apiv1.KeptMessage{Signed: &apiv1.SignedMessage{Message: acceptanceData}}, box.message(1, wallet, acquirer, partner.Ask))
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
	thirdPartner := "Third"
	for i := range 5 {
		box.put(box.message(i, wallet, []string{acquirer, thirdPartner}[i%2], partner.Ask))
	}
	messages, next, hasMore := box.MessagesAfter(0, 2, "", "")
	if len(messages) != 2 || !hasMore {
		t.Fatalf("got %d messages, hasMore %v; want 2, true", len(messages), hasMore)
	}
	box.put(withReceipt(messages[0])) // the receipt moves this message to the end
	messages, next, hasMore = box.MessagesAfter(next, 10, "", "")
	if len(messages) != 4 || hasMore || messages[3].Receipt == nil {
		t.Errorf("got %d messages, hasMore %v; want 4, false", len(messages), hasMore)
	}
	if messages, _, _ := box.MessagesAfter(next, 10, "", ""); len(messages) != 0 {
		t.Errorf("got %d messages again, want none", len(messages))
	}
	if messages, _, _ := box.MessagesAfter(0, 10, thirdPartner, ""); len(messages) != 2 {
		t.Errorf("a partner gets %d messages, want 2", len(messages))
	}
	if messages, _, _ := box.MessagesAfter(0, 10, "", fmt.Sprintf("%032x", 4)); len(messages) != 1 {
		t.Errorf("got %d messages for one thread, want 1", len(messages))
	}
}

// After a disk error, a message is only in memory. It must be on disk before the node signs a receipt.
func TestPutSucceedsOnlyWhenMessagesAreOnDisk(t *testing.T) {
	box := newTestBox(t)
	if err := box.file.Close(); err != nil {
		t.Fatal(err)
	}
	request := box.message(1, acquirer, wallet, partner.Ask)
	if _, err := box.Put(request); err == nil {
		t.Fatal("a message was written to a closed file")
	}
	box.put(request)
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
		var messages []*apiv1.KeptMessage
		for j := range 100 {
			box.now = box.now.Add(time.Millisecond)
			for _, messageType := range []string{partner.Ask, partner.Held, partner.Returned} {
				if messageType == partner.Returned && j%2 == 0 {
					continue // half of them are open
				}
				from, to := wallet, acquirer
				if messageType != partner.Ask {
					from, to = acquirer, wallet
				}
				messages = append(messages, withReceipt(box.message(i+j, from, to, messageType)))
			}
		}
		box.put(messages...)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	_, _, _, totalBytes := box.Usage(wallet, "")
	b.Run("tick", func(b *testing.B) {
		for range b.N {
			box.tick()
		}
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/(1<<20), "MiB")
		b.ReportMetric(float64(totalBytes)/(1<<20), "MiB-counted")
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
			box.MessagesAfter(box.cursor-holds, 500, "", "")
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
