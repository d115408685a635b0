package duty

import "github.com/risknet/risknet/risk"

// Exception describes a manual exception, for nodes and for clients that apply it after a failover.
type Exception struct {
	Advice risk.Advice
	Since  int64  // when it was first added, in Unix milliseconds; zero if unknown
	Leaf   uint64 // the last ledger index at that time; zero if unknown
}

// IsAllowlist reports whether the exception hides even later reports. An allow exception with a leaf does not: it
// releases a false positive.
func (e Exception) IsAllowlist() bool { return e.Advice == risk.Allow && e.Leaf == 0 }

// YieldsToListing reports whether a listing stops the exception from replacing its subject's listings. The exception
// then only adds its own duty. leaf and reportedAt refer to the listing's first report, so a renewal is not new.
func (e Exception) YieldsToListing(leaf uint64, reportedAt int64) bool {
	if e.Leaf == 0 {
		return !e.IsAllowlist() && e.isOlderThan(reportedAt)
	}
	return leaf > e.Leaf
}

// YieldsToEntry is like [Exception.YieldsToListing], for an entry of an own list. Even an allowlist yields to a
// later block, which is an entry that is stricter than observe.
func (e Exception) YieldsToEntry(advice risk.Advice, importedAt int64) bool {
	return (!e.IsAllowlist() || advice > risk.Observe) && e.isOlderThan(importedAt)
}

func (e Exception) isOlderThan(at int64) bool { return e.Since != 0 && at > e.Since }

// YieldsToAdvice is like [Exception.YieldsToListing], for the advice that an import stored at changedAt. The listing
// at leaf may be older than the exception.
func (e Exception) YieldsToAdvice(advice risk.Advice, leaf uint64, changedAt int64) bool {
	return e.YieldsToListing(leaf, changedAt) || e.YieldsToEntry(advice, changedAt)
}

// ReplacedToken returns the token under which a node notes the import's advice that a manual exception has replaced.
func ReplacedToken(token risk.Token) risk.Token {
	token[len(token)-1] ^= 0x33
	return token
}

// SecondToken returns the token under which an import's advice is stored if a manual exception occupies the
// identifier's token. The function is its own inverse. Its results are stored, so it must not change.
func SecondToken(token risk.Token) risk.Token {
	token[len(token)-1] ^= 0xff
	return token
}
