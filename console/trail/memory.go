package trail

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file has what the trail remembers of its last 180 days, for the pages.

// The acts and details that the trail understands.
const (
	ActSignIn, ActRoles, ActReport, ActTask = "sign_in", "roles", "report", "task"
	DetailRoles, DetailRange, DetailTask    = "roles", "range", "task"
)

// reportsKey is that of the timeline of all reports with a range of the ledger.
const reportsKey = "reports"

// TaskKey returns the key of a task's timeline. That of a record is its [Entry.About].
func TaskKey(id string) string { return "task " + id }

// SubjectKeys returns the keys of a subject's timeline, from a text like [Entry.Subject].
func SubjectKeys(subject string) (keys []string) {
	for _, token := range TokensOf(subject) {
		keys = append(keys, "token "+token)
	}
	return keys
}

// TokensOf returns the tokens in a text like [Entry.Subject], in hex.
func TokensOf(subject string) (tokens []string) {
	for _, part := range strings.Split(subject, "~")[1:] {
		tokens = append(tokens, part[strings.IndexByte(part, '.')+1:])
	}
	return tokens
}

func timelineKeys(e Entry) (keys []string) {
	if e.Act == ActReport && e.Details[DetailRange] != "" && (e.Step == Done || e.Step == Failed) {
		keys = append(keys, reportsKey)
	}
	if e.Step != Done {
		return keys
	}
	if e.About != "" {
		keys = append(keys, e.About)
	}
	if task := e.Details[DetailTask]; task != "" {
		keys = append(keys, TaskKey(task))
	}
	return append(keys, SubjectKeys(e.Subject)...)
}

// Actor is a person or a program that the trail has seen.
type Actor struct {
	Who, Name  string
	Roles      []string  // as the provider has last confirmed them
	SignedInAt time.Time // zero for a program
}

func (t *Trail) remember(e Entry) {
	if e.Step == Begun && e.Count > 0 && dayOf(e.At) == t.day {
		t.spent[account{e.Who, e.Limit}] += e.Count
	}
	for _, key := range timelineKeys(e) {
		t.timelines[key] = append(t.timelines[key], e)
	}
	if e.Name == "" {
		return
	}
	actor := t.actors[e.Who]
	actor.Who, actor.Name = e.Who, e.Name
	if e.Act == ActSignIn || e.Act == ActRoles {
		actor.Roles = strings.Fields(e.Details[DetailRoles])
	}
	if e.Act == ActSignIn && e.Step == Done {
		actor.SignedInAt = e.At
	}
	t.actors[e.Who] = actor
}

// Actors returns everybody who has acted, by name.
func (t *Trail) Actors() []Actor {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.SortedFunc(maps.Values(t.actors), func(a, b Actor) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Who, b.Who))
	})
}

// Timeline returns what was done under some keys, oldest first.
func (t *Trail) Timeline(keys ...string) (entries []Entry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isAdded := map[string]bool{}
	for _, key := range keys {
		for _, e := range t.timelines[key] {
			if !isAdded[e.Previous] {
				isAdded[e.Previous] = true
				entries = append(entries, e)
			}
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.At.Compare(b.At) })
	return entries
}

// ReportOf returns the person's report that has made an own listing, given its entry of the ledger and its subject.
// Ranges overlap if people report at the same time, so the subject decides, and then the shortest range.
func (t *Trail) ReportOf(leaf uint64, subject string) (report Entry, isFound bool) {
	isOfSubject := func(token string) bool { return slices.Contains(TokensOf(subject), token) }
	var shortest uint64
	for _, e := range t.Timeline(reportsKey) {
		from, to := parseRange(e.Details[DetailRange])
		switch {
		case leaf < from || leaf >= to:
		case slices.ContainsFunc(TokensOf(e.Subject), isOfSubject):
			return e, true
		case e.Subject == "" && (!isFound || to-from < shortest):
			report, isFound, shortest = e, true, to-from
		}
	}
	return report, isFound
}

// parseRange returns an empty range for one without an end.
func parseRange(text string) (from, to uint64) {
	first, end, _ := strings.Cut(text, "-")
	from, _ = strconv.ParseUint(first, 10, 64)
	to, _ = strconv.ParseUint(end, 10, 64)
	return from, to
}
