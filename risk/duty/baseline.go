package duty

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/risknet/risknet/risk"
)

// Baseline records how strict a subject's listings were when a manual exception started. The state keeps earlier
// versions of a listing for only a week, so it cannot tell an escalation from a renewal.
//
// Each listing has three hexadecimal fields: its leaf, its item and its strictness. The top 16 bits of the last
// field identify a complaint that had already ended. This format is stored.
type Baseline string

const (
	leafEnd, itemEnd, entryBytes = 16, 20, 36
	maxBaselineBytes             = 64 * entryBytes
	complaintShift               = 48
)

// BaselineToken returns the token under which an identifier's baseline is stored.
func BaselineToken(token risk.Token) risk.Token {
	token[len(token)-1] ^= 0x0f
	return token
}

// NewBaseline returns the baseline at a ledger index. It omits the listings that were revised later.
func NewBaseline(listings []risk.ListingDetail, leaf uint64) Baseline {
	var text []byte
	for i := range listings {
		if l := &listings[i].Listing; !l.State.Terminal() && listings[i].ContentLeaf() <= leaf && len(text) < maxBaselineBytes {
			text = fmt.Appendf(text, "%016x%04x%016x", l.ID.Leaf, l.ID.Item, endedComplaint(&listings[i])<<complaintShift|strictness(&listings[i]))
		}
	}
	return Baseline(text)
}

// YieldsToRevision reports whether a listing has become stricter since the exception started. If the baseline lacks
// the listing, every revision counts. A release also yields once the listing has outlasted a complaint.
func (e Exception) YieldsToRevision(d *risk.ListingDetail, b Baseline) bool {
	if e.Leaf == 0 {
		return false
	}
	before, isKnown := b.find(d.Listing.ID)
	if ended := endedComplaint(d); e.Advice == risk.Allow && ended != 0 && ended != before>>complaintShift {
		return true
	}
	if !isKnown {
		return d.ContentLeaf() > e.Leaf
	}
	return strictness(d)&^before != 0
}

func (b Baseline) find(id risk.ListingID) (bits uint64, isFound bool) {
	for ; len(b) >= entryBytes; b = b[entryBytes:] {
		if b[:leafEnd].number() == id.Leaf && b[leafEnd:itemEnd].number() == uint64(id.Item) {
			return b[itemEnd:entryBytes].number(), true
		}
	}
	return 0, false
}

// endedComplaint returns 16 bits of the id of a listing's last complaint, or zero if there is none or it is open. A
// link shares the complaints about its source.
func endedComplaint(d *risk.ListingDetail) uint64 {
	own, source := &d.Listing, &d.Report().Listing
	id := cmp.Or(own.Dispute.Complaint, source.Dispute.Complaint)
	if id.IsZero() || own.Disputed() || source.Disputed() {
		return 0
	}
	return max(1, uint64(binary.BigEndian.Uint16(id[:])))
}

func (b Baseline) number() uint64 {
	n, _ := strconv.ParseUint(string(b), 16, 64) // with zero, the exception hides less
	return n
}

// strictness returns a set of bits, to which every escalation adds at least one.
func strictness(d *risk.ListingDetail) uint64 {
	item, body := &d.Listing.Item, &d.Body
	bits := uint64(body.Purposes)<<32 | uint64(Of(body.Action))<<24 | uint64(body.Phases)<<16
	if body.Phases == 0 { // all phases
		bits |= 0xff << 16
	}
	for i, isTrue := range [...]bool{
		item.Level <= 2, item.Level <= 1,
		body.Tier >= 1, body.Tier >= 2, body.Tier >= 3,
		item.Origin.Kind != risk.OriginCopy, item.Origin.Kind == risk.OriginAuthority,
		body.Part != risk.CaseRoleVictim, body.Part == risk.CaseRoleSuspect,
	} {
		if isTrue {
			bits |= 1 << i
		}
	}
	return bits
}
