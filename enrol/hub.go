package enrol

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// Hub registers nodes under the hub's profile.
type Hub struct {
	Client *client.Client
	Author *client.Author
	// Replace lets the new node have the name of an existing node, which is then removed from the network. Use it if
	// that node is lost, or if its join broke off after the record was written.
	//
	// The new node still gets a new id. Raft remembers by id which entries a voter has acknowledged, and the new node
	// has an empty disk.
	Replace bool
	// Reporter is the reporting id of the new node's institution, if the hub knows it. The settings
	// of the new node then name it.
	Reporter risk.ID

	tokens *[]node.TokenKey // read by Check; a pointer, so that Hubs can be compared
}

// NewHub returns a Hub that signs with the keys of the client's profile.
func NewHub(ctx context.Context, c *client.Client) (*Hub, error) {
	author, err := client.NewAuthor(ctx, c)
	if err != nil {
		return nil, err
	}
	return &Hub{Client: c, Author: author}, nil
}

// Check finds out, before anybody is invited, whether a node can join under this name, and whether
// the hub's node provides the data that a new node needs. It returns the network's name.
func (h *Hub) Check(ctx context.Context, name string) (string, error) {
	network, err := h.Client.Network(ctx)
	if err != nil {
		return "", err
	}
	if network.Hub != h.Author.Reporter.String() {
		return "", errors.New("profile: is not the hub's; only the hub can invite nodes")
	}
	if _, err := h.nodesNamed(network, name); err != nil {
		return network.Name, err
	}
	keys, err := h.tokenKeys(ctx)
	h.tokens = &keys
	return network.Name, err
}

// nodesNamed returns the records of nodes that have this name. It fails if the name is in use and may
// not be replaced.
func (h *Hub) nodesNamed(network *apiv1.NetworkResponse, name string) ([]*apiv1.Node, error) {
	var nodes []*apiv1.Node
	for _, n := range network.Nodes {
		if n.Name == name {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) > 0 && !h.Replace {
		return nil, fmt.Errorf("name: the network has a node %s, at %s; use another name, or --replace if that node is lost or its join broke off", name, nodes[0].Raft)
	}
	return nodes, nil
}

// Register writes the node's record. What can fail without a trace comes first.
func (h *Hub) Register(ctx context.Context, terms Terms, r Request) (Membership, error) {
	network, err := h.Client.Network(ctx)
	if err != nil {
		return Membership{}, err
	}
	before, err := h.nodesNamed(network, terms.Name)
	if err != nil {
		return Membership{}, err
	}
	if err := refuseUsedAddresses(network, terms, r); err != nil {
		return Membership{}, err
	}
	m := Membership{Network: h.Author.Network, Origin: network.Origin, Reporter: h.Reporter}
	if h.tokens != nil {
		m.TokenKeys = *h.tokens
	}
	if !ofEpochs(m.TokenKeys, network.Epochs) { // an epoch was opened or closed meanwhile
		if m.TokenKeys, err = h.tokenKeys(ctx); err != nil {
			return Membership{}, err
		}
	}
	for _, old := range before {
		id, err := risk.ParseID(old.Id)
		if err != nil {
			return Membership{}, err
		}
		// The old record goes first, because the leader does not follow a record with the raft address of
		// another node. If we crash between the two, the name is free.
		if _, err := h.Author.Do(ctx, &risk.RemoveNode{Node: id}, nil, nil); err != nil {
			return Membership{}, fmt.Errorf("remove the old node %s: %w", old.Id, err)
		}
	}
	_, _ = rand.Read(m.Node[:]) // never fails since Go 1.24
	_, err = h.Author.Do(ctx, &risk.NodeRecord{Node: m.Node, Name: terms.Name, Institution: terms.Institution,
		Raft: r.Raft, API: r.API, HTTP: r.HTTP, Suffrage: terms.Suffrage, LogKey: r.LogKey}, nil, nil)
	return m, err
}

// ofEpochs reports whether the keys are those of exactly these epochs.
func ofEpochs(keys []node.TokenKey, epochs []uint32) bool {
	return slices.EqualFunc(keys, epochs, func(k node.TokenKey, epoch uint32) bool { return uint32(k.Epoch) == epoch })
}

// tokenKeys reads the keys of the live epochs from the client's node.
func (h *Hub) tokenKeys(ctx context.Context) ([]node.TokenKey, error) {
	endpoint := h.Client.Endpoint()
	conn, err := h.Client.Conn(endpoint)
	if err != nil {
		return nil, err
	}
	ring, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return nil, fmt.Errorf("token keys: %w; see that the node at %s runs, or ask another with --endpoint", err, endpoint)
	}
	var keys []node.TokenKey
	for _, k := range ring.Keys {
		if len(k.Secret) != 32 {
			return nil, fmt.Errorf("token keys: the key of epoch %d has %d bytes and not 32; see token_keys of the node at %s", k.Epoch, len(k.Secret), endpoint)
		}
		keys = append(keys, node.TokenKey{Epoch: risk.Epoch(k.Epoch), Secret: [32]byte(k.Secret)})
	}
	return keys, nil
}
