package usecase

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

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
	Value       string // the identifier
	// Matched has a scope if the entry is for an IP range or a domain that contains the identifier.
	Matched *apiv1.AskedToken
}

// FindOwnEntries returns the institution's entries in force for identifiers, exceptions first. It returns
// none if the caller may not read private lists.
func FindOwnEntries(ctx context.Context, node *client.Client, kind risk.Kind, values ...string) (found []OwnEntry, err error) {
	wanted := wantedEntries{}
	for _, value := range values {
		subject, err := node.MatchingSubject(ctx, kind, value)
		if err != nil {
			return nil, err
		}
		wanted.add(value, subject)
	}
	listed, err := findListEntries(ctx, node, wanted)
	if status.Code(err) == codes.PermissionDenied {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	exceptions, _, err := node.OverridesWithoutListing(ctx, math.MaxInt)
	for _, e := range exceptions {
		if i := slices.IndexFunc(e.Tokens, func(t *apiv1.AskedListing) bool { return wanted[string(t.Token)].Matched != nil }); i >= 0 {
			entry := wanted[string(e.Tokens[i].Token)]
			entry.Exception, entry.ExpiresAtMs = e, e.ExpiresAtMs
			found = append(found, entry)
		}
	}
	return append(found, listed...), err
}

// wantedEntries has the value and the match of the entries to find, by token.
type wantedEntries map[string]OwnEntry

func (w wantedEntries) add(value string, subject *apiv1.Subject) wantedEntries {
	for _, t := range slices.Backward(subject.Tokens) { // the exact token takes precedence
		w[string(t.Token)] = OwnEntry{Value: value, Matched: t}
	}
	return w
}

// findListEntries returns the wanted entries of each import, even if an exception hides them.
func findListEntries(ctx context.Context, node *client.Client, wanted wantedEntries) (found []OwnEntry, err error) {
	request := &apiv1.ListOwnListsRequest{}
	if len(wanted) <= 2*risk.MaxTokenLookups { // the limit of the node's filter
		for token := range wanted {
			request.Tokens = append(request.Tokens, []byte(token))
		}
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
		var entries []OwnEntry
		for _, group := range groups {
			for token := range slices.Chunk(group.Tokens, len(risk.Token{})) {
				if entry, isWanted := wanted[string(token)]; isWanted && group.ExpiresAtMs > wallclock.Now().UnixMilli() {
					entry.List, entry.ExpiresAtMs = list, group.ExpiresAtMs
					entries = append(entries, entry)
				}
			}
		}
		// Two spellings of an identifier are one entry, which has the later expiry.
		slices.SortFunc(entries, func(a, b OwnEntry) int {
			return cmp.Or(compareSubjects(a, b), cmp.Compare(b.ExpiresAtMs, a.ExpiresAtMs))
		})
		found = append(found, slices.CompactFunc(entries, func(a, b OwnEntry) bool { return compareSubjects(a, b) == 0 })...)
	}
	return found, err
}

// compareSubjects orders entries by identifier, and then by the IP range or domain that contains it.
func compareSubjects(a, b OwnEntry) int {
	return cmp.Or(strings.Compare(a.Value, b.Value), cmp.Compare(a.Matched.Scope.GetLength(), b.Matched.Scope.GetLength()))
}
