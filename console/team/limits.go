package team

import (
	"hash/maphash"
	"maps"
	"sync"
	"time"

	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/problem"
)

// Limits are for one person and one day, in the desk's time zone.
type Limits struct {
	Lookups int `yaml:"lookups"`
	Uploads int `yaml:"uploads"`
}

// lookups remembers what each person has looked up today, so that it counts once.
type lookups struct {
	mu   sync.Mutex
	day  string
	seen map[uint64]bool
}

var lookupSeed = maphash.MakeSeed()

// LookUp counts the identifiers that are new for the person today. It counts all of them or none.
// Each is given by its names. The first one decides, and the others will not count later.
func (s *Seat) LookUp(identifiers ...[]string) error {
	person, l := s.Person(), &s.lookups
	l.mu.Lock()
	defer l.mu.Unlock()
	if day := s.Now().Format(time.DateOnly); day != l.day {
		l.day, l.seen = day, map[uint64]bool{}
	}
	count, named := 0, map[uint64]bool{}
	for _, names := range identifiers {
		var keys []uint64
		for _, name := range names {
			keys = append(keys, maphash.Comparable(lookupSeed, [2]string{person.ID, name}))
		}
		if !l.seen[keys[0]] && !named[keys[0]] {
			count++
		}
		for _, key := range keys {
			named[key] = true
		}
	}
	if count > 0 {
		refusal := problem.TooMuch.Errorf("identifier: this would exceed your limit of %d lookups a day; continue tomorrow, or ask your technical staff to raise limits.lookups", s.Limits.Lookups)
		if err := s.spend("lookup", count, s.Limits.Lookups, refusal); err != nil {
			return err
		}
	}
	maps.Copy(l.seen, named)
	return nil
}

// Upload counts an upload.
func (s *Seat) Upload() error {
	refusal := problem.TooMuch.Errorf("file: this would exceed your limit of %d uploads a day; continue tomorrow, or ask your technical staff to raise limits.uploads", s.Limits.Uploads)
	return s.spend("upload", 1, s.Limits.Uploads, refusal)
}

func (s *Seat) spend(act string, count, limit int, refusal error) error {
	entry := s.Person().Entry(act, trail.Begun)
	entry.Limit, entry.Count = act+"s", count
	fits, err := s.Trail.Spend(entry, limit)
	if err == nil && !fits {
		return refusal
	}
	return err
}
