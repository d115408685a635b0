package inbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// An institution departs when it is suspended or leaves the network. The ledger records the
// departure under a pseudonym, but partners know each other only by name, and no shared data links
// pseudonyms to names. However, each node's status says whether its own institution has departed.
// So after a departure, this node polls the nodes of all other institutions to learn the name.

const (
	statusTimeout = 5 * time.Second
	// firstStatusRetry is the initial delay before polling unreachable or lagging nodes again. The
	// delay doubles with each retry, up to the interval of the inbox's regular updates.
	firstStatusRetry = 200 * time.Millisecond
)

// PartnerEntryID returns the id of the entry about the departure of another institution.
func PartnerEntryID(institution string) string { return "partner-" + institution }

// DepartureOf returns "suspended" or "exited" if e reports a partner's departure, and "" otherwise.
// The entry may be nil.
func DepartureOf(e *apiv1.InboxEntry) string {
	if stage, ok := strings.CutPrefix(e.GetWhat(), "partner_"); ok && isDeparture(stage) {
		return stage
	}
	return ""
}

func isDeparture(stage string) bool {
	return stage == risk.StageSuspended.String() || stage == risk.StageExited.String()
}

// departureSearch tracks the progress of polling other nodes for departed institutions.
type departureSearch struct {
	fingerprint  string             // membershipFingerprint at the start of the search
	ledgerSize   uint64             // at the start; replies from shorter ledgers are ignored
	pendingNodes []*risk.NodeRecord // nodes of institutions that have not replied
}

// watchDepartures keeps the entries about departed partners up to date, until the context ends.
func (k *Keeper) watchDepartures(ctx context.Context) {
	search := &departureSearch{}
	schedule := loop.Schedule{Wake: k.membershipChanged}
	for cause := range schedule.Rounds(ctx) {
		if cause == loop.Due {
			schedule.Pause = min(2*schedule.Pause, updateInterval)
		} else {
			schedule.Pause = firstStatusRetry
		}
		if err := k.findDepartures(ctx, search, k.fetchStatuses); err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to determine which partners are suspended or have left; will retry", "error", err)
		}
		if len(search.pendingNodes) == 0 {
			schedule.Pause = updateInterval
		}
	}
}

// fetchStatuses returns the status of each node, or nil for a node that does not answer.
func (k *Keeper) fetchStatuses(ctx context.Context, nodes []*risk.NodeRecord) []*apiv1.NodeStatusResponse {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	statuses, _ := env.CallEach(k.Env, nodes, func(conn grpc.ClientConnInterface) (*apiv1.NodeStatusResponse, error) {
		return apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	})
	return statuses
}

// findDepartures continues a search, or restarts it if institutions or nodes have changed. It
// contacts other nodes only if the ledger contains a departure and some institution has yet to
// reply.
func (k *Keeper) findDepartures(ctx context.Context, search *departureSearch, fetch func(context.Context, []*risk.NodeRecord) []*apiv1.NodeStatusResponse) error {
	institutions, err := k.state.Institutions()
	if err != nil || len(institutions) == 0 {
		return err
	}
	nodes, err := k.Nodes()
	if err != nil {
		return err
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *risk.NodeRecord) bool { return n.Institution == k.Institution() })
	if fingerprint := membershipFingerprint(institutions, nodes); fingerprint != search.fingerprint {
		*search = departureSearch{fingerprint: fingerprint, ledgerSize: k.state.Head().Size, pendingNodes: nodes}
	}
	stages := map[string]string{} // by institution name; "" means not departed
	if !slices.ContainsFunc(institutions, func(i *risk.Institution) bool { return isDeparture(i.Stage.String()) }) {
		for _, node := range search.pendingNodes {
			stages[node.Institution] = ""
		}
	} else if len(search.pendingNodes) > 0 {
		for i, status := range fetch(ctx, search.pendingNodes) {
			if name := search.pendingNodes[i].Institution; status.GetSize() >= search.ledgerSize && !isDeparture(stages[name]) {
				stages[name] = status.Departure
			}
		}
	}
	var events []event
	for name, stage := range stages {
		// This event comes from a node's reply, not from a command in the ledger. So the ledger
		// sizes before and after the event are equal.
		events = append(events, ledgerRange{search.ledgerSize, search.ledgerSize}.newDepartureEvent(name, stage))
	}
	if err := k.putEvents(events...); err != nil {
		return err
	}
	search.pendingNodes = slices.DeleteFunc(search.pendingNodes, func(n *risk.NodeRecord) bool {
		_, hasReplied := stages[n.Institution]
		return hasReplied
	})
	return nil
}

// membershipFingerprint returns a string that changes whenever an institution's stage or the set of
// nodes changes.
func membershipFingerprint(institutions []*risk.Institution, nodes []*risk.NodeRecord) string {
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

// newDepartureEvent returns an event that updates a partner's entry. An empty stage means that the
// partner has not departed. If a suspension is lifted before anyone acts on the entry, the event
// closes the entry.
func (r ledgerRange) newDepartureEvent(partner, stage string) event {
	return r.newEvent(PartnerEntryID(partner), func(e *apiv1.InboxEntry) bool {
		previousStage := DepartureOf(e)
		switch {
		case isDeparture(stage):
			e.What, e.Partner = "partner_"+stage, partner
			return stage != previousStage
		case previousStage != "":
			e.What = "partner_resumed"
			return closeOrRequestReopen(e, false)
		}
		return false
	})
}
