//go:build guides

package testnet

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// wrongClocks is a network whose only voter is n1. A test can set the clocks of n1 and n2.
type wrongClocks struct {
	*network
	offsets map[string]*atomic.Int64
}

func startWrongClocks(t *testing.T, nodes int) *wrongClocks {
	t.Helper()
	t.Parallel()
	w := &wrongClocks{offsets: map[string]*atomic.Int64{"n1": {}, "n2": {}}}
	w.network = startWithOptions(t, Options{
		Nodes: nodes, Voters: 1, Tune: func(c *config.Config) { c.Limits.SubmitWait = time.Second },
		Environment: func(name string) node.Environment {
			return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(w.offsets[name].Load())) }}
		},
	})
	return w
}

func (w *wrongClocks) restartWithClock(name string, offset time.Duration) {
	w.must(w.Kill(name))
	w.offsets[name].Store(int64(offset))
	w.must(w.Start(name))
}

// submit sends a command to a node once, from a machine whose clock has the given offset.
func (w *wrongClocks) submit(name string, offset time.Duration) error {
	w.waitUntil("n1 leads", func() bool { return w.Node("n1").Ready() == nil })
	author := w.author(hubName)
	items, bodies := newListing(time.Now().Add(24*time.Hour), "")
	signed, err := author.Sign(&risk.Listings{}, items, bodies)
	w.must(err)
	command, err := risk.DecodeCommand(signed.Header)
	w.must(err)
	command.Time += offset.Milliseconds()
	command.NotAfter += offset.Milliseconds()
	signed, err = risk.Sign(command, signed.Bodies, author.Keys...)
	w.must(err)
	ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
	defer cancel()
	_, err = apiv1.NewCommandsClient(w.conn(hubName, name)).Submit(ctx, &apiv1.SubmitRequest{Signed: signed.Encode()}, grpc.WaitForReady(true))
	return err
}

func (w *wrongClocks) hasClockAlarm(name string) bool {
	return strings.Contains(w.metrics(name), `risknet_alarm{alarm="clock"} 1`)
}

func TestLeaderWhoseClockHasJumpedStampsNothing(t *testing.T) {
	for name, isMemberUp := range map[string]bool{"a member contradicts it": true, "no member has answered yet": false} {
		t.Run(name, func(t *testing.T) {
			w := startWrongClocks(t, 2)
			if !isMemberUp {
				w.must(w.Kill("n2"))
			}
			w.restartWithClock("n1", 8*time.Hour)
			if isMemberUp {
				w.waitUntil("the hub's alarm", func() bool { return w.hasClockAlarm("n1") })
			}
			for _, signerOffset := range []time.Duration{8 * time.Hour, 0} {
				if err := w.submit("n1", signerOffset); status.Code(err) != codes.Unavailable {
					t.Errorf("a signer that is %s ahead got %v, want Unavailable", signerOffset, err)
				}
			}
			w.offsets["n1"].Store(0)
			if !isMemberUp {
				w.must(w.Start("n2"))
			}
			if !w.check("n2", "ip", listedIP, w.report(hubName, "n1", risk.KindIP, listedIP).Size).Listed {
				t.Error("the member lacks a report that was made after the correction")
			}
		})
	}
}

func TestMembersSlowClockStopsNoCommandAndBlamesNoOtherClock(t *testing.T) {
	w := startWrongClocks(t, 2)
	w.offsets["n2"].Store(int64(-20 * time.Minute))
	alarms := func() string { return strings.Join(w.Node("n2").Status().Alarms, "\n") }
	w.waitUntil("the leader contradicts n2", func() bool { return strings.Contains(alarms(), "behind the leader's") })
	w.report(hubName, "n1", risk.KindIP, listedIP)
	w.waitUntil("n2 says that it rejects the entry", func() bool { return strings.Contains(alarms(), "rejects the leader's timestamp") })
	if w.hasClockAlarm("n1") || strings.Contains(alarms(), "the ledger's time is ahead") {
		t.Errorf("n1 has the alarms %q, and n2 %q", w.Node("n1").Status().Alarms, alarms())
	}
	w.offsets["n2"].Store(int64(20 * time.Minute))
	w.waitUntil("the leader contradicts n2 again", func() bool { return strings.Contains(alarms(), "ahead of the leader's") })
	if err := w.submit("n2", 0); !strings.Contains(status.Convert(err).Message(), "synchronize both") {
		t.Errorf("a signer with the right clock got %v", err)
	}
	w.offsets["n2"].Store(0)
	w.waitUntil("the alarms end", func() bool { return !w.hasClockAlarm("n2") })
}

func TestOnlyNodeReportsALedgerWhoseTimeIsAhead(t *testing.T) {
	w := startWrongClocks(t, 1)
	w.restartWithClock("n1", 8*time.Hour)
	w.must(w.submit("n1", 8*time.Hour)) // it has nobody to wait for
	w.restartWithClock("n1", 0)
	w.waitUntil("n1 is ready", func() bool { return w.Node("n1").Ready() == nil })
	if answer := w.check("n1", "ip", ordinaryIP, 0); !w.hasClockAlarm("n1") || answer.Stale || answer.Advice != "allow" {
		t.Errorf("got %v and the alarms %q, want allow and a clock alarm", answer, w.Node("n1").Status().Alarms)
	}
	w.offsets["n1"].Store(int64(8*time.Hour - 4*time.Minute))
	if w.hasClockAlarm("n1") {
		t.Error("the alarm is raised although the ledger's time is only four minutes ahead")
	}
}
