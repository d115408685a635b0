package check

import (
	"errors"
	"fmt"

	"github.com/risknet/risknet/risk"
)

// Key is a token with its kind. The filter is a set of keys.
type Key struct {
	Kind  risk.Kind
	Token risk.Token
}

// Source has the exact state for each view. Any number of goroutines may read it at once. If it no
// longer has a version, it returns an error that wraps [ErrGone].
type Source interface {
	// Standing returns all listings of a token, in every state, and the sum over the listings that
	// it has read. The caller keeps the list, so the Source must not change it.
	Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, ListingChecksum, error)
	// Tokens yields each token with listings once, in any order, with its sum. It stops at the
	// first error of yield. If it cannot yield all tokens, it returns an error.
	Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error
}

// timedSource is a Source that leaves some listings out if a token has many. It gets the time of
// the check, and returns the listings in force first.
type timedSource interface {
	StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, ListingChecksum, error)
}

// readListings reads the listings of a token for a check at a time in Unix milliseconds.
func readListings(s Source, version uint64, k Key, now int64) ([]risk.ListingDetail, ListingChecksum, error) {
	if timed, ok := s.(timedSource); ok {
		return timed.StandingAt(version, k.Kind, k.Token, now)
	}
	return s.Standing(version, k.Kind, k.Token)
}

// ListingChecksum is a checksum over all listings of a token. Each change of a listing adds to it, and without
// listings it is 0. If a Source reads only a part of the listings, or an older state, the sum is
// another one. If it is 0 although there are listings, it counts as not known.
type ListingChecksum = uint16

var (
	// ErrGone means that a Source no longer has a version. A check then tries the newest view.
	ErrGone = errors.New("this version of the state is no longer stored")
	// ErrEmpty means that the checker has no state yet, so it cannot answer.
	ErrEmpty = errors.New("this node has no data yet; wait until it has caught up with the network")
	// ErrBusy means that the filter is already being rebuilt.
	ErrBusy = errors.New("the filter is already being rebuilt")

	errSuperseded = errors.New("the state was replaced during the build")
)

// QueryError says which field of a query is wrong, and why.
type QueryError struct{ Field, Text string }

func (e *QueryError) Error() string { return e.Field + ": " + e.Text }

// DamageError is an alarm: the filter has a key, but the Source does not return all its listings.
// The text does not contain the token, so it may be logged.
type DamageError struct {
	Version uint64
	Key     Key
	Err     error // nil if the Source returned too few or older listings
}

func (e *DamageError) Error() string {
	what := "some of its records are missing"
	if e.Err != nil {
		what = e.Err.Error()
	}
	return fmt.Sprintf("damage: a listed %s at version %d cannot be read: %s", e.Key.Kind, e.Version, what)
}

func (e *DamageError) Unwrap() error { return e.Err }

// RulesError is an alarm: the active or the staged rule set does not compile here. The active
// program stays, or an older version runs.
type RulesError struct {
	Version uint32 // the rule set that does not compile
	Running uint32 // the version that runs; 0 for none
	Err     error
}

func (e *RulesError) Error() string {
	instead := fmt.Sprintf("so version %d keeps running", e.Running)
	if e.Running == 0 {
		instead = "and no older one can run"
	}
	return fmt.Sprintf("rule set %d does not compile on this node, %s: %v", e.Version, instead, e.Err)
}

func (e *RulesError) Unwrap() error { return e.Err }

// BuildError is an alarm: the filter could not be rebuilt. The old one stays and is still complete.
type BuildError struct{ Err error }

func (e *BuildError) Error() string { return fmt.Sprintf("rebuild the filter: %v", e.Err) }

func (e *BuildError) Unwrap() error { return e.Err }
