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
)

// probe asks a node's HTTP side how it is.
type probe struct{ http *http.Client }

const (
	// statusPatience is how long a node may take to say how it is, before it counts as
	// one that does not answer.
	statusPatience = 2 * time.Second
	// waitPatience is the same for who waits for it anyway: a busy machine is no reason
	// to begin again with another connection.
	waitPatience = 15 * time.Second
)

func newProbe(profileFile string, patience time.Duration) (*probe, error) {
	profile, err := client.LoadProfile(profileFile)
	if err != nil {
		return nil, err
	}
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return &probe{http: &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}}, nil
}

func (p *probe) ready(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/readyz", nil)
	if err != nil {
		return err
	}
	resp, err := p.http.Do(req)
	if late, ok := errors.AsType[net.Error](err); ok && late.Timeout() {
		return fmt.Errorf("it did not answer at %s within %s", address, p.http.Timeout)
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("it does not listen at %s yet", address)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 512))
		return fmt.Errorf("%s", strings.TrimSpace(string(text)))
	}
	return nil
}

// ProcessStatus is how one node process is.
type ProcessStatus struct {
	Name  string `json:"name"`
	PID   int    `json:"pid"`
	State string `json:"state"` // ready, not ready, paused or down
	Note  string `json:"note,omitempty"`
}

// Status says how each process is.
func (p *Processes) Status(ctx context.Context) ([]ProcessStatus, error) {
	probe, err := newProbe(p.Profiles[hubName], statusPatience)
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
		case stopped(n.PID):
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
