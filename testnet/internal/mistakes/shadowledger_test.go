//go:build guides

package mistakes

import (
	"cmp"
	"context"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// shadowLedger applies the network's commands to a state in memory. A copy of it shows what another
// command would have done.
type shadowLedger struct {
	size    uint64
	records map[string]risk.Change
	index   map[risk.ListingKey]risk.ListingID
	bodies  map[risk.ItemID]risk.Body
}

// copyLedger returns a copy of the network's state.
func (g *game) copyLedger() *shadowLedger {
	s := &g.ledger
	if s.size == 0 {
		s.records = map[string]risk.Change{}
		s.index = map[risk.ListingKey]risk.ListingID{}
		s.bodies = map[risk.ItemID]risk.Body{}
	}
	for ; s.size < g.ledgerSize(); s.size++ {
		leaf := must(risk.DecodeLeaf(must(g.nodes[0].opened.Load().Leaf(s.size))))
		signed := &risk.Signed{Header: leaf.Header, Signatures: leaf.Signatures}
		if bodies, isRecorded := g.bodies.Load(string(leaf.Header)); isRecorded {
			signed.Bodies, _ = bodies.([]risk.Body)
		}
		result := must(risk.Step(s, &risk.Entry{At: leaf.At, Proposer: leaf.Proposer, Signed: signed}, s.size, nil))
		if !slices.Equal(result.Outcomes, leaf.Outcomes) {
			failf("the ledger replays", "leaf %d has the outcomes %v, got %v", s.size, leaf.Outcomes, result.Outcomes)
		}
	}
	return &shadowLedger{s.size, maps.Clone(s.records), maps.Clone(s.index), maps.Clone(s.bodies)}
}

// Submit applies a command to s alone.
func (s *shadowLedger) Submit(_ context.Context, request *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	entry := &risk.Entry{At: nowMillis(), Signed: must(risk.DecodeSigned(request.Signed))}
	result := must(risk.Step(s, entry, s.size, nil))
	if result.Refusal != nil {
		return nil, result.Refusal
	}
	receipt := &apiv1.Receipt{Leaf: s.size, Result: risk.Accepted.String()}
	for _, outcome := range result.Outcomes {
		receipt.Outcomes = append(receipt.Outcomes, &apiv1.Outcome{Status: outcome.Status.String()})
	}
	s.size++
	return receipt, nil
}

func (s *shadowLedger) precision(of *party) uint32 {
	reputation := must(risk.LoadReputation(s, of.author.Reporter))
	return uint32(must(risk.LoadPolicy(s)).Precision(reputation.At(nowMillis())))
}

// The other methods implement risk.State.

func (s *shadowLedger) Record(key []byte) ([]byte, error) { return s.records[string(key)].New, nil }

func (s *shadowLedger) Put(c risk.Change) error {
	s.records[string(c.Key)] = risk.Change{Key: slices.Clone(c.Key), New: slices.Clone(c.New), NewDue: c.NewDue}
	return nil
}

func (s *shadowLedger) Due(table byte, now int64, limit int) (keys [][]byte, err error) {
	due := slices.DeleteFunc(slices.Collect(maps.Values(s.records)), func(c risk.Change) bool {
		return c.New == nil || c.Key[0] != table || c.NewDue == 0 || c.NewDue > now
	})
	slices.SortFunc(due, func(a, b risk.Change) int {
		return cmp.Or(cmp.Compare(a.NewDue, b.NewDue), slices.Compare(a.Key, b.Key))
	})
	for _, c := range due[:min(limit, len(due))] {
		keys = append(keys, c.Key)
	}
	return keys, nil
}

// No step makes a protection, a permit or a measure.
func (*shadowLedger) Count(byte) (int, error)                       { return 0, nil }
func (*shadowLedger) Takers(risk.ListingID, int) ([]risk.ID, error) { return nil, nil }

func (s *shadowLedger) Find(key risk.ListingKey) (risk.ListingID, bool, error) {
	id, isFound := s.index[key]
	return id, isFound, nil
}

func (s *shadowLedger) Beside(key risk.ListingKey) (ids []risk.ListingID, err error) {
	for other := range s.index {
		key.Beside = other.Beside
		if other == key && other.Beside != (risk.ListingID{}) {
			ids = append(ids, other.Beside)
		}
	}
	slices.SortFunc(ids, func(a, b risk.ListingID) int {
		return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
	})
	return ids, nil
}

func (s *shadowLedger) FindAll(key risk.ListingKey) (ids []risk.ListingID, err error) {
	for other, id := range s.index {
		if other.Kind == key.Kind && other.Token == key.Token && other.Reporter == key.Reporter {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

func (s *shadowLedger) Link(key risk.ListingKey, id risk.ListingID) error {
	s.index[key] = id
	return nil
}

func (s *shadowLedger) Unlink(key risk.ListingKey, id risk.ListingID) error {
	if s.index[key] == id {
		delete(s.index, key)
	}
	return nil
}

func (s *shadowLedger) Body(id risk.ItemID) (risk.Body, error) { return s.bodies[id], nil }

func (s *shadowLedger) KeepBody(id risk.ItemID, body risk.Body) error {
	s.bodies[id] = body
	return nil
}

func (s *shadowLedger) DropBody(id risk.ItemID) error {
	delete(s.bodies, id)
	return nil
}
