package client

import (
	"context"
	"crypto/ed25519"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// draftsDomain prefixes signed draft requests, so that their signatures cannot be reused for
// commands.
const draftsDomain = "risknet/v1 drafts\x00"

// DraftStore manages the drafts (commands awaiting more signatures) stored on a hub node. Access
// requires one of the hub's signing keys.
type DraftStore struct {
	client  *Client
	network risk.Hash
	key     ed25519.PrivateKey
}

// DraftStore returns a handle that signs its requests with key. It uses the profile's node, unless
// the caller has selected a different node.
func (c *Client) DraftStore(ctx context.Context, key ed25519.PrivateKey) (*DraftStore, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	if len(network.NetworkId) != len(risk.Hash{}) {
		return nil, problem.Errorf("network: the node has not joined a network yet; try again after it joins")
	}
	return &DraftStore{client: c, network: risk.Hash(network.NetworkId), key: key}, nil
}

// StoredDraft is a draft on a node.
type StoredDraft struct {
	ID    string
	Draft *CommandDraft
	Err   error // set if the draft could not be parsed
}

// List returns all drafts, earliest expiry first.
func (s *DraftStore) List(ctx context.Context) ([]StoredDraft, error) {
	out, err := s.call(ctx, &apiv1.DraftsCall{})
	var drafts []StoredDraft
	for _, stored := range out.GetDrafts() {
		draft := StoredDraft{ID: stored.Id}
		if draft.Draft, draft.Err = ParseCommandDraft(stored.Text); draft.Err == nil && draft.Draft.ID().String() != stored.Id {
			draft.Draft, draft.Err = nil, errChangedDraft
		}
		drafts = append(drafts, draft)
	}
	return drafts, err
}

// Put saves a draft, replacing any older copy.
func (s *DraftStore) Put(ctx context.Context, d *CommandDraft) error {
	text, err := d.Encode()
	if err == nil {
		_, err = s.call(ctx, &apiv1.DraftsCall{Put: &apiv1.KeptDraft{Id: d.ID().String(), EndsAtMs: d.EndsAt().UnixMilli(), Text: text}})
	}
	return err
}

// Remove deletes a draft.
func (s *DraftStore) Remove(ctx context.Context, id string) error {
	_, err := s.call(ctx, &apiv1.DraftsCall{Remove: id})
	return err
}

func (s *DraftStore) call(ctx context.Context, call *apiv1.DraftsCall) (*apiv1.KeepDraftsResponse, error) {
	call.NetworkId, call.TimeMs = s.network[:], wallclock.Now().UnixMilli()
	data, err := call.MarshalVT()
	if err != nil {
		return nil, err
	}
	in := &apiv1.KeepDraftsRequest{Call: data, Key: publicKey(s.key.Public().(ed25519.PublicKey)).ID().String(),
		Signature: ed25519.Sign(s.key, append([]byte(draftsDomain), data...))}
	node := s.client
	if !node.pinned { // drafts are not replicated, so do not fail over
		node = node.configuredNodeClient()
		defer node.Close()
	}
	return query(ctx, node, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.KeepDraftsResponse, error) {
		return apiv1.NewDraftsClient(conn).KeepDrafts(ctx, in)
	})
}

// Drafts returns the drafts on the profile's node. It signs the request with the profile's first signing key.
func (c *Client) Drafts(ctx context.Context) ([]StoredDraft, error) {
	drafts, err := c.defaultDraftStore(ctx)
	if err != nil {
		return nil, err
	}
	return drafts.List(ctx)
}

// PutDraft saves a draft on the profile's node, replacing any older copy.
func (c *Client) PutDraft(ctx context.Context, d *CommandDraft) error {
	drafts, err := c.defaultDraftStore(ctx)
	if err != nil {
		return err
	}
	return drafts.Put(ctx, d)
}

// RemoveDraft removes a draft from the profile's node.
func (c *Client) RemoveDraft(ctx context.Context, id string) error {
	drafts, err := c.defaultDraftStore(ctx)
	if err != nil {
		return err
	}
	return drafts.Remove(ctx, id)
}

func (c *Client) defaultDraftStore(ctx context.Context) (*DraftStore, error) {
	_, keys, err := c.profile.Signers()
	if err != nil {
		return nil, err
	}
	return c.DraftStore(ctx, keys[0])
}
