package trail

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func openWith(t *testing.T, entries ...Entry) *Trail {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.Local)
	trail, err := Open(t.TempDir(), func() time.Time { return now })
	for i := 0; err == nil && i < len(entries); i++ {
		now = now.Add(5 * time.Hour)
		err = trail.Write(entries[i])
	}
	if err != nil {
		t.Fatal(err)
	}
	return trail
}

func TestPagesOfASearchHaveEachMatchOnce(t *testing.T) {
	var entries []Entry
	var want []int
	for i := range 40 {
		entries = append(entries, Entry{Who: fmt.Sprint("person/<", i%3, ">"), Act: "read", Step: Begun, Count: i})
		if i%3 == 1 {
			want = slices.Insert(want, 0, i)
		}
	}
	trail := openWith(t, entries...)
	for limit := 1; limit < 16; limit++ {
		var got []int
		for q, isLast := (Query{Who: "person/<1>", Acts: []string{"read", "task"}}), false; !isLast; {
			page, next, err := trail.Search(q, limit)
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range page {
				got = append(got, e.Count)
			}
			q.Before, isLast = next, next == ""
		}
		if !slices.Equal(got, want) {
			t.Errorf("in pages of %d: got %v, want %v", limit, got, want)
		}
	}
}

func TestReportsAtTheSameTimeAreToldApart(t *testing.T) {
	report := func(name, subject, leaves string) Entry {
		return Entry{Name: name, Act: ActReport, Step: Done, Subject: subject, Details: Details{DetailRange: leaves}}
	}
	trail := openWith(t, report("long", "", "10-20"), report("one", "merchant~1.aa", "11-14"), report("short", "", "15-17"), report("open", "", "30-"))
	for _, c := range []struct {
		leaf          uint64
		subject, want string
	}{{12, "merchant~1.aa", "one"}, {12, "merchant~1.bb", "long"}, {16, "merchant~1.bb", "short"}, {20, "merchant~1.aa", ""}, {31, "", ""}} {
		if got, _ := trail.ReportOf(c.leaf, c.subject); got.Name != c.want {
			t.Errorf("%+v: got %q", c, got.Name)
		}
	}
}
