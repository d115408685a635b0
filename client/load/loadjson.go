package load

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/loop"
)

// runJSONLoadTest runs a load test over HTTPS. Each caller has a connection of its own, which is open before the
// test begins.
func runJSONLoadTest(ctx context.Context, c *client.Client, l Config, newSource func(int) loadSource) (Result, error) {
	address := l.Address
	if address == "" {
		var err error
		if address, err = c.HTTPAddress(ctx); err != nil {
			return Result{}, err
		}
	}
	url := "https://" + address + apiv1.Checks_Check_FullMethodName
	callers := cmp.Or(l.Callers, defaultUnaryCallers)
	transports := make([]*http.Transport, callers)
	var opening sync.WaitGroup
	for i := range transports {
		transports[i] = &http.Transport{TLSClientConfig: c.TLSConfig().Clone(), DisableCompression: true}
		defer transports[i].CloseIdleConnections()
		opening.Go(func() { openConnection(ctx, transports[i], address) })
	}
	opening.Wait()
	return l.measure(ctx, callers, 1, func(ctx context.Context, i int, p *pace, stats *loadStats) {
		drainCtx, cancel := withDrainTime(ctx)
		defer cancel()
		next := newSource(i)
		for started, ok := p.next(ctx); ok; started, ok = p.next(ctx) {
			pause, err := postCheck(drainCtx, transports[i], url, next().wire[0].ReadOnlyData())
			if err == nil {
				stats.recordLatency(started, 1, 0)
				continue
			}
			stats.recordFailure(err, 1)
			if p == nil {
				loop.Pause(ctx, max(pause, time.Millisecond))
			}
		}
	})
}

// openConnection ignores errors, because the checks will meet and count them.
func openConnection(ctx context.Context, transport *http.Transport, address string) {
	ctx, cancel := context.WithTimeout(ctx, drainTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/livez", nil)
	if err != nil {
		return
	}
	if response, err := transport.RoundTrip(request); err == nil {
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
	}
}

// postCheck sends one check, and returns an error unless the answer has an advice. For a refusal, it also returns
// the pause that the node asks for.
func postCheck(ctx context.Context, transport *http.Transport, url string, body []byte) (pause time.Duration, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return 0, err
	case response.StatusCode == http.StatusTooManyRequests:
		return retryDelayIn(answer), status.Error(codes.ResourceExhausted, response.Status)
	case response.StatusCode != http.StatusOK || !bytes.Contains(answer, []byte(`"advice"`)):
		return 0, errors.New(response.Status)
	}
	return 0, nil
}

// retryDelayIn returns the delay in the RetryInfo of an error in JSON, or zero.
func retryDelayIn(refusal []byte) (delay time.Duration) {
	var message struct {
		Details []struct{ Debug struct{ RetryDelay string } }
	}
	if json.Unmarshal(refusal, &message) == nil && len(message.Details) > 0 {
		delay, _ = time.ParseDuration(message.Details[0].Debug.RetryDelay) // zero if malformed
	}
	return delay
}

// encodeJSONCheck uses the names of the .proto file, which a node accepts too. It is faster than protojson.
func encodeJSONCheck(request *apiv1.CheckRequest) []byte {
	body, _ := json.Marshal(request) // a request has only texts, numbers and bytes
	return body
}
