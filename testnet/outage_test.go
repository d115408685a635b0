//go:build guides

package testnet

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

const listedIP, ordinaryIP = "198.51.100.7", "192.0.2.1"

// outage is a network with the default stale settings, whose clocks a test can advance. Faults strike n2.
type outage struct {
	*network
	elapsed, clockError atomic.Int64
	freeBytes           atomic.Uint64 // zero means plenty
	blocked             sync.Map      // the connections that cannot be opened, as [2]string{node, address}
}

func startOutage(t *testing.T, voters int, institutions ...string) *outage {
	t.Helper()
	t.Parallel()
	o := &outage{}
	o.network = startWithOptions(t, Options{
		Nodes: len(institutions), Voters: voters, Institutions: institutions, Tune: shortElections, Environment: o.environmentOf,
	})
	o.report("hub", "n1", risk.KindIP, listedIP)
	o.awaitEqualRoots()
	o.waitUntil("n2 has saved a confirmation", func() bool { return hasConfirmation(o.dir("n2")) })
	return o
}

func (o *outage) environmentOf(name string) node.Environment {
	now := func() time.Time { return time.Now().Add(time.Duration(o.elapsed.Load())) }
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if _, isBlocked := o.blocked.Load([2]string{name, address}); isBlocked {
			return nil, net.ErrClosed
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if name != "n2" {
		return node.Environment{Now: now, Dial: dial}
	}
	return node.Environment{
		Dial: dial,
		Now:  func() time.Time { return now().Add(time.Duration(o.clockError.Load())) },
		Free: func(string) (uint64, error) {
			return cmp.Or(o.freeBytes.Load(), 1<<40), nil
		},
	}
}

// blockHubAndN2 cuts only the link between these two nodes.
func (o *outage) blockHubAndN2() {
	for from, to := range map[string]string{"n1": "n2", "n2": "n1"} {
		o.blocked.Store([2]string{from, o.raftAddress(to)}, true)
		o.blocked.Store([2]string{from, o.plannedAPI(to)}, true)
	}
	o.sendFaultCommand("n2", "cut") // closes the open connections
	o.sendFaultCommand("n2", "heal")
}

func hasConfirmation(nodeDir string) bool {
	_, err := os.Stat(filepath.Join(nodeDir, "anchor", "confirmed"))
	return err == nil
}

// advance first waits until n2 has no more responses from a leader under way.
func (o *outage) advance(d time.Duration) {
	o.waitUntil("n2 has lost the leader", func() bool { return o.Node("n2").Status().AgeMs > 2500 })
	o.elapsed.Add(int64(d))
}

func (o *outage) crashAndStart(name string) {
	o.must(o.Kill(name))
	o.must(o.Start(name))
}

func (o *outage) passesReadyz() bool { return o.passes("/readyz") }

func (o *outage) passes(path string) bool {
	planned, err := o.planned("n2")
	o.must(err)
	transport := &http.Transport{TLSClientConfig: o.client("hub", "n2").TLSConfig(), DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport}).Get("https://" + planned.HTTP + path)
	o.must(err)
	o.must(response.Body.Close())
	return response.StatusCode == http.StatusOK
}

// wantPayments verifies checks, Redis, the gRPC health service and the status of n2.
func (o *outage) wantPayments(mode string) {
	o.t.Helper()
	isStale := mode == readiness.ModeStale
	if answer := o.check("n2", "ip", ordinaryIP, 0); answer.Stale != isStale || (answer.Advice == "step_up") != isStale {
		o.t.Fatalf("an ordinary payment in the mode %s got %v", mode, answer)
	}
	if answer := o.check("n2", "ip", listedIP, 0); !answer.Listed {
		o.t.Errorf("a listed address got %v", answer)
	}
	if got := o.Node("n2").Status().Payments; got.Mode != mode || (got.NormalUntilMs == 0) != isStale {
		o.t.Errorf("got the status %v, want the mode %s", got, mode)
	}
	planned, err := o.planned("n2")
	o.must(err)
	c := redis.NewClient(&redis.Options{Addr: planned.Redis, MaxRetries: -1, ReadTimeout: time.Minute})
	defer func() { o.must(c.Close()) }()
	if err := c.SIsMember(o.ctx, "risk:ip", ordinaryIP).Err(); (err != nil) != isStale {
		o.t.Errorf("Redis in the mode %s: got the error %v", mode, err)
	}
	health := healthpb.NewHealthClient(o.conn("hub", "n2"))
	o.waitUntil("the health service agrees", func() bool {
		response, err := health.Check(o.ctx, &healthpb.HealthCheckRequest{})
		return err == nil && (response.Status == healthpb.HealthCheckResponse_NOT_SERVING) == isStale
	})
}

func TestMemberDecidesForADayWithoutTheHub(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1")
	o.must(o.Kill("n1"))
	o.advance(23 * time.Hour)
	for range 3 {
		o.wantPayments(readiness.ModeLastGoodCopy)
		o.waitUntil("n2 passes /readyz, once it has loaded its counters", o.passesReadyz)
		if n2 := o.Node("n2"); n2.Ready() == nil || n2.Status().Ready {
			t.Error("n2 must not be ready for monitoring or for other nodes")
		}
		question := &client.Question{MaxAge: time.Hour}
		o.must(question.Set("ip", ordinaryIP))
		answer, err := o.client("member-1", "n2").Check(o.ctx, question)
		if o.must(err); !answer.Stale || (time.Duration(answer.AgeMs)*time.Millisecond).Truncate(time.Hour) != 23*time.Hour {
			t.Errorf("a check with its own limit got %v, want a stale answer that is 23 hours old", answer)
		}
		o.crashAndStart("n2")
	}
	o.advance(time.Hour)
	o.wantPayments(readiness.ModeStale)
	if o.passesReadyz() {
		t.Error("n2 passes /readyz after 24 hours")
	}
}

func TestRestartedVoterDecidesButDoesNotPassReadyz(t *testing.T) {
	o := startOutage(t, 2, "hub", "member-1")
	o.must(o.Kill("n1"))
	o.advance(time.Hour)
	if !o.passesReadyz() {
		t.Error("n2 fails /readyz before its restart")
	}
	o.crashAndStart("n2")
	o.wantPayments(readiness.ModeLastGoodCopy)
	if age := time.Duration(o.Node("n2").Status().AgeMs) * time.Millisecond; o.passesReadyz() || age < 100*365*24*time.Hour {
		t.Errorf("/readyz and cluster wait must wait for a confirmation; the status has the age %s", age)
	}
}

func TestCutOffNodeLeavesPaymentsToACurrentSibling(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1", "member-1")
	o.blockHubAndN2()
	o.advance(time.Minute)
	prefersN3 := func() bool { return o.Node("n2").Status().Payments.CurrentSibling == "n3" }
	for range 2 {
		// One late response from n3 ends the preference, so it must hold both before and after the check.
		var answer *apiv1.CheckResponse
		o.waitUntil("n2 prefers n3 throughout a check", func() bool {
			if !prefersN3() {
				return false
			}
			answer = o.check("n2", "ip", ordinaryIP, 0)
			return prefersN3()
		})
		if !answer.Stale {
			t.Errorf("beside a current sibling, n2 answers %v", answer)
		}
		o.crashAndStart("n2")
	}
	o.must(o.Kill("n3"))
	o.waitUntil("n2 takes over", o.passesReadyz)
	o.wantPayments(readiness.ModeLastGoodCopy)
}

func TestNodeWithAFullDiskDecidesForADay(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1", "member-1")
	o.freeBytes.Store(uint64(o.loadConfig("n2").Disk.Reserve / 2))
	o.waitUntil("the alarm", func() bool { return strings.Contains(o.metrics("n2"), `risknet_alarm{alarm="disk_full"} 1`) })
	o.report("hub", "n1", risk.KindIP, "198.51.100.8")
	o.advance(time.Minute)
	o.waitUntil("n2 yields to n3", func() bool {
		return o.Node("n2").Status().Payments.CurrentSibling == "n3" && o.check("n2", "ip", ordinaryIP, 0).Stale
	})
	o.must(o.Kill("n3"))
	o.crashAndStart("n2")
	o.advance(23 * time.Hour)
	o.waitUntil("n2 takes over", o.passesReadyz)
	o.wantPayments(readiness.ModeLastGoodCopy)
	o.advance(time.Hour)
	o.wantPayments(readiness.ModeStale)
}

func TestShorterNodeFailsReadyzButDecides(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1", "member-1")
	o.waitUntil("n2 is current", func() bool { return o.passes("/readyz?current") })
	o.freeBytes.Store(uint64(o.loadConfig("n2").Disk.Reserve / 2))
	o.waitUntil("the alarm", func() bool { return strings.Contains(o.metrics("n2"), `risknet_alarm{alarm="disk_full"} 1`) })
	o.awaitNodeSize("n3", o.report("hub", "n1", risk.KindIP, "198.51.100.8").Size)
	o.must(o.Kill("n1"))
	o.waitUntil("n2 yields to n3, which is not current either", func() bool {
		o.advance(time.Minute)
		return o.Node("n2").Status().Payments.Mode == readiness.ModeLastGoodCopy && !o.passesReadyz()
	})
	if answer := o.check("n2", "ip", ordinaryIP, 0); answer.Stale || answer.Advice != "allow" {
		t.Errorf("an ordinary payment got %v", answer)
	}
	o.must(o.Kill("n3"))
	o.waitUntil("n2 takes over", o.passesReadyz)
	if o.passes("/readyz?current") {
		t.Error("n2 claims current data")
	}
}

// n2 counts as ready for 30 seconds after the hub's last confirmation, although it lacks an entry.
func TestLaggingNonVoterDoesNotMakeItsSiblingAhead(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1", "member-1")
	o.blockHubAndN2()
	o.awaitNodeSize("n3", o.report("hub", "n1", risk.KindIP, "198.51.100.8").Size)
	o.must(o.Kill("n1"))
	o.waitUntil("n3 has compared its ledger five times", func() bool { return o.Node("n3").Status().AgeMs > 13_000 })
	if answer := o.check("n3", "ip", ordinaryIP, 0); answer.Stale {
		t.Errorf("n3 answers %v, and has the alarms %q", answer, o.Node("n3").Status().Alarms)
	}
}

func TestWrongClockCountsAsAnOutage(t *testing.T) {
	for name, ahead := range map[string]struct{ hub, member time.Duration }{
		"the hub by minutes": {2 * time.Minute, 0},
		"the member, ahead":  {0, 50 * time.Minute},
		"the member, behind": {0, -50 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			o := startOutage(t, 1, "hub", "member-1")
			o.clockError.Store(int64(ahead.member - ahead.hub))
			o.elapsed.Store(int64(ahead.hub))
			for range 2 {
				o.waitUntil("the alarm", func() bool { return strings.Contains(o.metrics("n2"), `risknet_alarm{alarm="clock"} 1`) })
				o.waitUntil("n2 passes /readyz", o.passesReadyz)
				o.elapsed.Add(int64(55 * time.Minute))
				o.wantPayments(readiness.ModeLastGoodCopy)
				if o.Node("n2").Status().Ready {
					t.Error("n2 must not be ready for cluster wait")
				}
				o.crashAndStart("n2")
			}
		})
	}
}

// Package node tests the two faults that no correct program can cause: divergence and a newer protocol.
func TestWrongDataStopsPayments(t *testing.T) {
	discard := slog.New(slog.DiscardHandler)
	for name, test := range map[string]struct {
		voters int
		inject func(*outage)
	}{
		"a clock that has jumped": {1, func(o *outage) { o.clockError.Store(int64(2 * time.Hour)) }},
		"a confirmation from the future": {1, func(o *outage) {
			o.must(o.Kill("n1"))
			o.must(o.Kill("n2"))
			o.clockError.Store(int64(-2 * time.Hour))
			o.must(o.Start("n2"))
			o.clockError.Store(0)
		}},
		"a removal": {1, removeN2},
		"a removal while the node was down": {1, func(o *outage) {
			o.must(o.Kill("n2"))
			removeN2(o)
			o.must(o.Start("n2"))
		}},
		"being ahead": {1, func(o *outage) {
			older := filepath.Join(o.t.TempDir(), "n1")
			o.must(o.Kill("n1"))
			o.copyPath(o.dir("n1"), older)
			o.startAndAwaitReady("n1")
			o.report("hub", "n1", risk.KindIP, "198.51.100.8")
			o.awaitEqualRoots()
			o.must(o.Kill("n2"))
			o.must(o.Kill("n1"))
			o.must(os.RemoveAll(o.dir("n1")))
			o.copyPath(older, o.dir("n1"))
			_, err := node.Recover(o.ctx, o.loadConfig("n1"), node.RecoverOptions{}, discard)
			o.must(err)
			o.must(o.Start("n2"))
			o.must(o.Start("n1"))
		}},
		"two networks": {3, func(o *outage) {
			for _, name := range o.runningNames() {
				o.must(o.Kill(name))
			}
			_, err := node.Recover(o.ctx, o.loadConfig("n1"), node.RecoverOptions{}, discard)
			o.must(err)
			o.startAndAwaitReady("n1")
			o.must(o.Start("n2"))
			o.must(o.Start("n3"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			o := startOutage(t, test.voters, []string{"hub", "member-1", "member-2"}[:max(2, test.voters)]...)
			test.inject(o)
			o.waitUntil("the confirmation is void", func() bool { return !hasConfirmation(o.dir("n2")) })
			for _, name := range o.runningNames() {
				if name != "n2" {
					o.must(o.Kill(name))
				}
			}
			o.advance(readiness.DefaultMaxAge)
			o.wantPayments(readiness.ModeStale)
			o.crashAndStart("n2")
			o.wantPayments(readiness.ModeStale)
		})
	}
}

func TestWrongDataStopsPaymentsAtAClone(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1")
	o.must(o.Kill("n2"))
	dir := o.dir("n2") + "-copy"
	o.copyPath(o.dir("n2"), dir)
	o.startAndAwaitReady("n2")
	clone := o.startCopy(dir)
	o.waitUntil("the confirmation is void", func() bool { return !hasConfirmation(dir) && clone.Load() != nil })
	o.must(o.Kill("n1"))
	o.advance(time.Minute)
	o.wantPayments(readiness.ModeLastGoodCopy)
	if got := clone.Load().Status().Payments; got.Mode != readiness.ModeStale {
		t.Errorf("the clone has the status %v", got)
	}
}

func TestWrongDataStopsPaymentsWithoutATokenKey(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1")
	keyFile, newKey := o.loadConfig("n1").TokenKeys, serving.TokenKey{Epoch: 2, Secret: [32]byte{2}}
	keys, err := node.LoadTokenKeys(keyFile)
	o.must(err)
	o.must(os.WriteFile(keyFile, node.FormatTokenKeys(append(keys, newKey)), 0o600))
	o.must(o.Kill("n1"))
	o.startAndAwaitReady("n1")
	_, err = o.author(hubName).Do(o.ctx, &risk.OpenEpoch{Epoch: 2, Commitment: risk.CommitEpochKey(newKey.Secret)}, nil, nil)
	o.must(err)
	o.waitUntil("the confirmation is void", func() bool { return !hasConfirmation(o.dir("n2")) })
	o.must(o.Kill("n1"))
	o.must(o.Kill("n2"))
	if o.Start("n2") == nil && o.Node("n2").Status().Payments.Mode != readiness.ModeStale {
		t.Error("n2 decides payments without the key")
	}
}

func TestWrongDataStopsPaymentsWithoutOwnControls(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1")
	o.addException(risk.KindDevice, refusedDevice, risk.Deny)
	o.must(o.Kill("n1"))
	o.must(o.Kill("n2"))
	o.must(os.Remove(filepath.Join(o.dir("n2"), "data", "exceptions.log")))
	o.must(o.Start("n2"))
	for range 2 {
		if answer := o.check("n2", "device", refusedDevice, 0); !answer.Stale || answer.Advice != "step_up" || o.passesReadyz() {
			t.Errorf("n2 must fail /readyz and answer as stale; got %v", answer)
		}
		o.crashAndStart("n2")
	}
}

func TestRebuiltStateKeepsItsLastGoodCopy(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1")
	o.must(o.Kill("n1"))
	o.advance(time.Minute)
	o.must(o.Kill("n2"))
	o.must(os.RemoveAll(filepath.Join(o.dir("n2"), "data", "state")))
	o.must(o.Start("n2"))
	o.wantPayments(readiness.ModeLastGoodCopy)
}

func removeN2(o *outage) {
	id, err := risk.ParseID(o.loadConfig("n2").ID)
	o.must(err)
	_, err = o.author(hubName).Do(o.ctx, &risk.RemoveNode{Node: id}, nil, nil)
	o.must(err)
}

func TestWrongDataStopsPaymentsIfOnlyASiblingKnowsOfTheRemoval(t *testing.T) {
	o := startOutage(t, 1, "hub", "member-1", "member-1")
	o.must(o.Kill("n2"))
	removeN2(o)
	o.awaitEqualRoots()
	o.must(o.Kill("n1"))
	o.must(o.Start("n2"))
	o.waitUntil("the confirmation is void", func() bool { return !hasConfirmation(o.dir("n2")) })
	o.wantPayments(readiness.ModeStale)
}
