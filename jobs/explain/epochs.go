package explain

import (
	"bytes"
	"context"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// VerifyNodesHaveKey returns an error if opening an epoch now would stop any node. An epoch is the
// period during which one key is used to hash identifiers into tokens. A node stops if it lacks
// that key, or if the hash of its key differs from commitment.
func VerifyNodesHaveKey(nodes []*apiv1.StatusRow, epoch risk.Epoch, commitment risk.Hash) error {
	var withoutKey, withOtherKey []string
	for _, n := range nodes {
		nodeCommitment, ok := EpochCommitment(n, epoch)
		switch {
		case n.Role == "down":
		case !slices.Contains(n.TokenEpochs, uint32(epoch)):
			withoutKey = append(withoutKey, n.Name)
		case ok && !bytes.Equal(nodeCommitment, commitment[:]):
			withOtherKey = append(withOtherKey, n.Name)
		}
	}
	var reasons []Text
	if len(withOtherKey) > 1 {
		reasons = append(reasons, i18n.Textf("%s would stop, because their keys of epoch %d differ from the one in this file; one operator generates the key, and all others must use a copy", strings.Join(withOtherKey, ", "), epoch))
	} else if len(withOtherKey) == 1 {
		reasons = append(reasons, i18n.Textf("%s would stop, because its key for epoch %d differs from the one in this file; one operator generates the key, and all others must use a copy", strings.Join(withOtherKey, ", "), epoch))
	}
	if len(withoutKey) > 1 {
		reasons = append(reasons, i18n.Textf("%s would stop, because they lack the key of epoch %d", strings.Join(withoutKey, ", "), epoch))
	} else if len(withoutKey) == 1 {
		reasons = append(reasons, i18n.Textf("%s would stop, because it lacks the key for epoch %d", strings.Join(withoutKey, ", "), epoch))
	}
	if len(reasons) == 0 {
		return nil
	}
	harm := i18n.Textf("%s; copy the key to each of these nodes, restart them, and then open the epoch", joinClauses(reasons))
	return &harmError{problem.Errorf("{harm}token-keys: %s", harm), harm}
}

// EpochCommitment returns the hash (commitment) of a node's token key for an epoch. It returns false
// if the node did not report one.
func EpochCommitment(n *apiv1.StatusRow, epoch risk.Epoch) (commitment []byte, ok bool) {
	if len(n.TokenCommitments) != len(n.TokenEpochs) {
		return nil, false
	}
	for i, e := range n.TokenEpochs {
		if e == uint32(epoch) {
			commitment, ok = n.TokenCommitments[i], true
		}
	}
	return commitment, ok
}

// firstReleaseProtocol is the newest protocol version that risknet's first release supports. Nodes
// of that release do not report their protocol version.
const firstReleaseProtocol = 2

// VerifyNodesSupportProtocol returns an error if raising the network to the given protocol version would stop
// nodes that do not support it. Nodes that are down also cause an error, because their version is
// unknown.
func VerifyNodesSupportProtocol(ctx context.Context, node Node, version uint32) error {
	if version > risk.ProtocolVersion {
		return nil // the node rejects an unknown version itself
	}
	nodes, err := node.Status(ctx)
	if err != nil {
		return err
	}
	var stoppingNodes i18n.List
	voterCounts := map[bool]int{} // voter counts, keyed by whether they support the version
	for _, n := range nodes {
		if n.Role == "leader" || n.Role == "voter" {
			voterCounts[max(n.AppliesProtocol, firstReleaseProtocol) >= version]++
		}
		switch maxProtocol := max(n.AppliesProtocol, firstReleaseProtocol); {
		case version <= firstReleaseProtocol:
		case n.Role == "down":
			stoppingNodes = append(stoppingNodes, i18n.Textf("%s (down, version unknown)", n.Name))
		case maxProtocol < version:
			stoppingNodes = append(stoppingNodes, i18n.Textf("%s (supports protocols up to %d)", n.Name, maxProtocol))
		}
	}
	if len(stoppingNodes) == 0 {
		return nil
	}
	if voterCounts[true] <= voterCounts[false] {
		harm := i18n.Textf("protocol %d would stop %s; the whole network would then lose quorum and stop; upgrade and start these nodes first", version, stoppingNodes)
		return &harmError{problem.Errorf("{harm}raise: %s", harm), harm}
	}
	harm := i18n.Textf("protocol %d would stop %s; upgrade and start them first", version, stoppingNodes)
	return &harmError{problem.Errorf("raise: %s, or use --anyway", harm), harm}
}

// lostListings counts the listings that would be lost if their epoch were
// closed. Each reporter's listings are counted separately. So are the listings of
// the conformance test, with which institutions check their integration.
type lostListings struct {
	count      int
	examples   []string // the first maxExampleListings listings
	lastExpiry int64    // in Unix milliseconds
}

// maxExampleListings limits how many listings a message shows.
const maxExampleListings = 5

func (l *lostListings) add(listing *apiv1.Listing) {
	if l.count++; l.count <= maxExampleListings {
		l.examples = append(l.examples, listing.Kind+" "+listing.Id)
	}
	l.lastExpiry = max(l.lastExpiry, listing.ExpiresAtMs)
}

func (l *lostListings) text() Text {
	examples := strings.Join(l.examples, ", ")
	if l.count > maxExampleListings {
		examples += ", …"
	}
	return i18n.Textf("%s (%s)", i18n.Count(l.count, "listing"), examples)
}

// VerifyNoListingInEpoch returns an error if a protection, or a listing that is in force or suspended,
// still uses a token of the given epoch.
//
// A listing counts even if its identifier is also listed in the newer epoch. The two tokens differ,
// and only the reporter can tell that they belong together. Importing a list again removes its
// listings from the older epoch, unless that would override a decision.
func VerifyNoListingInEpoch(ctx context.Context, node Node, institutionNames []client.NamedCommitmentOpening, epoch uint32) error {
	protections, err := describeProtections(ctx, node, epoch)
	if err != nil {
		return err
	}
	remaining, err := findRemainingListings(ctx, node, epoch)
	if err != nil {
		return err
	}
	parts, err := remaining.describe(ctx, node, institutionNames)
	if err != nil || len(parts)+len(protections) == 0 {
		return err
	}
	harms := protections
	if len(parts) > 0 {
		harms = append(harms, i18n.Textf("payment checks would no longer find the listings of epoch %d: %s", epoch, joinClauses(parts)))
	}
	harm := joinClauses(harms)
	return &harmError{problem.Errorf("number: %s; or use --anyway", harm), harm}
}

// describe summarizes the listings of one reporter and explains how to keep them in force.
func (l *lostListings) describe(reporter string, institutions []*apiv1.Institution, institutionNames []client.NamedCommitmentOpening) Text {
	institution, stage := InstitutionText("", reporter), ""
	if index := slices.IndexFunc(institutions, func(i *apiv1.Institution) bool { return i.Reporter == reporter }); index >= 0 {
		institution, stage = InstitutionText(admin.InstitutionName(institutionNames, institutions[index]), reporter), institutions[index].Stage
	}
	switch stage {
	case risk.StageSuspended.String():
		return i18n.Textf("%s of %s, which is suspended and cannot import its lists again; the last listing expires at %s, so close the epoch after that", l.text(), institution, formatUTC(l.lastExpiry))
	case risk.StageExited.String():
		return i18n.Textf("%s of %s, which has left and cannot import its lists again; the last listing expires at %s, so close the epoch after that", l.text(), institution, formatUTC(l.lastExpiry))
	}
	return i18n.Textf("%s of %s: ask it to import its lists again, which moves the listings to the newer epoch", l.text(), institution)
}
