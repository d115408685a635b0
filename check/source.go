package check

import (
	"errors"
	"fmt"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
)

// Key is a token with its kind. The filter is a set of keys.
type Key struct {
	Kind  risk.Kind
	Token risk.Token
}

// Source provides the listings for each version of the state. It is safe for concurrent use. If a
// version is no longer available, its methods return an error that wraps [ErrGone].
type Source interface {
	// Standing returns a token's standing: all of its listings, in any state. It also returns the
	// checksum of the listings that it read. The caller retains the slice, so the Source must not
	// modify it.
	Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, ListingChecksum, error)
	// Tokens calls yield once for each token that has listings, in any order, and passes its
	// checksum. It stops if yield returns an error. If it cannot visit every token, it returns an
	// error.
	Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error
}

// readListings reads a token's listings. now is the time of the check, in Unix milliseconds.
func readListings(s Source, version uint64, k Key, now int64) ([]risk.ListingDetail, ListingChecksum, error) {
	if timed, ok := s.(TruncatingSource); ok {
		return timed.StandingAt(version, k.Kind, k.Token, now)
	}
	return s.Standing(version, k.Kind, k.Token)
}

// ListingChecksum is a checksum over all listings of a token. It is updated whenever a listing
// changes, and is 0 if there are no listings. A mismatch shows that a Source returned incomplete or
// outdated listings. For a token that has listings, 0 means that the checksum is unknown.
type ListingChecksum = uint16

var (
	// ErrGone means that a Source no longer has a version. A check then tries the newest view.
	ErrGone = errors.New("this version of the state is no longer stored")
	// ErrEmpty means that the checker has no state yet, so it cannot answer.
	ErrEmpty = problem.Errorf("this node has no data yet; wait until it has caught up with the network")
	// ErrBusy means that the filter is already being rebuilt.
	ErrBusy = errors.New("the filter is already being rebuilt")

	errSuperseded = errors.New("the state was replaced during the build")
)

// QueryError describes an invalid field in a query.
type QueryError struct{ Field, Text string }

func (e *QueryError) Error() string { return e.Field + ": " + e.Text }

// DamageError is an alarm: the filter contains a key, but the Source did not return all listings
// for that key. The text does not contain the token, so it may be logged.
type DamageError struct {
	Version uint64
	Key     Key
	Err     error // nil if the Source returned incomplete or outdated listings
}

// AlarmKind returns the kind of the alarm. It is for this module's use.
func (e *DamageError) AlarmKind() alarmkind.Kind { return alarmkind.ListingDamaged }

func (e *DamageError) Error() string {
	cause := "some of its records are missing"
	if e.Err != nil {
		cause = e.Err.Error()
	}
	return fmt.Sprintf("damage: a listed %s at version %d cannot be read: %s", e.Key.Kind, e.Version, cause)
}

func (e *DamageError) Unwrap() error { return e.Err }

// RulesError is an alarm: the active or the staged rule set does not compile on this node. The node
// continues to run the current program or falls back to an older version.
type RulesError struct {
	Version uint32 // the rule set that does not compile
	Running uint32 // the version in use; 0 if none
	Err     error
}

func (e *RulesError) Error() string {
	fallback := fmt.Sprintf("so version %d keeps running", e.Running)
	if e.Running == 0 {
		fallback = "and no older rule set is available"
	}
	return fmt.Sprintf("rule set %d does not compile on this node, %s: %v", e.Version, fallback, e.Err)
}

func (e *RulesError) Unwrap() error { return e.Err }

// BuildError is an alarm: the filter could not be rebuilt. The old filter remains in use and is
// still complete.
type BuildError struct{ Err error }

func (e *BuildError) Error() string { return fmt.Sprintf("failed to rebuild the filter: %v", e.Err) }

func (e *BuildError) Unwrap() error { return e.Err }
