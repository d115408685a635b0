package inbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// A departure is the suspension or the exit of an institution. The ledger has it under a reporting id, but partners
// know each other only by name, and no shared data links the two. So after a departure, this node asks the nodes of
// all other institutions for their status, in which each node reports the departure of its own institution.

const (
	// statusTimeout is the time for which this node waits for the status of another node.
	statusTimeout = 5 * time.Second
	// firstStatusRetry is the pause before nodes are asked again that did not answer, or were behind. Each further
	// pause is twice as long, up to fillInterval.
	firstStatusRetry = 200 * time.Millisecond
)

// PartnerEntryID returns the id of the entry about the departure of another institution.
func PartnerEntryID(institution string) string { return "partner-" + institution }

// DepartureOf returns suspended or exited if an entry says that a partner is at this stage. Otherwise it returns an
// empty text. The entry may be nil.
func DepartureOf(e *apiv1.InboxEntry) string {
	if stage, ok := strings.CutPrefix(e.GetWhat(), "partner_"); ok && isDeparture(stage) {
		return stage
	}
	return ""
}

func isDeparture(stage string) bool {
	return stage == risk.StageSuspended.String() || stage == risk.StageExited.String()
}

// departureSearch is the search for the names of departed institutions.
type departureSearch struct {
	members string          // the stages and nodes of all institutions when the search began
	size    uint64          // size of the ledger then; answers of nodes with less do not count
	unasked []*risk.PutNode // nodes of the institutions whose answer is missing
}

// watchDepartures keeps the entries about departed partners up to date, until the context ends.
func (k *Keeper) watchDepartures(ctx context.Context) {
	search, pause := &departureSearch{}, firstStatusRetry
	for {
		if err := k.findDepartures(ctx, search, k.askStatus); err != nil && ctx.Err() == nil {
			k.Log.Warn("cannot find out which partners are suspended; the node tries again", "error", err)
		}
		if len(search.unasked) == 0 {
			pause = fillInterval
		}
		select {
		case <-k.membersSignal:
			pause = firstStatusRetry
		case <-time.After(pause):
			pause = min(2*pause, fillInterval)
		case <-ctx.Done():
			return
		}
	}
}

// askStatus returns the status of each node, or nil for a node that does not answer.
func (k *Keeper) askStatus(ctx context.Context, nodes []*risk.PutNode) []*apiv1.NodeStatusResponse {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	answers, _ := env.CallEach(k.Env, nodes, func(conn grpc.ClientConnInterface) (*apiv1.NodeStatusResponse, error) {
		return apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	})
	return answers
}

// findDepartures continues a search, or begins it again if institutions or nodes have changed. It asks no node while
// the ledger has no departure, or once each institution has answered.
func (k *Keeper) findDepartures(ctx context.Context, search *departureSearch, ask func(context.Context, []*risk.PutNode) []*apiv1.NodeStatusResponse) error {
	institutions, err := k.state.Institutions()
	if err != nil || len(institutions) == 0 {
		return err
	}
	nodes, err := k.Nodes()
	if err != nil {
		return err
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *risk.PutNode) bool { return n.Institution == k.Institution() })
	if members := describeMembers(institutions, nodes); members != search.members {
		*search = departureSearch{members: members, size: k.state.Head().Size, unasked: nodes}
	}
	stages := map[string]string{} // by the name of an institution; empty if it has not departed
	if !slices.ContainsFunc(institutions, func(i *risk.Institution) bool { return isDeparture(i.Stage.String()) }) {
		for _, node := range search.unasked {
			stages[node.Institution] = ""
		}
	} else if len(search.unasked) > 0 {
		for i, status := range ask(ctx, search.unasked) {
			if name := search.unasked[i].Institution; status.GetSize() >= search.size && !isDeparture(stages[name]) {
				stages[name] = status.Departure
			}
		}
	}
	var events []event
	for name, stage := range stages {
		events = append(events, ledgerSizes{search.size, search.size}.newDepartureEvent(name, stage))
	}
	if err := k.putEvents(events...); err != nil {
		return err
	}
	search.unasked = slices.DeleteFunc(search.unasked, func(n *risk.PutNode) bool {
		_, hasAnswered := stages[n.Institution]
		return hasAnswered
	})
	return nil
}

// describeMembers returns a text that changes whenever the stage of an institution or the set of nodes changes.
func describeMembers(institutions []*risk.Institution, nodes []*risk.PutNode) string {
	var parts []string
	for _, institution := range institutions {
		parts = append(parts, fmt.Sprint(institution.Reporter, " ", institution.Stage))
	}
	for _, node := range nodes {
		parts = append(parts, node.Node.String())
	}
	slices.Sort(parts)
	return strings.Join(parts, ",")
}

// newDepartureEvent returns the change to the entry of a partner. stage is empty if the partner has not departed. If
// a suspension was undone before anybody has acted on its entry, the entry is closed.
func (s ledgerSizes) newDepartureEvent(partner, stage string) event {
	return s.newEvent(PartnerEntryID(partner), func(e *apiv1.InboxEntry) bool {
		before := DepartureOf(e)
		switch {
		case isDeparture(stage):
			e.What, e.Partner = "partner_"+stage, partner
			return stage != before
		case before != "":
			e.What = "partner_resumed"
			return closeUnlessActed(e, false)
		}
		return false
	})
}
