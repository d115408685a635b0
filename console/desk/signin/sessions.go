package signin

import (
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

const (
	sessionCookie = "session"
	sessionLife   = 12 * time.Hour
	// maxSessions is for one person. A further session ends the oldest.
	maxSessions = 32
)

// session is one browser of one person. It is only in memory.
type session struct {
	pages   http.Handler
	beganAt time.Time
	grant   atomic.Pointer[grant]

	activeAt time.Time // guarded by the gate's lock

	confirming  sync.Mutex // a refresh token may work only once
	confirmedAt time.Time
}

func (s *session) person() team.Person { return s.grant.Load().person }

// renew takes the result of a sign-in.
func (s *session) renew(granted *grant, now time.Time) {
	s.confirming.Lock()
	defer s.confirming.Unlock()
	s.grant.Store(granted)
	s.confirmedAt = now
}

// EndOldSessions ends the sessions whose time is over. Each request does so too, but the trail should not
// have to wait for one.
func (g *Gate) EndOldSessions() {
	for _, s := range g.removeOldSessions() {
		entry := s.person().Entry("sign_out", trail.Done)
		entry.Details = trail.Details{"reason": "idle"}
		_ = g.Team.Trail.Write(entry) // the trail reports its own errors
	}
}

func (g *Gate) removeOldSessions() (idle []*session) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.Team.Now()
	for key, s := range g.sessions {
		isIdle := now.Sub(s.activeAt) >= g.IdleTimeout
		if isIdle {
			idle = append(idle, s)
		}
		if isIdle || now.Sub(s.beganAt) >= sessionLife {
			delete(g.sessions, key)
		}
	}
	return idle
}

// lock ends the sessions whose time is over, and locks g.
func (g *Gate) lock() {
	g.EndOldSessions()
	g.mu.Lock()
}

// Sessions returns the number of sessions.
func (g *Gate) Sessions() int {
	g.lock()
	defer g.mu.Unlock()
	return len(g.sessions)
}

func (g *Gate) sessionOf(r *http.Request) *session {
	g.lock()
	defer g.mu.Unlock()
	return g.sessions[g.cookie(r, sessionCookie)]
}

// takeSession ends the browser's session, and returns it. It returns nil if there is none.
func (g *Gate) takeSession(r *http.Request) *session {
	g.lock()
	defer g.mu.Unlock()
	key := g.cookie(r, sessionCookie)
	s := g.sessions[key]
	delete(g.sessions, key)
	return s
}

func (g *Gate) noteActivity(s *session) {
	g.mu.Lock()
	defer g.mu.Unlock()
	s.activeAt = g.Team.Now()
}

// openSession returns the value of a new cookie.
func (g *Gate) openSession(granted *grant) string {
	now := g.Team.Now()
	s := &session{beganAt: now, activeAt: now}
	s.renew(granted, now)
	s.pages = g.NewPages(&team.Seat{Team: g.Team, Person: s.person})

	g.lock()
	defer g.mu.Unlock()
	g.makeRoomFor(granted.person)
	key := rand.Text()
	g.sessions[key] = s
	return key
}

func (g *Gate) makeRoomFor(person team.Person) {
	var keys []string
	for key, s := range g.sessions {
		if s.person().ID == person.ID {
			keys = append(keys, key)
		}
	}
	if len(keys) >= maxSessions {
		oldest := slices.MinFunc(keys, func(a, b string) int { return g.sessions[a].beganAt.Compare(g.sessions[b].beganAt) })
		delete(g.sessions, oldest)
	}
}

// confirm returns nil if the provider has recently given the person a role.
func (g *Gate) confirm(ctx context.Context, s *session) error {
	s.confirming.Lock()
	defer s.confirming.Unlock()
	now := g.Team.Now()
	if now.Sub(s.confirmedAt) < g.Recheck {
		return nil
	}
	before, next := s.person(), *s.grant.Load()
	err := g.Provider.refresh(context.WithoutCancel(ctx), &next) // a cancelled call could lose the new token
	if err == nil && !next.person.Has(team.Viewer) {
		err = errGrantEnded
	}
	s.grant.Store(&next)
	if !slices.Equal(before.Roles, next.person.Roles) {
		_ = g.Team.Trail.Write(rolesEntry("roles", next.person)) // if this fails, the person's next act fails too
	}
	if err == nil {
		s.confirmedAt = now
	}
	return err
}

func rolesEntry(act string, person team.Person) trail.Entry {
	var roles []string
	for _, role := range person.Roles {
		roles = append(roles, string(role))
	}
	entry := person.Entry(act, trail.Done)
	entry.Details = trail.Details{"roles": strings.Join(roles, " ")}
	return entry
}
