// Package attempts tells which payment a check is about, and what the check changes for that payment.
//
// Several payments can have one transaction id: a shop keeps its order number while card after card is tried. Each of
// them is an attempt. A check repeats an attempt of the last day if id and currency are equal, no identifier of payer
// or payee differs, and the amount is equal. The first in after a pre may have another amount, and come a week later.
//
// A check that follows the approval of an attempt starts a new one, unless it is the in that follows a pre. A wallet
// sends that notification until it is acknowledged.
//
// Only the node that answers a check or accepts an outcome works out the result. Its record has the new [Attempt], and
// every node passes that to [Table.Put].
package attempts

import "slices"

const (
	second = int64(1000)
	day    = 24 * 60 * 60 * second
	week   = 7 * day
)

// Check is a check of a payment. Times are in Unix milliseconds.
type Check struct {
	Order uint64 // hash of institution, id and currency; 0 without an id
	// Hash names the payment. The caller sets the hash of id, payee, amount and currency. So nodes agree on the first
	// attempt of an order even if they do not know of each other's checks.
	Hash    uint64
	Amount  int64
	Parties Identifiers
	Now     int64
	At      int64 // when it counts; 0 for a row without a time
	IsIn    bool  // its phase is in, and not pre
	// IsLater is set for a look-up or a row of a file, which can be about an approved payment.
	IsLater bool
}

// Attempt is one payment of an order. It is saved as it lies in memory. Its zero value is none.
type Attempt struct {
	Hash    uint64
	Amounts [2]int64 // of the first check, and of an in that followed; equal until there is another
	Parties Identifiers
	Stamp   uint64 // the time of the first check, above the Flags
	Age     uint32 // milliseconds from then to the last change
	Second  uint32 // in which it counts, since 1970
	// Subjects is a hash of the newest check's subjects, or 0 if that check was stopped. It is not copied to siblings.
	Subjects uint64
}

// Flags say what has happened to an attempt.
type Flags uint16

// The flags. Releases up to v0.10.0 have saved the first six.
const (
	hasIn        Flags = 1 << iota // it was checked in phase in
	Refused                        // the amount that counts was denied or declined
	Approved                       // it was reported as approved
	secondCounts                   // the second amount counts
	settled                        // it was checked live or has an outcome, so a row of a file does not change it
	hasPre                         // it was checked in phase pre
	Passed                         // a check had advice up to observe
	Stopped                        // a check had stricter advice
	Usual                          // the newest check has passed
	Sign                           // it suggests a stolen card
	Converted                      // it comes from the files of such a release
	Reversed                       // it has ended like an approved one, but counts as not paid

	lasting  = hasIn | hasPre | Approved | settled | Passed | Stopped | Reversed
	flagBits = 16
)

// New returns an attempt that began at a time, and counts at another.
func New(hash uint64, amount, firstAt, at int64, flags Flags) Attempt {
	return Attempt{Hash: hash, Amounts: [2]int64{amount, amount}, Stamp: uint64(firstAt)<<flagBits | uint64(flags), Second: uint32(at / second)}
}

// Has reports whether one of the flags is set.
func (a *Attempt) Has(flags Flags) bool { return Flags(a.Stamp)&flags != 0 }

func (a *Attempt) set(flags Flags, isSet bool) {
	if a.Stamp &^= uint64(flags); isSet {
		a.Stamp |= uint64(flags)
	}
}

// FirstAt returns the time of the first check.
func (a *Attempt) FirstAt() int64 { return int64(a.Stamp >> flagBits) }

// At returns the start of the second in which the payment counts.
func (a *Attempt) At() int64 { return int64(a.Second) * second }

// ChangedAt rises with each change, even if the clock does not. So all nodes put the changes in the same order.
func (a *Attempt) ChangedAt() int64 { return a.FirstAt() + int64(a.Age) }

func (a *Attempt) change(now int64) { a.Age = uint32(max(now, a.ChangedAt()+1) - a.FirstAt()) }

// Amount returns the amount with which the payment counts: the largest that was not refused.
func (a *Attempt) Amount() int64 {
	if a.Has(secondCounts) {
		return a.Amounts[1]
	}
	return a.Amounts[0]
}

func (a *Attempt) awaitsIn() bool { return a.Has(hasPre) && !a.Has(hasIn|Reversed) }

// life returns for how long after its first check the attempt can be repeated.
func (a *Attempt) life() int64 {
	if a.awaitsIn() {
		return week
	}
	if int64(a.Age) > day { // a late in has its own retries and outcome
		return min(int64(a.Age), week) + day
	}
	return day
}

// IsAliveAt reports whether the attempt can be repeated at a time.
func (a *Attempt) IsAliveAt(now int64) bool { return max(now-a.FirstAt(), a.FirstAt()-now) <= a.life() }

// isNear reports whether a check's time fits the attempt. Rows that are loaded together may be months apart.
func (a *Attempt) isNear(c *Check) bool {
	window := day
	if c.IsIn {
		window = a.life()
	}
	isNear := func(x, y int64) bool { return max(x-y, y-x) <= window }
	return isNear(c.Now, a.FirstAt()) && (c.At == 0 && c.IsLater || isNear(c.At/second*second, a.At()))
}

func (a *Attempt) hasAmount(amount int64) bool { return slices.Contains(a.Amounts[:], amount) }

// isNotifiedAgain reports whether a check is the in of an attempt whose pre was approved already.
func (a *Attempt) isNotifiedAgain(c *Check) bool {
	return a.Has(hasPre) && a.Has(Approved) && !a.Has(Reversed) && c.IsIn && c.Amount == a.Amounts[1]
}

// IsSettledFor reports whether a check that repeats the attempt changes nothing for the subjects that have counted it.
func (a *Attempt) IsSettledFor(c *Check) bool {
	return c.IsLater && a.Has(settled) || a.isNotifiedAgain(c)
}

// Verdict is the result of a check.
type Verdict struct {
	At                                 int64 // when the check counts
	Passes, IsRefused, IsAmountUnusual bool
}

// AddCheck notes a check in the attempt that it repeats, which may be none. It reports whether the payment now counts at
// the time of this check, because it uses up the windows in which it passes.
func (a *Attempt) AddCheck(c *Check, v Verdict) (hasMoved bool) {
	isFirst, isSettled := a.Stamp == 0, a.IsSettledFor(c)
	if isFirst {
		*a = New(c.Hash, c.Amount, c.Now, v.At, 0)
	} else {
		a.change(c.Now)
	}
	for _, id := range c.Parties {
		a.Parties.Put(id)
	}
	if a.set(settled, !c.IsLater || a.Has(settled)); isSettled {
		return false
	}
	if a.set(Stopped, !v.Passes || a.Has(Stopped)); v.IsRefused && c.Amount != a.Amount() {
		return false // the payer may try again with an amount that fits
	}
	passesAgain := v.Passes && a.Has(Usual) && !a.Has(Refused)
	if hasMoved = !isFirst && !v.IsRefused && !passesAgain && !c.IsLater; hasMoved {
		a.Second = max(a.Second, uint32(v.At/second))
	}
	if v.IsAmountUnusual && (isFirst || v.Passes != a.Has(Usual)) {
		a.set(Sign, !v.Passes)
	}
	a.set(Usual, v.Passes)
	a.set(Passed, v.Passes || a.Has(Passed))
	a.addAmount(c, v.IsRefused)
	return hasMoved
}

func (a *Attempt) addAmount(c *Check, isRefused bool) {
	counting := a.Amount()
	if c.Amount != counting && c.Amount != a.Amounts[0] {
		a.Amounts[1] = c.Amount
	}
	if c.Amount > counting || c.Amount != counting && a.Has(Refused) {
		a.set(secondCounts, c.Amount != a.Amounts[0])
	}
	a.set(Refused, isRefused)
	a.set(hasIn, c.IsIn || a.Has(hasIn))
	a.set(hasPre, !c.IsIn || a.Has(hasPre))
}

// End notes that the attempt of a stored check was approved, which is final, or has failed. If the check had a higher
// amount that was refused, an approval makes that amount count.
func (a *Attempt) End(c *Check, isApproved bool, now int64) {
	if isApproved && c.Amount > max(a.Amounts[0], a.Amounts[1]) {
		a.addAmount(c, false)
	}
	a.change(now)
	a.set(Approved, isApproved || a.Has(Approved))
	a.set(Refused, !a.Has(Approved))
	a.set(settled, true)
}

// Reverse follows End for an attempt that was reversed.
func (a *Attempt) Reverse() { a.set(Reversed, true) }

// join adds another version of the attempt. The order of the versions makes no difference.
func (a *Attempt) join(other Attempt) {
	if other.ChangedAt() > a.ChangedAt() || other.ChangedAt() == a.ChangedAt() && Flags(other.Stamp) > Flags(a.Stamp) {
		*a, other = other, *a
	}
	first, changedAt := min(a.FirstAt(), other.FirstAt()), a.ChangedAt()
	a.Stamp, a.Age = uint64(first)<<flagBits|uint64(Flags(a.Stamp)|Flags(other.Stamp)&lasting), uint32(changedAt-first)
	a.set(Refused, a.Has(Refused) && !a.Has(Approved))
	for _, id := range other.Parties {
		a.Parties.Put(id)
	}
}
