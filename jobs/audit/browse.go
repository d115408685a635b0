package audit

import (
	"context"
	"slices"
	"sort"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// maxStride is the maximum number of leaves (ledger entries) that [Log.ReadBackwards] fetches in
// one step. A node serves leaves in bundles of [ledger.TileWidth].
const maxStride = maxParallelFetches * ledger.TileWidth

// Span is a range of leaves.
type Span struct {
	From, Until uint64 // From is inclusive, Until is exclusive
}

// ReadBackwards reads a span of the ledger from newest to oldest, and describes each leaf that
// matches the filter in a [Line]. It stops after limit lines or maxLeaves leaves. It also returns
// the part of the span that it has not read.
func (l *Log) ReadBackwards(ctx context.Context, signed *SignedCheckpoint, span Span, filter Filter, limit, maxLeaves int) (lines []*Line, rest Span, err error) {
	rest = Span{span.From, min(span.Until, signed.Size)}
	lowest := rest.Until - min(rest.Until, uint64(maxLeaves))
	stride := uint64(ledger.TileWidth) // start small: one bundle of leaves can be 16 MiB
	for ; rest.Until > max(rest.From, lowest) && len(lines) < limit; stride = min(2*stride, maxStride) {
		first := max(rest.From, lowest, (rest.Until-1)/stride*stride)
		newLines, err := l.readLines(ctx, signed, Span{first, rest.Until}, filter, limit-len(lines))
		if err != nil {
			return nil, rest, err
		}
		lines = append(lines, newLines...)
		if rest.Until = first; len(lines) == limit {
			rest.Until = lines[limit-1].Leaf
		}
	}
	return lines, rest, nil
}

// readLines returns up to limit of the newest matching lines in a span, newest first.
func (l *Log) readLines(ctx context.Context, signed *SignedCheckpoint, span Span, filter Filter, limit int) ([]*Line, error) {
	type matchingLine struct {
		line    *Line
		leaf    *risk.Leaf // set only if the command has an explanatory text to fetch
		command *risk.Command
	}
	var matches []matchingLine
	err := l.Leaves(ctx, span.From, span.Until, func(first uint64, leaves [][]byte) error {
		if err := l.verifyLeaves(ctx, signed.Checkpoint, first, leaves); err != nil {
			return err
		}
		for i, data := range leaves {
			leaf, command, err := readLeaf(first+uint64(i), data)
			if err != nil {
				return err
			}
			line := DescribeLeaf(first+uint64(i), leaf, command)
			switch {
			case !filter.matches(line):
			case noteIndex(leaf, command) >= 0:
				matches = append(matches, matchingLine{line, leaf, command})
			default:
				matches = append(matches, matchingLine{line: line})
			}
		}
		matches = slices.Delete(matches, 0, max(0, len(matches)-limit))
		return nil
	})
	if err != nil {
		return nil, err
	}
	lines := make([]*Line, 0, len(matches))
	for _, match := range slices.Backward(matches) {
		if match.leaf != nil {
			if err := l.addNote(ctx, match.line, match.leaf, match.command); err != nil {
				return nil, err
			}
		}
		lines = append(lines, match.line)
	}
	return lines, nil
}

// SizeAt returns the size of the ledger at a time, using a binary search that reads about twenty
// leaves. Leaf times come from the leader's clock, so the result can be off by a few seconds' worth
// of leaves.
func (l *Log) SizeAt(ctx context.Context, signed *SignedCheckpoint, at time.Time) (uint64, error) {
	var readErr error
	isLater := func(index uint64) bool {
		if readErr != nil {
			return true
		}
		leaf, err := l.leafAt(ctx, signed.Checkpoint, index)
		if err != nil {
			readErr = err
			return true
		}
		return leaf.At > at.UnixMilli()
	}
	bundles := int((signed.Size + ledger.TileWidth - 1) / ledger.TileWidth)
	n := sort.Search(bundles, func(i int) bool { return isLater(uint64(i) * ledger.TileWidth) })
	if n == 0 || readErr != nil {
		return 0, readErr
	}
	first := uint64(n-1) * ledger.TileWidth
	offset := sort.Search(int(min(ledger.TileWidth, signed.Size-first)), func(i int) bool { return isLater(first + uint64(i)) })
	return first + uint64(offset), readErr
}

// Entry returns the line that describes the leaf at index, verified against signed.
func (l *Log) Entry(ctx context.Context, signed *SignedCheckpoint, index uint64) (*Line, error) {
	if index >= signed.Size {
		return nil, problem.Errorf("leaf: %d is not in the ledger, which has %d leaves", index, signed.Size)
	}
	lines, err := l.readLines(ctx, signed, Span{index, index + 1}, Filter{}, 1)
	if err != nil {
		return nil, err
	}
	return lines[0], nil
}
