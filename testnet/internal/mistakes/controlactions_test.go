package mistakes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// controlStep is an action with its arguments. A step that finds nothing to act on does nothing.
type controlStep struct {
	action  string
	side    int // 0 or 1: the bank's node
	variant int // each action has its own meaning for it
}

// controlActions has the weights with which faults and controls meet often.
var controlActions = []struct {
	name   string
	weight int
	run    func(g *controlGame, at *sibling, variant int)
}{
	{"publish rule", 3, (*controlGame).publishRule},
	{"import list", 3, (*controlGame).importList},
	{"put exception", 3, (*controlGame).putException},
	{"renew", 2, (*controlGame).renew},
	{"cut", 3, (*controlGame).cut},
	{"heal", 2, (*controlGame).heal},
	{"stop", 2, (*controlGame).stop},
	{"start", 4, (*controlGame).restart},
	{"lose disk", 3, (*controlGame).loseDisk},
	{"accept loss", 2, (*controlGame).acceptLoss},
	{"suspend", 1, (*controlGame).suspend},
	{"resume", 2, (*controlGame).resume},
	{"open epoch", 2, (*controlGame).openEpoch},
	{"close epoch", 2, (*controlGame).closeEpoch},
	{"pass seconds", 3, (*controlGame).passSeconds},
	{"pass days", 3, (*controlGame).passDays},
	{"repair", 1, (*controlGame).repair},
}

// playStep reports whether the step has acted.
func (g *controlGame) playStep(s controlStep) bool {
	told := len(g.story)
	for _, action := range controlActions {
		if action.name == s.action {
			action.run(g, g.siblings[s.side], s.variant)
		}
	}
	if len(g.story) == told {
		return false
	}
	g.counts["step: "+s.action]++
	g.verifyControls()
	return true
}

func pick[T any](variant int, choices ...T) T { return choices[variant%len(choices)] }

const ownRuleSet = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: %s, phase: [pre, in], when: payment.amount == %d, advice: deny, reason: {en: Refused., zh: 拒绝。}}
`

// publishRule replaces the own rule set.
func (g *controlGame) publishRule(at *sibling, _ int) {
	if !at.isUp() {
		return
	}
	time.Sleep(time.Millisecond) // of two sets from the same millisecond, either may win
	c := g.newControl(ownRule)
	g.tell("%s publishes %v", at.Name, c)
	source := fmt.Appendf(nil, ownRuleSet, c.ruleID(), c.amount())
	before := must(at.client.OwnRules(g.ctx, ""))
	call := &apiv1.OwnRulesCall{After: before.InForce().GetId(), Change: &apiv1.OwnRulesCall_Source{Source: source}}
	must(at.client.ChangeOwnRules(g.ctx, call))
	g.controls = slices.DeleteFunc(g.controls, func(old *control) bool { return old.kind == ownRule })
	g.addControl(c, at)
}

func (g *controlGame) importList(at *sibling, variant int) {
	if at.isUp() {
		g.putInForce(g.newControl(ownList), at, variant)
	}
}

func (g *controlGame) putException(at *sibling, variant int) {
	if at.isUp() {
		g.putInForce(g.newControl(strictException), at, variant)
	}
}

// renew imports the oldest list again, or puts the oldest exception again.
func (g *controlGame) renew(at *sibling, variant int) {
	i := slices.IndexFunc(g.controls, func(c *control) bool { return c.kind != ownRule })
	if i < 0 || !at.isUp() {
		return
	}
	old := g.controls[i]
	g.controls = slices.Delete(g.controls, i, i+1)
	g.putInForce(&control{kind: old.kind, number: old.number}, at, variant)
}

// putInForce imports a list as `list import --only-here deny --sync` does, or puts an exception.
func (g *controlGame) putInForce(c *control, at *sibling, variant int) {
	days := pick(variant, 30, 30, 10, 170)
	g.tell("%s gets %v for %d days", at.Name, c, days)
	c.endsAt, c.epoch = wallclock.Now().Add(time.Duration(days)*day), g.newestEpoch
	c.madeOn = dayOf(wallclock.Now())
	keys := must(at.client.FreshKeyring(g.ctx))
	token := must(keys.ListingToken(risk.KindMerchant, c.merchant())).Token
	if c.kind == ownList {
		head := &apiv1.OwnList{Source: c.String(), Advice: "deny", Entries: 1, Epoch: uint32(c.epoch), Sync: true}
		group := &apiv1.OwnListGroup{Kind: "merchant", ExpiresAtMs: c.endsAt.UnixMilli(), Tokens: token[:]}
		parts := []*apiv1.OwnListPart{{Groups: []*apiv1.OwnListGroup{group}}}
		c.importID = must(at.client.ImportOwnList(g.ctx, head, parts)).Changed.Id
	} else {
		must(at.client.PutOverride(g.ctx, client.Exception{
			Kind: risk.KindMerchant, Value: c.merchant(), Advice: risk.Deny, Until: c.endsAt, Comment: c.String(),
		}))
	}
	g.addControl(c, at)
}

func (g *controlGame) cut(*sibling, int) {
	if g.isCut {
		return
	}
	g.tell("the link between the siblings is cut")
	g.recordSeparation()
	g.setCut(true)
}

func (g *controlGame) heal(*sibling, int) {
	if !g.isCut {
		return
	}
	g.tell("the cut heals")
	g.setCut(false)
}

func (g *controlGame) stop(at *sibling, _ int) {
	if !at.isUp() {
		return
	}
	g.tell("%s stops", at.Name)
	g.stopSibling(at)
}

func (g *controlGame) restart(at *sibling, _ int) {
	if at.isUp() {
		return
	}
	g.tell("%s starts", at.Name)
	g.startSibling(at)
	g.awaitLedger()
	g.payFor(time.Second, shortPause)
	g.payFor(copyTime, time.Second)
}

// loseDisk deletes a node's data, mostly with its anchor, and starts the node again. Beside a healthy
// sibling, the node must recover without a person.
func (g *controlGame) loseDisk(at *sibling, variant int) {
	wasUndisturbed := g.isUndisturbed
	if wasUndisturbed {
		g.payFor(copyTime, time.Second) // a cut may have healed just now
	}
	g.stop(at, 0)
	dirs := pick(variant, []string{"data", "anchor"}, []string{"data", "anchor"}, []string{"data"})
	g.tell("%s loses %v", at.Name, dirs)
	for _, dir := range dirs {
		mustSucceed(os.RemoveAll(filepath.Join(at.Dir, dir)))
	}
	g.verifyControls() // this shows what the other node had received
	g.recordLoss(at)
	g.restart(at, 0)
	if wasUndisturbed {
		g.verifyHealth()
	}
}

// acceptLoss closes the inbox entry about a node's lost disk.
func (g *controlGame) acceptLoss(at *sibling, _ int) {
	if !at.isUp() {
		return
	}
	var entry *apiv1.InboxEntry
	eventually("a node that is not ready asks a person", lag, func() error {
		if entry = g.findOpenLoss(at); entry != nil {
			return nil
		}
		return at.process.Ready()
	})
	if entry == nil {
		return
	}
	g.tell("a person accepts the loss at %s", at.Name)
	must(at.client.HandleEntry(g.ctx, &apiv1.HandleEntryRequest{Id: entry.Id, State: "done", By: "li"}))
	g.recordAcceptance()
	eventually("an accepted loss makes the node ready", lag, at.process.Ready)
}

func (g *controlGame) suspend(*sibling, int) {
	if g.isSuspended {
		return
	}
	g.tell("the hub suspends the bank")
	g.isSuspended = true
	g.sendAsHub(&risk.ChangeStage{Reporter: g.reporter, To: risk.StageSuspended, Comment: "fee dispute"})
}

func (g *controlGame) resume(*sibling, int) {
	if !g.isSuspended {
		return
	}
	g.tell("the hub ends the suspension")
	g.isSuspended = false
	g.sendAsHub(&risk.ChangeStage{Reporter: g.reporter, To: risk.StageLive, Comment: "fee paid"})
}

func (g *controlGame) openEpoch(*sibling, int) {
	if g.oldestEpoch < g.newestEpoch || g.newestEpoch == lastEpoch {
		return
	}
	key := g.tokenKeys[g.newestEpoch]
	g.newestEpoch = key.Epoch
	g.tell("the hub opens epoch %d", key.Epoch)
	g.sendAsHub(&risk.OpenEpoch{Epoch: key.Epoch, Commitment: risk.CommitEpochKey(key.Secret)})
}

// closeEpoch acts like `epoch close --anyway`.
func (g *controlGame) closeEpoch(*sibling, int) {
	closed := g.oldestEpoch
	if closed == g.newestEpoch {
		return
	}
	g.oldestEpoch = g.newestEpoch
	g.tell("the hub closes epoch %d", closed)
	g.sendAsHub(&risk.CloseEpoch{Epoch: closed})
}

func (g *controlGame) sendAsHub(command risk.Params) {
	must(g.hub.author.Do(g.ctx, command, nil, nil))
	g.awaitLedger()
}

func (g *controlGame) passSeconds(_ *sibling, variant int) {
	pause := pick(variant, maxAge+time.Second, maxAge+time.Second, maxAge/3)
	g.tell("%.0f seconds pass", pause.Seconds())
	g.payFor(pause, time.Second)
}

func (g *controlGame) passDays(_ *sibling, variant int) {
	if g.isSuspended { // after a day, a suspension could not be ended any more
		g.resume(nil, 0)
		defer g.suspend(nil, 0)
	}
	days := pick(variant, 31, 25, 6, 1)
	g.tell("%d days pass", days)
	g.advanceClocks(time.Duration(days) * day)
}

// repair ends all faults. A sibling that has kept its data must make a node ready, but it may have missed
// the last changes. So a person closes the entries about lost disks before all marks must be gone.
func (g *controlGame) repair(*sibling, int) {
	g.tell("the operators repair everything")
	g.heal(nil, 0)
	g.resume(nil, 0)
	for _, s := range g.siblings {
		g.restart(s, 0)
	}
	if !g.siblings[0].lacksControls || !g.siblings[1].lacksControls {
		for _, s := range g.siblings {
			eventually("a sibling's copy makes a node ready", lag, s.process.Ready)
		}
	}
	for _, s := range g.siblings {
		g.acceptLoss(s, 0)
	}
	g.verifyHealth()
}
