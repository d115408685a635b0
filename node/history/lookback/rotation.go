package lookback

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// A check from before a key rotation lacks the tokens of newer listings. A later check of the same subject
// supplies the pair (see [checklog.Pair]). If the pair is logged first, the search for the listing's token finds it.
// This file handles the other order: it reads the log for pairs whose subject already has listings.

const (
	// pairScanInterval is the time between two scans of the newest records while two epochs are open.
	pairScanInterval = 2 * time.Second
	// pairScanOverlap covers the delay between a check's time and its arrival in the log. The next full search
	// finds the pairs of a slower check.
	pairScanOverlap = 2 * time.Second
	// maxSearchedPairs limits pairScan.searched to about 10 MB.
	maxSearchedPairs = 1 << 18
)

// pairScan is the progress of the scan for pairs. Except for isDue, it belongs to the searching goroutine.
type pairScan struct {
	isDue     atomic.Bool
	scannedAt int64 // Unix milliseconds
	// searched caches the older tokens of handled pairs, so that a listed subject's further checks cause no search.
	searched map[risk.Token]struct{}
}

// openEpochs returns the oldest and the newest open epoch, or zeros if the state has none.
func (k *Keeper) openEpochs() (oldest, newest risk.Epoch, err error) {
	epochs, err := k.state.Epochs()
	if err != nil || len(epochs.Live) == 0 {
		return 0, 0, err
	}
	return epochs.Live[0].Epoch, epochs.Live[len(epochs.Live)-1].Epoch, nil
}

// mayBeRotating reports whether two epochs are open, or the epochs cannot be read.
func (k *Keeper) mayBeRotating() bool {
	oldest, newest, err := k.openEpochs()
	return err != nil || oldest != newest
}

// schedulePairScans requests scans until ctx is done. Polling keeps this work out of the check path.
func (k *Keeper) schedulePairScans(ctx context.Context) {
	schedule := loop.Schedule{Every: pairScanInterval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		k.requestPairScan()
	}
}

func (k *Keeper) requestPairScan() {
	if k.mayBeRotating() {
		k.pairScan.isDue.Store(true)
		k.backlog.add(0, false)
	}
}

// searchNewPairs examines the payments that the pairs since the last scan connect to a listing.
func (p *pass) searchNewPairs() error {
	scan, now := &p.pairScan, p.Now().UnixMilli()
	from := min(scan.scannedAt, now) - pairScanOverlap.Milliseconds()
	scan.scannedAt = now // a failed search is followed by a full one
	search := checklog.Search{From: from, To: math.MaxInt64, OnPair: p.collectPair, AfterFile: p.endFile}
	if err := p.checks.Each(p.ctx, search, nil); err != nil {
		return err
	}
	return p.searchCollectedPairs()
}

// collectPair queues a new pair if one of its tokens has listings.
func (p *pass) collectPair(pair checklog.Pair) {
	searched := p.pairScan.searched
	if _, isSearched := searched[pair.Older.Token]; isSearched {
		return
	}
	if !p.mayHaveListings(pair.Newer) && !p.mayHaveListings(pair.Older) {
		return
	}
	if len(searched) >= maxSearchedPairs {
		clear(searched)
	}
	searched[pair.Older.Token] = struct{}{}
	p.collectedPairs = append(p.collectedPairs, pair)
}

// mayHaveListings reports whether a token has listings, including ended ones, or cannot be read.
func (k *Keeper) mayHaveListings(lookup risk.TokenLookup) bool {
	view := k.checker.Load()
	if k.checker.IsUnlisted(view.Version, check.Key{Kind: lookup.Kind, Token: lookup.Token}) {
		return false
	}
	// After a start, the filter matches every token until it is built.
	listings, _, err := k.state.Reader().StandingAt(view.Version, lookup.Kind, lookup.Token, view.Time)
	return err != nil || len(listings) > 0
}

// endFile ends a step after a file of the log, and bounds the collected pairs.
func (p *pass) endFile() error {
	if len(p.collectedPairs) >= maxBacklog {
		if err := p.searchCollectedPairs(); err != nil {
			return err
		}
	}
	return p.endStep()
}

func (p *pass) searchCollectedPairs() error {
	pairs := checklog.Pairs{}
	for _, pair := range p.collectedPairs {
		pairs[pair.Older] = pair.Newer
	}
	p.collectedPairs = nil
	return p.searchOlderTokens(pairs)
}
