package risk

// SealingKey is the public key with which others encrypt ("seal") texts for an institution. The
// network stores only the newest key. Each sealed text includes the id of the key that decrypts it.
// The record's byte layout is:
//
//	key:   'E' | reporter 16
//	value: u8 algorithm | i64 since | u16 n | n bytes of the public key
type SealingKey struct {
	Reporter  ID // the institution that owns the key
	Algorithm SealingAlgorithm
	Since     int64
	Public    []byte
}

// SealingAlgorithm identifies an HPKE cipher suite (RFC 9180).
type SealingAlgorithm uint8

// HPKE1 is DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
const HPKE1 SealingAlgorithm = 1

// sealingKeyBytes is the length of a public key of [HPKE1].
const sealingKeyBytes = 32

// SetSealingKey replaces the sealing key of the institution that sends the command. The command's
// byte layout is:
//
//	u8 algorithm | u16 n | n bytes of the public key
type SetSealingKey struct {
	Algorithm SealingAlgorithm
	Public    []byte
}

// Kind returns [KindSetSealingKey].
func (*SetSealingKey) Kind() CommandKind { return KindSetSealingKey }

func (p *SetSealingKey) appendTo(dst []byte) []byte {
	return putText(append(dst, uint8(p.Algorithm)), string(p.Public))
}

func (p *SetSealingKey) read(r *reader) {
	p.Algorithm, p.Public = SealingAlgorithm(r.u8()), r.sealingKey()
}

func (r *reader) sealingKey() []byte {
	key := make([]byte, r.count(MaxSealingKeyBytes, 1))
	r.fill(key)
	return key
}

func (k *SealingKey) key() []byte { return keyOf(tableSealingKey, k.Reporter[:]) }

func (k *SealingKey) appendTo(dst []byte) []byte {
	return putText(putI64(append(dst, uint8(k.Algorithm)), k.Since), string(k.Public))
}

func (k *SealingKey) read(r *reader) {
	k.Algorithm, k.Since, k.Public = SealingAlgorithm(r.u8()), r.i64(), r.sealingKey()
}

// ReadSealingKey decodes the record of a [SealingKey].
func ReadSealingKey(key, value []byte) (*SealingKey, error) {
	k := &SealingKey{Reporter: ID(key[1:])}
	return k, readRecord(value, k.read)
}

func (p *SetSealingKey) apply(s *stateMachine) error {
	k := &SealingKey{Reporter: s.cmd.Author}
	raw, err := s.load(k.key(), k.read)
	switch {
	case err != nil:
		return err
	case p.Algorithm != HPKE1 || len(p.Public) != sealingKeyBytes:
		return refuse(BadField, "key", "must be an X25519 key of %d bytes; create one with risknet key seal", sealingKeyBytes)
	case raw != nil && string(k.Public) == string(p.Public):
		return refuse(NothingToDo, "key", "this sealing key is already in use")
	}
	k.Algorithm, k.Public, k.Since = p.Algorithm, p.Public, s.now
	return s.save(raw, k)
}
