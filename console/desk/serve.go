package desk

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/console/desk/signin"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
)

// Listeners are the desk's ports. Each may be nil.
type Listeners struct{ People, Programs, Probes net.Listener }

// Listen opens the ports that the settings name.
func Listen(ctx context.Context, c Config) (l Listeners, err error) {
	listen := func(key, address string) (listener net.Listener) {
		if address == "" || err != nil {
			return nil
		}
		if listener, err = (&net.ListenConfig{}).Listen(ctx, "tcp", address); err != nil {
			err = problem.Errorf("%s: %w; specify a free host:port on this machine", key, err)
		}
		return listener
	}
	l.People = listen("people.listen", c.People.Listen)
	l.Programs = listen("programs.listen", c.Programs.Listen)
	l.Probes = listen("probes", c.Probes)
	if err != nil {
		l.close()
	}
	return l, err
}

func (l Listeners) close() {
	for _, listener := range []net.Listener{l.People, l.Programs, l.Probes} {
		if listener != nil {
			_ = listener.Close()
		}
	}
}

func (d *Desk) serve(ctx context.Context, listeners Listeners) error {
	group, ctx := errgroup.WithContext(ctx)
	listeners, err := d.withTLS(listeners)
	if err == nil && listeners.People != nil {
		d.gate, err = d.newGate(ctx)
	}
	if err != nil {
		return err
	}
	probes := d.newProbes()
	start := d.startEntry()
	if _, err := d.node.Author(ctx); err != nil { // also creates the outbox, which a monitor may be reading
		return err
	}
	if _, err := d.node.Keyring(ctx); err != nil {
		return err
	}
	if err := d.team.Trail.Write(start); err != nil {
		return err
	}
	group.Go(func() error { return d.servePort(ctx, "people", listeners.People, d.gate) })
	group.Go(func() error { return d.servePort(ctx, "programs", listeners.Programs, d.programs.Handler()) })
	group.Go(func() error { return d.servePort(ctx, "probes", listeners.Probes, probes) })
	group.Go(func() error { return d.watch(ctx) })
	group.Go(func() error { return d.followMerchants(ctx) })
	group.Go(func() error { return d.announce(ctx) })
	group.Go(func() error { return d.prune(ctx) })
	d.Log.Info("the desk is running", "institution", d.own.Institution, "url", d.Config.People.URL, "outbox", d.node.Profile().Outbox)
	return group.Wait()
}

// withTLS reads the files again for a new connection if they have changed.
func (d *Desk) withTLS(l Listeners) (Listeners, error) {
	c := d.Config
	if c.TLS.Certificate == "" {
		return l, nil
	}
	if _, err := readCAs("programs.ca", c.Programs.CA); err != nil {
		return l, err
	}
	clientCAs := cmp.Or(c.Programs.CA, d.node.Profile().CA)
	files, err := identity.OpenOwnFiles(identity.Files{CA: clientCAs, Certificate: c.TLS.Certificate, Key: c.TLS.Key, Prefix: "tls."})
	wrap := func(listener net.Listener, auth tls.ClientAuthType) net.Listener {
		if listener == nil {
			return nil
		}
		return tls.NewListener(listener, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			current := files.Current()
			return &tls.Config{
				MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true,
				Certificates: []tls.Certificate{current.Certificate}, ClientAuth: auth, ClientCAs: current.CAs,
			}, nil
		}})
	}
	l.People, l.Programs = wrap(l.People, tls.NoClientCert), wrap(l.Programs, tls.RequireAndVerifyClientCert)
	return l, err
}

// readCAs returns nil for an empty path.
func readCAs(key, path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}
	pool := x509.NewCertPool()
	if text, err := os.ReadFile(path); err != nil || !pool.AppendCertsFromPEM(text) {
		return nil, problem.Errorf("%s: cannot read a certificate from %s; specify a PEM file", key, path)
	}
	return pool, nil
}

const providerTimeout = 10 * time.Second

func (d *Desk) newGate(ctx context.Context) (*signin.Gate, error) {
	people := d.Config.People
	roots, err := readCAs("people.oidc.ca", people.OIDC.CA)
	if err != nil {
		return nil, err
	}
	var secret []byte
	if file := people.OIDC.ClientSecretFile; file != "" {
		if secret, err = settings.ReadFile(file, settings.MaxBytes); err != nil {
			return nil, problem.Errorf("people.oidc.client_secret_file: %w; specify a file that contains the client secret", err)
		}
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	provider := &signin.Provider{
		Issuer: people.OIDC.Issuer, ClientID: people.OIDC.ClientID, ClientSecret: strings.Trim(string(secret), "\ufeff \t\r\n"),
		RedirectURL: people.URL + signin.CallbackPath, PromptConsent: people.OIDC.PromptConsent,
		Scopes: people.OIDC.Scopes, GroupsClaim: people.OIDC.GroupsClaim,
		Groups: map[team.Role][]string{team.Viewer: people.Roles.Viewer, team.Officer: people.Roles.Officer, team.Approver: people.Roles.Approver},
		HTTP:   &http.Client{Transport: transport, Timeout: providerTimeout},
	}
	newPages := func(seat *team.Seat) http.Handler {
		pages := console.NewAtDesk(ctx, d.node, seat)
		if d.IsDemo {
			pages.MarkDemo()
		}
		return pages
	}
	return signin.New(signin.Config{
		Origin: people.URL, Provider: provider, Recheck: people.OIDC.Recheck, IdleTimeout: people.IdleTimeout,
		Team: d.team, NewPages: newPages, Log: d.Log,
	}), nil
}

const shutdownTimeout = 3 * time.Second

func (d *Desk) servePort(ctx context.Context, name string, listener net.Listener, handler http.Handler) error {
	if listener == nil {
		return nil
	}
	d.Log.Info("listening", "for", name, "address", listener.Addr().String())
	server := &http.Server{
		Handler: handler, ErrorLog: slog.NewLogLogger(d.Log.With("for", name).Handler(), slog.LevelInfo),
		ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 10 * time.Minute, IdleTimeout: 2 * time.Minute,
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if err := server.Shutdown(ctx); errors.Is(err, context.DeadlineExceeded) {
		return server.Close()
	}
	return nil
}

// startEntry notes that the trail is gone, if the outbox shows that the desk has run before.
func (d *Desk) startEntry() trail.Entry {
	entry := trail.Entry{Who: "desk", Act: "start", Step: trail.Done}
	if _, err := os.Stat(filepath.Join(d.Config.Data, outboxFile)); err == nil && d.team.Trail.IsEmpty() {
		d.Log.Error("the trail is gone, although this desk has run before; find out who has deleted it, and keep the last backup",
			"folder", filepath.Join(d.Config.Data, trailFolder))
		entry.Details = trail.Details{"reason": "trail_deleted"}
	}
	return entry
}
