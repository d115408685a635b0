package console

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/risknet/risknet/console/internal/web"
)

// Serve handles requests until ctx is done. It then waits briefly for running requests to finish,
// and cancels background tasks such as imports.
func (c *Console) Serve(ctx context.Context, listener net.Listener) error {
	tasks := &c.session.Tasks
	defer tasks.Shutdown()
	defer c.listings.CloseUploads()
	defer tasks.Stop()
	server := &http.Server{
		Handler:           c,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       time.Minute,
		IdleTimeout:       2 * time.Minute,
	}
	if c.session.Role == web.RoleHub {
		tasks.Running.Go(func() { c.network.WatchNodes(tasks.Context) })
	}
	shutdownErr := make(chan error, 1)
	stop := context.AfterFunc(ctx, func() {
		shutdownContext, cancel := context.WithTimeout(context.WithoutCancel(ctx), web.RequestShutdownTimeout)
		defer cancel()
		err := server.Shutdown(shutdownContext)
		if err != nil {
			err = server.Close()
		}
		shutdownErr <- err
	})
	err := server.Serve(listener)
	if !stop() && errors.Is(err, http.ErrServerClosed) {
		return <-shutdownErr
	}
	return err
}
