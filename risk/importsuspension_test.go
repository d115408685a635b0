package risk

import (
	"strings"
	"testing"
)

func TestSuspensionEndsOnlyWithItsImport(t *testing.T) {
	// The listing exists before the first step. "import" revises it. "undo" covers the last import and all
	// that followed, and "undo all" covers all imports.
	for steps, want := range map[string]ListingState{
		"import, suspend import, undo":                     Active,
		"import, suspend import, undo by the hub":          Active,
		"import, import, suspend import, undo":             Active,
		"import, suspend import, import, undo":             Suspended,
		"import, suspend import, import, undo all":         Active,
		"import, suspend import, withdraw, undo":           Active,
		"import, suspend import, withdraw, undo last":      Suspended,
		"import, suspend import, suspend, undo":            Suspended,
		"import, suspend import, resume, undo":             Active,
		"import, suspend, undo":                            Suspended,
		"import, suspend, undo by the hub":                 Suspended,
		"import, suspend, withdraw, undo":                  Suspended,
		"import, suspend, suspend import, undo":            Suspended,
		"suspend, import, suspend import, undo":            Suspended,
		"suspend, import, resume, undo":                    Active,
		"suspend, import, resume, withdraw, undo":          Active,
		"suspend, import, resume, suspend import, undo":    Active,
		"import, suspend import, import, withdraw, undo":   Suspended,
		"import, suspend import, resume, suspend, undo":    Suspended,
		"import, suspend import, undo, suspend, undo all":  Suspended,
		"import, suspend import, undo, import, undo":       Active,
		"import, suspend import, import, resume, undo all": Active,
	} {
		t.Run(steps, func(t *testing.T) {
			network := newNetworkAtNewestProtocol(t)
			id := network.playSuspensionSteps(strings.Split(steps, ", "))
			if l := network.listing(id); l.State != want || want != Suspended && l.SuspendedImport != (LeafRange{}) {
				t.Errorf("the listing is %s (%v), want %s", l.State, l.SuspendedImport, want)
			}
			network.replay(t, true, func(int, ItemID) bool { return false })
		})
	}
}

func (network *testNetwork) playSuspensionSteps(steps []string) ListingID {
	r := reportOn(KindMerchant, 1, network.now)
	network.publish(acquirer, 1, r)
	id, lastImport := ListingID{Leaf: uint64(len(network.log) - 1)}, 0
	sendAsHub := func(op ItemOp, params *Listings) {
		item, body := newSuspensionItem(op, id)
		network.mustAccept(network.command(hub, 1, params, item), []Body{body})
	}
	for _, step := range steps {
		network.now += minute
		switch step {
		case "import":
			r.body.Note += "revised "
			lastImport = len(network.log)
			network.publish(acquirer, 1, r)
		case "suspend import":
			sendAsHub(ItemSuspend, &Listings{SuspendedImport: LeafRange{uint64(lastImport), uint64(lastImport) + 1}})
		case "suspend":
			sendAsHub(ItemSuspend, &Listings{})
		case "resume":
			sendAsHub(ItemResume, &Listings{})
		case "withdraw":
			network.lift(acquirer, id, LiftWithdrawn)
		case "undo":
			network.sendUndo(network.undoCommand(lastImport))
		case "undo all":
			network.sendUndo(network.undoCommand(int(id.Leaf) + 1))
		case "undo last":
			network.sendUndo(network.undoCommand(len(network.log) - 1))
		case "undo by the hub":
			network.sendUndo(network.command(hub, 2, network.undoCommand(lastImport).Params))
		default:
			network.t.Fatalf("step %q is unknown", step)
		}
	}
	return id
}
