package loop

import (
	"errors"
	"slices"
	"testing"
)

var errBroken = errors.New("broken")

type page struct{ name, next string }

func (p page) GetNext() string { return p.next }

func TestPagesReturnsWhereToResume(t *testing.T) {
	pageAfter := map[string]page{"": {"1", "a"}, "a": {"2", "b"}, "b": {"3", ""}}
	for name, c := range map[string]struct {
		after                   string
		lost, refused, lastSeen string // names of pages
		wantVisited, wantNext   string
		wantErr                 error
	}{
		"all pages":           {wantVisited: "123"},
		"after a cursor":      {after: "a", wantVisited: "23"},
		"visit wants no more": {lastSeen: "2", wantVisited: "12", wantNext: "b"},
		"fetch fails":         {lost: "2", wantVisited: "1", wantNext: "a", wantErr: errBroken},
		"visit fails":         {refused: "2", wantVisited: "12", wantNext: "a", wantErr: errBroken},
	} {
		t.Run(name, func(t *testing.T) {
			fetch := func(after string) (page, error) {
				if pageAfter[after].name == c.lost {
					return page{}, errBroken
				}
				return pageAfter[after], nil
			}
			visited := ""
			next, err := Pages(c.after, fetch, func(p page) (bool, error) {
				visited += p.name
				if p.name == c.refused {
					return true, errBroken
				}
				return p.name != c.lastSeen, nil
			})
			if visited != c.wantVisited || next != c.wantNext || !errors.Is(err, c.wantErr) {
				t.Errorf("got pages %q, cursor %q and %v; want %q, %q and %v",
					visited, next, err, c.wantVisited, c.wantNext, c.wantErr)
			}
		})
	}
}

func TestItemsAsksAfterTheLastItem(t *testing.T) {
	pages := [][]int{{1, 2}, {}, {3}}
	for name, c := range map[string]struct {
		lostAfter, refused     int
		wantAsked, wantVisited []int
		wantErr                error
	}{
		"all items":   {wantAsked: []int{5, 20, 20}, wantVisited: []int{1, 2, 3}},
		"fetch fails": {lostAfter: 20, wantAsked: []int{5, 20}, wantVisited: []int{1, 2}, wantErr: errBroken},
		"visit fails": {refused: 1, wantAsked: []int{5}, wantVisited: []int{1}, wantErr: errBroken},
	} {
		t.Run(name, func(t *testing.T) {
			var asked, visited []int
			fetch := func(after int) ([]int, bool, error) {
				asked = append(asked, after)
				if after == c.lostAfter {
					return []int{99}, true, errBroken
				}
				return pages[len(asked)-1], len(asked) < len(pages), nil
			}
			cursorOf := func(item int) int { return 10 * item }
			err := Items(5, cursorOf, fetch, func(item int) error {
				visited = append(visited, item)
				if item == c.refused {
					return errBroken
				}
				return nil
			})
			if !slices.Equal(asked, c.wantAsked) || !slices.Equal(visited, c.wantVisited) || !errors.Is(err, c.wantErr) {
				t.Errorf("asked after %v, visited %v and got %v; want %v, %v and %v",
					asked, visited, err, c.wantAsked, c.wantVisited, c.wantErr)
			}
		})
	}
}
