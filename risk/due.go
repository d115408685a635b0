package risk

import "encoding/binary"

// DueOf returns the time at which a state record may be removed, in Unix milliseconds, or zero for
// never. For a complaint, it returns the time of the next sweep, [Complaint.Next]. A store calls
// DueOf to rebuild its index of due times.
func DueOf(key, value []byte) (int64, error) {
	switch key[0] {
	case tableListing:
		l, err := ReadListing(ParseListingRecordKey(key), value)
		if err != nil {
			return 0, err
		}
		return l.purgeAt(), nil
	case tableProtection:
		p, err := ReadProtection(key, value)
		if err != nil {
			return 0, err
		}
		return p.purgeAt(), nil
	case tableTextRecord:
		c, err := ReadTextRecord(key, value)
		if err != nil {
			return 0, err
		}
		return c.Until, nil
	case tableEarlierVersion:
		e, err := ReadEarlierVersion(key, value)
		if err != nil {
			return 0, err
		}
		return e.Until, nil
	case tableFinding:
		f, err := ReadFinding(key, value)
		if err != nil {
			return 0, err
		}
		return f.Until, nil
	case tableWitnesses:
		w := &witnessRecord{}
		err := readRecord(value, w.read)
		return w.purgeAt(), err
	case tableComplaint:
		c, err := ReadComplaint(key, value)
		if err != nil {
			return 0, err
		}
		return c.Next, nil
	case tableCommandOutcome:
		outcome := &CommandOutcome{}
		if err := readRecord(value, outcome.read); err != nil {
			return 0, err
		}
		return outcome.NotAfter + 1, nil
	default:
		return 0, nil
	}
}

// ItemIDBytes is the length of an encoded [ItemID].
const ItemIDBytes = 10

// AppendTo appends the encoded id to dst. The byte layout is u64 leaf | u16 item.
func (id ItemID) AppendTo(dst []byte) []byte { return putU16(putU64(dst, id.Leaf), id.Item) }

// ReadItemID decodes an id that [ItemID.AppendTo] wrote. b must have at least [ItemIDBytes] bytes.
func ReadItemID(b []byte) ItemID {
	return ItemID{Leaf: binary.BigEndian.Uint64(b), Item: binary.BigEndian.Uint16(b[8:])}
}
