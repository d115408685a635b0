package shared

import (
	"context"
	"net"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/problem"
)

// NewConsole returns a console and the loopback listener on which the caller must serve it.
func NewConsole(ctx context.Context, c *client.Client, profile string) (*console.Console, net.Listener, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, problem.Errorf("console: failed to listen on 127.0.0.1: %w", err)
	}
	server := console.New(c, listener.Addr().String(), filepath.Dir(profile))
	server.SetProfilePath(profile)
	server.SetUserName(os.Getenv("USER"))
	return server, listener, nil
}
