package copies

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk"
)

// network connects Keepers in memory. Its tests run in fake time.
type network struct {
	t *testing.T

	mu      sync.Mutex
	records []*risk.NodeRecord
	nodes   map[string]*node
	faults  map[string]func(context.Context) error // replace a node's answers
}

type node struct {
	*Keeper
	grpc.ClientConnInterface // only Invoke is used
	net                      *network
	name                     string
	log                      *recordlog.Log
	stop                     func()
}

func inNetwork(t *testing.T, test func(*testing.T, *network)) {
	synctest.Test(t, func(t *testing.T) {
		test(t, &network{t: t, nodes: map[string]*node{}, faults: map[string]func(context.Context) error{}})
	})
}

// pass lets fake time pass.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func isDown(context.Context) error { return status.Error(codes.Unavailable, "down") }

func hangs(ctx context.Context) error {
	<-ctx.Done()
	return status.FromContextError(ctx.Err()).Err()
}

func (net *network) setFault(name string, fault func(context.Context) error) {
	net.mu.Lock()
	defer net.mu.Unlock()
	net.faults[name] = fault
}

func (net *network) list() ([]*risk.NodeRecord, error) {
	net.mu.Lock()
	defer net.mu.Unlock()
	return slices.Clone(net.records), nil
}

func (net *network) dial(record *risk.NodeRecord) (grpc.ClientConnInterface, error) {
	net.mu.Lock()
	defer net.mu.Unlock()
	return net.nodes[record.Name], nil
}

func (net *network) remove(name string) {
	net.mu.Lock()
	defer net.mu.Unlock()
	net.records = slices.DeleteFunc(net.records, func(n *risk.NodeRecord) bool { return n.Name == name })
}

// start starts a node with an empty disk. The first letter of its name is its institution.
func (net *network) start(name string, o recordlog.Options) *node {
	t := net.t
	o.Node, o.Logger = name, slog.New(slog.DiscardHandler)
	log, err := recordlog.Open(t.TempDir(), o)
	if err != nil {
		t.Fatal(err)
	}
	e := &env.Env{
		Config: &config.Config{Name: name}, Identity: identity.Identity{Institution: name[:1]},
		Log: o.Logger, Now: time.Now, Nodes: net.list, Dial: net.dial,
	}
	copy(e.ID[:], name)
	n := &node{Keeper: New(e, Log{log, "checks"}), net: net, name: name, log: log}
	net.remove(name)
	net.mu.Lock()
	net.nodes[name], net.records = n, append(net.records, &risk.NodeRecord{Node: e.ID, Name: name, Institution: name[:1]})
	net.mu.Unlock()

	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- n.Run(ctx) }()
	n.stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(<-ended, log.Close()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(n.stop)
	return n
}

func (net *network) startTwo() (first, second *node) {
	first, second = net.start("a1", recordlog.Options{}), net.start("a2", recordlog.Options{})
	pass(2 * time.Second)
	return first, second
}

func (n *node) Invoke(ctx context.Context, _ string, req, reply any, _ ...grpc.CallOption) error {
	n.net.mu.Lock()
	fault := n.net.faults[n.name]
	n.net.mu.Unlock()
	if fault != nil {
		return fault(ctx)
	}
	<-time.After(time.Millisecond) // the round trip
	resp, err := n.CopyLogs(ctx, req.(*apiv1.CopyLogsRequest))
	if err == nil {
		proto.Merge(reply.(proto.Message), resp)
	}
	return err
}

func (n *node) write(text string) { n.log.Append(time.Now().UnixMilli(), [2]uint64{1}, []byte(text)) }

func (n *node) requireRecords(want ...string) {
	n.net.t.Helper()
	var got []string
	err := n.log.Find(n.net.t.Context(), 1, func(origin string, _ int64, data []byte) bool {
		got = append(got, origin+": "+string(data))
		return true
	})
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		n.net.t.Errorf("%s has the records %q (%v), want %q", n.name, got, err, want)
	}
}

func TestSiblingsAreLessThanASecondBehind(t *testing.T) {
	inNetwork(t, func(t *testing.T, net *network) {
		stranger := net.start("b1", recordlog.Options{})
		first, second := net.startTwo()
		pass(time.Minute)
		first.write("x")
		second.write("y")
		stranger.write("z")
		pass(time.Second)
		for _, n := range []*node{first, second} {
			n.requireRecords("a1: x", "a2: y")
			if lag := n.Lag(); lag >= time.Second || n.IsAlone() || n.IsStarting() || len(n.Alarms()) > 0 {
				t.Errorf("%s has the status %v and the alarms %v", n.name, n.Status(), n.Alarms())
			}
		}
		stranger.requireRecords("b1: z")
		if !stranger.IsAlone() || !stranger.FetchNewest(t.Context()) {
			t.Error("a lone node waits for siblings")
		}
	})
}

func TestFetchNewestGetsARecordThatWasJustAppended(t *testing.T) {
	inNetwork(t, func(t *testing.T, net *network) {
		first, second := net.startTwo()
		first.write("x")
		calledAt := time.Now()
		if !second.FetchNewest(t.Context()) || time.Since(calledAt) > 10*time.Millisecond || second.CompleteUntil() < calledAt.UnixMilli() {
			t.Errorf("after %s, the copies are complete until %d, want %d", time.Since(calledAt), second.CompleteUntil(), calledAt.UnixMilli())
		}
		second.requireRecords("a1: x")
	})
}

func TestSilentSiblingDelaysNoCall(t *testing.T) {
	for name, fault := range map[string]func(context.Context) error{"down": isDown, "hanging": hangs} {
		t.Run(name, func(t *testing.T) {
			inNetwork(t, func(t *testing.T, net *network) {
				first, second := net.startTwo()
				failedAt := time.Now()
				net.setFault("a1", fault)
				first.write("x")
				if second.FetchNewest(t.Context()) || time.Since(failedAt) > maxOutcomeWait {
					t.Errorf("the first outcome has waited %s, or was told that nothing is missing", time.Since(failedAt))
				}
				pass(maxSilence)
				for range 700 {
					calledAt := time.Now()
					second.CatchUp(t.Context())
					if second.FetchNewest(t.Context()) || time.Since(calledAt) > 0 || second.IsAnswering("a1") {
						t.Fatalf("%s after the failure, the calls have waited %s", calledAt.Sub(failedAt), time.Since(calledAt))
					}
					pass(100 * time.Millisecond)
				}
				missing := second.Coverage(0, math.MaxInt64).Missing
				if len(missing) != 1 || missing[0].SilentNode != "a1" || missing[0].FromMs > failedAt.UnixMilli() {
					t.Errorf("got the missing history %v, want that of a1 since %d", missing, failedAt.UnixMilli())
				}
				if alarms := second.Alarms(); len(alarms) != 1 || !strings.Contains(alarms[0].Error(), "a1 is over a minute behind") {
					t.Errorf("got the alarms %v, want one about a1", alarms)
				}

				net.setFault("a1", nil)
				pass(callTimeout + time.Second)
				second.requireRecords("a1: x")
				if c := second.Coverage(0, math.MaxInt64); len(c.Missing)+len(c.Uncopied)+len(second.Alarms()) > 0 {
					t.Errorf("after the return: got %+v and the alarms %v", c, second.Alarms())
				}
			})
		})
	}
}

func TestSilenceOfARemovedNodeStaysMissing(t *testing.T) {
	for _, isCutOff := range []bool{true, false} {
		inNetwork(t, func(t *testing.T, net *network) {
			first, second := net.startTwo()
			cutAt := time.Now().UnixMilli()
			if isCutOff {
				net.setFault("a1", isDown)
			}
			first.write("x")
			pass(time.Minute)
			net.remove("a1")
			pass(time.Minute)
			lost := second.Coverage(0, math.MaxInt64).Lost()
			if isCutOff != (len(lost) > 0) || isCutOff && (lost[0].FromMs > cutAt || lost[0].FromMs < cutAt-1000 || lost[0].ToMs < cutAt+60_000) {
				t.Errorf("cut off at %d (%t): got the lost periods %v", cutAt, isCutOff, lost)
			}
		})
	}
}

func TestNodeGetsItsRecordsBackAfterTheLossOfItsDisk(t *testing.T) {
	inNetwork(t, func(t *testing.T, net *network) {
		first, second := net.startTwo()
		first.write("x")
		second.write("y")
		pass(time.Second)
		first.stop()
		pass(time.Minute)
		first = net.start("a1", recordlog.Options{})
		if err := first.Await(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		first.requireRecords("a1: x", "a2: y")
		pass(time.Second)
		for _, n := range []*node{first, second} {
			if c := n.Coverage(0, math.MaxInt64); len(c.Missing)+len(c.Uncopied) > 0 {
				t.Errorf("%s reports missing history: %+v", n.name, c)
			}
		}
	})
}

func TestRemovedNodeIsNotAwaitedAndItsRecordsStay(t *testing.T) {
	inNetwork(t, func(t *testing.T, net *network) {
		first, second := net.startTwo()
		first.write("x")
		pass(time.Second)
		first.stop()
		net.remove("a1")
		if !second.FetchNewest(t.Context()) || !second.IsAlone() {
			t.Errorf("the removed node is still followed: %v", second.Status())
		}
		third := net.start("a3", recordlog.Options{})
		pass(time.Second)
		third.requireRecords("a1: x")
	})
}

func TestOldHistoryThatDoesNotFitRaisesAnAlarm(t *testing.T) {
	inNetwork(t, func(t *testing.T, net *network) {
		first := net.start("a1", recordlog.Options{MaxBytes: 1 << 20})
		for range 500 {
			first.write(strings.Repeat("x", 1000))
			pass(time.Millisecond)
		}
		second := net.start("a2", recordlog.Options{MaxBytes: 256 << 10})
		pass(time.Second)
		if alarms := second.Alarms(); len(alarms) != 1 || !errors.Is(alarms[0], errTooLarge) || second.Status()[0].NeededBytes < 256<<10 {
			t.Errorf("got the status %v and the alarms %v", second.Status(), alarms)
		}
		if !second.FetchNewest(t.Context()) {
			t.Error("outcomes wait for history that never comes")
		}
	})
}
