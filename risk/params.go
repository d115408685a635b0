package risk

import "crypto/ed25519"

// Algorithm is a signature scheme.
type Algorithm uint8

// Ed25519 is the only supported signature scheme. Signatures must be verified as crypto/ed25519
// verifies them: without the cofactor, and with S below the group order. A node whose library
// follows other rules would accept signatures that the other nodes refuse. The number 2 is reserved
// for SM2 (GB/T 32918).
const Ed25519 Algorithm = 1

// PublicKey is the public half of a key that signs commands.
type PublicKey struct {
	Algorithm Algorithm
	Bytes     [ed25519.PublicKeySize]byte
}

// ID returns the first 16 bytes of the hash of the algorithm and the key.
func (k PublicKey) ID() ID {
	sum := hashWithDomain(domainKey, []byte{uint8(k.Algorithm)}, k.Bytes[:])
	return ID(sum[:16])
}

func (k PublicKey) appendTo(dst []byte) []byte {
	return append(append(dst, uint8(k.Algorithm)), k.Bytes[:]...)
}

func (r *reader) publicKey() PublicKey {
	k := PublicKey{Algorithm: Algorithm(r.u8())}
	r.fill(k.Bytes[:])
	if r.err == nil && k.Algorithm != Ed25519 {
		r.fail("a key uses algorithm %d; only algorithm 1 (Ed25519) is supported", k.Algorithm)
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
		r.fail("found %d keys; 1 to %d are allowed", n, MaxKeys)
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

// The roles of institutions. The hub operates the network. A member reports listings, which are
// entries on a [List]. An auditor reads and verifies everything, and reports nothing.
const (
	RoleHub InstitutionRole = 1 + iota
	RoleMember
	RoleAuditor
	institutionRoleCount
)

var institutionRoleNames = [institutionRoleCount]string{RoleHub: "hub", RoleMember: "member", RoleAuditor: "auditor"}

func (r InstitutionRole) String() string {
	return nameOf(institutionRoleNames[:], uint8(r), "institution role")
}

// Valid reports whether r is a known role.
func (r InstitutionRole) Valid() bool { return r > 0 && r < institutionRoleCount }

// ParseInstitutionRole parses the name of a role, such as "member".
func ParseInstitutionRole(name string) (InstitutionRole, error) {
	n, err := parseName(institutionRoleNames[:], name, "role")
	return InstitutionRole(n), err
}

// Stage is the step that an institution has reached in its admission to the network. In protocol
// version 1, an institution is live as soon as it is admitted.
type Stage uint8

// The stages.
const (
	StageApplied     Stage = 1
	StageVetted      Stage = 2 // the hub has vetted the application (机构准入)
	StageSandbox     Stage = 3 // integration testing (联调测试)
	StageShadow      Stage = 4 // runs a node, but does not act on the results (生产验证)
	StageSigned      Stage = 5 // the agreement is signed (协议签约)
	StageLive        Stage = 6
	StageQuarantined Stage = 7
	StageSuspended   Stage = 8
	StageExited      Stage = 9
)

var stageNames = [...]string{StageApplied: "applied", StageVetted: "vetted", StageSandbox: "sandbox",
	StageShadow: "shadow", StageSigned: "signed", StageLive: "live", StageQuarantined: "quarantined",
	StageSuspended: "suspended", StageExited: "exited"}

func (s Stage) String() string { return nameOf(stageNames[:], uint8(s), "stage") }

// ParseStage parses the name of a stage, such as "live".
func ParseStage(name string) (Stage, error) {
	n, err := parseName(stageNames[:], name, "stage")
	return Stage(n), err
}

// Suffrage specifies whether a node has a vote in Raft, and so counts toward the quorum.
type Suffrage uint8

// The values of Suffrage.
const (
	Voter    Suffrage = 1
	NonVoter Suffrage = 2
)

var suffrageNames = [...]string{Voter: "voter", NonVoter: "nonvoter"}

func (s Suffrage) String() string { return nameOf(suffrageNames[:], uint8(s), "suffrage") }

// Valid reports whether s is Voter or NonVoter.
func (s Suffrage) Valid() bool { return s == Voter || s == NonVoter }

// ParseSuffrage parses "voter" or "nonvoter".
func ParseSuffrage(name string) (Suffrage, error) {
	n, err := parseName(suffrageNames[:], name, "suffrage")
	return Suffrage(n), err
}

// FoundNetwork is the command that creates a network, with the hub as its first institution. At
// least Threshold of the HubKeys must sign it. The id of this command becomes the id of the
// network. The byte layout is:
//
//	text name | text origin | u32 protocol | u8 threshold | keys |
//	hub commitment 32 | epoch key commitment 32
type FoundNetwork struct {
	Name          string
	Origin        string // the ledger's origin line (C2SP tlog-checkpoint)
	Protocol      uint32
	Threshold     uint8
	HubKeys       []PublicKey
	HubCommitment Hash // see [CommitInstitution]
	EpochKey      Hash // hash of the first token key; see [CommitEpochKey]
}

// Admit is the command that admits an institution at once, without the stages of an application.
// Other institutions see only Reporter, the institution's pseudonymous id. Commitment is a salted
// hash of the institution's name; see [CommitInstitution]. The hub reveals the name and the salt
// only to the auditor. The byte layout is:
//
//	reporter 16 | u8 role | commitment 32 | keys
type Admit struct {
	Reporter   ID
	Role       InstitutionRole
	Commitment Hash
	Keys       []PublicKey
}

// AddKey is the command that adds a signing key to an institution. The old keys stay valid until
// they are retired, so old and new keys both work during a key rotation. The byte layout is:
//
//	reporter 16 | key
type AddKey struct {
	Reporter ID
	Key      PublicKey
}

// RetireKey is the command that makes a signing key invalid, at once or at a later time. The byte
// layout is:
//
//	reporter 16 | key 16 | i64 at
type RetireKey struct {
	Reporter ID
	Key      ID
	At       int64 // Unix milliseconds; zero means at once
}

// NodeRecord describes a node. It is also the command [KindPutNode], which adds the node or
// replaces its record. The byte layout is:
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
	LogKey      PublicKey // verifies the node's checkpoints of the ledger
}

// RemoveNode is the command that removes a node from the network. The byte layout is:
//
//	node 16
type RemoveNode struct{ Node ID }

// Listings is the command that reports, lifts, suspends and resumes listings. Each of these
// operations is an [Item] of the command. The fields need protocol 9, and each is omitted if it is
// zero. The byte layout is:
//
//	u8 0x82 | u64 from | u64 to    (SuspendedImport)
//	u8 0x83 | import 16            (Import)
//	u8 0x85                        (SavesDates)
type Listings struct {
	// SuspendedImport is set if the command's suspensions are those of an import; see
	// [Listing.SuspendedImport].
	SuspendedImport LeafRange
	// Import identifies the imported list, if the command is one of several; see [EndImport].
	Import ID
	// SavesDates saves the earlier version of each listing that the command merely extends, so that an [Undo]
	// can restore its expiry. It requires protocol 13.
	SavesDates bool
}

// PublishRules is the command that publishes a rule set. The command has one item, whose body is
// the source text of the rules. The byte layout is:
//
//	hash 32
type PublishRules struct{ Hash Hash }

// ActivateRules is the command that activates a published rule set. The byte layout is:
//
//	u32 version
type ActivateRules struct{ Version uint32 }

// RollbackRules is the command that reactivates the previous rule set. From must be the version of
// the active rule set. So if two operators send the command at the same time, only one rollback
// happens. The byte layout is:
//
//	u32 from
type RollbackRules struct{ From uint32 }

// OpenEpoch is the command that puts a new token key into use, in addition to the old key. A token
// key is the secret with which identifiers are hashed, and an epoch is the number of such a key.
// The byte layout is:
//
//	u32 epoch | commitment 32
type OpenEpoch struct {
	Epoch      Epoch
	Commitment Hash
}

// CloseEpoch is the command that ends the use of a token key. The byte layout is:
//
//	u32 epoch
type CloseEpoch struct{ Epoch Epoch }

// RaiseProtocol is the command that raises the protocol version of the network. A node that does
// not support the new version stops. The byte layout is:
//
//	u32 version
type RaiseProtocol struct{ Version uint32 }

// ResetTime is the command that sets the network's time back after a wrong clock has moved it
// ahead. Afterwards, the network refuses commands that were signed at or before the new time. Such
// a command could otherwise be applied twice: nodes detect duplicates by their stored outcomes,
// which may have expired while the time was ahead. The byte layout is:
//
//	i64 time | u32 count
type ResetTime struct {
	Time  int64
	Count uint32 // number of earlier resets; prevents a repeated reset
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
func (p *PublishRules) read(r *reader)  { p.Hash = r.hash() }
func (p *ActivateRules) read(r *reader) { p.Version = r.u32() }
func (p *RollbackRules) read(r *reader) { p.From = r.u32() }
func (p *OpenEpoch) read(r *reader)     { p.Epoch, p.Commitment = Epoch(r.u32()), r.hash() }
func (p *CloseEpoch) read(r *reader)    { p.Epoch = Epoch(r.u32()) }
func (p *RaiseProtocol) read(r *reader) { p.Version = r.u32() }
func (p *ResetTime) read(r *reader)     { p.Time, p.Count = r.i64(), r.u32() }

// CommitInstitution returns a salted hash of an institution's name. The hash binds the name to the
// reporter id without revealing the name. The salt is random, and the hub and the auditor know it.
func CommitInstitution(salt [16]byte, reporter ID, name string) Hash {
	return hashWithDomain(domainInstitution, salt[:], reporter[:], []byte(name))
}

// CommitEpochKey returns the hash of a token key. The ledger contains this hash, and not the key.
func CommitEpochKey(secret [32]byte) Hash { return hashWithDomain(domainEpoch, secret[:]) }
