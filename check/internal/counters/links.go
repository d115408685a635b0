package counters

import "slices"

// A check that has a subject's tokens under two token keys links them. So its earlier payments are still found once the
// older key is closed, and the caller has only the new token.

type link struct {
	former uint64
	at     int64 // the former key has no later payments
}

func pruneLinks(expiry int64, list []link) []link {
	return slices.DeleteFunc(list, func(l link) bool { return l.at < expiry })
}

// Link notes the key that a subject had under the previous token key.
func (s *Store) Link(subject, former uint64, now int64) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	if len(sh.links.Get(subject)) == 0 {
		expiry := s.expiry(now)
		sh.links.Extend(subject, 1, func(_ uint64, list []link) []link { return pruneLinks(expiry, list) })[0] = link{former, now}
	}
}
