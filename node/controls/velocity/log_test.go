package velocity

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// testNode is a checker with persistent payment counters and a fake clock.
type testNode struct {
	t          testing.TB
	dir        string
	now        time.Time
	originID   uint64
	subjects   int // capacity, in payers and payees
	writeError error
	logged     bytes.Buffer
	checker    *check.Checker
	log        *Log
}

const countingRules = `
name: counting
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: many, phase: in, when: payer.count_1h + payer.amount_30d + payee.parties_24h < 0, advice: limit, reason: {en: a, zh: 一}}
`

// emptyState is an empty blacklist.
type emptyState struct{}

// Standing returns a token's listings.
func (emptyState) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return nil, 0, nil
}

func (emptyState) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

func newTestNode(t testing.TB, subjects int) *testNode {
	node := &testNode{t: t, dir: t.TempDir(), now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), originID: 1, subjects: subjects}
	node.restart()
	return node
}

// restart simulates a crash and restart. The old log is not closed. The new log writes nothing
// while node.writeError is set.
func (node *testNode) restart() {
	node.t.Helper()
	velocityCounters := check.NewVelocityCounters(node.subjects, 0, 0)
	clock := func() time.Time { return node.now }
	var err error
	node.log, err = Open(node.dir, velocityCounters, Options{Logger: slog.New(slog.NewTextHandler(&node.logged, nil)), Origin: node.originID, Bytes: max(1<<20, int64(node.subjects)<<12), Now: clock, Hold: func() error { return node.writeError }})
	if err != nil {
		node.t.Fatal(err)
	}
	node.log.Load(node.t.Context())
	if node.checker, err = check.New(check.Config{Dynamics: velocityCounters, Now: clock, MaxAge: 1000 * time.Hour}); err != nil {
		node.t.Fatal(err)
	}
	if err := node.checker.Reset(node.t.Context(), emptyState{}, check.Batch{Version: 1, Rules: []check.RuleSet{{Version: 1, Text: []byte(countingRules)}}}); err != nil {
		node.t.Fatal(err)
	}
	node.checker.MarkViewComplete(node.now)
}

// checkPayment checks a payment. It returns the payer's count of earlier payments in the last hour,
// and their total amount in the last 30 days.
func (node *testNode) checkPayment(payer, id int) (hourlyCount, amount int64) {
	node.t.Helper()
	q := &check.Query{Payment: risk.Payment{TransactionID: fmt.Sprint(id), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
	for role, token := range map[risk.Role]risk.Token{risk.RolePayer: {1, byte(payer), byte(payer >> 8)}, risk.RolePayee: {2, byte(id)}} {
		q.Subjects = append(q.Subjects, check.Subject{Kind: risk.KindAccount, Role: role, Asked: []risk.TokenLookup{{Kind: risk.KindAccount, Token: token}}})
	}
	if err := node.checker.Check(q, &risk.Verdict{}); err != nil {
		node.t.Fatal(err)
	}
	counters := &q.Facts().ByRole[risk.RolePayer].Moves // Moves holds the payer's payment counters
	return counters.Count[2], counters.Amount[5]
}

func TestCrashLosesOnlyUnsavedPayments(t *testing.T) {
	node := newTestNode(t, 40)
	for id := range 10 {
		node.checkPayment(1, id)
	}
	node.log.Save()
	node.checkPayment(1, 10)
	for restart := range 12 { // enough to span several files
		node.now = node.now.Add(time.Second)
		node.restart()
		if count, _ := node.checkPayment(1, 9); count != int64(9+restart) {
			t.Fatalf("restart %d: got %d earlier payments, want %d", restart, count, 9+restart)
		}
		node.checkPayment(1, 100+restart)
		node.log.Save()
	}
	if strings.Contains(node.logged.String(), "WARN") {
		t.Error(node.logged.String())
	}
}

func TestCloseSavesAllChanges(t *testing.T) {
	node := newTestNode(t, 40)
	node.checkPayment(1, 1)
	node.log.Save()
	node.checkPayment(1, 2)
	if err := node.log.Close(); err != nil {
		t.Fatal(err)
	}
	node.restart()
	if count, amount := node.checkPayment(1, 3); count != 2 || amount != 200 {
		t.Errorf("restored %d payments totaling %d, want 2 totaling 200", count, amount)
	}
}

// A process that exits before loading completes must not overwrite the records that it has not
// read.
func TestUnreadRecordsStayOnDisk(t *testing.T) {
	node := newTestNode(t, 40)
	for id := range 5 {
		node.checkPayment(1, id)
	}
	node.log.Save()
	canceledCtx, stop := context.WithCancel(t.Context())
	stop()
	interrupted, err := Open(node.dir, check.NewVelocityCounters(40, 0, 0), node.log.opts)
	if err != nil {
		t.Fatal(err)
	}
	interrupted.Load(canceledCtx)
	if written := interrupted.Save(); written != 0 || interrupted.Close() != nil {
		t.Errorf("got %d bytes written, want 0", written)
	}
	node.restart()
	if count, _ := node.checkPayment(1, 5); count != 5 {
		t.Errorf("restored %d payments, want 5", count)
	}
}

// readFiles returns the contents of all files, by path.
func (node *testNode) readFiles() map[string][]byte {
	node.t.Helper()
	entries, err := os.ReadDir(node.dir)
	if err != nil {
		node.t.Fatal(err)
	}
	contents := map[string][]byte{}
	for _, e := range entries {
		path := filepath.Join(node.dir, e.Name())
		if contents[path], err = os.ReadFile(path); err != nil {
			node.t.Fatal(err)
		}
	}
	return contents
}

func (node *testNode) replaceFiles(files map[string][]byte) {
	node.t.Helper()
	for path := range node.readFiles() {
		if err := os.Remove(path); err != nil {
			node.t.Fatal(err)
		}
	}
	for path, data := range files {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			node.t.Fatal(err)
		}
	}
}

func TestUnusableFilesAreIgnored(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*testNode)
		count   int64
		wantLog string
	}{
		"a file written by another node": {func(node *testNode) { node.originID = 2 }, 0, "belong to another node"},
		"a file written by a newer program": {func(node *testNode) {
			node.changeFiles(func(b []byte) { b[7]++; byteOrder.PutUint32(b[44:], crc32.Checksum(b[:44], castagnoli)) })
		}, 0, "by a newer release"},
		"a file written in the future":                    {func(node *testNode) { node.now = node.now.Add(-24 * time.Hour) }, 0, "dated in the future"},
		"a renamed file":                                  {func(node *testNode) { node.renameFile("0000000007.velocity") }, 0, "damaged"},
		"a day-old file adds nothing to the hourly count": {func(node *testNode) { node.now = node.now.Add(24 * time.Hour) }, 0, ""},
		"a file written a minute ago":                     {func(node *testNode) { node.now = node.now.Add(time.Minute) }, 1, ""},
		"another kind of file":                            {func(node *testNode) { node.replaceFiles(map[string][]byte{filepath.Join(node.dir, "notes.txt"): nil}) }, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t, 40)
			node.checkPayment(1, 1)
			node.log.Save()
			c.change(node)
			node.restart()
			if count, _ := node.checkPayment(1, 2); count != c.count {
				t.Errorf("got %d payments, want %d", count, c.count)
			}
			if log := node.logged.String(); strings.Contains(log, "WARN") != (c.wantLog != "") || !strings.Contains(log, c.wantLog) {
				t.Errorf("got log %q, want %q", log, c.wantLog)
			}
		})
	}
}

func (node *testNode) changeFiles(change func([]byte)) {
	files := node.readFiles()
	for _, data := range files {
		change(data)
	}
	node.replaceFiles(files)
}

func (node *testNode) renameFile(name string) {
	files := node.readFiles()
	for path, data := range files {
		delete(files, path)
		files[filepath.Join(node.dir, name)] = data
	}
	node.replaceFiles(files)
}

// The files must stay bounded in size without losing any counters.
func TestFileSizeIsBounded(t *testing.T) {
	node := newTestNode(t, 400)
	for id := range 1500 {
		node.checkPayment(id%30, id)
		node.now = node.now.Add(time.Second)
		node.log.Save()
		if id%100 != 0 {
			continue
		}
		size := 0
		for _, data := range node.readFiles() {
			size += len(data)
		}
		if size > 400<<12 {
			t.Fatalf("the files grew to %d bytes after %d payments", size, id)
		}
	}
	node.restart()
	for payer := range 30 {
		if _, amount := node.checkPayment(payer, 5000); amount != 50*100 {
			t.Errorf("payer %d: restored amount %d, want 5000", payer, amount)
		}
	}
	if written := node.log.Save(); written == 0 {
		t.Error("nothing was written")
	}
	// Each save also writes some unchanged counters. Save until the file holds all of them.
	for range maxSavesPerPass + 1 {
		node.log.Save()
	}
	if written := node.log.Save(); written != 0 {
		t.Errorf("idle node: got %d bytes written, want 0", written)
	}
}

// A quiet node's file never grows enough to be rotated by size, so it must be rotated by age.
func TestExpiredSubjectsAreRemovedFromFiles(t *testing.T) {
	node := newTestNode(t, 40)
	payerKey := binary.LittleEndian.AppendUint64(nil, 0x0101<<48^uint64(risk.KindAccount)<<56) // the payer's key as stored in the files
	isPayerOnDisk := func() bool {
		for _, data := range node.readFiles() {
			if bytes.Contains(data, payerKey) {
				return true
			}
		}
		return false
	}
	node.checkPayment(1, 1)
	node.log.Save()
	for day := range 215 {
		if day == 175 && !isPayerOnDisk() {
			t.Error("the payer was dropped from the files too early")
		}
		node.now = node.now.Add(24 * time.Hour)
		node.checker.MarkViewComplete(node.now)
		node.checkPayment(2, 2+day%3) // more payees would evict the payer
		node.log.Save()
	}
	if isPayerOnDisk() {
		t.Error("the payer is still in a file")
	}
}

// Changes held back by a full disk are written once there is space.
func TestSaveRecoversFromFullDisk(t *testing.T) {
	node := newTestNode(t, 40)
	node.checkPayment(1, 1)
	node.writeError = errors.New("the disk is full")
	for range 10 {
		node.checkPayment(1, 2)
		node.now = node.now.Add(time.Minute)
		node.log.Save()
	}
	if len(node.readFiles()) != 0 {
		t.Error("files were written although the disk is full")
	}
	node.writeError = nil
	node.log.Save()
	node.restart()
	if count, _ := node.checkPayment(1, 2); count != 1 { // a retry of payment 2 counts only payment 1
		t.Errorf("restored %d payments, want 1", count)
	}
}

// Changes from a failed save are written by the next successful save.
func TestSaveRecoversFromWriteError(t *testing.T) {
	node := newTestNode(t, 400)
	for id := range 20 {
		node.checkPayment(id, id)
	}
	node.log.Save()
	oldFile := node.log.file
	if node.log.file, _ = os.Open(oldFile.Name()); node.log.file == nil { // read-only, so writes fail
		t.Fatal("the file is gone")
	}
	for id := range 20 {
		node.checkPayment(id, 100+id)
	}
	node.log.Save()
	node.log.Save()
	if log := node.logged.String(); strings.Count(log, "alarm") != 1 || !strings.Contains(log, "cannot be saved") {
		t.Errorf("got log %q, want one alarm", log)
	}
	node.log.file = oldFile
	node.log.Save()
	node.restart()
	for id := range 20 {
		if count, _ := node.checkPayment(id, 200+id); count != 2 {
			t.Errorf("payer %d: restored %d payments, want 2", id, count)
		}
	}
}

// findBlocks must terminate on any input, and never yield more data than the file holds.
func FuzzFindBlocks(f *testing.F) {
	data := append(make([]byte, headerSize), 1, 2, 3)
	f.Add(finishBlock(data, 1, 1, 0, 5))
	f.Add(append(finishBlock(bytes.Clone(data), 2, 1, 0, 5), finishBlock(bytes.Clone(data), 1, 1, 1, 5)...))
	f.Fuzz(func(t *testing.T, file []byte) {
		var skipped skippedPages
		buffer := make([]byte, check.MaxPortion) // the maximum size of the data in a block
		for _, b := range findBlocks(bytes.NewReader(file), int64(len(file)), 1, 1, &skipped) {
			if data := b.read(bytes.NewReader(file), buffer); len(data) > len(file) {
				t.Errorf("read %d bytes from a file of %d", len(data), len(file))
			}
		}
	})
}

// The method Run saves the counters periodically. A small save is cheap, so only a short pause
// follows it.
func TestNodeSavesRegularly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := newTestNode(t, 40)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- node.log.Run(ctx) }()
		node.checkPayment(1, 1)
		time.Sleep(minSavePause + time.Second)
		synctest.Wait()
		node.restart()
		if count, _ := node.checkPayment(1, 2); count != 1 {
			t.Errorf("restored %d payments, want 1", count)
		}
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	for written, want := range map[int64]time.Duration{0: 2 * time.Second, 512 << 10: 15 * time.Second, 1 << 30: 30 * time.Second} {
		if got := pauseAfter(written); got != want {
			t.Errorf("pauseAfter(%d) = %s, want %s", written, got, want)
		}
	}
}
