package keepalive

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"
)

// parseHead returns a request without its body, and the text of its header.
func parseHead(text string) (*http.Request, string, error) {
	source := strings.NewReader(text)
	in := bufio.NewReader(source)
	r, err := http.ReadRequest(in)
	if err != nil {
		return nil, "", err
	}
	r.Body = nil
	return r, text[:len(text)-source.Len()-in.Buffered()], nil
}

// reuseAndCompare reports whether the first request is reused for the second. If it is, all of its fields must be
// those that the parser returns.
func reuseAndCompare(t *testing.T, first, second string) bool {
	t.Helper()
	d := &dispatcher{Route: testRoute(nil)}
	r, head, err := parseHead(first)
	if err != nil || !d.isSimple(r) {
		return false
	}
	var last lastRequest
	last.remember(r, []byte(head))
	if !last.advance([]byte(second)) || !d.hasShortBody(last.request) {
		return false
	}
	want, head, err := parseHead(second)
	if err != nil || !d.isSimple(want) || !reflect.DeepEqual(last.request, want) || string(last.head) != head {
		t.Fatalf("%q after %q:\n got %+v\nwant %+v (%v)", second, first, last.request, want, err)
	}
	return true
}

func TestRequestIsReusedIfOnlyValuesChange(t *testing.T) {
	const format = "POST /check HTTP/1.1\r\nHost: node\r\ncontent-length: %d\r\nUser-Agent: a b\r\ntraceparent: %s\r\n\r\n{}"
	first := fmt.Sprintf(format, 2, "00-a")
	for _, second := range []string{first, fmt.Sprintf(format, 100, "00-a"), fmt.Sprintf(format, 3, "00-bc")} {
		if !reuseAndCompare(t, first, second) {
			t.Errorf("%q is parsed again", second)
		}
	}
}

func TestReusedRequestEqualsTheParsedOne(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	value := func() string {
		return pick("2", "2", "02", "+2", "30", "10001", "0", "", " a", "a ", "\x01", "close", "no-cache", "chunked", "2\r\n ", "2\n")
	}
	for range 5000 {
		first, second := "POST /check HTTP/1.1\r\n", "POST "+pick("/check", "/check", "/check", "/batch")+" HTTP/1.1\r\n"
		names := []string{"Content-length", "Connection", "Pragma", "Cache-Control", "Trailer", "Transfer-Encoding", "Expect", "A", "a", " a"}
		for _, name := range []string{"Host", "Content-Length", pick(names...), pick(names...)} {
			old := pick("2", "2", value())
			first += name + ": " + old + "\r\n"
			second += name + ": " + pick(old, old, value()) + "\r\n"
		}
		reuseAndCompare(t, first+"\r\n", second+pick("\r\n", "\r\n{}", "\r", "B: 1\r\n\r\n"))
	}
}

func FuzzReusedRequest(f *testing.F) {
	f.Add(simple, strings.Replace(simple, ": 2", ": 30", 1))
	f.Add(simpleHead+"Content-Length: 2\r\n\r\n", simpleHead+"Content-Length: 3\r\n\r\n")
	f.Add(simpleHead+"Connection: keep-alive\r\n\r\n", simpleHead+"Connection: close\r\n\r\n")
	f.Add(simpleHead+"Name: a\r\n \r\n\r\n", simpleHead+"Name: b\r\n \r\n\r\n")
	f.Fuzz(func(t *testing.T, first, second string) { reuseAndCompare(t, first, second) })
}

func TestDeadlineIsNeverEarlyAndAtMostOnePercentLate(t *testing.T) {
	random, now := rand.New(rand.NewPCG(1, 2)), time.Unix(1_750_000_000, 0)
	var at time.Time
	moves := 0
	d := deadline{set: func(to time.Time) error {
		at = to
		moves++
		return nil
	}}
	for range 1000 {
		now = now.Add(time.Millisecond)
		d.start(now, 2*time.Minute)
	}
	if moves != 1 {
		t.Errorf("the deadline moved %d times in a second, want once", moves)
	}
	for range 1000 {
		timeout := []time.Duration{10 * time.Second, 2 * time.Minute}[random.IntN(2)]
		now = now.Add(time.Minute >> random.IntN(16))
		d.start(now, timeout)
		if left := at.Sub(now); left < timeout || left > timeout*101/100 {
			t.Fatalf("a timeout of %s ends after %s", timeout, left)
		}
	}
}

func TestResponseKeepsNothingOfThePreviousOne(t *testing.T) {
	random, now := rand.New(rand.NewPCG(1, 2)), time.Unix(1_750_000_000, 0)
	headers := []http.Header{{"A": {"1"}}, {"A": {"2"}}, {"B": {"1"}}, {"A": {"1", "2"}}, {"A": {"1"}, "B": {"1"}}}
	w := &response{}
	for range 500 {
		now = now.Add(100 * time.Millisecond)
		w.header, w.status = headers[random.IntN(len(headers))], []int{200, 429}[random.IntN(2)]
		w.body = bytes.Repeat([]byte("x"), random.IntN(20))
		want := w.header.Clone()
		want.Set("Date", now.UTC().Format(http.TimeFormat))
		want.Set("Content-Length", fmt.Sprint(len(w.body)))
		var sent bytes.Buffer
		_ = w.send(&sent, now)
		in := bufio.NewReader(&sent)
		got, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatal(err)
		}
		if rest, _ := io.ReadAll(in); got.StatusCode != w.status || !reflect.DeepEqual(got.Header, want) || !bytes.Equal(rest, w.body) {
			t.Fatalf("got %d %v %q, want %d %v %q", got.StatusCode, got.Header, rest, w.status, want, w.body)
		}
	}
}
