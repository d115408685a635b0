package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Exception is an institution's private, temporary override of the advice for one identifier. The
// API calls it an Override.
type Exception struct {
	Kind    risk.Kind
	Value   string // the raw identifier; only its hashes are sent
	Advice  risk.Advice
	Until   time.Time
	Comment string
	// Anybody confirms that the exception is meant for anybody who has Value. It is required if many
	// people share the value, as with NULL, qq.com or 0.0.0.0/0.
	Anybody bool
}

// makeOverrides returns the override for the identifier as it is spelt. If the identifier has another plain
// spelling, the override for that follows.
func (c *Client) makeOverrides(ctx context.Context, e Exception) (list []*apiv1.Override, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	subject, err := normaliseListed(e.Kind, e.Value)
	if err != nil {
		return nil, asFieldError(err)
	}
	if sharedErr := refuseBroadIdentifier(subject); sharedErr != nil && !e.Anybody {
		return nil, problem.Errorf("%w; %s", sharedErr,
			problem.Remedy("or give --anybody if the exception is for everybody who has it", "an exception for it would apply to everybody who has it"))
	}
	for tokens := range slices.Chunk(keys.findingTokens(subject), len(keys.ring.Epochs())) {
		override := &apiv1.Override{Kind: e.Kind.String(), Tokens: toRequestTokens(tokens), Advice: e.Advice.String(),
			ExpiresAtMs: e.Until.UnixMilli(), Comment: e.Comment}
		if subject.Scope != (risk.Scope{}) {
			override.Scope = &apiv1.Scope{Family: uint32(subject.Scope.Family), Length: uint32(subject.Scope.Length)}
		}
		list = append(list, override)
	}
	return list, nil
}

// PutOverride sets an exception on the node.
func (c *Client) PutOverride(ctx context.Context, e Exception) ([]*apiv1.Override, error) {
	list, err := c.makeOverrides(ctx, e)
	if err != nil {
		return nil, err
	}
	if len(list) > 1 { // one call sets both or neither
		if _, err := c.PutOverrides(ctx, list); err != nil {
			return nil, err
		}
		return c.Overrides(ctx)
	}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverridesResponse, error) {
		return apiv1.NewOverridesClient(conn).PutOverride(ctx, list[0])
	})
	return out.GetOverrides(), err
}

// RemoveOverride ends an exception early.
func (c *Client) RemoveOverride(ctx context.Context, kind risk.Kind, raw string) ([]*apiv1.Override, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, err
	}
	var remaining *apiv1.OverridesResponse
	for batch := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in := &apiv1.Override{Kind: kind.String(), Tokens: batch, Advice: risk.Allow.String()}
		remaining, err = query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverridesResponse, error) {
			return apiv1.NewOverridesClient(conn).RemoveOverride(ctx, in)
		})
		if err != nil {
			return nil, err
		}
	}
	return remaining.GetOverrides(), nil
}

// EndOverride is like [Client.RemoveOverride], but also reports whether an exception was in force.
// First-release nodes cannot report this, so with such a node ended is always true.
func (c *Client) EndOverride(ctx context.Context, kind risk.Kind, raw string) (remaining []*apiv1.Override, ended bool, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, false, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, false, err
	}
	in := &apiv1.OverrideBatch{}
	for batch := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in.Overrides = append(in.Overrides, &apiv1.Override{Kind: kind.String(), Tokens: batch})
	}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
		return apiv1.NewOverridesClient(conn).RemoveOverrides(ctx, in)
	})
	isOldNode := isOldNodeError(err)
	if err != nil && !isOldNode {
		return nil, false, err
	}
	remaining, err = c.RemoveOverride(ctx, kind, raw)
	return remaining, isOldNode || out.GetChanged() > 0, err
}

// isOldNodeError reports whether err has a code that first-release nodes return for unknown methods.
func isOldNodeError(err error) bool {
	code := status.Code(err)
	return code == codes.Unimplemented || code == codes.PermissionDenied
}

// Overrides lists the node's exceptions.
func (c *Client) Overrides(ctx context.Context) ([]*apiv1.Override, error) {
	var list []*apiv1.Override
	err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		list = nil
		stream, err := apiv1.NewOverridesClient(conn).ExportOverrides(ctx, &apiv1.OverridesRequest{})
		for err == nil {
			var batch *apiv1.OverridesResponse
			if batch, err = stream.Recv(); err == nil {
				list = append(list, batch.Overrides...)
			}
		}
		if isEOF(err) {
			return nil
		}
		if list == nil && isOldNodeError(err) { // fall back for first-release nodes
			out, listErr := apiv1.NewOverridesClient(conn).ListOverrides(ctx, &apiv1.OverridesRequest{})
			list, err = out.GetOverrides(), listErr
		}
		return err
	})
	return list, err
}

// HasEndedWithEpoch reports whether an exception has lapsed because the key that hashed its
// identifier was retired. Each key has a number, its epoch. epochs lists the keys in use; see
// [Client.Network].
func HasEndedWithEpoch(o *apiv1.Override, epochs []uint32) bool {
	return len(o.Tokens) > 0 && len(epochs) > 0 &&
		!slices.ContainsFunc(o.Tokens, func(t *apiv1.AskedListing) bool { return t.Epoch >= slices.Min(epochs) })
}

// EndedOverrides returns the exceptions for which [HasEndedWithEpoch] is true.
func (c *Client) EndedOverrides(ctx context.Context) (ended []*apiv1.Override, err error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	list, err := c.Overrides(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list, func(o *apiv1.Override) bool { return !HasEndedWithEpoch(o, network.Epochs) }), nil
}

// RemoveOverrides removes previously fetched exceptions and returns how many still existed.
func (c *Client) RemoveOverrides(ctx context.Context, list []*apiv1.Override) (removed int, err error) {
	for batch := range slices.Chunk(list, maxExceptionBatch) {
		withoutAdvice := make([]*apiv1.Override, len(batch))
		for i, o := range batch {
			withoutAdvice[i] = &apiv1.Override{Kind: o.Kind, Tokens: o.Tokens}
		}
		n, err := c.EndOverrides(ctx, withoutAdvice)
		if removed += n; err != nil {
			return removed, err
		}
	}
	return removed, nil
}

// OverridesWithoutListing returns up to limit standalone exceptions, meaning those that are not
// tied to a listing, and reports whether there are more. It skips the exceptions that imports
// create alongside listings, which can number in the millions.
func (c *Client) OverridesWithoutListing(ctx context.Context, limit int) (list []*apiv1.Override, more bool, err error) {
	err = c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		list, more = nil, false
		stream, err := apiv1.NewOverridesClient(conn).ExportOverrides(ctx, &apiv1.OverridesRequest{})
		for err == nil {
			var batch *apiv1.OverridesResponse
			if batch, err = stream.Recv(); err != nil {
				break
			}
			firstImported := slices.IndexFunc(batch.Overrides, func(o *apiv1.Override) bool { return o.Reporter != "" })
			if firstImported < 0 {
				firstImported = len(batch.Overrides)
			}
			list = append(list, batch.Overrides[:firstImported]...)
			if more = len(list) > limit; more || firstImported < maxExceptionBatch { // standalone exceptions are exported first
				list = list[:min(limit, len(list))]
				return nil
			}
		}
		if isEOF(err) {
			return nil
		}
		return err
	})
	return list, more, err
}

// EndOverrides ends exceptions by their tokens, and returns how many were in force. Unlike
// [Client.RemoveOverrides], it sends list unchanged, in a single request.
func (c *Client) EndOverrides(ctx context.Context, list []*apiv1.Override) (ended int, err error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
		return apiv1.NewOverridesClient(conn).RemoveOverrides(ctx, &apiv1.OverrideBatch{Overrides: list})
	})
	return int(out.GetChanged()), err
}

// maxExceptionBatch is the maximum number of exceptions in a message to a node.
const maxExceptionBatch = 1024

// PutOverrides sets exceptions in bulk and returns how many changed. An exception from an import
// never replaces a standalone exception. With an empty list, PutOverrides only tests whether the
// node accepts exceptions.
func (c *Client) PutOverrides(ctx context.Context, list []*apiv1.Override) (changed int, err error) {
	for {
		batch := list[:min(len(list), maxExceptionBatch)]
		list = list[len(batch):]
		out, putErr := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
			return apiv1.NewOverridesClient(conn).PutOverrides(ctx, &apiv1.OverrideBatch{Overrides: batch})
		})
		if changed += int(out.GetChanged()); putErr != nil || len(list) == 0 {
			return changed, putErr
		}
	}
}

// OwnExceptions configures an import to also create an exception for each subject that it lists.
type OwnExceptions struct {
	// Advice is the minimum advice for those subjects. It must be stricter than allow.
	Advice risk.Advice
	// To stores the exceptions on a node. It is usually [Client.PutOverrides].
	To func(context.Context, []*apiv1.Override) (changed int, err error)
}

// setOwnExceptions creates an exception for each accepted listing of a command. run.Own holds the
// [OwnExceptions] settings.
func (run *importRun) setOwnExceptions(command *pendingCommand, receipt *apiv1.Receipt) error {
	var list, plainList []*apiv1.Override
	epoch := uint32(run.Keys.ring.Epochs()[0]) // listings use the newest epoch
	for i, outcome := range receipt.Outcomes {
		if outcome.Status == risk.Refused.String() {
			continue
		}
		item := &command.items[i]
		if item.List == risk.ListWatch && run.Template.Item.List != risk.ListWatch {
			continue // an uncertain alias from a sanctions list may match the wrong person
		}
		if risk.IsVictimType(item.Code) {
			continue // the listing is about a victim, and already warns the payer
		}
		override := &apiv1.Override{Kind: item.Kind.String(), Advice: run.Own.Advice.String(), ExpiresAtMs: item.Expiry, Reporter: run.Reporter.String(), ListedAtLeaf: receipt.Leaf,
			Comment: fmt.Sprintf("listed by this institution itself, code %02d", item.Code),
			Tokens:  []*apiv1.AskedListing{{Epoch: epoch, Token: command.keys[i].token[:]}}}
		if item.Scope != (risk.Scope{}) {
			override.Scope = &apiv1.Scope{Family: uint32(item.Scope.Family), Length: uint32(item.Scope.Length)}
		}
		list = append(list, override)
		if plain := command.bodies[i].PlainToken(); plain != (risk.Token{}) {
			forPlain := proto.CloneOf(override)
			forPlain.Tokens[0].Token = plain[:]
			plainList = append(plainList, forPlain)
		}
	}
	if len(list) == 0 {
		return nil
	}
	changed, err := run.Own.To(run.ctx, list) // stores them on our node
	run.mu.Lock()
	run.result.Own += changed
	run.mu.Unlock()
	if err == nil && len(plainList) > 0 {
		_, err = run.Own.To(run.ctx, plainList) // not counted, because they are for the same subjects
	}
	if err != nil {
		return fmt.Errorf("own exceptions: %w", err)
	}
	return nil
}

// LastWithdrawalTime returns the time of the most recent withdrawal in list, in Unix milliseconds.
// It returns zero if no listing was withdrawn, or if any listing is still in force or suspended.
func LastWithdrawalTime(list []*apiv1.Listing) (latest int64) {
	for _, l := range list {
		switch l.State {
		case risk.Withdrawn.String(), risk.LiftedError.String(), risk.Undone.String():
			latest = max(latest, l.EndedAtMs)
		case risk.Expired.String():
		default:
			return 0
		}
	}
	return latest
}
