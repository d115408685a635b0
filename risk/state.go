package risk

// State is the interface through which commands access the replicated state. It stores records, an
// index of listings by [ListingKey], and the bodies of items. Reads see earlier writes. After an
// error the caller must stop, or this replica could diverge from the others.
type State interface {
	// Record returns the value of a record, or nil if there is none.
	Record(key []byte) ([]byte, error)
	Put(Change) error
	// Due returns the keys of a table's records whose due time has come; see [Change]. It returns
	// at most limit keys, sorted by due time and then by key.
	Due(table byte, now int64, limit int) ([][]byte, error)
	// Count returns the number of records in a table. It supports only [TableProtections] and
	// [TablePermits].
	Count(table byte) (int, error)
	// Takers returns the first n reporters that took a measure because of a listing; see
	// [MeasureRecord]. n must not exceed the count stored in the listing.
	Takers(listing ListingID, n int) ([]ID, error)

	// Find returns the newest listing with the given key, or false if there is none.
	Find(ListingKey) (ListingID, bool, error)
	// Link adds a listing to the index, and Unlink removes it.
	Link(ListingKey, ListingID) error
	Unlink(ListingKey, ListingID) error

	// Body returns the body of an item. If the body is no longer stored, [Body.Erased] reports true
	// for the result.
	Body(ItemID) (Body, error)
	KeepBody(ItemID, Body) error
	DropBody(ItemID) error
}

// Change replaces the value of a record. Old is nil for a new record, and New is nil for a removed
// one. OldDue and NewDue are due times: the earliest time at which the record may be removed. Zero
// means never.
type Change struct {
	Key    []byte
	Old    []byte
	New    []byte
	OldDue int64
	NewDue int64
}

// stateMachine applies one command to the state. Its methods return a refusal as *Error. Any other
// error means that the state could not be read or written.
type stateMachine struct {
	State
	net         *Network // nil until the network is founded
	clock       Clock
	clockRecord []byte // the clock's record; nil if there is none yet
	now         int64
	leaf        uint64
	cmd         *Command
	entry       *Entry

	recorded []Outcome // outcomes stored in the ledger; set only in a replay, see [Step]
	outcomes []Outcome // one for each item, or for each other part of the command

	suspendedItemIndexes []uint16  // see [Result.Suspended]
	suspendedImport      LeafRange // see [Listings.SuspendedImport]

	delayStarts []int64 // start of the settlement delay per item; nil if no report concerns prepayments
	policy      *Policy // only set together with delayStarts

	inheritedRulings map[int]rulingOutcome // by the index of the item

	epochs       Epochs          // only set for listings and protections
	maxLifetimes MaxLifetimes    // only set for listings
	scopes       map[Scope]int64 // changes in the number of listings for each scope

	reputations     map[ID]*loadedReputation // working copies, saved at the end of the command
	reputationErr   error                    // the first error in reading or changing a reputation
	mergedReports   uint64                   // the author's reports that were merged into others
	indirectChanges int                      // listings changed as a side effect of the command

	recordedRemains       string // the current item's [Outcome.Left]; set only in a replay
	recordedStatus        Status // the current item's [Outcome.Status]; set only in a replay
	clearedBodyCount      uint16 // counts the bodies that stand in for erased ones, to number them
	authorHasFalseReports *bool  // whether the author's reputation has errors; nil until known

	savesDates           bool // see [Listings.SavesDates]
	savesEarlierVersions bool // whether changing a listing saves an [EarlierVersion]
	savedVersions        int  // number of [EarlierVersion] records that the command has saved
	destroyedVersions    int  // upper bound on the [EarlierVersion] records that the command destroys

	changedSources map[ListingID]*sourceChange // see [stateMachine.updateLinks]

	commandCause TextRecord // the command's reason to lift or suspend listings
	itemHasCause bool       // whether the current item states a reason

	quarantined          bool // the author may end listings, but not report any
	tokenSettingsChanged bool // token epochs or institution codes have changed
}

// load fetches a record and decodes it by calling read. It returns the stored bytes, for use as
// [Change.Old], or nil if there is no record.
func (s *stateMachine) load(key []byte, read func(*reader)) ([]byte, error) {
	raw, err := s.Record(key)
	if err != nil || raw == nil {
		return nil, err
	}
	return raw, readRecord(raw, read)
}

func (s *stateMachine) save(old []byte, rec record) error {
	return s.Put(Change{Key: rec.key(), Old: old, New: rec.appendTo(nil)})
}

// loadTime loads the network's record and clock. It sets s.now to the log entry's timestamp, at,
// but never to a time before the network's clock.
func (s *stateMachine) loadTime(at int64) error {
	var err error
	if s.net, err = LoadNetwork(s); err != nil {
		return err
	}
	if s.clockRecord, err = s.load(s.clock.key(), s.clock.read); err != nil {
		return err
	}
	s.now = max(s.clock.Time, min(at, MaxTimeMillis))
	return nil
}

func (s *stateMachine) setClock(to Clock) error {
	err := s.save(s.clockRecord, &to)
	s.clock, s.clockRecord = to, to.appendTo(nil)
	return err
}

// LoadNetwork reads the network's record. It returns nil if the network has not been founded.
func LoadNetwork(st State) (*Network, error) {
	n := &Network{}
	raw, err := (&stateMachine{State: st}).load(n.key(), n.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return n, nil
}

// LoadClock reads the network's time.
func LoadClock(st State) (Clock, error) {
	c := Clock{}
	_, err := (&stateMachine{State: st}).load(c.key(), c.read)
	return c, err
}

// LoadEpochs reads the token keys in use.
func LoadEpochs(st State) (Epochs, error) {
	e := Epochs{}
	_, err := (&stateMachine{State: st}).load(e.key(), e.read)
	return e, err
}

// LoadRulesHead reads the versions of the newest and of the active rule set.
func LoadRulesHead(st State) (RulesHead, error) {
	h := RulesHead{}
	_, err := (&stateMachine{State: st}).load(h.key(), h.read)
	return h, err
}

// LoadScopes reads which scopes are in use.
func LoadScopes(st State) (Scopes, error) {
	sc := Scopes{}
	_, err := (&stateMachine{State: st}).load(sc.key(), sc.read)
	return sc, err
}

// LoadInstitution reads an institution. It returns nil if the institution was never admitted.
func LoadInstitution(st State, reporter ID) (*Institution, error) {
	i := &Institution{Reporter: reporter}
	raw, err := (&stateMachine{State: st}).load(i.key(), i.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return i, nil
}

// LoadRuleSet reads a rule set. It returns nil if the version was never published.
func LoadRuleSet(st State, version uint32) (*RuleSet, error) {
	set := &RuleSet{Version: version}
	raw, err := (&stateMachine{State: st}).load(set.key(), set.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return set, nil
}

// LoadListing reads a listing. It returns nil if there is none with this id.
func LoadListing(st State, id ListingID) (*Listing, error) {
	l := &Listing{ID: id}
	raw, err := (&stateMachine{State: st}).load(l.key(), l.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return l, nil
}

// authorKey reads a key of an institution. It returns nil if the key was never registered for that
// institution.
func (s *stateMachine) authorKey(reporter, key ID) (*AuthorKey, []byte, error) {
	k := &AuthorKey{Reporter: reporter}
	raw, err := s.load(keyOf(tableKey, reporter[:], key[:]), k.read)
	if err != nil || raw == nil {
		return nil, nil, err
	}
	return k, raw, nil
}
