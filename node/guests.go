package node

import (
	"fmt"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// guest is an institution in the setting "serves". The ledger knows an institution only by its
// reporting id, so the node can follow a guest's stage and purposes only if the setting has that id.
type guest struct {
	reporter risk.ID // zero if the setting does not give it
	usage    serving.AnswerUsage
	stage    atomic.Uint32 // a risk.Stage; zero if the ledger has no such reporting id
}

// bulkReads are the doors through which a guest can copy the whole blacklist. Package registry closes
// its methods to the node's own institution, whose disk has the rest anyway.
var bulkReads = []string{
	"/risknet.v1.Registry/ExportListings",
	"/risknet.v1.Registry/FindListings",
	"/risknet.v1.Registry/ListChanges",
	"/risknet.v1.Registry/PreviewUndo",
	"GET /bodies/{leaf}",
	"GET /state/records",
}

var errNeedsOwnNode = problem.Errorf("your institution is a guest on this node, and this feature requires a node of your own")

// newGuests returns the guests by name, and warns of guests without a reporting id.
func newGuests(b *base) map[string]*guest {
	reporters, _ := b.cfg.Guests() // already validated
	guests := map[string]*guest{}
	var withoutID []string
	for name, reporter := range reporters {
		guests[name] = &guest{reporter: reporter}
		if reporter.IsZero() {
			withoutID = append(withoutID, name)
		}
	}
	if len(withoutID) > 0 {
		slices.Sort(withoutID)
		b.log.Warn("serves: has no reporter id for some guests, so this node ignores their stage and purposes; "+
			"write NAME=ID and restart the node", "guests", withoutID)
	}
	return guests
}

// loadGuests reads the stage and the purposes of the guests from the state.
func (a *access) loadGuests() error {
	for name, g := range a.guests {
		if g.reporter.IsZero() {
			continue
		}
		institution, err := a.store.Institution(g.reporter)
		if err != nil {
			return fmt.Errorf("reading the stage of %s: %w", name, err)
		}
		if institution == nil {
			g.stage.Store(0)
			continue
		}
		g.usage.Set(institution)
		g.stage.Store(uint32(institution.Stage))
	}
	return nil
}

// guestWithID returns the caller's institution if it is a guest with a reporting id, and nil otherwise.
func (a *access) guestWithID(caller identity.Identity) *guest {
	g := a.guests[caller.Institution]
	if g == nil || g.reporter.IsZero() || a.isOwnInstitution(caller) {
		return nil
	}
	return g
}

// unrestrictedUsage permits enforcement and all purposes. It is never changed.
var unrestrictedUsage serving.AnswerUsage

// usageOf returns the stage and purposes that apply to a caller's checks. own belongs to the node's
// institution. It also applies to the hub and to auditors, so that they can test an applicant's node.
// Other members get no restriction, because the node cannot know their stage.
func (a *access) usageOf(caller identity.Identity, own *serving.AnswerUsage) (*serving.AnswerUsage, error) {
	g := a.guestWithID(caller)
	switch {
	case g != nil && g.stage.Load() == 0:
		// An unenforced answer would let all payments pass because of a typing error. The code is
		// Unavailable because this node may only be behind, and the client should try another.
		return nil, wire.Refuse(codes.Unavailable, a.unknownGuestError(caller))
	case g != nil:
		return &g.usage, nil
	case a.isOwnInstitution(caller) || caller.Role != identity.RoleMember:
		return own, nil
	}
	return &unrestrictedUsage, nil
}

// validateGuestStage returns an error if the caller is a guest whose stage closes the door.
func (a *access) validateGuestStage(caller identity.Identity, door string) error {
	g := a.guestWithID(caller)
	if g == nil || !slices.Contains(bulkReads, door) {
		return nil
	}
	switch stage := risk.Stage(g.stage.Load()); stage {
	case 0:
		return a.unknownGuestError(caller)
	case risk.StageSuspended, risk.StageExited:
		return problem.Errorf("institution: %s is %s and may not read listings in bulk; ask the hub", caller.Institution, stage)
	}
	return nil
}

func (a *access) unknownGuestError(caller identity.Identity) error {
	return problem.Errorf(
		"serves: node %s is configured with a reporter id for %s that is not in its ledger; ask %s to correct it in node.yaml",
		a.cfg.Name, caller.Institution, a.creds.Identity.Institution)
}
