package serving

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/tidwall/redcon"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// sendInPieces sends input to the server in pieces of size bytes, and returns all answers.
func (r *Redis) sendInPieces(t *testing.T, input string, size int) string {
	t.Helper()
	client, server := net.Pipe()
	done := make(chan struct{})
	go func() { _ = newRespConn(server).serve(r); close(done); _ = server.Close() }()
	got := make(chan string, 1)
	go func() {
		text, _ := io.ReadAll(client)
		got <- string(text)
	}()
	for remaining := []byte(input); len(remaining) > 0; {
		n := min(size, len(remaining))
		if _, err := client.Write(remaining[:n]); err != nil {
			break // the server has disconnected
		}
		remaining = remaining[n:]
	}
	<-done
	return <-got
}

func encodeCommand(args ...string) string {
	var b []byte
	b = redcon.AppendArray(b, len(args))
	for _, arg := range args {
		b = redcon.AppendBulkString(b, arg)
	}
	return string(b)
}

func TestPipelineIsAnsweredInOrder(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindPhone, "13800138000")
	server := f.redis()
	const listed, unlisted = "13800138000", "13900139000"
	var input, want strings.Builder
	for _, c := range []struct{ input, want string }{
		{encodeCommand("SISMEMBER", "risk:phone", listed), ":1\r\n"},
		{encodeCommand("sismember", "risk:phone", unlisted), ":0\r\n"},
		{encodeCommand("Sismember", "risk:phone", "+86 138 0013 8000"), ":1\r\n"},
		{encodeCommand("SISMEMBER", "risk:phone", "x"), "-BADVALUE bad_field: phone"},
		{encodeCommand("SISMEMBER", "risk:ip", "192.0.2.1"), ":0\r\n"},
		{encodeCommand("SISMEMBER", "risk:nothing", "x"), "-BADCOMMAND key"},
		{encodeCommand("SISMEMBER", "risk:phone"), "-BADCOMMAND wrong number"},
		{encodeCommand("SISMEMBER", "risk:phone", listed), ":1\r\n"},
		{encodeCommand("SMISMEMBER", "risk:phone", unlisted, listed), "*2\r\n:0\r\n:1\r\n"},
		{encodeCommand("SMISMEMBER", "risk:phone", unlisted, "x"), "-BADVALUE value 2"},
		{encodeCommand("PING"), "+PONG\r\n"},
		{"PING \"a b\"\r\n", "$3\r\na b\r\n"},
		{"\r\n", ""},
		{encodeCommand("SISMEMBER", "risk:phone", strings.Repeat("9", 120)), "-BADVALUE bad_field: phone"},
		{strings.Repeat(encodeCommand("SISMEMBER", "risk:phone", listed), 2*maxMemberLookups+1), strings.Repeat(":1\r\n", 2*maxMemberLookups+1)},
		{encodeCommand("QUIT"), "+OK\r\n"},
	} {
		input.WriteString(c.input)
		want.WriteString(c.want + "\x00")
	}
	for _, size := range []int{1, 7, 60, 1 << 20} {
		remaining := server.sendInPieces(t, input.String(), size)
		for _, wantAnswer := range strings.Split(strings.TrimSuffix(want.String(), "\x00"), "\x00") {
			if !strings.HasPrefix(remaining, wantAnswer) {
				t.Fatalf("in pieces of %d: got %q, want %q", size, remaining[:min(60, len(remaining))], wantAnswer)
			}
			remaining = remaining[len(wantAnswer):]
			if wantAnswer != "" && wantAnswer[0] == '-' {
				_, remaining, _ = strings.Cut(remaining, "\r\n")
			}
		}
		if remaining != "" {
			t.Errorf("in pieces of %d: %q after the last answer", size, remaining)
		}
	}
}

func TestRedisDisconnectsAfterAProtocolError(t *testing.T) {
	server := newFixture(t).redis()
	for _, input := range []string{"*0\r\n", "*-1\r\n", "*x\r\n", "*1\n", "*1\r\n:1\r\n", "*1\r\n$-2\r\n\r\n", "*1\r\n$x\r\n", "*1\r\n$4\r\nPINGxx", "*99999999999999999999\r\n",
		"*1\r\n$00000000004\r\nPING\r\n", strings.Repeat(" ", maxLineBytes) + "x\r\n"} {
		got := server.sendInPieces(t, encodeCommand("PING")+input+encodeCommand("PING"), 1<<20)
		if !strings.HasPrefix(got, "+PONG\r\n-BADCOMMAND Protocol error: ") || strings.Count(got, "PONG") != 1 {
			t.Errorf("%q: got %q, want one PONG and a protocol error", input, got)
		}
	}
}

// For an incomplete command, readCommand returns a minimum size, so that the server does not
// re-parse a slowly arriving command after every byte.
func TestReadCommandReturnsTheMinimumSize(t *testing.T) {
	for _, complete := range []string{encodeCommand("PING"), encodeCommand("SMISMEMBER", "risk:phone", "", "13800138000", strings.Repeat("9", 1000)), "PING\r\n"} {
		for n := range len(complete) {
			if args, minSize, err := readCommand([]byte(complete[:n]), nil); err != nil || args != nil || minSize <= n || minSize > len(complete) {
				t.Fatalf("after %d bytes of %q: minimum size %d of %d, %q, %v", n, complete, minSize, len(complete), args, err)
			}
		}
	}
	const argCount = 10_000
	longCommand, parseCount := encodeCommand(slices.Repeat([]string{"1234567"}, argCount)...), 0
	for minSize := 1; minSize <= len(longCommand); parseCount++ {
		_, newMinSize, err := readCommand([]byte(longCommand[:minSize]), nil)
		if err != nil || newMinSize <= minSize && minSize < len(longCommand) {
			t.Fatalf("after %d bytes: minimum size %d, %v", minSize, newMinSize, err)
		}
		if newMinSize == minSize {
			break
		}
		minSize = newMinSize
	}
	if parseCount > 100 {
		t.Errorf("a command with %d arguments was parsed %d times, want at most 100", argCount, parseCount)
	}
}

func TestStaleNodeNeverAnswersNotListedOverRedis(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindPhone, "13800138000")
	server := f.redis()
	server.sendInPieces(t, encodeCommand("SISMEMBER", "risk:phone", "13800138000")+encodeCommand("QUIT"), 1<<20) // puts the phone into the cache
	f.At = f.At.Add(time.Hour)
	got := server.sendInPieces(t, encodeCommand("SISMEMBER", "risk:phone", "13800138000")+encodeCommand("SISMEMBER", "risk:phone", "13900139000")+encodeCommand("QUIT"), 1<<20)
	if !strings.HasPrefix(got, ":1\r\n-MASTERDOWN this node has lost touch") {
		t.Errorf("got %q, want :1 and then an error", got)
	}
}

// The three parsers must agree: readFastSISMEMBER with readCommand, and readCommand with the redcon
// library.
func FuzzCommand(f *testing.F) {
	f.Add([]byte(encodeCommand("SISMEMBER", "risk:phone", "13800138000")))
	f.Add([]byte(encodeCommand("sismember", "risk:ip", "")))
	f.Add([]byte("*1\r\n$-2\r\n"))
	f.Add([]byte("*3\r\n$9\r\nSISMEMBER\r\n$:\r\nrisk:phone\r\n$1\r\nx\r\n"))
	f.Add([]byte("PING\r\n"))
	server := NewRedis(New(Config{Metrics: NewMetrics(prometheus.NewRegistry())}), RedisConfig{})
	f.Fuzz(func(t *testing.T, data []byte) {
		args, size, err := readCommand(data, nil)
		if size > len(data) && args != nil || size == 0 && err == nil {
			t.Fatalf("%d bytes of %d, %q, %v", size, len(data), args, err)
		}
		if kind, value, fastPathSize := server.readFastSISMEMBER(data); fastPathSize > 0 {
			if err != nil || fastPathSize != size || len(args) != 3 || !strings.EqualFold(string(args[0]), "SISMEMBER") ||
				string(args[1]) != redisKeyPrefix+kind.String() || !bytes.Equal(args[2], value) {
				t.Fatalf("readFastSISMEMBER reads %d bytes as %s %q; readCommand reads %d bytes as %q, %v", fastPathSize, kind, value, size, args, err)
			}
		}
		if len(args) == 0 || data[0] != '*' {
			return
		}
		redconCommand, err := redcon.NewReader(bufio.NewReader(bytes.NewReader(data[:size]))).ReadCommand()
		if err != nil || !slices.EqualFunc(args, redconCommand.Args, bytes.Equal) {
			t.Fatalf("got %q, but redcon parsed %q (%v)", args, redconCommand.Args, err)
		}
	})
}

func BenchmarkPipeline(b *testing.B) {
	for _, entries := range []int{0, 1_000_000} {
		b.Run(fmt.Sprint("own entries=", entries), func(b *testing.B) { benchmarkPipeline(b, entries) })
	}
}

func benchmarkPipeline(b *testing.B, ownEntries int) {
	// Members is the size of the cache of listed tokens.
	f := newFixture(b, func(_ *Config, checks *check.Config) { checks.Now, checks.Members = time.Now, ListedTokenCacheSize })
	if err := f.checker.Rebuild(b.Context()); err != nil { // without the filter, each lookup reads the store
		b.Fatal(err)
	}
	f.checker.MarkViewComplete(time.Now())
	if ownEntries > 0 {
		list := check.ExceptionChange{Tokens: make([]risk.Token, ownEntries)}
		list.Kind, list.Advice, list.Expires = risk.KindDevice, risk.Deny, math.MaxInt64
		for i := range list.Tokens {
			_, _ = rand.Read(list.Tokens[i][:])
		}
		f.checker.SetOwnLists([]check.ExceptionChange{list})
	}
	server, c := f.redis(), &respConn{}
	const depth = 128
	pipelines := make([][]byte, 1024) // enough values to miss the processor's cache
	for i := range depth * len(pipelines) {
		pipelines[i/depth] = append(pipelines[i/depth], encodeCommand("SISMEMBER", "risk:device", fmt.Sprintf("key:%012d", i))...)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		c.data, c.unansweredOffset, c.out = pipelines[i%len(pipelines)], 0, c.out[:0]
		if err := c.answer(server); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/depth, "ns/answer")
}

// The memory for a long command must be freed while its connection is still open.
func TestMemoryOfALongCommandIsFreed(t *testing.T) {
	server := newFixture(t).redis()
	client, serverConn := net.Pipe()
	c, done := &respConn{Conn: serverConn}, make(chan struct{})
	go func() { _ = c.serve(server); close(done) }()
	args := slices.Repeat([]string{""}, 100_000)
	args[0] = "PING"
	go func() { _, _ = client.Write([]byte(encodeCommand(args...))) }()
	if _, err := io.ReadFull(client, make([]byte, len("$0\r\n\r\n"))); err != nil {
		t.Fatal(err)
	}
	client.Close()
	<-done
	if n := cap(c.args); n > 2*maxRedisBatchSize {
		t.Errorf("the connection still holds memory for %d arguments", n)
	}
}

func TestImpossibleLengthIsRefusedAtOnce(t *testing.T) {
	for _, input := range []string{"*99999999\r\n", "*2\r\n$9999999999\r\n", "*2\r\n$4\r\nPING\r\n$1048577\r\n"} {
		server := newFixture(t).redis()
		client, serverConn := net.Pipe()
		done := make(chan struct{})
		go func() { _ = (&respConn{Conn: serverConn}).serve(server); close(done); _ = serverConn.Close() }()
		go func() { _, _ = client.Write([]byte(input)) }()
		if answer, _ := io.ReadAll(client); !strings.HasPrefix(string(answer), "-BADCOMMAND Protocol error: invalid") {
			t.Errorf("%q: got %q, want a protocol error", input, answer)
		}
		<-done
	}
}

// The client libraries node-redis, redis-py and ioredis send these commands before their first
// query, or wrap queries in MULTI and EXEC.
func TestSessionCommandsAndTransactionsAreAnswered(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindPhone, "13800138000")
	server := f.redis()
	const resp2MapHeader, resp3MapHeader = "*14\r\n", "%7\r\n"
	helloAnswer := func(header, protocol string) string {
		return header + "$6\r\nserver\r\n$7\r\nrisknet\r\n$7\r\nversion\r\n$5\r\n7.2.0\r\n$5\r\nproto\r\n:" + protocol +
			"\r\n$2\r\nid\r\n:1\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n"
	}
	listed, unlisted := encodeCommand("SISMEMBER", "risk:phone", "13800138000"), encodeCommand("SISMEMBER", "risk:phone", "13900139000")
	for name, c := range map[string]struct{ input, want string }{
		"version 3 of the protocol":             {"HELLO 3\r\n" + listed, helloAnswer(resp3MapHeader, "3") + ":1\r\n"},
		"version 2 of the protocol":             {encodeCommand("HELLO", "2", "AUTH", "default", "secret", "SETNAME", "pos"), helloAnswer(resp2MapHeader, "2")},
		"an unknown version of the protocol":    {"HELLO 4\r\n", "-NOPROTO unsupported protocol version; this server supports 2 and 3\r\n"},
		"a password and the name of the client": {encodeCommand("AUTH", "secret") + encodeCommand("CLIENT", "SETINFO", "LIB-NAME", "x") + encodeCommand("client", "id"), "+OK\r\n+OK\r\n:1\r\n"},
		"a client that wants to cache answers": {encodeCommand("CLIENT", "TRACKING", "ON"),
			"-ERR CLIENT TRACKING is not supported, because clients are not notified when a listing changes; turn off client-side caching\r\n"},
		"a command of newer servers": {encodeCommand("CLIENT", "MAINT_NOTIFICATIONS", "ON"), "-ERR unknown subcommand \"MAINT_NOTIFICATIONS\" of CLIENT\r\n"},
		"a transaction":              {encodeCommand("MULTI") + listed + unlisted + encodeCommand("EXEC") + unlisted, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:0\r\n:0\r\n"},
		"an echo":                    {encodeCommand("ECHO", "ready?") + encodeCommand("echo"), "$6\r\nready?\r\n-ERR wrong number of arguments for ECHO\r\n"},
		"the role":                   {encodeCommand("ROLE"), "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n"},
		"a request for a setting":    {encodeCommand("CONFIG", "GET", "save") + "HELLO 3\r\n" + encodeCommand("CONFIG", "GET", "save"), "*0\r\n" + helloAnswer(resp3MapHeader, "3") + "%0\r\n"},
		"a change of a setting":      {encodeCommand("CONFIG", "SET", "save", ""), "-ERR only CONFIG GET is supported; the node's settings are in node.yaml\r\n"},
		"the list of commands":       {encodeCommand("COMMAND") + encodeCommand("COMMAND", "DOCS"), "*0\r\n*0\r\n"},
		"an empty transaction":       {encodeCommand("MULTI") + encodeCommand("EXEC"), "+OK\r\n*0\r\n"},
		"a discarded transaction":    {encodeCommand("MULTI") + listed + encodeCommand("DISCARD") + encodeCommand("EXEC"), "+OK\r\n+QUEUED\r\n+OK\r\n-ERR EXEC without MULTI\r\n"},
		"a transaction with an unknown command": {encodeCommand("MULTI") + encodeCommand("SADD", "a", "b") + listed + encodeCommand("EXEC"),
			"+OK\r\n-BADCOMMAND " + unknownCommand("SADD") + "\r\n+QUEUED\r\n-EXECABORT Transaction discarded because of previous errors.\r\n"},
	} {
		for _, size := range []int{1, 1 << 20} {
			if got := server.sendInPieces(t, c.input+encodeCommand("QUIT"), size); got != c.want+"+OK\r\n" {
				t.Errorf("%s, in pieces of %d: got %q, want %q", name, size, got, c.want)
			}
		}
	}
}

func TestInfoHasTheFieldsThatClientsRead(t *testing.T) {
	got := newFixture(t).redis().sendInPieces(t, encodeCommand("INFO", "replication")+encodeCommand("QUIT"), 1<<20)
	for _, line := range []string{"redis_version:7.2.0", "redis_mode:standalone", "role:master", "risknet_node:n1"} {
		if !strings.Contains(got, "\r\n"+line+"\r\n") {
			t.Errorf("INFO has no line %s: %q", line, got)
		}
	}
}

// Some programs send a value in quotation marks. A listed value must not be reported as unlisted
// because of them.
func TestListedValueInQuotationMarksIsFound(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindMerchant, "0102/7103")
	server := f.redis()
	for value, want := range map[string]string{`"0102/7103"`: ":1", "'0102/7103'": ":1", "`0102/7103": ":1", `b'0102/7103'`: ":1", `"0102/7104"`: ":0", `"0102/7103`: "-BADVALUE bad_field: merchant: contains a quotation mark"} {
		for _, query := range []string{encodeCommand("SISMEMBER", "risk:merchant", value), encodeCommand("SMISMEMBER", "risk:merchant", value)} {
			got := strings.TrimPrefix(server.sendInPieces(t, query+encodeCommand("QUIT"), 1<<20), "*1\r\n")
			if !strings.HasPrefix(strings.Replace(got, "value 1: ", "", 1), want) {
				t.Errorf("%s: got %q, want %s", value, got, want)
			}
		}
	}
}
