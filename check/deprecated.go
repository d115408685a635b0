package check

import (
	"time"

	"github.com/risknet/risknet/risk"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [VelocityCounters].
type Dynamics = VelocityCounters

// Deprecated: Use [ForeignDetails].
type Foreign = ForeignDetails

// Deprecated: Use [TokenStatus].
type Known = TokenStatus

// Deprecated: Use [Restorer].
type Restoring = Restorer

// Deprecated: Use [KeySum].
type Touched = KeySum

// Deprecated: Use [ListingChecksum].
type Sum = ListingChecksum

// Deprecated: Use [Undetermined].
const Unread = Undetermined

// Deprecated: Use [IsPaymentsPortion].
func IsOfPayments(portion []byte) bool { return IsPaymentsPortion(portion) }

// Deprecated: Use [NewVelocityCounters].
func NewDynamics(subjects int) *VelocityCounters { return NewVelocityCounters(subjects) }

// Deprecated: Use [NewVelocityCountersWithPayments].
func NewDynamicsFor(subjects, payments int) *VelocityCounters {
	return NewVelocityCountersWithPayments(subjects, payments)
}

// Deprecated: Use [Checker.EmptyExceptions].
func (c *Checker) NoExceptions() *Exceptions { return c.EmptyExceptions() }

// Deprecated: Use [Checker.LookupTokens].
func (c *Checker) Recall(asked []risk.TokenLookup, known []TokenStatus) (stale bool, err error) {
	return c.LookupTokens(asked, known)
}

// Deprecated: Use [Checker.VelocityRetention].
func (c *Checker) Remembers() time.Duration { return c.VelocityRetention() }

// Deprecated: Use [VelocityCounters.Retention].
func (d *VelocityCounters) Reach(now time.Time) time.Duration { return d.Retention(now) }

// Deprecated: Use [VelocityCounters.MarkGroupChanged].
func (d *VelocityCounters) Renew(group int) { d.MarkGroupChanged(group) }

// Deprecated: Use [VelocityCounters.TrackChanges].
func (d *VelocityCounters) Track() { d.TrackChanges() }

// Deprecated: Use [Exception.MayBelongToListing].
func (e *Exception) CameWith(leaf uint64, reportedAt int64) bool {
	return e.MayBelongToListing(leaf, reportedAt)
}

// Deprecated: Use [Exception.HasListing].
func (e *Exception) WithListing() bool { return e.HasListing() }

// Deprecated: Use [Exceptions.Lookup].
func (x *Exceptions) Of(k Key) *Exception { return x.Lookup(k) }

// Deprecated: Use [View.StrictestAdvice].
func (v *View) Advises(kind risk.Kind, token risk.Token, all []*risk.ListingDetail, now int64) risk.Advice {
	return v.StrictestAdvice(kind, token, all, now)
}

// Deprecated: Use [Checker.ApplyBatch].
func (c *Checker) Absorb(b Batch) { c.ApplyBatch(b) }

// Deprecated: Use [Checker.IsUnlisted].
func (c *Checker) Lacks(version uint64, k Key) bool { return c.IsUnlisted(version, k) }

// Deprecated: Use [Checker.MarkViewComplete].
func (c *Checker) SetFresh(at time.Time) { c.MarkViewComplete(at) }

// Deprecated: Use [Checker.ListingChecksum].
func (c *Checker) Sum(version uint64, k Key) (ListingChecksum, bool) {
	return c.ListingChecksum(version, k)
}

// Deprecated: Use [VelocityCounters.GroupCount].
func (d *VelocityCounters) Groups() int { return d.GroupCount() }

// Deprecated: Use [VelocityCounters.UncountedPayments].
func (d *VelocityCounters) Lost() uint64 { return d.UncountedPayments() }
