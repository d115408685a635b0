package node

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/tap"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

const (
	jsonCheckPath = apiv1.Checks_Check_FullMethodName
	jsonBatchPath = apiv1.Checks_CheckBatch_FullMethodName
	// A query changes nothing for a method, but keeps a request away from package keepalive.
	ordinaryRoute = "?ordinary"

	listedPhoneJSON = `{"payment":{"amount":5,"currency":"CNY"},"subjects":[{"role":"payee","kind":"phone","value":"13912340001"}]}`
)

func jsonBatchOf(checks ...string) string { return `{"checks":[` + strings.Join(checks, ",") + `]}` }

// listedPhoneRequests maps each route to a body that checks the listed phone.
var listedPhoneRequests = map[string]string{
	jsonCheckPath: listedPhoneJSON, jsonCheckPath + ordinaryRoute: listedPhoneJSON,
	jsonBatchPath: jsonBatchOf(listedPhoneJSON), jsonBatchPath + ordinaryRoute: jsonBatchOf(listedPhoneJSON),
}

// newJSONNode returns a node of the institution "member", with a guest and a listed phone.
func newJSONNode(t *testing.T) *testNode {
	node := newTestNode(t)
	node.cfg.Limits = config.Default().Limits
	node.cfg.Limits.Message, node.cfg.Limits.SizeWait = 20_000, time.Nanosecond
	node.addListings(node.acquirer, 1, "13912340001")
	node.access.guests["guest"] = &guest{reporter: node.bank.id}
	if err := node.access.loadGuests(); err != nil {
		t.Fatal(err)
	}
	return node
}

func (node *testNode) startHTTP(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	node.listeners.http, node.features.checkService = node.creds.Listen(tcp, 100), sync.OnceValue(node.newChecks)
	var server sync.WaitGroup
	server.Go(func() { _ = node.serveHTTP(t.Context()) })
	t.Cleanup(server.Wait)
}

// jsonCaller sends all requests on one connection.
type jsonCaller struct {
	t           *testing.T
	conn        *tls.Conn
	in          *bufio.Reader
	certificate *x509.Certificate
	wasChunked  bool // the last response
}

func (node *testNode) dialJSON(t *testing.T, institution, role string) *jsonCaller {
	t.Helper()
	cert, key, err := node.ca.Issue(identity.Identity{Network: "net", Institution: institution, Role: role, Name: "payments"}, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(node.ca.CertificatePEM())
	conn, err := tls.Dial("tcp", node.listeners.http.Addr().String(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	c := &jsonCaller{t: t, conn: conn, in: bufio.NewReader(conn), certificate: pair.Leaf}
	c.post(jsonBatchPath, "", "{}") // a new connection must soon send its first request
	return c
}

func jsonRequestHead(path, header, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: n1\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\n\r\n", path, header, len(body))
}

func (c *jsonCaller) post(path, header, body string) string {
	return c.exchange(jsonRequestHead(path, header, body) + body)
}

// exchange sends text, and returns the status, header and body of the response, or "closed".
func (c *jsonCaller) exchange(text string) string {
	_, _ = io.WriteString(c.conn, text)
	r, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return "closed"
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	c.wasChunked = r.ContentLength < 0
	r.Header.Del("Date")
	r.Header.Del("Content-Length")
	return fmt.Sprintf("%d %v %s", r.StatusCode, r.Header, body)
}

// expect posts a request three times, so that the node has a header to reuse afterwards.
func (c *jsonCaller) expect(path, body, want string) {
	c.t.Helper()
	for range 3 {
		if got := c.post(path, "", body); !strings.Contains(got, want) {
			c.t.Fatalf("%s: got %s, want %s", path, got, want)
		}
	}
}

// checkCounts returns the counters of checks and answers.
func (node *testNode) checkCounts(registry prometheus.Gatherer) map[string]float64 {
	families, err := registry.Gather()
	if err != nil {
		node.t.Fatal(err)
	}
	counts := map[string]float64{}
	for _, family := range families {
		for _, m := range family.Metric {
			counts[fmt.Sprint(family.GetName(), m.Label)] = m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return counts
}

var decisionIDInJSON = regexp.MustCompile(`"decisionId":"(\w+)"`)

// sendRandomChecks sends the same good and bad requests in each call, and returns the responses.
func sendRandomChecks(callers []*jsonCaller, query string) (responses []string) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	check := func() string {
		return pick(listedPhoneJSON, listedPhoneJSON, `{"noSubjects":true,"payment":{"amount":7,"currency":"CNY"},"explain":true}`,
			strings.Replace(listedPhoneJSON, "0001", pick("0002", `\"`, "号"), 1),
			pick(`{}`, `{"payment":{"amount":1,"currency":"CNY"},"minSize":1000000}`), pick(`{"amout":1}`, `{"payment":{"amount":1.50}}`, `{`))
	}
	for range 60 {
		c, path := callers[random.IntN(len(callers))], pick(jsonCheckPath, jsonBatchPath)
		name := pick("Traceparent", "Traceparent", "Connect-Timeout-Ms", pick("Sec-Fetch-Site", "Content-Encoding", "Content-Type"))
		for range 5 {
			header, body := name+": "+pick("0", "9000000", "none", "identity", "application/json")+"\r\n", check()
			if path == jsonBatchPath {
				body = jsonBatchOf(body, check(), check())
			}
			responses = append(responses, decisionIDInJSON.ReplaceAllString(c.post(path+query, header, body), "ID"))
		}
	}
	return responses
}

func TestFastJSONRouteAnswersAndCountsLikeTheOrdinaryOne(t *testing.T) {
	node, registry := newJSONNode(t), prometheus.NewRegistry()
	node.metrics.checks = serving.NewMetrics(registry)
	node.startHTTP(t)
	callers := []*jsonCaller{
		node.dialJSON(t, "member", identity.RoleMember), node.dialJSON(t, "guest", identity.RoleMember),
		node.dialJSON(t, "other", identity.RoleMember), node.dialJSON(t, "other", identity.RoleOperator),
	}
	before := node.checkCounts(registry)
	want := sendRandomChecks(callers, ordinaryRoute)
	between := node.checkCounts(registry)
	for i, got := range sendRandomChecks(callers, "") {
		if got != want[i] || got == "closed" {
			t.Fatalf("request %d:\n got %s\nwant %s", i, got, want[i])
		}
	}
	for name, after := range node.checkCounts(registry) {
		if got, want := after-between[name], between[name]-before[name]; got != want {
			t.Errorf("%s rose by %g, want %g", name, got, want)
		}
	}
	if maps.Equal(before, between) {
		t.Error("nothing was counted")
	}
	for _, part := range []string{`"listed":true`, `"errorCode":3`, `"errorCode":7`, "400 ", "403 ", "503 ", "504 "} {
		if !strings.Contains(strings.Join(want, ""), part) {
			t.Errorf("no response contains %s", part)
		}
	}
}

func TestJSONBatchHasTheSameLimitsOnBothRoutes(t *testing.T) {
	node := newJSONNode(t)
	node.startHTTP(t)
	for _, query := range []string{"", ordinaryRoute} {
		c, path := node.dialJSON(t, "member", identity.RoleMember), jsonBatchPath+query
		c.expect(path, jsonBatchOf(slices.Repeat([]string{"{}"}, 1025)...), "at most 1024")
		longest := fmt.Sprintf("%*s", node.cfg.Limits.Message, jsonBatchOf(slices.Repeat([]string{listedPhoneJSON}, 64)...))
		c.expect(path, longest, `"listed":true`)
		if c.wasChunked != (query == ordinaryRoute) { // only package http sends chunks
			t.Errorf("%s took the other route", path)
		}
		if got := c.post(path, "", longest+" "); !strings.Contains(got, "limits.message") {
			t.Errorf("%s: a body that is too long got %.200s", path, got)
		}
	}
}

func TestChangesApplyToTheNextRequestOnAConnection(t *testing.T) {
	node := newJSONNode(t)
	node.startHTTP(t)
	for path, body := range listedPhoneRequests {
		c := node.dialJSON(t, "guest", identity.RoleMember)
		c.expect(path, body, `"listed":true`)

		today := node.at
		node.at = today.Add(25 * time.Hour)
		if got := c.post(path, "", body); !strings.Contains(got, `"advice"`) || strings.Contains(got, `"listed"`) {
			t.Errorf("%s: after the listing has expired, got %s", path, got)
		}
		node.at = today

		g := node.access.guests["guest"]
		delete(node.access.guests, "guest")
		c.expect(path, body, "send tokens")
		node.access.guests["guest"] = g

		g.usage.Set(&risk.Institution{Stage: risk.StageSuspended, Purposes: risk.AllPurposes})
		c.expect(path, body, `"unenforced":true`)

		node.applyCommand(node.hub, &risk.RevokeCertificate{Fingerprint: risk.Hash(identity.FingerprintOf(c.certificate)), Reason: "lost"}, nil, nil)
		if got := c.post(path, "", body); got != "closed" {
			t.Errorf("%s: after the revocation, got %s", path, got)
		}
	}
}

func TestOverloadRefusesChecksOnBothJSONRoutes(t *testing.T) {
	node := newJSONNode(t)
	node.cfg.Limits.CheckWait = time.Nanosecond
	node.startHTTP(t)
	for path, body := range listedPhoneRequests {
		c, head := node.dialJSON(t, "member", identity.RoleMember), jsonRequestHead(path, "", body)
		c.expect(path, body, `"listed":true`)
		_, _ = io.WriteString(c.conn, head)
		await.Condition(t, "the refusal of a call with a queue behind it", func() bool {
			for range 64 {
				_, _ = node.features.checkService().AdmitCall(t.Context(), &tap.Info{FullMethodName: jsonCheckPath})
			}
			got := c.exchange(body + head)
			return strings.HasPrefix(got, "429 ") && strings.Contains(got, "retryDelay")
		})
		c.exchange(body)
		c.expect(path, body, `"listed":true`)
	}
}

func TestEachCheckOnAConnectionHasItsOwnTraceID(t *testing.T) {
	node := newJSONNode(t)
	node.storeDecisions(t)
	node.startHTTP(t)
	c, reader := node.dialJSON(t, "member", identity.RoleMember), node.dialJSON(t, "member", identity.RoleMember)
	traceIDs := map[string]string{} // by decision id
	for path, body := range listedPhoneRequests {
		for _, digit := range []string{"a", "b", "c", "c", "", "d"} {
			traceID, header := strings.Repeat(digit, 32), ""
			if traceID != "" {
				header = "traceparent: 00-" + traceID + "-00f067aa0ba902b7-01\r\n"
			}
			if strings.HasPrefix(path, jsonBatchPath) {
				traceID = "" // a batch stores none
			}
			traceIDs[decisionIDInJSON.FindStringSubmatch(c.post(path, header, body))[1]] = traceID
		}
	}
	for id, want := range traceIDs {
		var decision string
		await.Condition(t, "the stored decision", func() bool {
			decision = reader.post(apiv1.Decisions_GetDecision_FullMethodName, "", `{"id":"`+id+`"}`)
			return strings.HasPrefix(decision, "200 ")
		})
		_, rest, _ := strings.Cut(decision, `"traceId":"`)
		if got, _, _ := strings.Cut(rest, `"`); got != want {
			t.Errorf("got the trace id %q, want %q", got, want)
		}
	}
}
