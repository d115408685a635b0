package enrol

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

const (
	// maxSessions is the largest number of connections at a time.
	maxSessions = 16
	// maxWrongAttempts is the number of failed attempts that ends the invitation.
	maxWrongAttempts = 5
	// noticeInterval is the shortest time between two notices about connections without a valid message. Anybody can
	// open any number of them.
	noticeInterval = time.Minute
)

// Wait admits one node and returns. Then the listener is closed, and all goroutines of the invitation have ended.
//
// Several connections are served at a time, so a silent one does not block others. The joiners that have proved the
// secret wait for the operator, who decides about one after the other.
//
// A crash before the node's record is written has no effect. After a later crash, the network has the record of a node
// that may not exist. The next invitation for this name, with [Hub.Replace], removes the record.
func (i *Invitation) Wait(ctx context.Context) (*Joined, error) {
	limited, cancel := context.WithDeadlineCause(ctx, i.token.Expires, ErrExpired)
	limited, end := context.WithCancelCause(limited)
	d := &acceptor{Invitation: i, endInvitation: end, slots: make(chan struct{}, maxSessions), requests: make(chan *session)}
	defer d.group.Wait()
	defer cancel()
	context.AfterFunc(limited, func() { i.offer.Listener.Close() })
	d.group.Go(func() { d.acceptAll(limited) })
	for {
		select {
		case m := <-d.requests:
			joined, err := m.finish(ctx, limited)
			if err == nil || m.endsInvitation {
				return joined, err
			}
			d.recordFailure(limited, m, err)
		case <-limited.Done():
			return nil, context.Cause(limited)
		}
	}
}

// acceptor accepts connections while an invitation waits.
type acceptor struct {
	*Invitation
	endInvitation context.CancelCauseFunc
	slots         chan struct{} // one for each open connection
	requests      chan *session // joiners that have proved the secret and sent a request
	group         sync.WaitGroup

	mu            sync.Mutex
	wrongAttempts int
	lastNotice    time.Time // time of the last notice about a connection without a valid message
	unreported    int       // such connections since then
}

// acceptAll accepts connections until the invitation ends.
func (a *acceptor) acceptAll(ctx context.Context) {
	defer a.offer.Listener.Close()
	for {
		select {
		case a.slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		conn, err := a.offer.Listener.Accept()
		if err != nil {
			a.endInvitation(fmt.Errorf("invitation: %w", err)) // has no effect if it has ended already
			return
		}
		a.group.Go(func() {
			defer func() { <-a.slots }()
			a.receiveOne(ctx, conn)
		})
	}
}

// receiveOne serves a connection. If the joiner has the token, it passes the request to Wait.
func (a *acceptor) receiveOne(ctx context.Context, conn net.Conn) {
	m := &session{Invitation: a.Invitation, conn: tls.Server(conn, a.tls), address: conn.RemoteAddr().String()}
	m.stopAutoClose = context.AfterFunc(ctx, func() { conn.Close() })
	err := m.receiveRequest(ctx)
	if err == nil {
		select {
		case a.requests <- m:
			return
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	m.close()
	a.recordFailure(ctx, m, err)
}

// recordFailure counts a failed attempt, and reports it to the operator.
func (a *acceptor) recordFailure(ctx context.Context, m *session, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case ctx.Err() != nil: // it failed because the invitation has ended
		return
	case m.countsAsAttempt:
		a.wrongAttempts++
	case time.Since(a.lastNotice) < noticeInterval:
		a.unreported++
		return
	default:
		if a.unreported > 0 {
			err = problem.Errorf("%w; %d earlier connections failed in the same way", err, a.unreported)
		}
		a.lastNotice, a.unreported = time.Now(), 0
	}
	if a.offer.Notice != nil {
		a.offer.Notice(fmt.Errorf("%s: %w", m.address, err))
	}
	if a.wrongAttempts >= maxWrongAttempts {
		a.endInvitation(ErrAttempts)
	}
}
