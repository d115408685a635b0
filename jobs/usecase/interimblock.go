package usecase

import (
	"context"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

// interimBlock gives the advice of [Import.Here] while the network has not confirmed a report. It is an own list
// with one entry. An exception would not do: a tied one needs its listing, and a manual one hides stricter listings.
type interimBlock struct {
	node    *client.Client
	value   string // the raw identifier
	advice  risk.Advice
	item    risk.Item
	content *risk.ListingBody
}

// source returns the name of the own list, by which a later run of the same report finds it.
func (b *interimBlock) source(token []byte) string {
	name := fmt.Sprintf("%s%d-%.8x", listname.InterimPrefix, b.item.Code, token)
	return listname.Source{Name: name, Kinds: []string{b.item.Kind.String()}}.String()
}

// find returns the report's blocks, under any open token key.
func (b *interimBlock) find(ctx context.Context) ([]*apiv1.OwnList, error) {
	subject, err := b.node.ListedSubject(ctx, b.item.Kind, b.value)
	sources := []string{b.source(b.content.Token[:])}
	if err == nil { // an import accepts a few spellings that a lookup does not
		for _, t := range subject.Tokens {
			sources = append(sources, b.source(t.Token))
		}
	}
	lists, err := b.node.OwnLists(ctx)
	return slices.DeleteFunc(lists, func(l *apiv1.OwnList) bool { return !slices.Contains(sources, l.Source) }), err
}

// put sets the block. A retry keeps the earlier block, so that its undo command stays valid.
func (b *interimBlock) put(ctx context.Context) (_ *OwnListResult, isNew bool, err error) {
	earlier, err := b.find(ctx)
	if err != nil {
		return nil, false, err
	}
	if i := slices.IndexFunc(earlier, b.isEquivalent); i >= 0 {
		return &OwnListResult{OwnList: earlier[i]}, false, nil
	}
	group := &apiv1.OwnListGroup{Kind: b.item.Kind.String(), ExpiresAtMs: b.item.Expiry, Tokens: b.content.Token[:]}
	if plain := b.content.PlainToken; plain != (risk.Token{}) {
		group.Tokens = slices.Concat(group.Tokens, plain[:])
	}
	if scope := b.item.Scope; scope != (risk.Scope{}) {
		group.Scope = &apiv1.Scope{Family: uint32(scope.Family), Length: uint32(scope.Length)}
	}
	head := &apiv1.OwnList{Source: b.source(b.content.Token[:]), Advice: b.advice.String(), Epoch: uint32(b.content.Epoch), Entries: 1}
	response, err := b.node.ImportOwnList(ctx, head, []*apiv1.OwnListPart{{Groups: []*apiv1.OwnListGroup{group}}})
	if err != nil {
		return nil, false, err
	}
	return &OwnListResult{response.Changed, response.LaggingNodes}, true, nil
}

func (b *interimBlock) isEquivalent(old *apiv1.OwnList) bool {
	return isEquivalentEntry(old, b.advice.String(), b.item.Expiry)
}

// isOverridden reports whether a check gives milder advice in spite of the block.
func (b *interimBlock) isOverridden(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, blockLookupTimeout)
	defer cancel()
	answer, err := b.node.PreviewIdentifier(ctx, b.item.Kind, b.value)
	if err != nil {
		return false
	}
	advice, _ := risk.ParseAdvice(answer.Advice)
	settlement, _ := risk.ParseAdvice(answer.Settlement)
	return max(advice, settlement) < b.advice
}

const (
	// blockLookupTimeout limits a lookup that a block can do without.
	blockLookupTimeout = 3 * time.Second
	// ownNodesTimeout exceeds the 10 seconds for which a leader may pause replication to a node that was away.
	ownNodesTimeout = 15 * time.Second
	ownNodesPause   = 100 * time.Millisecond
)

// awaitOwnNodes reports whether the institution's running nodes have reached a ledger size. A node that
// lacks the listing still needs the block.
func (b *interimBlock) awaitOwnNodes(ctx context.Context, size uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, ownNodesTimeout)
	defer cancel()
	network, err := b.node.Network(ctx)
	if err != nil {
		return false
	}
	profile := b.node.Profile()
	addresses := []string{profile.Endpoint}
	for _, node := range network.Nodes {
		if node.Institution == profile.Institution && node.Api != profile.Endpoint {
			addresses = append(addresses, node.Api)
		}
	}
	for _, address := range addresses {
		for b.isBehind(ctx, address, size) {
			loop.Pause(ctx, ownNodesPause)
		}
	}
	if conn, err := b.node.Conn(b.node.Endpoint()); err == nil { // or the block's removal would overtake the exceptions
		_, _ = apiv1.NewSiblingsClient(conn).AwaitCopy(ctx, &apiv1.AwaitCopyRequest{})
	}
	return ctx.Err() == nil
}

// isBehind is false for a node that does not answer.
func (b *interimBlock) isBehind(ctx context.Context, address string, size uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, blockLookupTimeout)
	defer cancel()
	conn, err := b.node.Conn(address)
	if err != nil {
		return false
	}
	network, err := apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
	return err == nil && network.Head.GetSize() < size
}
