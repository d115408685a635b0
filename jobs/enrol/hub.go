package enrol

import (
	"context"
	"crypto/rand"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// Hub registers new nodes in the ledger. It needs the profile of the hub, which is the institution
// that operates the network.
type Hub struct {
	Client *client.Client
	Author *client.Author
	// Replace allows the new node to use the name of an existing node, which is then removed from
	// the network. Set Replace if the existing node is lost, or was registered but failed to join.
	//
	// The new node still gets a new id. Raft tracks by id which entries a voter has acknowledged,
	// and the new node has none of these entries.
	Replace bool
	// Reporter is the id under which the new node's institution reports, or zero if the hub does
	// not know it. The id is written to the new node's configuration.
	Reporter risk.ID

	cachedTokenKeys *[]serving.TokenKey // set by Check; a plain slice would stop callers from comparing Hubs with ==
}

// NewHub returns a Hub that signs with the keys of the client's profile.
func NewHub(ctx context.Context, c *client.Client) (*Hub, error) {
	author, err := client.NewAuthor(ctx, c)
	if err != nil {
		return nil, err
	}
	return &Hub{Client: c, Author: author}, nil
}

// Check verifies that a node can join under the given name, and that the hub's node provides the
// token keys. These are the secret keys with which nodes hash identifiers. Call Check before
// inviting a node. It returns the network's name.
func (h *Hub) Check(ctx context.Context, name string) (string, error) {
	network, err := h.Client.Network(ctx)
	if err != nil {
		return "", err
	}
	if network.Hub != h.Author.Reporter.String() {
		return "", problem.Errorf("profile: this is not the hub's profile; only the hub can invite nodes")
	}
	if _, err := h.nodesNamed(network, name); err != nil {
		return network.Name, err
	}
	keys, err := h.tokenKeys(ctx)
	h.cachedTokenKeys = &keys
	return network.Name, err
}

// nodesNamed returns the records of the nodes with the given name. It returns an error if there are
// any and h.Replace is false.
func (h *Hub) nodesNamed(network *apiv1.NetworkResponse, name string) ([]*apiv1.Node, error) {
	var nodes []*apiv1.Node
	for _, n := range network.Nodes {
		if n.Name == name {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) > 0 && !h.Replace {
		return nil, problem.Errorf("name: the network already has a node %s, at %s; choose another name, or use --replace if that node is lost or did not finish joining", name, nodes[0].Raft)
	}
	return nodes, nil
}

// Register adds the new node's record to the ledger. It validates the request and fetches the token
// keys first, so that a failure in these steps leaves the ledger unchanged.
func (h *Hub) Register(ctx context.Context, terms Terms, r Request) (Membership, error) {
	network, err := h.Client.Network(ctx)
	if err != nil {
		return Membership{}, err
	}
	replaced, err := h.nodesNamed(network, terms.Name)
	if err != nil {
		return Membership{}, err
	}
	if err := verifyAddressesUnused(network, terms, r); err != nil {
		return Membership{}, err
	}
	membership := Membership{Network: h.Author.Network, Origin: network.Origin, Reporter: h.Reporter}
	if h.cachedTokenKeys != nil {
		membership.TokenKeys = *h.cachedTokenKeys
	}
	if !matchesEpochs(membership.TokenKeys, network.Epochs) { // not cached, or the keys changed since Check
		if membership.TokenKeys, err = h.tokenKeys(ctx); err != nil {
			return Membership{}, err
		}
	}
	for _, old := range replaced {
		id, err := risk.ParseID(old.Id)
		if err != nil {
			return Membership{}, err
		}
		// Remove the old record first, because the leader ignores a record that has the Raft
		// address of another node. After a crash between the removal and the new record, the name
		// is simply unused.
		if _, err := h.Author.Do(ctx, &risk.RemoveNode{Node: id}, nil, nil); err != nil {
			return Membership{}, problem.Errorf("remove the old node %s: %w", old.Id, err)
		}
	}
	_, _ = rand.Read(membership.Node[:]) // never fails since Go 1.24
	_, err = h.Author.Do(ctx, &risk.NodeRecord{Node: membership.Node, Name: terms.Name, Institution: terms.Institution,
		Raft: r.Raft, API: r.API, HTTP: r.HTTP, Suffrage: terms.Suffrage, LogKey: r.LogKey}, nil, nil)
	return membership, err
}

// matchesEpochs reports whether keys ends with one key for each epoch, in the same order. An
// epoch is the numbered period in which one token key is used.
func matchesEpochs(keys []serving.TokenKey, epochs []uint32) bool {
	return slices.EqualFunc(keys[max(0, len(keys)-len(epochs)):], epochs, func(k serving.TokenKey, epoch uint32) bool { return uint32(k.Epoch) == epoch })
}

// tokenKeys fetches the token keys for a new node from the client's node.
func (h *Hub) tokenKeys(ctx context.Context) ([]serving.TokenKey, error) {
	endpoint := h.Client.Endpoint()
	conn, err := h.Client.Conn(endpoint)
	if err != nil {
		return nil, err
	}
	ring, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return nil, problem.Errorf("token keys: %w; check that the node at %s is running, or try another with --endpoint", err, endpoint)
	}
	var keys []serving.TokenKey
	for _, k := range ring.KeysForNewNode() {
		if len(k.Secret) != 32 {
			return nil, problem.Errorf("token keys: the key of epoch %d has %d bytes instead of 32; check the token_keys setting of the node at %s", k.Epoch, len(k.Secret), endpoint)
		}
		keys = append(keys, serving.TokenKey{Epoch: risk.Epoch(k.Epoch), Secret: [32]byte(k.Secret)})
	}
	return keys, nil
}
