package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// tokenOf returns the token of an identifier under the test keyring.
func tokenOf(t testing.TB, kind risk.Kind, value string) string {
	t.Helper()
	ring, err := token.NewKeyring(token.NewKey(1, [32]byte(keyringResponse(1).Keys[0].Secret)))
	if err != nil {
		t.Fatal(err)
	}
	asked, err := ring.TokenForListing(kind, value)
	if err != nil {
		t.Fatal(err)
	}
	return string(asked.Token[:])
}

func checkText(t testing.TB, c *client.Client, text string, o client.RowOptions) (answers []string, err error) {
	t.Helper()
	return checkTextWithRetryTimeout(t, c, text, o, time.Minute)
}

func checkTextWithRetryTimeout(t testing.TB, c *client.Client, text string, o client.RowOptions, retryTimeout time.Duration) (answers []string, err error) {
	t.Helper()
	return runChecker(t, &client.Checker{Client: c, Patience: retryTimeout, Template: client.Question{Amounts: client.AmountsFen}}, text, o)
}

func newDeviceRowReader(text string) (*client.RowReader, error) {
	return client.NewRowReader(strings.NewReader(text), client.PaymentRowOptions(deviceLines))
}

func runChecker(t testing.TB, checker *client.Checker, text string, o client.RowOptions) (answers []string, err error) {
	t.Helper()
	rows, err := client.NewRowReader(strings.NewReader(text), client.PaymentRowOptions(o))
	if err != nil {
		t.Fatal(err)
	}
	checker.Answer = func(a client.Answer) error {
		what := a.Error
		if what == "" {
			what = a.Response.Advice
		}
		answers = append(answers, fmt.Sprintf("%d %s", a.Line, what))
		return nil
	}
	count, err := checker.Run(t.Context(), rows)
	if err == nil && count != len(answers) {
		t.Errorf("counted %d answers, gave %d", count, len(answers))
	}
	return answers, err
}

// deviceFile returns a file in which every tenth device is listed, with the expected results.
func deviceFile(t testing.TB, count int) (text string, listed map[string]bool, want []string) {
	var b strings.Builder
	listed = map[string]bool{}
	for i := range count {
		value, advice := fmt.Sprintf("d-%d", i), "allow"
		if i%10 == 3 {
			advice, listed[tokenOf(t, risk.KindDevice, value)] = "deny", true
		}
		fmt.Fprintln(&b, value)
		want = append(want, fmt.Sprintf("%d %s", i+1, advice))
	}
	return b.String(), listed, want
}

var deviceLines = client.RowOptions{Format: client.FormatValues, Identity: "device"}

func requireAnswers(t *testing.T, got, want []string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d answers, want %d", len(got), len(want))
	}
	for i := range got {
		if got[i] != want[i] {
			t.Fatalf("answer %d is %q, want %q", i, got[i], want[i])
		}
	}
}

func TestAnswersComeInTheOrderOfTheFile(t *testing.T) {
	text, listed, want := deviceFile(t, 5000)
	p := newPKI(t)
	n := p.startNode(t, listed)
	got, err := checkText(t, dialNode(t, p, n.address, ""), text, deviceLines)
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, want)
	if n.rawValues != 0 {
		t.Errorf("%d raw values were sent", n.rawValues)
	}
}

func TestCheckerResumesAfterBrokenStream(t *testing.T) {
	text, listed, want := deviceFile(t, 5000)
	p := newPKI(t)
	n := p.startNode(t, listed)
	n.breakAtBatches = []int{3, 4, 20, 37}
	got, err := checkText(t, dialNode(t, p, n.address, ""), text, deviceLines)
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, want)
}

func TestCheckerFailsOverUnlessNodeIsSpecified(t *testing.T) {
	text, listed, want := deviceFile(t, 3000)
	p := newPKI(t)
	failingBatches := make([]int, 1000)
	for i := range failingBatches {
		failingBatches[i] = i + 5 // the first four batches are answered
	}
	dying, other := p.startNode(t, listed), p.startNode(t, listed)
	dying.breakAtBatches, dying.peers = failingBatches, []string{other.address}
	got, err := checkText(t, dialNode(t, p, dying.address, ""), text, deviceLines)
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, want)

	home := p.startNode(t, listed)
	home.peers = []string{dying.address}
	c := dialNode(t, p, home.address, dying.address)
	if _, err = checkTextWithRetryTimeout(t, c, text, deviceLines, 300*time.Millisecond); status.Code(err) != codes.Unavailable {
		t.Errorf("a named node that is dead: %v", err)
	}
	if home.batches != 0 {
		t.Errorf("%d batches went to a node that was not asked", home.batches)
	}
}

func TestTokenKeyIsFetchedFromHomeNode(t *testing.T) {
	text, listed, want := deviceFile(t, 300)
	p := newPKI(t)
	home, asked := p.startNode(t, nil), p.startNode(t, listed)
	asked.keyring = &apiv1.KeyringResponse{Keys: []*apiv1.TokenKey{{Epoch: 1, Secret: make([]byte, 31)}}, ScopesVersion: 1}
	got, err := checkText(t, dialNode(t, p, home.address, asked.address), text, deviceLines)
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, want)
}

func TestKeyringIsRefreshedForNewIPPrefixLength(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, map[string]bool{tokenOf(t, risk.KindIP, "11.1.0.0/16"): true})
	c := dialNode(t, p, n.address, "")
	if _, err := c.Keyring(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.mu.Lock()
	n.keyring = keyringResponse(2, &apiv1.Scope{Family: 1, Length: 16})
	n.mu.Unlock()
	got, err := checkText(t, c, "11.1.2.3\n11.2.2.3\n", client.RowOptions{Format: client.FormatValues, Identity: "ip"})
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, []string{"1 deny", "2 allow"})

	n.mu.Lock()
	n.keyring = keyringResponse(3, &apiv1.Scope{Family: 1, Length: 16})
	n.mu.Unlock()
	var q client.Question
	if err := q.Set("payer.ip", "11.1.9.9"); err != nil {
		t.Fatal(err)
	}
	if answer, err := c.Check(t.Context(), &q); err != nil || answer.Advice != "deny" {
		t.Errorf("one check: %v, %v", answer, err)
	}
}

func TestErrorsOfInvalidRowsKeepFileOrder(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, map[string]bool{tokenOf(t, risk.KindIP, "5.6.7.8"): true})
	n.keyring = keyringResponse(1, &apiv1.Scope{Family: 1, Length: 32})
	text := "a,m,cur,who\n" +
		"1.2.3.4,100,CNY,\"over\ntwo lines\"\n" + // 2
		"5.6.7.8,,,\n" + // 4
		"1.2.3.400,,,\n" + // 5
		",,,\n" + // 6
		"1.2.3.4,-15,,\n" + // 7
		"1.2.3.4,,,,x\n" + // 8
		"1.2.3.4,1,XXX,\n" + // 9
		"5.6.7.8,1,CNY,"
	got, err := checkText(t, dialNode(t, p, n.address, ""), text, client.RowOptions{Format: client.FormatCSV,
		Columns: columns("a=ip", "m=amount", "cur=currency", "who=payee.device")})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"2 limit", "4 deny", "5 ip: ", "6 subject: required; specify", "7 amount: ", "8 the record has 5 fields", "9 currency: XXX", "10 deny"}
	if len(got) != len(want) {
		t.Fatalf("got %q", got)
	}
	for i := range got {
		if !strings.HasPrefix(got[i], want[i]) {
			t.Errorf("got %q, want %q…", got[i], want[i])
		}
	}
}

func TestTwoColumnsMayMapToOneFieldUnlessTheyConflict(t *testing.T) {
	p := newPKI(t)
	got, err := checkText(t, dialNode(t, p, p.startNode(t, nil).address, ""), "d,credit,debit,currency\nx,100,,CNY\nx,,200,CNY\nx,100,200,CNY\nx,100,100,CNY\n",
		client.RowOptions{Format: client.FormatCSV, Columns: columns("d=device", "credit=amount", "debit=amount")})
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, []string{"2 allow", "3 allow", `4 amount: found "100" in column "credit" but "200" in column "debit"; fill in only one of these columns`, "5 allow"})
}

// If a file has a payee column, a row without a payee is allowed only if the caller has set NoSubjects.
func TestRowWithoutPayeeIsNotAllowedByDefault(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, map[string]bool{tokenOf(t, risk.KindDevice, "bad"): true})
	text := "payee,shop,payer,m\n" +
		"p-1,s-1,good,1\n" + // 2
		"p-1,,,1\n" + // 3
		",s-1,good,1\n" + // 4
		",,good,1\n" + // 5
		",,bad,1\n" + // 6
		",,,1\n" + // 7
		"\"two\nlines\",,good,1\n" + // 8
		"\"two\nlines\",,,1\n" // 10
	o := client.RowOptions{Format: client.FormatCSV, Columns: columns("payee=payee.device", "shop=payee.mini_program", "payer=payer.device", "m=amount")}
	for noSubjects, want := range map[bool][]string{
		false: {"2 allow", "3 allow", "4 allow", "5 payee: required; fill in", "6 deny", "7 subject: required; fill in", "8 limit", "10 device: contains a control"},
		true:  {"2 allow", "3 allow", "4 allow", "5 allow", "6 deny", "7 allow", "8 limit", "10 device: contains a control"},
	} {
		got, err := runChecker(t, &client.Checker{Client: dialNode(t, p, n.address, ""), Template: client.Question{NoSubjects: noSubjects, Amounts: client.AmountsFen, Payment: &apiv1.Payment{Currency: "CNY"}}}, text, o)
		if err != nil || len(got) != len(want) {
			t.Fatalf("got %q, %v", got, err)
		}
		for i := range got {
			if !strings.HasPrefix(got[i], want[i]) {
				t.Errorf("no subjects %t: got %q, want %q…", noSubjects, got[i], want[i])
			}
		}
	}
}

func TestCheckerStopsOnCallbackErrorOrCancellation(t *testing.T) {
	text, listed, _ := deviceFile(t, 5000)
	p := newPKI(t)
	c := dialNode(t, p, p.startNode(t, listed).address, "")
	enough := errors.New("enough")
	rows, err := client.NewRowReader(strings.NewReader(text), client.PaymentRowOptions(deviceLines))
	if err != nil {
		t.Fatal(err)
	}
	checker := &client.Checker{Client: c, Answer: func(a client.Answer) error {
		if a.Line == 1000 {
			return enough
		}
		return nil
	}}
	if _, err := checker.Run(t.Context(), rows); !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	rows, _ = client.NewRowReader(strings.NewReader(text), client.PaymentRowOptions(deviceLines))
	checker.Answer = func(a client.Answer) error {
		if a.Line == 1000 {
			cancel()
		}
		return nil
	}
	if _, err := checker.Run(ctx, rows); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestCertificateFromAnotherCAIsRejected(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, nil)
	c := dialNode(t, newPKI(t), n.address, "")
	const want = "its CA is not in the profile's ca file"
	if _, err := c.Keyring(await.Context(t)); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error that says %q", err, want)
	}
}

func TestCheckerResendsBatchesRefusedByBusyNode(t *testing.T) {
	text, listed, want := deviceFile(t, 5000)
	p := newPKI(t)
	n, other := p.startNode(t, listed), p.startNode(t, listed)
	n.peers = []string{other.address}
	seen := 0
	n.setAnswerChange(func(out *apiv1.CheckResponse) {
		if seen++; seen > 128*3 && seen <= 128*4 {
			*out = apiv1.CheckResponse{Error: "too many", ErrorCode: uint32(codes.ResourceExhausted), RetryAfterMs: 50}
		}
	})
	got, err := checkText(t, dialNode(t, p, n.address, ""), text, deviceLines)
	if err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, got, want)
	if other.answered() > 0 {
		t.Errorf("%d checks went to another node", other.answered())
	}
}

func TestAnAmountWithoutCurrencyNamesTheFlag(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, map[string]bool{tokenOf(t, risk.KindDevice, "bad"): true})
	got, err := runChecker(t, &client.Checker{Client: dialNode(t, p, n.address, "")}, "device,交易金额(元)\nd1,12.50\n", client.RowOptions{Format: client.FormatCSV})
	if err != nil || len(got) != 1 || !strings.Contains(got[0], "--currency") {
		t.Errorf("got %q, %v", got, err)
	}
}
