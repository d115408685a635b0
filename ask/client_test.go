package ask

import (
	"context"
	"errors"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

const staleAnswer = `{"advice":"step_up","stale":true,"ageMs":"40000"}`

func TestCheckSendsDocumentedJSON(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		answer, err := c.Check(t.Context(), Payment{TransactionID: "T-1", Time: time.UnixMilli(1767225600000), Amount: 9900, Currency: "CNY",
			Subjects: []Subject{Payee("merchant", "0102/4711"), Payer("phone", "\xff"), {Kind: "ip", Value: "203.0.113.7"}}})
		if err != nil || answer.Advice != Allow || answer.DecisionID != "d1" || answer.ResponseCode != "00" || !answer.Authorize() {
			t.Errorf("got %+v, %v", answer, err)
		}
		want := `{"payment":{"transactionId":"T-1","amount":9900,"currency":"CNY","timeMs":1767225600000},"subjects":[` +
			`{"kind":"merchant","role":"payee","value":"0102/4711"},{"kind":"phone","role":"payer","unread":"is not UTF-8"},{"kind":"ip","value":"203.0.113.7"}]}`
		if got := network.nodes[0].requests[0]; got != want {
			t.Errorf("sent %s\nwant %s", got, want)
		}
	})
}

// The field Appeal holds the instructions for appealing a blacklist entry. A reason that comes from a
// rule has none.
func TestCheckDecodesAppeal(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		for reason, want := range map[string]*Appeal{
			`{"rule":"payee-black-grave","textZh":"收款方在黑名单上"}`:                                   nil,
			`{"listing":"9.0","exit":{"how":"Ask.","whom":"Your bank.","days":7}}`:               {Steps: "Ask.", Contact: "Your bank.", Days: 7},
			`{"listing":"9.0","exit":{"how":"Ask.","howZh":"请提出复核申请。","whomZh":"开户行","days":7}}`: {Steps: "Ask.", StepsZH: "请提出复核申请。", ContactZH: "开户行", Days: 7},
		} {
			network.nodes[0].setAnswer(0, `{"advice":"deny","reasons":[`+reason+`]}`, true)
			answer, _, err := checkPayment(t.Context(), c)
			if err != nil || len(answer.Reasons) != 1 || !reflect.DeepEqual(answer.Reasons[0].Appeal, want) {
				t.Errorf("%s: got %+v, %v", reason, answer, err)
			}
		}
	})
}

func TestCallFailsOver(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.net.Refuse(hostName(0))
		network.net.Reset(hostName(0))
		network.nodes[1].nonCheckResponse = `{"results":[{"decisions":1}]}`
		var response struct{ Results []struct{ Decisions int } }
		request := map[string]any{"outcomes": []map[string]string{{"transactionId": "T-1", "result": "charged_back"}}}
		if err := c.Call(t.Context(), "Decisions/ReportOutcomes", request, &response); err != nil || len(response.Results) != 1 || response.Results[0].Decisions != 1 {
			t.Errorf("got %+v, %v", response, err)
		}
		if err := c.Call(t.Context(), "Decisions/ReportOutcomes", request, &[]int{}); err == nil || errors.Is(err, ErrNoAnswer) {
			t.Errorf("a response that does not fit the type: %v", err)
		}
	})
}

func TestOnlyAllowAndObserveAuthorize(t *testing.T) {
	for answer, want := range map[*Answer]bool{
		{Advice: Allow}: true, {Advice: Observe}: true,
		{}: false, {Advice: StepUp}: false, {Advice: Limit}: false, {Advice: DelaySettlement}: false, {Advice: HoldFunds}: false, {Advice: Deny}: false,
		{Advice: "wait_a_day"}: false, {Advice: Observe, Stale: true}: false,
	} {
		if answer.Authorize() != want {
			t.Errorf("%+v: Authorize() = %t, want the opposite", answer, !want)
		}
	}
}

// An impostor at the node's address learns nothing, because the handshake fails before the request
// is sent.
func TestIdentifiersAreSentOnlyToOwnNodes(t *testing.T) {
	node := identity.Identity{Network: "net", Institution: "acme", Role: identity.RoleNode, Name: "n"}
	for name, c := range map[string]struct {
		change func(*identity.Identity)
		want   string
	}{
		"another institution": {func(id *identity.Identity) { id.Institution = "hub" }, `the server's certificate belongs to institution "hub"`},
		"a member's program":  {func(id *identity.Identity) { id.Role = identity.RoleMember }, `the server's certificate has the role "member"`},
		"another network":     {func(id *identity.Identity) { id.Network = "south" }, `in network "south"`},
		"another CA":          {nil, "is a node of another network"},
	} {
		t.Run(name, func(t *testing.T) {
			runWithNodes(t, 0, func(t *testing.T, network *testNetwork) {
				ca, id := network.ca, node
				if c.change != nil {
					c.change(&id)
				} else if ca, _ = identity.NewAuthority("net", time.Now()); ca == nil {
					t.Fatal("no CA")
				}
				n := network.addNode(ca, id)
				answer, elapsed, err := checkPayment(t.Context(), network.newClient(network.newConfig()))
				if !errors.Is(err, ErrNoAnswer) || !strings.Contains(err.Error(), c.want) || answer.Authorize() || elapsed != 0 {
					t.Errorf("%+v, %v after %s; want %q at once", answer, err, elapsed, c.want)
				}
				if chinese := problem.Chinese(err); !strings.HasPrefix(chinese, "没有节点作出应答：") || len(chinese) < 60 {
					t.Errorf("in Chinese: %q", chinese)
				}
				if len(n.callerCerts) > 0 {
					t.Error("the node got a request")
				}
			})
		})
	}
}

func TestCheckFailsOverFromUnresponsiveNode(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.net.SetUnresponsive(hostName(0), true)
		if answer, elapsed, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() || elapsed != nodeTimeout {
			t.Errorf("got %+v, %v after %s", answer, err, elapsed)
		}
		for range 20 { // later requests skip the unresponsive node
			if _, elapsed, err := checkPayment(t.Context(), c); err != nil || elapsed != 0 {
				t.Errorf("got %v after %s", err, elapsed)
			}
			time.Sleep(100 * time.Millisecond)
		}
		network.net.SetUnresponsive(hostName(0), false)
		time.Sleep(10 * time.Second)
		oldCount := network.nodes[0].requestCount()
		if _, elapsed, err := checkPayment(t.Context(), c); err != nil || elapsed != 0 || network.nodes[0].requestCount() != oldCount+1 {
			t.Errorf("got %v after %s and %d requests to the recovered node, want 1 request", err, elapsed, network.nodes[0].requestCount()-oldCount)
		}
	})
}

// A paused node counts a check unless its connection is closed.
func TestAbandonedCheckClosesItsConnection(t *testing.T) {
	for _, test := range []struct {
		name           string
		timeout, delay time.Duration
		wantAbandoned  int32
	}{
		{"overtaken", 500 * time.Millisecond, 126 * time.Millisecond, 1},
		{"overtaken early and paused", 20 * time.Millisecond, minConclusiveTimeout + time.Millisecond, 1},
		{"overtaken early and only slow", 20 * time.Millisecond, minConclusiveTimeout - time.Millisecond, 0},
	} {
		runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
			network.nodes[0].delay = test.delay
			c := network.newClient(network.newConfig())
			ctx, cancel := context.WithTimeout(t.Context(), test.timeout)
			defer cancel()
			if _, _, err := checkPayment(ctx, c); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if got := network.nodes[0].abandoned.Load(); got != test.wantAbandoned {
				t.Errorf("%s: the node saw %d abandoned checks, want %d", test.name, got, test.wantAbandoned)
			}
		})
	}
}

func TestNodeDiscovery(t *testing.T) {
	runWithNodes(t, 3, func(t *testing.T, network *testNetwork) {
		network.nodes[0].nonCheckResponse = `{"nodes":[{"institution":"acme","http":"127.0.0.1:1"},{"institution":"hub","http":"127.0.0.1:2"},{"institution":"acme","http":"127.0.0.1:3"},{"institution":"acme"}]}`
		config := network.newConfig()
		config.Nodes = config.Nodes[:1]
		c := network.newClient(config)
		if got := c.Nodes(); !slices.Equal(got, []string{"127.0.0.1:1", "127.0.0.1:3"}) {
			t.Errorf("got nodes %q", got)
		}
		network.nodes[0].setAnswer(503, `{"code":"unavailable","message":"it starts"}`, false)
		if answer, _, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() || network.nodes[2].requestCount() != 1 {
			t.Errorf("got %+v, %v", answer, err)
		}
	})
}

func TestNextNodeIsAskedAfterAQuarterOfTheTime(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.net.SetUnresponsive(hostName(0), true)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if answer, elapsed, err := checkPayment(ctx, c); err != nil || !answer.Authorize() || elapsed != 25*time.Millisecond {
			t.Errorf("got %+v, %v after %s", answer, err, elapsed)
		}
	})
}

func TestCheckFailsOverFromUnreadyNode(t *testing.T) {
	for name, reply := range map[string]struct {
		status int
		answer string
	}{
		"a stale node":                  {0, staleAnswer},
		"a starting node":               {503, `{"code":"unavailable","message":"no network has been founded or joined"}`},
		"a busy node":                   {429, `{"code":"resource_exhausted","message":"too many checks"}`},
		"a website":                     {404, `<html>`},
		"an empty answer":               {0, `{}`},
		"a redirect to another address": {307, ``},
	} {
		t.Run(name, func(t *testing.T) {
			runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
				c := network.newClient(network.newConfig())
				network.nodes[0].setAnswer(reply.status, reply.answer, false)
				if answer, elapsed, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() || elapsed != 0 {
					t.Errorf("got %+v, %v after %s", answer, err, elapsed)
				}
			})
		})
	}
}

func TestCurrentNodeIsPreferred(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		for _, step := range []struct {
			isCutOff [2]bool
			want     int
		}{{[2]bool{true, false}, 1}, {[2]bool{true, true}, 0}, {[2]bool{true, false}, 1}, {[2]bool{false, false}, 0}} {
			for i, n := range network.nodes {
				n.setCutOff(step.isCutOff[i])
			}
			time.Sleep(2 * probeInterval)
			before := network.nodes[step.want].requestCount()
			if _, _, err := checkPayment(t.Context(), c); err != nil || network.nodes[step.want].requestCount() != before+1 {
				t.Errorf("cut off %v: node %d did not get the check (%v)", step.isCutOff, step.want, err)
			}
		}
	})
}

func TestStaleAnswerIsReturnedIfNoneIsFresh(t *testing.T) {
	runWithNodes(t, 3, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.nodes[0].setAnswer(0, staleAnswer, false)
		network.nodes[1].setAnswer(0, `{"advice":"deny","stale":true,"ageMs":"39000"}`, false)
		network.net.SetUnresponsive(hostName(2), true)
		for _, wait := range []time.Duration{requestTimeout, 0, 0} {
			answer, elapsed, err := checkPayment(t.Context(), c)
			if err != nil || !answer.Stale || answer.Authorize() || elapsed != wait {
				t.Errorf("%+v, %v after %s; want an answer after %s", answer, err, elapsed, wait)
			}
		}
	})
}

func TestErrorIsReturnedWithinTimeout(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.net.SetUnresponsive(hostName(0), true)
		network.net.SetUnresponsive(hostName(1), true)
		answer, elapsed, err := checkPayment(t.Context(), c)
		if !errors.Is(err, ErrNoAnswer) || answer.Authorize() || elapsed != requestTimeout {
			t.Errorf("got %+v, %v after %s", answer, err, elapsed)
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(downTimeout/2, cancel)
		if _, elapsed, err := checkPayment(ctx, c); !errors.Is(err, context.Canceled) || elapsed != downTimeout/2 {
			t.Errorf("got %v after %s", err, elapsed)
		}
		time.AfterFunc(downTimeout/2, c.Close)
		if _, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrClosed) || elapsed != downTimeout/2 {
			t.Errorf("got %v after %s", err, elapsed)
		}
		if _, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrClosed) || elapsed != 0 {
			t.Errorf("got %v after %s", err, elapsed)
		}
	})
}

func TestRetryHonorsRetryDelay(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		setBusy := func(retryDelay string) {
			network.nodes[0].setAnswer(429, `{"code":"resource_exhausted","message":"too many","details":[{"type":"google.rpc.RetryInfo","debug":{"retryDelay":"`+retryDelay+`"}}]}`, true)
		}
		setBusy("0.400s")
		time.AfterFunc(100*time.Millisecond, func() { network.nodes[0].setAnswer(0, allowAnswer, true) })
		if _, elapsed, err := checkPayment(t.Context(), c); err != nil || elapsed < 400*time.Millisecond || network.nodes[0].requestCount() != 2 {
			t.Errorf("got %v after %s and %d requests, want success after 400ms and 2 requests", err, elapsed, network.nodes[0].requestCount())
		}
		setBusy("20s")
		if _, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrNoAnswer) || elapsed != 0 {
			t.Errorf("got %v after %s", err, elapsed)
		}
	})
}

func TestBusyNodeIsRetriedWhileAnotherIsSilent(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.net.SetUnresponsive(hostName(0), true)
		network.nodes[1].setAnswer(429, `{"code":"resource_exhausted","message":"too many checks"}`, true)
		time.AfterFunc(requestTimeout*7/16, func() { network.nodes[1].setAnswer(0, allowAnswer, true) })
		answer, elapsed, err := checkPayment(t.Context(), c)
		if err != nil || !answer.Authorize() || network.nodes[1].requestCount() != 3 {
			t.Errorf("got %+v, %v after %s and %d requests, want an answer to the third", answer, err, elapsed, network.nodes[1].requestCount())
		}
	})
}

// Payments must not pile up while they wait for nodes that are down.
func TestCheckFailsFastWhileAllNodesAreDown(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		for i := range network.nodes {
			network.net.Refuse(hostName(i))
			network.net.Reset(hostName(i))
		}
		if _, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrNoAnswer) || elapsed > requestTimeout {
			t.Errorf("the first payment: %v after %s", err, elapsed)
		}
		for range 20 {
			if answer, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrNoAnswer) || answer.Authorize() || elapsed != 0 {
				t.Errorf("got %+v, %v after %s", answer, err, elapsed)
			}
		}
	})
}

// A hung node accepts connections but never responds.
func TestPaymentsWaitBrieflyWhileAllNodesHang(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		for i := range network.nodes {
			network.net.SetUnresponsive(hostName(i), true)
		}
		if _, _, err := checkPayment(t.Context(), c); !errors.Is(err, ErrNoAnswer) {
			t.Errorf("the first payment: %v", err)
		}
		for range 20 {
			if answer, elapsed, err := checkPayment(t.Context(), c); !errors.Is(err, ErrNoAnswer) || answer.Authorize() || elapsed > 2*downTimeout {
				t.Errorf("got %+v, %v after %s", answer, err, elapsed)
			}
		}
		for i := range network.nodes {
			network.net.SetUnresponsive(hostName(i), false)
		}
		time.Sleep(3 * time.Second) // fake time; lets the client notice the recovery
		if answer, _, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() {
			t.Errorf("after the nodes are back: %+v, %v", answer, err)
		}
	})
}

// Every node would reject an invalid request, so the error is returned immediately.
func TestInvalidRequestIsNotRetried(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		network.nodes[0].setAnswer(400, `{"code":"invalid_argument","message":"mcc: is wrong","details":[{"type":"google.rpc.BadRequest","debug":{"fieldViolations":[{"field":"mcc"}]}},`+
			`{"type":"google.rpc.LocalizedMessage","debug":{"locale":"zh-CN","message":"mcc 有误"}}]}`, true)
		_, elapsed, err := checkPayment(t.Context(), c)
		chinese, ok := errors.AsType[interface {
			error
			Chinese() string
		}](err)
		if errors.Is(err, ErrNoAnswer) || !ok || err.Error() != "mcc: is wrong" || chinese.Chinese() != "mcc 有误" || elapsed != 0 || network.nodes[1].requestCount() != 0 {
			t.Errorf("%v after %s; the other node was asked %d times", err, elapsed, network.nodes[1].requestCount())
		}
		if _, err := c.Check(t.Context(), Payment{Currency: "\xff"}); err == nil || !strings.HasPrefix(err.Error(), "currency: ") || network.nodes[0].requestCount() != 1 {
			t.Errorf("invalid currency: got %v, want an error before the request is sent", err)
		}
	})
}

func TestRenewedCertificateIsUsedWithoutRestart(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		config := network.newConfig()
		c := network.newClient(config)
		network.issueCertificate(config, time.Now())
		// Change the modification time, or the client might not notice that the file was replaced.
		if err := os.Chtimes(config.Certificate, time.Time{}, time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * idleTimeout)
		if _, _, err := checkPayment(t.Context(), c); err != nil || len(network.nodes[0].callerCerts) != 2 {
			t.Errorf("%v; the node saw %d certificates, want 2", err, len(network.nodes[0].callerCerts))
		}
	})
}

func TestRequestSurvivesClosedConnection(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		for range 3 {
			network.net.Reset(hostName(0))
			if _, elapsed, err := checkPayment(t.Context(), c); err != nil || elapsed > 2*maxBackoff {
				t.Errorf("got %v after %s", err, elapsed)
			}
		}
	})
}

func TestGoroutinesShareConnections(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		c := network.newClient(network.newConfig())
		var wg sync.WaitGroup
		for range 500 {
			wg.Go(func() {
				if answer, _, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() {
					t.Errorf("got %+v, %v", answer, err)
				}
			})
		}
		wg.Wait()
		synctest.Wait()
		if network.nodes[0].requestCount() != 500 {
			t.Errorf("got %d requests, want 500", network.nodes[0].requestCount())
		}
	})
}

// A node that handles 1,000 checks a second must not be marked as down by a burst of 1,000.
func TestBurstOfRequestsIsAnswered(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		network.nodes[0].delay = time.Millisecond
		c := network.newClient(network.newConfig())
		var wg sync.WaitGroup
		for range 1000 {
			wg.Go(func() {
				if answer, _, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() {
					t.Errorf("got %+v, %v", answer, err)
				}
			})
		}
		wg.Wait()
	})
}

// A request with too short a deadline fails, but the node must remain the first choice.
func TestShortTimeoutDoesNotChangeNodeOrder(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		network.nodes[1].delay = 50 * time.Millisecond
		network.nodes[0].delay = 50 * time.Millisecond
		c := network.newClient(network.newConfig())
		expiredCtx, cancel := context.WithTimeout(t.Context(), 0)
		defer cancel()
		if _, err := c.Check(expiredCtx, Payment{Subjects: []Subject{Payer("phone", "1")}}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("expired context: %v", err)
		}
		shortCtx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		_, _, _ = checkPayment(shortCtx, c)
		if firstNode := c.nodesInOrder()[0]; firstNode.address != network.nodes[0].address || firstNode.state.Load() != ready {
			t.Errorf("first node is %s in state %d, want the configured node, ready", firstNode.address, firstNode.state.Load())
		}
		time.Sleep(time.Second) // until the node has answered
	})
}

func TestNodesAreCalledWithoutWebProxy(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		if (*network.newClient(network.newConfig()).nodes.Load())[0].transport.Proxy != nil {
			t.Error("requests would go through HTTPS_PROXY")
		}
	})
}

// lossyConn discards all writes if an outage has been simulated since the connection was opened.
type lossyConn struct {
	net.Conn
	outages       *atomic.Int32 // outages simulated so far
	outagesAtOpen int32         // value of outages when the connection was opened
}

func (c *lossyConn) Write(data []byte) (int, error) {
	if c.outages.Load() > c.outagesAtOpen {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

// A firewall can drop a connection without closing it. Neither end notices that.
func TestSilentlyDroppedConnectionIsReplaced(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		config := network.newConfig()
		dialNetwork, outages := config.dial, new(atomic.Int32)
		config.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialNetwork(ctx, network, address)
			return &lossyConn{conn, outages, outages.Load()}, err
		}
		c := network.newClient(config)
		var wg sync.WaitGroup
		for range 50 { // opens many connections
			wg.Go(func() { _, _, _ = checkPayment(t.Context(), c) })
		}
		wg.Wait()
		outages.Add(1)
		if answer, elapsed, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() || elapsed > 2*nodeTimeout+maxBackoff {
			t.Errorf("got %+v, %v after %s", answer, err, elapsed)
		}
		for range 50 {
			if _, elapsed, err := checkPayment(t.Context(), c); err != nil || elapsed > maxBackoff {
				t.Errorf("got %v after %s", err, elapsed)
			}
		}
	})
}
