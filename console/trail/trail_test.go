package trail

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// writeThreeDays returns the files of a trail with two lines a day.
func writeThreeDays(t testing.TB) (dir string, paths []string, now func() time.Time) {
	dir, at := t.TempDir(), time.Now()
	now = func() time.Time { return at }
	for _, days := range []int{0, 0, 1, -1, 2, 0} { // the clock goes back once
		at = at.AddDate(0, 0, days)
		trail, err := Open(dir, now)
		if err != nil || trail.Write(Entry{Who: "person/1", Name: "a\nb", Act: "outcome", Step: Done, About: "holds/1"}) != nil {
			t.Fatal(err)
		}
	}
	paths, _ = filepath.Glob(filepath.Join(dir, "*"))
	return dir, paths, now
}

func TestEachChangedByteBreaksTheChain(t *testing.T) {
	dir, paths, _ := writeThreeDays(t)
	if chain, err := Verify(dir); err != nil || chain.Lines != 6 || len(paths) != 3 {
		t.Fatalf("%+v in %v; %v", chain, paths, err)
	}
	good, _ := os.ReadFile(paths[1])
	for i := range good {
		bad := bytes.Clone(good)
		bad[i] ^= 1
		_ = os.WriteFile(paths[1], bad, 0o600)
		if _, err := Verify(dir); err == nil {
			t.Fatalf("byte %d can be changed", i)
		}
	}
	_ = os.Remove(paths[1])
	if _, err := Open(dir, time.Now); err == nil {
		t.Error("a day can be removed")
	}
	_ = os.Remove(paths[0])
	if _, err := Open(dir, time.Now); err != nil {
		t.Errorf("the oldest days cannot be archived: %v", err)
	}
}

// Whatever a crash leaves at the end, a trail that opens is continued as one chain.
func FuzzEndOfTrail(f *testing.F) {
	for _, seed := range []string{"", `{"previous":"ab`, "\x00\x00\x00", "{}\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, tail []byte) {
		dir, paths, now := writeThreeDays(t)
		good, _ := os.ReadFile(paths[2])
		_ = os.WriteFile(paths[2], append(good, tail...), 0o600)
		trail, err := Open(dir, now)
		if (err != nil) != bytes.Contains(tail, []byte("\n")) {
			t.Fatalf("open: %v", err)
		}
		if err != nil {
			return
		}
		_ = trail.Write(Entry{})
		if chain, err := Verify(dir); err != nil || chain.Lines != 7 || len(trail.Timeline("holds/1")) != 6 {
			t.Errorf("%+v; %v", chain, err)
		}
	})
}
