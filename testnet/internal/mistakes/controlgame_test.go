package mistakes

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

const (
	bankName = "member-1"
	// maxAge is the setting stale.max_age. It is short, because fake time costs CPU time.
	maxAge = 10 * time.Second
	// siblingDelay makes a sibling's copy arrive later than the ledger, so that payments fall between them.
	siblingDelay = 20 * time.Millisecond
	// lastEpoch is the newest token key. All nodes have all keys from the start.
	lastEpoch risk.Epoch = 8
)

// controlGame plays with the own controls of a bank. The network is the hub's node and the bank's two.
type controlGame struct {
	network
	ctx    context.Context
	counts tally
	story  []string
	began  time.Time

	siblings    [2]*sibling
	reporter    risk.ID // of the bank
	tokenKeys   []serving.TokenKey
	oldestEpoch risk.Epoch // that is open
	newestEpoch risk.Epoch
	isSuspended bool
	// separatedAt is when the siblings last lost contact, because of a cut or a stop.
	separatedAt time.Time
	// isUndisturbed is true if they have not lost contact since they were last found healthy.
	isUndisturbed bool

	controls []*control
	made     int // the number of controls so far, which makes their subjects unique
}

// sibling is one of the bank's nodes.
type sibling struct {
	testnet.PlannedNode
	process   *process       // nil while the node is down
	client    *client.Client // nil while the node is down
	startedAt time.Time
	lostAtMs  int64 // when it last lost its disk
	// lacksControls is true from the loss of the disk until the node is ready again.
	lacksControls bool
}

func (s *sibling) isUp() bool { return s.process != nil }

// playControls runs steps on a new network. If an invariant breaks, it returns the story up to then.
func playControls(t *testing.T, counts tally, steps func(*controlGame)) (err error) {
	dir := quicktests.Dir(t)
	synctest.Test(t, func(*testing.T) {
		ctx, stop := context.WithCancel(context.Background())
		g := &controlGame{ctx: ctx, counts: counts, began: time.Now(), oldestEpoch: 1, newestEpoch: 1}
		defer g.close()
		defer stop()
		broken := catchFailure(func() {
			g.startNetwork(dir)
			steps(g)
		})
		if broken != nil {
			err = fmt.Errorf("%s\nBroken: %w", strings.Join(g.story, "\n"), broken)
		}
	})
	return err
}

func (g *controlGame) startNetwork(dir string) {
	g.wires = sim.NewSwitch(1)
	g.plan = must(testnet.NewPlan(testnet.Options{
		Dir: dir, Nodes: 3, Voters: 1, Now: time.Now(), Institutions: []string{"hub", bankName, bankName},
		Tune: func(c *config.Config) {
			tuneNode(c)
			c.Stale.MaxAge = maxAge
		},
	}))
	g.addTokenKeys()
	g.setSiblingLink(func(f *sim.Faults) { f.Delay = siblingDelay })
	g.nodes = []*process{g.startNode(g.ctx, g.plan.Nodes[0])}
	for side := range g.siblings {
		g.siblings[side] = &sibling{PlannedNode: g.plan.Nodes[1+side]}
		g.startSibling(g.siblings[side])
	}
	g.verifyHealth() // a first start needs no person
	g.hub = g.dial(g.ctx, "hub", 0)
	g.reporter = must(client.NewAuthor(g.ctx, g.siblings[0].client)).Reporter
}

func (g *controlGame) addTokenKeys() {
	const file = "token.keys"
	g.tokenKeys = must(node.LoadTokenKeys(filepath.Join(g.plan.Nodes[0].Dir, file)))
	for epoch := risk.Epoch(2); epoch <= lastEpoch; epoch++ {
		key := serving.TokenKey{Epoch: epoch}
		must(rand.Read(key.Secret[:]))
		g.tokenKeys = append(g.tokenKeys, key)
	}
	for _, planned := range g.plan.Nodes {
		mustSucceed(os.WriteFile(filepath.Join(planned.Dir, file), node.FormatTokenKeys(g.tokenKeys), 0o600))
	}
}

// startSibling returns before the node has caught up.
func (g *controlGame) startSibling(s *sibling) {
	s.startedAt = time.Now()
	s.process = g.startNode(g.ctx, s.PlannedNode)
	profile := must(client.LoadProfile(g.plan.Profiles[bankName]))
	profile.Endpoint, profile.Outbox = s.API, ""
	s.client = must(client.DialVia(g.dialerOf("desk"), profile, ""))
	g.clients = append(g.clients, s.client)
}

func (g *controlGame) stopSibling(s *sibling) {
	g.recordSeparation()
	s.client.Close()
	mustSucceed(s.process.stop())
	g.wires.Reset(s.Name)
	s.process, s.client = nil, nil
}

// recordSeparation must be called before a cut or a stop.
func (g *controlGame) recordSeparation() {
	if g.areConnected() {
		g.separatedAt, g.isUndisturbed = time.Now(), false
	}
}

func (g *controlGame) areConnected() bool { return !g.isCut && len(g.runningSiblings()) == 2 }

func (g *controlGame) runningSiblings() (running []*sibling) {
	for _, s := range g.siblings {
		if s.isUp() {
			running = append(running, s)
		}
	}
	return running
}

func (g *controlGame) otherThan(s *sibling) *sibling {
	if s == g.siblings[0] {
		return g.siblings[1]
	}
	return g.siblings[0]
}

// awaitLedger waits until the running siblings have the whole ledger. Payments go on meanwhile.
func (g *controlGame) awaitLedger() {
	isBehind := func(s *sibling) bool { return s.process.Head().Size != g.ledgerSize() }
	for start := time.Now(); slices.ContainsFunc(g.runningSiblings(), isBehind); {
		if time.Since(start) > lag {
			failf("a node catches up", "it still lags after %s", lag)
		}
		g.payFor(shortPause, shortPause)
	}
}

// tell adds a line to the story, with the time that the nodes have lived through.
func (g *controlGame) tell(format string, args ...any) {
	g.story = append(g.story, fmt.Sprintf("%6.1f s  ", time.Since(g.began).Seconds())+fmt.Sprintf(format, args...))
}
