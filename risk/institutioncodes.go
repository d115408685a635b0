package risk

import (
	"slices"
	"strings"
	"unicode"
)

// InstitutionCodes is the directory of institution codes, sorted by code. An identifier of a
// merchant, terminal, store or account begins with such a code, as in 0102/4711. The code
// identifies the acquirer or bank that issued the number. The byte layout is:
//
//	key:   'j'
//	value: as in [SetInstitutionCodes]
type InstitutionCodes struct {
	Version uint32 // 0 if there is no directory yet
	// Closed means that the directory is complete, so imports refuse all other codes.
	Closed bool
	List   []InstitutionCodeEntry
}

// InstitutionCodeEntry is the directory's entry for one institution. An institution can be known by
// several codes and names, and Names holds all of them. Names[0] is the main code, which is used
// for new listings. Payment checks look up listings under all of the names.
type InstitutionCodeEntry struct {
	Kinds KindSet // the kinds of identifiers that begin with its codes
	Names []InstitutionName
}

// InstitutionName is a normalised code or name, such as 102 or ICBKCNBJ. Imports warn about a
// retired name, but payment checks still look it up for a while; see
// [InstitutionName.NeedsLookupAt]. Retiring an entry's first name retires the whole institution.
type InstitutionName struct {
	Name      string
	RetiredAt int64 // zero while it is in use
	// IsAbsorbed marks the former main code of an institution that has merged or changed its code.
	IsAbsorbed bool
}

// absorbedBit is set in the encoded RetiredAt of an absorbed name. Before protocol 14, it makes that time invalid.
const absorbedBit = 1 << 62

// KindSet is a bit set of identifier kinds, indexed by Kind.
type KindSet uint32

// KindsWithCodes are the kinds whose identifiers begin with an institution's code.
const KindsWithCodes KindSet = 1<<KindMerchant | 1<<KindTerminal | 1<<KindStore | 1<<KindAccount

// Has reports whether a kind is in the set.
func (s KindSet) Has(kind Kind) bool { return s>>kind&1 == 1 }

// Limits of the directory. They are needed because every node and client keeps the directory in
// memory, and a check does one lookup per name of the institution.
const (
	MaxInstitutionNames      = 12
	MaxInstitutionNameBytes  = 64
	MaxInstitutionCodesBytes = 256 << 10
)

// SetInstitutionCodes changes the directory. Each entry in Change replaces the existing entry with
// the same code. An entry without kinds removes the existing entry. Change.Version must be the
// current version plus one, so the second of two concurrent changes is refused. The byte layout is:
//
//	u32 version | bool closed | u16 n { u32 kinds | u8 n { text name | i64 retired } }
type SetInstitutionCodes struct{ Change InstitutionCodes }

// Kind returns [KindSetInstitutionCodes].
func (*SetInstitutionCodes) Kind() CommandKind { return KindSetInstitutionCodes }

func (p *SetInstitutionCodes) appendTo(dst []byte) []byte { return p.Change.appendTo(dst) }
func (p *SetInstitutionCodes) read(r *reader)             { p.Change.read(r) }

func (*InstitutionCodes) key() []byte { return []byte{tableInstitutionCodes} }

func (c *InstitutionCodes) appendTo(dst []byte) []byte {
	dst = putU16(putBool(putU32(dst, c.Version), c.Closed), uint16(len(c.List)))
	for _, entry := range c.List {
		dst = append(putU32(dst, uint32(entry.Kinds)), uint8(len(entry.Names)))
		for _, name := range entry.Names {
			if name.IsAbsorbed {
				name.RetiredAt |= absorbedBit
			}
			dst = putI64(putText(dst, name.Name), name.RetiredAt)
		}
	}
	return dst
}

func (c *InstitutionCodes) read(r *reader) {
	c.Version, c.Closed = r.u32(), r.bool()
	c.List = make([]InstitutionCodeEntry, r.count(MaxInstitutionCodesBytes, 5))
	for i := range c.List {
		entry := &c.List[i]
		entry.Kinds = KindSet(r.u32())
		n := int(r.u8())
		if n == 0 || n > MaxInstitutionNames {
			r.fail("an institution has %d names; 1 to %d are allowed", n, MaxInstitutionNames)
			return
		}
		entry.Names = make([]InstitutionName, n)
		for j := range entry.Names {
			name, retiredAt := r.text(MaxInstitutionNameBytes), r.i64()
			entry.Names[j] = InstitutionName{name, retiredAt &^ absorbedBit, retiredAt&absorbedBit != 0}
		}
	}
}

// Code returns the code of the institution, which is its first name.
func (i *InstitutionCodeEntry) Code() string { return i.Names[0].Name }

// NeedsLookupAt reports whether checks must still look up the name at time now. A listing under a
// retired name can be in force for up to [MaxListingMillis] after the retirement.
func (n *InstitutionName) NeedsLookupAt(now int64) bool {
	return n.RetiredAt == 0 || now < n.RetiredAt+MaxListingMillis
}

// Find returns the index of the entry that has the given name and at least one of the given kinds,
// or -1 if there is none.
func (c *InstitutionCodes) Find(kinds KindSet, name string) int {
	return slices.IndexFunc(c.List, func(i InstitutionCodeEntry) bool {
		return i.Kinds&kinds != 0 && slices.ContainsFunc(i.Names, func(n InstitutionName) bool { return n.Name == name })
	})
}

// Check returns an error if the directory is not valid.
func (c *InstitutionCodes) Check() error { return c.check(ProtocolVersion) }

func (c *InstitutionCodes) check(protocol uint32) error {
	if size := len(c.appendTo(nil)); size > MaxInstitutionCodesBytes {
		return refuse(TooMany, "codes", "the directory would have %d bytes; at most %d are allowed, so remove unused codes", size, MaxInstitutionCodesBytes)
	}
	owners := map[string][]*InstitutionCodeEntry{}
	for i := range c.List {
		entry := &c.List[i]
		if entry.Kinds == 0 || entry.Kinds&^KindsWithCodes != 0 {
			return refuse(BadField, "kinds", "institution %s must have one or more of the kinds merchant, terminal, store and account, and no others", entry.Code())
		}
		for _, name := range entry.Names {
			if err := name.validate(protocol); err != nil {
				return err
			}
			for _, other := range owners[name.Name] {
				if other == entry {
					return refuse(BadField, "name", "%q is specified twice", name.Name)
				}
				if other.Kinds&entry.Kinds != 0 {
					return refuse(AlreadyExists, "name", "%q belongs to %s and to %s; remove it from one of them first", name.Name, other.Code(), entry.Code())
				}
			}
			owners[name.Name] = append(owners[name.Name], entry)
		}
	}
	return nil
}

func (n *InstitutionName) validate(protocol uint32) error {
	switch {
	case n.Name == "" || n.Name != strings.Trim(n.Name, " "):
		return refuse(BadField, "name", "%q is empty, or has leading or trailing spaces; specify a code or a name", n.Name)
	case strings.ContainsFunc(n.Name, func(r rune) bool { return r == '/' || unicode.IsControl(r) }):
		return refuse(BadField, "name", "%q has a slash or a control character; use only the part of the identifier before the slash", n.Name)
	case n.RetiredAt < 0 || n.RetiredAt > MaxTimeMillis || n.IsAbsorbed && protocol < FirstProtocolWithFormerTokens:
		return refuse(BadField, "name", "%q has an invalid retirement time; use milliseconds since 1970", n.Name)
	}
	return nil
}

// applyChange returns a copy of the directory with the change applied.
func (c *InstitutionCodes) applyChange(change *InstitutionCodes, protocol uint32) (*InstitutionCodes, error) {
	next := &InstitutionCodes{Version: change.Version, Closed: change.Closed, List: slices.Clone(c.List)}
	for _, entry := range change.List {
		index, found := slices.BinarySearchFunc(next.List, entry.Code(), func(i InstitutionCodeEntry, code string) int { return strings.Compare(i.Code(), code) })
		switch {
		case entry.Kinds != 0 && found:
			next.List[index] = entry
		case entry.Kinds != 0:
			next.List = slices.Insert(next.List, index, entry)
		case found:
			next.List = slices.Delete(next.List, index, index+1)
		default:
			return nil, refuse(NotFound, "code", "no institution has the code %q; run risknet institution code list to see all codes", entry.Code())
		}
	}
	return next, next.check(protocol)
}

// LoadInstitutionCodes reads the directory.
func LoadInstitutionCodes(st State) (*InstitutionCodes, error) {
	c := &InstitutionCodes{}
	_, err := (&stateMachine{State: st}).load(c.key(), c.read)
	return c, err
}

// LoadInstitutionCodesVersion reads only the directory's version, so that a client can tell whether
// its copy is up to date.
func LoadInstitutionCodesVersion(st State) (uint32, error) {
	raw, err := st.Record((*InstitutionCodes)(nil).key())
	if err != nil || raw == nil {
		return 0, err
	}
	return readerOf("record", raw).u32(), nil
}

func (p *SetInstitutionCodes) apply(s *stateMachine) error {
	previous := &InstitutionCodes{}
	raw, err := s.load(previous.key(), previous.read)
	switch {
	case err != nil:
		return err
	case p.Change.Version != previous.Version+1:
		return refuse(BadField, "version", "the next version is %d; somebody else may have changed the directory, so try again", previous.Version+1)
	case len(p.Change.List) == 0 && p.Change.Closed == previous.Closed:
		return refuse(NothingToDo, "codes", "the directory already has these codes")
	}
	next, err := previous.applyChange(&p.Change, s.net.Protocol)
	if err == nil {
		err = s.validateRemovedCodes(next, &p.Change)
	}
	if err != nil {
		return err
	}
	s.tokenSettingsChanged = true // clients need the new names to find all listings
	return s.save(raw, next)
}
