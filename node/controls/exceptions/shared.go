package exceptions

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// replicatedSet is a persistent set of exceptions, replicated among the nodes of one institution. An
// exception overrides the advice for one identifier, and is stored under hashes of the identifier,
// called tokens.
type replicatedSet struct {
	*env.Env
	checker    *check.Checker
	publish    func(*check.Exceptions) // makes a set visible to checks
	copyStep   *owndata.CopyStep
	errorField string // request field that prefixes error messages
	// onNewScopes is called when an exception uses a new IP prefix length or domain depth.
	onNewScopes func()
	scopes      atomic.Pointer[scopeSet]         // nil or empty until an exception has a scope
	set         atomic.Pointer[check.Exceptions] // replaced only under mu
	maxTokens   int                              // above this size, the set accepts no new token
	checksums   checksumCache

	mu       sync.Mutex
	file     exceptionsFile
	prunedAt time.Time // see isOver
	// version is the time of the newest change in the file; see [owndata.Registry.SetVersion].
	version uint64
}

// newReplicatedSet returns an empty set. loadFile fills it.
func newReplicatedSet(e *env.Env, checker *check.Checker, fileName string) *replicatedSet {
	s := &replicatedSet{Env: e, checker: checker, onNewScopes: func() {}, maxTokens: maxExceptionTokens}
	s.set.Store(checker.EmptyExceptions())
	s.file.path = filepath.Join(e.Config.Data, fileName)
	s.register(fileName)
	return s
}

// maxExceptionTokens is the maximum number of tokens. It allows for a million identifiers with two
// tokens each during a key rotation, plus another million tombstones and changed tokens.
const maxExceptionTokens = 3 << 20

// loadFile loads the set from its file. It returns the scopes in use, and the number of bytes
// ignored because the last write to the file was incomplete.
func (s *replicatedSet) loadFile(deletionTime int64) (scopes scopeSet, droppedBytes int64, err error) {
	// The set is built once, because each change copies a part of it. A compacted file repeats an exception for
	// nearly every token, so the list joins them again.
	list := changeList{indexes: map[check.Exception]int{}}
	droppedBytes, err = s.file.load(func(part *apiv1.ExceptionsPart) error {
		changes, partScopes, err := decodePart(part)
		for _, c := range changes {
			if c.Keep > deletionTime {
				list.add(c.Exception, c.Tokens...)
			}
		}
		s.raiseVersion(changes)
		scopes = scopes.union(partScopes)
		return err
	})
	set, _ := s.checker.EmptyExceptions().With(deletionTime, list.changes)
	s.set.Store(set)
	if durable.IsReadError(err) {
		err = durable.WithReadAdvice(err)
	}
	return scopes, droppedBytes, err
}

// change calls buildChanges with the current set and applies the result. It persists the changes
// before publishing them, and returns the changes that took effect.
func (s *replicatedSet) change(buildChanges func(set *check.Exceptions, now int64) []check.ExceptionChange) ([]check.ExceptionChange, error) {
	isFull := s.isOver(s.maxTokens)
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now().UnixMilli()
	deletionTime := s.TrustedTime.DeletionTime(now)
	changes := buildChanges(s.currentSet(), now)
	if isFull && slices.ContainsFunc(changes, s.addsToken) {
		return nil, rpcerror.Errorf(problem.TooMuch, "%s: too many tokens (%d, limit %d); removed tokens count too, because offline nodes may still need to learn of their removal", s.errorField, s.currentSet().Len(), s.maxTokens)
	}
	newSet, applied := s.currentSet().With(deletionTime, changes)
	if len(applied) == 0 {
		return nil, nil
	}
	scopes := requiredScopes(applied)
	for part := range encodeParts(applied, scopes) {
		if err := s.file.appendPart(part); err != nil {
			return nil, env.InternalError(fmt.Errorf("exceptions: %w", err))
		}
	}
	// Add the scopes before publishing the set, or a check could miss the new exceptions.
	s.addScopes(scopes)
	s.replaceSet(newSet, applied)
	s.publish(newSet)
	s.raiseVersion(applied)
	s.reportVersion()
	if s.file.size > s.file.rewriteThreshold {
		s.compact(deletionTime)
	}
	return applied, nil
}

func (s *replicatedSet) addsToken(c check.ExceptionChange) bool {
	return slices.ContainsFunc(c.Tokens, func(t risk.Token) bool { return s.currentSet().Lookup(check.Key{Kind: c.Kind, Token: t}) == nil })
}

// isOver reports whether the set exceeds limit. It removes ended records at most once a minute, because that copies the set.
func (s *replicatedSet) isOver(limit int) bool {
	if s.currentSet().Len() <= limit {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.Now(); now.Sub(s.prunedAt).Abs() >= time.Minute {
		s.prunedAt = now
		s.set.Store(s.currentSet().Pruned(now.UnixMilli())) // a full set cannot wait until the clock is trusted
		s.publish(s.currentSet())
	}
	return s.currentSet().Len() > limit
}

// compact rewrites the file without the changes whose retention has ended. It requires s.mu.
func (s *replicatedSet) compact(deletionTime int64) {
	s.version = 0 // the newest change may be among those
	for _, e := range s.currentSet().All() {
		if e.Keep > deletionTime {
			s.version = max(s.version, versionOf(e))
		}
	}
	s.reportVersion()
	if err := s.file.rewrite(s.snapshotParts(s.currentSet(), deletionTime)); err != nil {
		s.file.rewriteThreshold = 2 * s.file.size // the old file is intact; retry later
		s.Log.Warn("failed to compact the exceptions file; continuing with the old file", "error", err)
	}
}

// versionOf is above zero also for an exception of the first release, which has no time.
func versionOf(e *check.Exception) uint64 { return uint64(max(1, e.Changed)) }

func (s *replicatedSet) raiseVersion(changes []check.ExceptionChange) {
	for i := range changes {
		s.version = max(s.version, versionOf(&changes[i].Exception))
	}
}

func (s *replicatedSet) reportVersion() { s.OwnData.SetVersion(s.copyStep.Name, s.version) }

// nodeTiebreaker returns this node's tiebreaker for changes with the same timestamp.
func (s *replicatedSet) nodeTiebreaker() uint64 { return binary.BigEndian.Uint64(s.ID[:8]) }

func (s *replicatedSet) currentSet() *check.Exceptions { return s.set.Load() }
