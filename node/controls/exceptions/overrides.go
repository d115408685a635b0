package exceptions

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/mask"
)

// An exception replaces the advice for one identifier at this institution. The API calls it an
// override.
//
// An exception is stored under tokens, which are keyed hashes of the identifier. Each hash key has
// a number, called its epoch. An epoch is open while its key is in use. Despite its name, an
// apiv1.AskedListing is just a token and its epoch.

const (
	// maxOverrideBatch is the maximum number of exceptions in one message.
	maxOverrideBatch = 1024
	// maxOverridesListed is the maximum number of exceptions that ListOverrides returns.
	maxOverridesListed = 10_000
)

// PutOverride returns the exception that the identifier has afterward.
func (k *Keeper) PutOverride(ctx context.Context, override *apiv1.Override) (*apiv1.OverridesResponse, error) {
	if _, err := k.put(ctx, []*apiv1.Override{override}); err != nil {
		return nil, err
	}
	response := &apiv1.OverridesResponse{}
	kind, _ := risk.ParseKind(override.Kind) // checked by put
	if e := k.currentSet().Lookup(tokenKey(kind, override.Tokens[0])); e != nil && e.Advice != 0 {
		response.Overrides = append(response.Overrides, toOverride(e, override.Tokens...))
	}
	return response, nil
}

func (k *Keeper) PutOverrides(ctx context.Context, batch *apiv1.OverrideBatch) (*apiv1.OverrideBatchResponse, error) {
	if err := validateBatch(batch); err != nil {
		return nil, err
	}
	response, err := k.put(ctx, batch.Overrides)
	if err == nil && len(batch.Overrides) == 0 {
		response.HasEditors = len(k.Config.Editors) > 0
	}
	return response, err
}

func validateBatch(batch *apiv1.OverrideBatch) error {
	if err := wire.KnownFieldsOnly(batch); err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	if len(batch.Overrides) > maxOverrideBatch {
		return rpcerror.Errorf(problem.Invalid, "overrides: got %d exceptions; the limit is %d per message", len(batch.Overrides), maxOverrideBatch)
	}
	return nil
}

// put atomically adds a list of exceptions. An exception is either manual or tied to one of the
// institution's listings, for example by an import. An exception tied to a listing never replaces
// an unexpired manual exception, or another listing's exception whose duties it lacks.
func (k *Keeper) put(ctx context.Context, overrides []*apiv1.Override) (*apiv1.OverrideBatchResponse, error) {
	for i, override := range overrides {
		if err := k.validateOverride(override); err != nil {
			return nil, invalidOverrideError(overrides, i, err)
		}
	}
	var batchLeaf uint64
	maskedComments := map[string]string{} // an import repeats one comment
	for _, override := range overrides {
		if _, isMasked := maskedComments[override.Comment]; !isMasked {
			maskedComments[override.Comment] = mask.Text(override.Comment)
		}
		batchLeaf = max(batchLeaf, override.ListedAtLeaf)
	}
	return k.applyOverrides(ctx, overrides, func(set *check.Exceptions, now int64, override *apiv1.Override, e check.Exception, changes *changeList) bool {
		e.Advice, _ = risk.ParseAdvice(override.Advice) // checked by validateOverride
		e.Scope, e.Expires, e.Comment = wire.ScopeOf(override.Scope), override.ExpiresAtMs, maskedComments[override.Comment]
		e.Reporter, _ = parseReporter(override)
		e.Leaf = override.ListedAtLeaf // the listing's index in the ledger
		if e.HasListing() {
			e.IsSecond = k.isSecond(&e, override.Tokens, set, now)
		} else {
			k.setStart(&e, override.Tokens, set, now)
		}
		if e.HasListing() && !k.fitToExisting(&e, override.Tokens, set, batchLeaf, now) {
			return false
		}
		e.Keep = keepUntil(&e)
		for _, t := range override.Tokens {
			changes.addToken(e, t)
			if !e.HasListing() {
				k.keepNewerAdvice(&e, t, set, now, changes)
				k.noteBaseline(&e, t, set, changes)
				noteReplacedAdvice(&e, t, set, now, changes)
			}
		}
		return true
	})
}

func invalidOverrideError(overrides []*apiv1.Override, i int, err error) error {
	if len(overrides) > 1 {
		err = fmt.Errorf("overrides[%d].%w", i, err)
	}
	return rpcerror.From(err, problem.Invalid)
}

// changeList collects changes, grouping the tokens (identifier hashes) of identical exceptions into
// one change.
type changeList struct {
	changes []check.ExceptionChange
	indexes map[check.Exception]int
}

func (c *changeList) addToken(e check.Exception, t *apiv1.AskedListing) {
	e.Epoch = risk.Epoch(t.Epoch)
	c.add(e, storedKey(&e, t).Token)
}

func (c *changeList) add(e check.Exception, tokens ...risk.Token) {
	index, ok := c.indexes[e]
	if !ok {
		index = len(c.changes)
		c.indexes[e] = index
		c.changes = append(c.changes, check.ExceptionChange{Exception: e})
	}
	c.changes[index].Tokens = append(c.changes[index].Tokens, tokens...)
}

// parseReporter returns the institution that reported the exception's listing, or zero for a manual
// exception.
func parseReporter(override *apiv1.Override) (risk.ID, error) {
	if override.Reporter == "" {
		return risk.ID{}, nil
	}
	id, err := risk.ParseID(override.Reporter)
	if err != nil {
		return id, fmt.Errorf("reporter: %w", err)
	}
	return id, nil
}

func tokenKey(kind risk.Kind, t *apiv1.AskedListing) check.Key {
	return check.Key{Kind: kind, Token: risk.Token(t.Token)}
}

// applyOverrides calls edit for each override and applies the result atomically. edit receives a
// template exception with the kind and origin already set. It appends to changes and reports
// whether it changed anything. The response counts the overrides for which edit returned true.
func (k *Keeper) applyOverrides(ctx context.Context, overrides []*apiv1.Override, edit func(set *check.Exceptions, now int64, override *apiv1.Override, template check.Exception, changes *changeList) bool) (*apiv1.OverrideBatchResponse, error) {
	template, err := k.changeByCaller(ctx)
	if err != nil {
		return nil, err
	}
	response := &apiv1.OverrideBatchResponse{}
	_, err = k.change(func(set *check.Exceptions, now int64) []check.ExceptionChange {
		changes, changedAt := changeList{indexes: map[check.Exception]int{}}, now
		for _, override := range overrides {
			kind, _ := risk.ParseKind(override.Kind) // nothing is stored for an unknown kind
			for _, t := range override.Tokens {
				// The new change must sort after the previous change, even if that came from a node
				// whose clock is ahead.
				for _, token := range [...]risk.Token{risk.Token(t.Token), duty.SecondToken(risk.Token(t.Token))} {
					if old := set.Lookup(check.Key{Kind: kind, Token: token}); old != nil {
						changedAt = max(changedAt, old.Changed+1)
					}
				}
			}
		}
		for _, override := range overrides {
			template.Kind, _ = risk.ParseKind(override.Kind)
			template.Changed = changedAt
			if edit(set, now, override, template, &changes) {
				response.Changed++
			}
		}
		return changes.changes
	})
	return response, err
}

func (k *Keeper) validateOverride(override *apiv1.Override) error {
	kind, err := risk.ParseKind(override.Kind)
	if err != nil {
		return err
	}
	if err := validateScope(kind, override.Scope); err != nil {
		return err
	}
	advice, err := risk.ParseAdvice(override.Advice)
	if err != nil {
		return err
	}
	reporter, err := parseReporter(override)
	if err != nil {
		return err
	}
	now, maxDuration, withListing := k.Now().UnixMilli(), risk.RetentionMillis, !reporter.IsZero()
	if withListing {
		maxDuration = risk.MaxListingMillis
	}
	switch {
	case withListing && advice == risk.Allow:
		return problem.Errorf("advice: \"allow\" has no effect together with a listing; add the exception without a listing")
	case override.ExpiresAtMs <= now:
		return problem.Errorf("expires: the expiry time is missing or in the past; specify when the exception expires")
	case override.ExpiresAtMs > now+maxDuration && withListing:
		return problem.Errorf("expires: the expiry time is more than five years away; no listing may last that long")
	case override.ExpiresAtMs > now+maxDuration:
		return problem.Errorf("expires: the expiry time is more than 180 days away; no exception may last that long")
	case override.Comment == "" || len(override.Comment) > risk.MaxTextBytes:
		return problem.Errorf("comment: a comment of at most %d bytes is required; it is shown in every decision that uses the exception", risk.MaxTextBytes)
	}
	return validateTokens(override)
}

// validateScope accepts a missing scope, for which defaultScopes apply.
func validateScope(kind risk.Kind, scope *apiv1.Scope) error {
	if scope == nil {
		return nil
	}
	if err := wire.KnownFieldsOnly(scope); err != nil {
		return err
	}
	if scope.Family > 255 || scope.Length > 255 || !wire.ScopeOf(scope).FitsKind(kind) {
		return problem.Errorf("scope: family %d and length %d are invalid for kind %s", scope.Family, scope.Length, kind)
	}
	return nil
}

func validateTokens(override *apiv1.Override) error {
	if err := wire.KnownFieldsOnly(override); err != nil {
		return err
	}
	if len(override.Tokens) == 0 || len(override.Tokens) > risk.MaxLiveEpochs {
		return problem.Errorf("tokens: got %d tokens; specify one token for each active token key", len(override.Tokens))
	}
	for _, t := range override.Tokens {
		if err := wire.KnownFieldsOnly(t); err != nil {
			return err
		}
		if len(t.Token) != len(risk.Token{}) {
			return problem.Errorf("tokens: each token must be 16 bytes long")
		}
	}
	return nil
}

func (k *Keeper) RemoveOverride(ctx context.Context, override *apiv1.Override) (*apiv1.OverridesResponse, error) {
	if _, err := k.remove(ctx, []*apiv1.Override{override}); err != nil {
		return nil, err
	}
	return k.ListOverrides(ctx, nil)
}

func (k *Keeper) RemoveOverrides(ctx context.Context, batch *apiv1.OverrideBatch) (*apiv1.OverrideBatchResponse, error) {
	if err := validateBatch(batch); err != nil {
		return nil, err
	}
	return k.remove(ctx, batch.Overrides)
}

// remove removes exceptions. If a request sets Reporter, only exceptions tied to that reporter's
// listings are removed.
func (k *Keeper) remove(ctx context.Context, overrides []*apiv1.Override) (*apiv1.OverrideBatchResponse, error) {
	for i, override := range overrides {
		if err := validateTokens(override); err != nil {
			return nil, invalidOverrideError(overrides, i, err)
		}
	}
	return k.applyOverrides(ctx, overrides, func(set *check.Exceptions, now int64, override *apiv1.Override, e check.Exception, changes *changeList) (changed bool) {
		e.Keep = now + risk.RetentionMillis
		for _, t := range override.Tokens {
			for _, isSecond := range [...]bool{false, true} {
				e.IsSecond = isSecond
				old := set.Lookup(storedKey(&e, t))
				isInForce := old != nil && old.IsSecond == isSecond && old.InForce(now)
				switch {
				case isInForce && (override.Reporter == "" || override.Reporter == old.Reporter.String()):
					changed = true
					if isSecond && override.Reporter == "" { // the exception may be added again, to replace this advice too
						changes.noteAdvice(&e, old, t)
					}
				case old == nil && !isSecond && override.Reporter == "" && e.Kind.Valid():
					// Record the removal anyway, in case another node has the exception.
				default:
					continue
				}
				changes.addToken(e, t)
			}
		}
		return changed
	})
}

func (k *Keeper) ListOverrides(context.Context, *apiv1.OverridesRequest) (*apiv1.OverridesResponse, error) {
	response := &apiv1.OverridesResponse{}
	// List manual exceptions first, because imported exceptions could fill the whole response.
	for _, withListing := range []bool{false, true} {
		for override := range k.overridesInForce(withListing) {
			if len(response.Overrides) == maxOverridesListed {
				return response, nil
			}
			response.Overrides = append(response.Overrides, override)
		}
	}
	return response, nil
}

// ExportOverrides streams all exceptions, in messages of limited size.
func (k *Keeper) ExportOverrides(_ *apiv1.OverridesRequest, stream grpc.ServerStreamingServer[apiv1.OverridesResponse]) error {
	response := &apiv1.OverridesResponse{}
	for _, withListing := range []bool{false, true} {
		for override := range k.overridesInForce(withListing) {
			if response.Overrides = append(response.Overrides, override); len(response.Overrides) == maxOverrideBatch {
				if err := stream.Send(response); err != nil {
					return err
				}
				response = &apiv1.OverridesResponse{}
			}
		}
		// Flush the manual exceptions now. Sorting a million imported exceptions is slow, and some
		// clients need only the manual ones.
		if err := stream.Send(response); err != nil {
			return err
		}
		response = &apiv1.OverridesResponse{}
	}
	return nil
}

// overridesInForce yields one Override per token, oldest change first. If withListing is true, it
// yields the exceptions tied to listings. Otherwise it yields the manual exceptions.
func (k *Keeper) overridesInForce(withListing bool) func(func(*apiv1.Override) bool) {
	set, now := k.currentSet(), k.Now().UnixMilli()
	tokens := map[*check.Exception][]risk.Token{}
	var matching []*check.Exception
	for token, exception := range set.All() {
		if !exception.InForce(now) || exception.HasListing() != withListing {
			continue
		}
		if tokens[exception] == nil {
			matching = append(matching, exception)
		}
		tokens[exception] = append(tokens[exception], convertToken(exception, token))
	}
	slices.SortStableFunc(matching, func(a, b *check.Exception) int {
		return cmp.Or(cmp.Compare(a.Changed, b.Changed), cmp.Compare(a.By, b.By), cmp.Compare(a.Expires, b.Expires), cmp.Compare(b.Epoch, a.Epoch))
	})
	return func(yield func(*apiv1.Override) bool) {
		for _, exception := range matching {
			for _, token := range tokens[exception] {
				if !yield(toOverride(exception, &apiv1.AskedListing{Epoch: uint32(exception.Epoch), Token: token[:]})) {
					return
				}
			}
		}
	}
}

func toOverride(e *check.Exception, tokens ...*apiv1.AskedListing) *apiv1.Override {
	override := &apiv1.Override{Kind: e.Kind.String(), Advice: e.Advice.String(), ExpiresAtMs: e.Expires, Comment: e.Comment,
		Tokens: tokens, Origin: originOf(e)}
	if e.Scope != (risk.Scope{}) {
		override.Scope = wire.Scope(e.Scope)
	}
	if e.HasListing() {
		override.Reporter, override.ListedAtLeaf = e.Reporter.String(), e.Leaf
	} else if e.Advice == risk.Allow {
		override.ListedAtLeaf = e.Leaf // so that an extended release remains one
	}
	return override
}
