package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moov-io/iso8583"
	connection "github.com/moov-io/iso8583-connection"
	"github.com/risknet/risknet/ask"
)

// The node allows payments to goodMerchant. For each merchant in merchantByAdvice, the test
// configures the node to return that advice.
const (
	goodMerchant = "000000000004711"
	acquirerCode = "48021000"
)

var merchantByAdvice = map[string]string{
	"observe": "000000000000001", "step_up": "000000000000002", "limit": "000000000000003",
	"delay_settlement": "000000000000004", "hold_funds": "000000000000005", "deny": "000000000000006",
}

func TestResponseCodeForEachAdvice(t *testing.T) {
	n := startNetwork(t)
	for advice, merchant := range merchantByAdvice {
		n.run("member-1", "override", "put", "--kind", "merchant", "--advice", advice, "--expires", "1h", "--comment", "test", acquirerCode+"/"+merchant)
	}
	n.awaitExceptions("member-1", len(merchantByAdvice))
	h, terminal := startHost(t, n)
	for _, tc := range []struct {
		name, merchant       string
		fen                  int64
		code                 string
		wantSettlementAdvice string
	}{
		{"allow", goodMerchant, 9900, approved, ""},
		{"allow, but the card has no money", goodMerchant, 600_000, noFunds, ""},
		{"observe", merchantByAdvice["observe"], 9900, approved, ""},
		{"step_up", merchantByAdvice["step_up"], 9900, verifyPayer, ""},
		{"limit, amount below it", merchantByAdvice["limit"], 9900, approved, ""},
		{"limit, amount above it", merchantByAdvice["limit"], maxLimitedAmount + 1, overLimit, ""},
		{"delay_settlement", merchantByAdvice["delay_settlement"], 9900, approved, "delay_settlement"},
		{"hold_funds", merchantByAdvice["hold_funds"], 9900, approved, "hold_funds"},
		{"deny", merchantByAdvice["deny"], 9900, suspectedFraud, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			reference, answer := terminal.pay(t, tc.merchant, tc.fen)
			if answer.Code != tc.code || (answer.Authorization != "") != (tc.code == approved) {
				t.Errorf("got %+v, want %s", answer, tc.code)
			}
			if got := h.settlementAdvice(t, reference); got != tc.wantSettlementAdvice {
				t.Errorf("got settlement advice %q, want %q", got, tc.wantSettlementAdvice)
			}
		})
	}
	t.Run("hold_funds, and the settlement system is down", func(t *testing.T) {
		defer func(system *os.File) { h.systems.settlement = system }(h.settlement)
		h.systems.settlement = unwritableFile(t)
		if _, answer := terminal.pay(t, merchantByAdvice["hold_funds"], 9900); answer.Code != verifyPayer {
			t.Errorf("got %+v, want %s", answer, verifyPayer)
		}
	})
	t.Run("a stale answer", func(t *testing.T) {
		n.run("hub", "testnet", "cut", "--dir", "net", "--node", "n2")
		n.run("hub", "testnet", "cut", "--dir", "net", "--node", "n3")
		terminal.payUntil(t, goodMerchant, verifyPayer)
		n.run("hub", "testnet", "heal", "--dir", "net", "--node", "n2")
		n.run("hub", "testnet", "heal", "--dir", "net", "--node", "n3")
		terminal.payUntil(t, goodMerchant, approved)
	})
	t.Run("a suspended institution", func(t *testing.T) {
		const listed = "000000000000007"
		n.run("hub", "list", "add", "--kind", "merchant", acquirerCode+"/"+listed, "--code", "12")
		terminal.payUntil(t, listed, verifyPayer)
		n.run("hub", "institution", "suspend", "--reporter", n.reporter("member-1"), "--yes")
		terminal.payUntil(t, listed, approved) // the host ignores the advice and asks only its backend
		if _, answer := terminal.pay(t, listed, 600_000); answer.Code != noFunds {
			t.Errorf("got %+v, want %s", answer, noFunds)
		}
		if _, answer := terminal.pay(t, merchantByAdvice["deny"], 9900); answer.Code != suspectedFraud {
			t.Errorf("its own exception: got %+v, want %s", answer, suspectedFraud)
		}
	})
	t.Run("no answer in time", func(t *testing.T) {
		n.run("hub", "testnet", "pause", "--dir", "net", "--node", "n2")
		n.run("hub", "testnet", "kill", "--dir", "net", "--node", "n3")
		if _, answer := terminal.pay(t, goodMerchant, 9900); answer.Code != verifyPayer {
			t.Errorf("got %+v, want %s", answer, verifyPayer)
		}
		n.run("hub", "testnet", "resume", "--dir", "net", "--node", "n2")
	})
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	_, terminal := startHost(t, nil) // these requests never reach a node
	for _, tc := range []struct{ name, messageType, amount, processing, code string }{
		{"a non-numeric amount", "0100", "99.00", "000000", badFormat},
		{"no amount", "0100", "", "000000", badFormat},
		{"a repeat without an amount", "0101", "", "000000", badFormat},
		{"a reversal", "0400", "000000009900", "000000", notSupported},
		{"a refund", "0100", "000000009900", "200000", notSupported},
	} {
		t.Run(tc.name, func(t *testing.T) {
			message := iso8583.NewMessage(spec)
			message.MTI(tc.messageType)
			for element, value := range map[int]string{3: tc.processing, 4: tc.amount, 11: "000001", 37: "000000000001"} {
				if value == "" {
					continue
				}
				if err := message.Field(element, value); err != nil {
					t.Fatal(err)
				}
			}
			if answer := terminal.send(t, message); answer.Code != tc.code {
				t.Errorf("got %+v, want %s", answer, tc.code)
			}
		})
	}
}

func TestOnlyTheEchoTestOfNetworkManagementIsApproved(t *testing.T) {
	_, terminal := startHost(t, nil)
	for function, want := range map[string]string{echoTest: approved, "101": notSupported} {
		message := iso8583.NewMessage(spec)
		message.MTI("0800")
		if err := message.Marshal(&networkRequest{Trace: "000" + function, Function: function}); err != nil {
			t.Fatal(err)
		}
		if answer := terminal.send(t, message); answer.Code != want {
			t.Errorf("function %s: got %+v, want %s", function, answer, want)
		}
	}
}

func TestUnpackMessageWithGBKNameAndHighElements(t *testing.T) {
	const bitmaps = "9000000000200000" + "0000000010000001" // data elements 4, 43, 100 and 128
	name := "\xb2\xe8\xd2\xb6" + strings.Repeat(" ", 36)
	message := iso8583.NewMessage(spec)
	if err := message.Unpack([]byte("0100" + bitmaps + "000000009900" + name + "0801020000" + "0123456789ABCDEF")); err != nil {
		t.Fatal(err)
	}
	if p, err := readPayment(message); err != nil || p.Amount != 9900 {
		t.Errorf("got %+v (%v)", p, err)
	}
}

// Card schemes verify an account with a payment of zero.
func TestReadPaymentAcceptsZeroAmount(t *testing.T) {
	message := iso8583.NewMessage(spec)
	if err := message.Unpack([]byte("0100" + "1000000000000000" + "000000000000")); err != nil {
		t.Fatal(err)
	}
	p, err := readPayment(message)
	if err != nil || p.Amount != 0 {
		t.Errorf("got %+v (%v)", p, err)
	}
	if answer, err := newResponse("0100", &p, responseFields{Code: approved}); err != nil || answer.GetFields()[4] == nil {
		t.Errorf("the answer has no amount (%v)", err)
	}
}

func TestUnpackMessageWithoutSecondaryBitmap(t *testing.T) {
	message, p := iso8583.NewMessage(spec), payment{}
	err := message.Unpack([]byte("0100" + "5020400108C08000" + "196222021234567890128" + "000000009900" + "000001" + "5411" + "0848021000" + "000000000001" + "T0000017" + "898440358120123" + "156"))
	if err == nil {
		err = message.Unmarshal(&p)
	}
	want := payment{Card: "6222021234567890128", Amount: 9900, Trace: "000001", Category: "5411", Acquirer: "48021000", Reference: "000000000001", Terminal: "T0000017", Merchant: "898440358120123", Currency: "156"}
	if err != nil || p != want {
		t.Errorf("got %+v (%v), want %+v", p, err, want)
	}
}

func TestNodeRequest(t *testing.T) {
	p := payment{Card: "6222020000000000", Amount: 9900, Category: "5411", Country: "156", Acquirer: "00048021000",
		Reference: "000000000001", Terminal: "T17     ", Merchant: "8984403581201  ", Currency: "156"}
	got := p.nodeRequest()
	want := ask.Payment{TransactionID: "000000000001", Amount: 9900, Currency: "CNY", MCC: "5411", Country: "CN", Subjects: []ask.Subject{
		ask.Payer("card", "6222020000000000"), ask.Payee("merchant", "48021000/8984403581201"), ask.Payee("terminal", "48021000/T17")}}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got\n%+v, want\n%+v", got, want)
	}
}

// testHost is a host whose settlement system is a file.
type testHost struct {
	*host
	settlement *os.File
}

func startHost(t *testing.T, n *testNetwork) (*testHost, *terminal) {
	t.Helper()
	settlement, err := os.Create(filepath.Join(t.TempDir(), "settlement.csv"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = settlement.Close() })
	h := &testHost{host: &host{systems: &backend{settlement: settlement}}, settlement: settlement}
	if n != nil {
		if h.node, err = ask.Open(filepath.Join(n.dir, "net", "profiles", "member-1.yaml")); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(h.node.Close)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() { _ = serve(listener, h.host) }() // until the listener is closed
	c, err := connection.New(listener.Addr().String(), spec, readLength, writeLength, connection.SendTimeout(waitTimeout))
	if err == nil {
		err = c.Connect()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return h, &terminal{connection: c}
}

// settlementAdvice returns the advice that the settlement system received for a payment, if any.
func (h *testHost) settlementAdvice(t *testing.T, reference string) string {
	t.Helper()
	text, err := os.ReadFile(h.settlement.Name())
	if err != nil {
		t.Fatal(err)
	}
	_, after, _ := strings.Cut(string(text), fmt.Sprintf("%q,", reference))
	advice, _, _ := strings.Cut(after, ",")
	return advice
}

// unwritableFile returns a file on which every write fails.
func unwritableFile(t *testing.T) *os.File {
	t.Helper()
	file, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return file
}

type terminal struct {
	connection *connection.Connection
	payments   int
}

// pay sends an authorization request, and returns its reference number and the response.
func (c *terminal) pay(t *testing.T, merchant string, fen int64) (string, responseFields) {
	t.Helper()
	c.payments++
	message := iso8583.NewMessage(spec)
	message.MTI("0100")
	p := payment{Card: "6222021234567890128", Amount: fen, Transmission: time.Now().UTC().Add(8 * time.Hour).Format("0102150405"),
		Trace: fmt.Sprintf("%06d", c.payments), Category: "5411", Country: "156", Acquirer: acquirerCode, Reference: fmt.Sprintf("%012d", c.payments),
		Terminal: "T0000017", Merchant: merchant, Currency: "156"}
	if err := message.Marshal(&p); err != nil {
		t.Fatal(err)
	}
	return p.Reference, c.send(t, message)
}

func (c *terminal) send(t *testing.T, message *iso8583.Message) (answer responseFields) {
	t.Helper()
	response, err := c.connection.Send(message)
	if err == nil {
		err = response.Unmarshal(&answer)
	}
	if err != nil {
		t.Fatal(err)
	}
	requestType, _ := message.GetMTI()
	if responseType, _ := response.GetMTI(); responseType != requestType[:2]+"10" {
		t.Errorf("%s was answered with %s", requestType, responseType)
	}
	return answer
}

// payUntil repeats a payment until the response has the given code.
func (c *terminal) payUntil(t *testing.T, merchant, code string) {
	t.Helper()
	var answer responseFields
	for giveUpAt := time.Now().Add(waitTimeout); time.Now().Before(giveUpAt); time.Sleep(50 * time.Millisecond) {
		if _, answer = c.pay(t, merchant, 9900); answer.Code == code {
			return
		}
	}
	t.Fatalf("got %+v, want %s", answer, code)
}

func TestPurchaseWithoutAReferenceIsKnownByItsTrace(t *testing.T) {
	first := payment{Merchant: goodMerchant, Terminal: "T17     ", Transmission: "0104235959", Trace: "000007"}
	for name, c := range map[string]struct {
		change   func(*payment)
		isRepeat bool
	}{
		"a repeat":            {func(*payment) {}, true},
		"a blank reference":   {func(p *payment) { p.Reference = "            " }, true},
		"a reference of zero": {func(p *payment) { p.Reference = "000000000000" }, true},
		"sent after midnight": {func(p *payment) { p.LocalDate, p.Transmission = "0104", "0105000001" }, true},
		"another trace":       {func(p *payment) { p.Trace = "000008" }, false},
		"another terminal":    {func(p *payment) { p.Terminal = "T18" }, false},
		"another merchant":    {func(p *payment) { p.Merchant = "000000000004712" }, false},
		"another day":         {func(p *payment) { p.Transmission = "0105235959" }, false},
	} {
		second := first
		c.change(&second)
		if a, b := first.nodeRequest().TransactionID, second.nodeRequest().TransactionID; a == "" || (a == b) != c.isRepeat {
			t.Errorf("%s: got the ids %q and %q", name, a, b)
		}
	}
}

func TestPurchaseWithoutAReferenceAndATraceIsRefused(t *testing.T) {
	_, terminal := startHost(t, nil)
	terminal.connection.Opts.RequestIDGenerator = constantRequestID{}
	message := iso8583.NewMessage(spec)
	message.MTI("0100")
	if err := message.Marshal(&payment{Card: "6222021234567890128", Amount: 9900, Trace: "000000"}); err != nil {
		t.Fatal(err)
	}
	if answer := terminal.send(t, message); answer.Code != badFormat {
		t.Errorf("got %+v, want %s", answer, badFormat)
	}
}

// constantRequestID matches a response to the only request, without DE 11.
type constantRequestID struct{}

func (constantRequestID) GenerateRequestID(*iso8583.Message) (string, error) { return "1", nil }
