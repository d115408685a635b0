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
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// Demo is a whole network in one process that shows what it does.
type Demo struct {
	Nodes int
	Out   io.Writer
	Log   *slog.Logger
	// Chinese tells the story in Chinese.
	Chinese bool
	// Stay keeps the network up after the story until the context ends, with payments, listings and failures of a node.
	Stay bool
	// Open, if set, is called when the network stays. It serves people under the profiles, which are files by
	// institution, until the context ends.
	Open func(ctx context.Context, profiles map[string]string) error

	net           *Local
	step          int
	title         explain.Text // of the step
	begin         time.Time
	lastMessageAt time.Time     // when it last said something
	startDuration time.Duration // time to make the nodes' keys on this machine
	listed        []string
	eventTimes    eventTimes // of the events after the story; zero means defaultEventTimes
	pastResults
}

// demoSeed makes the demo's list the same every time.
const demoSeed = 20250601

// Run tells the story. The network's files are in a temporary directory that is
// removed at the end.
func (d *Demo) Run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "risknet-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := d.plan(dir); err != nil {
		return err
	}
	defer func() {
		if stopped := d.net.Stop(); err == nil {
			err = stopped // otherwise err already says why a node died
		}
	}()
	if err := d.story(ctx); err != nil {
		return err
	}
	if !d.Stay {
		return nil
	}
	d.say("the network stays up until Ctrl-C; profiles are in %s/profiles", "网络继续运行，按 Ctrl-C 结束；配置文件在 %s/profiles", dir)
	return d.keepRunning(ctx)
}

// plan writes the files of the network. If the demo stays, the clocks of its nodes begin in the past.
func (d *Demo) plan(dir string) (err error) {
	d.begin = time.Now()
	d.say("start %d nodes, each with its own keys, certificate and disk", "启动 %d 个节点，各有自己的密钥、证书和磁盘", d.Nodes)
	if d.Stay {
		d.setClockDelay(pastDays * 24 * time.Hour)
	}
	d.net, err = planLocal(Options{Dir: dir, Nodes: d.Nodes, Rules: industry.Source, Now: d.now(), Tune: d.tune, Environment: d.environment}, d.Log)
	return err
}

func (d *Demo) story(ctx context.Context) error {
	for _, chapter := range []func(context.Context) error{
		d.addPastPayments, d.start, d.simulatePast, d.importList, d.checkEverywhere, d.confirm, d.publishRule, d.killLeader, d.equalRoots, d.showBenefit,
	} {
		err := chapter(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return bilingual.Errorf("第 %d 步“%s”出错：%v", "step %d, %q: %w", d.step, d.title, err)
		}
	}
	return nil
}

// say prints the title of the next step.
func (d *Demo) say(english, chinese string, args ...any) {
	d.step++
	d.title, d.lastMessageAt = explain.Textf(english, chinese, args...), time.Now()
	fmt.Fprintf(d.Out, "\n%d. %s (%.1fs)\n", d.step, d.words(d.title), time.Since(d.begin).Seconds())
}

// tell prints a line of the current step. An empty text prints an empty line.
func (d *Demo) tell(english, chinese string, args ...any) {
	d.lastMessageAt = time.Now()
	fmt.Fprintln(d.Out, strings.TrimRight("   "+d.words(explain.Textf(english, chinese, args...)), " "))
}

// words puts a text into the language of the story.
func (d *Demo) words(text explain.Text) string {
	if d.Chinese {
		return text.Chinese()
	}
	return text.String()
}

// start brings the nodes of the plan up, one after the other.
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
	if err := d.await(ctx, explain.Textf("every voter to get its vote", "各投票节点获得投票权"), d.net.awaitVotes); err != nil {
		return err
	}
	leader, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	var owners []string
	for _, n := range d.net.Plan.Nodes {
		owners = append(owners, n.Name+" "+n.Institution)
	}
	d.tell("each institution runs its own node: %s (the hub is the clearing house)", "各机构运行自己的节点：%s（hub 是清算机构）", strings.Join(owners, ", "))
	d.tell("the nodes have elected %s as their leader; a starter set of rules is in force", "各节点选出 %s 为主节点；初始规则集已生效", leader)
	return nil
}

func (d *Demo) startNode(ctx context.Context, name string) error {
	return d.await(ctx, explain.Textf("%s to open its files", "%s 打开数据文件", name), func(ctx context.Context) error { return d.net.start(ctx, name) })
}

func (d *Demo) awaitReady(ctx context.Context, name string) error {
	return d.await(ctx, explain.Textf("%s to be ready", "%s 就绪", name), func(ctx context.Context) error { return d.net.AwaitReady(ctx, name) })
}

// awaitLeader returns the name of the leader. On a busy machine there may be none for a moment.
func (d *Demo) awaitLeader(ctx context.Context) (leader string, err error) {
	err = d.await(ctx, explain.Textf("a node to lead", "选出主节点"), func(ctx context.Context) error {
		return d.net.until(ctx, func() bool { leader = d.net.Leader(); return leader != "" })
	})
	return leader, err
}

// demoList is the demo's own small blacklist, from addresses and names that are
// kept for documentation and belong to nobody.
func demoList() []string {
	r := rand.New(rand.NewPCG(demoSeed, 1))
	var list []string
	for i := range 200 {
		list = append(list, fmt.Sprintf("shop-%03d-%04d.example", i, r.IntN(10_000)))
	}
	return list
}

func (d *Demo) importList(ctx context.Context) error {
	d.listed = demoList()
	d.say("%s reports %d fake web shops to its own node", "%s 向自己的节点报送 %d 家虚假网店", d.member(1), len(d.listed))
	return d.report(ctx, d.member(1), d.listed)
}

// confirm is what a second, independent voice does.
func (d *Demo) confirm(ctx context.Context) error {
	d.say("the hub has a case of its own about one of these shops, and reports it too", "清算机构自己的案件也涉及其中一家网店，同样报送")
	if err := d.report(ctx, hubName, d.listed[7:8]); err != nil {
		return err
	}
	for _, planned := range d.net.Plan.Nodes {
		c, err := d.net.Client(planned.Institution, planned.Name)
		if err != nil {
			return err
		}
		err = d.expect(ctx, c, planned.Name, d.listed[7], true)
		c.Close()
		if err != nil {
			return err
		}
	}
	d.tell("deny: refuse the payment, because two institutions have reported the shop independently of each other",
		"deny（拒绝）：两家机构各自独立报送了这家网店，应拒绝交易")
	return nil
}

// report reports domains to an institution's own node, and waits until all know.
func (d *Demo) report(ctx context.Context, institution string, domains []string) error {
	var result client.ImportResult
	err := d.await(ctx, explain.Textf("the report to be taken", "报送被受理"), func(ctx context.Context) (err error) {
		result, err = d.importDomains(ctx, institution, domains)
		return err
	})
	if err != nil {
		return err
	}
	if err := d.awaitSize(ctx, result.Size); err != nil {
		return err
	}
	d.tell("every node has %[1]s now", "每个节点都已有这 %[2]s 条新的名单记录", explain.FormatCount(int(result.Accepted), "new listing"), explain.FormatNumber(result.Accepted))
	return nil
}

func (d *Demo) importDomains(ctx context.Context, institution string, domains []string) (none client.ImportResult, err error) {
	template := client.NewReport(risk.KindDomain, d.now())
	if err := template.Set("code", "3"); err != nil {
		return none, err
	}
	return d.importValues(ctx, institution, template, domains)
}

// importValues reports identifiers of one kind. All other fields come from the template.
func (d *Demo) importValues(ctx context.Context, institution string, template client.Report, values []string) (none client.ImportResult, err error) {
	c, err := d.net.Client(institution, "")
	if err != nil {
		return none, err
	}
	defer c.Close()
	r, err := d.reporter(ctx, c)
	if err != nil {
		return none, err
	}
	return r.report(ctx, template, values...)
}

// member gives a member that exists at every number of nodes.
func (d *Demo) member(i int) string { return institutionOf(min(i, max(1, d.Nodes-1))) }

// awaitSize waits until every running node shows a size.
func (d *Demo) awaitSize(ctx context.Context, size uint64) error {
	return d.await(ctx, explain.Textf("every node to reach size %d", "每个节点的账本达到 %d 条", size), func(ctx context.Context) error {
		return d.net.awaitSize(ctx, size)
	})
}

func (d *Demo) checkEverywhere(ctx context.Context) error {
	d.say("may a payment to such a shop go on? Every node answers from its own copy of the blacklist", "向这样的网店付款，能不能放行？每个节点都凭自己的黑名单副本回答")
	if err := d.checkAll(ctx, "pay."+d.listed[7], "shop.example.org"); err != nil {
		return err
	}
	d.tell("allow: the payment may go on", "allow（放行）：交易可以继续")
	d.tell("step_up: verify the payer first; one institution alone has reported the shop, so the advice goes no further",
		"step_up（远程核身）：先核验付款人身份；只有一家机构报送时，最严只建议到这一级")
	return nil
}

// checkAll asks each running node about a listed and a clean domain.
func (d *Demo) checkAll(ctx context.Context, bad, good string) error {
	for _, planned := range d.net.Plan.Nodes {
		if d.net.Node(planned.Name) == nil {
			continue
		}
		c, err := d.net.Client(planned.Institution, planned.Name)
		if err != nil {
			return err
		}
		err = errors.Join(d.expect(ctx, c, planned.Name, bad, true), d.expect(ctx, c, planned.Name, good, false))
		c.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *Demo) expect(ctx context.Context, c *client.Client, name, domain string, listed bool) error {
	var q client.Question
	if err := q.Set("payee.domain", domain); err != nil {
		return err
	}
	var answer *apiv1.CheckResponse
	err := d.await(ctx, explain.Textf("%s to answer a check", "%s 应答查询", name), func(ctx context.Context) (err error) {
		answer, err = c.Check(ctx, &q)
		return err
	})
	if err != nil {
		return err
	}
	why := explain.Textf("it is not listed", "不在名单上")
	if len(answer.Reasons) > 0 {
		why = explain.Textf(answer.Reasons[0].Text, answer.Reasons[0].TextZh)
	}
	const columns = "%s: %-28s %-8s %s"
	d.tell(columns, columns, name, domain, answer.Advice, why)
	if answer.Listed != listed {
		return fmt.Errorf("%s: %s: listed is %v, expected %v", name, domain, answer.Listed, listed)
	}
	return nil
}

const demoRule = `
  - id: demo-night-large
    phase: pre
    when: payment.currency == "CNY" && payment.amount >= 5000000 && payment.hour < 6
    advice: step_up
    reason:
      en: A payment of 50,000 yuan or more between midnight and six
      zh: 夜间大额交易
    mode: on
`

func (d *Demo) publishRule(ctx context.Context) error {
	d.say("the hub publishes a rule: from midnight to six, verify the payer of 50,000 yuan or more",
		"清算机构发布一条规则：零点至六点，单笔 50,000 元及以上的交易须先核验付款人")
	version, err := d.publish(ctx, append(slices.Clone(industry.Source), demoRule...))
	if err != nil {
		return err
	}
	d.tell("rule set %d is in force on every node", "规则集 %d 已在每个节点生效", version)
	return nil
}

// anyNode names a node that runs.
func (d *Demo) anyNode() string {
	for _, planned := range d.net.Plan.Nodes {
		if d.net.Node(planned.Name) != nil {
			return planned.Name
		}
	}
	return ""
}

// publish brings a rule set in force and waits until every node has it.
func (d *Demo) publish(ctx context.Context, source []byte) (version uint32, err error) {
	body := risk.NewBody(source)
	item := risk.Item{Op: risk.ItemDocument, Commitment: body.Commit()}
	if err := d.command(ctx, &risk.PublishRules{Hash: sha256.Sum256(source)}, []risk.Item{item}, []risk.Body{body}); err != nil {
		return 0, err
	}
	err = d.ask(ctx, explain.Textf("the rule set's version", "返回规则集版本"), func(ctx context.Context, c *client.Client) error {
		sets, err := c.RuleSets(ctx)
		for _, set := range sets.GetRuleSets() {
			version = max(version, set.Version) // nobody else publishes here
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return version, d.command(ctx, &risk.ActivateRules{Version: version}, nil, nil)
}

// command has the hub send a command, and waits until every node has applied it.
func (d *Demo) command(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) error {
	var receipt *apiv1.Receipt
	err := d.ask(ctx, explain.Textf("a leader to take the hub's command", "主节点受理清算机构的命令"), func(ctx context.Context, c *client.Client) error {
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

// ask runs work with a client of the hub at a running node.
func (d *Demo) ask(ctx context.Context, what explain.Text, work func(context.Context, *client.Client) error) error {
	c, err := d.net.Client(hubName, d.anyNode())
	if err != nil {
		return err
	}
	defer c.Close()
	return d.await(ctx, what, func(ctx context.Context) error { return work(ctx, c) })
}

func (d *Demo) killLeader(ctx context.Context) error {
	if d.Nodes < 3 {
		d.say("with fewer than three nodes there is no majority without the leader, so none is killed", "节点少于三个时，停掉主节点就没有多数，因此不演示故障")
		return nil
	}
	leader, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	d.say("kill the leader %s; the other nodes go on answering, and elect another", "主节点 %s 突然停机；其他节点照常应答，并选出新的主节点", leader)
	if err := d.awaitLocal(ctx, explain.Textf("%s to end", "%s 停止", leader), func(context.Context) error { return d.net.Kill(leader) }); err != nil {
		return err
	}
	if err := d.checkAll(ctx, d.listed[42], "shop.example.org"); err != nil {
		return err
	}
	version, err := d.publish(ctx, industry.Source)
	if err != nil {
		return err
	}
	next, err := d.awaitLeader(ctx)
	if err != nil {
		return err
	}
	d.tell("%s leads now, and the network takes changes as before: the hub has published the starter rules again, as rule set %d",
		"%s 成为主节点，网络照常接受变更：清算机构重新发布了初始规则，即规则集 %d", next, version)
	d.say("start %s again; it catches up", "重新启动 %s；它会补齐数据", leader)
	if err := d.startNode(ctx, leader); err != nil {
		return err
	}
	if err := d.awaitReady(ctx, leader); err != nil {
		return err
	}
	return d.checkAll(ctx, d.listed[42], "shop.example.org")
}

func (d *Demo) equalRoots(ctx context.Context) error {
	d.say("all nodes have the same ledger: one hash over all of it, the root, shows that", "所有节点的账本完全一致：对整个账本计算的根哈希可以证明")
	var heads []risk.Head
	err := d.await(ctx, explain.Textf("all nodes to be at one size", "所有节点的账本条数一致"), func(ctx context.Context) error {
		return d.net.until(ctx, func() bool {
			heads = d.net.heads()
			return !slices.ContainsFunc(heads, func(h risk.Head) bool { return h.Size != heads[0].Size })
		})
	})
	if err != nil {
		return err
	}
	for i, head := range heads {
		d.tell("%s: %d entries, root %s", "%s：%d 条，根哈希 %s", d.net.Plan.Nodes[i].Name, head.Size, head.Root)
	}
	if len(slices.Compact(heads)) != 1 {
		return errors.New("the roots differ: a replica has diverged")
	}
	return nil
}
