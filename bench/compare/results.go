package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// result is one line of the raw results: all runs of a row.
type result struct {
	Row  string `json:"row"`
	Unit string `json:"unit"`
	Peer string `json:"peer,omitempty"`
	// Begun counts all runs. Only a completed run has a value in Ours, and its peer's in Theirs.
	Begun    int       `json:"begun"`
	Ours     []float64 `json:"ours,omitempty"`
	Theirs   []float64 `json:"theirs,omitempty"`
	Failures []string  `json:"failures,omitempty"`
	Causes   []string  `json:"causes,omitempty"`  // a few words for each failed run, added by hand
	Missing  string    `json:"missing,omitempty"` // why this machine cannot measure the row
	On       string    `json:"on"`                // the day of the last run
	conditions
}

// conditions are the machine, the code and the sizes of a measured row. All rows of a page have the same.
type conditions struct {
	Machine      string  `json:"machine"`
	Commit       string  `json:"commit"`
	Seconds      float64 `json:"seconds"`
	RedisMembers int     `json:"members"`
	Listings     int     `json:"million"`
	ManyListings int     `json:"many"`
}

func (o *options) conditions() conditions {
	commit, _ := exec.Command("git", "rev-parse", "--short=9", "HEAD").Output() // empty outside a clone
	return conditions{describeMachine(), strings.TrimSpace(string(commit)), o.runDuration.Seconds(), o.redisSetSize, o.importListingCount, o.largeListingCount}
}

// measurement holds the raw results of one page, and keeps them in a file beside it.
type measurement struct {
	conditions
	pagePath    string
	results     []*result
	newFailures int // failed runs since the file was read
}

func (m *measurement) siblingPath(extension string) string {
	return strings.TrimSuffix(m.pagePath, filepath.Ext(m.pagePath)) + extension
}

// openMeasurement begins a new measurement, or with --rows continues the saved one. Rows from
// another machine or commit, or with other sizes, get a page of their own, in a temporary directory.
func openMeasurement(o options) (*measurement, error) {
	empty := &measurement{conditions: o.conditions(), pagePath: o.out}
	if o.rows == "" {
		return empty, nil
	}
	saved, err := loadMeasurement(o.out)
	if errors.Is(err, os.ErrNotExist) {
		return empty, nil
	}
	if err != nil || saved.conditions == empty.conditions {
		return saved, err
	}
	dir, err := os.MkdirTemp("", "risknet-speed-")
	empty.pagePath = filepath.Join(dir, filepath.Base(o.out))
	fmt.Printf("%s has another machine, commit or size, so these rows go to %s\n", o.out, empty.pagePath)
	return empty, err
}

func loadMeasurement(pagePath string) (*measurement, error) {
	m := &measurement{pagePath: pagePath}
	path := m.siblingPath(".jsonl")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(text) {
		r := &result{}
		if err := json.Unmarshal(line, r); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w; remove the line and measure its row again", path, len(m.results)+1, err)
		}
		if len(m.results) > 0 && r.conditions != m.conditions {
			return nil, fmt.Errorf("%s: the row %s has another machine, commit or size than the first; remove it", path, r.Row)
		}
		m.results, m.conditions = append(m.results, r), r.conditions
	}
	return m, nil
}

func (m *measurement) save() error {
	var text bytes.Buffer
	for _, r := range m.results {
		if err := json.NewEncoder(&text).Encode(r); err != nil {
			return err
		}
	}
	path := m.siblingPath(".jsonl")
	if err := os.WriteFile(path+".new", text.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// find returns an empty result for a row that was not measured.
func (m *measurement) find(name string) *result {
	for _, r := range m.results {
		if r.Row == name {
			return r
		}
	}
	return &result{Row: name, conditions: m.conditions}
}

// record adds one run to the rows. It saves the count first, so that a killed run counts too.
func (m *measurement) record(rows []row, measure func() (theirs, ours valuesByRow, err error)) error {
	for _, row := range rows {
		r := m.find(row.name)
		if !slices.Contains(m.results, r) {
			m.results = append(m.results, r)
		}
		r.Unit, r.Peer, r.Missing = row.unit, row.peer, ""
		r.On = time.Now().UTC().Format(time.DateOnly)
		r.Begun++
	}
	if err := m.save(); err != nil {
		return err
	}
	theirs, ours, err := measure()
	if _, isMissing := errors.AsType[errMissing](err); err != nil && !isMissing {
		m.newFailures++
		fmt.Fprintf(os.Stderr, "%s: a run failed: %v\n", rows[0].name, err)
	}
	for _, row := range rows {
		m.find(row.name).complete(theirs, ours, err)
	}
	return m.save()
}

func (r *result) complete(theirs, ours valuesByRow, err error) {
	value, hasValue := ours[r.Row]
	missing, isMissing := errors.AsType[errMissing](err)
	switch {
	case isMissing:
		r.Begun--
		r.Missing = missing.text
	case err != nil:
		r.Failures = append(r.Failures, err.Error())
	case !hasValue:
		r.Failures = append(r.Failures, "the run gave no figure")
	default:
		r.Ours = append(r.Ours, value)
		if peerValue, hasPeer := theirs[r.Row]; hasPeer {
			r.Theirs = append(r.Theirs, peerValue)
		}
	}
}
