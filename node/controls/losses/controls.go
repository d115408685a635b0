package losses

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

// controlsState says whether a node has its own controls; see [owndata.ControlKinds].
type controlsState string

const (
	controlsIntact  controlsState = ""
	controlsAwaited controlsState = "awaited" // the node is new, and a sibling may have some
	controlsLost    controlsState = "lost"
	// controlsRefilled were lost, and have come from a sibling or a backup. The incident is still open.
	controlsRefilled controlsState = "refilled"
)

func (c controlsState) areLacking() bool { return c == controlsAwaited || c == controlsLost }

func (k *Keeper) controlsState() controlsState {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.state.Controls
}

// findLostControls compares the loaded controls with the anchor. Call it before a backup is merged.
func (k *Keeper) findLostControls(anchored *anchoredControls) {
	var behind []string
	if anchored != nil && (anchored.HasAny || k.deps.HasControls()) {
		behind = anchored.kindsAheadOf(k.OwnData.ControlVersions())
	}
	k.update(func(s *state) {
		switch {
		case s.Controls.areLacking():
		case len(behind) > 0:
			isRestoring := len(k.staged) > 0 && s.Incident != nil
			if !isRestoring && !s.Incident.isOpenLossOf(behind) {
				k.beginLoss(behind)
			}
			s.Controls = controlsLost
		case anchored != nil, s.Controls == controlsRefilled:
		case s.IsUndecided:
			s.Controls = controlsAwaited
		case s.Incident.mayConcernControls():
			s.Controls = controlsLost
		}
	})
}

// isOpenLossOf reports whether the incident already tells of the loss of all kinds. It may be nil.
func (i *incident) isOpenLossOf(kinds []string) bool {
	if i == nil || i.IsGivenBack || i.BackupAtMs != 0 {
		return false
	}
	return !slices.ContainsFunc(kinds, func(kind string) bool { return !i.names(kind) })
}

// mayConcernControls may be called on nil.
func (i *incident) mayConcernControls() bool {
	return i != nil && !i.IsGivenBack && !i.IsIntact && slices.ContainsFunc(owndata.ControlKinds, i.names)
}

// refillFromBackup ends the lack once the controls of a backup from before the loss are merged.
func (k *Keeper) refillFromBackup() {
	isPending := func(b *staged) bool { return slices.ContainsFunc(owndata.ControlKinds, b.has) }
	k.mu.Lock()
	s := k.state
	isRestored := s.Controls == controlsLost && s.Incident != nil && s.Incident.BackupAtMs != 0 && s.LostAtMs == 0
	k.mu.Unlock()
	if isRestored && !slices.ContainsFunc(k.staged, isPending) {
		k.endLack(controlsRefilled)
	}
}

// offer is what a sibling has given to a node that lacks its controls.
type offer int

const (
	offerUnreachable offer = iota
	offerNothing           // it has lost them too, or the copy failed
	offerAsNew             // it is new too
	offerComplete
)

// refillFromSiblings ends the lack if one sibling has the controls, or if all of the institution's nodes are new.
func (k *Keeper) refillFromSiblings(ctx context.Context, from []*risk.NodeRecord) {
	state := k.controlsState()
	if !state.areLacking() || k.IsUndecided() {
		return
	}
	offers := k.collectOffers(ctx, from)
	k.recordUnreachable(from, offers)
	areAllNew := !slices.ContainsFunc(offers, func(o offer) bool { return o != offerAsNew })
	switch {
	case state == controlsLost && slices.Contains(offers, offerComplete):
		k.endLack(controlsRefilled)
	case state == controlsLost:
	case slices.Contains(offers, offerComplete), areAllNew:
		k.endLack(controlsIntact)
	default:
		k.reportLongWait()
	}
}

// collectOffers stops at the first complete offer, so that a hanging sibling delays nothing.
func (k *Keeper) collectOffers(ctx context.Context, from []*risk.NodeRecord) []offer {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	offers := make([]offer, len(from))
	var calls sync.WaitGroup
	for i, node := range from {
		calls.Go(func() {
			offers[i] = k.copyControls(ctx, node)
			if offers[i] == offerComplete {
				cancel()
			}
		})
	}
	calls.Wait()
	return offers
}

// copyControls asks before it copies, because the sibling may get its own controls back in between.
func (k *Keeper) copyControls(ctx context.Context, from *risk.NodeRecord) offer {
	meetCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := k.meet(meetCtx, from)
	if err != nil {
		return offerUnreachable
	}
	if answer.GetLacksControls() && !answer.GetIsNew() {
		return offerNothing
	}
	for _, step := range k.OwnData.ControlSteps() {
		if siblings.Copy(ctx, k.Env, step, from) != nil {
			return offerNothing
		}
	}
	if answer.GetLacksControls() {
		return offerAsNew
	}
	return offerComplete
}

// firstCopyWait is how long a new node waits for a sibling before it tells a person.
const firstCopyWait = 15 * time.Second

// reportLongWait gives a person an entry with which to start a new node without its siblings.
func (k *Keeper) reportLongWait() {
	if k.awaitedSince.IsZero() {
		k.awaitedSince = time.Now()
	}
	k.update(func(s *state) {
		if s.Incident == nil && time.Since(k.awaitedSince) >= firstCopyWait {
			s.Incident = &incident{AtMs: k.Now().UnixMilli(), Kinds: owndata.ControlKinds, IsFirstStart: true}
		}
	})
}

// endLack writes the anchor first. Otherwise a crash would make the next start report the loss again.
func (k *Keeper) endLack(next controlsState) {
	k.anchorLock.Lock()
	defer k.anchorLock.Unlock()
	k.writeAnchor()
	k.update(func(s *state) { s.Controls = next })
}

// endFirstStart closes the entry of a new node that has got its first copy.
func (k *Keeper) endFirstStart() error {
	k.mu.Lock()
	i, controls := k.state.Incident, k.state.Controls
	k.mu.Unlock()
	if i == nil || !i.IsFirstStart || controls.areLacking() {
		return nil
	}
	if err := k.closeEntry(i.entryID(k.Config.Name)); err != nil {
		return err
	}
	k.update(func(s *state) { s.Incident = nil })
	return nil
}

// Controls is what a node knows of the loss of its own controls.
type Controls struct {
	// Lack is nil if the node has them. Otherwise it says why not, and what to do.
	Lack error
	// MayBeOld is true if they came from a backup, or from a sibling that may have missed the last changes.
	MayBeOld bool
}

var errAwaitsControls = errors.New("this node is new, and does not know yet whether its institution has " +
	"own rules, lists or exceptions; start the institution's other nodes")

// reportControls tells the rest of the node about the controls.
func (k *Keeper) reportControls() {
	k.mu.Lock()
	i, state := k.state.Incident, k.state.Controls
	report := Controls{MayBeOld: state == controlsRefilled && i != nil && !i.IsGivenBack}
	cause, isCutOff := k.explainWait(), k.unreachable != ""
	k.mu.Unlock()
	switch {
	case !state.areLacking():
	case i == nil:
		report.Lack = errAwaitsControls
	case k.deps.Inbox.Get(i.entryID(k.Config.Name)) == nil:
		report.Lack = errors.New("this node lacks its own rules, lists or exceptions, and is asking the institution's other nodes")
	case i.IsFirstStart:
		report.Lack = fmt.Errorf("this node is new, lacks its own rules, lists or exceptions, and %w: %s. To go on without them, run `risknet inbox done %s`",
			readiness.ErrNeedsOperator, cause, i.entryID(k.Config.Name))
	case isCutOff:
		report.Lack = fmt.Errorf("this node lacks its own rules, lists or exceptions, and %w: %s. If that node is lost too, "+
			"restore a backup, or accept the loss with `risknet inbox done %s`", readiness.ErrNeedsOperator, cause, i.entryID(k.Config.Name))
	default:
		report.Lack = fmt.Errorf("this node lacks its own rules, lists or exceptions, and %w: start another node of "+
			"the institution, restore a backup, or accept the loss with `risknet inbox done %s`",
			readiness.ErrNeedsOperator, i.entryID(k.Config.Name))
	}
	k.deps.OnControls(report)
}
