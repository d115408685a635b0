package risk

// State is the replicated state, as commands read and write it. It has records with a due time, the
// index of listings by [ListingKey], and the bodies of items. Reads see earlier writes. After an
// error the caller must stop, because a guess would make this replica differ from the others.
type State interface {
	// Record returns the value of a record, or nil if there is none.
	Record(key []byte) ([]byte, error)
	Put(Change) error
	// Due returns the keys of up to limit records of a table whose due time has come, in the order
	// of due time and key.
	Due(table byte, now int64, limit int) ([][]byte, error)
	// Count returns the number of records in a table. Only [TableProtections] and [TablePermits]
	// are counted.
	Count(table byte) (int, error)
	// Takers returns the first n reporters that have a [MeasureRecord] record for a listing. There are at
	// least n, because the listing counts them.
	Takers(listing ListingID, n int) ([]ID, error)

	// Find returns the newest listing of a key, or false if there is none.
	Find(ListingKey) (ListingID, bool, error)
	Link(ListingKey, ListingID) error
	Unlink(ListingKey, ListingID) error

	// Body returns the body of an item. It is erased if the state does not have it any more.
	Body(ItemID) (Body, error)
	KeepBody(ItemID, Body) error
	DropBody(ItemID) error
}

// Change replaces the value of a record. Old is nil for a new record, and New is nil for a removed
// one. From its due time on, a record may be removed. Zero means never.
type Change struct {
	Key    []byte
	Old    []byte
	New    []byte
	OldDue int64
	NewDue int64
}

// stateMachine applies one command to the state. Its methods return a refusal as *Error. Any other
// error is a failure of the state.
type stateMachine struct {
	State
	net         *Network // nil before the founding
	clock       Clock
	clockRecord []byte // the clock's record; nil if there is none yet
	now         int64
	leaf        uint64
	cmd         *Command
	entry       *Entry

	recorded []Outcome // from the leaf, in a replay; see [Step]
	outcomes []Outcome // of the items, or of other parts of the command

	suspended []uint16 // see [Result]

	delayStarts []int64 // for each item; nil if no report endangers prepaid money
	policy      *Policy // only set together with delayStarts

	epochs Epochs          // only set for listings and protections
	lives  MaxLifetimes    // only set for listings
	scopes map[Scope]int64 // changes in the number of listings for each scope

	reputations     map[ID]*loadedReputation // reputations as the command changes them
	reputationErr   error                    // the first error in reading or changing a reputation
	mergedReports   uint64                   // the author's reports that were merged into others
	indirectChanges int                      // changed listings that the command does not name

	recordedRemains       string // recorded remains of the item's listings, in a replay
	recordedStatus        Status // recorded status of the item, in a replay; else zero
	bareBodies            uint16 // number of calls of replaceBodyWithBare, for the ids of new bodies
	authorHasFalseReports *bool  // the author has errors; nil if this is not known yet

	savesEarlierVersions bool // a change of a listing saves an [EarlierVersion]
	savedVersions        int  // number of [EarlierVersion] records that the command has saved
	destroyedVersions    int  // upper bound of the [EarlierVersion] records that it destroys

	changedSources map[ListingID]*sourceChange // see [stateMachine.updateLinks]

	commandCause TextRecord // the command's reason to lift or suspend listings
	itemHasCause bool       // the present item states a reason

	quarantined          bool // the author may end listings, but not report any
	tokenSettingsChanged bool // token epochs or institution codes have changed
}

// load reads the record of a key with the function read. It returns the stored value, which is the
// Old of a later [Change]. It returns nil if there is no record.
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

// loadTime reads the network and its time. It computes the time at which a command that has the time
// at in the log is applied.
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

// LoadNetwork reads the network's record. It returns nil before the founding.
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

// LoadInstitution reads an institution. It returns nil if it was never admitted.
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

// authorKey reads a key of an institution. It returns nil if the institution never had it.
func (s *stateMachine) authorKey(reporter, key ID) (*AuthorKey, []byte, error) {
	k := &AuthorKey{Reporter: reporter}
	raw, err := s.load(keyOf(tableKey, reporter[:], key[:]), k.read)
	if err != nil || raw == nil {
		return nil, nil, err
	}
	return k, raw, nil
}
