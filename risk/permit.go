package risk

import "slices"

// Permit is an acquirer's permission to use a product for its merchants. All institutions can read
// it, so it must reveal neither merchants nor the pseudonym under which the acquirer reports. It
// identifies the acquirer by its public code; see [InstitutionCodes]. The record's byte layout is:
//
//	key:   'A' | text product | acquirer's code
//	value: u8 state | i64 since | i64 until | u8 reason
type Permit struct {
	Product  string
	Acquirer string
	State    PermitState // as stored; use [Permit.StateAt] to see if it has expired
	Since    int64       // time of the last change
	Until    int64       // when a granted permission expires
	Reason   PermitReason
}

// PermitState is the state of a permission.
type PermitState uint8

// The states. PermitExpired is never stored; see [Permit.StateAt].
const (
	PermitNone       PermitState = 1 // no decision yet
	PermitGranted    PermitState = 2
	PermitRefused    PermitState = 3
	PermitRevoked    PermitState = 4
	PermitExpired    PermitState = 5
	permitStateCount PermitState = 6
)

var permitStateNames = [permitStateCount]string{PermitNone: "none", PermitGranted: "granted", PermitRefused: "refused", PermitRevoked: "revoked", PermitExpired: "expired"}

func (s PermitState) String() string { return nameOf(permitStateNames[:], uint8(s), "state") }

// ParsePermitState reads a state's name.
func ParsePermitState(name string) (PermitState, error) {
	n, err := parseName(permitStateNames[:], name, "state")
	return PermitState(n), err
}

// PermitAct is an action on a permission.
type PermitAct uint8

// The actions.
const (
	// AskPermit is an acquirer's request. It never appears in the ledger, because it would link the
	// acquirer's public code to the pseudonym that signs it. Nodes forward the request to the
	// network's operator (the hub) instead.
	AskPermit      PermitAct = 1
	GrantPermit    PermitAct = 2
	RefusePermit   PermitAct = 3
	RevokePermit   PermitAct = 4
	permitActCount PermitAct = 5
)

var permitActNames = [permitActCount]string{AskPermit: "ask", GrantPermit: "grant", RefusePermit: "refuse", RevokePermit: "revoke"}

func (a PermitAct) String() string { return nameOf(permitActNames[:], uint8(a), "act") }

// ParsePermitAct reads an act's name.
func ParsePermitAct(name string) (PermitAct, error) {
	n, err := parseName(permitActNames[:], name, "act")
	return PermitAct(n), err
}

// permitTransitions defines who may take each action, and which state follows each current state.
// Zero means that the action is not possible in that state. If a permission is already granted,
// RefusePermit only denies an extension. The permission stays valid until Permit.Until.
var permitTransitions = [permitActCount]struct {
	role InstitutionRole
	next [permitStateCount]PermitState
}{
	AskPermit: {RoleMember, [permitStateCount]PermitState{PermitNone: PermitNone, PermitGranted: PermitGranted,
		PermitRefused: PermitRefused, PermitRevoked: PermitRevoked, PermitExpired: PermitExpired}},
	GrantPermit: {RoleHub, [permitStateCount]PermitState{PermitNone: PermitGranted, PermitGranted: PermitGranted,
		PermitRefused: PermitGranted, PermitRevoked: PermitGranted, PermitExpired: PermitGranted}},
	RefusePermit: {RoleHub, [permitStateCount]PermitState{PermitNone: PermitRefused, PermitGranted: PermitGranted,
		PermitRefused: PermitRefused, PermitRevoked: PermitRefused, PermitExpired: PermitRefused}},
	RevokePermit: {RoleHub, [permitStateCount]PermitState{PermitGranted: PermitRevoked}},
}

// NextState returns the state that results if role takes the action in the given state. It returns
// false if that is not allowed.
func (a PermitAct) NextState(state PermitState, role InstitutionRole) (PermitState, bool) {
	if a >= permitActCount || state >= permitStateCount || permitTransitions[a].role != role {
		return 0, false
	}
	next := permitTransitions[a].next[state]
	return next, next != 0
}

// Permits is the command that changes permissions. Either all changes are accepted, or none. The
// command's byte layout is:
//
//	u16 n { text product | text acquirer | u8 act | i64 until | u8 reason }
type Permits struct{ Changes []PermitChange }

// PermitChange is one action on one permission.
type PermitChange struct {
	Product  string
	Acquirer string // its code in the directory of institution codes
	Act      PermitAct
	Until    int64        // only for GrantPermit
	Reason   PermitReason // only for RefusePermit and RevokePermit
}

// Kind returns [KindPermits].
func (*Permits) Kind() CommandKind { return KindPermits }

func (p *Permits) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Changes)))
	for _, c := range p.Changes {
		dst = append(putText(putText(dst, c.Product), c.Acquirer), uint8(c.Act))
		dst = append(putI64(dst, c.Until), uint8(c.Reason))
	}
	return dst
}

func (p *Permits) read(r *reader) {
	p.Changes = make([]PermitChange, r.count(MaxPermitChanges, 14))
	for i := range p.Changes {
		p.Changes[i] = PermitChange{Product: r.text(MaxProductIDBytes), Acquirer: r.text(MaxInstitutionNameBytes),
			Act: PermitAct(r.u8()), Until: r.i64(), Reason: PermitReason(r.u8())}
	}
}

func (p *Permit) key() []byte {
	return keyOf(tablePermit, putText(nil, p.Product), []byte(p.Acquirer))
}

func (p *Permit) appendTo(dst []byte) []byte {
	return append(putI64(putI64(append(dst, uint8(p.State)), p.Since), p.Until), uint8(p.Reason))
}

func (p *Permit) read(r *reader) {
	p.State, p.Since, p.Until, p.Reason = PermitState(r.u8()), r.i64(), r.i64(), PermitReason(r.u8())
}

// ReadPermit decodes the record of a [Permit].
func ReadPermit(key, value []byte) (*Permit, error) {
	r := readerOf("record", key[1:])
	p := &Permit{Product: r.text(MaxProductIDBytes), Acquirer: string(r.rest)}
	if r.err != nil {
		return nil, r.err
	}
	return p, readRecord(value, p.read)
}

// LoadPermit reads a permission. Its state is [PermitNone] if there is no record.
func LoadPermit(st State, product, acquirer string) (*Permit, error) {
	p, _, err := (&stateMachine{State: st}).loadPermit(product, acquirer)
	return p, err
}

func (s *stateMachine) loadPermit(product, acquirer string) (*Permit, []byte, error) {
	p := &Permit{Product: product, Acquirer: acquirer, State: PermitNone}
	raw, err := s.load(p.key(), p.read)
	return p, raw, err
}

// StateAt returns the state at now, in Unix milliseconds. If the hub refused an extension, the
// permission ends as refused rather than expired.
func (p *Permit) StateAt(now int64) PermitState {
	switch {
	case p.State != PermitGranted || now < p.Until:
		return p.State
	case p.Reason != 0:
		return PermitRefused
	default:
		return PermitExpired
	}
}

func (p *Permits) apply(s *stateMachine) error {
	products, err := LoadProducts(s)
	if err != nil {
		return err
	}
	codes, err := LoadInstitutionCodes(s)
	if err != nil {
		return err
	}
	if len(p.Changes) == 0 {
		return refuse(NothingToDo, "permits", "no acquirer was specified")
	}
	type permitUpdate struct {
		raw    []byte
		permit *Permit
	}
	updates, newPermits := make([]permitUpdate, len(p.Changes)), 0
	for i := range p.Changes {
		change := &p.Changes[i]
		if products.Find(change.Product) == nil {
			return refuse(NotFound, "product", "there is no product %q; the products are %s", change.Product, products.ids())
		}
		if slices.ContainsFunc(p.Changes[:i], func(o PermitChange) bool { return o.Product == change.Product && o.Acquirer == change.Acquirer }) {
			return refuse(BadField, "acquirer", "%q is given twice for %s", change.Acquirer, change.Product)
		}
		permit, raw, err := s.loadPermit(change.Product, change.Acquirer)
		if err != nil {
			return err
		}
		if raw == nil || change.Act == GrantPermit {
			if err := codes.validateAcquirer(change.Acquirer, change.Act); err != nil {
				return err
			}
		}
		if err := permit.applyChange(change, s.now); err != nil {
			return err
		}
		if updates[i] = (permitUpdate{raw, permit}); raw == nil {
			newPermits++
		}
	}
	if n, err := s.Count(tablePermit); err != nil || n+newPermits > MaxPermits {
		if err == nil {
			err = refuse(TooMany, "permits", "the network can store at most %d permissions", MaxPermits)
		}
		return err
	}
	for _, c := range updates {
		if err := s.save(c.raw, c.permit); err != nil {
			return err
		}
	}
	return nil
}

// applyChange validates a change and applies it to the permission.
func (p *Permit) applyChange(c *PermitChange, now int64) error {
	state := p.StateAt(now)
	next, isPossible := c.Act.NextState(state, RoleHub)
	switch {
	case c.Act == AskPermit:
		return refuse(NotPermitted, "act", "requests cannot go into the ledger, because they would reveal the acquirer behind a pseudonym; send yours with risknet permit ask")
	case c.Act == 0 || c.Act >= permitActCount:
		return refuse(BadField, "act", "must be grant, refuse or revoke")
	case !isPossible:
		return refuse(NothingToDo, "act", "%s is not granted to %s, so nothing can be revoked; the state of the permission is %s", p.Product, p.Acquirer, state)
	case c.Act == GrantPermit && (c.Until <= now || c.Until > now+MaxPermitMillis):
		return refuse(BadExpiry, "until", "must be in the future, within three years")
	case c.Act == GrantPermit && c.Reason != 0, c.Act != GrantPermit && !c.Reason.Valid():
		return refuse(BadField, "reason", "a refusal or revocation requires a valid reason; a grant must have no reason")
	case c.Act != GrantPermit && c.Until != 0:
		return refuse(BadField, "until", "an expiry is allowed only when granting a permission")
	case c.Act == GrantPermit && state == PermitGranted && p.Until == c.Until && p.Reason == 0:
		return refuse(NothingToDo, "until", "%s is already granted to %s until that time", p.Product, p.Acquirer)
	}
	if c.Act != RefusePermit || state != PermitGranted { // a refused extension keeps the expiry
		p.Until = c.Until
	}
	p.State, p.Since, p.Reason = next, now, c.Reason
	return nil
}

// validateAcquirer refuses an acquirer that is not in the directory of institution codes. A grant
// also requires that the code is not retired.
func (c *InstitutionCodes) validateAcquirer(code string, act PermitAct) error {
	index := c.Find(1<<KindMerchant, code)
	switch {
	case index < 0:
		return refuse(NotFound, "acquirer", "no institution has the code %q for its merchants; add the code with risknet institution code add", code)
	case c.List[index].Code() != code:
		return refuse(BadField, "acquirer", "%q is an alias of %s; use that code instead", code, c.List[index].Code())
	case act == GrantPermit && c.List[index].Names[0].RetiredAt != 0:
		return refuse(Ended, "acquirer", "%s was retired; use the code that replaced it", code)
	}
	return nil
}

// validateRemovedCodes refuses to remove a code from the directory while the code has a granted
// permission. Otherwise the next institution to get that code would inherit the permission. next is
// the directory with the change applied.
func (s *stateMachine) validateRemovedCodes(next, change *InstitutionCodes) error {
	if s.net.Protocol < KindPermits.Protocol() {
		return nil
	}
	products, err := LoadProducts(s)
	if err != nil {
		return err
	}
	for i := range change.List {
		code := change.List[i].Code()
		if next.validateAcquirer(code, RevokePermit) == nil {
			continue
		}
		for _, product := range products.All() {
			permit, _, err := s.loadPermit(product.ID, code)
			if err != nil {
				return err
			}
			if permit.StateAt(s.now) == PermitGranted {
				return refuse(NotPermitted, "code", "%s is still permitted to use %s; first revoke the permission with risknet permit revoke", code, product.ID)
			}
		}
	}
	return nil
}
