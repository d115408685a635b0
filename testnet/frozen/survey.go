package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Fact is one part of a node's state, such as a listing, a rule set or an alert.
type Fact struct {
	ID    string          `json:"what"` // its type and its id
	Value json.RawMessage `json:"is"`
}

// Types of facts that the test handles specially.
const (
	factHead  = "head"
	factAlert = "alert"
)

// dialAndSurvey creates a client from each of the two profile files, and calls survey.
func dialAndSurvey(ctx context.Context, hub, localClient string) ([]Fact, error) {
	var clients []*client.Client
	for _, file := range []string{hub, localClient} {
		profile, err := client.LoadProfile(file)
		if err != nil {
			return nil, err
		}
		c, err := client.Dial(profile, "")
		if err != nil {
			return nil, err
		}
		defer c.Close()
		clients = append(clients, c)
	}
	return survey(ctx, clients[0], clients[1], time.Now())
}

// survey reads all node state that is readable without knowing an identifier. Most of the state is
// read with the hub's client. localClient belongs to the node's own institution, and reads alerts,
// the inbox and similar data. now is the node's time.
func survey(ctx context.Context, hub, localClient *client.Client, now time.Time) ([]Fact, error) {
	s := &surveyor{ctx: ctx, hub: hub}
	s.addError(hub.Export(ctx, true, func(l *apiv1.Listing) error { s.addMessage("listing "+l.Id, l); return nil }))
	s.readInstitutions()
	s.readNetwork()
	policy, err := hub.Policy(ctx)
	if s.addError(err); err == nil {
		s.addFact("policy", client.WritePolicy(policy))
	}
	// Lives returns the maximum lifetime of a listing for each risk code.
	lifetimes, defaultDays, err := hub.Lives(ctx)
	s.addError(err)
	codes := []map[string]any{}
	for _, lifetime := range lifetimes {
		codes = append(codes, map[string]any{"Code": lifetime.Code, "Days": lifetime.Days})
	}
	s.addFact("lives", map[string]any{"codes": codes, "others": defaultDays})
	protections, err := hub.Protections(ctx)
	s.addError(err)
	for _, p := range protections {
		s.addMessage("protection "+p.Id, p)
	}
	overrides, err := hub.Overrides(ctx)
	s.addError(err)
	for i, o := range overrides {
		s.addMessage(fmt.Sprintf("override %d", i), o)
	}
	s.addError(localClient.WatchAlerts(ctx, 0, false, func(a *apiv1.Alert) error {
		s.addMessage(fmt.Sprintf("%s %d", factAlert, a.Cursor), a)
		return nil
	}))
	s.readComplaints()
	s.readPermits()
	s.readDailyTotals(now)
	s.readHabits(localClient) // before other checks, because it waits until the counters are loaded
	s.readBrake(localClient)
	s.readEscrows(localClient)
	s.readLinks()
	s.readInstitutionData(localClient)
	s.readDrafts(now)
	s.readOwnData(localClient)
	return s.facts, s.err
}

type surveyor struct {
	ctx   context.Context
	hub   *client.Client
	facts []Fact
	err   error
}

func (s *surveyor) addError(err error) { s.err = errors.Join(s.err, err) }

func (s *surveyor) addFact(id string, value any) {
	text, err := json.Marshal(value)
	s.addError(err)
	s.facts = append(s.facts, Fact{id, text})
}

func (s *surveyor) addMessage(id string, m proto.Message) {
	text, err := protojson.Marshal(m)
	s.addError(err)
	s.facts = append(s.facts, Fact{id, text})
}

func (s *surveyor) readInstitutions() {
	institutions, err := s.hub.Institutions(s.ctx)
	s.addError(err)
	for _, institution := range institutions {
		s.addMessage("institution "+institution.Reporter, institution)
		id, err := risk.ParseID(institution.Reporter)
		s.addError(err)
		keys, err := s.hub.AuthorKeys(s.ctx, id)
		s.addError(err)
		for i, key := range keys {
			s.addMessage(fmt.Sprintf("key %s %d", institution.Reporter, i), key)
		}
	}
}

// readNetwork records the rule sets, the epochs of the token key, and the size and
// root hash of each node's ledger.
func (s *surveyor) readNetwork() {
	sets, err := s.hub.RuleSets(s.ctx)
	s.addError(err)
	for _, disabled := range sets.GetOff() {
		s.addMessage("off "+disabled.Rule, disabled)
	}
	if staged := sets.GetStaged(); staged != nil {
		s.addMessage("staged", staged)
	}
	for _, set := range sets.GetRuleSets() {
		s.addMessage(fmt.Sprintf("rules %d", set.Version), set)
		source, err := s.hub.RuleSource(s.ctx, set.Version)
		s.addError(err)
		s.addFact(fmt.Sprintf("rules %d source", set.Version), string(source))
	}
	uses, err := s.hub.EpochUses(s.ctx)
	s.addError(err)
	for _, use := range uses {
		// The number of active listings depends on the current time, so it is omitted.
		s.addFact(fmt.Sprintf("epoch %d", use.Number), map[string]any{"live": use.Live})
	}
	rows, err := s.hub.Status(s.ctx)
	s.addError(err)
	for _, row := range rows {
		s.addFact(factHead+" "+row.Name, map[string]any{"role": row.Role, "size": row.Size, "root": row.Root, "digest": row.Digest,
			"listings": row.Listings, "rules": row.RulesVersion, "epochs": row.TokenEpochs})
	}
}

// lastAlert returns the highest cursor of the alerts among the facts.
func lastAlert(facts []Fact) (last uint64) {
	for _, f := range facts {
		var cursor uint64
		if strings.HasPrefix(f.ID, factAlert) {
			_, _ = fmt.Sscanf(f.ID, factAlert+" %d", &cursor) // survey wrote this id, so parsing cannot fail
			last = max(last, cursor)
		}
	}
	return last
}
