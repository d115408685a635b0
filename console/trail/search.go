package trail

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Query selects entries. An empty field selects all.
type Query struct {
	Who, About string
	Day        string   // such as 2026-12-31
	Tokens     []string // in hex; an entry must have one of them
	Acts       []string // an entry must have one of them
	Before     string   // the cursor of the previous page
}

// searchTime is how long a search reads before it ends its page.
const searchTime = 2 * time.Second

// Search returns the newest entries that a query selects, and the cursor of the next page or "". A page may be
// empty and still have a next one.
func (t *Trail) Search(q Query, limit int) (found []Entry, next string, err error) {
	names, err := fileNames(t.dir)
	if err != nil {
		return nil, "", err
	}
	lastDay, offset, _ := strings.Cut(q.Before, "+")
	began := time.Now()
	for _, name := range slices.Backward(names) {
		day := strings.TrimSuffix(name, extension)
		if q.Day != "" && day != q.Day || lastDay != "" && day > lastDay {
			continue
		}
		if time.Since(began) > searchTime {
			return found, day, nil
		}
		text, err := os.ReadFile(filepath.Join(t.dir, name))
		if err != nil {
			return nil, "", err
		}
		if end, err := strconv.Atoi(offset); err == nil && day == lastDay && 0 <= end && end < len(text) {
			text = text[:end]
		}
		var unread int
		if found, unread, err = q.appendMatches(found, text, limit); err != nil {
			return nil, "", fmt.Errorf("trail: %s: %w", name, err)
		}
		if unread > 0 {
			return found, fmt.Sprint(day, "+", unread), nil
		}
	}
	return found, "", nil
}

// appendMatches reads the whole lines of a text backwards. It returns the length of the text up to the first match
// that it had no room for, or zero.
func (q *Query) appendMatches(found []Entry, text []byte, limit int) (_ []Entry, unread int, err error) {
	required := q.requiredTexts()
	for end := bytes.LastIndexByte(text, '\n'); end > 0; {
		start := bytes.LastIndexByte(text[:end], '\n') + 1
		if line := text[start:end]; hasOneOfEach(line, required) {
			if len(found) == limit {
				return found, end + 1, nil
			}
			var e Entry
			if err := json.Unmarshal(line, &e); err != nil {
				return nil, 0, err
			}
			found = append(found, e)
		}
		end = start - 1
	}
	return found, 0, nil
}

// requiredTexts returns groups of texts. A line matches if it has one of each group.
func (q *Query) requiredTexts() (groups [][][]byte) {
	add := func(format string, values ...string) {
		var group [][]byte
		for _, value := range values {
			if quoted, _ := json.Marshal(value); value != "" { // a text cannot fail
				group = append(group, fmt.Appendf(nil, format, quoted[1:len(quoted)-1]))
			}
		}
		if len(group) > 0 {
			groups = append(groups, group)
		}
	}
	add("%s", q.Tokens...)
	add(`"about":"%s"`, q.About)
	add(`"who":"%s"`, q.Who)
	add(`"act":"%s","step"`, q.Acts...)
	return groups
}

func hasOneOfEach(line []byte, groups [][][]byte) bool {
	for _, group := range groups {
		if !slices.ContainsFunc(group, func(text []byte) bool { return bytes.Contains(line, text) }) {
			return false
		}
	}
	return true
}
