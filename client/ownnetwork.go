package client

import (
	"context"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// VerifyNetworkID returns an error if id is not the ID of the profile's network. Comparing the network's
// name and CA would not be enough, because two networks can share them.
func (c *Client) VerifyNetworkID(id risk.Hash) error {
	if p := c.profile; p.Network != "" && p.Network != id.String() {
		return problem.Errorf("profile: %s is a node of another network (%.16s…), but this profile is for network %.16s…; correct the address, or use the other network's profile", c.Endpoint(), id, p.Network)
	}
	return nil
}

// Author is like [NewAuthor], but returns an error if the node is not in the profile's network.
func (c *Client) Author(ctx context.Context) (*Author, error) {
	a, err := NewAuthor(ctx, c)
	if err != nil {
		return nil, err
	}
	return a, c.VerifyNetworkID(a.Network)
}

// Cosigner is like [NewCosigner], with the keys of the profile.
func (c *Client) Cosigner() (*Author, error) {
	_, keys, err := c.profile.Signers()
	if err != nil {
		return nil, err
	}
	return NewCosigner(c, keys...)
}
