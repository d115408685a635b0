package client

import (
	"context"
	"crypto/ed25519"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// Submitter makes one attempt to send a signed command to a node. [Client] implements it.
type Submitter interface {
	Submit(context.Context, *apiv1.SubmitRequest) (*apiv1.Receipt, error)
}

// Author signs commands for an institution. It resends each command until the outcome is known.
// Network is the id of the network, and Reporter is the id under which the institution reports.
type Author struct {
	Network  risk.Hash
	Reporter risk.ID
	// Every key in Keys signs each command. The keys belong to Reporter. The author's own key comes
	// first.
	Keys []ed25519.PrivateKey
	// To sends the signed commands to a node. It is usually a [Client].
	To Submitter
	// Lifetime is how long a command stays valid. Zero means 15 minutes.
	Lifetime time.Duration
	// Patience is how long to keep resending a command whose outcome is unknown. Zero means
	// Lifetime.
	Patience time.Duration
	// Retrying, if set, is called with the error before a command is sent again.
	Retrying func(error)
	// Outbox, if set, is a file that records every command for later audits.
	Outbox *Outbox

	draftWriter *draftWriter // set if commands go to a draft; see [Author.Drafting]
}

const (
	defaultLifetime = 15 * time.Minute
	// submitTimeout is the time limit of one attempt. A node answers before this limit, even if it
	// has not applied the command yet. Receipt.Visible is then false.
	submitTimeout = 30 * time.Second
)

// NewAuthor returns an Author that signs with the keys in the client's profile. It asks a node for
// the network id, and fails if no node answers.
func NewAuthor(ctx context.Context, c *Client) (*Author, error) {
	reporter, keys, err := c.profile.Signers()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	if len(network.NetworkId) != len(risk.Hash{}) {
		return nil, problem.Errorf("network: the node has not joined a network yet; wait until it has")
	}
	a := &Author{Network: risk.Hash(network.NetworkId), Reporter: reporter, Keys: keys, To: c}
	a.Outbox, err = c.outbox()
	return a, err
}

// Do signs a command and sends it. If the network refuses the command, Do returns the receipt and a [RefusedError].
func (a *Author) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	signed, err := a.Sign(params, items, bodies)
	if err != nil {
		return nil, err
	}
	if a.draftWriter != nil {
		return nil, a.addToDraft(signed)
	}
	receipt, err := a.Send(ctx, signed)
	if got := len(receipt.GetOutcomes()); err == nil && len(items) > 0 && got != len(items) {
		return nil, problem.Errorf("receipt: the command is in the ledger at leaf %d, but the node returned %d outcomes for %d items; update the node, and verify the command's effect", receipt.Leaf, got, len(items))
	}
	return receipt, err
}

// Sign creates a command with the current time and signs it. It masks personal numbers, such as
// phone numbers, in the command's free-text fields.
func (a *Author) Sign(params risk.Params, items []risk.Item, bodies []risk.Body) (*risk.Signed, error) {
	params = maskParams(params)
	items, bodies, err := maskBodies(items, bodies)
	if err != nil {
		return nil, asFieldError(err)
	}
	now := wallclock.Now()
	c := &risk.Command{Network: a.Network, Author: a.Reporter, Time: now.UnixMilli(),
		NotAfter: now.Add(a.lifetime()).UnixMilli(), Params: params, Items: items}
	for _, key := range a.Keys {
		public := publicKey(key.Public().(ed25519.PublicKey))
		c.Signers = append(c.Signers, risk.Signer{Reporter: a.Reporter, Key: public.ID(), Algorithm: risk.Ed25519})
	}
	if a.draftWriter != nil {
		return a.signDraft(c, bodies)
	}
	return risk.Sign(c, bodies, a.Keys...)
}

// Send sends a signed command, and resends the same bytes until a node returns the outcome or
// Patience has passed. Resending is safe, because the network applies a command only once.
func (a *Author) Send(ctx context.Context, signed *risk.Signed) (*apiv1.Receipt, error) {
	request := &apiv1.SubmitRequest{Signed: signed.Encode()}
	if len(request.Signed) > risk.MaxEntryBytes {
		return nil, problem.Errorf("command: the command is %d bytes long; at most %d are allowed, so send fewer items", len(request.Signed), risk.MaxEntryBytes)
	}
	if err := a.Outbox.recordSending(signed); err != nil {
		return nil, err
	}
	began, patience := time.Now(), a.Patience
	if patience == 0 {
		patience = a.lifetime()
	}
	for wait := minRetryPause; ; wait = nextWait(wait) {
		receipt, err := a.submitOnce(ctx, request)
		if outboxErr := a.Outbox.recordAnswer(signed, receipt, err); outboxErr != nil {
			return receipt, outboxErr
		}
		switch {
		case err == nil && receipt.Result != risk.Accepted.String():
			return receipt, &RefusedError{Receipt: receipt}
		case err == nil:
			return receipt, nil
		case !retryable(err):
			return nil, err
		case time.Since(began) >= patience:
			return nil, problem.Errorf("the result of this command is still unknown after %s: %w; try again when more nodes are up (nothing will be applied twice)", patience, err)
		}
		if a.Retrying != nil {
			a.Retrying(err)
		}
		if !pause(ctx, wait) {
			return nil, ctx.Err()
		}
	}
}

func (a *Author) submitOnce(ctx context.Context, request *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	attemptCtx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	receipt, err := a.To.Submit(attemptCtx, request)
	if err == nil && receipt == nil {
		return nil, status.Error(codes.Internal, "the node returned no receipt")
	}
	return receipt, err
}

func (a *Author) lifetime() time.Duration {
	if a.Lifetime == 0 {
		return defaultLifetime
	}
	return a.Lifetime
}
