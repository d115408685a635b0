package client_test

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// fakeNetwork replaces the whole network of nodes in tests. It applies commands to a state in
// memory, using the real state machine of package risk.
type fakeNetwork struct {
	mu        sync.Mutex
	records   map[string][]byte
	links     map[risk.ListingKey]risk.ListingID
	bodies    map[risk.ItemID]risk.Body
	leaves    uint64
	leafBytes int      // total encoded size of all ledger entries (leaves)
	sent      [][]byte // the submitted commands, in order
	id        risk.Hash
	reporter  risk.ID
	key       ed25519.PrivateKey

	// These hooks, if set, can make Submit return an error. fail runs before the command is
	// applied. loseReceipt runs after the command is applied, and so simulates a lost response.
	fail, loseReceipt func(attempt int) error
}

func newNetwork(t testing.TB) *fakeNetwork {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	n := &fakeNetwork{records: map[string][]byte{}, links: map[risk.ListingKey]risk.ListingID{},
		bodies: map[risk.ItemID]risk.Body{}, reporter: risk.ID{1}, key: key}
	public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
	hubAuthor := &client.Author{Reporter: n.reporter, Keys: []ed25519.PrivateKey{key}, To: n}
	signed, err := hubAuthor.Sign(&risk.FoundNetwork{Name: "test", Origin: "test.example/log", Protocol: risk.ProtocolVersion,
		Threshold: 1, HubKeys: []risk.PublicKey{public}}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := hubAuthor.Send(t.Context(), signed); err != nil {
		t.Fatal(err)
	}
	n.id, n.sent = signed.ID(), nil
	return n
}

func (n *fakeNetwork) author() *client.Author {
	return &client.Author{Network: n.id, Reporter: n.reporter, Keys: []ed25519.PrivateKey{n.key}, To: n}
}

func (n *fakeNetwork) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent = append(n.sent, in.Signed)
	if n.fail != nil {
		if err := n.fail(len(n.sent)); err != nil {
			return nil, err
		}
	}
	signed, err := risk.DecodeSigned(in.Signed)
	if err != nil {
		return nil, err
	}
	result, err := risk.Step(n, &risk.Entry{At: time.Now().UnixMilli(), Signed: signed}, n.leaves, nil)
	if err != nil {
		return nil, err
	}
	if result.Leaf {
		n.leafBytes += len((&risk.Leaf{Header: signed.Header, Signatures: signed.Signatures, Outcomes: result.Outcomes}).Encode())
	}
	receipt := n.receipt(&result)
	if n.loseReceipt != nil {
		if err := n.loseReceipt(len(n.sent)); err != nil {
			return nil, err
		}
	}
	return receipt, nil
}

func (n *fakeNetwork) receipt(result *risk.Result) *apiv1.Receipt {
	r := &apiv1.Receipt{Result: risk.Accepted.String(), Leaf: n.leaves, Recorded: result.Leaf, Visible: true}
	outcomes := result.Outcomes
	if result.First != nil {
		r.Repeated, r.Leaf, outcomes = true, result.First.Leaf, result.First.Outcomes
	} else if result.Leaf {
		n.leaves++
	}
	if result.Refusal != nil {
		r.Result, r.Field, r.Text = result.Refusal.Kind.String(), result.Refusal.Field, result.Refusal.Text
	}
	if result.Command != nil {
		outcomes = risk.AllOutcomes(result.Command.Params, outcomes)
	}
	for i, out := range outcomes {
		o := &apiv1.Outcome{Status: out.Status.String(), Listing: out.Target.String(), Suspended: slices.Contains(result.Suspended, uint16(i))}
		if out.Status == risk.Refused {
			o.Refusal = out.Refusal.String()
		}
		if out.Status == risk.TooManyListings {
			o.Status = risk.Unchanged.String()
		}
		if out.Status == risk.Created || out.Status == risk.CreatedAdditional {
			o.Status = risk.Created.String()
			o.Listing = risk.ListingID{Leaf: r.Leaf, Item: uint16(i)}.String()
		}
		r.Outcomes = append(r.Outcomes, o)
	}
	return r
}

// compareReports runs a comparison against the state. It first encodes and decodes the comparison,
// as a real client and node do.
func (n *fakeNetwork) compareReports(_ context.Context, c *risk.Comparison) (risk.ComparisonResult, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	decoded, err := risk.DecodeComparison(c.Encode())
	if err != nil {
		return risk.ComparisonResult{}, err
	}
	return decoded.Run(n, n.leaves, time.Now().UnixMilli())
}

// Export calls the function each for every current listing, as a node does. If includeEnded is set,
// it includes listings that have ended.
func (n *fakeNetwork) Export(_ context.Context, includeEnded bool, each func(*apiv1.Listing) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for key, id := range n.links {
		l, err := risk.ReadListing(id, n.records[string(risk.ListingRecordKey(id))])
		if err != nil {
			return err
		}
		if !includeEnded && !l.ActiveAt(time.Now().UnixMilli()) {
			continue
		}
		content, err := risk.DecodeListingBody(n.bodies[l.Rev].Data)
		if err != nil {
			return err
		}
		m := &apiv1.Listing{Id: id.String(), Kind: key.Kind.String(), Epoch: uint32(content.Epoch), Token: key.Token[:], Code: uint32(key.Code),
			List: key.List.String(), Reporter: l.Reporter.String(), Origin: l.Item.Origin.Kind.String(), SourceDateMs: l.Item.SourceDate,
			ExpiresAtMs: l.Item.Expiry, EndedAtMs: l.EndedAt, ReportedAtMs: l.ReportedAt, State: l.StateAt(time.Now().UnixMilli()).String()}
		if !l.Item.Origin.Ref.IsZero() {
			m.OriginRef = l.Item.Origin.Ref.String()
		}
		if l.Case != nil && len(l.Case.Members) > 0 {
			m.CaseId = l.Case.ID().String()
			for _, member := range l.Case.Members {
				m.Identifiers = append(m.Identifiers, &apiv1.CaseListing{Listing: member.Listing.String(), Kind: member.Kind.String()})
			}
		}
		if err := each(m); err != nil {
			return err
		}
	}
	return nil
}

// currentListings returns the current listings, keyed by token.
func (n *fakeNetwork) currentListings(t *testing.T) map[risk.Token]*apiv1.Listing {
	t.Helper()
	all := map[risk.Token]*apiv1.Listing{}
	err := n.Export(t.Context(), false, func(l *apiv1.Listing) error {
		all[risk.Token(l.Token)] = l
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// listingCount returns the number of current listings.
func (n *fakeNetwork) listingCount() int { return len(n.links) }

func (n *fakeNetwork) Record(key []byte) ([]byte, error) { return n.records[string(key)], nil }

func (n *fakeNetwork) Put(c risk.Change) error {
	if string(n.records[string(c.Key)]) != string(c.Old) {
		return errors.New("the change's old value differs from the stored record")
	}
	n.records[string(c.Key)] = c.New
	return nil
}

func (n *fakeNetwork) Due(byte, int64, int) ([][]byte, error) { return nil, nil }

func (n *fakeNetwork) Count(byte) (int, error)                       { return 0, nil }
func (n *fakeNetwork) Takers(risk.ListingID, int) ([]risk.ID, error) { return nil, nil }

func (n *fakeNetwork) Find(key risk.ListingKey) (risk.ListingID, bool, error) {
	id, ok := n.links[key]
	return id, ok, nil
}

// Beside returns the parallel listings of a key, sorted by id. They exist if one reporter has
// listed the same subject in several cases.
func (n *fakeNetwork) Beside(key risk.ListingKey) (ids []risk.ListingID, err error) {
	for linkKey, id := range n.links {
		if beside := linkKey.Beside; beside != (risk.ListingID{}) {
			if linkKey.Beside = (risk.ListingID{}); linkKey == key {
				ids = append(ids, id)
			}
		}
	}
	slices.SortFunc(ids, func(a, b risk.ListingID) int { return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item)) })
	return ids, nil
}

func (n *fakeNetwork) Link(key risk.ListingKey, id risk.ListingID) error {
	n.links[key] = id
	return nil
}

func (n *fakeNetwork) Unlink(key risk.ListingKey, _ risk.ListingID) error {
	delete(n.links, key)
	return nil
}

func (n *fakeNetwork) Body(id risk.ItemID) (risk.Body, error) { return n.bodies[id], nil }

func (n *fakeNetwork) KeepBody(id risk.ItemID, b risk.Body) error {
	n.bodies[id] = b
	return nil
}

func (n *fakeNetwork) DropBody(id risk.ItemID) error {
	delete(n.bodies, id)
	return nil
}

// testKeyring returns a keyring with one token key. scopes are the sizes of ranges that listings
// use, such as IP prefix lengths. version is the version of that list.
func testKeyring(t testing.TB, version uint64, scopes ...*apiv1.Scope) *client.Keyring {
	t.Helper()
	keys, err := client.NewKeyring(keyringResponse(version, scopes...))
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func keyringResponse(version uint64, scopes ...*apiv1.Scope) *apiv1.KeyringResponse {
	return &apiv1.KeyringResponse{Keys: []*apiv1.TokenKey{{Epoch: 1, Secret: []byte("0123456789abcdef0123456789abcdef")}},
		Scopes: scopes, ScopesVersion: version}
}
