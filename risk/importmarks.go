package risk

import (
	"slices"
	"time"
)

// From protocol 9 on, the ledger shows where an import of several commands begins and ends. Its
// commands name the imported list in [Listings.Import], and an [EndImport] follows the last one. An
// import without that end was interrupted, and the next import of the same list continues it. So one
// [Undo] covers both runs. An import of one command needs no marks, because it cannot be interrupted.

const firstProtocolWithImportMarks = 9

const (
	// importResumeMillis is how long an interrupted import can be continued after its last change. It
	// is less than a day, so that a nightly import does not continue that of the previous night.
	importResumeMillis = dayMillis * 20 / 24
	// maxOpenImports bounds a reporter's record. The import that was idle longest is dropped.
	maxOpenImports = 16
)

// LeafRange is the range [From, To) of ledger indexes.
type LeafRange struct{ From, To uint64 }

func (l LeafRange) appendTo(dst []byte) []byte { return putU64(putU64(dst, l.From), l.To) }

func readLeafRange(r *reader) LeafRange {
	l := LeafRange{From: r.u64(), To: r.u64()}
	if r.err == nil && l.From >= l.To {
		r.fail("has an empty range of the ledger")
	}
	return l
}

// These bytes precede the optional fields of [Listings]. The count of items, which follows them, never
// begins with such a byte. suspendedImportMarker also precedes [Listing.SuspendedImport].
const (
	suspendedImportMarker = 0x82
	importMarker          = 0x83
	savesDatesMarker      = 0x85
)

func (p *Listings) appendTo(dst []byte) []byte {
	dst = appendSuspendedImport(dst, p.SuspendedImport)
	if !p.Import.IsZero() {
		dst = append(append(dst, importMarker), p.Import[:]...)
	}
	if p.SavesDates {
		dst = append(dst, savesDatesMarker)
	}
	return dst
}

func (p *Listings) read(r *reader) {
	p.SuspendedImport = readSuspendedImport(r)
	if r.skipMarker(importMarker) {
		if p.Import = r.id(); r.err == nil && p.Import.IsZero() {
			r.fail("has an import mark that is zero, and so must be omitted")
		}
	}
	p.SavesDates = r.skipMarker(savesDatesMarker)
}

func appendSuspendedImport(dst []byte, leaves LeafRange) []byte {
	if leaves == (LeafRange{}) {
		return dst
	}
	return leaves.appendTo(append(dst, suspendedImportMarker))
}

func readSuspendedImport(r *reader) LeafRange {
	if !r.skipMarker(suspendedImportMarker) {
		return LeafRange{}
	}
	return readLeafRange(r)
}

// EndImport marks the end of an import. Its one outcome is [Noted] if the import changed listings.
// The outcome's Target.Leaf is then the import's first command that changed any, which may belong to
// an interrupted run. Otherwise the outcome is [Unchanged]. The command's byte layout is:
//
//	import 16
type EndImport struct {
	Import ID // see [Listings.Import]
}

// Kind returns [KindEndImport].
func (*EndImport) Kind() CommandKind { return KindEndImport }

func (p *EndImport) appendTo(dst []byte) []byte { return append(dst, p.Import[:]...) }
func (p *EndImport) read(r *reader)             { p.Import = r.id() }

func (p *EndImport) apply(s *stateMachine) error {
	open := &openImports{reporter: s.cmd.Author}
	raw, err := s.load(open.key(), open.read)
	if err != nil {
		return err
	}
	ended, isOpen := open.remove(p.Import, s.now)
	if !isOpen {
		s.outcomes = []Outcome{{Status: Unchanged}}
		return nil
	}
	s.outcomes = []Outcome{{Status: Noted, Target: ItemID{Leaf: ended.from}}}
	if len(open.list) == 0 {
		return s.Put(Change{Key: open.key(), Old: raw})
	}
	return s.save(raw, open)
}

// openImports holds a reporter's imports that have changed listings and have not ended. The import
// that was idle longest comes first. The byte layout is:
//
//	key:   'I' | reporter 16
//	value: u16 n { import 16 | u64 from | i64 changed }
type openImports struct {
	reporter ID
	list     []openImport
}

type openImport struct {
	id        ID
	from      uint64 // the first command that changed a listing
	changedAt int64  // the time of the last one
}

func (o *openImports) key() []byte { return keyOf(tableOpenImports, o.reporter[:]) }

func (o *openImports) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(o.list)))
	for _, open := range o.list {
		dst = append(dst, open.id[:]...)
		dst = putI64(putU64(dst, open.from), open.changedAt)
	}
	return dst
}

func (o *openImports) read(r *reader) {
	o.list = make([]openImport, r.count(maxOpenImports, len(ID{})+8+8))
	for i := range o.list {
		o.list[i] = openImport{id: r.id(), from: r.u64(), changedAt: r.i64()}
	}
}

// remove removes an import, and all that can no longer be continued. It returns the import if that can
// still be continued.
func (o *openImports) remove(id ID, now int64) (removed openImport, isOpen bool) {
	o.list = slices.DeleteFunc(o.list, func(open openImport) bool { return now-open.changedAt > importResumeMillis })
	i := slices.IndexFunc(o.list, func(open openImport) bool { return open.id == id })
	if i < 0 {
		return openImport{}, false
	}
	removed = o.list[i]
	o.list = slices.Delete(o.list, i, i+1)
	return removed, true
}

// recordOpenImport records that the current command, which belongs to an import, has changed listings.
func (s *stateMachine) recordOpenImport(id ID) error {
	canBeUndone := func(o Outcome) bool { return changesContent(o) || s.savesDates && o.Status == Extended }
	if id.IsZero() || !slices.ContainsFunc(s.outcomes, canBeUndone) {
		return nil
	}
	open := &openImports{reporter: s.cmd.Author}
	raw, err := s.load(open.key(), open.read)
	if err != nil {
		return err
	}
	current, isOpen := open.remove(id, s.now)
	if !isOpen {
		current = openImport{id: id, from: s.leaf}
	}
	current.changedAt = s.now
	if open.list = append(open.list, current); len(open.list) > maxOpenImports {
		open.list = open.list[1:]
	}
	return s.save(raw, open)
}

func changesContent(o Outcome) bool {
	return o.Status == Created || o.Status == CreatedAdditional || o.Status == Lifted || hasReplacedBody(o.Status)
}

// ImportPause is the maximum gap between two commands of the same import. A command after a
// longer gap is shown as a new import, or as a new run of an interrupted one. The limit is short
// so that an [Undo] of a bad import does not also revert the reporter's next import.
const ImportPause = 2 * time.Second
