package try

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/console/desk/signin"
	"github.com/risknet/risknet/console/merchants"
)

// newDemoDesk returns the address of a member's desk, and a function that serves it until ctx is done. It is
// on loopback without TLS, which would make browsers warn. A desk.yaml cannot ask for that.
func newDemoDesk(ctx context.Context, profile string, names merchants.Config) (address string, serve func() error, err error) {
	config := desk.DefaultConfig()
	config.Profile, config.Data = profile, filepath.Join(filepath.Dir(profile), "desk")
	config.Merchants = names
	config.People.Listen = "127.0.0.1:0"
	providerPort, err := (&net.ListenConfig{}).Listen(ctx, "tcp", config.People.Listen)
	if err != nil {
		return "", nil, err
	}
	listeners, err := desk.Listen(ctx, config)
	if err != nil {
		_ = providerPort.Close()
		return "", nil, err
	}
	people := &config.People
	people.URL = "http://" + listeners.People.Addr().String()
	people.OIDC.Issuer, people.OIDC.ClientID = "http://"+providerPort.Addr().String(), demoClientID
	people.Roles = desk.Roles{Viewer: []string{"viewer"}, Officer: []string{"officer"}, Approver: []string{"approver"}}
	return people.URL + "/", func() error {
		provider := &http.Server{Handler: newDemoProvider(people.OIDC.Issuer, people.URL+signin.CallbackPath), ReadHeaderTimeout: time.Minute}
		defer provider.Close()
		go func() { _ = provider.Serve(providerPort) }() // the desk's pages say if it fails
		d := &desk.Desk{Config: config, Log: slog.New(slog.DiscardHandler), Now: time.Now, IsDemo: true}
		if err := d.Run(ctx, listeners); ctx.Err() == nil {
			return err
		}
		return nil
	}, nil
}
