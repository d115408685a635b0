package node

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestConnectionsGetOnlyTheDescriptorsThatFilesLeave(t *testing.T) {
	for name, c := range map[string]struct {
		open, limit, wantConnections int
		wantReadOnly                 bool
	}{
		"an unknown limit":            {0, 0, 0, false},
		"a small state":               {50, 1024, 718, false},
		"a large state":               {600, 1024, 168, false},
		"the files reach the reserve": {800, 1024, 64, true},
		"a generous limit":            {600, 524_288, 523_176, false},
	} {
		d := &disk{}
		d.descriptors.count = func() (int, int) { return c.open, c.limit }
		if got := d.descriptors.measure(); got != c.wantConnections {
			t.Errorf("%s: room for %d connections, want %d", name, got, c.wantConnections)
		}
		err := d.readOnlyReason()
		if (err != nil) != c.wantReadOnly || err != nil && !strings.Contains(err.Error(), "LimitNOFILE") {
			t.Errorf("%s: the reason for being read-only is %v", name, err)
		}
	}
}

func TestNodeDoesNotStartWithTooFewDescriptors(t *testing.T) {
	err := new(descriptorReserve).start(func() (int, int) { return 8, 27 })
	if err == nil || !strings.Contains(err.Error(), "the limit is 27") || !strings.Contains(err.Error(), "ulimit -n") {
		t.Errorf("got %v, want the limit and the cure", err)
	}
}

func TestLowLimitsAreNamedAtTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		memory      uint64
		descriptors int
		want        string
	}{
		"enough of both":  {2 << 30, 65_536, ""},
		"unknown memory":  {0, 65_536, ""},
		"little memory":   {128 << 20, 65_536, "only 128 MiB of memory, but needs 512 MiB"},
		"few descriptors": {2 << 30, 1024, "only 718 connections, but limits.connections is 4096"},
	} {
		var log bytes.Buffer
		b := &base{log: slog.New(slog.NewTextHandler(&log, nil))}
		b.cfg.Limits.Connections = 4096
		b.env.Memory = func() uint64 { return c.memory }
		b.warnOfLowLimits(&descriptorReserve{count: func() (int, int) { return 50, c.descriptors }})
		if got := log.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: the log has %q, want %q", name, got, c.want)
		}
	}
}
