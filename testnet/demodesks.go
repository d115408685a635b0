package testnet

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

const (
	// firstHoldAge is how old the first hold request is when the demo becomes ready. An unanswered
	// hold request lapses after two hours.
	firstHoldAge = 80 * time.Minute
	// oldTaskAge is the age at which the story's staff have closed a task that waits for no answer.
	oldTaskAge = 36 * time.Hour
)

// createConsoleTasks brings the story to the present, and leaves open tasks for each role in the web console.
func (sim *simulation) createConsoleTasks(ctx context.Context) error {
	if err := sim.awaitPayments(ctx, firstHoldAge); err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{sim.awaitFreshData, sim.askHold, sim.assignHold} {
		if err := sim.await(ctx, i18n.Textf("the nodes to accept the sample tasks"), step); err != nil {
			return err
		}
	}
	if err := sim.awaitPayments(ctx, 0); err != nil {
		return err
	}
	sim.setClockDelay(0)
	for _, step := range []func(context.Context) error{
		sim.awaitFreshData, sim.askHold, sim.closeOldTasks, sim.closePastDays, sim.admitInstitution, sim.addAcquirerCode, sim.proposeRules,
	} {
		if err := sim.await(ctx, i18n.Textf("the nodes to accept the sample tasks"), step); err != nil {
			return err
		}
	}
	refused := sim.story.newestRefused
	sim.printLine("fake shops have defrauded customers of %s and %s, which reported the shops; the shops' acquirer is %s", sim.nameOf(wallet), sim.nameOf(bank), sim.nameOf(acquirer))
	sim.printLine("the acquirer's Today page ranks the shops by their disputes; search for %s to see the terminated one", demostory.TerminatedShop().Name(sim.Chinese))
	sim.printLine("try these in the search field: order %s, merchant %s, complaint receipt %s", refused.Order, refused.Merchant.Name(sim.Chinese), sim.receipt)
	return nil
}

// closeOldTasks closes the old entries of each inbox, as staff would have done.
func (sim *simulation) closeOldTasks(ctx context.Context) error {
	for _, planned := range sim.net.Plan.Nodes {
		if err := sim.closeOldTasksOf(ctx, planned.Institution); err != nil {
			return err
		}
	}
	return nil
}

func (sim *simulation) closeOldTasksOf(ctx context.Context, profile string) error {
	c, err := sim.net.Client(profile, "")
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error {
		if e.DueMs != 0 || e.Complaint != "" || time.Since(time.UnixMilli(e.AtMs)) < oldTaskAge {
			return nil
		}
		_, err := c.HandleEntry(ctx, &apiv1.HandleEntryRequest{Id: e.Id, State: "done"})
		return err
	})
}

// assignHold assigns the hold request in the acquirer's inbox to a colleague.
func (sim *simulation) assignHold(ctx context.Context) error {
	if !sim.hasNode(wallet) {
		return nil
	}
	id, c := "", sim.clients[acquirer]
	if err := sim.net.pollUntil(ctx, func() bool {
		_ = c.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error { // errors are retried
			if e.What == "hold_asked" {
				id = e.Id
			}
			return nil
		})
		return id != ""
	}); err != nil {
		return err
	}
	_, err := c.HandleEntry(ctx, &apiv1.HandleEntryRequest{Id: id, State: "taken", By: sim.localize(demostory.Colleague)})
	return err
}

// addAcquirerCode lets the hub open products to the acquirer.
func (sim *simulation) addAcquirerCode(ctx context.Context) error {
	c, author, err := sim.connectHub(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	directory, err := c.InstitutionCodes(ctx)
	if err != nil {
		return err
	}
	change := admin.NewCodesChange(directory)
	if _, err := change.Add(1<<risk.KindMerchant, demostory.AcquirerCode, sim.nameOf(acquirer)); err != nil {
		return err
	}
	_, err = change.Send(ctx, author)
	return err
}

// admitInstitution advances a new institution to the sandbox stage of admission. The institution
// has no node yet.
func (sim *simulation) admitInstitution(ctx context.Context) error {
	c, author, err := sim.connectHub(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	applicant := newInstitution(sim.localize(demostory.Applicant), risk.RoleMember, 1)
	admission := admin.Admission{Name: applicant.name, Role: applicant.role, Keys: applicant.publicKeys()}
	application, err := admin.Draft(author, admission)
	if err == nil {
		err = application.Cosign(applicant.keys[0], admission)
	}
	if err == nil {
		_, err = application.Send(ctx, author)
	}
	if err != nil {
		return err
	}
	if applicant.reporter, err = risk.ParseID(application.Reporter); err != nil {
		return err
	}
	// The salt is needed to prove which institution is behind a reporter's pseudonym.
	applicant.salt = application.Salt
	for _, to := range []risk.Stage{risk.StageVetted, risk.StageSandbox} {
		if _, err := author.Do(ctx, &risk.ChangeStage{Reporter: applicant.reporter, To: to, Comment: sim.localize(demostory.PapersInOrder)}, nil, nil); err != nil {
			return err
		}
	}
	return (&planWriter{plan: sim.net.Plan}).appendToOpeningsFile(applicant)
}

func (sim *simulation) connectHub(ctx context.Context) (*client.Client, *client.Author, error) {
	c, err := sim.net.Client(hubName, "")
	if err != nil {
		return nil, nil, err
	}
	author, err := client.NewAuthor(ctx, c)
	if err != nil {
		c.Close()
	}
	return c, author, err
}

// limitReplacer lowers the amount limit in one of the built-in rules. The new limit stops enough
// payments a day that no member withholds its count from a trial.
var limitReplacer = strings.NewReplacer("payment.amount > 50000", "payment.amount > 10000", "Static QR payment over 500 yuan", "Static QR payment over 100 yuan", "静态条码支付超过 500 元", "静态条码支付超过 100 元")

// proposeRules publishes a rule set and leaves its activation as a draft, signed with the hub's
// second key. The demo user, who holds the first key, can then add the missing signature.
func (sim *simulation) proposeRules(ctx context.Context) error {
	c, author, err := sim.connectHub(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	version, err := c.PublishRules(ctx, author, []byte(limitReplacer.Replace(string(industry.Complete))))
	if err != nil {
		return err
	}
	colleagueAuthor := *author
	colleagueAuthor.Keys = author.Keys[1:2]
	_, err = colleagueAuthor.Drafting(author.KeyIDs()[0]).Do(ctx, &risk.ActivateRules{Version: version}, nil, nil)
	drafted, isDraft := errors.AsType[*client.AddedToDraftError](err)
	if !isDraft {
		return errors.Join(errors.New("expected the rule set's activation to require a second signature"), err)
	}
	drafted.Draft.Comment = sim.localize(demostory.PrintedCodes)
	return c.PutDraft(ctx, drafted.Draft)
}

// answerHolds simulates the acquirer's settlement system. It holds the money when a hold request is
// approved, and releases the money when the request is withdrawn.
func (sim *simulation) answerHolds(ctx context.Context) error {
	if !sim.hasNode(wallet) {
		return nil
	}
	c := sim.clients[acquirer]
	return c.FollowHolds(ctx, &apiv1.ListHoldsRequest{Direction: "received", ToDo: true}, func(h *apiv1.Hold) error {
		answer := &apiv1.AnswerHoldRequest{Id: h.Id, Answer: partner.Held, Amount: h.Amount, OrderAmount: h.Amount, PaidBy: h.Partner}
		switch h.ToDo {
		case partner.ToHold:
		case partner.ToRelease:
			answer = &apiv1.AnswerHoldRequest{Id: h.Id, Answer: partner.Released, Reason: "cleared"}
		default:
			return nil
		}
		if _, err := c.AnswerHold(ctx, answer); err != nil && ctx.Err() == nil {
			sim.Log.Warn("a simulated action failed", "err", err)
		}
		return nil
	})
}
