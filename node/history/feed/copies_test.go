package feed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/testkit/tier"
)

// copyFrom fetches all records that the node lacks.
func (n *testNode) copyFrom(other *testNode) {
	for i, log := range n.logs {
		source := log.NewSource()
		for isMissing := true; isMissing; {
			resp, err := other.logs[i].Serve(source.Request())
			if err != nil {
				n.Fatal(err)
			}
			backlog, err := source.Apply(resp)
			if err != nil {
				n.Fatal(err)
			}
			isMissing = backlog.Bytes+backlog.OldBytes > 0
		}
		source.Close()
	}
}

func (n *testNode) restart() *testNode {
	if err := n.opened.Close(); err != nil {
		n.Fatal(err)
	}
	return openNode(n.T, n.dir, n.env.Config.Name, 1_000_000)
}

// describe returns the node and id of each decision, the decision of each outcome, and the cause of each gap.
func describe(page *apiv1.ReadFeedResponse) (records []string) {
	for _, d := range page.Decisions {
		records = append(records, d.Node+" "+d.Id)
	}
	for _, o := range page.Outcomes {
		records = append(records, "outcome "+o.Outcome.DecisionId)
	}
	for _, gap := range page.Gaps {
		records = append(records, "gap "+gap.Cause)
	}
	return records
}

func TestFeedGivesOnlyTheRecordsOfOneNode(t *testing.T) {
	n1, n2 := newNode(t, 1_000_000), openNode(t, t.TempDir(), "n2", 1_000_000)
	first, second := n1.record("acme", "allow", &check.Query{}), n2.record("acme", "deny", &check.Query{})
	n1.record("guest", "allow", &check.Query{})
	n2.copyFrom(n1)
	n2.report("acme", first)
	for origin, want := range map[string][]string{
		"":   {"n2 " + second, "outcome " + first},
		"n2": {"n2 " + second, "outcome " + first},
		"n1": {"n1 " + first},
	} {
		page := n2.readOrigin(origin, "")
		if got := describe(page); !slices.Equal(got, want) || !slices.Equal(page.Origins, []string{"n1"}) || origin != "" && page.Node != origin {
			t.Errorf("origin %q: got %v, want %q", origin, page, want)
		}
	}
	_, err := n2.ReadFeed(t.Context(), &apiv1.ReadFeedRequest{Origin: "n1", Cursor: n2.read("").Cursor})
	if status.Code(err) != codes.InvalidArgument {
		t.Errorf("the cursor of n2 for the records of n1: got %v", err)
	}
	if _, err := n2.ReadFeed(t.Context(), &apiv1.ReadFeedRequest{Origin: "n9"}); status.Code(err) != codes.NotFound {
		t.Errorf("an unknown origin: got %v", err)
	}
}

func TestUnfinishedCopyIsNotServed(t *testing.T) {
	for name, c := range map[string]struct {
		siblings fakeCopies
		want     codes.Code
	}{
		"node is starting":     {fakeCopies{isStarting: true}, codes.Unavailable},
		"copy is in progress":  {fakeCopies{status: []*apiv1.HistoryCopy{{Node: "n3", MissingBytes: 1}}}, codes.Unavailable},
		"its source went down": {fakeCopies{status: []*apiv1.HistoryCopy{{Node: "n3", MissingBytes: 1, Silent: true}}}, codes.OK},
	} {
		n := newNode(t, 0)
		*n.siblings = c.siblings
		if page, err := n.ReadFeed(t.Context(), &apiv1.ReadFeedRequest{Origin: "n3"}); status.Code(err) != c.want {
			t.Errorf("%s: got %v, %v", name, page, err)
		}
		if page := n.read(""); (page.CompleteUntilMs == 0) != c.siblings.isStarting {
			t.Errorf("%s: got the node's own page %v", name, page)
		}
	}
}

func TestReaderSwitchesBetweenOriginAndCopyWithoutGapsOrRepeats(t *testing.T) {
	for seed := range uint64(tier.Count(3, 20)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { switchAtRandom(t, rand.New(rand.NewPCG(seed, 175))) })
		})
	}
}

func switchAtRandom(t *testing.T, random *rand.Rand) {
	origin, sibling := newNode(t, 1_000_000), openNode(t, t.TempDir(), "n2", 1_000_000)
	var got, want []string
	var cursor string
	readAt := func(n *testNode) {
		sibling.siblings.status = []*apiv1.HistoryCopy{{Node: "n1"}} // a restart clears it
		page := n.readOrigin("n1", cursor)
		got, cursor = append(got, describe(page)...), page.Cursor
	}
	for range 80 {
		<-time.After(time.Duration(random.IntN(3000)) * time.Millisecond)
		switch n := random.IntN(40); {
		case n < 14:
			id := origin.record("acme", []string{"allow", "deny"}[n%2], &check.Query{})
			if want = append(want, "n1 "+id); n < 7 {
				origin.report("acme", id)
				want = append(want, "outcome "+id)
			}
		case n < 20:
			sibling.copyFrom(origin)
		case n < 28:
			readAt(origin)
		case n < 36:
			readAt(sibling)
		case n < 37:
			<-time.After(2 * time.Minute) // outlasts the margin of a cursor that is placed by its time
		case n < 39:
			origin = origin.restart()
		default:
			sibling = sibling.restart()
		}
	}
	sibling.copyFrom(origin)
	readAt(sibling)
	counts := map[string]int{}
	for _, record := range got {
		counts[record]++
	}
	for _, record := range want {
		if counts[record] != 1 {
			t.Errorf("%s was read %d times", record, counts[record])
		}
	}
	if len(counts) != len(want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
