package exceptions

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State is the part of the replicated state that exceptions need. The store implements it.
type State interface {
	Epochs() (risk.Epochs, error)
	Reader() *store.Reader
	Version() uint64
	Head() risk.Head
}

// Keeper stores the institution's exceptions and serves the Overrides API.
type Keeper struct {
	apiv1.UnimplementedOverridesServer
	*replicatedSet
	state   State
	orphans orphanedExceptions
}

// New loads the exceptions from the node's data directory. A damaged file is an error, because
// starting without it would silently drop the institution's exceptions.
//
// onNewScopes is called when an exception introduces a new scope, such as a new IP prefix length.
// It must make payment checks use that scope, by reloading the scopes along with the token keys.
// New does not call it, because the node loads both afterward anyway.
func New(e *env.Env, state State, checker *check.Checker, onNewScopes func()) (*Keeper, error) {
	k := &Keeper{replicatedSet: newReplicatedSet(e, checker, "exceptions.log"), state: state}
	k.publish, k.errorField, k.onNewScopes = checker.SetExceptions, "overrides", onNewScopes
	k.copyStep.Run = k.fetch
	return k, k.load()
}

// legacyOverride is an entry of overrides.json, the file format of the first release.
type legacyOverride struct {
	Kind    string `json:"kind"`
	Epoch   uint32 `json:"epoch"`
	Token   string `json:"token"`
	Advice  string `json:"advice"`
	Expires int64  `json:"expires_at_ms"`
	Comment string `json:"comment"`
}

func (k *Keeper) overridesFile() string { return filepath.Join(k.Config.Data, "overrides.json") }

func (k *Keeper) load() error {
	deletionTime := k.DeletionTime() - endings.Linger.Milliseconds()
	scopes, droppedBytes, err := k.loadFile(deletionTime)
	if err != nil {
		return fmt.Errorf("exceptions: %w", err)
	}
	if droppedBytes > 0 {
		// An interrupted write was never acknowledged and is safe to drop. Warn anyway, because a
		// corrupt last frame looks the same.
		k.Log.Warn("the last change in the exceptions file is incomplete and was dropped. This node will fetch the change from the institution's other nodes, if they have it. If there are no other nodes, compare `risknet override list` with your records, and add any missing exceptions with `risknet override put`",
			"file", k.file.path, "bytes", droppedBytes)
	}
	legacy, err := k.readLegacyOverrides()
	if err != nil {
		return fmt.Errorf("overrides: %s: %w; repair or remove the file", k.overridesFile(), err)
	}
	// Exceptions from the legacy file have no change time, so every change in the current file
	// supersedes them. This makes it safe to read the legacy file at every start.
	set, applied := k.currentSet().With(deletionTime, legacy)
	k.set.Store(set)
	scopes = scopes.union(requiredScopes(applied))
	k.scopes.Store(&scopes)
	k.publish(set)
	k.raiseVersion(applied)
	k.reportVersion()
	return nil
}

func (k *Keeper) readLegacyOverrides() ([]check.ExceptionChange, error) {
	data, err := os.ReadFile(k.overridesFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var saved []legacyOverride
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		return nil, err
	}
	changes := make([]check.ExceptionChange, len(saved))
	for i, o := range saved {
		kind, err := risk.ParseKind(o.Kind)
		if err != nil {
			return nil, err
		}
		advice, err := risk.ParseAdvice(o.Advice)
		if err != nil {
			return nil, err
		}
		id, err := risk.ParseID(o.Token)
		if err != nil {
			return nil, err
		}
		changes[i] = check.ExceptionChange{Tokens: []risk.Token{risk.Token(id)}, Exception: check.Exception{Kind: kind, Epoch: risk.Epoch(o.Epoch),
			Advice: advice, Expires: o.Expires, Comment: o.Comment, Keep: o.Expires}} // Keep: when the record may be deleted
	}
	return changes, nil
}

// KeyRotationAlarm returns an error if a rotation of the token key has made some exceptions
// ineffective.
func (k *Keeper) KeyRotationAlarm() error { return k.orphans.alarm() }

// CountWithoutNewestToken counts the exceptions that will stop working when the older epoch closes.
// An epoch is the lifetime of a token key, and these exceptions have no token for the newest key.
// The node cannot compute the missing tokens, because it never sees the identifiers.
//
// An exception of an import counts only once its epoch is closed. Until then, its listing keeps the
// epoch open, and the import that moves the listing moves the exception too.
func (k *Keeper) CountWithoutNewestToken(older, newest risk.Epoch) uint64 {
	if older == newest {
		return 0
	}
	tokenCounts := map[*check.Exception]int{}
	for _, e := range k.currentSet().All() {
		tokenCounts[e]++
	}
	// Tokens of different epochs cannot be compared. Instead, group the exceptions by content, and
	// subtract each group's number of new tokens from its number of old tokens.
	unmatched, now := map[check.Exception]int{}, k.Now().UnixMilli()
	for e, count := range tokenCounts {
		content := contentKey(e, 0)
		switch {
		case !e.InForce(now), e.HasListing():
		case e.Epoch == older:
			unmatched[content] += count
		case e.Epoch == newest:
			unmatched[content] -= count
		}
	}
	total := 0
	for _, surplus := range unmatched {
		total += max(0, surplus)
	}
	return uint64(total) + k.orphans.countTied(older)
}
