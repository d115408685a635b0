package usecase

import (
	"context"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/listname"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// ownList stands in for the network. It takes an importer's reports and lifts, and shows it the entries of the
// earlier imports as listings. It holds tokens, never identifiers.
type ownList struct {
	node     *client.Client
	source   listname.Source // gains the kinds that the rows have
	before   []*apiv1.OwnList
	template risk.Item

	// The importer compares a listing only with records of the same kind, list, code and origin: its claim.
	claims           []risk.Item
	claimOf          map[risk.Token]int32 // of each token of the file; plainSpelling for a subject's second token
	records, victims int
	epoch            uint32

	parts  []*apiv1.OwnListPart
	groups map[ownGroup]*apiv1.OwnListGroup // of the last part
	tokens int

	compared map[string]bool // the earlier imports whose entries were read, by id
	missing  []missingEntry  // the id of such a listing has its index
}

const (
	plainSpelling = -1
	tokensPerPart = 8192
)

type ownGroup struct {
	kind           string
	family, length uint32
	expires        int64
}

// missingEntry is in an earlier import, but in no accepted record of the file.
type missingEntry struct {
	token    risk.Token
	group    *apiv1.OwnListGroup
	isLifted bool
}

func newOwnList(node *client.Client, source listname.Source, before []*apiv1.OwnList, template risk.Item) *ownList {
	return &ownList{
		node: node, source: source, before: before, template: template,
		claimOf: map[risk.Token]int32{}, compared: map[string]bool{},
	}
}

// Do calls each report unchanged, because the importer expects new ones among the listings of Export.
func (l *ownList) Do(_ context.Context, _ risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	for i, item := range items {
		if item.Op == risk.ItemLift {
			l.missing[item.Target.Leaf].isLifted = true
		} else if err := l.addReport(&item, bodies[i]); err != nil {
			return nil, err
		}
	}
	return receiptFor(items), nil
}

func (l *ownList) addReport(item *risk.Item, body risk.Body) error {
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return err
	}
	if item.Op == risk.ItemPublish {
		l.records++
		if content.Part == risk.CaseRoleVictim {
			l.victims++
		}
	}
	claim := risk.Item{Kind: item.Kind, List: item.List, Code: item.Code, Origin: item.Origin}
	index := slices.Index(l.claims, claim)
	if index < 0 {
		index = len(l.claims)
		l.claims = append(l.claims, claim)
		l.source.Kinds = append(l.source.Kinds, item.Kind.String())
	}
	l.claimOf[content.PlainToken] = plainSpelling
	l.claimOf[content.Token] = int32(index)
	l.epoch = uint32(content.Epoch)
	return nil
}

func (l *ownList) addEntries(_ context.Context, entries []*apiv1.Override) (added int, err error) {
	for _, e := range entries {
		l.addToken(e.Tokens[0].Token, e.Kind, e.Scope, e.ExpiresAtMs)
	}
	return len(entries), nil
}

func (l *ownList) addToken(token []byte, kind string, scope *apiv1.Scope, expires int64) {
	if l.tokens%tokensPerPart == 0 {
		l.parts = append(l.parts, &apiv1.OwnListPart{})
		l.groups = map[ownGroup]*apiv1.OwnListGroup{}
	}
	key := ownGroup{kind, scope.GetFamily(), scope.GetLength(), expires}
	if l.groups[key] == nil {
		l.groups[key] = &apiv1.OwnListGroup{Kind: kind, Scope: scope, ExpiresAtMs: expires}
		part := l.parts[len(l.parts)-1]
		part.Groups = append(part.Groups, l.groups[key])
	}
	l.groups[key].Tokens = append(l.groups[key].Tokens, token...)
	l.tokens++
}

// carryOver keeps the entries that the importer has not lifted, such as one whose row has a wrong date.
func (l *ownList) carryOver() (count uint32) {
	for _, e := range l.missing {
		if !e.isLifted {
			l.addToken(e.token[:], e.group.Kind, e.group.Scope, e.group.ExpiresAtMs)
			count++
		}
	}
	return count
}

// earlierImports returns those that a sync replaces, the oldest first.
func (l *ownList) earlierImports() []*apiv1.OwnList {
	return slices.DeleteFunc(slices.Clone(l.before), func(old *apiv1.OwnList) bool {
		return !l.source.Overlaps(listname.Parse(old.Source))
	})
}

// uncomparedEntries counts those under another token key, or at a node that does not show them.
func (l *ownList) uncomparedEntries() (count int) {
	for _, old := range l.earlierImports() {
		if !l.compared[old.Id] {
			count += int(old.Entries)
		}
	}
	return count
}

// Export shows each earlier entry once, as reported by the oldest import that has it.
func (l *ownList) Export(ctx context.Context, _ bool, visit func(*apiv1.Listing) error) error {
	seen := map[risk.Token]bool{}
	for _, old := range l.earlierImports() {
		if old.Epoch != l.epoch {
			continue
		}
		groups, err := l.groupsOf(ctx, old)
		if err != nil {
			return err
		}
		for _, group := range groups {
			for chunk := range slices.Chunk(group.Tokens, len(risk.Token{})) {
				token := risk.Token(chunk)
				if seen[token] || l.claimOf[token] == plainSpelling {
					continue
				}
				seen[token] = true
				if err := visit(l.listingOf(token, group, old)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// groupsOf returns the groups of an import that are in force, and whose kind the file has.
func (l *ownList) groupsOf(ctx context.Context, old *apiv1.OwnList) (groups []*apiv1.OwnListGroup, err error) {
	err = l.node.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		groups = nil
		stream, err := apiv1.NewOwnListsClient(conn).ListOwnListEntries(ctx, &apiv1.ListOwnListEntriesRequest{Id: old.Id})
		for err == nil {
			var part *apiv1.OwnListPart
			part, err = stream.Recv()
			groups = append(groups, part.GetGroups()...)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	if status.Code(err) == codes.Unimplemented {
		return nil, nil
	}
	l.compared[old.Id] = true
	now := wallclock.Now().UnixMilli()
	return slices.DeleteFunc(groups, func(g *apiv1.OwnListGroup) bool { return g.ExpiresAtMs <= now || !l.source.Has(g.Kind) }), err
}

func (l *ownList) listingOf(token risk.Token, group *apiv1.OwnListGroup, old *apiv1.OwnList) *apiv1.Listing {
	claim := l.template
	index, isInFile := l.claimOf[token]
	if !isInFile {
		index = int32(slices.IndexFunc(l.claims, func(c risk.Item) bool { return c.Kind.String() == group.Kind }))
	}
	if index >= 0 {
		claim = l.claims[index]
	}
	listing := &apiv1.Listing{
		Kind: group.Kind, Token: token[:], Epoch: old.Epoch, ReportedAtMs: old.AtMs, Reporter: risk.ID{}.String(),
		List: claim.List.String(), Code: uint32(claim.Code), Origin: claim.Origin.Kind.String(), OriginRef: claim.Origin.Ref.String(),
	}
	if !isInFile {
		listing.Id = risk.ListingID{Leaf: uint64(len(l.missing))}.String()
		l.missing = append(l.missing, missingEntry{token: token, group: group})
	}
	return listing
}
