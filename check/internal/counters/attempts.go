package counters

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Several payments can have one transaction id: a shop keeps its order number while card after card is tried.
// Each of them is an attempt. A check repeats an attempt of the last day if id and currency are equal, no
// identifier of payer or payee differs, and either the amount is equal or it is the first in after a pre.
// A check that follows the approval of an attempt starts a new one, unless it repeats the in that followed a pre. A
// wallet sends that notification until it is acknowledged.

// Check is a check with a transaction id.
type Check struct {
	Order uint64 // hash of institution, id and currency; never 0
	// Hash names the payment, and the keys of its subjects derive from it. The caller sets the hash of id, payee,
	// amount and currency, as v0.4.0 does. So a sibling of that release recognises the first attempt of an order.
	Hash    uint64
	Amount  int64
	Parties Identifiers
	Now     int64
	IsIn    bool // its phase is in, and not pre

	// IsLater is set for a look-up or a row of a file, which can be about an approved payment.
	IsLater bool

	// Known is set by [Store.Identify] to the identifiers of the attempt's earlier checks.
	Known Identifiers
	// FirstAt is set likewise to the time of the first check, and WasRefused if the attempt's amount was refused or declined.
	FirstAt    int64
	WasRefused bool
}

// Identifiers holds the first identifiers of payer and payee. Each has its role and kind above hashBits bits of
// its hash. Unused elements are zero.
type Identifiers [6]uint32

const hashBits = 26

// Add adds an identifier if there is room.
func (ids *Identifiers) Add(role risk.Role, kind risk.Kind, hash uint64) {
	slot := uint32(kind)<<1 | uint32(byteOf(role == risk.RolePayer))
	ids.put(slot<<hashBits | uint32(mixBits(hash))&(1<<hashBits-1))
}

func (ids *Identifiers) put(id uint32) {
	for i, known := range ids {
		if known == 0 || known == id {
			ids[i] = id
			return
		}
	}
}

// Standing returns the best standing among the identifiers of a role. If there are none, it is that of an address.
func (ids *Identifiers) Standing(role risk.Role) payment.Standing {
	best := payment.Address
	for _, id := range ids {
		if slot := id >> hashBits; id != 0 && (slot&1 == 1) == (role == risk.RolePayer) {
			best = min(best, payment.StandingOf(role, risk.Kind(slot>>1)))
		}
	}
	return best
}

// differs reports whether both have an identifier of the same role and kind that the other lacks.
func (ids *Identifiers) differs(other *Identifiers) bool {
	for _, a := range ids {
		if a == 0 || slices.Contains(other[:], a) {
			continue
		}
		for _, b := range other {
			if a>>hashBits == b>>hashBits && !slices.Contains(ids[:], b) {
				return true
			}
		}
	}
	return false
}

// mainPayee returns only the payee's identifier of the lowest kind, which is part of Check.Hash.
func (ids *Identifiers) mainPayee() (main Identifiers) {
	for _, id := range ids {
		if isPayee := id != 0 && id>>hashBits&1 == 0; isPayee && (main[0] == 0 || id < main[0]) {
			main[0] = id
		}
	}
	return main
}

// hash does not depend on the order of the identifiers.
func (ids *Identifiers) hash() (sum uint64) {
	for _, id := range ids {
		sum += mixBits(uint64(id))
	}
	return sum
}

// attempt is one payment of an order. It fills a cache line.
type attempt struct {
	order   uint64 // 0 for a free entry
	hash    uint64
	amounts [2]int64 // of the first check, and of an in that followed; equal until there is another
	parties Identifiers
	second  uint32 // of the first check, since 1970
	milli   uint16 // within that second
	flags   attemptFlags
}

type attemptFlags uint8

const (
	attemptIn           attemptFlags = 1 << iota // it was checked in phase in
	attemptRefused                               // the amount that counts was denied or declined
	attemptApproved                              // it was reported as approved
	attemptSecondCounts                          // the second amount counts
	attemptSettled                               // it was checked live or has an outcome, so a row of a file does not change it
	attemptPre                                   // it was checked in phase pre
)

func (a *attempt) has(flag attemptFlags) bool { return a.flags&flag != 0 }

func (a *attempt) set(flag attemptFlags, isSet bool) {
	a.flags &^= flag
	if isSet {
		a.flags |= flag
	}
}

func (a *attempt) at() int64 { return int64(a.second)*second + int64(a.milli) }

func (a *attempt) setTime(at int64) { a.second, a.milli = uint32(at/second), uint16(at%second) }

func (a *attempt) isOfLastDay(now int64) bool { return max(now-a.at(), a.at()-now) <= day }

func (a *attempt) hasAmount(amount int64) bool { return slices.Contains(a.amounts[:], amount) }

// isNotifiedAgain reports whether a check repeats the in of an approved attempt that also had a pre.
func (a *attempt) isNotifiedAgain(c *Check) bool {
	const notified = attemptPre | attemptIn | attemptApproved
	return a.flags&notified == notified && c.IsIn && c.Amount == a.amounts[1]
}

// amountsFor returns what the subjects of a check need to know about the amounts.
func (a *attempt) amountsFor(c *Check) Amounts {
	return Amounts{
		both: a.amounts, secondCounts: a.has(attemptSecondCounts),
		differ: a.amounts != [2]int64{c.Amount, c.Amount}, isSettled: c.IsLater && a.has(attemptSettled) || a.isNotifiedAgain(c),
	}
}

// addCheck notes a check that repeats a. The largest amount counts that was not refused.
func (a *attempt) addCheck(c *Check, isRefused bool) {
	for _, id := range c.Parties {
		a.parties.put(id)
	}
	a.set(attemptSettled, !c.IsLater || a.has(attemptSettled))
	amounts := a.amountsFor(c)
	switch counting := amounts.counting(); {
	case amounts.isSettled:
		return
	case c.Amount == counting:
		a.set(attemptRefused, isRefused)
	case isRefused: // the payer may try again with an amount that fits
		return
	default:
		if c.Amount != a.amounts[0] {
			a.amounts[1] = c.Amount
		}
		if c.Amount > counting || a.has(attemptRefused) {
			a.set(attemptSecondCounts, c.Amount != a.amounts[0])
			a.set(attemptRefused, false)
		}
	}
	a.flags |= c.phaseFlag()
}

func (c *Check) phaseFlag() attemptFlags {
	if c.IsIn {
		return attemptIn
	}
	return attemptPre
}

// fit says how well a check fits an attempt of its order with the same parties. It is 0 if it repeats none.
func (a *attempt) fit(c *Check) int {
	fit := 0
	switch {
	case a.has(attemptApproved) && !c.IsLater:
		return int(byteOf(a.isNotifiedAgain(c))) // any open attempt fits better
	case a.hasAmount(c.Amount):
		fit = 4
	case c.IsIn && !a.has(attemptIn):
		fit = 2
	default:
		return 0
	}
	if a.at() <= c.Now { // a stored answer is not about an attempt that began after it
		fit++
	}
	return fit
}

// match is what an order's attempts say about a check.
type match struct {
	repeated  *attempt // nil if the check starts a new attempt
	approved  *attempt // the newest approved one with the same parties; may be nil
	hasOthers bool     // the order has attempts at this payee
}

func (m *match) add(a *attempt, c *Check) {
	payee := c.Parties.mainPayee()
	m.hasOthers = m.hasOthers || !a.parties.differs(&payee)
	if a.parties.differs(&c.Parties) {
		return
	}
	if a.has(attemptApproved) {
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
func newer(a, b *attempt) *attempt {
	if a == nil || b.at() > a.at() || b.at() == a.at() && a.has(attemptApproved) {
		return b
	}
	return a
}

// identify gives c the hash of its attempt. That of a new one is the same at every node that knows the others.
func (m *match) identify(c *Check) Amounts {
	if m.repeated != nil {
		c.Hash, c.Known = m.repeated.hash, m.repeated.parties
		c.FirstAt, c.WasRefused = m.repeated.at(), m.repeated.has(attemptRefused)
		return m.repeated.amountsFor(c)
	}
	if m.hasOthers {
		c.Hash = MixHashes(c.Hash, c.Parties.hash())
	}
	if m.approved != nil {
		c.Hash = MixHashes(c.Hash, m.approved.hash)
	}
	c.Hash = max(1, c.Hash)
	return Amounts{}
}

// Identify replaces c.Hash by the hash of the check's attempt, and returns the amounts of its earlier checks.
func (s *Store) Identify(c *Check) Amounts {
	set := s.attempts.lock(c.Order)
	defer set.unlock()
	m := set.match(c, c.Now)
	if m.repeated == nil {
		set.prefetchVictim(c.Now)
	}
	return m.identify(c)
}

// AddCheck notes a check that was passed to Identify, and returns the amounts that its payment has now.
func (s *Store) AddCheck(c *Check, isRefused bool) Amounts {
	set := s.attempts.lock(c.Order)
	defer set.unlock()
	a, isNews := set.addCheck(c, isRefused)
	if isNews {
		s.feed.Load().appendCheck(eventCheck, c, isRefused)
	}
	return a.amountsFor(c)
}

// Ending is how the authorization of an attempt has ended.
type Ending uint8

// The endings.
const (
	NoEnding   Ending = iota // only identify the attempt
	Approval                 // the next check is a new payment
	Rejection                // it was declined
	Unverified               // its payer has failed the identity check
)

// isOpenAttemptOf reports whether a stored answer is about the attempt that a live check would repeat. A refused
// amount leaves no trace, so in doubt a refusal is not about an approved payment.
func (m *match) isOpenAttemptOf(c *Check, ending Ending) bool {
	a := m.repeated
	isOpen := a != nil && !a.has(attemptApproved)
	return isOpen && a.at() <= c.Now && (a.hasAmount(c.Amount) || ending == Rejection || ending == Unverified)
}

// matchStored finds the attempt of a stored answer: the one that began at c.Now, or else an open one.
func (r *attemptRun) matchStored(c *Check, ending Ending, now int64) match {
	c.IsLater = true
	all := r.match(c, now)
	if all.repeated != nil && all.repeated.at() == c.Now {
		return all
	}
	c.IsLater = false
	if open := r.match(c, now); open.isOpenAttemptOf(c, ending) {
		return open
	}
	c.IsLater = true
	return all
}

// End is like Identify for a stored answer, whose time is c.Now, and notes how its attempt has ended. It returns
// false if the ending does not apply. That is so for a failure after an approval.
func (s *Store) End(c *Check, ending Ending, now int64) (amounts Amounts, applies bool) {
	set := s.attempts.lock(c.Order)
	defer set.unlock()
	m := set.matchStored(c, ending, now)
	amounts = m.identify(c)
	a := m.repeated
	if a == nil || ending == NoEnding {
		return amounts, true
	}
	if a.has(attemptApproved) && ending != Approval {
		return amounts, false
	}
	news := *c
	news.Now, news.IsLater = now, false
	if ending == Approval && a.isRaisedBy(c) {
		a, _ = set.addCheck(&news, false)
		amounts = a.amountsFor(c)
		s.feed.Load().appendCheck(eventCheck, &news, false)
	}
	if set.end(a, ending == Approval) {
		s.feed.Load().appendCheck(eventEnding, &news, ending != Approval)
	}
	return amounts, true
}
