package console

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"
)

// Serve handles requests until ctx is done. It then waits briefly for running requests to finish,
// and cancels background tasks such as imports.
func (c *Console) Serve(ctx context.Context, listener net.Listener) error {
	defer c.tasks.shutdown()
	defer c.reports.closeFiles() // also stops any task that is reading an uploaded file
	defer c.tasks.stop()
	server := &http.Server{Handler: c, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 2 * time.Minute}
	if c.role == roleHub {
		c.tasks.running.Go(func() { c.watchNodes(c.tasks.context) })
	}
	shutdownErr := make(chan error, 1)
	stop := context.AfterFunc(ctx, func() {
		shutdownContext, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestShutdownTimeout)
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
