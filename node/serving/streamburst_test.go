package serving

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// hookedStream calls afterSend after each response.
type hookedStream struct {
	*messageStream
	afterSend func()
}

func (stream hookedStream) SendMsg(m any) error {
	defer stream.afterSend()
	return stream.messageStream.SendMsg(m)
}

// newBurstStream returns a stream with one message for each min_size. Message i has i+1 checks. All
// messages but the first are queued together.
func newBurstStream(t *testing.T, minSizes ...uint64) *messageStream {
	t.Helper()
	stream := &messageStream{ctx: t.Context(), allRead: make(chan struct{}), isSending: make(chan struct{}), onFirstAnswer: func() {}}
	for i, minSize := range minSizes {
		batch := &apiv1.CheckBatchRequest{}
		for range i + 1 {
			batch.Checks = append(batch.Checks, &apiv1.CheckRequest{MinSize: minSize, Subjects: []*apiv1.Subject{{Kind: "device", Value: "device-1"}}})
		}
		data, err := batch.MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		stream.messages = append(stream.messages, data)
	}
	return stream
}

func expectResponsesInOrder(t *testing.T, stream *messageStream, want int) {
	t.Helper()
	if len(stream.answers) != want {
		t.Fatalf("got %d responses, want %d", len(stream.answers), want)
	}
	for i, response := range stream.answers {
		if len(response.Checks) != i+1 || response.Checks[i].Advice == "" {
			t.Fatalf("response %d: got %v, want %d answers", i, response, i+1)
		}
	}
}

func TestStreamAnswersQueuedMessagesInOrder(t *testing.T) {
	stream := newBurstStream(t, make([]uint64, 3*maxBurstMessages)...)
	if err := newFixture(t).answerStream(stream); err != nil {
		t.Fatal(err)
	}
	expectResponsesInOrder(t, stream, len(stream.messages))
}

func TestStreamSendsEarlierResponsesBeforeItFails(t *testing.T) {
	stream := newBurstStream(t, 0, 0, 0)
	stream.messages = append(stream.messages, []byte{0xff})
	if err := newFixture(t).answerStream(stream); status.Code(err) != codes.InvalidArgument {
		t.Errorf("got %v, want InvalidArgument", err)
	}
	expectResponsesInOrder(t, stream, 3)
}

// The fourth message waits for a ledger entry that is made only after the third response.
func TestStreamSendsEarlierResponsesBeforeItWaits(t *testing.T) {
	f := newFixture(t, func(c *Config, _ *check.Config) { c.SizeWait = 10 * time.Second })
	stream := newBurstStream(t, 0, 0, 0, f.Store.Head().Size+1, 0)
	err := f.answerStream(hookedStream{stream, func() {
		if len(stream.answers) == 3 {
			f.addListing(f.Hub, 1, risk.KindDevice, "device-1")
			f.At = f.At.Add(24 * time.Hour)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	expectResponsesInOrder(t, stream, 5)
	if before, after := stream.answers[2].Checks[0], stream.answers[3].Checks[0]; before.Stale || !after.Stale {
		t.Errorf("got stale=%t before the wait and %t after it, want false and true", before.Stale, after.Stale)
	}
}

// A checkScratch caches the current time during a gRPC request. A Redis command that later reuses
// the scratch must read the clock again.
func TestReleasedScratchForgetsItsTime(t *testing.T) {
	f := newFixture(t)
	scratch := f.takeScratch(nodeCaller)
	f.releaseScratch(scratch)
	f.At = f.At.Add(24 * time.Hour)
	if listed, err := f.redis().isListed(scratch, risk.KindDevice, []byte("device-1")); err == nil {
		t.Errorf("got listed=%t, want an error about stale data", listed)
	}
}
