package losses

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// A sibling may lack a record of a backup for two reasons: it has removed the record and dropped the
// tombstone, or it has never received the record. Contacts tell the two apart. Nodes in contact copy each
// other's records every second, so a node has received all changes before its last contact.

// contact is the last contact with one generation of a sibling's data.
type contact struct {
	Node       string `json:"node"`
	Generation string `json:"generation"`
	AtMs       int64  `json:"at_ms"`
	// PausesEscrows is true if the sibling had restored escrows that wait for an operator.
	PausesEscrows bool `json:"pauses_escrows,omitempty"`

	isOfThisProcess bool
}

const (
	maxContacts = 256
	// meetInterval is the time between contacts. A backup makes an extra one.
	meetInterval = 30 * time.Second
	// maxGenerationBytes is well above the length of rand.Text.
	maxGenerationBytes = 64
)

// sibling is what this process has learned from another node of the institution.
type sibling struct {
	answer    *apiv1.MeetSiblingResponse
	hasCopied bool // all copied kinds were fetched from it
}

// addContact keeps the later contact of each generation.
func (s *state) addContact(c contact) {
	i := slices.IndexFunc(s.Contacts, func(old contact) bool { return old.Generation == c.Generation })
	switch {
	case i < 0:
		s.Contacts = append(s.Contacts, c)
	case c.isOfThisProcess || s.Contacts[i].AtMs < c.AtMs:
		s.Contacts[i] = c
	}
	slices.SortStableFunc(s.Contacts, func(a, b contact) int { return cmp.Compare(b.AtMs, a.AtMs) })
	s.Contacts = s.Contacts[:min(len(s.Contacts), maxContacts)]
}

// recordContact requires k.mu.
func (k *Keeper) recordContact(node, generation string, pausesEscrows bool) {
	c := contact{Node: node, Generation: generation, AtMs: k.Now().UnixMilli(), isOfThisProcess: true}
	// A node that has seen the sibling's last changes has all steps of its escrows, and needs no pause.
	c.PausesEscrows = pausesEscrows && !earlierContact(k.state.contactMessages(), node, generation).GetHasRunSince()
	k.state.addContact(c)
}

func (s *state) contactMessages() (list []*apiv1.SiblingContact) {
	for _, c := range s.Contacts {
		list = append(list, &apiv1.SiblingContact{
			Node: c.Node, Generation: c.Generation, AtMs: c.AtMs, HasRunSince: c.isOfThisProcess,
		})
	}
	return list
}

// earlierContact returns the last contact with a node before its present generation, or nil.
func earlierContact(newestFirst []*apiv1.SiblingContact, node, generation string) *apiv1.SiblingContact {
	for _, c := range newestFirst {
		if c.Node == node && c.Generation != generation {
			return c
		}
	}
	return nil
}

// MeetSibling implements the RPC.
func (k *Keeper) MeetSibling(ctx context.Context, req *apiv1.MeetSiblingRequest) (*apiv1.MeetSiblingResponse, error) {
	if req.Generation == "" || len(req.Generation) > maxGenerationBytes {
		return nil, status.Errorf(codes.InvalidArgument, "generation: must have 1 to %d bytes", maxGenerationBytes)
	}
	answer := &apiv1.MeetSiblingResponse{}
	k.update(func(s *state) {
		k.recordContact(k.Caller(ctx).Name, req.Generation, req.PausesEscrows)
		answer.Generation, answer.Contacts = s.Generation, s.contactMessages()
		answer.PausesEscrows = s.Incident.pausesEscrows()
		answer.LacksControls = s.Controls.areLacking()
		answer.IsNew = s.Controls == controlsAwaited && !s.IsUndecided
	})
	if err := k.save(); err != nil {
		return nil, env.InternalError(err)
	}
	return answer, nil
}

// MeetSiblings makes contact with the siblings that answer in time.
func (k *Keeper) MeetSiblings(ctx context.Context) {
	siblings, err := k.Siblings()
	if err != nil {
		return // Run reports it
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, node := range siblings {
		calls.Go(func() {
			if _, err := k.meet(ctx, node); err != nil {
				k.Log.Debug("cannot reach another node of this institution", "node", node.Name, "error", err)
			}
		})
	}
	calls.Wait()
}

// meet calls a sibling, and records its answer.
func (k *Keeper) meet(ctx context.Context, node *risk.NodeRecord) (*apiv1.MeetSiblingResponse, error) {
	conn, err := k.Dial(node)
	if err != nil {
		return nil, err
	}
	req := &apiv1.MeetSiblingRequest{}
	k.update(func(s *state) { req.Generation, req.PausesEscrows = s.Generation, s.Incident.pausesEscrows() })
	answer, err := apiv1.NewOwnDataNodesClient(conn).MeetSibling(ctx, req)
	if err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.siblings[node.Node] == nil {
		k.siblings[node.Node] = &sibling{}
	}
	k.siblings[node.Node].answer = answer
	k.recordContact(node.Name, answer.Generation, answer.PausesEscrows)
	return answer, nil
}

// registerContacts puts the contacts into backups. Otherwise a restored node would not know what it
// had received from a sibling that is restored from an older backup.
func (k *Keeper) registerContacts() {
	const name = "contacts"
	write := func(w io.Writer, _ uint64) error {
		var contacts []contact
		k.update(func(s *state) { contacts = slices.Clone(s.Contacts) })
		if len(contacts) == 0 {
			return nil
		}
		return json.NewEncoder(w).Encode(contacts)
	}
	save := func() (owndata.Snapshot, error) {
		return owndata.Snapshot{Count: owndata.Uncounted, Streams: []owndata.Stream{{Name: name, Write: write}}}, nil
	}
	restore := func(r *owndata.Restored) (bool, error) {
		data, err := os.ReadFile(filepath.Join(r.Dir, name))
		if err != nil {
			return false, err
		}
		var contacts []contact
		if err := json.Unmarshal(data, &contacts); err != nil {
			return false, err
		}
		k.update(func(s *state) {
			for _, c := range contacts {
				// The backup's own generation is not among them, so its records are still merged.
				s.addContact(contact{Node: c.Node, Generation: c.Generation, AtMs: c.AtMs})
			}
		})
		return true, k.save()
	}
	k.OwnData.Register(owndata.Kind{
		Name: name, Files: []string{StateFile}, IsAuxiliary: true, Save: save, Restore: restore,
	})
}
