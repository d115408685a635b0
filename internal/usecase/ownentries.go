package usecase

import (
	"bytes"
	"context"
	"math"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// OwnEntry is an entry of a private list, or an exception, that covers an identifier.
type OwnEntry struct {
	List        *apiv1.OwnList  // nil for an exception
	Exception   *apiv1.Override // nil for a list
	ExpiresAtMs int64
	// Matched has a scope if the entry is for an IP range or a domain that contains the identifier.
	Matched *apiv1.AskedToken
}

// FindOwnEntries returns the institution's entries in force for an identifier, exceptions first. It returns
// none if the caller may not read private lists, or if the node is too old to have them.
func FindOwnEntries(ctx context.Context, node *client.Client, kind risk.Kind, value string) (found []OwnEntry, err error) {
	subject, err := node.MatchingSubject(ctx, kind, value)
	if err != nil {
		return nil, err
	}
	listed, err := findListEntries(ctx, node, subject)
	if code := status.Code(err); code == codes.PermissionDenied || code == codes.Unimplemented {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	exceptions, _, err := node.OverridesWithoutListing(ctx, math.MaxInt)
	for _, e := range exceptions {
		isCovered := func(t *apiv1.AskedToken) bool {
			return isExceptionFor(e, &apiv1.Subject{Tokens: []*apiv1.AskedToken{t}})
		}
		if i := slices.IndexFunc(subject.Tokens, isCovered); i >= 0 {
			found = append(found, OwnEntry{Exception: e, ExpiresAtMs: e.ExpiresAtMs, Matched: subject.Tokens[i]})
		}
	}
	return append(found, listed...), err
}

// findListEntries returns one entry for each token of the subject that an import has, even if an exception hides it.
// It reads the imports' tokens itself, because a node of v0.7.0 ignores the filter.
func findListEntries(ctx context.Context, node *client.Client, subject *apiv1.Subject) (found []OwnEntry, err error) {
	request := &apiv1.ListOwnListsRequest{}
	for _, t := range subject.Tokens {
		request.Tokens = append(request.Tokens, t.Token)
	}
	var response *apiv1.OwnListsResponse
	err = node.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		response, err = apiv1.NewOwnListsClient(conn).ListOwnLists(ctx, request)
		return err
	})
	for _, list := range response.GetLists() {
		groups, err := readGroups(ctx, node, list.Id)
		if err != nil {
			return nil, err
		}
		for _, t := range subject.Tokens {
			if expiry := lastExpiryOf(t.Token, groups); expiry > wallclock.Now().UnixMilli() {
				found = append(found, OwnEntry{List: list, ExpiresAtMs: expiry, Matched: t})
			}
		}
	}
	// Two spellings of an identifier are one entry.
	isSame := func(a, b OwnEntry) bool { return a.List == b.List && a.Matched.Scope == nil && b.Matched.Scope == nil }
	return slices.CompactFunc(found, isSame), err
}

// lastExpiryOf returns zero if no group has the token.
func lastExpiryOf(token []byte, groups []*apiv1.OwnListGroup) (expiresAtMs int64) {
	for _, group := range groups {
		for other := range slices.Chunk(group.Tokens, len(risk.Token{})) {
			if bytes.Equal(other, token) {
				expiresAtMs = max(expiresAtMs, group.ExpiresAtMs)
			}
		}
	}
	return expiresAtMs
}
