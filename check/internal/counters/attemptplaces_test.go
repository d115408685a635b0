package counters

import "testing"

func numberedCheck(n int, now int64) *Check {
	return &Check{Order: MixHashes(mixBits(uint64(n)), 3), Hash: uint64(n + 1), Now: now}
}

func knowsAttempt(s *Store, n int, now int64) bool {
	c := numberedCheck(n, now)
	c.Hash = 0
	s.Identify(c)
	return c.Hash == uint64(n+1)
}

func saveChanges(t *testing.T, from *Store, now int64) *Store {
	t.Helper()
	to := New(1<<20, 1<<10, 1<<18, 1)
	r := to.Restore(now)
	defer r.Done()
	for next := 0; next != from.GroupCount(); {
		var portion []byte
		portion, next = from.AppendChanges(nil, next, from.GroupCount(), now)
		if len(portion) > 0 && r.Add(portion, now) != nil {
			t.Fatal("a portion is invalid")
		}
	}
	return to
}

func TestGrowthReusesExpiredAttemptsAndKeepsTrackOfUnsavedOnes(t *testing.T) {
	const expiredEnd, savedEnd, end = 1000, 1500, 9000
	s, now := New(1<<20, 1<<10, 1<<18, 1), startTime
	s.TrackChanges()
	for n := 1; n < end; n++ {
		switch n {
		case expiredEnd:
			now += day + minute
		case savedEnd:
			saveChanges(t, s, now)
		}
		s.AddCheck(numberedCheck(n, now), false)
	}
	changes := saveChanges(t, s, now)
	for n := 1; n < end; n++ {
		isKnown, isSaved := knowsAttempt(s, n, now), knowsAttempt(changes, n, now)
		if isKnown != (n >= expiredEnd) || isSaved != (n >= savedEnd) {
			t.Fatalf("order %d: known is %v, and in the second save is %v", n, isKnown, isSaved)
		}
	}
	places := 0
	for i := range s.attempts.segments {
		places += int(s.attempts.segments[i].used)
	}
	if places != end-expiredEnd {
		t.Errorf("%d attempts take %d places", end-expiredEnd, places)
	}
}

func TestFullTableOfAttemptsKeepsTheNewestWithinItsMemory(t *testing.T) {
	const orders = 10 * maxPlaces
	s, now := New(1<<20, 64, maxPlaces*paymentsPerAttempt, 1), startTime
	for n := range orders {
		now += second
		s.AddCheck(numberedCheck(n, now), false)
	}
	for n := orders - maxPlaces/8; n < orders; n++ {
		if !knowsAttempt(s, n, now) {
			t.Errorf("order %d is forgotten", n)
		}
	}
	if got := len(s.attempts.segments[0].chunks) * attemptsPerChunk; got != maxPlaces {
		t.Errorf("the segment has memory for %d attempts, want %d", got, maxPlaces)
	}
}

func TestLineCountsItsEntries(t *testing.T) {
	var line entryLine
	for want := range uint64(entriesPerLine + 1) {
		if got := line.used(); got != want {
			t.Errorf("got %d entries, want %d", got, want)
		}
		line[want%entriesPerLine] = 1
	}
}
