package risk

// ProtectionIndex finds the protection of a subject. It never changes, so any number of goroutines can use
// it. The zero value has no protections.
type ProtectionIndex struct {
	protections map[protectionKey][]*ProtectionDetail
}

type protectionKey struct {
	kind  Kind
	scope Scope
	token Token
}

// NewProtectionIndex returns a ProtectionIndex with the given protections. They may include ended ones.
func NewProtectionIndex(list []*ProtectionDetail) *ProtectionIndex {
	s := &ProtectionIndex{protections: make(map[protectionKey][]*ProtectionDetail, len(list))}
	for _, p := range list {
		key := protectionKey{p.Kind, p.Scope, p.Body.Token}
		s.protections[key] = append(s.protections[key], p)
		if key.token = p.Body.PlainToken; key.token != (Token{}) {
			s.protections[key] = append(s.protections[key], p)
		}
	}
	return s
}

// Lookup returns the protection in force for exactly this kind, scope and token. If there are several,
// it returns the one that ends last. If there is none, it returns nil.
func (s *ProtectionIndex) Lookup(asked *TokenLookup, now int64) *ProtectionDetail {
	if len(s.protections) == 0 {
		return nil
	}
	var found *ProtectionDetail
	for _, p := range s.protections[protectionKey{asked.Kind, asked.Scope, asked.Token}] {
		if p.ActiveAt(now) && (found == nil || p.Expiry > found.Expiry) {
			found = p
		}
	}
	return found
}
