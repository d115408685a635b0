package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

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
	leaf      uint64 // ledger index of that listing; zero if unknown
}

func (x *ownExceptions) group(token []byte) *exceptionGroup {
	return &x.groups[(int(token[0])<<8|int(token[1]))>>(16-groupBits)]
}

// find returns the exception in force for a token, or nil.
func (x *ownExceptions) find(lookup *risk.TokenLookup, now int64) *ownException {
	g := x.group(lookup.Token[:])
	index, found := slices.BinarySearchFunc(g.tokens, lookup.Token, func(r exceptionToken, token risk.Token) int { return bytes.Compare(r.token[:], token[:]) })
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
	for wait := minRefreshInterval; pause(ctx, wait); {
		start := time.Now()
		c.update(ctx)
		wait = max(minRefreshInterval, refreshPauseFactor*time.Since(start))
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
	for err == nil {
		var part *apiv1.ExceptionsPart
		if part, err = stream.Recv(); err != nil || len(part.Groups)+len(part.Sums) == 0 {
			continue
		}
		if snapshot == nil {
			snapshot = &ownExceptions{}
		}
		snapshot.checksums = part.Sums // only the last part carries checksums
		err = snapshot.addPart(part)
	}
	switch code := status.Code(err); {
	case code == codes.Unimplemented || code == codes.PermissionDenied:
		return c.listExceptions(ctx, conn)
	case !errors.Is(err, io.EOF):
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
		e := &ownException{expiresMs: g.ExpiresAtMs, comment: g.Comment, reporter: g.Reporter, changedMs: g.ChangedAtMs, leaf: g.ListedAtLeaf}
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

// listExceptions is the fallback for nodes of the first release, which return all their exceptions
// in one message.
func (c *Client) listExceptions(ctx context.Context, conn grpc.ClientConnInterface) (*ownExceptions, error) {
	list, err := apiv1.NewOverridesClient(conn).ListOverrides(ctx, &apiv1.OverridesRequest{})
	if err != nil {
		return nil, err
	}
	x := &ownExceptions{}
	for _, o := range list.Overrides {
		e := &ownException{expiresMs: o.ExpiresAtMs, comment: o.Comment}
		if err := e.parse(o.Kind, o.Advice); err != nil {
			return nil, err
		}
		for _, t := range o.Tokens {
			x.add(e, t.Token)
		}
	}
	x.sortTokens()
	return x, nil
}
