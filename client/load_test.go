package client_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

func TestLoadRunCountsAnswersInEachMode(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, map[string]bool{tokenOf(t, risk.KindDevice, "risknet-bench-listed-0"): true})
	n.keyring = keyringResponse(1, &apiv1.Scope{Family: 1, Length: 32})
	for _, mode := range load.Modes {
		c := dialNode(t, p, n.address, "")
		config, got := load.Config{Mode: mode, Duration: 150 * time.Millisecond, Subjects: 6, Hits: 0.5}, load.Result{}
		await.Condition(t, mode+" has answers", func() bool {
			var err error
			if got, err = load.Run(t.Context(), c, config); err != nil {
				t.Fatal(err)
			}
			config.Duration *= 2 // a busy machine may need longer to complete a check
			return got.Checks > 0
		})
		if got.Checks == 0 || got.Errors != 0 || got.Seconds < 0.1 || got.Percentile(99) < got.Percentile(50) || got.Percentile(50) <= 0 {
			t.Errorf("%s: %+v", mode, got)
		}
	}
	if n.rawValues != 0 {
		t.Errorf("%d raw values were sent", n.rawValues)
	}
}

func TestServerUseReadsCheckCountFromMetrics(t *testing.T) {
	p := newPKI(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "# HELP risknet_checks_total x\nrisknet_checks_total{advice=\"allow\"} 40\nrisknet_checks_total{advice=\"deny\"} 2\nrisknet_checks_total_other 7\n")
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{p.server}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: p.pool}
	server.StartTLS()
	defer server.Close()
	profile := p.profile(t, "127.0.0.1:1")
	profile.HTTP = server.Listener.Addr().String()
	c, err := client.Dial(profile, "")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, err := load.ReadServerUse(t.Context(), c); err != nil || got.Checks != 42 {
		t.Errorf("got %+v (%v)", got, err)
	}
}

func BenchmarkCheckFile(b *testing.B) {
	p := newPKI(b)
	n := p.startNode(b, nil)
	n.keyring = keyringResponse(1, &apiv1.Scope{Family: 1, Length: 32}, &apiv1.Scope{Family: 1, Length: 24},
		&apiv1.Scope{Family: 3, Length: 2}, &apiv1.Scope{Family: 3, Length: 3})
	var text strings.Builder
	text.WriteString("ip,email\n")
	for i := range b.N {
		fmt.Fprintf(&text, "11.%d.%d.%d,someone%d@mail.example.org\n", i>>16&255, i>>8&255, i&255, i)
	}
	c := dialNode(b, p, n.address, "")
	rows, err := client.NewRowReader(strings.NewReader(text.String()), client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV}))
	if err != nil {
		b.Fatal(err)
	}
	b.ResetTimer()
	checker := &client.Checker{Client: c, Answer: func(client.Answer) error { return nil }}
	if _, err := checker.Run(b.Context(), rows); err != nil {
		b.Fatal(err)
	}
}

func BenchmarkImport(b *testing.B) {
	var text strings.Builder
	for i := range b.N {
		fmt.Fprintf(&text, "11.%d.%d.%d\n", i>>16&255, i>>8&255, i&255)
	}
	b.ResetTimer()
	got := importText(b, nil, risk.KindIP, text.String(), client.RowOptions{Format: client.FormatValues})
	if got.err != nil {
		b.Fatal(got.err)
	}
}
