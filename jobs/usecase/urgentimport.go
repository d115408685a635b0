package usecase

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

// leaderTimeout lets a node notice that the leader is gone, and the voters elect another.
const leaderTimeout = 5 * time.Second

// hasLeader reports false only if the node says so, or the leader has a clock alarm. It returns as soon as a leader
// confirms the node's data again.
func hasLeader(ctx context.Context, node *client.Client) bool {
	conn, err := node.Conn(node.Endpoint())
	waitCtx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for start := time.Now(); err == nil && loop.Pause(waitCtx, ownNodesPause); {
		waited := time.Since(start)
		var status *apiv1.NodeStatusResponse
		status, err = apiv1.NewClusterClient(conn).NodeStatus(waitCtx, &apiv1.NodeStatusRequest{})
		if err == nil && status.AgeMs < waited.Milliseconds() {
			return true
		}
	}
	rows, err := node.Status(ctx)
	return err != nil || slices.ContainsFunc(rows, func(row *apiv1.StatusRow) bool {
		return row.Role == "leader" && !slices.ContainsFunc(row.Alarms, explain.IsClockAlarm)
	})
}

// urgentImport is an import of a file with [Import.Here]. Without a leader, the file becomes an interim block.
type urgentImport struct {
	node *client.Client
	name string // of this list's blocks

	mu         sync.Mutex
	cleared    map[kindAndToken]bool     // left out of a block
	hasCleared bool                      // the file has one of them
	pending    map[kindAndToken][]string // ids of the earlier blocks that have a token without advice from this run
}

func (p *ImportPlan) runFileUrgently(ctx context.Context, importer *client.Importer, node *client.Client) (ImportResult, error) {
	list := fmt.Appendln(nil, p.request.listName(), p.Template.Item.Code, p.Template.Item.Origin, p.Rows.Kinds(p.Template.Kind))
	u := &urgentImport{node: node, name: fmt.Sprintf("%s%.4x", listname.InterimPrefix, sha256.Sum256(list))}
	earlier, block := u.readBlocks(ctx), &interimBlock{node: node}
	p.filterOwn = u.filter
	if hasLeader(ctx, node) {
		blocked := len(u.pending)
		result, err := p.run(ctx, importer)
		mayBeDamaged := result.Rejected > 0 || 2*len(u.pending) > blocked && !p.request.Anyway
		isInForce := len(earlier) > 0 && err == nil && block.awaitOwnNodes(ctx, result.Size)
		if p.request.Sync && result.HeldBack == nil && result.Kept == 0 && !mayBeDamaged {
			clear(u.pending) // the file replaces the whole list
		}
		u.removeBlocks(ctx, earlier, isInForce, &result.Warnings)
		return result, err
	}
	if block.isReporterBarred(ctx) {
		return ImportResult{}, noBlockError(predictedRefusal(risk.NotPermitted))
	}
	if err := u.readCleared(ctx, p.reporter()); err != nil {
		return ImportResult{}, noBlockError(err)
	}
	p.request.Source, p.request.Sync = u.name, false
	local := p.newImporter(ImportWatcher{Reject: importer.Reject, Progress: importer.Progress, HasRead: importer.HasRead})
	result, err := p.applyOnlyHere(ctx, local)
	if err != nil {
		return ImportResult{}, noBlockError(err)
	}
	if u.hasCleared {
		result.Warnings.add(WarnInterimBlock, i18n.Textf(
			"the interim block leaves out subjects whose listing you lifted as an error; if you have new evidence, report each with risknet list add --here"))
	}
	if result.OwnList == nil { // every row was rejected
		return result, nil
	}
	result.Accepted, result.Unchanged = 0, 0
	result.Warnings = slices.DeleteFunc(result.Warnings, func(w Warning) bool { return w.Kind == WarnAdviceKept })
	u.removeBlocks(ctx, earlier, true, &result.Warnings)
	return result, unconfirmedError(result.OwnList)
}

// readBlocks returns the list's earlier blocks. It ignores errors, because they must not delay an urgent import.
func (u *urgentImport) readBlocks(ctx context.Context) []*apiv1.OwnList {
	lists, _ := u.node.OwnLists(ctx)
	lists = slices.DeleteFunc(lists, func(l *apiv1.OwnList) bool { return listname.Parse(l.Source).Name != u.name })
	u.pending = map[kindAndToken][]string{}
	for _, list := range lists {
		groups, err := readGroups(ctx, u.node, list.Id)
		if err != nil {
			u.pending[kindAndToken{token: list.Id}] = []string{list.Id} // an unreadable block stays
		}
		for key := range keysInForce(groups) {
			u.pending[key] = append(u.pending[key], list.Id)
		}
	}
	return lists
}

// readCleared finds the subjects whose listing was lifted as an error. A nightly file must not block them again.
func (u *urgentImport) readCleared(ctx context.Context, reporter risk.ID) error {
	u.cleared = map[kindAndToken]bool{}
	return u.node.ExportByReporter(ctx, reporter, true, func(l *apiv1.Listing) error {
		isCleared, isCurrent := l.State == risk.LiftedError.String(), !listing.HasEnded(l, wallclock.Now())
		for _, token := range [][]byte{l.Token, l.PlainToken} {
			key := kindAndToken{l.Kind, string(token)}
			if _, isSeen := u.cleared[key]; isCurrent || isCleared && !isSeen {
				u.cleared[key] = isCleared
			}
		}
		return nil
	})
}

// filter notes the tokens that this run covers, and drops the cleared ones.
func (u *urgentImport) filter(entries []*apiv1.Override) []*apiv1.Override {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(entries), func(e *apiv1.Override) bool {
		key := kindAndToken{e.Kind, string(e.Tokens[0].Token)}
		delete(u.pending, key)
		u.hasCleared = u.hasCleared || u.cleared[key]
		return u.cleared[key]
	})
}

// removeBlocks removes the blocks that this run has replaced completely, and warns of the others.
func (u *urgentImport) removeBlocks(ctx context.Context, blocks []*apiv1.OwnList, isInForce bool, warnings *Warnings) {
	isNeeded := map[string]bool{}
	for _, ids := range u.pending {
		for _, id := range ids {
			isNeeded[id] = true
		}
	}
	for _, block := range blocks {
		removeOrWarn(ctx, u.node, block, isInForce && !isNeeded[block.Id], warnings)
	}
}
