package attempts

// fit says how well a check fits an attempt of its order with the same parties. It is 0 if it repeats none.
func (a *Attempt) fit(c *Check) int {
	fit := 0
	switch {
	case a.Has(Approved) && !c.IsLater && a.isNotifiedAgain(c):
		return 1 // any open attempt fits better
	case a.Has(Approved) && !c.IsLater && (!c.IsIn || !a.awaitsIn() || a.Amount() != 0):
		return 0
	case a.hasAmount(c.Amount):
		fit = 4
	case c.IsIn && !a.Has(hasIn):
		fit = 2
	default:
		return 0
	}
	if a.FirstAt() <= c.Now { // a stored answer is not about an attempt that began after it
		fit++
	}
	return fit
}

// match is what an order's attempts say about a check.
type match struct {
	repeated  *Attempt // nil if the check starts a new attempt
	approved  *Attempt // the newest approved one with the same parties; may be nil
	hasOthers bool     // the order has attempts at this payee
	// hasNamesake is set if a payment of another day has the check's hash, like an earlier instalment.
	hasNamesake bool
}

func matchAll(list []Attempt, c *Check, now int64) (m match) {
	for i := range list {
		switch a := &list[i]; {
		case !a.IsAliveAt(now) || !a.IsAliveAt(c.Now):
		case a.isNear(c):
			m.add(a, c)
		case a.Hash == c.Hash:
			m.hasNamesake = true
		}
	}
	return m
}

func (m *match) add(a *Attempt, c *Check) {
	payee := c.Parties.mainPayee()
	m.hasOthers = m.hasOthers || !a.Parties.differs(&payee)
	if a.Parties.differs(&c.Parties) {
		return
	}
	if a.Has(Approved) {
		m.approved = newer(m.approved, a)
	}
	switch fit := a.fit(c); {
	case fit == 0:
	case m.repeated == nil || fit > m.repeated.fit(c):
		m.repeated = a
	case fit == m.repeated.fit(c):
		m.repeated = newer(m.repeated, a)
	}
}

// newer returns b if a is nil. Attempts of the same millisecond are told apart by the approval, which ends one.
func newer(a, b *Attempt) *Attempt {
	if a == nil || b.FirstAt() > a.FirstAt() || b.FirstAt() == a.FirstAt() && a.Has(Approved) {
		return b
	}
	return a
}

// identify gives c the hash of its attempt. That of a new one is the same at every node that knows the others.
func (m *match) identify(c *Check) (earlier Attempt) {
	if m.repeated != nil {
		c.Hash = m.repeated.Hash
		return *m.repeated
	}
	if m.hasNamesake {
		c.Hash = MixHashes(c.Hash, uint64(c.At/day))
	}
	if m.hasOthers {
		c.Hash = MixHashes(c.Hash, c.Parties.hash())
	}
	if m.approved != nil {
		c.Hash = MixHashes(c.Hash, m.approved.Hash)
	}
	c.Hash = max(1, c.Hash)
	return Attempt{}
}

// matchStored finds the attempt of a stored answer: the one that began at c.Now, or else the open one that a live
// check would repeat. A refused amount leaves no trace, so in doubt a failure is not about an approved payment.
func matchStored(list []Attempt, c Check, hasFailed bool, now int64) match {
	c.IsLater = true
	all := matchAll(list, &c, now)
	if all.repeated != nil && all.repeated.FirstAt() == c.Now {
		return all
	}
	c.IsLater = false
	open := matchAll(list, &c, now)
	if a := open.repeated; a != nil && !a.Has(Approved) && a.FirstAt() <= c.Now && (a.hasAmount(c.Amount) || hasFailed) {
		return open
	}
	return all
}
