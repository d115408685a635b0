package testnet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem/readiness"
)

// probe asks nodes over HTTP whether they are ready.
type probe struct{ http *http.Client }

const (
	// statusProbeTimeout is how long Status waits for a node's response.
	statusProbeTimeout = 2 * time.Second
	// startProbeTimeout is the timeout of one request while we wait for a node to become ready. It
	// is generous because, on a busy machine, a retry would be just as slow.
	startProbeTimeout = 15 * time.Second
)

func newProbe(profileFile string, timeout time.Duration) (*probe, error) {
	profile, err := client.LoadProfile(profileFile)
	if err != nil {
		return nil, err
	}
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return &probe{http: &http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}}, nil
}

func (p *probe) ready(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/readyz", nil)
	if err != nil {
		return err
	}
	resp, err := p.http.Do(req)
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return fmt.Errorf("no response from %s within %s", address, p.http.Timeout)
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("not listening on %s yet", address)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 512))
		reason := strings.TrimSpace(string(text))
		if resp.Header.Get(readiness.NeedsOperatorHeader) != "" {
			return fmt.Errorf("%s; %w", reason, readiness.ErrNeedsOperator)
		}
		return errors.New(reason)
	}
	if reason := resp.Header.Get(readiness.LastGoodCopyHeader); reason != "" {
		return fmt.Errorf("%s; it decides payments from its last good copy", reason)
	}
	return nil
}

// ProcessStatus is the state of one node process.
type ProcessStatus struct {
	Name  string `json:"name"`
	PID   int    `json:"pid"`
	State string `json:"state"` // ready, not ready, paused or down
	Note  string `json:"note,omitempty"`
}

// Status returns the state of each node process.
func (p *Processes) Status(ctx context.Context) ([]ProcessStatus, error) {
	probe, err := newProbe(p.Profiles[hubName], statusProbeTimeout)
	if err != nil {
		return nil, err
	}
	var rows []ProcessStatus
	for i := range p.Nodes {
		n := &p.Nodes[i]
		row := ProcessStatus{Name: n.Name, PID: n.PID, State: "ready"}
		switch {
		case !n.isRunning():
			row.State = "down"
		case isPaused(n.PID):
			row.State = "paused"
		default:
			if err := probe.ready(ctx, n.HTTP); err != nil {
				row.State, row.Note = "not ready", err.Error()
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}
