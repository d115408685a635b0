package keepalive

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"
)

// lastRequest is a connection's previous simple request. A caller's next header usually differs only in a few
// values, such as the length and the trace id, so updating the request is much cheaper than parsing another.
type lastRequest struct {
	request *http.Request // nil if there is none
	head    []byte        // its text, up to and including the empty line
}

// remember records a request that package http has parsed from head.
func (l *lastRequest) remember(r *http.Request, head []byte) {
	l.request, l.head = r, append(l.head[:0], head...)
	// Package http merges repeated lengths if they are equal, so none of them may change alone.
	if bytes.Count(bytes.ToLower(head), []byte("content-length")) != 1 {
		l.request = nil
	}
}

// hasSamePath reports whether data starts with the request's first line, or there is no request.
func (l *lastRequest) hasSamePath(data []byte) bool {
	return l.request == nil || bytes.HasPrefix(data, l.head[:bytes.IndexByte(l.head, '\n')+1])
}

// advance turns the request into the one at the start of data. If that needs the parser, advance forgets the request
// and returns false.
func (l *lastRequest) advance(data []byte) bool {
	if l.request == nil {
		return false
	}
	if bytes.HasPrefix(data, l.head) {
		return true
	}
	rest := data
	for oldLine := range bytes.Lines(l.head) {
		line := rest[:bytes.IndexByte(rest, '\n')+1]
		if !bytes.Equal(line, oldLine) && !l.replaceValue(oldLine, line) {
			l.request = nil
			return false
		}
		rest = rest[len(line):]
	}
	l.head = append(l.head[:0], data[:len(data)-len(rest)]...)
	return true
}

// replaceValue returns false unless both lines are the same field, and the parser would only copy its value.
func (l *lastRequest) replaceValue(oldLine, line []byte) bool {
	oldName, oldValue := splitField(oldLine)
	name, value := splitField(line)
	if name == nil || !bytes.Equal(name, oldName) {
		return false
	}
	key := "Content-Length"
	if string(name) != key { // this comparison does not allocate
		key = http.CanonicalHeaderKey(string(name))
	}
	values := l.request.Header[key] // the parser has removed Host
	if len(values) != 1 || values[0] != string(oldValue) {
		return false
	}
	values[0] = string(value)
	switch key {
	case "Connection", "Pragma": // the parser derives other fields from these
		return false
	case "Content-Length":
		length, err := strconv.ParseUint(values[0], 10, 63)
		l.request.ContentLength = int64(length)
		return err == nil
	}
	return true
}

// splitField returns nil unless a line has the form "Name: value\r\n", with a value of visible ASCII characters.
func splitField(line []byte) (name, value []byte) {
	name, value, _ = bytes.Cut(line, []byte(": "))
	value, isWhole := bytes.CutSuffix(value, []byte("\r\n"))
	if !isWhole || len(value) == 0 || slices.ContainsFunc(value, func(c byte) bool { return c <= ' ' || c > '~' }) {
		return nil, nil
	}
	return name, value
}
