package connect_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/connect"
)

// fakeHolds implements no methods, so a request that passes validation fails with "not
// implemented".
type fakeHolds struct{ apiv1.UnimplementedHoldsServer }

func TestHoldsServiceRejectsDecimalAmounts(t *testing.T) {
	h := connect.New(connect.Config{Codec: apiv1.Codec{}, MaxBytes: 1000})
	apiv1.RegisterHoldsServer(h, fakeHolds{})
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	for request, want := range map[string]string{
		`{"amount": 50.00}`: "amount: 50.00 has a decimal point", `{"orderAmount":"50.0"}`: "orderAmount: 50.0 has a decimal point", `{"order_amount" : 0.5}`: "order_amount: 0.5 has a decimal point",
		`{"amount": 5000, "words": "at 50.00"}`: "not implemented", `{"amount": "5000"}`: "not implemented", `{"words": "\"amount\": 5.0"}`: "not implemented",
	} {
		response, err := http.Post(s.URL+apiv1.Holds_AnswerHold_FullMethodName, "application/json", strings.NewReader(request))
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("%s: got %s (%v), want %s", request, body, err, want)
		}
		if err := response.Body.Close(); err != nil {
			t.Error(err)
		}
	}
}
