package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// configChange is one step from the current configuration toward the desired one.
type change struct {
	verb verb
	to   Server
}

type verb string

const (
	addNonvoter verb = "add as nonvoter"
	moveServer  verb = "move"
	promote     verb = "promote to voter"
	demote      verb = "demote to nonvoter"
	remove      verb = "remove"
)

func (c change) String() string { return fmt.Sprintf("%s: %s at %s", c.verb, c.to.ID, c.to.Address) }

// Reconcile changes raft's configuration until it equals want, one committed step at a time. Only
// the leader can do this, and only one call runs at a time.
//
// New servers are added as nonvoters, and promoted once they have caught up. Servers are then
// demoted or removed as needed, ending with this server. A step is postponed if it would leave no
// reachable majority of voters. Reconcile performs all steps that it can, and returns an error that
// lists the postponed ones. The caller can try again later.
func (r *Replica) Reconcile(ctx context.Context, want []Server) error {
	if err := checkWanted(want); err != nil {
		return err
	}
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return fmt.Errorf("reconcile: %w", context.Cause(ctx))
	}
	for {
		term, err := r.awaitReady(ctx)
		if err != nil {
			return err
		}
		if err := r.cfg.held(); err != nil {
			return fmt.Errorf("reconcile: %w", err)
		}
		step, waiting := nextChange(r.Servers(), want, r.currentHealth(term))
		if step == nil && len(waiting) > 0 {
			return fmt.Errorf("reconcile: not yet done: %s", strings.Join(waiting, "; "))
		}
		if step == nil {
			return nil
		}
		if err := r.change(ctx, *step); err != nil {
			return fmt.Errorf("reconcile: %s: %w", step, err)
		}
		if step.to.ID == r.cfg.ID && (step.verb == demote || step.verb == remove) {
			return nil // this server no longer leads; this was the last step
		}
		r.awaitVoters(ctx, term)
	}
}

func checkWanted(want []Server) error {
	ids, addresses, voters := map[string]bool{}, map[string]bool{}, 0
	for _, s := range want {
		switch {
		case s.ID == "" || s.Address == "":
			return errors.New("reconcile: every server needs both an id and an address")
		case ids[s.ID]:
			return fmt.Errorf("reconcile: server %s is listed twice; remove the duplicate", s.ID)
		case addresses[s.Address]:
			return fmt.Errorf("reconcile: address %s is listed twice; each server needs its own address", s.Address)
		}
		ids[s.ID], addresses[s.Address] = true, true
		if s.Voter {
			voters++
		}
	}
	if voters == 0 {
		return errors.New("reconcile: at least one server must be a voter")
	}
	return nil
}

// commitConfigChange submits one step to raft, and waits until it is committed and applied.
func (r *Replica) change(ctx context.Context, c change) error {
	return r.runExclusive(ctx, func() error {
		if r.cfg.Permit != nil {
			if err := r.cfg.Permit(r.Servers(), c.applyTo(r.Servers()), nil); err != nil {
				return err
			}
		}
		return r.ask(ctx, c)
	})
}

// applyTo returns the configuration after the step.
func (c change) applyTo(before []Server) []Server {
	after := slices.DeleteFunc(slices.Clone(before), func(s Server) bool { return s.ID == c.to.ID })
	to := c.to
	switch c.verb {
	case remove:
		return after
	case demote:
		to.Voter = false
	}
	return append(after, to)
}

func (r *Replica) ask(ctx context.Context, c change) error {
	id, address := raft.ServerID(c.to.ID), raft.ServerAddress(c.to.Address)
	timeout := r.cfg.Election
	return proposalError(r.await(ctx, func() error {
		switch {
		case c.verb == demote:
			return r.raft.DemoteVoter(id, 0, timeout).Error()
		case c.verb == remove:
			return r.raft.RemoveServer(id, 0, timeout).Error()
		case c.to.Voter:
			return r.raft.AddVoter(id, address, 0, timeout).Error()
		}
		return r.raft.AddNonvoter(id, address, 0, timeout).Error()
	}))
}

// awaitVoters briefly waits until all reachable voters have the latest configuration in their logs.
// A majority is not enough: a server votes only for candidates that it knows to be voters. If the
// leader failed too early, the remaining servers might be unable to elect a new one.
func (r *Replica) awaitVoters(ctx context.Context, term uint64) {
	index := r.raft.LastIndex()
	timer := time.NewTimer(r.cfg.Heartbeat)
	defer timer.Stop()
	for {
		changed := r.peers.watch()
		inTouch, lagging := r.currentHealth(term).inTouch, 0
		for _, id := range r.otherVoters() {
			if seen, _ := r.peers.lastSeen(id, term); inTouch(id) && seen.last < index {
				lagging++
			}
		}
		if lagging == 0 {
			return
		}
		select {
		case <-changed:
		case <-timer.C:
			return
		case <-ctx.Done():
			return
		case <-r.stopping:
			return
		}
	}
}

// serverHealth is the leader's view of which servers are reachable and up to date.
type serverHealth struct {
	self     string
	inTouch  func(id string) bool // whether the server responded recently
	caughtUp func(id string) bool // whether the server has confirmed nearly all committed entries
}

func (r *Replica) currentHealth(term uint64) serverHealth {
	now, committed := time.Now(), r.raft.CommitIndex()
	inTouch := func(id string) bool {
		seen, ok := r.peers.lastSeen(id, term)
		return ok && now.Sub(seen.sentAt) <= 2*r.cfg.Heartbeat
	}
	return serverHealth{
		self:    r.cfg.ID,
		inTouch: func(id string) bool { return id == r.cfg.ID || inTouch(id) },
		caughtUp: func(id string) bool {
			seen, _ := r.peers.lastSeen(id, term)
			return inTouch(id) && seen.matched+maxInFlight >= committed && seen.matched > 0
		},
	}
}

// nextChange returns the next step. If no step is possible, it returns nil and the reasons why any
// remaining steps must wait.
func nextChange(have, want []Server, c serverHealth) (*change, []string) {
	plan := &planner{have: have, want: want, serverHealth: c}
	for _, decide := range []func() *change{plan.move, plan.add, plan.promoteNext, plan.demoteNext, plan.drop} {
		if step := decide(); step != nil {
			return step, nil
		}
	}
	return nil, plan.waiting
}

type planner struct {
	have, want []Server
	serverHealth
	waiting []string
}

func find(list []Server, id string) (Server, bool) {
	for _, s := range list {
		if s.ID == id {
			return s, true
		}
	}
	return Server{}, false
}

// nextAddressChange returns the next step toward changing a server's address, or nil.
func (p *planner) move() *change {
	for _, w := range p.want {
		h, ok := find(p.have, w.ID)
		if !ok || h.Address == w.Address {
			continue
		}
		to := Server{ID: h.ID, Address: w.Address, Voter: h.Voter}
		if step, free := p.vacate(to); !free {
			if step != nil {
				return step
			}
			continue
		}
		return &change{moveServer, to}
	}
	return nil
}

// nextAddition returns the next step toward adding a new server as a nonvoter, or nil.
func (p *planner) add() *change {
	for _, w := range p.want {
		if _, ok := find(p.have, w.ID); ok {
			continue
		}
		to := Server{ID: w.ID, Address: w.Address}
		if step, free := p.vacate(to); !free {
			if step != nil {
				return step
			}
			continue
		}
		return &change{addNonvoter, to}
	}
	return nil
}

// freeAddress reports whether to.Address is free. If the address belongs to a server that is no
// longer wanted, freeAddress also returns a step to remove that server. This happens when a server
// loses its data and rejoins under a new id.
func (p *planner) vacate(to Server) (*change, bool) {
	for _, h := range p.have {
		if h.Address != to.Address || h.ID == to.ID {
			continue
		}
		if _, wanted := find(p.want, h.ID); !wanted {
			return p.ifSafe(change{remove, h}), false
		}
		p.wait(fmt.Sprintf("%s needs the address %s, which %s still uses", to.ID, to.Address, h.ID))
		return nil, false
	}
	return nil, true
}

// promoteNext returns a step that promotes a caught-up server to voter, or nil.
func (p *planner) promoteNext() *change {
	for _, w := range p.want {
		h, ok := find(p.have, w.ID)
		if !ok || h.Voter || !w.Voter {
			continue
		}
		if !p.caughtUp(h.ID) {
			p.wait(fmt.Sprintf("%s has not caught up and has no vote yet", h.ID))
			continue
		}
		if step := p.ifSafe(change{promote, Server{ID: h.ID, Address: h.Address, Voter: true}}); step != nil {
			return step
		}
	}
	return nil
}

// demoteNext returns a step that demotes a voter other than this server, or nil.
func (p *planner) demoteNext() *change {
	for _, h := range p.have {
		w, ok := find(p.want, h.ID)
		if !ok || w.Voter || !h.Voter || h.ID == p.self {
			continue
		}
		if step := p.ifSafe(change{demote, h}); step != nil {
			return step
		}
	}
	return nil
}

// nextRemoval returns a step that removes an unwanted server, or nil. This server is removed or
// demoted only after all other steps are done.
func (p *planner) drop() *change {
	for _, h := range p.have {
		if _, ok := find(p.want, h.ID); ok || h.ID == p.self {
			continue
		}
		if step := p.ifSafe(change{remove, h}); step != nil {
			return step
		}
	}
	own, _ := find(p.have, p.self)
	w, wanted := find(p.want, p.self)
	switch {
	case !own.Voter || (wanted && w.Voter):
		return nil
	case len(p.waiting) > 0:
		p.wait(p.self + " is the leader and is changed last")
		return nil
	case wanted:
		return p.ifSafe(change{demote, own})
	}
	return p.ifSafe(change{remove, own})
}

func (p *planner) wait(reason string) { p.waiting = append(p.waiting, reason) }

// stepIfMajorityRemains returns the step, or nil if it would leave no reachable majority of voters.
// Such a step could be neither committed nor undone.
func (p *planner) ifSafe(c change) *change {
	voters, reached := 0, 0
	count := func(id string) {
		voters++
		if p.inTouch(id) {
			reached++
		}
	}
	for _, h := range p.have {
		if h.Voter && h.ID != c.to.ID {
			count(h.ID)
		}
	}
	if c.verb == promote {
		count(c.to.ID)
	}
	if voters == 0 || reached <= voters/2 {
		p.wait(fmt.Sprintf("%s: only %d of the remaining %d voters answer", c, reached, voters))
		return nil
	}
	return &c
}
