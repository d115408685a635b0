package serving

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// sendCommands returns the answers to the encoded commands in input.
func (r *Redis) sendCommands(t *testing.T, input string) string {
	t.Helper()
	return strings.TrimSuffix(r.sendInPieces(t, input+encodeCommand("QUIT"), 1<<20), "+OK\r\n")
}

// requireError fails the test unless the command gets an error that begins with want, when it is sent
// alone, in a pipeline and in a transaction.
func (r *Redis) requireError(t *testing.T, want string, args ...string) {
	t.Helper()
	command := encodeCommand(args...)
	answer := r.sendCommands(t, command)
	if !strings.HasPrefix(answer, "-"+want) {
		t.Errorf("%q: got %q, want %s", args, answer, want)
	}
	if got := r.sendCommands(t, command+command); got != answer+answer {
		t.Errorf("%q in a pipeline: got %q, want %q twice", args, got, answer)
	}
	if got := r.sendCommands(t, encodeCommand("MULTI")+command+encodeCommand("EXEC")); !strings.Contains(got, "\r\n"+answer) {
		t.Errorf("%q in a transaction: got %q, want %q", args, got, answer)
	}
}

func TestFaultOfTheNodeOrCallerHasAClassThatClientsThrow(t *testing.T) {
	for name, c := range map[string]struct {
		cause       func(*fixture)
		class, text string
	}{
		"the node cannot read its keys": {func(f *fixture) {
			var err error = &risk.Error{Kind: risk.BadField, Field: "epoch", Text: "is damaged"}
			f.keys.refreshErr.Store(&err)
		}, "MASTERDOWN ", "bad_field: epoch: is damaged"},
		"the node has no data": {func(f *fixture) {
			f.checker, _ = check.New(check.Config{Now: time.Now})
		}, "MASTERDOWN ", check.ErrEmpty.Error()},
		"the node does not know the guest yet": {func(f *fixture) {
			f.config.StageOf = func(identity.Identity) (*AnswerUsage, error) {
				return nil, status.Error(codes.Unavailable, "unknown guest")
			}
		}, "MASTERDOWN ", "unknown guest"},
		"the purpose is refused": {func(f *fixture) {
			f.config.Stage.Set(&risk.Institution{Stage: risk.StageLive, Purposes: risk.PurposeAML})
		}, "NOPERM ", "payment.purpose: "},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			server := f.redis()
			c.cause(f)
			server.requireError(t, c.class+c.text, "SISMEMBER", "risk:ip", "192.0.2.1")
			server.requireError(t, c.class+"value 1: "+c.text, "SMISMEMBER", "risk:ip", "192.0.2.1")
			server.requireError(t, c.class+c.text, "RISK.CHECK", "payee.ip=192.0.2.1")
		})
	}
	server := newFixture(t).redis()
	server.config.MayAsk = func(net.Conn) error { return errors.New("ask your own node") }
	server.requireError(t, "NOPERM ask your own node", "SISMEMBER", "risk:ip", "192.0.2.1")
}

func TestBadLookupHasAClassThatClientsThrow(t *testing.T) {
	server := newFixture(t).redis()
	for command, want := range map[string]string{
		"SISMEMBER risk:ip 192.0.2.1:51234":  "BADVALUE bad_field: ip: ",
		"SISMEMBER risk:phone 12":            "BADVALUE bad_field: phone: has no country code",
		"SMISMEMBER risk:ip 192.0.2.1 x":     "BADVALUE value 2: bad_field: ip: ",
		"RISK.CHECK payee.ip=x":              "BADVALUE subjects[0].value: ",
		"RISK.CHECK payee.ipp=192.0.2.1":     "BADVALUE subjects[0].kind: ",
		"RISK.CHECK ip=192.0.2.1 amount=ten": "BADVALUE amount: ",
		"RISK.CHECK 192.0.2.1":               "BADVALUE argument ",
		"SISMEMBER risk:ipp 192.0.2.1":       "BADCOMMAND key: ",
		"SMISMEMBER app:risk:ip 192.0.2.1":   "BADCOMMAND key: ",
		"SISMEMBER risk:ip":                  "BADCOMMAND wrong number",
		"SMISMEMBER risk:ip":                 "BADCOMMAND wrong number",
		"RISK.CHECK":                         "BADCOMMAND wrong number",
		"EXISTS blacklist:192.0.2.1":         "BADCOMMAND unknown command",
		"get blacklist:192.0.2.1":            "BADCOMMAND unknown command",
		"SMEMBERS blacklist":                 "BADCOMMAND unknown command",
		"EVALSHA 0123 0":                     "BADCOMMAND unknown command",
		"BF.EXISTS blacklist 192.0.2.1":      "BADCOMMAND unknown command",
		"RISK.CHEK ip=192.0.2.1":             "BADCOMMAND unknown command",
		"ISMEMBER risk:ip 192.0.2.1":         "BADCOMMAND unknown command",
		"SADD risk:ip 192.0.2.1":             "BADCOMMAND unknown command",
	} {
		server.requireError(t, want, strings.Fields(command)...)
	}
	lookup := encodeCommand("SISMEMBER", "risk:ip", "192.0.2.1")
	for name, input := range map[string]string{
		"too many values":                  encodeCommand(append([]string{"SMISMEMBER", "risk:ip"}, slices.Repeat([]string{"192.0.2.1"}, maxRedisBatchSize+1)...)...),
		"a command that is too long":       encodeCommand("SISMEMBER", "risk:device", strings.Repeat("x", maxRedisCommandBytes)),
		"a value that is too long":         encodeCommand("SISMEMBER", "risk:device", strings.Repeat("x", maxRedisCommandBytes+1)),
		"a transaction that is too long":   encodeCommand("MULTI") + strings.Repeat(lookup, maxRedisBatchSize+1) + encodeCommand("EXEC"),
		"a transaction that also modifies": encodeCommand("MULTI") + lookup + encodeCommand("INCR", "lookups") + encodeCommand("EXEC"),
	} {
		if got := server.sendCommands(t, input); !strings.Contains(got, "-BADCOMMAND ") || strings.Contains(got, "-ERR") {
			t.Errorf("%s: got %q, want BADCOMMAND", name, got[max(0, len(got)-200):])
		}
	}
}

// A client reads the error only if it could send its whole command.
func TestOverlongLookupCanBeSentToItsEnd(t *testing.T) {
	server := newFixture(t).redis()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { _ = server.Serve(ctx, listener); close(done) }()
	defer func() { stop(); <-done }()
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, encodeCommand("SISMEMBER", "risk:device", strings.Repeat("x", 8<<20))); err != nil {
		t.Fatal(err)
	}
	if answer, err := io.ReadAll(conn); err != nil || !strings.HasPrefix(string(answer), "-BADCOMMAND ") {
		t.Errorf("got %q, %v; want BADCOMMAND", answer, err)
	}
}

func TestProbesOfClientsStillGetERR(t *testing.T) {
	server := newFixture(t).redis()
	for _, command := range []string{"CLUSTER SLOTS", "SENTINEL MASTERS", "READONLY", "MODULE LIST", "SUBSCRIBE news", "TIME"} {
		if got := server.sendCommands(t, command+"\r\n"); !strings.HasPrefix(got, "-ERR unknown command ") {
			t.Errorf("%s: got %q", command, got)
		}
	}
}

func TestNodeOutOfTouchIsNoMaster(t *testing.T) {
	f := newFixture(t)
	server := f.redis()
	f.At = f.At.Add(time.Hour)
	for command, want := range map[string]string{
		"INFO replication": "\r\nrole:slave\r\nmaster_link_status:down\r\n",
		"ROLE":             "*5\r\n$5\r\nslave\r\n$0\r\n\r\n:0\r\n$7\r\nconnect\r\n:-1\r\n",
		"HELLO 3":          "$4\r\nrole\r\n$7\r\nreplica\r\n",
		"PING":             "+PONG\r\n",
	} {
		if got := server.sendCommands(t, command+"\r\n"); !strings.Contains(got, want) || strings.Contains(got, "master\r\n") {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
	server.requireError(t, "MASTERDOWN this node has lost touch with the others; ask another one", "SISMEMBER", "risk:ip", "192.0.2.1")
	server.requireError(t, "MASTERDOWN value 1: this node has lost touch", "SMISMEMBER", "risk:ip", "192.0.2.1")
	server.requireError(t, "BADVALUE bad_field: ip: ", "SISMEMBER", "risk:ip", "x")
}
