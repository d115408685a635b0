package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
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

// ValidateValue returns the error that [Client.PutOverride] would return for the identifier.
func (e Exception) ValidateValue() error {
	_, err := e.normalise()
	return err
}

func (e Exception) normalise() (token.Subject, error) {
	subject, err := NormaliseListed(e.Kind, e.Value)
	if err != nil {
		return subject, AsFieldError(err)
	}
	if sharedErr := RefuseBroadIdentifier(subject); sharedErr != nil && !e.Anybody {
		return subject, problem.Errorf("%w; %s", sharedErr,
			problem.Remedy("or add --anybody if the exception is for everyone who shares this identifier",
				"an exception would apply to everyone who shares this identifier"))
	}
	return subject, nil
}

// makeOverrides returns the override for the identifier as it is spelt. If the identifier has another plain
// spelling, or is a merchant's label, the override for that follows.
func (c *Client) makeOverrides(ctx context.Context, e Exception) (list []*apiv1.Override, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	subject, err := e.normalise()
	if err != nil {
		return nil, err
	}
	for tokens := range slices.Chunk(keys.exceptionTokens(subject), len(keys.ring.Epochs())) {
		override := &apiv1.Override{Kind: e.Kind.String(), Tokens: toRequestTokens(tokens), Advice: e.Advice.String(),
			ExpiresAtMs: e.Until.UnixMilli(), Comment: e.Comment}
		if subject.Scope != (risk.Scope{}) {
			override.Scope = &apiv1.Scope{Family: uint32(subject.Scope.Family), Length: uint32(subject.Scope.Length)}
		}
		list = append(list, override)
	}
	return list, nil
}

// WithPerson names the person who changes exceptions in calls with the returned context. The node
// stores the name beside that of the certificate.
func WithPerson(ctx context.Context, name string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, apiv1.PersonHeader, name)
}

// PutOverride sets an exception on the node. It replaces the identifier's earlier exception, even if that was made
// under another code of the same institution. If an account's number is a UnionPay card number, the card gets
// the exception too, unless it has a different one. The result has only the new exception, as the node has stored it.
func (c *Client) PutOverride(ctx context.Context, e Exception) ([]*apiv1.Override, error) {
	list, err := c.makeOverrides(ctx, e)
	if err != nil {
		return nil, err
	}
	forCard, err := c.makeCardOverrides(ctx, e)
	if err != nil {
		return nil, err
	}
	list = append(list, forCard...)
	replaced, err := c.overridesUnderOtherCodes(ctx, e)
	if err != nil {
		return nil, err
	}
	if len(list) > 1 || len(replaced) > 0 { // one call sets both spellings or neither
		if _, err := c.PutOverrides(ctx, list); err != nil {
			return nil, err
		}
		if _, err := c.RemoveOverrides(ctx, replaced); err != nil {
			return nil, err
		}
		all, _, err := c.OverridesWithoutListing(ctx, math.MaxInt)
		isAnother := func(o *apiv1.Override) bool { return !proto.Equal(o.Tokens[0], list[0].Tokens[0]) }
		return slices.DeleteFunc(all, isAnother), err
	}
	out, err := changeExceptions(ctx, c, areBlocks(list), func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverridesResponse, error) {
		return apiv1.NewOverridesClient(conn).PutOverride(ctx, list[0])
	})
	return out.GetOverrides(), err
}

// RemoveOverride ends an exception early.
func (c *Client) RemoveOverride(ctx context.Context, kind risk.Kind, raw string) ([]*apiv1.Override, error) {
	if err := c.removeCardOverrides(ctx, kind, raw); err != nil {
		return nil, err
	}
	return c.removeOverride(ctx, kind, raw)
}

func (c *Client) removeOverride(ctx context.Context, kind risk.Kind, raw string) ([]*apiv1.Override, error) {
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
		remaining, err = changeExceptions(ctx, c, true, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverridesResponse, error) {
			return apiv1.NewOverridesClient(conn).RemoveOverride(ctx, in)
		})
		if err != nil {
			return nil, err
		}
	}
	return remaining.GetOverrides(), nil
}

// EndOverride is like [Client.RemoveOverride], but also reports whether an exception was in force.
func (c *Client) EndOverride(
	ctx context.Context, kind risk.Kind, raw string,
) (remaining []*apiv1.Override, ended bool, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, false, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, false, err
	}
	if err := c.removeCardOverrides(ctx, kind, raw); err != nil {
		return nil, false, err
	}
	in := &apiv1.OverrideBatch{}
	for batch := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in.Overrides = append(in.Overrides, &apiv1.Override{Kind: kind.String(), Tokens: batch})
	}
	out, err := changeExceptions(ctx, c, true, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
		return apiv1.NewOverridesClient(conn).RemoveOverrides(ctx, in)
	})
	if err != nil {
		return nil, false, err
	}
	remaining, err = c.removeOverride(ctx, kind, raw)
	return remaining, out.GetChanged() > 0, err
}

// Overrides lists the node's exceptions.
func (c *Client) Overrides(ctx context.Context) ([]*apiv1.Override, error) {
	var list []*apiv1.Override
	err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		list = nil
		stream, err := apiv1.NewOverridesClient(conn).ExportOverrides(ctx, &apiv1.OverridesRequest{})
		if err != nil {
			return err
		}
		return loop.Receive(stream, func(batch *apiv1.OverridesResponse) error {
			list = append(list, batch.Overrides...)
			return nil
		})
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
func (c *Client) OverridesWithoutListing(
	ctx context.Context, limit int,
) (list []*apiv1.Override, more bool, err error) {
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
			more = len(list) > limit
			if more || firstImported < maxExceptionBatch { // standalone exceptions are exported first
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
	out, err := changeExceptions(ctx, c, true, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
		return apiv1.NewOverridesClient(conn).RemoveOverrides(ctx, &apiv1.OverrideBatch{Overrides: list})
	})
	return int(out.GetChanged()), err
}

// maxExceptionBatch is the maximum number of exceptions in a message to a node.
const maxExceptionBatch = 1024

// PutOverrides sets exceptions in bulk and returns how many changed. An exception from an import
// never replaces a standalone exception, or a stricter exception of another listing. With an empty
// list, PutOverrides only tests whether the node accepts exceptions.
func (c *Client) PutOverrides(ctx context.Context, list []*apiv1.Override) (changed int, err error) {
	for {
		batch := list[:min(len(list), maxExceptionBatch)]
		list = list[len(batch):]
		out, putErr := changeExceptions(ctx, c, areBlocks(batch), func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OverrideBatchResponse, error) {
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
	// IncludesVictim is called for each listing of a victim, possibly concurrently, and reports whether
	// it gets an exception too. If IncludesVictim is nil, none does.
	IncludesVictim func(kind risk.Kind, code uint16) bool
	// RefuseVictim, if set, is called for each identifier of a victim's record. An error rejects the record.
	// It is for this module's use.
	RefuseVictim func(kind risk.Kind, code uint16) error
}

// refuseVictim returns an error if a record is about a victim who must not get the advice of run.Own.
func (run *importRun) refuseVictim(report *Report, subjects ...token.Subject) error {
	if run.Own == nil || run.Own.RefuseVictim == nil || !report.isAboutVictim() {
		return nil
	}
	for _, s := range subjects {
		if err := run.Own.RefuseVictim(s.Kind, report.Item.Code); err != nil {
			return err
		}
	}
	return nil
}

// setOwnExceptions creates an exception for each accepted listing of a command. run.Own holds the
// [OwnExceptions] settings.
func (run *importRun) setOwnExceptions(command *pendingCommand, receipt *apiv1.Receipt) error {
	var list, otherForms []*apiv1.Override
	for i, outcome := range receipt.Outcomes {
		if outcome.Status == risk.Refused.String() {
			continue
		}
		item := &command.items[i]
		if run.isSanctionsList && item.List == risk.ListWatch && run.Template.Item.List != risk.ListWatch {
			continue // an uncertain alias from a sanctions list may match the wrong person
		}
		content, err := risk.DecodeListingBody(command.bodies[i].Data)
		if err != nil {
			return err
		}
		isVictim := content.Part == risk.CaseRoleVictim // also set for the risk types of victims
		if isVictim && (item.IsAddedCard || run.Own.IncludesVictim == nil || !run.Own.IncludesVictim(item.Kind, item.Code)) {
			continue // the listing is about a victim, and already warns the payer
		}
		override := &apiv1.Override{
			Kind:         item.Kind.String(),
			Advice:       run.Own.Advice.String(),
			ExpiresAtMs:  item.Expiry,
			Reporter:     run.Reporter.String(),
			ListedAtLeaf: listingLeaf(outcome, receipt),
			Comment:      fmt.Sprintf("listed by this institution itself, code %02d", item.Code),
			Tokens:       []*apiv1.AskedListing{{Epoch: uint32(content.Epoch), Token: command.keys[i].token[:]}},
		}
		if item.Scope != (risk.Scope{}) {
			override.Scope = &apiv1.Scope{Family: uint32(item.Scope.Family), Length: uint32(item.Scope.Length)}
		}
		if item.IsAddedCard {
			otherForms = append(otherForms, override)
			continue
		}
		list = append(list, override)
		if plain := command.bodies[i].PlainToken(); plain != (risk.Token{}) {
			forPlain := proto.CloneOf(override)
			forPlain.Tokens[0].Token = plain[:]
			otherForms = append(otherForms, forPlain)
		}
	}
	if len(list) == 0 {
		return nil
	}
	changed, err := run.Own.To(run.ctx, list) // stores them on our node
	run.mu.Lock()
	run.result.Own += changed
	if err == nil {
		run.result.OwnKept += len(list) - changed
	}
	for _, override := range list {
		run.result.OwnEndsAt = min(override.ExpiresAtMs, cmp.Or(run.result.OwnEndsAt, override.ExpiresAtMs))
	}
	run.mu.Unlock()
	if err == nil && len(otherForms) > 0 {
		_, err = run.Own.To(run.ctx, otherForms) // not counted, because they are for the same subjects
	}
	if err != nil {
		return fmt.Errorf("own exceptions: %w", err)
	}
	return nil
}

// listingLeaf returns the leaf of a listing's first report, by which the node tells the listings of a subject
// apart. If the outcome names no listing, it returns the leaf of the command.
func listingLeaf(outcome *apiv1.Outcome, receipt *apiv1.Receipt) uint64 {
	if id, err := risk.ParseItemID(outcome.Listing); err == nil {
		return id.Leaf
	}
	return receipt.Leaf
}

// setExceptionsForExtended creates the exceptions for the records that were extended rather than reported.
func (run *importRun) setExceptionsForExtended(buffer *importBuffer) error {
	if run.Own == nil { // the import creates no exceptions
		return nil
	}
	record := -1
	return buffer.visitCommands(false, func(command *pendingCommand) error {
		receipt := &apiv1.Receipt{Leaf: run.ledgerSizeAfterExtend - 1}
		for start, end := 0, 0; start < len(command.items); start = end {
			end = reportEnd(command.items, start)
			record += 1 + slices.Index(buffer.needsReport[record+1:], false)
			outcome := &apiv1.Outcome{Status: risk.Extended.String()}
			if end == start+1 { // the other identifiers of a case may have been added at later leaves
				outcome.Listing = risk.ListingID{Leaf: buffer.matchedLeaves[record]}.String()
			}
			receipt.Outcomes = append(receipt.Outcomes, slices.Repeat([]*apiv1.Outcome{outcome}, end-start)...)
		}
		return run.setOwnExceptions(command, receipt)
	})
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

// ownExceptions is a snapshot of our institution's exceptions, which override the advice for
// individual identifiers. It uses 20 bytes per token (the keyed hash of an identifier). A snapshot
// is immutable and needs no lock. Successive snapshots share their unchanged groups.
type ownExceptions struct {
	checksums []uint64 // one per group, from the node; may be nil
	groups    [1 << groupBits]exceptionGroup
}

// groupBits is the number of leading bits of a token that select its group; see ExceptionsRequest.
const groupBits = 10

// exceptionGroup holds the exceptions whose tokens share the same leading bits.
type exceptionGroup struct {
	exceptions []*ownException
	tokens     []exceptionToken // sorted by token
}

// exceptionToken maps a token to the index of its exception in the group.
type exceptionToken struct {
	token     risk.Token
	exception uint32
}

// ownException is one exception. It may have several tokens.
type ownException struct {
	kind      risk.Kind
	advice    risk.Advice
	expiresMs int64
	comment   string
	reporter  string // reporter of the related listing, if any
	changedMs int64
	leaf      uint64 // ledger index of that listing, or at sinceMs; zero if unknown
	sinceMs   int64  // when a manual exception was first added
	isSecond  bool   // see [duty.SecondToken]
}

func (x *ownExceptions) group(token []byte) *exceptionGroup {
	return &x.groups[(int(token[0])<<8|int(token[1]))>>(16-groupBits)]
}

// find returns the exception in force for a token, or nil.
func (x *ownExceptions) find(lookup *risk.TokenLookup, now int64) *ownException {
	g := x.group(lookup.Token[:])
	index, found := slices.BinarySearchFunc(g.tokens, lookup.Token, func(r exceptionToken, token risk.Token) int {
		return bytes.Compare(r.token[:], token[:])
	})
	if !found {
		return nil
	}
	// Identifiers of different kinds never share a token, so there is no other candidate.
	if e := g.exceptions[g.tokens[index].exception]; e.kind == lookup.Kind && now < e.expiresMs {
		return e
	}
	return nil
}

// add inserts an exception's tokens. Call sortTokens before publishing the snapshot.
func (x *ownExceptions) add(e *ownException, tokens []byte) {
	for ; len(tokens) >= len(risk.Token{}); tokens = tokens[len(risk.Token{}):] {
		g := x.group(tokens)
		if len(g.exceptions) == 0 || g.exceptions[len(g.exceptions)-1] != e {
			g.exceptions = append(g.exceptions, e)
		}
		g.tokens = append(g.tokens, exceptionToken{risk.Token(tokens), uint32(len(g.exceptions) - 1)})
	}
}

func (x *ownExceptions) sortTokens() {
	for i := range x.groups {
		g := &x.groups[i]
		slices.SortFunc(g.tokens, func(a, b exceptionToken) int { return bytes.Compare(a.token[:], b.token[:]) })
	}
}

// exceptionCopier keeps a snapshot up to date.
type exceptionCopier struct {
	target *atomic.Pointer[ownExceptions]
	nodes  []*Client // our nodes, most recently successful first
}

const (
	// minRefreshInterval is the minimum interval between refreshes. Nodes copy exceptions from each
	// other at the same interval.
	minRefreshInterval = time.Second
	// refreshPauseFactor sets the pause after a refresh, as a multiple of the time the refresh took.
	// This prevents a long import from triggering a full download every second.
	refreshPauseFactor = 10
)

// ownNodes returns a client for each of our institution's nodes.
func (c *Client) ownNodes(network *apiv1.NetworkResponse) (nodes []*Client) {
	institution := c.institution()
	for _, n := range network.Nodes {
		if n.Api == "" || institution == "" || n.Institution != institution {
			continue
		}
		if n.Api != c.Endpoint() {
			nodes = append(nodes, c.ownNodeClient(n.Api))
			continue
		}
		ownNode := c.configuredNodeClient()
		ownNode.useOnlyNode(n.Api)
		nodes = slices.Insert(nodes, 0, ownNode)
	}
	return nodes
}

// institution returns our institution's name from the certificate. It falls back to the profile,
// because certificates from a private CA lack the name.
func (c *Client) institution() string {
	return cmp.Or(c.caller.Institution, c.profile.Institution)
}

// copyOwnExceptions starts refreshing our copy of the exceptions in the background, if other
// institutions' nodes may answer our checks. It returns after the first attempt to copy them. An
// institution without nodes has no exceptions.
func (a *Asker) copyOwnExceptions(nodes []*Client) {
	switch {
	case !a.hasOtherInstitutions:
	case len(nodes) == 0:
		a.exceptions.Store(&ownExceptions{})
	default:
		copier := &exceptionCopier{target: &a.exceptions, nodes: nodes}
		copier.update(a.ctx)
		a.group.Go(func() { copier.run(a.ctx) })
	}
}

func (c *exceptionCopier) run(ctx context.Context) {
	defer func() {
		for _, node := range c.nodes {
			node.Close()
		}
	}()
	schedule := loop.Schedule{Pause: minRefreshInterval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		start := time.Now()
		c.update(ctx)
		schedule.Pause = max(minRefreshInterval, refreshPauseFactor*time.Since(start))
	}
}

// update copies the exceptions from the first node that answers.
func (c *exceptionCopier) update(ctx context.Context) {
	for i, node := range c.nodes {
		snapshot, err := node.copyExceptions(ctx, c.target.Load())
		if err == nil {
			c.target.Store(snapshot)
			c.nodes[0], c.nodes[i] = c.nodes[i], c.nodes[0]
			return
		}
	}
}

// copyExceptions fetches the current exceptions. It returns the old copy if nothing has changed.
func (c *Client) copyExceptions(ctx context.Context, old *ownExceptions) (*ownExceptions, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := c.Conn(c.Endpoint())
	if err != nil {
		return nil, err
	}
	request := &apiv1.ExceptionsRequest{}
	if old != nil {
		request.Sums = old.checksums
	}
	stream, err := apiv1.NewOverridesClient(conn).CopyOverrides(ctx, request)
	var snapshot *ownExceptions
	if err == nil {
		err = loop.Receive(stream, func(part *apiv1.ExceptionsPart) error {
			if len(part.Groups)+len(part.Sums) == 0 {
				return nil
			}
			if snapshot == nil {
				snapshot = &ownExceptions{}
			}
			snapshot.checksums = part.Sums // only the last part carries checksums
			return snapshot.addPart(part)
		})
	}
	switch {
	case err != nil:
		return nil, err
	case snapshot == nil && old != nil:
		return old, nil
	case snapshot == nil || len(snapshot.checksums) != len(snapshot.groups):
		return nil, fmt.Errorf("exceptions from %s: the response has no checksums; use the same version for client and node", c.Endpoint())
	}
	snapshot.sortTokens()
	for i := range snapshot.checksums {
		if old != nil && len(old.checksums) > 0 && old.checksums[i] == snapshot.checksums[i] {
			snapshot.groups[i] = old.groups[i]
		}
	}
	return snapshot, nil
}

func (x *ownExceptions) addPart(part *apiv1.ExceptionsPart) error {
	for _, g := range part.Groups {
		e := &ownException{
			expiresMs: g.ExpiresAtMs,
			comment:   g.Comment,
			reporter:  g.Reporter,
			changedMs: g.ChangedAtMs,
			leaf:      g.ListedAtLeaf,
			sinceMs:   cmp.Or(g.SinceMs, g.ChangedAtMs),
			isSecond:  g.Second,
		}
		if err := e.parse(g.Kind, g.Advice); err != nil {
			return err
		}
		x.add(e, g.Tokens)
	}
	return nil
}

func (e *ownException) parse(kind, advice string) (err error) {
	if e.kind, err = risk.ParseKind(kind); err == nil {
		e.advice, err = risk.ParseAdvice(advice)
	}
	return err
}
