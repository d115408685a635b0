package testnet

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// Demo runs a whole network in one process, and prints a step-by-step tour of its features.
type Demo struct {
	Nodes int
	Out   io.Writer
	Log   *slog.Logger
	// Chinese selects Chinese output.
	Chinese bool
	// Stay keeps the network running after the last step, until the context ends. Meanwhile the
	// demo simulates payments, listings and node failures.
	Stay bool
	// Open, if not nil, is called after the last step when Stay is set. It should serve the user
	// interface until the context ends. profiles maps hub, member-1 and so on to the path of a client profile.
	Open func(ctx context.Context, profiles map[string]string) error

	net           *Local
	step          int
	title         explain.Text // of the current step
	begin         time.Time
	lastMessageAt time.Time     // time of the latest output
	setupDuration time.Duration // time until the first node was configured; shows the machine's speed
	listedDomains []string
	clockDelay    atomic.Int64 // how far the nodes' clocks lag, in nanoseconds
	saveCounts    sync.Map     // maps a node's name to the function that node.Environment.Counting has got
	story         *story
	receipt       string // of the last complaint
}

// demoSeed makes the demo's blacklist the same in every run.
const demoSeed = 20250601

// Run runs the demo. The network's files are in a temporary directory that is removed at the end.
func (d *Demo) Run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "risknet-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := d.writePlan(dir); err != nil {
		return err
	}
	defer func() {
		if stopErr := d.net.Stop(); err == nil {
			err = stopErr // keep an earlier error, which is the root cause
		}
	}()
	if err := d.runSteps(ctx); err != nil {
		return err
	}
	if !d.Stay {
		return nil
	}
	d.printStep("the network stays up until Ctrl-C; profiles are in %s/profiles", dir)
	return d.keepRunning(ctx)
}

// writePlan writes the files of the network. If Stay is set, the nodes' clocks start in the past,
// so that the demo can simulate a history of payments.
func (d *Demo) writePlan(dir string) (err error) {
	d.begin = time.Now()
	d.printStep("start %d nodes, each with its own keys, certificate and disk", d.Nodes)
	if d.Stay {
		d.setClockDelay(pastDays * 24 * time.Hour)
	}
	d.story = newStory(d.begin)
	d.net, err = planLocal(Options{
		Dir: dir, Nodes: d.Nodes, Rules: industry.Complete, Now: d.now(), Tune: d.tune, Environment: d.environment,
		minMembers: len(storyMembers), names: d.names(),
	}, d.Log)
	return err
}

func (d *Demo) runSteps(ctx context.Context) error {
	for _, step := range []func(context.Context) error{
		d.start, d.simulatePast, d.importList, d.checkEverywhere, d.addSecondReport, d.terminateMerchant,
		d.publishRule, d.killLeader, d.compareRoots, d.showBenefit,
	} {
		err := step(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return problem.Errorf("step %d, %q: %w", d.step, d.title, err)
		}
	}
	return nil
}

// printStep starts the next step and prints its title.
func (d *Demo) printStep(english string, args ...any) {
	d.step++
	d.title, d.lastMessageAt = i18n.Textf(english, args...), time.Now()
	fmt.Fprintf(d.Out, "\n%d. %s (%.1fs)\n", d.step, d.localize(d.title), time.Since(d.begin).Seconds())
}

// printLine prints a line of the current step. An empty text prints an empty line.
func (d *Demo) printLine(english string, args ...any) {
	d.lastMessageAt = time.Now()
	fmt.Fprintln(d.Out, strings.TrimRight("   "+d.localize(i18n.Textf(english, args...)), " "))
}

// localize returns the text in the language of the demo.
func (d *Demo) localize(text explain.Text) string { return text.In(d.Chinese, nil) }

// start starts the nodes one after the other, and waits until they have elected a leader.
func (d *Demo) start(ctx context.Context) error {
	for _, n := range d.net.Plan.Nodes {
		if err := d.startNode(ctx, n.Name); err != nil {
			return err
		}
	}
	for _, n := range d.net.Plan.Nodes {
		if err := d.awaitReady(ctx, n.Name); err != nil {
			return err
		}
	}
	if err := d.await(ctx, i18n.Textf("all planned voters to become voters"), d.net.awaitPlannedVoters); err != nil {
		return err
	}
	leader, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	var owners []string
	for _, n := range d.net.Plan.Nodes {
		owners = append(owners, n.Name+" "+d.nameOf(n.Institution))
	}
	d.printLine("each node belongs to a made-up institution: %s; the first is the hub, which runs the network", strings.Join(owners, ", "))
	d.printLine("the nodes have elected %s as their leader; a starter rule set is active", leader)
	return nil
}

func (d *Demo) startNode(ctx context.Context, name string) error {
	return d.await(ctx, i18n.Textf("%s to open its files", name), func(ctx context.Context) error { return d.net.start(ctx, name) })
}

func (d *Demo) awaitReady(ctx context.Context, name string) error {
	return d.await(ctx, i18n.Textf("%s to be ready", name), func(ctx context.Context) error { return d.net.AwaitReady(ctx, name) })
}

// awaitLeader returns the name of the leader. On a busy machine there may be none for a moment.
func (d *Demo) awaitLeader(ctx context.Context) (leader string, err error) {
	err = d.await(ctx, i18n.Textf("a leader to be elected"), func(ctx context.Context) error {
		return d.net.pollUntil(ctx, func() bool { leader = d.net.Leader(); return leader != "" })
	})
	return leader, err
}

// demoList returns the demo's small blacklist. Its domains end in .example, which is reserved for
// documentation, so they belong to nobody.
func demoList() []string {
	r := rand.New(rand.NewPCG(demoSeed, 1))
	var list []string
	for i := range 200 {
		list = append(list, fmt.Sprintf("shop-%03d-%04d.example", i, r.IntN(10_000)))
	}
	return list
}

func (d *Demo) importList(ctx context.Context) error {
	d.listedDomains = demoList()
	d.printStep("%s reports %d fake web shops to its own node", d.nameOf(acquirer), len(d.listedDomains))
	return d.report(ctx, acquirer, d.listedDomains)
}

// addSecondReport shows that a second, independent report makes the advice stricter. That report
// comes from the hub, which operates the network.
func (d *Demo) addSecondReport(ctx context.Context) error {
	d.printStep("the hub has its own fraud case involving one of these shops, and also reports that shop")
	if err := d.report(ctx, hubName, d.listedDomains[7:8]); err != nil {
		return err
	}
	for _, planned := range d.net.Plan.Nodes {
		c, err := d.net.Client(planned.Institution, planned.Name)
		if err != nil {
			return err
		}
		err = d.checkDomain(ctx, c, planned.Name, d.listedDomains[7], true)
		c.Close()
		if err != nil {
			return err
		}
	}
	d.printLine("deny: refuse the payment, because two institutions have independently reported the shop")
	return nil
}

// report submits domains to an institution's own node, and waits until every node has the listings.
func (d *Demo) report(ctx context.Context, institution string, domains []string) error {
	var result client.ImportResult
	err := d.await(ctx, i18n.Textf("the report to be accepted"), func(ctx context.Context) (err error) {
		result, err = d.importDomains(ctx, institution, domains)
		return err
	})
	if err != nil {
		return err
	}
	if err := d.awaitSize(ctx, result.Size); err != nil {
		return err
	}
	d.printLine("every node now has %s", i18n.Count(int(result.Accepted), "new listing"))
	return nil
}

func (d *Demo) importDomains(ctx context.Context, institution string, domains []string) (emptyResult client.ImportResult, err error) {
	template := client.NewReport(risk.KindDomain, d.now())
	if err := template.Set("code", "3"); err != nil { // the type of risk; see docs/reference/codes.md
		return emptyResult, err
	}
	return d.importValues(ctx, institution, template, domains)
}

// importValues reports identifiers of one kind. All other fields come from the template.
func (d *Demo) importValues(ctx context.Context, institution string, template client.Report, values []string) (client.ImportResult, error) {
	return d.importText(ctx, institution, template, strings.Join(values, "\n"), client.RowOptions{Format: client.FormatValues})
}

// importText reports the rows of a file that has this text.
func (d *Demo) importText(ctx context.Context, institution string, template client.Report, text string, options client.RowOptions) (emptyResult client.ImportResult, err error) {
	c, err := d.net.Client(institution, "")
	if err != nil {
		return emptyResult, err
	}
	defer c.Close()
	r, err := d.reporter(ctx, c)
	if err != nil {
		return emptyResult, err
	}
	return r.report(ctx, template, text, options)
}

// awaitSize waits until the ledger of every running node has at least size entries.
func (d *Demo) awaitSize(ctx context.Context, size uint64) error {
	return d.await(ctx, i18n.Textf("every node's ledger to reach %d entries", size), func(ctx context.Context) error {
		return d.net.awaitSize(ctx, size)
	})
}

func (d *Demo) checkEverywhere(ctx context.Context) error {
	d.printStep("should a payment to one of these shops be allowed? Every node answers from its own copy of the blacklist")
	if err := d.checkAll(ctx, "pay."+d.listedDomains[7], "shop.example.org"); err != nil {
		return err
	}
	d.printLine("allow: the payment may proceed")
	d.printLine("step_up: verify the payer first; this is the strictest advice when only one institution has reported the shop")
	return nil
}

// checkAll checks a listed and an unlisted domain at each running node.
func (d *Demo) checkAll(ctx context.Context, listed, unlisted string) error {
	for _, planned := range d.net.Plan.Nodes {
		if d.net.Node(planned.Name) == nil {
			continue
		}
		c, err := d.net.Client(planned.Institution, planned.Name)
		if err != nil {
			return err
		}
		err = errors.Join(d.checkDomain(ctx, c, planned.Name, listed, true), d.checkDomain(ctx, c, planned.Name, unlisted, false))
		c.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDomain checks a domain at the named node and prints the answer. It returns an error if the
// answer does not match wantListed.
func (d *Demo) checkDomain(ctx context.Context, c *client.Client, name, domain string, wantListed bool) error {
	q := client.Question{IsLookUp: true}
	if err := q.Set("payee.domain", domain); err != nil {
		return err
	}
	var answer *apiv1.CheckResponse
	err := d.await(ctx, i18n.Textf("%s to answer a check", name), func(ctx context.Context) (err error) {
		answer, err = c.Check(ctx, &q)
		return err
	})
	if err != nil {
		return err
	}
	reason := firstReason(answer, i18n.Textf("it is not listed"))
	d.printLine("%s: %-28s %-8s %s", name, domain, answer.Advice, reason)
	if answer.Listed != wantListed {
		return fmt.Errorf("%s: %s: got listed=%v, want %v", name, domain, answer.Listed, wantListed)
	}
	return nil
}

// demoRule has a lower limit than the starter rule night-large, so that it changes an answer.
const demoRule = `
  - id: demo-night-large
    phase: pre
    when: payment.currency == "CNY" && payment.amount >= 500000 && payment.hour < 6
    advice: step_up
    reason:
      en: Payment of 5,000 yuan or more between midnight and 6 a.m.
      zh: 夜间大额交易
    mode: on
`

func (d *Demo) publishRule(ctx context.Context) error {
	d.printStep("the hub publishes a rule: between midnight and 6 a.m., verify the payer if the amount is 5,000 yuan or more")
	if err := d.checkNightPayment(ctx, risk.Allow); err != nil {
		return err
	}
	version, err := d.publishRuleSet(ctx, append(slices.Clone(industry.Complete), demoRule...))
	if err != nil {
		return err
	}
	d.printLine("rule set %d is active on every node", version)
	return d.checkNightPayment(ctx, risk.StepUp)
}

// checkNightPayment checks a payment that only demoRule stops, and prints the answer. It returns an
// error if the advice is not the wanted one.
func (d *Demo) checkNightPayment(ctx context.Context, want risk.Advice) error {
	// The starter rules read the hour at UTC+8, where 18:00 UTC is two in the morning.
	lastNight := d.now().Truncate(24 * time.Hour).Add(-6 * time.Hour)
	q := client.Question{IsLookUp: true, Payment: &apiv1.Payment{Amount: 800_000, Currency: "CNY", TimeMs: lastNight.UnixMilli()}}
	if err := q.Set("payee.domain", "shop.example.org"); err != nil {
		return err
	}
	var answer *apiv1.CheckResponse
	err := d.withHubClient(ctx, i18n.Textf("%s to answer a check", d.anyRunningNode()), func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Check(ctx, &q)
		return err
	})
	if err != nil {
		return err
	}
	d.printLine("8,000 yuan at 2 a.m.: %-8s %s", answer.Advice, firstReason(answer, i18n.Textf("no rule applies")))
	if answer.Advice != want.String() {
		return fmt.Errorf("the payment at night got the advice %s, want %s", answer.Advice, want)
	}
	return nil
}

// firstReason returns the text of an answer's first reason, or fallback if it has none.
func firstReason(answer *apiv1.CheckResponse, fallback explain.Text) explain.Text {
	if len(answer.Reasons) == 0 {
		return fallback
	}
	return explain.Textf(answer.Reasons[0].Text, answer.Reasons[0].TextZh)
}

// anyRunningNode returns the name of a running node, or "" if there is none.
func (d *Demo) anyRunningNode() string {
	for _, planned := range d.net.Plan.Nodes {
		if d.net.Node(planned.Name) != nil {
			return planned.Name
		}
	}
	return ""
}

// publishRuleSet publishes and activates a rule set, and waits until every node has it.
func (d *Demo) publishRuleSet(ctx context.Context, source []byte) (version uint32, err error) {
	body := risk.NewBody(source)
	item := risk.Item{Op: risk.ItemDocument, Commitment: body.Commit()}
	if err := d.sendHubCommand(ctx, &risk.PublishRules{Hash: sha256.Sum256(source)}, []risk.Item{item}, []risk.Body{body}); err != nil {
		return 0, err
	}
	err = d.withHubClient(ctx, i18n.Textf("the rule set's version"), func(ctx context.Context, c *client.Client) error {
		sets, err := c.RuleSets(ctx)
		for _, set := range sets.GetRuleSets() {
			version = max(version, set.Version) // only the demo publishes, so the newest is ours
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return version, d.sendHubCommand(ctx, &risk.ActivateRules{Version: version}, nil, nil)
}

// sendHubCommand sends a command signed by the hub, and waits until every node has applied it.
func (d *Demo) sendHubCommand(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) error {
	var receipt *apiv1.Receipt
	err := d.withHubClient(ctx, i18n.Textf("a leader to accept the hub's command"), func(ctx context.Context, c *client.Client) error {
		hub, err := d.reporter(ctx, c)
		if err != nil {
			return err
		}
		receipt, err = hub.Do(ctx, params, items, bodies)
		return err
	})
	if err != nil {
		return err
	}
	return d.awaitSize(ctx, receipt.Leaf+1)
}

// withHubClient calls work with a client that uses the hub's profile and is connected to a running
// node.
func (d *Demo) withHubClient(ctx context.Context, description explain.Text, work func(context.Context, *client.Client) error) error {
	c, err := d.net.Client(hubName, d.anyRunningNode())
	if err != nil {
		return err
	}
	defer c.Close()
	return d.await(ctx, description, func(ctx context.Context) error { return work(ctx, c) })
}

func (d *Demo) killLeader(ctx context.Context) error {
	if d.Nodes < 3 {
		d.printStep("skip killing the leader: with fewer than three nodes, no majority would remain")
		return nil
	}
	leader, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	d.printStep("kill the leader %s; the other nodes keep answering checks and elect a new leader", leader)
	if err := d.awaitLocal(ctx, i18n.Textf("%s to stop", leader), func(context.Context) error { return d.net.Kill(leader) }); err != nil {
		return err
	}
	if err := d.checkAll(ctx, d.listedDomains[42], "shop.example.org"); err != nil {
		return err
	}
	version, err := d.publishRuleSet(ctx, industry.Complete)
	if err != nil {
		return err
	}
	next, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	d.printLine("%s is the new leader, and the network still accepts changes: the hub has published the starter rules again, as rule set %d", next, version)
	d.printStep("restart %s; it catches up with the other nodes", leader)
	if err := d.startNode(ctx, leader); err != nil {
		return err
	}
	if err := d.awaitReady(ctx, leader); err != nil {
		return err
	}
	return d.checkAll(ctx, d.listedDomains[42], "shop.example.org")
}

func (d *Demo) compareRoots(ctx context.Context) error {
	d.printStep("all nodes have the same ledger, as their matching root hashes show")
	var heads []risk.Head
	err := d.await(ctx, i18n.Textf("all ledgers to reach the same size"), func(ctx context.Context) error {
		return d.net.pollUntil(ctx, func() bool {
			heads = d.net.heads()
			return !slices.ContainsFunc(heads, func(h risk.Head) bool { return h.Size != heads[0].Size })
		})
	})
	if err != nil {
		return err
	}
	for i, head := range heads {
		d.printLine("%s: %d entries, root %s", d.net.Plan.Nodes[i].Name, head.Size, head.Root)
	}
	if len(slices.Compact(heads)) != 1 {
		return errors.New("the roots differ: a replica has diverged")
	}
	return nil
}
