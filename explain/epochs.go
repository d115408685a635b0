package explain

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// UnlikeKeys returns an error that names the nodes that would stop if an epoch was opened now. An
// epoch is the period in which one token key is used. These nodes lack the key, or have a key that
// does not match the commitment.
func UnlikeKeys(nodes []*apiv1.StatusRow, epoch risk.Epoch, commitment risk.Hash) error {
	var withoutKey, withOtherKey []string
	for _, n := range nodes {
		nodeCommitment, isKnown := EpochCommitment(n, epoch)
		switch {
		case n.Role == "down":
		case !slices.Contains(n.TokenEpochs, uint32(epoch)):
			withoutKey = append(withoutKey, n.Name)
		case isKnown && !bytes.Equal(nodeCommitment, commitment[:]):
			withOtherKey = append(withOtherKey, n.Name)
		}
	}
	var reasons []string
	if len(withOtherKey) > 0 {
		reasons = append(reasons, fmt.Sprintf("%s would stop, because its key of epoch %d differs from the one in this file; one operator makes the key, and all others replace theirs by a copy", strings.Join(withOtherKey, ", "), epoch))
	}
	if len(withoutKey) > 0 {
		reasons = append(reasons, fmt.Sprintf("%s would stop, because it lacks the key of epoch %d", strings.Join(withoutKey, ", "), epoch))
	}
	if len(reasons) == 0 {
		return nil
	}
	return fmt.Errorf("token-keys: %s; copy the key there, restart, and then open the epoch", strings.Join(reasons, "; "))
}

// EpochCommitment returns a node's commitment to the token key of an epoch. It is unknown if the
// node does not report it.
func EpochCommitment(n *apiv1.StatusRow, epoch risk.Epoch) (commitment []byte, known bool) {
	if len(n.TokenCommitments) != len(n.TokenEpochs) {
		return nil, false
	}
	for i, e := range n.TokenEpochs {
		if e == uint32(epoch) {
			commitment, known = n.TokenCommitments[i], true
		}
	}
	return commitment, known
}

// firstProtocol is the newest protocol of the first release. Nodes of that release do not report
// their protocol.
const firstProtocol = 2

// EveryNodeApplies returns an error if the network must not be raised to this protocol yet, because
// some nodes do not support it and would stop. It also names nodes that are down, because their
// version is unknown.
func EveryNodeApplies(ctx context.Context, node Node, version uint32) error {
	if version > risk.ProtocolVersion {
		return nil // the node refuses such a protocol itself
	}
	nodes, err := node.Status(ctx)
	if err != nil {
		return err
	}
	var stoppingNodes []string
	votes := map[bool]int{} // number of voters that would go on (true) or stop (false)
	for _, n := range nodes {
		if n.Role == "leader" || n.Role == "voter" {
			votes[max(n.AppliesProtocol, firstProtocol) >= version]++
		}
		switch newest := max(n.AppliesProtocol, firstProtocol); {
		case version <= firstProtocol:
		case n.Role == "down":
			stoppingNodes = append(stoppingNodes, n.Name+" (is down, so its version is unknown)")
		case newest < version:
			stoppingNodes = append(stoppingNodes, fmt.Sprintf("%s (applies protocols up to %d)", n.Name, newest))
		}
	}
	if len(stoppingNodes) == 0 {
		return nil
	}
	if votes[true] <= votes[false] {
		return fmt.Errorf("raise: protocol %d would stop %s, and with them the whole network, because no majority would be left; upgrade and start them first", version, strings.Join(stoppingNodes, ", "))
	}
	return fmt.Errorf("raise: protocol %d would stop %s; upgrade and start them first, or say --anyway", version, strings.Join(stoppingNodes, ", "))
}

// lostListings counts the listings in force of one reporter, or of the conformance test, that no
// check would find after their epoch is closed.
type lostListings struct {
	count      int
	names      []string // the first listings, up to maxNamedListings
	lastExpiry int64    // Unix milliseconds at which the last of them expires
}

// maxNamedListings is the largest number of listings that a message names.
const maxNamedListings = 5

func (l *lostListings) add(listing *apiv1.Listing) {
	if l.count++; l.count <= maxNamedListings {
		l.names = append(l.names, listing.Kind+" "+listing.Id)
	}
	l.lastExpiry = max(l.lastExpiry, listing.ExpiresAtMs)
}

func (l *lostListings) String() string {
	more := ""
	if l.count > maxNamedListings {
		more = ", …"
	}
	return fmt.Sprintf("%s (%s%s)", Counted(l.count, "listing"), strings.Join(l.names, ", "), more)
}

// NothingLeftBehind returns an error while listings in force have a token of this epoch. Their
// subjects can also have listings with tokens of the newer epoch. But only the reporter can see
// that two tokens belong to the same subject. If the reporter imports its lists again, the older
// listings end.
func NothingLeftBehind(ctx context.Context, node Node, openings []client.NamedOpening, epoch uint32) error {
	testListings, byReporter, now := lostListings{}, map[string]*lostListings{}, wallclock.Now()
	err := node.Export(ctx, false, func(listing *apiv1.Listing) error {
		switch {
		case listing.Epoch != epoch || !client.InForce(listing, now):
		case client.IsConformance(listing):
			testListings.add(listing)
		default:
			if byReporter[listing.Reporter] == nil {
				byReporter[listing.Reporter] = &lostListings{}
			}
			byReporter[listing.Reporter].add(listing)
		}
		return nil
	})
	if err != nil || testListings.count+len(byReporter) == 0 {
		return err
	}
	institutions, err := node.Institutions(ctx)
	if err != nil {
		return err
	}
	var parts []string
	if testListings.count > 0 {
		parts = append(parts, fmt.Sprintf("%s of the conformance test: run risknet institution conformance --publish again, which moves them", &testListings))
	}
	for _, reporter := range slices.Sorted(maps.Keys(byReporter)) {
		parts = append(parts, byReporter[reporter].describe(reporter, institutions, openings))
	}
	return fmt.Errorf("number: checks would no longer find the listings of epoch %d: %s; or say --anyway",
		epoch, strings.Join(parts, "; "))
}

// describe describes the listings of one reporter, and how to keep them in force.
func (l *lostListings) describe(reporter string, institutions []*apiv1.Institution, openings []client.NamedOpening) string {
	institution, stage := WhoIs("", reporter), ""
	if at := slices.IndexFunc(institutions, func(i *apiv1.Institution) bool { return i.Reporter == reporter }); at >= 0 {
		institution, stage = WhoIs(client.NameOf(openings, institutions[at]), reporter), institutions[at].Stage
	}
	if obstacle := map[string]string{risk.StageSuspended.String(): "is suspended", risk.StageExited.String(): "has left"}[stage]; obstacle != "" {
		return fmt.Sprintf("%s of %s, which %s, so they cannot be imported again; the last one ends at %s, so close the epoch after that", l, institution, obstacle, formatUTC(l.lastExpiry))
	}
	return fmt.Sprintf("%s of %s: ask it to import its lists again, which moves them", l, institution)
}
