package i18n

import (
	"fmt"
	"strconv"
	"strings"
)

// parsePO reads the entries of a PO file, except its header. Chinese has no plural forms, so it refuses
// those. name is for errors.
func parsePO(name, text string) ([]Entry, error) {
	var p poParser
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if err := p.readLine(line, name, number); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, number, err)
		}
	}
	if p.keyword != "" && p.keyword != "msgstr" {
		return nil, fmt.Errorf("%s: the last entry has no msgstr", name)
	}
	if len(p.entries) > 0 && p.entries[0].Key == (Key{}) {
		return p.entries[1:], nil
	}
	return p.entries, nil
}

type poParser struct {
	entries []Entry
	keyword string // of the last line that had one
}

// readLine reads a keyword with a string, or a string that continues the line before.
func (p *poParser) readLine(line, name string, number int) error {
	if line[0] != '"' {
		keyword, rest, _ := strings.Cut(line, " ")
		isAtStart := p.keyword == "" || p.keyword == "msgstr"
		switch {
		case isAtStart && (keyword == "msgctxt" || keyword == "msgid"):
			p.entries = append(p.entries, Entry{Place: name + ":" + strconv.Itoa(number)})
		case p.keyword == "msgctxt" && keyword == "msgid", p.keyword == "msgid" && keyword == "msgstr":
		default:
			return fmt.Errorf("%q is out of place; an entry has an optional msgctxt, a msgid and a msgstr", keyword)
		}
		p.keyword, line = keyword, strings.TrimSpace(rest)
	}
	text, err := strconv.Unquote(line)
	if err != nil || p.keyword == "" || line[0] != '"' {
		return fmt.Errorf("%s is not a quoted text of an entry; write \\\" for a quotation mark inside it", line)
	}
	switch entry := &p.entries[len(p.entries)-1]; p.keyword {
	case "msgctxt":
		entry.Context += text
	case "msgid":
		entry.English += text
	default:
		entry.Chinese += text
	}
	return nil
}
