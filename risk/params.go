package risk

import "crypto/ed25519"

// Algorithm is a signature scheme.
type Algorithm uint8

// Ed25519 is the one scheme of this protocol, verified as crypto/ed25519 does:
// without the cofactor and with S below the group order. A library with another
// rule would accept signatures that other replicas refuse. 2 is kept for SM2
// (GB/T 32918).
const Ed25519 Algorithm = 1

// PublicKey is a key that signs commands.
type PublicKey struct {
	Algorithm Algorithm
	Bytes     [ed25519.PublicKeySize]byte
}

// ID returns the first 16 bytes of the hash of algorithm and key.
func (k PublicKey) ID() ID {
	sum := hashUnder(domainKey, []byte{uint8(k.Algorithm)}, k.Bytes[:])
	return ID(sum[:16])
}

func (k PublicKey) appendTo(dst []byte) []byte {
	return append(append(dst, uint8(k.Algorithm)), k.Bytes[:]...)
}

func (r *reader) publicKey() PublicKey {
	k := PublicKey{Algorithm: Algorithm(r.u8())}
	r.fill(k.Bytes[:])
	if r.err == nil && k.Algorithm != Ed25519 {
		r.fail("has a key of algorithm %d; this protocol knows 1 (Ed25519)", k.Algorithm)
	}
	return k
}

func appendKeys(dst []byte, keys []PublicKey) []byte {
	dst = append(dst, uint8(len(keys)))
	for _, k := range keys {
		dst = k.appendTo(dst)
	}
	return dst
}

func (r *reader) keys() []PublicKey {
	n := int(r.u8())
	if n == 0 || n > MaxKeys {
		r.fail("has %d keys; 1 to %d are allowed", n, MaxKeys)
		return nil
	}
	keys := make([]PublicKey, n)
	for i := range keys {
		keys[i] = r.publicKey()
	}
	return keys
}

// InstitutionRole is the role of an institution in the network.
type InstitutionRole uint8

// The roles of institutions.
const (
	RoleHub InstitutionRole = 1 + iota
	RoleMember
	RoleAuditor
	institutionRoles
)

var institutionRoleNames = [institutionRoles]string{RoleHub: "hub", RoleMember: "member", RoleAuditor: "auditor"}

func (r InstitutionRole) String() string {
	return nameOf(institutionRoleNames[:], uint8(r), "institution role")
}

// Valid reports whether this protocol knows the role.
func (r InstitutionRole) Valid() bool { return r > 0 && r < institutionRoles }

// ParseInstitutionRole reads a role's name.
func ParseInstitutionRole(name string) (InstitutionRole, error) {
	n, err := parseName(institutionRoleNames[:], name, "role")
	return InstitutionRole(n), err
}

// Stage says how far the admission of an institution has come. Under protocol 1, an institution is
// live as soon as it is admitted.
type Stage uint8

// The stages.
const (
	StageApplied     Stage = 1
	StageVetted      Stage = 2 // 机构准入
	StageSandbox     Stage = 3 // 联调测试
	StageShadow      Stage = 4 // 生产验证
	StageSigned      Stage = 5 // 协议签约
	StageLive        Stage = 6
	StageQuarantined Stage = 7
	StageSuspended   Stage = 8
	StageExited      Stage = 9
)

var stageNames = [...]string{StageApplied: "applied", StageVetted: "vetted", StageSandbox: "sandbox",
	StageShadow: "shadow", StageSigned: "signed", StageLive: "live", StageQuarantined: "quarantined",
	StageSuspended: "suspended", StageExited: "exited"}

func (s Stage) String() string { return nameOf(stageNames[:], uint8(s), "stage") }

// ParseStage reads a stage's name.
func ParseStage(name string) (Stage, error) {
	n, err := parseName(stageNames[:], name, "stage")
	return Stage(n), err
}

// Suffrage says whether a node counts in raft's quorum.
type Suffrage uint8

// The suffrages.
const (
	Voter    Suffrage = 1
	NonVoter Suffrage = 2
)

var suffrageNames = [...]string{Voter: "voter", NonVoter: "nonvoter"}

func (s Suffrage) String() string { return nameOf(suffrageNames[:], uint8(s), "suffrage") }

// Valid reports whether this protocol knows the suffrage.
func (s Suffrage) Valid() bool { return s == Voter || s == NonVoter }

// ParseSuffrage reads a suffrage's name.
func ParseSuffrage(name string) (Suffrage, error) {
	n, err := parseName(suffrageNames[:], name, "suffrage")
	return Suffrage(n), err
}

// FoundNetwork founds a network. At least Threshold of its hub keys must sign it. The id of the command is
// the id of the network. The hub is the first institution.
//
//	text name | text origin | u32 protocol | u8 threshold | keys |
//	hub commitment 32 | epoch key commitment 32
type FoundNetwork struct {
	Name          string // the network's name
	Origin        string // the ledger's origin line (C2SP tlog-checkpoint)
	Protocol      uint32
	Threshold     uint8
	HubKeys       []PublicKey
	HubCommitment Hash // see [CommitInstitution]
	EpochKey      Hash // commitment to the token key of epoch 1
}

// Admit admits an institution at once. The other institutions see its reporting id. Its name is
// hidden in the commitment, which the hub opens only to the auditor.
//
//	reporter 16 | u8 role | commitment 32 | keys
type Admit struct {
	Reporter   ID
	Role       InstitutionRole
	Commitment Hash
	Keys       []PublicKey
}

// AddKey adds a key to an institution. The old keys stay valid until they are retired, so that both
// can be used during a change.
//
//	reporter 16 | key
type AddKey struct {
	Reporter ID
	Key      PublicKey
}

// RetireKey retires a key, at once or at a later time.
//
//	reporter 16 | key 16 | i64 at
type RetireKey struct {
	Reporter ID
	Key      ID
	At       int64 // zero means at once
}

// NodeRecord describes a node. As a command of [KindPutNode], it adds the node or replaces its
// record.
//
//	node 16 | text name | text institution | text raft | text api | text http |
//	u8 suffrage | log key 33
type NodeRecord struct {
	Node        ID
	Name        string
	Institution string
	Raft        string // host:port
	API         string
	HTTP        string
	Suffrage    Suffrage
	LogKey      PublicKey // signs this node's checkpoints
}

// RemoveNode removes a node from the network.
//
//	node 16
type RemoveNode struct{ Node ID }

// Listings reports, lifts, suspends and resumes listings, each with an item. It has no fields.
type Listings struct{}

// PublishRules publishes a rule set. Its source is the body of the only item.
//
//	hash 32
type PublishRules struct{ Hash Hash }

// ActivateRules activates a published rule set.
//
//	u32 version
type ActivateRules struct{ Version uint32 }

// RollbackRules brings back the rule set that was active before From. From must be the active one.
// So if two operators send the command at the same time, it undoes only one change.
//
//	u32 from
type RollbackRules struct{ From uint32 }

// OpenEpoch starts to use a new token key beside the old one.
//
//	u32 epoch | commitment 32
type OpenEpoch struct {
	Epoch      Epoch
	Commitment Hash
}

// CloseEpoch ends the use of a token key.
//
//	u32 epoch
type CloseEpoch struct{ Epoch Epoch }

// RaiseProtocol raises the protocol of the network. Programs that do not know the new protocol
// stop.
//
//	u32 version
type RaiseProtocol struct{ Version uint32 }

// ResetTime sets the network's time back after a wrong clock has moved it ahead. From then on,
// commands that were signed at or before the new time are refused. Their outcomes may have been
// forgotten while the time was ahead, so they could be applied twice.
//
//	i64 time | u32 count
type ResetTime struct {
	Time  int64
	Count uint32 // number of earlier resets, so that none is applied twice
}

// Kind returns [KindFoundNetwork].
func (*FoundNetwork) Kind() CommandKind  { return KindFoundNetwork }
func (*Admit) Kind() CommandKind         { return KindAdmit }
func (*AddKey) Kind() CommandKind        { return KindAddKey }
func (*RetireKey) Kind() CommandKind     { return KindRetireKey }
func (*NodeRecord) Kind() CommandKind    { return KindPutNode }
func (*RemoveNode) Kind() CommandKind    { return KindRemoveNode }
func (*Listings) Kind() CommandKind      { return KindListings }
func (*PublishRules) Kind() CommandKind  { return KindPublishRules }
func (*ActivateRules) Kind() CommandKind { return KindActivateRules }
func (*RollbackRules) Kind() CommandKind { return KindRollbackRules }
func (*OpenEpoch) Kind() CommandKind     { return KindOpenEpoch }
func (*CloseEpoch) Kind() CommandKind    { return KindCloseEpoch }
func (*RaiseProtocol) Kind() CommandKind { return KindRaiseProtocol }
func (*ResetTime) Kind() CommandKind     { return KindResetTime }

func (p *FoundNetwork) appendTo(dst []byte) []byte {
	dst = putText(putText(dst, p.Name), p.Origin)
	dst = append(putU32(dst, p.Protocol), p.Threshold)
	dst = appendKeys(dst, p.HubKeys)
	return append(append(dst, p.HubCommitment[:]...), p.EpochKey[:]...)
}

func (p *Admit) appendTo(dst []byte) []byte {
	dst = append(append(dst, p.Reporter[:]...), uint8(p.Role))
	return appendKeys(append(dst, p.Commitment[:]...), p.Keys)
}

func (p *AddKey) appendTo(dst []byte) []byte {
	return p.Key.appendTo(append(dst, p.Reporter[:]...))
}

func (p *RetireKey) appendTo(dst []byte) []byte {
	return putI64(append(append(dst, p.Reporter[:]...), p.Key[:]...), p.At)
}

func (p *NodeRecord) appendTo(dst []byte) []byte {
	dst = append(dst, p.Node[:]...)
	for _, text := range []string{p.Name, p.Institution, p.Raft, p.API, p.HTTP} {
		dst = putText(dst, text)
	}
	return p.LogKey.appendTo(append(dst, uint8(p.Suffrage)))
}

func (p *RemoveNode) appendTo(dst []byte) []byte    { return append(dst, p.Node[:]...) }
func (p *Listings) appendTo(dst []byte) []byte      { return dst }
func (p *PublishRules) appendTo(dst []byte) []byte  { return append(dst, p.Hash[:]...) }
func (p *ActivateRules) appendTo(dst []byte) []byte { return putU32(dst, p.Version) }
func (p *RollbackRules) appendTo(dst []byte) []byte { return putU32(dst, p.From) }
func (p *OpenEpoch) appendTo(dst []byte) []byte {
	return append(putU32(dst, uint32(p.Epoch)), p.Commitment[:]...)
}
func (p *CloseEpoch) appendTo(dst []byte) []byte    { return putU32(dst, uint32(p.Epoch)) }
func (p *RaiseProtocol) appendTo(dst []byte) []byte { return putU32(dst, p.Version) }
func (p *ResetTime) appendTo(dst []byte) []byte     { return putU32(putI64(dst, p.Time), p.Count) }

func (p *FoundNetwork) read(r *reader) {
	p.Name, p.Origin, p.Protocol, p.Threshold = r.text(MaxNameBytes), r.text(MaxNameBytes), r.u32(), r.u8()
	p.HubKeys, p.HubCommitment, p.EpochKey = r.keys(), r.hash(), r.hash()
}

func (p *Admit) read(r *reader) {
	p.Reporter, p.Role, p.Commitment, p.Keys = r.id(), InstitutionRole(r.u8()), r.hash(), r.keys()
}

func (p *NodeRecord) read(r *reader) {
	p.Node, p.Name, p.Institution = r.id(), r.text(MaxNameBytes), r.text(MaxNameBytes)
	p.Raft, p.API, p.HTTP = r.text(MaxNameBytes), r.text(MaxNameBytes), r.text(MaxNameBytes)
	p.Suffrage, p.LogKey = Suffrage(r.u8()), r.publicKey()
}

func (p *AddKey) read(r *reader)        { p.Reporter, p.Key = r.id(), r.publicKey() }
func (p *RetireKey) read(r *reader)     { p.Reporter, p.Key, p.At = r.id(), r.id(), r.i64() }
func (p *RemoveNode) read(r *reader)    { p.Node = r.id() }
func (p *Listings) read(*reader)        {}
func (p *PublishRules) read(r *reader)  { p.Hash = r.hash() }
func (p *ActivateRules) read(r *reader) { p.Version = r.u32() }
func (p *RollbackRules) read(r *reader) { p.From = r.u32() }
func (p *OpenEpoch) read(r *reader)     { p.Epoch, p.Commitment = Epoch(r.u32()), r.hash() }
func (p *CloseEpoch) read(r *reader)    { p.Epoch = Epoch(r.u32()) }
func (p *RaiseProtocol) read(r *reader) { p.Version = r.u32() }
func (p *ResetTime) read(r *reader)     { p.Time, p.Count = r.i64(), r.u32() }

// CommitInstitution returns a commitment to the name of an institution, which does not reveal the
// name. The salt is random. The hub and the auditor know it.
func CommitInstitution(salt [16]byte, reporter ID, name string) Hash {
	return hashUnder(domainInstitution, salt[:], reporter[:], []byte(name))
}

// CommitEpochKey returns the commitment to a token key, which is in the ledger.
func CommitEpochKey(secret [32]byte) Hash { return hashUnder(domainEpoch, secret[:]) }
