package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// leaderClaims decides which server this one accepts as the leader of a term. Raft itself accepts any
// server that claims to lead in a higher term. Here, a server is accepted if this server has voted
// for it in that term, or if enough others say that they follow it. Each term has one leader.
type leaderClaims struct {
	confirmLeader func(ctx context.Context, server string, term uint64) bool // nil: every claim is accepted
	quit          <-chan struct{}
	work          *sync.WaitGroup

	ownTerm func() uint64 // returns the stored term of raft

	mu            sync.Mutex
	term          uint64
	leader        string // of term
	voted         string // whom we voted for
	votedIn       uint64
	beingVerified map[string]bool      // servers with a claim that is being verified; at most one claim for each
	lastFailedAt  map[string]time.Time // when the last claim of a server was not confirmed
}

type claim struct {
	server string
	term   uint64
}

// errUnproven is returned to a leader while its claim is being verified. The leader tries again
// within milliseconds.
var errUnproven = errors.New("the others are being asked whether this server leads")

// vouchAgain is the time after which a claim that was not confirmed is verified again.
const vouchAgain = 100 * time.Millisecond

// verifyLeader returns nil if this server accepts another one as the leader of a term. Otherwise it returns
// the reason.
func (c *leaderClaims) verifyLeader(server string, term uint64) error {
	if c.confirmLeader == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	one := claim{server, term}
	switch {
	case term < c.ownTerm(), one == claim{c.leader, c.term}:
		return nil // raft refuses an older term itself, and returns the newer one
	case term < c.term:
		return fmt.Errorf("%s leads in term %d already, not %s in %d", c.leader, c.term, server, term)
	case term == c.term && c.leader != "":
		return fmt.Errorf("%s leads in term %d, not %s", c.leader, term, server)
	case c.votedIn == term && c.voted == server:
		c.term, c.leader = term, server
		return nil
	}
	if !c.beingVerified[server] && time.Since(c.lastFailedAt[server]) >= vouchAgain {
		c.ask(one)
	}
	return errUnproven
}

// maxAsking limits the claims that are verified at the same time. A peer can only speak for its own
// servers, so it takes many members of the network to reach this limit.
const maxAsking = 64

func (c *leaderClaims) ask(one claim) {
	if len(c.beingVerified) >= maxAsking {
		return
	}
	if len(c.lastFailedAt) > 4*maxAsking {
		clear(c.lastFailedAt)
	}
	c.beingVerified[one.server] = true
	c.work.Go(func() {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		go func() {
			select {
			case <-c.quit:
				cancel()
			case <-ctx.Done():
			}
		}()
		confirmed := c.confirmLeader(ctx, one.server, one.term)
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.beingVerified, one.server)
		c.lastFailedAt[one.server] = time.Now()
		if confirmed && one.term >= c.term && (one.term > c.term || c.leader == "") {
			c.term, c.leader = one.term, one.server
		}
	})
}

// vote records for whom this server has voted.
func (c *leaderClaims) vote(server string, term uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.voted, c.votedIn = server, term
}

// acceptUnverified records the leader of a server that knows no network yet, because it cannot ask any other
// server.
func (c *leaderClaims) acceptUnverified(server string, term uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term > c.term {
		c.term, c.leader = term, server
	}
}
