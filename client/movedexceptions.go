package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// An exception is stored under a token, so it must follow its subject when a key rotation or a merger changes
// that token. Only the client can do this, because the node never sees the identifier.

// overridesUnderOtherCodes returns the tokens that an identifier has under its institution's other codes. Checks
// look them up too, so an exception from before a merger would apply beside the new one.
func (c *Client) overridesUnderOtherCodes(ctx context.Context, e Exception) (list []*apiv1.Override, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	subject, err := e.normalise()
	if err != nil {
		return nil, err
	}
	if len(keys.codes.AppendAliases(nil, subject.Kind, subject.Value)) == 0 {
		return nil, nil
	}
	current := keys.exceptionTokens(subject)
	others := slices.DeleteFunc(keys.ring.ExactTokens(subject), func(t risk.TokenLookup) bool { return slices.Contains(current, t) })
	for tokens := range slices.Chunk(others, risk.MaxLiveEpochs) {
		list = append(list, &apiv1.Override{Kind: e.Kind.String(), Tokens: toRequestTokens(tokens)})
	}
	return list, nil
}

// copyExceptionsOfMoved gives each moved listing the exception of its predecessor, which ends when the predecessor
// is lifted. An import that makes exceptions has already set new ones. The old exceptions stay, so that they apply
// again if the import is undone.
func (run *importRun) copyExceptionsOfMoved(ctx context.Context) error {
	if run.Own != nil || run.node == nil {
		return nil
	}
	inherited, err := run.findInheritedExceptions(ctx)
	if err != nil || len(inherited) == 0 {
		return err
	}
	var copies []*apiv1.Override
	err = run.eachOwnListing(ctx, func(l *apiv1.Listing, id risk.ListingID, key listingKey) {
		for _, token := range [][]byte{l.Token, l.PlainToken} {
			if inherited[key] == nil || len(token) == 0 || run.isReplacedCase(l) {
				continue
			}
			exception := proto.CloneOf(inherited[key])
			exception.ListedAtLeaf = id.Leaf
			exception.Tokens = []*apiv1.AskedListing{{Epoch: l.Epoch, Token: token}}
			copies = append(copies, exception)
		}
	})
	if err != nil || len(copies) == 0 {
		return err
	}
	if _, err := run.node.PutOverrides(ctx, copies); err != nil {
		return fmt.Errorf("own exceptions: %w", err)
	}
	return nil
}

// findInheritedExceptions returns the exceptions of the listings that move, by the key of the new listing.
func (run *importRun) findInheritedExceptions(ctx context.Context) (map[listingKey]*apiv1.Override, error) {
	all, err := run.node.Overrides(ctx)
	if status.Code(err) == codes.PermissionDenied { // another institution's node has none of our exceptions
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("own exceptions: %w", err)
	}
	reporter := run.Reporter.String()
	soon := wallclock.Now().Add(time.Minute).UnixMilli() // the node refuses a batch with an expired exception
	byToken := map[string]*apiv1.Override{}
	for _, e := range all {
		if e.Reporter == reporter && e.ExpiresAtMs > soon && len(e.Tokens) > 0 {
			byToken[string(e.Tokens[0].Token)] = e
		}
	}
	if len(byToken) == 0 {
		return nil, nil
	}
	inherited := map[listingKey]*apiv1.Override{}
	err = run.eachOwnListing(ctx, func(l *apiv1.Listing, id risk.ListingID, key listingKey) {
		e := byToken[string(l.Token)]
		belongsToListing := e != nil && (e.ListedAtLeaf == 0 || id.Leaf <= e.ListedAtLeaf)
		if newKey := run.moves.newest(key); belongsToListing && (newKey != key || run.isReplacedCase(l)) {
			inherited[newKey] = e
		}
	})
	return inherited, err
}

// eachOwnListing visits the reporter's current listings.
func (run *importRun) eachOwnListing(ctx context.Context, visit func(*apiv1.Listing, risk.ListingID, listingKey)) error {
	return run.exportOwn(ctx, run.Past, false, func(l *apiv1.Listing) error {
		_, key, err := run.claimAndKey(l)
		if err != nil {
			return err
		}
		id, err := risk.ParseItemID(l.Id)
		if err != nil {
			return err
		}
		visit(l, id, key)
		return nil
	})
}
