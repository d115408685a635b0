package risk

import (
	"math"
	"slices"
	"time"
)

// Policy holds the parameters for weighing a subject's listings. They determine the confidence in
// the listings and the strictest advice allowed; see [Policy.Weigh]. The policy is replicated, and
// the answer to each check includes its version. Weights, factors and confidences are in
// thousandths. The record's byte layout is:
//
//	key:   'w'
//	value: as in [SetPolicy]
type Policy struct {
	Version uint32 // 0 for the built-in policy

	Tiers  [MaxTier + 1]uint16 // weight of a report for each tier of proof
	Copied uint16              // weight factor for reports copied from another list
	Kinds  [Kinds]uint16       // weight factor for each kind of identifier
	Name   uint16              // weight factor if only the subject's name is known
	Fade   uint16              // days from the last fraud until the weight is halved

	Trust   uint16 // number of good reports credited to a new reporter
	Penalty uint16 // number of good reports that offset one error
	Least   uint16 // minimum precision for a reporter's reports to count

	StepUp uint16 // minimum confidence for step_up; one origin is enough
	Hold   uint16 // minimum confidence for hold_funds; needs several origins
	Deny   uint16 // minimum confidence for deny; needs several origins

	// Cases lists the risk codes whose cases have a limited lifetime, counted from the first fraud.
	// After that, the case is due for review, and only a later fraud starts a new case. See
	// hasCaseEnded for cases with several reporters.
	Cases []CaseLife

	// RestThreshold is the number of institutions that must report [FoundClean] for a place where
	// stolen cards were used. Its case is then "at rest" and stops no payments. Zero means never.
	// The field exists from protocol 8 on.
	//
	// A nonzero value has a second effect. Reports about such places and about skimming points then
	// lead to step_up at most, unless an authority is a source.
	RestThreshold uint16
}

// CaseLife is the lifetime of the cases with one risk code.
type CaseLife struct {
	Code uint16
	Days uint16
}

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// restThresholdFlag is set in the encoded number of cases if [Policy.RestThreshold] follows the
// cases.
const restThresholdFlag = 0x8000

// MaxCases is the largest number of codes in [Policy.Cases].
const MaxCases = 128

// DefaultPolicy returns the built-in policy of protocols 1 and 2. See [PolicyOf] for later
// protocols. Cases about skimming points (06, 28) and places where counterfeit cards are used (07,
// 44) end after four weeks. Such places are soon found and cleaned up, so an older fraud says
// nothing about a payment there today.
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

// PolicyOf returns the built-in policy for a protocol version.
//
// From protocol 3 on, a copied list alone can lead to step_up, like an institution's own report. An
// institution imports a list because it wants the listed payers to pass extra authentication. All
// copies count as one origin anyway.
func PolicyOf(protocol uint32) *Policy {
	p := DefaultPolicy()
	if protocol >= 3 {
		p.Copied = 900
	}
	return p
}

// InitialPolicy returns policy 1 of a new network, which records it with [SetPolicy]. It needs protocol 3
// or later.
//
// It raises [Policy.Trust], because under the built-in policy two conceded complaints keep all listings of
// a new reporter from stopping payments. The built-in policy cannot change: past decisions depend on it.
func InitialPolicy() *Policy {
	p := PolicyOf(ProtocolVersion)
	p.Version, p.Trust = 1, 200
	return p
}

// SetPolicy puts a policy in force. Its version must be one higher than the current version. The
// command's byte layout is:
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
	for _, n := range p.scalarFields() {
		dst = putU16(dst, *n)
	}
	n := uint16(len(p.Cases))
	if p.RestThreshold != 0 {
		n |= restThresholdFlag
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

// scalarFields returns the fields that are encoded between Kinds and Cases.
func (p *Policy) scalarFields() []*uint16 {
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
	for _, n := range p.scalarFields() {
		*n = r.u16()
	}
	n := r.u16()
	hasRest := n&restThresholdFlag != 0
	if n &^= restThresholdFlag; n > MaxCases || int(n)*4 > len(r.rest) {
		r.fail("is truncated or has too many case lifetimes (%d; the limit is %d)", n, MaxCases)
		return
	}
	p.Cases = make([]CaseLife, n)
	for i := range p.Cases {
		p.Cases[i] = CaseLife{Code: r.u16(), Days: r.u16()}
	}
	if hasRest {
		if p.RestThreshold = r.u16(); p.RestThreshold == 0 {
			r.fail("has a rest threshold of zero, which must be omitted from the encoding")
		}
	}
}

// Check returns an error if the policy is not valid.
func (p *Policy) Check() error {
	perMilleValues := append(slices.Concat(p.Tiers[:], p.Kinds[1:]), p.Copied, p.Name, p.Least, p.StepUp, p.Hold, p.Deny)
	for i, c := range p.Cases {
		switch {
		case c.Days == 0:
			return refuse(BadField, "cases", "code %d has a lifetime of 0 days; for cases without a time limit, omit the code", c.Code)
		case i > 0 && c.Code <= p.Cases[i-1].Code:
			return refuse(BadField, "cases", "the codes must be in ascending order; code %d comes after %d", c.Code, p.Cases[i-1].Code)
		}
	}
	switch {
	case slices.Max(perMilleValues) > 1000:
		return refuse(BadField, "policy", "the value %d is too large; weights, factors and thresholds are per mille, so the maximum is 1000", slices.Max(perMilleValues))
	case !slices.IsSorted(p.Tiers[:]):
		return refuse(BadField, "tiers", "a higher evidence tier must not weigh less than a lower tier")
	case p.StepUp > p.Hold || p.Hold > p.Deny:
		return refuse(BadField, "deny", "the thresholds must satisfy step_up <= hold_funds <= deny")
	case p.StepUp == 0:
		return refuse(BadField, "step_up", "must be at least 1; otherwise a report with no weight would stop a payment")
	case p.RestThreshold != 0 && p.RestThreshold < minRestThreshold || p.RestThreshold > math.MaxUint8:
		return refuse(BadField, "rest", "%d is out of range; use %d to %d institutions (two could collude), or 0 to never put a case to rest", p.RestThreshold, minRestThreshold, math.MaxUint8)
	case p.Fade == 0 || p.Trust == 0:
		return refuse(BadField, "fade_days", "fade_days and trust must both be at least 1")
	case len(p.Cases) > MaxCases:
		return refuse(TooMany, "cases", "%d codes were specified; at most %d are allowed", len(p.Cases), MaxCases)
	}
	return nil
}

// caseLife returns the lifetime of cases with the given risk code, in milliseconds. Zero means
// unlimited.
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
		return refuse(BadField, "version", "the next version is %d; somebody may have changed the policy in the meantime", previous.Version+1)
	}
	if err := p.Policy.Check(); err != nil {
		return err
	}
	if old == nil {
		previous = PolicyOf(s.net.Protocol)
	}
	return s.replacePolicy(old, previous, &p.Policy, false)
}

const firstProtocolWithFormerPolicy = 8

// FormerPolicy is the [Policy] that preceded the active policy. [RollbackPolicy] restores it. The
// byte layout is:
//
//	key:   'W'
//	value: u8 rolled_back | the policy, as in [SetPolicy]
type FormerPolicy struct {
	RolledBack bool // Policy was replaced by a rollback rather than by [SetPolicy]
	Policy     Policy
}

// RollbackPolicy swaps the active policy with the [FormerPolicy]. The restored policy gets a new
// version number, so version numbers are never reused. One signature from the network's operator is
// enough, because both policies were already approved. The byte layout is:
//
//	u32 from
type RollbackPolicy struct {
	From uint32 // the active version; guards against a double rollback
}

// Kind returns [KindRollbackPolicy].
func (*RollbackPolicy) Kind() CommandKind { return KindRollbackPolicy }

func (p *RollbackPolicy) appendTo(dst []byte) []byte { return putU32(dst, p.From) }
func (p *RollbackPolicy) read(r *reader)             { p.From = r.u32() }

func (*FormerPolicy) key() []byte { return []byte{tableFormerPolicy} }

func (f *FormerPolicy) appendTo(dst []byte) []byte {
	return f.Policy.appendTo(putBool(dst, f.RolledBack))
}

func (f *FormerPolicy) read(r *reader) {
	f.RolledBack = r.bool()
	f.Policy.read(r)
}

// LoadFormerPolicy reads the policy that preceded the active policy. It returns nil if no policy
// has been set since protocol 8.
func LoadFormerPolicy(st State) (*FormerPolicy, error) {
	f := &FormerPolicy{}
	raw, err := (&stateMachine{State: st}).load(f.key(), f.read)
	if raw == nil {
		f = nil
	}
	return f, err
}

// replacePolicy activates next and saves the active policy as the [FormerPolicy]. activeRaw is the
// stored record of active, or nil for the built-in policy.
func (s *stateMachine) replacePolicy(activeRaw []byte, active, next *Policy, isRollback bool) error {
	if s.net.Protocol >= firstProtocolWithFormerPolicy {
		former := &FormerPolicy{}
		raw, err := s.load(former.key(), former.read)
		if err != nil {
			return err
		}
		if err := s.save(raw, &FormerPolicy{RolledBack: isRollback, Policy: *active}); err != nil {
			return err
		}
	}
	return s.save(activeRaw, next)
}

func (p *RollbackPolicy) apply(s *stateMachine) error {
	active := &Policy{}
	activeRaw, err := s.load(active.key(), active.read)
	if err != nil {
		return err
	}
	former, err := LoadFormerPolicy(s)
	switch {
	case err != nil:
		return err
	case p.From != active.Version:
		return refuse(NothingToDo, "from", "policy %d is active, not %d", active.Version, p.From)
	case activeRaw == nil:
		return refuse(NothingToDo, "from", "the built-in policy 0 is active; there is no earlier policy to restore")
	case former == nil:
		return refuse(NotFound, "from", "the predecessor of policy %d was not kept, because policy %d was activated before protocol 8; restore the old parameters with risknet policy set", active.Version, active.Version)
	}
	next := former.Policy
	next.Version = active.Version + 1
	return s.replacePolicy(activeRaw, active, &next, true)
}

// MaxLifetime is the maximum lifetime of the listings with one risk code, on any [List]. The code
// is the number of a type of risk.
type MaxLifetime struct {
	Code uint16
	Days uint16
}

// MaxLifetimes is the table of maximum lifetimes, sorted by code. For a code that is not in the
// table, the maximum is [MaxListingMillis]. A report with a longer lifetime is refused. Changing
// the table does not affect the expiry of existing listings. The byte layout is:
//
//	key:   'd'
//	value: u16 n { u16 code | u16 days }
type MaxLifetimes struct {
	Longest []MaxLifetime // the entries of the table
}

// SetMaxLifetimes is the command that replaces the table of maximum lifetimes. The byte layout is:
//
//	u16 n { u16 code | u16 days }
type SetMaxLifetimes struct {
	Lives []MaxLifetime // the entries of the new table
}

// Kind returns [KindSetMaxLifetimes].
func (*SetMaxLifetimes) Kind() CommandKind { return KindSetMaxLifetimes }

func (p *SetMaxLifetimes) appendTo(dst []byte) []byte { return appendLifetimes(dst, p.Lives) }
func (p *SetMaxLifetimes) read(r *reader)             { p.Lives = readLifetimes(r) }

func (*MaxLifetimes) key() []byte { return []byte{tableMaxLifetimes} }

func (l *MaxLifetimes) appendTo(dst []byte) []byte { return appendLifetimes(dst, l.Longest) }

func (l *MaxLifetimes) read(r *reader) { l.Longest = readLifetimes(r) }

func appendLifetimes(dst []byte, lifetimes []MaxLifetime) []byte {
	dst = putU16(dst, uint16(len(lifetimes)))
	for _, l := range lifetimes {
		dst = putU16(putU16(dst, l.Code), l.Days)
	}
	return dst
}

func readLifetimes(r *reader) []MaxLifetime {
	lifetimes := make([]MaxLifetime, r.count(MaxLifetimeCodes, 4)) // 4 bytes for each entry
	for i := range lifetimes {
		lifetimes[i] = MaxLifetime{Code: r.u16(), Days: r.u16()}
	}
	return lifetimes
}

func validateLifetimes(lifetimes []MaxLifetime, protocol uint32) error {
	for i, l := range lifetimes {
		switch {
		case i > 0 && l.Code <= lifetimes[i-1].Code:
			return refuse(BadField, "lives", "the codes must be in ascending order, but code %d comes after %d", l.Code, lifetimes[i-1].Code)
		case !isValidCode(l.Code, protocol):
			return refuse(BadField, "lives", "%d is not a code; codes are 0 to %d (protocol %d and later also allow %d to %d for persons)",
				l.Code, MaxCode, ProtocolOfPersonTypes, PersonCodeOffset+1, MaxPersonCode)
		case l.Days == 0 || int64(l.Days)*dayMillis > MaxListingMillis:
			return refuse(BadField, "lives", "code %d has a lifetime of %d days; 1 to %d are allowed", l.Code, l.Days, MaxListingMillis/dayMillis)
		}
	}
	return nil
}

// Of returns the maximum lifetime of a listing with the given code, in milliseconds.
func (l *MaxLifetimes) Of(code uint16) int64 {
	i, found := slices.BinarySearchFunc(l.Longest, code, func(l MaxLifetime, code uint16) int { return int(l.Code) - int(code) })
	if !found {
		return MaxListingMillis
	}
	return int64(l.Longest[i].Days) * dayMillis
}

// Check returns an error if the item's expiry is later than the maximum lifetime for its code
// allows.
func (l *MaxLifetimes) Check(item *Item, now int64) error {
	longest := l.Of(item.Code)
	if item.Expiry > now+longest {
		return refuse(BadExpiry, "expiry", "is too far in the future; a listing with code %d can last at most %d days", item.Code, longest/dayMillis)
	}
	return nil
}

// LoadMaxLifetimes reads the table of maximum lifetimes from the state.
func LoadMaxLifetimes(st State) (MaxLifetimes, error) {
	l := MaxLifetimes{}
	_, err := (&stateMachine{State: st}).load(l.key(), l.read)
	return l, err
}

func (p *SetMaxLifetimes) apply(s *stateMachine) error {
	if err := validateLifetimes(p.Lives, s.net.Protocol); err != nil {
		return err
	}
	previous := MaxLifetimes{}
	old, err := s.load(previous.key(), previous.read)
	switch {
	case err != nil:
		return err
	case slices.Equal(previous.Longest, p.Lives):
		return refuse(NothingToDo, "lives", "these maximum lifetimes are already set")
	}
	return s.save(old, &MaxLifetimes{Longest: p.Lives})
}
