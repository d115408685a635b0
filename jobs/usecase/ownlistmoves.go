package usecase

import (
	"cmp"
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// keepAgeOfMoved tells the node since when the list has had the entries that get a new token, after a key rotation
// or a merger. The node would take them for new blocks, which win over an exception.
func (l *ownList) keepAgeOfMoved(ctx context.Context, advice string) error {
	since, now := map[risk.Token]int64{}, wallclock.Now().UnixMilli()
	for _, old := range l.earlierImports() {
		if len(l.movedTokens) == 0 || old.Advice != advice {
			continue
		}
		groups, err := readGroups(ctx, l.node, old.Id)
		if err != nil {
			return err
		}
		for _, group := range groups {
			for token := range slices.Chunk(group.Tokens, len(risk.Token{})) {
				if current, hasMoved := l.movedTokens[risk.Token(token)]; hasMoved && group.ExpiresAtMs > now {
					since[current] = cmp.Or(since[current], group.SinceMs, old.AtMs)
				}
			}
		}
	}
	for _, part := range l.parts {
		part.SplitBySince(func(_ *apiv1.OwnListGroup, token []byte) int64 { return since[risk.Token(token)] })
	}
	return nil
}
