package node

import "testing"

// After a restart, a node's old process never reappears. So only a process that reappears after a
// different process proves that the node is running twice. Each observation says that a process was
// alive within an interval of logical time.
func TestOnlyAProcessThatReturnsIsADuplicate(t *testing.T) {
	a, b, c, unknown := process{1, 1}, process{2, 2}, process{3, 3}, process{}
	type observation struct {
		process
		began, ended uint64
	}
	for name, test := range map[string]struct {
		seen []observation
		want bool // result for the last observation
	}{
		"one process":                 {[]observation{{a, 1, 2}, {a, 3, 4}}, false},
		"two restarts":                {[]observation{{a, 1, 2}, {b, 3, 4}, {c, 5, 6}, {c, 7, 8}}, false},
		"the first process reappears": {[]observation{{a, 1, 2}, {b, 3, 4}, {a, 5, 6}}, true},
		"the first process reappears after two others":  {[]observation{{a, 1, 2}, {b, 3, 4}, {c, 5, 6}, {a, 7, 8}}, true},
		"two processes whose order is unknown":          {[]observation{{a, 1, 2}, {b, 3, 6}, {a, 5, 7}}, false},
		"an unknown process between two others":         {[]observation{{a, 1, 2}, {unknown, 3, 4}, {b, 5, 6}}, false},
		"a process reappears after an unknown one":      {[]observation{{a, 1, 2}, {unknown, 3, 4}, {a, 5, 6}}, true},
		"an unknown process appears twice":              {[]observation{{unknown, 1, 2}, {a, 3, 4}, {unknown, 5, 6}}, false},
		"the first process may have been seen before b": {[]observation{{a, 9, 10}, {b, 11, 12}, {a, 10, 13}}, false},
	} {
		history, hasReappeared := &processHistory{earlier: map[process]bool{}}, false
		for _, observed := range test.seen {
			hasReappeared = history.recordAlive(observed.process, observed.began, observed.ended)
		}
		if hasReappeared != test.want {
			t.Errorf("%s: got hasReappeared=%v", name, hasReappeared)
		}
	}
}

func TestParseProcess(t *testing.T) {
	p := process{1_766_387_402_123, 0x9f86d081884c7d65}
	if offered := acceptedProtocols([]string{"h2", p.protocol()}); len(offered) != 1 || offered[0] != "risknet-process/1766387402123-9f86d081884c7d65" {
		t.Errorf("the offered protocol is %q", offered)
	}
	for text, want := range map[string]process{p.String(): p, "": {}, "h2": {}, "1-": {}, "-1": {}, "1-x": {}, "1-2-3": {}} {
		if got := parseProcess(text); got != want {
			t.Errorf("parseProcess(%q) = %v, want %v", text, got, want)
		}
	}
}
