package counters

// Offsets in an event. All kinds have the node's time.
const (
	eventOrder   = 4
	eventSubject = 12
	eventKey     = 28
	eventTime    = 36
)

func (p *Payment) encode(kind event, dst *[eventBytes]byte) {
	dst[0], dst[1] = byte(kind), p.Windows
	dst[2] = byteOf(p.IsPast)<<1 | byteOf(p.IsAddress)<<2 | byteOf(p.IsFirstParty)<<3 | byteOf(p.IsBetterParty)<<4 | byteOf(p.IsOnlyForHabits)<<5
	dst[3] = byteOf(p.IsUsual) | byteOf(p.IsDenied)<<1 | byteOf(p.HasUnusualAmount)<<2 | byteOf(p.Amounts.secondCounts)<<3
	byteOrder.PutUint16(dst[4:], uint16(p.UTCOffsetMinutes))
	byteOrder.PutUint16(dst[6:], uint16(p.Currency))
	byteOrder.PutUint32(dst[8:], uint32(p.Party))
	byteOrder.PutUint64(dst[eventSubject:], p.Subject)
	byteOrder.PutUint64(dst[20:], p.Former)
	byteOrder.PutUint64(dst[eventKey:], p.Key)
	byteOrder.PutUint64(dst[eventTime:], uint64(p.Now))
	byteOrder.PutUint64(dst[44:], uint64(p.At))
	byteOrder.PutUint64(dst[52:], uint64(p.Amount))
}

func decodeEvent(src []byte) (event, Payment) {
	return event(src[0]), Payment{
		Windows: src[1],
		IsPast:  src[2]&2 != 0, IsAddress: src[2]&4 != 0, IsFirstParty: src[2]&8 != 0, IsBetterParty: src[2]&16 != 0,
		IsOnlyForHabits: src[2]&32 != 0,
		IsUsual:         src[3]&1 != 0, IsDenied: src[3]&2 != 0, HasUnusualAmount: src[3]&4 != 0,
		Amounts: Amounts{secondCounts: src[3]&8 != 0},

		UTCOffsetMinutes: int16(byteOrder.Uint16(src[4:])),
		Currency:         Currency(byteOrder.Uint16(src[6:])),
		Party:            Party(byteOrder.Uint32(src[8:])),
		Subject:          byteOrder.Uint64(src[eventSubject:]),
		Former:           byteOrder.Uint64(src[20:]),
		Key:              byteOrder.Uint64(src[eventKey:]),
		Now:              int64(byteOrder.Uint64(src[eventTime:])),
		At:               int64(byteOrder.Uint64(src[44:])),
		Amount:           int64(byteOrder.Uint64(src[52:])),
	}
}

// identifierOffsets are the places of a check's identifiers in an event.
var identifierOffsets = [len(Identifiers{})]int{28, 32, 44, 48, 52, 56}

func (c *Check) encode(kind event, isRefused bool, dst *[eventBytes]byte) {
	*dst = [eventBytes]byte{byte(kind), byteOf(c.IsIn), byteOf(isRefused), byteOf(c.IsLater)}
	byteOrder.PutUint64(dst[eventOrder:], c.Order)
	byteOrder.PutUint64(dst[12:], c.Hash)
	byteOrder.PutUint64(dst[20:], uint64(c.Amount))
	byteOrder.PutUint64(dst[eventTime:], uint64(c.Now))
	for i, offset := range identifierOffsets {
		byteOrder.PutUint32(dst[offset:], c.Parties[i])
	}
}

func decodeCheck(src []byte) (c Check, isRefused bool) {
	c = Check{
		IsIn:    src[1] != 0,
		IsLater: src[3] != 0,
		Order:   byteOrder.Uint64(src[eventOrder:]),
		Hash:    byteOrder.Uint64(src[12:]),
		Amount:  int64(byteOrder.Uint64(src[20:])),
		Now:     int64(byteOrder.Uint64(src[eventTime:])),
	}
	for i, offset := range identifierOffsets {
		c.Parties[i] = byteOrder.Uint32(src[offset:])
	}
	return c, src[2] != 0
}
