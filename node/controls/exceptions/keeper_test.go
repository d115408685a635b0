package exceptions

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// An exception replaces the node's advice for one identifier, such as a phone number. The API calls
// it an override.

// Two nodes of an institution change their exceptions while disconnected, and must converge once
// they sync.
func TestNodesConvergeToSameExceptions(t *testing.T) {
	const phone = "+8613800138000"
	for name, c := range map[string]struct {
		change func(nodeA, nodeB *testNode)
		want   string // the final advice at both nodes
	}{
		"added at the first node":  {func(nodeA, nodeB *testNode) { nodeA.addException(risk.KindPhone, phone, risk.Deny) }, "deny"},
		"added at the second node": {func(nodeA, nodeB *testNode) { nodeB.addException(risk.KindPhone, phone, risk.Deny) }, "deny"},
		"added at both nodes, later at the second one": {func(nodeA, nodeB *testNode) {
			nodeA.addException(risk.KindPhone, phone, risk.Deny)
			nodeB.setClockAfter(nodeA)
			nodeB.addException(risk.KindPhone, phone, risk.Limit)
		}, "limit"},
		"added at both nodes at the same time": {func(nodeA, nodeB *testNode) {
			nodeA.addException(risk.KindPhone, phone, risk.Limit)
			nodeB.addException(risk.KindPhone, phone, risk.Deny)
		}, "deny"},
		"removed at the first node after the second one has copied it": {func(nodeA, nodeB *testNode) {
			exception := nodeA.addException(risk.KindPhone, phone, risk.Deny)
			nodeB.fetchFrom(nodeA)
			nodeA.removeException(exception)
		}, "allow"},
		"removed at a node that did not have it": {func(nodeA, nodeB *testNode) {
			exception := nodeA.addException(risk.KindPhone, phone, risk.Deny)
			nodeB.setClockAfter(nodeA)
			nodeB.removeException(exception)
		}, "allow"},
		"removed at a node whose clock is behind": {func(nodeA, nodeB *testNode) {
			nodeB.now = nodeB.now.Add(10 * time.Minute)
			exception := nodeB.addException(risk.KindPhone, phone, risk.Deny)
			nodeA.fetchFrom(nodeB)
			nodeB.now = nodeA.now
			nodeA.removeException(exception)
		}, "allow"},
		"replaced by an exception that expires earlier": {func(nodeA, nodeB *testNode) {
			nodeB.addExceptionFor(risk.KindPhone, phone, risk.Deny, 90*24*time.Hour)
			nodeA.fetchFrom(nodeB)
			nodeB.setClockAfter(nodeA)
			nodeA.now = nodeB.now
			nodeA.addException(risk.KindPhone, phone, risk.Limit)
			nodeA.now = nodeA.now.Add(2 * time.Hour)
			nodeB.now = nodeA.now
		}, "allow"},
	} {
		t.Run(name, func(t *testing.T) {
			nodeA, nodeB := newTestNode(t), newTestNode(t)
			nodeA.env.ID, nodeB.env.ID = risk.ID{1}, risk.ID{2}
			c.change(nodeA, nodeB)
			nodeB.fetchFrom(nodeA)
			nodeA.fetchFrom(nodeB)
			for _, node := range []*testNode{nodeA, nodeB} {
				if got := node.checkPayee("phone", phone); got.Advice.String() != c.want {
					t.Errorf("node %x: got %s, want %s", node.ID[:1], got.Advice, c.want)
				}
			}
			if nodeA.formatExceptions() != nodeB.formatExceptions() {
				t.Errorf("the nodes differ; first node:\n%ssecond node:\n%s", nodeA.formatExceptions(), nodeB.formatExceptions())
			}
			if fetched := nodeA.fetchFrom(nodeB) + nodeB.fetchFrom(nodeA); fetched != 0 {
				t.Errorf("got %d tokens fetched after convergence, want 0", fetched)
			}
		})
	}
}

func (node *testNode) setClockAfter(other *testNode) { node.now = other.now.Add(time.Second) }

// An incomplete or corrupt last frame is dropped with a warning. Any other damage prevents startup,
// because exceptions would silently be lost.
func TestOpenToleratesOnlyDamagedLastFrame(t *testing.T) {
	phones := []string{"+8613800138000", "+8613800138001", "+8613800138002"}
	for name, c := range map[string]struct {
		damage    func([]byte) []byte
		wantStart bool
		dropped   int // in bytes; -1 means the whole last frame
		wantLost  int // exceptions lost
	}{
		"an undamaged file":                     {func(b []byte) []byte { return b }, true, 0, 0},
		"a part of a frame at the end":          {func(b []byte) []byte { return append(b, b[:20]...) }, true, 20, 0},
		"a header without a message at the end": {func(b []byte) []byte { return append(b, b[:frameHeaderSize]...) }, true, frameHeaderSize, 0},
		"zeros at the end":                      {func(b []byte) []byte { return append(b, make([]byte, 300)...) }, true, 300, 0},
		"a changed byte in the last frame":      {func(b []byte) []byte { b[len(b)-1] ^= 1; return b }, true, -1, 1},
		"a truncated last frame":                {func(b []byte) []byte { return b[:len(b)-1] }, true, -1, 1},
		"a changed byte in the first frame":     {func(b []byte) []byte { b[frameHeaderSize+3] ^= 1; return b }, false, 0, 0},
		"a changed length":                      {func(b []byte) []byte { b[1] ^= 1; return b }, false, 0, 0},
		"garbage at the end":                    {func(b []byte) []byte { return append(b, bytes.Repeat([]byte("x"), 300)...) }, false, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			node.addException(risk.KindPhone, phones[0], risk.Deny)
			firstFrameSize := node.file.size
			node.addException(risk.KindPhone, phones[1], risk.Deny)
			path := node.file.path
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			data = c.damage(data)
			if c.dropped < 0 {
				c.dropped = len(data) - int(firstFrameSize)
			}
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			err = node.open()
			if (err == nil) != c.wantStart || err != nil && !strings.Contains(err.Error(), "exceptions.log: byte ") {
				t.Fatalf("open: unexpected result %v", err)
			}
			if !c.wantStart {
				return
			}
			if want := fmt.Sprintf("file=%s bytes=%d", path, c.dropped); c.dropped == 0 && node.log.Len() > 0 || c.dropped > 0 && !strings.Contains(node.log.String(), want) {
				t.Errorf("got log %q, want %d dropped bytes", node.log.String(), c.dropped)
			}
			node.addException(risk.KindPhone, phones[2], risk.Deny)
			node.log.Reset()
			if err := node.open(); err != nil || node.log.Len() > 0 {
				t.Fatalf("after another change: got error %v and log %q, want neither", err, node.log.String())
			}
			for i, phone := range phones {
				want := "deny"
				if i == 1 && c.wantLost > 0 {
					want = "allow"
				}
				if got := node.checkPayee("phone", phone); got.Advice.String() != want {
					t.Errorf("%s: got %s, want %s", phone, got.Advice, want)
				}
			}
		})
	}
}

// The file is compacted once most of its changes have been superseded.
func TestExceptionsFileIsCompacted(t *testing.T) {
	node := newTestNode(t)
	node.file.rewriteThreshold = 2000
	for i := range 100 {
		node.now = node.now.Add(time.Second)
		node.addException(risk.KindIP, fmt.Sprintf("203.0.113.0/%d", 24+i%2), risk.Deny)
		node.file.rewriteThreshold = min(node.file.rewriteThreshold, 2000)
	}
	if node.file.size > 2100 {
		t.Errorf("got a file of %d bytes for two exceptions, want it compacted", node.file.size)
	}
	if err := node.open(); err != nil {
		t.Fatal(err)
	}
	if verdict := node.checkPayee("ip", "203.0.113.1"); verdict.Advice != risk.Deny || len(node.scopesInUse()) != 2 {
		t.Errorf("got %s and scopes %v, want deny and two scopes", verdict.Advice, node.scopesInUse())
	}
}

// An import must neither replace nor remove a manually created exception.
func TestImportKeepsManualExceptions(t *testing.T) {
	node := newTestNode(t)
	manual := node.addException(risk.KindPhone, "+8613800138000", risk.Allow)
	imported := &apiv1.Override{Kind: "phone", Tokens: manual.Tokens, Advice: "observe", Comment: "c", ExpiresAtMs: manual.ExpiresAtMs, Reporter: risk.ID{9}.String()}
	batch := &apiv1.OverrideBatch{Overrides: []*apiv1.Override{imported}}
	for name, call := range map[string]func(context.Context, *apiv1.OverrideBatch) (*apiv1.OverrideBatchResponse, error){
		"put": node.PutOverrides, "remove": node.RemoveOverrides} {
		if response, err := call(t.Context(), batch); err != nil || response.Changed != 0 {
			t.Errorf("%s: got %d changes (%v), want 0", name, response.GetChanged(), err)
		}
	}
	if verdict := node.checkPayee("phone", "+8613800138000"); verdict.Advice != risk.Allow || len(verdict.Reasons) != 1 {
		t.Errorf("got %v, want allow with one reason", verdict)
	}
	node.removeException(manual)
	if response, err := node.PutOverrides(t.Context(), batch); err != nil || response.Changed != 1 {
		t.Errorf("after removing the manual exception: got %d changes (%v), want 1", response.GetChanged(), err)
	}
}

func TestPutOverridesIsAtomic(t *testing.T) {
	node := newTestNode(t)
	newValidOverride := func() *apiv1.Override {
		return &apiv1.Override{Kind: "phone", Advice: "deny", Comment: "c", ExpiresAtMs: node.now.Add(time.Hour).UnixMilli(),
			Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: make([]byte, 16)}}, Reporter: risk.ID{9}.String()}
	}
	for name, c := range map[string]struct {
		change func(*apiv1.OverrideBatch)
		want   string
	}{
		"too many exceptions":            {func(b *apiv1.OverrideBatch) { b.Overrides = make([]*apiv1.Override, 1025) }, "the limit is 1024"},
		"no expiry":                      {func(b *apiv1.OverrideBatch) { b.Overrides[1].ExpiresAtMs = 0 }, "overrides[1].expires"},
		"allow together with a reporter": {func(b *apiv1.OverrideBatch) { b.Overrides[1].Advice = "allow" }, "overrides[1].advice"},
		"an invalid reporter id":         {func(b *apiv1.OverrideBatch) { b.Overrides[1].Reporter = "bank" }, "overrides[1].reporter"},
		"an expiry after six years":      {func(b *apiv1.OverrideBatch) { b.Overrides[1].ExpiresAtMs += 6 * 366 * 24 * 3_600_000 }, "five years"},
		"a scope of another kind":        {func(b *apiv1.OverrideBatch) { b.Overrides[1].Scope = &apiv1.Scope{Family: 1, Length: 24} }, "overrides[1].scope"},
		"a scope family above 255":       {func(b *apiv1.OverrideBatch) { b.Overrides[1].Scope = &apiv1.Scope{Family: 256} }, "overrides[1].scope"},
	} {
		batch := &apiv1.OverrideBatch{Overrides: []*apiv1.Override{newValidOverride(), newValidOverride()}}
		c.change(batch)
		_, err := node.PutOverrides(t.Context(), batch)
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
	if list := node.formatExceptions(); list != "" {
		t.Errorf("got exceptions from rejected batches:\n%s", list)
	}
}

// BenchmarkStartWithAMillionExceptions loads a file with 1,000 changes of 1,000 exceptions each.
func BenchmarkStartWithAMillionExceptions(b *testing.B) {
	node := newTestNode(b)
	set, expiry := node.currentSet(), node.now.Add(time.Hour).UnixMilli()
	for change := range int64(1000) {
		c := check.ExceptionChange{Exception: check.Exception{Kind: risk.KindDevice, Advice: risk.Deny, Expires: expiry, Keep: expiry, Changed: change}}
		for range 1000 {
			c.Tokens = append(c.Tokens, risk.Token(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, rand.Uint64()), rand.Uint64())))
		}
		set, _ = set.With(0, []check.ExceptionChange{c})
	}
	if err := node.file.rewrite(node.snapshotParts(set, 0)); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := node.open(); err != nil || node.currentSet().Len() != set.Len() {
			b.Fatal(err, node.currentSet().Len())
		}
	}
	b.ReportMetric(float64(node.file.size)/float64(set.Len()), "file-B/exception")
}

// copyOverrides simulates a client that refreshes its copy of the exceptions. sums holds the
// checksums of that copy. It returns the number of tokens received and the new checksums.
func (node *testNode) copyOverrides(sums []uint64) (tokens int, newSums []uint64) {
	node.t.Helper()
	stream := &partCollector{}
	if err := node.CopyOverrides(&apiv1.ExceptionsRequest{Sums: sums}, stream); err != nil {
		node.t.Fatal(err)
	}
	for _, part := range stream.parts {
		for _, g := range part.Groups {
			tokens += len(g.Tokens) / 16
		}
		newSums = part.Sums
	}
	return tokens, newSums
}

func TestUnchangedExceptionsAreCopiedOnce(t *testing.T) {
	node := newTestNode(t)
	tokens, emptySums := node.copyOverrides(nil)
	if fetched, sums := node.copyOverrides(emptySums); tokens+fetched != 0 || len(emptySums) != 1<<bucketBits || sums != nil {
		t.Errorf("without exceptions: got %d and %d tokens, %d and %d checksums", tokens, fetched, len(emptySums), len(sums))
	}
	exception := node.addException(risk.KindPhone, "+8613800138000", risk.Deny)
	node.addException(risk.KindPhone, "+8613800138001", risk.Deny)
	tokens, bothSums := node.copyOverrides(emptySums)
	if fetched, sums := node.copyOverrides(bothSums); tokens != 2 || fetched != 0 || sums != nil {
		t.Errorf("got %d tokens, then %d with %d checksums; want 2, then none", tokens, fetched, len(sums))
	}
	node.removeException(exception)
	if tokens, newSums := node.copyOverrides(bothSums); tokens != 0 || len(newSums) == 0 {
		t.Errorf("after a removal: got %d tokens and %d checksums, want only checksums", tokens, len(newSums))
	}
	if tokens, _ := node.copyOverrides(nil); tokens != 1 {
		t.Errorf("got %d tokens for a new copy, want 1", tokens)
	}
}
