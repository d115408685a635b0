package risk

import (
	"fmt"
	"testing"
)

// undoScenarios lists scenarios and the number of errors (penalty points) that each
// should cost under protocols 8 and 9. Every import has 30 reports.
var undoScenarios = []struct {
	name                     string
	steps                    []undoStep
	wantErrors8, wantErrors9 uint64
}{
	{"one import", []undoStep{{0, "import", 1}, {1, "undo", 1}}, 1, 1},
	{"two imports made within a day, undone in their order", []undoStep{{0, "import", 1}, {20, "import", 2}, {21, "undo", 1}, {22, "undo", 2}}, 1, 1},
	{"two imports made within a day, undone in reverse order", []undoStep{{0, "import", 1}, {20, "import", 2}, {21, "undo", 2}, {22, "undo", 1}}, 1, 1},
	{"a second import, made after the undo of the first", []undoStep{{0, "import", 1}, {1, "undo", 1}, {2, "import", 2}, {3, "undo", 2}}, 1, 1},
	{"a second import, made after the undo of the first and undone two days later", []undoStep{{0, "import", 1}, {1, "undo", 1}, {2, "import", 2}, {50, "undo", 2}}, 1, 1},
	{"three imports, each undone before the next", []undoStep{{0, "import", 1}, {1, "undo", 1}, {2, "import", 2}, {3, "undo", 2}, {4, "import", 3}, {5, "undo", 3}}, 1, 1},
	{"a wrong import on Friday, and a wrong correction on Monday", []undoStep{{0, "import", 1}, {60, "undo", 1}, {61, "import", 2}, {62, "undo", 2}}, 2, 2},
	{"imports made a week apart, undone together", []undoStep{{0, "import", 1}, {170, "import", 2}, {171, "undo", 1}, {172, "undo", 2}}, 2, 2},
	{"a second undone import within 90 days", []undoStep{{0, "import", 1}, {1, "undo", 1}, {240, "import", 2}, {241, "undo", 2}}, 1 + 30, 2},
	{"two more undone imports within 90 days", []undoStep{{0, "import", 1}, {1, "undo", 1}, {240, "import", 2}, {241, "undo", 2}, {242, "import", 3}, {243, "undo", 3}}, 1 + 60, 2},
	{"a second undone import after 90 days", []undoStep{{0, "import", 1}, {1, "undo", 1}, {2200, "import", 2}, {2201, "undo", 2}}, 2, 1},
	{"one undone report before an undone import", []undoStep{{0, "import", 1}, {1, "undo one", 1}, {240, "import", 2}, {241, "undo", 2}}, 2, 2},
	{"one undone report between two undone imports", []undoStep{{0, "import", 1}, {1, "undo", 1}, {240, "import", 2}, {241, "undo one", 2}, {480, "import", 3}, {481, "undo", 3}}, 2 + 30, 3},
	{"reports lifted as false before an undone import", []undoStep{{0, "import", 1}, {1, "lift two", 1}, {240, "import", 2}, {241, "undo", 2}}, 2, 2},
	{"an import of which some reports are lifted as false, and then all undone", []undoStep{{0, "import", 1}, {1, "lift two", 1}, {2, "undo", 1}}, 1, 1},
}

type undoStep struct {
	hour         int64
	action       string
	importNumber int
}

func TestUndoPenalties(t *testing.T) {
	t.Run("protocol 8", func(t *testing.T) { testUndoPenalties(t, 8) })
	t.Run("protocol 9", func(t *testing.T) { testUndoPenalties(t, 9) })
}

func testUndoPenalties(t *testing.T, protocol uint32) {
	const reportsPerImport = 30
	for _, c := range undoScenarios {
		t.Run(c.name, func(t *testing.T) {
			network, firstListings := newTestNetwork(t), map[int]ListingID{}
			network.raiseProtocol(protocol)
			start := network.now
			network.confirmAll(wallet, network.reportMany(acquirer, 0, 20)...)
			for _, s := range c.steps {
				network.now = start + s.hour*hour
				switch s.action {
				case "import":
					firstListings[s.importNumber] = network.reportMany(acquirer, uint64(s.importNumber)*1000, uint64(s.importNumber)*1000+reportsPerImport)[0]
				case "lift two":
					network.liftAsFalseReports(acquirer, 2, firstListings[s.importNumber])
				case "undo one":
					network.undoAndVerifyPrediction(firstListings[s.importNumber], 1)
				case "undo":
					network.undoAndVerifyPrediction(firstListings[s.importNumber], reportsPerImport)
				default:
					t.Fatalf("step %q is unknown", s.action)
				}
			}
			want := map[uint32]uint64{8: c.wantErrors8, 9: c.wantErrors9}[protocol]
			if r := network.reputation(acquirer); r.Errors != want {
				t.Errorf("got Errors = %d, want %d: %+v", r.Errors, want, r)
			}
		})
	}
}

// undoAndVerifyPrediction undoes the first count listings of a command, and verifies that the
// resulting precision was predicted.
func (network *testNetwork) undoAndVerifyPrediction(first ListingID, count int) {
	network.t.Helper()
	p, predicted := PolicyOf(ProtocolVersion), network.reputation(acquirer)
	for n := range uint16(count) {
		l, err := LoadListing(network.state, ListingID{Leaf: first.Leaf, Item: n})
		if err != nil || l == nil {
			network.t.Fatalf("listing %d: %v, %v", n, l, err)
		}
		switch net, _ := LoadNetwork(network.state); {
		case l.State.Terminal():
		case net.Protocol == 8:
			predicted = predicted.AfterUndo(l, network.now)
		default:
			predicted = predicted.AfterTakingBack(l, network.now)
		}
	}
	network.undoAll(acquirer, 1, count, false, first)
	if got, want := network.reputation(acquirer), p.Precision(predicted); p.Precision(got) != want {
		network.t.Errorf("undo of %d listings: got precision %d, want the predicted %d: %+v", count, p.Precision(got), want, got)
	}
}

func TestAfterUndoCountsComplaints(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	for n := range uint64(2) {
		id, name := network.reportMany(acquirer, 100*n, 100*n+5)[0], fmt.Sprint("complaint ", n)
		if got := network.fileComplaint(wallet, id, name, WrongFacts); got != "noted" {
			t.Fatalf("filing: got %s, want noted", got)
		}
		network.undoAndVerifyPrediction(id, 5)
		network.now += 100 * day
	}
	if r := network.reputation(acquirer); r.Errors != minErrorsForTwoLosses {
		t.Errorf("after two disputed imports: %+v", r)
	}
}

func TestLossReasonMatchesTheAction(t *testing.T) {
	for want, act := range map[LossReason]func(network *testNetwork, id ListingID){
		LostByError: func(network *testNetwork, id ListingID) { network.lift(acquirer, id, LiftWrongReport) },
		LostByUndo:  func(network *testNetwork, id ListingID) { network.undoAll(acquirer, 1, 1, false, id) },
		LostByWithdrawal: func(network *testNetwork, id ListingID) {
			network.lift(acquirer, id, LiftWithdrawn)
			network.now += 7 * day
			network.lift(acquirer, network.reportMany(acquirer, 500, 501)[0], LiftWithdrawn)
		},
	} {
		network := newNetworkAtNewestProtocol(t)
		if act(network, network.reportMany(acquirer, 0, 30)[0]); network.reputation(acquirer).WeightLoss.Reason != want {
			t.Errorf("want %s: %+v", want, network.reputation(acquirer))
		}
	}
}
