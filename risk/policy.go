package risk

import (
	"math"
	"slices"
	"time"
)

// Policy has the numbers with which all nodes compute the confidence in the listings of a subject,
// and the strictest advice that the listings can give together; see [Policy.Weigh]. It is
// replicated, and each answer names its version. Shares are per mille.
//
//	key w | as in [SetPolicy]
type Policy struct {
	Version uint32 // 0 for the built-in policy

	Tiers  [MaxTier + 1]uint16 // weight of a report for each tier of proof
	Copied uint16              // share of it that is left for a copied list
	Kinds  [Kinds]uint16       // share that is left for an identifier of each kind
	Name   uint16              // share that is left if only a name is known
	Fade   uint16              // days from the last fraud until the weight is half

	Trust   uint16 // good reports with which each reporter starts
	Penalty uint16 // weight of one error, in good reports
	Least   uint16 // reports of reporters with less precision do not count

	StepUp uint16 // confidence from which one origin can advise step_up
	Hold   uint16 // confidence from which several can advise hold_funds
	Deny   uint16 // confidence from which several can advise deny

	// Cases has the codes whose cases end for review. A case ends a number of days after its first
	// fraud; see firstFrauds for cases with several reporters. Only a later fraud begins another
	// case.
	Cases []CaseLife

	// RestThreshold is the number of institutions after whose findings a case about a place where stolen cards
	// are used rests; see [FoundClean]. If it is not zero, skimming points and such places lead to
	// step_up at most, unless an authority says more. It is written from protocol 8 on. Zero means that
	// no case rests.
	RestThreshold uint16
}

// CaseLife is the number of days after which a case of one code ends.
type CaseLife struct {
	Code uint16
	Days uint16
}

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// restFollows is added to the number of cases in the encoding if [Policy.RestThreshold] follows them.
const restFollows = 0x8000

// MaxCases is the largest number of codes in [Policy.Cases].
const MaxCases = 128

// DefaultPolicy returns the built-in policy of protocols 1 and 2. See [PolicyOf] for later
// protocols. Cases about skimming points (06, 28) and places where counterfeit cards are used (07,
// 44) end after four weeks. Such a place is found and cleaned up, so an older fraud says nothing
// about a payment there today.
func DefaultPolicy() *Policy {
	p := &Policy{
		Tiers: [...]uint16{50, 300, 500, 800}, Copied: 500, Name: 300, Fade: 180,
		Trust: 20, Penalty: 4, Least: 500, StepUp: 350, Hold: 500, Deny: 630,
		Cases: []CaseLife{{6, 28}, {7, 28}, {28, 28}, {44, 28}},
	}
	for k := range p.Kinds {
		p.Kinds[k] = 1000
	}
	// These identifiers change hands, or many people share them.
	p.Kinds[KindPhone], p.Kinds[KindEmail], p.Kinds[KindDevice] = 900, 900, 800
	p.Kinds[KindURL], p.Kinds[KindDomain], p.Kinds[KindIP] = 900, 900, 850
	return p
}

// PolicyOf returns the built-in policy of a protocol. From protocol 3 on, a copied list alone can
// lead to step_up, like an institution's own report. An institution imports a list because it wants
// payers on it to verify themselves, and all copies count as one origin anyway.
func PolicyOf(protocol uint32) *Policy {
	p := DefaultPolicy()
	if protocol >= 3 {
		p.Copied = 900
	}
	return p
}

// SetPolicy puts a policy in force. Its version must be the next one.
//
//	u32 version | 4 u16 tiers | u16 copied | u8 n { u16 kind share } | u16 name |
//	u16 fade | u16 trust | u16 penalty | u16 least | u16 step_up | u16 hold |
//	u16 deny | u16 n { u16 code | u16 days } | u16 rest, if n has 0x8000 added
type SetPolicy struct{ Policy Policy }

// Kind returns [KindSetPolicy].
func (*SetPolicy) Kind() CommandKind { return KindSetPolicy }

func (p *SetPolicy) appendTo(dst []byte) []byte { return p.Policy.appendTo(dst) }
func (p *SetPolicy) read(r *reader)             { p.Policy.read(r) }

func (*Policy) key() []byte { return []byte{tablePolicy} }

func (p *Policy) appendTo(dst []byte) []byte {
	dst = putU32(dst, p.Version)
	for _, n := range p.Tiers {
		dst = putU16(dst, n)
	}
	dst = append(putU16(dst, p.Copied), uint8(len(p.Kinds)-1))
	for _, n := range p.Kinds[1:] {
		dst = putU16(dst, n)
	}
	for _, n := range p.numbers() {
		dst = putU16(dst, *n)
	}
	n := uint16(len(p.Cases))
	if p.RestThreshold != 0 {
		n |= restFollows
	}
	dst = putU16(dst, n)
	for _, c := range p.Cases {
		dst = putU16(putU16(dst, c.Code), c.Days)
	}
	if p.RestThreshold != 0 {
		dst = putU16(dst, p.RestThreshold)
	}
	return dst
}

// numbers returns the fields that follow the kinds in the encoding.
func (p *Policy) numbers() []*uint16 {
	return []*uint16{&p.Name, &p.Fade, &p.Trust, &p.Penalty, &p.Least, &p.StepUp, &p.Hold, &p.Deny}
}

func (p *Policy) read(r *reader) {
	p.Version = r.u32()
	for i := range p.Tiers {
		p.Tiers[i] = r.u16()
	}
	p.Copied = r.u16()
	if n := int(r.u8()); n != len(p.Kinds)-1 && r.err == nil {
		r.fail("has %d kinds; this protocol knows %d", n, len(p.Kinds)-1)
		return
	}
	for i := range p.Kinds[1:] {
		p.Kinds[1+i] = r.u16()
	}
	for _, n := range p.numbers() {
		*n = r.u16()
	}
	n := r.u16()
	hasRest := n&restFollows != 0
	if n &^= restFollows; n > MaxCases || int(n)*4 > len(r.rest) {
		r.fail("has days for %d codes; at most %d fit", n, MaxCases)
		return
	}
	p.Cases = make([]CaseLife, n)
	for i := range p.Cases {
		p.Cases[i] = CaseLife{Code: r.u16(), Days: r.u16()}
	}
	if hasRest {
		if p.RestThreshold = r.u16(); p.RestThreshold == 0 {
			r.fail("has a rest of zero, which is left out")
		}
	}
}

// Check returns an error if the policy is not valid.
func (p *Policy) Check() error {
	shares := append(slices.Concat(p.Tiers[:], p.Kinds[1:]), p.Copied, p.Name, p.Least, p.StepUp, p.Hold, p.Deny)
	for i, c := range p.Cases {
		switch {
		case c.Days == 0:
			return refuse(BadField, "cases", "code %d has no days; leave it out, and its cases have no end of their own", c.Code)
		case i > 0 && c.Code <= p.Cases[i-1].Code:
			return refuse(BadField, "cases", "the codes must rise; code %d comes after %d", c.Code, p.Cases[i-1].Code)
		}
	}
	switch {
	case slices.Max(shares) > 1000:
		return refuse(BadField, "policy", "a share is %d; all are per mille, at most 1000", slices.Max(shares))
	case !slices.IsSorted(p.Tiers[:]):
		return refuse(BadField, "tiers", "more proof must not weigh less")
	case p.StepUp > p.Hold || p.Hold > p.Deny:
		return refuse(BadField, "deny", "must not be below hold_funds, nor that below step_up")
	case p.StepUp == 0:
		return refuse(BadField, "step_up", "is 0, so a report without any weight would stop a payment; give at least 1")
	case p.RestThreshold != 0 && p.RestThreshold < minRest || p.RestThreshold > math.MaxUint8:
		return refuse(BadField, "rest", "is %d; give 0, and no case rests, or %d to %d institutions, so that two that lie together do not put a case to rest", p.RestThreshold, minRest, math.MaxUint8)
	case p.Fade == 0 || p.Trust == 0:
		return refuse(BadField, "fade_days", "must be 1 or more, and so must trust")
	case len(p.Cases) > MaxCases:
		return refuse(TooMany, "cases", "%d codes are given; at most %d are allowed", len(p.Cases), MaxCases)
	}
	return nil
}

// caseLife returns the time after which a case of a code ends, in milliseconds. It is zero if cases
// of this code do not end.
func (p *Policy) caseLife(code uint16) int64 {
	i, found := slices.BinarySearchFunc(p.Cases, code, func(c CaseLife, code uint16) int { return int(c.Code) - int(code) })
	if !found {
		return 0
	}
	return int64(p.Cases[i].Days) * dayMillis
}

// LoadPolicy reads the policy in force. It returns the built-in one if none was set.
func LoadPolicy(st State) (*Policy, error) {
	p := &Policy{}
	raw, err := (&stateMachine{State: st}).load(p.key(), p.read)
	if err != nil || raw != nil {
		return p, err
	}
	net, err := LoadNetwork(st)
	if err != nil || net == nil {
		return DefaultPolicy(), err
	}
	return PolicyOf(net.Protocol), nil
}

// Encode returns the policy in the form of its record.
func (p *Policy) Encode() []byte { return p.appendTo(nil) }

// DecodePolicy is the inverse of [Policy.Encode].
func DecodePolicy(raw []byte) (*Policy, error) {
	p := &Policy{}
	return p, readRecord(raw, p.read)
}

func (p *SetPolicy) apply(s *stateMachine) error {
	previous := &Policy{}
	old, err := s.load(previous.key(), previous.read)
	switch {
	case err != nil:
		return err
	case p.Policy.Version != previous.Version+1:
		return refuse(BadField, "version", "the next version is %d; somebody may have set one meanwhile", previous.Version+1)
	}
	if err := p.Policy.Check(); err != nil {
		return err
	}
	if old == nil {
		previous = PolicyOf(s.net.Protocol)
	}
	return s.replacePolicy(old, previous, &p.Policy, false)
}
