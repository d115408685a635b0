//go:build warehouse

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/types/known/structpb"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

var checks = flag.Int("checks", 10_000, "how many payments the nodes check in a test")

// programs is the folder with risknet and risknet-export.
var programs string

func TestMain(m *testing.M) {
	var err error
	if programs, err = os.MkdirTemp("", "risknet-warehouse-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programs)
	if out, err := exec.Command("go", "build", "-o", programs, "../...").CombinedOutput(); err != nil {
		panic(fmt.Sprintf("%v\n%s", err, out))
	}
	m.Run()
}

// tool returns a path in the folder that .ci/warehouse fills.
func tool(t *testing.T, name string) string {
	t.Helper()
	dir := os.Getenv("RISKNET_WAREHOUSE_TOOLS")
	if dir == "" {
		installed.SkipOrFail(t, errors.New("run this test by .ci/warehouse"))
	}
	return filepath.Join(dir, name)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func freeAddress() string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	return listener.Addr().String()
}

const ownRules = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  score: {type: 0..1000, default: -1, meaning: {en: Score, zh: 评分}}
rules:
  - {id: high, phase: [pre, in], when: facts.score >= 980, advice: deny, brake: off, reason: {en: High., zh: 高。}}
  - {id: raised, phase: [pre, in], when: facts.score >= 900, advice: step_up, mode: shadow, reason: {en: Raised., zh: 偏高。}}
`

// network has a hub, and the nodes n2 and n3 of member-1, which has own rules and has listed a merchant.
type network struct {
	t       *testing.T
	dir     string
	profile string
	client  *client.Client
	// withoutOutcomes makes pay report none.
	withoutOutcomes bool
	merchants       int // how many are paid
	nodes           []struct {
		Name, API string
		PID       int
	}
}

// startNetwork takes settings of the nodes, as environment variables.
func startNetwork(t *testing.T, settings ...string) *network {
	n := &network{t: t, dir: t.TempDir(), merchants: 100}
	n.profile = filepath.Join(n.dir, "net/profiles/member-1.yaml")
	for _, setting := range append(settings, "RISKNET_NODE_FEED_READERS=[member-1]") {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
	}
	t.Cleanup(func() { n.risknet("testnet", "down", "--dir", "net") })
	n.risknet("testnet", "up", "--dir", "net", "--institutions", "hub,member-1,member-1")
	t.Setenv(client.ProfileEnv, n.profile)
	var plan struct{ Nodes json.RawMessage }
	n.require(json.Unmarshal(must(os.ReadFile(filepath.Join(n.dir, "net/testnet.json"))), &plan))
	n.require(json.Unmarshal(plan.Nodes, &n.nodes))
	n.nodes = n.nodes[1:]
	n.client = must(dial(n.profile))
	t.Cleanup(n.client.Close)
	n.writeFile("own.yaml", ownRules)
	n.risknet("rules", "publish", "--here", "own.yaml", "--yes")
	n.writeFile("merchants.txt", merchantOf(0)+"\n")
	n.risknet("list", "import", "--kind", "merchant", "--code", "12", "merchants.txt")
	n.writeFile("addresses.txt", "8.8.4.4\n") // so that checks record the tokens of addresses
	n.risknet("list", "import", "--kind", "ip", "--code", "12", "addresses.txt")
	return n
}

func (n *network) require(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) writeFile(name, text string) {
	n.require(os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600))
}

func (n *network) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(programs, program), args...)
	cmd.Dir = n.dir
	return cmd
}

// risknet runs a command, and returns its standard output.
func (n *network) risknet(args ...string) string {
	n.t.Helper()
	var stderr bytes.Buffer
	cmd := n.command("risknet", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		n.t.Fatalf("risknet %v: %v\n%s%s", args, err, out, &stderr)
	}
	return string(out)
}

// exportUntilNow returns the ended process and its output.
func (n *network) exportUntilNow(wantCode int, args ...string) (*os.ProcessState, string) {
	n.t.Helper()
	cmd := n.command("risknet-export", append(args, "--until-now")...)
	out, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != wantCode {
		n.t.Fatalf("risknet-export %v: got the exit code %d, want %d\n%s", args, code, wantCode, out)
	}
	return cmd.ProcessState, string(out)
}

// process runs in the background, until the test ends at the latest.
type process struct{ *exec.Cmd }

func start(t *testing.T, cmd *exec.Cmd) process {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := process{cmd}
	t.Cleanup(func() {
		p.end(syscall.SIGKILL)
		if t.Failed() {
			t.Logf("%s:\n%s", cmd.Path, &out)
		}
	})
	return p
}

func (p process) end(signal os.Signal) {
	_ = p.Process.Signal(signal) // it may have ended
	_ = p.Wait()
}

// payment is what the test knows of a payment without the export.
type payment struct {
	id, merchant string
	amount       int64
	score        int
	answers      []*apiv1.CheckResponse
	results      []string
}

func merchantOf(number int) string { return fmt.Sprintf("0102/%d", 7100+number) }

// request has six identifiers, of which only the merchant repeats.
func (p *payment) request(random *rand.Rand) *apiv1.CheckRequest {
	return &apiv1.CheckRequest{
		Payment: &apiv1.Payment{TransactionId: p.id, Amount: p.amount, Currency: "CNY", Channel: "app", Mcc: "5411", Country: "CN"},
		Facts:   map[string]*structpb.Value{"score": structpb.NewNumberValue(float64(p.score))},
		Subjects: []*apiv1.Subject{
			{Kind: "merchant", Role: "payee", Value: p.merchant},
			{Kind: "terminal", Role: "payee", Value: fmt.Sprintf("0102/t%x", random.Uint64())},
			{Kind: "account", Role: "payer", Value: fmt.Sprintf("0102/a%x", random.Uint64())},
			{Kind: "phone", Role: "payer", Value: fmt.Sprintf("138%08d", random.IntN(1e8))},
			{Kind: "device", Role: "payer", Value: fmt.Sprintf("d-%x", random.Uint64())},
			{Kind: "ip", Value: fmt.Sprintf("%d.%d.%d.%d", 11+random.IntN(80), random.IntN(256), random.IntN(256), 1+random.IntN(254))},
		},
	}
}

const batchSize = 500

// pay checks the payments T-from to T-(to-1) at both nodes in turn, and records their outcomes. The first payment of
// each batch is also checked at the other node.
func (n *network) pay(from, to int) (all []*payment) {
	for first := from; first < to; first += batchSize {
		random := rand.New(rand.NewPCG(1, uint64(first)))
		var batch []*payment
		var requests []*apiv1.CheckRequest
		for i := first; i < min(to, first+batchSize); i++ {
			p := &payment{id: fmt.Sprint("T-", i), merchant: merchantOf(random.IntN(n.merchants)), amount: random.Int64N(50_000), score: random.IntN(1001)}
			batch, requests = append(batch, p), append(requests, p.request(random))
		}
		node := first / batchSize % 2
		n.check(node, batch, requests)
		n.check(1-node, batch[:1], requests[:1])
		if !n.withoutOutcomes {
			n.reportOutcomes(node, batch)
		}
		all = append(all, batch...)
	}
	return all
}

func (n *network) check(node int, batch []*payment, requests []*apiv1.CheckRequest) {
	checker := apiv1.NewChecksClient(must(n.client.Conn(n.nodes[node].API)))
	await.Condition(n.t, "the answers to a batch", func() bool { // a node may shed load, or be starting
		response, _ := checker.CheckBatch(n.t.Context(), &apiv1.CheckBatchRequest{Checks: requests})
		for i, answer := range slices.Backward(response.GetChecks()) {
			if answer.Error == "" {
				batch[i].answers = append(batch[i].answers, answer)
				batch, requests = slices.Concat(batch[:i], batch[i+1:]), slices.Concat(requests[:i], requests[i+1:])
			}
		}
		return len(requests) == 0
	})
}

func (n *network) reportOutcomes(node int, batch []*payment) {
	request := &apiv1.ReportOutcomesRequest{}
	for _, p := range batch {
		p.results = []string{"approved"}
		if p.amount%10 < 3 && p.score >= 900 {
			p.results = append(p.results, "confirmed_fraud")
		}
		if p.amount%10 == 0 && p.score >= 900 {
			p.results = append(p.results, "confirmed_good")
		}
		at := decisionTime(p.answers[len(p.answers)-1])
		for i, result := range p.results {
			request.Outcomes = append(request.Outcomes, &apiv1.PaymentOutcome{
				DecisionId: p.answers[0].DecisionId, Result: result, AtMs: at + int64(i) + 1, Note: "secret-note",
			})
		}
	}
	response := must(apiv1.NewDecisionsClient(must(n.client.Conn(n.nodes[node].API))).ReportOutcomes(n.t.Context(), request))
	for _, result := range response.Results {
		if result.Error != "" {
			n.t.Fatal(result.Error)
		}
	}
}

func decisionTime(answer *apiv1.CheckResponse) (millis int64) {
	must(fmt.Sscanf(answer.DecisionId, "%12x", &millis))
	return millis
}
