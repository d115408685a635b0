package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// listingScan verifies the body of each listing. It also verifies that each link (index entry)
// points to the newest listing with its key. It reads listings, bodies and links in storage order.
// Only two cases need a lookup: the body of a revised listing, and the link of a replaced listing.
// The scan uses eight bytes of memory per link.
type listingScan struct {
	txn          *badger.Txn
	strict       bool // each listing must be linked or replaced by a newer one
	now          int64
	bodies       *cursor
	inlineBodies uint64 // number of bodies that are stored with their records

	linked        []uint64 // packed ids of the linked listings not yet scanned
	keyedHasher   *lthash.KeyedHasher
	element       []byte          // reused buffer
	links         lthash.Multiset // sum over the links: key, listing, version of its record
	expectedLinks lthash.Multiset // the same sum, computed from the linked listings
}

// scanListings begins a scan. It reads the links.
func scanListings(ctx context.Context, m *meta, txn *badger.Txn) (*listingScan, error) {
	s := &listingScan{keyedHasher: lthash.NewKeyedHasher()}
	if err := s.attach(m, txn); err != nil {
		return nil, err
	}
	err := walkLinks(txn, func(item *badger.Item) error {
		l, err := readLink(item)
		if err != nil {
			return err
		}
		s.addLink(item.Key(), &l)
		return pace.Step(ctx)
	})
	if err != nil {
		return nil, err
	}
	pacedSort(ctx, s.linked)
	s.bodies = cursorAt(txn, []byte{prefixBody})
	return s, nil
}

// attach sets the state that the scan reads.
func (s *listingScan) attach(m *meta, txn *badger.Txn) error {
	net, err := risk.LoadNetwork(&reader{meta: m})
	if err != nil {
		return damageErrorf("invalid network record: %w", err)
	}
	// After a reset of the network's time, a newer listing and its link may be deleted before an
	// older listing with the same key.
	s.txn, s.strict, s.now = txn, net == nil || net.Resets == 0, m.latestTimestamp
	return nil
}

func (s *listingScan) close() { s.bodies.close() }

// packListingID packs a listing id into a number that sorts like the listing's record key. The numbers are
// unique, because there are fewer than 2^48 leaves. A damaged link with a higher leaf number is
// detected when the sums are compared.
func packListingID(id risk.ListingID) uint64 { return id.Leaf<<16 | uint64(id.Item) }

// unpackListingID is the inverse of packListingID.
func unpackListingID(packedID uint64) risk.ListingID {
	return risk.ListingID{Leaf: packedID >> 16, Item: uint16(packedID)}
}

func (s *listingScan) add(m *lthash.Multiset, key []byte, l *link) {
	s.element = binary.BigEndian.AppendUint64(appendLinkValue(append(s.element[:0], key...), l.to, l.others), l.version)
	m.Add(s.keyedHasher, s.element)
}

// addLink records a link that is stored.
func (s *listingScan) addLink(key []byte, l *link) {
	if !isPlainLink(risk.ParseListingKey(key[1:])) {
		s.linked = append(s.linked, packListingID(l.to))
	}
	s.add(&s.links, key, l)
}

// expectLinks records the links that a linked listing must have.
func (s *listingScan) expectLinks(detail *risk.ListingDetail, version uint64) {
	key, id, others := detail.Key(), detail.Listing.ID, detail.Body.OtherTokens()
	s.add(&s.expectedLinks, linkKey(key), &link{to: id, others: others, version: version})
	for _, plain := range others {
		s.add(&s.expectedLinks, linkKey(plainLinkKey(key, id, plain)), &link{to: id, version: version})
	}
}

// verifyNext verifies the next listing.
func (s *listingScan) verifyNext(id risk.ListingID, version uint64, raw []byte) error {
	record, inlineBody, err := splitListing(raw)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	l, err := risk.ReadListing(id, record)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	body, err := s.body(l, inlineBody)
	if err != nil {
		return err
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	if contentID := l.ContentItem(); contentID != (risk.ItemID{}) {
		if override, err := readBody(s.txn, contentID); err != nil || override.Erased() {
			return fmt.Errorf("listing %s: its current content (body %s) is missing: %v", id, contentID, err)
		}
	}
	detail := risk.ListingDetail{Listing: *l, Body: *content}
	if s.isLinked(id) {
		s.expectLinks(&detail, version)
		return nil
	}
	return s.verifyReplaced(l, detail.Key())
}

// body returns the body of a listing, and verifies that it belongs to the record.
func (s *listingScan) body(l *risk.Listing, inlineBody []byte) (body risk.Body, err error) {
	var raw []byte
	if inlineBody != nil && l.Rev != l.ID {
		return body, fmt.Errorf("listing %s was revised, but is stored with its first body", l.ID)
	}
	if inlineBody != nil {
		s.inlineBodies++
		raw = inlineBody
	} else if l.Rev == l.ID {
		raw, err = s.bodies.get(bodyKey(l.ID))
	} else {
		raw, err = get(s.txn, bodyKey(l.Rev))
	}
	if err == nil && raw != nil {
		body, err = risk.ReadBody(raw)
	}
	if err != nil {
		return body, fmt.Errorf("body %s: %w", l.Rev, err)
	}
	if !l.MatchesBody(&body) {
		return body, bodyMismatchError(l.Rev)
	}
	return body, nil
}

// isLinked reports whether a link points to the listing. Calls must be in ascending order of id.
func (s *listingScan) isLinked(id risk.ListingID) bool {
	for len(s.linked) > 0 && s.linked[0] < packListingID(id) {
		s.linked = s.linked[1:]
	}
	return len(s.linked) > 0 && s.linked[0] == packListingID(id)
}

// verifyReplaced verifies a listing that no link points to. The link for its key must point to a
// newer listing, with two exceptions. If the listing has ended, the link may be missing, because
// the newer listing's token may have been erased. If the listing was undone or lifted as an error,
// the link may point to an older listing that was restored.
func (s *listingScan) verifyReplaced(l *risk.Listing, key risk.ListingKey) error {
	if !s.strict {
		return nil
	}
	link, err := findLink(s.txn, key)
	if err != nil {
		return err
	}
	isRetracted := l.State == risk.Undone || l.State == risk.LiftedError
	if !link.exists && !l.StateAt(s.now).Terminal() || link.exists && packListingID(link.to) <= packListingID(l.ID) && !isRetracted {
		return fmt.Errorf("no link points to listing %s", l.ID)
	}
	return nil
}

// compareSums finishes a scan. It verifies that each link points to a listing with the same key and
// version, by comparing two sums. If they differ, it follows each link to find the wrong one, at a
// cost of two lookups per link.
func (s *listingScan) compareSums() error {
	if s.links == s.expectedLinks {
		return nil
	}
	if err := verifyLinks(s.txn); err != nil {
		return err
	}
	return errors.New("its links do not match its listings")
}

// verifyLinks verifies that each link points to a listing with the same key.
func verifyLinks(txn *badger.Txn) error {
	return walkLinks(txn, func(item *badger.Item) error {
		key := risk.ParseListingKey(item.Key()[1:])
		detail, err := readListingOfLinkItem(txn, item)
		if err != nil {
			return err
		}
		if expected, ok := linkKeyUnder(detail, key.Token); !ok || expected != key {
			return fmt.Errorf("a link points to listing %s, which has a different key", detail.Listing.ID)
		}
		return nil
	})
}

// ListingRecords returns the listings with the given ids from the newest state, without their
// contents (bodies). listings[i] is nil if ids[i] no longer exists.
func (s *Store) ListingRecords(ids []risk.ListingID) (listings []*risk.Listing, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		listings = make([]*risk.Listing, len(ids))
		for i, id := range ids {
			if listings[i], err = risk.LoadListing(&reader{meta: m, txn: txn}, id); err != nil {
				return err
			}
		}
		return nil
	})
	return listings, err
}

// SuspendedListings calls visit for each listing with the state [risk.Suspended], in the order of their
// ids. Some of them may have expired. It scans the records of all listings.
func (r *Reader) SuspendedListings(ctx context.Context, version uint64, visit func(*risk.Listing)) error {
	return r.gen.pacedScan(ctx, version, func(ctx context.Context, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			if err := pace.Step(ctx); err != nil {
				return err
			}
			return visitItemRecord(item, func(key, record []byte) error {
				if !risk.IsSuspendedRecord(record) {
					return nil
				}
				l, err := risk.ReadListing(risk.ParseListingRecordKey(key), record)
				if err != nil {
					return damageErrorf("listing %x: %w", key, err)
				}
				visit(l)
				return nil
			})
		})
	})
}

// VisitListingsWithoutBody calls visit for each listing that is in force at the given time but is
// missing a body (the listing's content) that payment checks need. The missing body is either the
// listing's own, or the body that overrides it; see [risk.Listing.ContentItem].
//
// This happens only after a replay of the ledger. A replay rebuilds an earlier state, but some
// bodies may have been destroyed since then.
//
// The argument bodyWithSubject lets visit identify the listing's subject. It is the listing's own body if
// that still exists, or else the body of an earlier version. If neither exists, bodyWithSubject.Erased() is
// true.
func (s *Store) VisitListingsWithoutBody(ctx context.Context, now int64, visit func(l *risk.Listing, bodyWithSubject risk.Body) error) error {
	return s.scanNewest(func(_ *meta, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return visitItemRecord(item, func(key, record []byte) error {
				if risk.InForceUntil(record) <= now {
					return nil
				}
				l, err := risk.ReadListing(risk.ParseListingRecordKey(key), record)
				if err != nil {
					return damageErrorf("listing %x: %w", key, err)
				}
				bodyWithSubject, err := readBody(txn, l.Rev)
				if err != nil {
					return err
				}
				body := bodyWithSubject
				if overrideID := l.ContentItem(); overrideID != (risk.ItemID{}) {
					if body, err = readBody(txn, overrideID); err != nil {
						return err
					}
				}
				if !bodyWithSubject.Erased() && !body.Erased() {
					return nil
				}
				if bodyWithSubject.Erased() {
					if bodyWithSubject, err = earlierBody(txn, l.ID); err != nil {
						return err
					}
				}
				return visit(l, bodyWithSubject)
			})
		})
	})
}

// earlierBody returns the body of an earlier version of the listing; see [risk.EarlierVersion]. It
// returns an erased body if none remains.
func earlierBody(txn *badger.Txn, id risk.ListingID) (body risk.Body, err error) {
	err = walk(txn, id.AppendTo([]byte{risk.TableEarlierVersions}), func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			e, err := risk.ReadEarlierVersion(item.Key(), raw)
			if err != nil {
				return damageErrorf("earlier version of listing %s: %w", id, err)
			}
			if body.Erased() {
				body, err = readBody(txn, e.Listing.Rev)
			}
			return err
		})
	})
	return body, err
}

// ProtectionsWithoutBody returns the protections that are in force at the given time but whose
// bodies were destroyed. A protected subject cannot be blocked on reports alone. Only the
// protection's body identifies that subject. Such bodies are missing only after a replay of the
// ledger.
func (s *Store) ProtectionsWithoutBody(now int64) (list []*risk.Protection, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		list = nil
		records := m.smallTables[risk.TableProtections]
		for _, key := range slices.Sorted(maps.Keys(records)) {
			p, err := risk.ReadProtection([]byte(key), records[key])
			if err != nil {
				return damageErrorf("protection %x: %w", key, err)
			}
			if !p.ActiveAt(now) {
				continue
			}
			body, err := readBody(txn, p.ID)
			if err != nil {
				return err
			}
			if body.Erased() {
				list = append(list, p)
			}
		}
		return nil
	})
	return list, err
}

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
