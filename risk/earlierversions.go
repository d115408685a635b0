package risk

import "slices"

// [Undo] lets a reporter restore the listings that it changed by mistake. To support this, a command
// that revises, renews or withdraws its author's listings saves the earlier version of each. If only
// the dates change, it needs [Listings.SavesDates], because nightly imports update most listings' dates.

const firstProtocolWithEarlierVersions = 8

// FirstProtocolSavingDates is the first protocol in which an extension can be undone.
const FirstProtocolSavingDates = 13

// EarlierVersionMillis is how long an earlier version is kept.
const EarlierVersionMillis = 7 * dayMillis

// EarlierVersion is a listing as it was before a command changed it. Leaf is the index of that
// command in the ledger. The byte layout is:
//
//	key:   'B' | u64 leaf | u16 item (of the listing) | u64 leaf (of the command)
//	value: i64 until | u8 replaced_body | the listing's record
//
// The listing's body holds its hashed identifier and the details of the report. The body is stored
// separately, under the ID [Listing.Rev].
type EarlierVersion struct {
	ID    ListingID
	Leaf  uint64
	Until int64 // when the record can be removed
	// ReplacedBody is set if the command replaced the listing's body. The old body is then destroyed
	// together with this record.
	ReplacedBody bool
	Listing      Listing
}

// VersionHistory is the head of a linked list of a listing's earlier versions. Leaf identifies the
// newest [EarlierVersion], or is zero if there is none. Each version's Listing.VersionHistory
// points to the next older version. Older versions may already have been removed.
type VersionHistory struct {
	Leaf  uint64
	Count uint8 // upper bound on the number of versions in the list
}

func (e *EarlierVersion) key() []byte {
	return putU64(keyOf(tableEarlierVersion, e.ID.AppendTo(nil)), e.Leaf)
}

func (e *EarlierVersion) appendTo(dst []byte) []byte {
	return e.Listing.appendTo(putBool(putI64(dst, e.Until), e.ReplacedBody))
}

func (e *EarlierVersion) read(r *reader) {
	e.Until, e.ReplacedBody = r.i64(), r.bool()
	e.Listing.ID = e.ID
	e.Listing.read(r)
}

// ReadEarlierVersion decodes the record of an earlier version.
func ReadEarlierVersion(key, value []byte) (*EarlierVersion, error) {
	id, leaf := key[1:1+ItemIDBytes], readerOf("key", key[1+ItemIDBytes:])
	version := &EarlierVersion{ID: ReadItemID(id), Leaf: leaf.u64()}
	return version, readRecord(value, version.read)
}

// EarlierVersionKeyBytes is the length of the key of an [EarlierVersion].
const EarlierVersionKeyBytes = 1 + ItemIDBytes + 8

// EarlierVersionHasWords reports whether an encoded version owns a body ("words"); see
// [EarlierVersion.ReplacedBody]. It is used to count stored bodies.
func EarlierVersionHasWords(value []byte) bool { return len(value) > 8 && value[8] != 0 }

// startSavingVersions makes [stateMachine.saveListing] save the earlier version of each listing
// that it changes, until the returned function is called.
func (s *stateMachine) startSavingVersions() (stop func()) {
	s.savesEarlierVersions = s.net.Protocol >= firstProtocolWithEarlierVersions
	return func() { s.savesEarlierVersions = false }
}

// saveListing saves a changed listing. raw is the listing's old record, and oldPurgeAt is that
// record's removal time. If the change can be undone, saveListing also saves the earlier version.
// Otherwise, if the listing has ended, it destroys all earlier versions.
func (s *stateMachine) saveListing(l *Listing, raw []byte, oldPurgeAt int64) error {
	var err error
	if s.savesEarlierVersions {
		err = s.saveEarlierVersion(l, raw)
	} else if l.State.Terminal() {
		err = s.destroyEarlierVersions(l)
	}
	if err != nil {
		return err
	}
	return s.Put(Change{Key: l.key(), Old: raw, New: l.appendTo(nil), OldDue: oldPurgeAt, NewDue: l.purgeAt()})
}

func (s *stateMachine) saveEarlierVersion(l *Listing, raw []byte) error {
	version := &EarlierVersion{ID: l.ID, Leaf: s.leaf, Until: s.now + EarlierVersionMillis}
	version.Listing.ID = l.ID
	if err := readRecord(raw, version.Listing.read); err != nil {
		return err
	}
	if version.ReplacedBody = version.Listing.Rev != l.Rev; version.Listing.VersionHistory.Leaf == s.leaf {
		return s.updateEarlierVersion(version)
	}
	if l.VersionHistory.Count >= MaxEarlierVersions {
		if err := s.dropOldestVersions(l); err != nil {
			return err
		}
	}
	l.VersionHistory = VersionHistory{Leaf: s.leaf, Count: l.VersionHistory.Count + 1}
	s.savedVersions++
	return s.Put(Change{Key: version.key(), New: version.appendTo(nil), NewDue: version.Until})
}

// updateEarlierVersion handles a command that changes the same listing again. The version saved at
// the first change is kept. A body that existed only between two changes is destroyed.
func (s *stateMachine) updateEarlierVersion(secondChange *EarlierVersion) error {
	if !secondChange.ReplacedBody {
		return nil
	}
	first := &EarlierVersion{ID: secondChange.ID, Leaf: secondChange.Leaf}
	raw, err := s.load(first.key(), first.read)
	if err != nil {
		return err
	}
	if raw == nil || first.ReplacedBody || first.Listing.Rev != secondChange.Listing.Rev {
		return s.DropBody(secondChange.Listing.Rev)
	}
	first.ReplacedBody = true
	return s.Put(Change{Key: first.key(), Old: raw, New: first.appendTo(nil), OldDue: first.Until, NewDue: first.Until})
}

// loadEarlierVersions returns the versions of a listing saved at or after firstLeaf, newest first.
// isComplete is false if some of them have been removed.
func (s *stateMachine) loadEarlierVersions(l *Listing, firstLeaf uint64) (versions []*EarlierVersion, isComplete bool, err error) {
	for leaf := l.VersionHistory.Leaf; leaf != 0 && leaf >= firstLeaf; {
		version := &EarlierVersion{ID: l.ID, Leaf: leaf}
		raw, err := s.load(version.key(), version.read)
		if err != nil || raw == nil {
			return versions, false, err
		}
		versions = append(versions, version)
		leaf = version.Listing.VersionHistory.Leaf
	}
	return versions, true, nil
}

// dropOldestVersions removes the oldest versions of a listing, so that another one can be saved,
// and corrects the count in l.VersionHistory.
func (s *stateMachine) dropOldestVersions(l *Listing) error {
	versions, _, err := s.loadEarlierVersions(l, 0)
	if err != nil {
		return err
	}
	for ; len(versions) >= MaxEarlierVersions; versions = versions[:len(versions)-1] {
		if err := s.dropEarlierVersion(versions[len(versions)-1], ItemID{}); err != nil {
			return err
		}
	}
	l.VersionHistory.Count = uint8(len(versions))
	return nil
}

// reserveCaseVersionRemovals counts the earlier versions that would be destroyed if l and the other listings
// of its [Case] ended. It refuses the change if the command's total would exceed
// MaxRemovedVersions. Call it before the first write.
func (s *stateMachine) reserveCaseVersionRemovals(l *Listing) error {
	return s.reserveVersionRemovals(int(l.VersionHistory.Count) * len(l.members()))
}

func (s *stateMachine) reserveVersionRemovals(n int) error {
	if s.destroyedVersions+n > MaxRemovedVersions {
		return refuse(TooMany, "items", "these listings have more than %d earlier versions; send fewer items in one command", MaxRemovedVersions)
	}
	s.destroyedVersions += n
	return nil
}

// destroyEarlierVersions destroys all earlier versions of a listing, with their bodies.
func (s *stateMachine) destroyEarlierVersions(l *Listing) error {
	versions, _, err := s.loadEarlierVersions(l, 0)
	if err != nil {
		return err
	}
	l.VersionHistory = VersionHistory{}
	for _, version := range versions {
		if err := s.dropEarlierVersion(version, ItemID{}); err != nil {
			return err
		}
	}
	return nil
}

// dropEarlierVersion removes a version and destroys the body it owns. It keeps the body with the ID
// restoredRev, which an undo has made current again.
func (s *stateMachine) dropEarlierVersion(version *EarlierVersion, restoredRev ItemID) error {
	if version.ReplacedBody && version.Listing.Rev != restoredRev {
		if err := s.DropBody(version.Listing.Rev); err != nil {
			return err
		}
	}
	return s.Put(Change{Key: version.key(), Old: version.appendTo(nil), OldDue: version.Until})
}

// sweepEarlierVersions removes expired records. Each command can remove more records than it adds,
// so they do not pile up, even if an import revises many listings every night.
func (s *stateMachine) sweepEarlierVersions(now int64) error {
	keys, err := s.Due(tableEarlierVersion, now, MaxRemovals+s.savedVersions)
	if err != nil {
		return err
	}
	for _, key := range keys {
		value, err := s.Record(key)
		if err != nil {
			return err
		}
		version, err := ReadEarlierVersion(key, slices.Clone(value))
		if err != nil {
			return err
		}
		if err := s.dropEarlierVersion(version, ItemID{}); err != nil {
			return err
		}
	}
	return nil
}
