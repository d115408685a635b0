package risk

import "encoding/binary"

// A record is a key-value pair in the replicated state. Nodes compare a digest over all records, so
// the byte layouts of records are part of the protocol. The first byte of a key identifies the
// record's table. The comment of each record type describes its key and its value. All times are in
// Unix milliseconds.
type record interface {
	key() []byte
	appendTo(dst []byte) []byte
}

// These constants identify the tables. Each is the first byte of the keys in its table.
const (
	tableNetwork        = 'n'
	tableClock          = 't'
	tableEpochs         = 'e'
	tableRulesHead      = 'h'
	tableScopes         = 's'
	tableInstitution    = 'i'
	tableKey            = 'k'
	tableNode           = 'o'
	tableRuleSet        = 'r'
	tableListing        = 'l'
	tableCommandOutcome = 'c'
	tableRevocation     = 'v' // this and the next five exist from protocol 2 on
	tableReputation     = 'u'
	tablePolicy         = 'w'
	tableMaxLifetimes   = 'd'
	tableMeasure        = 'y'
	tableProtection     = 'p'

	tableInstitutionCodes = 'j' // this group exists from protocol 3 on
	tableTextRecord       = 'C'

	tableSuspension = 'S' // from protocol 4 on

	tableRulesActivation = 'R' // from protocol 5 on

	tableComplaint          = 'K' // this group exists from protocol 6 on
	tableOpenComplaintCount = 'Q'
	tableHolidays           = 'D'
	tableSealingKey         = 'E'
	tableFinding            = 'F'

	tablePermit    = 'A' // this group exists from protocol 7 on
	tableProducts  = 'G'
	tableClosedDay = 'M'

	tableEarlierVersion = 'B' // this group exists from protocol 8 on
	tableStagedRules    = 'T'
	tableFormerPolicy   = 'W'
	tableLinks          = 'L'

	tableOlderErrors = 'U' // this group exists from protocol 9 on
	tableOpenImports = 'I'

	tableWitnesses = 'V' // from protocol 11 on
)

// The same table bytes, exported for packages that store the records.
const (
	TableInstitutions    = tableInstitution
	TableKeys            = tableKey
	TableNetwork         = tableNetwork
	TableNodes           = tableNode
	TableRuleSets        = tableRuleSet
	TableListings        = tableListing
	TableCommandOutcomes = tableCommandOutcome
	TableScopes          = tableScopes
	TableEpochs          = tableEpochs
	TableRulesHead       = tableRulesHead
	TableRevocations     = tableRevocation
	TableReputations     = tableReputation
	TablePolicy          = tablePolicy
	TableMaxLifetimes    = tableMaxLifetimes
	TableActs            = tableMeasure // see [MeasureRecord]
	TableProtections     = tableProtection

	TableInstitutionCodes = tableInstitutionCodes
	TableTextRecords      = tableTextRecord

	TableSuspensions = tableSuspension

	TableRulesActivation = tableRulesActivation

	TableComplaints          = tableComplaint
	TableOpenComplaintCounts = tableOpenComplaintCount
	TableHolidays            = tableHolidays
	TableFindings            = tableFinding
	TableSealingKeys         = tableSealingKey

	TablePermits  = tablePermit
	TableProducts = tableProducts

	TableDaysClosed = tableClosedDay

	TableEarlierVersions = tableEarlierVersion
	TableStagedRules     = tableStagedRules
	TableFormerPolicy    = tableFormerPolicy
	TableLinks           = tableLinks

	TableWitnesses = tableWitnesses
)

// Network holds the settings of the network. The [FoundNetwork] command sets them, and later
// commands can change some of them. Hub is the institution that operates the network. Threshold is
// the number of hub keys that must sign an important command.
//
//	key:   'n'
//	value: id 32 | text name | text origin | u32 protocol | u8 threshold | hub 16 |
//	       u16 voters | u32 resets
type Network struct {
	ID        Hash
	Name      string
	Origin    string
	Protocol  uint32
	Threshold uint8
	Hub       ID
	Voters    uint16
	Resets    uint32
}

// Clock holds the network's time. Time is the latest time of any accepted command. Floor is the
// latest time to which any [ResetTime] command has set the clock back. Commands signed at or before
// Floor are refused. Their [CommandOutcome] may have been removed while the clock was ahead, so
// they could otherwise be applied twice.
//
//	key:   't'
//	value: i64 time | i64 floor
type Clock struct{ Time, Floor int64 }

// Epochs lists the token keys in use, oldest first. A token key is the secret with which
// identifiers are hashed. The record holds only the number and a hash of each key.
//
//	key:   'e'
//	value: u8 count { u32 epoch | commitment 32 }
type Epochs struct{ Live []OpenEpoch }

// RulesHead holds the version of the newest rule set and the version of the active rule set.
//
//	key:   'h'
//	value: u32 last | u32 active
type RulesHead struct{ Last, Active uint32 }

// Scopes counts the listings and protections for each [Scope], such as an IP prefix length. A
// payment check looks up only the scopes that are in use.
//
// Since is the ledger size when the token settings last changed. These settings are the scopes in
// use, the token keys and the institution codes. A client that computed its tokens from an older
// state may lack tokens that a check needs.
//
//	key:   's'
//	value: u64 since | u16 count { u8 family | u8 length | u64 listings }
type Scopes struct {
	Since  uint64
	Counts []ScopeCount
}

// ScopeCount is the number of listings and protections with one scope.
type ScopeCount struct {
	Scope    Scope
	Listings uint64
}

// Institution is the record of a participant in the network. Reporter is its pseudonymous id, and
// Commitment is a salted hash of its name.
//
//	key:   'i' | reporter 16
//	value: u8 role | u8 stage | u8 purposes | commitment 32 | u8 keys | i64 admitted
type Institution struct {
	Reporter   ID
	Role       InstitutionRole
	Stage      Stage
	Purposes   Purpose // permitted uses of shared data
	Commitment Hash
	Keys       uint8 // number of keys that are not retired
	AdmittedAt int64
}

// AuthorKey is the record of a key with which an institution signs commands.
//
//	key:   'k' | reporter 16 | key id 16
//	value: u8 algorithm | public 32 | i64 from | i64 retired
type AuthorKey struct {
	Reporter  ID
	Public    PublicKey
	From      int64
	RetiredAt int64 // zero if no retirement has been set
}

// RuleSet is the record of a published rule set. The source text of the rules is not in the record.
// It is the [Body] of the item that published the set.
//
//	key:   'r' | u32 version
//	value: hash 32 | author 16 | i64 published | u8 state | u64 leaf | commitment 32 |
//	       u32 previous
type RuleSet struct {
	Version     uint32
	Hash        Hash
	Author      ID
	PublishedAt int64
	State       RuleSetState
	Leaf        uint64
	Commitment  Hash
	Previous    uint32 // version of the rule set that this set replaced
}

// RuleSetState is the state of a rule set.
type RuleSetState uint8

// The states of a rule set.
const (
	RulesPublished RuleSetState = 1 + iota
	RulesActive
	RulesSuperseded
	RulesRolledBack
	ruleSetStateCount
)

var ruleSetStateNames = [ruleSetStateCount]string{
	RulesPublished: "published", RulesActive: "active",
	RulesSuperseded: "superseded", RulesRolledBack: "rolled_back",
}

func (s RuleSetState) String() string { return nameOf(ruleSetStateNames[:], uint8(s), "state") }

// CommandOutcome is the stored result of a command. It is kept until the command expires at
// NotAfter. If the same command arrives again, the sender gets this result, and the command is not
// applied twice.
//
//	key:   'c' | id 32
//	value: u64 leaf | i64 not_after | u8 refusal | outcomes
type CommandOutcome struct {
	ID       Hash
	Leaf     uint64
	NotAfter int64
	Refusal  Refusal
	Outcomes []Outcome
}

func (*Network) key() []byte   { return []byte{tableNetwork} }
func (*Clock) key() []byte     { return []byte{tableClock} }
func (*Epochs) key() []byte    { return []byte{tableEpochs} }
func (*RulesHead) key() []byte { return []byte{tableRulesHead} }
func (*Scopes) key() []byte    { return []byte{tableScopes} }

func keyOf(table byte, parts ...[]byte) []byte {
	key := append(make([]byte, 0, 33), table)
	for _, part := range parts {
		key = append(key, part...)
	}
	return key
}

func (i *Institution) key() []byte { return keyOf(tableInstitution, i.Reporter[:]) }
func (k *AuthorKey) key() []byte {
	id := k.Public.ID()
	return keyOf(tableKey, k.Reporter[:], id[:])
}
func (p *NodeRecord) key() []byte     { return keyOf(tableNode, p.Node[:]) }
func (s *RuleSet) key() []byte        { return putU32([]byte{tableRuleSet}, s.Version) }
func (m *CommandOutcome) key() []byte { return keyOf(tableCommandOutcome, m.ID[:]) }

func (n *Network) appendTo(dst []byte) []byte {
	dst = putText(putText(append(dst, n.ID[:]...), n.Name), n.Origin)
	dst = append(append(putU32(dst, n.Protocol), n.Threshold), n.Hub[:]...)
	return putU32(putU16(dst, n.Voters), n.Resets)
}

func (n *Network) read(r *reader) {
	n.ID, n.Name, n.Origin = r.hash(), r.text(MaxNameBytes), r.text(MaxNameBytes)
	n.Protocol, n.Threshold, n.Hub = r.u32(), r.u8(), r.id()
	n.Voters, n.Resets = r.u16(), r.u32()
}

func (c *Clock) appendTo(dst []byte) []byte { return putI64(putI64(dst, c.Time), c.Floor) }
func (c *Clock) read(r *reader)             { c.Time, c.Floor = r.i64(), r.i64() }

func (e *Epochs) appendTo(dst []byte) []byte {
	dst = append(dst, uint8(len(e.Live)))
	for i := range e.Live {
		dst = e.Live[i].appendTo(dst)
	}
	return dst
}

func (e *Epochs) read(r *reader) {
	e.Live = make([]OpenEpoch, int(r.u8()))
	for i := range e.Live {
		e.Live[i].read(r)
	}
}

func (h *RulesHead) appendTo(dst []byte) []byte { return putU32(putU32(dst, h.Last), h.Active) }
func (h *RulesHead) read(r *reader)             { h.Last, h.Active = r.u32(), r.u32() }

func (s *Scopes) appendTo(dst []byte) []byte {
	dst = putU16(putU64(dst, s.Since), uint16(len(s.Counts)))
	for _, c := range s.Counts {
		dst = putU64(append(dst, uint8(c.Scope.Family), c.Scope.Length), c.Listings)
	}
	return dst
}

func (s *Scopes) read(r *reader) {
	s.Since = r.u64()
	s.Counts = make([]ScopeCount, r.count(512, 10)) // at most 512 scopes of 10 bytes each
	for i := range s.Counts {
		s.Counts[i] = ScopeCount{Scope: r.scope(), Listings: r.u64()}
	}
}

func (i *Institution) appendTo(dst []byte) []byte {
	dst = append(append(dst, uint8(i.Role), uint8(i.Stage), uint8(i.Purposes)), i.Commitment[:]...)
	return putI64(append(dst, i.Keys), i.AdmittedAt)
}

func (i *Institution) read(r *reader) {
	i.Role, i.Stage, i.Purposes = InstitutionRole(r.u8()), Stage(r.u8()), Purpose(r.u8())
	i.Commitment, i.Keys, i.AdmittedAt = r.hash(), r.u8(), r.i64()
}

func (k *AuthorKey) appendTo(dst []byte) []byte {
	return putI64(putI64(k.Public.appendTo(dst), k.From), k.RetiredAt)
}

func (k *AuthorKey) read(r *reader) {
	k.Public, k.From, k.RetiredAt = r.publicKey(), r.i64(), r.i64()
}

// InUse reports whether the key is valid for signing at the given time.
func (k *AuthorKey) InUse(at int64) bool { return k.RetiredAt == 0 || at < k.RetiredAt }

func (s *RuleSet) appendTo(dst []byte) []byte {
	dst = append(append(dst, s.Hash[:]...), s.Author[:]...)
	dst = append(putI64(dst, s.PublishedAt), uint8(s.State))
	return putU32(append(putU64(dst, s.Leaf), s.Commitment[:]...), s.Previous)
}

func (s *RuleSet) read(r *reader) {
	s.Hash, s.Author, s.PublishedAt, s.State = r.hash(), r.id(), r.i64(), RuleSetState(r.u8())
	s.Leaf, s.Commitment, s.Previous = r.u64(), r.hash(), r.u32()
}

func (m *CommandOutcome) appendTo(dst []byte) []byte {
	dst = append(putI64(putU64(dst, m.Leaf), m.NotAfter), uint8(m.Refusal))
	return appendOutcomes(dst, m.Outcomes)
}

func (m *CommandOutcome) read(r *reader) {
	m.Leaf, m.NotAfter, m.Refusal, m.Outcomes = r.u64(), r.i64(), Refusal(r.u8()), r.outcomes()
}

// ReadInstitution decodes the record of an institution.
func ReadInstitution(key, value []byte) (*Institution, error) {
	i := &Institution{Reporter: ID(key[1:])}
	return i, readRecord(value, i.read)
}

// ReadAuthorKey decodes the record of an author's key.
func ReadAuthorKey(key, value []byte) (*AuthorKey, error) {
	k := &AuthorKey{Reporter: ID(key[1:17])}
	return k, readRecord(value, k.read)
}

// ReadNode decodes the record of a node.
func ReadNode(value []byte) (*NodeRecord, error) {
	node := &NodeRecord{}
	return node, readRecord(value, node.read)
}

// ReadRuleSet decodes the record of a rule set.
func ReadRuleSet(key, value []byte) (*RuleSet, error) {
	s := &RuleSet{Version: binary.BigEndian.Uint32(key[1:])}
	return s, readRecord(value, s.read)
}

func readRecord(value []byte, read func(*reader)) error {
	r := readerOf("record", value)
	read(r)
	return r.done()
}
