package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// query makes a read-only gRPC call, such as a call of the Registry service, and returns its
// result.
func query[Out any](ctx context.Context, c *Client, call func(context.Context, grpc.ClientConnInterface) (Out, error)) (Out, error) {
	var out Out
	err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		out, err = call(ctx, conn)
		return err
	})
	return out, err
}

// Listings returns the listings of exactly this identifier, in any state. If minSize is not zero,
// the node answers only when its ledger has at least minSize entries.
//
// The identifier is sent as tokens (keyed hashes). A node accepts at most risk.MaxLiveEpochs tokens
// per request, so Listings may send several requests.
func (c *Client) Listings(ctx context.Context, kind risk.Kind, raw string, minSize uint64) ([]*apiv1.Listing, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, err
	}
	var all []*apiv1.Listing
	for chunk := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		list, err := c.listings(ctx, &apiv1.ListingsRequest{Kind: kind.String(), Tokens: chunk, MinSize: minSize})
		if err != nil {
			return nil, err
		}
		all = appendNewListings(all, list)
	}
	return all, nil
}

// appendNewListings skips the listings that an earlier request has found by their other token.
func appendNewListings(all, found []*apiv1.Listing) []*apiv1.Listing {
	for _, listing := range found {
		if !slices.ContainsFunc(all, func(other *apiv1.Listing) bool { return other.Id == listing.Id }) {
			all = append(all, listing)
		}
	}
	return all
}

// EnclosingListings returns the listings of the ranges that contain the identifier: the prefixes of
// an IP address, the parents of a domain, the domain of an e-mail address, and a company as an agent.
// A check finds these listings in addition to the listings of the identifier itself.
func (c *Client) EnclosingListings(ctx context.Context, kind risk.Kind, raw string) (list []*apiv1.Listing, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	lookups, err := keys.widerTokens(kind, raw)
	if err != nil {
		return nil, err
	}
	for _, lookup := range lookups {
		in := &apiv1.ListingsRequest{
			Kind:   lookup.Kind.String(),
			Tokens: []*apiv1.AskedListing{{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]}},
		}
		more, err := c.listings(ctx, in)
		if err != nil {
			return nil, err
		}
		list = appendNewListings(list, more)
	}
	return list, nil
}

func (c *Client) listings(ctx context.Context, in *apiv1.ListingsRequest) ([]*apiv1.Listing, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListingsResponse, error) {
		return apiv1.NewRegistryClient(conn).Listings(ctx, in)
	})
	return out.GetListings(), err
}

// InForce reports whether a listing affects checks at the given time.
func InForce(l *apiv1.Listing, now time.Time) bool {
	at := now.UnixMilli()
	switch l.State {
	case risk.Active.String(), risk.PendingSecond.String(), risk.Submitted.String(), risk.Disputed.String(),
		risk.ReviewDue.String(), risk.Renewed.String(), risk.Amended.String():
		return l.ExpiresAtMs > at && l.EffectiveMs <= at
	}
	return false
}

// Export passes every current listing on the node to the callback. If ended is set, it includes
// listings that have ended.
func (c *Client) Export(ctx context.Context, ended bool, each func(*apiv1.Listing) error) error {
	return c.export(ctx, &apiv1.ExportListingsRequest{Ended: ended}, each)
}

// ExportByReporter is like Export, but only for the listings of one reporter.
func (c *Client) ExportByReporter(
	ctx context.Context, reporter risk.ID, ended bool, each func(*apiv1.Listing) error,
) error {
	in := &apiv1.ExportListingsRequest{Ended: ended, Reporter: reporter.String()}
	return c.export(ctx, in, each)
}

func filterByReporter(reporter string, each func(*apiv1.Listing) error) func(*apiv1.Listing) error {
	return func(l *apiv1.Listing) error {
		if l.Reporter != reporter {
			return nil
		}
		return each(l)
	}
}

func (c *Client) export(ctx context.Context, in *apiv1.ExportListingsRequest, each func(*apiv1.Listing) error) error {
	if len(c.saved) > 0 { // a stream cannot be repeated, so first find a node that answers
		if _, err := c.Institutions(ctx); err != nil {
			return err
		}
	}
	address, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := apiv1.NewRegistryClient(conn).ExportListings(ctx, in)
		for err == nil {
			var l *apiv1.Listing
			if l, err = stream.Recv(); err == nil {
				err = each(l)
			}
		}
		if isEOF(err) {
			return nil
		}
		return err
	})
	return wrapCallError(address, err)
}

// Suspend suspends or resumes listings, depending on op. Only the hub, which operates the network,
// may do so.
func Suspend(ctx context.Context, to Sender, op risk.ItemOp, note string, ids ...risk.ListingID) (*apiv1.Receipt, error) {
	var items []risk.Item
	var bodies []risk.Body
	note = maskNote(note)
	for _, id := range ids {
		body := risk.NewBody([]byte(note))
		items, bodies = append(items, risk.Item{Op: op, Target: id, Commitment: body.Commit()}), append(bodies, body)
	}
	receipt, err := sendItems(ctx, to, items, bodies)
	return receipt, errors.Join(err, firstRefusal(receipt, ids))
}

// firstRefusal returns an error for the first refused outcome in the receipt, or nil if there is
// none. ids are the command's target listings, in the same order as the outcomes.
func firstRefusal(receipt *apiv1.Receipt, ids []risk.ItemID) error {
	for i, out := range receipt.GetOutcomes() {
		if out.Status == risk.Refused.String() {
			return refusalOf(ids[min(i, len(ids)-1)], out)
		}
	}
	return nil
}

// Lift ends the listings with the given ids before they expire.
func Lift(ctx context.Context, to Sender, reason risk.LiftReason, note string, ids ...risk.ListingID) (*apiv1.Receipt, error) {
	if len(ids) == 0 {
		return nil, problem.Errorf("lift: no listing was specified; use an id from the output of list get")
	}
	items, bodies := liftItems(reason, note, ids)
	receipt, err := sendItems(ctx, to, items, bodies)
	return receipt, errors.Join(err, firstRefusal(receipt, ids))
}

func liftItems(reason risk.LiftReason, note string, ids []risk.ListingID) (items []risk.Item, bodies []risk.Body) {
	note = maskNote(note)
	for _, id := range ids {
		body := risk.NewBody([]byte(note))
		items = append(items, risk.Item{Op: risk.ItemLift, Target: id, Reason: reason, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	return items, bodies
}

// Institutions returns the network's institutions, sorted by reporter id.
func (c *Client) Institutions(ctx context.Context) ([]*apiv1.Institution, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.InstitutionsResponse, error) {
		return apiv1.NewRegistryClient(conn).Institutions(ctx, &apiv1.InstitutionsRequest{})
	})
	return out.GetInstitutions(), err
}

// Revocations returns the certificates that the hub has revoked.
func (c *Client) Revocations(ctx context.Context) ([]*apiv1.Revocation, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RevocationsResponse, error) {
		return apiv1.NewRegistryClient(conn).Revocations(ctx, &apiv1.RevocationsRequest{})
	})
	return out.GetRevocations(), err
}

// Status returns a row for each configured node, including nodes that are down.
func (c *Client) Status(ctx context.Context) ([]*apiv1.StatusRow, error) {
	out, err := c.NetworkStatus(ctx)
	return out.GetRows(), err
}

// NetworkStatus is like [Client.Status], but also returns the hub's pending network-wide tasks.
func (c *Client) NetworkStatus(ctx context.Context) (*apiv1.StatusResponse, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.StatusResponse, error) {
		return apiv1.NewClusterClient(conn).Status(ctx, &apiv1.StatusRequest{})
	})
}

// PreviewAdvice returns what listings and exceptions advise about a subject now. The node runs no rule, and
// records nothing.
func (c *Client) PreviewAdvice(ctx context.Context, subject *apiv1.Subject) (*apiv1.PreviewAdviceResponse, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.PreviewAdviceResponse, error) {
		return apiv1.NewSubjectsClient(conn).PreviewAdvice(ctx, &apiv1.PreviewAdviceRequest{Subject: subject})
	})
}
