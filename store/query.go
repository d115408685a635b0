package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/store/lthash"
)

// Reader reads listings at given versions of the state. After an image has replaced the state, a
// new Reader is needed.
type Reader struct {
	gen   *generation
	store *Store
}

// Reader returns a reader of the current state.
func (s *Store) Reader() *Reader { return &Reader{gen: s.committed.Load().gen, store: s} }

// Standing is like [Reader.StandingAt], but uses the network's time.
func (r *Reader) Standing(version uint64, kind risk.Kind, token risk.Token) (list []risk.ListingDetail, sum uint16, err error) {
	return r.StandingAt(version, kind, token, 0)
}

// StandingAt returns a token's listings: the newest one for each listing key, even if it has ended.
// It returns at most risk.MaxListingsPerReporter listings per reporter, preferring those in force
// at the given time. The time is in Unix milliseconds. If the network's time is later, that is used
// instead.
//
// sum is the checksum of the links (index entries) that were read; see linkSum. It differs from the
// token's expected checksum if a link could not be read. If a linked listing is missing or older
// than its link, the error is ErrDamaged.
func (r *Reader) StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) (list []risk.ListingDetail, sum uint16, err error) {
	err = r.gen.view(version, func(txn *badger.Txn) error {
		var reporter risk.ID
		count, tooMany := 0, false
		err := walk(txn, subjectPrefix(kind, token), func(item *badger.Item) error {
			sum += linkSum(item.Key()[1:], item.Version())
			if by := risk.ParseListingKey(item.Key()[1:]).Reporter; by != reporter {
				reporter, count = by, 0
			}
			if count++; count > risk.MaxListingsPerReporter {
				tooMany = true
				return nil
			}
			one, err := readListingOfLinkItem(txn, item)
			if err != nil {
				return err
			}
			list = append(list, *one)
			return nil
		})
		if err == nil && tooMany {
			list, err = r.gen.chooseListings(txn, Key{kind, token}, now)
		}
		if err != nil || len(list) == 0 {
			return err
		}
		return addReputations(r.stateAt(version, txn), list)
	})
	return list, sum, err
}

// stateAt returns a reader for the version of txn. For the newest version, it has the small tables in memory.
func (r *Reader) stateAt(version uint64, txn *badger.Txn) risk.State {
	if m := r.store.committed.Load(); m.gen == r.gen && m.version() == version {
		return &reader{meta: m, txn: txn}
	}
	return &uncachedReader{reader{txn: txn}}
}

// ByID returns a listing, even if it has ended. It returns nil if the listing is no longer stored.
func (r *Reader) ByID(version uint64, id risk.ListingID) (one *risk.ListingDetail, err error) {
	err = r.gen.view(version, func(txn *badger.Txn) error {
		raw, err := get(txn, risk.ListingRecordKey(id))
		if err != nil || raw == nil {
			return err
		}
		one, err = decodeListingDetail(txn, id, raw)
		return err
	})
	return one, err
}

// addReputations sets each listing's Reputation and ByHub fields, and attaches the witnesses. The listings
// must be those of one token.
func addReputations(state risk.State, list []risk.ListingDetail) error {
	net, err := risk.LoadNetwork(state)
	if err != nil {
		return err
	}
	if net == nil {
		return fmt.Errorf("%w: it contains listings but no network record", ErrDamaged)
	}
	for i := range list {
		s := list[i].Report() // a derived listing has the weight of its source
		list[i].ByHub = list[i].Listing.Reporter == net.Hub
		s.ByHub = s.Listing.Reporter == net.Hub
		if s.Reputation, err = risk.LoadReputation(state, s.Listing.Reporter); err != nil {
			return err
		}
	}
	return risk.LoadWitnesses(state, list)
}

// uncachedReader reads the state of one version from disk, including the small tables.
type uncachedReader struct{ reader }

func (d *uncachedReader) Record(key []byte) ([]byte, error) { return getRecord(d.txn, key) }

// walkLinks visits every link. It fails if a link cannot be read, because a filter built from
// incomplete links would miss listed subjects.
func walkLinks(txn *badger.Txn, visit func(item *badger.Item) error) error {
	want, err := storedLinkCount(txn)
	if err != nil {
		return err
	}
	n := uint64(0)
	err = walk(txn, []byte{prefixLink}, func(item *badger.Item) error {
		n++
		return visit(item)
	})
	if err == nil && n != want {
		err = missingLinksError(n, want)
	}
	return err
}

// storedLinkCount returns the number of links.
func storedLinkCount(txn *badger.Txn) (uint64, error) {
	raw, err := get(txn, []byte(keyMeta))
	if err != nil || raw == nil {
		return 0, err
	}
	m, err := decodeMeta(raw)
	if err != nil {
		return 0, err
	}
	return m.links, nil
}

func missingLinksError(n, want uint64) error {
	return fmt.Errorf("%w: %d of %d links can be read", ErrDamaged, n, want)
}

// readListingOfLinkItem reads the listing that a link leads to, with its body.
func readListingOfLinkItem(txn *badger.Txn, at *badger.Item) (*risk.ListingDetail, error) {
	l, err := readLink(at)
	if err != nil {
		return nil, err
	}
	return readLinkedListing(txn, &l)
}

func readLinkedListing(txn *badger.Txn, l *link) (*risk.ListingDetail, error) {
	record, err := txn.Get(risk.ListingRecordKey(l.to))
	switch {
	case errors.Is(err, badger.ErrKeyNotFound):
		return nil, fmt.Errorf("%w: listing %s has a link but no record", ErrDamaged, l.to)
	case err != nil:
		return nil, err
	case record.Version() != l.version:
		return nil, fmt.Errorf("%w: the record of listing %s has version %d, but its link has version %d", ErrDamaged, l.to, record.Version(), l.version)
	}
	raw, err := record.ValueCopy(nil)
	if err != nil {
		return nil, err
	}
	return decodeListingDetail(txn, l.to, raw)
}

// decodeListingDetail returns a listing from the value that is stored under its record's key.
func decodeListingDetail(txn *badger.Txn, id risk.ListingID, raw []byte) (*risk.ListingDetail, error) {
	record, inlineBody, err := splitListing(raw)
	if err != nil {
		return nil, err
	}
	l, err := risk.ReadListing(id, record)
	if err != nil {
		return nil, fmt.Errorf("%w: listing %s: %w", ErrDamaged, id, err)
	}
	var body risk.Body
	if l.Rev == id && inlineBody != nil {
		body, err = risk.ReadBody(inlineBody)
	} else {
		body, err = readBody(txn, l.Rev)
	}
	if err == nil && body.Erased() {
		err = errNoBody
	}
	if err != nil {
		return nil, fmt.Errorf("%w: listing %s: %w", ErrDamaged, id, err)
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err == nil && l.ContentItem() != (risk.ItemID{}) {
		content, err = overriddenContent(txn, l.ContentItem(), content)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: listing %s: %w", ErrDamaged, id, err)
	}
	l.Amend(content)
	detail := &risk.ListingDetail{Listing: *l, Body: *content}
	if l.IsMerchantLink() {
		err = addSource(txn, detail)
	}
	return detail, err
}

// overriddenContent returns the current content of a listing whose own body is outdated. This
// happens when a later report revises the listing's case but mentions only the case's other
// subjects.
func overriddenContent(txn *badger.Txn, contentID risk.ItemID, own *risk.ListingBody) (*risk.ListingBody, error) {
	body, err := readBody(txn, contentID)
	if err == nil && body.Erased() {
		err = fmt.Errorf("revised by report %s: %w", contentID, errNoBody)
	}
	if err != nil {
		return nil, err
	}
	override, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return nil, err
	}
	return override.ForIdentifier(own), nil
}

// state returns a view of the tables that are cached in memory, for use by package risk.
func (s *Store) state() risk.State { return &reader{meta: s.committed.Load()} }

// Network returns the record of the network. It is nil until the network is founded.
func (s *Store) Network() (*risk.Network, error) { return risk.LoadNetwork(s.state()) }

// Clock returns the network's time.
func (s *Store) Clock() (risk.Clock, error) { return risk.LoadClock(s.state()) }

// Epochs returns the open epochs. An epoch is the period in which one key is used to make tokens.
func (s *Store) Epochs() (risk.Epochs, error) { return risk.LoadEpochs(s.state()) }

// Policy returns the active sharing policy.
func (s *Store) Policy() (*risk.Policy, error) { return risk.LoadPolicy(s.state()) }

// FormerPolicy returns the previously active policy, or nil if none is stored.
func (s *Store) FormerPolicy() (*risk.FormerPolicy, error) { return risk.LoadFormerPolicy(s.state()) }

// Reputations returns the report and error counts of every reporter.
func (s *Store) Reputations() ([]*risk.Reputation, error) {
	state := s.state()
	return collect(s, risk.TableReputations, func(key, _ []byte) (*risk.Reputation, error) {
		r, err := risk.LoadReputation(state, risk.ID(key[1:]))
		return &r, err
	})
}

// Reputation returns the counts of one reporter's reports and errors.
func (s *Store) Reputation(reporter risk.ID) (risk.Reputation, error) {
	return risk.LoadReputation(s.state(), reporter)
}

// InstitutionCodes returns the directory of institution codes.
func (s *Store) InstitutionCodes() (*risk.InstitutionCodes, error) {
	return risk.LoadInstitutionCodes(s.state())
}

// InstitutionCodesVersion returns the version of the institution code directory.
func (s *Store) InstitutionCodesVersion() (uint32, error) {
	return risk.LoadInstitutionCodesVersion(s.state())
}

// Permits returns all product permits, sorted by product and acquirer code.
func (s *Store) Permits() ([]*risk.Permit, error) {
	return collect(s, risk.TablePermits, risk.ReadPermit)
}

// Permit returns an acquirer's permit for a product.
func (s *Store) Permit(product, acquirer string) (*risk.Permit, error) {
	return risk.LoadPermit(s.state(), product, acquirer)
}

// Products returns the products for which acquirers can get a permit.
func (s *Store) Products() (*risk.Products, error) { return risk.LoadProducts(s.state()) }

// Scopes returns the scopes in use. A scope is, for example, the length of an IP prefix.
func (s *Store) Scopes() (risk.Scopes, error) { return risk.LoadScopes(s.state()) }

// RulesHead returns the versions of the newest and of the active rule set.
func (s *Store) RulesHead() (risk.RulesHead, error) { return risk.LoadRulesHead(s.state()) }

// RulesActivation returns when the active rule set was activated, and which rules are off.
func (s *Store) RulesActivation() (risk.RulesActivation, error) {
	return risk.LoadRulesActivation(s.state())
}

// StagedRules returns the state of the current staged rollout, and the active rule set's limit on
// stopped payments.
func (s *Store) StagedRules() (risk.StagedRules, error) { return risk.LoadStagedRules(s.state()) }

// RulesOff returns the rules of the active set that are off at the network's time.
func (s *Store) RulesOff() ([]risk.RuleOff, error) {
	st := s.state()
	head, err := risk.LoadRulesHead(st)
	if err != nil {
		return nil, err
	}
	set, err := risk.LoadRuleSet(st, head.Active)
	if err != nil || set == nil {
		return nil, err
	}
	activation, err := risk.LoadRulesActivation(st)
	if err != nil {
		return nil, err
	}
	clock, err := risk.LoadClock(st)
	return activation.RulesOffAt(set.Hash, clock.Time), err
}

// Nodes returns the node records, sorted by name.
func (s *Store) Nodes() ([]*risk.NodeRecord, error) {
	list, err := collect(s, risk.TableNodes, func(_, value []byte) (*risk.NodeRecord, error) { return risk.ReadNode(value) })
	slices.SortFunc(list, func(a, b *risk.NodeRecord) int { return compareNames(a.Name, b.Name) })
	return list, err
}

// compareNames compares names so that n2 comes before n10.
func compareNames(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}

// Revocations returns the certificates that were revoked.
func (s *Store) Revocations() ([]*risk.Revocation, error) {
	return collect(s, risk.TableRevocations, risk.ReadRevocation)
}

// Suspension returns an institution's suspension; see [risk.LoadSuspension].
func (s *Store) Suspension(reporter risk.ID) (suspension *risk.Suspension, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		suspension, err = risk.LoadSuspension(&reader{meta: m, txn: txn}, reporter)
		return err
	})
	return suspension, err
}

// Institution returns an institution, or nil if there is none with this id.
func (s *Store) Institution(reporter risk.ID) (inst *risk.Institution, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		inst, err = risk.LoadInstitution(&reader{meta: m, txn: txn}, reporter)
		return err
	})
	return inst, err
}

// Institutions returns all institutions, sorted by id.
func (s *Store) Institutions() ([]*risk.Institution, error) {
	return collect(s, risk.TableInstitutions, risk.ReadInstitution)
}

// AuthorKeys returns the keys of all institutions, including retired ones.
func (s *Store) AuthorKeys() ([]*risk.AuthorKey, error) {
	return collect(s, risk.TableKeys, risk.ReadAuthorKey)
}

// RuleSets returns all rule sets, sorted by version.
func (s *Store) RuleSets() ([]*risk.RuleSet, error) {
	return collect(s, risk.TableRuleSets, risk.ReadRuleSet)
}

// collect reads a small table in the order of its keys.
func collect[T any](s *Store, table byte, read func(key, value []byte) (T, error)) ([]T, error) {
	records := s.committed.Load().smallTables[table]
	var list []T
	for _, key := range slices.Sorted(maps.Keys(records)) {
		one, err := read([]byte(key), records[key])
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		list = append(list, one)
	}
	return list, nil
}

// RuleSource returns the text and the record of a rule set. Both are nil if there is no such
// version.
func (s *Store) RuleSource(version uint32) ([]byte, *risk.RuleSet, error) {
	var set *risk.RuleSet
	var body risk.Body
	err := s.queryNewest(func(m *meta, txn *badger.Txn) (err error) {
		if set, err = risk.LoadRuleSet(&reader{meta: m}, version); err == nil && set != nil {
			body, err = readBody(txn, risk.ItemID{Leaf: set.Leaf})
		}
		return err
	})
	if err != nil || set == nil {
		return nil, nil, err
	}
	if body.Commit() != set.Commitment {
		err = fmt.Errorf("%w: the text of rule set %d does not match its published hash", ErrDamaged, version)
	}
	return body.Data, set, err
}

// Leaf returns a leaf of the ledger, or nil if this replica does not have it.
func (s *Store) Leaf(index uint64) ([]byte, error) {
	var leaf []byte
	err := s.queryNewest(func(m *meta, txn *badger.Txn) (err error) {
		held := index >= m.gen.firstStoredLeaf.Load() && index < m.head.Size
		if leaf, err = m.gen.leaf(txn, index); err == nil && held && leaf == nil {
			err = fmt.Errorf("%w: leaf %d is missing", ErrDamaged, index)
		}
		return err
	})
	return leaf, err
}

// Hashes reads hashes of the tree, for proofs and tiles.
func (s *Store) Hashes(indexes []uint64, into []ledger.Hash) error {
	return s.queryNewest(func(m *meta, txn *badger.Txn) error {
		for i, index := range indexes {
			raw, err := m.gen.hash(txn, index)
			if err != nil {
				return err
			}
			if len(raw) != len(into[i]) {
				return fmt.Errorf("hash %d of the ledger's tree is not stored on this node", index)
			}
			copy(into[i][:], raw)
		}
		return nil
	})
}

// Rescan computes the digest of the state from all records on disk. If the result differs from
// [Store.Digest], a record has changed without a command.
func (s *Store) Rescan() (risk.Hash, error) {
	var lanes Lanes
	e := lthash.NewHasher()
	err := s.scanNewest(func(_ *meta, txn *badger.Txn) error {
		for _, table := range tables {
			err := walk(txn, []byte{table}, func(item *badger.Item) error {
				return visitItemRecord(item, func(key, record []byte) error {
					lanes.Add(e, key, record)
					return nil
				})
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	return lanes.Digest(), err
}
