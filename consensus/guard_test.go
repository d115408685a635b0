package consensus

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestMessagesThatWouldStopRaftAreRefused(t *testing.T) {
	conf := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}}})
	emptyConf := raft.EncodeConfiguration(raft.Configuration{})
	entries := func(list ...*raft.Log) any {
		return &raft.AppendEntriesRequest{PrevLogEntry: 4, Entries: list}
	}
	image := func(version raft.SnapshotVersion, size int64, conf []byte) any { // an image is a Raft snapshot
		return &raft.InstallSnapshotRequest{SnapshotVersion: version, Size: size, LastLogIndex: 9, Configuration: conf}
	}
	command := func(index uint64, data string) *raft.Log {
		return &raft.Log{Index: index, Data: []byte(data)}
	}
	for _, test := range []struct {
		name    string
		message any
		wantErr string // part of the expected error; empty for none
	}{
		{"a heartbeat", entries(), ""},
		{"entries of all kinds", entries(command(5, "x"), &raft.Log{Index: 6, Type: raft.LogNoop},
			&raft.Log{Index: 7, Type: raft.LogBarrier}, &raft.Log{Index: 8, Type: raft.LogConfiguration, Data: conf}), ""},
		{"an image", image(1, 10, conf), ""},
		{"a vote", &raft.RequestVoteRequest{}, ""},
		{"a nil entry", entries(nil), "not consecutive"},
		{"a gap", entries(command(6, "x")), "not consecutive"},
		{"an unknown type", entries(&raft.Log{Index: 5, Type: 99}), "type 99 is unknown"},
		{"a deprecated type", entries(&raft.Log{Index: 5, Type: raft.LogAddPeerDeprecated}), "type 2 is unknown"},
		{"a configuration that does not decode", entries(&raft.Log{Index: 5, Type: raft.LogConfiguration, Data: []byte{0xc1}}), "configuration"},
		{"a configuration without servers", entries(&raft.Log{Index: 5, Type: raft.LogConfiguration, Data: emptyConf}), "no servers are listed"},
		{"a payload that is not admitted", entries(command(5, "future")), "too far ahead"},
		{"a payload that is too long", entries(&raft.Log{Index: 5, Data: make([]byte, MaxPayload+1)}), "the limit is"},
		{"an image for which there is no room", image(1, 1001, conf), "image of 1001 bytes: the disk"},
		{"an image of version 0", image(0, 10, conf), "out of range"},
		{"an image of no size", image(1, 0, conf), "out of range"},
		{"an image without a configuration", image(1, 10, nil), "image"},
	} {
		t.Run(test.name, func(t *testing.T) {
			checkSpace := func(bytes uint64) error {
				if bytes > 1000 {
					return errDiskFull
				}
				return nil
			}
			tr := &transport{terms: new(terms), checkAcceptsData: func() error { return nil }, checkSpace: checkSpace, admit: func(_ string, payload []byte) error {
				if string(payload) == "future" {
					return errors.New("the stamp is too far ahead")
				}
				return nil
			}}
			err := tr.checkContent(test.message)
			if (err != nil) != (test.wantErr != "") || err != nil && !strings.Contains(err.Error(), test.wantErr) {
				t.Fatalf("got error %v, want %q in it", err, test.wantErr)
			}
		})
	}
}

func FuzzDecodeConfiguration(f *testing.F) {
	f.Add(raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}}}))
	f.Add([]byte{})
	f.Add([]byte{0xc1})
	f.Add([]byte{0x81, 0xa7, 'S', 'e', 'r', 'v', 'e', 'r', 's', 0xdd, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		conf, err := decodeConfiguration(data)
		if err == nil && len(conf.Servers) == 0 {
			t.Fatal("a configuration without servers was accepted")
		}
	})
}

func TestRefusedPayloadIsNotStored(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = func(c *Config) {
			c.Admit = func(_ string, payload []byte) error {
				if bytes.HasSuffix(payload, []byte("future")) {
					return errors.New("the stamp is too far ahead")
				}
				return nil
			}
		}
		servers := n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "now")
		_, err := leader.propose(n.timeoutContext(5*time.Second), "future")
		if !errors.Is(err, ErrUnknownOutcome) {
			t.Fatalf("proposing a payload that the other voters refuse: got %v, want ErrUnknownOutcome", err)
		}
		for _, s := range servers {
			if got := s.machine.texts(); len(got) > 1 {
				t.Fatalf("%s applied %v", s.ID, got)
			}
		}
	})
}

func TestGateBlocksConnectionsUntilHealed(t *testing.T) {
	gate := new(Gate)
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := gate.Listener(inner)
	defer listener.Close()
	accepted := make(chan net.Conn, 4)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				close(accepted)
				return
			}
			accepted <- conn
		}
	}()
	var direct net.Dialer
	dialWithoutGate := func(ctx context.Context, address string) (net.Conn, error) {
		return direct.DialContext(ctx, "tcp", address)
	}
	dial := gate.Dialer(dialWithoutGate)
	address := inner.Addr().String()

	out, err := dial(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	in := <-accepted
	gate.Cut()
	if _, err := out.Read(make([]byte, 1)); err == nil {
		t.Error("a dialled connection is still open after Cut")
	}
	if _, err := in.Read(make([]byte, 1)); err == nil {
		t.Error("an accepted connection is still open after Cut")
	}
	if _, err := dial(t.Context(), address); !errors.Is(err, errGateDisconnected) {
		t.Errorf("dialling after Cut: got %v, want errGateDisconnected", err)
	}
	outsideConn, err := dialWithoutGate(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := outsideConn.Read(make([]byte, 1)); err == nil {
		t.Error("a new incoming connection stays open after Cut")
	}
	gate.Heal()
	out, err = dial(t.Context(), address)
	if err != nil {
		t.Fatalf("after the gate healed: %v", err)
	}
	if err := errors.Join(out.Close(), (<-accepted).Close()); err != nil {
		t.Fatal(err)
	}
	if len(gate.open) != 0 {
		t.Errorf("the gate remembers %d closed connections", len(gate.open))
	}
}

func TestRaftLogsThroughSlog(t *testing.T) {
	var out bytes.Buffer
	handler := slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelInfo, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})
	var log hclog.Logger = newRaftLogger(slog.New(handler))
	log.Debug("not seen")
	log.With("peer", "s2").Named("raft").Warn("slow", "after", hclog.Fmt("%.1f s", 1.5))
	log.StandardLogger(nil).Print("plain")
	log.Error("failed to decode incoming command", "error", &net.OpError{Op: "read", Err: net.ErrClosed}) // a peer stopped
	log.Error("failed to decode incoming command", "error", errors.New("unknown rpc type 99"))
	want := "level=WARN msg=slow peer=s2 after=\"1.5 s\"\nlevel=INFO msg=plain\n" +
		"level=ERROR msg=\"failed to decode incoming command\" error=\"unknown rpc type 99\"\n"
	if out.String() != want {
		t.Errorf("logged\n%s\nwant\n%s", out.String(), want)
	}
	if log.IsDebug() || !log.IsInfo() || log.GetLevel() != hclog.Info {
		t.Errorf("the level is %v", log.GetLevel())
	}
	if name := log.Named("a").Named("b").Name(); name != "a.b" {
		t.Errorf("the name is %q", name)
	}
}

func TestConfigErrorNamesTheMissingField(t *testing.T) {
	validConfig := Config{ID: "a", Advertise: "a:1", Dir: t.TempDir(), Listener: &pipeListener{}, Dial: (&network{}).dial}
	for field, clearField := range map[string]func(*Config){
		"ID:":        func(c *Config) { c.ID = "" },
		"Advertise:": func(c *Config) { c.Advertise = "" },
		"Dial:":      func(c *Config) { c.Dial = nil },
		"Dir:":       func(c *Config) { c.Dir = "" },
	} {
		cfg := validConfig
		clearField(&cfg)
		if _, err := Start(cfg, &testMachine{}); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("got an error that does not name the missing field %s %v", field, err)
		}
	}
}
