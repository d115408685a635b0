package usecase

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

const (
	// blockDelay is how long the network has to confirm a report before the interim block is set.
	blockDelay = time.Second
	// confirmTimeout allows for an election, and for a second node after the first has waited in vain.
	confirmTimeout = 15 * time.Second
	// blockTimeout limits a change of the block. Ctrl-C does not end that, so its outcome is known.
	blockTimeout = 40 * time.Second
)

// WarnInterimBlock says that the block of an unconfirmed report stays in force.
const WarnInterimBlock WarningKind = "interim block"

var clockRefusals = []string{risk.TooOld.String(), risk.TooNew.String()}

// urgentReport is the [client.Sender] of a single report with [Import.Here]. If the network does not answer at
// once, it sets an [interimBlock], so the advice does not depend on a quorum.
type urgentReport struct {
	author *client.Author
	block  interimBlock // its content is nil until the report is sent

	isUnconfirmed bool
	isRefused     bool
	clockErr      error // a refusal that says nothing against the report itself

	list         *OwnListResult // nil unless this run has set or found the block
	isNewList    bool
	isOverridden bool
	blockErr     error
}

// runUrgently is like run, but does not make the advice of [Import.Here] depend on a quorum.
func (p *ImportPlan) runUrgently(ctx context.Context, importer *client.Importer, author *client.Author) (ImportResult, error) {
	r := &p.request
	node, hasOwnLists := p.node.(*client.Client)
	switch {
	case !hasOwnLists || r.Here == nil || r.DryRun || r.Input.Open == nil && r.Input.Value == "":
		return p.run(ctx, importer)
	case r.Input.Open != nil:
		return p.runFileUrgently(ctx, importer, node)
	}
	u := &urgentReport{author: author, block: interimBlock{node: node, value: r.Input.Value, advice: *r.Here}}
	importer.To = u
	result, err := p.run(ctx, importer)
	if u.block.content == nil {
		return result, err
	}
	u.removeObsoleteBlocks(ctx, &result, err == nil)
	if u.isUnconfirmed {
		return u.explainUnconfirmed(result.Warnings)
	}
	return result, err
}

// Do sends the report, or one of the commands that follow it.
func (u *urgentReport) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if len(items) != 1 || items[0].Op != risk.ItemPublish {
		return u.author.Do(ctx, params, items, bodies)
	}
	content, err := risk.DecodeListingBody(bodies[0].Data)
	if err != nil {
		return nil, err
	}
	u.block.item, u.block.content = items[0], content
	blockDone := make(chan struct{})
	timer := time.AfterFunc(blockDelay, func() {
		defer close(blockDone)
		u.blockErr = u.setBlock(ctx)
	})

	sendCtx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	author := *u.author
	author.Retrying = nil // its note names a longer wait
	receipt, err := author.Do(sendCtx, params, items, bodies)
	call, isCallError := errors.AsType[*client.CallError](err)
	if isCallError && slices.Contains(clockRefusals, rpcerror.RefusalKind(call.Status)) {
		u.clockErr = err
	}
	u.isUnconfirmed = receipt == nil && (sendCtx.Err() != nil || isCallError && call.Temporary() || u.clockErr != nil)
	u.isRefused = !u.isUnconfirmed && (err != nil || receipt.Outcomes[0].Status == risk.Refused.String())
	if u.isUnconfirmed || !timer.Stop() {
		<-blockDone
	}
	return receipt, err
}

// setBlock applies the guards of a confirmed report, and then sets the block.
func (u *urgentReport) setBlock(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockTimeout)
	defer cancel()
	b := &u.block
	if b.content.Part == risk.CaseRoleVictim && !IsStolenCard(b.item.Kind, b.item.Code) {
		return problem.Errorf("a victim is warned, not denied; %s", victimRemedy)
	}
	if err := b.predictRefusal(ctx); err != nil {
		return err
	}
	if u.list, u.isNewList, err = b.put(ctx); err != nil {
		return err
	}
	u.isOverridden = b.isOverridden(ctx)
	return nil
}

// removeObsoleteBlocks warns of each block that it leaves, except for that of an unconfirmed report. A refusal
// removes only this run's block: a mistake in a second report must not unblock a stolen card.
func (u *urgentReport) removeObsoleteBlocks(ctx context.Context, result *ImportResult, isComplete bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockTimeout)
	defer cancel()
	lists, err := u.block.find(ctx)
	if err != nil && u.list != nil {
		lists = []*apiv1.OwnList{u.list.OwnList}
	}
	for _, list := range lists {
		isOfThisRun := u.list != nil && list.Id == u.list.Id
		var isObsolete bool
		switch {
		case u.isUnconfirmed && isOfThisRun:
			continue
		case u.isUnconfirmed:
			isObsolete = u.list != nil
		case u.isRefused:
			isObsolete = isOfThisRun && u.isNewList
		case isComplete:
			isObsolete = u.block.awaitOwnNodes(ctx, result.Size)
		}
		removeOrWarn(ctx, u.block.node, list, isObsolete, &result.Warnings)
	}
}

func removeOrWarn(ctx context.Context, node *client.Client, block *apiv1.OwnList, isObsolete bool, warnings *Warnings) {
	if isObsolete {
		if _, err := node.UndoOwnList(ctx, block.Id); err == nil {
			return
		}
	}
	warnings.add(WarnInterimBlock, i18n.Textf(
		"the interim block with the advice %s stays in force at your nodes; to remove it, run risknet list undo %s",
		i18n.Keyword(block.Advice), block.Id))
}

func (u *urgentReport) explainUnconfirmed(warnings Warnings) (ImportResult, error) {
	if u.clockErr != nil {
		warnings.add(WarnInterimBlock, i18n.Textf("%s", u.clockErr))
	}
	result := ImportResult{Warnings: warnings, OwnList: u.list}
	result.Read = 1
	if u.blockErr != nil {
		return result, noBlockError(u.blockErr)
	}
	if u.isOverridden {
		return result, problem.Errorf("the network has not confirmed the report, and your institution's exception for this identifier overrides the interim block %s; remove the exception, and resend the report when the network is back", u.list.Id)
	}
	return result, unconfirmedError(u.list)
}

func noBlockError(cause error) error {
	return problem.Errorf("the network has not confirmed the report, and no interim block was set at your nodes: %w", cause)
}

func unconfirmedError(block *OwnListResult) error {
	return problem.Errorf("the network has not confirmed the report, so only your own nodes advise %s (interim block %s); %s",
		i18n.Keyword(block.Advice), block.Id, problem.Remedy("resend the report when the network is back",
			"submit the report again when the network is back, or have your operator undo the block"))
}
