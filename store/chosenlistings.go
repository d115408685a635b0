package store

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"math"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// An institution can have many listings about one subject, because it may report the subject once
// for each combination of list and risk code. Ended listings also stay in the state for half a
// year. A payment check uses at most risk.MaxListingsPerReporter listings per reporting
// institution. It prefers listings that are in force, and among these the most serious.
//
// Making this choice requires reading all of the subject's listings. The choice is therefore cached
// until one of the listings changes, takes effect or ends.

// chosenListings is the cached choice of listings for one token. A token is the keyed hash of a
// subject's identifier. A link is an index entry that points from a token to a listing.
type chosenListings struct {
	linksSum uint64 // checksum of all of the token's links
	from     int64  // start of the validity period
	until    int64  // end of the validity period, exclusive
	links    []link
}

// choiceCache holds the choices for up to maxChoices tokens.
type choiceCache struct {
	mu    sync.Mutex
	byKey map[Key]*chosenListings
}

const maxChoices = 256

func (c *choiceCache) find(k Key, linksSum uint64, now int64) []link {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached := c.byKey[k]; cached != nil && cached.linksSum == linksSum && cached.from <= now && now < cached.until {
		return cached.links
	}
	return nil
}

func (c *choiceCache) save(k Key, choice *chosenListings) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byKey == nil || len(c.byKey) >= maxChoices {
		c.byKey = map[Key]*chosenListings{}
	}
	c.byKey[k] = choice
}

// chooseListings returns the listings that a check uses for a token. It is called only if some
// reporter has more than risk.MaxListingsPerReporter listings for the token.
func (g *generation) chooseListings(txn *badger.Txn, k Key, now int64) ([]risk.ListingDetail, error) {
	var links []link
	linksSum := uint64(0)
	err := walk(txn, subjectPrefix(k.Kind, k.Token), func(item *badger.Item) error {
		l, err := readLink(item)
		if err != nil {
			return err
		}
		l.key = risk.ParseListingKey(item.Key()[1:])
		links = append(links, l)
		linksSum += maphash.Bytes(linkHashSeed, binary.BigEndian.AppendUint64(item.KeyCopy(nil), l.version))
		return nil
	})
	if err != nil {
		return nil, err
	}
	clock, err := risk.LoadClock(&uncachedReader{reader{txn: txn}})
	if err != nil {
		return nil, err
	}
	now = max(now, clock.Time)
	if cached := g.choices.find(k, linksSum, now); cached != nil {
		return readLinkedListings(txn, cached)
	}
	all, err := readLinkedListings(txn, links)
	if err != nil {
		return nil, err
	}
	choice := &chosenListings{linksSum: linksSum}
	choice.from, choice.until = unchangedPeriod(all, now)
	var chosen []risk.ListingDetail
	for start := 0; start < len(all); {
		end := start + 1
		for end < len(all) && links[end].key.Reporter == links[start].key.Reporter {
			end++
		}
		for _, i := range mostSerious(all[start:end], now) {
			choice.links = append(choice.links, links[start+i])
			chosen = append(chosen, all[start+i])
		}
		start = end
	}
	g.choices.save(k, choice)
	return chosen, nil
}

func readLinkedListings(txn *badger.Txn, links []link) ([]risk.ListingDetail, error) {
	list := make([]risk.ListingDetail, 0, len(links))
	for i := range links {
		detail, err := readLinkedListing(txn, &links[i])
		if err != nil {
			return nil, err
		}
		list = append(list, *detail)
	}
	return list, nil
}

// unchangedPeriod returns the period around now during which no listing takes effect or expires.
func unchangedPeriod(list []risk.ListingDetail, now int64) (from, until int64) {
	from, until = math.MinInt64, math.MaxInt64
	for i := range list {
		for _, boundary := range []int64{list[i].Body.Effective, list[i].Listing.Item.Expiry} {
			if boundary <= now {
				from = max(from, boundary)
			} else {
				until = min(until, boundary)
			}
		}
	}
	return from, until
}

// mostSerious returns the indexes of up to risk.MaxListingsPerReporter preferred listings, in ascending order.
// All listings must come from the same reporter.
func mostSerious(list []risk.ListingDetail, now int64) []int {
	indexes := make([]int, len(list))
	for i := range indexes {
		indexes[i] = i
	}
	if len(list) <= risk.MaxListingsPerReporter {
		return indexes
	}
	rank := func(i int) (inactive, level int) {
		if !list[i].ActiveAt(now) {
			inactive = 1
		}
		if level = int(list[i].Listing.Item.Level); level == 0 {
			level = math.MaxInt // level 0 means unset; 1 is the most serious
		}
		return inactive, level
	}
	slices.SortStableFunc(indexes, func(a, b int) int {
		inactiveA, levelA := rank(a)
		inactiveB, levelB := rank(b)
		return cmp.Or(inactiveA-inactiveB, cmp.Compare(levelA, levelB),
			cmp.Compare(list[b].Listing.Item.Expiry, list[a].Listing.Item.Expiry))
	})
	if first := firstDelay(list); first >= 0 && !slices.Contains(indexes[:risk.MaxListingsPerReporter], first) {
		indexes[risk.MaxListingsPerReporter-1] = first
	}
	indexes = indexes[:risk.MaxListingsPerReporter]
	slices.Sort(indexes)
	return indexes
}

// firstDelay returns the index of the listing with the earliest settlement delay, or -1. That
// listing is always chosen. Otherwise its reporter could hide it behind other listings and so
// restart the delay.
func firstDelay(list []risk.ListingDetail) int {
	first := -1
	for i := range list {
		if from := list[i].Listing.DelayFrom; from != 0 && (first < 0 || from < list[first].Listing.DelayFrom) {
			first = i
		}
	}
	return first
}
