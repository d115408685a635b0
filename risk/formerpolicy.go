package risk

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
		return refuse(NothingToDo, "from", "policy %d is in force, not %d", active.Version, p.From)
	case activeRaw == nil:
		return refuse(NothingToDo, "from", "the built-in policy 0 is in force; there is no earlier policy to restore")
	case former == nil:
		return refuse(NotFound, "from", "the predecessor of policy %d was not kept, because policy %d was activated before protocol 8; restore the old parameters with risknet policy set", active.Version, active.Version)
	}
	next := former.Policy
	next.Version = active.Version + 1
	return s.replacePolicy(activeRaw, active, &next, true)
}
