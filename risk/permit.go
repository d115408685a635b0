package risk

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/i18n"
)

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
			return refuse(BadField, "acquirer", "%q is specified twice for %s", change.Acquirer, change.Product)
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

// PermitReason is the reason why an acquirer's permission to use a product was refused or revoked.
// It is a code rather than free text, because nothing can be removed from the ledger.
type PermitReason uint8

// The reasons. [PermitReason.NextStep] returns the remedy for each.
const (
	NotConnected      PermitReason = 1 // not connected to the network in production
	AgreementMissing  PermitReason = 2
	TestsMissing      PermitReason = 3
	PapersMissing     PermitReason = 4 // documents are missing
	FraudTooHigh      PermitReason = 5
	FindingsOpen      PermitReason = 6 // inspection findings or complaints are unresolved
	NotInStanding     PermitReason = 7 // the institution is quarantined or suspended
	NotOffered        PermitReason = 8
	GivenBack         PermitReason = 9 // the acquirer gave up the permission
	permitReasonCount PermitReason = 10
)

var permitReasonNames = [permitReasonCount]string{NotConnected: "not_connected", AgreementMissing: "agreement_missing", TestsMissing: "tests_missing",
	PapersMissing: "papers_missing", FraudTooHigh: "fraud_too_high", FindingsOpen: "findings_open", NotInStanding: "not_in_standing",
	NotOffered: "not_offered", GivenBack: "given_back"}

// permitNextSteps holds the texts of [PermitReason.NextStep].
var permitNextSteps = [permitReasonCount]i18n.Text{
	NotConnected:     i18n.Textf("connect your production systems to the risk-sharing network, then ask again"),
	AgreementMissing: i18n.Textf("sign the agreement of the product, then ask again"),
	TestsMissing:     i18n.Textf("pass the tests of the product with its owner, then ask again"),
	PapersMissing:    i18n.Textf("send the missing papers to the hub, then ask again"),
	FraudTooHigh:     i18n.Textf("bring down the fraud among your merchants, then ask again"),
	FindingsOpen:     i18n.Textf("resolve the open inspection findings and the complaints about your merchants, then ask again"),
	NotInStanding:    i18n.Textf("the institution is quarantined or suspended; ask again when it is live"),
	NotOffered:       i18n.Textf("the owner of the product does not offer it to this acquirer; talk to the owner"),
	GivenBack:        i18n.Textf("the acquirer gave up the permission, and may ask again at any time"),
}

func (r PermitReason) String() string { return nameOf(permitReasonNames[:], uint8(r), "reason") }

// Valid reports whether r is a known reason.
func (r PermitReason) Valid() bool { return r > 0 && r < permitReasonCount }

// ParsePermitReason reads a reason's name.
func ParsePermitReason(name string) (PermitReason, error) {
	n, err := parseName(permitReasonNames[:], name, "reason")
	return PermitReason(n), err
}

// PermitReasons returns all reasons in ascending order.
func PermitReasons() (all []PermitReason) {
	for r := PermitReason(1); r.Valid(); r++ {
		all = append(all, r)
	}
	return all
}

// NextStep returns the next step for the acquirer, in English and Chinese.
func (r PermitReason) NextStep() (english, chinese string) {
	if !r.Valid() {
		return "", ""
	}
	return permitNextSteps[r].String(), permitNextSteps[r].Chinese()
}

// Product is a payment product, such as palm payment. An acquirer needs a [Permit] to offer it to
// its merchants.
type Product struct {
	ID            string // as in rules and commands, such as "app"
	Name, Chinese string
}

// builtInProducts exist in every network. Their ids are part of the protocol, so changing this list
// requires a new protocol version. The network's operator (the hub) can add other products at any
// time.
var builtInProducts = []Product{
	{"app", "App payment", "App 支付"},
	{"pay_score", "Pay score", "支付分"},
	{"palm", "Palm payment", "刷掌支付"},
}

// Products holds the products that the hub added. The record's byte layout is:
//
//	key:   'G'
//	value: as in [SetProducts]
type Products struct {
	Entered []Product // the added products, sorted by id
}

// SetProducts adds products, or renames products that were added earlier. Products cannot be
// removed, because a later product with the same id would inherit their permissions. The command's
// byte layout is:
//
//	u16 n { text id | text name | text chinese }
type SetProducts struct{ Products []Product }

// Kind returns [KindSetProducts].
func (*SetProducts) Kind() CommandKind { return KindSetProducts }

func (p *SetProducts) appendTo(dst []byte) []byte { return appendProducts(dst, p.Products) }
func (p *SetProducts) read(r *reader)             { p.Products = readProducts(r) }

func (*Products) key() []byte                  { return []byte{tableProducts} }
func (p *Products) appendTo(dst []byte) []byte { return appendProducts(dst, p.Entered) }
func (p *Products) read(r *reader)             { p.Entered = readProducts(r) }

func appendProducts(dst []byte, list []Product) []byte {
	dst = putU16(dst, uint16(len(list)))
	for _, p := range list {
		dst = putText(putText(putText(dst, p.ID), p.Name), p.Chinese)
	}
	return dst
}

func readProducts(r *reader) []Product {
	list := make([]Product, r.count(MaxProducts, 6))
	for i := range list {
		list[i] = Product{ID: r.text(MaxProductIDBytes), Name: r.text(MaxNameBytes), Chinese: r.text(MaxNameBytes)}
	}
	return list
}

// LoadProducts reads the products that the hub has added.
func LoadProducts(st State) (*Products, error) {
	p := &Products{}
	_, err := (&stateMachine{State: st}).load(p.key(), p.read)
	return p, err
}

// All returns the built-in products, followed by the products that the hub has added.
func (p *Products) All() []Product { return slices.Concat(builtInProducts, p.Entered) }

// Find returns the product with an id, or nil if there is none.
func (p *Products) Find(id string) *Product {
	for _, product := range p.All() {
		if product.ID == id {
			return &product
		}
	}
	return nil
}

// ids returns the ids of all products, for error texts.
func (p *Products) ids() string {
	var ids []string
	for _, product := range p.All() {
		ids = append(ids, product.ID)
	}
	return strings.Join(ids, ", ")
}

// validate returns an error if the product cannot be added. No id may be a substring of another,
// because risk rules receive all of an acquirer's product ids in one string and search it.
func (p *Products) validate(product *Product) error {
	isInvalidRune := func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	switch {
	case product.ID == "" || strings.ContainsFunc(product.ID, isInvalidRune):
		return refuse(BadField, "id", "%q must consist of lowercase letters, digits and underscores, such as mini_program", product.ID)
	case product.Name == "" || product.Chinese == "" || strings.ContainsFunc(product.Name+product.Chinese, unicode.IsControl):
		return refuse(BadField, "name", "product %s needs an English name and a Chinese name, each on a single line", product.ID)
	}
	for i, other := range p.All() {
		switch {
		case other.ID == product.ID && i < len(builtInProducts):
			return refuse(AlreadyExists, "id", "%s is a built-in product; its names cannot be changed", product.ID)
		case other.ID != product.ID && (strings.Contains(other.ID, product.ID) || strings.Contains(product.ID, other.ID)):
			return refuse(BadField, "id", "rules could not distinguish %s from %s, because one id contains the other; choose another id", product.ID, other.ID)
		}
	}
	return nil
}

func (p *SetProducts) apply(s *stateMachine) error {
	next := &Products{}
	raw, err := s.load(next.key(), next.read)
	if err != nil {
		return err
	}
	previous := slices.Clone(next.Entered)
	for i := range p.Products {
		product := &p.Products[i]
		if err := next.validate(product); err != nil {
			return err
		}
		index, found := slices.BinarySearchFunc(next.Entered, product.ID, func(o Product, id string) int { return strings.Compare(o.ID, id) })
		if found {
			next.Entered[index] = *product
		} else {
			next.Entered = slices.Insert(next.Entered, index, *product)
		}
	}
	switch {
	case slices.Equal(previous, next.Entered):
		return refuse(NothingToDo, "products", "all of these products already exist")
	case len(next.All()) > MaxProducts:
		return refuse(TooMany, "products", "there would be %d products; at most %d are allowed", len(next.All()), MaxProducts)
	}
	return s.save(raw, next)
}
